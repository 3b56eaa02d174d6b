/* wait_cancel: ends a waiter (wait/queue.h) when its client, the follower that forwarded it, or the leader has gone. */
#ifndef BATON_REPLICA_REQUESTS_WAIT_CANCEL_H
#define BATON_REPLICA_REQUESTS_WAIT_CANCEL_H

#include "replica/state/state.h"

void wait_cancel_send(struct replica *replica);
void wait_cancel_take(struct replica *replica, const struct member *member, const struct frame_cancel *frame);
void wait_cancel_leadership_lost(struct replica *replica);
void wait_cancel_stream_lost(struct replica *replica, const struct member *member);
/* Called when a stream from `member` opens. If the member has restarted, drops the waiters that its earlier process
 * forwarded. */
void wait_cancel_member_begins(struct replica *replica, const struct member *member);
/* Ends the waiters of silent followers, and the operations that were forwarded to a former leader. The replica must be
 * running. */
void wait_cancel_tick(struct replica *replica);
/* Called when the replica starts to close. Ends or cancels every waiter that isn't already proposed. */
void wait_cancel_close(struct replica *replica);

#endif
