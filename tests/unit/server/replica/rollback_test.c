/* A member that restarts from an old copy of its data directory is reported by the others, and exits. A member that has
 * merely crashed is not reported. tests/sim also checks, under all its faults, that no report is false. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "cluster.h"
#include "replica/state/state.h"

static struct node *open_three(struct cluster *cluster, uint64_t seed)
{
    cluster_open(cluster, 3, seed);
    for (unsigned i = 0; i < cluster->n; i++) {
        sim_disk_set_write_ns(cluster->nodes[i].sim->disk, SIM_MS); /* no member lags by chance */
    }
    cluster->snapshot_entry_bytes = 4096;
    cluster->snapshot_trailing = 4;
    cluster->watch = "member rolled back";
    cluster_start_all(cluster);
    (void)cluster_wait_leader(cluster);
    cluster_run(cluster, 1000);
    return cluster_wait_leader(cluster);
}

static void grant(struct cluster *cluster, unsigned n)
{
    static unsigned serial;
    struct node *leader = cluster_wait_leader(cluster);
    for (unsigned i = 0; i < n; i++) {
        struct ask ask;
        char schedule[32];
        (void)snprintf(schedule, sizeof schedule, "job-%u", serial++);
        ask_acquire(leader, &ask, schedule, "agent", 600000);
        ask_wait(cluster, &ask);
        assert_int_equal(ask.status, OPERATION_APPLIED);
    }
}

static struct sim_disk *take_copy(struct cluster *cluster, struct node *node)
{
    node_kill(node, SIM_KILLED);
    struct sim_disk *copy = sim_disk_clone(node->sim->disk);
    node_start(node);
    cluster_run(cluster, 3000);
    return copy;
}

/* Starts the node, which is down, from `disk`. Returns the disk that it had. */
static struct sim_disk *start_from(struct node *node, struct sim_disk *disk)
{
    struct sim_disk *had = node->sim->disk;
    node->sim->disk = disk;
    node_start(node);
    return had;
}

static bool names(struct node *witness, const struct node *node)
{
    struct replica_status status = node_status(witness);
    for (size_t i = 0; i < status.n_members; i++) {
        if (strcmp(status.members[i].name, node->sim->name) == 0) {
            return status.members[i].rolled_back;
        }
    }
    return false;
}

static bool is_down(void *node)
{
    return !((struct node *)node)->up;
}

static void assert_exits(struct cluster *cluster, struct node *node)
{
    cluster_wait(cluster, 5000, is_down, node, "the rolled-back member to exit");
    assert_int_equal(node->exit, REPLICA_EXIT_DATA);
    assert_non_null(strstr(node->complaint, "data directory rolled back"));
    assert_non_null(strstr(node->complaint, "baton bundle replace-node; otherwise start it with --join URL"));
}

static struct node *third(struct cluster *cluster, const struct node *a, const struct node *b)
{
    struct node *node = cluster->nodes;
    while (node == a || node == b) {
        node++;
    }
    return node;
}

/* `grants` decides whether the copy is older than the leader's snapshot. */
static void roll_back_a_follower(unsigned grants)
{
    struct cluster cluster;
    struct node *leader = open_three(&cluster, grants);
    struct node *node = cluster_other(&cluster, leader);
    struct sim_disk *copy = take_copy(&cluster, node);
    uint64_t copied = node->applied;
    grant(&cluster, grants);
    assert_int_equal(node_status(leader).last_snapshot_index > copied + 4, grants > 100);
    cluster_run(&cluster, 500);
    node_kill(node, SIM_KILLED);
    struct sim_disk *current = start_from(node, copy);
    for (unsigned start = 0; start < 2; start++) {
        assert_exits(&cluster, node);
        assert_true(node->applied <= copied); /* the node applied nothing from the leader */
        assert_true(names(leader, node) && names(third(&cluster, leader, node), node));
        assert_int_equal(leader->watched, 1);
        node_start(node);
    }
    node_kill(node, SIM_KILLED);
    sim_disk_close(start_from(node, current));
    cluster_run(&cluster, 3000);
    assert_true(node_status(node).ready);
    assert_false(names(leader, node) || names(third(&cluster, leader, node), node));
    cluster_close(&cluster);
}

static void an_old_copy_is_refused_until_the_current_directory_is_back(void **state)
{
    (void)state;
    roll_back_a_follower(3);
}

