/* members: changes the list of members, and opens and closes their streams. */
#ifndef BATON_REPLICA_CLUSTER_MEMBERS_H
#define BATON_REPLICA_CLUSTER_MEMBERS_H

#include "replica/state/state.h"

void members_close(struct replica *replica);
void members_add_founding(struct replica *replica);
void members_sync(struct replica *replica, const struct raft_configuration *configuration);
struct member *member_add(struct replica *replica, uint64_t id, const struct address *address); /* without a stream */
/* The entry of --moved; NULL: there is none. */
const struct replica_member *members_find_moved(const struct replica *replica, const char *name);
/* From now on the member is dialled at the address that its authenticated hello gives. */
void member_follow(struct member *member, struct slice raft_address);
void members_settle_streams(struct replica *replica); /* after the list has changed */
void members_drop(struct replica *replica, bool (*keeps)(const struct member *member, const void *arg),
                  const void *arg);

#endif
