/* full_disk: moves leadership away from a "full" node, which is one without its disk reserve (replica.h). Each follower
 * reports its "fitness" to lead: unfit while it is full or stopping, recovering just after the reserve is back, and
 * otherwise fit. A "handover" is a leadership transfer. */
#include "replica/cluster/full_disk.h"

#include "replica/cluster/failover.h"
#include "replica/state/member.h"

/* The values of the `capacity` field of an AppendEntries result. */
enum { CAPACITY_UNFIT = 0, CAPACITY_RECOVERING = 1, CAPACITY_FIT = 2 };

/* How long the disk reserve must have been back before this node reports itself as fit, so that a full leader hands
 * over to it. Free space near the threshold comes and goes with each snapshot, and leadership must not move each
 * time. */
#define RECOVERY_NS       (5000ull * NS_PER_MS)
/* The backoff between handovers doubles from 1 s to 32 s, because the successor may be unable to win, and each attempt
 * delays requests. */
#define BACKOFF_NS        (1000ull * NS_PER_MS)
#define BACKOFF_DOUBLINGS 5u
/* For how many election timeouts a full node doesn't campaign. The other voters time out within two, and the third
 * allows for one split vote. */
#define DEFERRED_TIMEOUTS 3u

static uint64_t election_timeout_ns(const struct replica *replica)
{
    return replica->options.election_timeout_ms * NS_PER_MS;
}

/* ---- fitness ---- */

uint32_t full_disk_encode_fitness(const struct replica *replica)
{
    /* A node that is stopping reports itself as unfit too. It may just have transferred leadership to a full node,
     * which must not hand it back. */
    if (!replica->seen_reserve || replica->closing != CLOSING_NOT) {
        return CAPACITY_UNFIT;
    }
    return replica_now_ns(replica) < replica->full_disk->recovered_ns ? CAPACITY_RECOVERING : CAPACITY_FIT;
}

enum member_fitness full_disk_decode_fitness(uint32_t capacity)
{
    switch (capacity) {
    case CAPACITY_UNFIT:
        return MEMBER_UNFIT;
    case CAPACITY_RECOVERING:
        return MEMBER_RECOVERING;
    case CAPACITY_FIT:
        return MEMBER_FIT;
    default:
        return MEMBER_FITNESS_UNKNOWN;
    }
}

bool full_disk_rejects_successor(const struct replica *replica, const struct member *member)
{
    return replica->seen_reserve && !member->is_self && member->fitness == MEMBER_UNFIT;
}

/* ---- campaigning ---- */

bool full_disk_defers_campaign(const struct replica *replica)
{
    if (replica->seen_reserve) {
        return false;
    }
    if (replica->seen_leader != 0) {
        return true; /* libraft has just lost the leader, and replica.c hasn't recorded that yet */
    }
    /* The delay also restarts when this node votes, because that election may still succeed. */
    uint64_t term_since_ns = replica->full_disk->term_since_ns;
    uint64_t since_ns = term_since_ns > replica->leader_since_ns ? term_since_ns : replica->leader_since_ns;
    return replica_now_ns(replica) - since_ns < DEFERRED_TIMEOUTS * election_timeout_ns(replica);
}

/* ---- handover ---- */

/* True if the current membership change removes or replaces member `id`. Such a member is no use as a successor,
 * because it would have to transfer leadership again in order to be removed. */
static bool is_being_removed(const struct replica *replica, uint64_t id)
{
    const struct member_change *change = lock_table_member_change(replica->table);
    return (change->kind == MEMBER_CHANGE_REMOVE && change->id == id) ||
           (change->kind == MEMBER_CHANGE_ADD && change->replaced_id == id);
}

/* Returns a responding voter that has stored the entry at `mark` and has at least the fitness `least`, or NULL. Each
 * attempt starts the search at another server, so that a voter that can't win isn't chosen every time. */
static const struct member *find_successor(struct replica *replica, enum member_fitness least)
{
    const struct raft *raft = &replica->raft;
    const struct full_disk *full_disk = replica->full_disk;
    for (unsigned i = 0; i < raft->configuration.n; i++) {
        const struct raft_server *server =
            &raft->configuration.servers[(i + full_disk->attempts) % raft->configuration.n];
        const struct member *member = member_by_id(replica, server->id);
        raft_index match;
        if (server->role == RAFT_VOTER && member != nullptr && !member->is_self && member->fitness >= least &&
            member_answers(replica, member) && !is_being_removed(replica, server->id) &&
            raft_match_index(raft, server->id, &match) == 0 && match >= full_disk->mark) {
            return member;
        }
    }
    return nullptr;
}

static void back_off(struct full_disk *full_disk, uint64_t now_ns)
{
    if (now_ns - full_disk->next_attempt_ns > BACKOFF_NS << BACKOFF_DOUBLINGS) {
        full_disk->attempts = 0;
    }
    unsigned doublings = full_disk->attempts < BACKOFF_DOUBLINGS ? full_disk->attempts : BACKOFF_DOUBLINGS;
    full_disk->next_attempt_ns = now_ns + (BACKOFF_NS << doublings);
    full_disk->attempts++;
}

/* Starts a handover if there is a suitable successor. A handover stops proposals until the successor has the whole log,
 * for at most an election timeout. So a voter qualifies only if it has just shown that it keeps up: it must store the
 * log's last entry (`mark`) within an election timeout. */
static void hand_over(struct replica *replica, uint64_t now_ns)
{
    struct full_disk *full_disk = replica->full_disk;
    if (full_disk->mark == 0 || now_ns - full_disk->mark_since_ns >= election_timeout_ns(replica)) {
        full_disk->mark = raft_last_index(&replica->raft);
        full_disk->mark_since_ns = now_ns;
    }
    const struct member *successor = find_successor(replica, MEMBER_FIT);
    if (successor == nullptr && now_ns - full_disk->mark_since_ns >= election_timeout_ns(replica) / 2) {
        successor = find_successor(replica, MEMBER_FITNESS_UNKNOWN);
    }
    if (successor != nullptr) {
        log_warning(replica->options.log, "stepping down because the disk reserve is exhausted",
                    LOG_TEXT("successor", successor->address.name));
        back_off(full_disk, now_ns);
        failover_resign(replica, successor->id);
    }
}

void full_disk_tick(struct replica *replica)
{
    struct full_disk *full_disk = replica->full_disk;
    uint64_t now_ns = replica_now_ns(replica);
    if (full_disk->term != replica->raft.current_term && replica->raft.voted_for != 0) {
        full_disk->term = replica->raft.current_term;
        full_disk->term_since_ns = now_ns;
    }
    if (!replica->seen_reserve) {
        full_disk->recovered_ns = now_ns + RECOVERY_NS;
    }
    bool may_hand_over = replica_leads(replica) && replica->clock.ready && replica->closing == CLOSING_NOT &&
                         now_ns >= full_disk->next_attempt_ns;
    if (!replica->seen_reserve && may_hand_over) {
        hand_over(replica, now_ns);
    } else {
        full_disk->mark = 0;
    }
}
