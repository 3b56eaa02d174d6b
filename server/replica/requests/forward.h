/* forward: lets a client use any node. A follower sends its operations to the leader over the peer stream, and the
 * leader sends the outcomes back. Both sides are here. operations.c calls forward_send in every turn of the event loop,
 * and dispatch.c calls forward_take_* when a frame arrives. */
#ifndef BATON_REPLICA_REQUESTS_FORWARD_H
#define BATON_REPLICA_REQUESTS_FORWARD_H

#include "codec/frame.h"
#include "replica/state/state.h"

/* The leader's copy of one forwarded FRAME_OPERATIONS. It omits acquires with a wait, which become waiters. */
struct passed {
    struct chain_link link;
    uint64_t member_id;
    uint8_t run_id[16];
    struct arena arena;
    struct frame_operation *operations;
    size_t n_operations;
    size_t packed;     /* how many of the operations have been packed */
    size_t unanswered; /* the struct is freed when this reaches 0 */
};

void forward_send(struct replica *replica);
void forward_take_operations(struct replica *replica, struct member *member, const struct frame_operations *frame);
void forward_take_outcomes(struct replica *replica, const struct member *member, const struct frame_outcomes *frame);
void forward_stream_lost(struct replica *replica, const struct member *member);
/* Ends the operations that were forwarded to an earlier leader as OPERATION_UNKNOWN, or queues them again if
 * `operation_answer` retries them. Acquires with a wait are left to `wait_cancel_tick`. */
void forward_leave_old_leader(struct replica *replica);
void forward_answer(struct replica *replica, struct passed *passed, uint64_t number, enum operation_status status,
                    const struct outcome *outcome);
/* Responds with `status` to the forwarded operations that haven't been packed into a log entry yet, except acquires
 * with a wait and those that refusals.c holds back. */
void forward_refuse_foreign(struct replica *replica, enum operation_status status);
void forward_forget(struct passed *passed);

#endif
