/* backup: encodes and reads a backup file, which holds the chunks of a snapshot between a header and an end marker.
 * server/service encodes a backup for a download, and the subcommands of batond (server/tools) read it.
 *
 * Each checksum also covers the preceding ones, so the reader detects and locates truncation, damage, and a mix of
 * parts from different files. client/shared/backup/framing.h has the layout. The caller does all I/O. */
#ifndef BATON_CODEC_BACKUP_H
#define BATON_CODEC_BACKUP_H

#include "base/error.h"
#include "base/slice.h"
#include "core/lock_table.h"

struct backup_head {
    uint8_t cluster_id[16];
    int64_t taken_wall_ms;
    uint64_t index; /* the Raft index of the last entry that the backup includes */
};

/* ---- writing ---- */

struct backup_encoder;
struct backup_encoder *backup_encoder_open(struct lock_table_snapshot *snapshot, const struct backup_head *head);
/* Replaces the content of `bytes` with the next part of the file, which holds at most one chunk. Returns false if the
 * file is complete. It is called on a worker thread. */
bool backup_encoder_next(struct backup_encoder *encoder, struct buffer *bytes);
void backup_encoder_close(struct backup_encoder *encoder); /* NULL is allowed */

/* ---- reading ---- */

struct backup_source {
    /* Reads up to `len` bytes into `base`. `*got` is less than `len` only at the end of the file. */
    enum error (*read)(void *arg, void *base, size_t len, size_t *got, struct error_text *text);
    void *arg;
};

struct backup_info {
    struct backup_head head;
    uint64_t chunks;
    uint64_t bytes; /* the size of the file */
};

/* Loads the whole backup into the empty `table`. Returns ERROR_CORRUPT with the offset in `text`, ERROR_VERSION if the
 * backup needs a newer build, or the source's error. After an error, the table may only be closed, and `info` has what
 * was read until then. */
enum error backup_read(const struct backup_source *source, struct lock_table *table, struct backup_info *info,
                       struct error_text *text) MUST_CHECK;

#endif
