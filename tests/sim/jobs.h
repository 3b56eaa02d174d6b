/* jobs: the timetabled schedules that agents run (agent.c), and that the audit follows firing by firing (audit_firings.c). Their
 * policies never change. In some runs their timetables do. */
#ifndef BATON_SIM_JOBS_H
#define BATON_SIM_JOBS_H

#include <stdint.h>

#include "world.h"

#define JOBS          3u
#define JOB_MARGIN_MS 100u
#define JOB_CRON      "* * * * *" /* how a period of a minute is declared */

struct job_timetable {
    int64_t period_s;
    uint64_t window_ms;
    uint64_t retry_delay_ms;
    uint32_t max_attempts;
};

struct job {
    const char *name;
    struct job_timetable first;
    uint64_t min_hold_ms;
    bool is_enforced; /* its agents know nothing of firings, and do not confirm */
};

/* Freezes of "schedule-1*" reach the first two. */
static const struct job jobs[JOBS] = {
    {.name = "schedule-12", .first = {.period_s = 2, .window_ms = 9000, .retry_delay_ms = 200, .max_attempts = 3}},
    {.name = "schedule-13", .first = {.period_s = 2, .max_attempts = 1}, .min_hold_ms = 1200},
    {.name = "schedule-30", .first = {.period_s = 1, .max_attempts = 1}, .is_enforced = true},
};

/* The processes that send heartbeats (heartbeats.c). The first ones are those of the agents with the same number, whose job
 * is the first of the list. */
#define PROCESSES 9u
static const struct process_name {
    const char *host;
    const char *agent;
    const char *jobs;
} process_names[PROCESSES] = {
    {"host-0", "main", "schedule-12\n"},
    {"host-1", "main", "schedule-12\n"},
    {"host-2", "main", "schedule-12\nschedule-4\n"},
    {"host-3", "main", "schedule-13\n"},
    {"host-4", "main", "schedule-13\n"},
    {"host-5", "main", "schedule-30\n"},
    {"host-6", "main", "schedule-30\n"},
    {"host-0", "other", "schedule-13\nschedule-5\n"},
    {"host-3", "other", "schedule-12\nschedule-13\n"},
};

/* The period and window of all jobs in a --rolling run (rolling.c). */
#define ROUND_S         3
#define ROUND_WINDOW_MS 4000

/* The time of day that correct clocks show. */
static inline int64_t true_wall_ms(const struct sim_world *world)
{
    return INT64_C(1767225600000) + (int64_t)(world->now_ns / SIM_MS);
}

#endif
