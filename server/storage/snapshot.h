/* snapshot: the structs and internal functions for writing, reading and verifying snapshot files. To *publish* a
 * finished file is to make it the newest snapshot. */
#ifndef BATON_STORAGE_SNAPSHOT_H
#define BATON_STORAGE_SNAPSHOT_H

#include "base/limits.h"
#include "storage/record.h"

struct storage_snapshot_writer {
    struct storage *storage;
    const char *path;
    size_t place; /* this writer's index in storage.writers */
    struct disk_file *file;
    uint64_t offset; /* the file offset of the next chunk */
    uint64_t synced;
    uint64_t size;
    struct buffer offsets;   /* each chunk's file offset, 8 bytes each */
    struct buffer checksums; /* each chunk's checksum, 8 bytes each; the input of info.checksum */
    struct buffer scratch;
    struct storage_snapshot_info info; /* set by storage_snapshot_finish */
    struct buffer configuration;
    uint64_t file_bytes; /* the file's final size; 0 until it is finished */
};

/* A published snapshot file. It is unlinked once a newer one is published and no reader has it open. */
struct storage_snapshot_file {
    struct storage_snapshot_info info;
    struct buffer configuration; /* the memory of info.configuration */
    unsigned readers;
    struct storage_snapshot_file *next; /* the next older snapshot */
};

struct storage_snapshot_reader {
    struct storage *storage;
    struct storage_snapshot_file *snapshot;
    struct disk_file *file; /* opened by the first read, on the pool */
    struct buffer offsets;  /* the file offsets of the chunks located so far, 8 bytes each */
    struct storage_snapshot_reader *next;
};

#define STORAGE_SNAPSHOT_FIRST_CHUNK LIMIT_BLOCK_BYTES
void storage_snapshot_header_encode(uint8_t *block, const struct storage_snapshot_writer *writer,
                                    const struct storage_begin *begin, const struct storage_owner *owner);
/* Reads and verifies the whole published snapshot with this `index`. Allocates `*snapshot`, and sets `begin` to where
 * the log begins according to the file's header. */
enum error storage_snapshot_verify(struct storage *storage, uint64_t index, struct storage_snapshot_file **snapshot,
                                   struct storage_begin *begin, struct error_text *text) MUST_CHECK;
void storage_snapshot_file_free(struct storage_snapshot_file *snapshot);
void storage_snapshot_writer_free(struct storage_snapshot_writer *writer); /* doesn't close or unlink the file */

#endif
