/* The clients of a rolling run. Each runner is one job on one host: it asks for its turn in every round, waits in the leader's queue,
 * confirms, runs and reports. It may fail, stall, die or decline. An operator resumes, stops, triggers, drains and forgets.
 *
 * `roll` runs on five hosts and halts on failure; the last host often still has the file without `hosts: each`. `fix` shares its
 * group in some runs, and `tidy` comes after `fix`. Some runs have stages, tolerate a failure, or reboot hosts. */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "cluster.h"
#include "core/model/released_outcome.h"

#define PATIENCE_MS 4000u
#define SENDS       10u /* the most attempts to send one request */
#define HOSTS       5u
#define LEADER_MS   7000 /* the host that reports the highest stage changes this often */

#define WRITE(text, ...) ((void)snprintf(text, CONTRACT_TEXT, __VA_ARGS__))

static const struct {
    const char *job; /* NULL: the operator */
    unsigned host;
} roles[RUNNERS] = {{"roll", 0}, {"roll", 1}, {"roll", 2}, {"roll", 3}, {"roll", 4},
                    {"fix", 0},  {"fix", 1},  {"tidy", 2}, {"tidy", 3}, {nullptr, 0}};

static void runner_wake(void *arg);

static struct rng *rng_of(const struct runner *runner)
{
    return &runner->client.cluster->rng;
}

static void wake_in(struct runner *runner, uint64_t ms)
{
    struct client *client = &runner->client;
    sim_cancel(&client->cluster->world, client->wake);
    client->wake = sim_schedule(&client->cluster->world, nullptr, ms * SIM_MS, SIM_SCENARIO, runner_wake, runner);
}

/* Takes ownership of `sending`, and sends it after `in_ms`. With NULL, the runner starts a new request then. */
static void plan(struct runner *runner, struct sending *sending, uint64_t in_ms)
{
    sending_drop(runner->client.current);
    runner->client.current = sending;
    runner->client.attempts = 0;
    wake_in(runner, in_ms);
}

static void await_next_round(struct runner *runner)
{
    uint64_t period_ms = ROUND_S * 1000ull;
    uint64_t in_ms = period_ms - (uint64_t)true_wall_ms(&runner->client.cluster->world) % period_ms;
    plan(runner, nullptr, in_ms + rng_below(rng_of(runner), 100));
}

/* ---- requests ---- */

static struct sending *make_ask(const struct runner *runner)
{
    struct cluster *cluster = runner->client.cluster;
    struct sending *sending = sending_new(CONTRACT_ACQUIRE);
    struct contract_command *command = &sending->command;
    struct contract_definition *definition = &command->declaration.definition;
    WRITE(command->name, "%s", runner->schedule);
    WRITE(command->key, "key-%" PRIu64, ++cluster->n_keys);
    command->body =
        (struct contract_body){.has_ttl = true, .ttl_ms = 900, .wants_firing = rng_chance(&cluster->rng, 150)};
    WRITE(command->body.holder, "host-%u", roles[runner->client.index].host);
    if (!command->body.wants_firing) {
        const struct contract_firing round = {.planned_s = true_wall_ms(&cluster->world) / 1000 / ROUND_S * ROUND_S};
        contract_firing_name(&round, command->body.occurrence);
    }
    command->is_provisional = rng_chance(&cluster->rng, 700);
    command->has_declaration = true;
    *definition = (struct contract_definition){
        .every_ms = ROUND_S * 1000ull, .window_ms = ROUND_WINDOW_MS, .timezone = "UTC", .max_attempts = 2};
    definition->rule = contract_core_rule(definition);
    command->has_constraints = strchr(runner->schedule, '@') != nullptr;
    if (command->has_constraints) {
        command->constraints = runner->constraints;
    }
    if (command->constraints.staging == CONTRACT_STAGE_REPORTED) {
        command->has_stage = true;
        command->stage = true_wall_ms(&cluster->world) / LEADER_MS % HOSTS == roles[runner->client.index].host ? 2 : 1;
    }
    if (command->has_constraints && rng_chance(&cluster->rng, 50)) {
        command->decline = rng_chance(&cluster->rng, 500) ? "skipped" : "declined";
    } else if (rng_chance(&cluster->rng, 850)) {
        sending->wait_ms = rng_between(&cluster->rng, 100, 2ull * ROUND_WINDOW_MS);
    }
    return sending;
}

static struct sending *make_policy(const struct runner *runner)
{
    struct sending *sending = sending_new(CONTRACT_PUT_SCHEDULE);
    WRITE(sending->command.name, "%s", runner->constraints.job);
    sending->command.policy =
        (struct contract_policy){.margin_ms = JOB_MARGIN_MS, .max_ttl_ms = LIMIT_TTL_MS, .slots = 1, .max_attempts = 1};
    return sending;
}

