/* stream: sends a streaming response, whose body the owner writes piece by piece, from exchange_stream_begin until the
 * `closed` callback.
 *
 * The owner appends to a buffer, and libmicrohttpd (MHD) fetches bytes from it whenever it can send. While the buffer
 * is empty, the connection is suspended. The exchange goes through these states:
 *
 *      answered ──(queued in MHD)─────> streaming ──(ended, or cut)──> sending ──> over ──(`closed`)──> freed
 *                                        │     ^
 *                         (nothing to send)   (written, ended, or cut)
 *                                        v     │
 *                                         quiet
 *
 * MHD fetches more bytes only after the kernel has accepted all earlier ones, so bytes stay in the buffer, and count as
 * unsent, until the next fetch. The buffer's memory is released as it empties. The socket's send buffer is limited too,
 * because the kernel would otherwise accept megabytes for a client that doesn't read.
 *
 * A stream is *cut* (aborted) if its unsent data would exceed LIMIT_STREAM_BYTES, or if hangup_uv.c detects that the
 * client has disconnected. Cutting shuts the socket down. MHD notices that, or gets an error from its next fetch, and
 * closes the connection.
 *
 * Neither the request timeout nor MHD's idle timeout applies to a stream, with two exceptions (`ending` in
 * connection.h):
 * - After exchange_end, the client must read the rest within the request timeout.
 * - While the buffer is over half full, the client must read something within each request timeout. Otherwise an owner
 *   that waits for `room` would keep a client that never reads.
 *
 * The response to a HEAD request has only headers, so its stream ends as soon as it begins. Chunked encoding is turned
 * off for that response, because MHD would send a final chunk after the headers. The connection therefore closes. */
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>

#include "base/limits.h"
#include "http/server.h"

/* The size of the buffer through which MHD fetches a stream for an HTTP/1.0 client, which can't take chunked encoding.
 * Each such stream has its own. For other clients, MHD fetches as much as fits into the connection's memory. */
#define UNCHUNKED_BYTES ((size_t)16 * 1024)
/* An empty stream buffer keeps its memory only if its capacity is at most this. */
#define KEPT_BYTES      ((size_t)1024)

enum stream_end { STREAM_OPEN, STREAM_ENDED, STREAM_CUT };

struct stream {
    struct exchange_stream owner;
    enum stream_end end;
    struct buffer bytes;
    size_t taken;  /* the length of the leading part of `bytes` that the kernel has accepted */
    size_t given;  /* the length of the next part, which MHD has fetched but may not have sent yet */
    bool is_tight; /* backpressure: the unsent data rose above half of LIMIT_STREAM_BYTES, and hasn't fallen below it */
};

static size_t stream_unsent(const struct stream *stream)
{
    return stream->bytes.len - stream->taken;
}

static void stream_drop(struct stream *stream)
{
    buffer_close(&stream->bytes);
    stream->taken = 0;
    stream->given = 0;
}

/* ---- MHD's reads from the buffer ---- */

/* Marks the bytes of MHD's previous fetch as sent. Once the unsent rest is no larger than the sent part, it is copied
 * into a new buffer. So each byte is copied at most once on average, and a large buffer shrinks again. */
static void stream_take(struct stream *stream)
{
    stream->taken += stream->given;
    stream->given = 0;
    size_t left = stream_unsent(stream);
    if (left == 0 && stream->bytes.capacity <= KEPT_BYTES) {
        buffer_clear(&stream->bytes);
        stream->taken = 0;
    } else if (left <= stream->taken) {
        struct buffer rest;
        buffer_init(&rest);
        buffer_append(&rest, stream->bytes.base + stream->taken, left);
        stream_drop(stream);
        stream->bytes = rest;
    }
}

/* Updates the backpressure after bytes were sent. If an open stream's buffer is still at least half full, its client
 * gets a new deadline to read more. If it has fallen below half, the deadline is removed, and the owner's `room`
 * callback is queued. */
