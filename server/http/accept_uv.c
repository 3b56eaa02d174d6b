/* accept: accepts new connections, a limited number in each iteration of the event loop, and passes them to
 * libmicrohttpd (MHD). MHD doesn't accept them itself, because it spins on the listening socket when file descriptors
 * run out.
 *
 * To *evict* is to close a stalled connection, to make room for a new client (reserve.c). */
#include <errno.h>
#include <poll.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "base/limits.h"
#include "http/server.h"

/* When file descriptors run out: the delay before the next accept, and the minimum interval between warnings. */
#define ACCEPT_BACKOFF_MS 100u
#define ACCEPT_SAY_MS     1000u
/* In compatibility mode: how long an HTTPS client may take to begin its first request before it can be evicted in
 * favour of a client in the accept queue. */
#define GREETING_MS       1000u
/* How often a server at its connection limit looks for a connection to evict. */
#define EVICT_LOOK_MS     5u
/* A connection storm begins when one loop iteration accepts at least STORM_ARRIVALS clients, and ends when no iteration
 * has done so for STORM_MS. During a storm, the server waits GATHER_MS each time it has emptied the accept queue. */
#define STORM_ARRIVALS    16u
#define STORM_MS          500u
#define GATHER_MS         4u

static void listening_ready(uv_poll_t *poll, int status, int events)
{
    (void)status; /* accept4 reports any error */
    (void)events;
    struct http_server *server = poll->data;
    server->acceptable = true;
    server_wake(server);
}

static bool server_is_full(const struct http_server *server)
{
    return server->n_connections >= server->options.connections;
}

/* Starts or stops polling the listening socket. It is polled only while a connection could be accepted, if necessary by
 * evicting another. */
void server_watch_listening(struct http_server *server)
{
    if (server->listen_fd < 0) {
        return;
    }
    if (server->accept_suspended || (server_is_full(server) && server->options.reserve == 0)) {
        CHECK(uv_poll_stop(&server->listening) == 0);
    } else if (!uv_is_active((uv_handle_t *)&server->listening)) {
        CHECK(uv_poll_start(&server->listening, UV_READABLE, listening_ready) == 0);
    }
}

static void server_suspend_accepting(struct http_server *server, int failure)
{
    uint64_t now_ms = server_now_ms(server);
    server->accept_suspended = true;
    server->accept_resume_ms = now_ms + ACCEPT_BACKOFF_MS;
    if (server->accept_said_ms == 0 || now_ms - server->accept_said_ms >= ACCEPT_SAY_MS) {
        server->accept_said_ms = now_ms;
        log_warning(server->options.log, "connections are not accepted", LOG_TEXT("reason", strerror(failure)),
                    LOG_U64("connections", server->n_connections));
    }
}

/* Evicts connections to make room for up to `most` clients in the accept queue. Returns false if room is needed, but
 * reserve_evict has found no connection to evict. */
static bool server_make_room(struct http_server *server, size_t most)
{
    size_t queued = socket_accept_queue_length(server->listen_fd);
    server->acceptable = queued > 0;
    /* No eviction is needed if no client is queued, or if connections that were evicted earlier are about to close. */
    if (queued == 0 || server->n_queued[CONNECTION_EVICTED] > 0) {
        return true;
    }
    return reserve_evict(server, queued < most ? queued : most) > 0;
}

static_assert(LIMIT_HTTP_GREETINGS <= LIMIT_HTTP_ACCEPTS, "struct arrivals holds either");

/* The connections that one iteration has accepted. */
struct arrivals {
    struct connection *list[LIMIT_HTTP_ACCEPTS];
    size_t n;
};

/* Passes new connections to MHD. MHD serves all ready connections in one run, so ten thousand clients that connect
 * first and then send at once would stall the loop for 100 ms. With many connections, MHD therefore normally gets only
 * those that have sent data, which one poll finds out. watch_collect passes on the others when their data arrives, a
 * limited number at a time. With TLS, the kernel holds silent clients back instead. */
