/* inline_wait: lets a request wait a few milliseconds for its response without suspending the connection. Ordinary
 * writes wait for their Raft commit in this way.
 *
 * Suspending and resuming a connection in libmicrohttpd (MHD) costs four system calls, while the request itself needs
 * two. So the handler returns without a response, and MHD calls it again in each run. Such an exchange is *held*. This
 * has three costs:
 *
 * - Each run visits all held exchanges. So at most LIMIT_HTTP_HELD are held, and one that waits too long is suspended
 *   (parked) after all.
 * - While an exchange is held, MHD always asks to run at once. To avoid spinning, the server works out for itself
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
    CHECK(exchange->state == EXCHANGE_ASKED && exchange->gone == NULL);
    /* MHD 0.9.75 asks again only whom it has just read from, and may come to the end of chunks later than that. */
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
    while ((connection = TAILQ_FIRST(&server->queues[CONNECTION_HELD])) != NULL && connection->deadline_ms <= now_ms) {
        connection_move(connection, CONNECTION_BUSY); /* only its handler may suspend it */
    }
}

void exchange_orphan(struct exchange *exchange)
{
    exchange_part(exchange, EXCHANGE_ORPHANED);
    exchange->connection->exchange = NULL;
    exchange->connection = NULL;
    exchange->server->n_connections++; /* its place stays taken: the bound on connections is that on requests, too */
}

void orphan_answer(struct exchange *exchange)
{
    struct http_server *server = exchange->server;
    exchange_move(exchange, EXCHANGE_ANSWERED);
    exchange_free(exchange);
    server->n_pending--;
    server->n_connections--;
    server_wake(server); /* there is room for one more */
}

bool server_is_transferring(const struct http_server *server)
{
    return server->n_pending > server->n_unanswered + server->n_quiet ||
           !TAILQ_EMPTY(&server->queues[CONNECTION_READING]);
}

/* Behind an answer MHD may have yet to read what came meanwhile; and of what TLS has read, we see nothing. */
bool server_may_have_work(const struct http_server *server)
{
    return server->n_queued[CONNECTION_HELD] == 0 || server->has_completed || server_is_transferring(server) ||
           server->certificate != NULL;
}
