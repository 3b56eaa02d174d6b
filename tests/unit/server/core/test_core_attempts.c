/* Attempts from feature version 4 on: provisional grants, late outcomes, retry delays, outages, and which occurrences
 * are remembered. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "firings.h"

static void set_min_hold(struct fixture *f, uint64_t ms)
{
    struct policy policy = policy_default();
    policy.min_hold_ms = ms;
    policy.expected_every_ms = ms;
    expect_code(fixture_put(f, "job", policy), OUTCOME_DONE);
}

static void an_unconfirmed_grant_uses_no_attempt_and_starts_no_cool_down(void **state)
{
    (void)state;
    struct fixture f;
    firings_open_with(&f, MINUTELY);
    set_min_hold(&f, HOUR_MS);
    const struct firing_ask ask = {.is_provisional = true, .key = "k"};
    uint64_t first = firings_grant(&f, ask);
    assert_true(f.outcome.grant.is_provisional);
    assert_int_equal(f.outcome.grant.remaining_ms, LIMIT_PROVISIONAL_MS);
    f.now_ms += LIMIT_PROVISIONAL_MS - 1;
    assert_int_equal(firings_grant(&f, ask), first);
    f.now_ms++;
    expect_code(fixture_renew(&f, "job", first, 0), OUTCOME_LOCK_LOST);
    assert_int_equal(f.outcome.run.outcome, RUN_ABANDONED);
    assert_int_equal(fixture_count(&f).expirations, 0);
    expect_ledger(&f, "0 open could_not_start");
    uint64_t second = firings_grant(&f, ask);
    assert_true(second > first && f.outcome.grant.attempt == 1);
    assert_int_equal(fixture_renew(&f, "job", second, 0)->grant.remaining_ms, MINUTE_MS);
    assert_false(f.outcome.grant.is_provisional);
    expect_ledger(&f, "0 running");
    fixture_close(&f);
}

static void no_tick_closes_a_claimed_firing(void **state)
{
    (void)state;
    struct fixture f;
    firings_open_with(&f, (struct timetable_definition){.window_ms = 1000});
    firings_tick_at(&f, 0);
    (void)firings_grant(&f, (struct firing_ask){.is_provisional = true});
    firings_tick_at(&f, 4);
    expect_firing_events("");
    firings_tick_at(&f, 5);
    expect_firing_events("missed 0 could_not_start");
    fixture_close(&f);
}

static void a_revoked_unconfirmed_grant_gives_its_attempt_back(void **state)
{
    (void)state;
    struct fixture f;
    firings_open_with(&f, MINUTELY);
    (void)firings_grant(&f, (struct firing_ask){.is_provisional = true});
    expect_code(fixture_revoke(&f, (struct revoke_ask){.force = true}), OUTCOME_DONE);
    (void)firings_grant(&f, (struct firing_ask){0});
    fixture_close(&f);
}

static void a_late_success_stops_attempts_that_are_not_confirmed(void **state)
{
    (void)state;
    struct fixture f;
    for (int is_confirmed = 0; is_confirmed <= 1; is_confirmed++) {
        firings_open_with(&f, (struct timetable_definition){.max_attempts = 3, .window_ms = HOUR_MS});
        uint64_t first = firings_grant(&f, (struct firing_ask){0});
        f.now_ms += MINUTE_MS;
        uint64_t second = firings_grant(&f, (struct firing_ask){.holder = "h2", .is_provisional = !is_confirmed});
        expect_code(fixture_release(&f, "job", first, RUN_SUCCEEDED), OUTCOME_LOCK_LOST);
        expect_code(fixture_renew(&f, "job", second, 0), is_confirmed ? OUTCOME_DONE : OUTCOME_LOCK_LOST);
        f.now_ms += MINUTE_MS;
        expect_code(firings_acquire(&f, (struct firing_ask){0}), OUTCOME_OCCURRENCE_DONE);
        assert_int_equal(f.outcome.run.token, first);
        expect_ledger(&f, "0 succeeded");
        assert_int_equal(firings_record(&f, 0).record.attempts, 1 + is_confirmed);
        fixture_close(&f);
    }
}

static void the_outcome_ended_closes_the_occurrence_but_is_no_success(void **state)
{
    (void)state;
    struct fixture f;
    firings_open(&f);
    set_min_hold(&f, 0);
    firings_run(&f, 0, RUN_ENDED);
    expect_code(firings_acquire(&f, (struct firing_ask){0}), OUTCOME_OCCURRENCE_DONE);
    struct policy_view policy;
    assert_true(lock_table_policy(f.table, slice_of("job"), &policy) && !policy.has_success);
    fixture_close(&f);
}

static void a_firing_that_ended_under_version_10_is_read_as_lacking_a_result(void **state)
{
    (void)state;
    struct fixture f;
    firings_open_under(&f, 10, MINUTELY);
    firings_tick_at(&f, 0);
    firings_run(&f, 0, RUN_ENDED);
    assert_true(firings_record(&f, 0).record.lacks_result);
    fixture_close(&f);
}

static void a_report_is_checked_and_kept_with_its_run(void **state)
{
    (void)state;
    struct fixture f;
    firings_open(&f);
    uint64_t token = firings_grant(&f, (struct firing_ask){0});
    const struct run_report report = {slice_of("disk full"), -3, true, FIRING_REASON_INTERRUPTED};
    assert_string_equal(firings_report(&f, token, RUN_SUCCEEDED, report)->field, "reason");
    assert_string_equal(firings_report(&f, token, RUN_FAILED, (struct run_report){.message = slice_of("")})->field,
                        "message");
    expect_code(firings_report(&f, token, RUN_FAILED, report), OUTCOME_DONE);
    const struct run_report kept = fixture_kept_run(&f, token).report;
    expect_text(kept.message, "disk full");
    assert_true(kept.exit_code == -3 && kept.failure == FIRING_REASON_INTERRUPTED);
    fixture_close(&f);
}

/* Runs that are revoked together are all kept until the next grant. */
static void no_more_messages_are_kept_than_the_limit_of_runs(void **state)
{
    (void)state;
    struct fixture f;
    firings_open(&f);
    fixture_slots(&f, LIMIT_RUNS_PER_SCHEDULE + 1);
    uint64_t first = fixture_take_many(&f, LIMIT_RUNS_PER_SCHEDULE + 1);
    expect_code(fixture_revoke(&f, (struct revoke_ask){.force = true}), OUTCOME_DONE);
    for (uint64_t token = first; token <= first + LIMIT_RUNS_PER_SCHEDULE; token++) {
        expect_code(firings_report(&f, token, RUN_FAILED, (struct run_report){.message = slice_of("late")}),
                    OUTCOME_LOCK_LOST);
    }
    for (uint64_t token = first; token <= first + LIMIT_RUNS_PER_SCHEDULE; token++) {
        expect_text(fixture_kept_run(&f, token).report.message, token == first ? nullptr : "late");
    }
    fixture_close(&f);
}

