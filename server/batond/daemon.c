/* daemon: runs a node, passes the replica's callbacks on to the service, and shuts the node down. startup.c starts it.
 *
 * A shutdown follows a signal or a failed start. The HTTP server stops accepting connections, the replica transfers
 * leadership and completes its pending operations, and the last responses are sent. node_close_next then closes the
 * remaining modules one by one. A timer ends the process if this would exceed the documented five seconds.
 *
 * During startup, the log is read without running the event loop, and a signal ends the process at once (main.c). That
 * is safe: no request has been acknowledged yet, and the data on disk survives a crash.
 *
 * A fatal error, such as a failed disk write or an entry that can't be decoded, ends the process immediately, so that
 * nothing is acknowledged after it. */
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <unistd.h>

#include "base/check.h"
#include "batond/daemon.h"
#include "batond/reload.h"
#include "peer/network_uv.h"
#include "shared/system/own_program.h"
#include "storage/disk_uv.h"
#include "storage/permissions.h"
#include "sys/sd_notify.h"

enum {
    STOP_MS = 4500,         /* the longest time from the signal to the exit; 5 s are documented */
    STOP_REPLICA_MS = 2500, /* the part of STOP_MS that operations in flight may take */
    STOP_ANSWERS_MS = 1000, /* the further time for responses to reach slow clients */
    STOP_POLL_MS = 5,
    LOG_WRITER_DELAY_MS = 100,        /* the delay before blocked log lines are retried */
    LOG_WRITER_LEAVE_MS = 250,        /* the time to flush the log lines at exit */
    SLOW_TURN_MS = 5,                 /* a loop iteration this long is logged at debug level */
    STALL_MS = 250,                   /* an iteration this long logs a warning: it is near the election timeout */
    STALL_WARNING_INTERVAL_MS = 1000, /* at most one such warning in this time */
    OTHER_FILES = 256,                /* descriptors for the Raft log, snapshots and peer connections */
    OPEN_FILES = LIMIT_CONNECTIONS + OTHER_FILES,
};

/* ---- fatal errors ---- */

[[noreturn]] static void node_leave(struct node *node, int exit_code)
{
    log_writer_close(&node->log_writer, LOG_WRITER_LEAVE_MS);
    _exit(exit_code);
}

void node_storage_failed(void *arg, const char *path, uint64_t offset, const char *what, int os_error)
{
    struct node *node = arg;
    struct error_text error;
    if (os_error != EACCES || !permissions_explain(node->options->data_dir, PERMISSIONS_WRITE, &error)) {
        (void)error_set(&error, ERROR_IO, "%s", strerror(os_error));
    }
    log_error(&node->log, "disk failure: no further requests are acknowledged, exiting", LOG_TEXT("path", path),
              LOG_U64("offset", offset), LOG_TEXT("what", what), LOG_TEXT("error", error.text));
    node_leave(node, EXIT_RUNTIME);
}

void node_storage_noted(void *arg, const char *sentence)
{
    const struct node *node = arg;
    log_write(&node->log, LOG_LEVEL_WARNING, slice_of(sentence), nullptr, 0);
}

/* Re-executes batond in this process, so that it joins the cluster as --rejoin asks. The intent to join is stored on
 * disk first, where startup.c finds it. An exec is used because joining must precede the rest of the startup, and it
 * closes everything that was opened to bootstrap a cluster. Returns only if the intent can't be stored. */
static void node_rejoin(struct node *node)
{
    struct error_text error;
    const struct replica_member *self = spec_find(&node->spec, node->options->node);
    if (replica_join_begin(node->storage, &node->loop, self, &error) != ERROR_NONE) {
        log_write(&node->log, LOG_LEVEL_ERROR, slice_of(error.text), nullptr, 0);
        return;
    }
    log_info(&node->log, "restarting to join the cluster", LOG_TEXT("node", self->name));
    log_writer_close(&node->log_writer, LOG_WRITER_LEAVE_MS);
    char program[PATH_MAX];
    (void)execv(own_program_path(program), node->options->arguments);
    _exit(EXIT_RUNTIME); /* the exec failed, but the next start will also join */
}

