/* deferred: spreads a burst of requests over several iterations of the event loop.
 *
 * libmicrohttpd (MHD) serves all ready connections in one run. Thousands of open TLS connections can send at the same
 * moment, and executing all of their requests could outlast the election timeout. So once an iteration has seen
 * LIMIT_HTTP_REQUESTS complete requests, further ones are queued before the owner sees them. This doesn't apply to
 * chunked requests, or in compatibility mode. Reading the requests is not limited: MHD has no call for that.
 *
 * As with a held request (inline_wait.c), the handler returns without a response, and MHD calls it again in each run.
 * Suspending would lose requests: MHD reads first after a resume, and closes the connection if the client has
 * half-closed it.
 *
 * New and deferred requests each have their own quota in an iteration, so neither kind starves the other. */
#include "base/limits.h"
#include "http/server.h"

/* Deferral relies on MHD calling the handler in each run. Compatibility mode doesn't assume that, and MHD 0.9.75 may
 * not do it after a chunked body. An evicted connection isn't deferred either, because it is about to be closed. */
static bool exchange_can_be_deferred(const struct exchange *exchange)
{
    return !exchange->server->is_compat && exchange->connection->place != CONNECTION_EVICTED &&
           !exchange_is_chunked(exchange);
}

bool exchange_defer_if_over_limit(struct exchange *exchange)
{
    if (exchange->deferred_at_ms == 0 && exchange->server->n_new_requests++ >= LIMIT_HTTP_REQUESTS &&
        exchange_can_be_deferred(exchange)) {
        exchange->deferred_at_ms = server_now_ms(exchange->server);
        connection_move(exchange->connection, CONNECTION_DEFERRED);
    }
    return exchange->connection->place == CONNECTION_DEFERRED;
}

uint64_t exchange_deferred_ms(const struct exchange *exchange)
{
    return exchange->deferred_at_ms == 0 ? 0 : server_now_ms(exchange->server) - exchange->deferred_at_ms;
}

void server_admit_deferred(struct http_server *server)
{
    struct connection_queue *queue = &server->queues[CONNECTION_DEFERRED];
    for (unsigned i = 0; i < LIMIT_HTTP_REQUESTS && !TAILQ_EMPTY(queue); i++) {
        connection_move(TAILQ_FIRST(queue), CONNECTION_BUSY);
    }
    server->n_new_requests = 0;
}
