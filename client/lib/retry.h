/* retry: which endpoint is asked next, for how long, and when it is no use any more. Private to libbaton. */
#ifndef BATON_LIB_RETRY_H
#define BATON_LIB_RETRY_H

#include "lib/call.h"
#include "lib/client.h"
#include "lib/exchange.h"
#include "lib/response.h"

/* How the latest attempts at an endpoint have failed. */
struct finding {
    enum fault fault;
    unsigned count;      /* in a row, since a probe last ran out of time */
    enum probe is_wrong; /* for the faults that take a probe to tell */
    bool awaits_upgrade; /* as in the latest exchange */
    bool has_refusal;    /* the endpoint's `why` is the text of a 503 */
    bool fell_silent;    /* after that 503 */
};

struct retry_plan {
    struct baton *client;
    const struct baton_call *call;
    uint64_t deadline_ns;     /* of the whole call */
    uint64_t wait_until_ns;   /* of the wait that the service was asked for, which is part of it */
    uint64_t repeat_until_ns; /* no attempt but the first starts from then on */
    uint64_t patience_ms;     /* how long an attempt may be silent before the next one starts */
    bool may_overlap;         /* while there is no response */
    bool has_met_outage;      /* a node or a proxy has taken a request and then failed: its outcome may be unknown */
    bool may_be_restarting;   /* as in an exchange, for any attempt; always for a call that waits */
    bool has_warned;
    size_t started; /* attempts, including those that were deferred */
    size_t failures;
    size_t next;                                        /* where to look for the next endpoint */
    bool is_answered;                                   /* the last attempt decided */
    int http_status;                                    /* of the newest answer; 0: none came */
    uint64_t not_before_ns[CLIENT_ENDPOINTS_MAX];       /* 0: not asked yet */
    uint64_t retry_after_ns[CLIENT_ENDPOINTS_MAX];      /* the end of its last response's Retry-After */
    char why[CLIENT_ENDPOINTS_MAX][EXCHANGE_WHY_BYTES]; /* what is wrong with each */
    struct finding findings[CLIENT_ENDPOINTS_MAX];
};

void retry_begin(struct retry_plan *plan, struct baton *client, const struct baton_call *call);

/* Forgets the attempts so far, and keeps the deadlines. */
void retry_restart(struct retry_plan *plan);

uint64_t retry_wait_left_ms(const struct retry_plan *plan);

/* When the first endpoint may be asked again. */
uint64_t retry_ready_ns(const struct retry_plan *plan);

/* After the last attempt: for how long Retry-After keeps another call away; 0: some endpoint may be asked now. */
uint64_t retry_after_ms(const struct retry_plan *plan);

/* Sleeps until retry_ready_ns. False: there is no time left, or the client is stopping. */
bool retry_back_off(const struct retry_plan *plan);

/* Not before retry_ready_ns. Returns the endpoint of the next attempt, and sets the bounds of `exchange`. */
size_t retry_start(struct retry_plan *plan, struct exchange *exchange);

/* Records how an attempt at endpoint `at` ended. True: there may be another. */
bool retry_go_on(struct retry_plan *plan, size_t at, enum verdict verdict, const struct exchange *exchange);

/* Records an abandoned attempt. Only one that `was_overdue` counts against its endpoint. */
void retry_note_silence(struct retry_plan *plan, size_t at, const struct exchange *exchange, bool was_overdue);

/* After the last attempt: baton_result.endpoint_error. May probe the endpoints, within the call's time. */
const char *retry_endpoint_error(struct retry_plan *plan);

/* Whether every endpoint is wrong, after enough attempts to get past one bad node behind a load balancer. Never for an unknown host
 * name, which may be that of a pod that is being replaced. Some proxies respond with 404 while the service restarts, so never
 * once the client has reached the service, nor for an acquire that got such a response or waits: that logs a warning instead. */
bool retry_is_futile(struct retry_plan *plan);

/* "URL: why; URL: why" */
void retry_explain(const struct retry_plan *plan, char *text, size_t size);

#endif
