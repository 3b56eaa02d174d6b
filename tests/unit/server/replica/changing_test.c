/* Adding and removing members of a running, simulated cluster. After every entry, cluster.c checks that all members
 * have the same state at the same index. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "cluster.h"

struct wanted_members {
    struct cluster *cluster;
    const char *names; /* the voters' names in order of id, each followed by a space */
};

static void begin_keyed(struct cluster *cluster, unsigned n, unsigned founders, uint64_t seed, const uint8_t *key)
{
    cluster_open(cluster, n, seed);
    cluster->cluster_key = key;
    cluster->founders = founders;
    if (seed % 2 == 1) { /* with odd seeds, a new or returning member needs a snapshot */
        cluster->snapshot_entry_bytes = 4096;
        cluster->snapshot_trailing = 8;
    }
    cluster_start_all(cluster);
    (void)cluster_wait_leader(cluster);
    cluster_run(cluster, 1500); /* all streams are up */
}

static void begin(struct cluster *cluster, unsigned n, unsigned founders, uint64_t seed)
{
    begin_keyed(cluster, n, founders, seed, nullptr);
}

static bool is_so(void *arg)
{
    const struct wanted_members *wanted = arg;
    struct cluster *cluster = wanted->cluster;
    struct buffer names;
    bool has_leader = false;
    bool is_equal = false;
    buffer_init(&names);
    for (unsigned i = 0; i < cluster->n; i++) {
        struct node *node = &cluster->nodes[i];
        struct replica_status status = node_status(node);
        if (status.role != REPLICA_LEADER || !status.ready) {
            continue;
        }
        has_leader = lock_table_member_change(node->replica->table)->kind == MEMBER_CHANGE_NONE;
        const struct raft_configuration *configuration = &node->replica->raft.configuration;
        buffer_clear(&names);
        for (unsigned j = 0; j < configuration->n; j++) {
            const struct raft_server *server = &configuration->servers[j];
            const char *role = server->role == RAFT_VOTER ? "" : "?";
            buffer_printf(&names, "%.*s%s ", (int)strcspn(server->address, " "), server->address, role);
        }
        buffer_append(&names, "", 1);
        is_equal = strcmp((const char *)names.base, wanted->names) == 0;
    }
    buffer_close(&names);
    return has_leader && is_equal;
}

/* Waits until the membership change is complete and the voters are `names`. */
static void wait_members(struct cluster *cluster, const char *names)
{
    struct wanted_members wanted = {.cluster = cluster, .names = names};
    cluster_wait(cluster, 60000, is_so, &wanted, names);
}

static bool is_down(void *arg)
{
    return !((const struct node *)arg)->up;
}

static void expect_removed(struct node *node)
{
    cluster_wait(node->cluster, 20000, is_down, node, "a removed node to end");
    assert_non_null(strstr(node->complaint, "was removed from the cluster"));
    assert_int_equal(node->exit, REPLICA_EXIT_DATA);
}

static void expect_code(struct node *node, struct ask *ask, enum outcome_code code)
{
    ask_wait(node->cluster, ask);
    assert_int_equal(ask->status, OPERATION_APPLIED);
    assert_int_equal(ask->code, code);
}

static void hold(struct node *node, const char *schedule, struct ask *ask)
{
    ask_acquire(node, ask, schedule, "holder", 600000);
    expect_code(node, ask, OUTCOME_DONE);
}

/* Writes enough entries to trigger a snapshot. */
static void work(struct node *node)
{
    static struct ask asks[100];
    for (unsigned i = 0; i < 100; i++) {
        char schedule[16];
        (void)snprintf(schedule, sizeof schedule, "work-%u", i);
        ask_acquire(node, &asks[i], schedule, "worker", 600000);
        cluster_run(node->cluster, 5);
    }
    ask_wait(node->cluster, &asks[99]);
}

static void expect_held(struct node *node, const struct ask *held)
{
    struct look look;
    look_at(node, &look, held->schedule);
    look_wait(node->cluster, &look);
    assert_int_equal(look.status, OPERATION_APPLIED);
    assert_int_equal(look.token, held->token);
}

