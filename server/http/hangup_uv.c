/* hangup: detects client disconnects while libmicrohttpd (MHD) isn't watching the socket: the exchange is suspended
 * or detached, or its stream has nothing to send. A stream is watched from its start, unless it responds to HEAD.
 * For other exchanges the owner calls exchange_watch, which is how a waiter that hangs up leaves the wait queue.
 *
 * The sockets are in a separate epoll set, whose descriptor the event loop polls, so they cost nothing until an event
 * occurs. To detect a disconnect, the set asks for EPOLLRDHUP, and epoll always adds resets and errors. Readability
 * isn't requested for this, so a pipelined request causes no wake-up. Events are level-triggered: a disconnect that
 * preceded the watch is reported too, and events that one iteration leaves are collected by the next.
 *
 * The same set waits for three other things: room in the socket for the rest of a detached response (detached.c), the
 * first bytes on a connection that MHD doesn't have, and the client of a suspended TLS handshake.
 *
 * epoll identifies a socket by its open file description, which a duplicate descriptor (drain_uv.c) can keep alive. So
 * a socket must be removed from the set before its exchange ends or its descriptor changes. Each event points to its
 * connection, which stays valid because no owner callback runs while a batch of events is processed. */
#include <errno.h>
#include <string.h>
#include <sys/epoll.h>
#include <unistd.h>

#include "base/limits.h"
#include "http/server.h"

/* A storm of TLS handshakes: at least STORM_HANDSHAKES are pending, and one that has just received data is at least
 * STORM_AGE_MS old. During a storm, the epoll set is polled only every GATHER_MS. The condition on age keeps silent
 * clients from slowing down the others. */
#define STORM_HANDSHAKES 16u
#define STORM_AGE_MS     40u
#define GATHER_MS        20u

enum error watch_open(struct http_server *server, struct error_text *text)
{
    server->watch_fd = epoll_create1(EPOLL_CLOEXEC);
    if (server->watch_fd < 0) {
        return error_set(text, ERROR_NETWORK, "cannot watch connections: %s", strerror(errno));
    }
    return ERROR_NONE;
}

static void watch_ready(uv_poll_t *poll, int status, int events)
{
    (void)status;
    (void)events;
    struct http_server *server = poll->data;
    server->hung_up = true;
    server_wake(server);
}

static void watch_resume(struct http_server *server)
{
    server->watch_resume_ms = UINT64_MAX;
    CHECK(uv_poll_start(&server->watch, UV_READABLE, watch_ready) == 0);
}

void watch_start(struct http_server *server)
{
    CHECK(uv_poll_init(server->options.loop, &server->watch, server->watch_fd) == 0);
    server->watch.data = server;
    watch_resume(server);
}

void watch_close(struct http_server *server)
{
    (void)close(server->watch_fd);
}

static bool watch_add(struct connection *connection, uint32_t events)
{
    struct http_server *server = connection->server;
    struct epoll_event event = {.events = events, .data.ptr = connection};
    if (epoll_ctl(server->watch_fd, EPOLL_CTL_ADD, connection->fd, &event) == 0) {
        return true;
    }
    CHECK(errno == ENOMEM || errno == ENOSPC); /* out of memory, or over max_user_watches */
    log_warning(server->options.log, "a connection is not watched", LOG_TEXT("reason", strerror(errno)));
    return false;
}

static void watch_remove(struct connection *connection)
{
    CHECK(epoll_ctl(connection->server->watch_fd, EPOLL_CTL_DEL, connection->fd, nullptr) == 0);
}

/* If the watch can't be added, `is_watched` stays false, and a disconnect is not reported. */
void watch_begin(struct exchange *exchange)
{
    CHECK(!exchange->is_watched);
    bool is_sending = exchange->state == EXCHANGE_SENDING; /* a detached response that is partly sent */
    exchange->is_watched = watch_add(exchange->connection, is_sending ? EPOLLOUT : EPOLLRDHUP);
}

