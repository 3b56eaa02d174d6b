/* When the cluster refuses a start because of its time, or because a pause or drain has skipped the turn. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "core/ledger/settle.h"
#include "core/model/ledger.h"
#include "core/rolling/skips.h"
#include "core/store/draft.h"
#include "status_fixture.h"

static struct fixture f;

#define PERIOD_S 7200

static const struct outcome *ask_within(const char *id, struct firing_ask ask, uint64_t within_ms)
{
    struct command command = firings_acquire_command(&f, ask);
    command.acquire.schedule_id = slice_of(id);
    command.acquire.start_within_ms = within_ms;
    return fixture_apply(&f, &command);
}

static void only_an_instant_under_an_agreed_clock_can_be_late(void **state)
{
    (void)state;
    firings_open_with(&f, HOURLY);
    firings_tick_at(&f, 100);
    expect_code(ask_within("job", (struct firing_ask){.at_s = 0}, MINUTE_MS), OUTCOME_OUTSIDE_WINDOW);
    expect_code(ask_within("other", (struct firing_ask){.occurrence = "v1"}, MINUTE_MS), OUTCOME_DONE);
    f.wall_is_agreed = false;
    expect_code(ask_within("job", (struct firing_ask){.at_s = 0}, MINUTE_MS), OUTCOME_DONE);
    fixture_close(&f);
}

static void an_enforced_timetable_tells_an_early_host_the_time(void **state)
{
    (void)state;
    firings_open_with(&f, (struct timetable_definition){.is_enforced = true});
    expect_code(ask_within("job", (struct firing_ask){.at_s = 3600}, MINUTE_MS), OUTCOME_OUTSIDE_WINDOW);
    assert_int_equal(f.outcome.notes.refused_wall_ms, firings_wall_ms(&f));
    fixture_close(&f);
}

static void a_forced_trigger_passes_a_planned_pause(void **state)
{
    (void)state;
    char name[FIRING_NAME_BYTES];
    firings_open_with(&f, HOURLY);
    const struct put_freeze_command plan = {slice_of("job"), slice_of("ops"), slice_of("why"), MINUTE_MS, T0_S};
    expect_code(fixture_apply(&f, &(struct command){COMMAND_PUT_FREEZE, .put_freeze = plan}), OUTCOME_DONE);
    const struct trigger_command forced = {slice_of("job"), slice_of("key"), .is_forced = true};
    (void)firing_name(&fixture_apply(&f, &(struct command){COMMAND_TRIGGER, .trigger = forced})->firing->record, name);
    f.wall_is_agreed = false; /* so that the planned pause is not turned into a freeze */
    firings_at(&f, 10);
    expect_code(fixture_try(&f, "other"), OUTCOME_FROZEN);
    expect_code(fixture_try(&f, name), OUTCOME_DONE);
    fixture_close(&f);
}

static void a_trigger_replaces_a_firing_only_after_its_window(void **state)
{
    (void)state;
    const struct {
        int64_t trigger_s;
        uint64_t within_ms;
        uint32_t rules_version;
        enum outcome_code code;
    } cases[] = {
        {60, HOUR_MS, RULES_VERSION_REPLACED_FIRINGS, OUTCOME_OUTSIDE_WINDOW},
        {59, HOUR_MS, RULES_VERSION_REPLACED_FIRINGS, OUTCOME_DONE},
        {60, 0, RULES_VERSION_REPLACED_FIRINGS, OUTCOME_DONE},
        {60, HOUR_MS, RULES_VERSION_REPLACED_FIRINGS - 1, OUTCOME_DONE},
    };
    for (size_t i = 0; i < _Countof(cases); i++) {
        firings_open_with(&f, (struct timetable_definition){.every_ms = 10 * MINUTE_MS, .window_ms = MINUTE_MS});
        f.table->numbers.rules_version = cases[i].rules_version;
        firings_tick_at(&f, cases[i].trigger_s);
        expect_code(firings_trigger(&f, "key"), OUTCOME_DONE);
        firings_tick_at(&f, 610); /* opens the next firing */
        expect_code(ask_within("job", (struct firing_ask){.at_s = 0}, cases[i].within_ms), cases[i].code);
        fixture_close(&f);
    }
}

/* h1 fails at the firing at 600, and then an operator changes the timetable to one that lacks this firing. */
static void an_outdated_host_may_retry_its_granted_firing_until_the_window_ends(void **state)
{
    (void)state;
    const struct declaration old = {.definition = every((struct timetable_definition){
                                        .every_ms = 10 * MINUTE_MS, .window_ms = MINUTE_MS, .max_attempts = 2})};
    struct declaration changed = {.definition = old.definition, .is_admin = true};
    changed.definition.every_ms = HOUR_MS;
    for (int64_t s = 659; s <= 660; s++) {
        firings_open_version(&f, RULES_VERSION_OUTDATED_HOSTS);
        expect_code(firings_put(&f, "h1", old), OUTCOME_DONE);
        firings_tick_at(&f, 600);
        firings_run(&f, 600, RUN_FAILED);
        firings_at(&f, 610);
        expect_code(firings_put(&f, nullptr, changed), OUTCOME_DONE);
        firings_at(&f, s);
        struct command retry =
            firings_acquire_command(&f, (struct firing_ask){.wants_firing = true, .declaration = &old});
        firings_resolve(&changed.definition, T0_S, &retry.acquire.facts);
        retry.acquire.facts.stray_s = T0_S + 600;
        expect_code(fixture_apply(&f, &retry), s < 660 ? OUTCOME_DONE : OUTCOME_TIMETABLE_OUTDATED);
        assert_int_equal(firings_record(&f, 0).record.planned_s, T0_S + 600);
        assert_int_equal(firings_record(&f, 0).record.attempts, s < 660 ? 2 : 1);
        fixture_close(&f);
    }
}