static void stream_tell_room(struct exchange *exchange)
{
    struct stream *stream = exchange->stream;
    if (!stream->is_tight) {
        return;
    }
    stream->is_tight = stream_unsent(stream) >= LIMIT_STREAM_BYTES / 2;
    if (stream->end == STREAM_OPEN) {
        connection_move(exchange->connection, stream->is_tight ? CONNECTION_ENDING : CONNECTION_BUSY);
        if (!stream->is_tight && stream->owner.room != nullptr) {
            exchange_tell_later(exchange, EXCHANGE_CALL_ROOM);
        }
    }
}

/* MHD's content reader callback: copies up to `max` unsent bytes into `bytes`, or reports the end of the stream. If
 * there is nothing to send yet, it suspends the connection. */
static ssize_t stream_read(void *cls, uint64_t position, char *bytes, size_t max)
{
    (void)position;
    struct exchange *exchange = cls;
    struct stream *stream = exchange->stream;
    if (stream->end == STREAM_CUT) {
        exchange_move(exchange, EXCHANGE_SENDING);
        return MHD_CONTENT_READER_END_WITH_ERROR;
    }
    stream_take(stream);
    stream_tell_room(exchange);
    size_t left = stream_unsent(stream);
    if (left == 0 && stream->end == STREAM_ENDED) {
        exchange_move(exchange, EXCHANGE_SENDING);
        return MHD_CONTENT_READER_END_OF_STREAM;
    }
    if (left == 0) {
        exchange_move(exchange, EXCHANGE_QUIET);
        MHD_suspend_connection(exchange->mhd);
        return 0;
    }
    stream->given = left < max ? left : max;
    memcpy(bytes, stream->bytes.base + stream->taken, stream->given);
    return (ssize_t)stream->given;
}

static void stream_resume(struct exchange *exchange)
{
    if (exchange->state == EXCHANGE_QUIET) {
        exchange_move(exchange, EXCHANGE_STREAMING);
        MHD_resume_connection(exchange->mhd);
        server_wake(exchange->server);
    }
}

/* ---- opening, writing and ending ---- */

static bool exchange_is_head(const struct exchange *exchange)
{
    return slice_equal(exchange->method, slice_of(MHD_HTTP_METHOD_HEAD));
}

static void stream_leave_open(struct exchange *exchange, enum stream_end end)
{
    struct stream *stream = exchange->stream;
    if (stream->end == STREAM_OPEN) {
        exchange->server->n_open--;
    }
    stream->end = end;
}

void stream_cut(struct exchange *exchange)
{
    stream_leave_open(exchange, STREAM_CUT);
    watch_end(exchange);
    stream_drop(exchange->stream);
    exchange_tell_not(exchange); /* cancels any queued `room` callback */
    (void)shutdown(exchange->connection->fd, SHUT_RDWR);
    stream_resume(exchange);
}

void exchange_stream_begin(struct exchange *exchange, unsigned status, const struct http_header *headers,
                           size_t n_headers, const struct exchange_stream *owner)
{
    CHECK(exchange->state == EXCHANGE_ASKED || exchange->state == EXCHANGE_PARKED);
    /* A `patient` connection may get detached from MHD, and only MHD can send a stream. */
    CHECK(exchange->connection->place != CONNECTION_PATIENT);
    struct stream *stream = calloc(1, sizeof *stream);
    CHECK(stream != nullptr);
    stream->owner = *owner;
    buffer_init(&stream->bytes);
    exchange->stream = stream;
    exchange->server->n_open++;
    socket_bound_unsent(exchange->connection->fd, LIMIT_STREAM_BYTES);
    size_t block = exchange->knows_chunks ? 1 : UNCHUNKED_BYTES;
    struct MHD_Response *response =
        MHD_create_response_from_callback(MHD_SIZE_UNKNOWN, block, stream_read, exchange, nullptr);
    CHECK(response != nullptr);
    exchange_hand_over(exchange, status, response, headers, n_headers);
    if (exchange_is_head(exchange)) {
        CHECK(MHD_set_response_options(response, MHD_RF_HTTP_1_0_COMPATIBLE_STRICT, MHD_RO_END) == MHD_YES);
        exchange_end(exchange);
    } else {
        watch_begin(exchange);
    }
}

