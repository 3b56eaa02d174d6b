/* What operators are told while the hosts of the nodes reboot. The nodes n1 to n3 run on the hosts a to c. */
#include "scenario.h"

#define PATCH                                                                                                          \
    "jobs: [{job: patch, " NIGHTLY                                                                                     \
    ", hosts: each, window: 5h, shell: work 1m, reboot_if: 'true', reboot_command: reboot}]"
#define NOTIFY "notify --webhook-file webhook --settle 0"

enum { HOSTS = 3 };
static struct agent *agents[HOSTS];

static void start_fleet(void)
{
    program_install(EVERY_HOST, "reboot", 100, 0);
    for (int i = 0; i < HOSTS; i++) {
        const char *name = format("%c", 'a' + i);
        node_place(i, host(name));
        advance_by(10 * SECOND_MS);
        agents[i] = agent_start(name, PATCH);
    }
}

static bool has_order(const void *turn)
{
    return execution_count("reboot") > *(const int *)turn;
}

/* Waits for the reboot order of this turn, and shuts that host down. Returns the index of the host, which is also that
 * of its node. */
static int shut_down_in_turn(int turn)
{
    expect(advance_until(has_order, &turn, 10 * MINUTE_MS));
    advance_by(SECOND_MS);
    int i = execution("reboot", turn)->host[0] - 'a';
    agent_stop(agents[i]);
    machine_power_off(host(agents[i]->host));
    return i;
}

static void expect_no_problem_for(int64_t ms)
{
    for (; ms > 0; ms -= 20 * SECOND_MS) {
        advance_by(20 * SECOND_MS);
        baton_ok("status --strict");
    }
}

/* Each node goes down once, so at least one of the reboots takes down the leader. */
SCENARIO_WITH_NODES(a_round_of_reboots_raises_no_alert_also_on_the_notifiers_host, 3)
{
    start_fleet();
    baton_start("a", NOTIFY);
    for (int turn = 0; turn < HOSTS; turn++) {
        int i = shut_down_in_turn(turn);
        expect_no_problem_for(6 * MINUTE_MS);
        expect_contains(leader_metrics(), format("baton_host_rebooting{host=\"n%d\",runs_on=", i + 1));
        expect_json(json_array_get(json_object_get(http("GET /cluster"), "nodes"), (size_t)i),
                    format("{'host': '%s', 'rebooting': true}", agents[i]->host));
        machine_power_on(host(agents[i]->host));
        agent_launch(agents[i]);
        if (i == 0) {
            baton_start("a", NOTIFY);
        }
        expect_no_problem_for(40 * SECOND_MS);
    }
    expect_no_problem_for(2 * MINUTE_MS);
    expect_int(webhook_attempts(), 0);
}

SCENARIO_WITH_NODES(a_node_that_boots_with_a_wrong_clock_before_its_agent_raises_no_alert, 3)
{
    start_fleet();
    baton_start("elsewhere", NOTIFY);
    int i = shut_down_in_turn(0);
    advance_by(20 * SECOND_MS);
    machine_power_on(host(agents[i]->host));
    node_step_clock(i, -MINUTE_MS);
    expect_no_problem_for(2 * MINUTE_MS);
    expect_int(webhook_attempts(), 0);
}

SCENARIO_WITH_NODES(a_node_that_stays_down_is_a_problem_and_holds_back_the_next_reboot, 3)
{
    start_fleet();
    int i = shut_down_in_turn(0);
    node_kill(i);
    machine_power_on(host(agents[i]->host));
    agent_launch(agents[i]);
    advance_by(30 * SECOND_MS);
    expect_json(http("GET /status"),
                format("{'problems': [{'code': 'member_unreachable', 'host': '%s', 'next': ['baton cluster']}]}",
                       agents[i]->host));
    advance_by(2 * MINUTE_MS);
    const char *status = output_of(baton("status"));
    expect_contains(status, "waits to reboot, so that baton keeps its majority");
    expect_contains(status, format("systemctl start batond # on the host of n%d", i + 1));
    expect_contains(output_of(baton("status --json")), format("baton member rm n%d", i + 1));
    expect_int(execution_count("reboot"), 1);
    node_start(i);
    advance_by(10 * SECOND_MS);
    expect_int(execution_count("reboot"), 2);
}
