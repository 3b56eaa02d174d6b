/* Finds the ancestors of a job (its parents, their parents, and so on) that keep it from starting. Whether a parent
 * blocks a job depends on the job's firing. The search uses the firing that the job is waiting to run, or if there is
 * none, assumes a trigger that is opened now. */
#include "core/ledger/lost_periods.h"
#include "core/ledger/parents.h"
#include "core/model/ledger.h"
#include "core/status/holds.h"
#include "core/status/parts.h"
#include "core/store/draft.h"
#include "core/store/job.h"
#include "core/store/job_halt.h"
#include "core/store/slab.h"

/* Returns the instant of the newest planned firing of any of the job's participants, or 0 if they have none. */
static int64_t newest_round_s(const struct lock_table *table, struct slice job)
{
    const struct pool progress = pool_of(POOL_PROGRESS, job);
    int64_t instant_s = 0;
    for (const struct pool_mark *mark = pool_first(table, progress, 0); mark != NULL;
         mark = pool_first(table, progress, pool_progress(instant_s + 1, PARENT_PENDING))) {
        instant_s = (int64_t)(mark->value / PARENT_VERDICTS);
    }
    return instant_s;
}

static bool parent_is_scripted(struct lock_table *table, struct slice id)
{
    const struct table_handle *handle = table_find(table, id);
    if (handle == NULL) {
        return false;
    }
    schedule_unpack(table_schedule(table, handle), &table->other);
    return job_is_scripted(table, &table->other.image);
}

static bool job_holds_lock(struct lock_table *table, struct slice job)
{
    const struct table_handle *plain = table_find(table, job);
    size_t n_plain_grants = 0;
    if (plain != NULL) {
        schedule_unpack(table_schedule(table, plain), &table->other);
        n_plain_grants = table->other.image.n_grants;
    }
    return n_plain_grants > 0 || pool_first(table, pool_of(POOL_GRANT, job), 0) != NULL;
}

static bool schedule_runs_firing_since(struct lock_table *table, struct slice id, int64_t instant_s)
{
    struct schedule_draft *draft = &table->draft;
    (void)table_open_draft(table, id);
    for (size_t i = 0; ledger_reach(draft, i) && draft->firings[i].planned_s >= instant_s; i++) {
        const struct firing_image *record = &draft->firings[i];
        if (record->state == FIRING_RUNNING && (record->rerun_of_s == 0 || record->rerun_of_s >= instant_s)) {
            return true;
        }
    }
    return false;
}

/* Whether the job is running its firing at `instant_s`, or a newer one. Of a rolling job's hosts, the one with the
 * oldest grant decides. */
static bool job_runs_firing_since(struct lock_table *table, struct slice job, int64_t instant_s)
{
    const struct pool_mark *grant = pool_first(table, pool_of(POOL_GRANT, job), 0);
    return schedule_runs_firing_since(table, grant != NULL ? grant->entry->id : job, instant_s);
}

/* Finds out whether `job` is waiting to run. For a rolling job, the result is that of the first undrained host that is
 * waiting, among at most STEP_SCHEDULES hosts. */
static struct pending_run job_find_pending_run(struct derivation *derivation, const struct ancestor *job)
{
    if (!job->is_rolling) {
        return schedule_find_pending_run(derivation, job->id);
    }
    struct pending_run pending = {0};
    bool may_be_waiting = false;
    struct pool_cursor at = pool_seek(derivation->table, pool_of(POOL_UNDRAINED, job->id), 0);
    const struct pool_mark *mark;
    for (size_t n = 0; !pending.is_waiting && n < STEP_SCHEDULES && (mark = pool_next(&at)) != NULL; n++) {
        pending = schedule_find_pending_run(derivation, mark->entry->id);
        may_be_waiting |= pending.may_be_waiting;
    }
    pending.may_be_waiting = may_be_waiting;
    return pending;
}

/* Whether a failed host halts the job, and will not run again without a trigger. The first failed host decides. */
static bool job_halt_needs_retry(struct derivation *derivation, struct slice job)
{
    const struct pool_mark *failed = pool_first(derivation->table, pool_of(POOL_HALT, job), 0);
    return job_is_halted(derivation->table, job) && failed != NULL &&
           !schedule_find_pending_run(derivation, failed->entry->id).is_waiting;
}

