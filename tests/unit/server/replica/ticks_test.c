/* The leader opens and closes planned firings: on time, across outages and steps of the clock, and in bounded portions. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "firings.h"

#define LATE_MS 400 /* a turn, a commit, and the simulator's late timers */

static void expect_record(struct firing_image record, int64_t planned_s, enum firing_state state,
                          enum firing_reason reason)
{
    assert_int_equal(record.planned_s, planned_s);
    assert_string_equal(firing_state_name(record.state), firing_state_name(state));
    assert_string_equal(firing_reason_name(record.reason), firing_reason_name(reason));
}

/* The firings that the ledger accounts for with this reason. */
static uint64_t count_firings(struct node *node, const char *schedule, enum firing_reason reason)
{
    uint64_t n = 0;
    for (size_t i = 0; i < ledger_size(node, schedule); i++) {
        struct firing_image record = ledger_record(node, schedule, i);
        n += record.reason == reason ? record.count : 0;
    }
    return n;
}

static void a_firing_is_opened_and_closed_on_time(void **state)
{
    (void)state;
    struct cluster cluster;
    struct node *leader = firings_begin(&cluster, 3, 920);
    struct declaration declaration = declaration_cron("10 0 13 * * *", "Europe/Berlin");
    declaration.definition.window_ms = 5000;
    declare(cluster_other(&cluster, leader), "job", declaration);
    firings_run_until(&cluster, NOON_S + 9, 800);
    assert_int_equal(ledger_size(leader, "job"), 0);
    firings_run_until(&cluster, NOON_S + 10, LATE_MS);
    expect_record(ledger_record(leader, "job", 0), NOON_S + 10, FIRING_OPEN, FIRING_REASON_NOBODY_ASKED);
    uint64_t index = node_status(leader).applied_index;
    firings_run_until(&cluster, NOON_S + 16, 800);
    assert_int_equal(node_status(leader).applied_index, index); /* nothing is written meanwhile */
    firings_run_until(&cluster, NOON_S + 17, LATE_MS);
    expect_record(ledger_record(leader, "job", 0), NOON_S + 10, FIRING_MISSED, FIRING_REASON_NOBODY_ASKED);
    assert_int_equal(cursor_s(leader, "job"), NOON_S + 10 + 24 * HOUR_S);
    cluster_close(&cluster);
}

static void a_leader_with_a_wrong_clock_invents_no_firing(void **state)
{
    (void)state;
    struct cluster cluster;
    struct node *leader = firings_begin(&cluster, 3, 921);
    declare(leader, "job", declaration_cron("@hourly", "UTC"));
    leader->sim->wall_ms += 24 * HOUR_S * 1000;
    cluster_run(&cluster, 3000);
    assert_int_equal(ledger_size(leader, "job"), 0);
    struct request named;
    request_acquire(leader, &named, (struct acquire_command){.schedule_id = slice_of("job"), .wants_firing = true}, 0);
    expect_granted(&cluster, &named.ask);
    assert_string_equal(named.granted, "2027-03-01T12:00:00Z");
    cluster_close(&cluster);
}

static void nothing_is_recorded_or_named_without_an_agreed_time(void **state)
{
    (void)state;
    struct cluster cluster;
    struct node *leader = firings_begin(&cluster, 3, 922);
    for (unsigned i = 0; i < cluster.n; i++) {
        cluster.nodes[i].sim->wall_ms += (i + 1) * HOUR_S * 1000;
    }
    cluster_run(&cluster, 2000);
    declare(leader, "job", declaration_every(1000));
    struct request named;
    request_acquire(leader, &named, (struct acquire_command){.schedule_id = slice_of("job"), .wants_firing = true}, 0);
    expect_refused(&cluster, &named.ask, OUTCOME_NOT_READY);
    cluster_run(&cluster, 3000);
    assert_int_equal(ledger_size(leader, "job"), 0);

    firings_set_time(&cluster, NOON_S + 100);
    firings_run_until(&cluster, NOON_S + 103, LATE_MS);
    assert_int_equal(cursor_s(leader, "job"), NOON_S + 104);
    assert_uint_in_range(ledger_size(leader, "job"), 2, 3); /* only from when the clocks agreed */
    cluster_close(&cluster);
}

