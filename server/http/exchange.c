/* exchange: takes one request through libmicrohttpd's (MHD's) callbacks, passes it to the owner, and queues the
 * response.
 *
 * MHD calls exchange_handle once when the headers are complete, once for each piece of the body, and once when the
 * request is complete. The last of these calls runs the owner's `request` callback (exchange_ask). If the owner doesn't
 * respond at once, MHD repeats the call later, and the response is queued then. The usual states are:
 *
 *      head ──> body ──> asked ──(owner responds later)──> held or parked ──> answered ──> sending
 *                          └────────────(owner responds at once)─────────────────┘
 *
 * An ordinary write is normally `held` (inline_wait.c). A `parked` exchange has its connection suspended in MHD, and
 * may be detached from MHD if it waits for a lock (detached.c). Streams have further states (stream.c).
 *
 * Bad requests:
 * - A body over the limit is rejected at once if Content-Length shows it. Otherwise the body is discarded and rejected
 *   at its end, because MHD can't respond in the middle of one. Beyond LIMIT_BODY_DISCARD_BYTES, the connection is
 *   closed without a response.
 * - A request whose length is ambiguous is closed without a response.
 * - A request whose query or headers leave too little memory for the response's headers gets 431. */
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "base/limits.h"
#include "http/server.h"

static bool exchange_move_is_legal(enum exchange_state from, enum exchange_state to)
{
    switch (to) {
    case EXCHANGE_HEAD:
        return false;
    case EXCHANGE_BODY:
        return from == EXCHANGE_HEAD;
    case EXCHANGE_DISCARDING:
        return from == EXCHANGE_BODY;
    case EXCHANGE_ASKED:
        return from == EXCHANGE_HEAD || from == EXCHANGE_BODY || from == EXCHANGE_DISCARDING;
    case EXCHANGE_HELD:
        return from == EXCHANGE_ASKED;
    case EXCHANGE_ORPHANED:
        return from == EXCHANGE_HELD;
    case EXCHANGE_PARKED:
        return from == EXCHANGE_ASKED || from == EXCHANGE_HELD;
    case EXCHANGE_AWAY:
        return from == EXCHANGE_PARKED;
    case EXCHANGE_ANSWERED:
        return from == EXCHANGE_ASKED || from == EXCHANGE_HELD || from == EXCHANGE_ORPHANED || from == EXCHANGE_PARKED;
    case EXCHANGE_STREAMING:
        return from == EXCHANGE_ANSWERED || from == EXCHANGE_QUIET;
    case EXCHANGE_QUIET:
        return from == EXCHANGE_STREAMING;
    case EXCHANGE_SENDING:
        return from == EXCHANGE_ANSWERED || from == EXCHANGE_AWAY || from == EXCHANGE_STREAMING;
    case EXCHANGE_OVER:
        return from == EXCHANGE_ANSWERED || from == EXCHANGE_STREAMING || from == EXCHANGE_SENDING;
    }
    return false;
}

static void exchange_set_reading_chunks(struct exchange *exchange, bool is_reading)
{
    exchange->server->n_reading_chunks += is_reading;
    exchange->server->n_reading_chunks -= exchange->is_reading_chunks;
    exchange->is_reading_chunks = is_reading;
}

void exchange_move(struct exchange *exchange, enum exchange_state to)
{
    CHECK(exchange_move_is_legal(exchange->state, to));
    struct http_server *server = exchange->server;
    if (to == EXCHANGE_ASKED) {
        exchange_set_reading_chunks(exchange, false);
        server->n_pending++;
        server->n_unanswered++;
    }
    if (to == EXCHANGE_ANSWERED || (to == EXCHANGE_SENDING && exchange->state == EXCHANGE_AWAY)) {
        server->n_unanswered--;
    }
    server->n_quiet += to == EXCHANGE_QUIET;
    server->n_quiet -= exchange->state == EXCHANGE_QUIET;
    exchange->state = to;
}

/* ---- the request ---- */

