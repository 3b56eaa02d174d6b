/* Elections with slow disks: whichever members are slow and however the leader is lost, a new leader is elected within
 * 10 s, stays the leader, and commits. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>

#include <cmocka.h>

#include "cluster.h"
#include "replica/raft_io.h"
#include "replica/state/member.h"

#define ELECTION_LIMIT_MS 10000u
#define SEEDS             12u /* per cluster size and enum leader_end; SLOW_DISK_SEEDS overrides it */

enum leader_end { KILLED, STOPPED, SILENT, COLD_START };

static struct node *leader_other_than(struct cluster *cluster, const struct node *gone)
{
    for (unsigned i = 0; i < cluster->n; i++) {
        struct node *node = &cluster->nodes[i];
        if (node != gone && node->up && replica_running(node->replica) && node->replica->raft.state == RAFT_LEADER) {
            return node;
        }
    }
    return nullptr;
}

/* Slows down the disks of a random subset of the nodes. Half of the slow disks take a full second per sync. */
static void slow_down(struct cluster *cluster, struct rng *rng)
{
    uint64_t subset = rng_between(rng, 1, (1u << cluster->n) - 1);
    bool all = rng_chance(rng, 250);
    for (unsigned i = 0; i < cluster->n; i++) {
        uint64_t ms = rng_chance(rng, 500) ? 1000 : rng_between(rng, 100, 1000);
        sim_disk_set_sync_delay(cluster->nodes[i].sim->disk, all || (subset >> i & 1) != 0 ? ms * SIM_MS : 0);
    }
}

static void end_leader(struct cluster *cluster, struct node *leader, enum leader_end end)
{
    switch (end) {
    case KILLED:
        node_kill(leader, SIM_KILLED);
        break;
    case STOPPED:
        node_stop(leader);
        break;
    case SILENT:
        sim_node_pause(leader->sim, 1000 * SIM_S);
        break;
    case COLD_START:
        for (unsigned i = 0; i < cluster->n; i++) {
            node_kill(&cluster->nodes[i], SIM_POWER_LOSS);
        }
        cluster_start_all(cluster);
        break;
    }
}

static void assert_grants(struct cluster *cluster, struct node *leader, const char *schedule)
{
    struct ask ask;
    ask_acquire(leader, &ask, schedule, "agent", 60000);
    ask_wait(cluster, &ask);
    assert_int_equal(ask.status, OPERATION_APPLIED);
}

/* Returns the milliseconds without a leader. */
static uint64_t fail_over(unsigned size, enum leader_end end, uint64_t seed)
{
    struct cluster cluster;
    struct rng rng;
    struct ask in_flight;
    rng_seed(&rng, seed, 99);
    cluster_open(&cluster, size, seed);
    cluster_start_all(&cluster);
    (void)cluster_wait_leader(&cluster);
    cluster_run(&cluster, 1000);
    struct node *old = cluster_wait_leader(&cluster);
    if (size == 5 && end != COLD_START && rng_chance(&rng, 300)) {
        node_kill(cluster_other(&cluster, old), SIM_KILLED); /* a bare majority is left */
    }
    if (end != COLD_START) {
        slow_down(&cluster, &rng);
    }
    if (rng_chance(&rng, 500)) { /* the logs differ, and some are being written */
        ask_acquire(old, &in_flight, "before", "agent", 60000);
        cluster_run(&cluster, rng_below(&rng, 1500));
    }
    end_leader(&cluster, old, end);
    if (end == COLD_START) {
        slow_down(&cluster, &rng); /* the time that a start takes to sync its files is no part of the election */
        old = nullptr;
    }
    uint64_t begin_ms = cluster_now_ms(&cluster);
    struct node *leader;
    while ((leader = leader_other_than(&cluster, old)) == nullptr) {
        if (cluster_now_ms(&cluster) - begin_ms > ELECTION_LIMIT_MS) {
            fail_msg("seed %llu: %u members have no leader", (unsigned long long)seed, size);
        }
        cluster_run(&cluster, 10);
    }
    uint64_t took_ms = cluster_now_ms(&cluster) - begin_ms;
    raft_term term = leader->replica->raft.current_term;
    cluster_run(&cluster, 5000);
    if (leader_other_than(&cluster, old) != leader || leader->replica->raft.current_term != term) {
        fail_msg("seed %llu: %u members lost their new leader", (unsigned long long)seed, size);
    }
    assert_grants(&cluster, leader, "after");
    cluster_close(&cluster);
    return took_ms;
}

