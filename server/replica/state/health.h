/* health: the newest health report of each member. Reports travel as frames and stay in memory, so they need no leader and no disk.
 * What their reasons mean is the service's business. */
#ifndef BATON_REPLICA_STATE_HEALTH_H
#define BATON_REPLICA_STATE_HEALTH_H

#include "replica/state/state.h"

void member_health_store(const struct replica *replica, struct member *member, const struct frame_health *report);

/* The member's next stream may come from another process. */
void member_health_forget(struct member *member);

/* NULL: there is no recent one. */
const struct frame_health *member_health_get(const struct replica *replica, const struct member *member);

#endif
