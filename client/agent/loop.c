/* The agent's event loop. It wakes for a signal, a step of the clock, a monitoring request, an event from a child
 * process, a notice from the sync thread (sync/sync.h), a response to a lock request (link.h), the end of a task, or a
 * timeout. Each iteration reads the clocks, the signals and the children's events, and then lets each module do its
 * work. Work that may block on a disk normally runs as a task on another thread (tasks/task.h). */
#include <poll.h>
#include <signal.h>
#include <sys/param.h>
#include <sys/signalfd.h>
#include <sys/timerfd.h>
#include <unistd.h>

#include "agent/agent.h"
#include "agent/process.h"
#include "base/clock.h"

enum {
    LOOK_MOST_MS = 30000, /* the longest sleep, which bounds how late an unsignalled clock step is noticed */
    TICK_MS = 50,         /* timeouts end on a multiple of this, so that the requests of many firings share a batch */
    STEP_LEAST_MS = 1000,
    STEP_FAR_MS = 86400000,
};

/* Arms `agent->clock` with a timer that never expires. The kernel cancels it, and so wakes the loop, when the wall
 * clock is set or the machine resumes from suspend. */
static void watch_clock(struct agent *agent)
{
    const struct itimerspec never = {.it_value.tv_sec = (time_t)INT32_MAX * (sizeof(time_t) > 4 ? 100 : 1)};
    (void)timerfd_settime(agent->clock, TFD_TIMER_ABSTIME | TFD_TIMER_CANCEL_ON_SET, &never, nullptr);
}

static void read_time(struct agent *agent)
{
    struct moment now = clock_now();
    int64_t set_ms = now.wall_ms - agent->now.wall_ms - (int64_t)(now.boot_ms - agent->now.boot_ms);
    agent->now = now;
    visits_begin(&agent->visits, &now);
    if (set_ms > -STEP_LEAST_MS && set_ms < STEP_LEAST_MS) {
        return;
    }
    log_event(&agent->log, LOG_INFO, "the clock was set", "by_s", LOG_NUMBER(set_ms / 1000), nullptr);
    if (set_ms < -STEP_FAR_MS ||
        set_ms > STEP_FAR_MS) { /* jobs can't be planned until the time zone tables cover the new time */
        zone_cache_refresh(&agent->config->zones, now.wall_ms / 1000);
        host_files_reset(&agent->host_files, agent->config);
    }
    dispatch_compare_clocks(agent);
    for (int i = 0; i < agent->config->job_count; i++) {
        struct job_state *job_state = agent->job_states[i];
        int64_t was_early_ms = job_state->early_ms;
        (void)job_state_follow_cluster(job_state, agent->early_ms, &now);
        job_state_clock_set(job_state, set_ms - (job_state->early_ms - was_early_ms), &now);
    }
}

static void reap(struct agent *agent)
{
    int status;
    for (pid_t pid; (pid = process_reap(&status)) > 0;) {
        if (!dispatch_reap(agent, pid, status)) {
            hooks_reap(agent, pid, status);
        }
    }
}

static void read_signals(struct agent *agent)
{
    struct signalfd_siginfo info;
    while (read(agent->signals, &info, sizeof info) == (ssize_t)sizeof info) {
        if (info.ssi_signo == SIGCHLD) {
            reap(agent);
        } else if (info.ssi_signo != SIGHUP && info.ssi_signo != SIGUSR2) {
            /* A second stop signal makes the agent stop its commands at once. A repeated `baton agent --stop` must not
             * have that effect, so its signal, which is sent with sigqueue, is ignored during a stop. */
            if (!agent->stops || info.ssi_code != SI_QUEUE) {
                stop_begin(agent, (int)info.ssi_signo);
            }
        } else if (!agent->stops) {
            agent->watch.has_signal = true;
        }
    }
}

static void collect_tasks(struct agent *agent)
{
    tasks_collect(agent->tasks);
    for (const char *subject; (subject = tasks_take_hung(agent->tasks, agent->now.boot_ms)) != nullptr;) {
        log_event(&agent->log, LOG_WARNING, "file access hangs", "for", subject, "hint",
                  "check this host's mounts and its directory service", nullptr);
    }
}

/* Lets each module do the work that is due. Returns the timeout for the next poll(), in milliseconds. */
static int work(struct agent *agent)
{
    uint64_t watch_ms = watch_work(agent);
    if (task_result(agent->host_files.task) != nullptr) { /* it may bring new rules for a time zone */
        visits_touch_all(&agent->visits);
    }
    uint64_t files_ms = host_files_work(&agent->host_files, agent->tasks, agent->config, &agent->now);
    agent_end_retirements(agent);
    uint64_t survivors_ms = survivors_prune(agent);
    uint64_t check_ms = obstacles_work(agent);
    uint64_t firings_ms = dispatch_work(agent);
    uint64_t hooks_ms = hooks_tend(agent, false);
    uint64_t stop_ms = agent->stops && !agent->detaches ? stop_tend(agent) : UINT64_MAX;
    uint64_t given_up_ms = state_writer_work(&agent->given_up_writer, agent->tasks, &agent->log);
    uint64_t timeout_ms = MIN(MIN(firings_ms, hooks_ms), MIN(stop_ms, LOOK_MOST_MS));
    timeout_ms = MIN(MIN(timeout_ms, watch_ms), MIN(check_ms, survivors_ms));
    timeout_ms = MIN(MIN(timeout_ms, files_ms), given_up_ms);
    agent_forget_job_states(agent);
    uint64_t due_ms = (agent->now.boot_ms + timeout_ms + TICK_MS - 1) / TICK_MS * TICK_MS;
    uint64_t now_ms = clock_boot_ms(); /* read again, since starting many jobs takes a while */
    timeout_ms = due_ms > now_ms ? due_ms - now_ms : 0;
    int web_ms = agent->web != nullptr ? web_run(agent->web) : -1;
    return (int)(web_ms >= 0 ? MIN(timeout_ms, (uint64_t)web_ms) : timeout_ms);
}

void agent_loop(struct agent *agent)
{
    watch_clock(agent);
    for (int timeout_ms = 0; !agent->stops || !dispatch_is_idle(agent) || agent->hooks != nullptr;) {
        struct pollfd fds[] = {
            {.fd = agent->clock, .events = POLLIN},
            {.fd = agent->signals, .events = POLLIN},
            {.fd = agent->channels, .events = POLLIN},
            {.fd = agent->checks, .events = POLLIN},
            {.fd = sync_fd(agent->sync), .events = POLLIN},
            {.fd = link_fd(agent->link), .events = POLLIN},
            {.fd = tasks_fd(agent->tasks), .events = POLLIN},
            {.fd = agent->web != nullptr ? web_fd(agent->web) : -1, .events = POLLIN},
        };
        (void)poll(fds, _Countof(fds), timeout_ms);
        if (fds[0].revents != 0) {
            watch_clock(agent);
        }
        read_time(agent);
        collect_tasks(agent);
        children_read(agent);
        read_signals(agent);
        agent_read_notices(agent);
        timeout_ms = work(agent);
    }
}