/* Returns the path as sent. HTTP/1.1 requires servers to accept an absolute target (http://HOST/PATH) too. */
static struct slice target_path(const char *target)
{
    const char *path = target;
    size_t scheme = strncasecmp(target, "http://", 7) == 0 ? 7 : strncasecmp(target, "https://", 8) == 0 ? 8 : 0;
    if (scheme > 0) {
        path = target + scheme + strcspn(target + scheme, "/?");
    }
    struct slice slice = {.base = (const uint8_t *)path, .len = strcspn(path, "?")};
    return slice.len == 0 ? slice_of("/") : slice;
}

/* MHD before 1.0 never responds if it runs out of memory while it parses a query. It parses `target`, which is in its
 * read buffer, just after exchange_open. With the query removed, the request reaches exchange_begin, and gets 431. */
static void target_remove_query(const char *target)
{
    char *mark = (char *)strchr(target, '?');
    if (mark != nullptr) {
        mark[1] = 0;
    }
}

void *exchange_open(void *cls, const char *target, struct MHD_Connection *mhd)
{
    (void)cls;
    struct connection *connection = MHD_get_connection_info(mhd, MHD_CONNECTION_INFO_SOCKET_CONTEXT)->socket_context;
    CHECK(connection->exchange == nullptr);
    target = target == nullptr ? "" : target;
    size_t target_bytes = strlen(target) + 1;
    struct exchange *exchange = malloc(sizeof *exchange + target_bytes);
    CHECK(exchange != nullptr);
    *exchange = (struct exchange){.server = connection->server, .connection = connection, .mhd = mhd};
    memcpy(exchange->target, target, target_bytes);
    exchange->path = target_path(exchange->target);
    if (connection->server->is_before_1_0 && !target_leaves_room(target)) {
        target_remove_query(target);
    }
    buffer_init(&exchange->body);
    connection->exchange = exchange;
    /* A request has begun. A connection that is already `reading` isn't moved, so that it keeps its deadline. */
    if (connection->place == CONNECTION_RESTING || connection->place == CONNECTION_WAITING ||
        connection->place == CONNECTION_GREETING) {
        connection_move(connection, CONNECTION_READING);
    }
    return exchange;
}

void exchange_free(struct exchange *exchange)
{
    CHECK(!exchange->is_watched && exchange->call == EXCHANGE_CALL_NONE);
    exchange->server->n_long -= exchange->is_long;
    exchange_set_reading_chunks(exchange, false);
    buffer_close(&exchange->body);
    exchange_stream_free(exchange->stream);
    free(exchange->query);
    free(exchange->method_copy);
    free(exchange);
}

void exchange_part(struct exchange *exchange, enum exchange_state to)
{
    exchange->method_copy = strndup((const char *)exchange->method.base, exchange->method.len);
    CHECK(exchange->method_copy != nullptr);
    exchange->method = slice_of(exchange->method_copy);
    free(exchange->query);
    exchange->query = nullptr;
    exchange->n_query = 0;
    exchange->mhd = nullptr;
    exchange_move(exchange, to);
}

void exchange_finish(struct exchange *exchange)
{
    struct http_server *server = exchange->server;
    CHECK(exchange->state != EXCHANGE_ASKED && exchange->state != EXCHANGE_PARKED && exchange->state != EXCHANGE_AWAY);
    if (exchange->state == EXCHANGE_HELD) {
        exchange_orphan(exchange);
        return;
    }
    if (exchange->stream != nullptr) {
        stream_finish(exchange);
        return;
    }
    if (exchange->state == EXCHANGE_ANSWERED || exchange->state == EXCHANGE_SENDING) {
        server->n_pending--;
    }
    exchange->connection->exchange = nullptr;
    if (exchange->response != nullptr) {
        MHD_destroy_response(exchange->response);
    }
    exchange_free(exchange);
}

