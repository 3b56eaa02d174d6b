/* What a ledger closes, drops or hides at its limits, and when an idle schedule is deleted. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "firings.h"

#include <stdio.h>

#define PERIOD_S ((int64_t)7200) /* long enough that a run of the next firing is marked is_ahead */

/* Leaves two old records: a trigger that stays open, and the second firing, which ran ahead of time. */
static void open_with_trigger_and_ahead(struct fixture *f, enum run_outcome of_ahead)
{
    firings_open_with(f, (struct timetable_definition){
                             .every_ms = PERIOD_S * 1000, .window_ms = 30 * DAY_S * 1000, .max_attempts = 2});
    expect_code(firings_trigger(f, "k"), OUTCOME_DONE);
    expect_firing_events("triggered");
    firings_run(f, 0, RUN_SUCCEEDED);
    firings_run(f, PERIOD_S, of_ahead);
}

static void the_limit_of_open_firings_spares_triggers_and_those_ahead(void **state)
{
    (void)state;
    struct fixture f;
    open_with_trigger_and_ahead(&f, RUN_FAILED);
    expect_ledger(&f, "7200+ open exit_code, 0 succeeded, -30! open nobody_asked");
    /* A tick that opened the second firing would clear its is_ahead mark. Changing the timetable moves the cursor past
     * that firing without a tick. */
    firings_at(&f, PERIOD_S + 1);
    struct declaration declaration = {.definition = firings_timetable(&f).plan.definition};
    declaration.definition.timezone = slice_of("Etc/UTC");
    expect_code(firings_put(&f, "h1", declaration), OUTCOME_DONE);
    expect_firing_events("timetable");
    for (int64_t i = 2; i <= 2 + LIMIT_OPEN_FIRINGS; i++) {
        expect_firing_events("");
        firings_tick_at(&f, i * PERIOD_S);
    }
    expect_firing_events("missed 14400 nobody_asked");
    fixture_close(&f);
}

static void a_full_ledger_drops_its_oldest_closed_record_that_is_not_ahead(void **state)
{
    (void)state;
    struct fixture f;
    open_with_trigger_and_ahead(&f, RUN_SUCCEEDED);
    for (int64_t i = 2; i < 2 + LIMIT_FIRINGS; i++) {
        firings_tick_at(&f, i * PERIOD_S);
        firings_run(&f, i * PERIOD_S, RUN_SUCCEEDED);
    }
    assert_int_equal(firings_count(&f), LIMIT_FIRINGS + 1);
    assert_int_equal(firings_record(&f, LIMIT_FIRINGS - 2).record.planned_s, T0_S + 3 * PERIOD_S);
    assert_true(firings_record(&f, LIMIT_FIRINGS - 1).record.is_ahead);
    assert_int_not_equal(firings_record(&f, LIMIT_FIRINGS).record.trigger, 0);
    fixture_close(&f);
}

static void of_too_many_records_ahead_the_first_granted_is_dropped(void **state)
{
    (void)state;
    struct fixture f;
    firings_open_with(&f, MINUTELY);
    for (int64_t i = 0; i <= LIMIT_AHEAD_FIRINGS; i++) {
        firings_run(&f, DAY_S - i * 60, RUN_SUCCEEDED);
    }
    assert_int_equal(firings_count(&f), LIMIT_AHEAD_FIRINGS);
    assert_int_equal(firings_record(&f, 0).record.planned_s, T0_S + DAY_S - 60);
    fixture_close(&f);
}

/* A late abandonment reopens a failed trigger, whatever the limit. */
static void a_timetable_shows_only_the_newest_open_triggers(void **state)
{
    (void)state;
    struct fixture f;
    firings_open_with(&f, MINUTELY);
    expect_code(firings_trigger(&f, "first"), OUTCOME_DONE);
    uint64_t token = fixture_expire(&f, "trigger-1");
    for (unsigned i = 0; i < LIMIT_TRIGGERS; i++) {
        char key[16];
        (void)snprintf(key, sizeof key, "k%u", i);
        expect_code(firings_trigger(&f, key), OUTCOME_DONE);
    }
    expect_code(fixture_release(&f, "job", token, RUN_ABANDONED), OUTCOME_LOCK_LOST);
    assert_int_equal(firings_record(&f, LIMIT_TRIGGERS).record.state, FIRING_OPEN);
    const struct timetable_view view = firings_timetable(&f);
    assert_int_equal(view.n_triggers, LIMIT_TRIGGERS);
    for (size_t i = 0; i < view.n_triggers; i++) {
        assert_true(view.triggers[i].record.trigger > token);
    }
    fixture_close(&f);
}

static void an_idle_schedule_is_not_deleted_while_it_is_locked(void **state)
{
    (void)state;
    struct fixture f;
    const int64_t idle_s = (int64_t)(LIMIT_FORGET_MS / 1000);
    firings_open_with(&f, MINUTELY);
    struct command command = firings_acquire_command(&f, (struct firing_ask){.is_bare = true});
    command.acquire.is_endless = true;
    command.acquire.has_ttl = false;
    command.acquire.ttl_ms = 0;
    uint64_t token = fixture_apply(&f, &command)->grant.token;
    firings_tick_at(&f, 62);
    firings_tick_at(&f, idle_s + 62);
    assert_int_equal(fixture_count(&f).held, 1);
    assert_int_equal(fixture_count(&f).timetables, 1);
    expect_code(fixture_release(&f, "job", token, RUN_SUCCEEDED), OUTCOME_DONE);
    firings_tick_at(&f, idle_s + 122);
    assert_int_equal(fixture_count(&f).schedules, 0);
    fixture_close(&f);
}

static void a_request_during_a_pause_shows_that_a_schedule_is_not_idle(void **state)
{
    (void)state;
    struct fixture f;
    const int64_t idle_s = (int64_t)(LIMIT_FORGET_MS / 1000);
    firings_open_with(&f, MINUTELY);
    firings_tick_at(&f, 62);
    firings_at(&f, idle_s - 10);
    fixture_put_freeze(&f, "job", MINUTE_MS);
    firings_tick_at(&f, idle_s + 2);
    assert_int_equal(firings_record(&f, 0).record.reason, FIRING_REASON_FROZEN);
    expect_code(firings_acquire(&f, (struct firing_ask){.at_s = idle_s}), OUTCOME_FROZEN);
    firings_tick_at(&f, idle_s + 122);
    assert_int_equal(fixture_count(&f).timetables, 1);
    fixture_close(&f);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_limit_of_open_firings_spares_triggers_and_those_ahead),
        cmocka_unit_test(a_full_ledger_drops_its_oldest_closed_record_that_is_not_ahead),
        cmocka_unit_test(of_too_many_records_ahead_the_first_granted_is_dropped),
        cmocka_unit_test(a_timetable_shows_only_the_newest_open_triggers),
        cmocka_unit_test(an_idle_schedule_is_not_deleted_while_it_is_locked),
        cmocka_unit_test(a_request_during_a_pause_shows_that_a_schedule_is_not_idle),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
