/* install: sends a snapshot to a member, and receives one from the leader. */
#ifndef BATON_REPLICA_SNAPSHOT_INSTALL_H
#define BATON_REPLICA_SNAPSHOT_INSTALL_H

#include "replica/snapshot/snapshot.h"
#include "replica/state/state.h"

/* libraft wants a snapshot sent; a second wish while a transfer to that member runs does nothing. */
void install_send(struct replica *replica, struct member *member, const struct raft_install_snapshot *install);
void install_take_ack(struct replica *replica, struct member *member, const struct frame_snapshot_ack *frame);
void install_take_descriptor(struct replica *replica, struct member *member,
                             const struct frame_install_snapshot *frame);
void install_take_chunk(struct replica *replica, struct member *member, const struct frame_snapshot_chunk *frame);
void install_stream_up(struct replica *replica, struct member *member);
void install_stream_lost(struct replica *replica, struct member *member);
void install_tick(struct replica *replica);
bool install_recent(struct replica *replica, const struct member *member);
/* The member's disk is full and it hasn't accepted the offer, so the transfer is no reason to put snapshots off. */
bool install_lacks_space(const struct member *member);
/* The snapshot that was received and verified under this handle: its table goes to the caller. NULL: there is none. */
struct lock_table *install_take_table(struct replica *replica, struct snapshot_handle handle);
/* … and its file. */
struct storage_snapshot_writer *install_take_writer(struct replica *replica, struct snapshot_handle handle,
                                                    struct storage_snapshot_info *info);
void install_member_removed(struct replica *replica, struct member *member);
void install_close(struct replica *replica, bool crash);
void install_settle(struct replica *replica); /* after libraft had an InstallSnapshot: drops what it did not take */

#endif