static void one_node_grows_to_five(void **state)
{
    (void)state;
    struct cluster cluster;
    struct ask held[5];
    begin(&cluster, 5, 1, 700);
    hold(&cluster.nodes[0], "first", &held[0]);
    static const char *const names[] = {"", "n1 n2 ", "n1 n2 n3 ", "n1 n2 n3 n4 ", "n1 n2 n3 n4 n5 "};
    for (unsigned i = 1; i < 5; i++) {
        node_join(&cluster.nodes[i], &cluster.nodes[i - 1]);
        wait_members(&cluster, names[i]);
        char schedule[16];
        (void)snprintf(schedule, sizeof schedule, "job-%u", i);
        hold(&cluster.nodes[i], schedule, &held[i]);
    }
    node_kill(&cluster.nodes[0], SIM_KILLED);
    node_kill(&cluster.nodes[1], SIM_KILLED);
    (void)cluster_wait_leader(&cluster);
    for (unsigned i = 0; i < 5; i++) {
        expect_held(&cluster.nodes[4], &held[i]);
    }
    /* A node that has joined restarts without joining again. */
    node_kill(&cluster.nodes[4], SIM_POWER_LOSS);
    node_start(&cluster.nodes[4]);
    (void)cluster_wait_leader(&cluster);
    expect_held(&cluster.nodes[4], &held[0]);
    cluster_close(&cluster);
}

static void a_new_leader_completes_a_pending_join(void **state)
{
    (void)state;
    for (uint64_t seed = 710; seed < 722; seed++) {
        struct cluster cluster;
        struct ask held;
        begin(&cluster, 4, 3, seed);
        struct node *leader = cluster_wait_leader(&cluster);
        hold(leader, "kept", &held);
        work(leader);
        node_join(&cluster.nodes[3], cluster_other(&cluster, leader));
        cluster_run(&cluster, (seed - 710) * 12); /* the seed varies how far the join gets: spare, standby or voter */
        leader = cluster_wait_leader(&cluster);
        node_kill(leader, SIM_KILLED);
        wait_members(&cluster, "n1 n2 n3 n4 ");
        node_start(leader);
        (void)cluster_wait_leader(&cluster);
        expect_held(&cluster.nodes[3], &held);
        cluster_close(&cluster);
    }
}

static void a_leader_that_is_removed_hands_over_and_ends(void **state)
{
    (void)state;
    struct cluster cluster;
    struct ask ask, held;
    begin(&cluster, 4, 4, 730);
    struct node *leader = cluster_wait_leader(&cluster);
    hold(leader, "kept", &held);
    ask_remove(cluster_other(&cluster, leader), &ask, leader->sim->name);
    expect_code(leader, &ask, OUTCOME_DONE);
    expect_removed(leader);
    struct node *next = cluster_wait_leader(&cluster);
    assert_int_equal(next->replica->raft.configuration.n, 3);
    expect_held(next, &held);
    node_start(leader);
    assert_non_null(strstr(leader->complaint, "was removed from the cluster"));
    cluster_close(&cluster);
}

static void a_member_that_was_down_learns_of_its_removal(void **state)
{
    (void)state;
    struct cluster cluster;
    struct ask ask;
    static const uint8_t key[32] = "a key that all members have";
    begin_keyed(&cluster, 4, 4, 740, key);
    node_kill(&cluster.nodes[3], SIM_KILLED);
    cluster_run(&cluster, 500);
    struct node *leader = cluster_wait_leader(&cluster);
    ask_remove(leader, &ask, "n4");
    expect_code(leader, &ask, OUTCOME_DONE);
    wait_members(&cluster, "n1 n2 n3 ");
    node_start(&cluster.nodes[3]);
    expect_removed(&cluster.nodes[3]);
    cluster_close(&cluster);
}

static bool has_joined(void *arg)
{
    struct cluster *cluster = arg;
    struct node *leader = cluster_wait_leader(cluster);
    return leader->replica->raft.configuration.n == 4 &&
           leader->replica->raft.configuration.servers[3].role == RAFT_VOTER;
}

/* The removal comes at various moments around the end of the join. */
static void a_member_that_has_just_joined_can_be_removed(void **state)
{
    (void)state;
    for (unsigned ms = 0; ms < 60; ms += 3) {
        struct cluster cluster;
        struct ask ask;
        begin(&cluster, 4, 3, 780);
        node_join(&cluster.nodes[3], &cluster.nodes[0]);
        cluster_wait(&cluster, 10000, has_joined, &cluster, "n4 to be a voter");
        cluster_run(&cluster, ms);
        ask_remove(cluster_wait_leader(&cluster), &ask, "n4");
        expect_code(&cluster.nodes[0], &ask, OUTCOME_DONE);
        wait_members(&cluster, "n1 n2 n3 ");
        expect_removed(&cluster.nodes[3]);
        cluster_close(&cluster);
    }
}

