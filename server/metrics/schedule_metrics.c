#include "metrics/schedule_metrics.h"

#include <string.h>

#include "auth/scoped_list.h"
#include "base/check.h"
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
};

/* A lock that is renewed in time never has less left than this part of its TTL. */
enum { NEAR_DEADLINE_PART = 5 };

static const struct {
    const char *name;
    const char *help;
} families[SCHEDULE_METRICS_FAMILIES] = {
    [LAST_SUCCESS] = {"baton_schedule_last_success_timestamp_seconds",
                      "When a run of this schedule last succeeded, since 1970-01-01T00:00:00Z."},
    [LAST_RUN_DURATION] = {"baton_schedule_last_run_duration_seconds",
                           "Time that the newest run took which succeeded, failed or expired."},
    [OVERDUE] = {"baton_schedule_overdue", "Whether nothing succeeded for longer than the policy expects."},
    [FROZEN] = {"baton_schedule_frozen", "Whether a freeze keeps this schedule from being locked."},
    [FAILURES] = {"baton_schedule_consecutive_failures",
                  "Kept runs that failed or expired since the newest one that succeeded."},
    [LAST_EXPIRY] = {"baton_schedule_last_expiry_timestamp_seconds",
                     "When a lock of this schedule last ended by its deadline, since 1970-01-01T00:00:00Z."},
    [ESTIMATE_RISKY] =
        {"baton_schedule_estimate_risky",
         "Whether runs take longer than the policy's estimate, so that their locks may end before them."},
    [OLDEST_LOCK] = {"baton_schedule_oldest_lock_timestamp_seconds",
                     "When the oldest lock that is held was granted, since 1970-01-01T00:00:00Z."},
    [NEAR_DEADLINE] = {"baton_schedule_near_deadline",
                       "Whether a lock has less left than the safety margin and than a fifth of its TTL."},
};

void schedule_metrics_init(struct schedule_metrics *metrics)
{
    *metrics = (struct schedule_metrics){.shown = 0};
}

void schedule_metrics_close(struct schedule_metrics *metrics)
{
    for (size_t i = 0; i < SCHEDULE_METRICS_FAMILIES; i++) {
        buffer_close(&metrics->samples[i]);
    }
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

/* One that was revoked is meant to end. */
static bool is_near_deadline(const struct grant_view *lock, uint64_t margin_ms)
{
    return !lock->is_revoking && lock->remaining_ms < margin_ms &&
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

static void put_schedule(struct schedule_metrics *metrics, struct lock_table *table, uint64_t now_ms,
                         const struct policy_view *view)
{
    struct schedule_statistics statistics;
    struct schedule_view now;
    struct labels labels;
    labels_clear(&labels);
    labels_add_slice(&labels, "schedule", view->schedule_id);
    lock_table_statistics(table, view->schedule_id, &statistics);
    if (view->has_success) {
        put_wall(metrics, LAST_SUCCESS, &labels, view->last_success_wall_ms);
    }
    if (statistics.n_runs > 0) {
        put_ms(metrics, LAST_RUN_DURATION, &labels, statistics.last_ms);
    }
    put_number(metrics, OVERDUE, &labels, now_ms >= view->overdue_ms);
    put_number(metrics, FAILURES, &labels, statistics.n_failures);
    if (statistics.has_expired) {
        put_wall(metrics, LAST_EXPIRY, &labels, statistics.last_expired_wall_ms);
    }
    put_number(metrics, ESTIMATE_RISKY, &labels, schedule_estimate_is_risky(&view->policy, &statistics));
    lock_table_view(table, view->schedule_id, &now);
    put_number(metrics, FROZEN, &labels, now.frozen);
    put_locks(metrics, &labels, &now, view->policy.margin_ms);
}

bool schedule_metrics_gather(struct schedule_metrics *metrics, struct lock_table *table, const struct permit *permit,
                             uint64_t now_ms, struct policy_view *page)
{
    uint64_t left = LIMIT_METRIC_SCHEDULES - metrics->shown;
    struct list_query query = {.limit = left < SCHEDULE_METRICS_PORTION ? left : SCHEDULE_METRICS_PORTION};
    bool more = false;
    if (left == 0) {
        return false;
    }
    if (metrics->after_len > 0) {
        query.after_id = (struct slice){.base = metrics->after, .len = metrics->after_len};
    }
    size_t n = scoped_list_policies(table, permit, &query, page, &more);
    for (size_t i = 0; i < n; i++) {
        put_schedule(metrics, table, now_ms, &page[i]);
    }
    if (n > 0) {
        struct slice last = page[n - 1].schedule_id;
        CHECK(last.len <= sizeof metrics->after);
        memcpy(metrics->after, last.base, last.len);
        metrics->after_len = last.len;
    }
    metrics->shown += n;
    return more && metrics->shown < LIMIT_METRIC_SCHEDULES;
}

void schedule_metrics_render(const struct schedule_metrics *metrics, uint64_t policies, struct buffer *text)
{
    static const char left_out[] = "baton_schedules_left_out";
    for (size_t i = 0; i < SCHEDULE_METRICS_FAMILIES; i++) {
        exposition_family(text, families[i].name, "gauge", families[i].help);
        buffer_append_slice(text, buffer_slice(&metrics->samples[i]));
    }
    exposition_family(
        text, left_out, "gauge",
        "Schedules with a policy that aren't told of by name: they are too many, or the token doesn't cover them.");
    exposition_number(text, left_out, NULL, policies > metrics->shown ? policies - metrics->shown : 0);
}
