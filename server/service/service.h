/* service: handles every HTTP request, and so connects the HTTP server to the replica.
 *
 * batond creates one service at startup and registers service_request with the HTTP server. For each request, the
 * service parses it (api), checks its origin and API token (auth), and dispatches it. Health, metrics and static files
 * are served from this node's own state. Reads go to the replica's lock table. A write, such as an acquire, is
 * submitted to the replica as a command, and the response is sent when the replica reports the outcome (write.c). The
 * service works the same way on the leader and on a follower: the replica does the forwarding.
 *
 * The service owns a bounded pool of request objects (request.h), the metrics and the event subscribers. It holds no
 * replicated state. All functions run on the event loop's thread.
 *
 * A disconnect never releases a lock whose grant was already sent. It does cancel a waiting acquire. If the client
 * disconnects before the response and has sent no Idempotency-Key, nobody can learn of the grant, so the service
 * normally releases that *orphaned* grant (orphan_release.h has the conditions). */
#ifndef BATON_SERVICE_SERVICE_H
#define BATON_SERVICE_SERVICE_H

#include <stddef.h>

#include "base/log.h"
#include "base/loop.h"
#include "http/http.h"
#include "replica/replica.h"
#include "storage/storage.h"
#include "sys/log_writer.h"

struct service;
struct tokens;

struct service_options {
    const struct loop *loop;
    const struct log *log;
    const char *node;
    const struct slice *hosts; /* host names under which browsers may reach this node (csrf.h); not copied */
    size_t n_hosts;
    bool has_fleetlock;      /* whether this node serves the FleetLock protocol */
    size_t requests;         /* the size of the request pool; further requests get 503 overloaded */
    size_t reserve;          /* the connections that the HTTP server reserves for short requests */
    struct storage *storage; /* read for its statistics and the cluster id; must outlive the service */
    /* Read for its count of dropped lines; must outlive the service; may be NULL. */
    const struct log_writer *log_writer;
};

/* Sets the valid API tokens. Until the first call, requests need no API token. batond calls this at startup, after a
 * reload, and when an API token expires; `tokens` must stay valid until the next call.
 *
 * Event streams and a backup whose API token was removed, was changed or has expired are closed. A waiter whose API
 * token no longer allows its request is cancelled with 401 or 403. */
void service_use_tokens(struct service *service, const struct tokens *tokens);
/* Records, for GET /health, why the last reload of the tokens file and of the TLS files failed; "" means that it
 * succeeded. Copies the texts. */
void service_note_reload(struct service *service, const struct error_text *tokens, const struct error_text *tls);
/* Records the validity periods of the certificates in use, indexed by enum certificate_role, for GET /health. */
struct certificate_period;
void service_note_certificates(struct service *service, const struct certificate_period *periods);

/* Copies the options, and never returns NULL. Until service_attach, requests that need the replica get 503. */
struct service *service_open(const struct service_options *options);
/* Gives the service the HTTP server, from which it reads the connection counts and the certificate's expiry. */
void service_attach_http(struct service *service, struct http_server *http);
void service_attach(struct service *service, struct replica *replica);
/* Begins the shutdown; call it before replica_close. From now on, requests that need the replica get 503 not_ready.
 * Event streams are closed, and orphaned grants are left to expire. */
void service_stop(struct service *service);
/* Drops the pointer to the replica. Call it once the replica has closed and has completed all operations. */
void service_detach(struct service *service);
size_t service_pending(const struct service *service); /* the number of request objects in use */
void service_close(struct service *service);           /* no request object may be in use */

/* Call this when the replica's role, leader or readiness may have changed. It refreshes the Baton-Leader header,
 * reports a new leader to event subscribers, and schedules a health report. Must not be called from inside a replica
 * callback. */
void service_look_again(struct service *service);

/* batond calls these from the replica's callbacks. service_record_event publishes an event while its entry is being
 * applied. service_skip_events reports that a snapshot has replaced the lock table, so that events were missed. */
void service_record_event(struct service *service, const struct event *event);
void service_skip_events(struct service *service);

/* Call this after each iteration of the event loop, with its duration. The service uses it for metrics, to report
 * stalls in GET /health, and to detect stale writes (stale_write.h). */
void service_note_turn(struct service *service, uint64_t wall_ns);

/* The callbacks of struct http_options; `arg` is the service. service_request is the entry point for requests. */
void service_request(void *arg, struct exchange *exchange);
void service_refuse_body(void *arg, struct exchange *exchange);
size_t service_body_limit(void *arg, struct slice method, struct slice path);

#endif
