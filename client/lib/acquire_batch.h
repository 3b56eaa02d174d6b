/* acquire_batch: the acquires that `baton agent` sends on behalf of other processes, singly or many in one request. Not
 * installed.
 *
 * A grant does not become a `struct baton_lock` here. The process that runs the job creates that with acquire_adopt. */
#ifndef BATON_LIB_ACQUIRE_BATCH_H
#define BATON_LIB_ACQUIRE_BATCH_H

#include "lib/acquire.h"
#include "lib/random.h"

enum { ACQUIRE_BATCH_MAX = 64 };

struct acquire_item {
    char schedule[BATON_NAME_MAX + 1];
    char key[RANDOM_KEY_BYTES];
    json_t *body;             /* from acquire_body_make; owned by the item */
    uint64_t wait_ms;         /* used only by acquire_item_send, since a batch never waits */
    uint64_t repeat_until_ns; /* no retry after this time (see call.h); a batch uses the earliest of its items */
    /* Results: */
    struct acquire_reply reply; /* `lock` stays NULL, and acquire_read_facts has not been applied */
    uint64_t sent_ns;           /* the time just before the first HTTP request that may have taken effect; 0: none */
    char endpoint[BATON_NAME_MAX + 1]; /* the "HOST:PORT" of the endpoint that the next call should try first */
};

/* Sends all items in one POST /acquisitions, and fills in their results. If the request as a whole fails, each item
 * gets that failure. */
void acquire_batch_send(struct baton *client, struct acquire_item *const *items, size_t count);

/* Sends one item with POST /locks/ID, which can wait for the lock, and fills in its results. */
void acquire_item_send(struct baton *client, struct acquire_item *item);

#endif
