/* The leader times out silent agents, and only those. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <stdio.h>

#include "core/hosts.h"
#include "firings.h"

#define FORGET_MS 60000

static void beat(struct node *node)
{
    struct ask ask = {0};
    ask_begin(node, &ask);
    ask.operation.command = (struct command){.kind = COMMAND_HEARTBEAT,
                                             .heartbeat = {.host = slice_of("h1"),
                                                           .agent = slice_of("a"),
                                                           .report = {.version = slice_of("1"),
                                                                      .forget_after_ms = FORGET_MS,
                                                                      .jobs = slice_of("job\n"),
                                                                      .cannot_start = slice_of("")}}};
    replica_submit(node->replica, &ask.operation);
    ask_wait(node->cluster, &ask);
    assert_true(ask.status == OPERATION_APPLIED && ask.code == OUTCOME_DONE);
}

/* Returns the agent of host h1, or NULL if the host has been forgotten. */
static const struct agent_image *agent_at(struct node *node)
{
    struct host_view host;
    return lock_table_host(replica_table(node->replica), slice_of("h1"), &host) ? host.agents[0].image : nullptr;
}

static void a_silent_agent_goes_down_and_is_forgotten(void **state)
{
    (void)state;
    struct cluster cluster;
    struct node *leader = firings_begin(&cluster, 3, 1200);
    struct node *follower = cluster_other(&cluster, leader);
    beat(follower);
    cluster_run(&cluster, 10000);
    uint64_t index = node_status(leader).applied_index;
    beat(follower);
    int64_t seen_ms = firings_now_ms(&cluster);
    cluster_run(&cluster, 2000);
    assert_int_equal(node_status(leader).applied_index, index);
    node_enter(follower);
    assert_uint_in_range(replica_agent_seen_wall_ms(follower->replica, agent_at(follower)), seen_ms - 500,
                         seen_ms + 1500);
    cluster_run(&cluster, LIMIT_HEARTBEAT_MS - 2500);
    assert_int_equal(agent_at(follower)->state, AGENT_UP);
    cluster_run(&cluster, 2000);
    assert_int_equal(agent_at(follower)->state, AGENT_DOWN);
    assert_uint_in_range(agent_at(follower)->seen_wall_ms, seen_ms - 500, seen_ms);
    cluster_run(&cluster, FORGET_MS - 2000);
    assert_non_null(agent_at(follower));
    cluster_run(&cluster, 4000);
    assert_null(agent_at(follower));
    cluster_close(&cluster);
}

static void a_new_leader_gives_a_full_time_out(void **state)
{
    (void)state;
    struct cluster cluster;
    struct node *leader = firings_begin(&cluster, 3, 1201);
    beat(leader);
    cluster_run(&cluster, LIMIT_HEARTBEAT_MS - 2000);
    node_kill(leader, SIM_KILLED);
    leader = cluster_wait_leader(&cluster);
    cluster_run(&cluster, LIMIT_HEARTBEAT_MS - 1000);
    assert_int_equal(agent_at(leader)->state, AGENT_UP);
    cluster_run(&cluster, 3000);
    assert_int_equal(agent_at(leader)->state, AGENT_DOWN);
    cluster_close(&cluster);
}

/* A single node stays the leader through its own outage, in which no heartbeat could reach it. */
static void a_paused_leader_gives_a_full_time_out(void **state)
{
    (void)state;
    struct cluster cluster;
    struct node *leader = firings_begin(&cluster, 1, 1202);
    uint64_t term = node_status(leader).term;
    beat(leader);
    sim_node_pause(leader->sim, (LIMIT_HEARTBEAT_MS + 5000) * SIM_MS);
    cluster_run(&cluster, LIMIT_HEARTBEAT_MS + 5000);
    cluster_run(&cluster, LIMIT_HEARTBEAT_MS - 1000);
    assert_int_equal(node_status(leader).term, term);
    assert_int_equal(agent_at(leader)->state, AGENT_UP);
    cluster_run(&cluster, 3000);
    assert_int_equal(agent_at(leader)->state, AGENT_DOWN);
    cluster_close(&cluster);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_silent_agent_goes_down_and_is_forgotten),
        cmocka_unit_test(a_new_leader_gives_a_full_time_out),
        cmocka_unit_test(a_paused_leader_gives_a_full_time_out),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
