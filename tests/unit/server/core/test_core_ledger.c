/* The ledger: how ticks, grants, refusals and outcomes change a firing's record. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "firings.h"

#include "core/store/table.h"

#include <stdio.h>

static void a_firing_opens_runs_and_succeeds(void **state)
{
    (void)state;
    struct fixture f;
    firings_open_with(&f, MINUTELY);
    expect_ledger(&f, "");
    firings_tick_at(&f, 0);
    expect_ledger(&f, "0 open nobody_asked");
    uint64_t token = firings_grant(&f, (struct firing_ask){.at_s = 0, .holder = "a"});
    expect_ledger(&f, "0 running");
    firings_at(&f, 5);
    expect_code(firings_report(&f, token, RUN_SUCCEEDED,
                               (struct run_report){.has_exit_code = true, .message = slice_of("done")}),
                OUTCOME_DONE);
    firings_tick_at(&f, 62);
    expect_ledger(&f, "60 open nobody_asked, 0 succeeded");
    const struct firing_view view = firings_record(&f, 1);
    char name[FIRING_NAME_BYTES];
    expect_text(firing_name(&view.record, name), "2027-01-15T08:00:00Z");
    expect_text(view.record.holder, "a");
    expect_text(view.message, "done");
    assert_true(view.record.attempts == 1 && view.record.token == token && view.record.has_exit_code);
    assert_int_equal(view.record.ended_wall_ms - view.record.started_wall_ms, 5000);
    expect_firing_events("");
    fixture_close(&f);
}

static void a_firing_is_missed_two_seconds_after_its_window(void **state)
{
    (void)state;
    struct fixture f;
    firings_open_with(&f, (struct timetable_definition){.window_ms = 10000});
    firings_tick_at(&f, 0);
    assert_int_equal(firings_timetable(&f).plan.due_s, T0_S + 12);
    firings_tick_at(&f, 11);
    assert_true(f.outcome.repeated);
    firings_tick_at(&f, 12);
    expect_ledger(&f, "0 missed nobody_asked");
    expect_firing_events("missed 0 nobody_asked");
    assert_int_equal(firings_timetable(&f).last_problem.record.planned_s, T0_S);
    firings_run(&f, 0, RUN_SUCCEEDED); /* a host with a slow clock runs the missed firing */
    expect_ledger(&f, "0 succeeded");
    assert_false(firings_timetable(&f).has_last_problem);
    fixture_close(&f);
}

static void a_refusal_is_the_reason_of_a_miss(void **state)
{
    (void)state;
    struct fixture f;
    firings_open_with(&f, (struct timetable_definition){.every_ms = 10000});
    firings_tick_at(&f, -20);
    expect_code(fixture_put_freeze(&f, "job", 1000), OUTCOME_DONE);
    expect_code(firings_acquire(&f, (struct firing_ask){.at_s = -20}), OUTCOME_FROZEN);
    firings_at(&f, -10);
    uint64_t token = firings_grant(&f, (struct firing_ask){.is_bare = true});
    expect_code(firings_acquire(&f, (struct firing_ask){.at_s = -10, .holder = "b"}),
                OUTCOME_LOCK_HELD); /* no tick has opened this firing yet */
    assert_false(f.outcome.notes.is_same_occurrence);
    expect_code(fixture_release(&f, "job", token, RUN_SUCCEEDED), OUTCOME_DONE);
    expect_code(fixture_put_group(&f, "g", 0), OUTCOME_DONE);
    fixture_join(&f, "job", "g", 1);
    firings_tick_at(&f, 0);
    expect_code(firings_acquire(&f, (struct firing_ask){.at_s = 0}), OUTCOME_GROUP_FULL);
    struct policy policy = policy_default();
    policy.min_hold_ms = HOUR_MS;
    expect_code(fixture_put(&f, "job", policy), OUTCOME_DONE);
    expect_code(firings_acquire(&f, (struct firing_ask){.at_s = 10}), OUTCOME_COOLING_DOWN);
    firings_tick_at(&f, 22);
    expect_ledger(&f, "20 open nobody_asked, 10 missed cooling_down, 0 missed group_full, -10 missed previous_running, "
                      "-20 missed frozen");
    fixture_close(&f);
}

