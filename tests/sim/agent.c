/* Agents: hosts that run the firings of one job each, as `baton run --attempts` does. An agent declares the timetable, asks for a
 * provisional grant, stands by while it is refused, confirms, runs the job and reports. At each step it may die or stall. What it
 * really did, it tells the audit.
 *
 * In some runs timetables change meanwhile: a new file reaches the hosts one by one, a job is taken off all hosts and comes back, or
 * an admin enforces, replaces or deletes the timetable. */
#include <inttypes.h>
#include <stdio.h>

#include "cluster.h"
#include "contract_core.h"

#define PATIENCE_NS      (4 * SIM_S)
#define SENDS            10u  /* the most attempts to send one request */
#define LONGEST_SLEEP_MS 4000 /* so that the agent notices a new timetable */
#define YEAR_MS          (365 * (int64_t)CONTRACT_DAY_MS)

#define WRITE(text, ...) ((void)snprintf(text, CONTRACT_TEXT, __VA_ARGS__))

static void agent_wake(void *arg);

static struct rng *rng_of(const struct agent *agent)
{
    return &agent->client.cluster->rng;
}

static int64_t clock_ms(const struct agent *agent)
{
    return true_wall_ms(&agent->client.cluster->world) + agent->skew_ms;
}

/* Returns NULL if the agent sends no heartbeats. */
static struct process *process_of(const struct agent *agent)
{
    struct cluster *cluster = agent->client.cluster;
    return cluster->n_processes > 0 && agent->skew_ms < YEAR_MS ? &cluster->processes[agent->client.index] : nullptr;
}

static void wake_in(struct agent *agent, uint64_t ms)
{
    struct client *client = &agent->client;
    sim_cancel(&client->cluster->world, client->wake);
    client->wake = sim_schedule(&client->cluster->world, nullptr, ms * SIM_MS, SIM_SCENARIO, agent_wake, agent);
}

/* Enters `state`, takes ownership of `sending`, and sends it after `in_ms`. */
static void plan(struct agent *agent, enum agent_phase state, struct sending *sending, uint64_t in_ms)
{
    sending_drop(agent->client.current);
    agent->client.current = sending;
    agent->client.attempts = 0;
    agent->state = state;
    wake_in(agent, in_ms);
}

/* A clock that is a year ahead also runs fast, so that its instants soon fill the occurrence memory. */
static void await_next_firing(struct agent *agent)
{
    int64_t period_ms = agent->timetable.period_s * 1000;
    int64_t in_ms = period_ms - clock_ms(agent) % period_ms;
    if (agent->skew_ms >= YEAR_MS) {
        agent->skew_ms += in_ms;
        in_ms = 0;
    }
    in_ms = in_ms > LONGEST_SLEEP_MS ? LONGEST_SLEEP_MS : in_ms;
    plan(agent, AGENT_IDLE, nullptr, (uint64_t)in_ms + rng_below(rng_of(agent), 200));
}

/* ---- requests ---- */

static struct sending *about_job(const struct agent *agent, enum contract_kind kind)
{
    struct sending *sending = sending_new(kind);
    WRITE(sending->command.name, "%s", agent->job->name);
    return sending;
}

static void declare(const struct job_timetable *timetable, bool is_enforced, struct contract_command *command)
{
    struct contract_definition *definition = &command->declaration.definition;
    *definition = (struct contract_definition){.timezone = "UTC",
                                               .window_ms = timetable->window_ms,
                                               .retry_delay_ms = timetable->retry_delay_ms,
                                               .max_attempts = timetable->max_attempts,
                                               .is_enforced = is_enforced};
    if (timetable->period_s == 60) {
        WRITE(definition->cron, JOB_CRON);
    } else {
        definition->every_ms = (uint64_t)timetable->period_s * 1000;
    }
    definition->rule = contract_core_rule(definition);
    command->declaration.is_admin = is_enforced;
}

