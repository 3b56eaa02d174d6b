/* server: MHD on the loop.
 *
 * Everything that may need MHD (its epoll descriptor, the timer, a new connection, an answer to a parked exchange, bytes
 * for a quiet stream) only sets `wanted` and keeps the loop from sleeping; server_turn, just before the loop sleeps, is
 * the one place that runs MHD. So MHD's callbacks, and with them `request`, always come from there, and never from inside
 * one another; owners are told of everything else behind them, when MHD has run.
 *
 * Connections are accepted here and not by MHD, which spins on the listening socket when descriptors run out. */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "base/limits.h"
#include "http/server.h"

/* How many times in a request timeout a waiting connection is looked at. */
#define LOOKS_PER_TIMEOUT    4u
/* Out of descriptors: how long until accepting is tried again, and until the log is told again. */
#define ACCEPT_PAUSE_MS      100u
#define ACCEPT_SAY_MS        1000u
/* How long clients of HTTPS may take until their first request when others wait to be accepted, and how often it is looked
 * whether there is room for these. */
#define GREETING_MS          1000u
#define GREETING_LOOK_MS     5u
/* What costs system calls is put off for a moment, 20 ms as a rule, after which there is mostly no need any more: suspending
 * a request that is held, and looking at a connection behind its answer. */
#define MOMENTS_PER_TIMEOUT  500u
/* How long MHD keeps a request whose owner expects a wait. Most are answered within that, and cost nothing more. */
#define PATIENCE_MS          20u
/* MHD_USE_NO_THREAD_SAFETY, which the header of 0.9.75 lacks. */
#define USE_NO_THREAD_SAFETY (1u << 19)

uint64_t server_now_ms(const struct http_server *server)
{
    return uv_now(server->options.loop);
}

static void idle_nothing(uv_idle_t *idle)
{
    (void)idle;
}

void server_wake(struct http_server *server)
{
    server->wanted = true;
    CHECK(uv_idle_start(&server->idle, idle_nothing) == 0);
}

/* ---- connections and their deadlines ---- */

static void connection_leave(struct connection *connection)
{
    if (connection->place != CONNECTION_BUSY) {
        TAILQ_REMOVE(&connection->server->queues[connection->place], connection, entry);
        connection->server->n_queued[connection->place]--;
    }
}

static uint64_t place_time_ms(const struct http_server *server, enum connection_place place)
{
    switch (place) {
    case CONNECTION_WAITING:
        return server->options.request_timeout_ms / LOOKS_PER_TIMEOUT + 1;
    case CONNECTION_IDLE:
        return server_idle_s(server) * 1000ull;
    case CONNECTION_RESTING:
    case CONNECTION_HELD:
        return server->options.request_timeout_ms / MOMENTS_PER_TIMEOUT;
    case CONNECTION_PATIENT:
        return PATIENCE_MS;
    case CONNECTION_RETURNING:
        return 0;
    default:
        return server->options.request_timeout_ms;
    }
}

static void connection_enter(struct connection *connection, enum connection_place place)
{
    struct http_server *server = connection->server;
    connection->place = place;
    if (place == CONNECTION_BUSY) {
        return;
    }
    connection->deadline_ms = server_now_ms(server) + place_time_ms(server, place);
    TAILQ_INSERT_TAIL(&server->queues[place], connection, entry);
    server->n_queued[place]++;
}

void connection_move(struct connection *connection, enum connection_place place)
{
    connection_leave(connection);
    connection_enter(connection, place);
}

/* Bytes of a next request are here, or the end of all, which the kernel counts as one. */
static bool connection_has_begun(const struct connection *connection)
{
    return connection->is_uncounted || socket_received_bytes(connection->fd) > connection->taken;
}

static struct connection *connection_new(struct http_server *server, int fd)
{
    struct connection *connection = calloc(1, sizeof *connection);
    CHECK(connection != NULL);
    connection->server = server;
    connection->fd = fd;
    connection->hands = CONNECTION_AWAY;
    connection_enter(connection, server->certificate == NULL ? CONNECTION_READING : CONNECTION_GREETING);
    server->n_connections++;
    return connection;
}

