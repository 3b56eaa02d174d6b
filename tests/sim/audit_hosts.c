/* The promises about agents and drains, checked in real time against what the agents' processes really did. */
#include <stdio.h>
#include <string.h>

#include "audit_private.h"

#define TIMEOUT_NS (30 * SIM_S)
#define LATE_NS    (4 * SIM_S) /* the leader checks once a second, and a slow write can take 1.2 s */
#define RESCAN_NS  (5 * SIM_S) /* between the leader's passes while no agent is due by its own clock */
#define DECIDED_NS (6 * SIM_S) /* by then a command is applied or lost */

static struct followed_agent *agent_named(struct audit *audit, const char *host, const char *name)
{
    for (unsigned i = 0; i < PROCESSES; i++) {
        if (strcmp(process_names[i].host, host) == 0 && strcmp(process_names[i].agent, name) == 0) {
            return &audit->agents[i];
        }
    }
    CHECK(!"a simulated agent");
}

static uint64_t drift_ns(const struct audit *audit)
{
    return TIMEOUT_NS / 1000000 * (uint64_t)audit->world->rate_ppm;
}

/* ---- what agents do and hear ---- */

void audit_agent_ends(struct audit *audit, unsigned process)
{
    audit->agents[process].ended_ns = audit->world->now_ns;
}

void audit_heartbeat_sent(struct audit *audit, const struct contract_command *heartbeat)
{
    agent_named(audit, heartbeat->name, heartbeat->presence.agent)->sent_ns = audit->world->now_ns;
}

/* A deposed leader may acknowledge one more heartbeat before it notices. Its successor knows nothing of that one. */
void audit_heartbeat_answered(struct audit *audit, const struct audit_answer *answer, uint64_t index)
{
    const struct contract_command *heartbeat = &audit->asks[answer->ask].command;
    struct followed_agent *agent = agent_named(audit, heartbeat->name, heartbeat->presence.agent);
    if (answer->outcome->code == OUTCOME_DONE && index >= audit->leader_index && index >= agent->down_index &&
        answer->times.this_ns > agent->acknowledged_ns) {
        agent->acknowledged_ns = answer->times.this_ns;
    }
}

/* ---- what is applied ---- */

static void check_down(struct audit *audit, const struct contract_command *timeout)
{
    struct followed_agent *agent = agent_named(audit, timeout->name, timeout->presence.agent);
    uint64_t silent_ns = audit->world->now_ns - agent->acknowledged_ns;
    uint64_t led_ms = audit->hearing.now_ms - audit->leader_ms;
    const char *objection = silent_ns < TIMEOUT_NS - drift_ns(audit)   ? "a heartbeat was acknowledged in time"
                            : led_ms < TIMEOUT_NS / SIM_MS - 1         ? "the leader is too new"
                            : agent->ended_ns < agent->acknowledged_ns ? "it has never stopped sending"
                                                                       : nullptr;
    if (objection != nullptr) {
        sim_fail(audit->world,
                 "agent %s of %s is marked as down, but %s (silent for %" PRIu64 " ms, led for %" PRIu64 " ms)",
                 timeout->presence.agent, timeout->name, objection, (uint64_t)(silent_ns / SIM_MS), led_ms);
    }
    agent->down_index = audit->hearing.index;
    agent->jobs[0] = '\0';
}

void audit_check_presence(struct audit *audit, const struct lock_table *table, const struct command *command,
                          const struct lock_table_counts *before)
{
    if (command->kind != COMMAND_HEARTBEAT && command->kind != COMMAND_AGENT_TIMEOUT &&
        command->kind != COMMAND_FORGET_HOST && command->kind != COMMAND_PUT_DRAIN &&
        command->kind != COMMAND_DELETE_DRAIN) {
        return;
    }
    bool may_forget_members =
        audit->promise != nullptr && (command->kind == COMMAND_FORGET_HOST ||
                                      (command->kind == COMMAND_AGENT_TIMEOUT && command->agent_timeout.forgets));
    struct lock_table_counts after;
    lock_table_count(table, &after);
    if (after.held != before->held || after.next_token != before->next_token) {
        sim_fail(audit->world, "a command about a host grants or ends a lock at index %" PRIu64, after.index);
    } else if (after.timetables != before->timetables && !may_forget_members) {
        sim_fail(audit->world, "a command about a host deletes a timetable at index %" PRIu64, after.index);
    }
}

/* Tracks the agent's job list. After a `capacity` refusal the service keeps the old list, which the audit knows only
 * if the agent was up. */
static void follow_heartbeat(struct audit *audit, const struct contract_command *heartbeat, enum outcome_code code)
{
    struct followed_agent *agent = agent_named(audit, heartbeat->name, heartbeat->presence.agent);
    if (heartbeat->presence.is_stopping && (code == OUTCOME_DONE || code == OUTCOME_CAPACITY)) {
        agent->jobs[0] = '\0';
    } else if (code == OUTCOME_DONE) {
        memcpy(agent->jobs, heartbeat->presence.report.jobs, sizeof agent->jobs);
    }
}

/* Checks that a withdrawal deletes no timetable that another live agent lists. A withdrawal without an agent name
 * counts for all agents of its host. */
static void check_withdrawal(struct audit *audit, const struct contract_command *withdrawal, bool deletes)
{
    char line[CONTRACT_TEXT + 1];
    (void)snprintf(line, sizeof line, "%s\n", withdrawal->name);
    const char *own = withdrawal->presence.agent;
    for (unsigned i = 0; i < PROCESSES; i++) {
        const struct process_name *name = &process_names[i];
        bool is_own =
            strcmp(name->host, withdrawal->body.holder) == 0 && (own[0] == '\0' || strcmp(name->agent, own) == 0);
        if (is_own || strstr(audit->agents[i].jobs, line) == nullptr) {
            continue;
        }
        if (deletes) {
            sim_fail(audit->world,
                     "%s withdraws %s, and the timetable is deleted although agent %s of %s is up and has it",
                     withdrawal->body.holder, withdrawal->name, name->agent, name->host);
        }
        audit->counts->timetables_kept++;
        return;
    }
}

