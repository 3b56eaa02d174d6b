/* Triggers with `seen_token`: when they open, and how they share a run with a waiting firing. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <stdio.h>

#include "status_fixture.h"

#define HOUR_S   3600
#define NO_RERUN (-T0_S)

/* The firing at 0 is open. */
static void open_hourly(struct fixture *f)
{
    firings_open_with(f, (struct timetable_definition){.every_ms = HOUR_MS});
    firings_tick_at(f, 5);
}

static const struct outcome *trigger_with_key(struct fixture *f, const char *key, uint64_t seen, int64_t rerun_of_s)
{
    const struct trigger_command trigger = {slice_of("job"), slice_of(key), .rerun_of_s = T0_S + rerun_of_s,
                                            .has_seen = true, .seen_token = seen};
    return fixture_apply(f, &(struct command){COMMAND_TRIGGER, .trigger = trigger});
}

static enum trigger_cover trigger(struct fixture *f, uint64_t seen, int64_t rerun_of_s)
{
    static unsigned n_keys;
    char key[16];
    (void)snprintf(key, sizeof key, "key-%u", n_keys++);
    const struct outcome *outcome = trigger_with_key(f, key, seen, rerun_of_s);
    expect_code(outcome, OUTCOME_DONE);
    assert_int_equal(outcome->repeated, outcome->cover != COVER_NONE);
    return outcome->cover;
}

static struct firing_ask named(const char *occurrence)
{
    return (struct firing_ask){.holder = "h2", .occurrence = occurrence};
}

static void finish(struct fixture *f, uint64_t token, enum run_outcome outcome)
{
    expect_code(firings_report(f, token, outcome, (struct run_report){0}), OUTCOME_DONE);
}

static void a_trigger_that_is_sent_again_opens_only_after_a_failure(void **state)
{
    (void)state;
    struct fixture f;
    open_hourly(&f);
    firings_run(&f, 0, RUN_FAILED);
    assert_int_equal(trigger_with_key(&f, "first", 0, NO_RERUN)->firing->record.trigger, 2);
    assert_int_equal(trigger_with_key(&f, "first", 0, NO_RERUN)->cover, COVER_NONE);
    assert_int_equal(trigger(&f, 0, NO_RERUN), COVER_WAITING);
    uint64_t token = firings_grant(&f, named("trigger-2"));
    assert_int_equal(trigger(&f, 0, NO_RERUN), COVER_RUNNING);
    finish(&f, token, RUN_FAILED);
    assert_int_equal(trigger(&f, 0, NO_RERUN), COVER_NONE);
    finish(&f, firings_grant(&f, named("trigger-4")), RUN_SUCCEEDED);
    assert_int_equal(trigger(&f, 0, NO_RERUN), COVER_SUCCEEDED);
    /* An overdue job: its newest firing has succeeded, and the sender knows that. */
    assert_int_equal(trigger(&f, 5, NO_RERUN), COVER_NONE);
    fixture_close(&f);
}

static void a_rerun_and_other_firings_do_not_count_for_each_other(void **state)
{
    (void)state;
    struct fixture f;
    open_hourly(&f);
    firings_run(&f, 0, RUN_FAILED);
    firings_tick_at(&f, HOUR_S);
    uint64_t successor = firings_grant(&f, (struct firing_ask){.at_s = HOUR_S});
    assert_int_equal(trigger(&f, 0, HOUR_S), COVER_RUNNING);
    finish(&f, successor, RUN_SUCCEEDED);
    firings_tick_at(&f, 2 * HOUR_S);
    assert_int_equal(trigger(&f, 0, 0), COVER_NONE);
    assert_int_equal(trigger(&f, 0, 0), COVER_WAITING);
    struct command rerun = firings_acquire_command(&f, named("trigger-3"));
    rerun.acquire.knows_reruns = true;
    finish(&f, fixture_apply(&f, &rerun)->grant.token, RUN_SUCCEEDED);
    assert_int_equal(trigger(&f, 0, 0), COVER_SUCCEEDED);
    firings_run(&f, 2 * HOUR_S, RUN_FAILED);
    assert_int_equal(trigger(&f, successor, NO_RERUN), COVER_NONE);
    fixture_close(&f);
}

