/* schedule_metrics: the per-schedule series of GET /metrics. */
#include "metrics/schedule_metrics.h"

#include <string.h>

#include "auth/scoped_list.h"
#include "base/check.h"
#include "core/model/instant.h"
#include "metrics/prometheus_text.h"

enum family {
    LAST_SUCCESS,
    LAST_RUN_DURATION,
    OVERDUE,
    FROZEN,
    FAILURES,
    LAST_EXPIRY,
    ESTIMATE_RISKY,
    OLDEST_LOCK,
    NEAR_DEADLINE,
    NEXT_FIRING,
    LAST_MISSED,
    LAST_FAILED,
    RESULT_UNKNOWN,
    CONFLICTS,
    LAST_UNPLANNED,
};

/* A holder that renews in time is expected to keep at least 1/NEAR_DEADLINE_PART of its lock's TTL left. */
enum { NEAR_DEADLINE_PART = 5 };

enum { PORTION_BYTES = 256 * 1024, OTHER_METRICS_BYTES = 1024 * 1024 };

static const struct {
    const char *name;
    const char *help;
} families[SCHEDULE_METRICS_FAMILIES] = {
    [LAST_SUCCESS] = {"baton_schedule_last_success_timestamp_seconds",
                      "Unix time when a run of this schedule last succeeded."},
    [LAST_RUN_DURATION] = {"baton_schedule_last_run_duration_seconds",
                           "Duration of the latest run that succeeded, failed or expired."},
    [OVERDUE] = {"baton_schedule_overdue", "Whether no run has succeeded within the interval that the policy expects."},
    [FROZEN] = {"baton_schedule_frozen", "Whether a freeze blocks new grants for this schedule."},
    [FAILURES] = {"baton_schedule_consecutive_failures",
                  "Retained runs that failed or expired since the last one that succeeded or reported no result."},
    [LAST_EXPIRY] = {"baton_schedule_last_expiry_timestamp_seconds",
                     "Unix time when a lock of this schedule last expired."},
    [ESTIMATE_RISKY] =
        {"baton_schedule_estimate_risky",
         "Whether runs exceed the policy's estimate, so that their locks may expire before they finish."},
    [OLDEST_LOCK] = {"baton_schedule_oldest_lock_timestamp_seconds",
                     "Unix time when the oldest held lock was granted."},
    [NEAR_DEADLINE] = {"baton_schedule_near_deadline",
                       "Whether a lock's remaining time is below both the safety margin and a fifth of its TTL."},
    [NEXT_FIRING] = {"baton_schedule_next_firing_timestamp_seconds", "Unix time of the next planned firing."},
    [LAST_MISSED] = {"baton_schedule_last_missed_timestamp_seconds",
                     "Unix time when the latest unsuccessful firing was missed; absent if it failed."},
    [LAST_FAILED] = {"baton_schedule_last_failed_timestamp_seconds",
                     "Unix time when the latest unsuccessful firing failed; absent if it was missed."},
    [RESULT_UNKNOWN] = {"baton_schedule_result_unknown",
                        "Whether a restore has lost the result of a firing, and no later firing has succeeded. Such a "
                        "firing counts as neither missed nor failed."},
    [CONFLICTS] = {"baton_schedule_timetable_conflicts",
                   "Hosts whose last declared timetable differs from the active one."},
    [LAST_UNPLANNED] = {"baton_schedule_last_unplanned_timestamp_seconds",
                        "Unix time of the last requested occurrence that is not in the timetable."},
};

void schedule_metrics_init(struct schedule_metrics *metrics)
{
    *metrics = (struct schedule_metrics){0};
}

void schedule_metrics_close(struct schedule_metrics *metrics)
{
    for (size_t i = 0; i < SCHEDULE_METRICS_FAMILIES; i++) {
        buffer_close(&metrics->samples[i]);
    }
    fleet_metrics_close(&metrics->fleet);
    schedule_metrics_init(metrics);
}

static void put_number(struct schedule_metrics *metrics, enum family family, const struct labels *labels,
                       uint64_t value)
{
    exposition_number(&metrics->samples[family], families[family].name, labels, value);
}

static void put_ms(struct schedule_metrics *metrics, enum family family, const struct labels *labels, uint64_t ms)
{
    exposition_seconds(&metrics->samples[family], families[family].name, labels, ms * 1000000u);
}

static void put_wall(struct schedule_metrics *metrics, enum family family, const struct labels *labels, int64_t wall_ms)
{
    if (wall_ms >= 0) {
        put_ms(metrics, family, labels, (uint64_t)wall_ms);
    }
}

/* Whether the lock is about to expire unintentionally. That excludes a lock that is being revoked, a provisional one,
 * which is meant to lapse soon unless its holder confirms it, and one that its holder has chosen to let expire. */
static bool is_near_deadline(const struct grant_view *lock, uint64_t margin_ms)
{
    return !lock->is_revoking && !lock->is_provisional && !lock->lets_expire && lock->remaining_ms < margin_ms &&
           lock->remaining_ms < lock->ttl_ms / NEAR_DEADLINE_PART;
}

