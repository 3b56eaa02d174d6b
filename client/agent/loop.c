/* One loop, which asks for the lock of each firing, starts a `baton run` for those that it wins, and hears what became of it. */
#include <inttypes.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <sys/signalfd.h>
#include <sys/timerfd.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#include "agent/acquisition.h"
#include "agent/agent.h"

/* Where nobody tells that the clock was set, as when a virtual machine is moved, it is noticed so late. */
enum { LOOK_MOST_MS = 30000 };

/* ---- time ---- */

static uint64_t sooner(uint64_t a_ms, uint64_t b_ms)
{
    return a_ms < b_ms ? a_ms : b_ms;
}

struct moment moment_now(void)
{
    struct timespec wall;
    struct timespec boot;
    (void)clock_gettime(CLOCK_REALTIME, &wall);
    (void)clock_gettime(CLOCK_BOOTTIME, &boot);
    return (struct moment){
        .wall_ms = (int64_t)wall.tv_sec * 1000 + wall.tv_nsec / 1000000,
        .boot_ms = (uint64_t)boot.tv_sec * 1000 + (uint64_t)boot.tv_nsec / 1000000,
    };
}

/* A timer that never fires, and is cancelled by what it is for. */
void agent_watch_clock(struct agent *agent)
{
    const struct itimerspec never = {.it_value.tv_sec = (time_t)INT32_MAX * (sizeof(time_t) > 4 ? 100 : 1)};
    (void)timerfd_settime(agent->clock, TFD_TIMER_ABSTIME | TFD_TIMER_CANCEL_ON_SET, &never, NULL);
}

/* A clock that is set back by much was wrong before, and so was all of the plan. */
static void take_time(struct agent *agent)
{
    struct moment now = moment_now();
    int64_t set_ms = now.wall_ms - agent->now.wall_ms - (int64_t)(now.boot_ms - agent->now.boot_ms);
    now.forward_ms = set_ms > 0 && set_ms <= JOB_STATE_STEP_MS ? set_ms : 0;
    agent->now = now;
    if (set_ms > 1000 || set_ms < -1000) {
        char by[32];
        (void)snprintf(by, sizeof by, "%" PRId64, set_ms / 1000);
        log_event(&agent->log, LOG_INFO, "the clock was set", "by_s", by, NULL);
    }
    config_refresh_zones(agent->config, now.wall_ms / 1000);
    for (int i = 0; i < agent->job_state_count; i++) {
        if (agent->job_states[i]->job == NULL || agent->job_states[i]->former != NULL || set_ms > -1000) {
            continue;
        }
        if (set_ms < -JOB_STATE_STEP_MS) {
            job_state_plan(agent->job_states[i], &now);
        } else {
            job_state_set_back(agent->job_states[i], &now);
        }
    }
}

/* ---- starts and ends ---- */

/* The first pauses of a burst are shorter, since the host has nothing to start yet. */
static void gather(struct agent *agent)
{
    if (agent->now.boot_ms < agent->gather_until_ms) {
        return;
    }
    bool is_first = agent->now.boot_ms >= agent->gather_until_ms + AGENT_GATHER_MS;
    agent->gather_ms = is_first ? AGENT_GATHER_MS / 4 : sooner(2 * agent->gather_ms, AGENT_GATHER_MS);
    agent->gather_until_ms = agent->now.boot_ms + agent->gather_ms;
}

static void start_due(struct agent *agent, struct job_state *job_state)
{
    struct job_state_action action;
    for (enum job_state_step step; (step = job_state_next(job_state, &agent->now, &action)) != JOB_STATE_NOTHING;) {
        if (step == JOB_STATE_SKIP) {
            firing_log_drop(agent, job_state, action.occurrence, action.reason, action.text);
        } else {
            child_start(agent, job_state, action.firing);
            gather(agent);
        }
    }
}

