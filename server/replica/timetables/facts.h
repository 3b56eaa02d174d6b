/* facts: the instants that the leader computes from a timetable and writes into an acquire or a timetable declaration
 * before proposing it (struct firing_facts), so that every node applies the command with the same values. */
#ifndef BATON_REPLICA_TIMETABLES_FACTS_H
#define BATON_REPLICA_TIMETABLES_FACTS_H

#include "replica/state/state.h"

/* Computes the facts of an acquire or a COMMAND_PUT_TIMETABLE, and overwrites any that it had. Other commands are left
 * unchanged. */
void facts_resolve(struct replica *replica, struct replica_wall_time now, struct command *command);

/* Updates the facts of an acquire in the wait queue. They must be zero, or come from an earlier call. The acquire keeps
 * the instant of its firing unless the timetable is gone, or its expression, interval or time zone has changed. */
void facts_refresh(struct replica *replica, struct replica_wall_time now, struct acquire_command *acquire);

#endif
