/* Finds the parent that keeps a job from starting. That depends on the job's firing: the one that it is waiting to run,
 * or else the one that a trigger would open now. */
#include "core/ledger/parents.h"
#include "core/model/ledger.h"
#include "core/status/holds.h"
#include "core/status/parts.h"
#include "core/store/draft.h"
#include "core/store/freezes.h"
#include "core/store/job.h"
#include "core/store/slab.h"

/* Returns the instant of the newest planned firing of any of the job's participants, or 0 if they have none. */
static int64_t newest_round_s(const struct lock_table *table, struct slice job)
{
    const struct pool progress = pool_of(POOL_PROGRESS, job);
    int64_t instant_s = 0;
    for (const struct pool_mark *mark = pool_first(table, progress, 0); mark != nullptr;
         mark = pool_first(table, progress, pool_progress(instant_s + 1, PARENT_PENDING))) {
        instant_s = (int64_t)(mark->value / PARENT_VERDICTS);
    }
    return instant_s;
}

/* Whether one of at most STEP_SCHEDULES participants has rerun an older firing since the round at `instant_s`. Such a
 * success doesn't count for the round, but `trigger --remaining` would leave that host out. */
static bool round_is_followed_by_rerun(struct lock_table *table, struct slice job, int64_t instant_s)
{
    struct schedule_draft *draft = &table->other;
    struct pool_cursor at = pool_seek(table, pool_of(POOL_UNDRAINED, job), 0);
    const struct pool_mark *mark;
    for (size_t n = 0; n < STEP_SCHEDULES && (mark = pool_next(&at)) != nullptr; n++) {
        schedule_unpack(table_schedule_at(table, mark->entry->slot), draft);
        for (size_t i = 0; ledger_reach(draft, i) && draft->firings[i].planned_s >= instant_s; i++) {
            const struct firing_image *record = &draft->firings[i];
            if (record->state == FIRING_SUCCEEDED && record->rerun_of_s != 0 && record->rerun_of_s < instant_s) {
                return true;
            }
        }
    }
    return false;
}

static bool job_holds_lock(struct lock_table *table, struct slice job)
{
    const struct table_handle *plain = table_find(table, job);
    size_t n_plain_grants = 0;
    if (plain != nullptr) {
        schedule_unpack(table_schedule(table, plain), &table->other);
        n_plain_grants = table->other.image.n_grants;
    }
    return n_plain_grants > 0 || pool_first(table, pool_of(POOL_GRANT, job), 0) != nullptr;
}

/* Finds out whether `job` is waiting to run. For a rolling job, the result is that of the first undrained host that is
 * waiting, among at most STEP_SCHEDULES hosts. */
static struct pending_run job_find_pending_run(struct lock_table *table, struct slice job, bool is_rolling,
                                               struct status_time now)
{
    struct derivation derivation = {.table = table, .now = now};
    if (!is_rolling) {
        return schedule_find_pending_run(&derivation, job);
    }
    struct pending_run pending = {0};
    struct pool_cursor at = pool_seek(table, pool_of(POOL_UNDRAINED, job), 0);
    const struct pool_mark *mark;
    for (size_t n = 0; !pending.is_waiting && n < STEP_SCHEDULES && (mark = pool_next(&at)) != nullptr; n++) {
        pending = schedule_find_pending_run(&derivation, mark->entry->id);
    }
    return pending;
}

/* Whether a child goes on without this participant, provided that another one succeeds. */
static bool participant_is_left_out(struct lock_table *table, const struct pool_entry *participant)
{
    if (!freezes_pause_host(table, participant->id, participant->job, nullptr)) {
        return false;
    }
    schedule_unpack(table_schedule_at(table, participant->slot), &table->other);
    return !participant_has_failed(&table->other.image);
}

/* Returns a paused participant that still has to succeed, among at most STEP_SCHEDULES, or NULL. Without `has_round`,
 * the job needs a new round, and so all of its undrained hosts that are not left out. */
static const struct pool_entry *job_find_paused_participant(struct lock_table *table, const struct blocking_parent *job)
{
    const struct pool_entry *left_out = nullptr;
    bool has_other_host = false;
    struct pool_cursor at = pool_seek(table, (struct pool){POOL_PROGRESS, job->id, .key = 1}, 0);
    const struct pool_mark *mark;
    for (size_t n = 0; n < STEP_SCHEDULES && (mark = pool_next(&at)) != nullptr; n++) {
        bool is_done = job->has_round && mark->value % PARENT_VERDICTS >= PARENT_SUCCEEDED;
        if (is_done || mark->entry->is_drained || freezes_find_over(table, mark->entry->id) == nullptr) {
            has_other_host |= !mark->entry->is_drained;
        } else if (!participant_is_left_out(table, mark->entry)) {
            return mark->entry;
        } else if (left_out == nullptr) {
            left_out = mark->entry;
        }
    }
    return has_other_host ? nullptr : left_out;
}