static void an_outage_of_a_year_is_one_record(void **state)
{
    (void)state;
    const int64_t year_s = 365 * 24 * HOUR_S;
    struct cluster cluster;
    struct node *leader = firings_begin(&cluster, 3, 923);
    struct declaration kept = declaration_cron("*/10 * * * * *", "America/New_York");
    kept.is_admin = kept.definition.is_enforced = true; /* so that the timetable doesn't expire */
    declare(leader, "job", kept);
    kept.definition.window_ms = LIMIT_WINDOW_MS;
    declare(leader, "long", kept);
    for (unsigned i = 0; i < cluster.n; i++) {
        node_kill(&cluster.nodes[i], SIM_KILLED);
        cluster.nodes[i].sim->wall_ms += year_s * 1000;
    }
    cluster_start_all(&cluster);
    leader = cluster_wait_leader(&cluster);
    firings_run_until(&cluster, NOON_S + year_s + 9, 0);
    assert_int_equal(ledger_size(leader, "job"), 2);
    expect_record(ledger_record(leader, "job", 0), NOON_S + year_s, FIRING_OPEN, FIRING_REASON_SERVICE_DOWN);
    expect_record(ledger_record(leader, "job", 1), NOON_S + year_s - 10, FIRING_MISSED, FIRING_REASON_SERVICE_DOWN);
    assert_int_equal(ledger_record(leader, "job", 1).first_s, NOON_S + 10);
    assert_int_equal(count_firings(leader, "job", FIRING_REASON_SERVICE_DOWN), year_s / 10);
    assert_int_equal(count_firings(leader, "long", FIRING_REASON_SERVICE_DOWN), year_s / 10);
    assert_int_equal(ledger_size(leader, "long"), LIMIT_OPEN_FIRINGS + 1);
    firings_run_until(&cluster, NOON_S + year_s + 10, LATE_MS);
    expect_record(ledger_record(leader, "job", 0), NOON_S + year_s + 10, FIRING_OPEN, FIRING_REASON_NOBODY_ASKED);
    cluster_close(&cluster);
}

static void a_pause_of_the_leader_counts_as_an_outage(void **state)
{
    (void)state;
    struct cluster cluster;
    struct node *node = firings_begin(&cluster, 1, 924);
    declare(node, "job", declaration_every(5000));
    firings_run_until(&cluster, NOON_S + 7, 0);
    sim_node_pause(node->sim, 10000 * SIM_MS);
    firings_run_until(&cluster, NOON_S + 20, LATE_MS);
    expect_record(ledger_record(node, "job", 3), NOON_S + 5, FIRING_MISSED, FIRING_REASON_NOBODY_ASKED);
    expect_record(ledger_record(node, "job", 2), NOON_S + 10, FIRING_MISSED, FIRING_REASON_SERVICE_DOWN);
    expect_record(ledger_record(node, "job", 1), NOON_S + 15, FIRING_OPEN, FIRING_REASON_SERVICE_DOWN);
    expect_record(ledger_record(node, "job", 0), NOON_S + 20, FIRING_OPEN, FIRING_REASON_NOBODY_ASKED);
    cluster_close(&cluster);
}

