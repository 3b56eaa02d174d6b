/* Reboots of the hosts that carry baton's own nodes. */
#include "scenario.h"

#define PATCH_KEYS NIGHTLY ", hosts: each, window: 2h, shell: work 1m, reboot_if: 'true', reboot_command: reboot"
#define PATCH      "jobs: [{job: patch, " PATCH_KEYS "}]"

enum { NODES = 3 };

/* The hosts are not named like the nodes, so only the boot ids tell which node runs on which host. */
static const char *const hosts[NODES] = {"a", "b", "c"};
static struct agent *agents[NODES];

static void start_host(int node, const char *name, const char *yaml)
{
    program_install(name, "reboot", 100, 0);
    node_place(node, host(name));
    advance_by(10 * SECOND_MS);
    agents[node] = agent_start(name, yaml);
}

static void start_hosts(const char *yaml)
{
    for (int node = 0; node < NODES; node++) {
        start_host(node, hosts[node], yaml);
    }
}

static bool is_ordered(const void *index)
{
    return execution_count("reboot") > *(const int *)index;
}

/* Waits for the reboot order at `index`, and reboots that host, which takes 3 minutes. Expects no other order
 * meanwhile. */
static void reboot_alone(int index)
{
    expect(advance_until(is_ordered, &index, 5 * MINUTE_MS));
    struct agent **agent = agents;
    while (strcmp((*agent)->host, execution("reboot", index)->host) != 0) {
        agent++;
    }
    advance_by(10 * SECOND_MS);
    agent_stop(*agent);
    machine_power_off(host((*agent)->host));
    advance_by(3 * MINUTE_MS);
    expect_int(execution_count("reboot"), index + 1);
    machine_power_on(host((*agent)->host));
    agent_launch(*agent);
}

SCENARIO_WITH_NODES(with_parallel_2_the_hosts_reboot_one_at_a_time_and_nothing_is_sent, NODES)
{
    start_hosts("jobs: [{job: patch, parallel: 2, " PATCH_KEYS "}]");
    baton_start("alerts", "notify --webhook-file webhook");
    for (int i = 0; i < NODES; i++) {
        reboot_alone(i);
    }
    advance_by(10 * MINUTE_MS);
    for (int i = 0; i < NODES; i++) {
        expect_firing(format("patch@%s", hosts[i]), "03:00", "{'state': 'succeeded'}");
    }
    expect_int(webhook_attempts(), 0);
}

SCENARIO_WITH_NODES(two_jobs_share_the_majority_of_nodes_named_after_their_hosts, NODES)
{
    start_host(0, "n1", PATCH);
    start_host(1, "n2", "jobs: [{job: firmware, " PATCH_KEYS "}]");
    reboot_alone(0);
    reboot_alone(1);
    advance_by(MINUTE_MS);
    expect_text(attempts_of("patch@n1"), "n1 succeeded");
    expect_text(attempts_of("firmware@n2"), "n2 succeeded");
}

SCENARIO_WITH_NODES(while_a_node_is_down_no_other_nodes_host_reboots, NODES)
{
    start_host(0, "a", PATCH);
    advance_to("02:59");
    node_kill(2);
    advance_to("03:30");
    expect_int(execution_count("reboot"), 0);
    expect_contains(output_of(baton("status")), "majority");
    node_start(2);
    reboot_alone(0);
    expect_time(execution("reboot", 0)->started_ms, "03:30..03:30:10");
}

SCENARIO_WITH_NODES(the_host_of_a_dead_node_and_a_host_without_one_reboot, NODES)
{
    const char *yaml = "jobs: [{job: patch, parallel: all, " PATCH_KEYS "}]";
    start_hosts(yaml);
    program_install("d", "reboot", 100, 0);
    agent_start("d", yaml);
    advance_to("02:59");
    node_kill(2);
    advance_to("03:05");
    expect_int(execution_count("reboot"), 2);
    expect_json(lock_of("patch@a"), "{'holders': [{'phase': 'waiting_to_reboot'}]}");
    expect_json(lock_of("patch@b"), "{'holders': [{'phase': 'waiting_to_reboot'}]}");
}

/* Both other nodes restart, so they can know the down node's host only from their stored state. */
SCENARIO_WITH_NODES(a_new_leader_knows_the_host_of_a_node_that_is_down, NODES)
{
    start_host(0, "a", PATCH);
    advance_to("03:01:10");
    agent_stop(agents[0]);
    machine_power_off(host("a"));
    for (int node = 1; node < NODES; node++) {
        node_kill(node);
        node_start(node);
    }
    advance_to("03:05");
    expect_int(baton("status")->exit_code, 0);
}

SCENARIO(the_host_of_a_single_node_reboots)
{
    start_host(0, "a", PATCH);
    reboot_alone(0);
    expect_time(execution("reboot", 0)->started_ms, "03:01");
    advance_by(MINUTE_MS);
    expect_text(attempts_of("patch@a"), "a succeeded");
}
