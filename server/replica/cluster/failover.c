/* failover: elects a new leader soon after the old one has died, and lets a leader transfer leadership before it stops.
 *
 * When the leader's stream ends, a follower redials it. Only a refused connection proves that the leader is gone. Each
 * voter then forces an election time-out, but sends no requests. As such a "silent" candidate it grants pre-votes at
 * once, which a follower that knows a leader would refuse. A voter that is still a candidate after 4 ms, plus 20 ms for
 * each voter with a lower id, asks for votes. So the first usually wins before the second begins. A live leader is not
 * at risk, because a pre-vote can't depose it.
 *
 * Most of the time without a leader goes into storing the term and then the vote, with two durable writes each, first
 * on the candidate and then on a voter. But the likely winner is known in advance, so term and vote are stored
 * together, and early: while the silent candidate waits, or while leadership is being transferred. */
#include "replica/cluster/failover.h"

#include "replica/cluster/campaign.h"
#include "replica/libraft/workarounds.h"
#include "replica/state/member.h"
#include "replica/state/state.h"

/* How many times a follower tries to force a time-out, about 2 ms apart. libraft doesn't let it become a candidate
 * while entries are still being written. */
#define FORCE_ATTEMPTS     20u
#define REDIAL_ATTEMPTS    3u
#define REDIAL_PATIENCE_MS 100u
#define SILENT_MS          4u
#define RANK_MS            20u

/* Sets the election time-out. libraft triples a time-out of 150 ms if the heartbeat is 15 ms, as a workaround for
 * another project's tests, so the heartbeat is 0 during the call. */
void failover_set_timeout(struct raft *raft, unsigned timeout_ms)
{
    unsigned heartbeat_ms = raft->heartbeat_timeout;
    raft_set_heartbeat_timeout(raft, 0);
    raft_set_election_timeout(raft, timeout_ms);
    raft_set_heartbeat_timeout(raft, heartbeat_ms);
}

static bool is_voter(const struct raft *raft)
{
    const struct raft_server *self = guards_server(raft, raft->id);
    return self != nullptr && self->role == RAFT_VOTER;
}

static void quiet(struct replica *replica)
{
    replica->failover->stage = ELECTION_QUIET;
    loop_timer_stop(replica->options.loop, replica->failover->timer);
}

static bool still_follows(const struct replica *replica)
{
    const struct raft *raft = &replica->raft;
    return raft->state == RAFT_FOLLOWER && raft->follower_state.current_leader.id == replica->failover->leader_id &&
           is_voter(raft);
}

void failover_stream_ended(struct replica *replica, struct member *member)
{
    struct failover *failover = replica->failover;
    const struct raft *raft = &replica->raft;
    if (failover->stage != ELECTION_QUIET || raft->state != RAFT_FOLLOWER || member->id == 0 ||
        raft->follower_state.current_leader.id != member->id || !is_voter(raft)) {
        return;
    }
    failover->stage = ELECTION_REDIALLING;
    failover->leader_id = member->id;
    failover->attempts = 0;
    loop_timer_start(replica->options.loop, failover->timer, REDIAL_PATIENCE_MS);
    peer_redial(member->peer);
}

void failover_stream_up(struct replica *replica, struct member *member)
{
    struct failover *failover = replica->failover;
    if (failover->stage != ELECTION_QUIET && failover->leader_id == member->id) {
        quiet(replica); /* the leader is alive */
    }
}

/* Returns how many voters ask for votes before this one: those with a lower id, except the lost leader. Sets `*first`
 * to the voter that asks first, which may be this one. */
static unsigned rank(const struct replica *replica, raft_id *first)
{
    const struct raft *raft = &replica->raft;
    unsigned smaller = 0;
    *first = raft->id;
    for (unsigned i = 0; i < raft->configuration.n; i++) {
        const struct raft_server *server = &raft->configuration.servers[i];
        if (server->role == RAFT_VOTER && server->id < raft->id && server->id != replica->failover->leader_id) {
            smaller++;
            *first = server->id < *first ? server->id : *first;
        }
    }
    return smaller;
}

static void foresee(struct replica *replica, raft_id winner)
{
    campaign_store(replica, replica->raft.current_term + 1, winner);
}

/* Forces an election time-out, by ticking libraft once with a time-out of 1 ms. With `silent`, the resulting vote
 * requests aren't sent. */