void node_replica_failed(void *arg, enum replica_exit code, const char *sentence)
{
    struct node *node = arg;
    const struct storage_identity *identity = storage_identity(node->storage);
    /* The node has lost its data if its data directory never belonged to a cluster, but the other members know the node
     * with a different data directory. */
    bool is_lost = code == REPLICA_EXIT_DATA && identity != nullptr && !identity->initialised && !identity->removed;
    log_write(&node->log, LOG_LEVEL_ERROR, slice_of(sentence), nullptr, 0);
    if (is_lost && node->options->rejoin != nullptr) {
        node_rejoin(node);
    }
    node_leave(node, code == REPLICA_EXIT_DATA ? EXIT_DATA : EXIT_RUNTIME);
}

/* ---- retries of blocked log output ---- */

static void log_writer_waits(void *arg)
{
    const struct node *node = arg;
    loop_timer_start(&node->loop, node->log_writer_timer, LOG_WRITER_DELAY_MS);
}

static void log_writer_timer_fired(void *arg)
{
    struct node *node = arg;
    if (!log_writer_flush(&node->log_writer)) {
        log_writer_waits(node);
    }
}

/* ---- event loop stalls ---- */

static void turn_ended(void *arg, const struct loop_uv_turn *turn)
{
    struct node *node = arg;
    if (node->service != nullptr) {
        service_note_turn(node->service, turn->wall_ns);
    }
    if (turn->wall_ns < SLOW_TURN_MS * UINT64_C(1000000)) {
        return;
    }
    uint64_t now_ms = loop_mono_ms(&node->loop);
    bool is_stall = turn->wall_ns / 1000000u >= STALL_MS && now_ms - node->stall_said_ms >= STALL_WARNING_INTERVAL_MS;
    if (is_stall) {
        node->stall_said_ms = now_ms;
    }
    LOG_AT(&node->log, is_stall ? LOG_LEVEL_WARNING : LOG_LEVEL_DEBUG, "event loop stalled",
           LOG_U64("wall_us", turn->wall_ns / 1000u), LOG_U64("cpu_us", turn->cpu_ns / 1000u));
}

/* ---- readiness ---- */

/* Sends systemd the status line that `systemctl status` shows. */
static void tell_manager(const struct replica_status *status)
{
    if (status->ready) {
        notify_manager("STATUS=serving in term %" PRIu64 ", leader %s", status->term, status->leader);
    } else if (status->waiting != nullptr) {
        notify_manager("STATUS=waiting %s", status->waiting);
    } else {
        notify_manager("STATUS=can't serve: %s",
                       status->leader == nullptr ? "no leader is known" : "it is still catching up");
    }
}

static void node_look(struct post *post)
{
    struct node *node = post->data;
    if (node->replica == nullptr) {
        return;
    }
    service_look_again(node->service);
    struct replica_status status;
    replica_status(node->replica, &status);
    if (!node->stopping) {
        tell_manager(&status);
    }
    if (status.ready == node->was_ready) {
        return;
    }
    node->was_ready = status.ready;
    struct storage_figures figures;
    storage_figures(node->storage, &figures);
    if (status.ready) {
        log_info(&node->log, "ready", LOG_TEXT("node", node->options->node),
                 LOG_TEXT("role", replica_role_name(status.role)),
                 LOG_TEXT("leader", status.leader == nullptr ? "" : status.leader), LOG_U64("term", status.term),
                 LOG_U64("applied_index", status.applied_index), LOG_TEXT("disk_io", figures.log_mode));
    } else if (!node->stopping) {
        log_warning(&node->log, "not ready", LOG_TEXT("node", node->options->node), LOG_U64("term", status.term),
                    LOG_TEXT("reason", status.waiting != nullptr ? status.waiting : "no leader is known"));
    }
}

void node_replica_changed(void *arg)
{
    struct node *node = arg;
    loop_post(&node->loop, &node->look);
}

void node_replica_event(void *arg, const struct event *event)
{
    const struct node *node = arg;
    service_record_event(node->service, event);
}

void node_replica_skipped(void *arg)
{
    const struct node *node = arg;
    service_skip_events(node->service);
}

/* ---- shutdown ---- */

static void node_close_next(void *arg);

static void replica_closed(void *arg)
{
    struct node *node = arg;
    node->replica = nullptr;
    service_detach(node->service);
    node->answers_until_ms = loop_mono_ms(&node->loop) + STOP_ANSWERS_MS;
    node_close_next(node);
}

