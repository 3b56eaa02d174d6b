/* campaign: adapts libraft's elections to slow disks.
 *
 * A term or vote must be durable before any message that depends on it is sent, and writing it blocks the loop for two
 * syncs. libraft assumes that this takes no time, so with a slow disk every election would time out before its votes
 * arrive. The following rules only delay, repeat or drop messages and time-outs, so they cannot affect Raft's safety:
 *
 * - The election timer restarts when a vote has been written. Writing only a term pauses the timer without restarting
 *   it, because a candidate that raises the term again and again without winning would otherwise keep the others from
 *   ever campaigning.
 * - A voter that grants a pre-vote writes its vote at once, in parallel with the candidate's write.
 * - A candidate doesn't time out while the voters that responded to its pre-vote can still complete a majority. It
 *   repeats its vote request meanwhile, which also keeps the voters that have already voted from timing out.
 * - A waiting candidate and its voters ignore other nodes' pre-vote requests, as the followers of a leader do.
 * - A member that grants a pre-vote gives up its own election round, because a split vote would cost a round of writes.
 * - A new leader doesn't step down for lack of a quorum while an expected vote is still being written.
 * - A candidate that times out asks for pre-votes again. libraft would raise the term at once, and two slow candidates
 *   would then split the vote in every term. */
#include "replica/cluster/campaign.h"

/* How long a candidate waits for the expected votes. That allows for two writes, each with two syncs of one second, and
 * a margin. Each wait that runs out doubles the next, up to VOTE_WAIT_DOUBLES times, so that nodes with even slower
 * disks eventually elect a leader. */
#define VOTE_WAIT_MS      5000u
#define VOTE_WAIT_DOUBLES 4u

static bool is_voter(const struct raft *raft, raft_id id)
{
    const struct raft_server *server = guards_server(raft, id);
    return server != nullptr && server->role == RAFT_VOTER;
}

static bool asks_for_votes(const struct raft *raft)
{
    return raft->state == RAFT_CANDIDATE && !raft->candidate_state.in_pre_vote;
}

void campaign_store(struct replica *replica, raft_term term, raft_id vote)
{
    storage_foresee_vote(replica->options.storage, term, vote);
    replica->campaign->term_written = true;
    replica->campaign->vote_written |= vote != 0;
    replica->campaign->stored_term = term;
}

/* ---- the candidate's wait ---- */

static bool is_supporter(const struct member *member)
{
    return member->ballot == BALLOT_GRANTED || (member->ballot == BALLOT_EXPECTED && member_reachable(member));
}

static bool can_still_win(struct replica *replica)
{
    const struct raft *raft = &replica->raft;
    unsigned voters = 0;
    unsigned supporters = 0;
    for (unsigned i = 0; i < raft->configuration.n; i++) {
        const struct raft_server *server = &raft->configuration.servers[i];
        const struct member *member = member_by_id(replica, server->id);
        if (server->role == RAFT_VOTER) {
            voters++;
            supporters += server->id == raft->id || (member != nullptr && is_supporter(member));
        }
    }
    return supporters > voters / 2;
}

static bool waits_for_votes(struct replica *replica)
{
    return asks_for_votes(&replica->raft) && !replica->campaign->yields && can_still_win(replica);
}

static void give_up_waiting(struct replica *replica)
{
    struct campaign *campaign = replica->campaign;
    log_warning(replica->options.log, "expected votes did not arrive: check the voters' disks",
                LOG_U64("term", replica->raft.current_term));
    campaign->backoffs += campaign->backoffs < VOTE_WAIT_DOUBLES;
    for (size_t i = 0; i < replica->members.n; i++) {
        replica->members.list[i]->ballot = BALLOT_REFUSED;
    }
}

static void repeat_request(struct replica *replica)
{
    struct frame frame = {.kind = FRAME_REQUEST_VOTE, .request_vote = replica->campaign->request};
    for (size_t i = 0; i < replica->members.n; i++) {
        struct member *member = replica->members.list[i];
        if (member->peer != nullptr && is_supporter(member) && !peer_send(member->peer, &frame)) {
            member->ballot = BALLOT_REFUSED;
        }
    }
}

static void keep_waiting(struct replica *replica, uint64_t now_ms)
{
    struct campaign *campaign = replica->campaign;
    if (campaign->waited_since_ms == 0) {
        campaign->waited_since_ms = campaign->repeated_ms = now_ms;
    }
    if (now_ms - campaign->waited_since_ms >= (uint64_t)VOTE_WAIT_MS << campaign->backoffs) {
        give_up_waiting(replica);
        return;
    }
    replica->raft.election_timer_start = now_ms;
    if (now_ms - campaign->repeated_ms >= replica->options.heartbeat_ms) {
        campaign->repeated_ms = now_ms;
        repeat_request(replica);
    }
}

/* True if this node became the leader less than VOTE_WAIT_MS ago, and a reachable voter's expected vote hasn't arrived
 * yet. The leader may need that voter for its quorum: the majority that elected it may have included the old leader,
 * which exits after a transfer. */
static bool leader_awaits_voter(const struct replica *replica)
{
    if (replica_now_ns(replica) - replica->leader_since_ns >= VOTE_WAIT_MS * NS_PER_MS) {
        return false;
    }
    for (size_t i = 0; i < replica->members.n; i++) {
        const struct member *member = replica->members.list[i];
        if (member->ballot == BALLOT_EXPECTED && member_reachable(member)) {
            return true;
        }
    }
    return false;
}

/* ---- ticks ---- */

/* Ticks libraft for a candidate that is asking for real votes, so that a time-out starts a pre-vote round instead of
 * raising the term. The tick either starts that round, which restarts the election timer, or does nothing. If the timer
 * is unchanged, the candidate's state is therefore restored. */
