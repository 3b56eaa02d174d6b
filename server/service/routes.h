/* routes: the handlers that request_dispatch calls, and the life cycle functions of those that keep state. A handler
 * takes over the request: it responds, at once or later, and returns the request object to the pool.
 *
 * A *scrape* is a request for GET /metrics. A *read barrier* (replica_read) waits until this node has applied
 * everything that was committed before the request. */
#ifndef BATON_SERVICE_ROUTES_H
#define BATON_SERVICE_ROUTES_H

#include "core/status.h"
#include "service/request.h"

void request_answer_locally(struct request *request); /* health.c */
void request_hand_out(struct request *request);       /* static_files.c */
void request_scrape(struct request *request);         /* scrape.c */
void request_read(struct request *request);           /* read.c */
void request_propose(struct request *request);        /* write.c */
void request_listen(struct request *request);         /* events.c */
void request_back_up(struct request *request);        /* backup.c */

/* ---- write.c ---- */

bool request_is_stale(const struct request *request); /* see stale_write.h */
/* Counts in the metrics a write that is rejected before it is proposed. For a batch of acquires, counts each valid
 * item. */
void request_count_unproposed(const struct request *request, enum operation_status status);

/* ---- cluster.c ---- */

void request_show_cluster(struct request *request);
/* Responds to a node whose request to join has been applied. A linearizable read comes first, so that the response's
 * list of members is current. */
void request_welcome(struct request *request, const struct outcome *outcome);

/* ---- scrape.c ---- */

void scrapes_open(struct service *service);
void scrapes_end(struct service *service); /* responds to all pending scrapes with the data gathered so far */
void scrapes_close(struct service *service);

/* ---- status.c ---- */

/* The time for which a scan of all jobs may run in one iteration of the event loop. */
#define STATUS_PORTION_NS 2000000u
struct status_time service_status_time(struct service *service);
/* Queues a request that needs the state of jobs; a posted callback works on the queue and responds. While the service
 * is stopping, the request gets 503 at once. */
void request_show_status(struct request *request);
void status_queue_open(struct service *service);
void status_queue_end(struct service *service); /* responds to all queued requests with 503 */

/* ---- events.c ---- */

uint64_t service_applied_index(void *service);
void service_look_who_leads(struct service *service);

/* ---- backup.c ---- */

void backup_stop(struct service *service);        /* aborts the backup in progress */
void backup_check_token(struct service *service); /* aborts the backup if its API token is no longer valid */

#endif