/* Whether a restore has lost the result of the schedule's last firing that was not excused. */
static bool schedule_result_is_unknown(struct lock_table *table, struct slice id)
{
    struct schedule_draft *draft = &table->draft;
    (void)table_open_draft(table, id);
    for (size_t i = 0; ledger_reach(draft, i); i++) {
        const struct firing_image *record = &draft->firings[i];
        if (!record->is_ahead && !firing_is_excused(record, schedule_has_job(&draft->image))) {
            return lost_periods_hide_result(&table->numbers, record);
        }
    }
    return false;
}

/* For a rolling job, the result is true if it is for any undrained host, among at most STEP_SCHEDULES. */
static bool ancestor_result_is_unknown(struct lock_table *table, const struct ancestor *job)
{
    if (!job->is_rolling) {
        return schedule_result_is_unknown(table, job->id);
    }
    struct pool_cursor at = pool_seek(table, pool_of(POOL_UNDRAINED, job->id), 0);
    const struct pool_mark *mark;
    for (size_t n = 0; n < STEP_SCHEDULES && (mark = pool_next(&at)) != NULL; n++) {
        if (schedule_result_is_unknown(table, mark->entry->id)) {
            return true;
        }
    }
    return false;
}

/* Returns a drained host without which the job cannot succeed, or an absent slice. A rolling job goes on without a
 * drained host, unless all of its hosts are drained, or that host's failure halts the job. */
static struct slice job_find_needed_drain(const struct lock_table *table, const struct ancestor *job)
{
    if (!job->is_rolling) {
        return job_find_drained_host(table, job->id);
    }
    bool has_undrained = pool_first(table, pool_of(POOL_UNDRAINED, job->id), 0) != NULL;
    if (has_undrained && !job_is_halted(table, job->id)) {
        return slice_of(NULL);
    }
    struct pool_cursor at = pool_seek(table, pool_of(has_undrained ? POOL_HALT : POOL_PARTICIPANT, job->id), 0);
    const struct pool_mark *mark;
    for (size_t n = 0; n < STEP_SCHEDULES && (mark = pool_next(&at)) != NULL; n++) {
        if (mark->entry->is_drained) {
            return mark->entry->host;
        }
    }
    return slice_of(NULL);
}

/* Returns a paused participant that still has to succeed, among at most STEP_SCHEDULES, or NULL. Without `has_round`,
 * the job needs a new round, and so all of its undrained hosts. */
static const struct pool_entry *job_find_paused_participant(const struct lock_table *table, const struct ancestor *job)
{
    struct pool_cursor at = pool_seek(table, (struct pool){POOL_PROGRESS, job->id, .key = 1}, 0);
    const struct pool_mark *mark;
    for (size_t n = 0; n < STEP_SCHEDULES && (mark = pool_next(&at)) != NULL; n++) {
        bool is_done = job->has_round && mark->value % PARENT_VERDICTS >= PARENT_SUCCEEDED;
        if (!is_done && !mark->entry->is_drained && freezes_find_over(table, mark->entry->id) != NULL) {
            return mark->entry;
        }
    }
    return NULL;
}

/* Sets `job->hold` and `job->held_host`. A hold on a single host is ignored while the job is running. */
static void ancestor_find_hold(struct lock_table *table, struct ancestor *job, bool holds_lock)
{
    job->hold = schedule_find_pause(table, job->id);
    if (holds_lock) {
        return;
    }
    job->held_host = job_find_needed_drain(table, job);
    if (slice_is_present(job->held_host)) {
        job->hold = host_find_drain(table, job->held_host);
        return;
    }
    const struct pool_entry *paused = freeze_is_in_force(&job->hold) ? NULL : job_find_paused_participant(table, job);
    if (paused != NULL) {
        job->hold = schedule_find_pause(table, paused->id);
        job->held_host = paused->host;
    }
}

/* A job on the current path of the depth-first search. */
struct step {
    struct ancestor job;
    struct waiting_firing firing; /* the job's firing, for which its parents are judged */
    struct slice unvisited;       /* the lines of its `after` that the search has yet to visit */
};

static struct slice parents_of(struct lock_table *table, struct slice job)
{
    const struct pool_entry *plain = pools_find(table, job);
    const struct constraints own = plain != NULL ? plain->rolling.constraints : (struct constraints){0};
    return job_constraints(table, job, &own).after;
}

