/* Decides which firings of a job this host handles. The job's *plan* is its position in the timetable. When a firing
 * comes due, the host either drops it or *takes it up*, which means that it creates a `struct pending` for it. */
#include "agent/job_state.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "base/clock.h"
#include "run/firing/times.h"
#include "run/firing/wait_table.h"

enum { SECOND_MS = 1000, YEAR_S = 366 * 86400 };
enum { WITHDRAWAL_MS = 500 }; /* time allowed for the withdrawal of a timetable to reach the service */

/* ---- the plan ---- */

/* Returns the current time for deciding which firings are due: this host's wall clock minus `early_ms`. */
static int64_t plan_ms(const struct job_state *job_state, const struct moment *now)
{
    return now->wall_ms - job_state->early_ms;
}

static int64_t offset_at(const struct job_state *job_state, int64_t at_s)
{
    const struct timetable *timetable = &job_state->job->timetable;
    return timetable->every_s == 0 ? zone_offset(timetable->zone, at_s) : 0;
}

static void plan_after(struct job_state *job_state, int64_t after_s)
{
    job_state->has_next = timetable_next(&job_state->job->timetable, after_s, &job_state->next_s);
    job_state->after_s = after_s;
    job_state->after_offset_s = offset_at(job_state, after_s);
    job_state->next_offset_s = offset_at(job_state, job_state->next_s);
}

/* Replans if an update of tzdata has changed the zone's UTC offsets. A timetable with fixed times of day continues from
 * the same local time, so that no firing is repeated or left out. */
static void follow_zone(struct job_state *job_state, const struct moment *now)
{
    int64_t shift_s = job_state->after_offset_s - offset_at(job_state, job_state->after_s);
    if (shift_s == 0 && job_state->next_offset_s == offset_at(job_state, job_state->next_s)) {
        return;
    }
    if (job_state->next_s * SECOND_MS + FIRING_ON_TIME_MS >= plan_ms(job_state, now)) {
        job_state->excused_ms = plan_ms(job_state, now);
    }
    bool is_fixed = timetable_has_fixed_times(&job_state->job->timetable, job_state->next_s);
    plan_after(job_state, job_state->after_s + (is_fixed ? shift_s : 0));
}

static int64_t on_time_ms(const struct config_job *job)
{
    int64_t ms = (int64_t)firing_on_time_ms(job->spec.jitter_ms, job->spec.wait_ms);
    return job->spec.window_ms != 0 ? MIN(ms, FIRING_ON_TIME_MS + (int64_t)job->spec.window_ms) : ms;
}

/* Makes the job's first plan, which may include its latest past firing. If the job has a new id, that firing may
 * already have run under the old id (see `since_s`). A crontab line then skips the firing. A YAML job runs it only if
 * the cluster already knew the new id at the planned time. */
void job_state_begin(struct job_state *job_state, const struct moment *now)
{
    const struct config_job *job = job_state->job;
    int64_t now_s = plan_ms(job_state, now) / SECOND_MS;
    int64_t back_ms = MAX(on_time_ms(job), job->spec.makes_up ? (int64_t)job->spec.window_ms : 0);
    int64_t latest_s;
    bool is_due =
        timetable_latest(&job->timetable, (plan_ms(job_state, now) - back_ms) / SECOND_MS, now_s, &latest_s) &&
        !(job->is_crontab_line && latest_s <= job_state->since_s);
    int64_t late_until_s = (plan_ms(job_state, now) - on_time_ms(job) - 1) / SECOND_MS;
    job_state->new_until_s = MAX(job_state->since_s, job->spec.makes_up ? late_until_s : 0);
    job_state->late_firing_s = is_due ? latest_s : 0;
    plan_after(job_state, is_due ? latest_s - 1 : now_s);
}

void job_state_plan(struct job_state *job_state, const struct moment *now)
{
    plan_after(job_state, plan_ms(job_state, now) / SECOND_MS);
}

static bool was_dealt_with(const struct job_state *job_state, int64_t planned_s)
{
    return planned_s >= job_state->dealt_from_s && planned_s <= job_state->dealt_to_s;
}

