/* span: how much log lies behind the newest snapshot. */
#ifndef BATON_STORAGE_SPAN_H
#define BATON_STORAGE_SPAN_H

#include <stddef.h>
#include <stdint.h>

/* A run of entries behind the newest snapshot, for the figures. */
struct storage_span {
    uint64_t first_index;
    uint64_t last_index;
    uint64_t record_bytes;
    uint64_t entry_bytes;
};

struct storage_spans {
    struct storage_span *spans;
    size_t oldest, begin, end, capacity; /* oldest to begin: the trailing log, which the newest snapshot covers */
    uint64_t record_bytes, entry_bytes;  /* sums from begin to end */
    uint64_t carried;                    /* record bytes of what was truncated; they count with the next span */
};

void storage_spans_add(struct storage_spans *spans, const struct storage_span *span);
void storage_spans_truncate(struct storage_spans *spans, uint64_t first_index); /* from there on */
/* A snapshot covers the log up to `last_index`, and `trailing` entries of that stay. */
void storage_spans_drop(struct storage_spans *spans, uint64_t last_index, uint64_t trailing);
void storage_spans_close(struct storage_spans *spans);

#endif
