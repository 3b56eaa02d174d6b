/* wal: the write path of the log. wal.c implements storage_append and storage_flush, and owns the queue of appends and
 * the slots for writes in flight. The other files of storage use the functions below at startup, at shutdown, and when
 * a segment or a snapshot becomes ready. */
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
    bool done; /* by the disk */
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
/* After everything was loaded: a ready segment, and a witness for the last record. */
void storage_log_start(struct storage *storage);
/* The log goes on behind `record`, which is sealed and stands at the current place. */
void storage_log_follow(struct storage *storage, const struct storage_record *record);
/* Notes which segment holds the living copy of what, and how much lies behind the snapshot, when `record` goes into the
 * current segment. */
void storage_log_account(struct storage *storage, const struct storage_record *record);
/* Submits what can be submitted. */
void storage_log_pump(struct storage *storage);
void storage_log_cancel(struct storage *storage); /* everything queued */
bool storage_log_in_flight(const struct storage *storage);
void storage_log_write_closed(struct storage *storage);
/* The log is empty, and its files begin at `begin`; what was held goes on. */
void storage_log_install(struct storage *storage, const struct storage_begin *begin);
/* A snapshot covers whatever the segments hold: the next record with entries says so. */
void storage_log_void(struct storage *storage);
void storage_log_quiet(struct storage *storage); /* starts the marker's timer when there is something to witness */

#endif
