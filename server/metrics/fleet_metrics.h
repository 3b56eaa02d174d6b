/* fleet_metrics: counts jobs, hosts and agents by state, for GET /metrics. The counts are gathered in steps, between
 * which the lock table may change.
 *
 * A job with a policy or a timetable also gets its own series, for up to LIMIT_METRIC_SCHEDULES jobs with a problem and
 * as many without. The same limit applies to the series of agents that are down. */
#ifndef BATON_METRICS_FLEET_METRICS_H
#define BATON_METRICS_FLEET_METRICS_H

#include "core/status.h"

/* The state of one scrape. Zero-initialize it before the first step. */
struct fleet_metrics {
    struct status_scan scan;
    struct buffer job_samples;
    size_t n_job_samples[2];         /* [1]: jobs with a problem; [0]: the others */
    struct job_summary acknowledged; /* collects the status of the current or last acknowledged job */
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

void fleet_metrics_close(struct fleet_metrics *metrics); /* frees the buffers, and zeroes the struct */
/* Does one step, which examines a bounded number of the jobs or hosts that `permit`, the permissions of the client's
 * API token, covers (NULL: all). Call it with the same permit until `is_done` is set. */
void fleet_metrics_gather(struct fleet_metrics *metrics, struct lock_table *table, const struct permit *permit,
                          struct status_time now);
/* Appends the gathered families, or nothing if `is_done` is not set. */
void fleet_metrics_render(const struct fleet_metrics *metrics, struct buffer *text);

#endif
