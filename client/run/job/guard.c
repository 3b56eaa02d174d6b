/* The two guards, which end a command and its descendants (the *job*) by a deadline (see job.h). "The caller" is the
 * process that called `job_start`. A *round* of killing finds the job's processes and sends them SIGKILL.
 *
 * The caller forks the outer guard. That forks the inner guard, which forks the command. After forking its child, each
 * guard detaches from the caller: it starts a new session, changes to /, redirects its standard streams to /dev/null,
 * and closes the descriptors that it doesn't need. It then loops: it sleeps until a child exits, the caller wakes it or
 * dies, or its timer fires, and checks the job's whole state again. */
#include "run/job/guard.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <string.h>
#include <sys/param.h>
#include <sys/prctl.h>
#include <sys/signalfd.h>
#include <sys/socket.h>
#include <sys/timerfd.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#include "run/job/process.h"

enum {
    KILL_DELAY_MS = 2,    /* the first delay between rounds of killing; it doubles with each round */
    KILL_DELAY_STEPS = 6, /* how many times that delay doubles */
    FOREIGN_ROUNDS = 3,   /* give up after this many rounds if only processes that the guard may not kill are left */
    GIVE_UP_MS = 5000,    /* give up killing this long after the deadline, or after the first round if that is later */
    WORK_POLL_MS = 500,   /* how often to look for background work; no signal tells that a process has called setsid */
};

struct guard {
    struct guard_setup *setup;
    struct guard_shared *shared;
    int socket;
    int signals;
    int timer;
    pid_t outer;
    bool caller_died;
    bool inner_died;
    uint64_t alarmed_ns; /* outer guard: when it noticed a stop request or the caller's death; 0: not yet */
    uint64_t stopped_ns; /* inner guard: when it sent the stop signal; 0: not yet */
    struct guard_ending ending;
};

uint64_t guard_now_ns(void)
{
    struct timespec now;
    (void)clock_gettime(CLOCK_BOOTTIME, &now);
    return (uint64_t)now.tv_sec * 1000000000u + (uint64_t)now.tv_nsec;
}

uint64_t guard_earlier(uint64_t ns, uint64_t ms)
{
    return ms < ns / NS_PER_MS ? ns - ms * NS_PER_MS : 0;
}

static uint64_t later(uint64_t ns, uint64_t ms)
{
    return ms < (UINT64_MAX - ns) / NS_PER_MS ? ns + ms * NS_PER_MS : UINT64_MAX;
}

bool guard_has_exited_with(const struct guard_shared *shared, const bool codes[JOB_EXIT_CODES])
{
    bool has_ended = atomic_load(&shared->ended_ns) != 0;
    int status = atomic_load(&shared->status);
    return has_ended && WIFEXITED(status) && codes[WEXITSTATUS(status)];
}

void guard_give_reason(struct guard_shared *shared, enum job_end reason)
{
    int none = GUARD_NO_REASON;
    pid_t command = atomic_load(&shared->command);
    bool is_exiting = command > 0 && tree_is_exiting(command);
    bool has_ended = atomic_load(&shared->ended_ns) != 0;
    if ((has_ended && !atomic_load(&shared->has_work)) || atomic_load(&shared->reason) != GUARD_NO_REASON) {
        return;
    }
    if (is_exiting || has_ended) {
        /* Store this before `reason`, because another process may act on `reason` at once. */
        atomic_store(&shared->had_exited, true);
    }
    (void)atomic_compare_exchange_strong(&shared->reason, &none, (int)reason);
}

