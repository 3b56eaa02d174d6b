/* confirm: lets the leader verify that it still leads, with one round of messages and no disk write. refusals.c uses
 * this before it refuses an acquire without a log entry. Linearizable reads don't use it (read_index.h).
 *
 * A member responds only if its term is not above the leader's. So once a majority of the voters has responded to a
 * round, no newer leader can have been elected before that round started. */
#ifndef BATON_REPLICA_REQUESTS_CONFIRM_H
#define BATON_REPLICA_REQUESTS_CONFIRM_H

#include "replica/state/state.h"

struct confirm {
    uint64_t started; /* the number of the newest round; a process never reuses a number */
    uint64_t started_ns;
};

/* Returns the number of the next round that will start. */
uint64_t confirm_next_round(const struct replica *replica);
/* Starts a round, unless the previous one is unconfirmed and younger than a heartbeat. */
void confirm_start_round(struct replica *replica);
/* The newest round to which a majority of the voters has responded. */
uint64_t confirm_newest_round(struct replica *replica);
void confirm_take_frame(struct replica *replica, struct member *member, const struct frame_confirm *frame);

#endif