/* Whether the job `parent->job.id` keeps the firing `child` from starting. If so, fills in the rest of `parent`. The id
 * must point into an `after` list, because the newline behind it is read too. */
static bool parent_blocks(struct lock_table *table, const struct ancestor_query *query,
                          const struct waiting_firing *child, struct step *parent)
{
    struct ancestor *job = &parent->job;
    struct parent_query parents;
    parents_find_plans(table, (struct slice){job->id.base, job->id.len + 1}, &parents);
    const struct timetable_plan *plan = &parents.plans[0];
    bool is_open = child->at_s != 0;
    const int64_t at_s = is_open ? child->at_s : query->now.wall_ms / 1000;
    const int64_t instant_s = plan->hash != 0 ? query->last_instant_s(query->arg, &plan->definition, at_s) : 0;
    const struct parent_facts facts = {.at_s = child->at_s, .instants_s = {instant_s}};
    const struct child_firing firing = {
        .facts = &facts, .trigger = is_open ? child->trigger : LIMIT_NUMBER_MAX, .is_rerun = child->is_rerun};
    struct slice blocking = {0};
    (void)parents_judge(table, &parents, &firing, &blocking);
    if (!slice_is_present(blocking)) {
        return false;
    }
    job->is_rolling = job_is_rolling(table, job->id);
    job->is_scripted = !job->is_rolling && parent_is_scripted(table, job->id);
    job->has_round = job->is_rolling && newest_round_s(table, job->id) == instant_s;
    bool holds_lock = job_holds_lock(table, job->id);
    bool is_permitted = permit_covers(query->permit, job->id);
    if (is_permitted) {
        ancestor_find_hold(table, job, holds_lock);
    }
    job->lacks_host = slice_is_present(job_absent_host_before(table, job->id, STAGE_LAST));
    job->is_result_unknown = table->numbers.lost_periods.count > 0 && ancestor_result_is_unknown(table, job);
    job->may_still_run = table_open_draft(table, job->id) != NULL && job_may_still_run(table);
    struct derivation derivation = {.table = table, .now = query->now};
    const struct pending_run pending = job_find_pending_run(&derivation, job);
    /* Hosts that wait in a halted round won't run until the failed host is triggered, so they don't make the job
     * pending. */
    bool needs_retry = job->has_round && job_halt_needs_retry(&derivation, job->id);
    job->is_pending = holds_lock || pending.may_be_waiting || (pending.is_waiting && !needs_retry);
    parent->firing = pending.firing;
    /* A job's parents only delay its start, so they don't matter to a run that has begun. */
    bool needs_start = pending.is_waiting || !holds_lock || !job_runs_firing_since(table, job->id, instant_s);
    parent->unvisited = is_permitted && needs_start ? parents_of(table, job->id) : slice_of(NULL);
    return true;
}

static const struct ancestor *ancestors_find(const struct ancestors *ancestors, struct slice id)
{
    for (size_t i = 0; i < ancestors->count; i++) {
        if (slice_equal(ancestors->list[i].id, id)) {
            return &ancestors->list[i];
        }
    }
    return NULL;
}

static void ancestor_note_parent(struct ancestor *job, const struct ancestor *parent)
{
    job->has_awaited_ancestor |= !ancestor_needs_trigger(parent) || parent->has_awaited_ancestor;
}

/* A depth-first search. STATUS_ANCESTORS limits the length of the path and the number of results together, so the
 * search also ends if the parents form a cycle. */
struct ancestors status_find_ancestors(struct lock_table *table, const struct ancestor_query *query)
{
    struct ancestors found = {0};
    struct step path[STATUS_ANCESTORS + 1] = {{.firing = query->child, .unvisited = query->after}};
    for (size_t depth = 0;;) {
        struct step *child = &path[depth];
        struct step parent = {0};
        if (depth + found.count < STATUS_ANCESTORS && lines_next(&child->unvisited, &parent.job.id)) {
            const struct ancestor *listed = ancestors_find(&found, parent.job.id);
            if (listed != NULL) {
                ancestor_note_parent(&child->job, listed);
            } else if (parent_blocks(table, query, &child->firing, &parent)) {
                path[++depth] = parent;
            }
        } else if (depth == 0) {
            return found;
        } else {
            if (ancestors_find(&found, child->job.id) == NULL) {
                found.list[found.count++] = child->job;
            }
            ancestor_note_parent(&path[--depth].job, &child->job);
        }
    }
}