static void the_retry_delay_counts_from_the_last_counted_attempt(void **state)
{
    (void)state;
    struct fixture f;
    firings_open_with(&f, (struct timetable_definition){.max_attempts = 3, .retry_delay_ms = 10000});
    firings_run(&f, 0, RUN_ABANDONED);
    firings_run(&f, 0, RUN_FAILED);
    f.now_ms += 4000;
    expect_code(firings_acquire(&f, (struct firing_ask){0}), OUTCOME_COOLING_DOWN);
    assert_true(f.outcome.notes.is_retry_delay && f.outcome.notes.attempts_left == 2 && f.outcome.remaining_ms == 6000);
    firings_run(&f, 60, RUN_SUCCEEDED);
    f.now_ms += 6000;
    firings_run(&f, 0, RUN_SUCCEEDED);
    fixture_close(&f);
}

/* ---- downtime ---- */

static void change_leader(struct fixture *f, int64_t lost_ms)
{
    f->now_ms++;
    f->wall_ahead_ms += lost_ms;
    expect_code(fixture_apply(f, &(struct command){.kind = COMMAND_LEADER}), OUTCOME_DONE);
}

static uint64_t cool_down_ms(struct fixture *f)
{
    expect_code(firings_acquire(f, (struct firing_ask){.is_bare = true}), OUTCOME_COOLING_DOWN);
    return f->outcome.remaining_ms;
}

