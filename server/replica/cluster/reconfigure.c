/* reconfigure: carries out a membership change, step by step, on libraft's configuration.
 *
 * The requested change is part of the replicated state (core/commands/member.c), and there is one at a time. The
 * leader compares it with libraft's configuration and takes the next step: add the new member as a spare, make it a
 * standby, promote it to voter when it has caught up, and remove the member that it replaces. Which step is next
 * follows from that comparison alone, so a new leader continues where the old one stopped. A leader that is to be
 * removed transfers leadership, and its successor removes it.
 *
 * When the last step is committed, the leader proposes an empty entry. A member that has stored this entry knows
 * that the change is committed. The leader proposes the end of the change only when every reachable, responding
 * voter has stored it, because until then some voter might still count a removed member.
 *
 * A spare neither receives the log nor votes. An "objection" is the leader's reason to refuse a request. */
#include "replica/cluster/reconfigure.h"

#include <string.h>

#include "replica/cluster/failover.h"
#include "replica/cluster/full_disk.h"
#include "replica/libraft/workarounds.h"
#include "replica/state/address.h"
#include "replica/state/feature_version.h"
#include "replica/state/member.h"
#include "replica/state/state.h"

#define VOTERS_TO_KEEP 3u /* a cluster with exactly this many voters refuses to remove one */
#define NAME_KEPT_MS   10000u

/* ---- checks on voters and names ---- */

struct voters {
    unsigned n;
    unsigned reachable;
};

static struct voters count_voters_without(struct replica *replica, uint64_t id)
{
    const struct raft_configuration *configuration = &replica->raft.configuration;
    struct voters voters = {0};
    for (unsigned i = 0; i < configuration->n; i++) {
        const struct raft_server *server = &configuration->servers[i];
        const struct member *member = member_by_id(replica, server->id);
        if (server->role == RAFT_VOTER && server->id != id) {
            voters.n++;
            voters.reachable += member != nullptr && member_answers(replica, member);
        }
    }
    return voters;
}

static bool is_quorum(struct voters voters)
{
    return voters.reachable > voters.n / 2;
}

static enum member_objection removal_objection(struct replica *replica, uint64_t id)
{
    const struct raft_server *server = guards_server(&replica->raft, id);
    if (server == nullptr || server->role != RAFT_VOTER) {
        return OBJECTION_NONE;
    }
    struct voters left = count_voters_without(replica, id);
    if (left.n == 0) {
        return OBJECTION_LAST_VOTER;
    }
    return is_quorum(left) ? OBJECTION_NONE : OBJECTION_QUORUM;
}

/* Returns the objection to a new request to remove member `id`. Unlike removal_objection, it also enforces
 * VOTERS_TO_KEEP. That rule is checked only when the removal is requested: a member whose removal was accepted must
 * still go if it has become the third voter in the meantime. */
static enum member_objection wish_objection(struct replica *replica, uint64_t id)
{
    const struct raft_server *server = guards_server(&replica->raft, id);
    bool is_voter = server != nullptr && server->role == RAFT_VOTER;
    return is_voter && count_voters_without(replica, id).n + 1 == VOTERS_TO_KEEP ? OBJECTION_QUORUM
                                                                                 : removal_objection(replica, id);
}

/* Returns the newest member with this name in the configuration, or NULL. */
static const struct member *member_named(const struct replica *replica, struct slice name)
{
    const struct member *newest = nullptr;
    for (size_t i = 0; i < replica->members.n; i++) {
        const struct member *member = replica->members.list[i];
        if (slice_equal(slice_of(member->address.name), name) && guards_server(&replica->raft, member->id) != nullptr &&
            (newest == nullptr || newest->id < member->id)) {
            newest = member;
        }
    }
    return newest;
}

/* True if the member has been unreachable for NAME_KEPT_MS, so that a new node may take its name. Until then it may
 * only be restarting, and a replacement would remove it for good. */
