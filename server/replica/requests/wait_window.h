/* wait_window: a participant of a rolling job waits no longer than the window of its firing. The table would grant an occurrence that
 * the client names however late, and a host's turn must not come in the middle of the day. */
#ifndef BATON_REPLICA_REQUESTS_WAIT_WINDOW_H
#define BATON_REPLICA_REQUESTS_WAIT_WINDOW_H

#include "replica/state/state.h"
#include "replica/wait/queue.h"

/* UINT64_MAX: it is no participant, its firing has no window, or the clocks disagree. */
uint64_t wait_window_left_ms(struct replica *replica, struct replica_wall_time now, const struct waiter *waiter);
/* True: it has waited beyond its window, and gets `outcome` in place of another try. */
bool wait_window_refuses(struct replica *replica, struct replica_wall_time now, const struct waiter *waiter,
                         struct outcome *outcome);

#endif
