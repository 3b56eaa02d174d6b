/* unchanged: lets the leader respond from its table, without a log entry, to a timetable declaration or an agent's
 * heartbeat that changes nothing. Such declarations are common, because every agent repeats all of its declarations
 * each time it starts. */
#ifndef BATON_REPLICA_TIMETABLES_UNCHANGED_H
#define BATON_REPLICA_TIMETABLES_UNCHANGED_H

#include "replica/state/state.h"

/* Returns true if the command changes nothing and needs no entry. `outcome` is then its result, which is valid until
 * the table next changes or builds another view or outcome. Returns false if the command must be proposed. That
 * includes any command while the leader hasn't recently heard from a majority. */
bool unchanged_answer(struct replica *replica, struct replica_wall_time now, const struct command *command,
                      struct outcome *outcome);

/* Must be called for every command that goes into the next entry. Until that entry is applied, `unchanged_answer` then
 * returns false for commands about a timetable or host that the entry may change, other than by a tick (ticks.h). */
void unchanged_note_packed(struct replica *replica, const struct command *command);

#endif
