/* Timetables: declaring, enforcing, withdrawing and lapsing, and the firings that the service names. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "firings.h"
#include "specimen.h"

#include <stdio.h>

static struct declaration every_s(uint64_t s)
{
    return (struct declaration){.definition = every((struct timetable_definition){.every_ms = s * 1000})};
}

static bool is_unchanged(struct fixture *f, const char *holder, struct declaration declaration)
{
    const struct command command = firings_put_command(f, holder, declaration);
    struct outcome outcome;
    return lock_table_put_is_unchanged(f->table, &command.put_timetable, firings_wall_ms(f), &outcome);
}

static void a_repeated_declaration_changes_nothing_for_a_day(void **state)
{
    (void)state;
    struct fixture f;
    firings_open_with(&f, MINUTELY);
    firings_at(&f, DAY_S - 31);
    assert_true(is_unchanged(&f, "h1", every_s(60)));
    assert_false(is_unchanged(&f, "h2", every_s(60)) || is_unchanged(&f, "h1", every_s(30)));
    assert_true(firings_put(&f, "h1", every_s(60))->repeated);
    firings_at(&f, DAY_S - 30);
    assert_false(firings_put(&f, "h1", every_s(60))->repeated);
    assert_false(f.outcome.timetable->has_changed);
    expect_firing_events("");
    fixture_close(&f);
}

static void the_latest_declaration_wins_and_the_conflict_is_reported(void **state)
{
    (void)state;
    struct fixture f;
    firings_open_with(&f, MINUTELY);
    struct declaration other = every_s(30);
    other.keeps_existing = true;
    const struct firing_ask ask = {.holder = "h2", .declaration = &other};
    assert_int_equal(firings_put(&f, "h2", other)->notes.declaration, DECLARATION_DIFFERS);
    assert_int_equal(firings_put(&f, "h2", other)->notes.n_conflicts, 1);
    expect_text(f.outcome.notes.conflicts[0], "h2");
    expect_firing_events("conflict h2");
    expect_code(firings_acquire(&f, ask), OUTCOME_DONE); /* an acquire's other times replace it all the same */
    assert_int_equal(f.outcome.notes.declaration, DECLARATION_DECLARED);
    expect_text(f.outcome.notes.conflicts[0], "h1");
    expect_firing_events("timetable, conflict h2");
    assert_int_equal(firings_put(&f, "h1", other)->notes.n_conflicts, 0);
    assert_true(f.outcome.timetable->has_changed && f.outcome.timetable->plan.definition.every_ms == 30000);
    fixture_close(&f);
}

static void a_refused_declaration_never_stops_the_acquire(void **state)
{
    (void)state;
    struct fixture f;
    firings_open(&f);
    const struct declaration declaration = every_s(60);
    struct command command = firings_acquire_command(&f, (struct firing_ask){.declaration = &declaration});
    command.acquire.facts = (struct firing_facts){0};
    expect_code(fixture_apply(&f, &command), OUTCOME_DONE);
    assert_int_equal(f.outcome.notes.declaration, DECLARATION_INVALID);
    assert_int_equal(fixture_count(&f).timetables, 0);
    fixture_close(&f);
}

static void only_an_admin_changes_an_enforced_timetable(void **state)
{
    (void)state;
    struct fixture f;
    firings_open_with(&f, MINUTELY);
    struct declaration enforced = {.definition = every((struct timetable_definition){.is_enforced = true})};
    expect_code(firings_put(&f, "h1", enforced), OUTCOME_FORBIDDEN);
    enforced.is_admin = true;
    expect_code(firings_put(&f, "h1", enforced), OUTCOME_DONE);
    assert_true(firings_put(&f, "h1", every_s(60))->timetable->plan.definition.is_enforced);
    expect_code(firings_put(&f, "h1", every_s(30)), OUTCOME_FORBIDDEN);
    expect_code(firings_delete(&f, nullptr, false), OUTCOME_FORBIDDEN);
    assert_false(firings_delete(&f, "h1", false)->is_timetable_gone);
    assert_true(firings_delete(&f, nullptr, true)->is_timetable_gone);
    expect_text(f.outcome.timetable->plan.definition.timezone, "UTC");
    assert_int_equal(fixture_count(&f).schedules, 0);
    expect_code(firings_delete(&f, nullptr, true), OUTCOME_NOT_FOUND);
    fixture_close(&f);
}

