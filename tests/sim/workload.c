/* Generates the clients' commands, as the model's structs. All random choices are made here, once, so a retry is
 * identical to the original. Most commands fit what the clients have learnt about the schedule; some are invalid on
 * purpose. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "cluster.h"

#define NO_POLICY_EVERY 4u  /* every fourth schedule rarely gets a policy */
#define FIRINGS         24u /* distinct occurrences of each schedule but the busy one */
#define REMEMBERED      64u
#define GROUPS          3u

static uint64_t pick(struct rng *rng, const uint64_t *values, size_t n)
{
    return values[rng_below(rng, n)];
}
#define PICK(rng, values) pick(rng, values, _Countof(values))

#define NOBODYS_TOKEN (1ull << 52)

#define WRITE(text, ...) ((void)snprintf(text, CONTRACT_TEXT, __VA_ARGS__))

void workload_open(struct cluster *cluster)
{
    for (unsigned i = 0; i < SCHEDULES; i++) {
        cluster->terms[i] = (struct terms){.minimum_ms = LIMIT_DEFAULT_MARGIN_MS, .maximum_ms = LIMIT_TTL_MS};
    }
    cluster->busy = (unsigned)rng_below(&cluster->rng, 2 * SCHEDULES); /* half of the runs have none */
}

struct sending *sending_new(enum contract_kind kind)
{
    struct sending *sending = calloc(1, sizeof *sending);
    CHECK(sending != nullptr);
    sending->users = 1;
    sending->command.kind = kind;
    return sending;
}

static struct sending *sending_about(enum contract_kind kind, unsigned schedule)
{
    struct sending *sending = sending_new(kind);
    WRITE(sending->command.name, "schedule-%u", schedule);
    return sending;
}

struct sending *sending_use(struct sending *sending)
{
    sending->users++;
    return sending;
}

void sending_drop(struct sending *sending)
{
    if (sending != nullptr && --sending->users == 0) {
        free(sending);
    }
}

static unsigned schedule_of(const struct sending *sending)
{
    return (unsigned)strtoul(strrchr(sending->command.name, '-') + 1, nullptr, 10);
}

/* ---- acquire ---- */

static uint64_t draw_ttl(struct rng *rng, const struct terms *terms, uint64_t estimate_ms)
{
    uint64_t die = rng_below(rng, 100);
    uint64_t least_ms = terms->minimum_ms + estimate_ms;
    if (die < 4 && terms->minimum_ms > 1) {
        return terms->minimum_ms - 1;
    }
    if (die < 5) {
        return terms->maximum_ms + 1;
    }
    least_ms += die < 20 ? 0 : die < 70 ? rng_below(rng, 500) : rng_below(rng, 5000);
    uint64_t most_ms = die < 95 && least_ms > terms->maximum_ms ? terms->maximum_ms : least_ms;
    return most_ms == 0 ? 1 : most_ms;
}

/* Writes the occurrence in one of three formats that all denote the same instant. */
static void write_occurrence(struct rng *rng, unsigned occurrence, char *text)
{
    unsigned hour = occurrence / 60;
    unsigned minute = occurrence % 60;
    switch (rng_below(rng, 3)) {
    case 0:
        WRITE(text, "2025-03-01T%02u:%02u:00Z", hour % 22, minute);
        break;
    case 1:
        WRITE(text, "2025-03-01T%02u:%02u:00+02:00", hour % 22 + 2, minute);
        break;
    default:
        WRITE(text, "2025-03-01t%02u:%02u:00.000z", hour % 22, minute);
    }
}

/* Draws the busy schedule's occurrence: usually a new or recent one, sometimes one that may just have been evicted. */
static void draw_busy_occurrence(struct cluster *cluster, char *text)
{
    struct rng *rng = &cluster->rng;
    unsigned back = (unsigned)(rng_chance(rng, 150) ? REMEMBERED - 2 + rng_below(rng, 8) : rng_below(rng, 3));
    cluster->n_firings += rng_chance(rng, 700);
    unsigned occurrence = back < cluster->n_firings ? cluster->n_firings - back : cluster->n_firings;
    if (cluster->busy % 3 == 0) { /* non-instant occurrences are evicted too, but set no floor */
        WRITE(text, "batch-%u", occurrence);
    } else {
        write_occurrence(rng, occurrence, text);
    }
}

