/* backup: a whole state as a file that leaves the cluster: the chunks of a snapshot between a head and an end, each with a
 * checksum that holds those before it, too. So what was cut off, altered, or put together from two files is noticed, and where.
 * client/shared/backup/framing.h has the layout. Knows no files: bytes go out and come in through whoever has them. */
#ifndef BATON_CODEC_BACKUP_H
#define BATON_CODEC_BACKUP_H

#include "base/error.h"
#include "base/slice.h"
#include "core/lock_table.h"

struct backup_head {
    uint8_t cluster_id[16];
    int64_t taken_wall_ms;
    uint64_t index; /* of the last entry that the state holds */
};

/* ---- writing ---- */

struct backup_encoder;
struct backup_encoder *backup_encoder_open(struct lock_table_snapshot *snapshot, const struct backup_head *head);
/* Replaces `bytes` with what follows, at most a chunk; false when nothing does. On the pool. */
bool backup_encoder_next(struct backup_encoder *encoder, struct buffer *bytes);
void backup_encoder_close(struct backup_encoder *encoder); /* NULL is allowed */

/* ---- reading ---- */

struct backup_source {
    /* Up to `len` bytes; `*got` is less only at the end. */
    enum error (*read)(void *arg, void *base, size_t len, size_t *got, struct error_text *text);
    void *arg;
};

struct backup_info {
    struct backup_head head;
    uint64_t chunks;
    uint64_t bytes; /* of the file */
};

/* Reads all of it into `table`, which is empty. ERROR_CORRUPT, with the offset; ERROR_VERSION: a newer build wrote it; or
 * what the source says. After an error the table may only be closed; `info` has what was read before. */
enum error backup_read(const struct backup_source *source, struct lock_table *table, struct backup_info *info,
                       struct error_text *text) MUST_CHECK;

#endif
