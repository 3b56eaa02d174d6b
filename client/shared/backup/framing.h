/* framing: the layout of a backup file, and the check that one is intact and complete. A file is a head, then chunks that each
 * follow a record, then an end record. Each record's checksum covers the one before it, so a cut, a change or a splice is noticed.
 * docs/internals/storage-format.md has the details. Pure, and knows nothing of what a chunk holds. */
#ifndef BATON_SHARED_BACKUP_FRAMING_H
#define BATON_SHARED_BACKUP_FRAMING_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define BACKUP_FORMAT 1u

#define BACKUP_HEAD_MAGIC    "BATONBAK"
#define BACKUP_HEAD_FORMAT   8u
#define BACKUP_HEAD_RESERVED 12u
#define BACKUP_HEAD_CLUSTER  16u
#define BACKUP_HEAD_TAKEN    32u
#define BACKUP_HEAD_INDEX    40u
#define BACKUP_HEAD_CHECKSUM 48u
#define BACKUP_HEAD_BYTES    56u

/* The end record has the number of chunks, and no payload. */
#define BACKUP_RECORD_CHUNK            0x4b4e4843u /* "CHNK" */
#define BACKUP_RECORD_END              0x53444e45u /* "ENDS" */
#define BACKUP_RECORD_LENGTH           4u
#define BACKUP_RECORD_NUMBER           8u
#define BACKUP_RECORD_PAYLOAD_CHECKSUM 16u
#define BACKUP_RECORD_CHECKSUM         24u
#define BACKUP_RECORD_BYTES            32u

/* `before` is the checksum of the previous record, or of the head. */
uint64_t backup_record_checksum(uint64_t before, const uint8_t *record);

enum backup_part { BACKUP_AT_HEAD, BACKUP_AT_RECORD, BACKUP_AT_CHUNK, BACKUP_AT_END };

/* Begins as zeros, except for the limit. */
struct backup_checker {
    uint32_t chunk_bytes_max;
    enum backup_part next;
    uint32_t format; /* 0 until an intact head was seen */
    uint64_t bytes;  /* that have passed the check */
    uint64_t chunks;
    uint32_t chunk_bytes;
    uint64_t chunk_checksum;
    uint64_t checksum; /* of the last record, or of the head */
};

/* The length of the next part. After the end it is 1, since any byte there is an error. */
size_t backup_checker_part_bytes(const struct backup_checker *checker);

/* Checks the next part, and advances. Returns NULL, or what is wrong with the part at offset `bytes`. */
const char *backup_checker_advance(struct backup_checker *checker, const uint8_t *part);

#endif
