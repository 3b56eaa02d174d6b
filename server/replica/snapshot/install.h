/* install: sends a snapshot to a member, and receives one from the leader. */
#ifndef BATON_REPLICA_SNAPSHOT_INSTALL_H
#define BATON_REPLICA_SNAPSHOT_INSTALL_H

#include "replica/snapshot/snapshot.h"
#include "replica/state/state.h"

/* Starts sending a snapshot to `member`, at libraft's request. Does nothing while a transfer to that member is
 * running, or the member is unreachable. */
void install_send(struct replica *replica, struct member *member, const struct raft_install_snapshot *install);
void install_take_ack(struct replica *replica, struct member *member, const struct frame_snapshot_ack *frame);
void install_take_descriptor(struct replica *replica, struct member *member,
                             const struct frame_install_snapshot *frame);
void install_take_chunk(struct replica *replica, struct member *member, const struct frame_snapshot_chunk *frame);
void install_stream_up(struct replica *replica, struct member *member);
void install_stream_lost(struct replica *replica, struct member *member);
void install_tick(struct replica *replica);
bool install_recent(struct replica *replica, const struct member *member);
/* True if the member's disk is full and it hasn't accepted the offered snapshot. The leader doesn't delay its own
 * snapshots for such a transfer. */
bool install_lacks_space(const struct member *member);
/* Returns the decoded table of the received and verified snapshot that `handle` names, or NULL if there is no such
 * snapshot. The caller takes ownership of the table. */
struct lock_table *install_take_table(struct replica *replica, struct snapshot_handle handle);
/* Returns the writer of the received and verified snapshot that `handle` names, and fills in `info`. Returns NULL if
 * there is no such snapshot. The caller takes ownership of the writer. */
struct storage_snapshot_writer *install_take_writer(struct replica *replica, struct snapshot_handle handle,
                                                    struct storage_snapshot_info *info);
void install_member_removed(struct replica *replica, struct member *member);
void install_close(struct replica *replica, bool crash);
/* Call this after passing an InstallSnapshot to libraft. It drops the received snapshot, unless libraft is
 * installing it or the message is being held until libraft has finished a snapshot of its own (guard 6 in
 * docs/internals/libraft.md). */
void install_settle(struct replica *replica);

#endif