static struct sending *make_policy(const struct agent *agent)
{
    struct sending *sending = about_job(agent, CONTRACT_PUT_SCHEDULE);
    sending->command.policy = (struct contract_policy){.margin_ms = JOB_MARGIN_MS,
                                                       .max_ttl_ms = LIMIT_TTL_MS,
                                                       .min_hold_ms = agent->job->min_hold_ms,
                                                       .slots = 1,
                                                       .max_attempts = 1};
    return sending;
}

static struct sending *make_declaration(const struct agent *agent)
{
    struct sending *sending = about_job(agent, CONTRACT_PUT_TIMETABLE);
    WRITE(sending->command.body.holder, "host-%u", agent->client.index);
    declare(&agent->timetable, agent->job->is_enforced, &sending->command);
    return sending;
}

static struct sending *make_withdrawal(const struct agent *agent)
{
    struct sending *sending = about_job(agent, CONTRACT_DELETE_TIMETABLE);
    const struct process *process = process_of(agent);
    WRITE(sending->command.body.holder, "host-%u", agent->client.index);
    WRITE(sending->command.presence.agent, "%s",
          process != nullptr && process->epoch != 0 ? process->presence.agent : "");
    return sending;
}

static struct sending *make_trigger(const struct agent *agent)
{
    struct sending *sending = about_job(agent, CONTRACT_TRIGGER);
    WRITE(sending->command.key, "key-%" PRIu64, ++agent->client.cluster->n_keys);
    return sending;
}

static struct sending *make_ask(const struct agent *agent, uint64_t wait_ms)
{
    struct sending *sending = about_job(agent, CONTRACT_ACQUIRE);
    struct contract_command *command = &sending->command;
    WRITE(command->body.holder, "host-%u", agent->client.index);
    WRITE(command->key, "key-%" PRIu64, ++agent->client.cluster->n_keys);
    command->body.has_ttl = true;
    command->body.ttl_ms = agent->ttl_ms;
    sending->wait_ms = wait_ms;
    if (agent->job->is_enforced) {
        return sending;
    }
    command->is_provisional = true;
    command->is_standby = wait_ms > 0;
    command->has_declaration = true;
    declare(&agent->timetable, false, command);
    command->body.wants_firing = agent->lets_service_name;
    if (!agent->lets_service_name) {
        contract_firing_name(&(struct contract_firing){.planned_s = agent->planned_s}, command->body.occurrence);
    }
    return sending;
}

static struct sending *make_confirmation(const struct agent *agent)
{
    struct sending *sending = sending_new(CONTRACT_RENEW);
    WRITE(sending->command.renewals[0].schedule, "%s", agent->job->name);
    sending->command.renewals[0].token = agent->client.token;
    sending->command.n_renewals = 1;
    return sending;
}

static struct sending *make_report(const struct agent *agent, enum contract_result result)
{
    struct sending *sending = about_job(agent, CONTRACT_RELEASE);
    sending->command.token = agent->client.token;
    sending->command.outcome = result;
    if (result == CONTRACT_FAILED) {
        sending->command.report = (struct contract_report){.has_exit_code = true, .exit_code = 3, .message = "no luck"};
    }
    return sending;
}

/* ---- changes ---- */

/* Returns the timetable with its period, its window or its retry settings redrawn. */
static struct job_timetable draw_timetable(struct rng *rng, struct job_timetable timetable)
{
    static const int64_t periods_s[] = {1, 1, 2, 2, 2, 3, 3, 60};
    static const uint64_t windows_ms[] = {0, 0, 700, 3000, 9000};
    uint64_t die = rng_below(rng, 10);
    if (die < 6 || timetable.period_s == 60) {
        timetable.period_s = periods_s[rng_below(rng, _Countof(periods_s))];
    } else if (die < 8) {
        timetable.window_ms = windows_ms[rng_below(rng, _Countof(windows_ms))];
    } else {
        timetable.max_attempts = (uint32_t)rng_between(rng, 1, 3);
        timetable.retry_delay_ms = 200 * rng_below(rng, 2);
    }
    return timetable;
}