void connection_free(struct connection *connection)
{
    struct http_server *server = connection->server;
    connection_leave(connection);
    free(connection);
    server->n_connections--;
    server_wake(server); /* there is room for one more */
}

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

/* Shuts down the sockets of those whose time to begin or finish a request, or to take the rest of an answer, is over; who has them
 * sees it and closes them. */
static void server_expire_late(struct http_server *server, enum connection_place place, uint64_t now_ms)
{
    struct connection *connection;
    while ((connection = TAILQ_FIRST(&server->queues[place])) != NULL && connection->deadline_ms <= now_ms) {
        (void)shutdown(connection->fd, SHUT_RDWR);
        connection_move(connection, place); /* until it is closed */
    }
}

/* As many may leave in a turn as may come back in one. Each has two descriptors until MHD has run, and all but one take the second
 * from the share of connections. */
static bool server_lets_more_leave(const struct http_server *server, unsigned n_left)
{
    return n_left < LIMIT_HTTP_CALLS && (n_left == 0 || server->n_connections + n_left < server->options.connections);
}

static void server_look_at(struct http_server *server, enum connection_place place, uint64_t now_ms)
{
    unsigned n_left = 0;
    struct connection *connection;
    while (server_lets_more_leave(server, n_left) && (connection = TAILQ_FIRST(&server->queues[place])) != NULL &&
           connection->deadline_ms <= now_ms) {
        bool is_crowd = place == CONNECTION_RESTING && server->n_queued[CONNECTION_WAITING] >= LIMIT_HTTP_KEPT;
        if (connection_has_begun(connection)) {
            /* MHD misses the end of a stream that came together with a request; this has epoll tell it once more. */
            if (socket_is_gone(connection->fd)) {
                (void)shutdown(connection->fd, SHUT_RD);
            }
            connection_move(connection, CONNECTION_READING);
        } else if (is_crowd && connection_leave_idle(connection)) {
            n_left++;
        } else {
            connection_move(connection, CONNECTION_WAITING);
        }
    }
}

static void server_expire(struct http_server *server)
{
    uint64_t now_ms = server_now_ms(server);
    server_expire_late(server, CONNECTION_GREETING, now_ms);
    server_expire_late(server, CONNECTION_READING, now_ms);
    server_expire_late(server, CONNECTION_ENDING, now_ms);
    server_expire_late(server, CONNECTION_IDLE, now_ms);
    server_look_at(server, CONNECTION_RESTING, now_ms);
    server_look_at(server, CONNECTION_WAITING, now_ms);
    server_end_holds(server, now_ms);
    server_leave(server, now_ms);
    drain_expire(server, now_ms);
}

/* ---- accepting ---- */

static void listening_ready(uv_poll_t *poll, int status, int events)
{
    (void)status; /* accept says it better */
    (void)events;
    struct http_server *server = poll->data;
    server->acceptable = true;
    server_wake(server);
}

/* Watches the listening socket exactly while a connection could be taken. */
static void server_watch_listening(struct http_server *server)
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

static void server_accept(struct http_server *server)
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

/* ---- the one place ---- */

/* Milliseconds until something has to be done though nothing happens; UINT64_MAX: never. */
static uint64_t server_time_left_ms(const struct http_server *server)
{
    uint64_t earliest = drain_next_deadline(server);
    for (size_t i = 0; i < CONNECTION_QUEUES; i++) {
        const struct connection *first = TAILQ_FIRST(&server->queues[i]);
        if (first != NULL && first->deadline_ms < earliest) {
            earliest = first->deadline_ms;
        }
    }
    if (server->accept_paused && server->accept_resume_ms < earliest) {
        earliest = server->accept_resume_ms;
    }
    uint64_t now_ms = server_now_ms(server);
    uint64_t left_ms = earliest == UINT64_MAX ? UINT64_MAX : earliest <= now_ms ? 0 : earliest - now_ms;
    MHD_UNSIGNED_LONG_LONG mhd_ms;
    if (!server_may_have_work(server) || MHD_get_timeout(server->daemon, &mhd_ms) != MHD_YES) {
        return left_ms;
    }
    /* It may have none: to believe it would be to spin until the answers are there. */
    if (server->n_queued[CONNECTION_HELD] > 0) {
        mhd_ms = 1;
    }
    return mhd_ms < left_ms ? mhd_ms : left_ms;
}

