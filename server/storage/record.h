/* record: encodes and decodes WAL records. A record is the unit of one disk write, and holds any number of log entries.
 * wal.c builds records, and replay.c parses them at startup. */
#ifndef BATON_STORAGE_RECORD_H
#define BATON_STORAGE_RECORD_H

#include "storage/file.h"

enum storage_record_kind {
    STORAGE_RECORD_ENTRIES = 1,
    STORAGE_RECORD_MARKER = 2,  /* no entries: a witness for the record before it */
    STORAGE_RECORD_CLOSED = 3,  /* as a marker, at an orderly stop */
    STORAGE_RECORD_RESTART = 4, /* entries; what the log held before is void (a snapshot covers it) */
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
    uint32_t length;   /* of the payload */
    uint64_t run;      /* drawn at each start: a record that is written again never equals its torn first self */
    uint64_t checksum; /* of the header, which holds the payload's */
    const uint8_t *payload;
    size_t bytes; /* header, payload and padding */
};
size_t storage_record_bytes(size_t payload); /* with header and padding */
/* `base` holds the payload behind the header already; fills in header and padding, and record->checksum and bytes. */
void storage_record_seal(struct storage_record *record, uint8_t *base, const struct storage_owner *owner);
/* True when a whole record of that segment begins at `base`. */
bool storage_record_parse(struct storage_record *record, const uint8_t *base, size_t available, uint64_t segment,
                          const struct storage_owner *owner);
/* True when what stands there looks like a record of that segment, whole or not. */
bool storage_record_resembles(const uint8_t *base, size_t available, uint64_t segment);
uint8_t *storage_record_put_entry(uint8_t *p, const struct storage_entry *entry); /* returns the end */
/* The entry at *offset of the payload; moves *offset. False: malformed. */
bool storage_record_get_entry(const struct storage_record *record, size_t *offset, struct storage_entry *entry);
uint64_t storage_record_chain(const struct storage_record *record); /* what the next record carries */
/* The chain of a record that has none before it. */
uint64_t storage_chain_begin(const struct storage_owner *owner, uint64_t segment, uint64_t sequence);

/* Where the log begins. Every snapshot names it. */
struct storage_begin {
    uint64_t segment;
    uint64_t sequence;
    uint64_t chain;
};

#endif
