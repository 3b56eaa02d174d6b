/* retry: decides which endpoint a call tries next, with which time limits, and when to give up. Private to libbaton.
 *
 * A call is one request to the service with all its retries. Each attempt of the call is one HTTP request (an exchange)
 * to one endpoint, a URL of the service. A probe is a separate TLS handshake or DNS lookup that tests whether an
 * endpoint is misconfigured. */
#ifndef BATON_LIB_RETRY_H
#define BATON_LIB_RETRY_H

#include "lib/call.h"
#include "lib/client.h"
#include "lib/exchange.h"
#include "lib/response.h"

/* How the latest attempts at an endpoint have failed. */
struct finding {
    enum fault fault;
    unsigned count;      /* consecutive failures with this fault, since the last probe */
    enum probe is_wrong; /* the probe's result, for FAULT_DROPPED and FAULT_UNRESOLVED */
    bool awaits_upgrade; /* the latest attempt failed because the cluster needs an upgrade */
    bool has_refusal;    /* the endpoint's entry in `retry_plan.why` is the text of a 503 */
    bool fell_silent;    /* the latest attempt, which followed that 503, got no response */
};

struct retry_plan {
    struct baton *client;
    const struct baton_call *call;
    uint64_t deadline_ns;     /* when the whole call ends, including its wait */
    uint64_t wait_until_ns;   /* when the call's `wait_ms` ends */
    uint64_t repeat_until_ns; /* from this time on, only the call's first attempt may still start */
    uint64_t patience_ms;     /* how long an attempt may be silent before the next one starts */
    bool may_overlap;         /* another attempt may start while an earlier one has no response yet */
    bool has_met_outage;      /* a node or a proxy accepted a request and then failed, so its outcome may be unknown */
    bool may_be_restarting;   /* an acquire got a 404 that may be a proxy's, or the call has a wait */
    bool has_warned;
    size_t started; /* the number of attempts so far, including those that failed in DNS */
    size_t failures;
    size_t next;      /* the index at which the search for the next endpoint begins */
    bool is_answered; /* the last attempt decided the call */
    int http_status;  /* the status of the latest response; 0: none yet */
    /* For each endpoint, the earliest time of its next attempt; 0: not tried yet. */
    uint64_t not_before_ns[CLIENT_ENDPOINTS_MAX];
    /* For each endpoint, when the Retry-After of its last response ends. */
    uint64_t retry_after_ns[CLIENT_ENDPOINTS_MAX];
    /* For each endpoint, why it failed, for the error message. */
    char why[CLIENT_ENDPOINTS_MAX][EXCHANGE_WHY_BYTES];
    struct finding findings[CLIENT_ENDPOINTS_MAX];
};

void retry_begin(struct retry_plan *plan, struct baton *client, const struct baton_call *call);

/* Forgets the attempts so far, and keeps the deadlines. */
void retry_restart(struct retry_plan *plan);

uint64_t retry_wait_left_ms(const struct retry_plan *plan);

/* Returns the earliest time at which some endpoint may be tried. */
uint64_t retry_ready_ns(const struct retry_plan *plan);

/* After the last attempt, returns how long Retry-After headers ask the next call to wait. 0 means that some endpoint
 * may be tried now. */
uint64_t retry_after_ms(const struct retry_plan *plan);

/* Sleeps until retry_ready_ns. Returns false if the call has no time left, or the client is stopping. */
bool retry_back_off(const struct retry_plan *plan);

/* Returns the index of the endpoint for the next attempt, and sets the time limits of `exchange`. Don't call it before
 * retry_ready_ns. */
size_t retry_start(struct retry_plan *plan, struct exchange *exchange);

/* Records how an attempt at endpoint `at` ended. Returns whether another attempt may follow. */
bool retry_go_on(struct retry_plan *plan, size_t at, enum verdict verdict, const struct exchange *exchange);

/* Records an attempt that was abandoned. It counts as a failure of its endpoint only if it `was_overdue`. */
void retry_note_silence(struct retry_plan *plan, size_t at, const struct exchange *exchange, bool was_overdue);

/* After the last attempt, returns the value for `baton_result.endpoint_error`. May probe the endpoints, within the
 * call's time limit. */
const char *retry_endpoint_error(struct retry_plan *plan);

/* Whether to give up before the timeout, because every endpoint is misconfigured. That takes enough attempts to get
 * past one bad node behind a load balancer. The result is false in these cases:
 * - The call has `is_for_held_lock` or `is_one_round`.
 * - An attempt has failed as in an ordinary outage.
 * - A host name doesn't resolve. It may belong to a pod that is being replaced.
 * - The client has reached the service before. Some proxies respond with 404 while the service restarts.
 * - The call is an acquire that got such a 404, or that waits. A warning is logged instead. */
bool retry_is_futile(struct retry_plan *plan);

/* Writes why each endpoint failed, in the form "URL: why; URL: why". */
void retry_explain(const struct retry_plan *plan, char *text, size_t size);

#endif
