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
    const struct itimerspec never = {.it_value.tv_sec = INT32_MAX * INT64_C(100)};
    (void)timerfd_settime(agent->clock, TFD_TIMER_ABSTIME | TFD_TIMER_CANCEL_ON_SET, &never, NULL);
}

/* A clock that is set back by much was wrong before, and so was all of the plan. */
static void take_time(struct agent *agent)
{
    struct moment now = moment_now();
    int64_t set_ms = now.wall_ms - agent->now.wall_ms - (int64_t)(now.boot_ms - agent->now.boot_ms);
    now.forward_ms = set_ms > 0 && set_ms <= DUTY_STEP_MS ? set_ms : 0;
    agent->now = now;
    if (set_ms > 1000 || set_ms < -1000) {
        char by[32];
        (void)snprintf(by, sizeof by, "%" PRId64, set_ms / 1000);
        log_event(&agent->log, LOG_INFO, "the clock was set", "by_s", by, NULL);
    }
    config_refresh_zones(agent->config, now.wall_ms / 1000);
    for (int i = 0; i < agent->duty_count; i++) {
        if (agent->duties[i]->job == NULL || set_ms > -1000) {
            continue;
        }
        if (set_ms < -DUTY_STEP_MS) {
            duty_plan(agent->duties[i], &now);
        } else {
            duty_set_back(agent->duties[i], &now);
        }
    }
}

/* ---- starts and ends ---- */

static void finish(struct agent *agent, struct duty *duty, const struct outcome *outcome)
{
    if (outcome->has_run) {
        tell_run(agent, duty, outcome);
    }
    if (duty_ended(duty, outcome, &agent->now)) {
        char instant[32];
        log_instant(duty->firing_s, instant);
        log_event(&agent->log, LOG_INFO, "lock service unavailable, the job waits for it", "schedule", duty->schedule,
                  "occurrence", instant, "reason", outcome->text, NULL);
    } else if (!outcome->has_run) {
        tell_skip(agent, duty, outcome->skip, duty->firing_s, outcome->text);
    }
}

static void start(struct agent *agent, struct duty *duty)
{
    if (duty->key[0] == 0) {
        if (!random_key(duty->key)) {
            finish(agent, duty, &(struct outcome){.skip = SKIP_UNAVAILABLE, .text = RANDOM_KEY_FAILED});
            return;
        }
        duty->ttl_ms = duty_ttl_ms(duty, &agent->now);
    }
    agent_keep_directory(agent);
    struct launch launch = {
        .config = agent->config,
        .job = duty->job,
        .firing_s = duty->firing_s,
        .key = duty->key,
        .ttl_ms = duty->ttl_ms,
        .wait_ms = duty_wait_ms(duty, &agent->now),
    };
    free(duty->status_file);
    duty->status_file = NULL;
    int made = asprintf(&duty->status_file, "%s/%" PRIu64, agent->directory, agent->launches++);
    launch.status_file = duty->status_file;
    duty->pid = made >= 0 ? launch_start(&launch) : -1;
    if (duty->pid < 0) {
        struct outcome outcome = {.skip = SKIP_UNAVAILABLE};
        (void)snprintf(outcome.text, sizeof outcome.text, "baton run can't be started: %s", strerror(errno));
        duty->status_file = made >= 0 ? duty->status_file : NULL;
        finish(agent, duty, &outcome);
        return;
    }
    duty->state = DUTY_RUNNING;
    char instant[32];
    log_instant(duty->firing_s, instant);
    log_event(&agent->log, LOG_DEBUG, "asking for the lock", "schedule", duty->schedule, "occurrence", instant, NULL);
}

static void start_due(struct agent *agent)
{
    for (int i = 0; i < agent->duty_count; i++) {
        struct duty *duty = agent->duties[i];
        struct duty_skip skip;
        enum duty_step step;
        while ((step = duty_next(duty, &agent->now, &skip)) == DUTY_SKIP) {
            tell_skip(agent, duty, skip.reason, skip.firing_s, skip.reason == SKIP_UNAVAILABLE ? duty->why : "");
        }
        if (step == DUTY_START) {
            start(agent, duty);
        }
    }
}

/* All children: as the first process of a container, the agent inherits others' orphans. */
static void reap(struct agent *agent)
{
    int status;
    for (pid_t pid; (pid = waitpid(-1, &status, WNOHANG)) > 0;) {
        for (int i = 0; i < agent->duty_count; i++) {
            struct duty *duty = agent->duties[i];
            if (duty->state == DUTY_RUNNING && duty->pid == pid) {
                struct outcome outcome;
                outcome_read(duty->status_file, status, &outcome);
                finish(agent, duty, &outcome);
                break;
            }
        }
    }
    agent_forget_duties(agent);
}

static int running_count(const struct agent *agent)
{
    int count = 0;
    for (int i = 0; i < agent->duty_count; i++) {
        count += agent->duties[i]->state == DUTY_RUNNING;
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
    for (int i = 0; i < agent->duty_count; i++) {
        if (agent->duties[i]->state == DUTY_RUNNING) {
            (void)kill(agent->duties[i]->pid, SIGTERM);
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
    for (int i = 0; !agent->stops && i < agent->duty_count; i++) {
        uint64_t wake_ms = duty_wake_ms(agent->duties[i], &now);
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