uint64_t guard_kill_below(struct guard_ending *ending, struct guard_shared *shared, struct tree *tree,
                          const struct cgroup *cgroup, pid_t root)
{
    uint64_t now = guard_now_ns();
    if (ending->give_up_ns == 0) {
        uint64_t deadline = atomic_load(&shared->deadline_ns);
        ending->give_up_ns = later(deadline > now ? deadline : now, GIVE_UP_MS);
    }
    if (!tree->spares_daemons) { /* the cgroup also contains the daemons */
        cgroup_kill(cgroup);
    }
    unsigned lived = tree_kill(tree, root);
    unsigned round = ending->rounds++;
    if (lived == 0) {
        return 0;
    }
    if (now >= ending->give_up_ns || (lived == tree->foreign && round >= FOREIGN_ROUNDS)) {
        atomic_store(&shared->survivors, lived);
        return 0;
    }
    return later(guard_now_ns(), (uint64_t)KILL_DELAY_MS << (round < KILL_DELAY_STEPS ? round : KILL_DELAY_STEPS));
}

/* ---- code for both guards ---- */

/* Creates the guard's signalfd and timer. Call it before forking the child: a guard that lacks them could not supervise
 * the command, and must not let it start. */
static bool guard_open(struct guard *guard)
{
    sigset_t cues;
    (void)sigemptyset(&cues);
    (void)sigaddset(&cues, SIGCHLD);
    (void)sigaddset(&cues, SIGHUP); /* the inner guard gets this signal when the outer guard dies */
    guard->signals = signalfd(-1, &cues, SFD_CLOEXEC | SFD_NONBLOCK);
    guard->timer = timerfd_create(CLOCK_BOOTTIME, TFD_CLOEXEC | TFD_NONBLOCK);
    return guard->signals >= 0 && guard->timer >= 0;
}

static void guard_settle(const struct guard *guard)
{
    (void)setsid();
    (void)!chdir("/");
    process_hurry(0);
    int nowhere = open("/dev/null", O_RDWR | O_CLOEXEC);
    for (int file = 0; file <= STDERR_FILENO && nowhere >= 0; file++) {
        (void)dup2(nowhere, file);
    }
    const struct guard_setup *setup = guard->setup;
    const int kept[] = {guard->socket, guard->signals, guard->timer, setup->cgroup.kill, setup->options.held_fd};
    process_close_but(kept, _Countof(kept));
    process_rename("baton-guard");
}

/* The timer is set to a relative time, because libfaketime shifts absolute timers on every clock. If over 1 ms passes
 * between reading the clock and setting the timer, the timer would be late, so it is set again. */
void guard_set_timer(int timer, uint64_t at_ns)
{
    uint64_t now_ns;
    do {
        now_ns = guard_now_ns();
        uint64_t left_ns = at_ns > now_ns ? at_ns - now_ns : 1; /* 0 would disarm the timer */
        struct itimerspec next = {.it_value = {(time_t)(left_ns / 1000000000u), (long)(left_ns % 1000000000u)}};
        (void)timerfd_settime(timer, 0, &next, nullptr);
    } while (guard_now_ns() - now_ns > 1000000);
}

/* Sleeps until a signal arrives, the caller wakes this guard or dies, or the time `until_ns` is reached. */
static void guard_wait(struct guard *guard, uint64_t until_ns)
{
    guard_set_timer(guard->timer, MIN(until_ns, (uint64_t)INT64_MAX));
    struct pollfd watched[] = {
        {.fd = guard->signals, .events = POLLIN},
        {.fd = guard->timer, .events = POLLIN},
        {.fd = guard->caller_died ? -1 : guard->socket, .events = POLLIN},
    };
    (void)poll(watched, 3, -1);
    char bytes[sizeof(struct signalfd_siginfo) * 4];
    while (read(guard->signals, bytes, sizeof bytes) > 0) {
    }
    if (watched[2].revents != 0) {
        ssize_t got;
        while ((got = recv(guard->socket, bytes, sizeof bytes, MSG_DONTWAIT)) > 0) {
        }
        guard->caller_died = got == 0 || (errno != EAGAIN && errno != EINTR);
    }
}

/* Forks, and stores the child's pid in `*child`. Both processes store it, since either may be frozen or killed before
 * it runs again. */
static pid_t guard_fork(_Atomic int *child)
{
    pid_t pid = fork();
    if (pid >= 0) {
        atomic_store(child, pid == 0 ? getpid() : pid);
    }
    return pid;
}

