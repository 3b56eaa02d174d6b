/* Which jobs to trigger so that a child can start. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <stdio.h>

#include "core/status/derive.h"
#include "status_fixture.h"

static int64_t last_instant_s(void *arg, const struct timetable_definition *definition, int64_t at_s)
{
    (void)arg, (void)at_s;
    assert_int_equal(definition->every_ms, HOUR_MS);
    return T0_S;
}

static struct ancestors find(struct fixture *f, const struct permit *permit, const char *after)
{
    const struct ancestor_query query = {
        .permit = permit, .after = slice_of(after), .now = now_of(f), .last_instant_s = last_instant_s};
    return status_find_ancestors(f->table, &query);
}

/* Each letter is the id of a job. */
static void expect_ids(struct ancestors found, const char *letters)
{
    assert_int_equal(found.count, strlen(letters));
    for (size_t i = 0; i < found.count; i++) {
        expect_text(found.list[i].id, (char[]){letters[i], 0});
    }
}

static void a_shared_ancestor_comes_first_and_once(void **state)
{
    (void)state;
    struct fixture f;
    firings_open(&f);
    firings_add_job(&f, "a", HOURLY, slice_of("c\n"));
    firings_add_job(&f, "b", HOURLY, slice_of("c\n"));
    expect_ids(find(&f, NULL, "a\nb\n"), "cab");
    fixture_close(&f);
}

static void a_cycle_names_each_job_once(void **state)
{
    (void)state;
    struct fixture f;
    firings_open(&f);
    firings_add_job(&f, "a", HOURLY, slice_of("b\n"));
    firings_add_job(&f, "b", HOURLY, slice_of("a\n"));
    expect_ids(find(&f, NULL, "a\n"), "ba");
    fixture_close(&f);
}

static void a_job_outside_the_permit_does_not_show_its_parents(void **state)
{
    (void)state;
    struct fixture f;
    const struct slice prefix = slice_of("a");
    firings_open(&f);
    firings_add_job(&f, "a", HOURLY, slice_of("b\n"));
    firings_add_job(&f, "b", HOURLY, slice_of("c\n"));
    expect_ids(find(&f, NULL, "a\n"), "cba");
    expect_ids(find(&f, &(struct permit){.prefixes = &prefix, .n_prefixes = 1}, "a\n"), "ba");
    fixture_close(&f);
}

static void only_a_rolling_parent_that_has_fired_has_a_round(void **state)
{
    (void)state;
    struct fixture f;
    open_rolling(&f, false);
    assert_false(find(&f, NULL, "job\n").list[0].has_round);
    tick_all_at(&f, 0);
    const struct ancestors found = find(&f, NULL, "job\nunknown\n");
    assert_int_equal(found.count, 2);
    assert_true(found.list[0].has_round);
    assert_false(found.list[1].has_round);
    fixture_close(&f);
}

/* ---- parents that are running or waiting ---- */

static const struct constraints all_at_once = {.parallel = PARALLEL_ALL};

static struct ancestor find_job(struct fixture *f)
{
    const struct ancestors found = find(f, NULL, "job\n");
    assert_int_equal(found.count, 1);
    return found.list[0];
}

static void trigger(struct fixture *f, const char *id)
{
    const struct trigger_command command = {.schedule_id = slice_of(id), .idempotency_key = slice_of("key")};
    expect_code(fixture_apply(f, &(struct command){COMMAND_TRIGGER, .trigger = command}), OUTCOME_DONE);
}

static void a_parent_that_has_succeeded_is_left_out(void **state)
{
    (void)state;
    struct fixture f;
    firings_open_with(&f, HOURLY);
    firings_tick_at(&f, 0);
    firings_run(&f, 0, RUN_SUCCEEDED);
    expect_ids(find(&f, NULL, "job\na\n"), "a");
    fixture_close(&f);
}

static void the_search_ends_at_a_running_parent_unless_it_has_to_start_again(void **state)
{
    (void)state;
    struct fixture f;
    firings_open_with(&f, HOURLY);
    firings_tick_at(&f, 0);
    (void)firings_grant(&f, (struct firing_ask){0});
    firings_add_job(&f, "job", HOURLY, slice_of("a\n"));
    assert_true(find_job(&f).is_pending);
    trigger(&f, "job");
    const struct ancestors found = find(&f, NULL, "job\n");
    assert_int_equal(found.count, 2);
    expect_text(found.list[0].id, "a");
    fixture_close(&f);
}

