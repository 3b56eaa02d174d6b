/* apply: the lock table as libraft's state machine. */
#ifndef BATON_REPLICA_REQUESTS_APPLY_H
#define BATON_REPLICA_REQUESTS_APPLY_H

#include "replica/state/state.h"

int apply_entry(struct raft_fsm *fsm, const struct raft_buffer *buf, void **result);
void apply_observe_table(struct replica *replica); /* the table is another one */

#endif