static void an_enforced_timetable_names_a_bare_acquire(void **state)
{
    (void)state;
    struct fixture f;
    firings_open_with(&f, (struct timetable_definition){.is_enforced = true, .window_ms = 20000});
    struct policy policy = policy_default();
    policy.max_attempts = 5;
    expect_code(fixture_put(&f, "job", policy), OUTCOME_DONE);
    expect_code(firings_acquire(&f, (struct firing_ask){.is_bare = true}), OUTCOME_OUTSIDE_WINDOW);
    assert_int_equal(f.outcome.notes.next_s, T0_S);
    firings_at(&f, 10);
    uint64_t token = firings_grant(&f, (struct firing_ask){.is_bare = true, .key = "k"});
    assert_int_equal(f.outcome.notes.attempts_left, 0);
    firings_at(&f, 61);
    assert_true(firings_acquire(&f, (struct firing_ask){.is_bare = true, .key = "k"})->repeated);
    expect_text(f.outcome.grant.occurrence, "2027-01-15T08:00:00Z");
    expect_code(fixture_release(&f, "job", token, RUN_OUTCOME_NONE), OUTCOME_DONE);
    expect_ledger(&f, "0 succeeded");
    fixture_close(&f);
}

static void naming_needs_a_timetable_and_current_facts(void **state)
{
    (void)state;
    struct fixture f;
    firings_open(&f);
    expect_code(firings_acquire(&f, (struct firing_ask){.wants_firing = true}), OUTCOME_NO_TIMETABLE);
    expect_code(firings_put(&f, "h1", every_s(60)), OUTCOME_DONE);
    const struct command stale = firings_acquire_command(&f, (struct firing_ask){.wants_firing = true});
    expect_code(firings_put(&f, "h1", every_s(3600)), OUTCOME_DONE);
    expect_code(fixture_apply(&f, &stale), OUTCOME_NOT_READY);
    expect_code(firings_acquire(&f, (struct firing_ask){.wants_firing = true}),
                OUTCOME_OUTSIDE_WINDOW); /* the hourly firing was long before the timetable changed */
    fixture_close(&f);
}

static void a_change_drops_only_recent_open_firings(void **state)
{
    (void)state;
    struct fixture f;
    firings_open_with(&f, (struct timetable_definition){.window_ms = HOUR_MS});
    firings_tick_at(&f, 70);
    expect_code(firings_put(&f, "h1", every_s(3600)), OUTCOME_DONE);
    expect_ledger(&f, "0 open nobody_asked");
    assert_int_equal(firings_timetable(&f).plan.next_s, T0_S + 3600);
    fixture_close(&f);
}

static void the_last_declarer_withdraws_the_timetable_and_the_ledger_stays(void **state)
{
    (void)state;
    struct fixture f;
    firings_open_with(&f, (struct timetable_definition){.window_ms = HOUR_MS});
    expect_code(
        firings_put(&f, "h2",
                    (struct declaration){.definition = every((struct timetable_definition){.window_ms = HOUR_MS})}),
        OUTCOME_DONE);
    firings_tick_at(&f, 70);
    assert_true(firings_delete(&f, "stranger", false)->repeated);
    assert_false(firings_delete(&f, "h1", false)->is_timetable_gone);
    assert_true(firings_delete(&f, "h2", false)->is_timetable_gone);
    expect_firing_events("timetable gone, missed 0 nobody_asked");
    expect_ledger(&f, "0 missed nobody_asked");
    f.now_ms += LIMIT_FORGET_MS;
    fixture_tick(&f);
    assert_int_equal(fixture_count(&f).schedules, 0);
    fixture_close(&f);
}

static void declarers_are_bounded_and_go_stale(void **state)
{
    (void)state;
    struct fixture f;
    firings_open_with(&f, MINUTELY);
    for (unsigned i = 1; i <= LIMIT_DECLARERS; i++) {
        char name[16];
        (void)snprintf(name, sizeof name, "more-%u", i);
        assert_int_equal(firings_put(&f, name, every_s(60))->timetable->n_declarers, i + (i < LIMIT_DECLARERS));
    }
    firings_tick_at(&f, 3 * DAY_S);
    assert_int_equal(firings_put(&f, "new", every_s(30))->notes.n_conflicts, 0);
    assert_int_equal(f.outcome.timetable->n_declarers, 1);
    assert_true(firings_delete(&f, "new", false)->is_timetable_gone);
    fixture_close(&f);
}

