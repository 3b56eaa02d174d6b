/* span: tracks the size of the log after the newest snapshot, and of the trailing log: the entries that the snapshot
 * covers but that the log still keeps. */
#ifndef BATON_STORAGE_SPAN_H
#define BATON_STORAGE_SPAN_H

#include <stddef.h>
#include <stdint.h>

/* The index range and the size of the entries in one WAL record. */
struct storage_span {
    uint64_t first_index;
    uint64_t last_index;
    uint64_t record_bytes;
    uint64_t entry_bytes;
};

struct storage_spans {
    struct storage_span *spans;
    /* Indexes into `spans`: [oldest, begin) is the trailing log, and [begin, end) the log after the newest snapshot. */
    size_t oldest, begin, end, capacity;
    uint64_t record_bytes, entry_bytes; /* totals over [begin, end) */
    /* The bytes of records that were truncated or have no entries. They are added to the next span. */
    uint64_t carried;
};

void storage_spans_add(struct storage_spans *spans, const struct storage_span *span);
void storage_spans_truncate(struct storage_spans *spans, uint64_t first_index); /* removes that index and later ones */
/* Accounts for a new snapshot that covers the log up to `last_index`. Subtracts the covered spans from the totals. The
 * covered spans that hold the last `trailing` entries up to that index stay as the trailing log, and older ones are
 * forgotten. */
void storage_spans_drop(struct storage_spans *spans, uint64_t last_index, uint64_t trailing);
void storage_spans_close(struct storage_spans *spans);

#endif
