/* members: changes the list of members, and opens and closes their streams (the connections between this node and
 * each member). */
#ifndef BATON_REPLICA_CLUSTER_MEMBERS_H
#define BATON_REPLICA_CLUSTER_MEMBERS_H

#include "replica/state/state.h"

void members_close(struct replica *replica);
void members_add_founding(struct replica *replica);
void members_sync(struct replica *replica, const struct raft_configuration *configuration);
/* Adds a member to the list. It has no streams until members_settle_streams is called. */
struct member *member_add(struct replica *replica, uint64_t id, const struct address *address);
/* Returns the entry of `--moved` for the member `name`, or NULL. */
const struct replica_member *members_find_moved(const struct replica *replica, const char *name);
/* Takes the Raft address from a member's authenticated hello (the first frame of a stream), and uses it for later
 * dials. An invalid address is ignored. */
void member_follow(struct member *member, struct slice raft_address);
/* Opens and closes streams to match the list of members. Call this after the list has changed. */
void members_settle_streams(struct replica *replica);
void members_drop(struct replica *replica, bool (*keeps)(const struct member *member, const void *arg),
                  const void *arg);

#endif
