/* fleet_metrics: jobs, hosts and agents by state, for GET /metrics. They are gathered in steps, between which the table may change.
 *
 * Jobs with a policy or a timetable have a series of their own: up to LIMIT_METRIC_SCHEDULES with a problem, and as many others.
 * So have as many agents that are down. */
#ifndef BATON_METRICS_FLEET_METRICS_H
#define BATON_METRICS_FLEET_METRICS_H

#include "core/status.h"

/* Zero-initialised it has not begun. */
struct fleet_metrics {
    struct status_scan scan;
    struct buffer job_samples;
    size_t n_job_samples[2];         /* by whether the state is a problem */
    struct job_summary acknowledged; /* the job whose acknowledgement is being looked at, or was last */
    bool is_summarizing;
    bool has_all_acks;
    struct buffer ack_samples;
    uint64_t hosts[AGENT_DOWN + 1];
    uint64_t agents[AGENT_DOWN + 1];
    uint64_t n_drained;
    struct buffer agent_samples;
    size_t n_agent_samples;
    struct buffer reboot_samples;
    size_t n_reboot_samples;
    struct buffer last_host;
    bool is_done;
};

void fleet_metrics_close(struct fleet_metrics *metrics); /* frees, and leaves it zero */
/* Looks at about a hundred more of the jobs or hosts that `permit` covers (NULL: all; the same for each step). */
void fleet_metrics_gather(struct fleet_metrics *metrics, struct lock_table *table, const struct permit *permit,
                          struct status_time now);
void fleet_metrics_render(const struct fleet_metrics *metrics, struct buffer *text); /* nothing unless it is done */

#endif