/* Checks which of six sides, each asked for once, makes room for a seventh. */
static void expect_replaced_side(uint32_t rules_version, int64_t replaced_s)
{
    static const int64_t periods_s[LIMIT_SIDES] = {60, 120, 30, 300, 180, 240};
    static struct specimen specimen;
    firings_open_version(&specimen.f, rules_version);
    for (size_t i = 0; i < LIMIT_SIDES; i++) {
        firings_ask_as_side(&specimen.f, periods_s[i]);
    }
    firings_ask_as_side(&specimen.f, 10);
    specimen_take(&specimen);
    const struct timetable_image *timetable = &specimen.image.timetable;
    assert_int_equal(timetable->n_sides, LIMIT_SIDES);
    for (size_t i = 0; i < LIMIT_SIDES; i++) {
        int64_t period_s = periods_s[i] == replaced_s ? 10 : periods_s[i];
        assert_int_equal(timetable->sides[i].definition.every_ms, 1000 * period_s);
    }
    specimen_close(&specimen);
}

static void the_side_that_is_due_last_makes_room_for_a_new_one(void **state)
{
    (void)state;
    expect_replaced_side(RULES_VERSION_KEPT_SIDES, 300);
    expect_replaced_side(RULES_VERSION_KEPT_SIDES - 1, 30);
}

static void an_abandoned_timetable_lapses_after_forty_days(void **state)
{
    (void)state;
    struct fixture f;
    for (int has_policy = 0; has_policy <= 1; has_policy++) {
        firings_open_with(&f, (struct timetable_definition){.window_ms = 1000});
        if (has_policy) {
            fixture_slots(&f, 1);
        }
        firings_tick_at(&f, 3);
        firings_tick_at(&f, 40 * DAY_S - 57);
        assert_int_equal(fixture_count(&f).timetables, 1);
        firings_tick_at(&f, 40 * DAY_S + 3);
        assert_int_equal(fixture_count(&f).schedules, has_policy);
        fixture_close(&f);
    }
}

static void a_definition_has_its_bounds(void **state)
{
    (void)state;
    struct fixture f;
    firings_open(&f);
    static const uint8_t text[LIMIT_CRON_BYTES + 1];
    for (size_t more = 0; more <= 1; more++) {
        struct command commands[4];
        for (size_t i = 0; i < 4; i++) {
            commands[i] = firings_put_command(&f, "h1", every_s(60));
        }
        commands[0].put_timetable.declaration.definition.every_ms = 0;
        commands[0].put_timetable.declaration.definition.cron = (struct slice){text, LIMIT_CRON_BYTES + more};
        commands[1].put_timetable.declaration.definition.timezone = (struct slice){text, LIMIT_TIMEZONE_BYTES + more};
        commands[2].put_timetable.declaration.definition.window_ms = LIMIT_WINDOW_MS + more;
        commands[3].put_timetable.declaration.definition.max_attempts = LIMIT_ATTEMPTS + (uint32_t)more;
        for (size_t i = 0; i < 4; i++) {
            struct put_timetable_command *put = &commands[i].put_timetable;
            put->facts.declared_hash = timetable_instants_hash(&put->declaration.definition);
            expect_code(fixture_apply(&f, &commands[i]), more ? OUTCOME_INVALID_FIELD : OUTCOME_DONE);
        }
    }
    fixture_close(&f);
}

static void timetables_are_bounded_and_found_by_due_and_by_id(void **state)
{
    (void)state;
    struct fixture f;
    firings_open(&f);
    fixture_tick(&f);
    struct command command = firings_put_command(&f, "h1", every_s(60));
    char id[16];
    for (unsigned i = 0; i <= LIMIT_TIMETABLES; i++) {
        (void)snprintf(id, sizeof id, "job.%06u", i);
        command.put_timetable.schedule_id = slice_of(id);
        command.put_timetable.facts.declared_next_s = T0_S + LIMIT_TIMETABLES - i;
        lock_table_apply(f.table, &f.context, &command, &f.outcome);
        expect_code(&f.outcome, i < LIMIT_TIMETABLES ? OUTCOME_DONE : OUTCOME_CAPACITY);
    }
    lock_table_check(f.table);
    struct timetable_plan plan;
    int64_t n = 0;
    for (uint64_t position = 0; lock_table_next_due(f.table, &position, &plan);) {
        assert_int_equal(plan.due_s, T0_S + ++n);
    }
    assert_int_equal(n, LIMIT_TIMETABLES);
    assert_true(lock_table_plan_after(f.table, slice_of("job.000041"), &plan));
    expect_text(plan.schedule_id, "job.000042");
    struct timetable_view view;
    struct list_query query = {.prefix = slice_of("job.00001")};
    assert_true(lock_table_next_timetable(f.table, &query, false, &view));
    expect_text(view.plan.schedule_id, "job.000010");
    query.after_id = slice_of("job.000019");
    assert_false(lock_table_next_timetable(f.table, &query, false, &view));
    fixture_close(&f);
}