static void http_closed(void *arg)
{
    struct node *node = arg;
    node->http = nullptr;
    node_close_next(node);
}

static void storage_closed(void *arg)
{
    struct node *node = arg;
    node->storage = nullptr;
    node_close_next(node);
}

static void disk_closed(void *arg)
{
    struct node *node = arg;
    node->has_disk = false;
    node_close_next(node);
}

static void network_closed(void *arg)
{
    struct node *node = arg;
    node->has_network = false;
    node_close_next(node);
}

static void node_close_last(struct node *node)
{
    if (reload_is_reading(node->reload)) {
        loop_timer_start(&node->loop, node->poll_timer, STOP_POLL_MS);
    } else {
        loop_uv_stop(node->uv);
    }
}

/* Closes the next module that is still open, and is called again when that is done. A module is closed before those
 * that it depends on. */
static void node_close_next(void *arg)
{
    struct node *node = arg;
    if (node->replica != nullptr) {
        replica_close(node->replica, STOP_REPLICA_MS, replica_closed, node);
    } else if (node->http != nullptr && http_is_busy(node->http) &&
               loop_mono_ms(&node->loop) < node->answers_until_ms) {
        loop_timer_start(&node->loop, node->poll_timer, STOP_POLL_MS);
    } else if (node->http != nullptr) {
        http_close(node->http, http_closed, node);
    } else if (node->storage != nullptr) {
        storage_close(node->storage, node->served, storage_closed, node);
    } else if (node->has_disk) {
        disk_uv_close(&node->disk, disk_closed, node);
    } else if (node->has_network) {
        network_uv_close(&node->network, network_closed, node);
    } else {
        node_close_last(node);
    }
}

static void node_begin_close(struct node *node)
{
    if (node->closing) {
        return;
    }
    node->closing = true;
    reload_stop(node->reload);
    loop_timer_start(&node->loop, node->stop_timer, STOP_MS);
    if (node->service != nullptr) {
        service_stop(node->service);
    }
    if (node->http != nullptr) {
        http_quiesce(node->http);
    }
    node_close_next(node);
}

static void stop_took_too_long(void *arg)
{
    struct node *node = arg;
    log_warning(&node->log, "exiting with requests still in flight", LOG_TEXT("node", node->options->node));
    node_leave(node, node->exit_code);
}

static void signal_received(void *arg, int number)
{
    struct node *node = arg;
    if (!node->stopping) {
        node->stopping = true;
        notify_manager("STOPPING=1\nSTATUS=transferring leadership and finishing in-flight requests");
        log_info(&node->log, "stopping", LOG_TEXT("node", node->options->node),
                 LOG_TEXT("signal", number == SIGTERM ? "SIGTERM" : "SIGINT"));
        node_begin_close(node);
    }
}

static void reload_asked(void *arg)
{
    const struct node *node = arg;
    if (!node->closing) {
        reload_now(node->reload);
    }
}

/* Whether the process has a controlling terminal. If it has one and there are no files to reload, SIGHUP ends the
 * process, as it ends any program whose terminal is closed. A service has no terminal and always survives SIGHUP, so an
 * operator can reload it without knowing whether it uses such files. */
static bool has_terminal(void)
{
    int terminal = open("/dev/tty", O_RDONLY | O_NOCTTY | O_CLOEXEC);
    if (terminal >= 0) {
        (void)close(terminal);
    }
    return terminal >= 0;
}

/* ---- process setup and node_run ---- */

/* Raises the soft limit of open files, which could otherwise stop clients long before LIMIT_CONNECTIONS, and returns
 * how many clients may be connected at once. Under a low hard limit, descriptors for the disk and the other nodes are
 * set aside first, so that a flood of clients can't keep the log from opening a segment, or cut this node off from its
 * cluster. */