/* Sets `job->hold` and `job->held_host`. A hold on a single host is ignored while the job is running. */
static void parent_find_hold(struct lock_table *table, struct blocking_parent *job)
{
    job->hold = schedule_find_pause(table, job->id);
    if (job->pending.is_running) {
        return;
    }
    job->held_host = job->is_rolling ? slice_of(nullptr) : job_find_drained_host(table, job->id);
    if (slice_is_present(job->held_host)) {
        job->hold = host_find_drain(table, job->held_host);
        return;
    }
    const struct pool_entry *paused =
        freeze_is_in_force(&job->hold) ? nullptr : job_find_paused_participant(table, job);
    if (paused != nullptr) {
        job->hold = schedule_find_pause(table, paused->id);
        job->held_host = paused->host;
    }
}

/* What a child's firing needs of one parent. */
struct parent_need {
    enum outcome_code code; /* OUTCOME_DONE, or why the parent keeps the child from starting */
    int64_t instant_s;      /* of the parent's firing that the child needs */
    bool has_timetable;
};

static struct blocking_parent parent_describe(struct lock_table *table, const struct parent_search *search,
                                              struct slice id, struct parent_need need)
{
    struct blocking_parent job = {.id = id,
                                  .is_skipped = need.code == OUTCOME_PARENT_SKIPPED,
                                  .is_rolling = job_is_rolling(table, id),
                                  .is_hidden = !permit_covers(search->permit, id)};
    if (job.is_hidden) {
        return job;
    }
    job.lacks_timetable = !need.has_timetable;
    job.has_problem = job_has_problem(table, id, search->now);
    job.has_round = job.is_rolling && newest_round_s(table, id) == need.instant_s &&
                    !round_is_followed_by_rerun(table, id, need.instant_s);
    job.may_still_run = table_open_draft(table, id) != nullptr && job_may_still_run(table);
    job.pending = job_find_pending_run(table, id, job.is_rolling, search->now);
    job.pending.is_running = job_holds_lock(table, id);
    job.seen_token = job_find_seen_token(table, id);
    parent_find_hold(table, &job);
    return job;
}

/* The id must point into an `after` list, because the newline behind it is read too. */
static struct parent_need child_find_need(struct lock_table *table, const struct parent_search *search, struct slice id,
                                          struct waiting_firing child)
{
    struct parent_query parents;
    parents_find_plans(table, (struct slice){id.base, id.len + 1}, &parents);
    const struct timetable_plan *plan = &parents.plans[0];
    const int64_t at_s = child.at_s != 0 ? child.at_s : search->now.wall_ms / 1000;
    const int64_t instant_s = plan->hash != 0 ? search->last_instant_s(search->arg, &plan->definition, at_s) : 0;
    const struct parent_facts facts = {.at_s = child.at_s, .instants_s = {instant_s}};
    const struct child_firing firing = {.facts = &facts, .trigger = child.trigger, .is_rerun = child.is_rerun};
    return (struct parent_need){.code = parents_judge(table, &parents, &firing, &(struct slice){0}),
                                .instant_s = instant_s,
                                .has_timetable = plan->hash != 0};
}

/* Higher means that the operator can do more about the parent. 0: there is no parent. */
static int parent_rank(const struct blocking_parent *job)
{
    if (!slice_is_present(job->id)) {
        return 0;
    }
    if (job->is_hidden || job->pending.is_running || job->pending.is_waiting) {
        return job->has_problem ? 2 : 1;
    }
    return job->has_problem ? 4 : 3;
}

static struct blocking_parent firing_find_parent(struct lock_table *table, const struct parent_search *search,
                                                 struct slice after, struct waiting_firing child)
{
    struct blocking_parent found = {0};
    for (struct slice id; lines_next(&after, &id);) {
        const struct parent_need need = child_find_need(table, search, id, child);
        if (need.code != OUTCOME_DONE) {
            const struct blocking_parent parent = parent_describe(table, search, id, need);
            found = parent_rank(&parent) > parent_rank(&found) ? parent : found;
        }
    }
    return found;
}

void status_find_parent(struct lock_table *table, const struct parent_search *search, struct job_status *child)
{
    struct job_cause *cause = &child->cause;
    const struct slice after = child->constraints.after;
    if (cause->retry.pending.is_waiting) {
        cause->parent = firing_find_parent(table, search, after, cause->retry.pending.firing);
        return;
    }
    if (search->rerun_s != 0) {
        const struct waiting_firing rerun = {.at_s = search->rerun_s, .trigger = LIMIT_NUMBER_MAX, .is_rerun = true};
        cause->is_rerun_blocked = slice_is_present(firing_find_parent(table, search, after, rerun).id);
    }
    if (search->rerun_s == 0 || cause->is_rerun_blocked) {
        cause->parent = firing_find_parent(table, search, after, (struct waiting_firing){.trigger = LIMIT_NUMBER_MAX});
    }
}

void status_find_idle_parent(struct lock_table *table, const struct parent_search *search, struct job_status *child)
{
    if (child->constraints.after.len == 0) {
        return;
    }
    const struct pending_run pending =
        job_find_pending_run(table, child->id, job_is_rolling(table, child->id), search->now);
    if (!pending.firing.waits_for_parent) {
        return;
    }
    const struct blocking_parent parent = firing_find_parent(table, search, child->constraints.after, pending.firing);
    if (!parent.is_hidden && !parent.is_skipped && !parent.pending.is_running) {
        child->cause.retry.pending = pending;
        child->cause.parent = parent;
    }
}