static bool is_missed(const struct replica *replica, const struct member *member)
{
    uint64_t since_ns = replica->leader_since_ns;
    since_ns = member->heard && member->heard_ns > since_ns ? member->heard_ns : since_ns;
    return !member_reachable(member) && replica_now_ns(replica) - since_ns >= NAME_KEPT_MS * NS_PER_MS;
}

/* ---- facts for membership commands ---- */

static void complete_add(struct replica *replica, struct add_member_command *add)
{
    const struct member *member = member_named(replica, add->name);
    struct member_facts *facts = &add->facts;
    *facts = (struct member_facts){0};
    if (member != nullptr) {
        facts->id = member->id;
        facts->is_same = memcmp(member->address.incarnation, add->incarnation, sizeof add->incarnation) == 0;
    }
    if (member != nullptr && !facts->is_same && !is_missed(replica, member)) {
        facts->objection = OBJECTION_NAME_IN_USE;
    } else if (replica->raft.configuration.n >= LIMIT_MEMBERS) {
        facts->objection = OBJECTION_FULL;
    }
}

static void complete_remove(struct replica *replica, struct remove_member_command *remove)
{
    const struct member_change *change = lock_table_member_change(replica->table);
    const struct member *member = member_named(replica, remove->name);
    bool gives_up = change->kind == MEMBER_CHANGE_ADD && slice_equal(slice_of(change->name), remove->name);
    uint64_t id = gives_up ? change->id : member != nullptr ? member->id : 0;
    remove->facts = (struct member_facts){
        .id = id,
        .objection = id == 0 ? OBJECTION_UNKNOWN : wish_objection(replica, id),
    };
}

static bool can_take_over(const struct replica *replica, const struct member *member)
{
    const struct raft_server *server = guards_server(&replica->raft, member->id);
    return server != nullptr && server->role == RAFT_VOTER && member_answers(replica, member) &&
           !full_disk_rejects_successor(replica, member);
}

static bool another_can_take_over(const struct replica *replica)
{
    for (size_t i = 0; i < replica->members.n; i++) {
        if (!replica->members.list[i]->is_self && can_take_over(replica, replica->members.list[i])) {
            return true;
        }
    }
    return false;
}

static void complete_transfer(struct replica *replica, struct transfer_command *transfer)
{
    struct member_facts *facts = &transfer->facts;
    *facts = (struct member_facts){0};
    if (!slice_is_present(transfer->to)) {
        struct voters others = count_voters_without(replica, replica->raft.id);
        facts->objection = others.n == 0                    ? OBJECTION_LAST_VOTER
                           : another_can_take_over(replica) ? OBJECTION_NONE
                                                            : OBJECTION_QUORUM;
        return;
    }
    const struct member *member = member_named(replica, transfer->to);
    if (member == nullptr) {
        facts->objection = OBJECTION_UNKNOWN;
        return;
    }
    facts->id = member->id;
    facts->objection = can_take_over(replica, member) ? OBJECTION_NONE : OBJECTION_QUORUM;
}

void reconfigure_complete(struct replica *replica, struct command *command)
{
    switch (command->kind) {
    case COMMAND_ADD_MEMBER:
        complete_add(replica, &command->add_member);
        break;
    case COMMAND_REMOVE_MEMBER:
        complete_remove(replica, &command->remove_member);
        break;
    case COMMAND_TRANSFER:
        complete_transfer(replica, &command->transfer);
        break;
    default:
        break;
    }
}

/* ---- steps ---- */

static void log_step(const struct replica *replica, const struct raft_server *server, uint64_t id, const char *role)
{
    struct address address = {0};
    bool is_known = server != nullptr && address_parse(server->address, &address);
    log_info(replica->options.log, "member changes", LOG_TEXT("member", is_known ? address.name : ""),
             LOG_U64("id", id), LOG_TEXT("role", role));
}

/* Handles the result `rv` of a call that changes libraft's configuration. If libraft can't make the change now, the
 * next tick tries again. Any other error is fatal. */
