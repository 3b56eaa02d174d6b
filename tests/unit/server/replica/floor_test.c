/* A node serves only at RULES_VERSION_FLOOR or above.
 *
 * An older release has a lower floor, and its leader stays there while it waits for a member. The linker's --wrap
 * (CMakeLists.txt) lets the nodes of a test behave like that. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "asks.h"
#include "cluster.h"
#include "replica/state/feature_version.h"

static bool has_old_nodes;          /* all nodes except `upgraded` behave like an older release */
static const struct node *upgraded; /* NULL: none */

bool __real_feature_version_may_serve(const struct replica *replica);
bool __wrap_feature_version_may_serve(const struct replica *replica);
bool __wrap_feature_version_may_serve(const struct replica *replica)
{
    bool is_old = has_old_nodes && (upgraded == nullptr || upgraded->replica != replica);
    return is_old ? replica->table != nullptr : __real_feature_version_may_serve(replica);
}

static bool awaits_member; /* the leader can't raise the version in the usual way, as if a member had sent no hello */

uint32_t __real_feature_version_due(struct replica *replica, uint32_t proposed);
uint32_t __wrap_feature_version_due(struct replica *replica, uint32_t proposed);
uint32_t __wrap_feature_version_due(struct replica *replica, uint32_t proposed)
{
    return awaits_member ? 0 : __real_feature_version_due(replica, proposed);
}

static struct node *open_held_back(struct cluster *cluster, uint64_t seed, bool is_old)
{
    has_old_nodes = is_old;
    upgraded = nullptr;
    awaits_member = true;
    return asks_begin(cluster, 3, seed);
}

static enum operation_status acquire_at(struct cluster *cluster, struct node *node)
{
    struct ask ask;
    ask_acquire(node, &ask, "job", "agent", 60000);
    ask_wait(cluster, &ask);
    return ask.status;
}

static struct look read_at(struct cluster *cluster, struct node *node)
{
    struct look look;
    look_at(node, &look, "job");
    look_wait(cluster, &look);
    return look;
}

static void a_new_cluster_reaches_the_floor_without_waiting_for_a_member(void **state)
{
    (void)state;
    struct cluster cluster;
    (void)open_held_back(&cluster, 930, false);
    for (unsigned i = 0; i < cluster.n; i++) {
        assert_true(node_status(&cluster.nodes[i]).ready);
        assert_int_equal(node_status(&cluster.nodes[i]).rules_version, RULES_VERSION_FLOOR);
    }
    cluster_close(&cluster);
}

static void a_follower_serves_only_after_an_old_leader_has_raised_the_version(void **state)
{
    (void)state;
    struct cluster cluster;
    struct node *leader = open_held_back(&cluster, 931, true);
    struct node *follower = cluster_other(&cluster, leader);
    node_kill(follower, SIM_KILLED);
    upgraded = follower;
    node_start(follower);
    cluster_run(&cluster, 2000);
    struct replica_status status = node_status(follower);
    assert_int_equal(status.rules_version, RULES_VERSION_FIRST);
    assert_false(status.ready || status.caught_up);
    assert_non_null(strstr(status.waiting, "feature version"));
    assert_int_equal(acquire_at(&cluster, follower), OPERATION_NOT_READY);
    assert_int_equal(read_at(&cluster, follower).status, OPERATION_NOT_READY);
    assert_false(read_at(&cluster, leader).held);

    struct ask queued;
    ask_acquire(follower, &queued, "job", "agent", 60000);
    cluster_run(&cluster, 100);
    awaits_member = false;
    ask_wait(&cluster, &queued);
    assert_int_equal(queued.status, OPERATION_APPLIED);
    assert_true(node_status(follower).ready);
    assert_true(read_at(&cluster, follower).held);
    cluster_close(&cluster);
}

static void a_new_leader_raises_an_old_table_and_keeps_its_locks(void **state)
{
    (void)state;
    struct cluster cluster;
    struct node *old = open_held_back(&cluster, 932, true);
    assert_int_equal(acquire_at(&cluster, old), OPERATION_APPLIED);
    assert_int_equal(node_status(old).rules_version, RULES_VERSION_FIRST);
    node_kill(old, SIM_KILLED);
    has_old_nodes = false;
    struct node *leader = cluster_wait_leader(&cluster);
    assert_int_equal(node_status(leader).rules_version, RULES_VERSION_FLOOR);
    assert_true(read_at(&cluster, leader).held);
    cluster_close(&cluster);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_new_cluster_reaches_the_floor_without_waiting_for_a_member),
        cmocka_unit_test(a_follower_serves_only_after_an_old_leader_has_raised_the_version),
        cmocka_unit_test(a_new_leader_raises_an_old_table_and_keeps_its_locks),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
