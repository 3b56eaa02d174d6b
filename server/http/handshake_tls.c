/* While a TLS handshake waits for its client, MHD asks to run at once, and retries it in each run. Such a connection is therefore
 * suspended until its socket is readable. A deadline or an eviction shuts the socket down, which makes it readable too. */
#include <gnutls/gnutls.h>

#include "http/server.h"

static bool handshake_awaits_client(const struct connection *connection)
{
    gnutls_session_t session =
        MHD_get_connection_info(connection->mhd, MHD_CONNECTION_INFO_GNUTLS_SESSION)->tls_session;
    char *description = gnutls_session_get_desc(session); /* NULL until the handshake is complete */
    bool is_complete = description != NULL;
    gnutls_free(description);
    return !is_complete && gnutls_record_get_direction(session) == 0 && !socket_is_readable(connection->fd);
}

void handshakes_suspend(struct http_server *server)
{
    struct connection *connection;
    TAILQ_FOREACH(connection, &server->queues[CONNECTION_GREETING], entry)
    {
        if (!server->is_compat && connection->hands == CONNECTION_WITH_MHD && !connection->awaits_handshake &&
            handshake_awaits_client(connection) && watch_silent(connection)) {
            connection->awaits_handshake = true;
            MHD_suspend_connection(connection->mhd);
        }
    }
}
