/* Full disks: leadership moves to a node with space, stays where it is when there is none, and never oscillates.
 * A follower makes room for the leader's snapshot, or waits for it. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>

#include <cmocka.h>

#include "cluster.h"
#include "replica/cluster/full_disk.h"
#include "replica/raft_io.h"
#include "replica/state/member.h"

enum { SEEDS = 6, NOTICE_MS = 1500 }; /* a node looks at its disk each second */

struct rig {
    struct cluster cluster;
    struct node *leader; /* the first one */
    struct node *others[CLUSTER_NODES_MAX];
    uint64_t token; /* of the lock "kept" */
    unsigned names;
};

static void rig_start(struct rig *rig)
{
    struct cluster *cluster = &rig->cluster;
    struct ask held;
    cluster_start_all(cluster);
    (void)cluster_wait_leader(cluster);
    cluster_run(cluster, 1000); /* all streams are up */
    rig->leader = cluster_wait_leader(cluster);
    for (unsigned i = 0, found = 0; i < cluster->n; i++) {
        if (&cluster->nodes[i] != rig->leader) {
            rig->others[found++] = &cluster->nodes[i];
        }
    }
    ask_acquire(rig->leader, &held, "kept", "agent", 6000000);
    ask_wait(cluster, &held);
    rig->token = held.token;
    rig->names = 0;
}

static void rig_open(struct rig *rig, unsigned n, uint64_t seed)
{
    cluster_open(&rig->cluster, n, seed);
    rig_start(rig);
}

static void leave_free(struct node *node, uint64_t bytes)
{
    sim_disk_set_capacity(node->sim->disk, sim_disk_used(node->sim->disk) + bytes);
}

static void fill(struct node *node)
{
    leave_free(node, 0);
}

static void empty(struct node *node)
{
    leave_free(node, UINT64_C(1) << 30);
}

static uint64_t term_of(struct node *node)
{
    return node_status(node).term;
}

static enum outcome_code decided(struct rig *rig, struct ask *ask)
{
    ask_wait(&rig->cluster, ask);
    assert_int_equal(ask->status, OPERATION_APPLIED);
    return ask->code;
}

static enum outcome_code acquire_new(struct rig *rig, struct node *via)
{
    struct ask ask;
    char schedule[64];
    (void)snprintf(schedule, sizeof schedule, "%060u", rig->names++);
    ask_acquire(via, &ask, schedule, "agent", 6000000);
    return decided(rig, &ask);
}

static void renew(struct rig *rig, struct node *via, unsigned times)
{
    for (unsigned i = 0; i < times; i++) {
        struct ask ask;
        ask_renew(via, &ask, "kept", rig->token);
        assert_int_equal(decided(rig, &ask), OUTCOME_DONE);
    }
}

static enum outcome_code transfer(struct rig *rig, struct node *via, const struct node *to)
{
    struct ask ask;
    ask_transfer(via, &ask, to == nullptr ? nullptr : to->sim->name);
    return decided(rig, &ask);
}

/* Runs for 10 s, and asserts that `node` then leads and that `elections` elections took place since `term`. */
static void assert_settles_on(struct rig *rig, struct node *node, uint64_t term, unsigned elections)
{
    cluster_run(&rig->cluster, 10000);
    assert_ptr_equal(cluster_wait_leader(&rig->cluster), node);
    assert_int_equal(term_of(node), term + elections);
}

/* ---- the leader's disk fills up ---- */

