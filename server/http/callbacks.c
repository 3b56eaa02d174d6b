/* callbacks: delivers the owner's asynchronous callbacks: a client has disconnected, a stream has room, a stream is
 * closed.
 *
 * These events arise inside libmicrohttpd, inside a function that the owner has called, or in the middle of a batch of
 * epoll events (hangup_uv.c), so they are only queued there. server_turn delivers them at its end, where the owner may
 * call any function, including http_close. A callback that has become obsolete, because the owner has responded
 * meanwhile, is dropped. */
#include "http/server.h"

void exchange_tell_later(struct exchange *exchange, enum exchange_call call)
{
    struct http_server *server = exchange->server;
    if (exchange->call == EXCHANGE_CALL_NONE) {
        TAILQ_INSERT_TAIL(&server->calls, exchange, call_entry);
        server_wake(server);
    }
    exchange->call = call;
}

void exchange_tell_not(struct exchange *exchange)
{
    if (exchange->call != EXCHANGE_CALL_NONE) {
        TAILQ_REMOVE(&exchange->server->calls, exchange, call_entry);
        exchange->call = EXCHANGE_CALL_NONE;
    }
}

void server_tell(struct http_server *server, size_t n)
{
    struct exchange *exchange;
    while (n > 0 && (exchange = TAILQ_FIRST(&server->calls)) != nullptr) {
        enum exchange_call call = exchange->call;
        exchange_tell_not(exchange);
        if (call == EXCHANGE_CALL_GONE) {
            exchange->gone(exchange->gone_arg);
        } else {
            stream_call(exchange, call);
        }
        n--;
    }
    if (!TAILQ_EMPTY(&server->calls) && server->closed == nullptr) {
        server_wake(server);
    }
}
