/* While a TLS handshake waits for its client, MHD asks to run at once, and retries it in each run. Such a connection is therefore
 * suspended until its socket is readable. A deadline or an eviction shuts the socket down, which makes it readable too. */
#include <gnutls/gnutls.h>

#include "http/server.h"

static bool handshake_is_complete(gnutls_session_t session)
{
    char *description = gnutls_session_get_desc(session);
    bool is_complete = description != NULL;
    gnutls_free(description);
    return is_complete;
}

static void handshake_suspend(struct connection *connection)
{
    gnutls_session_t session =
        MHD_get_connection_info(connection->mhd, MHD_CONNECTION_INFO_GNUTLS_SESSION)->tls_session;
    if (handshake_is_complete(session)) {
        connection->handshake = HANDSHAKE_LEFT_TO_MHD;
    } else if (gnutls_record_get_direction(session) == 0 && !socket_is_readable(connection->fd)) {
        connection->handshake = watch_silent(connection) ? HANDSHAKE_SUSPENDED : HANDSHAKE_LEFT_TO_MHD;
    }
    if (connection->handshake == HANDSHAKE_SUSPENDED) {
        MHD_suspend_connection(connection->mhd);
    }
}

void handshakes_suspend(struct http_server *server)
{
    if (server->is_compat) {
        return;
    }
    struct connection *connection;
    TAILQ_FOREACH(connection, &server->queues[CONNECTION_GREETING], entry)
    {
        if (connection->hands == CONNECTION_WITH_MHD && connection->handshake == HANDSHAKE_ACTIVE) {
            handshake_suspend(connection);
        }
    }
}
