/* request: the state of one HTTP request, and the bounded pool that it comes from.
 *
 * service_request takes a request object when an HTTP request is complete, and the object returns to the pool with the
 * response. It contains the parsed command, an arena for its strings, and the operation that is submitted to the
 * replica. An object that releases an orphaned grant (orphan_release.c) stays in use after its response. */
#ifndef BATON_SERVICE_REQUEST_H
#define BATON_SERVICE_REQUEST_H

#include <stdbool.h>
#include <stdint.h>

#include "api/api.h"
#include "api/occurrence.h"
#include "auth/tokens.h"
#include "base/limits.h"
#include "service/service.h"
#include "service/waiters.h"

enum {
    MADE_KEY_BYTES = 16,
    MADE_KEY_TEXT_BYTES = 2 * MADE_KEY_BYTES + 1,
};

struct acquire_batch;

struct request {
    struct service *service;
    struct acquire_batch
        *batch; /* of which this is an item, and then not from the pool; NULL: it is a request of its own */
    struct exchange *exchange; /* NULL: it was answered, and this object gives a grant back */
    uint64_t began_ns;         /* when the exchange was whole */
    struct api_request parsed;
    struct token *token; /* in use; NULL: none was needed */
    /* What was asked for and has no result yet, when the token doesn't cover all of it; else empty. */
    struct renew_batch_command asked_renewals;
    size_t n_later_renewals;       /* after the command's, in the same array */
    struct buffer renewal_results; /* of earlier portions */
    uint32_t n_forgotten;          /* agents, in earlier portions of a host */
    bool has_portion_done;         /* of renewals or of a host */
    struct arena arena;
    struct operation operation;
    struct replica_read read;
    struct wait wait;
    bool key_is_made; /* the client sent none */
    bool gives_back;
    char made_key[MADE_KEY_TEXT_BYTES];
    char expanded_occurrence[API_OCCURRENCE_TEXT_BYTES];
    uint64_t member_id;                     /* that whoever joins was given */
    uint8_t give_back_id[LIMIT_NAME_BYTES]; /* the schedule's, which outlives the exchange */
    uint64_t give_back_until_ns;
    struct request *next; /* in `free`, in `give_backs`, or in a request_queue */
};

/* NULL: the pool is exhausted. */
struct request *request_take(struct service *service);
void request_release(struct request *request);
void request_pool_close(struct service *service);

/* Requests in the order in which they came. */
struct request_queue {
    struct request *first;
    struct request *last;
};
void request_queue_add(struct request_queue *queue, struct request *request);
struct request *request_queue_take(struct request_queue *queue); /* it is not empty */

#endif
