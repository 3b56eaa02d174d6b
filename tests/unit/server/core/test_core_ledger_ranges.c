/* Firings that get no record of their own: those in a range of misses, and those below the floor. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "firings.h"

static void declare(struct fixture *f, struct timetable_definition given)
{
    expect_code(firings_put(f, "h1", (struct declaration){.definition = every(given)}), OUTCOME_DONE);
}

/* The leader reports the firings from 0 to `last_s` as a gap. */
static void miss_until(struct fixture *f, int64_t last_s)
{
    int64_t instants_s[LIMIT_TICK_INSTANTS];
    firings_at(f, last_s + 50);
    struct command command = firings_tick_command(f, instants_s);
    command.tick.n_instants = 0;
    command.tick.gap_first_s = T0_S;
    command.tick.gap_last_s = T0_S + last_s;
    command.tick.gap_count = (uint64_t)last_s / 60 + 1;
    assert_false(fixture_apply(f, &command)->repeated);
}

static void a_range_shrinks_to_a_single_miss(void **state)
{
    (void)state;
    struct fixture f;
    firings_open_with(&f, (struct timetable_definition){.every_ms = HOUR_MS});
    declare(&f, MINUTELY); /* a change before the range does not matter */
    miss_until(&f, 60);
    expect_ledger(&f, "0..60 missed nobody_asked x2");
    firings_run(&f, 0, RUN_SUCCEEDED);
    expect_ledger(&f, "60 missed nobody_asked, 0 succeeded");
    fixture_close(&f);
}

/* After the change, the leader computes an instant's neighbors from the new timetable. They may lie outside the range,
 * or skip a miss in it. */
static void after_a_change_of_timetable_a_range_keeps_its_ends(void **state)
{
    (void)state;
    static const struct {
        uint32_t rules;
        uint64_t every_minutes;
        int64_t run_s;
        const char *ledger;
    } cases[] = {
        {5, 2, 240, "240 succeeded, 0..240 missed nobody_asked x4"},
        {5, 2, 0, "0..240 missed nobody_asked x4, 0 succeeded"},
        {4, 60, 0, "0..240 missed nobody_asked x4, 0 succeeded"},
        {4, 2, 240, "240 succeeded, 0..120 missed nobody_asked x4"}, /* wrong, but old logs must replay unchanged */
    };
    struct fixture f;
    for (size_t i = 0; i < _Countof(cases); i++) {
        firings_open_under(&f, cases[i].rules, MINUTELY);
        miss_until(&f, 240);
        declare(&f, (struct timetable_definition){.every_ms = cases[i].every_minutes * MINUTE_MS});
        firings_run(&f, cases[i].run_s, RUN_SUCCEEDED);
        expect_ledger(&f, cases[i].ledger);
        fixture_close(&f);
    }

    firings_open_under(&f, 4, MINUTELY);
    miss_until(&f, 240);
    firings_run(&f, 0, RUN_SUCCEEDED);
    declare(&f, (struct timetable_definition){.every_ms = 4 * MINUTE_MS});
    firings_run(&f, 240, RUN_SUCCEEDED);
    expect_ledger(&f, "240 succeeded, 60..240 missed nobody_asked x3, 0 succeeded");
    fixture_close(&f);
}

static void a_range_of_a_deleted_timetable_keeps_its_ends(void **state)
{
    (void)state;
    struct fixture f;
    for (uint32_t rules = 4; rules <= 5; rules++) {
        firings_open_under(&f, rules, MINUTELY);
        miss_until(&f, 120);
        assert_true(firings_delete(&f, "h1", false)->is_timetable_gone);
        declare(&f, (struct timetable_definition){.every_ms = 2 * MINUTE_MS});
        assert_false(f.outcome.timetable->has_changed);
        firings_run(&f, 120, RUN_SUCCEEDED);
        /* Version 4 loses the miss at 60, and its logs must replay unchanged. */
        expect_ledger(&f, rules == 5 ? "120 succeeded, 0..120 missed nobody_asked x2"
                                     : "120 succeeded, 0 missed nobody_asked");
        fixture_close(&f);
    }
}

