#include "agent/job_state.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum { RESTART_FIRST_MS = 1000, RESTART_MOST_MS = 30000, SECOND_MS = 1000, YEAR_S = 366 * 86400 };
enum { WITHDRAWAL_MS = 500 }; /* for the service to learn that a timetable is withdrawn */

static int64_t smaller(int64_t a, int64_t b)
{
    return a < b ? a : b;
}

static int64_t larger(int64_t a, int64_t b)
{
    return a > b ? a : b;
}

/* ---- the plan ---- */

static void plan_after(struct job_state *job_state, int64_t after_s)
{
    job_state->has_next = timetable_next(&job_state->job->timetable, after_s, &job_state->next_s);
}

/* For how long after its planned instant a firing is on time. */
static int64_t on_time_ms(const struct config_job *job)
{
    int64_t delays_ms = (int64_t)(job->jitter_ms + job->wait_ms);
    return JOB_STATE_LATE_MS + (job->window_ms != 0 ? smaller(delays_ms, (int64_t)job->window_ms) : delays_ms);
}

void job_state_begin(struct job_state *job_state, const struct moment *now)
{
    const struct config_job *job = job_state->job;
    int64_t back_ms = larger(on_time_ms(job), job->makes_up ? (int64_t)job->window_ms : 0);
    job_state->has_next = timetable_latest(&job->timetable, (now->wall_ms - back_ms) / SECOND_MS,
                                           now->wall_ms / SECOND_MS, &job_state->next_s);
    if (!job_state->has_next || job_state->next_s <= job_state->since_s) {
        job_state_plan(job_state, now);
    }
}

void job_state_plan(struct job_state *job_state, const struct moment *now)
{
    plan_after(job_state, now->wall_ms / SECOND_MS);
}

static bool was_dealt_with(const struct job_state *job_state, int64_t planned_s)
{
    return planned_s >= job_state->dealt_from_s && planned_s <= job_state->dealt_to_s;
}

void job_state_set_back(struct job_state *job_state, const struct moment *now)
{
    int64_t after_s = now->wall_ms / SECOND_MS;
    int64_t next_s;
    if (!timetable_next(&job_state->job->timetable, after_s, &next_s)) {
        return;
    }
    if (was_dealt_with(job_state, next_s)) {
        after_s = job_state->dealt_to_s;
        next_s = job_state->dealt_to_s + 1;
    }
    if (!job_state->has_next || next_s < job_state->next_s) {
        plan_after(job_state, after_s);
    }
}

/* ---- the list of firings ---- */

static struct firing firing_planned(const struct job_state *job_state, int64_t planned_s)
{
    struct firing firing = {.planned_s = planned_s, .phase = FIRING_DELAYED};
    log_instant(planned_s, firing.occurrence);
    if (!timetable_next(&job_state->job->timetable, planned_s, &firing.ends_s)) {
        firing.ends_s = planned_s + YEAR_S;
    }
    return firing;
}

/* Appends a copy. False: no memory. */
static bool firing_add(struct job_state *job_state, const struct firing *firing, const struct moment *now)
{
    struct firing **end = &job_state->firings;
    while (*end != NULL) {
        end = &(*end)->next;
    }
    *end = malloc(sizeof **end);
    if (*end == NULL) {
        return false;
    }
    uint64_t delay_ms = firing_delay_ms(firing, job_state->job, job_state->holder, job_state->recent_runs);
    int64_t from_ms = firing->is_trigger ? now->wall_ms : firing->planned_s * SECOND_MS;
    **end = *firing;
    (*end)->start_at_ms = now->boot_ms + (uint64_t)larger(from_ms + (int64_t)delay_ms - now->wall_ms, 0);
    job_state->recent_runs <<= 1;
    job_state->recent_losses <<= 1;
    return true;
}

static void firing_remove(struct job_state *job_state, struct firing *firing)
{
    struct firing **link = &job_state->firings;
    while (*link != firing) {
        link = &(*link)->next;
    }
    *link = firing->next;
    free(firing);
}

struct firing *job_state_find(const struct job_state *job_state, const char *occurrence)
{
    struct firing *firing = job_state->firings;
    while (firing != NULL && strcmp(firing->occurrence, occurrence) != 0) {
        firing = firing->next;
    }
    return firing;
}

