/* Refusals that change no state need no log entry. The leader responds after a round that confirms its leadership, so a
 * refusal is never stale. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "firings.h"
#include "replica/requests/refusals.h"

static const struct wanted rival = {.schedule = "job", .holder = "rival", .key = "rival-1"};

static uint64_t last_index(struct node *node)
{
    return raft_last_index(&node->replica->raft);
}

static void isolate(struct cluster *cluster, const struct node *node)
{
    for (unsigned i = 0; i < cluster->n; i++) {
        sim_network_block(&cluster->world, node->sim->index, i, true);
        sim_network_block(&cluster->world, i, node->sim->index, true);
    }
}

static void set_write_ms(struct cluster *cluster, uint64_t ms)
{
    for (unsigned i = 0; i < cluster->n; i++) {
        sim_disk_set_write_ns(cluster->nodes[i].sim->disk, ms * SIM_MS);
    }
}

static bool holds_back(void *arg)
{
    const struct node *node = arg;
    return refusals_pending(node->replica);
}

static bool another_leads(void *arg)
{
    struct node *old = arg;
    for (unsigned i = 0; i < old->cluster->n; i++) {
        struct node *node = &old->cluster->nodes[i];
        if (node != old && node_status(node).role == REPLICA_LEADER && node_status(node).ready) {
            return true;
        }
    }
    return false;
}

static void refusals_need_no_entry_on_any_node(void **state)
{
    (void)state;
    for (unsigned n = 1; n <= 5; n += 2) {
        struct cluster cluster;
        struct node *leader = firings_begin(&cluster, n, 900 + n);
        (void)take(leader, "job", "first");
        uint64_t before = last_index(leader);
        struct ask asks[20];
        for (unsigned i = 0; i < 20; i++) {
            ask_wanted(&cluster.nodes[i % n], &asks[i], &(struct wanted){.schedule = "job", .holder = "rival"});
        }
        for (unsigned i = 0; i < 20; i++) {
            expect_refused(&cluster, &asks[i], OUTCOME_LOCK_HELD);
        }
        assert_int_equal(last_index(leader), before);
        cluster_close(&cluster);
    }
}

static void a_deposed_leader_refuses_nothing(void **state)
{
    (void)state;
    struct cluster cluster;
    struct node *old = firings_begin(&cluster, 3, 911);
    (void)take(old, "job", "first");
    isolate(&cluster, old);
    struct ask ask;
    ask_wanted(old, &ask, &rival);
    cluster_wait(&cluster, 100, holds_back, old, "the refusal waits for its round");
    cluster_wait(&cluster, 20000, another_leads, old, "another leader");
    expect_status(&cluster, &ask, OPERATION_NO_LEADER);
    cluster_close(&cluster);
}

/* A request is in the log, after another grant and its revocation, when its retry arrives. Judged by the table alone,
 * the retry would be refused once that other grant is applied, just before the original request gets the lock. */
static void a_retry_is_decided_after_its_original_request(void **state)
{
    (void)state;
    struct cluster cluster;
    struct node *leader = firings_begin(&cluster, 3, 912);
    set_write_ms(&cluster, 50);
    struct ask other, revoke, first, retry;
    ask_wanted(leader, &other, &(struct wanted){.schedule = "job", .holder = "other"});
    cluster_run(&cluster, 20);
    ask_revoke(leader, &revoke, "job", true);
    ask_wanted(leader, &first, &rival);
    expect_granted(&cluster, &other);
    assert_false(first.answered);
    ask_wanted(leader, &retry, &rival);
    expect_granted(&cluster, &first);
    expect_granted(&cluster, &retry);
    assert_int_equal(retry.token, first.token);
    cluster_close(&cluster);
}

static void a_refusal_that_is_overturned_is_proposed(void **state)
{
    (void)state;
    struct cluster cluster;
    struct node *leader = firings_begin(&cluster, 3, 913);
    struct ask first, ask;
    ask_wanted(leader, &first, &(struct wanted){.schedule = "job", .holder = "first", .ttl_ms = 30000});
    expect_granted(&cluster, &first);
    cluster_run(&cluster, 29950);
    for (unsigned i = 0; i < 3; i++) {
        sim_network_slow(&cluster.world, i, leader->sim->index, 100 * SIM_MS, 0);
    }
    ask_wanted(leader, &ask, &rival);
    cluster_wait(&cluster, 10, holds_back, leader, "the lock is still held");
    expect_granted(&cluster, &ask); /* the lock expires during the round, before any entry records that */
    cluster_close(&cluster);
}

/* While no lock is held, state time advances only once a minute. */
static void a_cool_down_ends_between_entries(void **state)
{
    (void)state;
    struct cluster cluster;
    struct node *leader = firings_begin(&cluster, 3, 914);
    struct policy policy = policy_of(1);
    policy.min_hold_ms = 10000;
    struct ask ask;
    ask_policy(leader, &ask, "job", &policy);
    expect_done(&cluster, &ask);
    ask_released(leader, "job", take(leader, "job", "first"), RUN_SUCCEEDED);
    uint64_t before = last_index(leader);
    cluster_run(&cluster, 9000);
    ask_wanted(leader, &ask, &rival);
    expect_refused(&cluster, &ask, OUTCOME_COOLING_DOWN);
    assert_int_equal(last_index(leader), before);
    cluster_run(&cluster, 1000);
    ask_wanted(leader, &ask, &rival);
    expect_granted(&cluster, &ask);
    cluster_close(&cluster);
}

static void a_reason_for_the_ledger_is_written_once(void **state)
{
    (void)state;
    struct cluster cluster;
    struct node *leader = firings_begin(&cluster, 3, 915);
    declare(leader, "job", declaration_cron("0 * * * *", "UTC"));
    struct ask freeze;
    ask_freeze(leader, &freeze, "job");
    expect_done(&cluster, &freeze);
    cluster_run(&cluster, 100);
    uint64_t before = last_index(leader);
    for (unsigned i = 0; i < 3; i++) {
        struct request request;
        request_acquire(leader, &request,
                        (struct acquire_command){.schedule_id = slice_of("job"), .wants_firing = true}, 0);
        expect_refused(&cluster, &request.ask, OUTCOME_FROZEN);
        assert_int_equal(ledger_record(leader, "job", 0).reason, FIRING_REASON_FROZEN);
        assert_int_equal(last_index(leader), before + 1);
    }
    cluster_close(&cluster);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(refusals_need_no_entry_on_any_node),
        cmocka_unit_test(a_deposed_leader_refuses_nothing),
        cmocka_unit_test(a_retry_is_decided_after_its_original_request),
        cmocka_unit_test(a_refusal_that_is_overturned_is_proposed),
        cmocka_unit_test(a_cool_down_ends_between_entries),
        cmocka_unit_test(a_reason_for_the_ledger_is_written_once),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