static void an_outage_counts_for_cool_downs_and_overdue_but_not_for_locks(void **state)
{
    (void)state;
    struct fixture f;
    firings_open(&f);
    set_min_hold(&f, HOUR_MS);
    firings_run(&f, 0, RUN_SUCCEEDED);
    uint64_t token = fixture_grant(&f, (struct ask){.id = "held", .ttl_ms = MINUTE_MS});
    f.wall_ahead_ms += 5000; /* the wall clock jumps, but the leader stays: no outage */
    assert_int_equal(cool_down_ms(&f), HOUR_MS);
    f.wall_is_agreed = false;
    change_leader(&f, 10 * MINUTE_MS);
    assert_int_equal(cool_down_ms(&f), HOUR_MS - 1);
    f.wall_is_agreed = true;
    assert_int_equal(cool_down_ms(&f), 50 * MINUTE_MS - 1);
    struct policy_view policy;
    assert_true(lock_table_policy(f.table, slice_of("job"), &policy));
    assert_int_equal(policy.overdue_ms, f.now_ms + 50 * MINUTE_MS - 1);
    change_leader(&f, HOUR_MS);
    expect_code(fixture_renew(&f, "held", token, 0), OUTCOME_DONE);
    firings_run(&f, 60, RUN_SUCCEEDED);
    assert_int_equal(cool_down_ms(&f), HOUR_MS); /* this cool-down began after both outages */
    fixture_close(&f);
}

static void more_outages_than_are_remembered_still_count(void **state)
{
    (void)state;
    struct fixture f;
    firings_open(&f);
    set_min_hold(&f, HOUR_MS);
    firings_run(&f, 0, RUN_SUCCEEDED);
    for (unsigned i = 0; i < LIMIT_OUTAGES + 4; i++) {
        change_leader(&f, 999);
    }
    assert_int_equal(cool_down_ms(&f), HOUR_MS - (LIMIT_OUTAGES + 4) * 1000ull);
    fixture_close(&f);
}

/* An outage must be dated before the current cluster time, which is impossible at time 0. */
static void no_outage_is_counted_at_cluster_time_zero(void **state)
{
    (void)state;
    struct fixture f;
    fixture_open(&f);
    f.now_ms = 0;
    f.wall_is_agreed = true;
    expect_code(fixture_apply(&f, &(struct command){.kind = COMMAND_RULES, .rules.version = RULES_VERSION_FIRINGS}),
                OUTCOME_DONE);
    set_min_hold(&f, HOUR_MS);
    (void)fixture_run(&f, "x", RUN_SUCCEEDED);
    f.wall_ahead_ms += 10 * MINUTE_MS;
    expect_code(fixture_apply(&f, &(struct command){.kind = COMMAND_LEADER}), OUTCOME_DONE);
    assert_int_equal(cool_down_ms(&f), HOUR_MS);
    fixture_close(&f);
}

/* ---- occurrence memory ---- */

static void run_many(struct fixture *f, int64_t first_s)
{
    for (int64_t i = 0; i <= LIMIT_OCCURRENCES_PER_SCHEDULE; i++) {
        firings_run(f, first_s + i, RUN_SUCCEEDED);
    }
}

