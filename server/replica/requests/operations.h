/* operations: tracks each command from replica_submit until its `done` callback. It owns the lists of queued, forwarded
 * and refused operations; the callers own the operations themselves. replica.c calls operations_turn in every turn, and
 * operations_tick for timeouts.
 *
 * The other files of this folder are the steps of a request: forward, batches and apply for a write, refusals for an
 * acquire that needs no entry, wait_* for an acquire with a wait, and read_index for a read. In their names, "own"
 * means submitted on this node, and "passed" and "foreign" mean forwarded by a follower. A batch is this process's
 * record of a log entry that it proposed. */
#ifndef BATON_REPLICA_REQUESTS_OPERATIONS_H
#define BATON_REPLICA_REQUESTS_OPERATIONS_H

#include "replica/state/state.h"

enum operation_state {
    OPERATION_IDLE,
    OPERATION_QUEUED,   /* neither proposed nor forwarded, so this attempt has changed nothing */
    OPERATION_WAITING,  /* in this leader's wait queue; its waiter has the detailed state */
    OPERATION_PROPOSED, /* in a batch of this process, or held back as a refusal (refusals.h) */
    OPERATION_PASSED,   /* forwarded to the leader `to`, which hasn't responded yet */
    OPERATION_REFUSED,  /* ends in the next turn, with the status that is stored in `number` */
};

struct operations {
    struct chain queued, passed, refused; /* the first two are sorted by deadline; `passed` omits waiters */
    struct chain foreign;                 /* forwarded frames (struct passed) with operations left to pack */
    struct batch *batches;                /* oldest first */
    struct batch *retired;                /* finished batches; freed in the next turn, once libraft has returned */
    unsigned in_flight;
    uint64_t undecided; /* the number of unfinished own and forwarded operations, except acquires with a wait */
    uint64_t next_batch, next_number, next_sequence;
    uint32_t rules_proposed; /* the feature version that this leader has proposed; 0: none */
    uint64_t leaderless_ns;  /* since when this node could not pass requests to a leader; 0: it can */
    uint64_t hold_ns;        /* after an operation was queued again, forwarding resumes at this time */
    uint64_t forwarded_ns;   /* when the last frame of operations went to the leader */
};

/* Returns the operation that contains `link`, or NULL if `link` is NULL, as at the end of a list. */
static inline struct operation *operation_of(struct chain_link *link)
{
    return link == nullptr ? nullptr : OWNER_OF(link, struct operation, link);
}

void operation_insert_by_deadline(struct chain *list, struct operation *operation);
/* Queues an operation that is on no list for another attempt. An operation without a wait keeps its original deadline.
 * Returns false if its time is up, its waiter is cancelled, or this node is shutting down. */
bool operation_queue_again(struct replica *replica, struct operation *operation) MUST_CHECK;
/* Ends an operation that is on no list, and calls its `done`. If the outcome is unknown and the operation has
 * `repeats_if_unknown`, it is queued again instead, while there is time. */
void operation_answer(struct replica *replica, struct operation *operation, enum operation_status status,
                      const struct outcome *outcome);
/* Ends an operation that is on no list with `status`, in the next turn. */
void operation_refuse(struct replica *replica, struct operation *operation, enum operation_status status);
void operations_turn(struct replica *replica);
void operations_tick(struct replica *replica);
/* How long an operation or a read waits for a way to the leader: two election timeouts. */
uint64_t operations_patience_ns(const struct replica *replica);
/* Whether this node has had no way to a leader for `operations_patience_ns`, and still has none. */
bool operations_are_cut_off(struct replica *replica);
/* Returns the status for an operation or a read that has waited for a leader in vain. */
enum operation_status operations_unserved_status(const struct replica *replica);
void operations_leadership_lost(struct replica *replica);
/* Ends every remaining operation. Called when the replica is closing and can't wait for outcomes any longer. */
void operations_answer_all(struct replica *replica);
bool operations_pending(const struct replica *replica);
void operations_free(struct replica *replica);

#endif
