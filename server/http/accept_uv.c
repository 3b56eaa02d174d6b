/* accept: new connections are accepted here and not by MHD, which spins on the listening socket when descriptors run out. */
#include <errno.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "base/limits.h"
#include "http/server.h"

/* Out of descriptors: how long until accepting is tried again, and until the log is told again. */
#define ACCEPT_PAUSE_MS  100u
#define ACCEPT_SAY_MS    1000u
/* How long clients of HTTPS may take until their first request when others wait to be accepted, and how often it is looked
 * whether there is room for these. */
#define GREETING_MS      1000u
#define GREETING_LOOK_MS 5u

static void listening_ready(uv_poll_t *poll, int status, int events)
{
    (void)status; /* accept says it better */
    (void)events;
    struct http_server *server = poll->data;
    server->acceptable = true;
    server_wake(server);
}

/* Watches the listening socket exactly while a connection could be taken. */
void server_watch_listening(struct http_server *server)
{
    if (server->listen_fd < 0) {
        return;
    }
    if (server->accept_paused || server->n_connections >= server->options.connections) {
        CHECK(uv_poll_stop(&server->listening) == 0);
    } else if (!uv_is_active((uv_handle_t *)&server->listening)) {
        CHECK(uv_poll_start(&server->listening, UV_READABLE, listening_ready) == 0);
    }
}

static void server_pause_accepting(struct http_server *server, int failure)
{
    uint64_t now_ms = server_now_ms(server);
    server->accept_paused = true;
    server->accept_resume_ms = now_ms + ACCEPT_PAUSE_MS;
    if (server->accept_said_ms == 0 || now_ms - server->accept_said_ms >= ACCEPT_SAY_MS) {
        server->accept_said_ms = now_ms;
        log_warning(server->options.log, "connections are not accepted", LOG_TEXT("reason", strerror(failure)),
                    LOG_U64("connections", server->n_connections));
    }
}

/* False when accepting has to stop for now; `acceptable` says whether there may be more. */
static bool server_accept_one(struct http_server *server)
{
    int fd = accept4(server->listen_fd, NULL, NULL, SOCK_NONBLOCK | SOCK_CLOEXEC);
    if (fd >= 0) {
        socket_send_at_once(fd);
        connection_welcome(connection_new(server, fd));
        return true;
    }
    switch (errno) {
    case EAGAIN:
        server->acceptable = false;
        return false;
    case EMFILE:
    case ENFILE:
    case ENOBUFS:
    case ENOMEM:
        server_pause_accepting(server, errno);
        return false;
    default:
        return true; /* what happened to one connection before it was taken; it is gone */
    }
}

/* For one more handshake. Clients that are slow, or mean to be, must not keep the others out for long, nor be able to let
 * thousands of handshakes end in one turn. */
static void server_make_room(struct http_server *server)
{
    uint64_t now_ms = server_now_ms(server);
    struct connection *oldest = TAILQ_FIRST(&server->queues[CONNECTION_GREETING]);
    if (server->n_queued[CONNECTION_GREETING] < LIMIT_HTTP_SILENT || !socket_is_readable(server->listen_fd)) {
        return;
    }
    if (now_ms + server->options.request_timeout_ms >= oldest->deadline_ms + GREETING_MS) {
        (void)shutdown(oldest->fd, SHUT_RDWR);
        connection_move(oldest, CONNECTION_READING); /* until it is closed */
    } else {
        server->accept_paused = true;
        server->accept_resume_ms = now_ms + GREETING_LOOK_MS;
    }
}

void server_accept(struct http_server *server)
{
    if (server->accept_paused && server_now_ms(server) >= server->accept_resume_ms) {
        server->accept_paused = false;
        server->acceptable = true;
    }
    const unsigned most = server->certificate == NULL ? LIMIT_HTTP_ACCEPTS : LIMIT_HTTP_GREETINGS;
    for (unsigned i = 0; server->acceptable && i < most; i++) {
        if (server->n_connections >= server->options.connections) {
            break;
        }
        server_make_room(server);
        if (server->accept_paused || !server_accept_one(server)) {
            break;
        }
    }
    server_watch_listening(server);
}

void server_stop_listening(struct http_server *server)
{
    CHECK(uv_poll_stop(&server->listening) == 0);
    /* Those who were connected by the kernel already are taken: closing the socket would reset them. */
    server->acceptable = true;
    server->accept_paused = false;
    while (server->acceptable && !server->accept_paused && server->n_connections < server->options.connections) {
        (void)server_accept_one(server);
    }
    (void)close(server->listen_fd);
    server->listen_fd = -1;
    server->acceptable = false;
    server->accept_paused = false;
}
