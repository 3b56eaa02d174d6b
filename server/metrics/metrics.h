/* metrics: counts this node's activity, and renders GET /metrics in Prometheus' text format.
 *
 * The service owns one instance, calls the metrics_count_* functions as requests complete, and calls metrics_render for
 * each scrape. This module owns only counters and histograms, in tables of fixed size that no client can make grow. The
 * service passes in all other values at the time of the scrape (struct metrics_facts).
 *
 * A request is counted by the node that received it, and the counts of locks, jobs and hosts are reported only by the
 * leader. Sums of these over all nodes are therefore correct. The gauge baton_state_bytes, however, describes each
 * node's own copy of the replicated state. */
#ifndef BATON_METRICS_METRICS_H
#define BATON_METRICS_METRICS_H

#include <stddef.h>
#include <stdint.h>

#include "api/api.h"
#include "codec/frame.h"
#include "core/lock_table.h"
#include "core/model/command.h"
#include "events/subscribers.h"
#include "metrics/fleetlock_stats.h"
#include "metrics/schedule_metrics.h"
#include "replica/replica.h"
#include "storage/storage.h"
#include "sys/proc_stats.h"

struct metrics;

struct metrics *metrics_open(void); /* never NULL */
void metrics_close(struct metrics *metrics);

struct metrics_answer {
    enum api_route route; /* API_ROUTE_NONE: the route is looked up by `path` */
    struct slice method;
    struct slice path;
    unsigned status;
    uint64_t took_ns; /* from the complete request to the response */
};
void metrics_count_answer(struct metrics *metrics, const struct metrics_answer *answer);

/* Counts the result of a client's command. `outcome` is read only if `status` is OPERATION_APPLIED. */
void metrics_count_operation(struct metrics *metrics, const struct command *command, enum operation_status status,
                             const struct outcome *outcome);
void metrics_count_event(struct metrics *metrics, const struct event *event); /* call only on the leader */
void metrics_count_revoked(struct metrics *metrics);                          /* one revoked lock */
void metrics_count_freed(struct metrics *metrics);                            /* one lock released by force */
void metrics_count_backup(struct metrics *metrics, int64_t wall_ms);          /* one complete download */
/* Records the duration of one iteration of the event loop. */
void metrics_count_turn(struct metrics *metrics, uint64_t wall_ns);

/* The current values that the service collects for one scrape. */
struct metrics_facts {
    const struct replica_status *status;    /* NULL: the replica isn't open */
    const struct lock_table_counts *counts; /* NULL: the table isn't loaded */
    const struct freeze_view *freezes;      /* the freezes that the client may see */
    size_t n_freezes;
    const struct storage_figures *storage;
    const struct process_figures *process;
    const struct subscribers *subscribers;
    const struct schedule_metrics *schedules;
    size_t n_families_rendered; /* the metric families of `schedules` that the body already has */
    struct fleetlock_stats fleetlock_stats;
    uint64_t uptime_ms;
    int64_t certificate_expiry_s; /* Unix time; 0: there is no certificate */
    uint64_t connections;
    uint64_t long_requests;
    uint64_t long_requests_limit;
    uint64_t evictions;
    uint64_t requests_in_flight;
    uint64_t log_lines_dropped;
};
void metrics_render(const struct metrics *metrics, const struct metrics_facts *facts, struct api_answer *answer);

#endif
