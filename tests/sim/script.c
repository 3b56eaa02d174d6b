/* Scripts: clients that send one acquire with release=no and without an idempotency key, and never retry. They ask just
 * before a fault, because only a request that is under way can lose its outcome.
 *
 * The simulator has no HTTP, so this file stands in for service/orphan_release.c and decides when a node gives a grant
 * back. The repeats in the replica, and service/orphans/give_back.c, are the product's code. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "cluster.h"

#define SCHEDULE         "script-99" /* the other clients leave schedules with such a high number alone */
#define POLICY_PER_MILLE 100u
#define WAITS_PER_MILLE  800u           /* share of scripts that stay for the response */
#define EARLY_NS         (20 * SIM_MS)  /* tolerance for rounding and clock drift */
#define LATE_NS          (200 * SIM_MS) /* tolerance for one tick and for timer jitter */

/* A give-back in progress on one member. */
struct orphan {
    struct give_back give_back;
    struct member *member;
    uint64_t ask; /* the audit's number for the acquire */
    struct sending *acquire;
    struct core_command_parts parts; /* what the repeated acquire points to */
    struct orphan *next;
};

static void orphan_free(struct orphan *orphan)
{
    struct orphan **link = &orphan->member->orphans;
    while (*link != orphan) {
        link = &(*link)->next;
    }
    *link = orphan->next;
    sending_drop(orphan->acquire);
    free(orphan);
}

static void orphan_found(struct give_back *give_back, const struct release_command *release)
{
    const struct orphan *orphan = give_back->data;
    struct cluster *cluster = orphan->member->cluster;
    struct contract_command command = {
        .kind = CONTRACT_RELEASE, .token = release->token, .outcome = CONTRACT_ABANDONED};
    memcpy(command.name, orphan->acquire->command.name, sizeof command.name);
    audit_allow_repeats(cluster->audit, audit_asked(cluster->audit, &command, false));
}

static void orphan_attempted(struct give_back *give_back, const struct command *release, enum operation_status status,
                             const struct outcome *outcome)
{
    (void)release;
    const struct orphan *orphan = give_back->data;
    struct counts *counts = &orphan->member->cluster->counts;
    counts->given_back += status == OPERATION_APPLIED;
    counts->given_back_late += status == OPERATION_APPLIED && outcome->code == OUTCOME_LOCK_LOST;
}

static void orphan_done(struct give_back *give_back)
{
    struct orphan *orphan = give_back->data;
    if (member_takes_orders(orphan->member)) {
        audit_script_settled(orphan->member->cluster->audit, orphan->ask, 0);
    }
    orphan_free(orphan);
}

static void orphan_start(const struct request *request, const struct outcome *outcome)
{
    struct member *member = request->member;
    struct orphan *orphan = calloc(1, sizeof *orphan);
    CHECK(orphan != nullptr);
    orphan->give_back = (struct give_back){.replica = member->replica, .data = orphan};
    orphan->member = member;
    orphan->ask = request->ask;
    orphan->acquire = sending_use(request->sending);
    orphan->next = member->orphans;
    member->orphans = orphan;
    const struct command command = core_command(&orphan->acquire->command, &orphan->parts);
    give_back_start(&member->give_backs, &orphan->give_back, &command.acquire, outcome);
}

void orphans_open(struct member *member)
{
    static const struct give_back_callbacks callbacks = {
        .found = orphan_found, .attempted = orphan_attempted, .done = orphan_done};
    give_backs_init(&member->give_backs, &member->node->loop, &callbacks);
}

void orphans_drop(struct member *member)
{
    while (member->orphans != nullptr) {
        orphan_free(member->orphans);
    }
}

/* The policy allows short TTLs, so that the lock is usually free, and often expires during a fault. */
static struct sending *make_policy(void)
{
    struct sending *sending = sending_new(CONTRACT_PUT_SCHEDULE);
    (void)snprintf(sending->command.name, CONTRACT_TEXT, "%s", SCHEDULE);
    sending->command.policy = (struct contract_policy){.max_ttl_ms = LIMIT_TTL_MS, .slots = MEMBERS, .max_attempts = 1};
    return sending;
}

/* `firing` is 0 for an acquire without an occurrence. */
static struct sending *make_script(struct cluster *cluster, unsigned host, uint64_t firing)
{
    struct sending *sending = sending_new(CONTRACT_ACQUIRE);
    struct contract_command *command = &sending->command;
    sending->is_script = true;
    (void)snprintf(command->name, CONTRACT_TEXT, "%s", SCHEDULE);
    (void)snprintf(command->key, CONTRACT_TEXT, "key-%" PRIu64, ++cluster->n_keys);
    (void)snprintf(command->body.holder, CONTRACT_TEXT, "script-%u", host);
    if (firing != 0) {
        (void)snprintf(command->body.occurrence, CONTRACT_TEXT, "batch-%" PRIu64, firing);
    }
    command->body.has_ttl = true;
    command->body.ttl_ms = 20u << rng_below(&cluster->rng, 8);
    command->body.lets_expire = true;
    return sending;
}

void scripts_ask(void *arg)
{
    struct cluster *cluster = arg;
    struct rng *rng = &cluster->rng;
    uint64_t firing = rng_chance(rng, 300) ? ++cluster->n_keys : 0;
    for (unsigned i = 0; i < MEMBERS && !cluster->calm; i++) {
        struct member *member = &cluster->members[i];
        if (member->state != MEMBER_UP) {
            continue;
        }
        if (rng_chance(rng, POLICY_PER_MILLE)) {
            request_abandoned(member, make_policy());
        }
        request_of_script(member, make_script(cluster, i, firing), rng_chance(rng, WAITS_PER_MILLE));
    }
}

/* One commit timeout covers all repeats, and the node reports an unknown outcome only when that time is over. */
static void check_duration(const struct request *request, enum operation_status status)
{
    struct sim_node *node = request->member->node;
    struct sim_world *world = node->world;
    uint64_t deadline_ns = request->submitted_ns + sim_node_real_ns(node, COMMIT_LIMIT_MS * SIM_MS);
    uint64_t latest_ns = (node->busy_until > deadline_ns ? node->busy_until : deadline_ns) + LATE_NS;
    if (world->now_ns > latest_ns) {
        sim_fail(world, "%s kept a script waiting for longer than one commit timeout", node->name);
    }
    if (status == OPERATION_UNKNOWN && world->now_ns + EARLY_NS < deadline_ns) {
        sim_fail(world, "%s gave up a script's acquire before the commit timeout", node->name);
    }
}

void script_decided(const struct request *request, enum operation_status status, const struct outcome *outcome)
{
    struct cluster *cluster = request->member->cluster;
    if (!member_takes_orders(request->member)) {
        return; /* a node that dies or is stopped gives nothing back */
    }
    check_duration(request, status);
    if (status == OPERATION_UNKNOWN) {
        cluster->counts.scripts_unknown++;
        orphan_start(request, nullptr);
        return;
    }
    if (status != OPERATION_APPLIED) {
        return; /* audit_not_proposed checks that no copy takes effect */
    }
    bool has_grant = give_back_finds_grant(outcome);
    bool can_run = outcome->code == OUTCOME_DONE && request->script_waits;
    cluster->counts.scripts_repeated += request->operation.was_unknown;
    cluster->counts.scripts_regranted += outcome->repeated;
    if (has_grant && !can_run) {
        cluster->counts.scripts_gone += !request->script_waits;
        orphan_start(request, outcome);
    } else {
        audit_script_settled(cluster->audit, request->ask, has_grant ? outcome->grant.token : 0);
    }
}
