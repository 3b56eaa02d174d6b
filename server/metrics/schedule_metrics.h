/* schedule_metrics: what GET /metrics says of each schedule that has a policy or a timetable.
 *
 * There may be thousands, and each costs some microseconds, so they are gathered in portions over several turns of the loop,
 * by their ids: between two portions the table may change, and even be another one. Of policies and of timetables, the first
 * LIMIT_METRIC_SCHEDULES each are told of by name, and the rest is counted, as are those that the reader's token doesn't cover. */
#ifndef BATON_METRICS_SCHEDULE_METRICS_H
#define BATON_METRICS_SCHEDULE_METRICS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/check.h"
#include "base/limits.h"
#include "base/slice.h"
#include "core/lock_table.h"
#include "core/model/permit.h"
#include "metrics/fleet_metrics.h"

#define SCHEDULE_METRICS_FAMILIES 14u
#define SCHEDULE_METRICS_PORTION  250u /* policies */
#define TIMETABLE_METRICS_PORTION 50u

/* How far one list has been gathered. */
struct schedule_cursor {
    uint8_t after[LIMIT_NAME_BYTES]; /* the last id */
    size_t after_len;
    uint64_t shown;
    bool is_done;
};

struct schedule_metrics {
    struct buffer samples[SCHEDULE_METRICS_FAMILIES]; /* of each family, which stand together in the text */
    struct schedule_cursor policies;
    struct schedule_cursor timetables;
    struct fleet_metrics fleet;
};

void schedule_metrics_init(struct schedule_metrics *metrics);
void schedule_metrics_close(struct schedule_metrics *metrics); /* frees, and leaves it initialised */

/* The next portion of what `permit` covers (NULL: all; the same for each portion). `now_ms` is cluster time, by which a
 * schedule is overdue; `page` has room for a portion. */
void schedule_metrics_gather_policies(struct schedule_metrics *metrics, struct lock_table *table,
                                      const struct permit *permit, uint64_t now_ms, struct policy_view *page);
void schedule_metrics_gather_timetables(struct schedule_metrics *metrics, struct lock_table *table,
                                        const struct permit *permit, struct timetable_view *page);

/* The samples may be megabytes, so they can be appended in portions: `*n_rendered` counts the families that `text` has. Returns
 * false when it has all. */
bool schedule_metrics_render_portion(const struct schedule_metrics *metrics, size_t *n_rendered, struct buffer *text);

/* Appends the families from `n_rendered` on, and how much of `counts` is left out. */
void schedule_metrics_render(const struct schedule_metrics *metrics, size_t n_rendered,
                             const struct lock_table_counts *counts, struct buffer *text);

#endif