static void a_probe_tells_whether_a_refusal_would_be_recorded(void **state)
{
    (void)state;
    struct fixture f;
    firings_open_with(&f, MINUTELY);
    (void)firings_grant(&f, (struct firing_ask){.is_bare = true});
    const struct command command = firings_acquire_command(&f, (struct firing_ask){.at_s = 0, .holder = "b"});
    struct probe probe;
    lock_table_probe(f.table, &command.acquire, &probe);
    assert_true(probe.needs_entry);
    expect_ledger(&f, "");
    expect_code(fixture_apply(&f, &command), OUTCOME_LOCK_HELD);
    lock_table_probe(f.table, &command.acquire, &probe);
    assert_false(probe.needs_entry);
    fixture_close(&f);
}

static void a_failure_is_final_when_attempts_or_window_end(void **state)
{
    (void)state;
    struct fixture f;
    firings_open_with(&f, (struct timetable_definition){.max_attempts = 2});
    firings_tick_at(&f, 0);
    firings_run(&f, 0, RUN_FAILED);
    expect_ledger(&f, "0 open exit_code");
    expect_firing_events("");
    uint64_t token = firings_grant(&f, (struct firing_ask){.at_s = 0});
    assert_true(f.outcome.notes.has_attempts_left && f.outcome.notes.attempts_left == 0);
    expect_code(firings_report(&f, token, RUN_FAILED, (struct run_report){.failure = FIRING_REASON_MAX_RUNTIME}),
                OUTCOME_DONE);
    expect_firing_events("failed 0 max_runtime");
    expect_code(firings_acquire(&f, (struct firing_ask){.at_s = 0}), OUTCOME_ATTEMPTS_EXHAUSTED);
    firings_tick_at(&f, 60);
    (void)firings_grant(&f, (struct firing_ask){.at_s = 60});
    expect_code(fixture_revoke(&f, (struct revoke_ask){.force = true}), OUTCOME_DONE);
    firings_tick_at(&f, 122);
    expect_ledger(&f, "120 open nobody_asked, 60 failed revoked, 0 failed max_runtime");
    expect_firing_events("failed 60 revoked");
    fixture_close(&f);
}

static void a_late_result_corrects_a_lost_holder(void **state)
{
    (void)state;
    struct fixture f;
    static const struct {
        enum run_outcome late;
        const char *ledger;
    } cases[] = {{RUN_SUCCEEDED, "0 succeeded"},
                 {RUN_ENDED, "0 succeeded"},
                 {RUN_FAILED, "0 failed exit_code"},
                 {RUN_ABANDONED, "0 open could_not_start"}};
    for (size_t i = 0; i < _Countof(cases); i++) {
        firings_open_with(&f, (struct timetable_definition){.every_ms = HOUR_MS});
        firings_tick_at(&f, 0);
        uint64_t token = firings_grant(&f, (struct firing_ask){.at_s = 0});
        firings_tick_at(&f, 60);
        expect_firing_events("failed 0 holder_lost");
        expect_code(fixture_release(&f, "job", token, (int)cases[i].late), OUTCOME_LOCK_LOST);
        expect_ledger(&f, cases[i].ledger);
        expect_firing_events("");
        assert_int_equal(firings_acquire(&f, (struct firing_ask){.at_s = 0})->code == OUTCOME_DONE,
                         cases[i].late == RUN_ABANDONED);
        fixture_close(&f);
    }
}

static void a_late_abandonment_corrects_the_attempts_of_a_success(void **state)
{
    (void)state;
    struct fixture f;
    firings_open_with(&f, (struct timetable_definition){.every_ms = HOUR_MS, .max_attempts = 2});
    firings_tick_at(&f, 0);
    uint64_t stalled = firings_grant(&f, (struct firing_ask){.at_s = 0});
    firings_tick_at(&f, 60);
    firings_run(&f, 0, RUN_SUCCEEDED);
    assert_int_equal(firings_record(&f, 0).record.attempts, 2);
    expect_code(fixture_release(&f, "job", stalled, RUN_ABANDONED), OUTCOME_LOCK_LOST);
    expect_ledger(&f, "0 succeeded");
    assert_int_equal(firings_record(&f, 0).record.attempts, 1);
    fixture_close(&f);
}

static void a_tick_adopts_what_ran_without_a_record(void **state)
{
    (void)state;
    struct fixture f;
    firings_open(&f);
    firings_run(&f, 0, RUN_SUCCEEDED);
    firings_run(&f, 60, RUN_FAILED);
    expect_code(firings_put(&f, "h1", (struct declaration){.definition = every(MINUTELY)}), OUTCOME_DONE);
    firings_tick_at(&f, 125);
    expect_ledger(&f, "120 open nobody_asked, 60 failed exit_code, 0 succeeded");
    fixture_close(&f);
}

