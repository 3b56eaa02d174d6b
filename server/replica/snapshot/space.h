/* space: makes room on a follower's disk for the snapshot that the leader offers.
 *
 * When it doesn't fit, the follower deletes its spare segments and compacts its log with a snapshot of its own. The leader
 * repeats the offer meanwhile. If that isn't enough, the follower keeps voting, reports that it isn't ready, and waits for
 * an operator to free space. */
#ifndef BATON_REPLICA_SNAPSHOT_SPACE_H
#define BATON_REPLICA_SNAPSHOT_SPACE_H

#include "replica/state/state.h"

struct snapshot_space {
    uint64_t wanted_until_ns; /* an offered snapshot didn't fit a short while before this */
    uint64_t retry_ns;        /* a write failed: no offer is accepted before this */
};

/* True when the offered snapshot can be received now. Otherwise this starts to make room. */
bool snapshot_space_admit(struct replica *replica, struct snapshot_space *space,
                          const struct storage_snapshot_info *offered);
/* Writing an admitted snapshot ran out of space. */
void snapshot_space_exhausted(struct replica *replica, struct snapshot_space *space,
                              const struct storage_snapshot_info *offered);
/* True while the log should be compacted as far as possible. */
bool snapshot_space_wanted(const struct replica *replica, const struct snapshot_space *space);

#endif