/* Draws a schedule and returns it. Often draws an occurrence too, sometimes one that failed before. */
static unsigned draw_firing(struct cluster *cluster, char *occurrence)
{
    struct rng *rng = &cluster->rng;
    const struct failed *failed = &cluster->failed[rng_below(rng, SEEN)];
    if (cluster->busy < SCHEDULES && rng_chance(rng, 500)) {
        draw_busy_occurrence(cluster, occurrence);
        return cluster->busy;
    }
    if (failed->occurrence[0] != '\0' && rng_chance(rng, 150)) {
        WRITE(occurrence, "%s", failed->occurrence);
        return failed->schedule;
    }
    if (rng_chance(rng, 300)) {
        unsigned firing = (unsigned)rng_below(rng, FIRINGS);
        if (firing % 2 == 0) {
            WRITE(occurrence, "batch-%u", firing);
        } else {
            write_occurrence(rng, firing, occurrence);
        }
    }
    return (unsigned)rng_below(rng, SCHEDULES);
}

/* Draws wait_ms: usually long enough for the holder to release the lock, and sometimes for the lock to expire. */
static uint64_t draw_wait(struct rng *rng)
{
    uint64_t die = rng_below(rng, 100);
    return die < 10 ? rng_between(rng, 1, 50) : die < 90 ? rng_between(rng, 200, 5000) : rng_between(rng, 5000, 40000);
}

struct sending *make_acquire(struct client *client)
{
    struct cluster *cluster = client->cluster;
    struct rng *rng = &cluster->rng;
    char occurrence[CONTRACT_TEXT] = "";
    unsigned schedule = draw_firing(cluster, occurrence);
    schedule = cluster->options->is_rolling ? schedule % 2 : schedule; /* leaves room in the model for participants */
    struct sending *sending = sending_about(CONTRACT_ACQUIRE, schedule);
    struct contract_body *body = &sending->command.body;
    memcpy(body->occurrence, occurrence, sizeof occurrence);
    WRITE(body->holder, "agent-%u", client->index);
    WRITE(sending->command.key, "key-%" PRIu64, ++cluster->n_keys);
    WRITE(body->metadata, "{\"key\":%" PRIu64 "}", cluster->n_keys);
    body->has_estimate = rng_chance(rng, 200);
    body->estimate_ms = body->has_estimate ? rng_below(rng, 3000) : 0;
    body->has_ttl = !rng_chance(rng, body->estimate_ms > 0 ? 500 : 30);
    body->ttl_ms = body->has_ttl ? draw_ttl(rng, &cluster->terms[schedule], body->estimate_ms) : 0;
    sending->command.is_provisional = rng_chance(rng, 50);
    body->lets_expire = !sending->command.is_provisional && cluster->n_keys % 16 == 0;
    sending->wait_ms = rng_chance(rng, 350) ? draw_wait(rng) : 0;
    return sending;
}

struct sending *make_altered(const struct sending *acquire)
{
    struct sending *sending = sending_new(CONTRACT_ACQUIRE);
    *sending = *acquire;
    sending->users = 1;
    sending->command.body.ttl_ms += sending->command.body.has_ttl ? 1 : LIMIT_DEFAULT_MARGIN_MS;
    sending->command.body.has_ttl = true;
    return sending;
}

/* ---- renew and release ---- */

static void add_renewal(struct cluster *cluster, struct contract_command *command, struct seen lock)
{
    struct contract_renewal *renewal = &command->renewals[command->n_renewals];
    for (int i = 0; i < command->n_renewals; i++) {
        if (command->renewals[i].token == lock.token) {
            return; /* a batch may not name a lock twice */
        }
    }
    WRITE(renewal->schedule, "schedule-%u", lock.schedule);
    renewal->token = lock.token;
    renewal->has_ttl = rng_chance(&cluster->rng, 600);
    renewal->ttl_ms = renewal->has_ttl ? draw_ttl(&cluster->rng, &cluster->terms[lock.schedule], 0) : 0;
    command->n_renewals++;
}

