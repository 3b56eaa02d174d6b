/* wal: the write path of the log. wal.c implements storage_append and storage_flush, and owns the queue of appends and
 * the slots for writes in flight. The other files of storage use the functions below at startup, at shutdown, and when
 * a segment or a snapshot becomes ready.
 *
 * A STORAGE_RECORD_MARKER has no entries, and proves at startup that the record before it was durable. */
#ifndef BATON_STORAGE_WAL_H
#define BATON_STORAGE_WAL_H

#include "storage/record.h"

/* A slot for one record that is being written. The slots are used round-robin, and the older write is acknowledged
 * first. */
struct storage_log_write {
    struct disk_write write; /* must be first: log_written casts it to the slot */
    uint8_t *base;           /* aligned to a block */
    size_t capacity;
    bool busy; /* submitted and not acknowledged */
    bool done; /* the disk has completed the write */
    uint64_t sequence;
    uint64_t segment;
    enum storage_record_kind kind;
    uint64_t started_ns;
    struct storage_append *first, *last; /* the appends that this record completes, linked by `next` */
};

struct storage_queue {
    struct storage_append *first, *last;
};

void storage_log_init(struct storage *storage);
/* Called once the log is loaded or created. Prepares the next segment, and schedules a STORAGE_RECORD_MARKER if the
 * log's last record has entries. */
void storage_log_start(struct storage *storage);
/* Moves the write position, the sequence and the checksum chain past `record`, which must be sealed and placed at the
 * current position. */
void storage_log_follow(struct storage *storage, const struct storage_record *record);
/* Updates the bookkeeping for a record in the current segment: each segment's `last_index`, since the record may
 * replace earlier entries, and the size of the log since the newest snapshot. */
void storage_log_account(struct storage *storage, const struct storage_record *record);
/* Writes queued entries for as long as a slot is free and a segment has room. */
void storage_log_pump(struct storage *storage);
void storage_log_cancel(struct storage *storage); /* ends all queued and held appends with ERROR_CANCELED */
bool storage_log_in_flight(const struct storage *storage);
void storage_log_write_closed(struct storage *storage);
/* Called when a snapshot from the leader is durable. Continues with an empty log after the snapshot's index, and queues
 * the appends that were held back. `begin` is where the log begins according to that snapshot's header. */
void storage_log_install(struct storage *storage, const struct storage_begin *begin);
/* Discards all entries in the segments, because a snapshot replaces them. The next record with entries is a
 * STORAGE_RECORD_RESTART, which makes replay discard them too. */
void storage_log_void(struct storage *storage);
/* Starts the timer that writes a STORAGE_RECORD_MARKER, if the log is idle and its last record has entries. */
void storage_log_quiet(struct storage *storage);

#endif
