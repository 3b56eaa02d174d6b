/* Builds the views of a schedule for commands' outcomes, events and reads. A view is made from a draft, but its slices
 * point into the table's memory, usually the packed block. So a view outlives the draft, and is valid until the table's
 * next change. */
#include "core/store/view.h"

#include <stdlib.h>
#include <string.h>

#include "core/store/downtime.h"
#include "core/store/draft.h"
#include "core/store/index.h"
#include "core/store/slab.h"
#include "core/store/table.h"

struct grant_view grant_view_of(const struct lock_table *table, struct schedule_draft *draft,
                                const struct grant_image *grant)
{
    const struct run_image *run = draft_find_run(draft, grant->token);
    CHECK(run != nullptr);
    struct grant_view view = {
        .schedule_id = draft->image.id,
        .holder = run->holder,
        .occurrence = run->occurrence,
        .metadata = grant->metadata,
        .token = grant->token,
        .ttl_ms = grant->ttl_ms,
        .acquired_wall_ms = run->acquired_wall_ms,
        .attempt = run->attempt,
        .is_revoking = grant->is_revoking,
        .is_provisional = run->is_unconfirmed,
        .lets_expire = run->lets_expire,
        .phase = grant->phase,
        .phase_wall_ms = grant->phase_wall_ms,
    };
    if (grant->deadline_ms == SCHEDULE_NEVER_MS) {
        view.remaining_ms = GRANT_ENDLESS_MS;
        return view;
    }
    view.remaining_ms = grant->deadline_ms - table->numbers.now_ms;
    view.expires_wall_ms = table->numbers.wall_ms + (int64_t)view.remaining_ms;
    return view;
}

struct run_view run_view_of(const struct schedule_draft *draft, const struct run_image *run)
{
    struct run_view view = {
        .schedule_id = draft->image.id,
        .holder = run->holder,
        .occurrence = run->occurrence,
        .actor = run->actor,
        .reason = run->reason,
        .token = run->token,
        .duration_ms = run->outcome == RUN_RUNNING ? 0 : run_duration_ms(run),
        .acquired_wall_ms = run->acquired_wall_ms,
        .ended_wall_ms = run->ended_wall_ms,
        .outcome = (enum run_outcome)run->outcome,
        .late_outcome = run->late_outcome,
        .report = run->report,
        .is_unreported = run_is_unreported(run),
        .has_outlived_lock = run->outlived_ms != 0,
        .attempt = run->attempt,
    };
    return view;
}

/* When the schedule becomes overdue, in state time, or UINT64_MAX if its policy has no `expected_every_ms`. The
 * interval counts from the last success, or from the policy's creation if there has been no success since then. Outages
 * of the service count as elapsed time. */
static uint64_t overdue_ms_of(const struct table_image *numbers, const struct schedule_image *image)
{
    uint64_t since_ms = image->policy.created_ms;
    if (image->policy.policy.expected_every_ms == 0) {
        return UINT64_MAX;
    }
    if (image->has_success && image->last_success_ms > since_ms) {
        since_ms = image->last_success_ms;
    }
    return downtime_end_ms(numbers, since_ms, image->policy.policy.expected_every_ms);
}

struct policy_view policy_view_of(const struct lock_table *table, const struct schedule_draft *draft)
{
    CHECK(draft->image.has_policy);
    struct policy_view view = {
        .schedule_id = draft->image.id,
        .policy = draft->image.policy.policy,
        .has_success = draft->image.has_success,
        .last_success_wall_ms = draft->image.last_success_wall_ms,
        .overdue_ms = overdue_ms_of(&table->numbers, &draft->image),
    };
    return view;
}

static int compare_ends(const void *left, const void *right)
{
    const struct grant_view *a = left;
    const struct grant_view *b = right;
    if (a->remaining_ms != b->remaining_ms) {
        return a->remaining_ms < b->remaining_ms ? -1 : 1;
    }
    return (a->token > b->token) - (a->token < b->token);
}

size_t grant_views_of(const struct lock_table *table, struct schedule_draft *draft,
                      struct grant_view views[LIMIT_SLOTS])
{
    size_t n = draft->image.n_grants;
    for (size_t i = 0; i < n; i++) {
        views[i] = grant_view_of(table, draft, &draft->grants[i]);
    }
    if (n > 1) {
        qsort(views, n, sizeof views[0], compare_ends);
    }
    return n;
}

void outcome_set_run(struct outcome *outcome, const struct schedule_draft *draft, const struct run_image *run)
{
    if (run != nullptr) {
        outcome->has_run = true;
        outcome->run = run_view_of(draft, run);
    }
}

void outcome_set_grant(struct outcome *outcome, const struct lock_table *table, struct schedule_draft *draft,
                       const struct grant_image *grant)
{
    outcome->has_grant = true;
    outcome->grant = grant_view_of(table, draft, grant);
}

void outcome_set_holders(struct outcome *outcome, struct lock_table *table, struct schedule_draft *draft)
{
    outcome->n_holders = grant_views_of(table, draft, table->outcome_holders);
    outcome->holders = table->outcome_holders;
    for (size_t i = 0; i < outcome->n_holders; i++) {
        table->outcome_holders[i].metadata = (struct slice){0};
    }
}

void outcome_refuse_lost(struct outcome *outcome, struct lock_table *table, struct schedule_draft *draft,
                         const struct run_image *run)
{
    outcome->code = OUTCOME_LOCK_LOST;
    outcome_set_run(outcome, draft, run);
    if (draft->image.n_grants > 0) {
        const struct grant_image *first = draft_find_grant(draft, schedule_image_due(&draft->image).token);
        table->outcome_holders[0] = grant_view_of(table, draft, first != nullptr ? first : &draft->grants[0]);
        table->outcome_holders[0].metadata = (struct slice){0};
        outcome->holders = table->outcome_holders;
        outcome->n_holders = 1;
    }
}

