/* raft_io: struct raft_io, on top of storage and the peer streams. */
#ifndef BATON_REPLICA_RAFT_IO_H
#define BATON_REPLICA_RAFT_IO_H

#include "replica/state/state.h"

void raft_side_init(struct replica *replica);
void raft_side_run_callbacks(struct replica *replica);
bool raft_side_idle(const struct replica *replica);
/* Ends libraft at once; what it waits for is cancelled. */
void raft_side_crash(struct replica *replica);
void raft_side_free(struct replica *replica);
/* A Raft message arrived; copies what libraft keeps. */
void raft_side_receive(struct replica *replica, struct member *member, const struct frame *frame);

#endif
