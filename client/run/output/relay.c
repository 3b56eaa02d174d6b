/* The caller's side of a relay (see relay.h). */
#include "run/output/relay.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/mman.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "lib/deadline.h"
#include "run/output/relay_private.h"

enum {
    FINISH_PATIENCE_MS = 2000, /* how long `relay_finish` waits for a relay that is frozen or stuck in file I/O */
    SIGNAL_DELAY_MS = 20,
};

static void close_file(int *fd)
{
    if (*fd >= 0) {
        (void)close(*fd);
    }
    *fd = -1;
}

static void close_command_ends(struct relay *relay)
{
    relay->fds[1] = relay->fds[1] == relay->fds[0] ? -1 : relay->fds[1];
    close_file(&relay->fds[0]);
    close_file(&relay->fds[1]);
}

/* ---- opening a relay ---- */

static void *map(size_t size, int flags)
{
    void *memory = mmap(nullptr, size, PROT_READ | PROT_WRITE, flags | MAP_ANONYMOUS, -1, 0);
    return memory == MAP_FAILED ? nullptr : memory;
}

/* Returns whether stdout and stderr are the same file, as after 2>&1. One pipe can then serve both streams, which keeps
 * their exact order. */
static bool has_one_destination(void)
{
    struct stat out;
    struct stat err;
    return fstat(STDOUT_FILENO, &out) == 0 && fstat(STDERR_FILENO, &err) == 0 && out.st_dev == err.st_dev &&
           out.st_ino == err.st_ino;
}

static bool open_pipe(struct relay *relay, struct relay_setup *setup, unsigned index)
{
    int ends[2];
    if (pipe2(ends, O_CLOEXEC) != 0) {
        return false;
    }
    setup->pipes[index] = ends[0];
    relay->fds[index] = ends[1];
    const struct user *user = setup->options.user;
    if (user != nullptr && !user->is_caller) {
        (void)!fchown(ends[1], user->uid, user->gid);
    }
    struct epoll_event event = {.events = EPOLLIN | EPOLLET, .data.u32 = index};
    return fcntl(ends[0], F_SETFL, O_NONBLOCK) == 0 && epoll_ctl(setup->events, EPOLL_CTL_ADD, ends[0], &event) == 0;
}

/* Creates the buffers, the socket and the pipes. This happens before the fork, so that the relay process has no setup
 * that could fail. */
static bool prepare(struct relay *relay, struct relay_setup *setup)
{
    int ends[2];
    if ((setup->buffers = map(2 * (size_t)RELAY_BUFFER_BYTES, MAP_PRIVATE)) == nullptr ||
        (setup->events = epoll_create1(EPOLL_CLOEXEC)) < 0 ||
        socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends) != 0) {
        return false;
    }
    relay->channel = ends[0];
    setup->channel = ends[1];
    if (!open_pipe(relay, setup, 0)) {
        return false;
    }
    relay->fds[1] = relay->fds[0];
    return setup->options.is_silent || (!setup->options.is_labelled && has_one_destination()) ||
           open_pipe(relay, setup, 1);
}

static pid_t start(const struct relay_setup *setup)
{
    sigset_t all;
    sigset_t before;
    (void)sigfillset(&all);
    (void)pthread_sigmask(SIG_SETMASK, &all, &before);
    pid_t pid = fork();
    if (pid == 0) {
        relay_process_run(setup);
    }
    (void)pthread_sigmask(SIG_SETMASK, &before, nullptr);
    return pid;
}

bool relay_open(struct relay *relay, const struct relay_options *options)
{
    *relay = (struct relay){.shared = map(sizeof *relay->shared, MAP_SHARED), .fds = {-1, -1}, .channel = -1};
    struct relay_setup setup = {*options, relay->shared, getpid(), .pipes = {-1, -1}, .channel = -1, .events = -1};
    bool is_open = relay->shared != nullptr && prepare(relay, &setup) && (relay->pid = start(&setup)) > 0;
    int error = errno;
    close_file(&setup.pipes[0]);
    close_file(&setup.pipes[1]);
    close_file(&setup.channel);
    close_file(&setup.events);
    if (setup.buffers != nullptr) {
        (void)munmap(setup.buffers, 2 * (size_t)RELAY_BUFFER_BYTES);
    }
    if (!is_open) {
        relay_close(relay);
    }
    errno = error;
    return is_open;
}

/* ---- finishing and closing a relay ---- */

/* Waits up to `timeout_ms` for the relay process to send a byte or to exit, and returns whether it did. Reaps the
 * process if it has exited. */
static bool await_answer(struct relay *relay, int timeout_ms)
{
    char answer = 0;
    if (poll(&(struct pollfd){.fd = relay->channel, .events = POLLIN}, 1, timeout_ms) != 1) {
        return false;
    }
    if (recv(relay->channel, &answer, 1, 0) != 1) {
        (void)waitpid(relay->pid, nullptr, 0);
    }
    relay->is_flushed = answer != RELAY_HAS_TAIL;
    return true;
}

void relay_note_success(struct relay *relay)
{
    if (relay->shared != nullptr) {
        atomic_store(&relay->shared->has_succeeded, true);
    }
}

void relay_finish(struct relay *relay)
{
    if (relay->shared == nullptr) {
        return;
    }
    close_command_ends(relay);
    atomic_store(&relay->shared->is_finishing, true);
    uint64_t until_ns = deadline_now_ns() + (uint64_t)FINISH_PATIENCE_MS * NS_PER_MS;
    for (int delay_ms = 0; !await_answer(relay, delay_ms) && deadline_now_ns() < until_ns; delay_ms = SIGNAL_DELAY_MS) {
        (void)kill(relay->pid, RELAY_SIGNAL);
    }
}

void relay_flush(struct relay *relay, int patience_ms)
{
    while (relay->shared != nullptr && !relay->is_flushed && await_answer(relay, patience_ms)) {
    }
}

struct relay_output *relay_copy_output(const struct relay *relay)
{
    if (relay->shared == nullptr) {
        return nullptr;
    }
    size_t end = atomic_load(&relay->shared->tail_end);
    size_t older = atomic_load(&relay->shared->is_tail_full) ? RELAY_TAIL_BYTES - end : 0;
    struct relay_output *output = older + end > 0 ? malloc(sizeof *output) : nullptr;
    if (output != nullptr) {
        output->len = older + end;
        memcpy(output->tail, relay->shared->tail + end, older);
        memcpy(output->tail + older, relay->shared->tail, end);
        output->screen = relay->shared->screen;
    }
    return output;
}

void relay_close(struct relay *relay)
{
    if (relay->shared != nullptr) {
        atomic_store(&relay->shared->is_finishing, true);
        close_command_ends(relay);
        close_file(&relay->channel);
        (void)munmap(relay->shared, sizeof *relay->shared);
    }
    *relay = (struct relay){0};
}