static struct sending *make_renewal(const struct runner *runner)
{
    struct sending *sending = sending_new(CONTRACT_RENEW);
    WRITE(sending->command.renewals[0].schedule, "%s", runner->schedule);
    sending->command.renewals[0].token = runner->client.token;
    sending->command.n_renewals = 1;
    return sending;
}

static struct sending *make_operation(struct cluster *cluster)
{
    static const enum contract_kind kinds[] = {
        CONTRACT_RESUME,  CONTRACT_RESUME,     CONTRACT_RESUME,    CONTRACT_STOP,        CONTRACT_REVOKE,
        CONTRACT_TRIGGER, CONTRACT_PUT_FREEZE, CONTRACT_PUT_DRAIN, CONTRACT_FORGET_HOST, CONTRACT_PUT_GROUP};
    struct rng *rng = &cluster->rng;
    struct sending *sending = sending_new(kinds[rng_below(rng, _Countof(kinds))]);
    struct contract_command *command = &sending->command;
    unsigned host = (unsigned)rng_below(rng, HOSTS);
    WRITE(command->actor, "operator");
    WRITE(command->reason, "order %" PRIu64, ++cluster->n_orders);
    WRITE(command->key, "key-%" PRIu64, ++cluster->n_keys);
    command->ttl_ms = rng_between(rng, 1, 1500);
    command->slots = (uint32_t)rng_between(rng, 1, 2);
    command->force = command->kind == CONTRACT_REVOKE && rng_chance(rng, 500);
    command->is_for_remaining = command->kind == CONTRACT_TRIGGER && rng_chance(rng, 400);
    if (command->kind == CONTRACT_RESUME && rng_chance(rng, 250)) {
        WRITE(command->body.holder, "host-%u", host);
    }
    if (command->kind == CONTRACT_PUT_DRAIN || command->kind == CONTRACT_FORGET_HOST) {
        WRITE(command->name, "host-%u", host);
    } else if (command->kind == CONTRACT_REVOKE || (command->kind == CONTRACT_TRIGGER && rng_chance(rng, 200))) {
        WRITE(command->name, "roll@host-%u", host);
    } else {
        WRITE(command->name, "%s", command->kind == CONTRACT_PUT_GROUP ? "ring" : host == 0 ? "fix" : "roll");
    }
    return sending;
}

/* ---- one turn ---- */

static void begin(struct runner *runner)
{
    struct cluster *cluster = runner->client.cluster;
    const char *job = roles[runner->client.index].job;
    unsigned host = roles[runner->client.index].host;
    if (cluster->quiet || (job != nullptr && cluster->n_processes > 0 && !cluster->processes[host].is_running)) {
        await_next_round(runner);
        return;
    }
    if (job != nullptr && host == HOSTS - 1 && rng_chance(&cluster->rng, 600)) {
        WRITE(runner->schedule, "%s", job);
    } else if (job != nullptr) {
        WRITE(runner->schedule, "%s@host-%u", job, host);
    }
    plan(runner, job == nullptr ? make_operation(cluster) : make_ask(runner), 0);
}

static void run_job(struct runner *runner)
{
    uint64_t die = rng_below(rng_of(runner), 100);
    if (die < 3) { /* the host dies */
        await_next_round(runner);
        return;
    }
    if (runner->constraints.reboots && strchr(runner->schedule, '@') != nullptr && rng_chance(rng_of(runner), 250)) {
        struct sending *renewal = make_renewal(runner);
        renewal->command.renewals[0].phase = rng_chance(rng_of(runner), 700) ? "rebooting" : "verifying";
        plan(runner, renewal, rng_below(rng_of(runner), 100));
        return;
    }
    struct sending *sending = sending_new(CONTRACT_RELEASE);
    WRITE(sending->command.name, "%s", runner->schedule);
    sending->command.token = runner->client.token;
    sending->command.outcome = die < 11 ? CONTRACT_FAILED : die < 16 ? CONTRACT_ABANDONED : CONTRACT_SUCCEEDED;
    plan(runner, sending, rng_below(rng_of(runner), rng_chance(rng_of(runner), 60) ? 2000 : 300));
}

static void ask_answered(struct runner *runner, const struct outcome *outcome)
{
    struct cluster *cluster = runner->client.cluster;
    runner->client.token = outcome->grant.token;
    if (outcome->code == OUTCOME_TTL_TOO_SHORT) {
        plan(runner, make_policy(runner), 0);
    } else if (released_code(outcome->code) == OUTCOME_FROZEN || outcome_may_be_waited_out(outcome->code)) {
        plan(runner, nullptr, rng_between(&cluster->rng, 1, 700));
    } else if (outcome->code != OUTCOME_DONE || rng_chance(&cluster->rng, 30)) { /* or the response is lost */
        await_next_round(runner);
    } else if (outcome->grant.is_provisional) {
        plan(runner, make_renewal(runner), rng_below(&cluster->rng, 40));
    } else {
        run_job(runner);
    }
}

