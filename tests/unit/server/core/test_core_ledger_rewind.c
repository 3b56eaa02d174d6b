/* The wall clock was ahead and is set back: records from that time must not hide the firings that follow. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "firings.h"

#define YEAR_S (365 * DAY_S)

static void set_wall_clock(struct fixture *f, int64_t s)
{
    f->wall_ahead_ms += (T0_S + s) * 1000 - firings_wall_ms(f);
}

/* Leaves one range of misses from 0 to a year later, and the clock at 1. */
static void open_with_future_misses(struct fixture *f)
{
    firings_open_with(f, MINUTELY);
    set_wall_clock(f, YEAR_S);
    firings_tick_at(f, YEAR_S);
    assert_int_equal(firings_record(f, 1).record.first_s, T0_S);
    expect_firing_events("missed 31535940 nobody_asked");
    set_wall_clock(f, 1);
}

static void declare(struct fixture *f, uint64_t every_ms, bool has_agreed_clock)
{
    const struct timetable_definition definition = every((struct timetable_definition){.every_ms = every_ms});
    struct command command = firings_put_command(f, "h1", (struct declaration){.definition = definition});
    command.put_timetable.facts.declared_next_s = has_agreed_clock ? command.put_timetable.facts.declared_next_s : 0;
    f->wall_is_agreed = has_agreed_clock;
    expect_code(fixture_apply(f, &command), OUTCOME_DONE);
    f->wall_is_agreed = true;
    expect_firing_events("timetable");
}

/* Expects the miss at 120 s to be reported. The timetable must fire every two minutes. */
static void expect_next_miss_reported(struct fixture *f)
{
    firings_tick_at(f, 120);
    firings_tick_at(f, 242);
    expect_firing_events("missed 120 nobody_asked");
    expect_ledger(f, "240 open nobody_asked, 120 missed nobody_asked");
    fixture_close(f);
}

static void setting_the_clock_back_drops_future_misses(void **state)
{
    (void)state;
    struct fixture f;
    firings_open_with(&f, MINUTELY);
    firings_tick_at(&f, 0);
    firings_run(&f, 0, RUN_SUCCEEDED);
    f.wall_ahead_ms += 365 * DAY_S * 1000;
    firings_tick_at(&f, 365 * DAY_S);
    assert_int_equal(firings_count(&f), 3);
    f.wall_ahead_ms -= 365 * DAY_S * 1000;
    firings_tick_at(&f, 1);
    firings_tick_at(&f, 60);
    expect_ledger(&f, "60 open nobody_asked, 0 succeeded");
    fixture_close(&f);
}

static void a_changed_timetable_drops_future_misses(void **state)
{
    (void)state;
    struct fixture f;
    open_with_future_misses(&f);
    declare(&f, 2 * MINUTE_MS, true);
    expect_next_miss_reported(&f);
}

static void a_timetable_that_is_deleted_and_declared_again_drops_future_misses(void **state)
{
    (void)state;
    struct fixture f;
    open_with_future_misses(&f);
    firings_run(&f, -60, RUN_SUCCEEDED); /* this run keeps the schedule from being deleted */
    assert_true(firings_delete(&f, "h1", false)->is_timetable_gone);
    expect_firing_events("timetable gone");
    declare(&f, 2 * MINUTE_MS, true);
    firings_tick_at(&f, 242);
    expect_firing_events("missed 120 nobody_asked");
    expect_ledger(&f, "240 open nobody_asked, 120 missed nobody_asked, -60 succeeded");
    fixture_close(&f);
}

static void without_an_agreed_clock_the_first_tick_drops_future_misses(void **state)
{
    (void)state;
    struct fixture f;
    open_with_future_misses(&f);
    declare(&f, 2 * MINUTE_MS, false);
    expect_ledger(&f, "0..31535940 missed nobody_asked x525600");
    firings_tick_at(&f, 2);
    expect_next_miss_reported(&f);
}

static void a_declaration_keeps_past_misses(void **state)
{
    (void)state;
    for (int has_agreed_clock = 0; has_agreed_clock <= 1; has_agreed_clock++) {
        struct fixture f;
        firings_open_with(&f, MINUTELY);
        firings_tick_at(&f, 62);
        expect_firing_events("missed 0 nobody_asked");
        declare(&f, 2 * MINUTE_MS, has_agreed_clock);
        firings_tick_at(&f, 63);
        expect_ledger(&f, "0 missed nobody_asked");
        fixture_close(&f);
    }
}

static void runs_from_the_future_do_not_hide_the_last_problem(void **state)
{
    (void)state;
    struct fixture f;
    open_with_future_misses(&f);
    set_wall_clock(&f, DAY_S);
    firings_run(&f, DAY_S, RUN_FAILED);
    set_wall_clock(&f, 600);
    firings_run(&f, 600, RUN_SUCCEEDED);
    set_wall_clock(&f, 1);
    firings_tick_at(&f, 1);
    expect_ledger(&f, "86400+ failed exit_code, 600 succeeded");
    firings_tick_at(&f, 122);
    assert_int_equal(firings_timetable(&f).last_problem.record.planned_s, T0_S + 60);
    fixture_close(&f);
}

static void a_trigger_from_the_future_is_missed_within_its_window(void **state)
{
    (void)state;
    struct fixture f;
    firings_open_with(&f, (struct timetable_definition){.every_ms = HOUR_MS, .window_ms = MINUTE_MS});
    set_wall_clock(&f, YEAR_S - 100);
    firings_tick_at(&f, YEAR_S - 100);
    expect_code(firings_trigger(&f, "far"), OUTCOME_DONE);
    set_wall_clock(&f, 3605);
    expect_code(firings_trigger(&f, "near"), OUTCOME_DONE);
    expect_firing_events("missed 31528800 nobody_asked, missed 31532400 nobody_asked, triggered, triggered");
    set_wall_clock(&f, 100);
    firings_tick_at(&f, 100);
    expect_ledger(&f, "3605! open nobody_asked, 100! open nobody_asked");
    assert_true(firings_trigger(&f, "far")->repeated);
    firings_tick_at(&f, 162);
    expect_firing_events("missed 100 nobody_asked");
    fixture_close(&f);
}

