/* Planned pauses under odd clocks and at the limits. tests/fleet/scenarios/planned_pauses.c has their ordinary use. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <stdio.h>

#include "core/pause_list.h"
#include "core/store/planned_pauses.h"
#include "fixture.h"

/* The tests count seconds from this instant and this cluster time. */
#define BASE_S  INT64_C(1800000000)
#define BASE_MS HOUR_MS

static void move_to(struct fixture *f, uint64_t second)
{
    f->now_ms = BASE_MS + second * 1000;
    fixture_tick(f);
}

static void open_under(struct fixture *f, uint32_t rules_version)
{
    fixture_open(f);
    expect_code(fixture_apply(f, &(struct command){COMMAND_RULES, .rules.version = rules_version}), OUTCOME_DONE);
    move_to(f, 0);
    f->wall_ahead_ms += BASE_S * 1000 - f->context.wall_ms;
    f->wall_is_agreed = true;
    fixture_tick(f);
}

static int set_up(void **state)
{
    static struct fixture f;
    open_under(&f, rules_version_newest());
    *state = &f;
    return 0;
}

static int tear_down(void **state)
{
    fixture_close(*state);
    return 0;
}

static struct command plan_of(const char *scope, int64_t from_s, int64_t until_s)
{
    return (struct command){COMMAND_PUT_FREEZE, .put_freeze = {slice_of(scope), slice_of("ops"), slice_of("holiday"),
                                                               (uint64_t)(until_s - from_s) * 1000, BASE_S + from_s}};
}

static const struct outcome *plan(struct fixture *f, const char *scope, int64_t from_s, int64_t until_s)
{
    const struct command command = plan_of(scope, from_s, until_s);
    return fixture_apply(f, &command);
}

static struct freeze_view freeze_of(struct fixture *f, const char *scope)
{
    struct freeze_view view;
    assert_true(lock_table_freeze_of(f->table, slice_of(scope), &view));
    return view;
}

static void the_later_end_wins_and_the_earlier_start_stays(void **state)
{
    struct fixture *f = *state;
    int64_t created_ms = fixture_put_freeze(f, "job", 100000)->freeze.created_wall_ms;
    plan(f, "job", 10, 20);
    plan(f, "job", 50, 200);
    move_to(f, 10);
    assert_int_equal(freeze_of(f, "job").ttl_ms, 100000);
    move_to(f, 50);
    assert_int_equal(freeze_of(f, "job").remaining_ms, 150000);
    assert_int_equal(freeze_of(f, "job").created_wall_ms, created_ms);
}

static void consecutive_pauses_have_no_gap_if_the_wall_clock_falls_behind(void **state)
{
    struct fixture *f = *state;
    plan(f, "job", 10, 20);
    plan(f, "job", 20, 30);
    plan(f, "job", 40, 50);
    plan(f, "other", 10, 20);
    move_to(f, 10);
    f->wall_ahead_ms -= 1500;
    move_to(f, 20);
    expect_code(fixture_try(f, nullptr), OUTCOME_FROZEN);
    move_to(f, 32);
    expect_code(fixture_try(f, nullptr), OUTCOME_DONE);
}

static void a_clock_without_agreement_blocks_but_uses_up_no_plan(void **state)
{
    struct fixture *f = *state;
    plan(f, "j*", 10, 20);
    f->wall_is_agreed = false;
    f->wall_ahead_ms += 15000;
    expect_code(fixture_try(f, nullptr), OUTCOME_FROZEN);
    fixture_grant(f, (struct ask){.id = "other", .ttl_ms = MINUTE_MS});
    f->wall_ahead_ms += 15000;
    plan(f, "j*", 21, 22);
    fixture_run(f, nullptr, RUN_SUCCEEDED);
    f->wall_ahead_ms -= 30000;
    f->wall_is_agreed = true;
    move_to(f, 21);
    assert_int_equal(freeze_of(f, "j*").remaining_ms, 1000);
}

static void no_refusal_is_decided_without_the_entry_that_begins_a_pause(void **state)
{
    struct fixture *f = *state;
    const struct acquire_command acquire = {.schedule_id = slice_of("job"),
                                            .holder = slice_of("h2"),
                                            .idempotency_key = slice_of("k"),
                                            .has_ttl = true,
                                            .ttl_ms = MINUTE_MS};
    plan(f, "job", 10, 20);
    fixture_take(f, "h1");
    assert_true(lock_table_refuses(f->table, &f->context, &acquire, nullptr));
    f->context.wall_ms += 10000;
    assert_false(lock_table_refuses(f->table, &f->context, &acquire, nullptr));
}

static void a_pause_that_ends_by_the_wall_clock_leaves_no_gap_before_the_next(void **state)
{
    struct fixture *f = *state;
    fixture_put_freeze(f, "job", 99500);
    plan(f, "job", 100, 200);
    f->wall_ahead_ms += 99500;
    expect_code(fixture_try(f, nullptr), OUTCOME_FROZEN);
}