/* What waits, and what comes due while commands drain, is left to other hosts or to the next agent. */
static void drop_due(struct agent *agent, struct job_state *job_state)
{
    struct job_state_action action;
    while (job_state_next(job_state, &agent->now, &action) == JOB_STATE_SKIP) {
        firing_log_drop(agent, job_state, action.occurrence, action.reason, action.text);
    }
    for (struct firing *firing = job_state->firings, *next; firing != NULL; firing = next) {
        next = firing->next;
        if (!firing_has_child(firing)) {
            firing_log_drop(agent, job_state, firing->occurrence, SKIP_OTHER, FIRING_LOG_STOPPING);
            job_state_finish(job_state, firing, SKIP_OTHER);
        }
    }
}

static void take_due(struct agent *agent)
{
    for (int i = 0; i < agent->job_state_count; i++) {
        (agent->stops ? drop_due : start_due)(agent, agent->job_states[i]);
    }
}

/* All children: as the first process of a container, the agent inherits others' orphans. */
static void reap(struct agent *agent)
{
    int status;
    for (pid_t pid; (pid = waitpid(-1, &status, WNOHANG)) > 0;) {
        if (!children_reap(agent, pid, status)) {
            hooks_reap(agent, pid, status);
        }
    }
}

/* ---- the loop ---- */

static void take_signals(struct agent *agent)
{
    struct signalfd_siginfo info;
    while (read(agent->signals, &info, sizeof info) == (ssize_t)sizeof info) {
        if (info.ssi_signo == SIGCHLD) {
            reap(agent);
        } else if (info.ssi_signo != SIGHUP) {
            stop_begin(agent, (int)info.ssi_signo);
        } else if (!agent->stops) {
            take_due(agent); /* what was due up to now is so by the old timetable */
            agent_reload(agent);
            agent->gather_until_ms = 0; /* firings of a removed job are cancelled before any grant is taken */
        }
    }
}

static uint64_t until_due_ms(const struct agent *agent)
{
    struct moment now = moment_now(); /* starting many jobs takes a while */
    if (now.boot_ms < agent->gather_until_ms) {
        return agent->gather_until_ms - now.boot_ms;
    }
    uint64_t timeout_ms = UINT64_MAX;
    for (int i = 0; i < agent->job_state_count; i++) {
        timeout_ms = sooner(timeout_ms, job_state_wake_ms(agent->job_states[i], &now));
    }
    return timeout_ms;
}

/* Acts on the state as it is now. Returns how long that will do. */
static int work(struct agent *agent)
{
    if (agent->stops || agent->now.forward_ms > AGENT_GATHER_MS || agent->now.boot_ms >= agent->gather_until_ms) {
        take_due(agent);
    }
    agent_end_retirements(agent);
    children_drain(agent); /* first, so that no grant starts what is no longer wanted */
    acquisitions_take_responses(agent);
    uint64_t timeout_ms = sooner(LOOK_MOST_MS, sooner(children_ask(agent), hooks_tend(agent, false)));
    if (agent->stops) {
        timeout_ms = sooner(timeout_ms, stop_tend(agent));
    }
    agent_forget_job_states(agent);
    if (agent->web != NULL) {
        web_run(agent->web);
    }
    timeout_ms = sooner(timeout_ms, until_due_ms(agent));
    int web_ms = agent->web != NULL ? web_timeout_ms(agent->web) : -1;
    return (int)(web_ms >= 0 ? sooner(timeout_ms, (uint64_t)web_ms) : timeout_ms);
}

void agent_loop(struct agent *agent)
{
    for (int timeout_ms = 0; !agent->stops || agent->children != NULL || agent->hooks != NULL;) {
        struct pollfd fds[] = {
            {.fd = agent->clock, .events = POLLIN},
            {.fd = agent->signals, .events = POLLIN},
            {.fd = agent->progress, .events = POLLIN},
            {.fd = sync_fd(agent->sync), .events = POLLIN},
            {.fd = link_fd(agent->link), .events = POLLIN},
            {.fd = agent->web != NULL ? web_fd(agent->web) : -1, .events = POLLIN},
        };
        (void)poll(fds, sizeof fds / sizeof fds[0], timeout_ms);
        if (fds[0].revents != 0) {
            agent_watch_clock(agent);
        }
        take_time(agent);
        children_read(agent);
        take_signals(agent);
        ledger_take_notices(agent);
        timeout_ms = work(agent);
    }
}
