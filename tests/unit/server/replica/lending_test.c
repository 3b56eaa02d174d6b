/* Lending the table's copy-on-write view to a backup. A local snapshot waits until the view is returned, the install of
 * a received snapshot doesn't, and the replica closes only after the return. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>

#include <cmocka.h>

#include "cluster.h"
#include "replica/snapshot/backup_view.h"

struct loan {
    struct replica_image image;
    struct lock_table_snapshot *snapshot;
    unsigned calls;
    unsigned recalls;
};

static void recall(struct replica_image *image)
{
    struct loan *loan = image->data;
    loan->recalls++;
}

static void ready(struct replica_image *image, struct lock_table_snapshot *snapshot)
{
    struct loan *loan = image->data;
    loan->snapshot = snapshot;
    loan->calls++;
}

static bool is_answered(void *arg)
{
    const struct loan *loan = arg;
    return loan->calls > 0;
}

static void borrow(struct cluster *cluster, struct node *node, struct loan *loan)
{
    *loan = (struct loan){.image = {.ready = ready, .recall = recall, .data = loan}};
    replica_image_take(node->replica, &loan->image);
    cluster_wait(cluster, 5000, is_answered, loan, "the table");
}

static void work(struct cluster *cluster, struct node *node, unsigned rounds)
{
    for (unsigned i = 0; i < rounds; i++) {
        struct ask ask;
        char schedule[32];
        (void)snprintf(schedule, sizeof schedule, "job-%u", i % 50);
        ask_acquire(node, &ask, schedule, "agent", 600000);
        ask_wait(cluster, &ask);
        assert_int_equal(ask.code, OUTCOME_DONE);
        ask_release(node, &ask, schedule, ask.token);
        ask_wait(cluster, &ask);
    }
}

static struct node *open_cluster(struct cluster *cluster, uint64_t seed)
{
    cluster_open(cluster, 3, seed);
    cluster->snapshot_entry_bytes = 4096;
    cluster->snapshot_trailing = 8;
    cluster_start_all(cluster);
    return cluster_wait_leader(cluster);
}

static uint64_t schedules(const struct loan *loan)
{
    return lock_table_snapshot_schedules(loan->snapshot);
}

static void a_snapshot_waits_for_the_backup_to_return_its_view(void **state)
{
    (void)state;
    struct cluster cluster;
    struct loan loan;
    struct node *leader = open_cluster(&cluster, 61);
    work(&cluster, leader, 5);
    borrow(&cluster, leader, &loan);
    uint64_t before = node_status(leader).last_snapshot_index;
    assert_int_equal(schedules(&loan), 5);
    work(&cluster, leader, 150);
    cluster_run(&cluster, 1000);
    assert_int_equal(node_status(leader).last_snapshot_index, before);
    assert_int_equal(schedules(&loan), 5);
    assert_int_equal(loan.recalls, 0);
    cluster_run(&cluster, 2 * LIMIT_BACKUP_HOLD_MS);
    assert_int_equal(loan.recalls, 1);
    replica_image_give_back(leader->replica, &loan.image);
    cluster_run(&cluster, 1000);
    assert_true(node_status(leader).last_snapshot_index > before + 100);
    borrow(&cluster, leader, &loan);
    assert_int_equal(schedules(&loan), 50);
    replica_image_give_back(leader->replica, &loan.image);
    cluster_close(&cluster);
}

/* On a full disk the log needs the segments that a snapshot frees, so a slow backup must not delay the snapshot. */
static void a_full_disk_recalls_the_backups_view_at_once(void **state)
{
    (void)state;
    struct cluster cluster;
    struct loan loan;
    struct ask held;
    cluster_open(&cluster, 1, 64);
    cluster.segment_bytes = 256 * 1024;
    cluster.snapshot_trailing = 24;
    cluster_start_all(&cluster);
    struct node *node = cluster_wait_leader(&cluster);
    ask_acquire(node, &held, "kept", "agent", 6000000);
    ask_wait(&cluster, &held);
    cluster_run(&cluster, 3000); /* until the second segment is allocated */
    borrow(&cluster, node, &loan);
    struct sim_disk *disk = node->sim->disk;
    sim_disk_set_capacity(disk, sim_disk_used(disk) + 65536 - 1);
    cluster_run(&cluster, 3000);
    for (unsigned i = 0; i < 500; i++) { /* each renewal writes a block: eight segments in all */
        struct ask ask;
        ask_renew(node, &ask, "kept", held.token);
        ask_wait(&cluster, &ask);
        assert_int_equal(ask.code, OUTCOME_DONE);
        if (loan.recalls > 0 && loan.snapshot != nullptr) {
            loan.snapshot = nullptr;
            replica_image_give_back(node->replica, &loan.image);
        }
    }
    assert_int_equal(loan.recalls, 1);
    assert_string_equal(node->complaint, "");
    cluster_close(&cluster);
}

static bool has_another_table(void *arg)
{
    const struct node *node = arg;
    return node->replica->table != node->replica->backup_view->table;
}

/* A member is cut off while a backup holds its view, and then receives a snapshot. */
static void an_installed_snapshot_leaves_the_backups_view_intact(void **state)
{
    (void)state;
    struct cluster cluster;
    struct loan loan;
    struct node *leader = open_cluster(&cluster, 62);
    struct node *away = cluster_other(&cluster, leader);
    work(&cluster, leader, 5);
    cluster_wait_applied(&cluster, away, leader->applied);
    borrow(&cluster, away, &loan);
    sim_node_pause(away->sim, 60000 * SIM_MS);
    work(&cluster, leader, 200);
    cluster_wait(&cluster, 120000, has_another_table, away, "an install");
    assert_int_equal(schedules(&loan), 5);
    replica_image_give_back(away->replica, &loan.image);
    work(&cluster, leader, 5);
    cluster_close(&cluster);
}

static bool is_closed(void *arg)
{
    const struct node *node = arg;
    return node->closed;
}

static void a_replica_closes_only_after_the_backup_returns_its_view(void **state)
{
    (void)state;
    struct cluster cluster;
    struct loan loan;
    struct node *leader = open_cluster(&cluster, 63);
    struct node *other = cluster_other(&cluster, leader);
    borrow(&cluster, other, &loan);
    node_stop(other);
    cluster_run(&cluster, 10000);
    assert_false(other->closed);
    replica_image_give_back(other->replica, &loan.image);
    cluster_wait(&cluster, 5000, is_closed, other, "it to close");
    loan = (struct loan){.image = {.ready = ready, .data = &loan}};
    node_stop(leader);
    replica_image_take(leader->replica, &loan.image);
    cluster_wait(&cluster, 20000, is_closed, leader, "it to close");
    assert_int_equal(loan.calls, 1);
    assert_null(loan.snapshot);
    cluster_close(&cluster);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_snapshot_waits_for_the_backup_to_return_its_view),
        cmocka_unit_test(a_full_disk_recalls_the_backups_view_at_once),
        cmocka_unit_test(an_installed_snapshot_leaves_the_backups_view_intact),
        cmocka_unit_test(a_replica_closes_only_after_the_backup_returns_its_view),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
