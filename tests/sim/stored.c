/* This is a separate file because replica's private header and cluster.h both define struct member. */
#include "replica/state/state.h"

uint64_t replica_stored(const struct replica *replica);

uint64_t replica_stored(const struct replica *replica)
{
    return replica->raft.last_stored;
}
