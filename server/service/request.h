/* request: the state of one HTTP request, and the bounded pool that it comes from.
 *
 * service_request takes a request object when an HTTP request is complete, and the object returns to the pool with the
 * response. It contains the parsed command, an arena for its strings, and the operation that is submitted to the
 * replica. An object that releases an orphaned grant (orphan_release.c) stays in use after its response.
 *
 * A costly batch of renewals, or the removal of a host, is submitted as several portions in a row. */
#ifndef BATON_SERVICE_REQUEST_H
#define BATON_SERVICE_REQUEST_H

#include <stdint.h>

#include "api/api.h"
#include "api/occurrence.h"
#include "auth/tokens.h"
#include "base/limits.h"
#include "service/orphans/give_back.h"
#include "service/service.h"
#include "service/waiters.h"

enum {
    MADE_KEY_BYTES = 16,
    MADE_KEY_TEXT_BYTES = 2 * MADE_KEY_BYTES + 1,
};

struct acquire_batch;

struct request {
    struct service *service;
    struct acquire_batch *batch; /* set for an item of a batch, which is not from the pool */
    struct exchange *exchange;   /* NULL after the response, while this object releases an orphaned grant */
    uint64_t began_ns;           /* when the service received the request */
    struct api_request parsed;
    struct token *token; /* a counted reference to the API token; NULL: none was needed */
    /* If the API token covers only part of a batch of renewals: the client's renewals that have no result yet. */
    struct renew_batch_command asked_renewals;
    size_t n_later_renewals;       /* the renewals of later portions, which follow the command's in its array */
    struct buffer renewal_results; /* the rendered results of earlier portions */
    uint32_t n_forgotten;          /* while a host is removed: the agents that earlier portions forgot */
    bool has_portion_done;         /* a portion of the renewals or of the host's removal has been applied */
    struct arena arena;
    struct operation operation;
    struct replica_read read;
    struct wait wait;
    bool key_is_made; /* the client sent no Idempotency-Key, so `made_key` is used */
    bool gives_back;
    struct give_back give_back;
    const char *give_back_message; /* the log message that says why the grant is released */
    char made_key[MADE_KEY_TEXT_BYTES];
    char expanded_occurrence[API_OCCURRENCE_TEXT_BYTES];
    uint64_t member_id;   /* the id that a joining node was given */
    struct request *next; /* in the service's free list, or in a request_queue */
};

/* Returns NULL if the pool is exhausted. */
struct request *request_take(struct service *service);
void request_release(struct request *request);
void request_pool_close(struct service *service);

/* A FIFO queue of requests. */
struct request_queue {
    struct request *first;
    struct request *last;
};
void request_queue_add(struct request_queue *queue, struct request *request);
struct request *request_queue_take(struct request_queue *queue); /* the queue must not be empty */

#endif
