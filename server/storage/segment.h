/* segment: creates, recycles and drops the fixed-size files that hold the WAL. The next segment is prepared in advance
 * on the thread pool, so an append normally doesn't wait for a new file. */
#ifndef BATON_STORAGE_SEGMENT_H
#define BATON_STORAGE_SEGMENT_H

#include "storage/file.h"

/* One file of the log. The numbers in storage.segments are consecutive. A segment gets its number, and storage.highest
 * is raised to it, before its first record is written. So a segment that is ready for use is simply the one after the
 * current. */
struct storage_segment {
    uint64_t number;
    uint64_t first_sequence; /* of its first record; 0: it has none yet */
    uint64_t first_chain;
    uint64_t last_index; /* of its last entry that hasn't been overwritten; 0: none */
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
    bool no_space;   /* the last attempt found too little disk space, and changed nothing */
    uint64_t number; /* of the segment that is being made */
    uint64_t spare;
    bool urgent;         /* the log is blocked and no segment will be freed: use the snapshot's reserve too */
    uint64_t keep_bytes; /* what a new file must leave free */
    struct disk_file *file;
    struct storage_failure failure;
};
void storage_segment_add(struct storage *storage, const struct storage_segment *segment);
/* Starts making the next segment unless one is ready or being made. */
void storage_segment_prepare(struct storage *storage);
/* True if the next segment needs no more disk space: it exists, or can be made from a spare. */
bool storage_segment_ready(const struct storage *storage);
/* Drops the first `n` segments: they become spares, or are removed when there are enough. */
void storage_segment_drop(struct storage *storage, size_t n);

#endif