static void full_leader_hands_over_to_the_voter_with_space(void **state)
{
    (void)state;
    for (unsigned seed = 0; seed < SEEDS; seed++) {
        struct rig rig;
        unsigned n = seed % 2 == 0 ? 3 : 5;
        rig_open(&rig, n, 100 + seed);
        struct node *healthy = rig.others[seed / 2 % (n - 1)];
        uint64_t term = term_of(rig.leader);
        for (unsigned i = 0; i < n - 1; i++) {
            if (rig.others[i] != healthy) {
                fill(rig.others[i]);
            }
        }
        cluster_run(&rig.cluster, NOTICE_MS);
        fill(rig.leader);
        cluster_run(&rig.cluster, NOTICE_MS);
        assert_int_equal(acquire_new(&rig, rig.leader), OUTCOME_DONE);
        empty(rig.leader); /* free space on the old leader is no reason to hand back */
        assert_settles_on(&rig, healthy, term, 1);
        cluster_close(&rig.cluster);
    }
}

static void full_leader_stays_until_another_disk_has_space(void **state)
{
    (void)state;
    struct rig rig;
    rig_open(&rig, 3, 110);
    uint64_t term = term_of(rig.leader);
    fill(rig.others[0]);
    fill(rig.others[1]);
    cluster_run(&rig.cluster, NOTICE_MS);
    fill(rig.leader);
    assert_settles_on(&rig, rig.leader, term, 0);
    assert_int_equal(acquire_new(&rig, rig.others[0]), OUTCOME_CAPACITY);
    renew(&rig, rig.others[0], 1);
    empty(rig.others[1]);
    assert_settles_on(&rig, rig.others[1], term, 1);
    assert_int_equal(acquire_new(&rig, rig.leader), OUTCOME_DONE);
    cluster_close(&rig.cluster);
}

static void full_leader_stays_while_the_voter_with_space_is_down_or_behind(void **state)
{
    (void)state;
    for (unsigned is_down = 0; is_down < 2; is_down++) {
        struct rig rig;
        rig_open(&rig, 3, 120 + is_down);
        struct node *healthy = rig.others[0];
        uint64_t term = term_of(rig.leader);
        if (is_down) {
            node_kill(healthy, SIM_KILLED);
        } else {
            /* The voter responds to heartbeats, but stores nothing. */
            sim_disk_set_write_ns(healthy->sim->disk, 15 * SIM_S);
        }
        renew(&rig, rig.leader, 1);
        fill(rig.others[1]);
        cluster_run(&rig.cluster, NOTICE_MS);
        fill(rig.leader);
        for (unsigned i = 0; i < 50; i++) { /* no attempt at a handover may delay a request */
            uint64_t begin_ms = cluster_now_ms(&rig.cluster);
            renew(&rig, rig.leader, 1);
            assert_false(rig.leader->replica->leaving);
            assert_true(cluster_now_ms(&rig.cluster) - begin_ms < CLUSTER_ELECTION_MS / 2);
            cluster_run(&rig.cluster, 100);
        }
        assert_int_equal(term_of(rig.leader), term);
        if (is_down) {
            node_start(healthy);
        } else {
            sim_disk_set_write_ns(healthy->sim->disk, SIM_MS);
            cluster_run(&rig.cluster, 15000);
        }
        assert_settles_on(&rig, healthy, term, 1);
        cluster_close(&rig.cluster);
    }
}

static void leadership_does_not_follow_space_that_comes_and_goes(void **state)
{
    (void)state;
    struct rig rig;
    rig_open(&rig, 3, 130);
    uint64_t term = term_of(rig.leader);
    fill(rig.others[0]);
    fill(rig.others[1]);
    cluster_run(&rig.cluster, NOTICE_MS);
    for (unsigned i = 0; i < 20; i++) {
        fill(i % 2 == 0 ? rig.leader : rig.others[0]);
        empty(i % 2 == 0 ? rig.others[0] : rig.leader);
        cluster_run(&rig.cluster, 2000);
    }
    assert_int_equal(term_of(rig.leader), term);
    cluster_close(&rig.cluster);
}