static void server_welcome(const struct http_server *server, const struct arrivals *arrivals)
{
    bool is_crowd = server->certificate == nullptr && server->n_connections > LIMIT_HTTP_ACCEPTS;
    struct pollfd polled[LIMIT_HTTP_ACCEPTS] = {{0}};
    for (size_t i = 0; i < arrivals->n; i++) {
        polled[i] = (struct pollfd){.fd = arrivals->list[i]->fd, .events = POLLIN};
    }
    /* While the epoll set of hangup_uv.c has pending events, new connections are added to it without a poll, so that
     * they don't overtake older ones. */
    bool is_known = is_crowd && arrivals->n > 0 && !server->hung_up && poll(polled, arrivals->n, 0) > 0;
    for (size_t i = 0; i < arrivals->n; i++) {
        if (!is_crowd || (is_known && polled[i].revents != 0) || !watch_silent(arrivals->list[i])) {
            connection_give(arrivals->list[i]);
        }
    }
}

/* Accepts one client into `arrivals`. Returns false if the accept queue is empty, which also clears `acceptable`, or if
 * descriptors or memory have run out. */
static bool server_accept_one(struct http_server *server, struct arrivals *arrivals)
{
    int fd = accept4(server->listen_fd, nullptr, nullptr, SOCK_NONBLOCK | SOCK_CLOEXEC);
    if (fd >= 0) {
        arrivals->list[arrivals->n++] = connection_new(server, fd);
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
        server_suspend_accepting(server, errno);
        if (server->options.reserve > 0) {
            (void)server_make_room(server, LIMIT_HTTP_ACCEPTS);
        }
        return false;
    default:
        return true; /* the error concerns one queued connection, which is gone */
    }
}

/* Returns whether another client may be accepted. In compatibility mode, each run of MHD retries every pending TLS
 * handshake and computes all that are ready, so their number is limited to LIMIT_HTTP_SILENT. At that limit a slow
 * client is evicted, so that slow clients can't keep the others out for long. */
static bool server_make_room_for_handshake(struct http_server *server)
{
    return !server->is_compat || server->n_queued[CONNECTION_GREETING] < LIMIT_HTTP_SILENT ||
           !socket_is_readable(server->listen_fd) ||
           reserve_evict_from(server, CONNECTION_GREETING, GREETING_MS, 1) > 0;
}

static void server_accept_again_in(struct http_server *server, uint64_t delay_ms)
{
    server->accept_suspended = true;
    server->accept_resume_ms = server_now_ms(server) + delay_ms;
}

/* Accepts in batches during a storm. Otherwise this node would wake for every few clients, and so would the other
 * nodes, which replicate their requests. */
static void server_gather_in_storm(struct http_server *server, size_t n_arrivals)
{
    uint64_t now_ms = server_now_ms(server);
    if (n_arrivals >= STORM_ARRIVALS) {
        server->storm_end_ms = now_ms + STORM_MS;
    }
    if (n_arrivals > 0 && !server->acceptable && !server->accept_suspended && now_ms < server->storm_end_ms) {
        server_accept_again_in(server, GATHER_MS);
    }
}

void server_accept(struct http_server *server)
{
    if (server->accept_suspended && server_now_ms(server) >= server->accept_resume_ms) {
        server->accept_suspended = false;
        server->acceptable = true;
    }
    const unsigned most = server->certificate == nullptr ? LIMIT_HTTP_ACCEPTS : LIMIT_HTTP_GREETINGS;
    struct arrivals arrivals;
    arrivals.n = 0;
    for (unsigned i = 0; server->acceptable && !server->accept_suspended && i < most; i++) {
        if (server_is_full(server)) {
            if (server->options.reserve > 0 && !server_make_room(server, most)) {
                server_accept_again_in(server, EVICT_LOOK_MS);
            }
            break;
        }
        if (!server_make_room_for_handshake(server)) {
            server_accept_again_in(server, EVICT_LOOK_MS);
        } else if (!server_accept_one(server, &arrivals)) {
            break;
        }
    }
    server_gather_in_storm(server, arrivals.n);
    server_welcome(server, &arrivals);
    server_watch_listening(server);
}

void server_stop_listening(struct http_server *server)
{
    /* Accept the queued clients, as far as the limits allow: closing the socket would reset them. */
    server->acceptable = true;
    server->accept_suspended = false;
    while (server->acceptable && !server->accept_suspended && !server_is_full(server)) {
        struct arrivals arrivals = {.n = 0};
        (void)server_accept_one(server, &arrivals);
        server_welcome(server, &arrivals);
    }
    server_close_handle((uv_handle_t *)&server->listening);
    (void)close(server->listen_fd);
    server->listen_fd = -1;
    server->acceptable = false;
    server->accept_suspended = false;
}