static void runner_answered(struct client *client, enum operation_status status, const struct outcome *outcome)
{
    struct runner *runner = (struct runner *)client;
    enum contract_kind kind = client->current->command.kind;
    if (status != OPERATION_APPLIED || outcome->code == OUTCOME_NOT_READY) {
        wake_in(runner, rng_between(rng_of(runner), 5, 400));
    } else if (kind == CONTRACT_ACQUIRE) {
        ask_answered(runner, outcome);
    } else if (kind == CONTRACT_RENEW &&
               (outcome->code == OUTCOME_DONE || outcome->code == OUTCOME_PARTICIPANT_REBOOTING)) {
        run_job(runner);
    } else {
        plan(runner, nullptr, rng_below(rng_of(runner), 2000));
    }
}

static void runner_wake(void *arg)
{
    struct runner *runner = arg;
    struct client *client = &runner->client;
    struct cluster *cluster = client->cluster;
    struct member *member = &cluster->members[rng_below(&cluster->rng, MEMBERS)];
    client->wake = nullptr;
    if (client->request != nullptr && client->hangs_up) {
        request_cancel(client->request);
    } else if (client->request != nullptr) {
        client->request->client = nullptr;
        client->request = nullptr;
    }
    if (client->current == nullptr || client->attempts >= SENDS) {
        begin(runner);
    } else if (member->state != MEMBER_UP) {
        wake_in(runner, rng_between(&cluster->rng, 5, 50));
    } else {
        uint64_t wait_ms = client->current->wait_ms;
        client->first_ns = client->attempts++ == 0 ? cluster->world.now_ns : client->first_ns;
        client->hangs_up = wait_ms > 0 && rng_chance(&cluster->rng, 100);
        request_send(member, client, client->current, 0);
        wake_in(runner, client->hangs_up ? rng_below(&cluster->rng, 500) : wait_ms + PATIENCE_MS);
    }
}

/* ---- setup and teardown ---- */

/* Derives the constraints from the seed, so that all hosts agree; only a fixed stage differs by host. Half of the
 * seeds have no stages. */
static void add_round_constraints(uint64_t seed, unsigned host, struct contract_constraints *constraints)
{
    if (seed % 4 == 1) {
        constraints->staging = CONTRACT_STAGE_FIXED;
        constraints->stage = (host + 1) / 2;
    } else if (seed % 4 == 3) {
        constraints->staging = CONTRACT_STAGE_REPORTED;
    }
    if (seed % 5 == 0) {
        constraints->parallel *= 25;
        constraints->parallel_is_percent = true;
    }
    constraints->max_failures = constraints->halts && seed % 3 == 1;
    constraints->reboots = seed % 3 != 2;
}

void runners_open(struct cluster *cluster)
{
    struct rng *rng = &cluster->rng;
    struct contract_constraints common = {.parallel = rng_chance(rng, 600) ? 1 : 2};
    common.pause_ms = rng_chance(rng, 500) ? 0 : rng_between(rng, 1, 300);
    bool has_group = rng_chance(rng, 500);
    cluster->n_runners = RUNNERS;
    for (unsigned i = 0; i < RUNNERS; i++) {
        struct runner *runner = &cluster->runners[i];
        const char *job = roles[i].job != nullptr ? roles[i].job : "";
        bool is_child = strcmp(job, "tidy") == 0;
        *runner = (struct runner){.client = {.cluster = cluster, .index = i, .answered = runner_answered},
                                  .constraints = common};
        runner->constraints.parallel += rng_chance(rng, 100);
        runner->constraints.halts = strcmp(job, "roll") == 0;
        if (!is_child) {
            add_round_constraints(cluster->world.seed, roles[i].host, &runner->constraints);
        }
        WRITE(runner->constraints.job, "%s", job);
        WRITE(runner->constraints.group, "%s", has_group && !is_child ? "ring" : "");
        WRITE(runner->constraints.after, "%s", is_child ? "fix\n" : "");
        await_next_round(runner);
    }
    for (unsigned i = 0; i < cluster->n_processes && i < HOSTS; i++) {
        WRITE(cluster->processes[i].presence.report.jobs, "fix@host-%u\nroll@host-%u\ntidy@host-%u\n", i, i, i);
    }
}

void runners_close(struct cluster *cluster)
{
    for (unsigned i = 0; i < cluster->n_runners; i++) {
        client_close(&cluster->runners[i].client);
    }
    cluster->n_runners = 0;
}