/* The old leader has the longest log, so whatever it proposed is committed afterwards. */
static void a_lost_majority_counts_as_an_outage(void **state)
{
    (void)state;
    struct cluster cluster;
    struct node *leader = firings_begin(&cluster, 3, 929);
    declare(leader, "job", declaration_every(10000));
    firings_run_until(&cluster, NOON_S + 9, 850);
    struct node *follower = cluster_other(&cluster, leader);
    node_kill(follower, SIM_KILLED);
    node_kill(cluster_other(&cluster, leader), SIM_KILLED);
    firings_run_until(&cluster, NOON_S + 15, 0);
    node_start(follower);
    firings_run_until(&cluster, NOON_S + 19, 0);
    expect_record(ledger_record(leader, "job", 0), NOON_S + 10, FIRING_OPEN, FIRING_REASON_SERVICE_DOWN);
    cluster_close(&cluster);
}

static void the_cursor_follows_a_clock_that_goes_forward_and_back(void **state)
{
    (void)state;
    struct cluster cluster;
    struct node *leader = firings_begin(&cluster, 3, 925);
    declare(leader, "job", declaration_cron("* * * * *", "UTC"));
    firings_set_time(&cluster, NOON_S + HOUR_S + 10);
    cluster_run(&cluster, 2000);
    assert_int_equal(count_firings(leader, "job", FIRING_REASON_NOBODY_ASKED), 60); /* the service was up */
    firings_set_time(&cluster, NOON_S + 10);
    cluster_run(&cluster, 2000);
    assert_int_equal(cursor_s(leader, "job"), NOON_S + 60);
    firings_run_until(&cluster, NOON_S + 60, LATE_MS);
    expect_record(ledger_record(leader, "job", 0), NOON_S + 60, FIRING_OPEN, FIRING_REASON_NOBODY_ASKED);
    cluster_close(&cluster);
}

static void restart(struct node *node)
{
    node_kill(node, SIM_KILLED);
    node_start(node);
    (void)cluster_wait_leader(node->cluster);
}

static void zones_may_go_missing_and_change(void **state)
{
    (void)state;
    char directory[] = "/tmp/baton-zones-XXXXXX";
    char path[64];
    assert_non_null(mkdtemp(directory));
    assert_int_equal(setenv("TZDIR", directory, 1), 0);
    (void)snprintf(path, sizeof path, "%s/Here", directory);
    assert_int_equal(symlink("/usr/share/zoneinfo/Europe/London", path), 0);
    struct cluster cluster;
    struct node *node = firings_begin(&cluster, 1, 926);
    declare(node, "daily", declaration_cron("0 15 * * *", "Here"));
    declare(node, "local", declaration_cron("*/10 * * * * *", "Here"));
    declare(node, "utc", declaration_every(10000));
    assert_int_equal(cursor_s(node, "daily"), NOON_S + 3 * HOUR_S);

    assert_int_equal(unlink(path), 0);
    restart(node);
    firings_run_until(&cluster, NOON_S + 21, 0);
    assert_true(slice_is_present(node_status(node).unusable_timetable));
    assert_int_equal(ledger_size(node, "local"), 0);
    assert_int_equal(ledger_size(node, "utc"), 2);
    (void)take(node, "local", "manual");

    assert_int_equal(symlink("/usr/share/zoneinfo/Europe/London", path), 0);
    firings_run_until(&cluster, NOON_S + 29, 0);
    assert_false(slice_is_present(node_status(node).unusable_timetable));
    assert_int_equal(ledger_size(node, "local"), 2);

    assert_int_equal(unlink(path), 0);
    assert_int_equal(symlink("/usr/share/zoneinfo/Europe/Berlin", path), 0);
    cluster_run(&cluster, 62000);
    assert_int_equal(cursor_s(node, "daily"), NOON_S + 2 * HOUR_S);
    cluster_close(&cluster);
    assert_int_equal(unsetenv("TZDIR"), 0);
    assert_int_equal(unlink(path), 0);
    assert_int_equal(rmdir(directory), 0);
}

enum { MANY = 1000 };

static size_t count_opened(struct node *node)
{
    size_t n = 0;
    for (unsigned i = 0; i < MANY; i++) {
        char name[16];
        (void)snprintf(name, sizeof name, "job-%u", i);
        n += cursor_s(node, name) > NOON_S + 60;
    }
    return n;
}

