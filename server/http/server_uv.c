/* server: runs libmicrohttpd (MHD) on the libuv event loop, and opens and closes the server.
 *
 * An event that needs MHD (a readable socket, a timer, a response from the owner) only sets `wanted`, which keeps the
 * loop awake. server_turn, a libuv prepare callback, then accepts connections and runs MHD. Apart from a last run in
 * http_close, MHD runs nowhere else, so its callbacks, including `request`, never nest. The owner's other callbacks are
 * called after MHD has returned (callbacks.c).
 *
 * A *deferred* request is complete, but postponed during a burst (deferred.c). */
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/limits.h"
#include "http/server.h"

#define CHUNKS_RETRY_MAX_MS 10u

uint64_t server_now_ms(const struct http_server *server)
{
    return uv_now(server->options.loop);
}

static void idle_nothing(uv_idle_t *idle)
{
    (void)idle;
}

static void server_want_turn(struct http_server *server)
{
    server->wanted = true;
    CHECK(uv_idle_start(&server->idle, idle_nothing) == 0);
}

void server_wake(struct http_server *server)
{
    server->event_ms = server_now_ms(server);
    server_want_turn(server);
}

/* ---- MHD's runs ---- */

/* If a chunk's size line fills the connection's buffer, MHD before 1.0 reports a timeout of 0 until the request's
 * deadline, and doesn't say why. So while any chunked body is arriving, such a timeout is replaced by a short delay,
 * which grows with the time since the last event. */
static uint64_t chunks_retry_ms(const struct http_server *server)
{
    uint64_t delay_ms = 1 + (server_now_ms(server) - server->event_ms) / 16;
    return delay_ms < CHUNKS_RETRY_MAX_MS ? delay_ms : CHUNKS_RETRY_MAX_MS;
}

/* Milliseconds until the server must run even without an event; UINT64_MAX: never. */
static uint64_t server_time_left_ms(const struct http_server *server)
{
    uint64_t earliest = drain_next_deadline(server);
    for (size_t i = 0; i < CONNECTION_DEADLINES; i++) {
        const struct connection *first = TAILQ_FIRST(&server->queues[i]);
        if (first != nullptr && first->deadline_ms < earliest) {
            earliest = first->deadline_ms;
        }
    }
    if (server->accept_suspended && server->accept_resume_ms < earliest) {
        earliest = server->accept_resume_ms;
    }
    earliest = server->watch_resume_ms < earliest ? server->watch_resume_ms : earliest;
    uint64_t now_ms = server_now_ms(server);
    uint64_t left_ms = earliest == UINT64_MAX ? UINT64_MAX : earliest <= now_ms ? 0 : earliest - now_ms;
    MHD_UNSIGNED_LONG_LONG mhd_ms;
    if (!server_may_have_work(server) || MHD_get_timeout(server->daemon, &mhd_ms) != MHD_YES) {
        return left_ms;
    }
    /* While an exchange is held, MHD reports a timeout of 0 even if it has no work, which would spin the loop. */
    if (server->n_queued[CONNECTION_HELD] > 0) {
        mhd_ms = 1;
    } else if (mhd_ms == 0 && !server->has_completed) {
        bool may_be_stuck = server->is_before_1_0 && server->n_reading_chunks > 0;
        mhd_ms = may_be_stuck ? chunks_retry_ms(server) : handshakes_retry_ms(server);
    }
    return mhd_ms < left_ms ? mhd_ms : left_ms;
}

static void timer_fired(uv_timer_t *timer)
{
    server_want_turn(timer->data);
}

static void server_schedule(struct http_server *server)
{
    uint64_t left_ms = server_time_left_ms(server);
    if (server->wanted || left_ms == 0) {
        server_wake(server);
        return;
    }
    CHECK(uv_idle_stop(&server->idle) == 0); /* this run has handled all wake-ups, so the loop may sleep */
    if (left_ms == UINT64_MAX) {
        CHECK(uv_timer_stop(&server->timer) == 0);
    } else {
        CHECK(uv_timer_start(&server->timer, timer_fired, left_ms, 0) == 0);
    }
}

/* Returns whether to run MHD again in the same loop iteration. MHD reports a timeout of 0 while a request is deferred,
 * or a TLS handshake is pending and not yet suspended. In those cases its next run is left to the next iteration, so
 * that Raft messages are handled first, unless the server is closing. */
static bool server_wants_another_round(const struct http_server *server)
{
    MHD_UNSIGNED_LONG_LONG left_ms;
    if (server->n_queued[CONNECTION_GREETING] + server->n_queued[CONNECTION_DEFERRED] > 0 &&
        server->closed == nullptr) {
        return false;
    }
    return server->wanted ||
           (server_may_have_work(server) && MHD_get_timeout(server->daemon, &left_ms) == MHD_YES && left_ms == 0);
}

static void server_run(struct http_server *server)
{
    CHECK(!server->running);
    server->running = true;
    unsigned rounds = 0;
    do {
        server->wanted = false;
        server->has_completed = false;
        library_run(server);
        rounds++;
    } while (rounds < LIMIT_HTTP_ROUNDS && server_wants_another_round(server));
    server->running = false;
}