/* Removing the third member succeeds only if it is not yet a voter when the request arrives. */
static void a_join_can_be_aborted_at_any_time(void **state)
{
    (void)state;
    for (unsigned ms = 0; ms < 120; ms += 5) {
        struct cluster cluster;
        struct ask ask;
        begin(&cluster, 3, 2, 790);
        struct node *leader = cluster_wait_leader(&cluster);
        node_join(&cluster.nodes[2], leader);
        cluster_run(&cluster, ms);
        ask_remove(leader, &ask, "n3");
        ask_wait(&cluster, &ask);
        assert_int_equal(ask.status, OPERATION_APPLIED);
        assert_true(ask.code == OUTCOME_DONE || ask.code == OUTCOME_WOULD_LOSE_QUORUM);
        wait_members(&cluster, ask.code == OUTCOME_DONE ? "n1 n2 " : "n1 n2 n3 ");
        cluster_close(&cluster);
    }
}

static void unsafe_membership_changes_are_refused(void **state)
{
    (void)state;
    static const uint8_t other[16] = {1, 2, 3};
    struct cluster cluster;
    struct ask ask;
    begin(&cluster, 5, 1, 750);
    struct node *n1 = &cluster.nodes[0];
    ask_remove(n1, &ask, "n1");
    expect_code(n1, &ask, OUTCOME_LAST_VOTER);
    ask_transfer(n1, &ask, nullptr);
    expect_code(n1, &ask, OUTCOME_LAST_VOTER);
    ask_remove(n1, &ask, "nobody");
    expect_code(n1, &ask, OUTCOME_NOT_FOUND);
    ask_add(n1, &ask, &cluster.spec[0], other);
    expect_code(n1, &ask, OUTCOME_NAME_IN_USE);
    /* An added member that never starts blocks further additions until it is removed. Its id is not reused. */
    ask_add(n1, &ask, &cluster.spec[4], other);
    expect_code(n1, &ask, OUTCOME_DONE);
    uint64_t lost_id = ask.member_id;
    ask_add(n1, &ask, &cluster.spec[4], other);
    expect_code(n1, &ask, OUTCOME_DONE);
    assert_int_equal(ask.member_id, lost_id);
    ask_add(n1, &ask, &cluster.spec[1], other);
    expect_code(n1, &ask, OUTCOME_CHANGE_IN_PROGRESS);
    cluster_run(&cluster, 300);
    ask_remove(n1, &ask, "n5");
    expect_code(n1, &ask, OUTCOME_DONE);
    wait_members(&cluster, "n1 ");
    node_join(&cluster.nodes[1], n1);
    wait_members(&cluster, "n1 n2 ");
    assert_true(guards_server(&n1->replica->raft, lost_id + 1) != nullptr);
    node_join(&cluster.nodes[2], n1);
    wait_members(&cluster, "n1 n2 n3 ");
    ask_remove(n1, &ask, "n2");
    expect_code(n1, &ask, OUTCOME_WOULD_LOSE_QUORUM);
    node_kill(&cluster.nodes[2], SIM_KILLED);
    cluster_run(&cluster, 1000);
    struct node *leader = cluster_wait_leader(&cluster);
    ask_transfer(leader, &ask, "n3");
    expect_code(leader, &ask, OUTCOME_WOULD_LOSE_QUORUM);
    cluster_close(&cluster);
}

