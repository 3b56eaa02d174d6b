/* framing: the layout of a backup file, and a checker that verifies that a backup is intact and complete.
 *
 * A file consists of a head, the chunks of data, each preceded by a fixed-size record that describes it, and an end
 * record. Each record's checksum also covers the previous checksum, so the checker detects a file that was truncated,
 * changed or spliced. docs/internals/storage-format.md has the details. This module is pure, and does not interpret the
 * content of a chunk. */
#ifndef BATON_SHARED_BACKUP_FRAMING_H
#define BATON_SHARED_BACKUP_FRAMING_H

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

/* A record: the two magic numbers that it can begin with, the offsets of its other fields, and its size. In the end
 * record, the field at BACKUP_RECORD_NUMBER is the number of chunks, and no payload follows. */
#define BACKUP_RECORD_CHUNK            0x4b4e4843u /* "CHNK" */
#define BACKUP_RECORD_END              0x53444e45u /* "ENDS" */
#define BACKUP_RECORD_LENGTH           4u
#define BACKUP_RECORD_NUMBER           8u
#define BACKUP_RECORD_PAYLOAD_CHECKSUM 16u
#define BACKUP_RECORD_CHECKSUM         24u
#define BACKUP_RECORD_BYTES            32u

/* Computes the checksum of `record`. `before` is the checksum of the previous record, or that of the head for the first
 * record. */
uint64_t backup_record_checksum(uint64_t before, const uint8_t *record);

enum backup_part { BACKUP_AT_HEAD, BACKUP_AT_RECORD, BACKUP_AT_CHUNK, BACKUP_AT_END };

/* The state of checking a backup part by part. Initialize it with zeros, and set `chunk_bytes_max`. */
struct backup_checker {
    uint32_t chunk_bytes_max;
    enum backup_part next;
    uint32_t format; /* 0 until an intact head has been checked */
    uint64_t bytes;  /* the number of bytes that have passed the check */
    uint64_t chunks;
    uint32_t chunk_bytes;
    uint64_t chunk_checksum;
    uint64_t checksum; /* the checksum of the last record, or of the head */
};

/* The length in bytes of the next part to check. After the end record it is 1, so that any further byte reaches
 * `backup_checker_advance`, which rejects it. */
size_t backup_checker_part_bytes(const struct backup_checker *checker);

/* Checks `part`, which has the length that `backup_checker_part_bytes` returned, and advances to the next part. Returns
 * NULL, or an error message. After an error, `checker->bytes` is the offset of the faulty part. */
const char *backup_checker_advance(struct backup_checker *checker, const uint8_t *part);

#endif