static void a_new_schedule_needs_room_and_quota(void **state)
{
    (void)state;
    struct fixture f;
    firings_open(&f);
    struct command command = firings_put_command(&f, "h1", every_s(60));
    f.no_growth = true;
    expect_code(fixture_apply(&f, &command), OUTCOME_CAPACITY);
    f.no_growth = false;
    command.put_timetable.quota_prefixes = slice_of("j*");
    assert_string_equal(fixture_apply(&f, &command)->field, "max_schedules");
    command.put_timetable.needs_policy = true;
    expect_code(fixture_apply(&f, &command), OUTCOME_FORBIDDEN);
    assert_int_equal(fixture_count(&f).schedules, 0);
    fixture_close(&f);
}

static void a_purge_deletes_everything_unless_the_lock_is_held(void **state)
{
    (void)state;
    struct fixture f;
    firings_open_with(&f, MINUTELY);
    const struct command purge = {.kind = COMMAND_PURGE_SCHEDULE, .purge_schedule.schedule_id = slice_of("job")};
    fixture_slots(&f, 1);
    uint64_t token = firings_grant(&f, (struct firing_ask){.at_s = 0});
    expect_code(fixture_apply(&f, &purge), OUTCOME_LOCK_HELD);
    expect_code(fixture_release(&f, "job", token, RUN_SUCCEEDED), OUTCOME_DONE);
    expect_code(fixture_apply(&f, &purge), OUTCOME_DONE);
    expect_firing_events("timetable gone");
    assert_int_equal(fixture_count(&f).state_bytes, 0);
    expect_code(fixture_apply(&f, &purge), OUTCOME_NOT_FOUND);
    fixture_close(&f);
}

/* ---- the DST marker ---- */

#define PLAIN  "* 0-9 * * *"
#define MARKED TIMETABLE_DST_MARKER PLAIN

/* The table evaluates no expression, so the facts are those of a timetable for every minute. */
static struct command put_cron_command(const struct fixture *f, const char *holder, const char *cron)
{
    struct command command = firings_put_command(f, holder, every_s(60));
    struct timetable_definition *definition = &command.put_timetable.declaration.definition;
    definition->every_ms = 0;
    definition->cron = slice_of(cron);
    command.put_timetable.declaration.keeps_existing = true;
    command.put_timetable.facts.declared_hash = timetable_instants_hash(definition);
    return command;
}

static void expect_in_force(struct fixture *f, struct command command, const char *cron)
{
    expect_code(fixture_apply(f, &command), OUTCOME_DONE);
    const struct timetable_view *view = f->outcome.timetable;
    expect_text(view->plan.definition.cron, cron);
    assert_int_equal(f->outcome.notes.n_conflicts, 0);
    assert_false(view->has_changed || view->declarers[0].is_conflict);
}

static void a_timetable_has_the_marker_while_a_host_declares_it(void **state)
{
    (void)state;
    static const char *const steps[][3] = {
        {"h1", PLAIN, PLAIN},  {"h2", MARKED, MARKED}, {"h1", PLAIN, MARKED},     {"h3", MARKED, MARKED},
        {"h2", PLAIN, MARKED}, {"h3", PLAIN, PLAIN},   {nullptr, MARKED, MARKED}, {nullptr, PLAIN, PLAIN},
    };
    struct fixture f;
    firings_open(&f);
    for (size_t i = 0; i < _Countof(steps); i++) {
        const struct command put = put_cron_command(&f, steps[i][0], steps[i][1]);
        const struct acquire_command acquire = {.schedule_id = slice_of("job"),
                                                .holder = put.put_timetable.holder,
                                                .declaration = &put.put_timetable.declaration};
        bool is_predicted = lock_table_acquire_declares(f.table, &acquire, 0);
        expect_in_force(&f, put, steps[i][2]);
        assert_int_equal(is_predicted, f.outcome.notes.declaration == DECLARATION_DECLARED);
    }
    expect_firing_events("timetable, timetable, timetable, timetable, timetable");
    fixture_close(&f);
}

