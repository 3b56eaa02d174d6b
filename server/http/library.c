/* library: starts and runs libmicrohttpd (MHD), registers this module's callbacks with it, and passes it the accepted
 * sockets.
 *
 * Some optimizations rely on behaviour that MHD's manual doesn't promise (docs/internals/libmicrohttpd.md). They are
 * enabled only for the versions with which tests/unit/server/http has passed. Other versions run in *compatibility
 * mode*, without these optimizations. */
#include <ctype.h>
#include <netinet/in.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/limits.h"
#include "http/server.h"

#define OLDEST_TESTED        "0.9.75"
#define NEWEST_TESTED        "1.0.10"
/* MHD_USE_NO_THREAD_SAFETY, which the header of 0.9.75 lacks. */
#define USE_NO_THREAD_SAFETY (1u << 19)

/* ---- connections ---- */

static struct connection *server_take_given(struct http_server *server, int fd)
{
    struct connection *connection;
    TAILQ_FOREACH(connection, &server->given, given_entry)
    {
        if (connection->fd == fd) {
            TAILQ_REMOVE(&server->given, connection, given_entry);
            break;
        }
    }
    return connection;
}

/* Returns the `struct connection` for a connection that MHD reports as started. MHD may report that inside
 * MHD_add_connection or at any later time, so the connection is looked up by its descriptor. */
static struct connection *connection_start(struct http_server *server, struct MHD_Connection *mhd)
{
    int fd = MHD_get_connection_info(mhd, MHD_CONNECTION_INFO_CONNECTION_FD)->connect_fd;
    struct connection *connection = server_take_given(server, fd);
    if (connection == nullptr) { /* library_run assumed that MHD had dropped the socket, and freed the struct */
        connection = connection_new(server, fd);
    }
    connection->hands = CONNECTION_WITH_MHD;
    connection->mhd = mhd;
    if (server->certificate != nullptr) {
        handshake_init(connection);
    }
    return connection;
}

static void connection_close(void **context)
{
    struct connection *connection = *context;
    *context = nullptr;
    connection->mhd = nullptr;
    handshake_close(connection);
    if (connection->hands == CONNECTION_PARTING) {
        connection->hands = CONNECTION_AWAY;
        return;
    }
    if (connection->exchange != nullptr) { /* MHD closed the connection without calling exchange_completed */
        exchange_finish(connection->exchange);
    }
    if (connection->drain != nullptr) {
        drain_start(connection->drain);
    }
    connection_free(connection);
}

static void server_notify_connection(void *cls, struct MHD_Connection *mhd, void **context,
                                     enum MHD_ConnectionNotificationCode code)
{
    struct http_server *server = cls;
    if (code == MHD_CONNECTION_NOTIFY_STARTED) {
        *context = connection_start(server, mhd);
    } else {
        connection_close(context);
    }
}

/* MHD treats the socket as a new connection, even if it was only detached. The address is a dummy: this module gets the
 * client's address from the socket, never from MHD. */
void connection_give(struct connection *connection)
{
    struct http_server *server = connection->server;
    const struct sockaddr_in nobody = {.sin_family = AF_INET};
    const int fd = connection->fd;
    connection->hands = CONNECTION_GIVEN;
    TAILQ_INSERT_TAIL(&server->given, connection, given_entry);
    if (MHD_add_connection(server->daemon, fd, (const struct sockaddr *)&nobody, sizeof nobody) != MHD_YES) {
        /* MHD may have reported the connection as started and then as closed, which has already freed it. */
        connection = server_take_given(server, fd);
        if (connection != nullptr) {
            connection_free(connection);
        }
    }
    if (!TAILQ_EMPTY(&server->given)) {
        server_wake(server);
    }
}

void library_run(struct http_server *server)
{
    CHECK(MHD_run(server->daemon) == MHD_YES);
    /* If MHD can't set up a connection, it closes the socket without a callback. Free the connections that it hasn't
     * reported as started, so that their descriptors are never used again. */
    while (!TAILQ_EMPTY(&server->given)) {
        connection_free(server_take_given(server, TAILQ_FIRST(&server->given)->fd));
    }
}