static void set_back(struct job_state *job_state, const struct moment *now)
{
    int64_t after_s = plan_ms(job_state, now) / SECOND_MS;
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

/* Adjusts the plan after the wall clock was stepped by `by_ms`. After a backward step of more than JOB_STATE_STEP_MS,
 * the clock is assumed to have been wrong before, so the plan starts over from the new time. */
void job_state_clock_set(struct job_state *job_state, int64_t by_ms, const struct moment *now)
{
    bool was_late = job_state->next_s * SECOND_MS + on_time_ms(job_state->job) < plan_ms(job_state, now) - by_ms;
    job_state->excused_ms = by_ms > 0 && by_ms <= JOB_STATE_STEP_MS && !was_late ? plan_ms(job_state, now) : 0;
    job_state->new_until_s = MIN(job_state->new_until_s, plan_ms(job_state, now) / SECOND_MS);
    if (by_ms < -JOB_STATE_STEP_MS) {
        job_state_plan(job_state, now);
    } else if (by_ms < 0) {
        set_back(job_state, now);
    }
}

/* Corrects the plan for a host clock that is `early_ms` ahead of the cluster's. If that is further ahead than was
 * known, the plan moves back, so firings that came due too early come due again. Repeating them is safe, because the
 * service knows which of them have run. */
bool job_state_follow_cluster(struct job_state *job_state, int64_t early_ms, const struct moment *now)
{
    const struct config_job *job = job_state->job;
    early_ms = job != nullptr && config_job_follows_cluster_clock(job) ? early_ms : 0;
    if (job == nullptr || early_ms == job_state->early_ms) {
        return false;
    }
    bool goes_back = early_ms > job_state->early_ms;
    job_state->early_ms = early_ms;
    if (goes_back) {
        job_state->dealt_from_s = job_state->dealt_to_s = job_state->excused_ms = 0;
        job_state_begin(job_state, now);
        job_state->new_until_s = MIN(job_state->new_until_s, plan_ms(job_state, now) / SECOND_MS);
    }
    for (struct pending *pending = job_state->pendings; pending != nullptr; pending = pending->next) {
        pending->firing.early_ms = pending->is_trigger ? 0 : early_ms;
        pending_apply_job(pending, job);
    }
    return true;
}

/* ---- the pending firings ---- */

/* Inserts a copy of `model` into the job's list, in order of planned time. Returns NULL without memory. */
static struct pending *pending_insert(struct job_state *job_state, const struct pending *model)
{
    struct pending **link = &job_state->pendings;
    while (*link != nullptr && (*link)->firing.planned_ms <= model->firing.planned_ms) {
        link = &(*link)->next;
    }
    struct pending *pending = malloc(sizeof *pending);
    if (pending == nullptr) {
        return nullptr;
    }
    *pending = *model;
    pending->next = *link;
    *link = pending;
    return pending;
}

/* Inserts a copy of `model` as a new firing, and sets the time of its first request. Returns NULL without memory. */
static struct pending *pending_add(struct job_state *job_state, const struct pending *model, const struct moment *now)
{
    struct pending *pending = pending_insert(job_state, model);
    if (pending == nullptr) {
        return nullptr;
    }
    struct firing *firing = &pending->firing;
    uint64_t delay_ms = pending_delay_ms(pending, job_state->job, job_state->holder, job_state->recent_runs);
    int64_t from_ms = pending->is_trigger ? plan_ms(job_state, now) : firing->planned_ms;
    firing->ask_ms = now->boot_ms + (uint64_t)MAX(from_ms + (int64_t)delay_ms - plan_ms(job_state, now), 0);
    firing->seed = firing_times_draw_ms(job_state->holder, job_state->schedule, firing->name, UINT32_MAX);
    job_state->recent_runs <<= 1;
    job_state->recent_losses <<= 1;
    return pending;
}

static struct pending pending_planned(struct job_state *job_state, int64_t planned_s, int64_t least_end_s)
{
    struct pending pending = {.job_state = job_state,
                              .planned_at_s = planned_s,
                              .firing.early_ms = job_state->early_ms,
                              .firing.planned_ms = planned_s * SECOND_MS};
    clock_format_s(planned_s, pending.firing.name);
    if (!timetable_next(&job_state->job->timetable, planned_s, &pending.ends_s)) {
        pending.ends_s = planned_s + YEAR_S;
    }
    pending.ends_s = MAX(pending.ends_s, least_end_s);
    pending_apply_job(&pending, job_state->job);
    return pending;
}

static void pending_remove(struct job_state *job_state, struct pending *pending)
{
    struct pending **link = &job_state->pendings;
    while (*link != pending) {
        link = &(*link)->next;
    }
    *link = pending->next;
    pending_drop_key(pending);
    free(pending);
}

struct pending *job_state_find(const struct job_state *job_state, const char *occurrence)
{
    struct pending *pending = job_state->pendings;
    while (pending != nullptr && strcmp(pending->firing.name, occurrence) != 0) {
        pending = pending->next;
    }
    return pending;
}

int job_state_count(const struct job_state *job_state, bool (*matches)(const struct pending *pending))
{
    int count = 0;
    for (const struct pending *pending = job_state->pendings; pending != nullptr; pending = pending->next) {
        count += matches(pending);
    }
    return count;
}

int job_state_compare(const void *one, const void *other)
{
    return strcmp(((const struct job_state *)one)->schedule, ((const struct job_state *)other)->schedule);
}

void job_state_close(struct job_state *job_state)
{
    while (job_state->pendings != nullptr) {
        pending_remove(job_state, job_state->pendings);
    }
    free(job_state->schedule);
}

void job_state_switch(struct job_state *job_state, struct job_state *previous, const struct moment *now)
{
    job_state->switched_s = plan_ms(job_state, now) / SECOND_MS;
    job_state_plan(job_state, now);
    for (struct pending *old = previous != nullptr ? previous->pendings : nullptr; old != nullptr; old = old->next) {
        if (!old->is_trigger && !old->is_catch_up && !old->is_accounted && old->child.pid == 0 &&
            old->cancelled_by == nullptr) {
            const struct pending pending = pending_planned(job_state, old->planned_at_s, 0);
            old->is_accounted = job_state_find(job_state, old->firing.name) == nullptr &&
                                pending_add(job_state, &pending, now) != nullptr;
            pending_cancel(old, "its job has another id now");
        }
    }
}

/* ---- firings that come due ---- */

/* Whether the firing was planned before the timetable's last change, or before the cluster knew the schedule id, as far
 * as the service has reported those times. Such a firing never belonged to this schedule. */
static bool predates_schedule(const struct job_state *job_state, int64_t planned_ms)
{
    int64_t planned_s = planned_ms / SECOND_MS;
    return planned_ms + FIRING_ON_TIME_MS < job_state->changed_ms ||
           (planned_s <= job_state->new_until_s && planned_s < job_state->known_since_s);
}

static bool drop(struct job_state *job_state, int64_t planned_s, enum outcome_skip reason, const char *text,
                 struct job_state_miss *miss)
{
    *miss = (struct job_state_miss){.reason = reason, .text = text};
    clock_format_s(planned_s, miss->occurrence);
    job_state->skips[reason]++;
    return true;
}

/* Like `drop`, for a firing that never belonged to this schedule, and so is not counted as skipped. */
static bool drop_predating(int64_t planned_s, struct job_state_miss *miss)
{
    *miss = (struct job_state_miss){
        .reason = SKIP_OTHER, .text = "it was due before the job had this id or timetable", .predates_schedule = true};
    clock_format_s(planned_s, miss->occurrence);
    return true;
}

/* Returns the planned time of the firing to take up next. Several firings may be due at once after the process was
 * suspended or the clock was stepped. Normally the latest is chosen. A job with a `window` instead gets the oldest
 * firing that is on time and still fits into its window, if there is one. */
static int64_t first_worth_asking(const struct job_state *job_state, const struct moment *now)
{
    const struct config_job *job = job_state->job;
    int64_t latest_s = job_state->next_s;
    (void)timetable_latest(&job->timetable, job_state->next_s - 1, plan_ms(job_state, now) / SECOND_MS, &latest_s);
    if (job->spec.window_ms == 0) {
        return latest_s;
    }
    int64_t back_ms = MIN(on_time_ms(job), (int64_t)(job->spec.window_ms - job->needs_ms));
    int64_t first_s = latest_s;
    (void)timetable_next(&job->timetable, MAX((plan_ms(job_state, now) - back_ms) / SECOND_MS, job_state->next_s) - 1,
                         &first_s);
    return MIN(first_s, latest_s);
}

/* Whether an agent that was off or suspended must read the ledger before it requests this firing. There are two cases:
 * - The job's windows overlap, so an older firing may still be open, and has to go first.
 * - The firing is late, and only the ledger can show what became of it meanwhile. A pause may have
 *   skipped it. Or it was waiting for a constraint or a `limit`, and has to keep waiting even if the host is drained.
 *   This case doesn't apply to a job that is rolling or waits for its whole `window`. */
static bool depends_on_ledger(const struct pending *pending, int64_t late_ms)
{
    const struct firing_rules *rules = &pending->firing.rules;
    bool may_have_backlog = pending->firing.window_end_ms > pending->ends_s * SECOND_MS;
    return may_have_backlog || (late_ms >= SECOND_MS && !rules->has_window && !rules->is_participant);
}

/* Advances the plan past the next due firing, and normally takes that firing up. If the firing is too old, drops it
 * instead, together with any later ones that are too old as well. Returns true if it has described a dropped firing in
 * `miss`. */
static bool take_up_next(struct job_state *job_state, const struct moment *now, struct job_state_miss *miss)
{
    int64_t planned_s = job_state->next_s;
    struct pending pending = pending_planned(job_state, planned_s, 0);
    int64_t first_s = first_worth_asking(job_state, now);
    int64_t late_ms = plan_ms(job_state, now) - MAX(planned_s * SECOND_MS, job_state->excused_ms);
    if (first_s != planned_s || (late_ms > on_time_ms(job_state->job) && !config_job_catches_up(job_state->job))) {
        plan_after(job_state, MAX(first_s - 1, planned_s));
        job_state->dealt_from_s = job_state->dealt_to_s = 0; /* so that `job_state_resume` may still take it up */
        job_state->knows_ledger = false;
        return drop(job_state, planned_s, SKIP_MISSED,
                    first_s > pending.ends_s ? ", and the firings that followed it" : "", miss);
    }
    bool follows = job_state->dealt_to_s != 0 && planned_s > job_state->dealt_to_s;
    job_state->dealt_from_s = follows ? job_state->dealt_from_s : planned_s;
    job_state->dealt_to_s = planned_s;
    plan_after(job_state, planned_s);
    if (job_state_find(job_state, pending.firing.name) != nullptr) {
        return false;
    }
    pending.may_predate_schedule = late_ms > FIRING_ON_TIME_MS || planned_s <= job_state->new_until_s;
    if (pending.may_predate_schedule && job_state->is_declared && predates_schedule(job_state, planned_s * SECOND_MS)) {
        return drop_predating(planned_s, miss);
    }
    bool awaits_ledger = !job_state->knows_ledger && depends_on_ledger(&pending, late_ms);
    pending.is_catch_up = (pending.may_predate_schedule && !job_state->is_declared) || awaits_ledger ||
                          job_state->job->legacy_id != nullptr;
    return pending_add(job_state, &pending, now) == nullptr &&
           drop(job_state, planned_s, SKIP_OTHER, "out of memory", miss);
}

bool job_state_advance(struct job_state *job_state, const struct moment *now, struct job_state_miss *miss)
{
    if (job_state->job != nullptr && job_state->has_next) {
        follow_zone(job_state, now);
    }
    while (job_state->job != nullptr && job_state->has_next &&
           job_state->next_s * SECOND_MS <= plan_ms(job_state, now)) {
        if (take_up_next(job_state, now, miss)) {
            return true;
        }
    }
    return false;
}

static bool is_waiting(const struct pending *pending)
{
    return !pending_is_running(pending) && pending->cancelled_by == nullptr;
}

/* Cancels the firings of a removed or invalid job. For any other job, cancels the oldest waiting firings beyond
 * JOB_STATE_PENDING_MAX: each may hold a connection, so they must not pile up behind a run that hangs. */
void job_state_cancel_surplus(struct job_state *job_state)
{
    int surplus = job_state_count(job_state, is_waiting) - JOB_STATE_PENDING_MAX;
    for (struct pending *pending = job_state->pendings; pending != nullptr; pending = pending->next) {
        if (job_state->job == nullptr) {
            pending_cancel(pending, "its job was removed from the configuration");
        } else if (job_state->job->problem != nullptr) {
            pending_cancel(pending, "its job has an error");
        } else if (surplus > 0 && is_waiting(pending)) {
            pending_cancel(pending, "too many firings are pending");
            surplus--;
        }
    }
}

/* Returns how much longer the old id of an edited crontab line may stay active: 0 once it has no firings left to
 * finish, and otherwise until shortly before its next firing. The id's timetable must be withdrawn by then, or the
 * service would record that firing as missed. */
uint64_t job_state_retirement_ms(const struct job_state *job_state, const struct moment *now)
{
    for (const struct pending *pending = job_state->pendings; pending != nullptr; pending = pending->next) {
        if (pending->cancelled_by == nullptr) {
            return (uint64_t)MAX(job_state->next_s * SECOND_MS - WITHDRAWAL_MS - plan_ms(job_state, now), 0);
        }
    }
    return 0;
}

uint64_t job_state_wake_ms(const struct job_state *job_state, const struct moment *now)
{
    if (job_state->former != nullptr) {
        return job_state_retirement_ms(job_state, now);
    }
    bool has_next = job_state->job != nullptr && job_state->has_next;
    return has_next ? (uint64_t)MAX(job_state->next_s * SECOND_MS - plan_ms(job_state, now), 0) : UINT64_MAX;
}

/* ---- notices from the service ---- */

bool job_state_declared(struct job_state *job_state, int64_t changed_ms, struct job_state_miss *miss)
{
    job_state->is_declared = job_state->knows_ledger = true;
    job_state->changed_ms = changed_ms;
    for (struct pending *pending = job_state->pendings; pending != nullptr; pending = pending->next) {
        if (pending->is_catch_up && pending->may_predate_schedule &&
            predates_schedule(job_state, pending->firing.planned_ms)) {
            int64_t planned_s = pending->planned_at_s;
            pending_remove(job_state, pending);
            return drop_predating(planned_s, miss);
        }
        pending->is_catch_up = false;
    }
    return false;
}

/* Whether a host that was refused for `obstacle` would still be requesting the lock `late_ms` after the planned
 * time. */
static bool still_waits(const struct config_job *job, enum wait_obstacle obstacle, int64_t late_ms)
{
    const struct firing_rules rules = pending_rules(job);
    return (uint64_t)late_ms < wait_table_limit_ms(&rules, obstacle);
}

static bool is_worth_resuming(const struct config_job *job, enum job_state_progress progress, int64_t late_ms)
{
    switch (progress) {
    /* No host has requested the firing. A late start is worthwhile for a rolling job, since no other host can take this
     * host's turn, and for an `@at` job, which has no later firing. */
    case JOB_STATE_UNASKED:
        return job->spec.is_rolling || timetable_is_at(&job->timetable);
    case JOB_STATE_SKIPPED: /* a parent that was skipped may still succeed */
        return job->spec.constraints.after != nullptr;
    /* If a pause makes a host skip its turn in a round, the service closes that firing. So a firing that is still open
     * was only delayed by the pause. */
    case JOB_STATE_PAUSED:
        return still_waits(job, WAIT_FOR_PAUSE_IN_ROUND, late_ms);
    case JOB_STATE_BLOCKED:
        return still_waits(job, WAIT_FOR_EARLIER_RUN, late_ms);
    case JOB_STATE_REBOOTING:
        return still_waits(job, WAIT_FOR_REBOOT, late_ms) || timetable_is_at(&job->timetable);
    /* A refused firing is treated like a waiting one, because it may have been waiting for a constraint or a `limit`
     * before the refusal. */
    case JOB_STATE_REFUSED:
    case JOB_STATE_WAITING:
        return still_waits(job, job->limit != nullptr ? WAIT_FOR_LIMIT : WAIT_FOR_SLOT, late_ms);
    default:
        return true;
    }
}

/* Returns how late the firing at `planned_s` may be for an agent that was off or suspended to request it, whatever
 * `is_worth_resuming` says. A pause is meant to skip the firing, so it leaves only the time until a running agent would
 * have sent its first request and used up its `wait`. */
static int64_t grace_ms(struct job_state *job_state, int64_t planned_s, enum job_state_progress progress)
{
    const struct config_job *job = job_state->job;
    if (progress != JOB_STATE_PAUSED) {
        return on_time_ms(job);
    }
    const struct pending pending = pending_planned(job_state, planned_s, 0);
    return (int64_t)(pending_delay_ms(&pending, job, job_state->holder, 0) + job->spec.wait_ms);
}

/* Cancels the catch-up of the firing at `planned_s`, which came due while the job was paused. A catch-up makes up for
 * the time that the host was off, but must not run a firing that a pause has skipped. */
static void cancel_catch_up(struct job_state *job_state, int64_t planned_s)
{
    for (struct pending *pending = job_state->pendings; pending != nullptr; pending = pending->next) {
        if (pending->is_catch_up && pending->planned_at_s == planned_s) {
            pending_cancel(pending, "it came due during a pause");
        }
    }
}

void job_state_resume(struct job_state *job_state, int64_t planned_s, enum job_state_progress progress,
                      const struct moment *now)
{
    const struct config_job *job = job_state->job;
    int64_t late_ms = plan_ms(job_state, now) - planned_s * SECOND_MS;
    bool is_wanted = late_ms <= grace_ms(job_state, planned_s, progress) || is_worth_resuming(job, progress, late_ms);
    if (!is_wanted && progress == JOB_STATE_PAUSED) {
        cancel_catch_up(job_state, planned_s);
    }
    if (late_ms < 0 || planned_s <= job_state->switched_s || !is_wanted) {
        return;
    }
    /* A window ends by default at the next firing. If this firing stems from an earlier cron expression, only the
     * service knows its successor, so the firing waits until the service closes it. */
    bool is_planned = timetable_fires_at(&job->timetable, planned_s);
    struct pending pending = pending_planned(job_state, planned_s, is_planned ? 0 : planned_s + YEAR_S);
    struct pending *known = job_state_find(job_state, pending.firing.name);
    if (known != nullptr) {
        known->is_catch_up = false;
    } else if (!was_dealt_with(job_state, planned_s) && firing_left_ms(&pending.firing, now->wall_ms) > 0) {
        known = pending_add(job_state, &pending, now);
    }
    if (known != nullptr) {
        known->firing.is_attempted |= progress == JOB_STATE_ATTEMPTED;
        known->firing.awaits_turn |= progress == JOB_STATE_WAITING;
    }
}

void job_state_trigger(struct job_state *job_state, const char *occurrence, int64_t planned_at_s, bool is_rerun,
                       const struct moment *now)
{
    for (int i = 0; i < JOB_STATE_TRIGGERS; i++) {
        if (strcmp(job_state->triggers[i], occurrence) == 0) {
            return;
        }
    }
    int64_t now_s = now->wall_ms / SECOND_MS;
    struct pending pending = {.job_state = job_state,
                              .firing = {.planned_ms = now_s * SECOND_MS, .is_rerun = is_rerun},
                              .planned_at_s = planned_at_s,
                              .ends_s = now_s + PENDING_TRIGGER_WINDOW_MS / SECOND_MS,
                              .is_trigger = true};
    (void)snprintf(pending.firing.name, sizeof pending.firing.name, "%s", occurrence);
    pending_apply_job(&pending, job_state->job);
    if (job_state_find(job_state, occurrence) == nullptr && pending_add(job_state, &pending, now) != nullptr) {
        (void)snprintf(job_state->triggers[job_state->trigger_count++ % JOB_STATE_TRIGGERS], JOB_STATE_TRIGGER_BYTES,
                       "%s", occurrence);
    }
}

/* ---- the progress and end of a firing ---- */

struct pending *job_state_adopt(const struct pending *model)
{
    struct job_state *job_state = model->job_state;
    struct pending *waiting = job_state_find(job_state, model->firing.name);
    struct pending *pending = pending_insert(job_state, model);
    if (pending == nullptr) {
        return nullptr;
    }
    if (waiting != nullptr) {
        waiting->is_accounted = true;
        pending_cancel(waiting, "its turn was resumed");
    }
    if (job_state->job != nullptr) {
        if (!pending->is_trigger && timetable_fires_at(&job_state->job->timetable, pending->planned_at_s)) {
            /* Recompute the window's end, because the stored one was based on the clock before the reboot. */
            (void)timetable_next(&job_state->job->timetable, pending->planned_at_s, &pending->ends_s);
        }
        pending->firing.early_ms = pending->is_trigger ? 0 : job_state->early_ms;
        pending_apply_job(pending, job_state->job);
    }
    pending->is_accounted = true;
    return pending;
}

void job_state_started(struct pending *pending)
{
    pending->is_accounted = true;
    pending->job_state->recent_runs |= 1;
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

void job_state_attempt_ended(struct pending *pending, const struct outcome *outcome, const struct moment *now)
{
    struct job_state *job_state = pending->job_state;
    pending->is_accounted = true;
    job_state->runs[outcome->run]++;
    job_state->has_run = true;
    job_state->last_run = outcome->run;
    job_state->last_duration_ms = outcome->duration_ms;
    job_state->last_end_s = now->wall_ms / SECOND_MS;
    if (outcome->run == RUN_SUCCEEDED) {
        job_state->last_success_s = job_state->last_end_s;
    }
}

void job_state_finish(struct pending *pending, enum outcome_skip reason)
{
    pending->job_state->skips[reason] += !pending->is_accounted;
    pending_remove(pending->job_state, pending);
}