/* If the early miss were merged into a range, that range would reach the new cursor, and be dropped as a whole. */
static void an_early_miss_stays_single_when_a_timetable_is_deleted_and_declared_again(void **state)
{
    (void)state;
    struct fixture f;
    const int64_t early_s = (LIMIT_SINGLE_MISSES + 1) * (int64_t)60;
    firings_open_with(&f, (struct timetable_definition){.window_ms = 1000});
    for (int64_t at_s = 0; at_s <= early_s; at_s += 60) {
        firings_tick_at(&f, at_s - 10);
        firings_run(&f, at_s, RUN_ABANDONED);
    }
    assert_true(firings_delete(&f, "h1", false)->is_timetable_gone);
    declare(&f, (struct timetable_definition){.window_ms = 1000});
    expect_ledger(&f, "1020 missed could_not_start, 0..960 missed could_not_start x17");
    firings_tick_at(&f, early_s);
    expect_ledger(&f, "0..1020 missed could_not_start x18");
    fixture_close(&f);
}

/* The ticks lag, and hosts abandon every firing but the one at 60 when its window ends. */
static void a_range_never_covers_an_instant_that_no_tick_has_opened(void **state)
{
    (void)state;
    struct fixture f;
    const int64_t last_s = (LIMIT_SINGLE_MISSES + 2) * (int64_t)60;
    firings_open_with(&f, MINUTELY);
    for (int64_t at_s = 0; at_s <= last_s; at_s += at_s == 0 ? 120 : 60) {
        firings_at(&f, at_s + 59);
        uint64_t token = firings_grant(&f, (struct firing_ask){.at_s = at_s});
        firings_at(&f, at_s + 60);
        expect_code(fixture_release(&f, "job", token, RUN_ABANDONED), OUTCOME_DONE);
    }
    firings_at(&f, last_s + 62);
    assert_int_equal(firings_count(&f), LIMIT_SINGLE_MISSES + 2);
    int64_t instants_s[LIMIT_TICK_INSTANTS] = {T0_S, T0_S + 60};
    int64_t unused_s[LIMIT_TICK_INSTANTS];
    struct command command = firings_tick_command(&f, unused_s);
    command.tick.gap_count = 0;
    command.tick.instants_s = instants_s;
    command.tick.n_instants = 2;
    command.tick.next_s = T0_S + 120;
    assert_false(fixture_apply(&f, &command)->repeated);
    firings_tick_at(&f, last_s + 62);
    expect_ledger(&f, "1140 open nobody_asked, 120..1080 missed could_not_start x17, 60 missed nobody_asked, "
                      "0 missed could_not_start");
    fixture_close(&f);
}

/* Grants the occurrence without the leader's facts, so that the ledger gets no record of it. */
static uint64_t grant_unrecorded(struct fixture *f, int64_t at_s, const char *holder)
{
    struct command command = firings_acquire_command(f, (struct firing_ask){.at_s = at_s, .holder = holder});
    command.acquire.facts = (struct firing_facts){0};
    expect_code(fixture_apply(f, &command), OUTCOME_DONE);
    return f->outcome.grant.token;
}

static void below_the_floor_a_tick_records_only_what_is_remembered(void **state)
{
    (void)state;
    struct fixture f;
    int64_t instants_s[LIMIT_TICK_INSTANTS];
    firings_open_with(&f, MINUTELY);
    fixture_slots(&f, 2);
    firings_at(&f, 120);
    const struct command delayed = firings_tick_command(&f, instants_s);
    firings_at(&f, DAY_S);
    (void)grant_unrecorded(&f, 0, "slow");
    for (int64_t i = 1; i <= LIMIT_OCCURRENCES_PER_SCHEDULE + 1; i++) {
        expect_code(fixture_release(&f, "job", grant_unrecorded(&f, i * 60, "h1"), RUN_SUCCEEDED), OUTCOME_DONE);
    }
    assert_true(firings_acquire(&f, (struct firing_ask){.at_s = 60})->notes.is_below_floor);
    assert_false(fixture_apply(&f, &delayed)->repeated);
    expect_ledger(&f, "120 succeeded, 0 running");
    expect_firing_events("");
    fixture_close(&f);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_range_shrinks_to_a_single_miss),
        cmocka_unit_test(after_a_change_of_timetable_a_range_keeps_its_ends),
        cmocka_unit_test(a_range_of_a_deleted_timetable_keeps_its_ends),
        cmocka_unit_test(an_early_miss_stays_single_when_a_timetable_is_deleted_and_declared_again),
        cmocka_unit_test(a_range_never_covers_an_instant_that_no_tick_has_opened),
        cmocka_unit_test(below_the_floor_a_tick_records_only_what_is_remembered),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