static struct sending *make_admin_change(const struct agent *agent)
{
    struct rng *rng = rng_of(agent);
    struct sending *sending =
        about_job(agent, rng_chance(rng, 400) ? CONTRACT_DELETE_TIMETABLE : CONTRACT_PUT_TIMETABLE);
    if (sending->command.kind == CONTRACT_PUT_TIMETABLE) {
        const struct job_timetable timetable = draw_timetable(rng, agent->timetable);
        declare(&timetable, rng_chance(rng, 400), &sending->command);
    }
    sending->command.declaration.is_admin = true;
    return sending;
}

static void take_job_off_hosts(struct cluster *cluster, const struct job *job)
{
    for (unsigned i = 0; i < cluster->n_agents; i++) {
        cluster->agents[i].withdraws |= cluster->agents[i].job == job;
    }
}

/* Returns how long the agent waits for its heartbeat, which should precede the declaration or the withdrawal. */
static uint64_t report_job(struct agent *agent, bool has_job)
{
    struct process *process = process_of(agent);
    if (process != nullptr) {
        process_report(process, has_job);
    }
    return process != nullptr ? rng_below(rng_of(agent), 150) : 0;
}

/* Makes the job's agents send a heartbeat now. Otherwise an acquire would nearly always replace an orphaned
 * timetable before a heartbeat's response could report it. */
static void hasten_heartbeats(struct cluster *cluster, const struct job *job)
{
    for (struct agent *agent = cluster->agents; agent < cluster->agents + cluster->n_agents; agent++) {
        if (agent->job == job && agent->has_declared) {
            (void)report_job(agent, true);
        }
    }
}

/* May begin a timetable change. Returns true if the agent has a request to send for it. */
static bool begin_change(struct agent *agent)
{
    struct cluster *cluster = agent->client.cluster;
    struct rng *rng = rng_of(agent);
    struct job_timetable *rolled_out = &cluster->rolled_out[agent->job - jobs];
    bool changes = agent->skew_ms < YEAR_MS && rng_chance(rng, cluster->changes_per_mille);
    uint64_t die = changes ? rng_below(rng, 10) : 10;
    if (die < 4) {
        *rolled_out = draw_timetable(rng, *rolled_out);
    } else if (die < 6) { /* a canary, which is withdrawn or rolled back */
        agent->timetable = draw_timetable(rng, *rolled_out);
        agent->withdraws = rng_chance(rng, 600);
        plan(agent, AGENT_DECLARING, make_declaration(agent), report_job(agent, true));
        return true;
    } else if (die < 8) {
        take_job_off_hosts(cluster, agent->job);
    } else if (die < 10) {
        plan(agent, AGENT_OPERATING, make_admin_change(agent), 0);
        return true;
    }
    if (agent->withdraws) {
        agent->withdraws = agent->has_declared = false;
        plan(agent, AGENT_WITHDRAWING, make_withdrawal(agent), report_job(agent, false));
        return true;
    }
    if (rng_chance(rng, 500)) {
        agent->timetable = *rolled_out;
    }
    return false;
}

/* ---- one firing ---- */