void exchange_end(struct exchange *exchange)
{
    CHECK(exchange->stream != nullptr);
    if (exchange->stream->end == STREAM_OPEN) {
        stream_leave_open(exchange, STREAM_ENDED);
        connection_move(exchange->connection, CONNECTION_ENDING);
        server_wake(exchange->server); /* so that the timer is set for the new deadline */
        stream_resume(exchange);
    }
}

void exchange_stream_cut(struct exchange *exchange)
{
    CHECK(exchange->stream != nullptr);
    if (exchange->stream->end == STREAM_OPEN) {
        stream_cut(exchange);
    }
}

bool exchange_write(struct exchange *exchange, struct slice bytes)
{
    struct stream *stream = exchange->stream;
    CHECK(stream != nullptr);
    if (stream->end != STREAM_OPEN) {
        return false;
    }
    if (bytes.len > LIMIT_STREAM_BYTES - stream_unsent(stream)) {
        stream_cut(exchange);
        return false;
    }
    buffer_append_slice(&stream->bytes, bytes);
    if (!stream->is_tight && stream_unsent(stream) > LIMIT_STREAM_BYTES / 2) {
        stream->is_tight = true;
        connection_move(exchange->connection, CONNECTION_ENDING);
        server_wake(exchange->server); /* so that the timer is set for the new deadline */
    }
    if (bytes.len > 0) {
        stream_resume(exchange);
    }
    return true;
}

size_t exchange_unsent(const struct exchange *exchange)
{
    CHECK(exchange->stream != nullptr);
    return stream_unsent(exchange->stream);
}

/* ---- life cycle events and the owner's callbacks ---- */

void stream_queued(struct exchange *exchange)
{
    if (exchange_is_head(exchange)) {
        exchange_move(exchange, EXCHANGE_SENDING);
        return;
    }
    exchange_move(exchange, EXCHANGE_STREAMING);
    CHECK(MHD_set_connection_option(exchange->mhd, MHD_CONNECTION_OPTION_TIMEOUT, 0u) == MHD_YES);
}

void stream_completed(struct exchange *exchange)
{
    struct http_server *server = exchange->server;
    CHECK(MHD_set_connection_option(exchange->mhd, MHD_CONNECTION_OPTION_TIMEOUT, server_idle_s(server)) == MHD_YES);
    if (server->quiesced) { /* the headers may have been sent before http_quiesce, without "Connection: close" */
        (void)shutdown(exchange->connection->fd, SHUT_RDWR);
    }
}

void stream_finish(struct exchange *exchange)
{
    stream_leave_open(exchange, STREAM_CUT); /* rejects further writes, however the stream ended */
    watch_end(exchange);
    stream_drop(exchange->stream);
    MHD_destroy_response(exchange->response);
    exchange->response = nullptr;
    exchange->connection->exchange = nullptr;
    exchange->connection = nullptr;
    /* MHD's memory is about to go away, so also drop the method and the query, which point into it. */
    exchange->mhd = nullptr;
    exchange->method = slice_of("");
    exchange->n_query = 0;
    exchange_move(exchange, EXCHANGE_OVER);
    exchange_tell_later(exchange, EXCHANGE_CALL_CLOSED);
}

void stream_call(struct exchange *exchange, enum exchange_call call)
{
    const struct exchange_stream owner = exchange->stream->owner;
    if (call == EXCHANGE_CALL_ROOM) {
        owner.room(owner.arg);
        return;
    }
    exchange->server->n_pending--;
    owner.closed(owner.arg);
    exchange_free(exchange);
}

void exchange_stream_free(struct stream *stream)
{
    if (stream != nullptr) {
        buffer_close(&stream->bytes);
        free(stream);
    }
}
