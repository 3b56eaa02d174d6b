/* The caller's side of a job, which is a command and its descendants. Two guards run between the caller and the command
 * (see job.h). A guard is *frozen* if it is suspended, as by SIGSTOP.
 *
 * The caller forks the outer guard, and passes stop requests, signals and new deadlines to both guards. As a last
 * resort, it kills the job itself if neither guard has done so by the deadline. */
#include "run/job/job.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/mman.h>
#include <sys/param.h>
#include <sys/socket.h>
#include <sys/timerfd.h>
#include <sys/wait.h>
#include <unistd.h>

#include "run/job/guard.h"

enum { CGROUP_PATIENCE_MS = 1000, CGROUP_DELAY_MS = 5, STATUS_PATIENCE_MS = 1000 };

struct job {
    struct guard_shared *shared;
    struct tree tree;
    struct cgroup cgroup;
    pid_t outer;
    int outer_socket;
    int inner_socket;
    int timer;
    int events; /* an epoll set of the two sockets and the timer */
    struct guard_ending ending;
    uint64_t reap_ms;
    bool waits_after[JOB_EXIT_CODES];
    uint64_t status_until_ns; /* when `job_awaits_status` stops waiting; 0: it has not begun to wait */
};

static void note_file(void *context, int file)
{
    struct job_heritage *heritage = context;
    if (file < JOB_FILES) {
        heritage->files[file / 64] |= (uint64_t)1 << (file % 64);
    }
}

void job_heritage_get(struct job_heritage *heritage)
{
    *heritage = (struct job_heritage){0};
    (void)sigemptyset(&heritage->ignored);
    (void)pthread_sigmask(SIG_SETMASK, nullptr, &heritage->blocked);
    for (int number = 1; number < NSIG; number++) {
        struct sigaction action;
        if (sigaction(number, nullptr, &action) == 0 && action.sa_handler == SIG_IGN) {
            (void)sigaddset(&heritage->ignored, number);
        }
    }
    if (!tree_each_descriptor(note_file, heritage)) {
        /* Without the list, treat every descriptor as inherited. That is safer than closing one that is needed. */
        memset(heritage->files, 0xff, sizeof heritage->files);
    }
}

static void job_close_file(int *file)
{
    if (*file >= 0) {
        (void)close(*file);
    }
    *file = -1;
}

static void job_free(struct job *job)
{
    job_close_file(&job->outer_socket);
    job_close_file(&job->inner_socket);
    job_close_file(&job->timer);
    job_close_file(&job->events);
    cgroup_close(&job->cgroup);
    tree_close(&job->tree);
    if (job->shared != nullptr) {
        (void)munmap(job->shared, sizeof *job->shared);
    }
    free(job);
}

/* ---- starting the job ---- */

/* Returns the time at which the caller kills the job itself, which is after both guards should have done so. */
static uint64_t job_last_ns(const struct job *job)
{
    return guard_earlier(atomic_load(&job->shared->deadline_ns), job->reap_ms * 3 / 5);
}

static bool job_watch(const struct job *job, int file)
{
    struct epoll_event event = {.events = EPOLLIN, .data = {.fd = file}};
    return file >= 0 && epoll_ctl(job->events, EPOLL_CTL_ADD, file, &event) == 0;
}

/* Creates the shared memory, sockets, timer and epoll set, and stores the guards' ends of the sockets in `setup`. On
 * failure, returns false with errno set. */
static bool job_open(struct job *job, struct guard_setup *setup)
{
    int outer[2] = {-1, -1};
    int inner[2] = {-1, -1};
    void *memory = mmap(nullptr, sizeof *job->shared, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
    job->shared = memory == MAP_FAILED ? nullptr : memory;
    if (job->shared == nullptr || !tree_open(&job->tree) ||
        socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, outer) != 0) {
        return false;
    }
    job->outer_socket = outer[0];
    setup->outer_socket = outer[1];
    if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, inner) != 0) {
        return false;
    }
    job->inner_socket = inner[0];
    setup->inner_socket = inner[1];
    job->timer = timerfd_create(CLOCK_BOOTTIME, TFD_CLOEXEC | TFD_NONBLOCK);
    job->events = epoll_create1(EPOLL_CLOEXEC);
    return job->events >= 0 && job_watch(job, job->timer) && job_watch(job, job->outer_socket) &&
           job_watch(job, job->inner_socket);
}

static bool job_fork(struct job *job, struct guard_setup *setup)
{
    sigset_t all;
    sigset_t before;
    setup->shared = job->shared;
    setup->tree = job->tree;
    setup->cgroup = job->cgroup;
    setup->caller_ends[0] = job->outer_socket;
    setup->caller_ends[1] = job->inner_socket;
    (void)sigfillset(&all);
    (void)pthread_sigmask(SIG_SETMASK, &all, &before);
    job->outer = fork();
    if (job->outer == 0) {
        guard_run(setup);
    }
    int error = errno;
    (void)pthread_sigmask(SIG_SETMASK, &before, nullptr);
    errno = error;
    return job->outer > 0;
}

