/* detached: takes connections away from libmicrohttpd (MHD) while they wait for a lock, or are among many idle ones.
 *
 * MHD keeps a large buffer for each connection, and walks its list of suspended connections whenever one is resumed.
 * Thousands of waiters would therefore slow down every response. So a request that was marked by exchange_expect_wait,
 * and has no response after PATIENCE_MS, is detached: the socket gets a new file descriptor, and MHD's descriptor is
 * redirected to a socket whose peer has closed. When resumed, MHD sees a disconnect and frees its state. This module
 * later writes the response itself.
 *
 *      parked ──(detach)──> away ──(response)──> sending ──> closed, or given to MHD as a new connection
 *
 * A connection can be detached only if MHD has read nothing beyond the current request, because those bytes would be
 * lost. It stays suspended in MHD if the client has pipelined a request, has sent a chunked body or uses TLS, if no
 * descriptor is free, and in compatibility mode.
 *
 * Detaching and returning cost several system calls, so an iteration of the event loop normally does at most
 * LIMIT_HTTP_MOVES of each.
 *
 * A connection is `patient` from exchange_expect_wait until it is due to be detached; connection.h lists the states. */
#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "base/limits.h"
#include "http/server.h"

enum error away_open(struct http_server *server, struct error_text *text)
{
    int pair[2];
    if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0, pair) != 0) {
        return error_set(text, ERROR_NETWORK, "cannot open a pair of sockets: %s", strerror(errno));
    }
    (void)close(pair[1]);
    server->ended_fd = pair[0];
    return ERROR_NONE;
}

/* ---- detaching ---- */

static bool connection_may_leave(const struct connection *connection)
{
    const struct http_server *server = connection->server;
    return !server->is_compat && server->certificate == nullptr && connection->hands == CONNECTION_WITH_MHD &&
           !connection->is_uncounted && socket_read_bytes(connection->fd) == connection->taken;
}

/* Moves the socket to a new descriptor, and makes MHD's descriptor refer to `ended_fd`. Returns false on failure. The
 * connection must be suspended and not watched, so that no epoll set contains the old descriptor. */
static bool connection_take_socket(struct connection *connection)
{
    int fd = fcntl(connection->fd, F_DUPFD_CLOEXEC, 0);
    if (fd < 0) {
        return false;
    }
    if (dup3(connection->server->ended_fd, connection->fd, O_CLOEXEC) < 0) {
        (void)close(fd);
        return false;
    }
    connection->fd = fd;
    connection->hands = CONNECTION_PARTING;
    return true;
}

static void exchange_leave(struct exchange *exchange)
{
    struct connection *connection = exchange->connection;
    if (!connection_may_leave(connection)) {
        return;
    }
    bool was_watched = exchange->is_watched;
    watch_end(exchange);
    if (connection_take_socket(connection)) {
        exchange->answer_end = exchange_answer_end(exchange);
        exchange_part(exchange, EXCHANGE_AWAY);
        MHD_resume_connection(connection->mhd);
    }
    if (was_watched) {
        watch_begin(exchange);
    }
}

/* This function suspends the connection outside MHD's callbacks. MHD's manual allows suspending only inside them, where
 * no other thread uses the connection. It is safe here because there is no other thread, MHD isn't running, and the
 * tested versions only move the connection between lists. */
bool connection_leave_idle(struct connection *connection)
{
    CHECK(connection->exchange == nullptr && !connection->server->running);
    if (connection->may_be_shut || !connection_may_leave(connection)) {
        return false;
    }
    MHD_suspend_connection(connection->mhd);
    bool is_taken = connection_take_socket(connection);
    MHD_resume_connection(connection->mhd);
    if (!is_taken) {
        return false;
    }
    if (watch_silent(connection)) {
        connection_move(connection, CONNECTION_IDLE);
    } else {
        /* The socket can't be watched, so close it. HTTP allows a server to close an idle connection at any time. The
         * struct is freed when MHD reports the connection as closed. */
        (void)close(connection->fd);
        connection->hands = CONNECTION_WITH_MHD;
        connection_move(connection, CONNECTION_BUSY);
    }
    return true;
}