static void an_outage_moves_no_end_and_joins_no_separate_pauses(void **state)
{
    struct fixture *f = *state;
    fixture_put_freeze(f, "job", 1000000);
    plan(f, "job", 1100, 1200);
    f->wall_ahead_ms += 1150000;
    fixture_tick(f);
    assert_int_equal(freeze_of(f, "job").created_wall_ms, (BASE_S + 1100) * 1000 - 1);
    assert_int_equal(freeze_of(f, "job").remaining_ms, 50000);
    f->wall_ahead_ms += 50000;
    expect_code(fixture_try(f, nullptr), OUTCOME_DONE);
}

static void restore(struct fixture *f)
{
    lock_table_revive(f->table, &(struct revival){.wall_ms = f->context.wall_ms, .reason = slice_of("restored")});
}

static void a_plan_outlasts_a_restore_and_extends_its_freeze(void **state)
{
    struct fixture *f = *state;
    plan(f, "*", 10, 1000000);
    restore(f);
    move_to(f, 10);
    expect_text(freeze_of(f, "*").actor, REVIVAL_ACTOR);
    assert_int_equal(freeze_of(f, "*").remaining_ms, 999990000);
    f->wall_ahead_ms += 1000000000;
    expect_code(fixture_try(f, nullptr), OUTCOME_FROZEN);
}

static void lifting_the_pause_of_a_restore_leaves_a_planned_pause_in_force(void **state)
{
    struct fixture *f = *state;
    plan(f, "*", 10, 100); /* begins before the backup */
    plan(f, "*", 20, 1000000);
    plan(f, "*", 2000000, 3000000);
    move_to(f, 10);
    restore(f);
    move_to(f, 20);
    expect_text(fixture_delete_freeze(f, "*")->freeze.actor, REVIVAL_ACTOR);
    expect_text(freeze_of(f, "*").actor, "ops");
    assert_int_equal(freeze_of(f, "*").created_wall_ms, (BASE_S + 10) * 1000 - 1);
    assert_int_equal(freeze_of(f, "*").expires_wall_ms, (BASE_S + 1000000) * 1000);
    fixture_delete_freeze(f, "*");
    expect_code(fixture_try(f, nullptr), OUTCOME_DONE);
}

/* A restore would raise the feature version, so the test sets the freeze that an older build's restore has left. */
static void before_feature_version_8_lifting_the_pause_of_a_restore_also_lifts_a_planned_pause(void **state)
{
    (void)state;
    const struct command freeze = {COMMAND_PUT_FREEZE, .put_freeze = {slice_of("*"), slice_of(REVIVAL_ACTOR),
                                                                      slice_of("restored"), .ttl_ms = HOUR_MS}};
    for (uint32_t version = 7; version <= 8; version++) {
        struct fixture f;
        open_under(&f, version);
        expect_code(plan(&f, "*", 10, 100), OUTCOME_DONE);
        expect_code(fixture_apply(&f, &freeze), OUTCOME_DONE);
        move_to(&f, 10);
        expect_text(fixture_delete_freeze(&f, "*")->freeze.actor, REVIVAL_ACTOR);
        expect_code(fixture_try(&f, nullptr), version == 7 ? OUTCOME_DONE : OUTCOME_FROZEN);
        fixture_close(&f);
    }
}

static void a_planned_pause_stays_in_force_if_the_clocks_disagree_at_the_lifting(void **state)
{
    struct fixture *f = *state;
    plan(f, "*", 10, 100);
    restore(f);
    move_to(f, 10);
    f->wall_is_agreed = false;
    fixture_delete_freeze(f, "*");
    expect_code(fixture_try(f, nullptr), OUTCOME_FROZEN);
}

static void a_restore_does_not_bring_back_a_planned_pause_that_was_resumed(void **state)
{
    struct fixture *f = *state;
    plan(f, "*", 10, 100);
    plan(f, "*", 50, 60);
    move_to(f, 10);
    fixture_delete_freeze(f, "*");
    restore(f);
    fixture_delete_freeze(f, "*");
    expect_code(fixture_try(f, nullptr), OUTCOME_DONE);
    move_to(f, 50);
    assert_int_equal(freeze_of(f, "*").remaining_ms, 10000);
}

static void plans_are_limited_and_reserve_the_places_of_their_freezes(void **state)
{
    struct fixture *f = *state;
    for (unsigned i = 0; i < LIMIT_PLANNED_PAUSES; i++) {
        char scope[16];
        (void)snprintf(scope, sizeof scope, "job%u", i < LIMIT_FREEZES ? i : 0);
        const struct command command = plan_of(scope, 10 + i, 20000);
        lock_table_apply(f->table, &f->context, &command, &f->outcome);
        expect_code(&f->outcome, OUTCOME_DONE);
        if (i == LIMIT_FREEZES) {
            expect_code(plan(f, "other", 1, 2), OUTCOME_CAPACITY);
        }
    }
    const struct planned_pause *pauses[LIMIT_JOB_PLANNED_PAUSES];
    assert_int_equal(planned_pauses_list(f->table, slice_of("job0"), false, pauses), LIMIT_JOB_PLANNED_PAUSES);
    expect_code(plan(f, "job0", 1, 2), OUTCOME_CAPACITY);
    expect_code(plan(f, "job0", 10, 30000), OUTCOME_DONE);
    expect_code(fixture_put_freeze(f, "job1", 1000), OUTCOME_DONE);
    expect_code(fixture_put_freeze(f, "other", 1000), OUTCOME_CAPACITY);
    f->no_growth = true;
    expect_code(plan(f, "job0", 10, 40000), OUTCOME_CAPACITY);
    uint64_t bytes = fixture_count(f).state_bytes;
    move_to(f, 15000);
    assert_int_equal(fixture_count(f).freezes, LIMIT_FREEZES);
    assert_true(fixture_count(f).state_bytes <= bytes);
    move_to(f, 30000);
    assert_int_equal(fixture_count(f).state_bytes, 0);
}

