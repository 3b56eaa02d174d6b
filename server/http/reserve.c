/* reserve: keeps some connections available for short requests (renewals, releases, health checks, revocations),
 * even if other clients occupy connections for long. There are three rules:
 *
 * - Requests that wait or stream are admitted only outside the reserve.
 * - Once half of the reserve is in use, every response closes its connection, so busy keep-alive clients take turns
 *   with new ones.
 * - When all connections are in use and a client waits to be accepted, a stalled connection is evicted: one that is
 *   idle, silent, or slow to send its request or to read its response. It is taken from the state that has the most
 *   connections, so that a flood of one kind displaces only connections of that kind.
 *
 * The *reserve* is the last `options.reserve` connections below the connection limit. If it is 0, a full server
 * evicts nothing. reserve_evict lists the states from which connections are evicted. */
#include <sys/socket.h>

#include "base/limits.h"
#include "http/server.h"

bool exchange_admit_long(struct exchange *exchange)
{
    struct http_server *server = exchange->server;
    CHECK(!exchange->is_long);
    exchange->is_long = server->n_long + server->options.reserve < server->options.connections;
    server->n_long += exchange->is_long;
    return exchange->is_long;
}

bool reserve_allows_keep_alive(const struct http_server *server)
{
    return server->n_connections + (server->options.reserve + 1) / 2 <= server->options.connections;
}

/* Returns whether the connection has been waiting for its client for at least `grace_ms`.
 *
 * For a new or idle connection, the kernel's time since the last send counts too. That includes the time in the accept
 * queue, so a backlog of silent clients doesn't cost one grace period for each client. The kernel's time is not used
 * during a later request, where it would include the idle time before that request. */
static bool connection_is_stalled(const struct connection *connection, uint64_t grace_ms)
{
    bool is_idle = connection->place == CONNECTION_WAITING || connection->place == CONNECTION_IDLE;
    bool is_new = connection->taken == 0 && !connection->is_uncounted;
    bool is_old = connection_time_in_place_ms(connection) >= grace_ms ||
                  ((is_idle || is_new) && socket_ms_since_send(connection->fd) >= grace_ms);
    /* Unread bytes mean that the server is behind, not the client. */
    return is_old && (connection->place == CONNECTION_SENDING || !socket_is_readable(connection->fd));
}

size_t reserve_evict_from(struct http_server *server, enum connection_place place, uint64_t grace_ms, size_t most)
{
    size_t n_evicted = 0;
    struct connection *next = TAILQ_FIRST(&server->queues[place]);
    for (unsigned i = 0; next != nullptr && n_evicted < most && i < LIMIT_HTTP_CALLS; i++) {
        struct connection *connection = next;
        next = TAILQ_NEXT(connection, entry);
        if (connection_is_stalled(connection, grace_ms)) {
            (void)shutdown(connection->fd, SHUT_RDWR);
            connection_move(connection, CONNECTION_EVICTED);
            n_evicted++;
        }
    }
    server->n_evictions += n_evicted;
    return n_evicted;
}

size_t reserve_evict(struct http_server *server, size_t most)
{
    static const enum connection_place places[] = {CONNECTION_GREETING, CONNECTION_READING, CONNECTION_SENDING,
                                                   CONNECTION_IDLE, CONNECTION_WAITING};
    enum connection_place largest = places[0];
    for (size_t i = 1; i < _Countof(places); i++) {
        largest = server->n_queued[places[i]] > server->n_queued[largest] ? places[i] : largest;
    }
    return reserve_evict_from(server, largest, LIMIT_HTTP_STALL_MS, most);
}

struct http_load http_load(const struct http_server *server)
{
    return (struct http_load){
        .long_requests = server->n_long,
        .long_requests_limit = server->options.connections - server->options.reserve,
        .evictions = server->n_evictions,
    };
}
