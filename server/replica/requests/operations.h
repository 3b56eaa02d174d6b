/* operations: commands from replica_submit to their outcome. */
#ifndef BATON_REPLICA_REQUESTS_OPERATIONS_H
#define BATON_REPLICA_REQUESTS_OPERATIONS_H

#include "replica/state/state.h"

enum operation_state {
    OPERATION_IDLE,
    OPERATION_QUEUED,   /* not proposed and not passed on: sure to have changed nothing */
    OPERATION_WAITING,  /* at this leader, and in none of its batches: its waiter says more */
    OPERATION_PROPOSED, /* in one of our batches, or held back as a refusal */
    OPERATION_PASSED,   /* sent to `to`, which hasn't answered */
    OPERATION_REFUSED,  /* `number` is the status to answer with */
};

struct operations {
    struct chain queued, passed, refused; /* each in order of deadline; without those passed on that wait */
    struct chain foreign;                 /* struct passed: not yet packed whole */
    struct batch *batches;                /* oldest first */
    struct batch *retired;                /* freed in the next turn, when libraft's step is over */
    unsigned in_flight;
    uint64_t undecided; /* own and passed on to us, without those that wait */
    uint64_t next_batch, next_number, next_sequence;
    uint32_t rules_proposed; /* what this leadership has proposed to raise the rules to; 0: nothing */
    uint64_t leaderless_ns;  /* since when there is nobody to propose to; 0: there is somebody */
    uint64_t hold_ns;        /* a member answered that it doesn't lead: don't pass on before this */
    uint64_t forwarded_ns;   /* when the last frame of operations went to the leader */
};

/* NULL for NULL, the end of a list. */
static inline struct operation *operation_of(struct chain_link *link)
{
    return link == NULL ? NULL : OWNER_OF(link, struct operation, link);
}

void operation_insert_by_deadline(struct chain *list, struct operation *operation);
void operation_answer(struct replica *replica, struct operation *operation, enum operation_status status,
                      const struct outcome *outcome);
/* It is on no list, and answered in the next turn. */
void operation_refuse(struct replica *replica, struct operation *operation, enum operation_status status);
void operations_turn(struct replica *replica);
void operations_tick(struct replica *replica);
void operations_leadership_lost(struct replica *replica);
void operations_answer_all(struct replica *replica); /* at the end of a close */
bool operations_pending(const struct replica *replica);
void operations_free(struct replica *replica);

#endif