static void force(struct replica *replica, bool silent)
{
    failover_set_timeout(&replica->raft, 1);
    replica->side.silent = silent;
    replica->side.tick(&replica->io);
    replica->side.silent = false;
    failover_set_timeout(&replica->raft, replica->options.election_timeout_ms);
}

static void force_silently(struct replica *replica)
{
    struct failover *failover = replica->failover;
    struct raft *raft = &replica->raft;
    if (!still_follows(replica) || failover->attempts >= FORCE_ATTEMPTS) {
        quiet(replica);
        return;
    }
    if (loop_mono_ms(replica->options.loop) < raft->election_timer_start + 2) {
        loop_timer_start(replica->options.loop, failover->timer, 1);
        return;
    }
    failover->attempts++;
    force(replica, true);
    if (raft->state == RAFT_CANDIDATE && raft->candidate_state.in_pre_vote) {
        raft_id first;
        (void)rank(replica, &first);
        failover->stage = ELECTION_SILENT;
        failover->silent_since_ns = replica_now_ns(replica);
        loop_timer_start(replica->options.loop, failover->timer, SILENT_MS);
        foresee(replica, first);
    } else if (raft->state == RAFT_FOLLOWER) {
        loop_timer_start(replica->options.loop, failover->timer, 1); /* entries are not on the disk yet */
    } else {
        quiet(replica);
    }
}

void failover_dial_failed(struct replica *replica, struct member *member, bool refused)
{
    struct failover *failover = replica->failover;
    if (failover->stage != ELECTION_REDIALLING || failover->leader_id != member->id) {
        return;
    }
    if (!refused) {
        /* Without a refusal, the leader may be alive. Either the outbound stream has only just ended, after the inbound
         * one, or the dial failed for another reason. */
        if (failover->attempts++ < REDIAL_ATTEMPTS) {
            peer_redial(member->peer);
        }
        return;
    }
    failover->stage = ELECTION_FORCING;
    failover->attempts = 0;
    force_silently(replica);
    replica_after_step(replica);
}

static void ask_for_votes(struct replica *replica)
{
    struct raft *raft = &replica->raft;
    quiet(replica);
    if (raft->state == RAFT_CANDIDATE && raft->candidate_state.in_pre_vote) {
        raft->election_timer_start = 0; /* the early write of the vote may have restarted the timer */
        force(replica, false);
    }
}

/* Called when the silent candidate has stored its vote in advance. Asks for votes if this voter is first, and
 * otherwise sets the timer for the moment at which it may ask. Voters that ask at the same moment would yield to
 * each other (campaign.c). Their writes probably take about as long as this node's, so the gap between two voters'
 * requests grows with that duration. If the write took a whole election time-out, libraft's own time-outs take over. */
static void wait_for_turn(struct replica *replica)
{
    struct failover *failover = replica->failover;
    raft_id first;
    unsigned before = rank(replica, &first);
    uint64_t silent_ms = (replica_now_ns(replica) - failover->silent_since_ns) / NS_PER_MS;
    if (before == 0) {
        ask_for_votes(replica);
    } else if (silent_ms >= replica->options.election_timeout_ms) {
        quiet(replica);
    } else {
        uint64_t gap_ms = silent_ms < RANK_MS / 2 ? RANK_MS : RANK_MS + 2 * silent_ms;
        failover->stage = ELECTION_WAITING_FOR_TURN;
        loop_timer_start(replica->options.loop, failover->timer, SILENT_MS + before * gap_ms - silent_ms);
    }
}

void failover_timer(void *arg)
{
    struct replica *replica = arg;
    if (!replica_running(replica)) {
        return;
    }
    switch (replica->failover->stage) {
    case ELECTION_QUIET:
        return;
    case ELECTION_REDIALLING:
        quiet(replica); /* the redial was neither refused nor accepted: wait for libraft's own time-out */
        return;
    case ELECTION_FORCING:
        force_silently(replica);
        break;
    case ELECTION_SILENT:
        wait_for_turn(replica);
        break;
    case ELECTION_WAITING_FOR_TURN:
        ask_for_votes(replica);
        break;
    }
    replica_after_step(replica);
}

/* ---- leadership transfer ---- */

