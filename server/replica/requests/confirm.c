/* confirm: both sides of a confirmation round (confirm.h), by which the leader verifies that it still leads. The
 * leader sends a numbered FRAME_CONFIRM to the voters, and counts their responses. A member responds unless it knows
 * a newer term. */
#include "replica/requests/confirm.h"

uint64_t confirm_next_round(const struct replica *replica)
{
    return replica->confirm->started + 1;
}

/* Returns the member at position `i` of the Raft configuration, or NULL if that server is not a voter. */
static struct member *voter_at(struct replica *replica, unsigned i)
{
    const struct raft_server *server = &replica->raft.configuration.servers[i];
    return server->role == RAFT_VOTER ? member_by_id(replica, server->id) : nullptr;
}

static uint64_t round_of(const struct replica *replica, const struct member *voter)
{
    if (voter == nullptr) {
        return 0;
    }
    return voter->is_self ? replica->confirm->started : voter->confirmed_round;
}

static bool has_majority(struct replica *replica, uint64_t round)
{
    const struct raft_configuration *configuration = &replica->raft.configuration;
    unsigned voters = 0;
    unsigned responses = 0;
    for (unsigned i = 0; i < configuration->n; i++) {
        voters += configuration->servers[i].role == RAFT_VOTER;
        responses += round_of(replica, voter_at(replica, i)) >= round;
    }
    return responses > voters / 2;
}

uint64_t confirm_newest_round(struct replica *replica)
{
    uint64_t newest = 0;
    for (unsigned i = 0; i < replica->raft.configuration.n; i++) {
        uint64_t round = round_of(replica, voter_at(replica, i));
        if (round > newest && has_majority(replica, round)) {
            newest = round;
        }
    }
    return newest;
}

static void send_frame(const struct member *member, struct frame_confirm confirm)
{
    const struct frame frame = {.kind = FRAME_CONFIRM, .confirm = confirm};
    if (member->peer == nullptr || !peer_send(member->peer, &frame)) {
        return; /* a lost frame does no harm, because a later round replaces this one */
    }
}

void confirm_start_round(struct replica *replica)
{
    struct confirm *confirm = replica->confirm;
    uint64_t now_ns = replica_now_ns(replica);
    if (confirm_newest_round(replica) < confirm->started &&
        now_ns - confirm->started_ns < replica->options.heartbeat_ms * NS_PER_MS) {
        return;
    }
    confirm->started++;
    confirm->started_ns = now_ns;
    for (unsigned i = 0; i < replica->raft.configuration.n; i++) {
        const struct member *voter = voter_at(replica, i);
        if (voter != nullptr) {
            send_frame(voter, (struct frame_confirm){.term = replica->raft.current_term, .round = confirm->started});
        }
    }
    if (has_majority(replica, confirm->started)) {
        replica_want_turn(replica); /* this node is the only voter, so no response will wake the replica */
    }
}

void confirm_take_frame(struct replica *replica, struct member *member, const struct frame_confirm *frame)
{
    const struct raft *raft = &replica->raft;
    if (!frame->is_response) {
        if (raft->current_term <= frame->term) {
            send_frame(member, (struct frame_confirm){.term = frame->term, .round = frame->round, .is_response = true});
        }
        return;
    }
    if (raft->state == RAFT_LEADER && raft->current_term == frame->term && frame->round > member->confirmed_round &&
        frame->round <= replica->confirm->started) {
        member->confirmed_round = frame->round;
        replica_want_turn(replica);
    }
}
