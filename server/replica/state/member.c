#include "replica/state/member.h"

#include "replica/state/state.h"

/* The leader considers a follower gone after this many election timeouts of silence. The number is high because a busy
 * machine may stall for several timeouts. */
#define SILENT_TIMEOUTS   10u
#define ANSWER_TIMEOUTS   2u
#define CAUGHT_UP_ENTRIES 1000u

struct member *member_by_id(struct replica *replica, uint64_t id)
{
    for (size_t i = 0; i < replica->members.n; i++) {
        if (replica->members.list[i]->id == id && id != 0) {
            return replica->members.list[i];
        }
    }
    return nullptr;
}

bool member_reachable(const struct member *member)
{
    return member->is_self || (member->peer != nullptr && peer_is_up(member->peer) && peer_is_inbound_up(member->peer));
}

uint64_t member_silence_ns(const struct replica *replica)
{
    return (uint64_t)SILENT_TIMEOUTS * replica->options.election_timeout_ms * NS_PER_MS;
}

bool member_is_silent(const struct replica *replica, const struct member *member)
{
    uint64_t patience_ns = member_silence_ns(replica);
    return member->peer != nullptr && member->heard && replica_now_ns(replica) - member->heard_ns >= patience_ns;
}

bool member_answers(const struct replica *replica, const struct member *member)
{
    uint64_t patience_ns = (uint64_t)ANSWER_TIMEOUTS * replica->options.election_timeout_ms * NS_PER_MS;
    uint64_t since_ns = replica->leader_since_ns; /* silence counts only since this node became leader */
    since_ns = member->heard && member->heard_ns > since_ns ? member->heard_ns : since_ns;
    return member->is_self || (member_reachable(member) && replica_now_ns(replica) - since_ns < patience_ns);
}

bool member_has_caught_up(struct replica *replica, const struct member *member)
{
    raft_index match;
    return member->is_self || (raft_match_index(&replica->raft, member->id, &match) == 0 && match > 0 &&
                               match + CAUGHT_UP_ENTRIES >= raft_last_index(&replica->raft));
}

bool members_have_majority(struct replica *replica)
{
    const struct raft_configuration *configuration = &replica->raft.configuration;
    uint64_t patience_ns = replica->options.election_timeout_ms * NS_PER_MS;
    uint64_t now_ns = replica_now_ns(replica);
    unsigned voters = 0;
    unsigned heard = 0;
    for (unsigned i = 0; i < configuration->n; i++) {
        const struct member *member = member_by_id(replica, configuration->servers[i].id);
        if (configuration->servers[i].role == RAFT_VOTER) {
            voters++;
            heard += member != nullptr && member_reachable(member) &&
                     (member->is_self || now_ns - member->heard_ns < patience_ns);
        }
    }
    return heard > voters / 2;
}

const char *member_http(struct replica *replica, const struct member *member)
{
    if (member->is_self && replica->options.advertise_http != nullptr) {
        return replica->options.advertise_http;
    }
    return member->advertised[0] != 0 ? member->advertised : member->address.http;
}