/* Detaches the `patient` connections that are due, where possible. While more than LIMIT_HTTP_KEPT connections are
 * `patient`, the oldest count as due at once, because waiters can arrive faster than LIMIT_HTTP_MOVES per iteration.
 * Thousands would otherwise hold MHD's buffers at the same time, and fragmentation would keep the heap at that size. */
void server_leave(struct http_server *server, uint64_t now_ms)
{
    struct connection *connection;
    for (unsigned i = 0; (connection = TAILQ_FIRST(&server->queues[CONNECTION_PATIENT])) != nullptr; i++) {
        bool is_due = i < LIMIT_HTTP_MOVES && connection->deadline_ms <= now_ms;
        if (!is_due && server->n_queued[CONNECTION_PATIENT] <= LIMIT_HTTP_KEPT) {
            return;
        }
        connection_move(connection, CONNECTION_BUSY);
        exchange_leave(connection->exchange);
    }
}

/* ---- the response ---- */

void away_answer(struct exchange *exchange, unsigned status, const struct http_header *headers, size_t n_headers,
                 struct slice body)
{
    struct buffer bytes;
    buffer_init(&bytes);
    if (exchange->server->quiesced || !reserve_allows_keep_alive(exchange->server)) {
        exchange->answer_end = ANSWER_CLOSES;
    }
    answer_render(exchange, status, exchange->answer_end, headers, n_headers, body, &bytes);
    buffer_close(&exchange->body);
    exchange->body = bytes;
    exchange_move(exchange, EXCHANGE_SENDING);
    connection_move(exchange->connection, CONNECTION_RETURNING);
    server_wake(exchange->server);
}

/* ---- sending, and the return to MHD ---- */

static void connection_end(struct connection *connection)
{
    socket_discard(connection->fd); /* closing with unread bytes sends a reset, which can destroy the response */
    (void)close(connection->fd);
    connection_free(connection);
}

static void away_finish(struct exchange *exchange, bool is_sent)
{
    struct connection *connection = exchange->connection;
    bool goes_on = is_sent && exchange->answer_end != ANSWER_CLOSES && !exchange->server->quiesced;
    exchange_finish(exchange);
    if (!goes_on) {
        connection_end(connection);
    } else if (connection->server->n_connections > LIMIT_HTTP_KEPT && watch_silent(connection)) {
        connection_move(connection, CONNECTION_IDLE); /* stays detached, so it needs no buffer in MHD */
    } else {
        connection_move(connection, CONNECTION_RESTING);
        connection_give(connection);
    }
}

/* Sends as much of a detached response as the socket accepts. The rest is sent when the socket is writable again. Each
 * call gives the client another request timeout to read. */
static void away_send(struct exchange *exchange)
{
    struct slice left = buffer_slice(&exchange->body);
    left.base += exchange->sent;
    left.len -= exchange->sent;
    ssize_t n = socket_send(exchange->connection->fd, left);
    if (n < 0 || (size_t)n == left.len) {
        away_finish(exchange, n >= 0);
        return;
    }
    exchange->sent += (size_t)n;
    connection_move(exchange->connection, CONNECTION_ENDING);
    watch_begin(exchange);
    if (!exchange->is_watched) {
        away_finish(exchange, false);
    }
}

void server_return(struct http_server *server)
{
    for (unsigned i = 0; i < LIMIT_HTTP_MOVES; i++) {
        struct connection *connection = TAILQ_FIRST(&server->queues[CONNECTION_RETURNING]);
        if (connection == nullptr || connection->hands == CONNECTION_PARTING) {
            return;
        }
        away_send(connection->exchange);
    }
}

void away_close(struct http_server *server)
{
    struct connection *connection;
    while ((connection = TAILQ_FIRST(&server->queues[CONNECTION_RETURNING])) != nullptr) {
        away_send(connection->exchange);
    }
    while ((connection = TAILQ_FIRST(&server->queues[CONNECTION_ENDING])) != nullptr) {
        watch_end(connection->exchange);
        away_finish(connection->exchange, false);
    }
    static const enum connection_place silent[] = {CONNECTION_READING, CONNECTION_IDLE, CONNECTION_EVICTED};
    for (size_t i = 0; i < _Countof(silent); i++) {
        while ((connection = TAILQ_FIRST(&server->queues[silent[i]])) != nullptr) {
            connection_end(connection);
        }
    }
    (void)close(server->ended_fd);
}