static bool some_are_opened(void *node)
{
    return cursor_s(node, "job-0") > NOON_S + 60 ||
           firings_now_ms(((struct node *)node)->cluster) > (NOON_S + 60) * 1000;
}

static void requests_do_not_wait_for_many_ticks(void **state)
{
    (void)state;
    struct cluster cluster;
    struct node *leader = firings_begin(&cluster, 3, 927);
    struct request *requests = calloc(MANY, sizeof *requests);
    for (unsigned i = 0; i < MANY; i++) {
        char name[16];
        (void)snprintf(name, sizeof name, "job-%u", i);
        request_put(leader, &requests[i], name, declaration_every(60000));
    }
    expect_done(&cluster, &requests[MANY - 1].ask);
    firings_run_until(&cluster, NOON_S + 59, 0);
    cluster_wait(&cluster, 2000, some_are_opened, leader, "the minute");
    (void)take(leader, "other", "client");
    assert_true(count_opened(leader) < MANY / 2);
    cluster_run(&cluster, 2000);
    assert_int_equal(count_opened(leader), MANY);
    cluster_close(&cluster);
    free(requests);
}

/* After an outage the leader catches up on many timetables in portions. Three of them change before it gets there. */
static void a_change_right_after_an_outage_keeps_its_records(void **state)
{
    (void)state;
    struct cluster cluster;
    struct node *node = firings_begin(&cluster, 1, 929);
    struct request *requests = calloc(MANY, sizeof *requests);
    for (unsigned i = 0; i < MANY; i++) {
        char name[16];
        (void)snprintf(name, sizeof name, "job-%u", i);
        request_put(node, &requests[i], name, declaration_every(60000));
    }
    expect_done(&cluster, &requests[MANY - 1].ask);
    struct declaration hourly = declaration_cron("@hourly", "UTC");
    declare(node, "put", hourly);
    declare(node, "inline", hourly);
    hourly.definition.window_ms = LIMIT_WINDOW_MS;
    declare(node, "open", hourly);
    node_kill(node, SIM_KILLED);
    node->sim->wall_ms += (40 * HOUR_S + 600) * 1000;
    cluster_start_all(&cluster);
    node = cluster_wait_leader(&cluster);

    const struct declaration yearly = declaration_cron("@yearly", "UTC");
    assert_int_equal(cursor_s(node, "put"), NOON_S + HOUR_S);
    request_put(node, &requests[0], "put", yearly);
    request_put(node, &requests[1], "open", yearly);
    const struct acquire_command acquire = {
        .schedule_id = slice_of("inline"), .holder = slice_of("a"), .ttl_ms = 60000, .declaration = &yearly};
    request_acquire(node, &requests[2], acquire, 0);
    expect_done(&cluster, &requests[2].ask);
    cluster_run(&cluster, 3000);
    assert_int_equal(count_firings(node, "put", FIRING_REASON_SERVICE_DOWN), 40);
    assert_int_equal(count_firings(node, "open", FIRING_REASON_SERVICE_DOWN), 40);
    assert_int_equal(count_firings(node, "inline", FIRING_REASON_SERVICE_DOWN), 40);
    cluster_close(&cluster);
    free(requests);
}