struct job *job_start(const struct job_options *options, struct job_result *result)
{
    struct guard_setup setup = {.options = *options, .outer_socket = -1, .inner_socket = -1};
    *result = (struct job_result){.end = JOB_NO_PROCESS, .error = ENOMEM};
    struct job *job = calloc(1, sizeof *job);
    if (job == nullptr) {
        return nullptr;
    }
    job->outer_socket = job->inner_socket = job->timer = job->events = -1;
    cgroup_open(&job->cgroup);
    memcpy(job->waits_after, options->waits_after, sizeof job->waits_after);
    setup.options.reap_ms = job->reap_ms = options->reap_ms > 0 ? options->reap_ms : JOB_REAP_MS;
    setup.options.stop_signal = options->stop_signal > 0 ? options->stop_signal : SIGTERM;
    bool started = job_open(job, &setup);
    if (started) {
        atomic_store(&job->shared->deadline_ns, options->deadline_ns);
        atomic_store(&job->shared->wait_until_ns, UINT64_MAX);
        atomic_store(&job->shared->reason, GUARD_NO_REASON);
        started = job_fork(job, &setup);
    }
    result->error = errno;
    job_close_file(&setup.outer_socket);
    job_close_file(&setup.inner_socket);
    if (!started) {
        job_free(job);
        return nullptr;
    }
    guard_set_timer(job->timer, job_last_ns(job));
    return job;
}

/* ---- the running job ---- */

int job_fd(const struct job *job)
{
    return job->events;
}

/* Wakes both guards, so that they read the shared memory again. A full socket is no error, since a wake-up is then
 * already pending. */
static void job_wake(const struct job *job)
{
    int error = errno;
    (void)send(job->inner_socket, "", 1, MSG_DONTWAIT | MSG_NOSIGNAL);
    (void)send(job->outer_socket, "", 1, MSG_DONTWAIT | MSG_NOSIGNAL);
    errno = error;
}

void job_extend(struct job *job, uint64_t deadline_ns)
{
    if (atomic_exchange(&job->shared->deadline_ns, deadline_ns) > deadline_ns) {
        job_wake(job); /* only for an earlier deadline: the guards notice a later one when their timers fire */
        guard_set_timer(job->timer, job_last_ns(job));
    }
}

void job_limit_wait(struct job *job, uint64_t until_ns)
{
    atomic_store(&job->shared->wait_until_ns, until_ns);
    job_wake(job);
}

void job_stop(struct job *job)
{
    (void)atomic_fetch_add(&job->shared->stops, 1);
    job_wake(job);
}

void job_keep_nothing(struct job *job)
{
    atomic_store(&job->shared->keeps_nothing, true);
}

void job_signal(struct job *job, int number)
{
    if (number >= 1 && number <= 64) {
        (void)atomic_fetch_or(&job->shared->signals, (uint64_t)1 << (number - 1));
        job_wake(job);
    }
}

/* ---- the end of the job ---- */

/* Drains a guard's socket, and returns true if that guard is dead. The socket is then removed from the epoll set,
 * because it would always be readable. */
static bool job_hear(const struct job *job, int socket)
{
    char bytes[64];
    ssize_t got;
    while ((got = recv(socket, bytes, sizeof bytes, MSG_DONTWAIT)) > 0) {
    }
    bool died = got == 0 || (errno != EAGAIN && errno != EINTR);
    if (died) {
        (void)epoll_ctl(job->events, EPOLL_CTL_DEL, socket, nullptr);
    }
    return died;
}

static void job_judge(const struct job *job, struct job_result *result)
{
    const struct guard_shared *shared = job->shared;
    uint64_t ended_ns = atomic_load(&shared->ended_ns);
    int status = atomic_load(&shared->status);
    int reason = atomic_load(&shared->reason);
    bool has_waited = guard_has_exited_with(shared, job->waits_after);
    uint64_t until_ns = ended_ns != 0 ? MAX(ended_ns, atomic_load(&shared->worked_ns)) : guard_now_ns();
    *result = (struct job_result){
        .is_unfinished = has_waited && atomic_load(&shared->has_work),
        .left_behind = atomic_load(&shared->left_behind),
        .kept = atomic_load(&shared->kept),
        .survivors = atomic_load(&shared->survivors),
        .duration_ms = (until_ns - atomic_load(&shared->started_ns)) / NS_PER_MS,
        .exit_code = ended_ns != 0 && WIFEXITED(status) ? WEXITSTATUS(status) : -1,
        .signal = ended_ns != 0 && WIFSIGNALED(status) ? WTERMSIG(status) : 0,
    };
    if (has_waited) {
        memcpy(result->work, shared->work, sizeof result->work - 1);
    }
    if (atomic_load(&shared->fork_error) != 0) {
        result->end = JOB_NO_PROCESS;
        result->error = atomic_load(&shared->fork_error);
    } else if (atomic_load(&shared->directory_error) != 0) {
        result->end = JOB_NO_DIRECTORY;
        result->error = atomic_load(&shared->directory_error);
    } else if (atomic_load(&shared->exec_error) != 0) {
        result->error = atomic_load(&shared->exec_error);
        result->end = result->error == ENOENT ? JOB_NOT_FOUND : JOB_NOT_EXECUTABLE;
    } else if (reason != GUARD_NO_REASON && !(ended_ns != 0 && atomic_load(&shared->had_exited))) {
        result->end = (enum job_end)reason;
    } else if (!atomic_load(&shared->over)) {
        result->end = JOB_UNGUARDED;
    } else if (result->is_unfinished) { /* without a reason, the inner guard was killed */
        result->end = reason != GUARD_NO_REASON ? (enum job_end)reason : JOB_STOPPED;
    } else if (ended_ns == 0) { /* the inner guard was killed before the command's pid was stored */
        result->end = JOB_SIGNALLED;
        result->signal = SIGKILL;
    } else {
        result->end = WIFSIGNALED(status) ? JOB_SIGNALLED : JOB_EXITED;
    }
}