static void fail_over_many(enum leader_end end)
{
    const char *wanted = getenv("SLOW_DISK_SEEDS");
    uint64_t seeds = wanted == nullptr ? SEEDS : strtoull(wanted, nullptr, 10);
    for (unsigned size = 3; size <= 5; size += 2) {
        uint64_t sum_ms = 0;
        uint64_t most_ms = 0;
        for (uint64_t seed = 1; seed <= seeds; seed++) {
            uint64_t took_ms = fail_over(size, end, seed);
            sum_ms += took_ms;
            most_ms = took_ms > most_ms ? took_ms : most_ms;
        }
        print_message("%u members: mean %llu ms, most %llu ms\n", size,
                      (unsigned long long)(seeds == 0 ? 0 : sum_ms / seeds), (unsigned long long)most_ms);
    }
}

static void slow_disks_replace_a_killed_leader(void **state)
{
    (void)state;
    fail_over_many(KILLED);
}

static void slow_disks_replace_a_stopped_leader(void **state)
{
    (void)state;
    fail_over_many(STOPPED);
}

static void slow_disks_replace_a_silent_leader(void **state)
{
    (void)state;
    fail_over_many(SILENT);
}

static void slow_disks_elect_at_a_cold_start(void **state)
{
    (void)state;
    fail_over_many(COLD_START);
}

static void a_still_slower_voter_is_waited_for_longer(void **state)
{
    (void)state;
    struct cluster cluster;
    cluster_open(&cluster, 3, 1);
    cluster_start_all(&cluster);
    (void)cluster_wait_leader(&cluster);
    cluster_run(&cluster, 1000);
    struct node *old = cluster_wait_leader(&cluster);
    struct node *slow = &cluster.nodes[old == &cluster.nodes[2] ? 1 : 2];
    sim_disk_set_sync_delay(slow->sim->disk, 4 * SIM_S);
    sim_node_pause(old->sim, 1000 * SIM_S);
    cluster_run(&cluster, 40000);
    assert_non_null(leader_other_than(&cluster, old));
    cluster_close(&cluster);
}

static void block_incoming(struct cluster *cluster, const struct node *node)
{
    for (unsigned i = 0; i < cluster->n; i++) {
        sim_network_block(&cluster->world, i, node->sim->index, i != node->sim->index);
    }
}

static void deliver(struct node *to, const struct node *from, const struct frame *frame)
{
    node_enter(to);
    raft_side_receive(to->replica, member_by_id(to->replica, from->replica->raft.id), frame);
}

