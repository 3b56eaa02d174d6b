/* Membership changes: a cluster starts with one, three or five members, and grows or shrinks under load and faults.
 *
 * A removed member exits, confirms its removal at its next start, and becomes a spare that may later join with an
 * empty disk. Only one change is in progress at a time. */
#include <stdio.h>

#include "cluster.h"

static void say(const struct cluster *cluster, const char *what, const struct member *member)
{
    if (cluster->options->verbose) {
        (void)fprintf(stderr, "%12.6f roster: %s %s\n", (double)cluster->world.now_ns / 1e9, what, member->node->name);
    }
}

unsigned roster_size(const struct cluster *cluster)
{
    unsigned size = 0;
    for (unsigned i = 0; i < MEMBERS; i++) {
        size += cluster->members[i].state != MEMBER_SPARE;
    }
    return size;
}

void roster_open(struct cluster *cluster)
{
    uint64_t die = rng_below(&cluster->rng, 1000);
    cluster->n_founders = die < 100 ? 1 : die < 650 ? 3 : MEMBERS;
    cluster->counts.clusters_of_one += cluster->n_founders == 1;
    cluster->counts.clusters_of_three += cluster->n_founders == 3;
    cluster->counts.clusters_of_five += cluster->n_founders == 5;
    for (unsigned i = cluster->n_founders; i < MEMBERS; i++) {
        cluster->members[i].state = MEMBER_SPARE;
    }
}

/* ---- removing a member ---- */

static void removal_done(struct operation *operation, enum operation_status status, const struct outcome *outcome)
{
    struct member *leaver = operation->data;
    struct cluster *cluster = leaver->cluster;
    cluster->removal.via = nullptr;
    if (status != OPERATION_APPLIED) {
        cluster->removal_unknown = cluster->removal_unknown || status == OPERATION_UNKNOWN;
        return; /* enrol retries the removal */
    }
    if (outcome->code == OUTCOME_CHANGE_IN_PROGRESS && cluster->removal_unknown) {
        return;
    }
    if (outcome->code != OUTCOME_DONE && outcome->code != OUTCOME_NOT_FOUND) {
        leaver->leaves = false;
        leaver->may_leave = cluster->removal_unknown;
    }
    cluster->leaver = nullptr;
    cluster->removal_unknown = false;
}

void roster_forget(struct member *via)
{
    struct cluster *cluster = via->cluster;
    if (cluster->removal.via == via) {
        cluster->removal.via = nullptr;
        cluster->removal_unknown = true;
    }
}

static void ask_removal(struct cluster *cluster)
{
    struct member *via = &cluster->members[rng_below(&cluster->rng, MEMBERS)];
    struct order *removal = &cluster->removal;
    if (removal->via != nullptr || !member_takes_orders(via)) {
        return;
    }
    removal->via = via;
    removal->operation = (struct operation){
        .command = {.kind = COMMAND_REMOVE_MEMBER, .remove_member = {.name = slice_of(cluster->leaver->node->name)}},
        .done = removal_done,
        .data = cluster->leaver,
    };
    member_order(via, &removal->operation);
}

/* ---- changes ---- */

static struct member *any_in(struct cluster *cluster, bool is_spare)
{
    unsigned first = (unsigned)rng_below(&cluster->rng, MEMBERS);
    for (unsigned i = 0; i < MEMBERS; i++) {
        struct member *member = &cluster->members[(first + i) % MEMBERS];
        if (is_spare ? member->state == MEMBER_SPARE : member_is_counted(member)) {
            return member;
        }
    }
    return nullptr;
}

static void change(struct cluster *cluster)
{
    unsigned size = roster_size(cluster);
    bool grows = size < MEMBERS && rng_chance(&cluster->rng, size == 1 ? 900 : 700);
    struct member *member = any_in(cluster, grows);
    if (member == nullptr) {
        return;
    }
    say(cluster, grows ? "a new member is" : "it is wanted that there is no", member);
    if (grows) {
        comer_recruit(member);
        return;
    }
    member->leaves = true;
    member->may_leave = true;
    cluster->leaver = member;
    ask_removal(cluster);
}

static void enrol(void *arg)
{
    struct cluster *cluster = arg;
    if (cluster->leaver != nullptr) {
        ask_removal(cluster);
    } else if (!cluster->roster_rests && cluster->world.now_ns >= cluster->next_change_ns &&
               members_are_settled(cluster)) {
        cluster->next_change_ns = cluster->world.now_ns + rng_below(&cluster->rng, 12 * SIM_S);
        change(cluster);
    }
    (void)sim_schedule(&cluster->world, nullptr, rng_between(&cluster->rng, 100, 600) * SIM_MS, SIM_SCENARIO, enrol,
                       cluster);
}

void roster_begin(struct cluster *cluster)
{
    if (cluster->n_founders == 1 || rng_chance(&cluster->rng, 500)) {
        (void)sim_schedule(&cluster->world, nullptr, rng_between(&cluster->rng, 2, 15) * SIM_S, SIM_SCENARIO, enrol,
                           cluster);
    }
}

void roster_rest(struct cluster *cluster)
{
    cluster->roster_rests = true;
}