static void a_retry_that_fails_at_the_right_time_is_a_problem(void **state)
{
    (void)state;
    struct fixture f;
    firings_open_with(&f, (struct timetable_definition){.every_ms = 2 * HOUR_MS, .max_attempts = 2});
    set_wall_clock(&f, 7200);
    firings_tick_at(&f, 7200);
    firings_run(&f, 7200, RUN_FAILED);
    set_wall_clock(&f, 1);
    firings_tick_at(&f, 1);
    assert_true(firings_record(&f, 0).record.is_ahead);
    firings_tick_at(&f, 7200);
    firings_run(&f, 7200, RUN_FAILED);
    assert_int_equal(firings_timetable(&f).last_problem.record.planned_s, T0_S + 7200);
    fixture_close(&f);
}

static void a_run_stays_ahead_until_its_own_instant_is_due(void **state)
{
    (void)state;
    struct fixture f;
    firings_open_with(&f, (struct timetable_definition){.every_ms = 2 * HOUR_MS, .max_attempts = 2});
    firings_run(&f, 7000, RUN_FAILED);
    firings_tick_at(&f, 0);
    expect_ledger(&f, "7000+? open exit_code, 0 open nobody_asked");
    fixture_close(&f);
}

static void a_change_of_timetable_keeps_an_early_run(void **state)
{
    (void)state;
    struct fixture f;
    firings_open_with(&f, MINUTELY);
    set_wall_clock(&f, 3 * DAY_S - 30);
    firings_run(&f, 3 * DAY_S, RUN_SUCCEEDED);
    const struct timetable_definition changed = every((struct timetable_definition){.every_ms = 2 * MINUTE_MS});
    expect_code(firings_put(&f, "h2", (struct declaration){.definition = changed}), OUTCOME_DONE);
    expect_firing_events("timetable"); /* no conflict: h1 is stale */
    expect_ledger(&f, "259200 succeeded");
    firings_tick_at(&f, 3 * DAY_S + 3600);
    assert_int_equal(firings_timetable(&f).last_problem.record.count, 29);
    fixture_close(&f);
}

static void a_change_of_timetable_keeps_an_early_refusal(void **state)
{
    (void)state;
    struct fixture f;
    firings_open_with(&f, MINUTELY);
    (void)firings_grant(&f, (struct firing_ask){.is_bare = true, .holder = "other"});
    expect_code(firings_acquire(&f, (struct firing_ask){.at_s = 0}), OUTCOME_LOCK_HELD);
    declare(&f, 2 * MINUTE_MS, true);
    firings_tick_at(&f, 122);
    expect_firing_events("missed 0 previous_running");
    fixture_close(&f);
}

static void runs_of_an_earlier_timetable_do_not_shorten_a_gap(void **state)
{
    (void)state;
    struct fixture f;
    firings_open_with(&f, MINUTELY);
    for (int64_t at_s = 7260; at_s < 7260 + 30 * 60; at_s += 60) {
        set_wall_clock(&f, at_s);
        firings_run(&f, at_s, RUN_SUCCEEDED);
    }
    set_wall_clock(&f, 1);
    declare(&f, HOUR_MS, true);
    firings_tick_at(&f, DAY_S);
    expect_firing_events("missed 82800 nobody_asked");
    assert_int_equal(firings_timetable(&f).last_problem.record.count, 23);
    fixture_close(&f);
}

static void a_trigger_that_has_run_stays_closed(void **state)
{
    (void)state;
    struct fixture f;
    char name[FIRING_NAME_BYTES];
    const struct firing_ask ask = {.occurrence = name};
    open_with_future_misses(&f);
    set_wall_clock(&f, YEAR_S);
    (void)firing_name(&firings_trigger(&f, "far")->firing->record, name);
    expect_code(fixture_release(&f, "job", firings_grant(&f, ask), RUN_SUCCEEDED), OUTCOME_DONE);
    set_wall_clock(&f, 1);
    firings_tick_at(&f, 1);
    expect_ledger(&f, "1! succeeded");
    expect_code(firings_acquire(&f, ask), OUTCOME_OCCURRENCE_DONE);
    fixture_close(&f);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(setting_the_clock_back_drops_future_misses),
        cmocka_unit_test(a_changed_timetable_drops_future_misses),
        cmocka_unit_test(a_timetable_that_is_deleted_and_declared_again_drops_future_misses),
        cmocka_unit_test(without_an_agreed_clock_the_first_tick_drops_future_misses),
        cmocka_unit_test(a_declaration_keeps_past_misses),
        cmocka_unit_test(runs_from_the_future_do_not_hide_the_last_problem),
        cmocka_unit_test(a_retry_that_fails_at_the_right_time_is_a_problem),
        cmocka_unit_test(a_run_stays_ahead_until_its_own_instant_is_due),
        cmocka_unit_test(a_change_of_timetable_keeps_an_early_run),
        cmocka_unit_test(a_change_of_timetable_keeps_an_early_refusal),
        cmocka_unit_test(runs_of_an_earlier_timetable_do_not_shorten_a_gap),
        cmocka_unit_test(a_trigger_that_has_run_stays_closed),
        cmocka_unit_test(a_trigger_from_the_future_is_missed_within_its_window),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
