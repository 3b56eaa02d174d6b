/* The agent's end: nothing more starts, a running command may finish for its `drain`, and is then stopped with its grace.
 *
 * Every step has a bound, so a service manager needs no time-out of its own. */
#include <signal.h>

#include "agent/agent.h"
#include "common/run_defaults.h"

enum { REPORT_MS = 15000 }; /* for killing what is left, and for the release */

void stop_begin(struct agent *agent, int signal_number)
{
    int running = 0;
    for (struct pending *pending = agent->children; pending != NULL; pending = pending->child.next) {
        running += pending->phase == PENDING_RUNNING;
        if (agent->stops) { /* each further signal is passed on: `baton run` ends the grace at its second */
            (void)kill(pending->child.pid, SIGTERM);
            pending->child.is_stopped = true;
        }
    }
    log_event(&agent->log, LOG_INFO, "stopping", "signal", signal_number == SIGINT ? "SIGINT" : "SIGTERM", "running",
              LOG_NUMBER(running), NULL);
    (void)hooks_tend(agent, agent->stops);
    agent->drains = !agent->stops && signal_number == SIGTERM;
    agent->stops = true;
    agent->stop_ms = agent->now.boot_ms;
}

/* The present `drain` counts, so that it can be raised for a command that already runs. */
static uint64_t drain_end_ms(const struct agent *agent, const struct pending *pending)
{
    const struct config_job *job = pending->job_state->job != NULL ? pending->job_state->job : pending->job;
    return agent->stop_ms + (agent->drains && pending->child.has_started ? job->drain_ms : 0);
}

/* If this report is lost, another host runs the job again. `baton run` bounds it, and ends it on a signal. */
static bool is_reporting_success(const struct child *child)
{
    return child->has_ended && child->attempt.run == RUN_SUCCEEDED && child->attempt.attempts_left != 0 &&
           !child->is_stopped;
}

static void warn(struct agent *agent, const struct pending *pending, const char *message)
{
    log_event(&agent->log, LOG_WARNING, message, "schedule", pending->job_state->schedule, "occurrence",
              pending->firing.name, NULL);
}

uint64_t stop_tend(struct agent *agent)
{
    uint64_t now_ms = agent->now.boot_ms;
    uint64_t wake_ms = UINT64_MAX;
    for (struct pending *pending = agent->children, *next; pending != NULL; pending = next) {
        struct child *child = &pending->child;
        next = child->next;
        uint64_t stop_ms = drain_end_ms(agent, pending);
        uint64_t grace_ms = pending->job->kill_after_ms != 0 ? pending->job->kill_after_ms : RUN_KILL_AFTER_MS;
        uint64_t leave_ms = stop_ms + grace_ms + REPORT_MS;
        if (now_ms >= stop_ms && pending->phase == PENDING_RUNNING && !child->is_stopped) {
            (void)kill(child->pid, SIGTERM);
            child->is_stopped = true;
        }
        if (now_ms < leave_ms) {
            uint64_t left_ms = (now_ms < stop_ms ? stop_ms : leave_ms) - now_ms;
            wake_ms = left_ms < wake_ms ? left_ms : wake_ms;
        } else if (!is_reporting_success(child)) {
            warn(agent, pending, "baton run has not exited, and is left running");
            child_forget(agent, pending);
            job_state_finish(pending, SKIP_OTHER);
        } else if (!child->is_awaited) {
            warn(agent, pending, "waiting until a success is reported; another signal ends the wait");
            child->is_awaited = true;
        }
    }
    return wake_ms;
}