static void step_taken(struct replica *replica, int rv)
{
    struct raft *raft = &replica->raft;
    if (rv == 0) {
        return;
    }
    if (raft->legacy.change == &replica->reconfigure->request) {
        raft->legacy.change = nullptr;
    }
    if (rv != RAFT_CANTCHANGE && rv != RAFT_NOTLEADER) {
        replica_fatal(replica, REPLICA_EXIT_FAILURE, "libraft rejected a membership change: %s", raft_strerror(rv));
    }
}

static void add_spare(struct replica *replica, const struct member_change *change)
{
    struct buffer address;
    buffer_init(&address);
    buffer_printf(&address, "%s ", change->name);
    for (size_t i = 0; i < sizeof change->incarnation; i++) {
        buffer_printf(&address, "%02x", change->incarnation[i]);
    }
    buffer_printf(&address, " %s %s", change->raft, change->http);
    buffer_append(&address, "", 1);
    struct address parsed;
    /* api and codec have validated the parts of the address. If it is invalid anyway, no spare is added, and the change
     * stays pending. */
    if (address_parse((const char *)address.base, &parsed)) {
        int rv =
            raft_add(&replica->raft, &replica->reconfigure->request, change->id, (const char *)address.base, nullptr);
        step_taken(replica, rv);
        log_step(replica, guards_server(&replica->raft, change->id), change->id, "spare");
    }
    buffer_close(&address);
}

static void assign(struct replica *replica, const struct raft_server *server, int role)
{
    struct raft *raft = &replica->raft;
    uint64_t id = server->id;
    log_step(replica, server, id, role == RAFT_VOTER ? "voter" : "standby");
    raft_set_heartbeat_timeout(raft, 0);
    int rv = raft_assign(raft, &replica->reconfigure->request, id, role, nullptr);
    raft_set_heartbeat_timeout(raft, replica->options.heartbeat_ms);
    step_taken(replica, rv);
}

static void tell_too_old(struct replica *replica, const struct member *member)
{
    uint32_t in_force = feature_version_in_force(replica);
    bool has_said = member != nullptr && member->rules_newest != 0;
    if (replica->reconfigure->is_told || !has_said || member->rules_newest >= in_force) {
        return;
    }
    replica->reconfigure->is_told = true;
    log_error(replica->options.log, "a joining node is too old: start it with a newer batond, or remove it",
              LOG_TEXT("member", member->address.name), LOG_U64("knows_rules", member->rules_newest),
              LOG_U64("rules", in_force));
}

/* True if the member is reachable and its build supports the cluster's feature version. An older build would exit at
 * the first entry that it can't apply. */
static bool can_follow(const struct replica *replica, const struct member *member)
{
    return member != nullptr && member_reachable(member) && member->rules_newest >= feature_version_in_force(replica);
}

static bool can_vote(struct replica *replica, const struct raft_server *server)
{
    const struct member *member = member_by_id(replica, server->id);
    struct voters voters = count_voters_without(replica, server->id);
    voters.n++;
    voters.reachable++;
    return can_follow(replica, member) && is_quorum(voters) && member_has_caught_up(replica, member);
}

/* Takes the next step to remove member `id`. Returns true once it has left the configuration. */
static bool remove_step(struct replica *replica, uint64_t id)
{
    struct raft *raft = &replica->raft;
    const struct raft_server *server = guards_server(raft, id);
    if (server == nullptr) {
        return true;
    }
    if (removal_objection(replica, id) != OBJECTION_NONE) {
        return false; /* wait: voters that were reachable when the removal was requested are down */
    }
    if (id == raft->id) {
        failover_resign(replica, 0);
        return false;
    }
    log_step(replica, server, id, "removed");
    step_taken(replica, raft_remove(raft, &replica->reconfigure->request, id, nullptr));
    return false;
}

/* Takes the next step to add a member. Returns true once it is a voter, and any member that it replaces has been
 * removed. */
