/* quorum_first: saves disk writes under load, by sending each entry immediately only to the followers that are needed
 * for a majority. raft_io.c consults it for every AppendEntries.
 *
 * The other followers get several entries together, at most LIMIT_PEER_DEFER_MS later, and can store them with one
 * write. To Raft, this looks like a slower network. Followers are ranked by the highest index that they have
 * acknowledged, and then by who did so first. A follower that stalls is therefore replaced as soon as another overtakes
 * it. */
#ifndef BATON_REPLICA_CLUSTER_QUORUM_FIRST_H
#define BATON_REPLICA_CLUSTER_QUORUM_FIRST_H

#include "replica/state/member.h"
#include "replica/state/state.h"

/* Call this for each AppendEntries that is about to be sent to `member`. Returns true if the message may be
 * deferred. */
bool quorum_first_defers(struct replica *replica, struct member *member, const struct raft_append_entries *append);
/* Called when libraft has handled an AppendEntries result of `member`. */
void quorum_first_note_result(struct replica *replica, struct member *member);

#endif
