/* Cluster time: a lock expires at most one tick late, and never early. The time stands still without a leader. A new
 * leader samples the time once, and proposes no client command before that. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <stdio.h>
#include <stdlib.h>

#include "cluster.h"
#include "replica/requests/operations.h"
#include "replica/state/cluster_time.h"

#define TTL_MS  40000u
#define RATE_MS (TTL_MS / 2000u + 1u) /* 500 ppm of clock drift, plus rounding */
#define TICK_MS 150u                  /* a tick, its commit, and the simulator's late timers */

static struct node *begin(struct cluster *cluster, uint64_t seed)
{
    cluster_open(cluster, 3, seed);
    cluster_start_all(cluster);
    (void)cluster_wait_leader(cluster);
    cluster_run(cluster, 1000);
    return cluster_wait_leader(cluster);
}

static uint64_t held(struct node *node)
{
    struct lock_table_counts counts;
    lock_table_count(replica_table(node->replica), &counts);
    return counts.held;
}

static bool nothing_is_held(void *arg)
{
    return held(arg) == 0;
}

static void lock_ends_after_its_time_without_anybody_asking(void **state)
{
    (void)state;
    for (uint64_t seed = 400; seed < 405; seed++) {
        struct cluster cluster;
        struct node *leader = begin(&cluster, seed);
        struct ask ask;
        uint64_t asked_ms = cluster_now_ms(&cluster);
        ask_acquire(leader, &ask, "job", "agent", TTL_MS);
        ask_wait(&cluster, &ask);
        assert_int_equal(ask.code, OUTCOME_DONE);
        uint64_t granted_ms = cluster_now_ms(&cluster);
        cluster_wait(&cluster, 2 * TTL_MS, nothing_is_held, leader, "the lock to end");
        assert_true(cluster_now_ms(&cluster) >= asked_ms + TTL_MS - RATE_MS);
        assert_true(cluster_now_ms(&cluster) <= granted_ms + TTL_MS + RATE_MS + TICK_MS);
        cluster_close(&cluster);
    }
}

static void time_stands_still_without_a_leader(void **state)
{
    (void)state;
    struct cluster cluster;
    struct node *leader = begin(&cluster, 410);
    struct ask ask;
    uint64_t asked_ms = cluster_now_ms(&cluster);
    ask_acquire(leader, &ask, "job", "agent", TTL_MS);
    ask_wait(&cluster, &ask);
    for (unsigned i = 0; i < 3; i++) {
        node_kill(&cluster.nodes[i], SIM_KILLED);
    }
    uint64_t away_ms = 3 * TTL_MS;
    cluster_run(&cluster, away_ms); /* real time passes while all nodes are down */
    cluster.world.now_ns += away_ms * SIM_MS;
    cluster_start_all(&cluster);
    leader = cluster_wait_leader(&cluster);
    assert_int_equal(held(leader), 1);
    cluster_wait(&cluster, 2 * TTL_MS, nothing_is_held, leader, "the lock to end");
    assert_true(cluster_now_ms(&cluster) >= asked_ms + away_ms + TTL_MS - RATE_MS);
    cluster_close(&cluster);
}

struct watch {
    struct cluster *cluster;
    uint64_t until_ms;
    uint64_t term, base_state_ms, base_mono_ns;
    unsigned samples;
};

/* cluster_wait calls this check after every simulator event. */
static bool clock_is_right(void *arg)
{
    struct watch *watch = arg;
    for (unsigned i = 0; i < watch->cluster->n; i++) {
        const struct node *node = &watch->cluster->nodes[i];
        const struct replica *replica = node->up ? node->replica : nullptr;
        if (replica == nullptr || !replica_running(replica) || replica->seen_state != RAFT_LEADER) {
            continue;
        }
        const struct clock *clock = &replica->clock;
        if (!clock->ready) {
            assert_true(replica->operations->in_flight <= 1); /* only the new leader's own first entry */
            continue;
        }
        if (clock->term > watch->term) {
            watch->term = clock->term;
            watch->base_state_ms = clock->base_state_ms;
            watch->base_mono_ns = clock->base_mono_ns;
            watch->samples++;
        } else if (clock->term == watch->term) {
            assert_int_equal(clock->base_state_ms, watch->base_state_ms);
            assert_int_equal(clock->base_mono_ns, watch->base_mono_ns);
        }
    }
    return cluster_now_ms(watch->cluster) >= watch->until_ms;
}