/* Returns true while the caller should wait for the command's exit status. It is called when all other processes of the
 * job are dead, and only the frozen `guard` is left. Only a guard can reap the command. So if the command had exited by
 * itself, `guard` is resumed, and gets STATUS_PATIENCE_MS to store the status. */
static bool job_awaits_status(struct job *job, pid_t guard)
{
    if (!atomic_load(&job->shared->had_exited) || atomic_load(&job->shared->ended_ns) != 0) {
        return false;
    }
    if (job->status_until_ns == 0) {
        job->status_until_ns = guard_now_ns() + (uint64_t)STATUS_PATIENCE_MS * NS_PER_MS;
        (void)kill(guard, SIGCONT);
    }
    guard_set_timer(job->timer, job->status_until_ns);
    return guard_now_ns() < job->status_until_ns;
}

/* Does one round of killing from the caller, when the deadline is near and neither guard has ended the job: both guards
 * are frozen, or the outer one is dead and the inner one frozen. The topmost remaining guard is killed last, so that
 * the job's processes stay its descendants until all of them are dead. */
static void job_end_it(struct job *job, bool outer_died)
{
    pid_t root = outer_died ? atomic_load(&job->shared->inner) : job->outer;
    guard_give_reason(job->shared, JOB_DEADLINE);
    if (root == 0) { /* the inner guard has not run yet; when it does, it will be too late to start the command */
        atomic_store(&job->shared->over, true);
        return;
    }
    uint64_t next = guard_kill_below(&job->ending, job->shared, &job->tree, &job->cgroup, root);
    if (next != 0) {
        guard_set_timer(job->timer, next);
        return;
    }
    if (job_awaits_status(job, root)) {
        return;
    }
    (void)kill(root, SIGKILL);
    atomic_store(&job->shared->over, true);
}

/* Handles the death of both guards, and returns true once there is nothing more to wait for. Without a guard as their
 * ancestor, the remaining processes can only be killed through the cgroup, which also shows when they are gone. Returns
 * true at once if there is no cgroup, and gives up after CGROUP_PATIENCE_MS. */
static bool job_is_abandoned(struct job *job)
{
    uint64_t now = guard_now_ns();
    if (job->ending.give_up_ns == 0) {
        job->ending.give_up_ns = now + (uint64_t)CGROUP_PATIENCE_MS * NS_PER_MS;
    }
    cgroup_kill(&job->cgroup);
    if (cgroup_remove(&job->cgroup)) {
        atomic_store(&job->shared->over, true);
        return true;
    }
    guard_set_timer(job->timer, now + (uint64_t)CGROUP_DELAY_MS * NS_PER_MS);
    return job->cgroup.kill < 0 || now >= job->ending.give_up_ns;
}

bool job_poll(struct job *job, struct job_result *result)
{
    bool outer_died = job_hear(job, job->outer_socket);
    bool inner_died = job_hear(job, job->inner_socket);
    bool over = atomic_load(&job->shared->over);
    if (over) {
        /* the job is already over, so there is nothing to kill */
    } else if (outer_died && inner_died) {
        over = job_is_abandoned(job);
    } else if (guard_now_ns() >= job_last_ns(job)) {
        job_end_it(job, outer_died);
        over = atomic_load(&job->shared->over);
    } else {
        guard_set_timer(job->timer, job_last_ns(job));
    }
    if (!over) {
        if (atomic_load(&job->shared->is_announced)) {
            memcpy(result->work, job->shared->first_work, sizeof result->work);
        }
        return false;
    }
    /* The guards have nothing left to do. Kill them rather than wait, because either may be suspended: by a signal from
     * outside, or by the other guard, which suspends its descendants before it kills them. */
    if (!inner_died && atomic_load(&job->shared->inner) > 0) {
        /* The inner guard's pid cannot be reused until the outer guard has reaped it. */
        (void)kill(atomic_load(&job->shared->inner), SIGKILL);
    }
    /* waitpid fails if the outer guard was already reaped, which the agent does for all of its children. */
    if (waitpid(job->outer, nullptr, WNOHANG) == 0) {
        (void)kill(job->outer, SIGKILL);
        (void)waitpid(job->outer, nullptr, 0);
    }
    job_judge(job, result);
    job_free(job);
    return true;
}
