/* unchanged: answers a declaration or a heartbeat that changes nothing from the leader's table, without a log entry. A fleet of agents repeats
 * every declaration at each start. */
#ifndef BATON_REPLICA_TIMETABLES_UNCHANGED_H
#define BATON_REPLICA_TIMETABLES_UNCHANGED_H

#include "replica/state/state.h"

/* True: `outcome` is the answer, valid until the table's next change or view. False: the command has to be proposed. */
bool unchanged_answer(struct replica *replica, struct replica_wall_time now, const struct command *command,
                      struct outcome *outcome);

/* Of every command that goes into the next entry. */
void unchanged_note_packed(struct replica *replica, const struct command *command);

#endif
