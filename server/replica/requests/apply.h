/* apply: makes the lock table libraft's state machine. On every node, libraft calls apply_entry once for each committed
 * entry with commands, in log order. */
#ifndef BATON_REPLICA_REQUESTS_APPLY_H
#define BATON_REPLICA_REQUESTS_APPLY_H

#include "replica/state/state.h"

int apply_entry(struct raft_fsm *fsm, const struct raft_buffer *buf, void **result);
/* Subscribes to the events of replica->table. Call it whenever the table has been replaced. */
void apply_observe_table(struct replica *replica);

#endif
