/* wait_scheduler: selects the waiting acquires (wait/queue.h) that the leader proposes next. On the leader, wait_ops.c
 * calls it in every turn of the event loop, and from the replica's periodic timer. */
#ifndef BATON_REPLICA_REQUESTS_WAIT_SCHEDULER_H
#define BATON_REPLICA_REQUESTS_WAIT_SCHEDULER_H

#include "replica/state/state.h"

void wait_scheduler_turn(struct replica *replica); /* this node must lead, and its clock must be ready */
void wait_scheduler_tick(struct replica *replica);

#endif