static void either_success_closes_all_firings_that_share_the_run(void **state)
{
    (void)state;
    const struct firing_ask asks[] = {{.at_s = 0}, named("trigger-1"), named("trigger-2")};
    for (size_t first = 0; first < 3; first++) {
        struct fixture f;
        open_hourly(&f);
        assert_int_equal(trigger(&f, 0, NO_RERUN), COVER_NONE);
        assert_int_equal(trigger(&f, 1, NO_RERUN), COVER_NONE);
        uint64_t token = firings_grant(&f, asks[first]);
        finish(&f, token, RUN_SUCCEEDED);
        expect_ledger(&f, "5! succeeded, 5! succeeded, 0 succeeded");
        for (size_t i = 0; i < 3; i++) {
            const struct outcome *refusal = firings_acquire(&f, asks[i]);
            expect_code(refusal, OUTCOME_OCCURRENCE_DONE);
            assert_int_equal(refusal->run.token, token);
        }
        fixture_close(&f);
    }
}

static void the_other_firing_waits_despite_overlap_and_runs_after_a_failure(void **state)
{
    (void)state;
    struct fixture f;
    open_hourly(&f);
    assert_int_equal(trigger(&f, 0, NO_RERUN), COVER_NONE);
    struct command command = firings_acquire_command(&f, named("trigger-1"));
    command.acquire.may_overlap = true;
    uint64_t token = fixture_apply(&f, &command)->grant.token;
    command = firings_acquire_command(&f, (struct firing_ask){.at_s = 0});
    command.acquire.may_overlap = true;
    expect_code(fixture_apply(&f, &command), OUTCOME_LOCK_HELD);
    finish(&f, token, RUN_FAILED);
    firings_run(&f, 0, RUN_SUCCEEDED);
    assert_false(firings_timetable(&f).has_last_problem);
    fixture_close(&f);
}

static void a_firing_that_was_missed_meanwhile_does_not_run_late(void **state)
{
    (void)state;
    struct fixture f;
    open_hourly(&f);
    firings_at(&f, HOUR_S - 10);
    assert_int_equal(trigger(&f, 0, NO_RERUN), COVER_NONE);
    firings_tick_at(&f, HOUR_S + 10);
    finish(&f, firings_grant(&f, named("trigger-1")), RUN_SUCCEEDED);
    expect_code(firings_acquire(&f, (struct firing_ask){.at_s = 0}), OUTCOME_OCCURRENCE_DONE);
    expect_ledger(&f, "3600 open nobody_asked, 3590! succeeded, 0 succeeded");
    fixture_close(&f);
}

static void a_late_success_ends_the_unconfirmed_grant_of_the_other_firing(void **state)
{
    (void)state;
    struct fixture f;
    open_hourly(&f);
    assert_int_equal(trigger(&f, 0, NO_RERUN), COVER_NONE);
    uint64_t lost = firings_grant(&f, named("trigger-1"));
    firings_tick_at(&f, 100);
    uint64_t token = firings_grant(&f, (struct firing_ask){.is_provisional = true});
    expect_code(firings_report(&f, lost, RUN_SUCCEEDED, (struct run_report){0}), OUTCOME_LOCK_LOST);
    expect_code(
        fixture_apply(&f, &(struct command){COMMAND_RENEW, .renew = {.schedule_id = slice_of("job"), .token = token}}),
        OUTCOME_LOCK_LOST);
    expect_ledger(&f, "5! succeeded, 0 succeeded");
    fixture_close(&f);
}

static uint64_t grant_to_expire(struct fixture *f, struct firing_ask ask)
{
    struct command command = firings_acquire_command(f, ask);
    command.acquire.lets_expire = true;
    expect_code(fixture_apply(f, &command), OUTCOME_DONE);
    return f->outcome.grant.token;
}

static void a_presumed_success_is_withdrawn_from_both_firings(void **state)
{
    (void)state;
    struct fixture f;
    open_hourly(&f);
    assert_int_equal(trigger(&f, 0, NO_RERUN), COVER_NONE);
    uint64_t token = grant_to_expire(&f, (struct firing_ask){.at_s = 0});
    firings_tick_at(&f, 100);
    expect_ledger(&f, "5! succeeded, 0 succeeded");
    expect_code(firings_report(&f, token, RUN_FAILED, (struct run_report){0}), OUTCOME_LOCK_LOST);
    expect_ledger(&f, "5! open holder_lost, 0 failed exit_code");
    fixture_close(&f);
}

/* The clock is set back by two hours, which dates the trigger before its firing. That firing then runs on its own. */
static void a_redated_trigger_no_longer_shares_a_run(void **state)
{
    (void)state;
    struct fixture f;
    firings_open_with(&f, (struct timetable_definition){.every_ms = 2 * HOUR_MS});
    firings_tick_at(&f, 5);
    assert_int_equal(trigger(&f, 0, NO_RERUN), COVER_NONE);
    f.wall_ahead_ms -= 2 * (int64_t)HOUR_MS;
    firings_tick_at(&f, 10 - 2 * HOUR_S);
    assert_int_equal(firings_record(&f, 0).record.joined_round, 0);
    uint64_t token = grant_to_expire(&f, named("trigger-1"));
    firings_tick_at(&f, 0);
    (void)grant_to_expire(&f, (struct firing_ask){.at_s = 0});
    firings_tick_at(&f, 100);
    expect_ledger(&f, "0 succeeded, -7190! succeeded");
    expect_code(firings_report(&f, token, RUN_FAILED, (struct run_report){0}), OUTCOME_LOCK_LOST);
    expect_ledger(&f, "0 succeeded, -7190! failed exit_code");
    fixture_close(&f);
}