static void timer_fired(uv_timer_t *timer)
{
    server_wake(timer->data);
}

static void server_schedule(struct http_server *server)
{
    uint64_t left_ms = server_time_left_ms(server);
    if (server->wanted || left_ms == 0) {
        server_wake(server);
        return;
    }
    CHECK(uv_idle_stop(&server->idle) == 0); /* what woke it during the run was done in the run */
    if (left_ms == UINT64_MAX) {
        CHECK(uv_timer_stop(&server->timer) == 0);
    } else {
        CHECK(uv_timer_start(&server->timer, timer_fired, left_ms, 0) == 0);
    }
}

static void server_run(struct http_server *server)
{
    CHECK(!server->running);
    server->running = true;
    MHD_UNSIGNED_LONG_LONG left_ms;
    unsigned rounds = 0;
    do {
        server->wanted = false;
        server->has_completed = false;
        CHECK(MHD_run(server->daemon) == MHD_YES);
        rounds++;
    } while (rounds < LIMIT_HTTP_ROUNDS &&
             (server->wanted ||
              (server_may_have_work(server) && MHD_get_timeout(server->daemon, &left_ms) == MHD_YES && left_ms == 0)));
    server->running = false;
}

static void server_turn(uv_prepare_t *prepare)
{
    struct http_server *server = prepare->data;
    if (!server->wanted) {
        return;
    }
    server_expire(server);
    server_accept(server);
    server_return(server);
    server_run(server);
    server_watch_listening(server);
    watch_collect(server);
    server_tell(server, LIMIT_HTTP_CALLS);
    if (server->closed == NULL) { /* else one of those that were told has closed it */
        server_schedule(server);
    }
}

static void epoll_ready(uv_poll_t *poll, int status, int events)
{
    (void)status;
    (void)events;
    server_wake(poll->data);
}

/* ---- start and stop ---- */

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

unsigned server_idle_s(const struct http_server *server)
{
    unsigned request_s = server->options.request_timeout_ms / 1000 + 1;
    return request_s > LIMIT_HTTP_IDLE_S ? request_s : LIMIT_HTTP_IDLE_S;
}

static struct MHD_Daemon *server_start_daemon(struct http_server *server)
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

/* All that can fail is done; nothing here can. */
static void server_open_handles(struct http_server *server, int epoll_fd)
{
    uv_loop_t *loop = server->options.loop;
    CHECK(uv_poll_init(loop, &server->epoll, epoll_fd) == 0);
    CHECK(uv_poll_init(loop, &server->listening, server->listen_fd) == 0);
    CHECK(uv_timer_init(loop, &server->timer) == 0);
    CHECK(uv_prepare_init(loop, &server->prepare) == 0);
    CHECK(uv_idle_init(loop, &server->idle) == 0);
    watch_start(server);
    server->n_handles = 6;
    server->epoll.data = server;
    server->listening.data = server;
    server->timer.data = server;
    server->prepare.data = server;
    server->idle.data = server;
    CHECK(uv_poll_start(&server->epoll, UV_READABLE, epoll_ready) == 0);
    CHECK(uv_prepare_start(&server->prepare, server_turn) == 0);
    server_wake(server);
}