void exchange_completed(void *cls, struct MHD_Connection *mhd, void **context, enum MHD_RequestTerminationCode code)
{
    (void)cls;
    (void)mhd;
    struct exchange *exchange = *context;
    *context = nullptr;
    if (exchange != nullptr && exchange->mhd != nullptr) { /* else the exchange was detached from MHD */
        struct connection *connection = exchange->connection;
        connection->may_be_shut = exchange->stream != nullptr || code != MHD_REQUEST_TERMINATED_COMPLETED_OK;
        if (exchange->stream != nullptr) {
            stream_completed(exchange);
        }
        exchange_finish(exchange);
        connection_move(connection, CONNECTION_RESTING);
        connection->server->has_completed = true;
    }
}

/* ---- the response ---- */

static enum MHD_Result exchange_queue(struct exchange *exchange)
{
    if (exchange->server->quiesced || !reserve_allows_keep_alive(exchange->server)) {
        CHECK(MHD_add_response_header(exchange->response, MHD_HTTP_HEADER_CONNECTION, "close") == MHD_YES);
    }
    if (exchange->stream != nullptr) {
        stream_queued(exchange);
    } else {
        exchange_move(exchange, EXCHANGE_SENDING);
        connection_move(exchange->connection, CONNECTION_SENDING);
    }
    return MHD_queue_response(exchange->mhd, exchange->status, exchange->response);
}

/* Counts this request's bytes in `taken`, so that the start of the next request can be detected (connection.h). */
static void exchange_count(const struct exchange *exchange)
{
    struct connection *connection = exchange->connection;
    const union MHD_ConnectionInfo *head =
        MHD_get_connection_info(exchange->mhd, MHD_CONNECTION_INFO_REQUEST_HEADER_SIZE);
    if (exchange->server->certificate != nullptr) { /* MHD counts plaintext, but the socket counts encrypted bytes */
        connection->taken = socket_received_bytes(connection->fd);
        return;
    }
    if (head == nullptr || exchange_is_chunked(exchange)) {
        connection->is_uncounted = true;
        return;
    }
    connection->taken += head->header_size + exchange->body.len;
}

/* Queues a response that closes the connection. The client may still be sending, so its further input is read and
 * discarded, if the limits of drain_uv.c allow. */
static enum MHD_Result exchange_queue_last(struct exchange *exchange)
{
    CHECK(MHD_add_response_header(exchange->response, MHD_HTTP_HEADER_CONNECTION, "close") == MHD_YES);
    exchange->connection->drain =
        drain_open(exchange->server, exchange->connection->fd, (size_t)LIMIT_BODY_DISCARD_BYTES - exchange->discarded);
    return exchange_queue(exchange);
}

/* Responds with 431 to a request whose headers use too much of the connection's memory in MHD. What remains might not
 * hold the headers of the owner's response, but is enough for the few headers of this one. */
static enum MHD_Result exchange_refuse_headers(struct exchange *exchange)
{
    static const struct http_header type = {MHD_HTTP_HEADER_CONTENT_TYPE, "text/plain; charset=utf-8"};
    static const char text[] =
        "The request line, headers and query parameters are too long or too many: send a smaller request.\n";
    exchange_move(exchange, EXCHANGE_ASKED);
    connection_move(exchange->connection, CONNECTION_BUSY);
    exchange_answer(exchange, MHD_HTTP_REQUEST_HEADER_FIELDS_TOO_LARGE, &type, 1, slice_of(text));
    return exchange_queue_last(exchange);
}

/* Passes a complete request to the owner, unless it is deferred, its headers are too large, or the connection is
 * closing. If the owner doesn't respond at once, the exchange is held or parked. */
static enum MHD_Result exchange_ask(struct exchange *exchange)
{
    struct http_server *server = exchange->server;
    if (exchange_defer_if_over_limit(exchange)) {
        return MHD_YES;
    }
    if (!exchange_leaves_room(exchange)) { /* checked again, because trailers use memory too */
        return exchange_refuse_headers(exchange);
    }
    if (server->closed != nullptr || exchange->connection->place == CONNECTION_EVICTED) {
        return MHD_NO; /* no response could be sent, so the request is not executed */
    }
    exchange_count(exchange);
    exchange_move(exchange, EXCHANGE_ASKED);
    connection_move(exchange->connection, CONNECTION_BUSY);
    server->options.request(server->options.arg, exchange);
    if (exchange->state == EXCHANGE_ASKED) {
        exchange_hold_or_park(exchange);
        return MHD_YES;
    }
    return exchange_queue(exchange);
}

