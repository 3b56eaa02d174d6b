/* GET /cluster/backup: the whole state as it is behind a barrier, or here and now, while the node goes on.
 *
 * The table's snapshot is taken, which costs next to nothing, and encoded on the pool, a chunk at a time; the next one is begun when the
 * client has taken the last. So a backup takes the memory of one chunk, and of what changes in the table meanwhile.
 *
 *      asked ──(barrier)──> waiting ──(snapshot)──> encoding <──> sending ──(end)──> given back ──(`closed`)──> freed
 *
 * A client that goes, a node that stops, and a snapshot that has waited for too long cut it: its end is missing then, and
 * restore says so. */
#include <stdlib.h>
#include <string.h>

#include "base/check.h"
#include "codec/backup.h"
#include "service/response.h"
#include "service/routes.h"
#include "service/service_private.h"

enum { BACKUP_STATUS = 200 };

struct backup {
    struct service *service;
    struct request *request;   /* until the stream begins */
    struct exchange *exchange; /* the stream; NULL before, and when it is closed */
    struct token *token;       /* of its reader; NULL: none */
    struct replica_image image;
    struct backup_encoder *encoder; /* NULL: the table was given back */
    struct buffer bytes;            /* what the pool has encoded last … */
    size_t sent;                    /* … and how much of it was written */
    bool is_encoding;               /* the pool has table, encoder and bytes */
    bool is_last;                   /* nothing follows behind `bytes` */
    bool is_over;                   /* ended or cut */
    uint64_t total;                 /* bytes written */
    struct work work;
};

/* When neither pool nor client have anything of it any more, it is freed. */
static void backup_settle(struct backup *backup)
{
    struct service *service = backup->service;
    if (backup->is_encoding) {
        return;
    }
    if (backup->is_over && backup->encoder != NULL) {
        backup_encoder_close(backup->encoder);
        backup->encoder = NULL;
        replica_image_give_back(service->replica, &backup->image);
    }
    if (backup->exchange == NULL && backup->request == NULL) {
        buffer_close(&backup->bytes);
        token_let_go(backup->token);
        free(backup);
        service->backup = NULL;
    }
}

static void backup_cut(struct backup *backup)
{
    if (!backup->is_over) {
        backup->is_over = true;
        exchange_stream_cut(backup->exchange);
    }
}

/* ---- encoding and sending ---- */

static void encode_run(struct work *work)
{
    struct backup *backup = work->data;
    backup->is_last = !backup_encoder_next(backup->encoder, &backup->bytes);
}

/* Writes as much as the client has room for; then `room` goes on, or the pool. */
static void backup_send(struct backup *backup)
{
    while (!backup->is_over && backup->sent < backup->bytes.len) {
        size_t unsent = exchange_unsent(backup->exchange);
        size_t left = backup->bytes.len - backup->sent;
        if (unsent > LIMIT_STREAM_BYTES / 2) {
            return;
        }
        const struct slice part = {.base = backup->bytes.base + backup->sent,
                                   .len = left < LIMIT_STREAM_BYTES - unsent ? left : LIMIT_STREAM_BYTES - unsent};
        backup->sent += part.len;
        backup->total += part.len;
        backup->is_over = !exchange_write(backup->exchange, part);
    }
    if (backup->is_over) {
        return;
    }
    if (backup->is_last) {
        backup->is_over = true;
        exchange_end(backup->exchange);
        metrics_count_backup(backup->service->metrics, loop_wall_ms(backup->service->options.loop));
        log_info(backup->service->options.log, "backup read", LOG_U64("bytes", backup->total));
    } else {
        backup->is_encoding = true;
        loop_work(backup->service->options.loop, &backup->work);
    }
}

static void encode_done(struct work *work)
{
    struct backup *backup = work->data;
    backup->is_encoding = false;
    backup->sent = 0;
    backup_send(backup);
    backup_settle(backup);
}

static void stream_has_room(void *arg)
{
    struct backup *backup = arg;
    if (!backup->is_encoding) {
        backup_send(backup);
        backup_settle(backup);
    }
}

static void stream_closed(void *arg)
{
    struct backup *backup = arg;
    backup->exchange = NULL;
    backup->is_over = true;
    backup_settle(backup);
}

/* ---- beginning ---- */

