/* quorum_first: decides for each AppendEntries that raft_io.c sends whether it may be deferred, which means held
 * back for a few milliseconds. Under load, followers that the majority doesn't need then store several entries with
 * one write (quorum_first.h). */
#include "replica/cluster/quorum_first.h"

void quorum_first_note_result(struct replica *replica, struct member *member)
{
    raft_index match;
    if (raft_match_index(&replica->raft, member->id, &match) == 0 && match != member->pace.acknowledged) {
        member->pace.acknowledged = match;
        member->pace.acknowledged_ns = replica_now_ns(replica);
    }
}

static bool is_ahead(const struct member_pace *pace, const struct member_pace *other)
{
    return pace->acknowledged != other->acknowledged ? pace->acknowledged > other->acknowledged
                                                     : pace->acknowledged_ns < other->acknowledged_ns;
}

/* True if `voter` counts toward a majority without `member`. A follower counts if it is reachable and ahead of
 * `member`, and the leader if its own disk has every committed entry. */
static bool can_stand_in(const struct replica *replica, const struct member *voter, const struct member *member)
{
    if (voter->is_self) {
        return replica->raft.last_stored >= replica->raft.commit_index;
    }
    return member_reachable(voter) && is_ahead(&voter->pace, &member->pace);
}

static bool has_quorum_without(struct replica *replica, const struct member *member)
{
    const struct raft_configuration *configuration = &replica->raft.configuration;
    unsigned voters = 0;
    unsigned ahead = 0;
    for (unsigned i = 0; i < configuration->n; i++) {
        if (configuration->servers[i].role == RAFT_VOTER) {
            const struct member *voter = member_by_id(replica, configuration->servers[i].id);
            voters++;
            ahead += voter != nullptr && can_stand_in(replica, voter, member);
        }
    }
    return ahead > voters / 2;
}

bool quorum_first_defers(struct replica *replica, struct member *member, const struct raft_append_entries *append)
{
    /* Heartbeats are never deferred. Nor are committed entries, which a lagging member needs to catch up. */
    if (append->n_entries == 0 || append->prev_log_index < replica->raft.commit_index) {
        return false;
    }
    uint64_t now_ns = replica_now_ns(replica);
    bool is_under_load = now_ns - member->pace.sent_ns < LIMIT_PEER_DEFER_MS * NS_PER_MS;
    member->pace.sent_ns = now_ns;
    return is_under_load && has_quorum_without(replica, member);
}