static void tick_candidate(struct replica *replica)
{
    struct raft *raft = &replica->raft;
    raft_time started = raft->election_timer_start;
    bool disrupts = raft->candidate_state.disrupt_leader;
    raft->candidate_state.in_pre_vote = true;
    raft->candidate_state.disrupt_leader = false;
    replica->side.tick(&replica->io);
    if (raft->election_timer_start == started) {
        raft->candidate_state.in_pre_vote = false;
        raft->candidate_state.disrupt_leader = disrupts;
    }
}

static void discount_write(struct campaign *campaign, struct raft *raft, uint64_t now_ms)
{
    if (campaign->term_written && raft->state != RAFT_LEADER) {
        uint64_t resumed_ms = raft->election_timer_start + (now_ms - campaign->ticked_ms);
        raft->election_timer_start = campaign->vote_written || resumed_ms > now_ms ? now_ms : resumed_ms;
    }
    campaign->term_written = campaign->vote_written = false;
    campaign->ticked_ms = now_ms;
}

void campaign_tick(struct replica *replica)
{
    struct campaign *campaign = replica->campaign;
    struct raft *raft = &replica->raft;
    uint64_t now_ms = loop_mono_ms(replica->options.loop);
    discount_write(campaign, raft, now_ms);
    if (replica_leader_id(replica) != 0) {
        campaign->backoffs = 0;
    }
    if (waits_for_votes(replica)) {
        keep_waiting(replica, now_ms);
    }
    if (raft->state == RAFT_LEADER && now_ms - raft->election_timer_start >= raft->election_timeout / 2 &&
        leader_awaits_voter(replica)) {
        raft->election_timer_start = now_ms;
    }
    if (asks_for_votes(raft)) {
        tick_candidate(replica);
    } else {
        replica->side.tick(&replica->io);
    }
}

/* ---- messages ---- */

/* True if this follower has voted for a candidate other than `rival` in the current term, and knows no leader yet. That
 * ends when its election timer expires. A standby never times out, so this is always false for a standby. */
static bool backs_another(const struct replica *replica, raft_id rival)
{
    const struct raft *raft = &replica->raft;
    return raft->state == RAFT_FOLLOWER && replica_leader_id(replica) == 0 && is_voter(raft, raft->id) &&
           replica->campaign->voted_term == raft->current_term && raft->voted_for != rival;
}

static bool admits_result(struct replica *replica, struct member *from, const struct raft_request_vote_result *result)
{
    const struct raft *raft = &replica->raft;
    if (result->pre_vote) {
        from->ballot = from->ballot == BALLOT_NONE ? BALLOT_EXPECTED : from->ballot;
    } else if (!result->vote_granted) {
        from->ballot = BALLOT_REFUSED;
    } else if (result->term == raft->current_term) {
        from->ballot = BALLOT_GRANTED;
    }
    return !(result->vote_granted && replica->campaign->yields);
}

bool campaign_admits(struct replica *replica, struct member *from, const struct raft_message *message)
{
    if (message->type == RAFT_REQUEST_VOTE_RESULT) {
        return admits_result(replica, from, &message->request_vote_result);
    }
    bool is_pre_vote = message->type == RAFT_REQUEST_VOTE && message->request_vote.pre_vote;
    return !is_pre_vote || !(waits_for_votes(replica) || backs_another(replica, from->id));
}

void campaign_received(struct replica *replica)
{
    raft_id promised = replica->campaign->promised;
    replica->campaign->promised = 0;
    raft_term term = replica->raft.current_term + 1;
    if (promised != 0 && replica_running(replica) && replica->campaign->stored_term < term) {
        /* Send the pre-vote before the write blocks the loop, because the candidate starts its own write when it has
         * the response. */
        peer_set_flush(replica->peers);
        campaign_store(replica, term, promised);
    }
}

static void note_request(struct campaign *campaign, struct member *to, const struct raft_request_vote *request)
{
    campaign->yields = false;
    if (request->pre_vote) {
        to->ballot = BALLOT_NONE;
        return;
    }
    if (request->disrupt_leader) {
        to->ballot = BALLOT_EXPECTED; /* a leadership transfer has no pre-vote round */
    }
    campaign->waited_since_ms = 0;
    campaign->request = (struct frame_request_vote){
        .term = request->term,
        .candidate_id = request->candidate_id,
        .last_log_index = request->last_log_index,
        .last_log_term = request->last_log_term,
        .disrupt_leader = request->disrupt_leader,
    };
}

static void note_grant(struct replica *replica, const struct member *to, const struct raft_request_vote_result *result)
{
    struct campaign *campaign = replica->campaign;
    if (!result->pre_vote) {
        campaign->voted_term = result->term;
        if (replica->raft.state == RAFT_FOLLOWER && replica_leader_id(replica) != to->id) {
            /* After a leadership transfer, libraft still has the old leader as the current one. Forget it, or its exit
             * would trigger another election (failover.c). */
            replica->raft.follower_state.current_leader.id = 0;
        }
        return;
    }
    if (asks_for_votes(&replica->raft) && result->term <= replica->raft.current_term) {
        return; /* a late pre-vote for the term in which this candidate has already voted for itself */
    }
    campaign->yields = true;
    if (result->term == replica->raft.current_term + 1) {
        campaign->promised = to->id;
    }
}

void campaign_sent(struct replica *replica, struct member *to, const struct raft_message *message)
{
    if (message->type == RAFT_REQUEST_VOTE) {
        note_request(replica->campaign, to, &message->request_vote);
    } else if (message->type == RAFT_REQUEST_VOTE_RESULT && message->request_vote_result.vote_granted) {
        note_grant(replica, to, &message->request_vote_result);
    }
}
