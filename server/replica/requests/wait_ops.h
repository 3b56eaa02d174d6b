/* wait_ops: handles an acquire with a wait, from its arrival to its response. Such an acquire has a waiter
 * (wait/queue.h). operations.c and forward.c create waiters through this header, and batches.c reports when one is
 * proposed and what its outcome is. */
#ifndef BATON_REPLICA_REQUESTS_WAIT_OPS_H
#define BATON_REPLICA_REQUESTS_WAIT_OPS_H

#include "replica/state/state.h"
#include "replica/wait/queue.h"

void wait_ops_submit(struct replica *replica, struct operation *operation); /* creates the operation's waiter */
void wait_ops_turn(struct replica *replica);
void wait_ops_tick(struct replica *replica);
/* Called when the waiter has been packed into a batch, this process's record of a log entry (batches.h). */
void wait_ops_proposed(struct replica *replica, struct waiter *waiter);
/* Called when this follower has forwarded the waiter to the leader `member_id`. */
void wait_ops_passed(struct replica *replica, struct waiter *waiter, uint64_t member_id);
/* Called when the member that a waiter was forwarded to responds that it isn't the leader. Resets the waiter to QUEUED
 * and returns true, unless it is cancelled, its wait is over, or this node is closing. */
bool wait_ops_comes_back(struct replica *replica, struct waiter *waiter);
/* Translates the status that the leader sent for a waiter into the status for its client. */
enum operation_status wait_ops_status(const struct replica *replica, const struct waiter *waiter,
                                      enum operation_status status);
void wait_ops_outcome(struct replica *replica, struct waiter *waiter, const struct outcome *outcome);
/* Frees the waiter, and responds to its client or to the follower that forwarded it. */
void wait_ops_answer(struct replica *replica, struct waiter *waiter, enum operation_status status,
                     const struct outcome *outcome);
/* Like `wait_ops_answer`, but a client of this node gets the response only in the event loop's next turn. The waiter
 * must not be in a batch. */
void wait_ops_refuse(struct replica *replica, struct waiter *waiter, enum operation_status status);
/* Ends a wait that has changed nothing. With `may_ask_again`, a follower may forward the acquire to the next leader. */
void wait_ops_give_up(struct replica *replica, struct waiter *waiter, bool may_ask_again);
/* Drops a waiter whose response nobody awaits. A waiter that is in a batch stays until its outcome is known. */
void wait_ops_forget(struct replica *replica, struct waiter *waiter);
void wait_ops_take(struct replica *replica, const struct member *member, const uint8_t run_id[16],
                   const struct frame_operation *operation);
/* Calls `each` for every waiter of a chain that is linked by `origin`. `each` may free the waiter that it is given. */
void wait_ops_each(struct replica *replica, struct chain *chain, const void *argument,
                   void (*each)(struct replica *replica, struct waiter *waiter, const void *argument));
uint64_t wait_ops_left_ms(const struct replica *replica, const struct waiter *waiter);
bool wait_ops_has_room(const struct replica *replica);
uint64_t wait_ops_count(struct replica *replica);
void wait_ops_answer_all(struct replica *replica);
void wait_ops_free(struct replica *replica);

#endif