static void a_stale_or_malformed_tick_does_nothing(void **state)
{
    (void)state;
    struct fixture f;
    firings_open_with(&f, MINUTELY);
    firings_at(&f, 60);
    int64_t instants_s[LIMIT_TICK_INSTANTS + 1] = {0};
    const struct command good = firings_tick_command(&f, instants_s);
    struct command bad[] = {good, good, good, good, good};
    bad[0].tick.hash++;
    bad[1].tick.expected_next_s--;
    bad[2].tick.next_s = T0_S + 60;
    bad[3].tick.n_instants = LIMIT_TICK_INSTANTS + 1;
    bad[4].tick.gap_count = 1;
    for (size_t i = 0; i < _Countof(bad); i++) {
        assert_true(fixture_apply(&f, &bad[i])->repeated);
    }
    f.wall_is_agreed = false;
    assert_true(fixture_apply(&f, &good)->repeated);
    f.wall_is_agreed = true;
    assert_false(fixture_apply(&f, &good)->repeated);
    assert_true(fixture_apply(&f, &good)->repeated);
    fixture_close(&f);
}

static void an_outage_is_the_reason_for_what_fell_into_it(void **state)
{
    (void)state;
    struct fixture f;
    firings_open_with(&f, MINUTELY);
    firings_at(&f, 125);
    int64_t instants_s[LIMIT_TICK_INSTANTS];
    struct command command = firings_tick_command(&f, instants_s);
    command.tick.outage_from_ms = (T0_S + 1) * 1000LL;
    command.tick.outage_to_ms = (T0_S + 120) * 1000LL + 999;
    expect_code(fixture_apply(&f, &command), OUTCOME_DONE);
    expect_ledger(&f, "120 open nobody_asked, 60 missed service_down, 0 missed nobody_asked");
    fixture_close(&f);
}

static void equal_misses_collapse_and_a_grant_takes_one_out(void **state)
{
    (void)state;
    struct fixture f;
    firings_open_with(&f, MINUTELY);
    for (int64_t i = 0; i <= LIMIT_SINGLE_MISSES; i++) {
        firings_tick_at(&f, i * 60 + 2);
    }
    assert_int_equal(firings_count(&f), LIMIT_SINGLE_MISSES + 1);
    firings_tick_at(&f, 1022);
    expect_ledger(&f, "1020 open nobody_asked, 0..960 missed nobody_asked x17");
    firings_run(&f, 960, RUN_SUCCEEDED);
    firings_run(&f, 300, RUN_SUCCEEDED);
    firings_run(&f, 0, RUN_FAILED);
    expect_ledger(
        &f,
        "1020 open nobody_asked, 960 succeeded, 60..900 missed nobody_asked x14, 300 succeeded, 0 failed exit_code");
    fixture_close(&f);
}

static void a_gap_is_one_record_without_what_ran(void **state)
{
    (void)state;
    struct fixture f;
    firings_open(&f);
    firings_run(&f, 60, RUN_SUCCEEDED);
    expect_code(firings_put(&f, "h1", (struct declaration){.definition = every(MINUTELY)}), OUTCOME_DONE);
    firings_run(&f, 120, RUN_SUCCEEDED);
    firings_tick_at(&f, 6005);
    expect_ledger(&f, "6000 open nobody_asked, 0..5940 missed nobody_asked x98, 120 succeeded, 60 succeeded");
    expect_firing_events("timetable, missed 5940 nobody_asked");
    fixture_close(&f);
}

static void an_unplanned_instant_is_marked_and_reported_once(void **state)
{
    (void)state;
    struct fixture f;
    firings_open_with(&f, MINUTELY);
    uint64_t token = firings_grant(&f, (struct firing_ask){.at_s = 7, .holder = "a"});
    assert_true(f.outcome.notes.is_unplanned);
    assert_true(firings_acquire(&f, (struct firing_ask){.at_s = 7, .holder = "b"})->notes.is_unplanned);
    expect_firing_events("unplanned a");
    expect_ledger(&f, "7? running");
    expect_text(firings_timetable(&f).unplanned_holder, "a");
    expect_code(fixture_release(&f, "job", token, RUN_ABANDONED), OUTCOME_DONE);
    expect_ledger(&f, "");
    fixture_close(&f);
}