static void server_turn(uv_prepare_t *prepare)
{
    struct http_server *server = prepare->data;
    if (!server->wanted) {
        return;
    }
    uint64_t now_ms = server_now_ms(server);
    connections_expire(server, now_ms);
    server_end_holds(server, now_ms);
    server_leave(server, now_ms);
    drain_expire(server, now_ms);
    server_accept(server);
    server_return(server);
    server_admit_deferred(server);
    server_run(server);
    handshakes_suspend(server);
    server_watch_listening(server);
    watch_collect(server);
    server_tell(server, LIMIT_HTTP_CALLS);
    if (server->closed == nullptr) { /* else a callback in server_tell has called http_close */
        server_schedule(server);
    }
}

static void epoll_ready(uv_poll_t *poll, int status, int events)
{
    (void)status;
    (void)events;
    server_wake(poll->data);
}

/* ---- startup and shutdown ---- */

unsigned server_idle_s(const struct http_server *server)
{
    unsigned request_s = server->options.request_timeout_ms / 1000 + 1;
    return request_s > LIMIT_HTTP_IDLE_S ? request_s : LIMIT_HTTP_IDLE_S;
}

/* Creates and starts the server's libuv handles. http_open calls this last, after everything that can fail. */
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
    CHECK(options->request_timeout_ms > 0 && options->connections > options->reserve);
    struct http_server *opened = calloc(1, sizeof *opened);
    CHECK(opened != nullptr);
    opened->options = *options;
    for (size_t i = 0; i < CONNECTION_QUEUES; i++) {
        TAILQ_INIT(&opened->queues[i]);
    }
    TAILQ_INIT(&opened->given);
    TAILQ_INIT(&opened->handshakes);
    TAILQ_INIT(&opened->drains);
    TAILQ_INIT(&opened->calls);
    enum error error =
        options->tls == nullptr ? ERROR_NONE : certificate_read(options->tls, &opened->certificate, text);
    if (error != ERROR_NONE) {
        goto free_server;
    }
    error = listen_open(options->listen_host, options->listen_port, &opened->listen_fd, &opened->port, text);
    if (error != ERROR_NONE) {
        goto free_server;
    }
    if (opened->certificate != nullptr) { /* accept a TLS client only once its handshake has begun */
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
    opened->daemon = library_start(opened);
    if (opened->daemon == nullptr) {
        error = error_set(text, ERROR_NETWORK, "cannot start libmicrohttpd: %s", strerror(errno));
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
    certificate_release(opened->certificate);
    free(opened);
    return error;
}

enum error http_read_certificate(struct http_server *server, const struct http_tls_files *files,
                                 struct error_text *text)
{
    struct certificate *newer;
    enum error error = certificate_read(files, &newer, text);
    if (error == ERROR_NONE) {
        certificate_release(server->certificate);
        server->certificate = newer;
    }
    return error;
}

int64_t http_certificate_expiry_s(const struct http_server *server)
{
    return server->certificate == nullptr ? 0 : certificate_expiry_s(server->certificate);
}

uint16_t http_port(const struct http_server *server)
{
    return server->port;
}

bool http_is_busy(const struct http_server *server)
{
    return server->n_pending > 0 || server->n_queued[CONNECTION_DEFERRED] > 0 || !TAILQ_EMPTY(&server->given) ||
           socket_is_readable(server->watch_fd) ||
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
    server_stop_listening(server);
    server_wake(server);
}

void server_release_handle(struct http_server *server)
{
    CHECK(server->n_handles > 0);
    server->n_handles--;
    if (server->n_handles == 0) {
        server_tell(server, SIZE_MAX); /* delivers `closed` for the streams that http_close has finished */
        CHECK(server->n_pending == 0);
        void (*closed)(void *arg) = server->closed;
        void *arg = server->closed_arg;
        certificate_release(server->certificate);
        free(server);
        closed(arg);
    }
}

static void handle_closed(uv_handle_t *handle)
{
    server_release_handle(handle->data);
}

void server_close_handle(uv_handle_t *handle)
{
    uv_close(handle, handle_closed);
}

void http_close(struct http_server *server, void (*closed)(void *arg), void *arg)
{
    CHECK(!server->running && server->n_unanswered == 0 && server->n_open == 0);
    server->closed = closed;
    server->closed_arg = arg;
    http_quiesce(server);
    watch_resume_handshakes(server);
    server_run(server); /* sends the last responses */
    server_close_handle((uv_handle_t *)&server->epoll);
    MHD_stop_daemon(server->daemon);
    away_close(server);
    CHECK(server->n_connections == 0);
    drain_expire(server, UINT64_MAX);
    server_close_handle((uv_handle_t *)&server->watch);
    watch_close(server);
    server_close_handle((uv_handle_t *)&server->timer);
    server_close_handle((uv_handle_t *)&server->prepare);
    server_close_handle((uv_handle_t *)&server->idle);
}
