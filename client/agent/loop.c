/* One loop, which starts a `baton run` for each firing and hears what became of it. */
#include <errno.h>
#include <inttypes.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/signalfd.h>
#include <sys/timerfd.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#include "agent/agent.h"
#include "agent/launch.h"

/* Where nobody tells that the clock was set, as when a virtual machine is moved, it is noticed so late. */
enum { LOOK_MOST_MS = 30000 };

/* ---- time ---- */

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
        if (agent->job_states[i]->job == NULL || set_ms > -1000) {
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

static void finish(struct agent *agent, struct job_state *job_state, const struct outcome *outcome)
{
    if (outcome->has_run) {
        firing_log_run(agent, job_state, outcome);
    }
    if (job_state_ended(job_state, outcome, &agent->now)) {
        char instant[32];
        log_instant(job_state->firing_s, instant);
        log_event(&agent->log, LOG_INFO, "lock service unavailable, the job waits for it", "schedule",
                  job_state->schedule, "occurrence", instant, "reason", outcome->text, NULL);
    } else if (!outcome->has_run) {
        firing_log_skip(agent, job_state, outcome->skip, job_state->firing_s, outcome->text);
    }
}

static void start(struct agent *agent, struct job_state *job_state)
{
    if (job_state->key[0] == 0) {
        if (!random_key(job_state->key)) {
            finish(agent, job_state, &(struct outcome){.skip = SKIP_UNAVAILABLE, .text = RANDOM_KEY_FAILED});
            return;
        }
        job_state->ttl_ms = job_state_ttl_ms(job_state, &agent->now);
    }
    agent_keep_directory(agent);
    struct launch launch = {
        .config = agent->config,
        .job = job_state->job,
        .firing_s = job_state->firing_s,
        .key = job_state->key,
        .ttl_ms = job_state->ttl_ms,
        .wait_ms = job_state_wait_ms(job_state, &agent->now),
    };
    free(job_state->status_file);
    job_state->status_file = NULL;
    int made = asprintf(&job_state->status_file, "%s/%" PRIu64, agent->directory, agent->launches++);
    launch.status_file = job_state->status_file;
    job_state->pid = made >= 0 ? launch_start(&launch) : -1;
    if (job_state->pid < 0) {
        struct outcome outcome = {.skip = SKIP_UNAVAILABLE};
        (void)snprintf(outcome.text, sizeof outcome.text, "baton run can't be started: %s", strerror(errno));
        job_state->status_file = made >= 0 ? job_state->status_file : NULL;
        finish(agent, job_state, &outcome);
        return;
    }
    job_state->phase = JOB_STATE_RUNNING;
    char instant[32];
    log_instant(job_state->firing_s, instant);
    log_event(&agent->log, LOG_DEBUG, "asking for the lock", "schedule", job_state->schedule, "occurrence", instant,
              NULL);
}

static void start_due(struct agent *agent)
{
    for (int i = 0; i < agent->job_state_count; i++) {
        struct job_state *job_state = agent->job_states[i];
        struct job_state_skip skip;
        enum job_state_step step;
        while ((step = job_state_next(job_state, &agent->now, &skip)) == JOB_STATE_SKIP) {
            firing_log_skip(agent, job_state, skip.reason, skip.firing_s,
                            skip.reason == SKIP_UNAVAILABLE ? job_state->why : "");
        }
        if (step == JOB_STATE_START) {
            start(agent, job_state);
        }
    }
}

/* All children: as the first process of a container, the agent inherits others' orphans. */
static void reap(struct agent *agent)
{
    int status;
    for (pid_t pid; (pid = waitpid(-1, &status, WNOHANG)) > 0;) {
        for (int i = 0; i < agent->job_state_count; i++) {
            struct job_state *job_state = agent->job_states[i];
            if (job_state->phase == JOB_STATE_RUNNING && job_state->pid == pid) {
                struct outcome outcome;
                outcome_read(job_state->status_file, status, &outcome);
                finish(agent, job_state, &outcome);
                break;
            }
        }
    }
    agent_forget_job_states(agent);
}

static int running_count(const struct agent *agent)
{
    int count = 0;
    for (int i = 0; i < agent->job_state_count; i++) {
        count += agent->job_states[i]->phase == JOB_STATE_RUNNING;
    }
    return count;
}

/* Each `baton run` gives its command the grace that it was told. Asked a second time, it has none. */
static void stop(struct agent *agent, const char *signal_name)
{
    char running[16];
    (void)snprintf(running, sizeof running, "%d", running_count(agent));
    log_event(&agent->log, LOG_INFO, "stopping", "signal", signal_name, "running", running, NULL);
    agent->stops = true;
    for (int i = 0; i < agent->job_state_count; i++) {
        if (agent->job_states[i]->phase == JOB_STATE_RUNNING) {
            (void)kill(agent->job_states[i]->pid, SIGTERM);
        }
    }
}

/* ---- the loop ---- */

static void take_signals(struct agent *agent)
{
    struct signalfd_siginfo info;
    while (read(agent->signals, &info, sizeof info) == (ssize_t)sizeof info) {
        switch (info.ssi_signo) {
        case SIGCHLD:
            reap(agent);
            break;
        case SIGHUP:
            if (!agent->stops) {
                agent_reload(agent);
            }
            break;
        default:
            stop(agent, info.ssi_signo == SIGINT ? "SIGINT" : "SIGTERM");
        }
    }
}

static int poll_timeout_ms(const struct agent *agent)
{
    uint64_t timeout_ms = LOOK_MOST_MS;
    struct moment now = moment_now(); /* starting many jobs takes a while */
    for (int i = 0; !agent->stops && i < agent->job_state_count; i++) {
        uint64_t wake_ms = job_state_wake_ms(agent->job_states[i], &now);
        timeout_ms = wake_ms < timeout_ms ? wake_ms : timeout_ms;
    }
    int web_ms = agent->web != NULL ? web_timeout_ms(agent->web) : -1;
    return web_ms >= 0 && (uint64_t)web_ms < timeout_ms ? web_ms : (int)timeout_ms;
}

void agent_loop(struct agent *agent)
{
    while (!agent->stops || running_count(agent) > 0) {
        struct pollfd fds[] = {
            {.fd = agent->signals, .events = POLLIN},
            {.fd = agent->clock, .events = POLLIN},
            {.fd = agent->web != NULL ? web_fd(agent->web) : -1, .events = POLLIN},
        };
        (void)poll(fds, sizeof fds / sizeof fds[0], poll_timeout_ms(agent));
        if (fds[1].revents != 0) {
            agent_watch_clock(agent);
        }
        /* First what was due up to now, and then what changes the plan from now on. */
        take_time(agent);
        if (!agent->stops) {
            start_due(agent);
        }
        if (agent->web != NULL) {
            web_run(agent->web);
        }
        take_signals(agent);
    }
}