static void put_locks(struct schedule_metrics *metrics, const struct labels *labels, const struct schedule_view *view,
                      uint64_t margin_ms)
{
    int64_t oldest_wall_ms = INT64_MAX;
    bool is_near = false;
    for (size_t i = 0; i < view->n_holders; i++) {
        const struct grant_view *lock = &view->holders[i];
        oldest_wall_ms = lock->acquired_wall_ms < oldest_wall_ms ? lock->acquired_wall_ms : oldest_wall_ms;
        is_near = is_near || is_near_deadline(lock, margin_ms);
    }
    if (view->n_holders > 0) {
        put_wall(metrics, OLDEST_LOCK, labels, oldest_wall_ms);
    }
    put_number(metrics, NEAR_DEADLINE, labels, is_near);
}

/* Writes the samples about a schedule's runs and locks, which schedules with a policy and those with only a timetable
 * both have. */
static void put_runs(struct schedule_metrics *metrics, struct lock_table *table, const struct labels *labels,
                     const struct policy_view *view)
{
    struct schedule_statistics statistics;
    struct schedule_view now;
    lock_table_statistics(table, view->schedule_id, &statistics);
    if (view->has_success) {
        put_wall(metrics, LAST_SUCCESS, labels, view->last_success_wall_ms);
    }
    if (statistics.n_runs > 0) {
        put_ms(metrics, LAST_RUN_DURATION, labels, statistics.last_ms);
    }
    put_number(metrics, FAILURES, labels, statistics.n_failures);
    if (statistics.has_expired) {
        put_wall(metrics, LAST_EXPIRY, labels, statistics.last_expired_wall_ms);
    }
    put_number(metrics, ESTIMATE_RISKY, labels, schedule_estimate_is_risky(&view->policy, &statistics));
    lock_table_view(table, view->schedule_id, &now);
    put_number(metrics, FROZEN, labels, now.frozen);
    put_locks(metrics, labels, &now, view->policy.margin_ms);
}

static void labels_set_schedule(struct labels *labels, struct slice schedule_id)
{
    labels_clear(labels);
    labels_add_slice(labels, "schedule", schedule_id);
}

/* ---- timetables ---- */

/* Like put_runs, for a schedule without a policy. Its last success is known only as long as that run is retained. */
static void put_runs_without_policy(struct schedule_metrics *metrics, struct lock_table *table,
                                    const struct labels *labels, struct slice schedule_id)
{
    struct policy_view view = {.schedule_id = schedule_id, .policy = {.margin_ms = LIMIT_DEFAULT_MARGIN_MS}};
    struct run_view runs[LIMIT_RUNS_PER_SCHEDULE + LIMIT_SLOTS] NOT_ZEROED;
    size_t n = lock_table_runs(table, schedule_id, LIMIT_RUNS_PER_SCHEDULE, runs);
    for (size_t i = 0; i < n && !view.has_success; i++) {
        view.has_success =
            runs[i].outcome == RUN_SUCCEEDED || runs[i].late_outcome == RUN_SUCCEEDED || runs[i].is_unreported;
        view.last_success_wall_ms = runs[i].ended_wall_ms;
    }
    put_runs(metrics, table, labels, &view);
}

/* Writes the time at which a missed or failed firing became final. That is the end of its window, or the end of its
 * last attempt if that attempt was the last one allowed or outlasted the window. */
static void put_problem(struct schedule_metrics *metrics, const struct labels *schedule,
                        const struct firing_image *record, uint32_t max_attempts)
{
    struct labels labels = *schedule;
    labels_add(&labels, "reason", firing_shown_reason(record->reason, record->ttl_refusal));
    bool is_missed = record->state == FIRING_MISSED;
    bool ended_last = record->attempts >= max_attempts || record->ended_wall_ms > record->window_end_ms;
    put_wall(metrics, is_missed ? LAST_MISSED : LAST_FAILED, &labels,
             ended_last ? record->ended_wall_ms : record->window_end_ms);
}

static void put_mismatches(struct schedule_metrics *metrics, const struct labels *labels,
                           const struct timetable_view *view)
{
    uint64_t conflicts = 0;
    for (size_t i = 0; i < view->n_declarers; i++) {
        conflicts += view->declarers[i].is_conflict;
    }
    put_number(metrics, CONFLICTS, labels, conflicts);
    struct instant unplanned;
    if (slice_is_present(view->unplanned_occurrence) && instant_parse(view->unplanned_occurrence, &unplanned)) {
        put_wall(metrics, LAST_UNPLANNED, labels, unplanned.seconds * 1000);
    }
}

