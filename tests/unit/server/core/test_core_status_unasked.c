/* When a firing that no host has asked for becomes a problem, in a job that has neither agents nor a window. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "status_fixture.h"

#define HOUR_S    ((int64_t)3600)
#define UNASKED_S (STATUS_UNASKED_MS / 1000)
#define SLOW_S    1200 /* the delay of a host that asks late */

static struct fixture f;

static struct declaration every_s(int64_t period_s)
{
    return (struct declaration){.definition =
                                    every((struct timetable_definition){.every_ms = (uint64_t)period_s * 1000})};
}

static void declare_every(int64_t period_s)
{
    expect_code(firings_put(&f, "h1", every_s(period_s)), OUTCOME_DONE);
}

static void open_hourly(void)
{
    firings_open(&f);
    declare_every(HOUR_S);
}

static void run_after(int64_t hour, int64_t delay_s)
{
    firings_tick_at(&f, hour * HOUR_S);
    firings_at(&f, hour * HOUR_S + delay_s);
    firings_run(&f, hour * HOUR_S, RUN_SUCCEEDED);
}

/* Nobody asks for the firing at `hour`. Expects that it is missed once it is later than `usual_s` by the margin. */
static void expect_usual_delay(int64_t hour, int64_t usual_s)
{
    int64_t deadline_s = hour * HOUR_S + usual_s + UNASKED_S;
    firings_tick_at(&f, hour * HOUR_S);
    entry_at(&f, deadline_s - 1);
    expect_state(&f, "ok");
    entry_at(&f, deadline_s);
    expect_since(&f, "failing", deadline_s);
}

/* Nobody asks for the firing at `hour`. Expects that it is not missed while it is open. */
static void expect_no_deadline(int64_t hour)
{
    firings_tick_at(&f, hour * HOUR_S);
    entry_at(&f, (hour + 1) * HOUR_S - 1);
    expect_state(&f, "ok");
}

/* ---- the usual delay ---- */

static void a_grant_far_ahead_of_its_firing_shows_no_delay(void **state)
{
    (void)state;
    open_hourly();
    run_after(0, SLOW_S);
    firings_run(&f, 2 * HOUR_S, RUN_SUCCEEDED);
    run_after(1, 0);
    firings_tick_at(&f, 2 * HOUR_S);
    expect_ledger(&f, "7200+ succeeded, 3600 succeeded, 0 succeeded");
    expect_usual_delay(3, SLOW_S);
    fixture_close(&f);
}

static void a_grant_whose_run_was_gone_before_its_firing_was_recorded_shows_no_delay(void **state)
{
    (void)state;
    firings_open(&f);
    firings_run(&f, 0, RUN_SUCCEEDED);
    for (unsigned i = 0; i < LIMIT_RUNS_PER_SCHEDULE; i++) {
        (void)fixture_run(&f, nullptr, RUN_SUCCEEDED);
    }
    declare_every(HOUR_S);
    firings_tick_at(&f, 0);
    expect_ledger(&f, "0 succeeded");
    expect_no_deadline(1);
    fixture_close(&f);
}

static void one_slow_grant_sets_the_delay_of_an_interval_only_until_there_are_three_grants(void **state)
{
    (void)state;
    for (int64_t n_grants = 2; n_grants <= 3; n_grants++) {
        open_hourly();
        for (int64_t hour = 0; hour < n_grants; hour++) {
            run_after(hour, hour == 1 ? SLOW_S : 0);
        }
        expect_usual_delay(n_grants, n_grants == 2 ? SLOW_S : 0);
        fixture_close(&f);
    }
}

/* It takes both slow grants to make their delay the usual one. */
static void only_the_recent_grants_show_the_delay(void **state)
{
    (void)state;
    for (int64_t last = LIMIT_FIRINGS_ASSURED; last <= LIMIT_FIRINGS_ASSURED + 1; last++) {
        open_hourly();
        for (int64_t hour = 0; hour <= last; hour++) {
            run_after(hour, hour == 1 || hour == 2 ? SLOW_S : 0);
        }
        expect_usual_delay(last + 1, last == LIMIT_FIRINGS_ASSURED ? SLOW_S : 0);
        fixture_close(&f);
    }
}