static void leader_samples_once_and_proposes_nothing_before(void **state)
{
    (void)state;
    for (uint64_t seed = 420; seed < 425; seed++) {
        struct cluster cluster;
        cluster_open(&cluster, 3, seed);
        cluster_start_all(&cluster);
        struct watch watch = {.cluster = &cluster};
        for (unsigned round = 0; round < 5; round++) {
            struct node *leader = cluster_wait_leader(&cluster);
            struct ask asks[20];
            for (unsigned i = 0; i < 20; i++) {
                ask_acquire(cluster_other(&cluster, leader), &asks[i], "job", "agent", TTL_MS);
            }
            watch.until_ms = cluster_now_ms(&cluster) + 300;
            cluster_wait(&cluster, 1000, clock_is_right, &watch, "time to pass");
            node_kill(leader, SIM_KILLED);
            watch.until_ms = cluster_now_ms(&cluster) + 8000; /* long enough for every request to end */
            cluster_wait(&cluster, 9000, clock_is_right, &watch, "time to pass");
            node_start(leader);
            watch.until_ms = cluster_now_ms(&cluster) + 1000;
            cluster_wait(&cluster, 2000, clock_is_right, &watch, "time to pass");
        }
        assert_true(watch.samples >= 5);
        cluster_close(&cluster);
    }
}

/* An idle schedule is kept for 40 days. That deadline must not make the leader write an entry each second. */
static void remembered_schedules_tick_each_minute(void **state)
{
    (void)state;
    struct cluster cluster;
    struct node *leader = begin(&cluster, 431);
    struct ask ask;
    ask_acquire(leader, &ask, "job", "agent", 600000);
    ask_wait(&cluster, &ask);
    ask_release(leader, &ask, "job", ask.token);
    ask_wait(&cluster, &ask);
    assert_int_equal(ask.code, OUTCOME_DONE);
    assert_true(lock_table_next_deadline(replica_table(leader->replica)) != UINT64_MAX);
    uint64_t applied = leader->applied;
    cluster_run(&cluster, 600000);
    assert_uint_in_range(leader->applied - applied, 9, 11);
    cluster_close(&cluster);
}

/* Deleting an idle schedule triggers no tick. It waits for the next entry, at the latest the tick of each minute. */
static void deleting_an_idle_schedule_triggers_no_tick(void **state)
{
    (void)state;
    struct cluster cluster;
    struct node *leader = begin(&cluster, 432);
    struct ask ask;
    ask_acquire(leader, &ask, "job", "agent", 600000);
    ask_wait(&cluster, &ask);
    ask_release(leader, &ask, "job", ask.token);
    ask_wait(&cluster, &ask);
    cluster_run(&cluster, 1000);
    struct replica *replica = leader->replica;
    assert_int_equal(lock_table_next_lock_deadline(replica_table(replica)), UINT64_MAX);
    uint64_t deadline_ms = lock_table_next_deadline(replica_table(replica));
    assert_true(deadline_ms < UINT64_MAX);
    uint64_t base_state_ms = replica->clock.base_state_ms;
    replica->clock.base_state_ms += deadline_ms - clock_now_ms(replica);
    assert_false(clock_tick_due(replica));
    replica->clock.base_state_ms = base_state_ms;
    cluster_close(&cluster);
}

/* Only the node that proposed the entry counts an expiry, so that the sum over all members is right. */
static void expirations_are_counted_once(void **state)
{
    (void)state;
    struct cluster cluster;
    struct node *leader = begin(&cluster, 433);
    for (unsigned i = 0; i < 3; i++) {
        struct ask ask;
        ask_acquire(cluster_other(&cluster, leader), &ask, i == 0 ? "one" : i == 1 ? "two" : "three", "agent", TTL_MS);
        ask_wait(&cluster, &ask);
    }
    cluster_wait(&cluster, 2 * TTL_MS, nothing_is_held, leader, "the locks to end");
    cluster_run(&cluster, 1000);
    for (unsigned i = 0; i < 3; i++) {
        assert_int_equal(held(&cluster.nodes[i]), 0);
        assert_int_equal(node_status(&cluster.nodes[i]).expirations, &cluster.nodes[i] == leader ? 3 : 0);
    }
    cluster_close(&cluster);
}

static bool all_are_answered(void *arg)
{
    const struct ask *asks = arg;
    for (size_t i = 0; i < 3 * (size_t)LIMIT_ENTRY_ENDS; i++) {
        if (!asks[i].answered) {
            return false;
        }
    }
    return true;
}

