/* space: makes room on a follower's disk for the snapshot that the leader offers.
 *
 * If the snapshot doesn't fit, the follower deletes its spare WAL segments and compacts its log with a snapshot of its
 * own. The leader repeats the offer meanwhile. If that isn't enough, the follower keeps voting, reports that it isn't
 * ready, and waits for an operator to free space. */
#ifndef BATON_REPLICA_SNAPSHOT_SPACE_H
#define BATON_REPLICA_SNAPSHOT_SPACE_H

#include "replica/state/state.h"

struct snapshot_space {
    uint64_t wanted_until_ns; /* an offered snapshot didn't fit: keep making room until this time */
    uint64_t retry_ns;        /* a write ran out of space: accept no offer before this time */
};

/* True when the offered snapshot can be received now. Otherwise this starts to make room. */
bool snapshot_space_admit(struct replica *replica, struct snapshot_space *space,
                          const struct storage_snapshot_info *offered);
/* Call this when writing an admitted snapshot ran out of space. It starts to make room, and refuses offers for a short
 * while. */
void snapshot_space_exhausted(struct replica *replica, struct snapshot_space *space,
                              const struct storage_snapshot_info *offered);
/* True while this node is making room for an offered snapshot, and should compact its log as far as possible. */
bool snapshot_space_wanted(const struct replica *replica, const struct snapshot_space *space);

#endif