static void grants_from_before_a_change_of_the_timetable_count_until_there_are_two_newer_ones(void **state)
{
    (void)state;
    for (int64_t n_newer = 1; n_newer <= 2; n_newer++) {
        firings_open(&f);
        declare_every(2 * HOUR_S);
        for (int64_t hour = 0; hour <= 4; hour += 2) {
            run_after(hour, SLOW_S);
        }
        entry_at(&f, 4 * HOUR_S + SLOW_S + 60);
        declare_every(HOUR_S);
        for (int64_t i = 0; i < n_newer; i++) {
            run_after(5 + i, 0);
        }
        expect_usual_delay(5 + n_newer, n_newer == 1 ? SLOW_S : 0);
        fixture_close(&f);
    }
}

/* ---- excuses ---- */

static void a_miss_has_no_deadline_after_the_only_agent_has_dropped_the_job(void **state)
{
    (void)state;
    firings_open(&f);
    beat(&f, (struct beat){.host = "h1"});
    declare_every(HOUR_S);
    run_after(0, 0);
    firings_tick_at(&f, HOUR_S);
    firings_tick_at(&f, 2 * HOUR_S + FIRING_GRACE_MS / 1000);
    beat(&f, (struct beat){.host = "h1", .jobs = "other\n"});
    (void)look(&f);
    assert_int_equal(job.history.problem.view.record.planned_s, T0_S + HOUR_S);
    assert_int_equal(job.history.problem_wall_ms, wall_of(2 * HOUR_S) + FIRING_GRACE_MS);
    fixture_close(&f);
}

/* The only participant has no agent. It runs the first firing on time, and the second one has just come due. */
static void open_with_participant(void)
{
    firings_open(&f);
    declare_member(&f, "h1", (struct constraints){.parallel = 1}, every_s(HOUR_S));
    tick_all_at(&f, 0);
    member_run(&f, "h1", RUN_SUCCEEDED);
    tick_all_at(&f, HOUR_S);
}

static const char *failing_jobs(void)
{
    return scan_all(&f, &(struct status_scan){.filter.states = JOB_STATE_BIT(JOB_FAILING)});
}

static void a_drained_participant_need_not_ask(void **state)
{
    (void)state;
    open_with_participant();
    drain(&f, "h2");
    entry_at(&f, HOUR_S + UNASKED_S);
    assert_string_equal(failing_jobs(), "job ");
    drain(&f, "h1");
    assert_string_equal(failing_jobs(), "");
    const struct command undrain = {COMMAND_DELETE_DRAIN, .delete_drain = {slice_of("h1")}};
    expect_code(fixture_apply(&f, &undrain), OUTCOME_DONE);
    assert_string_equal(failing_jobs(), "job ");
    fixture_close(&f);
}

static void a_participant_need_not_ask_until_its_reboot_has_ended(void **state)
{
    (void)state;
    open_with_participant();
    begin_reboot(&f, "h1", nullptr);
    uint64_t token = f.outcome.grant.token;
    entry_at(&f, HOUR_S + UNASKED_S);
    assert_string_equal(failing_jobs(), "");
    expect_code(fixture_release(&f, "os@h1", token, RUN_SUCCEEDED), OUTCOME_DONE);
    assert_string_equal(failing_jobs(), "job ");
    fixture_close(&f);
}

/* ---- late grants ---- */

/* The host declares the timetable with its request, so only the older grant shows that the job existed before. */
static void a_late_grant_stays_a_miss_if_an_older_firing_had_started(void **state)
{
    (void)state;
    const struct declaration daily = every_s(DAY_S);
    const int64_t midnight_s = DAY_S - T0_S % DAY_S;
    const int64_t next_s = midnight_s + DAY_S;
    firings_open(&f);
    firings_at(&f, midnight_s);
    uint64_t token = firings_grant(&f, (struct firing_ask){.at_s = midnight_s, .declaration = &daily});
    expect_code(fixture_release(&f, "job", token, RUN_SUCCEEDED), OUTCOME_DONE);
    expect_usual_delay(next_s / HOUR_S, 0);
    firings_at(&f, next_s + SLOW_S);
    (void)firings_grant(&f, (struct firing_ask){.at_s = next_s, .declaration = &daily});
    expect_since(&f, "failing", next_s + UNASKED_S);
    fixture_close(&f);
}

