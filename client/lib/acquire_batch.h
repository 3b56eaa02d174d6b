/* acquire_batch: acquires that `baton agent` sends for other processes, many in one request. Not installed.
 *
 * A grant makes no lock here: acquire_adopt does that in the process that runs the job. */
#ifndef BATON_LIB_ACQUIRE_BATCH_H
#define BATON_LIB_ACQUIRE_BATCH_H

#include "lib/acquire.h"
#include "lib/random.h"

enum { ACQUIRE_BATCH_MAX = 64 };

struct acquire_item {
    char schedule[BATON_NAME_MAX + 1];
    char key[RANDOM_KEY_BYTES];
    json_t *body;             /* of acquire_body_make; owned */
    uint64_t wait_ms;         /* not in a batch */
    uint64_t repeat_until_ns; /* as in a call; in a batch, the earliest counts */
    /* out */
    struct acquire_reply reply;        /* without a lock and the facts of baton.h */
    uint64_t sent_ns;                  /* before the first request that may have taken effect */
    char endpoint[BATON_NAME_MAX + 1]; /* the address of the one to ask next */
};

/* POST /acquisitions. If the request as a whole fails, each item gets that result. */
void acquire_batch_send(struct baton *client, struct acquire_item *const *items, size_t count);

/* POST /locks/ID, which may wait. */
void acquire_item_send(struct baton *client, struct acquire_item *item);

#endif
