/* wait_ops: the life of an operation that may wait for a lock. */
#ifndef BATON_REPLICA_REQUESTS_WAIT_OPS_H
#define BATON_REPLICA_REQUESTS_WAIT_OPS_H

#include "replica/state/state.h"
#include "replica/wait/queue.h"

void wait_ops_submit(struct replica *replica, struct operation *operation); /* it was given a waiter */
void wait_ops_turn(struct replica *replica);
void wait_ops_tick(struct replica *replica);
void wait_ops_proposed(struct replica *replica, struct waiter *waiter);                   /* it is in a batch */
void wait_ops_passed(struct replica *replica, struct waiter *waiter, uint64_t member_id); /* it was sent there */
/* The member that was asked doesn't lead: true when the operation may be queued again, with what is left of its wait. */
bool wait_ops_comes_back(struct replica *replica, struct waiter *waiter);
/* What a leader's refusal means here. */
enum operation_status wait_ops_status(const struct replica *replica, const struct waiter *waiter,
                                      enum operation_status status);
void wait_ops_outcome(struct replica *replica, struct waiter *waiter, const struct outcome *outcome);
/* Ends it, and answers whoever asked. */
void wait_ops_answer(struct replica *replica, struct waiter *waiter, enum operation_status status,
                     const struct outcome *outcome);
/* The same, but an operation of this node is answered in the next turn. It is in no batch. */
void wait_ops_refuse(struct replica *replica, struct waiter *waiter, enum operation_status status);
/* It waits here no longer, and nothing was changed. Who was never looked at may ask the next leader. */
void wait_ops_give_up(struct replica *replica, struct waiter *waiter, bool may_ask_again);
/* Nobody hears an answer any more. What is in a batch goes on until it is decided. */
void wait_ops_forget(struct replica *replica, struct waiter *waiter);
void wait_ops_take(struct replica *replica, const struct member *member, const uint8_t run_id[16],
                   const struct frame_operation *operation);
/* Each of a chain by `origin`; the one that it is called with may be freed by it. */
void wait_ops_each(struct replica *replica, struct chain *chain, const void *argument,
                   void (*each)(struct replica *replica, struct waiter *waiter, const void *argument));
uint64_t wait_ops_left_ms(const struct replica *replica, const struct waiter *waiter);
bool wait_ops_has_room(const struct replica *replica);
uint64_t wait_ops_count(struct replica *replica);
void wait_ops_answer_all(struct replica *replica);
void wait_ops_free(struct replica *replica);

#endif
