/* ask: the requests of `baton run` for its lock: their key and TTL, and the grant that comes of them. */
#ifndef BATON_RUN_ASK_H
#define BATON_RUN_ASK_H

#include "lib/acquire.h"
#include "lib/random.h"
#include "run/run.h"
#include "run/ttl.h"

struct ask {
    /* Its key stays the same until a grant is used up, so that one whose response was lost is found again. */
    struct baton_request request;
    char drawn_key[RANDOM_KEY_BYTES];
    struct ttl ttl;
    struct acquire_reply reply; /* to the last request */
};

void ask_open(struct ask *ask, struct run *run);
void ask_close(struct ask *ask);

/* The next request is for another grant. */
void ask_drop_key(struct ask *ask);

/* Sends the request and gives its warnings. BATON_OK: run->grant is filled, and has yet to be confirmed. */
enum baton_status ask_send(struct ask *ask, struct run *run, uint64_t wait_ms);

/* The same with the grant that the agent has handed over, without a request. */
enum baton_status ask_adopt(struct ask *ask, struct run *run);

/* Declares the timetable without asking for the lock. */
void ask_declare(struct run *run);

#endif
