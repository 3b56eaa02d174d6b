/* recording: the file format of a recorded run of the lock table. record.c writes it, replay.c reads it, and choose.py
 * cuts it short.
 *
 * A recording is a sequence of records: one byte for the kind, the length of the body as a little-endian 32-bit number,
 * and the body. Commands have the encoding of the Raft log and the state is compared by its hash, because the product
 * must never change either for a released feature version. */
#ifndef BATON_TESTS_REPLAY_RECORDING_H
#define BATON_TESTS_REPLAY_RECORDING_H

#include <stddef.h>

constexpr size_t RECORD_HEADER_BYTES = 5;

enum record_kind {
    RECORD_ENTRY = 'E',   /* a log entry (codec/entry.h). The first has index 1, and so on */
    RECORD_DIGEST = 'D',  /* what lock_table_digest must return at this point */
    RECORD_RELOAD = 'L',  /* no body: the table is replaced with one loaded from its snapshot */
    RECORD_RESTORE = 'R', /* a restore has lost the record up to this wall-clock time, a little-endian 64-bit number */
};

#endif
