/* record: encodes and decodes WAL records. wal.c builds records, and replay.c parses them at startup.
 *
 * Records are numbered by `sequence`. Each record's `chain` is a checksum derived from the record before it, so that
 * replay can tell whether one continues the log. */
#ifndef BATON_STORAGE_RECORD_H
#define BATON_STORAGE_RECORD_H

#include "storage/file.h"

enum storage_record_kind {
    STORAGE_RECORD_ENTRIES = 1,
    STORAGE_RECORD_MARKER = 2,  /* no entries; proves that the record before it was durable */
    STORAGE_RECORD_CLOSED = 3,  /* like a marker, written at an orderly shutdown */
    STORAGE_RECORD_RESTART = 4, /* has entries, and discards all earlier ones, which a snapshot replaces */
};

#define STORAGE_RECORD_HEADER_BYTES 80u
#define STORAGE_ENTRY_HEADER_BYTES  16u

struct storage_record {
    enum storage_record_kind kind;
    uint64_t segment;
    uint64_t sequence;
    uint64_t acked;
    uint64_t chain;
    uint64_t first_index;
    uint32_t count;
    uint32_t length;   /* the payload's size in bytes */
    uint64_t run;      /* random for each process, so a rewritten record differs from its torn original */
    uint64_t checksum; /* the header's checksum, which also covers the payload's checksum */
    const uint8_t *payload;
    size_t bytes; /* the size on disk: header, payload and padding */
};
size_t storage_record_bytes(size_t payload); /* the size on disk, with header and padding */
/* Writes the header at `base`, and the padding. The payload must already be at base + STORAGE_RECORD_HEADER_BYTES. Sets
 * record->checksum and record->bytes. */
void storage_record_seal(struct storage_record *record, uint8_t *base, const struct storage_owner *owner);
/* Decodes the record at `base` into `record`. Returns false unless it is intact and belongs to `segment`. */
bool storage_record_parse(struct storage_record *record, const uint8_t *base, size_t available, uint64_t segment,
                          const struct storage_owner *owner);
/* True if the bytes at `base` look like the start of a record of that segment, even a damaged one. */
bool storage_record_resembles(const uint8_t *base, size_t available, uint64_t segment);
/* Encodes `entry` at `p`, and returns the address after it. */
uint8_t *storage_record_put_entry(uint8_t *p, const struct storage_entry *entry);
/* Decodes the entry at *offset of the payload, and advances *offset. Returns false if the entry is malformed. */
bool storage_record_get_entry(const struct storage_record *record, size_t *offset, struct storage_entry *entry);
uint64_t storage_record_chain(const struct storage_record *record); /* the next record's `chain` */
/* Returns the `chain` checksum for the first record of a chain, which has no predecessor to derive it from. */
uint64_t storage_chain_begin(const struct storage_owner *owner, uint64_t segment, uint64_t sequence);

/* Where the log begins: the segment, sequence number and chain checksum of its first record. Each snapshot's header
 * stores this. */
struct storage_begin {
    uint64_t segment;
    uint64_t sequence;
    uint64_t chain;
};

#endif
