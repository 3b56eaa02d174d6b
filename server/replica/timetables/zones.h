/* zones: detects members whose tzdata differs in a time zone that a timetable uses. */
#ifndef BATON_REPLICA_TIMETABLES_ZONES_H
#define BATON_REPLICA_TIMETABLES_ZONES_H

#include "replica/state/state.h"

void zones_tick(struct replica *replica); /* does a bounded amount of work; the replica has its table */
void zones_take(struct replica *replica, struct member *member, const struct frame_zones *frame);

#endif
