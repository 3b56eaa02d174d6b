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
/* Returns this node's entry of `--moved`, or else its entry in the member list that it was started with. */
const struct replica_member *members_find_own(const struct replica *replica);
/* Takes the Raft address from a member's authenticated hello (the first frame of a stream), and uses it for later
 * dials. An invalid address is ignored. */
void member_follow(struct member *member, struct slice raft_address);
/* Opens and closes streams to match the list of members. Call this after the list has changed. */
void members_settle_streams(struct replica *replica);
/* Warns once for each outage if a loopback address may be why a member and this node aren't connected. */
void members_tick(struct replica *replica);
void members_drop(struct replica *replica, bool (*keeps)(const struct member *member, const void *arg),
                  const void *arg);

#endif