/* Reaps all children that have exited, and returns whether any child is left. If none is, the job has no process left,
 * because the guard is a subreaper and adopts every orphan. The command's status is stored before the command is
 * reaped, so that the status is not lost if this guard is killed in between. */
static bool guard_reap(struct guard *guard)
{
    struct guard_shared *shared = guard->shared;
    siginfo_t child = {0};
    while (waitid(P_ALL, 0, &child, WEXITED | WNOHANG | WNOWAIT | __WALL) == 0) {
        pid_t pid = child.si_pid;
        if (pid == 0) {
            return true;
        }
        if (pid == atomic_load(&shared->command) && atomic_load(&shared->ended_ns) == 0) {
            int status = child.si_code == CLD_EXITED ? child.si_status << 8 : child.si_status;
            atomic_store(&shared->status, status);
            atomic_store(&shared->ended_ns, guard_now_ns());
        }
        guard->inner_died = guard->inner_died || pid == atomic_load(&shared->inner);
        (void)waitpid(pid, nullptr, WNOHANG | __WALL);
    }
    return false;
}

[[noreturn]] static void guard_end(struct guard *guard)
{
    atomic_store(&guard->shared->over, true);
    (void)cgroup_remove(&guard->setup->cgroup);
    (void)send(guard->socket, "", 1, MSG_DONTWAIT | MSG_NOSIGNAL);
    _exit(0);
}

/* Does one round of killing this guard's descendants, and returns when to wake up next. Exits the guard if it has given
 * up on some of them. */
static uint64_t guard_kill(struct guard *guard)
{
    uint64_t next =
        guard_kill_below(&guard->ending, guard->shared, &guard->setup->tree, &guard->setup->cgroup, getpid());
    if (atomic_load(&guard->shared->survivors) > 0) {
        guard_end(guard);
    }
    return next != 0 ? next : later(guard_now_ns(), KILL_DELAY_MS); /* all are dead: wake up soon to reap them */
}

/* ---- the inner guard ---- */

static bool inner_has_exited_by_itself(const struct guard *guard)
{
    const struct guard_shared *shared = guard->shared;
    return !atomic_load(&shared->keeps_nothing) && atomic_load(&shared->reason) == GUARD_NO_REASON &&
           WIFEXITED(atomic_load(&shared->status));
}

static bool inner_may_keep(const struct guard *guard)
{
    return guard->setup->options.keeps_children && inner_has_exited_by_itself(guard);
}

static bool inner_may_spare(const struct guard *guard)
{
    return guard_has_exited_with(guard->shared, guard->setup->options.spares_after) &&
           inner_has_exited_by_itself(guard);
}

static bool inner_awaits_work(const struct guard *guard)
{
    return guard_has_exited_with(guard->shared, guard->setup->options.waits_after);
}

/* Ends the job, and leaves its remaining processes running. */
[[noreturn]] static void inner_keep(struct guard *guard)
{
    guard->setup->tree.spares_daemons = false;
    atomic_store(&guard->shared->kept, tree_count(&guard->setup->tree, getpid()));
    cgroup_dissolve(&guard->setup->cgroup);
    guard_end(guard);
}

/* Records the background work that the last scan of /proc found. */
static void inner_note_work(struct guard *guard, uint64_t now)
{
    struct guard_shared *shared = guard->shared;
    bool has_work = tree_name_work(&guard->setup->tree, shared->work, sizeof shared->work);
    if (has_work || atomic_load(&shared->has_work)) {
        atomic_store(&shared->worked_ns, now);
    }
    if (has_work || atomic_load(&shared->reason) == GUARD_NO_REASON) { /* work that was killed has not finished */
        atomic_store(&shared->has_work, has_work);
    }
}