/* A heartbeat that changes nothing should not be logged. The leader may log one only while it doubts its majority,
 * or while another command about the host is pending. */
static void check_idle_heartbeat(struct audit *audit, const struct contract_command *heartbeat)
{
    uint64_t since_ns = audit->lives_ns > audit->host_written_ns ? audit->lives_ns : audit->host_written_ns;
    if (audit->lives_ns != 0 && audit->world->now_ns > since_ns + DECIDED_NS) {
        sim_fail(audit->world, "a heartbeat of %s changed nothing, and is in the log", heartbeat->name);
    }
}

static struct followed_drain *drain_of(struct audit *audit, const char *holder)
{
    struct followed_drain *drain = audit->drains;
    while (drain->holder[0] != '\0' && strcmp(drain->holder, holder) != 0) {
        drain++;
        CHECK(drain < audit->drains + CONTRACT_DRAINS);
    }
    memcpy(drain->holder, holder, sizeof drain->holder);
    return drain;
}

static void follow_drains(struct audit *audit, const struct contract_command *command, const struct outcome *outcome)
{
    uint64_t now_ms = audit->hearing.now_ms;
    struct contract_freeze kept;
    if (command->kind == CONTRACT_PUT_DRAIN) {
        drain_of(audit, command->name)->until_ms = command->ttl_ms == 0 ? UINT64_MAX : now_ms + command->ttl_ms;
        drain_of(audit, command->name)->until_wall_ms =
            command->ttl_ms == 0 ? INT64_MAX : audit->hearing.wall_ms + (int64_t)command->ttl_ms;
        audit->counts->drains++;
    } else if (command->kind == CONTRACT_DELETE_DRAIN ||
               (command->kind == CONTRACT_FORGET_HOST && !contract_model_drain(audit->model, command->name, &kept))) {
        drain_of(audit, command->name)->until_ms = 0;
    } else if (command->kind == CONTRACT_ACQUIRE && !outcome->repeated &&
               now_ms < drain_of(audit, command->body.holder)->until_ms) {
        sim_fail(audit->world, "%s is drained, and gets token %" PRIu64, command->body.holder, outcome->grant.token);
    }
}

void audit_end_drains_by_wall(struct audit *audit, int64_t agreed_wall_ms)
{
    for (struct followed_drain *drain = audit->drains; drain < audit->drains + CONTRACT_DRAINS; drain++) {
        if (drain->until_wall_ms <= agreed_wall_ms) {
            drain->until_ms = 0;
        }
    }
}

void audit_follow_hosts(struct audit *audit, const struct contract_command *command, const struct outcome *outcome)
{
    bool is_heartbeat = command->kind == CONTRACT_HEARTBEAT;
    if (outcome->code == OUTCOME_DONE) {
        follow_drains(audit, command, outcome);
    }
    audit->counts->refused_drained += outcome->code == OUTCOME_DRAINED;
    if (command->kind == CONTRACT_DELETE_TIMETABLE && command->body.holder[0] != '\0' &&
        outcome->code == OUTCOME_DONE) {
        check_withdrawal(audit, command, outcome->is_timetable_gone);
    }
    if (is_heartbeat) {
        follow_heartbeat(audit, command, outcome->code);
    }
    if (is_heartbeat && outcome->repeated) {
        check_idle_heartbeat(audit, command);
    } else if (is_heartbeat || command->kind == CONTRACT_AGENT_TIMEOUT || command->kind == CONTRACT_FORGET_HOST) {
        audit->host_written_ns = audit->world->now_ns;
    }
    if (command->kind == CONTRACT_AGENT_TIMEOUT && !command->presence.forgets && !outcome->repeated) {
        check_down(audit, command);
    }
}

/* ---- liveness ---- */

void audit_watch_hosts(struct audit *audit, uint64_t healthy_ns)
{
    const struct contract_agent *agents;
    size_t n = contract_model_agents(audit->model, &agents);
    uint64_t now_ns = audit->world->now_ns;
    bool knows_time = audit->clocks_are_sound && now_ns > audit->disagreed_ns + RESCAN_NS + LATE_NS;
    for (const struct contract_agent *agent = agents; agent < agents + n; agent++) {
        uint64_t sent_ns = agent_named(audit, agent->host, agent->name)->sent_ns;
        uint64_t silent_ns = now_ns - (sent_ns > healthy_ns ? sent_ns : healthy_ns);
        bool is_up = strcmp(agent->state, "up") == 0;
        if (is_up && silent_ns > TIMEOUT_NS + drift_ns(audit) + LATE_NS) {
            sim_fail(audit->world,
                     "agent %s of %s has been silent for %" PRIu64 " ms under one leader, and is still up", agent->name,
                     agent->host, (uint64_t)(silent_ns / SIM_MS));
        }
        int64_t late_ms = true_wall_ms(audit->world) - agent->since_wall_ms - (int64_t)agent->report.forget_after_ms;
        if (!is_up && knows_time && now_ns > audit->host_written_ns + LATE_NS && now_ns > healthy_ns + LATE_NS &&
            late_ms > AUDIT_CLOCK_ERROR_MS + (int64_t)(LATE_NS / SIM_MS)) {
            sim_fail(audit->world, "agent %s of %s should have been forgotten %" PRId64 " ms ago", agent->name,
                     agent->host, late_ms);
        }
    }
}
