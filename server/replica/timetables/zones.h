/* zones: detects members whose tzdata differs in a time zone that a timetable uses. */
#ifndef BATON_REPLICA_TIMETABLES_ZONES_H
#define BATON_REPLICA_TIMETABLES_ZONES_H

#include "replica/state/state.h"

/* Called periodically. Does a bounded part of the work of computing this node's digests of the zones' rules, and sends
 * them to the members when they are complete. The replica's lock table must be loaded. */
void zones_tick(struct replica *replica);
void zones_take(struct replica *replica, struct member *member, const struct frame_zones *frame);

#endif
