/* Joins and leadership transfers. Like `batond --join`, a process with an empty disk asks random members until one
 * assigns it an id, and then starts with an empty log. It is a new member, or one that has lost its disk. */
#include <stdio.h>
#include <string.h>

#include "cluster.h"

/* ---- orders ---- */

void comers_forget(struct member *via)
{
    struct cluster *cluster = via->cluster;
    for (unsigned i = 0; i < MEMBERS; i++) {
        struct order *join = &cluster->members[i].join;
        join->via = join->via == via ? nullptr : join->via;
    }
    cluster->transfer.via = cluster->transfer.via == via ? nullptr : cluster->transfer.via;
}

bool members_are_settled(struct cluster *cluster)
{
    struct member *leader = cluster_leader(cluster);
    if (leader == nullptr || !member_takes_orders(leader)) {
        return false;
    }
    if (!builds_are_newest(cluster) || cluster->leaver != nullptr) {
        return false;
    }
    for (unsigned i = 0; i < MEMBERS; i++) {
        if (cluster->members[i].leaves && cluster->members[i].state != MEMBER_SPARE) {
            return false;
        }
    }
    struct replica_status status;
    replica_status(leader->replica, &status);
    const struct lock_table *table = replica_table(leader->replica);
    return status.ready && status.n_members == roster_size(cluster) && table != nullptr &&
           status.rules_version == leader->build && lock_table_member_change(table)->kind == MEMBER_CHANGE_NONE;
}

/* ---- joining ---- */

static void ask(void *arg);

static void ask_again(struct member *member)
{
    uint64_t ns = rng_between(&member->cluster->rng, 50, 600) * SIM_MS;
    (void)sim_schedule(&member->cluster->world, nullptr, ns, SIM_SCENARIO, ask, member);
}

static void has_come(struct member *member)
{
    member->joins = false;
    member->wiped = false;
    member->started_ns = member->cluster->world.now_ns;
    member->cluster->counts.newcomers += member->is_new;
    member->cluster->counts.rejoins += !member->is_new;
    if (member->is_new) {
        nemesis_greet(member);
    }
    member->is_new = false;
}

static void come(struct member *member)
{
    struct error_text text = {.text = ""};
    enum error error = replica_join_end(member->storage, member->join.cluster_id, member->join.id, &text);
    if (member->node->doomed) {
        return; /* the next start continues from what is on the disk */
    }
    if (error == ERROR_NONE) {
        has_come(member);
        builds_enter(member);
        error = member_start_replica(member, &text);
        builds_leave(member);
    }
    if (error != ERROR_NONE) {
        member_complain(member, text.text);
    }
}

static void arrive(void *arg)
{
    struct member *member = arg;
    bool waits = member->joins && member->state == MEMBER_UP && !member->node->doomed && member->replica == nullptr;
    if (waits && member->join.id != 0) {
        come(member);
    }
}

static void join_done(struct operation *operation, enum operation_status status, const struct outcome *outcome)
{
    struct member *member = operation->data;
    const struct member *via = member->join.via;
    member->join.via = nullptr;
    if (status == OPERATION_APPLIED && outcome->code == OUTCOME_DONE) {
        const struct storage_identity *identity = storage_identity(via->storage);
        CHECK(identity->initialised);
        memcpy(member->join.cluster_id, identity->cluster_id, sizeof member->join.cluster_id);
        member->join.id = outcome->member.id;
        (void)sim_schedule(&member->cluster->world, nullptr, SIM_MS, SIM_SCENARIO, arrive, member);
    } else {
        ask_again(member);
    }
}

static void ask(void *arg)
{
    struct member *member = arg;
    struct cluster *cluster = member->cluster;
    struct member *via = &cluster->members[rng_below(&cluster->rng, MEMBERS)];
    struct order *join = &member->join;
    if (!member->joins || member->state != MEMBER_UP || member->node->doomed || member->replica != nullptr) {
        return; /* the next start of the process asks again */
    }
    if (join->via != nullptr || !member_takes_orders(via)) {
        ask_again(member);
        return;
    }
    (void)snprintf(join->text, sizeof join->text, "%s:%u", member->node->name, RAFT_PORT);
    join->via = via;
    join->id = 0;
    join->operation = (struct operation){
        .command = {.kind = COMMAND_ADD_MEMBER,
                    .add_member = {.name = slice_of(member->node->name),
                                   .http = slice_of(join->text),
                                   .raft = slice_of(join->text)}},
        .done = join_done,
        .data = member,
    };
    memcpy(join->operation.command.add_member.incarnation, storage_identity(member->storage)->incarnation, 16);
    member_order(via, &join->operation);
}

enum error comer_start(struct member *member, struct error_text *text)
{
    const struct storage_identity *identity = storage_identity(member->storage);
    if (identity != nullptr && identity->initialised) { /* it had joined before it died */
        has_come(member);
        return member_start_replica(member, text);
    }
    enum error error =
        replica_join_begin(member->storage, &member->node->loop, &member->cluster->spec[member->node->index], text);
    if (error == ERROR_NONE) {
        ask_again(member);
    }
    return error;
}

static void begin(void *arg)
{
    struct member *member = arg;
    if (member->state == MEMBER_LOST) {
        member->state = MEMBER_DOWN;
        member->refused = false;
        member->joins = true;
        member_start(member);
    }
}

void comer_recruit(struct member *member)
{
    CHECK(member->state == MEMBER_SPARE);
    member_lose_disk(member);
    member->removed = false;
    member->leaves = false;
    member->may_leave = false;
    member->wiped = true;
    member->is_new = true;
    member->joins = true;
    member->state = MEMBER_DOWN;
    member_start(member);
}

void comer_in(struct member *member, uint64_t ns)
{
    (void)sim_schedule(&member->cluster->world, nullptr, ns, SIM_SCENARIO, begin, member);
}

/* ---- leadership ---- */

static void transfer_done(struct operation *operation, enum operation_status status, const struct outcome *outcome)
{
    struct cluster *cluster = operation->data;
    cluster->transfer.via = nullptr;
    cluster->counts.transfers += status == OPERATION_APPLIED && outcome->code == OUTCOME_DONE;
}

void transfer_leadership(struct cluster *cluster, struct member *via, const struct member *to)
{
    struct order *transfer = &cluster->transfer;
    if (transfer->via != nullptr || !member_takes_orders(via)) {
        return;
    }
    transfer->via = via;
    transfer->operation = (struct operation){
        .command = {.kind = COMMAND_TRANSFER,
                    .transfer = {.to = to == nullptr ? (struct slice){0} : slice_of(to->node->name)}},
        .done = transfer_done,
        .data = cluster,
    };
    member_order(via, &transfer->operation);
}