bool failover_can_leave(struct replica *replica)
{
    const struct raft *raft = &replica->raft;
    for (unsigned i = 0; i < raft->configuration.n; i++) {
        const struct raft_server *server = &raft->configuration.servers[i];
        struct member *member = member_by_id(replica, server->id);
        if (server->role == RAFT_VOTER && server->id != raft->id && member != nullptr &&
            member_answers(replica, member)) {
            return raft->state == RAFT_LEADER;
        }
    }
    return false;
}

/* Returns the fittest responding voter that has the whole log, or NULL if there is none yet. A voter is unfit if its
 * disk is full or it is stopping (full_disk.h). If `heir_id` is set, only that member is considered. A voter that
 * lags would ignore the transfer, and proposals would be refused for an election time-out. An unfit voter is chosen
 * only if no fitter one responds, or if at most half an election time-out is left for the transfer. Until then, a
 * fitter voter may still catch up. */
static struct member *choose_successor(struct replica *replica)
{
    struct raft *raft = &replica->raft;
    struct member *best = nullptr;
    bool has_alternative = false;
    for (unsigned i = 0; i < raft->configuration.n; i++) {
        const struct raft_server *server = &raft->configuration.servers[i];
        struct member *member = member_by_id(replica, server->id);
        raft_index match;
        bool may_inherit = replica->failover->heir_id == 0 || replica->failover->heir_id == server->id;
        if (server->role != RAFT_VOTER || server->id == raft->id || member == nullptr || !may_inherit ||
            !member_answers(replica, member)) {
            continue;
        }
        has_alternative = has_alternative || member->fitness != MEMBER_UNFIT;
        if (raft_match_index(raft, server->id, &match) == 0 && match == raft_last_index(raft) &&
            (best == nullptr || member->fitness > best->fitness)) {
            best = member;
        }
    }
    uint64_t half_ns = replica->options.election_timeout_ms * NS_PER_MS / 2;
    bool can_wait = has_alternative && replica_now_ns(replica) + half_ns < replica->leave_deadline_ns;
    return best != nullptr && best->fitness == MEMBER_UNFIT && can_wait ? nullptr : best;
}

bool failover_leave(struct replica *replica)
{
    struct raft *raft = &replica->raft;
    if (raft->state != RAFT_LEADER) {
        return raft->state == RAFT_FOLLOWER && raft->follower_state.current_leader.id != 0;
    }
    struct member *member = replica->failover->transferring ? nullptr : choose_successor(replica);
    if (member != nullptr && raft->transfer == nullptr) {
        replica->failover->transferring = true;
        log_info(replica->options.log, "transferring leadership", LOG_TEXT("peer", member->address.name));
        int rv = raft_transfer(raft, &replica->failover->transfer, member->id, nullptr);
        if (rv != 0) {
            log_warning(replica->options.log, "leadership transfer failed", LOG_TEXT("reason", raft_strerror(rv)));
        } else {
            /* Send the request before the write blocks the loop, so that the successor stores its vote at the same
             * time. */
            peer_set_flush(replica->peers);
            foresee(replica, member->id);
        }
    }
    return false;
}

/* ---- leadership transfer without a shutdown ---- */

void failover_resign(struct replica *replica, uint64_t heir_id)
{
    struct failover *failover = replica->failover;
    if (!replica_leads(replica) || replica->closing != CLOSING_NOT || !failover_can_leave(replica)) {
        return;
    }
    failover->resigning = true;
    failover->transferring = false;
    failover->heir_id = heir_id;
    replica->leaving = true;
    replica->leave_deadline_ns = replica_now_ns(replica) + replica->options.election_timeout_ms * NS_PER_MS;
    replica->hooks->resigning(replica);
    replica_want_turn(replica);
}

void failover_tick(struct replica *replica)
{
    struct failover *failover = replica->failover;
    if (!failover->resigning) {
        return;
    }
    /* A shutdown takes over from the resignation. It makes its own transfer, to any successor. */
    bool closes = replica->closing != CLOSING_NOT;
    if (!closes && !failover_leave(replica) && replica_now_ns(replica) < replica->leave_deadline_ns) {
        return;
    }
    failover->resigning = false;
    failover->heir_id = 0;
    if (!closes) {
        failover->transferring = false;
        replica->leaving = false;
        replica_want_turn(replica);
    }
}
