/* schedule_metrics: the per-schedule series of GET /metrics, for schedules that have a policy or a timetable.
 *
 * There may be thousands, so service/scrape.c gathers them in portions over several iterations of the event loop. A
 * portion resumes after the last id, because the lock table may change or be replaced in between. The first
 * LIMIT_METRIC_SCHEDULES policies, and as many timetables, get their own series. The rest, and those that the client's
 * API token doesn't cover, are only counted. */
#ifndef BATON_METRICS_SCHEDULE_METRICS_H
#define BATON_METRICS_SCHEDULE_METRICS_H

#include <stddef.h>
#include <stdint.h>

#include "base/check.h"
#include "base/limits.h"
#include "base/slice.h"
#include "core/lock_table.h"
#include "core/model/permit.h"
#include "metrics/fleet_metrics.h"

#define SCHEDULE_METRICS_FAMILIES 15u
#define SCHEDULE_METRICS_PORTION  250u /* policies in one portion */
#define TIMETABLE_METRICS_PORTION 50u

/* How far one list has been gathered. */
struct schedule_cursor {
    uint8_t after[LIMIT_NAME_BYTES]; /* the last id */
    size_t after_len;
    uint64_t shown;
    bool is_done;
};

struct schedule_metrics {
    struct buffer samples[SCHEDULE_METRICS_FAMILIES]; /* one buffer for each family, whose samples must be adjacent */
    struct schedule_cursor policies;
    struct schedule_cursor timetables;
    struct fleet_metrics fleet;
};

void schedule_metrics_init(struct schedule_metrics *metrics);
void schedule_metrics_close(struct schedule_metrics *metrics); /* frees, and leaves it initialised */

/* Each gathers the next portion of the schedules that `permit`, the permissions of the client's API token, covers
 * (NULL: all); pass the same permit each time. `now_ms` is cluster time, which decides whether a schedule is overdue.
 * `page` is scratch space for one portion. */
void schedule_metrics_gather_policies(struct schedule_metrics *metrics, struct lock_table *table,
                                      const struct permit *permit, uint64_t now_ms, struct policy_view *page);
void schedule_metrics_gather_timetables(struct schedule_metrics *metrics, struct lock_table *table,
                                        const struct permit *permit, struct timetable_view *page);

/* Appends a portion of the gathered samples, which may total megabytes. `*n_rendered` counts the families already in
 * `text`. Returns false when all are rendered. */
bool schedule_metrics_render_portion(const struct schedule_metrics *metrics, size_t *n_rendered, struct buffer *text);

/* Appends the remaining families, from `n_rendered` on, then the metrics of `fleet`, and the number of schedules that
 * have no series of their own. */
void schedule_metrics_render(const struct schedule_metrics *metrics, size_t n_rendered,
                             const struct lock_table_counts *counts, struct buffer *text);

#endif