/* The chosen successor can reach only the leader, so each handover deposes the leader and then fails. */
static void handovers_that_fail_become_rare(void **state)
{
    (void)state;
    struct rig rig;
    rig_open(&rig, 5, 140);
    for (unsigned i = 1; i < 4; i++) {
        fill(rig.others[i]);
        sim_network_block(&rig.cluster.world, rig.others[0]->sim->index, rig.others[i]->sim->index, true);
        sim_network_block(&rig.cluster.world, rig.others[i]->sim->index, rig.others[0]->sim->index, true);
    }
    rig.cluster.watch = "stepping down";
    cluster_run(&rig.cluster, NOTICE_MS);
    fill(rig.leader);
    cluster_run(&rig.cluster, 120000);
    assert_uint_in_range(rig.leader->watched, 1, 9); /* after 0, 1, 3, 7, 15, 31, 63 and 95 s at the earliest */
    renew(&rig, cluster_wait_leader(&rig.cluster), 1);
    cluster_close(&rig.cluster);
}

static void member_of_an_older_release_counts_as_a_second_choice(void **state)
{
    (void)state;
    assert_int_equal(full_disk_decode_fitness(0xffff), MEMBER_FITNESS_UNKNOWN);
}

/* ---- the leader goes ---- */

static void voter_with_space_succeeds_a_leader_that_dies_or_stops(void **state)
{
    (void)state;
    for (unsigned seed = 0; seed < 2 * SEEDS; seed++) {
        struct rig rig;
        rig_open(&rig, 3, 200 + seed);
        uint64_t term = term_of(rig.leader);
        fill(rig.others[seed % 2]);
        cluster_run(&rig.cluster, NOTICE_MS);
        if (seed % 3 == 0) {
            node_stop(rig.leader);
        } else {
            node_kill(rig.leader, seed % 3 == 1 ? SIM_KILLED : SIM_POWER_LOSS);
        }
        assert_settles_on(&rig, rig.others[1 - seed % 2], term, 1);
        cluster_close(&rig.cluster);
    }
}

static void full_voter_is_elected_when_no_other_can_be(void **state)
{
    (void)state;
    for (unsigned seed = 0; seed < SEEDS; seed++) {
        struct rig rig;
        rig_open(&rig, 3, 220 + seed);
        struct node *behind = rig.others[1];
        fill(rig.others[0]);
        if (seed % 2 == 0) {
            fill(behind);
        } else {
            node_kill(behind, SIM_KILLED);
        }
        renew(&rig, rig.leader, 5);
        cluster_run(&rig.cluster, NOTICE_MS);
        node_kill(rig.leader, SIM_KILLED);
        if (!behind->up) {
            node_start(behind);
        }
        uint64_t begin_ms = cluster_now_ms(&rig.cluster);
        (void)cluster_wait_leader(&rig.cluster);
        assert_true(cluster_now_ms(&rig.cluster) - begin_ms < 10 * CLUSTER_ELECTION_MS);
        cluster_run(&rig.cluster, 2000);
        renew(&rig, behind, 1);
        assert_int_equal(acquire_new(&rig, behind), seed % 2 == 0 ? OUTCOME_CAPACITY : OUTCOME_DONE);
        cluster_close(&rig.cluster);
    }
}

static bool has_stopped(void *arg)
{
    return !((struct node *)arg)->up;
}

/* The request of a candidate that raises the term at each time-out without asking for pre-votes again. */
static void ask_for_vote_in_next_term(struct node *voter, const struct node *candidate)
{
    const struct frame request = {
        .kind = FRAME_REQUEST_VOTE,
        .request_vote = {.term = term_of(voter) + 1, .last_log_index = 1, .last_log_term = 1},
    };
    node_enter(voter);
    raft_side_receive(voter->replica, member_by_id(voter->replica, candidate->replica->raft.id), &request);
}