/* Looks for background work. Tells the caller once if it outlasts JOB_LINGER_MS. */
static void inner_watch_work(struct guard *guard, uint64_t now)
{
    struct guard_shared *shared = guard->shared;
    (void)tree_count(&guard->setup->tree, getpid());
    inner_note_work(guard, now);
    if (atomic_load(&shared->has_work) && !atomic_load(&shared->is_announced) &&
        now >= later(atomic_load(&shared->ended_ns), JOB_LINGER_MS)) {
        memcpy(shared->first_work, shared->work, sizeof shared->work);
        atomic_store(&shared->is_announced, true);
        (void)send(guard->socket, "", 1, MSG_DONTWAIT | MSG_NOSIGNAL);
    }
}

/* Returns when the wait of `failure_wait_ms` ends at the latest, or 0 if there is no such wait. */
static uint64_t inner_failure_limit(const struct guard *guard)
{
    const struct job_options *options = &guard->setup->options;
    const struct guard_shared *shared = guard->shared;
    uint64_t ended_ns = atomic_load(&shared->ended_ns);
    if (ended_ns == 0 || options->failure_wait_ms == 0 || inner_may_keep(guard) ||
        atomic_load(&shared->keeps_nothing)) {
        return 0;
    }
    uint64_t limit = later(ended_ns, options->failure_wait_ms);
    if (options->max_runtime_ms > 0) {
        limit = MIN(limit, later(atomic_load(&shared->started_ns), options->max_runtime_ms));
    }
    return limit;
}

/* Looks for a failed command's background work. Returns whether to look again. */
static bool inner_watch_failure(struct guard *guard, uint64_t now)
{
    if (inner_failure_limit(guard) == 0) {
        return false;
    }
    char names[JOB_NAMES_BYTES];
    (void)tree_count(&guard->setup->tree, getpid());
    if (tree_name_work(&guard->setup->tree, names, sizeof names)) {
        atomic_store(&guard->shared->worked_ns, now);
    }
    return true;
}

/* Returns the reason (enum job_end) to stop the job now. If there is none yet, returns GUARD_NO_REASON, and `*wake` is
 * the time at which to check again. */
static int inner_reason(const struct guard *guard, uint64_t now, uint64_t *wake)
{
    const struct job_options *options = &guard->setup->options;
    const struct guard_shared *shared = guard->shared;
    uint64_t ended_ns = atomic_load(&shared->ended_ns);
    *wake = guard_earlier(atomic_load(&shared->deadline_ns), options->reap_ms + options->kill_after_ms);
    if (now >= *wake) {
        return JOB_DEADLINE;
    }
    if (atomic_load(&shared->stops) > 0 || guard->caller_died || getppid() != guard->outer) {
        return JOB_STOPPED;
    }
    bool is_working = ended_ns == 0 || atomic_load(&shared->has_work);
    uint64_t end = UINT64_MAX;
    if (!is_working) {
        uint64_t idle_ns = MAX(ended_ns, atomic_load(&shared->worked_ns));
        end = later(idle_ns, inner_may_keep(guard) ? JOB_KEEP_MS : JOB_LINGER_MS);
        if (!inner_awaits_work(guard)) {
            end = MIN(end, MAX(later(ended_ns, JOB_LINGER_MS), inner_failure_limit(guard)));
        }
    } else if (options->max_runtime_ms > 0) {
        end = later(atomic_load(&shared->started_ns), options->max_runtime_ms);
    } else if (ended_ns != 0) {
        end = MAX(later(ended_ns, options->wait_ms), atomic_load(&shared->wait_until_ns));
    }
    *wake = MIN(*wake, end);
    return now < end ? GUARD_NO_REASON : is_working ? JOB_MAX_RUNTIME : JOB_EXITED;
}

static void inner_pass_signals(struct guard_shared *shared)
{
    uint64_t signals = atomic_exchange(&shared->signals, 0);
    for (int number = 1; signals != 0 && number <= 64; number++) {
        if ((signals >> (number - 1) & 1) != 0 && atomic_load(&shared->ended_ns) == 0) {
            (void)kill(atomic_load(&shared->command), number); /* not reaped yet, so its pid was not reused */
        }
    }
}