int job_state_count(const struct job_state *job_state, enum firing_phase phase)
{
    int count = 0;
    for (const struct firing *firing = job_state->firings; firing != NULL; firing = firing->next) {
        count += firing->phase == phase;
    }
    return count;
}

void job_state_close(struct job_state *job_state)
{
    while (job_state->firings != NULL) {
        firing_remove(job_state, job_state->firings);
    }
    free(job_state->schedule);
}

/* ---- what is due ---- */

static enum job_state_step skip(struct job_state *job_state, const char *occurrence, enum outcome_skip reason,
                                const char *text, struct job_state_action *action)
{
    *action = (struct job_state_action){.reason = reason, .text = text};
    (void)snprintf(action->occurrence, sizeof action->occurrence, "%s", occurrence);
    job_state->skips[reason]++;
    return JOB_STATE_SKIP;
}

/* After a pause or a step of the clock: the oldest due firing that is on time and within its window, else the latest. */
static int64_t first_worth_asking(const struct job_state *job_state, const struct moment *now)
{
    const struct config_job *job = job_state->job;
    int64_t latest_s = job_state->next_s;
    (void)timetable_latest(&job->timetable, job_state->next_s - 1, now->wall_ms / SECOND_MS, &latest_s);
    if (job->window_ms == 0) {
        return latest_s;
    }
    int64_t back_ms = smaller(on_time_ms(job), (int64_t)(job->window_ms - job->needs_ms));
    int64_t first_s = latest_s;
    (void)timetable_next(&job->timetable, larger((now->wall_ms - back_ms) / SECOND_MS, job_state->next_s) - 1,
                         &first_s);
    return smaller(first_s, latest_s);
}

/* Moves the plan on by one firing, or over all that were passed. */
static enum job_state_step take_due(struct job_state *job_state, const struct moment *now,
                                    struct job_state_action *action)
{
    struct firing firing = firing_planned(job_state, job_state->next_s);
    int64_t first_s = first_worth_asking(job_state, now);
    if (first_s != firing.planned_s) {
        job_state->next_s = first_s;
        job_state->dealt_from_s = job_state->dealt_to_s = 0;
        return skip(job_state, firing.occurrence, SKIP_MISSED,
                    first_s == firing.ends_s ? "" : ", and the firings that followed it", action);
    }
    bool follows = job_state->dealt_to_s != 0 && firing.planned_s > job_state->dealt_to_s;
    job_state->dealt_from_s = follows ? job_state->dealt_from_s : firing.planned_s;
    job_state->dealt_to_s = firing.planned_s;
    plan_after(job_state, firing.planned_s);
    int64_t late_ms = now->wall_ms - now->forward_ms - firing.planned_s * SECOND_MS;
    if (late_ms > on_time_ms(job_state->job) && !job_state->job->makes_up) {
        return skip(job_state, firing.occurrence, SKIP_MISSED, "", action);
    }
    firing.phase = late_ms > JOB_STATE_LATE_MS && !job_state->is_declared ? FIRING_HELD : FIRING_DELAYED;
    if (job_state_find(job_state, firing.occurrence) == NULL && !firing_add(job_state, &firing, now)) {
        return skip(job_state, firing.occurrence, SKIP_OTHER, "out of memory", action);
    }
    return JOB_STATE_NOTHING;
}

static enum job_state_step drop(struct job_state *job_state, struct firing *firing, enum outcome_skip reason,
                                const char *text, struct job_state_action *action)
{
    (void)skip(job_state, firing->occurrence, reason, text, action);
    firing_remove(job_state, firing);
    return JOB_STATE_SKIP;
}

/* Each pending firing may be a connection or a process, so a job that hangs must not collect them without a bound. */
static struct firing *surplus_firing(const struct job_state *job_state)
{
    struct firing *oldest = NULL;
    int count = 0;
    for (struct firing *firing = job_state->firings; firing != NULL; firing = firing->next) {
        if (firing->phase != FIRING_RUNNING && !firing->is_cancelled && count++ == 0) {
            oldest = firing;
        }
    }
    return count > JOB_STATE_PENDING_MAX ? oldest : NULL;
}

/* `baton run` knows only the present expression, so the window of a firing of an earlier one is watched here. */
static bool is_watched(const struct job_state *job_state, const struct firing *firing)
{
    return firing->phase == FIRING_STANDBY && !firing->is_cancelled && !firing->is_trigger &&
           !timetable_fires_at(&job_state->job->timetable, firing->planned_s);
}

