/* Shuts the agent down after a stop signal. No new firing starts. A running command may continue for its job's `drain`
 * time, and is then stopped, with `kill_after` as its grace period. SIGINT or a second stop signal skips the `drain`
 * time, and so does SIGQUIT unless the job sets one.
 *
 * Every step has a time limit, so a service manager needs no timeout of its own.
 *
 * After SIGUSR1 the agent detaches instead, unless it is PID 1: it exits, and each `baton run` continues under its
 * lock. A forked process, baton-detached, follows these runs to their end, and stops them on a stop signal as the agent
 * would have. */
#include <errno.h>
#include <limits.h>
#include <poll.h>
#include <signal.h>
#include <string.h>
#include <sys/param.h>
#include <sys/prctl.h>
#include <sys/signalfd.h>
#include <unistd.h>

#include "agent/agent.h"
#include "agent/process.h"
#include "base/clock.h"
#include "base/log/log_queue.h"
#include "base/run_defaults.h"
#include "run/output/mail.h"

enum { REPORT_MS = 15000 }; /* time after the grace period to kill what is left and release the lock */

void stop_begin(struct agent *agent, int signal_number)
{
    /* As PID 1 of a container the agent can't detach, since its exit would kill all other processes. */
    agent->detaches = signal_number == SIGUSR1 && getpid() != 1;
    if (signal_number == SIGUSR1 && agent->stops) {
        return;
    }
    int running = 0;
    for (struct pending *pending = agent->children; pending != nullptr; pending = pending->child.next) {
        running += pending_is_running(pending);
        /* If the agent is already stopping, pass a further SIGINT, SIGQUIT or SIGTERM on to each `baton run` as
         * SIGTERM. At its second SIGTERM, `baton run` cuts the grace period short. */
        if (agent->stops) {
            (void)kill(pending->child.pid, SIGTERM);
            pending->child.stop = CHILD_SIGNALLED;
        }
    }
    static const char *const names[NSIG] = {
        [SIGINT] = "SIGINT", [SIGQUIT] = "SIGQUIT", [SIGTERM] = "SIGTERM", [SIGUSR1] = "SIGUSR1"};
    log_event(&agent->log, LOG_INFO, "stopping", "signal", names[signal_number], "running", LOG_NUMBER(running),
              nullptr);
    (void)hooks_tend(agent, agent->stops);
    agent->stop_signal = agent->stops ? SIGINT : signal_number;
    agent->stops = true;
    agent->stop_ms = agent->now.boot_ms;
    visits_touch_all(&agent->visits);
}

/* Returns when the firing's command is to be stopped, on CLOCK_BOOTTIME. The current configuration's `drain` applies,
 * so that a reload can raise it for a command that is already running. */
static uint64_t drain_end_ms(const struct agent *agent, const struct pending *pending)
{
    const struct config_job *job = pending->job_state->job != nullptr ? pending->job_state->job : pending->job;
    bool has_started = pending_is_running(pending) || pending->firing.state == FIRING_ENDING;
    bool drains = agent->stop_signal == SIGQUIT ? job->spec.has_drain : agent->stop_signal != SIGINT;
    return agent->stop_ms + (drains && has_started ? job->spec.drain_ms : 0);
}

/* Whether the process is still trying to report a success, for a firing that may have attempts left. The agent waits
 * for this report, because without it another host would run the job again. `baton run` limits how long it tries, and
 * gives up on a signal. */
static bool is_reporting_success(const struct child *child)
{
    return child->attempt.has_run && child->attempt.run == RUN_SUCCEEDED && child->attempt.attempts_left != 0 &&
           child->stop != CHILD_SIGNALLED;
}

static void warn(struct agent *agent, const struct pending *pending, const char *message)
{
    log_event(&agent->log, LOG_WARNING, message, "schedule", pending->job_state->schedule, "occurrence",
              pending->firing.name, nullptr);
}

