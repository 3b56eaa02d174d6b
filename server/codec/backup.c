/* backup: writes and reads a backup file, part by part: a header, one record for each chunk of the snapshot, and an
 * end record. */
#include "codec/backup.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/checksum.h"
#include "base/limits.h"
#include "codec/snapshot.h"
#include "shared/backup/framing.h"

/* ---- writing ---- */

struct backup_encoder {
    struct backup_head head;
    struct snapshot_encoder *chunks;
    struct buffer chunk;
    uint64_t number;
    uint64_t checksum; /* the checksum of the last header written, which the next record's checksum covers */
    enum { AT_HEAD, AT_CHUNKS, AT_END } at;
};

struct backup_encoder *backup_encoder_open(struct lock_table_snapshot *snapshot, const struct backup_head *head)
{
    struct backup_encoder *encoder = calloc(1, sizeof *encoder);
    CHECK(encoder != nullptr);
    encoder->head = *head;
    encoder->chunks = snapshot_encoder_open(snapshot);
    buffer_init(&encoder->chunk);
    return encoder;
}

void backup_encoder_close(struct backup_encoder *encoder)
{
    if (encoder != nullptr) {
        snapshot_encoder_close(encoder->chunks);
        buffer_close(&encoder->chunk);
        free(encoder);
    }
}

static void encode_head(struct backup_encoder *encoder, struct buffer *bytes)
{
    uint8_t *p = buffer_extend(bytes, BACKUP_HEAD_BYTES);
    memcpy(p, BACKUP_HEAD_MAGIC, BACKUP_HEAD_FORMAT);
    bytes_put_u32(p + BACKUP_HEAD_FORMAT, BACKUP_FORMAT);
    bytes_put_u32(p + BACKUP_HEAD_RESERVED, 0);
    memcpy(p + BACKUP_HEAD_CLUSTER, encoder->head.cluster_id, sizeof encoder->head.cluster_id);
    bytes_put_u64(p + BACKUP_HEAD_TAKEN, (uint64_t)encoder->head.taken_wall_ms);
    bytes_put_u64(p + BACKUP_HEAD_INDEX, encoder->head.index);
    encoder->checksum = checksum_64(p, BACKUP_HEAD_CHECKSUM);
    bytes_put_u64(p + BACKUP_HEAD_CHECKSUM, encoder->checksum);
}

static void encode_record(struct backup_encoder *encoder, uint32_t magic, struct slice payload, struct buffer *bytes)
{
    uint8_t *p = buffer_extend(bytes, BACKUP_RECORD_BYTES);
    bytes_put_u32(p, magic);
    bytes_put_u32(p + BACKUP_RECORD_LENGTH, (uint32_t)payload.len);
    bytes_put_u64(p + BACKUP_RECORD_NUMBER, encoder->number);
    bytes_put_u64(p + BACKUP_RECORD_PAYLOAD_CHECKSUM, checksum_64(payload.base, payload.len));
    encoder->checksum = backup_record_checksum(encoder->checksum, p);
    bytes_put_u64(p + BACKUP_RECORD_CHECKSUM, encoder->checksum);
    buffer_append_slice(bytes, payload);
}

bool backup_encoder_next(struct backup_encoder *encoder, struct buffer *bytes)
{
    buffer_clear(bytes);
    switch (encoder->at) {
    case AT_HEAD:
        encode_head(encoder, bytes);
        encoder->at = AT_CHUNKS;
        return true;
    case AT_CHUNKS:
        if (snapshot_encoder_next(encoder->chunks, &encoder->chunk)) {
            encode_record(encoder, BACKUP_RECORD_CHUNK, buffer_slice(&encoder->chunk), bytes);
            encoder->number++;
        } else {
            encode_record(encoder, BACKUP_RECORD_END, slice_of(""), bytes);
            encoder->at = AT_END;
        }
        return true;
    case AT_END:
        break;
    }
    return false;
}

/* ---- reading ---- */

struct reading {
    const struct backup_source *source;
    struct backup_info *info;
    struct error_text *text;
    struct backup_checker checker;
    struct snapshot_decoder *decoder;
    struct buffer part;
};

static enum error refuse(const struct reading *r, enum error error, const char *what)
{
    return error_set(r->text, error, "offset %" PRIu64 ": %.400s", r->info->bytes, what);
}

/* Reads and checks the next part of the file. `info->bytes` keeps the offset at which that part begins, for error
 * messages. Only for a truncated file does it advance, to the file's end. */
static enum error read_part(struct reading *r)
{
    size_t len = backup_checker_part_bytes(&r->checker);
    size_t got = 0;
    buffer_clear(&r->part);
    uint8_t *bytes = buffer_extend(&r->part, len);
    enum error error = r->source->read(r->source->arg, bytes, len, &got, r->text);
    if (error != ERROR_NONE || (got == 0 && r->checker.next == BACKUP_AT_END)) {
        return error;
    }
    if (got < len) {
        r->info->bytes += got;
        return refuse(r, ERROR_CORRUPT, "the backup is truncated");
    }
    const char *fault = backup_checker_advance(&r->checker, bytes);
    if (r->checker.format > BACKUP_FORMAT) {
        return error_set(r->text, ERROR_VERSION,
                         "offset %u: the backup has format %u, and this build reads format %u: use a newer batond",
                         BACKUP_HEAD_FORMAT, (unsigned)r->checker.format, BACKUP_FORMAT);
    }
    return fault != nullptr ? refuse(r, ERROR_CORRUPT, fault) : ERROR_NONE;
}

static enum error decode_part(struct reading *r, enum backup_part kind)
{
    struct error_text why = {{0}};
    enum error error = ERROR_NONE;
    if (kind == BACKUP_AT_HEAD) {
        memcpy(r->info->head.cluster_id, r->part.base + BACKUP_HEAD_CLUSTER, sizeof r->info->head.cluster_id);
        r->info->head.taken_wall_ms = (int64_t)bytes_get_u64(r->part.base + BACKUP_HEAD_TAKEN);
        r->info->head.index = bytes_get_u64(r->part.base + BACKUP_HEAD_INDEX);
    } else if (kind == BACKUP_AT_CHUNK) {
        error = snapshot_decoder_chunk(r->decoder, buffer_slice(&r->part), &why);
    } else if (kind == BACKUP_AT_END) {
        error = snapshot_decoder_finish(r->decoder, &why);
    }
    if (error != ERROR_NONE) {
        return refuse(r, error, why.text);
    }
    r->info->bytes = r->checker.bytes;
    r->info->chunks = r->checker.chunks;
    return ERROR_NONE;
}

enum error backup_read(const struct backup_source *source, struct lock_table *table, struct backup_info *info,
                       struct error_text *text)
{
    struct reading r = {.source = source,
                        .info = info,
                        .text = text,
                        .checker = {.chunk_bytes_max = LIMIT_SNAPSHOT_CHUNK_BYTES},
                        .decoder = snapshot_decoder_open(table)};
    enum backup_part kind;
    enum error error;
    *info = (struct backup_info){.chunks = 0};
    buffer_init(&r.part);
    do {
        kind = r.checker.next;
        error = read_part(&r);
        if (error == ERROR_NONE) {
            error = decode_part(&r, kind);
        }
    } while (error == ERROR_NONE && kind != BACKUP_AT_END);
    snapshot_decoder_close(r.decoder);
    buffer_close(&r.part);
    return error;
}