/* Calls the owner's `body_too_large`, and queues its response. MHD accepts a response only before or after the body,
 * not while it is arriving. */
static enum MHD_Result exchange_refuse(struct exchange *exchange)
{
    struct http_server *server = exchange->server;
    exchange_move(exchange, EXCHANGE_ASKED);
    connection_move(exchange->connection, CONNECTION_BUSY);
    server->options.body_too_large(server->options.arg, exchange);
    CHECK(exchange->state == EXCHANGE_ANSWERED);
    return exchange_queue_last(exchange);
}

/* Cancels exchange_watch and any queued `gone` callback, because the owner has responded. */
static void exchange_forget_client(struct exchange *exchange)
{
    watch_end(exchange);
    exchange_tell_not(exchange);
    exchange->gone = nullptr;
}

void exchange_hand_over(struct exchange *exchange, unsigned status, struct MHD_Response *response,
                        const struct http_header *headers, size_t n_headers)
{
    const enum exchange_state from = exchange->state;
    exchange_move(exchange, EXCHANGE_ANSWERED);
    exchange_forget_client(exchange);
    if (exchange->connection->place == CONNECTION_PATIENT || exchange->connection->place == CONNECTION_HELD) {
        connection_move(exchange->connection, CONNECTION_BUSY);
    }
    exchange->status = status;
    exchange->response = response;
    CHECK(exchange->response != nullptr);
    for (size_t i = 0; i < n_headers; i++) {
        CHECK(MHD_add_response_header(exchange->response, headers[i].name, headers[i].value) == MHD_YES);
    }
    if (from == EXCHANGE_PARKED) {
        MHD_resume_connection(exchange->mhd);
    }
    if (from != EXCHANGE_ASKED) {
        server_wake(exchange->server);
    }
}

void exchange_answer(struct exchange *exchange, unsigned status, const struct http_header *headers, size_t n_headers,
                     struct slice body)
{
    if (exchange->state == EXCHANGE_ORPHANED) {
        orphan_answer(exchange);
        return;
    }
    if (exchange->state == EXCHANGE_AWAY) {
        exchange_forget_client(exchange);
        away_answer(exchange, status, headers, n_headers, body);
        return;
    }
    struct MHD_Response *response = MHD_create_response_from_buffer(body.len, (void *)body.base, MHD_RESPMEM_MUST_COPY);
    exchange_hand_over(exchange, status, response, headers, n_headers);
}

void exchange_answer_large(struct exchange *exchange, unsigned status, const struct http_header *headers,
                           size_t n_headers, struct buffer *body)
{
    if (exchange->state == EXCHANGE_ORPHANED || exchange->state == EXCHANGE_AWAY) {
        exchange_answer(exchange, status, headers, n_headers, buffer_slice(body));
        buffer_close(body);
        return;
    }
    struct MHD_Response *response = MHD_create_response_from_buffer_with_free_callback(body->len, body->base, free);
    buffer_init(body);
    exchange_hand_over(exchange, status, response, headers, n_headers);
}

/* ---- MHD's handler ---- */

