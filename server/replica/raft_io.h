/* raft_io: implements struct raft_io, the interface through which libraft uses the disk, the network and the clock.
 * libraft calls it to store entries and send messages. dispatch.c passes it the Raft messages that arrive. */
#ifndef BATON_REPLICA_RAFT_IO_H
#define BATON_REPLICA_RAFT_IO_H

#include "replica/state/state.h"

void raft_side_init(struct replica *replica);
void raft_side_run_callbacks(struct replica *replica);
bool raft_side_idle(const struct replica *replica);
/* Closes libraft at once, for replica_crash, and cancels its pending requests. */
void raft_side_crash(struct replica *replica);
void raft_side_free(struct replica *replica);
/* Passes a received Raft message to libraft. It copies what libraft keeps, so `frame` may be freed afterwards. */
void raft_side_receive(struct replica *replica, struct member *member, const struct frame *frame);

#endif