static bool add_step(struct replica *replica, const struct member_change *change)
{
    const struct raft_server *server = guards_server(&replica->raft, change->id);
    const struct member *member = member_by_id(replica, change->id);
    if (server == nullptr) {
        add_spare(replica, change);
        return false;
    }
    switch (server->role) {
    case RAFT_SPARE:
        if (can_follow(replica, member)) {
            assign(replica, server, RAFT_STANDBY);
        } else {
            tell_too_old(replica, member);
        }
        return false;
    case RAFT_STANDBY:
        if (can_vote(replica, server)) {
            assign(replica, server, RAFT_VOTER);
        }
        return false;
    default:
        return change->replaced_id == 0 || remove_step(replica, change->replaced_id);
    }
}

static bool may_step(const struct replica *replica)
{
    const struct raft *raft = &replica->raft;
    return replica_leads(replica) && replica->clock.ready && replica->closing == CLOSING_NOT &&
           raft->legacy.change == nullptr && raft->configuration_uncommitted_index == 0 &&
           raft->leader_state.promotee_id == 0;
}

void reconfigure_tick(struct replica *replica)
{
    struct reconfigure *reconfigure = replica->reconfigure;
    if (!may_step(replica)) {
        return;
    }
    const struct member_change *change = lock_table_member_change(replica->table);
    if (reconfigure->term != replica->raft.current_term || reconfigure->kind != change->kind ||
        reconfigure->id != change->id) {
        reconfigure->term = replica->raft.current_term;
        reconfigure->kind = change->kind;
        reconfigure->id = change->id;
        reconfigure->is_made = false;
        reconfigure->mark = 0;
        reconfigure->ended = false;
        reconfigure->is_told = false;
    }
    if (change->kind != MEMBER_CHANGE_NONE && !reconfigure->is_made) {
        reconfigure->is_made =
            change->kind == MEMBER_CHANGE_ADD ? add_step(replica, change) : remove_step(replica, change->id);
    }
}

/* ---- the end of a change ---- */

static bool all_have(struct replica *replica, raft_index mark)
{
    const struct raft *raft = &replica->raft;
    for (unsigned i = 0; i < raft->configuration.n; i++) {
        const struct raft_server *server = &raft->configuration.servers[i];
        const struct member *member = member_by_id(replica, server->id);
        raft_index match;
        bool is_there = member != nullptr && member_reachable(member) && !member_is_silent(replica, member);
        if (server->role == RAFT_VOTER && is_there &&
            (raft_match_index(raft, server->id, &match) != 0 || match < mark)) {
            return false;
        }
    }
    return raft->commit_index >= mark;
}

bool reconfigure_due(struct replica *replica, struct command *command)
{
    struct reconfigure *reconfigure = replica->reconfigure;
    if (!reconfigure->is_made || reconfigure->ended || reconfigure->term != replica->raft.current_term) {
        return false;
    }
    if (reconfigure->mark == 0) {
        reconfigure->mark = raft_last_index(&replica->raft) + 1;
        *command = (struct command){.kind = COMMAND_NOOP};
        return true;
    }
    reconfigure->ended = all_have(replica, reconfigure->mark);
    *command =
        (struct command){.kind = COMMAND_END_CHANGE,
                         .end_change = {.id = reconfigure->id, .removes = reconfigure->kind == MEMBER_CHANGE_REMOVE}};
    return reconfigure->ended;
}

/* ---- leadership transfer on request ---- */

/* Called during apply, for each command that this process proposed. If a COMMAND_TRANSFER succeeded, reconfigure_turn
 * starts the transfer, because apply must not call into libraft. */
void reconfigure_noted(struct replica *replica, const struct command *command, const struct outcome *outcome)
{
    if (command->kind == COMMAND_TRANSFER && outcome->code == OUTCOME_DONE && outcome->member.id != replica->raft.id) {
        replica->reconfigure->resigns = true;
        replica->reconfigure->heir_id = outcome->member.id;
        replica_want_turn(replica);
    }
}

void reconfigure_turn(struct replica *replica)
{
    if (replica->reconfigure->resigns) {
        replica->reconfigure->resigns = false;
        failover_resign(replica, replica->reconfigure->heir_id);
    }
}