static int64_t second_instant_s(void *arg, const struct timetable_definition *definition, int64_t at_s)
{
    return last_instant_s(arg, definition, at_s) + HOUR_MS / 1000;
}

/* The child needs the second of two firings, which have both failed. */
static void a_rerun_ends_the_search_only_if_it_repeats_the_firing_that_the_child_needs(void **state)
{
    (void)state;
    for (int is_needed = 0; is_needed <= 1; is_needed++) {
        struct fixture f;
        firings_open_with(&f, HOURLY);
        for (int64_t at_s = 0; at_s <= 3600; at_s += 3600) {
            firings_tick_at(&f, at_s);
            firings_run(&f, at_s, RUN_FAILED);
        }
        const struct trigger_command rerun = {slice_of("job"), slice_of("key"),
                                              .rerun_of_s = T0_S + (is_needed ? 3600 : 0)};
        expect_code(fixture_apply(&f, &(struct command){COMMAND_TRIGGER, .trigger = rerun}), OUTCOME_DONE);
        char name[FIRING_NAME_BYTES];
        (void)firing_name(&f.outcome.firing->record, name);
        struct command acquire = firings_acquire_command(&f, (struct firing_ask){.occurrence = name});
        acquire.acquire.knows_reruns = true;
        expect_code(fixture_apply(&f, &acquire), OUTCOME_DONE);
        firings_add_job(&f, "job", HOURLY, slice_of("a\n"));

        const struct ancestor_query query = {
            .after = slice_of("job\n"), .now = now_of(&f), .last_instant_s = second_instant_s};
        assert_int_equal(status_find_ancestors(f.table, &query).count, is_needed ? 1 : 2);
        fixture_close(&f);
    }
}

static void the_search_ends_at_a_rolling_parent_that_runs_on_one_host(void **state)
{
    (void)state;
    struct fixture f;
    firings_open(&f);
    join_with(&f, "h1", all_at_once);
    join_with(&f, "h2", all_at_once);
    tick_all_at(&f, 0);
    expect_code(member_ask(&f, "h1", FIRING_REASON_NONE), OUTCOME_DONE);
    member_run(&f, "h2", RUN_SUCCEEDED);
    join_with(&f, "h2", (struct constraints){.parallel = PARALLEL_ALL, .after = slice_of("a\n")});
    assert_true(find_job(&f).is_pending);
    drain(&f, "h1"); /* a drain lets the run finish */
    assert_true(find_job(&f).is_pending);
    fixture_close(&f);
}

static void a_parent_that_was_locked_by_hand_still_needs_its_parents(void **state)
{
    (void)state;
    struct fixture f;
    firings_open(&f);
    (void)fixture_grant(&f, (struct ask){.id = "a", .ttl_ms = MINUTE_MS});
    firings_add_job(&f, "a", HOURLY, slice_of("b\n"));
    const struct ancestors found = find(&f, NULL, "a\n");
    expect_ids(found, "ba");
    assert_false(found.list[0].is_pending);
    assert_true(found.list[1].is_pending);
    fixture_close(&f);
}

static void a_parent_whose_next_attempt_is_late_is_pending(void **state)
{
    (void)state;
    struct fixture f;
    firings_open_with(&f, (struct timetable_definition){.every_ms = HOUR_MS, .max_attempts = 2});
    firings_tick_at(&f, 0);
    firings_run(&f, 0, RUN_FAILED);
    entry_at(&f, STATUS_RETRY_MS / 1000 + 1);
    expect_state(&f, "failing");
    assert_false(job.cause.retry.pending.is_waiting);
    assert_true(find_job(&f).is_pending);
    fixture_close(&f);
}

static void hosts_that_wait_in_a_halted_round_are_not_pending(void **state)
{
    (void)state;
    struct fixture f;
    open_rolling(&f, true);
    tick_all_at(&f, 0);
    assert_true(find_job(&f).is_pending);
    member_run(&f, "h1", RUN_FAILED);
    assert_false(find_job(&f).is_pending);
    fixture_close(&f);
}

/* "a" runs after "b", and "b" and "c" run after "job". The search reaches "job" a second time from "c". */
static void expect_descendants_to_await(struct fixture *f, bool awaits)
{
    firings_add_job(f, "a", HOURLY, slice_of("b\n"));
    firings_add_job(f, "b", HOURLY, slice_of("job\nunknown\n"));
    firings_add_job(f, "c", HOURLY, slice_of("job\n"));
    const struct ancestors found = find(f, NULL, "a\nc\n");
    const char *const ids[] = {"job", "unknown", "b", "a", "c"};
    assert_int_equal(found.count, 5);
    for (size_t i = 0; i < found.count; i++) {
        expect_text(found.list[i].id, ids[i]);
        assert_int_equal(found.list[i].has_awaited_ancestor, awaits && i >= 2);
    }
}