enum error http_open(const struct http_options *options, struct http_server **server, struct error_text *text)
{
    CHECK(options->request_timeout_ms > 0 && options->connections > 0);
    struct http_server *opened = calloc(1, sizeof *opened);
    CHECK(opened != NULL);
    opened->options = *options;
    for (size_t i = 0; i < CONNECTION_QUEUES; i++) {
        TAILQ_INIT(&opened->queues[i]);
    }
    TAILQ_INIT(&opened->drains);
    TAILQ_INIT(&opened->calls);
    enum error error = options->tls == NULL ? ERROR_NONE : certificate_read(options->tls, &opened->certificate, text);
    if (error != ERROR_NONE) {
        goto free_server;
    }
    error = listen_open(options->listen_host, options->listen_port, &opened->listen_fd, &opened->port, text);
    if (error != ERROR_NONE) {
        goto free_server;
    }
    if (opened->certificate != NULL) { /* so each one that is accepted has its handshake's beginning with it */
        socket_defer_silent(opened->listen_fd, (int)(options->request_timeout_ms / 1000) + 1);
    }
    error = watch_open(opened, text);
    if (error != ERROR_NONE) {
        goto close_listening;
    }
    error = away_open(opened, text);
    if (error != ERROR_NONE) {
        goto close_watch;
    }
    opened->daemon = server_start_daemon(opened);
    if (opened->daemon == NULL) {
        error = error_set(text, ERROR_NETWORK, "libmicrohttpd doesn't start: %s", strerror(errno));
        goto close_away;
    }
    server_open_handles(opened, MHD_get_daemon_info(opened->daemon, MHD_DAEMON_INFO_EPOLL_FD)->epoll_fd);
    *server = opened;
    return ERROR_NONE;

close_away:
    away_close(opened);
close_watch:
    watch_close(opened);
close_listening:
    (void)close(opened->listen_fd);
free_server:
    certificate_close(opened->certificate);
    free(opened);
    return error;
}

enum error http_read_certificate(struct http_server *server, const struct http_tls_files *files,
                                 struct error_text *text)
{
    struct certificate *newer;
    enum error error = certificate_read(files, &newer, text);
    if (error == ERROR_NONE) {
        certificate_close(server->certificate);
        server->certificate = newer;
    }
    return error;
}

int64_t http_certificate_expiry_s(const struct http_server *server)
{
    return server->certificate == NULL ? 0 : certificate_expiry_s(server->certificate);
}

uint16_t http_port(const struct http_server *server)
{
    return server->port;
}

bool http_is_busy(const struct http_server *server)
{
    return server->n_pending > 0 || socket_is_readable(server->watch_fd) ||
           socket_is_readable(MHD_get_daemon_info(server->daemon, MHD_DAEMON_INFO_EPOLL_FD)->epoll_fd);
}

size_t http_pending(const struct http_server *server)
{
    return server->n_pending;
}

size_t http_connections(const struct http_server *server)
{
    return server->n_connections;
}

void http_quiesce(struct http_server *server)
{
    CHECK(!server->running);
    if (server->quiesced) {
        return;
    }
    server->quiesced = true;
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
    server_wake(server);
}

void server_release_handle(struct http_server *server)
{
    CHECK(server->n_handles > 0);
    server->n_handles--;
    if (server->n_handles == 0) {
        server_tell(server, SIZE_MAX); /* streams that ended with the server */
        CHECK(server->n_pending == 0);
        void (*closed)(void *arg) = server->closed;
        void *arg = server->closed_arg;
        certificate_close(server->certificate);
        free(server);
        closed(arg);
    }
}

static void handle_closed(uv_handle_t *handle)
{
    server_release_handle(handle->data);
}

void http_close(struct http_server *server, void (*closed)(void *arg), void *arg)
{
    CHECK(!server->running && server->n_unanswered == 0 && server->n_open == 0);
    server->closed = closed;
    server->closed_arg = arg;
    http_quiesce(server);
    server_run(server); /* what was answered last gets on its way */
    CHECK(uv_poll_stop(&server->epoll) == 0);
    MHD_stop_daemon(server->daemon);
    away_close(server);
    CHECK(server->n_connections == 0);
    drain_expire(server, UINT64_MAX);
    CHECK(uv_poll_stop(&server->watch) == 0);
    watch_close(server);
    uv_close((uv_handle_t *)&server->epoll, handle_closed);
    uv_close((uv_handle_t *)&server->listening, handle_closed);
    uv_close((uv_handle_t *)&server->watch, handle_closed);
    uv_close((uv_handle_t *)&server->timer, handle_closed);
    uv_close((uv_handle_t *)&server->prepare, handle_closed);
    uv_close((uv_handle_t *)&server->idle, handle_closed);
}
