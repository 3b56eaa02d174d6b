/* health: stores the newest health report of each member. Reports are sent as peer frames and kept in memory, so they
 * need no leader and no disk. This module doesn't interpret the reasons in a report; the service does. */
#ifndef BATON_REPLICA_STATE_HEALTH_H
#define BATON_REPLICA_STATE_HEALTH_H

#include "replica/state/state.h"

void member_health_store(const struct replica *replica, struct member *member, const struct frame_health *report);

/* Discards the member's report. Called when its inbound stream closes, because the next stream may come from another
 * process, and when the member is freed. */
void member_health_forget(struct member *member);

/* Returns the member's newest report, or NULL if there is none or it has expired. */
const struct frame_health *member_health_get(const struct replica *replica, const struct member *member);

/* True if nothing has arrived from the member for several reporting intervals. A hung or cut-off member may keep its
 * streams open, and a follower gets nothing but reports from another follower. */
bool member_has_stopped_reporting(const struct replica *replica, const struct member *member);

#endif