struct slice text_keep(uint8_t *at, struct slice text)
{
    if (!slice_is_present(text)) {
        return text;
    }
    memcpy(at, text.base, text.len);
    return (struct slice){.base = at, .len = text.len};
}

void outcome_refuse_field(struct outcome *outcome, const char *field)
{
    outcome->code = OUTCOME_INVALID_FIELD;
    outcome->field = field;
}

/* Returns the run that ended last, or NULL. Runs are stored in the order of their grants, which need not be the order
 * in which they ended. */
static const struct run_image *last_ended(const struct schedule_image *image)
{
    const struct run_image *last = nullptr;
    for (size_t i = 0; i < image->n_runs; i++) {
        const struct run_image *run = &image->runs[i];
        if (run->outcome != RUN_RUNNING && (last == nullptr || run->ended_ms >= last->ended_ms)) {
            last = run;
        }
    }
    return last;
}

void lock_table_view(struct lock_table *table, struct slice schedule_id, struct schedule_view *view)
{
    *view = (struct schedule_view){.frozen = lock_table_is_frozen(table, schedule_id)};
    const struct table_handle *handle = table_find(table, schedule_id);
    if (handle == nullptr) {
        return;
    }
    schedule_unpack(table_schedule(table, handle), &table->draft);
    view->n_holders = grant_views_of(table, &table->draft, table->view_holders);
    view->holders = table->view_holders;
    const struct run_image *last = last_ended(&table->draft.image);
    if (last != nullptr) {
        view->has_last_run = true;
        view->last_run = run_view_of(&table->draft, last);
    }
}

bool lock_table_policy(struct lock_table *table, struct slice schedule_id, struct policy_view *view)
{
    (void)table_open_draft(table, schedule_id);
    if (!table->draft.image.has_policy) {
        return false;
    }
    *view = policy_view_of(table, &table->draft);
    return true;
}

size_t lock_table_runs(struct lock_table *table, struct slice schedule_id, size_t max, struct run_view *runs)
{
    (void)table_open_draft(table, schedule_id);
    const struct schedule_image *image = &table->draft.image;
    size_t n = 0;
    for (size_t i = image->n_runs; i-- > 0 && n < max;) {
        runs[n++] = run_view_of(&table->draft, &image->runs[i]);
    }
    return n;
}

/* ---- statistics of runs ---- */

static bool run_says_how_long(const struct run_image *run)
{
    return run->outcome == RUN_SUCCEEDED || (run->outcome == RUN_ENDED && !run->lets_expire) ||
           run->outcome == RUN_FAILED || (run->outcome == RUN_EXPIRED && run_counts(run));
}

static int compare_durations(const void *left, const void *right)
{
    const uint64_t *a = left;
    const uint64_t *b = right;
    return (*a > *b) - (*a < *b);
}

/* The nearest-rank percentile: the smallest duration that is at least as long as `percent` % of all durations. */
static uint64_t nearest_rank(const uint64_t *sorted, size_t n, size_t percent)
{
    return sorted[(n * percent + 99) / 100 - 1];
}

/* Counts the runs that failed or expired since the last one that succeeded or was released as `ended`, which also ends
 * a series of problems in status. An expired run is counted only if it counts as an attempt (`run_counts`). Also finds
 * the time of the latest expiry among all kept runs. */
static void count_failures(const struct schedule_image *image, struct schedule_statistics *statistics)
{
    for (size_t i = image->n_runs; i-- > 0 && !run_closes_occurrence(&image->runs[i]);) {
        const struct run_image *run = &image->runs[i];
        statistics->n_failures += run_has_failed(run) || (run->outcome == RUN_EXPIRED && run_counts(run));
    }
    for (size_t i = 0; i < image->n_runs; i++) {
        const struct run_image *run = &image->runs[i];
        if (run->outcome == RUN_EXPIRED &&
            (!statistics->has_expired || run->ended_wall_ms > statistics->last_expired_wall_ms)) {
            statistics->has_expired = true;
            statistics->last_expired_wall_ms = run->ended_wall_ms;
        }
    }
}

void lock_table_statistics(struct lock_table *table, struct slice schedule_id, struct schedule_statistics *statistics)
{
    uint64_t durations[DRAFT_RUNS];
    const struct run_image *last = nullptr;
    size_t n = 0;
    (void)table_open_draft(table, schedule_id);
    const struct schedule_image *image = &table->draft.image;
    for (size_t i = 0; i < image->n_runs; i++) {
        const struct run_image *run = &image->runs[i];
        if (run_says_how_long(run)) {
            durations[n++] = run_duration_ms(run);
            last = last == nullptr || run->ended_ms >= last->ended_ms ? run : last;
        }
    }
    *statistics = (struct schedule_statistics){.n_runs = n};
    count_failures(image, statistics);
    if (n == 0) {
        return;
    }
    qsort(durations, n, sizeof durations[0], compare_durations);
    statistics->p50_ms = nearest_rank(durations, n, 50);
    statistics->p95_ms = nearest_rank(durations, n, 95);
    statistics->p99_ms = nearest_rank(durations, n, 99);
    statistics->last_ms = run_duration_ms(last);
}

bool schedule_estimate_is_risky(const struct policy *policy, const struct schedule_statistics *statistics)
{
    return statistics->n_runs > 0 && policy->estimate_ms > 0 && statistics->p99_ms > policy->estimate_ms;
}
