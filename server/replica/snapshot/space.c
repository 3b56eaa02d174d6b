/* space: makes room on a follower's disk for a snapshot from the leader (space.h). An "offer" is the message in
 * which the leader announces the snapshot and its size. The leader repeats it until the follower responds. */
#include "replica/snapshot/space.h"

/* How long this node keeps making room after an offered snapshot didn't fit. This is longer than the leader's longest
 * pause between two offers. */
#define WANTED_NS (2ull * REPLICA_INSTALL_TIMEOUT_MS * NS_PER_MS)
/* How long offers are refused after a write ran out of space. The free space that storage reports can be out of date,
 * but for less than this. */
#define RETRY_NS  (2000ull * NS_PER_MS)

bool snapshot_space_wanted(const struct replica *replica, const struct snapshot_space *space)
{
    return replica_now_ns(replica) < space->wanted_until_ns;
}

static void make_room(struct replica *replica, struct snapshot_space *space,
                      const struct storage_snapshot_info *offered)
{
    if (!snapshot_space_wanted(replica, space)) {
        log_warning(replica->options.log,
                    "no disk space for the leader's snapshot: free some if this node stays behind",
                    LOG_U64("index", offered->index), LOG_U64("bytes", offered->size));
    }
    space->wanted_until_ns = replica_now_ns(replica) + WANTED_NS;
    storage_release_spares(replica->options.storage);
    /* Report this node as not ready until it has caught up with the offered snapshot. Reads on it would time out, and
     * /health then sends clients to other nodes. */
    if (replica->ready_index < offered->index) {
        replica->ready_index = offered->index;
    }
}

bool snapshot_space_admit(struct replica *replica, struct snapshot_space *space,
                          const struct storage_snapshot_info *offered)
{
    if (replica_now_ns(replica) < space->retry_ns || !storage_snapshot_fits(replica->options.storage, offered)) {
        make_room(replica, space, offered);
        return false;
    }
    space->wanted_until_ns = 0;
    return true;
}

void snapshot_space_exhausted(struct replica *replica, struct snapshot_space *space,
                              const struct storage_snapshot_info *offered)
{
    space->retry_ns = replica_now_ns(replica) + RETRY_NS;
    make_room(replica, space, offered);
}
