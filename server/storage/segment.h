/* segment: creates, recycles and drops the fixed-size files that hold the WAL. The next segment is prepared in advance
 * on the thread pool, so an append normally doesn't wait for a new file. */
#ifndef BATON_STORAGE_SEGMENT_H
#define BATON_STORAGE_SEGMENT_H

#include "storage/file.h"

/* One file of the log. Numbers in storage.segments are contiguous. A segment takes its number, and the slot `highest` is
 * raised to it, before its first record: so a ready one is simply the one after the current. */
struct storage_segment {
    uint64_t number;
    uint64_t first_sequence; /* of its first record; 0: it has none yet */
    uint64_t first_chain;
    uint64_t last_index; /* the highest index whose living copy is in it; 0: none */
    struct disk_file *file;
    unsigned writes; /* in flight */
};

void storage_segment_header_encode(uint8_t *block, uint64_t number, uint64_t bytes, const struct storage_owner *owner);
enum error storage_segment_header_check(const uint8_t *base, size_t len, uint64_t number, uint64_t bytes,
                                        const struct storage_owner *owner, struct error_text *text) MUST_CHECK;
/* Makes segment 1, filled with zeros, durable under its name. */
enum error storage_segment_make_first(const struct disk *disk, const struct storage_owner *owner, uint64_t bytes,
                                      struct storage_failure *failure) MUST_CHECK;

struct storage_prepare {
    struct work work;
    bool running;
    bool no_space;   /* the last attempt found too little; nothing was changed */
    uint64_t number; /* being made */
    uint64_t spare;
    bool urgent;         /* the log can't wait any longer: the snapshot's reserve is taken, too */
    uint64_t keep_bytes; /* what a new file must leave free */
    struct disk_file *file;
    struct storage_failure failure;
};
void storage_segment_add(struct storage *storage, const struct storage_segment *segment);
/* Starts making the next segment unless one is ready or being made. */
void storage_segment_prepare(struct storage *storage);
/* There is a next segment, or a spare to make it from: it takes no space. */
bool storage_segment_ready(const struct storage *storage);
/* Drops the first `n` segments: they become spares, or are removed when there are enough. */
void storage_segment_drop(struct storage *storage, size_t n);

#endif