static void all_descendants_await_a_pending_job(void **state)
{
    (void)state;
    struct fixture f;
    open_with_agents(&f);
    expect_descendants_to_await(&f, false);
    trigger(&f, "job");
    expect_descendants_to_await(&f, true);
    fixture_close(&f);
}

static void all_descendants_await_a_job_that_lacks_a_host(void **state)
{
    (void)state;
    struct fixture f;
    firings_open(&f);
    join_with(&f, "h1", (struct constraints){.parallel = 1, .staging = STAGING_FIXED, .stage = 1});
    expect_descendants_to_await(&f, false);
    time_out(&f, "h1");
    assert_true(find_job(&f).lacks_host);
    assert_false(find_job(&f).is_pending);
    expect_descendants_to_await(&f, true);
    fixture_close(&f);
}

/* ---- pauses and drains ---- */

static void the_pause_of_a_drained_host_does_not_hold_a_parent(void **state)
{
    (void)state;
    struct fixture f;
    open_rolling(&f, false);
    expect_code(fixture_put_freeze(&f, "job@h1", HOUR_MS), OUTCOME_DONE);
    expect_text(find_job(&f).hold.scope, "job@h1");
    drain(&f, "h1");
    expect_text(find_job(&f).hold.scope, NULL);
    fixture_close(&f);
}

static void the_pause_of_one_host_does_not_hold_a_running_parent(void **state)
{
    (void)state;
    struct fixture f;
    open_rolling(&f, false);
    tick_all_at(&f, 0);
    expect_code(fixture_put_freeze(&f, "job@h2", HOUR_MS), OUTCOME_DONE);
    expect_text(find_job(&f).held_host, "h2");
    expect_code(member_ask(&f, "h1", FIRING_REASON_NONE), OUTCOME_DONE);
    expect_text(find_job(&f).held_host, NULL);
    fixture_close(&f);
}

/* ---- results that a restore has lost ---- */

/* Restores the current state, and lets the locks that it contains expire. All jobs are paused afterwards. */
static void restore(struct fixture *f)
{
    lock_table_revive(f->table, &(struct revival){.wall_ms = firings_wall_ms(f), .reason = slice_of("restored")});
    f->now_ms += 2 * MINUTE_MS;
    fixture_tick(f);
}

static void a_lost_result_is_unknown_until_a_later_firing_counts(void **state)
{
    (void)state;
    struct fixture f;
    firings_open_with(&f, HOURLY);
    firings_tick_at(&f, 0);
    firings_run(&f, DAY_S, RUN_FAILED);
    (void)firings_grant(&f, (struct firing_ask){0});
    restore(&f);
    firings_tick_at(&f, 3600);
    firings_tick_at(&f, 5400);
    expect_ledger(&f, "86400+ failed exit_code, 3600 missed frozen, 0 failed holder_lost");
    assert_true(find_job(&f).is_result_unknown);
    expect_code(fixture_delete_freeze(&f, "*"), OUTCOME_DONE);
    firings_tick_at(&f, 7200);
    firings_run(&f, 7200, RUN_FAILED);
    assert_false(find_job(&f).is_result_unknown);
    fixture_close(&f);
}

static void a_parent_without_firings_has_lost_no_result(void **state)
{
    (void)state;
    struct fixture f;
    firings_open_with(&f, HOURLY);
    restore(&f);
    assert_false(find_job(&f).is_result_unknown);
    fixture_close(&f);
}

static void a_rolling_parent_has_the_lost_result_of_any_undrained_host(void **state)
{
    (void)state;
    struct fixture f;
    open_rolling(&f, false);
    tick_all_at(&f, 0);
    member_run(&f, "h1", RUN_FAILED);
    expect_code(member_ask(&f, "h2", FIRING_REASON_NONE), OUTCOME_DONE);
    restore(&f);
    assert_true(find_job(&f).is_result_unknown);
    drain(&f, "h2");
    assert_false(find_job(&f).is_result_unknown);
    fixture_close(&f);
}

/* ---- parents with more than STEP_SCHEDULES hosts ---- */

/* These names sort before "h1". The string is valid until the next call. */
static const char *early_host(unsigned i)
{
    static char name[16];
    (void)snprintf(name, sizeof name, "a%u", i);
    return name;
}