/* Sends the stop signal to the processes in the command's session, and not to the daemons. */
static void inner_stop_session(struct guard *guard)
{
    struct tree *tree = &guard->setup->tree;
    unsigned all = tree_count(tree, getpid());
    tree->spares_daemons = true;
    unsigned count = tree_count(tree, getpid());
    tree_signal(tree, guard->setup->options.stop_signal);
    if (!inner_awaits_work(guard)) { /* after a wait, only `sleep` is left, which is not worth a message */
        atomic_store(&guard->shared->left_behind, count);
        tree->spares_daemons = count < all; /* without daemons, the cgroup can help to kill */
    }
}

/* Follows `inner_stop_session`: kills what is left in the session at `kill_ns`, and ends the job once the session is
 * empty. Returns when to wake up next. */
static uint64_t inner_clear_session(struct guard *guard, uint64_t now, uint64_t kill_ns)
{
    struct guard_setup *setup = guard->setup;
    if (now < kill_ns && tree_count(&setup->tree, getpid()) > 0) {
        return MIN(kill_ns, later(now, WORK_POLL_MS));
    }
    uint64_t next = guard_kill_below(&guard->ending, guard->shared, &setup->tree, &setup->cgroup, getpid());
    if (next != 0) {
        return next;
    }
    if (atomic_exchange(&guard->shared->survivors, 0) == 0 || inner_awaits_work(guard)) {
        inner_keep(guard); /* another user's `sleep` may stay */
    }
    /* Background work must not outlive the lock, and only the cgroup may still kill it, along with the daemons. */
    setup->tree.spares_daemons = false;
    guard->ending = (struct guard_ending){0};
    return now;
}

/* Sends the stop signal to all of the job's processes. */
static void inner_stop_all(struct guard *guard, enum job_end reason, uint64_t now)
{
    struct guard_shared *shared = guard->shared;
    /* Scan /proc before storing the reason. If the command exits by itself during the scan, `guard_give_reason` then
     * notices that, and the job's result is the command's own exit status. */
    unsigned count = tree_count(&guard->setup->tree, getpid());
    guard_give_reason(shared, reason);
    if (atomic_load(&shared->ended_ns) != 0) {
        atomic_store(&shared->left_behind, count);
    } else if (atomic_load(&shared->had_exited)) {
        inner_note_work(guard, now); /* the exit code is not known yet, and may call for a wait */
    }
    tree_signal(&guard->setup->tree, guard->setup->options.stop_signal);
}

static uint64_t inner_step(struct guard *guard, uint64_t now)
{
    struct guard_shared *shared = guard->shared;
    inner_pass_signals(shared);
    if (guard->stopped_ns == 0) {
        uint64_t wake;
        bool is_waiting = inner_awaits_work(guard);
        if (is_waiting) {
            inner_watch_work(guard, now);
        } else {
            is_waiting = inner_watch_failure(guard, now);
        }
        int reason = inner_reason(guard, now, &wake);
        if (reason == JOB_EXITED && inner_may_keep(guard)) {
            inner_keep(guard);
        }
        if (reason == GUARD_NO_REASON) {
            return is_waiting ? MIN(wake, later(now, WORK_POLL_MS)) : wake;
        }
        if (reason == JOB_EXITED && inner_may_spare(guard)) {
            inner_stop_session(guard);
        } else {
            inner_stop_all(guard, (enum job_end)reason, now);
        }
        guard->stopped_ns = now;
    }
    uint64_t last_ns = guard_earlier(atomic_load(&shared->deadline_ns), guard->setup->options.reap_ms);
    uint64_t kill_ns = MIN(later(guard->stopped_ns, guard->setup->options.kill_after_ms), last_ns);
    kill_ns = atomic_load(&shared->stops) < 2 ? kill_ns : now;
    if (guard->setup->tree.spares_daemons) {
        return inner_clear_session(guard, now, kill_ns);
    }
    return now < kill_ns ? kill_ns : guard_kill(guard);
}

