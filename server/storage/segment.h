/* segment: creates, recycles and drops the fixed-size files that hold the WAL. The next segment is prepared in advance
 * on the thread pool, so an append normally doesn't wait for a new file.
 *
 * A *spare* is a dropped segment that is kept for reuse. The *reserve* is disk space that is kept free for the next
 * snapshot. */
#ifndef BATON_STORAGE_SEGMENT_H
#define BATON_STORAGE_SEGMENT_H

#include "storage/file.h"

/* One file of the log. The numbers in storage.segments are consecutive. A segment gets its number, and storage.highest
 * is raised to that number, before its first record is written. So a prepared segment is already in storage.segments,
 * right after the current one. */
struct storage_segment {
    uint64_t number;
    uint64_t first_sequence; /* the sequence number of its first record; 0: it has none yet */
    uint64_t first_chain;
    uint64_t last_index; /* the index of its last entry that hasn't been truncated; 0: none */
    struct disk_file *file;
    unsigned writes; /* the number of writes in flight */
};

void storage_segment_header_encode(uint8_t *block, uint64_t number, uint64_t bytes, const struct storage_owner *owner);
enum error storage_segment_header_check(const uint8_t *base, size_t len, uint64_t number, uint64_t bytes,
                                        const struct storage_owner *owner, struct error_text *text) MUST_CHECK;
/* Creates the zero-filled segment 1. The file and its name are durable on return. */
enum error storage_segment_make_first(const struct disk *disk, const struct storage_owner *owner, uint64_t bytes,
                                      struct storage_failure *failure) MUST_CHECK;

struct storage_prepare {
    struct work work;
    bool running;
    bool no_space;   /* the last attempt found too little disk space, and changed nothing */
    uint64_t number; /* the number of the segment that is being prepared */
    uint64_t spare;
    bool urgent;         /* the log is blocked and no snapshot will free a segment: the reserve may be used */
    uint64_t keep_bytes; /* the disk space that must stay free after a new file is created */
    struct disk_file *file;
    struct storage_failure failure;
};
void storage_segment_add(struct storage *storage, const struct storage_segment *segment);
/* Starts making the next segment unless one is ready or being made. */
void storage_segment_prepare(struct storage *storage);
/* True if the next segment needs no more disk space: it exists, or can be made by recycling a spare file. */
bool storage_segment_ready(const struct storage *storage);
/* Drops the first `n` segments. Their files are kept as spares for recycling, or queued for deletion if there are
 * already LIMIT_SPARE_SEGMENTS. */
void storage_segment_drop(struct storage *storage, size_t n);

#endif
