/* wait_window: ends the wait of a participant when the window of its firing closes. If the client names the occurrence,
 * the lock table may grant it even after that, so a host could otherwise start its nightly work at noon. wait_ops.c
 * shortens the wait on arrival, and batches.c checks again before it packs the waiter. */
#ifndef BATON_REPLICA_REQUESTS_WAIT_WINDOW_H
#define BATON_REPLICA_REQUESTS_WAIT_WINDOW_H

#include "replica/state/state.h"
#include "replica/wait/queue.h"

/* Returns the time until the waiter's window ends, or 0 if it has ended. Returns UINT64_MAX if the waiter isn't a
 * participant, its client named no occurrence, its firing has no window, or there is no agreed wall clock. */
uint64_t wait_window_left_ms(struct replica *replica, struct replica_wall_time now, const struct waiter *waiter);
/* Returns true if the waiter has had to wait in its queue and its window has ended. The caller then responds with
 * `outcome` instead of proposing the acquire. Returns false for the repeat of an acquire whose grant is still live. */
bool wait_window_refuses(struct replica *replica, struct replica_wall_time now, const struct waiter *waiter,
                         struct outcome *outcome);

#endif
