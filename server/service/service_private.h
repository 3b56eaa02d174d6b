/* service_private: struct service, the state that this module's files share. Other modules use service.h. */
#ifndef BATON_SERVICE_SERVICE_PRIVATE_H
#define BATON_SERVICE_SERVICE_PRIVATE_H

#include <stddef.h>
#include <stdint.h>

#include "api/hosts.h"
#include "auth/rate_limit.h"
#include "base/limits.h"
#include "cron/cache.h"
#include "events/subscribers.h"
#include "metrics/metrics.h"
#include "problems/node.h"
#include "service/agents.h"
#include "service/firing_log.h"
#include "service/request.h"
#include "service/service.h"
#include "service/stale_write.h"
#include "service/token_expiry.h"
#include "sys/proc_stats.h"

enum { LEADER_TEXT_BYTES = LIMIT_NAME_BYTES + 16 };

/* Scratch space for the views of one response. It is filled and rendered in one call, so all requests share it. */
union page {
    struct grant_view locks[LIMIT_LIST];
    struct policy_view policies[LIMIT_LIST];
    struct run_view runs[LIMIT_RUNS_PER_SCHEDULE + LIMIT_SLOTS];
    struct group_view groups[LIMIT_LIST];
    struct freeze_view freezes[LIMIT_LIST];
    struct firing_view firings[FIRINGS_MAX];
};

struct backup;       /* backup.c */
struct scrapes;      /* scrape.c */
struct status_queue; /* status.c */

struct service {
    struct service_options options;
    struct replica *replica;
    struct http_server *http;
    const struct tokens *tokens;      /* NULL: API tokens are disabled */
    struct error_text tokens_refusal; /* see service_note_reload */
    struct error_text tls_refusal;
    struct certificate_period certificates[CERTIFICATE_ROLES];
    struct certificate_period lapse; /* the latest period from a certificate's expiry to its renewal */
    struct rate_limit rate_limit;
    struct token_expiry_log token_expiry_log;
    bool stopping;
    uint64_t opened_ms;
    struct request *free;
    struct give_backs give_backs;
    size_t n_give_backs; /* the requests that have `gives_back` set */
    size_t in_use;
    size_t n_batch_items;                /* the items of all pending batches of acquires */
    struct chain waiters;                /* acquires that were admitted to wait, and are still pending */
    struct chain single_tries;           /* acquires that were not admitted to wait, and are tried once */
    char leader_http[LEADER_TEXT_BYTES]; /* the leader's cached HTTP address; "": unknown */
    uint64_t leader_seen_ms;
    bool leader_is_stale;
    uint64_t stall_ns; /* the duration of the last loop iteration that exceeded HEALTH_STALL_MS; 0: none */
    uint64_t stall_seen_ms;
    struct timer *health_timer;
    size_t n_announced_problems; /* the number of problems in this node's last health report */
    struct loop_stalls stalls;
    struct metrics *metrics;
    struct subscribers *subscribers;
    struct backup *backup; /* the backup in progress; NULL: none */
    struct scrapes *scrapes;
    struct status_queue *status_queue;
    struct process process;
    struct cron_cache *cron_cache;
    /* Every node applies every entry, and does so again after a restart. To avoid duplicates, only a leader that has
     * caught up counts and logs the results of firings. */
    bool reports_firings;
    struct firing_log firing_log;
    struct agent_log agent_log;
    union page page;
    /* More scratch space. The timetables are not in `page`, because a list of policies needs both at once. */
    struct timetable_view timetables[LIMIT_LIST_TIMETABLES];
    struct slice host_jobs[LIMIT_AGENT_JOBS]; /* the job ids of one host */
    struct api_cannot_start host_problems[LIMIT_HOST_AGENTS * LIMIT_CANNOT_START];
};

/* Collects the facts for this node's health checks. Fills `status`, to which the result points. */
struct health_facts service_health_facts(const struct service *service, struct replica_status *status);
/* Sends a health report to the other members in the next iteration of the loop, and then periodically. Call this when
 * the node's health may have changed. */
void service_announce_health(struct service *service);
void service_health_timer_fired(void *arg); /* `arg` is the service */
/* If one of this node's certificates was expired at the time `wall_ms`, returns its expiry in Unix seconds; otherwise
 * 0. This also works after the certificate was renewed: the last period of expiry is remembered until a restart. */
int64_t service_certificate_lapse_s(const struct service *service, int64_t wall_ms);

#endif
