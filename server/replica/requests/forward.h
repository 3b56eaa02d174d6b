/* forward: sends operations to the leader, and takes those of other members. */
#ifndef BATON_REPLICA_REQUESTS_FORWARD_H
#define BATON_REPLICA_REQUESTS_FORWARD_H

#include "codec/frame.h"
#include "replica/state/state.h"

/* A FRAME_OPERATIONS that a member passed on to this leader, without those that wait. */
struct passed {
    struct chain_link link;
    uint64_t member_id;
    uint8_t run_id[16];
    struct arena arena;
    struct frame_operation *operations;
    size_t n_operations;
    size_t packed;     /* so many are in batches already */
    size_t unanswered; /* freed at 0 */
};

void forward_send(struct replica *replica);
void forward_take_operations(struct replica *replica, struct member *member, const struct frame_operations *frame);
void forward_take_outcomes(struct replica *replica, const struct member *member, const struct frame_outcomes *frame);
void forward_stream_lost(struct replica *replica, const struct member *member);
void forward_leave_old_leader(struct replica *replica); /* no answer of an earlier leader is expected any more */
void forward_answer(struct replica *replica, struct passed *passed, uint64_t number, enum operation_status status,
                    const struct outcome *outcome);
void forward_refuse_foreign(struct replica *replica, enum operation_status status); /* all that is not packed */
void forward_forget(struct passed *passed);

#endif