[[noreturn]] static void inner_run(struct guard_setup *setup, pid_t outer)
{
    struct guard guard = {.setup = setup, .shared = setup->shared, .socket = setup->inner_socket, .outer = outer};
    setup->tree.session = getsid(0);
    (void)prctl(PR_SET_CHILD_SUBREAPER, 1);
    /* If the outer guard dies, SIGHUP merely wakes this guard. `inner_reason` detects the death with getppid(). */
    (void)prctl(PR_SET_PDEATHSIG, SIGHUP);
    atomic_store(&setup->shared->started_ns, guard_now_ns());
    pid_t self = getpid();
    uint64_t wake;
    bool is_open = guard_open(&guard);
    if (is_open && inner_reason(&guard, guard_now_ns(), &wake) == JOB_DEADLINE) {
        guard_give_reason(setup->shared, JOB_LATE);
        guard_end(&guard);
    }
    pid_t command = is_open ? guard_fork(&setup->shared->command) : -1;
    if (command == 0) {
        process_become(setup, self);
    }
    if (command < 0) {
        atomic_store(&setup->shared->fork_error, errno);
        guard_end(&guard);
    }
    guard_settle(&guard);
    while (guard_reap(&guard)) {
        guard_wait(&guard, inner_step(&guard, guard_now_ns()));
    }
    if (atomic_load(&setup->shared->has_work)) {
        inner_note_work(&guard, guard_now_ns()); /* no process is left */
    }
    guard_end(&guard);
}

/* ---- the outer guard ---- */

/* Returns the time at which the outer guard kills the job itself, because the inner guard should have ended it by then.
 * Returns 0, which means at once, if the inner guard is dead. */
static uint64_t outer_limit(struct guard *guard, uint64_t now)
{
    const struct job_options *options = &guard->setup->options;
    const struct guard_shared *shared = guard->shared;
    uint64_t limit = guard_earlier(atomic_load(&shared->deadline_ns), options->reap_ms * 4 / 5);
    uint64_t patience_ms = options->kill_after_ms + 2 * options->reap_ms;
    if (guard->alarmed_ns == 0 && (guard->caller_died || atomic_load(&shared->stops) > 0)) {
        guard->alarmed_ns = now;
    }
    if (guard->alarmed_ns != 0) {
        limit = MIN(limit, later(guard->alarmed_ns, patience_ms));
    }
    if (options->max_runtime_ms > 0) {
        uint64_t end = later(atomic_load(&shared->started_ns), options->max_runtime_ms);
        limit = MIN(limit, later(end, JOB_LINGER_MS + patience_ms));
    }
    return guard->inner_died ? 0 : limit;
}

static uint64_t outer_step(struct guard *guard, uint64_t now)
{
    uint64_t limit = outer_limit(guard, now);
    if (now < limit) {
        return limit;
    }
    if (!guard->inner_died) {
        guard_give_reason(guard->shared, atomic_load(&guard->shared->stops) > 0 ? JOB_STOPPED : JOB_DEADLINE);
    }
    return guard_kill(guard);
}

void guard_run(struct guard_setup *setup)
{
    struct guard guard = {.setup = setup, .shared = setup->shared, .socket = setup->outer_socket};
    (void)signal(SIGCHLD, SIG_DFL); /* if SIGCHLD were ignored, the children's exit statuses would be lost */
    (void)close(setup->caller_ends[0]);
    (void)close(setup->caller_ends[1]);
    (void)prctl(PR_SET_CHILD_SUBREAPER, 1);
    atomic_store(&setup->shared->started_ns, guard_now_ns()); /* a first value, which the inner guard overwrites */
    pid_t self = getpid();
    pid_t inner = guard_open(&guard) ? guard_fork(&setup->shared->inner) : -1;
    if (inner == 0) {
        inner_run(setup, self);
    }
    if (inner < 0) {
        atomic_store(&setup->shared->fork_error, errno);
        guard_end(&guard);
    }
    guard_settle(&guard);
    while (guard_reap(&guard) && !(guard.inner_died && atomic_load(&guard.shared->over))) {
        guard_wait(&guard, outer_step(&guard, guard_now_ns()));
    }
    guard_end(&guard);
}
