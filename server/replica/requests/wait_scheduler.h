/* wait_scheduler: selects the waiters that the leader proposes next. wait_ops.c calls it in every turn and tick. */
#ifndef BATON_REPLICA_REQUESTS_WAIT_SCHEDULER_H
#define BATON_REPLICA_REQUESTS_WAIT_SCHEDULER_H

#include "replica/state/state.h"

void wait_scheduler_turn(struct replica *replica); /* this node leads, and its clock is ready */
void wait_scheduler_tick(struct replica *replica);

#endif
