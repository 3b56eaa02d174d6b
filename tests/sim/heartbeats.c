/* The agents' heartbeats. Each agent of agent.c has a process that sends them, and two hosts have a second one, which runs
 * nothing. A process lives for a while, then dies or stops, and comes back later, perhaps as another version. */
#include <stdio.h>
#include <string.h>

#include "cluster.h"

#define INTERVAL_MS 10000u
#define PATIENCE_MS 2000u
#define STOP_SENDS  3u /* attempts to report a stop before the process exits anyway */

#define WRITE(text, ...) ((void)snprintf(text, CONTRACT_TEXT, __VA_ARGS__))

static void process_wake(void *arg);

static void wake_in(struct process *process, uint64_t ms)
{
    struct client *client = &process->client;
    sim_cancel(&client->cluster->world, client->wake);
    client->wake = sim_schedule(&client->cluster->world, nullptr, ms * SIM_MS, SIM_SCENARIO, process_wake, process);
}

static void start(struct process *process)
{
    static const uint64_t forget_ms[] = {1000, 4000, 20000, 7 * CONTRACT_DAY_MS};
    struct cluster *cluster = process->client.cluster;
    struct contract_presence *presence = &process->presence;
    presence->is_short = presence->is_stopping = false;
    presence->report.forget_after_ms = forget_ms[rng_below(&cluster->rng, 4)];
    WRITE(presence->report.version, "0.%u.0", (unsigned)rng_between(&cluster->rng, 5, 6));
    process->is_running = true;
    process->epoch = 0;
    process->ends_ns = cluster->world.now_ns + rng_between(&cluster->rng, 1, 100) * SIM_S;
}

static void end(struct process *process)
{
    struct cluster *cluster = process->client.cluster;
    uint64_t away_s =
        rng_chance(&cluster->rng, 500) ? rng_between(&cluster->rng, 1, 15) : rng_between(&cluster->rng, 30, 90);
    process->is_running = false;
    audit_agent_ends(cluster->audit, process->client.index);
    wake_in(process, away_s * 1000);
}

static void send_heartbeat(struct process *process)
{
    struct client *client = &process->client;
    struct cluster *cluster = client->cluster;
    struct member *member = &cluster->members[rng_below(&cluster->rng, MEMBERS)];
    /* Half of the agents can't reach a node that is paused for an outage. Otherwise their queued heartbeats would
     * hide an agent timeout that fires too early. */
    bool is_cut_off = client->index % 2 == 1 && cluster->world.now_ns < cluster->outage_end_ns &&
                      member->node->busy_until >= cluster->outage_end_ns;
    if (member->state != MEMBER_UP || is_cut_off) {
        wake_in(process, rng_between(&cluster->rng, 20, 300));
        return;
    }
    sending_drop(client->current);
    client->current = sending_new(CONTRACT_HEARTBEAT);
    WRITE(client->current->command.name, "%s", process_names[client->index].host);
    client->current->command.presence = process->presence;
    client->first_ns = cluster->world.now_ns;
    client->attempts++;
    request_send(member, client, client->current, 0);
    wake_in(process, PATIENCE_MS);
}

static void process_answered(struct client *client, enum operation_status status, const struct outcome *outcome)
{
    struct process *process = (struct process *)client;
    bool is_done = status == OPERATION_APPLIED && outcome->code == OUTCOME_DONE;
    if (is_done && process->presence.is_stopping) {
        client->cluster->counts.agents_stopped++;
        end(process);
        return;
    }
    if (status == OPERATION_APPLIED) {
        process->presence.is_short = is_done;
    }
    if (is_done && outcome->fleet.declare_epoch != process->epoch) {
        process->epoch = outcome->fleet.declare_epoch;
        process->redeclares = true;
    }
    wake_in(process, is_done ? INTERVAL_MS : rng_between(&client->cluster->rng, 200, 1000));
}

static void process_wake(void *arg)
{
    struct process *process = arg;
    struct client *client = &process->client;
    client->wake = nullptr;
    if (client->request != nullptr) {
        client->request->client = nullptr;
        client->request = nullptr;
    }
    if (!process->is_running) {
        start(process);
    } else if (!process->presence.is_stopping && client->cluster->world.now_ns >= process->ends_ns) {
        audit_agent_ends(client->cluster->audit, client->index);
        process->presence.is_stopping = true;
        client->attempts = rng_chance(&client->cluster->rng, 600) ? STOP_SENDS : 0; /* STOP_SENDS: it dies silently */
    }
    if (process->presence.is_stopping && client->attempts >= STOP_SENDS) {
        end(process);
    } else {
        send_heartbeat(process);
    }
}

void process_report(struct process *process, bool has_job)
{
    struct contract_presence *presence = &process->presence;
    const char *all = process_names[process->client.index].jobs;
    const char *listed = has_job ? all : strchr(all, '\n') + 1;
    presence->is_short = presence->is_short && strcmp(presence->report.jobs, listed) == 0;
    WRITE(presence->report.jobs, "%s", listed);
    if (process->is_running && !presence->is_stopping) {
        wake_in(process, 0);
    }
}

void processes_open(struct cluster *cluster)
{
    cluster->n_processes =
        (cluster->n_agents > 0 || cluster->options->is_rolling) && rng_chance(&cluster->rng, 600) ? PROCESSES : 0;
    for (unsigned i = 0; i < cluster->n_processes; i++) {
        struct process *process = &cluster->processes[i];
        *process = (struct process){.client = {.cluster = cluster, .index = i, .answered = process_answered}};
        WRITE(process->presence.agent, "%s", process_names[i].agent);
        WRITE(process->presence.report.jobs, "%s", process_names[i].jobs);
        wake_in(process, rng_below(&cluster->rng, 3000));
    }
}

void processes_close(struct cluster *cluster)
{
    for (unsigned i = 0; i < cluster->n_processes; i++) {
        client_close(&cluster->processes[i].client);
    }
    cluster->n_processes = 0;
}