static void records_ahead_have_their_own_limit(void **state)
{
    (void)state;
    struct fixture f;
    firings_open_with(&f, MINUTELY);
    firings_at(&f, 0);
    firings_run(&f, LIMIT_AHEAD_MS / 1000, RUN_SUCCEEDED);
    firings_run(&f, LIMIT_AHEAD_MS / 1000 + 60, RUN_SUCCEEDED);
    expect_ledger(&f, "3660+ succeeded, 3600 succeeded");
    for (int64_t i = 0; i < LIMIT_AHEAD_FIRINGS; i++) {
        firings_run(&f, 365 * DAY_S + i * 60, RUN_SUCCEEDED);
    }
    assert_int_equal(firings_count(&f), LIMIT_AHEAD_FIRINGS + 1);
    assert_int_equal(firings_record(&f, LIMIT_AHEAD_FIRINGS - 1).record.planned_s, T0_S + 365 * DAY_S);
    assert_int_equal(firings_timetable(&f).last_firing.record.planned_s, T0_S + 3600);
    fixture_close(&f);
}

static void run_minutes(struct fixture *f, int64_t n)
{
    for (int64_t i = 0; i < n; i++) {
        firings_tick_at(f, i * 60);
        firings_run(f, i * 60, RUN_SUCCEEDED);
    }
}

static void the_oldest_records_are_dropped(void **state)
{
    (void)state;
    struct fixture f;
    firings_open_with(&f, MINUTELY);
    run_minutes(&f, LIMIT_FIRINGS + 2);
    assert_int_equal(firings_count(&f), LIMIT_FIRINGS);
    assert_int_equal(firings_record(&f, LIMIT_FIRINGS - 1).record.planned_s, T0_S + 120);
    fixture_close(&f);
}

/* Applies a tick at `s` as if other schedules took up `bytes` of the state. */
static void tick_in_crowded_table(struct fixture *f, int64_t s, uint64_t bytes)
{
    int64_t instants_s[LIMIT_TICK_INSTANTS];
    firings_at(f, s);
    fixture_tick(f);
    const struct command command = firings_tick_command(f, instants_s);
    f->table->state_bytes += bytes;
    lock_table_apply(f->table, &f->context, &command, &f->outcome);
    f->table->state_bytes -= bytes;
    lock_table_check(f->table);
}

static void a_ledger_stops_growing_in_a_crowded_table(void **state)
{
    (void)state;
    struct fixture f;
    firings_open_with(&f, (struct timetable_definition){.window_ms = DAY_S * 1000});
    tick_in_crowded_table(&f, 60, 0);
    tick_in_crowded_table(&f, 120, LIMIT_STATE_BYTES - fixture_count(&f).state_bytes);
    expect_ledger(&f, "120 open nobody_asked, 60 open nobody_asked");
    for (int64_t i = 3; i < LIMIT_FIRINGS_ASSURED + 5; i++) {
        tick_in_crowded_table(&f, i * 60, LIMIT_STATE_BYTES / 2);
    }
    assert_int_equal(firings_count(&f), LIMIT_FIRINGS_ASSURED);
    fixture_close(&f);
}

static void too_many_open_firings_close_the_oldest(void **state)
{
    (void)state;
    struct fixture f;
    firings_open_with(&f, (struct timetable_definition){.window_ms = DAY_S * 1000});
    for (int64_t i = 0; i <= LIMIT_OPEN_FIRINGS; i++) {
        expect_firing_events("");
        firings_tick_at(&f, i * 60);
    }
    expect_firing_events("missed 0 nobody_asked");
    fixture_close(&f);
}

static void a_trigger_is_taken_when_the_planned_firing_is_done(void **state)
{
    (void)state;
    struct fixture f;
    firings_open_with(&f, MINUTELY);
    firings_tick_at(&f, 5);
    char name[FIRING_NAME_BYTES];
    (void)firing_name(&firings_trigger(&f, "k")->firing->record, name);
    assert_true(firings_trigger(&f, "k")->repeated);
    expect_firing_events("triggered");
    struct timetable_view view;
    assert_true(lock_table_next_timetable(f.table, &(struct list_query){0}, true, &view) && view.n_triggers == 1);
    expect_code(fixture_release(&f, "job", firings_grant(&f, (struct firing_ask){.wants_firing = true}), RUN_SUCCEEDED),
                OUTCOME_DONE);
    expect_ledger(&f, "5! open nobody_asked, 0 succeeded");
    uint64_t token = firings_grant(&f, (struct firing_ask){.wants_firing = true});
    expect_text(f.outcome.grant.occurrence, name);
    expect_code(fixture_release(&f, "job", token, RUN_SUCCEEDED), OUTCOME_DONE);
    expect_ledger(&f, "5! succeeded, 0 succeeded");
    expect_code(firings_acquire(&f, (struct firing_ask){.wants_firing = true}), OUTCOME_OCCURRENCE_DONE);
    assert_false(lock_table_next_timetable(f.table, &(struct list_query){0}, true, &view));
    fixture_close(&f);
}