/* Opens a rolling job in which `n` hosts come before h1. */
static void open_with_early_hosts(struct fixture *f, unsigned n, struct constraints constraints)
{
    firings_open(f);
    for (unsigned i = 0; i <= n; i++) {
        declare_member(f, i < n ? early_host(i) : "h1", constraints, (struct declaration){.definition = every(HOURLY)});
    }
}

/* The searches read at most STEP_SCHEDULES hosts, to limit the time of one request. They miss a fact that only a later host shows. */
static void the_searches_for_a_waiting_and_a_paused_host_are_bounded(void **state)
{
    (void)state;
    for (unsigned n = STEP_SCHEDULES - 1; n <= STEP_SCHEDULES; n++) {
        struct fixture f;
        open_with_early_hosts(&f, n, all_at_once);
        trigger(&f, "job@h1");
        assert_int_equal(find_job(&f).is_pending, n < STEP_SCHEDULES);
        tick_all_at(&f, 0);
        expect_code(fixture_put_freeze(&f, "job@h1", HOUR_MS), OUTCOME_DONE);
        expect_text(find_job(&f).held_host, n < STEP_SCHEDULES ? "h1" : NULL);
        fixture_close(&f);
    }
}

static void the_search_for_a_lost_result_is_bounded(void **state)
{
    (void)state;
    for (unsigned n = STEP_SCHEDULES - 1; n <= STEP_SCHEDULES; n++) {
        struct fixture f;
        open_with_early_hosts(&f, n, all_at_once);
        tick_all_at(&f, 0);
        expect_code(member_ask(&f, "h1", FIRING_REASON_NONE), OUTCOME_DONE);
        restore(&f);
        assert_int_equal(find_job(&f).is_result_unknown, n < STEP_SCHEDULES);
        fixture_close(&f);
    }
}

/* All hosts fail, and h1 exceeds `max_failures`. */
static void the_search_for_a_drained_host_that_has_failed_is_bounded(void **state)
{
    (void)state;
    for (unsigned n = STEP_SCHEDULES - 1; n <= STEP_SCHEDULES; n++) {
        struct fixture f;
        open_with_early_hosts(&f, n, (struct constraints){.parallel = PARALLEL_ALL, .halts = true, .max_failures = n});
        tick_all_at(&f, 0);
        for (unsigned i = 0; i < n; i++) {
            member_run(&f, early_host(i), RUN_FAILED);
        }
        member_run(&f, "h1", RUN_FAILED);
        drain(&f, "h1");
        expect_text(find_job(&f).held_host, n < STEP_SCHEDULES ? "h1" : NULL);
        fixture_close(&f);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_shared_ancestor_comes_first_and_once),
        cmocka_unit_test(a_cycle_names_each_job_once),
        cmocka_unit_test(a_job_outside_the_permit_does_not_show_its_parents),
        cmocka_unit_test(only_a_rolling_parent_that_has_fired_has_a_round),
        cmocka_unit_test(a_parent_that_has_succeeded_is_left_out),
        cmocka_unit_test(the_search_ends_at_a_running_parent_unless_it_has_to_start_again),
        cmocka_unit_test(a_rerun_ends_the_search_only_if_it_repeats_the_firing_that_the_child_needs),
        cmocka_unit_test(the_search_ends_at_a_rolling_parent_that_runs_on_one_host),
        cmocka_unit_test(a_parent_that_was_locked_by_hand_still_needs_its_parents),
        cmocka_unit_test(a_parent_whose_next_attempt_is_late_is_pending),
        cmocka_unit_test(hosts_that_wait_in_a_halted_round_are_not_pending),
        cmocka_unit_test(all_descendants_await_a_pending_job),
        cmocka_unit_test(all_descendants_await_a_job_that_lacks_a_host),
        cmocka_unit_test(the_pause_of_a_drained_host_does_not_hold_a_parent),
        cmocka_unit_test(the_pause_of_one_host_does_not_hold_a_running_parent),
        cmocka_unit_test(a_lost_result_is_unknown_until_a_later_firing_counts),
        cmocka_unit_test(a_parent_without_firings_has_lost_no_result),
        cmocka_unit_test(a_rolling_parent_has_the_lost_result_of_any_undrained_host),
        cmocka_unit_test(the_searches_for_a_waiting_and_a_paused_host_are_bounded),
        cmocka_unit_test(the_search_for_a_lost_result_is_bounded),
        cmocka_unit_test(the_search_for_a_drained_host_that_has_failed_is_bounded),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
