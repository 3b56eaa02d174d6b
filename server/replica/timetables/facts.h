/* facts: the instants that the leader computes from a timetable and writes into an acquire or a declaration before
 * proposing it (struct firing_facts), so that every node applies the command with the same values. */
#ifndef BATON_REPLICA_TIMETABLES_FACTS_H
#define BATON_REPLICA_TIMETABLES_FACTS_H

#include "replica/state/state.h"

/* Overwrites the facts of the command, if its kind has any. */
void facts_resolve(struct replica *replica, struct replica_wall_time now, struct command *command);

/* For an acquire that waits, and whose facts are zero or from an earlier call. It keeps its instant unless the expression or
 * the zone has changed. */
void facts_refresh(struct replica *replica, struct replica_wall_time now, struct acquire_command *acquire);

#endif