static void triggers_are_bounded_and_missed_after_an_hour(void **state)
{
    (void)state;
    struct fixture f;
    firings_open(&f);
    expect_code(firings_trigger(&f, "k"), OUTCOME_NO_TIMETABLE);
    expect_code(
        firings_put(&f, "h1",
                    (struct declaration){.definition = every((struct timetable_definition){.every_ms = DAY_S * 1000})}),
        OUTCOME_DONE);
    for (unsigned i = 0; i <= LIMIT_TRIGGERS; i++) {
        char key[16];
        (void)snprintf(key, sizeof key, "k%u", i);
        expect_code(firings_trigger(&f, key), i < LIMIT_TRIGGERS ? OUTCOME_DONE : OUTCOME_CAPACITY);
    }
    firings_tick_at(&f, 3572);
    assert_int_equal(firings_record(&f, 0).record.state, FIRING_MISSED);
    f.wall_is_agreed = false;
    expect_code(firings_trigger(&f, "again"), OUTCOME_NOT_READY);
    f.wall_is_agreed = true;
    expect_code(firings_trigger(&f, "again"), OUTCOME_DONE);
    fixture_close(&f);
}

static void a_firing_in_doubt_gets_no_record_if_too_many_are_open(void **state)
{
    (void)state;
    for (int64_t n_open = LIMIT_OPEN_FIRINGS - 1; n_open <= LIMIT_OPEN_FIRINGS; n_open++) {
        struct fixture f;
        firings_open_with(&f, (struct timetable_definition){.window_ms = DAY_S * 1000});
        for (int64_t i = 0; i < n_open; i++) {
            firings_tick_at(&f, i * 60);
        }
        firings_at(&f, n_open * 60 + 5);
        lock_table_revive(f.table, &(struct revival){.wall_ms = firings_wall_ms(&f), .reason = slice_of("restored")});
        expect_code(fixture_delete_freeze(&f, "*"), OUTCOME_DONE);
        expect_code(firings_acquire(&f, (struct firing_ask){.at_s = n_open * 60}), OUTCOME_ATTEMPTS_EXHAUSTED);
        assert_int_equal(firings_count(&f), LIMIT_OPEN_FIRINGS);
        assert_int_equal(firings_record(&f, 0).record.planned_s, T0_S + (LIMIT_OPEN_FIRINGS - 1) * 60);
        fixture_close(&f);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_firing_opens_runs_and_succeeds),
        cmocka_unit_test(a_firing_is_missed_two_seconds_after_its_window),
        cmocka_unit_test(a_refusal_is_the_reason_of_a_miss),
        cmocka_unit_test(a_probe_tells_whether_a_refusal_would_be_recorded),
        cmocka_unit_test(a_failure_is_final_when_attempts_or_window_end),
        cmocka_unit_test(a_late_result_corrects_a_lost_holder),
        cmocka_unit_test(a_late_abandonment_corrects_the_attempts_of_a_success),
        cmocka_unit_test(a_tick_adopts_what_ran_without_a_record),
        cmocka_unit_test(a_stale_or_malformed_tick_does_nothing),
        cmocka_unit_test(an_outage_is_the_reason_for_what_fell_into_it),
        cmocka_unit_test(equal_misses_collapse_and_a_grant_takes_one_out),
        cmocka_unit_test(a_gap_is_one_record_without_what_ran),
        cmocka_unit_test(an_unplanned_instant_is_marked_and_reported_once),
        cmocka_unit_test(records_ahead_have_their_own_limit),
        cmocka_unit_test(the_oldest_records_are_dropped),
        cmocka_unit_test(a_ledger_stops_growing_in_a_crowded_table),
        cmocka_unit_test(too_many_open_firings_close_the_oldest),
        cmocka_unit_test(a_trigger_is_taken_when_the_planned_firing_is_done),
        cmocka_unit_test(triggers_are_bounded_and_missed_after_an_hour),
        cmocka_unit_test(a_firing_in_doubt_gets_no_record_if_too_many_are_open),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