static void a_trigger_does_not_join_a_firing_that_was_granted_far_ahead(void **state)
{
    (void)state;
    struct fixture f;
    firings_open_with(&f, (struct timetable_definition){.every_ms = 2 * HOUR_MS, .max_attempts = 2});
    firings_tick_at(&f, 0);
    firings_run(&f, 0, RUN_SUCCEEDED);
    firings_run(&f, 2 * HOUR_S, RUN_FAILED);
    firings_at(&f, 2 * HOUR_S + 5); /* without a tick, which would make it an ordinary firing */
    assert_int_equal(trigger(&f, 2, NO_RERUN), COVER_NONE);
    finish(&f, firings_grant(&f, named("trigger-3")), RUN_SUCCEEDED);
    expect_ledger(&f, "7205! succeeded, 7200+ open exit_code, 0 succeeded");
    fixture_close(&f);
}

static void stop_job(struct fixture *f)
{
    const struct revoke_command revoke = {slice_of("job"), slice_of("ops"), slice_of("why"), .is_stop = true};
    expect_code(fixture_apply(f, &(struct command){COMMAND_REVOKE, .revoke = revoke}), OUTCOME_DONE);
}

static void stopping_a_trigger_ends_only_the_firing_that_shares_its_run(void **state)
{
    (void)state;
    struct fixture f;
    open_hourly(&f);
    assert_int_equal(trigger(&f, 0, NO_RERUN), COVER_NONE);
    expect_code(firings_trigger(&f, "on its own"), OUTCOME_DONE);
    (void)firings_grant(&f, named("trigger-1"));
    stop_job(&f);
    expect_ledger(&f, "5! open nobody_asked, 5! failed stopped, 0 missed cancelled");
    fixture_close(&f);
}

/* Only h2 needs the trigger, because h1 has one of its own. */
static void a_trigger_for_some_hosts_continues_the_newest_round_or_else_its_own(void **state)
{
    (void)state;
    for (int has_round = 0; has_round <= 1; has_round++) {
        struct fixture f;
        firings_open(&f);
        const struct declaration hourly = {.definition = every((struct timetable_definition){.every_ms = HOUR_MS})};
        declare_member(&f, "h1", (struct constraints){.parallel = 1}, hourly);
        declare_member(&f, "h2", (struct constraints){.parallel = 1}, hourly);
        if (has_round) {
            expect_code(firings_trigger(&f, "for all"), OUTCOME_DONE);
        }
        uint64_t seen = fixture_count(&f).next_token - 1;
        firings_at(&f, -20);
        const struct trigger_command solo = {.schedule_id = slice_of("job@h1"), .idempotency_key = slice_of("for h1")};
        expect_code(fixture_apply(&f, &(struct command){COMMAND_TRIGGER, .trigger = solo}), OUTCOME_DONE);
        firings_at(&f, -10);
        assert_int_equal(trigger(&f, seen, NO_RERUN), COVER_NONE);
        assert_int_equal(f.outcome.n_affected, 1);
        assert_int_equal(f.outcome.firing->record.continues_s, T0_S - (has_round ? 30 : 10));
        fixture_close(&f);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_trigger_that_is_sent_again_opens_only_after_a_failure),
        cmocka_unit_test(a_rerun_and_other_firings_do_not_count_for_each_other),
        cmocka_unit_test(either_success_closes_all_firings_that_share_the_run),
        cmocka_unit_test(the_other_firing_waits_despite_overlap_and_runs_after_a_failure),
        cmocka_unit_test(a_firing_that_was_missed_meanwhile_does_not_run_late),
        cmocka_unit_test(a_late_success_ends_the_unconfirmed_grant_of_the_other_firing),
        cmocka_unit_test(a_presumed_success_is_withdrawn_from_both_firings),
        cmocka_unit_test(a_redated_trigger_no_longer_shares_a_run),
        cmocka_unit_test(a_trigger_does_not_join_a_firing_that_was_granted_far_ahead),
        cmocka_unit_test(stopping_a_trigger_ends_only_the_firing_that_shares_its_run),
        cmocka_unit_test(a_trigger_for_some_hosts_continues_the_newest_round_or_else_its_own),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