void watch_end(struct exchange *exchange)
{
    if (exchange->is_watched) {
        exchange->is_watched = false;
        watch_remove(exchange->connection);
    }
}

bool watch_silent(struct connection *connection)
{
    return watch_add(connection, EPOLLIN);
}

bool watch_writable(struct connection *connection)
{
    return watch_add(connection, EPOLLOUT);
}

static void watch_resume_handshake(struct connection *connection)
{
    watch_remove(connection);
    handshake_resume(connection);
}

void watch_resume_handshakes(struct http_server *server)
{
    static const enum connection_place places[] = {CONNECTION_GREETING, CONNECTION_EVICTED};
    for (size_t i = 0; i < _Countof(places); i++) {
        struct connection *connection;
        TAILQ_FOREACH(connection, &server->queues[places[i]], entry)
        {
            if (connection->handshake == HANDSHAKE_SUSPENDED) {
                watch_resume_handshake(connection);
            }
        }
    }
}

static void watch_end_silence(struct connection *connection)
{
    if (connection->hands == CONNECTION_PARTING) {
        return; /* MHD still has the connection; epoll will report the event again */
    }
    watch_remove(connection);
    if (connection->place == CONNECTION_IDLE) {
        connection_move(connection, CONNECTION_READING);
    }
    connection_give(connection);
}

static bool handshake_is_of_storm(const struct connection *connection)
{
    return connection->server->n_queued[CONNECTION_GREETING] >= STORM_HANDSHAKES &&
           connection_time_in_place_ms(connection) >= STORM_AGE_MS;
}

/* Pauses polling for GATHER_MS, to handle a storm of TLS handshakes in batches. A client's request arrives with the
 * last message of its handshake. Without the pause, this node would wake for each client, and so would the other nodes,
 * which replicate the requests. */
static void watch_gather(struct http_server *server)
{
    server->watch_resume_ms = server_now_ms(server) + GATHER_MS;
    CHECK(uv_poll_stop(&server->watch) == 0);
}

void watch_collect(struct http_server *server)
{
    if (server_now_ms(server) >= server->watch_resume_ms) {
        watch_resume(server);
        server->hung_up = true;
    }
    if (!server->hung_up) {
        return;
    }
    server->hung_up = false; /* watch_ready sets it again if events remain */
    struct epoll_event events[LIMIT_HTTP_CALLS];
    int n = epoll_wait(server->watch_fd, events, LIMIT_HTTP_CALLS, 0);
    unsigned n_handshakes = 0;
    bool is_storm = false;
    for (int i = 0; i < n; i++) {
        struct connection *connection = events[i].data.ptr;
        struct exchange *exchange = connection->exchange;
        if (connection->handshake == HANDSHAKE_SUSPENDED) {
            if (n_handshakes++ < LIMIT_HTTP_HANDSHAKES) { /* epoll will report the others again */
                is_storm = is_storm || handshake_is_of_storm(connection);
                watch_resume_handshake(connection);
            }
            continue;
        }
        if (exchange == nullptr) {
            watch_end_silence(connection);
            continue;
        }
        watch_end(exchange);
        if (exchange->stream != nullptr) {
            stream_cut(exchange);
        } else if (exchange->state == EXCHANGE_SENDING) {
            connection_move(exchange->connection, CONNECTION_RETURNING);
        } else {
            exchange_tell_later(exchange, EXCHANGE_CALL_GONE);
        }
    }
    bool has_more = n == (int)LIMIT_HTTP_CALLS || n_handshakes > LIMIT_HTTP_HANDSHAKES;
    if (is_storm && !has_more) {
        watch_gather(server);
    }
}

void exchange_watch(struct exchange *exchange, void (*gone)(void *arg), void *arg)
{
    CHECK(exchange->state == EXCHANGE_ASKED || exchange->state == EXCHANGE_PARKED);
    CHECK(exchange->gone == nullptr && exchange->connection->place != CONNECTION_HELD);
    exchange->gone = gone;
    exchange->gone_arg = arg;
    watch_begin(exchange);
}
