/* timeouts: marks agents as down when their heartbeats stop, and forgets those that stay away. The leader checks all
 * agents in a "pass", which it splits into bounded steps. Each pass works out the earliest time at which an agent may
 * have to be marked as down or forgotten, and the next pass starts then. But passes start at most once a second, and,
 * while the leader can handle requests, at least every PASS_LATEST_NS. Only one entry with time-outs is in flight, so
 * the table always reflects the earlier ones. */
#include "replica/presence/timeouts.h"

#include <string.h>

#include "core/hosts.h"
#include "replica/presence/seen.h"

#define PASS_EVERY_NS  (1000u * NS_PER_MS)
#define PASS_LATEST_NS (5000u * NS_PER_MS)
#define STALL_NS       (2000u * NS_PER_MS)
/* The limit on the work of one step, in units. A step that reaches it still finishes its current host. Each host and
 * each agent that is checked costs one unit, and so does each job of an agent that is to be forgotten. */
#define STEP_WORK      1024u

struct step {
    struct replica *replica;
    struct replica_wall_time now;
    uint64_t serving_ns;
    size_t work;
};

static void check_agent(struct step *step, const struct agent_view *agent)
{
    struct timeouts *timeouts = step->replica->timeouts;
    struct agent_timeout_command timeout = {.host = agent->image->host, .agent = agent->image->name};
    uint64_t now_ns = replica_now_ns(step->replica);
    uint64_t due_ns;
    bool is_due;
    if (agent->image->state == AGENT_UP) {
        const struct sighting *sighting = seen_find(step->replica, agent->image);
        uint64_t since_ns =
            sighting != nullptr && sighting->at_ns > step->serving_ns ? sighting->at_ns : step->serving_ns;
        due_ns = since_ns + LIMIT_HEARTBEAT_MS * NS_PER_MS;
        is_due = now_ns >= due_ns;
        timeout.last_seen_wall_ms = sighting != nullptr ? sighting->wall_ms : 0;
    } else {
        bool is_soon = agent_may_be_forgotten(agent->image, step->now.ms + (int64_t)(PASS_LATEST_NS / NS_PER_MS));
        due_ns = is_soon ? now_ns : UINT64_MAX;
        is_due = timeout.forgets =
            step->now.is_agreed && step->work < STEP_WORK && agent_may_be_forgotten(agent->image, step->now.ms);
        step->work += is_due ? job_list_size(agent->jobs) : 0;
    }
    timeouts->next_ns = due_ns < timeouts->next_ns ? due_ns : timeouts->next_ns;
    if (is_due) {
        timeouts->commands[timeouts->n_commands++] =
            (struct command){.kind = COMMAND_AGENT_TIMEOUT, .agent_timeout = timeout};
    }
}

static bool check_host(void *arg, const struct host_view *host)
{
    struct step *step = arg;
    struct timeouts *timeouts = step->replica->timeouts;
    for (size_t i = 0; i < host->n_agents; i++) {
        check_agent(step, &host->agents[i]);
    }
    step->work += 1 + host->n_agents;
    timeouts->is_passing = step->work >= STEP_WORK || timeouts->n_commands + LIMIT_HOST_AGENTS > TIMEOUTS_PER_ENTRY;
    if (timeouts->is_passing) {
        memcpy(timeouts->after, host->name.base, host->name.len);
        timeouts->after_len = host->name.len;
    }
    return !timeouts->is_passing;
}

size_t timeouts_collect(struct replica *replica, struct replica_wall_time now, uint64_t serving_ns,
                        const struct command **commands)
{
    struct timeouts *timeouts = replica->timeouts;
    uint64_t now_ns = replica_now_ns(replica);
    timeouts->resumed_ns = now_ns - timeouts->asked_ns >= STALL_NS ? now_ns : timeouts->resumed_ns;
    timeouts->asked_ns = now_ns;
    bool is_in_flight =
        replica->raft.last_applied < timeouts->entry && timeouts->entry <= raft_last_index(&replica->raft);
    bool is_early = now_ns - timeouts->began_ns < PASS_EVERY_NS || now_ns < timeouts->next_ns;
    if (serving_ns == 0 || is_in_flight || (!timeouts->is_passing && is_early)) {
        return 0;
    }
    if (!timeouts->is_passing) {
        timeouts->began_ns = now_ns;
        timeouts->next_ns = now_ns + PASS_LATEST_NS;
        timeouts->after_len = 0;
    }
    const struct slice after = {.base = timeouts->after_len > 0 ? timeouts->after : nullptr,
                                .len = timeouts->after_len};
    serving_ns = serving_ns > timeouts->resumed_ns ? serving_ns : timeouts->resumed_ns;
    timeouts->is_passing = false;
    timeouts->n_commands = 0;
    lock_table_visit_hosts(replica->table, after, check_host,
                           &(struct step){.replica = replica, .now = now, .serving_ns = serving_ns});
    timeouts->entry = timeouts->n_commands > 0 ? raft_last_index(&replica->raft) + 1 : 0;
    if (timeouts->is_passing) {
        replica_want_turn(replica);
    }
    *commands = timeouts->commands;
    return timeouts->n_commands;
}
