/* span: tracks the size of the log, both in bytes of WAL records and in bytes of entries. These sizes decide when the
 * next snapshot is due, and how many of the entries that it covers stay in the log. A *span* describes one WAL record
 * with entries, and the spans form an array in log order. A truncation removes spans at the array's end, and a snapshot
 * removes them at its start. */
#include <stdlib.h>
#include <string.h>

#include "storage/storage_private.h"

static void spans_reserve(struct storage_spans *spans)
{
    if (spans->end < spans->capacity) {
        return;
    }
    size_t n = spans->end - spans->oldest;
    if (n <= spans->capacity / 2 && spans->capacity > 0) {
        memmove(spans->spans, spans->spans + spans->oldest, n * sizeof *spans->spans);
    } else {
        size_t capacity = spans->capacity == 0 ? 64 : spans->capacity * 2;
        struct storage_span *grown = malloc(capacity * sizeof *grown);
        CHECK(grown != nullptr);
        if (n > 0) {
            memcpy(grown, spans->spans + spans->oldest, n * sizeof *grown);
        }
        free(spans->spans);
        spans->spans = grown;
        spans->capacity = capacity;
    }
    spans->begin -= spans->oldest;
    spans->oldest = 0;
    spans->end = n;
}

void storage_spans_add(struct storage_spans *spans, const struct storage_span *span)
{
    spans_reserve(spans);
    struct storage_span *added = &spans->spans[spans->end++];
    *added = *span;
    added->record_bytes += spans->carried;
    spans->carried = 0;
    spans->record_bytes += added->record_bytes;
    spans->entry_bytes += added->entry_bytes;
}

void storage_spans_truncate(struct storage_spans *spans, uint64_t first_index)
{
    while (spans->end > spans->begin && spans->spans[spans->end - 1].first_index >= first_index) {
        const struct storage_span *span = &spans->spans[--spans->end];
        spans->record_bytes -= span->record_bytes;
        spans->entry_bytes -= span->entry_bytes;
        spans->carried += span->record_bytes;
    }
    if (spans->end > spans->begin && spans->spans[spans->end - 1].last_index >= first_index) {
        spans->spans[spans->end - 1].last_index = first_index - 1;
    }
}

void storage_spans_drop(struct storage_spans *spans, uint64_t last_index, uint64_t trailing)
{
    while (spans->begin < spans->end && spans->spans[spans->begin].last_index <= last_index) {
        const struct storage_span *span = &spans->spans[spans->begin++];
        spans->record_bytes -= span->record_bytes;
        spans->entry_bytes -= span->entry_bytes;
    }
    while (spans->oldest < spans->begin && last_index - spans->spans[spans->oldest].last_index >= trailing) {
        spans->oldest++;
    }
}

unsigned storage_snapshot_trailing(const struct storage *storage, uint64_t index, struct storage_trailing most)
{
    const struct storage_spans *spans = &storage->spans;
    uint64_t bytes = 0;
    uint64_t entries = 0;
    for (size_t i = spans->end; i > spans->oldest && entries < most.entries; i--) {
        const struct storage_span *span = &spans->spans[i - 1];
        if (span->first_index > index) {
            continue;
        }
        bytes += span->record_bytes;
        if (bytes > most.bytes) {
            return entries == 0 ? 1 : (unsigned)entries;
        }
        entries = index - span->first_index + 1;
    }
    return most.entries;
}

void storage_spans_close(struct storage_spans *spans)
{
    free(spans->spans);
    *spans = (struct storage_spans){0};
}
