/* wait_wakeup: marks the queues that an applied command may have unblocked. */
#ifndef BATON_REPLICA_REQUESTS_WAIT_WAKEUP_H
#define BATON_REPLICA_REQUESTS_WAIT_WAKEUP_H

#include "replica/state/state.h"

/* Inside apply. */
void wait_wakeup_event(struct replica *replica, const struct event *event);
void wait_wakeup_granted(struct replica *replica, const struct acquire_command *command);
void wait_wakeup_downtime(struct replica *replica); /* may have been credited, which shortens cool-downs */
/* Of every command that goes into the next entry. */
void wait_wakeup_packed(struct replica *replica, const struct command *command);

#endif
