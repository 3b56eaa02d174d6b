/* The agreed wall clock: a majority of the voters decides, whichever member is wrong. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <stdlib.h>

#include "cluster.h"

#define EPOCH_MS INT64_C(1767225600000)
#define HOUR_MS  INT64_C(3600000)
#define NOISE_MS 300 /* a sample is as exact as its round trip, and the simulator delays some */

static void set_clock(struct node *node, int64_t offset_ms)
{
    node->sim->wall_ms = EPOCH_MS + offset_ms;
}

static struct node *begin(struct cluster *cluster, unsigned n, const int64_t offsets_ms[])
{
    cluster_open(cluster, n, 900 + n);
    for (unsigned i = 0; i < n; i++) {
        set_clock(&cluster->nodes[i], offsets_ms[i]);
    }
    cluster_start_all(cluster);
    (void)cluster_wait_leader(cluster);
    cluster_run(cluster, 2500); /* all streams are up */
    return cluster_wait_leader(cluster);
}

/* How far the node's agreed time is from the true time. */
static int64_t error_ms(struct node *node)
{
    return replica_wall_time(node->replica).ms - EPOCH_MS - (int64_t)cluster_now_ms(node->cluster);
}

static bool is_agreed(struct node *node)
{
    return replica_wall_time(node->replica).is_agreed;
}

static void expect_time(struct cluster *cluster, int64_t offset_ms)
{
    for (unsigned i = 0; i < cluster->n; i++) {
        if (cluster->nodes[i].up) {
            assert_true(is_agreed(&cluster->nodes[i]));
            assert_true(llabs(error_ms(&cluster->nodes[i]) - offset_ms) <= NOISE_MS);
        }
    }
}

static void a_single_node_agrees_with_itself(void **state)
{
    (void)state;
    struct cluster cluster;
    struct node *node = begin(&cluster, 1, (int64_t[]){0});
    expect_time(&cluster, 0);
    set_clock(node, -HOUR_MS);
    expect_time(&cluster, -HOUR_MS);
    cluster_close(&cluster);
}

static void a_minority_is_outvoted_and_named(void **state)
{
    (void)state;
    const int64_t offsets_ms[] = {HOUR_MS, 0, 0, -24 * HOUR_MS, 0};
    struct cluster cluster;
    (void)begin(&cluster, 5, offsets_ms);
    expect_time(&cluster, 0);
    for (unsigned i = 0; i < cluster.n; i++) {
        struct replica_status status = node_status(&cluster.nodes[i]);
        assert_int_equal(status.clock_agreement, REPLICA_CLOCK_MAJORITY);
        for (size_t k = 0; k < status.n_members; k++) {
            int64_t expected_ms = offsets_ms[status.members[k].name[1] - '1'];
            assert_true(llabs(status.members[k].clock_offset_ms - expected_ms) <= NOISE_MS);
        }
    }
    cluster_close(&cluster);
}

static void a_step_of_one_clock_never_shows(void **state)
{
    (void)state;
    struct cluster cluster;
    struct node *leader = begin(&cluster, 3, (int64_t[]){0, 0, 0});
    set_clock(leader, HOUR_MS);
    for (unsigned ms = 0; ms < 2000; ms++) {
        for (unsigned i = 0; i < cluster.n; i++) {
            assert_uint_in_range(llabs(error_ms(&cluster.nodes[i])), 0, NOISE_MS);
        }
        cluster_run(&cluster, 1);
    }
    expect_time(&cluster, 0);
    cluster_close(&cluster);
}

static void a_step_of_all_clocks_is_followed(void **state)
{
    (void)state;
    struct cluster cluster;
    (void)begin(&cluster, 3, (int64_t[]){0, 0, 0});
    for (unsigned i = 0; i < cluster.n; i++) {
        set_clock(&cluster.nodes[i], -HOUR_MS);
    }
    /* To each node the step looks like a suspend of its machine, so its clock samples are stale. */
    assert_false(is_agreed(&cluster.nodes[0]));
    cluster_run(&cluster, 200);
    expect_time(&cluster, -HOUR_MS);
    cluster_close(&cluster);
}

static void the_time_is_held_over_while_a_clock_confirms_it(void **state)
{
    (void)state;
    struct cluster cluster;
    (void)begin(&cluster, 3, (int64_t[]){HOUR_MS, 0, 0});
    node_kill(&cluster.nodes[2], SIM_KILLED);
    cluster_run(&cluster, 15000);
    expect_time(&cluster, 0);
    assert_int_equal(node_status(&cluster.nodes[0]).clock_agreement, REPLICA_CLOCK_HOLD_OVER);

    set_clock(&cluster.nodes[1], -HOUR_MS);
    cluster_run(&cluster, 2000);
    assert_false(is_agreed(&cluster.nodes[0]));
    assert_int_equal(node_status(&cluster.nodes[0]).clock_agreement, REPLICA_CLOCK_NONE);
    cluster_close(&cluster);
}

static void clocks_that_never_agreed_give_no_time(void **state)
{
    (void)state;
    struct cluster cluster;
    struct node *leader = begin(&cluster, 3, (int64_t[]){HOUR_MS, 0, -HOUR_MS});
    cluster_run(&cluster, 3000);
    assert_false(is_agreed(leader));
    assert_int_equal(node_status(leader).clock_agreement, REPLICA_CLOCK_NONE);
    cluster_close(&cluster);
}

static bool is_ready(void *node)
{
    return node_status(node).ready;
}

static void a_restarted_node_knows_the_time_when_it_is_ready(void **state)
{
    (void)state;
    struct cluster cluster;
    struct node *node = cluster_other(&cluster, begin(&cluster, 3, (int64_t[]){0, 0, 0}));
    for (unsigned round = 0; round < 5; round++) {
        node_kill(node, SIM_KILLED);
        cluster_run(&cluster, 330);
        node_start(node);
        cluster_wait(&cluster, 10000, is_ready, node, "the node to be ready");
        expect_time(&cluster, 0);
    }
    cluster_close(&cluster);
}

static void responses_that_waited_out_a_pause_do_not_count(void **state)
{
    (void)state;
    struct cluster cluster;
    struct node *node = cluster_other(&cluster, begin(&cluster, 3, (int64_t[]){0, 0, 0}));
    set_clock(node, 20000); /* an offset that a response delayed by 30 s would seem to confirm */
    cluster_run(&cluster, 1500);
    uint64_t sampled_ns = node->replica->wall_clock.sampled_ns;
    while (node->replica->wall_clock.sampled_ns == sampled_ns) {
        assert_true(sim_step(&cluster.world));
    }
    node->sim->busy_until = cluster.world.now_ns + 30000 * SIM_MS;
    cluster_run(&cluster, 29990);
    for (uint64_t end_ms = cluster_now_ms(&cluster) + 3000; cluster_now_ms(&cluster) < end_ms;) {
        assert_true(sim_step(&cluster.world));
        assert_true(llabs(error_ms(node)) <= NOISE_MS);
    }
    expect_time(&cluster, 0);
    cluster_close(&cluster);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_single_node_agrees_with_itself),
        cmocka_unit_test(a_minority_is_outvoted_and_named),
        cmocka_unit_test(a_step_of_one_clock_never_shows),
        cmocka_unit_test(a_step_of_all_clocks_is_followed),
        cmocka_unit_test(the_time_is_held_over_while_a_clock_confirms_it),
        cmocka_unit_test(clocks_that_never_agreed_give_no_time),
        cmocka_unit_test(a_restarted_node_knows_the_time_when_it_is_ready),
        cmocka_unit_test(responses_that_waited_out_a_pause_do_not_count),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