static void candidate_with_a_stale_log_does_not_keep_a_voter_from_campaigning(void **state)
{
    (void)state;
    for (unsigned seed = 0; seed < SEEDS; seed++) {
        struct rig rig;
        rig_open(&rig, 3, 300 + seed);
        struct node *voter = rig.others[0];
        struct node *stale = rig.others[1];
        if (seed % 2 == 0) {
            fill(voter);
        }
        node_kill(stale, SIM_KILLED);
        cluster_run(&rig.cluster, NOTICE_MS);
        renew(&rig, rig.leader, 1);
        node_kill(rig.leader, SIM_KILLED);
        node_start(stale);
        cluster_run(&rig.cluster, 100);
        for (unsigned round = 0; round < 20 && node_status(stale).leader == nullptr; round++) {
            ask_for_vote_in_next_term(voter, stale);
            cluster_run(&rig.cluster, CLUSTER_ELECTION_MS - 10);
        }
        assert_non_null(node_status(stale).leader);
        cluster_close(&rig.cluster);
    }
}

static void leader_that_stops_or_is_removed_is_not_given_leadership_back(void **state)
{
    (void)state;
    for (unsigned seed = 0; seed < SEEDS; seed++) {
        struct rig rig;
        struct ask ask;
        rig_open(&rig, 4, 240 + seed);
        uint64_t term = term_of(rig.leader);
        for (unsigned i = 0; i < 3; i++) {
            fill(rig.others[i]);
        }
        cluster_run(&rig.cluster, NOTICE_MS);
        if (seed % 2 == 0) {
            node_stop(rig.leader);
        } else {
            ask_remove(rig.others[0], &ask, rig.leader->sim->name);
            assert_int_equal(decided(&rig, &ask), OUTCOME_DONE);
        }
        cluster_wait(&rig.cluster, 10000, has_stopped, rig.leader, "the old leader to end");
        assert_int_equal(term_of(cluster_wait_leader(&rig.cluster)), term + 1);
        cluster_close(&rig.cluster);
    }
}

static void node_campaigns_again_when_space_is_back(void **state)
{
    (void)state;
    struct rig rig;
    rig_open(&rig, 3, 260);
    uint64_t term = term_of(rig.leader);
    fill(rig.others[0]);
    fill(rig.others[1]);
    cluster_run(&rig.cluster, NOTICE_MS);
    empty(rig.others[1]);
    cluster_run(&rig.cluster, NOTICE_MS);
    node_kill(rig.leader, SIM_KILLED);
    cluster_run(&rig.cluster, CLUSTER_ELECTION_MS);
    assert_int_equal(node_status(rig.others[1]).role, REPLICA_LEADER);
    assert_settles_on(&rig, rig.others[1], term, 1);
    cluster_close(&rig.cluster);
}

static void transfer_goes_only_to_a_voter_with_space(void **state)
{
    (void)state;
    for (unsigned full = 0; full < 2; full++) {
        struct rig rig;
        rig_open(&rig, 3, 270 + full);
        struct node *healthy = rig.others[1 - full];
        uint64_t term = term_of(rig.leader);
        fill(rig.others[full]);
        cluster_run(&rig.cluster, NOTICE_MS);
        assert_int_equal(transfer(&rig, healthy, rig.others[full]), OUTCOME_WOULD_LOSE_QUORUM);
        assert_int_equal(transfer(&rig, healthy, nullptr), OUTCOME_DONE);
        assert_settles_on(&rig, healthy, term, 1);
        fill(rig.leader);
        cluster_run(&rig.cluster, NOTICE_MS);
        assert_int_equal(transfer(&rig, healthy, nullptr), OUTCOME_WOULD_LOSE_QUORUM);
        empty(rig.leader);
        cluster_run(&rig.cluster, NOTICE_MS);
        assert_int_equal(transfer(&rig, healthy, rig.leader), OUTCOME_DONE);
        assert_settles_on(&rig, rig.leader, term, 2);
        cluster_close(&rig.cluster);
    }
}

/* ---- a follower needs the leader's snapshot ---- */

/* Cuts a follower off after `renewals` renewals, while the leader's state grows and its log is compacted. The follower
 * returns with `free_bytes` of disk space, which is too little for the leader's snapshot. */
