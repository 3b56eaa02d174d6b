/* ask: sends the acquire requests of `baton run`. It manages their idempotency key and TTL, and stores the resulting
 * grant. */
#ifndef BATON_RUN_ASK_H
#define BATON_RUN_ASK_H

#include "lib/acquire.h"
#include "lib/random.h"
#include "run/run.h"
#include "run/ttl.h"

struct ask {
    /* The request's idempotency key stays the same until a grant has been used or given back, so that a retry recovers
     * a grant whose response was lost. */
    struct baton_request request;
    char drawn_key[RANDOM_KEY_BYTES];
    struct ttl ttl;
    struct acquire_reply reply; /* the reply to the last request */
};

void ask_open(struct ask *ask, struct run *run);
void ask_close(struct ask *ask);

/* Forgets the idempotency key, so that the next request asks for a new grant. */
void ask_drop_key(struct ask *ask);

/* Sends the request, and issues the warnings that its response calls for. With BATON_OK, `run->grant` holds the grant,
 * which has yet to be confirmed. */
enum baton_status ask_send(struct ask *ask, struct run *run, uint64_t wait_ms);

/* Like `ask_send`, but takes the grant that the agent has handed over instead of sending a request. */
enum baton_status ask_adopt(struct ask *ask, struct run *run);

/* Sends the job's timetable to the service without requesting the lock. Does nothing with --keep-timetable, or if the
 * schedule id is invalid. With `precedes_acquire`, replacing a different timetable is left to that acquire. */
void ask_declare(struct run *run, bool precedes_acquire);

#endif
