/* inline_wait: lets a request wait a few milliseconds for its response without suspending the connection. Ordinary
 * writes wait for their Raft commit in this way.
 *
 * Suspending and resuming a connection in libmicrohttpd (MHD) costs four system calls, while the request itself needs
 * two. So the handler returns without a response, and MHD calls it again in each run. Such an exchange is *held*. This
 * has three costs:
 *
 * - Each run visits all held exchanges. So at most LIMIT_HTTP_HELD are held, and one that waits too long is suspended
 *   (parked) after all.
 * - While an exchange is held, MHD always reports a timeout of 0. To avoid spinning, the server works out for itself
 *   whether MHD has other work (server_may_have_work).
 * - MHD closes a connection that the client resets, although the owner still has the exchange. The exchange is then
 *   *orphaned*: it exists without a connection until the owner responds.
 *
 *      asked ──> held ──(response)──> answered
 *                 ├──(takes long)──> parked
 *                 └──(reset)──> orphaned ──(response)──> freed */
#include "base/limits.h"
#include "http/server.h"

void exchange_expect_soon(struct exchange *exchange)
{
    const struct http_server *server = exchange->server;
    CHECK(exchange->state == EXCHANGE_ASKED && exchange->gone == nullptr);
    /* Without TLS, a connection that has sent a chunked body (`is_uncounted`) is not held: MHD 0.9.75 may not call the
     * handler again after such a body. */
    if (!server->is_compat && server->n_queued[CONNECTION_HELD] < LIMIT_HTTP_HELD &&
        !exchange->connection->is_uncounted) {
        connection_move(exchange->connection, CONNECTION_HELD);
    }
}

void exchange_hold_or_park(struct exchange *exchange)
{
    if (exchange->connection->place != CONNECTION_HELD) {
        exchange_move(exchange, EXCHANGE_PARKED);
        MHD_suspend_connection(exchange->mhd);
    } else if (exchange->state == EXCHANGE_ASKED) {
        exchange_move(exchange, EXCHANGE_HELD);
    }
}

void server_end_holds(struct http_server *server, uint64_t now_ms)
{
    struct connection *connection;
    while ((connection = TAILQ_FIRST(&server->queues[CONNECTION_HELD])) != nullptr &&
           connection->deadline_ms <= now_ms) {
        connection_move(connection, CONNECTION_BUSY); /* MHD's next call of the handler suspends it */
    }
}

void exchange_orphan(struct exchange *exchange)
{
    exchange_part(exchange, EXCHANGE_ORPHANED);
    exchange->connection->exchange = nullptr;
    exchange->connection = nullptr;
    /* The orphan still counts as a connection, so that the connection limit also bounds the pending requests. */
    exchange->server->n_connections++;
}

void orphan_answer(struct exchange *exchange)
{
    struct http_server *server = exchange->server;
    exchange_move(exchange, EXCHANGE_ANSWERED);
    exchange_free(exchange);
    server->n_pending--;
    server->n_connections--;
    server_wake(server); /* another connection can be accepted */
}

bool server_is_transferring(const struct http_server *server)
{
    return server->n_pending > server->n_unanswered + server->n_quiet ||
           !TAILQ_EMPTY(&server->queues[CONNECTION_READING]);
}

/* Besides a transfer in progress, two things can give MHD work. After it has completed a response, it may have to read
 * input that arrived meanwhile. With TLS, input may be buffered inside the TLS library, where the server can't see
 * it. */
bool server_may_have_work(const struct http_server *server)
{
    return server->n_queued[CONNECTION_HELD] == 0 || server->has_completed || server_is_transferring(server) ||
           server->certificate != nullptr;
}