static void future_instants_and_strings_evict_no_past_instant(void **state)
{
    (void)state;
    struct fixture f;
    firings_open(&f);
    firings_run(&f, -100, RUN_SUCCEEDED);
    run_many(&f, 365 * DAY_S);
    fixture_run_strings(&f, (struct span){0, LIMIT_OCCURRENCES_PER_SCHEDULE}, RUN_SUCCEEDED);
    expect_code(firings_acquire(&f, (struct firing_ask){.at_s = -100}), OUTCOME_OCCURRENCE_DONE);
    assert_false(f.outcome.notes.is_below_floor);
    firings_run(&f, -200, RUN_SUCCEEDED);
    assert_true(firings_acquire(&f, (struct firing_ask){.at_s = 365 * DAY_S + 1})->notes.is_ahead);
    expect_code(&f.outcome, OUTCOME_OCCURRENCE_DONE);
    fixture_close(&f);
}

static void a_future_floor_of_older_rules_is_ignored_and_replaced(void **state)
{
    (void)state;
    struct fixture f;
    fixture_open(&f);
    f.wall_ahead_ms = T0_S * 1000LL;
    run_many(&f, 365 * DAY_S);
    expect_code(firings_acquire(&f, (struct firing_ask){.at_s = -1000}), OUTCOME_OCCURRENCE_DONE);
    expect_code(fixture_apply(&f, &(struct command){.kind = COMMAND_RULES, .rules.version = RULES_VERSION_FIRINGS}),
                OUTCOME_DONE);
    /* Without an agreed time, an instant may only seem to be in the future because the leader's clock is behind. */
    expect_code(firings_acquire(&f, (struct firing_ask){.at_s = -1000}), OUTCOME_OCCURRENCE_DONE);
    f.wall_is_agreed = true;
    run_many(&f, -1000);
    assert_true(firings_acquire(&f, (struct firing_ask){.at_s = -1001})->notes.is_below_floor);
    fixture_close(&f);
}

static void clearing_forgets_all_but_what_is_running(void **state)
{
    (void)state;
    struct fixture f;
    firings_open(&f);
    const struct command clear = {.kind = COMMAND_CLEAR_OCCURRENCES, .clear_occurrences.schedule_id = slice_of("job")};
    expect_code(fixture_apply(&f, &clear), OUTCOME_NOT_FOUND);
    run_many(&f, -1000);
    uint64_t token = firings_grant(&f, (struct firing_ask){0});
    expect_code(fixture_apply(&f, &clear), OUTCOME_DONE);
    expect_code(fixture_release(&f, "job", token, RUN_SUCCEEDED), OUTCOME_DONE);
    expect_code(firings_acquire(&f, (struct firing_ask){0}), OUTCOME_OCCURRENCE_DONE);
    firings_run(&f, -1000, RUN_SUCCEEDED);
    firings_run(&f, -950, RUN_SUCCEEDED);
    fixture_close(&f);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(an_unconfirmed_grant_uses_no_attempt_and_starts_no_cool_down),
        cmocka_unit_test(no_tick_closes_a_claimed_firing),
        cmocka_unit_test(a_revoked_unconfirmed_grant_gives_its_attempt_back),
        cmocka_unit_test(a_late_success_stops_attempts_that_are_not_confirmed),
        cmocka_unit_test(the_outcome_ended_closes_the_occurrence_but_is_no_success),
        cmocka_unit_test(a_firing_that_ended_under_version_10_is_read_as_lacking_a_result),
        cmocka_unit_test(a_report_is_checked_and_kept_with_its_run),
        cmocka_unit_test(no_more_messages_are_kept_than_the_limit_of_runs),
        cmocka_unit_test(the_retry_delay_counts_from_the_last_counted_attempt),
        cmocka_unit_test(an_outage_counts_for_cool_downs_and_overdue_but_not_for_locks),
        cmocka_unit_test(more_outages_than_are_remembered_still_count),
        cmocka_unit_test(no_outage_is_counted_at_cluster_time_zero),
        cmocka_unit_test(future_instants_and_strings_evict_no_past_instant),
        cmocka_unit_test(a_future_floor_of_older_rules_is_ignored_and_replaced),
        cmocka_unit_test(clearing_forgets_all_but_what_is_running),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
