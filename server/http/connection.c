/* connection: moves connections between their states, and enforces each state's deadline. connection.h lists the
 * states.
 *
 * The code calls a state a *place*. A `resting` connection has just sent a response, and a `waiting` one is kept
 * alive between requests. A `held` request expects its response soon, and a `patient` one after a long wait. To
 * *detach* a connection is to take it away from libmicrohttpd (MHD), to save its buffers there (detached.c). */
#include <stdlib.h>
#include <sys/socket.h>

#include "base/limits.h"
#include "http/server.h"

/* A `waiting` connection is checked for the start of a request this many times per request timeout. */
#define LOOKS_PER_TIMEOUT   4u
/* A connection stays in `held` or `resting` for the request timeout divided by this number, which is 20 ms by default.
 * After that time, a held request is suspended, and a resting connection is checked for its next request. Both steps
 * cost system calls, and the delay usually makes them unnecessary. */
#define MOMENTS_PER_TIMEOUT 500u
/* How long a `patient` request waits before it may be detached. Most get their response sooner, and avoid that cost. */
#define PATIENCE_MS         20u

static void connection_leave(struct connection *connection)
{
    if (connection->place != CONNECTION_BUSY) {
        TAILQ_REMOVE(&connection->server->queues[connection->place], connection, entry);
        connection->server->n_queued[connection->place]--;
    }
}

static uint64_t place_time_ms(const struct http_server *server, enum connection_place place)
{
    switch (place) {
    case CONNECTION_WAITING:
        return server->options.request_timeout_ms / LOOKS_PER_TIMEOUT + 1;
    case CONNECTION_IDLE:
        return server_idle_s(server) * 1000ull;
    case CONNECTION_RESTING:
    case CONNECTION_HELD:
        return server->options.request_timeout_ms / MOMENTS_PER_TIMEOUT;
    case CONNECTION_PATIENT:
        return PATIENCE_MS;
    case CONNECTION_RETURNING:
    case CONNECTION_DEFERRED:
        return 0;
    default:
        return server->options.request_timeout_ms;
    }
}

static void connection_enter(struct connection *connection, enum connection_place place)
{
    struct http_server *server = connection->server;
    connection->place = place;
    if (place == CONNECTION_BUSY) {
        return;
    }
    connection->deadline_ms = server_now_ms(server) + place_time_ms(server, place);
    TAILQ_INSERT_TAIL(&server->queues[place], connection, entry);
    server->n_queued[place]++;
}

void connection_move(struct connection *connection, enum connection_place place)
{
    connection_leave(connection);
    connection_enter(connection, place);
}

uint64_t connection_time_in_place_ms(const struct connection *connection)
{
    const struct http_server *server = connection->server;
    return server_now_ms(server) + place_time_ms(server, connection->place) - connection->deadline_ms;
}

/* Whether bytes of the next request have arrived, or may have. The kernel counts the client's FIN as one byte. */
static bool connection_has_begun(const struct connection *connection)
{
    return connection->is_uncounted || socket_received_bytes(connection->fd) > connection->taken;
}

struct connection *connection_new(struct http_server *server, int fd)
{
    struct connection *connection = calloc(1, sizeof *connection);
    CHECK(connection != nullptr);
    connection->server = server;
    connection->fd = fd;
    connection->hands = CONNECTION_AWAY;
    connection_enter(connection, server->certificate == nullptr ? CONNECTION_READING : CONNECTION_GREETING);
    server->n_connections++;
    return connection;
}

void connection_free(struct connection *connection)
{
    struct http_server *server = connection->server;
    connection_leave(connection);
    free(connection);
    server->n_connections--;
    server_wake(server); /* another connection can be accepted */
}

/* Shuts down the sockets in `place` whose deadline has passed. MHD, or this module if MHD doesn't have the socket, then
 * sees the EOF and closes the connection. */
static void server_expire_late(struct http_server *server, enum connection_place place, uint64_t now_ms)
{
    struct connection *connection;
    while ((connection = TAILQ_FIRST(&server->queues[place])) != nullptr && connection->deadline_ms <= now_ms) {
        (void)shutdown(connection->fd, SHUT_RDWR);
        connection_move(connection, place); /* stays queued, with a new deadline, until it is closed */
    }
}

/* Returns whether this loop iteration may detach another idle connection, having detached `n_left`. The limit is the
 * number that watch_collect can bring back in one iteration. Each detached connection also needs a second descriptor
 * until MHD has run, and all but the first of those count against the connection limit. */
static bool server_lets_more_leave(const struct http_server *server, unsigned n_left)
{
    return n_left < LIMIT_HTTP_CALLS && (n_left == 0 || server->n_connections + n_left < server->options.connections);
}

static void server_look_at(struct http_server *server, enum connection_place place, uint64_t now_ms)
{
    unsigned n_left = 0;
    struct connection *connection;
    while (server_lets_more_leave(server, n_left) && (connection = TAILQ_FIRST(&server->queues[place])) != nullptr &&
           connection->deadline_ms <= now_ms) {
        bool is_crowd = place == CONNECTION_RESTING && server->n_queued[CONNECTION_WAITING] >= LIMIT_HTTP_KEPT;
        if (connection_has_begun(connection)) {
            /* MHD misses an EOF that arrives together with request bytes. This makes epoll report the EOF again. */
            if (socket_is_gone(connection->fd)) {
                (void)shutdown(connection->fd, SHUT_RD);
            }
            connection_move(connection, CONNECTION_READING);
        } else if (is_crowd && connection_leave_idle(connection)) {
            n_left++;
        } else {
            connection_move(connection, CONNECTION_WAITING);
        }
    }
}

void connections_expire(struct http_server *server, uint64_t now_ms)
{
    server_expire_late(server, CONNECTION_GREETING, now_ms);
    server_expire_late(server, CONNECTION_READING, now_ms);
    server_expire_late(server, CONNECTION_ENDING, now_ms);
    server_expire_late(server, CONNECTION_IDLE, now_ms);
    server_look_at(server, CONNECTION_RESTING, now_ms);
    server_look_at(server, CONNECTION_WAITING, now_ms);
}