static void begin_firing(struct agent *agent)
{
    struct rng *rng = rng_of(agent);
    struct process *process = process_of(agent);
    bool is_down = process != nullptr ? !process->is_running : rng_chance(rng, 100);
    if (agent->client.cluster->quiet || is_down) {
        await_next_firing(agent);
    } else if (process != nullptr && process->redeclares && agent->has_declared) {
        process->redeclares = false;
        plan(agent, AGENT_DECLARING, make_declaration(agent), 0);
        agent->client.current->command.declaration.keeps_existing = true;
    } else if (begin_change(agent)) {
        return;
    } else if (!agent->has_declared || rng_chance(rng, 30)) {
        plan(agent, AGENT_DECLARING, make_declaration(agent), report_job(agent, true));
    } else if (rng_chance(rng, 20)) {
        plan(agent, AGENT_OPERATING, make_trigger(agent), 0);
    } else {
        agent->planned_s = clock_ms(agent) / 1000 / agent->timetable.period_s * agent->timetable.period_s;
        agent->lets_service_name = agent->skew_ms < YEAR_MS && rng_chance(rng, 150);
        agent->ttl_ms = rng_between(rng, 300, 1500);
        plan(agent, AGENT_ASKING, make_ask(agent, 0), 0);
    }
}

/* Waits for the same firing for a part of what is left of its window. */
static void stand_by(struct agent *agent)
{
    const struct job_timetable *timetable = &agent->timetable;
    int64_t window_ms = timetable->window_ms != 0 ? (int64_t)timetable->window_ms : timetable->period_s * 1000;
    int64_t left_ms = agent->planned_s * 1000 + window_ms - clock_ms(agent);
    if (left_ms <= 0 || agent->skew_ms >= YEAR_MS || agent->client.cluster->quiet || rng_chance(rng_of(agent), 150)) {
        await_next_firing(agent);
    } else {
        plan(agent, AGENT_ASKING, make_ask(agent, rng_between(rng_of(agent), 1, (uint64_t)left_ms)), 1);
    }
}

static uint64_t draw_stall_ms(const struct agent *agent, unsigned per_mille)
{
    struct rng *rng = rng_of(agent);
    bool stalls = agent->skew_ms < YEAR_MS && rng_chance(rng, per_mille);
    return stalls ? agent->ttl_ms + rng_below(rng, 700) : rng_below(rng, 40);
}

static void run_job(struct agent *agent)
{
    static const enum contract_result results[] = {CONTRACT_SUCCEEDED, CONTRACT_SUCCEEDED, CONTRACT_SUCCEEDED,
                                                   CONTRACT_SUCCEEDED, CONTRACT_ENDED,     CONTRACT_FAILED,
                                                   CONTRACT_FAILED,    CONTRACT_ABANDONED, CONTRACT_NOTHING};
    enum contract_result result = results[rng_below(rng_of(agent), _Countof(results))];
    if (result != CONTRACT_ABANDONED) { /* abandoned: the job never started */
        audit_job_ran(agent->client.cluster->audit, agent->client.token, result);
    }
    if (result == CONTRACT_NOTHING) { /* the host dies */
        await_next_firing(agent);
    } else {
        plan(agent, AGENT_REPORTING, make_report(agent, result), draw_stall_ms(agent, 350));
    }
}

static void ask_answered(struct agent *agent, const struct outcome *outcome)
{
    agent->client.token = outcome->grant.token;
    if (outcome->code == OUTCOME_TTL_TOO_SHORT) {
        plan(agent, AGENT_OPERATING, make_policy(agent), 0);
    } else if (outcome_may_be_waited_out(outcome->code)) {
        stand_by(agent);
    } else if (outcome->code != OUTCOME_DONE || rng_chance(rng_of(agent), 120)) { /* or the response is lost */
        await_next_firing(agent);
    } else if (outcome->grant.is_provisional) {
        uint64_t in_ms = rng_chance(rng_of(agent), 300) ? rng_below(rng_of(agent), 300) : draw_stall_ms(agent, 100);
        plan(agent, AGENT_CONFIRMING, make_confirmation(agent), agent->skew_ms < YEAR_MS ? in_ms : 0);
    } else {
        run_job(agent);
    }
}

static void send_again(struct agent *agent)
{
    if (agent->client.attempts >= SENDS) {
        await_next_firing(agent);
    } else {
        wake_in(agent, rng_between(rng_of(agent), 5, 400));
    }
}