/* Renews the client's lock. A batch also renews some locks that were recently granted to other clients. */
struct sending *make_renew(struct client *client)
{
    struct cluster *cluster = client->cluster;
    struct rng *rng = &cluster->rng;
    bool is_batch = rng_chance(rng, 300);
    struct sending *sending = sending_about(is_batch ? CONTRACT_RENEW_BATCH : CONTRACT_RENEW, 0);
    unsigned others = is_batch ? (unsigned)rng_below(rng, CONTRACT_RENEWALS) : 0;
    add_renewal(cluster, &sending->command, (struct seen){schedule_of(client->acquire), client->token});
    for (unsigned i = 0; i < others; i++) {
        struct seen seen = cluster->seen[rng_below(rng, SEEN)];
        if (seen.token != 0) {
            add_renewal(cluster, &sending->command, seen);
        }
    }
    return sending;
}

struct sending *make_release(struct client *client)
{
    static const enum contract_result outcomes[] = {CONTRACT_SUCCEEDED, CONTRACT_SUCCEEDED, CONTRACT_FAILED,
                                                    CONTRACT_FAILED, CONTRACT_ABANDONED};
    struct rng *rng = &client->cluster->rng;
    struct sending *sending = sending_about(CONTRACT_RELEASE, schedule_of(client->acquire));
    struct contract_command *command = &sending->command;
    command->token = client->token;
    command->outcome = outcomes[rng_below(rng, 5)];
    bool is_needed = client->acquire->command.body.occurrence[0] != '\0' && !rng_chance(rng, 20);
    if (command->outcome != CONTRACT_SUCCEEDED) {
        workload_failed(client);
    } else if (!is_needed) {
        command->outcome = CONTRACT_NOTHING;
    }
    return sending;
}

struct sending *make_nothing(void)
{
    struct sending *sending = sending_about(CONTRACT_RELEASE, 0);
    sending->command.token = NOBODYS_TOKEN;
    sending->command.outcome = CONTRACT_FAILED;
    return sending;
}

/* ---- settings ---- */

/* Draws a maximum that some TTL can satisfy, because the API rejects any other policy. */
static uint64_t draw_max_ttl(struct rng *rng, const struct contract_policy *policy)
{
    return rng_chance(rng, 400) ? LIMIT_TTL_MS : policy->estimate_ms + policy->margin_ms + 1 + rng_below(rng, 3000);
}

/* Writes a unique text of random length, so that an update may or may not grow the stored state. */
static void write_text(struct cluster *cluster, char *text, const char *what)
{
    static const uint64_t lens[] = {24, 24, 30, CONTRACT_TEXT - 1};
    size_t end = PICK(&cluster->rng, lens);
    WRITE(text, "%s %" PRIu64 " ......................................", what, ++cluster->n_orders);
    text[end] = '\0';
}

static void draw_policy(struct cluster *cluster, struct contract_policy *policy)
{
    static const uint64_t margins_ms[] = {0, 21, 100, 103, 500, 511, 2000, 30000};
    static const uint64_t holds_ms[] = {0, 0, 0, 0, 50, 300, 1500, 10000};
    static const uint64_t slots[] = {1, 1, 1, 2, 2, 3, 4, LIMIT_SLOTS};
    static const uint64_t attempts[] = {1, 1, 2, 3, 5, LIMIT_ATTEMPTS};
    static const uint64_t expected_ms[] = {0, 0, 1, 700, 60000, LIMIT_NUMBER_MAX};
    struct rng *rng = &cluster->rng;
    policy->margin_ms = PICK(rng, margins_ms);
    policy->estimate_ms = rng_chance(rng, 600) ? 0 : rng_below(rng, 1000);
    policy->max_ttl_ms = draw_max_ttl(rng, policy);
    policy->min_hold_ms = PICK(rng, holds_ms);
    policy->slots = (uint32_t)PICK(rng, slots);
    policy->max_attempts = (uint32_t)PICK(rng, attempts);
    policy->expected_every_ms = PICK(rng, expected_ms);
    if (rng_chance(rng, 400)) {
        WRITE(policy->group, "group-%u", (unsigned)rng_below(rng, GROUPS));
    }
    if (rng_chance(rng, 700)) {
        write_text(cluster, policy->description, "policy");
    }
}

static unsigned draw_schedule(struct rng *rng)
{
    unsigned schedule = (unsigned)rng_below(rng, SCHEDULES);
    return schedule % NO_POLICY_EVERY == 0 && !rng_chance(rng, 100) ? schedule + 1 : schedule;
}

