/* retry: which endpoint is asked next, for how long, and when it is no use any more. Private to libbaton. */
#ifndef BATON_LIB_RETRY_H
#define BATON_LIB_RETRY_H

#include "lib/client.h"
#include "lib/exchange.h"

/* What an attempt means for the next one. */
enum verdict {
    VERDICT_ANSWERED,  /* there is no next one */
    VERDICT_UNCHANGED, /* it surely changed nothing: may be sent again */
    VERDICT_DOUBTFUL,  /* it may have taken effect, or may still: only for what may be sent twice */
};

struct plan {
    struct baton *client;
    uint64_t deadline_ns;   /* of the whole call */
    uint64_t wait_until_ns; /* of the wait that the service was asked for, which is part of it */
    bool may_repeat;
    size_t attempts;
    size_t next;                                  /* where to look for the next endpoint */
    size_t at;                                    /* the endpoint of this attempt */
    bool is_answered;                             /* the last attempt decided */
    int http_status;                              /* of the newest answer; 0: none came */
    uint64_t not_before_ns[CLIENT_ENDPOINTS_MAX]; /* a failed one gets a pause */
    char why[CLIENT_ENDPOINTS_MAX][256];          /* what is wrong with each */
};

struct plan_times {
    uint64_t timeout_ms;
    uint64_t wait_ms;
};

void plan_begin(struct plan *plan, struct baton *client, struct plan_times times);

/* Chooses `at`, after a pause when all have failed. False: there is no time left, or the client is stopping. */
bool plan_next(struct plan *plan);

uint64_t plan_wait_left_ms(const struct plan *plan);

/* Gives the attempt its share of the time, so that a dead endpoint leaves some for the others. */
void plan_bound(const struct plan *plan, struct exchange *exchange);

/* Keeps what came of it. True: there may be another attempt. */
bool plan_go_on(struct plan *plan, enum verdict verdict, const struct exchange *exchange);

/* "URL: why; URL: why" */
void plan_explain(const struct plan *plan, char *text, size_t size);

/* 0 … bound − 1, for pauses that shouldn't fall together; bound > 0. */
uint64_t random_below(uint64_t bound);

#endif