static struct node *outgrow_follower(struct rig *rig, unsigned renewals, uint64_t snapshot_entry_bytes,
                                     uint64_t free_bytes)
{
    struct cluster *cluster = &rig->cluster;
    struct storage_snapshot_info offered;
    cluster_open(cluster, 3, 300 + renewals);
    cluster->segment_bytes = 128 * 1024;
    cluster->snapshot_trailing = 100;
    cluster->snapshot_entry_bytes = snapshot_entry_bytes;
    cluster->watch = "no disk space for the leader's snapshot";
    rig_start(rig);
    struct node *follower = rig->others[0];
    renew(rig, rig->leader, renewals);
    cluster_run(cluster, 1000);
    sim_network_block(&cluster->world, rig->leader->sim->index, follower->sim->index, true);
    rig->leader->replica->options.snapshot_entry_bytes = 4096;
    while (rig->names < 300) {
        assert_int_equal(acquire_new(rig, rig->leader), OUTCOME_DONE);
    }
    storage_snapshot_newest(rig->leader->storage, &offered);
    assert_true(offered.size > free_bytes);
    leave_free(follower, free_bytes);
    sim_network_heal(&cluster->world);
    return follower;
}

static void assert_catches_up(struct rig *rig, struct node *follower)
{
    cluster_run(&rig->cluster, 20000);
    assert_string_equal(follower->complaint, "");
    assert_int_equal(follower->watched, 1);
    assert_int_equal(follower->applied, rig->leader->applied);
    assert_true(node_status(follower).ready);
    cluster_close(&rig->cluster);
}

static void follower_deletes_spare_segments_for_a_snapshot(void **state)
{
    (void)state;
    struct rig rig;
    struct node *follower = outgrow_follower(&rig, 260, 20000, 0); /* it has just compacted its log */
    assert_catches_up(&rig, follower);
}

static void follower_compacts_its_log_for_a_snapshot(void **state)
{
    (void)state;
    struct rig rig;
    struct node *follower = outgrow_follower(&rig, 90, 0, 16384); /* its whole log is within the trailing entries */
    assert_catches_up(&rig, follower);
}

static void follower_that_cannot_make_room_waits_for_it(void **state)
{
    (void)state;
    struct rig rig;
    struct node *follower = outgrow_follower(&rig, 0, 0, 0);
    cluster_run(&rig.cluster, 20000);
    assert_string_equal(follower->complaint, "");
    assert_false(node_status(follower).ready);
    uint64_t before = node_status(rig.leader).last_snapshot_index;
    renew(&rig, rig.leader, 600);
    /* The leader compacts without waiting for the follower. */
    assert_true(node_status(rig.leader).last_snapshot_index > before);
    empty(follower);
    assert_catches_up(&rig, follower);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(full_leader_hands_over_to_the_voter_with_space),
        cmocka_unit_test(full_leader_stays_until_another_disk_has_space),
        cmocka_unit_test(full_leader_stays_while_the_voter_with_space_is_down_or_behind),
        cmocka_unit_test(leadership_does_not_follow_space_that_comes_and_goes),
        cmocka_unit_test(handovers_that_fail_become_rare),
        cmocka_unit_test(member_of_an_older_release_counts_as_a_second_choice),
        cmocka_unit_test(voter_with_space_succeeds_a_leader_that_dies_or_stops),
        cmocka_unit_test(full_voter_is_elected_when_no_other_can_be),
        cmocka_unit_test(candidate_with_a_stale_log_does_not_keep_a_voter_from_campaigning),
        cmocka_unit_test(leader_that_stops_or_is_removed_is_not_given_leadership_back),
        cmocka_unit_test(node_campaigns_again_when_space_is_back),
        cmocka_unit_test(transfer_goes_only_to_a_voter_with_space),
        cmocka_unit_test(follower_deletes_spare_segments_for_a_snapshot),
        cmocka_unit_test(follower_compacts_its_log_for_a_snapshot),
        cmocka_unit_test(follower_that_cannot_make_room_waits_for_it),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
