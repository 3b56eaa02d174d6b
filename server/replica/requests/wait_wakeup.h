/* wait_wakeup: tells the leader's wait queues about changes of the lock table, such as a release. It marks the queues
 * that a change may have unblocked (wait/queue.h), and wait_scheduler.c examines them in the next turn of the event
 * loop. */
#ifndef BATON_REPLICA_REQUESTS_WAIT_WAKEUP_H
#define BATON_REPLICA_REQUESTS_WAIT_WAKEUP_H

#include "replica/state/state.h"

/* apply.c calls these three: for each event, for each grant, and when an outage may have shortened cool-downs. */
void wait_wakeup_event(struct replica *replica, const struct event *event);
void wait_wakeup_granted(struct replica *replica, const struct acquire_command *command);
void wait_wakeup_downtime(struct replica *replica);
/* batches.c calls this for each command that it packs. It notes which queue and group a release or revoke may free a
 * slot for. */
void wait_wakeup_packed(struct replica *replica, const struct command *command);

#endif
