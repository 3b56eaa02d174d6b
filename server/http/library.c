/* library: starts libmicrohttpd and hands connections to it. */
#include <netinet/in.h>
#include <stdio.h>
#include <string.h>

#include "base/limits.h"
#include "http/server.h"

/* MHD_USE_NO_THREAD_SAFETY, which the header of 0.9.75 lacks. */
#define USE_NO_THREAD_SAFETY (1u << 19)

static void connection_close(void **context)
{
    struct connection *connection = *context;
    *context = NULL;
    connection->mhd = NULL;
    if (connection->hands == CONNECTION_PARTING) {
        connection->hands = CONNECTION_AWAY;
        return;
    }
    if (connection->exchange != NULL) { /* MHD gave the connection up without telling the end of its request */
        exchange_finish(connection->exchange);
    }
    if (connection->drain != NULL) {
        drain_start(connection->drain);
    }
    connection_free(connection);
}

static void server_notify_connection(void *cls, struct MHD_Connection *mhd, void **context,
                                     enum MHD_ConnectionNotificationCode code)
{
    struct http_server *server = cls;
    if (code == MHD_CONNECTION_NOTIFY_STARTED) {
        CHECK(server->given != NULL);
        server->given->mhd = mhd;
        *context = server->given;
        server->given = NULL;
    } else {
        connection_close(context);
    }
}

static void server_log_mhd(void *cls, const char *format, va_list arguments)
{
    struct http_server *server = cls;
    if (log_would_write(server->options.log, LOG_LEVEL_DEBUG)) {
        char text[256];
        (void)vsnprintf(text, sizeof text, format, arguments);
        text[strcspn(text, "\n")] = 0;
        log_debug(server->options.log, "libmicrohttpd", LOG_TEXT("text", text));
    }
}

struct MHD_Daemon *library_start(struct http_server *server)
{
    struct MHD_OptionItem tls[CERTIFICATE_OPTIONS] = {{.option = MHD_OPTION_END}};
    unsigned flags = MHD_USE_EPOLL | MHD_ALLOW_SUSPEND_RESUME | MHD_USE_NO_LISTEN_SOCKET | MHD_USE_ERROR_LOG;
    /* From 1.0 on it puts a connection that it is given aside for its next run, unless it knows that there is one thread only.
     * Asked of the library, which may be newer than the header that this was built with. */
    if (strverscmp(MHD_get_version(), "1.0.0") >= 0) {
        flags |= USE_NO_THREAD_SAFETY;
    }
    if (server->certificate != NULL) {
        certificate_fill_options(tls);
        flags |= MHD_USE_TLS;
    }
    return MHD_start_daemon(flags, 0, NULL, NULL, exchange_handle, server, MHD_OPTION_EXTERNAL_LOGGER, server_log_mhd,
                            server, MHD_OPTION_URI_LOG_CALLBACK, exchange_open, server, MHD_OPTION_NOTIFY_COMPLETED,
                            exchange_completed, server, MHD_OPTION_NOTIFY_CONNECTION, server_notify_connection, server,
                            MHD_OPTION_CONNECTION_LIMIT, (unsigned)server->options.connections,
                            MHD_OPTION_CONNECTION_MEMORY_LIMIT, (size_t)LIMIT_HTTP_HEADER_BYTES,
                            MHD_OPTION_CONNECTION_TIMEOUT, server_idle_s(server), MHD_OPTION_STRICT_FOR_CLIENT, 1,
                            MHD_OPTION_ARRAY, tls, MHD_OPTION_END);
}

/* For MHD it is a new connection; for us the same one may go on. MHD only keeps the address for who asks, and nobody does. */
void connection_give(struct connection *connection)
{
    struct http_server *server = connection->server;
    const struct sockaddr_in nobody = {.sin_family = AF_INET};
    connection->hands = CONNECTION_WITH_MHD;
    server->given = connection;
    (void)MHD_add_connection(server->daemon, connection->fd, (const struct sockaddr *)&nobody, sizeof nobody);
    if (server->given != NULL) { /* it didn't get as far as telling us, and has closed the socket */
        server->given = NULL;
        connection_free(connection);
    }
}