/* A paused member keeps its connections open, but must not count towards the quorum that a change needs. */
static void a_paused_member_does_not_count_towards_a_quorum(void **state)
{
    (void)state;
    struct cluster cluster;
    struct ask ask;
    begin(&cluster, 5, 5, 795);
    struct node *leader = cluster_wait_leader(&cluster);
    cluster_run(&cluster, 2000);
    const struct node *victim = nullptr;
    for (unsigned i = 0, paused = 0; i < 5; i++) {
        struct node *node = &cluster.nodes[i];
        if (node != leader && paused < 2) {
            sim_node_pause(node->sim, 60000 * SIM_MS);
            paused++;
        } else if (node != leader) {
            victim = node;
        }
    }
    cluster_run(&cluster, 1000);
    ask_remove(leader, &ask, victim->sim->name);
    expect_code(leader, &ask, OUTCOME_WOULD_LOSE_QUORUM);
    cluster_run(&cluster, 65000);
    ask_remove(cluster_wait_leader(&cluster), &ask, victim->sim->name);
    expect_code(leader, &ask, OUTCOME_DONE);
    cluster_close(&cluster);
}

static void a_wiped_member_comes_back_under_its_name(void **state)
{
    (void)state;
    for (uint64_t seed = 760; seed < 766; seed++) {
        struct cluster cluster;
        struct ask held;
        begin(&cluster, 3, 3, seed);
        struct node *leader = cluster_wait_leader(&cluster);
        struct node *lost = cluster_other(&cluster, leader);
        hold(leader, "kept", &held);
        node_kill(lost, SIM_POWER_LOSS);
        sim_disk_wipe(lost->sim->disk);
        cluster_run(&cluster, 5000); /* the other members notice the loss */
        leader = cluster_wait_leader(&cluster);
        node_join(lost, leader);
        static const char *const names[] = {"n2 n3 n1 ", "n1 n3 n2 ", "n1 n2 n3 "};
        wait_members(&cluster, names[lost - cluster.nodes]);
        expect_held(lost, &held);
        node_kill(cluster_wait_leader(&cluster), SIM_KILLED); /* the next election needs the rejoined member's vote */
        (void)cluster_wait_leader(&cluster);
        expect_held(cluster_wait_leader(&cluster), &held);
        cluster_close(&cluster);
    }
}

/* While n1 is down, the membership changes so that the leader is a node that n1 has never heard of. */
static void follow_an_unknown_leader(uint64_t seed)
{
    struct cluster cluster;
    struct ask ask, held;
    begin(&cluster, 6, 3, seed);
    struct node *leader = cluster_wait_leader(&cluster);
    hold(leader, "kept", &held);
    node_kill(&cluster.nodes[0], SIM_KILLED);
    (void)cluster_wait_leader(&cluster);
    node_join(&cluster.nodes[3], &cluster.nodes[1]);
    wait_members(&cluster, "n1 n2 n3 n4 ");
    node_join(&cluster.nodes[4], &cluster.nodes[1]);
    wait_members(&cluster, "n1 n2 n3 n4 n5 ");
    ask_remove(&cluster.nodes[4], &ask, "n2");
    expect_code(&cluster.nodes[4], &ask, OUTCOME_DONE);
    wait_members(&cluster, "n1 n3 n4 n5 ");
    ask_transfer(&cluster.nodes[3], &ask, "n5");
    expect_code(&cluster.nodes[3], &ask, OUTCOME_DONE);
    cluster_run(&cluster, 1000);
    assert_ptr_equal(cluster_wait_leader(&cluster), &cluster.nodes[4]);
    work(&cluster.nodes[4]);
    node_start(&cluster.nodes[0]);
    cluster_wait_applied(&cluster, &cluster.nodes[0], cluster.nodes[4].applied);
    expect_held(&cluster.nodes[0], &held);
    assert_int_equal(cluster.nodes[0].replica->raft.configuration.n, 4);
    cluster_close(&cluster);
}

static void a_returning_member_follows_an_unknown_leader(void **state)
{
    (void)state;
    follow_an_unknown_leader(770);
    follow_an_unknown_leader(771);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(one_node_grows_to_five),
        cmocka_unit_test(a_new_leader_completes_a_pending_join),
        cmocka_unit_test(a_leader_that_is_removed_hands_over_and_ends),
        cmocka_unit_test(a_member_that_was_down_learns_of_its_removal),
        cmocka_unit_test(a_member_that_has_just_joined_can_be_removed),
        cmocka_unit_test(a_join_can_be_aborted_at_any_time),
        cmocka_unit_test(unsafe_membership_changes_are_refused),
        cmocka_unit_test(a_paused_member_does_not_count_towards_a_quorum),
        cmocka_unit_test(a_wiped_member_comes_back_under_its_name),
        cmocka_unit_test(a_returning_member_follows_an_unknown_leader),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