static void a_stale_declarer_does_not_keep_the_marker(void **state)
{
    (void)state;
    struct fixture f;
    firings_open(&f);
    expect_in_force(&f, put_cron_command(&f, "h1", MARKED), MARKED);
    const struct command tick = {.kind = COMMAND_TICK,
                                 .tick = {.schedule_id = slice_of("job"),
                                          .hash = firings_timetable(&f).plan.hash,
                                          .expected_next_s = T0_S,
                                          .gap_first_s = T0_S,
                                          .gap_last_s = T0_S + 3 * DAY_S,
                                          .gap_count = 1000,
                                          .next_s = T0_S + 4 * DAY_S}};
    firings_at(&f, 4 * DAY_S - 30);
    expect_code(fixture_apply(&f, &tick), OUTCOME_DONE);
    expect_in_force(&f, put_cron_command(&f, "h2", PLAIN), PLAIN);
    fixture_close(&f);
}

static void a_host_that_finds_the_list_full_keeps_the_marker_too(void **state)
{
    (void)state;
    struct fixture f;
    firings_open(&f);
    for (unsigned i = 0; i < LIMIT_DECLARERS; i++) {
        char name[16];
        (void)snprintf(name, sizeof name, "h%u", i);
        expect_in_force(&f, put_cron_command(&f, name, PLAIN), PLAIN);
    }
    expect_in_force(&f, put_cron_command(&f, "late", MARKED), MARKED);
    expect_in_force(&f, put_cron_command(&f, "h1", PLAIN), MARKED);
    expect_in_force(&f, put_cron_command(&f, "h1", MARKED), MARKED);
    expect_in_force(&f, put_cron_command(&f, "h1", PLAIN), MARKED);
    expect_in_force(&f, put_cron_command(&f, "late", PLAIN), PLAIN);
    fixture_close(&f);
}

static void an_admin_decides_the_marker_of_an_enforced_timetable(void **state)
{
    (void)state;
    struct fixture f;
    firings_open(&f);
    expect_in_force(&f, put_cron_command(&f, "h1", MARKED), MARKED);
    struct command command = put_cron_command(&f, nullptr, PLAIN);
    command.put_timetable.declaration.keeps_existing = false;
    command.put_timetable.declaration.is_admin = command.put_timetable.declaration.definition.is_enforced = true;
    expect_in_force(&f, command, PLAIN);
    expect_in_force(&f, put_cron_command(&f, "h1", MARKED), PLAIN);
    fixture_close(&f);
}

static void times_are_described_by_their_interval_or_their_expression(void **state)
{
    (void)state;
    struct buffer text;
    buffer_init(&text);
    timetable_append_times(&text, &(struct timetable_definition){.every_ms = 90000, .timezone = TEXT("UTC")});
    assert_true(slice_equal(buffer_slice(&text), TEXT("a firing every 1m30s")));
    buffer_clear(&text);
    timetable_append_times(&text, &(struct timetable_definition){.cron = TEXT("0 3 * * *"), .timezone = TEXT("UTC")});
    assert_true(slice_equal(buffer_slice(&text), TEXT("'0 3 * * *' in UTC")));
    buffer_close(&text);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_repeated_declaration_changes_nothing_for_a_day),
        cmocka_unit_test(the_latest_declaration_wins_and_the_conflict_is_reported),
        cmocka_unit_test(a_refused_declaration_never_stops_the_acquire),
        cmocka_unit_test(only_an_admin_changes_an_enforced_timetable),
        cmocka_unit_test(an_enforced_timetable_names_a_bare_acquire),
        cmocka_unit_test(naming_needs_a_timetable_and_current_facts),
        cmocka_unit_test(a_change_drops_only_recent_open_firings),
        cmocka_unit_test(the_last_declarer_withdraws_the_timetable_and_the_ledger_stays),
        cmocka_unit_test(declarers_are_bounded_and_go_stale),
        cmocka_unit_test(the_side_that_is_due_last_makes_room_for_a_new_one),
        cmocka_unit_test(an_abandoned_timetable_lapses_after_forty_days),
        cmocka_unit_test(a_definition_has_its_bounds),
        cmocka_unit_test(timetables_are_bounded_and_found_by_due_and_by_id),
        cmocka_unit_test(a_new_schedule_needs_room_and_quota),
        cmocka_unit_test(a_purge_deletes_everything_unless_the_lock_is_held),
        cmocka_unit_test(a_timetable_has_the_marker_while_a_host_declares_it),
        cmocka_unit_test(a_stale_declarer_does_not_keep_the_marker),
        cmocka_unit_test(a_host_that_finds_the_list_full_keeps_the_marker_too),
        cmocka_unit_test(an_admin_decides_the_marker_of_an_enforced_timetable),
        cmocka_unit_test(times_are_described_by_their_interval_or_their_expression),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
