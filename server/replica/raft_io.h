/* raft_io: implements struct raft_io, the interface through which libraft uses the disk, the network and the clock.
 * libraft calls it to store entries and send messages. dispatch.c passes it the Raft messages that arrive. */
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
