/* handshake_tls: keeps unfinished TLS handshakes from spinning the event loop.
 *
 * While a handshake waits for its client, libmicrohttpd (MHD) reports a timeout of 0, and retries the handshake in each
 * run. Such a connection is therefore suspended until its socket is ready. A deadline or an eviction shuts the socket
 * down, which also makes it ready.
 *
 *      active ──(complete)──> none
 *       │  ^
 *       v  │ (socket ready)
 *     suspended
 *
 * MHD's manual doesn't allow suspending a connection during its handshake. So in compatibility mode the handshake stays
 * active, and the server delays MHD's next run instead (handshakes_retry_ms). */
#include <gnutls/gnutls.h>

#include "http/server.h"

#define RETRY_MAX_MS 250u

static gnutls_session_t session_of(const struct connection *connection)
{
    return MHD_get_connection_info(connection->mhd, MHD_CONNECTION_INFO_GNUTLS_SESSION)->tls_session;
}

static void handshake_move(struct connection *connection, enum connection_handshake to)
{
    if (connection->handshake == HANDSHAKE_ACTIVE) {
        TAILQ_REMOVE(&connection->server->handshakes, connection, handshake_entry);
    }
    connection->handshake = to;
    if (to == HANDSHAKE_ACTIVE) {
        TAILQ_INSERT_TAIL(&connection->server->handshakes, connection, handshake_entry);
    }
}

void handshake_init(struct connection *connection)
{
    connection->certificate = certificate_attach(connection->server->certificate, session_of(connection));
    handshake_move(connection, HANDSHAKE_ACTIVE);
}

void handshake_close(struct connection *connection)
{
    handshake_move(connection, HANDSHAKE_NONE);
    certificate_release(connection->certificate);
}

static bool handshake_is_complete(const struct connection *connection)
{
    char *description = gnutls_session_get_desc(session_of(connection));
    bool is_complete = description != nullptr;
    gnutls_free(description);
    return is_complete;
}

static void handshake_suspend(struct connection *connection)
{
    bool is_sending = gnutls_record_get_direction(session_of(connection)) == 1;
    if (!is_sending && socket_is_readable(connection->fd)) {
        return;
    }
    if (is_sending ? watch_writable(connection) : watch_silent(connection)) {
        handshake_move(connection, HANDSHAKE_SUSPENDED);
        MHD_suspend_connection(connection->mhd);
    } else {
        handshake_move(connection, HANDSHAKE_NONE);
    }
}

void handshakes_suspend(struct http_server *server)
{
    struct connection *next = TAILQ_FIRST(&server->handshakes);
    while (next != nullptr) {
        struct connection *connection = next;
        next = TAILQ_NEXT(connection, handshake_entry);
        if (handshake_is_complete(connection)) {
            handshake_move(connection, HANDSHAKE_NONE);
        } else if (!server->is_compat) {
            handshake_suspend(connection);
        }
    }
}

void handshake_resume(struct connection *connection)
{
    handshake_move(connection, HANDSHAKE_ACTIVE);
    MHD_resume_connection(connection->mhd);
    server_wake(connection->server);
}

/* MHD needs one run for each TLS record of a request or response, so the delay is 1 ms while one is in transit. MHD may
 * also need a few more runs after any event, so the delay otherwise starts at 1 ms and grows with the time since the
 * last event. New input is an event, and ends the delay. */
uint64_t handshakes_retry_ms(const struct http_server *server)
{
    if (!server->is_compat || TAILQ_EMPTY(&server->handshakes)) {
        return 0;
    }
    uint64_t delay_ms = server_is_transferring(server) ? 1 : 1 + (server_now_ms(server) - server->event_ms) / 2;
    return delay_ms < RETRY_MAX_MS ? delay_ms : RETRY_MAX_MS;
}