static void agent_answered(struct client *client, enum operation_status status, const struct outcome *outcome)
{
    struct agent *agent = (struct agent *)client;
    if (status != OPERATION_APPLIED || outcome->code == OUTCOME_NOT_READY) {
        send_again(agent);
    } else if (agent->state == AGENT_ASKING) {
        ask_answered(agent, outcome);
    } else if (agent->state == AGENT_CONFIRMING && outcome->code == OUTCOME_DONE) {
        run_job(agent);
    } else if (agent->state == AGENT_CONFIRMING || client->current->command.outcome == CONTRACT_FAILED) {
        stand_by(agent);
    } else if (agent->state == AGENT_WITHDRAWING) {
        hasten_heartbeats(client->cluster, agent->job);
        plan(agent, AGENT_IDLE, nullptr, rng_between(rng_of(agent), 2000, 8000));
    } else if (agent->state == AGENT_DECLARING && agent->withdraws) {
        plan(agent, AGENT_IDLE, nullptr, rng_below(rng_of(agent), 300));
    } else {
        agent->has_declared |= agent->state == AGENT_DECLARING && outcome->code != OUTCOME_CAPACITY;
        await_next_firing(agent);
    }
}

static void send_current(struct agent *agent)
{
    struct client *client = &agent->client;
    struct cluster *cluster = client->cluster;
    struct member *member = &cluster->members[rng_below(&cluster->rng, MEMBERS)];
    if (member->state != MEMBER_UP) {
        wake_in(agent, rng_between(&cluster->rng, 5, 50));
        return;
    }
    if (client->attempts++ == 0) {
        client->first_ns = cluster->world.now_ns;
    }
    /* As with a stalled server, the agent may give up before its request arrives. */
    bool is_delayed = !cluster->calm && rng_chance(&cluster->rng, 40);
    request_send(member, client, client->current, is_delayed ? rng_between(&cluster->rng, 300, 3000) * SIM_MS : 0);
    wake_in(agent, is_delayed ? 250 : client->current->wait_ms + PATIENCE_NS / SIM_MS);
}

static void agent_wake(void *arg)
{
    struct agent *agent = arg;
    struct client *client = &agent->client;
    client->wake = nullptr;
    if (client->request != nullptr) {
        client->request->client = nullptr;
        client->request = nullptr;
        send_again(agent);
    } else if (agent->state == AGENT_IDLE) {
        begin_firing(agent);
    } else {
        send_current(agent);
    }
}

/* ---- setup and teardown ---- */

void job_agents_open(struct cluster *cluster)
{
    static const unsigned job_of[AGENTS] = {0, 0, 0, 1, 1, 2, 2, 0};
    struct rng *rng = &cluster->rng;
    bool has_future_host = rng_chance(rng, 300);
    cluster->n_agents = cluster->options->is_rolling || rng_chance(rng, 400) ? 0 : AGENTS - !has_future_host;
    cluster->changes_per_mille = rng_chance(rng, 400) ? 0 : 25u << rng_below(rng, 3);
    for (unsigned i = 0; i < JOBS; i++) {
        cluster->rolled_out[i] = jobs[i].first;
    }
    for (unsigned i = 0; i < cluster->n_agents; i++) {
        struct agent *agent = &cluster->agents[i];
        *agent = (struct agent){.client = {.cluster = cluster, .index = i, .answered = agent_answered},
                                .job = &jobs[job_of[i]],
                                .timetable = jobs[job_of[i]].first,
                                .skew_ms = i == AGENTS - 1 ? YEAR_MS : (int64_t)rng_below(rng, 600) - 300};
        await_next_firing(agent);
    }
}

void job_agents_close(struct cluster *cluster)
{
    for (unsigned i = 0; i < cluster->n_agents; i++) {
        client_close(&cluster->agents[i].client);
    }
    cluster->n_agents = 0;
    processes_close(cluster);
    runners_close(cluster);
}
