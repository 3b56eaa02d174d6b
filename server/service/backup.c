/* backup: GET /cluster/backup streams a copy of the whole lock table, while the node keeps serving. The copy is taken
 * after a read barrier (replica_read), or without one if the client asks for `consistency=stale`.
 *
 * The replica lends the backup a copy-on-write snapshot of the table, which costs almost nothing to take. The thread
 * pool encodes it one chunk at a time, and begins the next chunk only when the previous one has been written to the
 * stream. So a backup needs memory for one chunk, and for the parts of the table that change in the meantime.
 *
 *   request ─(barrier)─> waiting ─(snapshot)─> encoding <─> sending ─(end)─> snapshot returned ─(`closed`)─> freed
 *
 * The stream is aborted if the client disconnects, its API token becomes invalid, the node stops, or the backup has
 * blocked a Raft snapshot for too long. The file then lacks its end, and a restore reports that. */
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
    struct request *request;   /* NULL once the stream has begun */
    struct exchange *exchange; /* the stream; NULL before it begins and after it has closed */
    struct token *token;       /* the client's API token; NULL: none */
    struct replica_image image;
    struct backup_encoder *encoder; /* NULL unless the backup holds the table's snapshot */
    struct buffer bytes;            /* the chunk that was encoded last */
    size_t sent;                    /* how many of `bytes` have been written to the stream */
    bool is_encoding;               /* the thread pool is using the snapshot, `encoder` and `bytes` */
    bool is_last;                   /* `bytes` is the last chunk */
    bool is_over;                   /* the stream has ended or was aborted */
    uint64_t total;                 /* all bytes written to the stream so far */
    struct work work;
};

/* Releases what the backup no longer needs: returns the snapshot once the stream is over, and frees the backup once it
 * has neither a request nor a stream. Does nothing while the thread pool is encoding a chunk. */
static void backup_settle(struct backup *backup)
{
    struct service *service = backup->service;
    if (backup->is_encoding) {
        return;
    }
    if (backup->is_over && backup->encoder != nullptr) {
        backup_encoder_close(backup->encoder);
        backup->encoder = nullptr;
        replica_image_give_back(service->replica, &backup->image);
    }
    if (backup->exchange == nullptr && backup->request == nullptr) {
        buffer_close(&backup->bytes);
        token_let_go(backup->token);
        free(backup);
        service->backup = nullptr;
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

/* Writes as much of the current chunk as the stream's buffer allows; stream_has_room continues with the rest. Once the
 * whole chunk is written, has the thread pool encode the next one, or ends the stream after the last. */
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
    backup->exchange = nullptr;
    backup->is_over = true;
    backup_settle(backup);
}

/* ---- starting a backup ---- */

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
    backup->request = nullptr;
    exchange_stream_begin(backup->exchange, answer.status, headers.list, headers.n, &stream);
    request_count_answer(request, answer.status);
    request_note_admin(request, answer.status);
    api_answer_close(&answer);
    request_release(request);
}

/* Frees a backup whose stream has not begun. Returns its request, which the caller must refuse. */
static struct request *backup_abandon(struct backup *backup)
{
    struct request *request = backup->request;
    backup->request = nullptr;
    backup_settle(backup);
    return request;
}

static void image_ready(struct replica_image *image, struct lock_table_snapshot *snapshot)
{
    struct backup *backup = image->data;
    const struct service *service = backup->service;
    if (snapshot == nullptr) {
        request_refuse_status(backup_abandon(backup), OPERATION_NOT_READY);
        return;
    }
    /* The API token may have expired or been removed while the request waited for the read barrier or the snapshot. */
    if (backup->token != nullptr && !backup->token->is_current) {
        replica_image_give_back(service->replica, image);
        request_refuse(backup_abandon(backup), API_UNAUTHENTICATED,
                       "The API token has expired or was removed from this node's --tokens file.");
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
    if (service->backup != nullptr) {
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
    CHECK(backup != nullptr);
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

static bool has_replayed(const struct service *service)
{
    struct replica_status status;
    replica_status(service->replica, &status);
    return status.has_replayed;
}

void request_back_up(struct request *request)
{
    if (request->parsed.stale && !has_replayed(request->service)) {
        request_refuse(request, API_NOT_READY,
                       "This node has not replayed its log, so a backup would lack data. Use a node that "
                       "kept running, or stop this one and copy its data directory, which `batond recover` accepts.");
        return;
    }
    if (slice_equal(exchange_method(request->exchange), slice_of("HEAD"))) {
        struct api_answer answer;
        api_answer_init(&answer);
        answer.status = BACKUP_STATUS;
        answer.content_type = "application/octet-stream";
        request_answer(request, &answer); /* the status and content type of a GET, without a stream */
        return;
    }
    /* A stale backup needs no read barrier, so it works even in a cluster that has lost its majority for good. */
    if (request->parsed.stale) {
        backup_ask(request);
        return;
    }
    request->read = (struct replica_read){.done = barrier_done, .data = request};
    replica_read(request->service->replica, &request->read);
}

void backup_stop(struct service *service)
{
    struct backup *backup = service->backup;
    /* A backup that still waits for its snapshot has no stream to abort. A closing replica refuses it the snapshot. */
    if (backup != nullptr && backup->exchange != nullptr) {
        backup_cut(backup);
        backup_settle(backup);
    }
}

void backup_check_token(struct service *service)
{
    const struct backup *backup = service->backup;
    if (backup != nullptr && backup->token != nullptr && !backup->token->is_current) {
        backup_stop(service);
    }
}