static enum job_state_step decide(struct job_state *job_state, struct firing *firing, const struct moment *now,
                                  struct job_state_action *action)
{
    bool is_over = now->wall_ms > firing_last_start_ms(firing, job_state->job);
    if (firing_has_child(firing)) {
        firing->is_cancelled = firing->is_cancelled || (is_over && is_watched(job_state, firing));
        return JOB_STATE_NOTHING;
    }
    if (firing->is_cancelled) {
        return drop(job_state, firing, SKIP_OTHER, "too many firings are pending, or the service closed it", action);
    }
    if (is_over) {
        return job_state->lacks_service ? drop(job_state, firing, SKIP_UNAVAILABLE, job_state->why, action)
                                        : drop(job_state, firing, SKIP_WINDOW_OVER, "", action);
    }
    *action = (struct job_state_action){.firing = firing};
    return firing->phase == FIRING_DELAYED && firing->start_at_ms <= now->boot_ms ? JOB_STATE_START : JOB_STATE_NOTHING;
}

static enum job_state_step wind_up(struct job_state *job_state, struct job_state_action *action)
{
    for (struct firing *firing = job_state->firings; firing != NULL; firing = firing->next) {
        if (!firing_has_child(firing)) {
            return drop(job_state, firing, SKIP_OTHER, "its job was removed from the configuration", action);
        }
        firing->is_cancelled = true;
    }
    return JOB_STATE_NOTHING;
}

enum job_state_step job_state_next(struct job_state *job_state, const struct moment *now,
                                   struct job_state_action *action)
{
    if (job_state->job == NULL) {
        return wind_up(job_state, action);
    }
    enum job_state_step step = JOB_STATE_NOTHING;
    while (step == JOB_STATE_NOTHING && job_state->has_next && job_state->next_s * SECOND_MS <= now->wall_ms) {
        step = take_due(job_state, now, action);
    }
    for (struct firing *firing; (firing = surplus_firing(job_state)) != NULL;) {
        firing->is_cancelled = true;
    }
    for (struct firing *firing = job_state->firings; step == JOB_STATE_NOTHING && firing != NULL;) {
        struct firing *next = firing->next;
        step = decide(job_state, firing, now, action);
        firing = next;
    }
    return step;
}

/* It ends before the next planned instant, which the ledger would record as missed. */
uint64_t job_state_retirement_ms(const struct job_state *job_state, const struct moment *now)
{
    for (const struct firing *firing = job_state->firings; firing != NULL; firing = firing->next) {
        if (!firing->is_cancelled) {
            return (uint64_t)larger(job_state->next_s * SECOND_MS - WITHDRAWAL_MS - now->wall_ms, 0);
        }
    }
    return 0;
}

uint64_t job_state_wake_ms(const struct job_state *job_state, const struct moment *now)
{
    if (job_state->job == NULL) {
        return UINT64_MAX;
    }
    int64_t wake_ms = job_state->has_next ? job_state->next_s * SECOND_MS - now->wall_ms : INT64_MAX;
    if (job_state->former != NULL) {
        wake_ms = (int64_t)job_state_retirement_ms(job_state, now);
    }
    for (const struct firing *firing = job_state->firings; firing != NULL; firing = firing->next) {
        if (firing->phase == FIRING_DELAYED) {
            wake_ms = smaller(wake_ms, (int64_t)firing->start_at_ms - (int64_t)now->boot_ms);
        } else if (firing->phase == FIRING_HELD || is_watched(job_state, firing)) {
            wake_ms = smaller(wake_ms, firing_last_start_ms(firing, job_state->job) + 1 - now->wall_ms);
        }
    }
    return (uint64_t)larger(wake_ms, 0);
}

/* ---- what the service says ---- */

void job_state_declared(struct job_state *job_state, int64_t changed_ms)
{
    job_state->is_declared = true;
    for (struct firing *firing = job_state->firings, *next; firing != NULL; firing = next) {
        next = firing->next;
        if (firing->phase != FIRING_HELD) {
            continue;
        }
        firing->phase = FIRING_DELAYED;
        if (firing->planned_s * SECOND_MS + JOB_STATE_LATE_MS < changed_ms) {
            firing_remove(job_state, firing); /* it never was a firing, so nothing is dropped */
        }
    }
}