static struct sending *make_put(struct client *client)
{
    struct cluster *cluster = client->cluster;
    bool is_busy = cluster->busy < SCHEDULES && rng_chance(&cluster->rng, 200);
    struct sending *sending =
        sending_about(CONTRACT_PUT_SCHEDULE, is_busy ? cluster->busy : draw_schedule(&cluster->rng));
    struct contract_policy *policy = &sending->command.policy;
    draw_policy(cluster, policy);
    if (schedule_of(sending) == cluster->busy) { /* so that many occurrences run */
        policy->min_hold_ms = 0;
        policy->slots = policy->slots < 3 ? 3 : policy->slots;
        policy->group[0] = '\0';
    }
    return sending;
}

static struct sending *make_group(struct client *client)
{
    static const uint64_t slots[] = {0, 1, 1, 2, 2, 3, 10000};
    struct rng *rng = &client->cluster->rng;
    struct sending *sending = sending_new(rng_chance(rng, 750) ? CONTRACT_PUT_GROUP : CONTRACT_DELETE_GROUP);
    WRITE(sending->command.name, "group-%u", (unsigned)rng_below(rng, GROUPS));
    sending->command.slots = sending->command.kind == CONTRACT_PUT_GROUP ? (uint32_t)PICK(rng, slots) : 0;
    return sending;
}

/* Sets or deletes a freeze of all ids, a prefix or one id. Freezes are short, so that the clients still get locks. */
static struct sending *make_freeze(struct client *client)
{
    static const char *const scopes[] = {"*", "schedule-1*", "schedule-1", "schedule-2*", "schedule-5", "other-*"};
    static const uint64_t ttls_ms[] = {1, 50, 300, 300, 1500, 4000};
    struct cluster *cluster = client->cluster;
    struct rng *rng = &cluster->rng;
    struct sending *sending = sending_new(rng_chance(rng, 750) ? CONTRACT_PUT_FREEZE : CONTRACT_DELETE_FREEZE);
    struct contract_command *command = &sending->command;
    WRITE(command->name, "%s", scopes[rng_below(rng, 6)]);
    if (command->kind == CONTRACT_PUT_FREEZE) {
        command->ttl_ms = PICK(rng, ttls_ms);
        WRITE(command->actor, "operator-%u", client->index);
        write_text(cluster, command->reason, "freeze");
    }
    return sending;
}

static struct sending *make_revoke(struct client *client)
{
    struct cluster *cluster = client->cluster;
    struct rng *rng = &cluster->rng;
    struct seen seen = cluster->seen[rng_below(rng, SEEN)]; /* may be unset: schedule 0, no token */
    bool strange = rng_chance(rng, 30);                     /* a token of another schedule */
    struct sending *sending = sending_about(CONTRACT_REVOKE, (seen.schedule + strange) % SCHEDULES);
    struct contract_command *command = &sending->command;
    WRITE(command->actor, "operator-%u", client->index);
    write_text(cluster, command->reason, "reason");
    command->token = strange || rng_chance(rng, 600) ? seen.token : 0;
    command->force = rng_chance(rng, 400);
    return sending;
}

/* Makes a command about a timetable that no agent runs. Unlike the agents' jobs, these schedules are also cleared
 * and purged. */
static struct sending *make_timetable_order(struct client *client)
{
    static const uint64_t kinds[] = {CONTRACT_PUT_TIMETABLE,     CONTRACT_PUT_TIMETABLE,    CONTRACT_PUT_TIMETABLE,
                                     CONTRACT_DELETE_TIMETABLE,  CONTRACT_DELETE_TIMETABLE, CONTRACT_TRIGGER,
                                     CONTRACT_CLEAR_OCCURRENCES, CONTRACT_PURGE_SCHEDULE};
    static const uint64_t periods_ms[] = {3000, 3000, 7000, 120000};
    struct rng *rng = &client->cluster->rng;
    enum contract_kind kind = (enum contract_kind)PICK(rng, kinds);
    struct sending *sending = sending_about(kind, 4 + (unsigned)rng_below(rng, 2));
    struct contract_command *command = &sending->command;
    struct contract_definition *definition = &command->declaration.definition;
    if (kind == CONTRACT_TRIGGER) {
        WRITE(command->key, "key-%" PRIu64, ++client->cluster->n_keys);
    } else if (rng_chance(rng, 700)) {
        WRITE(command->body.holder, "agent-%u", client->index);
    }
    if (kind == CONTRACT_DELETE_TIMETABLE && command->body.holder[0] != '\0' &&
        client->cluster->processes[0].epoch != 0) {
        /* From feature version 5, an agent may withdraw what it never declared. */
        WRITE(command->presence.agent, "main");
    }
    *definition = (struct contract_definition){.every_ms = PICK(rng, periods_ms), .timezone = "UTC", .max_attempts = 2};
    definition->rule = contract_core_rule(definition);
    return sending;
}