static void an_unchanged_declaration_writes_nothing(void **state)
{
    (void)state;
    struct cluster cluster;
    struct node *leader = firings_begin(&cluster, 3, 928);
    struct declaration daily = declaration_cron("@daily", "UTC");
    declare(leader, "job", daily);
    uint64_t index = node_status(leader).applied_index;
    struct request same, other;
    for (unsigned i = 0; i < cluster.n; i++) {
        request_put(&cluster.nodes[i], &same, "job", daily);
        expect_done(&cluster, &same.ask);
        assert_true(same.repeated);
    }
    cluster_run(&cluster, 500);
    assert_int_equal(node_status(leader).applied_index, index);

    /* While a change is uncommitted, a declaration that equals the stored one must be written, too. */
    request_put(leader, &other, "job", declaration_cron("@hourly", "UTC"));
    request_put(leader, &same, "job", daily);
    expect_done(&cluster, &same.ask);
    assert_false(same.repeated);
    assert_int_equal(cursor_s(leader, "job"), NOON_S + 12 * HOUR_S);

    /* A leader without a majority may have a stale table, so it must not confirm the declaration as unchanged. */
    node_kill(cluster_other(&cluster, leader), SIM_KILLED);
    node_kill(cluster_other(&cluster, leader), SIM_KILLED);
    cluster_run(&cluster, 100);
    request_put(leader, &same, "job", daily);
    ask_wait(&cluster, &same.ask);
    assert_int_not_equal(same.ask.status, OPERATION_APPLIED);
    cluster_close(&cluster);
}

/* An acquire adds "DST=cron" to the timetable in the last minutes of summer time, while a firing is open. */
static void the_dst_marker_plans_the_repeated_hour(void **state)
{
    (void)state;
    const int64_t back_s = 1824944400; /* 2027-10-31T01:00:00Z, when 03:00 becomes 02:00 in Berlin */
    struct cluster cluster;
    struct node *leader = firings_begin(&cluster, 3, 929);
    firings_set_time(&cluster, back_s - 125);
    cluster_run(&cluster, 2000);
    struct declaration plain = declaration_cron("*/2 0-6 * * *", "Europe/Berlin");
    struct declaration marked = declaration_cron("DST=cron */2 0-6 * * *", "Europe/Berlin");
    declare(leader, "job", plain);
    firings_run_until(&cluster, back_s - 40, 0);
    assert_int_equal(cursor_s(leader, "job"), back_s + HOUR_S);

    struct request request;
    marked.keeps_existing = true;
    struct acquire_command acquire = {.schedule_id = slice_of("job"), .wants_firing = true, .declaration = &marked};
    request_acquire(leader, &request, acquire, 0);
    expect_done(&cluster, &request.ask);
    assert_string_equal(request.granted, "2027-10-31T00:58:00Z");
    assert_int_equal(cursor_s(leader, "job"), back_s);

    /* A host that declares the timetable without the marker still gets its firing from the stored timetable. */
    firings_run_until(&cluster, back_s, LATE_MS);
    expect_record(ledger_record(leader, "job", 0), back_s, FIRING_OPEN, FIRING_REASON_NOBODY_ASKED);
    acquire.declaration = &plain;
    request_acquire(cluster_other(&cluster, leader), &request, acquire, 0);
    ask_wait(&cluster, &request.ask);
    assert_int_equal(request.ask.code, OUTCOME_LOCK_HELD);
    expect_record(ledger_record(leader, "job", 0), back_s, FIRING_OPEN, FIRING_REASON_PREVIOUS_RUNNING);
    assert_int_equal(cursor_s(leader, "job"), back_s + 120);
    cluster_close(&cluster);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_firing_is_opened_and_closed_on_time),
        cmocka_unit_test(a_leader_with_a_wrong_clock_invents_no_firing),
        cmocka_unit_test(nothing_is_recorded_or_named_without_an_agreed_time),
        cmocka_unit_test(an_outage_of_a_year_is_one_record),
        cmocka_unit_test(a_pause_of_the_leader_counts_as_an_outage),
        cmocka_unit_test(a_lost_majority_counts_as_an_outage),
        cmocka_unit_test(the_cursor_follows_a_clock_that_goes_forward_and_back),
        cmocka_unit_test(zones_may_go_missing_and_change),
        cmocka_unit_test(requests_do_not_wait_for_many_ticks),
        cmocka_unit_test(a_change_right_after_an_outage_keeps_its_records),
        cmocka_unit_test(an_unchanged_declaration_writes_nothing),
        cmocka_unit_test(the_dst_marker_plans_the_repeated_hour),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