void job_state_resume(struct job_state *job_state, int64_t planned_s, enum job_state_progress progress,
                      const struct moment *now)
{
    const struct config_job *job = job_state->job;
    int64_t late_ms = now->wall_ms - planned_s * SECOND_MS;
    bool is_wanted = late_ms <= on_time_ms(job) || progress == JOB_STATE_ATTEMPTED ||
                     progress == JOB_STATE_SERVICE_DOWN || (progress == JOB_STATE_REFUSED && job->window_ms != 0);
    if (late_ms < 0 || !is_wanted) {
        return;
    }
    struct firing firing = firing_planned(job_state, planned_s);
    struct firing *known = job_state_find(job_state, firing.occurrence);
    if (known != NULL && known->phase == FIRING_HELD) {
        known->phase = FIRING_DELAYED;
    }
    if (!timetable_fires_at(&job->timetable, planned_s)) { /* of an earlier expression, whose next firing is unknown */
        firing.ends_s = larger(firing.ends_s, (now->wall_ms + JOB_STATE_LATE_MS) / SECOND_MS);
    }
    if (known == NULL && !was_dealt_with(job_state, planned_s) && now->wall_ms <= firing_last_start_ms(&firing, job)) {
        (void)firing_add(job_state, &firing, now);
    }
}

void job_state_trigger(struct job_state *job_state, const char *occurrence, const struct moment *now)
{
    for (int i = 0; i < JOB_STATE_TRIGGERS; i++) {
        if (strcmp(job_state->triggers[i], occurrence) == 0) {
            return;
        }
    }
    struct firing firing = {.planned_s = now->wall_ms / SECOND_MS, .is_trigger = true, .phase = FIRING_DELAYED};
    firing.ends_s = firing.planned_s + FIRING_TRIGGER_WINDOW_MS / SECOND_MS;
    (void)snprintf(firing.occurrence, sizeof firing.occurrence, "%s", occurrence);
    if (job_state_find(job_state, occurrence) == NULL && firing_add(job_state, &firing, now)) {
        memcpy(job_state->triggers[job_state->trigger_count++ % JOB_STATE_TRIGGERS], firing.occurrence,
               FIRING_NAME_BYTES);
    }
}

/* ---- what becomes of a firing ---- */

void job_state_started(struct job_state *job_state, struct firing *firing)
{
    firing->phase = FIRING_RUNNING;
    firing->has_run = true;
    job_state->recent_runs |= 1;
}

void job_state_lost(struct job_state *job_state)
{
    job_state->recent_losses |= 1;
}

void job_state_drop_handicap(struct job_state *job_state)
{
    if (job_state->recent_losses == 0) {
        job_state->recent_runs = 0;
    }
}

void job_state_attempt_ended(struct job_state *job_state, struct firing *firing, const struct outcome *outcome,
                             const struct moment *now)
{
    firing->phase = FIRING_STANDBY;
    firing->has_run = true;
    job_state->runs[outcome->run]++;
    job_state->has_run = true;
    job_state->last_run = outcome->run;
    job_state->last_duration_ms = outcome->duration_ms;
    job_state->last_end_s = now->wall_ms / SECOND_MS;
    if (outcome->run == RUN_SUCCEEDED) {
        job_state->last_success_s = job_state->last_end_s;
    }
}

bool job_state_restart(struct job_state *job_state, struct firing *firing, bool is_error, const struct moment *now)
{
    if (job_state->job == NULL || firing->is_cancelled) {
        return false;
    }
    int64_t pause_ms = is_error ? smaller(RESTART_FIRST_MS << smaller(firing->restarts++, 5), RESTART_MOST_MS) : 0;
    int64_t left_ms = firing_last_start_ms(firing, job_state->job) - now->wall_ms;
    if (left_ms <= (is_error ? RESTART_FIRST_MS : 0)) {
        return false;
    }
    firing->phase = FIRING_DELAYED;
    firing->start_at_ms = now->boot_ms + (uint64_t)smaller(pause_ms, left_ms / 2);
    return true;
}

void job_state_finish(struct job_state *job_state, struct firing *firing, enum outcome_skip reason)
{
    job_state->skips[reason] += !firing->has_run;
    firing_remove(job_state, firing);
}