/* A lock that is acquired during the mass expiry still gets its full TTL. */
static void locks_that_end_together_end_in_portions(void **state)
{
    (void)state;
    struct cluster cluster;
    struct node *leader = begin(&cluster, 434);
    struct ask *asks = calloc(3 * LIMIT_ENTRY_ENDS, sizeof *asks);
    assert_non_null(asks);
    for (unsigned i = 0; i < 3 * LIMIT_ENTRY_ENDS; i++) {
        char schedule[16];
        (void)snprintf(schedule, sizeof schedule, "job-%u", i);
        ask_acquire(leader, &asks[i], schedule, "agent", TTL_MS + i % 3);
    }
    cluster_wait(&cluster, 10000, all_are_answered, asks, "all locks");
    assert_int_equal(held(leader), 3 * LIMIT_ENTRY_ENDS);
    struct ask late = {0};
    uint64_t asked_ms = 0;
    while (held(leader) > (asked_ms == 0 ? 0 : 1)) {
        uint64_t before = held(leader);
        uint64_t applied = leader->applied;
        cluster_run(&cluster, 1);
        assert_true(before <= held(leader) + (leader->applied - applied) * LIMIT_ENTRY_ENDS);
        if (asked_ms == 0 && held(leader) < before) {
            asked_ms = cluster_now_ms(&cluster);
            ask_acquire(leader, &late, "late", "agent", TTL_MS);
        }
    }
    ask_wait(&cluster, &late);
    assert_int_equal(late.code, OUTCOME_DONE);
    cluster_wait(&cluster, 2 * TTL_MS, nothing_is_held, leader, "the last lock to end");
    assert_true(cluster_now_ms(&cluster) >= asked_ms + TTL_MS - RATE_MS);
    free(asks);
    cluster_close(&cluster);
}

static void quiet_cluster_ticks_each_minute_and_a_busy_one_each_second(void **state)
{
    (void)state;
    struct cluster cluster;
    struct node *leader = begin(&cluster, 430);
    uint64_t applied = leader->applied;
    cluster_run(&cluster, 600000);
    assert_uint_in_range(leader->applied - applied, 9, 11);
    struct ask ask;
    ask_acquire(leader, &ask, "job", "agent", 600000);
    ask_wait(&cluster, &ask);
    applied = leader->applied;
    cluster_run(&cluster, 60000);
    assert_uint_in_range(leader->applied - applied, 55, 61);
    cluster_close(&cluster);
}

static bool all_say(struct cluster *cluster, bool no_growth)
{
    for (unsigned i = 0; i < cluster->n; i++) {
        if (node_status(&cluster->nodes[i]).no_growth != no_growth) {
            return false;
        }
    }
    return true;
}

static bool all_know_that_nothing_grows(void *arg)
{
    return all_say(arg, true);
}

static bool all_know_that_it_grows(void *arg)
{
    return all_say(arg, false);
}

/* Followers learn the state of the leader's disk only from entries, so the leader must write one even when idle. */
static void every_member_soon_knows_that_the_leaders_disk_is_full(void **state)
{
    (void)state;
    struct cluster cluster;
    struct node *leader = begin(&cluster, 435);
    struct sim_disk *disk = leader->sim->disk;
    assert_true(all_say(&cluster, false));
    for (unsigned i = 0; i < cluster.n; i++) { /* so that no other node takes over */
        if (&cluster.nodes[i] != leader) {
            sim_disk_set_capacity(cluster.nodes[i].sim->disk, sim_disk_used(cluster.nodes[i].sim->disk));
        }
    }
    cluster_run(&cluster, 2000);
    sim_disk_set_capacity(disk, sim_disk_used(disk));
    cluster_wait(&cluster, 5000, all_know_that_nothing_grows, &cluster, "all to know of the full disk");
    uint64_t applied = leader->applied;
    cluster_run(&cluster, 50000);
    assert_uint_in_range(leader->applied - applied, 0, 1); /* the leader doesn't repeat the announcement */
    sim_disk_set_capacity(disk, sim_disk_used(disk) + (UINT64_C(1) << 30));
    cluster_wait(&cluster, 5000, all_know_that_it_grows, &cluster, "all to know of its space");
    cluster_close(&cluster);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(lock_ends_after_its_time_without_anybody_asking),
        cmocka_unit_test(time_stands_still_without_a_leader),
        cmocka_unit_test(leader_samples_once_and_proposes_nothing_before),
        cmocka_unit_test(remembered_schedules_tick_each_minute),
        cmocka_unit_test(deleting_an_idle_schedule_triggers_no_tick),
        cmocka_unit_test(expirations_are_counted_once),
        cmocka_unit_test(locks_that_end_together_end_in_portions),
        cmocka_unit_test(quiet_cluster_ticks_each_minute_and_a_busy_one_each_second),
        cmocka_unit_test(every_member_soon_knows_that_the_leaders_disk_is_full),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