static void headers_fill(struct answer_headers *headers, struct service *service, struct api_answer *answer)
{
    answer->status = BACKUP_STATUS;
    answer->content_type = "application/octet-stream";
    answer_headers_fill(headers, service, answer);
    answer_headers_add(headers, "Cache-Control", "no-store");
    answer_headers_add(headers, "X-Accel-Buffering", "no"); /* nginx would spool the backup to its own disk */
}

static void stream_begin(struct backup *backup)
{
    struct service *service = backup->service;
    struct request *request = backup->request;
    const struct exchange_stream stream = {.room = stream_has_room, .closed = stream_closed, .arg = backup};
    struct api_answer answer;
    struct answer_headers headers;
    api_answer_init(&answer);
    headers_fill(&headers, service, &answer);
    backup->exchange = request->exchange;
    backup->request = NULL;
    exchange_stream_begin(backup->exchange, answer.status, headers.list, headers.n, &stream);
    request_count_answer(request, answer.status);
    request_note_admin(request, answer.status);
    api_answer_close(&answer);
    request_release(request);
}

static void image_ready(struct replica_image *image, struct lock_table_snapshot *snapshot)
{
    struct backup *backup = image->data;
    const struct service *service = backup->service;
    if (snapshot == NULL) {
        struct request *request = backup->request;
        backup->request = NULL;
        backup_settle(backup);
        request_refuse_status(request, OPERATION_NOT_READY);
        return;
    }
    struct backup_head head = {.taken_wall_ms = loop_wall_ms(service->options.loop)};
    struct table_image numbers;
    lock_table_snapshot_table(snapshot, &numbers);
    head.index = numbers.index;
    memcpy(head.cluster_id, storage_identity(service->options.storage)->cluster_id, sizeof head.cluster_id);
    backup->encoder = backup_encoder_open(snapshot, &head);
    stream_begin(backup);
    backup_send(backup);
}

static void image_recall(struct replica_image *image)
{
    struct backup *backup = image->data;
    if (!backup->is_over) {
        log_warning(backup->service->options.log, "backup aborted: its slow reader was blocking a snapshot",
                    LOG_U64("limit_ms", LIMIT_BACKUP_HOLD_MS));
        backup_cut(backup);
        backup_settle(backup);
    }
}

static void backup_ask(struct request *request)
{
    struct service *service = request->service;
    if (service->backup != NULL) {
        request_refuse(request, API_OVERLOADED,
                       "Another backup is being read from this node. Retry when it is done, or use another node.");
        return;
    }
    if (!exchange_admit_long(request->exchange)) {
        request_refuse(request, API_OVERLOADED,
                       "Waiters and event readers use all of this node's connections for long requests. Retry later or "
                       "on another node.");
        return;
    }
    struct backup *backup = calloc(1, sizeof *backup);
    CHECK(backup != NULL);
    *backup = (struct backup){.service = service, .request = request, .token = token_use(request->token)};
    backup->image = (struct replica_image){.ready = image_ready, .recall = image_recall, .data = backup};
    backup->work = (struct work){.run = encode_run, .done = encode_done, .data = backup};
    service->backup = backup;
    replica_image_take(service->replica, &backup->image);
}

static void barrier_done(struct replica_read *read, enum operation_status status)
{
    if (status == OPERATION_APPLIED) {
        backup_ask(read->data);
    } else {
        request_refuse_status(read->data, status == OPERATION_UNKNOWN ? OPERATION_NO_LEADER : status);
    }
}

void request_back_up(struct request *request)
{
    if (slice_equal(exchange_method(request->exchange), slice_of("HEAD"))) {
        struct api_answer answer;
        api_answer_init(&answer);
        answer.status = BACKUP_STATUS;
        answer.content_type = "application/octet-stream";
        request_answer(request, &answer); /* how it would begin */
        return;
    }
    if (request->parsed.stale) { /* also when there is no leader, and may never be one again */
        backup_ask(request);
        return;
    }
    request->read = (struct replica_read){.done = barrier_done, .data = request};
    replica_read(request->service->replica, &request->read);
}

void backup_stop(struct service *service)
{
    struct backup *backup = service->backup;
    if (backup != NULL && backup->exchange != NULL) { /* else the replica refuses it the table */
        backup_cut(backup);
        backup_settle(backup);
    }
}

void backup_check_token(struct service *service)
{
    const struct backup *backup = service->backup;
    if (backup != NULL && backup->token != NULL && !backup->token->is_current) {
        backup_stop(service);
    }
}