static void a_plan_loads_once(void **state)
{
    struct fixture *f = *state;
    struct command command = plan_of("job", 10, 20);
    fixture_apply(f, &command);
    const struct fleet_item item = {FLEET_PLANNED_PAUSE,
                                    .pause = *planned_pauses_find(f->table, slice_of("job"), BASE_S + 10)};
    assert_int_equal(lock_table_load_fleet_item(f->table, &item), ERROR_CORRUPT);
}

static void a_plan_with_another_reason_replaces_the_known_one(void **state)
{
    struct fixture *f = *state;
    plan(f, "job", 10, 20);
    struct command command = plan_of("job", 10, 20);
    assert_true(fixture_apply(f, &command)->repeated);
    command.put_freeze.reason = slice_of("audit");
    assert_false(fixture_apply(f, &command)->repeated);
    move_to(f, 10);
    expect_text(freeze_of(f, "job").reason, "audit");
}

static void a_pause_begins_once_although_the_wall_clock_steps_back(void **state)
{
    struct fixture *f = *state;
    plan(f, "job", 10, 20);
    move_to(f, 10);
    f->wall_ahead_ms -= 11000;
    move_to(f, 20);
    expect_code(fixture_try(f, nullptr), OUTCOME_DONE);
}

static void the_list_of_begun_pauses_is_limited(void **state)
{
    struct fixture *f = *state;
    const struct planned_pause *pauses[LIMIT_JOB_PLANNED_PAUSES];
    const int64_t last_s = LIMIT_JOB_PLANNED_PAUSES + 1;
    for (int64_t from_s = 1; from_s <= last_s; from_s++) {
        expect_code(plan(f, "job", from_s, 2 * last_s), OUTCOME_DONE);
    }
    move_to(f, 2);
    assert_int_equal(lock_table_list_begun_pauses(f->table, slice_of("job"), pauses), 2);
    assert_int_equal(lock_table_list_begun_pauses(f->table, slice_of("backup"), pauses), 0);
    move_to(f, (uint64_t)last_s);
    assert_int_equal(lock_table_list_begun_pauses(f->table, slice_of("job"), pauses), LIMIT_JOB_PLANNED_PAUSES);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(the_later_end_wins_and_the_earlier_start_stays, set_up, tear_down),
        cmocka_unit_test_setup_teardown(consecutive_pauses_have_no_gap_if_the_wall_clock_falls_behind, set_up,
                                        tear_down),
        cmocka_unit_test_setup_teardown(a_clock_without_agreement_blocks_but_uses_up_no_plan, set_up, tear_down),
        cmocka_unit_test_setup_teardown(no_refusal_is_decided_without_the_entry_that_begins_a_pause, set_up, tear_down),
        cmocka_unit_test_setup_teardown(a_plan_outlasts_a_restore_and_extends_its_freeze, set_up, tear_down),
        cmocka_unit_test_setup_teardown(a_pause_that_ends_by_the_wall_clock_leaves_no_gap_before_the_next, set_up,
                                        tear_down),
        cmocka_unit_test_setup_teardown(an_outage_moves_no_end_and_joins_no_separate_pauses, set_up, tear_down),
        cmocka_unit_test_setup_teardown(lifting_the_pause_of_a_restore_leaves_a_planned_pause_in_force, set_up,
                                        tear_down),
        cmocka_unit_test_setup_teardown(a_planned_pause_stays_in_force_if_the_clocks_disagree_at_the_lifting, set_up,
                                        tear_down),
        cmocka_unit_test_setup_teardown(a_restore_does_not_bring_back_a_planned_pause_that_was_resumed, set_up,
                                        tear_down),
        cmocka_unit_test_setup_teardown(plans_are_limited_and_reserve_the_places_of_their_freezes, set_up, tear_down),
        cmocka_unit_test_setup_teardown(a_plan_loads_once, set_up, tear_down),
        cmocka_unit_test_setup_teardown(a_plan_with_another_reason_replaces_the_known_one, set_up, tear_down),
        cmocka_unit_test_setup_teardown(a_pause_begins_once_although_the_wall_clock_steps_back, set_up, tear_down),
        cmocka_unit_test_setup_teardown(the_list_of_begun_pauses_is_limited, set_up, tear_down),
        cmocka_unit_test(before_feature_version_8_lifting_the_pause_of_a_restore_also_lifts_a_planned_pause),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