static enum MHD_Result exchange_begin(struct exchange *exchange, const char *url, const char *method,
                                      const char *version)
{
    struct http_server *server = exchange->server;
    uint64_t length;
    exchange_read_headers(exchange);
    if (!exchange_line_is_whole(exchange, url, version) || !exchange_read_length(exchange, &length)) {
        log_debug(server->options.log, "request rejected", LOG_TEXT("reason", "its length is ambiguous"));
        return MHD_NO;
    }
    exchange->method = slice_of(method);
    exchange->knows_chunks = strcmp(version, MHD_HTTP_VERSION_1_0) != 0;
    if (!target_leaves_room(exchange->target) || !exchange_leaves_room(exchange)) {
        return exchange_refuse_headers(exchange);
    }
    exchange_read_query(exchange);
    exchange->body_limit = server->options.body_limit == nullptr
                               ? (size_t)LIMIT_BODY_BYTES
                               : server->options.body_limit(server->options.arg, exchange->method, exchange->path);
    if (length > exchange->body_limit) {
        return exchange_refuse(exchange);
    }
    exchange_set_reading_chunks(exchange, exchange_is_chunked(exchange));
    exchange_move(exchange, EXCHANGE_BODY);
    return MHD_YES;
}

static enum MHD_Result exchange_collect(struct exchange *exchange, const char *upload, size_t *upload_len)
{
    size_t len = *upload_len;
    *upload_len = 0; /* always consume everything, or MHD would call again at once with the rest */
    if (exchange->state == EXCHANGE_BODY) {
        if (len <= exchange->body_limit - exchange->body.len) {
            buffer_append(&exchange->body, upload, len);
            return MHD_YES;
        }
        exchange_move(exchange, EXCHANGE_DISCARDING);
        exchange->discarded = exchange->body.len;
        buffer_close(&exchange->body);
    }
    exchange->discarded += len;
    return exchange->discarded <= (size_t)LIMIT_BODY_DISCARD_BYTES ? MHD_YES : MHD_NO;
}

enum MHD_Result exchange_handle(void *cls, struct MHD_Connection *mhd, const char *url, const char *method,
                                const char *version, const char *upload, size_t *upload_len, void **context)
{
    (void)cls;
    (void)mhd;
    struct exchange *exchange = *context;
    if (exchange->mhd == nullptr) {
        return MHD_NO; /* the exchange was detached from MHD */
    }
    switch (exchange->state) {
    case EXCHANGE_HEAD:
        return exchange_begin(exchange, url, method, version);
    case EXCHANGE_BODY:
        return *upload_len > 0 ? exchange_collect(exchange, upload, upload_len) : exchange_ask(exchange);
    case EXCHANGE_DISCARDING:
        return *upload_len > 0 ? exchange_collect(exchange, upload, upload_len) : exchange_refuse(exchange);
    case EXCHANGE_HELD:
        exchange_hold_or_park(exchange);
        return MHD_YES;
    case EXCHANGE_ANSWERED: /* the owner has responded to a held or parked exchange */
        return exchange_queue(exchange);
    case EXCHANGE_ASKED:
    case EXCHANGE_ORPHANED:
    case EXCHANGE_PARKED:
    case EXCHANGE_AWAY:
    case EXCHANGE_STREAMING:
    case EXCHANGE_QUIET:
    case EXCHANGE_SENDING:
    case EXCHANGE_OVER:
        break;
    }
    check_failed("a call that MHD makes in this state", __FILE__, __LINE__);
}

/* ---- calls from the owner ---- */

void exchange_expect_wait(struct exchange *exchange)
{
    CHECK(exchange->state == EXCHANGE_ASKED);
    connection_move(exchange->connection, CONNECTION_PATIENT);
}

struct slice exchange_method(const struct exchange *exchange)
{
    return exchange->method;
}

struct slice exchange_path(const struct exchange *exchange)
{
    return exchange->path;
}

const struct http_pair *exchange_query(const struct exchange *exchange, size_t *n)
{
    *n = exchange->n_query;
    return exchange->query;
}

struct slice exchange_body(const struct exchange *exchange)
{
    return buffer_slice(&exchange->body);
}

bool exchange_is_gone(const struct exchange *exchange)
{
    return exchange->connection == nullptr || socket_is_gone(exchange->connection->fd);
}

uint64_t exchange_age_ms(const struct exchange *exchange)
{
    return exchange->connection == nullptr ? UINT64_MAX : socket_idle_ms(exchange->connection->fd);
}
