/* quorum_first: under load, only the followers that a quorum needs get each entry at once.
 *
 * The others get their entries together, at most LIMIT_PEER_DEFER_MS later, and store them with one write. To Raft this is a
 * slower network. The followers that acknowledged the most, and did so first, count as the quorum, so one that stalls is replaced
 * as soon as another one overtakes it. */
#ifndef BATON_REPLICA_CLUSTER_QUORUM_FIRST_H
#define BATON_REPLICA_CLUSTER_QUORUM_FIRST_H

#include "replica/state/member.h"
#include "replica/state/state.h"

/* Called for each AppendEntries that is about to be sent to `member`. */
bool quorum_first_defers(struct replica *replica, struct member *member, const struct raft_append_entries *append);
/* Called when libraft has handled an AppendEntries result of `member`. */
void quorum_first_note_result(struct replica *replica, struct member *member);

#endif