/* A waiting candidate repeats its request, which can reach a voter that has started its own pre-vote round meanwhile. */
static void a_voter_that_repeats_its_vote_keeps_its_pre_vote_round(void **state)
{
    (void)state;
    struct cluster cluster;
    cluster_open(&cluster, 3, 1);
    cluster_start_all(&cluster);
    (void)cluster_wait_leader(&cluster);
    cluster_run(&cluster, 1000);
    struct node *rival = cluster_wait_leader(&cluster);
    struct node *voter = cluster_other(&cluster, rival);
    const struct raft *raft = &voter->replica->raft;
    block_incoming(&cluster, voter);
    cluster_run(&cluster, 1000);
    raft_term term = raft->current_term + 1;
    const struct frame request = {
        .kind = FRAME_REQUEST_VOTE,
        .request_vote = {.term = term, .last_log_index = raft->last_stored, .last_log_term = raft->current_term},
    };
    deliver(voter, rival, &request);
    assert_int_equal(raft->voted_for, rival->replica->raft.id);
    cluster_run(&cluster, 1000);
    assert_true(raft->state == RAFT_CANDIDATE && raft->candidate_state.in_pre_vote && raft->current_term == term);

    deliver(voter, rival, &request);
    const struct frame grant = {
        .kind = FRAME_REQUEST_VOTE_RESULT,
        .request_vote_result = {.term = term + 1, .vote_granted = true, .pre_vote = true},
    };
    deliver(voter, rival, &grant);
    assert_int_equal(raft->current_term, term + 1);
    assert_int_equal(raft->voted_for, raft->id);
    cluster_close(&cluster);
}

/* Without a reachable majority a candidate answers pre-votes, including those of the round that it has just won. */
static void a_candidate_that_answers_a_late_pre_vote_still_counts_its_votes(void **state)
{
    (void)state;
    struct cluster cluster;
    cluster_open(&cluster, 3, 1);
    cluster_start_all(&cluster);
    struct node *voter = cluster_wait_leader(&cluster);
    struct node *candidate = cluster_other(&cluster, voter);
    const struct raft *raft = &candidate->replica->raft;
    block_incoming(&cluster, candidate);
    cluster_run(&cluster, 10000);
    assert_false(member_reachable(member_by_id(candidate->replica, voter->replica->raft.id)));
    raft_term term = raft->current_term + 1;
    struct frame grant = {
        .kind = FRAME_REQUEST_VOTE_RESULT,
        .request_vote_result = {.term = term, .vote_granted = true, .pre_vote = true},
    };
    const struct frame late = {
        .kind = FRAME_REQUEST_VOTE,
        .request_vote = {.term = term,
                         .last_log_index = raft->last_stored,
                         .last_log_term = term - 1,
                         .pre_vote = true},
    };
    deliver(candidate, voter, &grant);
    deliver(candidate, voter, &late);
    grant.request_vote_result.pre_vote = false;
    deliver(candidate, voter, &grant);
    assert_int_equal(raft->state, RAFT_LEADER);
    cluster_close(&cluster);
}

static void the_status_names_a_slow_disk_until_it_recovers(void **state)
{
    (void)state;
    struct cluster cluster;
    cluster_open(&cluster, 3, 1);
    cluster_start_all(&cluster);
    struct node *leader = cluster_wait_leader(&cluster);
    struct node *slow = cluster_other(&cluster, leader);
    sim_disk_set_sync_delay(slow->sim->disk, 500 * SIM_MS);
    assert_grants(&cluster, leader, "job"); /* a held lock causes an entry each second */
    cluster_run(&cluster, 4000);
    assert_true(node_status(slow).slow_write_ms >= 500);
    assert_int_equal(node_status(leader).slow_write_ms, 0);
    sim_disk_set_sync_delay(slow->sim->disk, 0);
    cluster_run(&cluster, 5000);
    assert_true(node_status(slow).slow_write_ms >= 500);
    cluster_run(&cluster, 20000);
    assert_int_equal(node_status(slow).slow_write_ms, 0);
    cluster_close(&cluster);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(slow_disks_replace_a_killed_leader),
        cmocka_unit_test(slow_disks_replace_a_stopped_leader),
        cmocka_unit_test(slow_disks_replace_a_silent_leader),
        cmocka_unit_test(slow_disks_elect_at_a_cold_start),
        cmocka_unit_test(a_still_slower_voter_is_waited_for_longer),
        cmocka_unit_test(a_voter_that_repeats_its_vote_keeps_its_pre_vote_round),
        cmocka_unit_test(a_candidate_that_answers_a_late_pre_vote_still_counts_its_votes),
        cmocka_unit_test(the_status_names_a_slow_disk_until_it_recovers),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
