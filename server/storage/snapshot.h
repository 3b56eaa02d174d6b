/* snapshot: a snapshot's file: writer, reader, verification. */
#ifndef BATON_STORAGE_SNAPSHOT_H
#define BATON_STORAGE_SNAPSHOT_H

#include "base/limits.h"
#include "storage/record.h"

struct storage_snapshot_writer {
    struct storage *storage;
    const char *path;
    size_t place; /* in storage.writers */
    struct disk_file *file;
    uint64_t offset; /* of the next chunk */
    uint64_t synced;
    uint64_t size;
    struct buffer offsets;   /* of every chunk, 8 bytes each */
    struct buffer checksums; /* as the closing record's checksum wants them */
    struct buffer scratch;
    struct storage_snapshot_info info; /* filled by finish */
    struct buffer configuration;
    uint64_t file_bytes; /* 0: not finished */
};

/* A published file. It is unlinked when it is stale and no reader holds it. */
struct storage_snapshot_file {
    struct storage_snapshot_info info;
    struct buffer configuration; /* the memory of info.configuration */
    unsigned readers;
    struct storage_snapshot_file *next; /* older */
};

struct storage_snapshot_reader {
    struct storage *storage;
    struct storage_snapshot_file *snapshot;
    struct disk_file *file; /* opened by the first read, on the pool */
    struct buffer offsets;  /* of the chunks seen so far, and of the next */
    struct storage_snapshot_reader *next;
};

#define STORAGE_SNAPSHOT_FIRST_CHUNK LIMIT_BLOCK_BYTES
void storage_snapshot_header_encode(uint8_t *block, const struct storage_snapshot_writer *writer,
                                    const struct storage_begin *begin, const struct storage_owner *owner);
/* Reads and verifies a published file whole. `snapshot` and `begin` are filled in. */
enum error storage_snapshot_verify(struct storage *storage, uint64_t index, struct storage_snapshot_file **snapshot,
                                   struct storage_begin *begin, struct error_text *text) MUST_CHECK;
void storage_snapshot_file_free(struct storage_snapshot_file *snapshot);
void storage_snapshot_writer_free(struct storage_snapshot_writer *writer); /* memory only */

#endif