static size_t raise_open_files(const struct log *log)
{
    struct rlimit limit;
    if (getrlimit(RLIMIT_NOFILE, &limit) != 0 || limit.rlim_cur >= OPEN_FILES) {
        return LIMIT_CONNECTIONS;
    }
    rlim_t before = limit.rlim_cur;
    limit.rlim_cur = limit.rlim_max < OPEN_FILES ? limit.rlim_max : OPEN_FILES;
    rlim_t now = setrlimit(RLIMIT_NOFILE, &limit) == 0 ? limit.rlim_cur : before;
    if (now >= OPEN_FILES) {
        return LIMIT_CONNECTIONS;
    }
    size_t connections = now > 2 * OTHER_FILES ? now - OTHER_FILES : now / 2 + 1;
    log_warning(log, "low open file limit restricts concurrent clients: raise the limit (ulimit -n)",
                LOG_U64("limit", now), LOG_U64("wanted", OPEN_FILES), LOG_U64("connections", connections));
    return connections;
}

/* Grows the kernel's descriptor table to hold `n` files, before the first thread starts. The kernel doubles the table
 * as it fills. In a process with threads, each doubling waits until all processors have stopped using the old table,
 * which takes 10 to 20 ms inside an accept. */
static void reserve_open_files(size_t n)
{
    int high = fcntl(STDERR_FILENO, F_DUPFD_CLOEXEC, (int)n);
    if (high >= 0) {
        (void)close(high);
    }
}

static void signals_block(void)
{
    sigset_t ours;
    CHECK(sigemptyset(&ours) == 0 && sigaddset(&ours, SIGTERM) == 0 && sigaddset(&ours, SIGINT) == 0);
    CHECK(sigaddset(&ours, SIGHUP) == 0);
    CHECK(pthread_sigmask(SIG_BLOCK, &ours, nullptr) == 0);
}

/* Unblocks SIGHUP, which main() has blocked until node_run has decided whether to handle it. */
static void signal_unblock_reload(void)
{
    sigset_t reload;
    CHECK(sigemptyset(&reload) == 0 && sigaddset(&reload, SIGHUP) == 0);
    CHECK(pthread_sigmask(SIG_UNBLOCK, &reload, nullptr) == 0);
}

int node_run(struct options *options)
{
    struct node *node = calloc(1, sizeof *node);
    CHECK(node != nullptr);
    node->options = options;
    node->tokens = options->tokens;
    options->tokens = nullptr;
    log_writer_open(&node->log_writer, STDERR_FILENO, options->log_format, options->log_level, &node->log);
    node->connections = raise_open_files(&node->log);
    reserve_open_files(node->connections);
    node->uv = loop_uv_open(&node->loop);
    node->look = (struct post){.run = node_look, .data = node};
    node->stop_timer = loop_timer_open(&node->loop, stop_took_too_long, node);
    node->poll_timer = loop_timer_open(&node->loop, node_close_next, node);
    node->log_writer_timer = loop_timer_open(&node->loop, log_writer_timer_fired, node);
    log_writer_watch(&node->log_writer, log_writer_waits, node);
    loop_uv_watch_turns(node->uv, turn_ended, node);
    node->reload = reload_open(node);
    node->exit_code = node_start(node);
    if (node->exit_code != EXIT_ASKED) {
        node_begin_close(node);
    } else {
        reload_start(node->reload);
        notify_manager("READY=1"); /* the HTTP port is open, even if it can only report what the node waits for */
    }
    loop_uv_watch_signals(node->uv, signal_received, node);
    if (node->tokens != nullptr || options->tls_cert != nullptr || !has_terminal()) {
        loop_uv_watch_reload(node->uv, reload_asked, node);
    }
    signal_unblock_reload();
    loop_uv_run(node->uv);
    signals_block(); /* closing the loop restores the signals' default action, which would kill the process */
    log_writer_watch(&node->log_writer, nullptr, nullptr);
    if (node->exit_code == EXIT_ASKED) {
        log_info(&node->log, "stopped", LOG_TEXT("node", options->node));
    }
    loop_post_cancel(&node->loop, &node->look);
    if (node->service != nullptr) {
        service_close(node->service);
        node->service = nullptr;
    }
    reload_close(node->reload);
    loop_timer_close(&node->loop, node->stop_timer);
    loop_timer_close(&node->loop, node->poll_timer);
    loop_timer_close(&node->loop, node->log_writer_timer);
    loop_uv_close(node->uv);
    log_writer_close(&node->log_writer, LOG_WRITER_LEAVE_MS);
    int exit_code = node->exit_code;
    spec_close(&node->spec);
    network_tls_close(node->network_tls);
    tokens_close(node->tokens);
    free(node);
    return exit_code;
}
