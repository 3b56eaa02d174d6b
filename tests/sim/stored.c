/* Looks into a replica, apart from the others: its rooms have a struct member, too. */
#include "replica/state/state.h"

uint64_t replica_stored(const struct replica *replica);

uint64_t replica_stored(const struct replica *replica)
{
    return replica->raft.last_stored;
}