/* ---- skipped turns ---- */

static void join_waiting(const char *host, uint64_t wait_ms)
{
    const struct declaration declaration = {
        .definition = every((struct timetable_definition){.every_ms = PERIOD_S * 1000ull, .max_attempts = 2}),
        .has_expected_every = true,
        .info.last_request_within_ms = MINUTE_MS + wait_ms};
    declare_member(&f, host, (struct constraints){.parallel = 1}, declaration);
}

static void open_waiting(uint64_t wait_ms)
{
    firings_open(&f);
    join_waiting("h1", wait_ms);
}

/* Returns the state of the host's oldest record. */
static enum firing_state tick_at(const char *host, int64_t s)
{
    int64_t instants_s[LIMIT_TICK_INSTANTS];
    struct firing_view views[4];
    firings_at(&f, s);
    const struct command tick = firings_tick_command_of(&f, slice_of(member_id(host, "")), instants_s);
    expect_code(fixture_apply(&f, &tick), OUTCOME_DONE);
    size_t n = lock_table_firings(f.table, tick.tick.schedule_id, 4, views);
    assert_true(n > 0);
    return views[n - 1].record.state;
}

static const struct outcome *ask_turn(const char *host)
{
    return ask_within(member_id(host, ""), (struct firing_ask){.holder = host}, 24 * HOUR_MS);
}

static void a_pause_of_the_job_ends_the_round_for_a_host_that_would_wait_longer(void **state)
{
    (void)state;
    open_waiting(HOUR_MS);
    join_waiting("h2", 0);
    (void)fixture_put_freeze(&f, "job", MINUTE_MS);
    assert_int_equal(tick_at("h1", 0), FIRING_OPEN);
    assert_int_equal(tick_at("h2", 0), FIRING_MISSED);
    firings_at(&f, 60);
    expect_code(ask_turn("h1"), OUTCOME_OUTSIDE_WINDOW);
    const struct trigger_command remaining = {slice_of("job"), slice_of("key"), .is_for_remaining = true};
    assert_int_equal(fixture_apply(&f, &(struct command){COMMAND_TRIGGER, .trigger = remaining})->n_affected, 2);
    fixture_close(&f);
}

static void a_pause_or_drain_of_one_host_skips_only_its_turn(void **state)
{
    (void)state;
    open_waiting(0);
    join_waiting("h2", 0);
    join_waiting("h3", 0);
    (void)fixture_put_freeze(&f, "job@h1", MINUTE_MS);
    drain(&f, "h2");
    assert_int_equal(tick_at("h1", 0), FIRING_MISSED);
    assert_int_equal(tick_at("h2", 3599), FIRING_OPEN);
    assert_int_equal(tick_at("h2", 3600), FIRING_MISSED);
    expect_code(fixture_apply(&f, &(struct command){COMMAND_DELETE_DRAIN, .delete_drain = {slice_of("h2")}}),
                OUTCOME_DONE);
    expect_code(ask_turn("h1"), OUTCOME_OUTSIDE_WINDOW);
    expect_code(ask_turn("h2"), OUTCOME_OUTSIDE_WINDOW);
    expect_code(ask_turn("h3"), OUTCOME_DONE);
    fixture_close(&f);
}

static void a_planned_pause_is_the_hosts_own_only_if_its_scope_names_a_part_of_the_host(void **state)
{
    (void)state;
    const struct {
        const char *scope;
        bool is_own;
    } cases[] = {{"job", false}, {"job@*", false}, {"job@h*", true}, {"job@h1", true}};
    for (size_t i = 0; i < _Countof(cases); i++) {
        struct firing_view view;
        open_waiting(0);
        const struct put_freeze_command plan = {slice_of(cases[i].scope), slice_of("ops"), slice_of("why"), MINUTE_MS,
                                                T0_S + 10};
        expect_code(fixture_apply(&f, &(struct command){COMMAND_PUT_FREEZE, .put_freeze = plan}), OUTCOME_DONE);
        assert_int_equal(tick_at("h1", 0), FIRING_OPEN);
        f.wall_is_agreed = false; /* so that the planned pause is not turned into a freeze */
        firings_at(&f, 20);
        expect_code(ask_turn("h1"), OUTCOME_FROZEN);
        assert_int_equal(lock_table_firings(f.table, slice_of("job@h1"), 1, &view), 1);
        assert_int_equal(view.record.reason, FIRING_REASON_FROZEN);
        assert_int_equal(view.record.has_host_pause, cases[i].is_own);
        fixture_close(&f);
    }
}