static void a_copy_older_than_the_leaders_snapshot_is_refused(void **state)
{
    (void)state;
    roll_back_a_follower(300);
}

static void a_follower_remembers_when_the_leader_is_gone(void **state)
{
    (void)state;
    struct cluster cluster;
    struct node *leader = open_three(&cluster, 1);
    struct node *node = cluster_other(&cluster, leader);
    struct node *witness = third(&cluster, leader, node);
    struct sim_disk *copy = take_copy(&cluster, node);
    grant(&cluster, 3);
    cluster_run(&cluster, 500);
    node_kill(node, SIM_KILLED);
    node_kill(leader, SIM_KILLED);
    sim_disk_close(start_from(node, copy));
    assert_exits(&cluster, node);
    assert_true(names(witness, node));
    assert_null(node_status(witness).leader); /* the rolled-back node's vote must not elect a leader */
    node_start(leader);
    grant(&cluster, 1);
    cluster_close(&cluster);
}

static void a_rolled_back_leader_is_refused(void **state)
{
    (void)state;
    struct cluster cluster;
    struct node *first = open_three(&cluster, 2);
    struct node *node = cluster_other(&cluster, first);
    struct sim_disk *copy = take_copy(&cluster, node);
    struct ask ask;
    ask_transfer(first, &ask, node->sim->name);
    cluster_run(&cluster, 1000);
    assert_ptr_equal(cluster_wait_leader(&cluster), node);
    node_kill(node, SIM_KILLED);
    sim_disk_close(start_from(node, copy));
    assert_exits(&cluster, node);
    assert_true(names(cluster_wait_leader(&cluster), node));
    grant(&cluster, 1);
    cluster_close(&cluster);
}

/* Watermarks don't cover uncommitted entries. The test gets the same effect by making the members forget theirs. */
static void the_leader_names_a_member_that_rejects_what_it_acknowledged(void **state)
{
    (void)state;
    struct cluster cluster;
    struct node *leader = open_three(&cluster, 3);
    struct node *node = cluster_other(&cluster, leader);
    struct sim_disk *copy = take_copy(&cluster, node);
    grant(&cluster, 3);
    cluster_run(&cluster, 500);
    node_kill(node, SIM_KILLED);
    cluster_run(&cluster, 500);
    for (unsigned i = 0; i < cluster.n; i++) {
        const struct node *other = &cluster.nodes[i];
        for (size_t j = 0; other != node && j < other->replica->members.n; j++) {
            other->replica->members.list[j]->watermark = (struct member_watermark){0};
        }
    }
    struct sim_disk *current = start_from(node, copy);
    cluster_run(&cluster, 3000);
    assert_true(node->up && names(leader, node));
    node_kill(node, SIM_KILLED);
    sim_disk_close(start_from(node, current));
    cluster_run(&cluster, 3000);
    assert_false(names(leader, node));
    cluster_close(&cluster);
}

static void a_truncated_tail_is_no_rollback(void **state)
{
    (void)state;
    struct cluster cluster;
    struct ask asks[2];
    struct node *old = open_three(&cluster, 4);
    for (unsigned i = 0; i < cluster.n; i++) {
        sim_network_block(&cluster.world, old->sim->index, i, i != old->sim->index);
    }
    for (unsigned i = 0; i < 2; i++) {
        ask_acquire(old, &asks[i], "lost", "agent", 60000);
        cluster_run(&cluster, 50);
    }
    assert_true(old->replica->raft.last_stored > old->replica->raft.commit_index);
    cluster_run(&cluster, 3000);
    sim_network_heal(&cluster.world);
    cluster_run(&cluster, 5000);
    node_kill(old, SIM_POWER_LOSS);
    node_start(old);
    cluster_run(&cluster, 5000);
    assert_true(node_status(old).ready);
    assert_int_equal(cluster.nodes[0].watched + cluster.nodes[1].watched + cluster.nodes[2].watched, 0);
    cluster_close(&cluster);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(an_old_copy_is_refused_until_the_current_directory_is_back),
        cmocka_unit_test(a_copy_older_than_the_leaders_snapshot_is_refused),
        cmocka_unit_test(a_follower_remembers_when_the_leader_is_gone),
        cmocka_unit_test(a_rolled_back_leader_is_refused),
        cmocka_unit_test(the_leader_names_a_member_that_rejects_what_it_acknowledged),
        cmocka_unit_test(a_truncated_tail_is_no_rollback),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