/* ---- startup ---- */

/* Compares the loaded library's version, which may differ from that of the header at build time, with `version`. */
static int version_compare(const char *version)
{
    return strverscmp(MHD_get_version(), version);
}

static bool library_needs_compat(const struct http_server *server)
{
    bool is_tested = version_compare(OLDEST_TESTED) >= 0 && version_compare(NEWEST_TESTED) <= 0;
    if (!is_tested) {
        log_warning(server->options.log, "untested libmicrohttpd version: using documented calls only",
                    LOG_TEXT("version", MHD_get_version()), LOG_TEXT("tested", OLDEST_TESTED " to " NEWEST_TESTED));
    } else if (server->options.compat) {
        log_info(server->options.log, "libmicrohttpd compatibility mode: using documented calls only",
                 LOG_TEXT("version", MHD_get_version()));
    }
    return !is_tested || server->options.compat;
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

/* Percent-decodes a path, or a name or value of the query, in place, and returns the new length. A % without two hex
 * digits stands for itself. After such a %, MHD 1.0's own decoder would return an empty string. */
static size_t server_unescape(void *cls, struct MHD_Connection *mhd, char *text)
{
    (void)cls;
    (void)mhd;
    size_t len = 0;
    for (const char *at = text; *at != 0; at++) {
        if (at[0] == '%' && isxdigit((unsigned char)at[1]) && isxdigit((unsigned char)at[2])) {
            const char digits[] = {at[1], at[2], 0};
            text[len++] = (char)strtoul(digits, nullptr, 16);
            at += 2;
        } else {
            text[len++] = *at;
        }
    }
    text[len] = 0;
    return len;
}

struct MHD_Daemon *library_start(struct http_server *server)
{
    struct MHD_OptionItem tls[CERTIFICATE_OPTIONS] = {{.option = MHD_OPTION_END}};
    unsigned flags = MHD_USE_EPOLL | MHD_ALLOW_SUSPEND_RESUME | MHD_USE_NO_LISTEN_SOCKET | MHD_USE_ERROR_LOG;
    server->is_compat = library_needs_compat(server);
    server->is_before_1_0 = version_compare("1.0.0") < 0;
    /* Compatibility mode adds a quarter to each connection's memory pool, so that the response's headers fit even if
     * this MHD version lays out the pool differently than exchange_leaves_room assumes. */
    size_t pool_bytes = LIMIT_HTTP_HEADER_BYTES + (server->is_compat ? LIMIT_HTTP_HEADER_BYTES / 4 : 0);
    /* Turning off thread safety saves MHD's mutexes, and a wake-up for each connection. */
    if (!server->is_compat && !server->is_before_1_0) {
        flags |= USE_NO_THREAD_SAFETY;
    }
    if (server->certificate != nullptr) {
        certificate_fill_options(tls);
        flags |= MHD_USE_TLS;
    }
    return MHD_start_daemon(
        flags, 0, nullptr, nullptr, exchange_handle, server, MHD_OPTION_EXTERNAL_LOGGER, server_log_mhd, server,
        MHD_OPTION_URI_LOG_CALLBACK, exchange_open, server, MHD_OPTION_NOTIFY_COMPLETED, exchange_completed, server,
        MHD_OPTION_NOTIFY_CONNECTION, server_notify_connection, server, MHD_OPTION_CONNECTION_LIMIT,
        (unsigned)server->options.connections, MHD_OPTION_CONNECTION_MEMORY_LIMIT, pool_bytes,
        MHD_OPTION_CONNECTION_TIMEOUT, server_idle_s(server), MHD_OPTION_STRICT_FOR_CLIENT, 1,
        MHD_OPTION_UNESCAPE_CALLBACK, server_unescape, nullptr, MHD_OPTION_ARRAY, tls, MHD_OPTION_END);
}