static void a_pause_or_drain_that_begins_during_the_round_skips_nothing(void **state)
{
    (void)state;
    open_waiting(0);
    firings_at(&f, 1);
    (void)fixture_put_freeze(&f, "job", MINUTE_MS);
    drain(&f, "h1");
    assert_int_equal(tick_at("h1", 30), FIRING_OPEN);
    assert_int_equal(tick_at("h1", 3700), FIRING_OPEN);
    fixture_close(&f);
}

static void a_pause_skips_neither_a_trigger_nor_a_second_attempt(void **state)
{
    (void)state;
    open_waiting(0);
    (void)fixture_put_freeze(&f, "job", HOUR_MS);
    firings_at(&f, -20);
    expect_code(firings_trigger(&f, "key"), OUTCOME_DONE);
    assert_int_equal(tick_at("h1", 10), FIRING_OPEN);
    fixture_close(&f);

    open_waiting(0);
    member_run(&f, "h1", RUN_FAILED); /* 30 s before the firing */
    (void)fixture_put_freeze(&f, "job", HOUR_MS);
    assert_int_equal(tick_at("h1", 10), FIRING_OPEN);
    fixture_close(&f);
}

static void a_wait_beyond_the_next_firing_does_not_keep_a_turn_open(void **state)
{
    (void)state;
    const uint64_t waits_ms[] = {24 * HOUR_MS, LIMIT_NUMBER_MAX - MINUTE_MS};
    for (size_t i = 0; i < 2; i++) {
        open_waiting(waits_ms[i]);
        (void)fixture_put_freeze(&f, "job", 24 * HOUR_MS);
        assert_int_equal(tick_at("h1", 0), FIRING_OPEN);
        lock_table_close(table_copy(f.table));
        assert_int_equal(tick_at("h1", PERIOD_S + 2), FIRING_MISSED);
        fixture_close(&f);
    }
}

static void other_misses_do_not_count_as_skips(void **state)
{
    (void)state;
    open_waiting(0);
    (void)tick_at("h1", 10);
    (void)table_open_draft(f.table, slice_of("job@h1"));
    struct firing_image *record = &f.table->draft.firings[0];
    record->is_given_up = true;
    assert_true(skips_have_closed(f.table, T0_S));
    record->is_given_up = false;
    record->state = FIRING_MISSED;
    record->reason = FIRING_REASON_HALTED;
    assert_false(skips_have_closed(f.table, T0_S));
    record->reason = FIRING_REASON_FROZEN;
    record->window_end_ms = wall_of(10);
    assert_false(skips_have_closed(f.table, T0_S));
    fixture_close(&f);
}

static void a_skipped_turn_merges_with_several_newer_misses(void **state)
{
    (void)state;
    open_waiting(0);
    (void)fixture_put_freeze(&f, "job", HOUR_MS);
    entry_at(&f, 10);
    struct schedule_draft *draft = &f.table->draft;
    (void)table_open_draft(f.table, slice_of("job@h1"));
    draft->image.timetable.next_s = T0_S + PERIOD_S;
    for (int64_t s = 0; s <= LIMIT_SINGLE_MISSES; s++) {
        struct firing_image record = firing_new(T0_S + s, wall_of(PERIOD_S));
        record.state = s == 0 ? FIRING_OPEN : FIRING_MISSED;
        record.reason = FIRING_REASON_FROZEN;
        (void)ledger_insert(draft, &record);
    }
    assert_true(skips_apply(f.table));
    assert_int_equal(draft->image.n_firings, 1);
    assert_int_equal(draft->firings[0].count, LIMIT_SINGLE_MISSES + 1);
    fixture_close(&f);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(only_an_instant_under_an_agreed_clock_can_be_late),
        cmocka_unit_test(an_enforced_timetable_tells_an_early_host_the_time),
        cmocka_unit_test(a_forced_trigger_passes_a_planned_pause),
        cmocka_unit_test(a_trigger_replaces_a_firing_only_after_its_window),
        cmocka_unit_test(an_outdated_host_may_retry_its_granted_firing_until_the_window_ends),
        cmocka_unit_test(a_pause_of_the_job_ends_the_round_for_a_host_that_would_wait_longer),
        cmocka_unit_test(a_pause_or_drain_of_one_host_skips_only_its_turn),
        cmocka_unit_test(a_planned_pause_is_the_hosts_own_only_if_its_scope_names_a_part_of_the_host),
        cmocka_unit_test(a_pause_or_drain_that_begins_during_the_round_skips_nothing),
        cmocka_unit_test(a_pause_skips_neither_a_trigger_nor_a_second_attempt),
        cmocka_unit_test(a_wait_beyond_the_next_firing_does_not_keep_a_turn_open),
        cmocka_unit_test(other_misses_do_not_count_as_skips),
        cmocka_unit_test(a_skipped_turn_merges_with_several_newer_misses),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