/* Drains, undrains or forgets an agent's host, or a holder that has no agent. */
static struct sending *make_host_order(struct client *client)
{
    static const uint64_t kinds[] = {CONTRACT_PUT_DRAIN, CONTRACT_PUT_DRAIN, CONTRACT_DELETE_DRAIN,
                                     CONTRACT_FORGET_HOST};
    static const uint64_t ttls_ms[] = {0, 1, 300, 1500, 1500, 4000, 4000, 15000};
    struct cluster *cluster = client->cluster;
    struct rng *rng = &cluster->rng;
    struct sending *sending = sending_new((enum contract_kind)PICK(rng, kinds));
    struct contract_command *command = &sending->command;
    bool is_host = rng_chance(rng, 750);
    WRITE(command->name, "%s-%u", is_host ? "host" : "agent", (unsigned)rng_below(rng, is_host ? AGENTS : 2));
    if (command->kind == CONTRACT_PUT_DRAIN) {
        command->ttl_ms = PICK(rng, ttls_ms);
        WRITE(command->actor, "operator-%u", client->index);
        write_text(cluster, command->reason, "drain");
    }
    return sending;
}

struct sending *make_order(struct client *client)
{
    if (rng_chance(&client->cluster->rng, 40)) {
        return make_timetable_order(client);
    }
    if (client->cluster->n_agents > 0 && rng_chance(&client->cluster->rng, 100)) {
        return make_host_order(client);
    }
    uint64_t die = rng_below(&client->cluster->rng, 100);
    if (die < 35) {
        return make_put(client);
    }
    if (die < 42) {
        return sending_about(CONTRACT_DELETE_SCHEDULE, draw_schedule(&client->cluster->rng));
    }
    return die < 57 ? make_group(client) : die < 67 ? make_freeze(client) : make_revoke(client);
}

/* ---- what is learnt ---- */

void workload_failed(const struct client *client)
{
    struct cluster *cluster = client->cluster;
    const char *occurrence = client->acquire->command.body.occurrence;
    if (occurrence[0] != '\0') {
        struct failed *failed = &cluster->failed[cluster->n_failed++ % SEEN];
        failed->schedule = schedule_of(client->acquire);
        memcpy(failed->occurrence, occurrence, sizeof failed->occurrence);
    }
}

void workload_learn(struct cluster *cluster, const struct sending *sending, const struct outcome *outcome)
{
    enum contract_kind kind = sending->command.kind;
    bool too_short_or_long = outcome->code == OUTCOME_TTL_TOO_SHORT || outcome->code == OUTCOME_TTL_TOO_LONG;
    if (cluster->options->is_rolling ||
        ((kind == CONTRACT_ACQUIRE || kind == CONTRACT_PUT_SCHEDULE) && schedule_of(sending) >= SCHEDULES)) {
        return; /* a job's schedule, which ordinary clients leave alone */
    }
    if (kind == CONTRACT_ACQUIRE && outcome->code == OUTCOME_DONE && !outcome->repeated) {
        cluster->seen[cluster->n_seen++ % SEEN] = (struct seen){schedule_of(sending), outcome->grant.token};
    } else if (kind == CONTRACT_ACQUIRE && too_short_or_long) {
        cluster->terms[schedule_of(sending)] =
            (struct terms){.minimum_ms = outcome->minimum_ms, .maximum_ms = outcome->maximum_ms};
    } else if (kind == CONTRACT_PUT_SCHEDULE && outcome->code == OUTCOME_DONE) {
        const struct policy *policy = &outcome->policy.policy;
        cluster->terms[schedule_of(sending)] =
            (struct terms){.minimum_ms = policy->estimate_ms + policy->margin_ms, .maximum_ms = policy->max_ttl_ms};
    } else if (kind == CONTRACT_DELETE_SCHEDULE) {
        cluster->terms[schedule_of(sending)] =
            (struct terms){.minimum_ms = LIMIT_DEFAULT_MARGIN_MS, .maximum_ms = LIMIT_TTL_MS};
    }
}
