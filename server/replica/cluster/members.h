/* members: changes the list of members, and opens and closes their streams. */
#ifndef BATON_REPLICA_CLUSTER_MEMBERS_H
#define BATON_REPLICA_CLUSTER_MEMBERS_H

#include "replica/state/state.h"

void members_close(struct replica *replica);
void members_add_founding(struct replica *replica);
void members_sync(struct replica *replica, const struct raft_configuration *configuration);
struct member *member_add(struct replica *replica, uint64_t id, const struct address *address); /* without a stream */
void members_settle_streams(struct replica *replica); /* after the list has changed */
void members_drop(struct replica *replica, bool (*keeps)(const struct member *member, const void *arg),
                  const void *arg);

#endif