uint64_t stop_tend(struct agent *agent)
{
    uint64_t now_ms = agent->now.boot_ms;
    uint64_t wake_ms = UINT64_MAX;
    for (struct pending *pending = agent->children, *next; pending != nullptr; pending = next) {
        struct child *child = &pending->child;
        next = child->next;
        uint64_t stop_ms = drain_end_ms(agent, pending);
        uint64_t grace_ms =
            pending->job->spec.kill_after_ms != 0 ? pending->job->spec.kill_after_ms : RUN_KILL_AFTER_MS;
        uint64_t leave_ms = stop_ms + grace_ms + REPORT_MS;
        if (now_ms >= stop_ms && pending_is_running(pending) && child->stop != CHILD_SIGNALLED) {
            (void)kill(child->pid, SIGTERM);
            child->stop = CHILD_SIGNALLED;
        }
        if (now_ms < leave_ms) {
            uint64_t left_ms = (now_ms < stop_ms ? stop_ms : leave_ms) - now_ms;
            wake_ms = left_ms < wake_ms ? left_ms : wake_ms;
        } else if (!is_reporting_success(child)) {
            warn(agent, pending, "baton run has not exited, and is left running");
            child_forget(agent, pending);
            job_state_finish(pending, SKIP_OTHER);
        } else if (child->stop != CHILD_AWAITED) {
            warn(agent, pending, "waiting until a success is reported; another signal ends the wait");
            child->stop = CHILD_AWAITED;
        }
    }
    return wake_ms;
}

/* Forgets the runs whose channel has closed, and returns whether any are left. The runs are not children of the
 * detached process, so it can't use waitpid to see them end. */
static bool has_runs(struct agent *agent)
{
    for (struct pending *pending = agent->children, *next; pending != nullptr; pending = next) {
        next = pending->child.next;
        if (pending->child.channel < 0) {
            child_forget(agent, pending);
        }
    }
    return agent->children != nullptr;
}

static void follow_runs(struct agent *agent)
{
    agent->stops = false;
    for (uint64_t wake_ms = 0; has_runs(agent) || agent->hooks != nullptr;) {
        struct pollfd fds[] = {{.fd = agent->channels, .events = POLLIN},
                               {.fd = agent->signals, .events = POLLIN},
                               {.fd = tasks_fd(agent->tasks), .events = POLLIN}};
        (void)poll(fds, _Countof(fds), (int)MIN(wake_ms, INT_MAX));
        agent->now = clock_now();
        tasks_collect(agent->tasks);
        children_read(agent);
        for (struct signalfd_siginfo info; read(agent->signals, &info, sizeof info) > 0;) {
            if (info.ssi_signo == SIGTERM || info.ssi_signo == SIGQUIT || info.ssi_signo == SIGINT) {
                stop_begin(agent, (int)info.ssi_signo);
            }
        }
        int status;
        for (pid_t pid; (pid = process_reap(&status)) > 0;) {
            hooks_reap(agent, pid, status);
        }
        uint64_t stop_ms = agent->stops && has_runs(agent) ? stop_tend(agent) : UINT64_MAX;
        uint64_t hooks_ms = hooks_tend(agent, false);
        wake_ms = MIN(stop_ms, hooks_ms);
    }
    if (agent->stops) {
        (void)mail_await_senders();
    }
}

/* If runs remain, forks baton-detached to follow them. Because of the fork, call this only after the monitoring port is
 * closed and the threads have ended. */
void stop_detach(struct agent *agent)
{
    if (!has_runs(agent)) {
        return;
    }
    pid_t pid = fork();
    if (pid == 0) {
        (void)prctl(PR_SET_NAME, "baton-detached");
        log_queue_bypass();
        follow_runs(agent);
        _exit(0);
    }
    if (pid < 0) {
        log_event(&agent->log, LOG_WARNING, "running jobs continue without on_failure", "reason", strerror(errno),
                  nullptr);
    }
}
