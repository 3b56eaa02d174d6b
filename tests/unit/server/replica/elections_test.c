/* Elections: failover after kill -9 is fast, a stopping leader hands over, and a healthy leader is not deposed. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>

#include <cmocka.h>

#include "cluster.h"

static int by_size(const void *a, const void *b)
{
    uint64_t x = *(const uint64_t *)a;
    uint64_t y = *(const uint64_t *)b;
    return (x > y) - (x < y);
}

/* Milliseconds from the kill to the next grant. */
static uint64_t kill_and_measure(uint64_t seed, uint64_t sync_ms)
{
    struct cluster cluster;
    cluster_open(&cluster, 3, seed);
    cluster_start_all(&cluster);
    (void)cluster_wait_leader(&cluster);
    cluster_run(&cluster, 1000); /* all streams are up */
    struct node *leader = cluster_wait_leader(&cluster);
    for (unsigned i = 0; i < 3; i++) {
        sim_disk_set_sync_delay(cluster.nodes[i].sim->disk, sync_ms * SIM_MS);
    }
    uint64_t begin = cluster.world.now_ns;
    node_kill(leader, SIM_KILLED);
    struct ask ask;
    do { /* retries like a client: a request forwarded to the dead leader has an unknown outcome */
        ask_acquire(cluster_other(&cluster, leader), &ask, "job", "agent", 60000);
        ask_wait(&cluster, &ask);
    } while (ask.status != OPERATION_APPLIED);
    uint64_t took = (ask.answered_ns - begin) / SIM_MS;
    cluster_close(&cluster);
    return took;
}

static void grant_follows_soon_after_the_leader_was_killed(void **state)
{
    (void)state;
    enum { RUNS = 41 };
    uint64_t took[RUNS];
    for (unsigned i = 0; i < RUNS; i++) {
        took[i] = kill_and_measure(1000 + i, 0);
    }
    qsort(took, RUNS, sizeof took[0], by_size);
    print_message("kill to grant: median %llu ms, most %llu ms\n", (unsigned long long)took[RUNS / 2],
                  (unsigned long long)took[RUNS - 1]);
    assert_true(took[RUNS / 2] < 100);
    assert_true(took[RUNS - 1] < 1500);
}

/* Voters start their elections at staggered times. Here, storing the expected vote takes longer than the stagger. If
 * both voters then campaigned at once, each would yield to the other. */
static void candidacies_stay_staggered_with_slow_syncs(void **state)
{
    (void)state;
    for (uint64_t sync_ms = 10; sync_ms <= 40; sync_ms += 10) {
        for (uint64_t seed = 1100; seed < 1105; seed++) {
            assert_uint_in_range(kill_and_measure(seed, sync_ms), 0, 100 + 6 * sync_ms);
        }
    }
}

static bool is_closed(void *arg)
{
    return !((struct node *)arg)->up;
}

static void stopping_leader_hands_over(void **state)
{
    (void)state;
    for (uint64_t seed = 2000; seed < 2020; seed++) {
        struct cluster cluster;
        cluster_open(&cluster, 3, seed);
        cluster_start_all(&cluster);
        (void)cluster_wait_leader(&cluster);
        cluster_run(&cluster, 1000);
        struct node *leader = cluster_wait_leader(&cluster);
        struct ask before;
        ask_acquire(leader, &before, "job", "agent", 60000);
        uint64_t begin = cluster.world.now_ns;
        node_stop(leader);
        cluster_wait(&cluster, 3000, is_closed, leader, "the leader to end");
        assert_true(before.answered);
        assert_string_equal(leader->complaint, "");
        struct node *next = cluster_wait_leader(&cluster);
        assert_true(next != leader);
        struct ask ask;
        ask_acquire(next, &ask, "job-2", "agent", 60000);
        ask_wait(&cluster, &ask);
        assert_int_equal(ask.status, OPERATION_APPLIED);
        assert_true((ask.answered_ns - begin) / SIM_MS < CLUSTER_ELECTION_MS); /* faster than a time-out */
        node_start(leader);
        cluster_wait_applied(&cluster, leader, next->applied);
        cluster_close(&cluster);
    }
}

/* The leader's machine is paused, so its streams stay open and the follower forwards the request to it. */
static void request_to_a_silent_leader_soon_ends_as_unknown(void **state)
{
    (void)state;
    for (uint64_t seed = 2500; seed < 2510; seed++) {
        struct cluster cluster;
        cluster_open(&cluster, 3, seed);
        cluster_start_all(&cluster);
        (void)cluster_wait_leader(&cluster);
        cluster_run(&cluster, 1000);
        struct node *leader = cluster_wait_leader(&cluster);
        struct node *other = cluster_other(&cluster, leader);
        uint64_t begin_ns = cluster.world.now_ns;
        struct ask ask;
        sim_node_pause(leader->sim, 4000 * SIM_MS);
        ask_acquire(other, &ask, "job", "agent", 60000);
        ask_wait(&cluster, &ask);
        assert_int_equal(ask.status, OPERATION_UNKNOWN);
        ask_acquire(other, &ask, "job", "agent", 60000);
        ask_wait(&cluster, &ask);
        assert_int_equal(ask.status, OPERATION_APPLIED);
        assert_true(ask.answered_ns - begin_ns < 2000 * SIM_MS);
        cluster_close(&cluster);
    }
}

static void cut_links_do_not_depose_a_living_leader(void **state)
{
    (void)state;
    unsigned deposed = 0;
    for (uint64_t seed = 3000; seed < 3010; seed++) {
        struct cluster cluster;
        cluster_open(&cluster, 3, seed);
        cluster_start_all(&cluster);
        (void)cluster_wait_leader(&cluster);
        cluster_run(&cluster, 1000);
        struct node *leader = cluster_wait_leader(&cluster);
        uint64_t term = node_status(leader).term;
        for (unsigned i = 0; i < 10; i++) {
            (void)sim_network_cut(&cluster.world, i % 2 == 0 ? SIM_CUT_RESET : SIM_CUT_FIN);
            cluster_run(&cluster, 500);
        }
        deposed += node_status(leader).term != term;
        cluster_close(&cluster);
    }
    assert_int_equal(deposed, 0);
}

static void single_member_stops_and_answers_what_was_pending(void **state)
{
    (void)state;
    struct cluster cluster;
    cluster_open(&cluster, 1, 4000);
    cluster_start_all(&cluster);
    struct node *node = cluster_wait_leader(&cluster);
    struct ask ask;
    ask_acquire(node, &ask, "job", "agent", 60000);
    node_stop(node);
    struct ask late;
    ask_acquire(node, &late, "job-2", "agent", 60000);
    cluster_wait(&cluster, 3000, is_closed, node, "the node to end");
    assert_true(ask.answered);
    assert_int_equal(ask.status, OPERATION_APPLIED);
    assert_true(late.answered);
    assert_int_equal(late.status, OPERATION_NO_LEADER);
    cluster_close(&cluster);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(grant_follows_soon_after_the_leader_was_killed),
        cmocka_unit_test(candidacies_stay_staggered_with_slow_syncs),
        cmocka_unit_test(stopping_leader_hands_over),
        cmocka_unit_test(request_to_a_silent_leader_soon_ends_as_unknown),
        cmocka_unit_test(cut_links_do_not_depose_a_living_leader),
        cmocka_unit_test(single_member_stops_and_answers_what_was_pending),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