static void put_timetable(struct schedule_metrics *metrics, struct lock_table *table, const struct timetable_view *view)
{
    const struct timetable_plan *plan = &view->plan;
    uint32_t max_attempts = plan->definition.max_attempts;
    struct policy_view policy;
    struct labels labels;
    labels_set_schedule(&labels, plan->schedule_id);
    if (!lock_table_policy(table, plan->schedule_id, &policy)) {
        put_runs_without_policy(metrics, table, &labels, plan->schedule_id);
    } else if (!plan->definition.is_enforced && policy.policy.max_attempts > max_attempts) {
        max_attempts = policy.policy.max_attempts;
    }
    if (plan->next_s > 0 && plan->next_s < FIRING_NEVER_S) {
        put_wall(metrics, NEXT_FIRING, &labels, plan->next_s * 1000);
    }
    put_number(metrics, RESULT_UNKNOWN, &labels, view->has_unknown_result);
    if (view->has_last_problem && !view->last_problem.is_result_unknown) {
        put_problem(metrics, &labels, &view->last_problem.record, max_attempts);
    }
    put_mismatches(metrics, &labels, view);
}

/* ---- portions ---- */

static struct list_query cursor_query(const struct schedule_cursor *cursor, size_t portion)
{
    uint64_t left = LIMIT_METRIC_SCHEDULES - cursor->shown;
    CHECK(!cursor->is_done);
    return (struct list_query){
        .after_id = {.base = cursor->after_len > 0 ? cursor->after : nullptr, .len = cursor->after_len},
        .limit = left < portion ? left : portion};
}

static void cursor_pass(struct schedule_cursor *cursor, struct slice schedule_id)
{
    CHECK(schedule_id.len <= sizeof cursor->after);
    memcpy(cursor->after, schedule_id.base, schedule_id.len);
    cursor->after_len = schedule_id.len;
    cursor->shown++;
}

void schedule_metrics_gather_policies(struct schedule_metrics *metrics, struct lock_table *table,
                                      const struct permit *permit, uint64_t now_ms, struct policy_view *page)
{
    struct schedule_cursor *cursor = &metrics->policies;
    struct list_query query = cursor_query(cursor, SCHEDULE_METRICS_PORTION);
    bool more = false;
    size_t n = scoped_list_policies(table, permit, &query, page, &more);
    for (size_t i = 0; i < n; i++) {
        struct labels labels;
        labels_set_schedule(&labels, page[i].schedule_id);
        put_number(metrics, OVERDUE, &labels, now_ms >= page[i].overdue_ms);
        put_runs(metrics, table, &labels, &page[i]);
        cursor_pass(cursor, page[i].schedule_id);
    }
    cursor->is_done = !more || cursor->shown == LIMIT_METRIC_SCHEDULES;
}

void schedule_metrics_gather_timetables(struct schedule_metrics *metrics, struct lock_table *table,
                                        const struct permit *permit, struct timetable_view *page)
{
    struct schedule_cursor *cursor = &metrics->timetables;
    struct list_query query = cursor_query(cursor, TIMETABLE_METRICS_PORTION);
    bool more = false;
    size_t n = scoped_list_timetables(table, permit, &query, false, page, &more);
    for (size_t i = 0; i < n; i++) {
        put_timetable(metrics, table, &page[i]);
        cursor_pass(cursor, page[i].plan.schedule_id);
    }
    cursor->is_done = !more || cursor->shown == LIMIT_METRIC_SCHEDULES;
}

static void put_left_out(struct buffer *text, const char *name, uint64_t all, const struct schedule_cursor *cursor,
                         const char *help)
{
    exposition_family(text, name, "gauge", help);
    exposition_number(text, name, nullptr, all > cursor->shown ? all - cursor->shown : 0);
}

static void put_family(const struct schedule_metrics *metrics, size_t family, struct buffer *text)
{
    exposition_family(text, families[family].name, "gauge", families[family].help);
    buffer_append_slice(text, buffer_slice(&metrics->samples[family]));
}

bool schedule_metrics_render_portion(const struct schedule_metrics *metrics, size_t *n_rendered, struct buffer *text)
{
    size_t room = OTHER_METRICS_BYTES + metrics->fleet.job_samples.len + metrics->fleet.agent_samples.len;
    for (size_t i = *n_rendered; i < SCHEDULE_METRICS_FAMILIES; i++) {
        room += metrics->samples[i].len;
    }
    buffer_reserve(text, room); /* reserve all at once, because growing later would copy megabytes */
    size_t start = text->len;
    while (*n_rendered < SCHEDULE_METRICS_FAMILIES && text->len - start < PORTION_BYTES) {
        put_family(metrics, (*n_rendered)++, text);
    }
    return *n_rendered < SCHEDULE_METRICS_FAMILIES;
}

void schedule_metrics_render(const struct schedule_metrics *metrics, size_t n_rendered,
                             const struct lock_table_counts *counts, struct buffer *text)
{
    for (size_t i = n_rendered; i < SCHEDULE_METRICS_FAMILIES; i++) {
        put_family(metrics, i, text);
    }
    fleet_metrics_render(&metrics->fleet, text);
    put_left_out(text, "baton_schedules_left_out", counts->policies, &metrics->policies,
                 "Schedules with a policy that have no series of their own: there are too many, or the API token "
                 "doesn't cover them.");
    put_left_out(
        text, "baton_timetables_left_out", counts->timetables, &metrics->timetables,
        "Timetables that have no series of their own: there are too many, or the API token doesn't cover them.");
}