static void a_late_grant_is_no_miss_if_the_timetable_was_changed_after_its_firing(void **state)
{
    (void)state;
    open_hourly();
    run_after(0, 0);
    expect_usual_delay(1, 0);
    firings_at(&f, HOUR_S + SLOW_S);
    declare_every(HOUR_S / 2);
    (void)firings_grant(&f, (struct firing_ask){.at_s = HOUR_S});
    expect_state(&f, "ok");
    fixture_close(&f);
}

/* ---- ledgers that only a damaged snapshot has ---- */

/* Replaces the table with a copy whose only schedule has been changed by `damage`. */
static void reload_with(void (*damage)(struct schedule_image *image))
{
    struct lock_table_snapshot *snapshot = lock_table_take_snapshot(f.table);
    struct table_image numbers;
    struct schedule_image image;
    lock_table_snapshot_table(snapshot, &numbers);
    assert_true(lock_table_snapshot_next(snapshot, &image));
    damage(&image);
    struct lock_table *damaged = lock_table_open();
    assert_int_equal(lock_table_load_table(damaged, &numbers), ERROR_NONE);
    assert_int_equal(lock_table_load_schedule(damaged, &image), ERROR_NONE);
    assert_int_equal(lock_table_load_end(damaged), ERROR_NONE);
    lock_table_release_snapshot(f.table, snapshot);
    lock_table_close(f.table);
    f.table = damaged;
}

static void drop_oldest_run_and_refer_to_it(struct schedule_image *image)
{
    static struct firing_image firings[2];
    assert_int_equal(image->n_firings, 2);
    firings[0] = image->firings[0];
    firings[1] = image->firings[1];
    firings[0].token = image->runs[0].token;
    image->firings = firings;
    image->runs++;
    image->n_runs--;
}

static void a_running_firing_without_its_run_is_not_late(void **state)
{
    (void)state;
    open_hourly();
    run_after(0, 0);
    expect_usual_delay(1, 0);
    (void)firings_grant(&f, (struct firing_ask){.at_s = HOUR_S});
    expect_state(&f, "failing");
    reload_with(drop_oldest_run_and_refer_to_it);
    expect_state(&f, "ok");
    fixture_close(&f);
}

static void drop_timetable(struct schedule_image *image)
{
    image->has_timetable = false;
    image->timetable = (struct timetable_image){0};
}

static void an_open_firing_without_a_timetable_has_no_deadline(void **state)
{
    (void)state;
    open_hourly();
    fixture_slots(&f, 1); /* with a policy, the schedule remains a job */
    firings_tick_at(&f, 0);
    firings_run(&f, 0, RUN_FAILED);
    firings_tick_at(&f, HOUR_S);
    entry_at(&f, HOUR_S + UNASKED_S);
    expect_state(&f, "failing");
    assert_false(job.cause.retry.pending.is_waiting);
    reload_with(drop_timetable);
    expect_state(&f, "failing");
    assert_true(job.cause.retry.pending.is_waiting);
    fixture_close(&f);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_grant_far_ahead_of_its_firing_shows_no_delay),
        cmocka_unit_test(a_grant_whose_run_was_gone_before_its_firing_was_recorded_shows_no_delay),
        cmocka_unit_test(one_slow_grant_sets_the_delay_of_an_interval_only_until_there_are_three_grants),
        cmocka_unit_test(only_the_recent_grants_show_the_delay),
        cmocka_unit_test(grants_from_before_a_change_of_the_timetable_count_until_there_are_two_newer_ones),
        cmocka_unit_test(a_miss_has_no_deadline_after_the_only_agent_has_dropped_the_job),
        cmocka_unit_test(a_drained_participant_need_not_ask),
        cmocka_unit_test(a_participant_need_not_ask_until_its_reboot_has_ended),
        cmocka_unit_test(a_late_grant_stays_a_miss_if_an_older_firing_had_started),
        cmocka_unit_test(a_late_grant_is_no_miss_if_the_timetable_was_changed_after_its_firing),
        cmocka_unit_test(a_running_firing_without_its_run_is_not_late),
        cmocka_unit_test(an_open_firing_without_a_timetable_has_no_deadline),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
