/* Which problems an acknowledgement covers. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <stdio.h>

#include "status_fixture.h"

static struct job_causes causes; /* of the last acknowledgement */

static void put_ack(struct fixture *f, const char *id, struct slice hashes, uint64_t ttl_ms)
{
    const struct command command = {COMMAND_PUT_ACK, .put_ack = {slice_of(id), hashes, ttl_ms},
                                    .origin = {slice_of("ops"), slice_of("why"), slice_of("token")}};
    expect_code(fixture_apply(f, &command), OUTCOME_DONE);
}

static void walk_first(struct fixture *f)
{
    job_summary_begin(&summary, f->table, nullptr, slice_of("job"));
    while (!job_summary_step(&summary, f->table, now_of(f)) && !summary.is_counting) {
    }
}

static void acknowledge(struct fixture *f)
{
    job_summary_begin(&summary, f->table, nullptr, slice_of("job"));
    job_summary_prepare_ack(&summary);
    assert_true(finish_summary(f));
    status_job_causes(f->table, &summary, now_of(f), &job, &causes);
    put_ack(f, "job", (struct slice){.base = causes.hashes[0], .len = causes.n * ACK_CAUSE_BYTES}, 0);
}

static bool is_acknowledged(struct fixture *f, const char *state)
{
    expect_state(f, state);
    return job.ack != nullptr;
}

static void open_round(struct fixture *f)
{
    open_rolling(f, false);
    tick_all_at(f, 0);
}

static void require_success_every_minute(struct fixture *f, const char *id)
{
    struct policy policy = policy_default();
    policy.expected_every_ms = MINUTE_MS;
    expect_code(fixture_put(f, id, policy), OUTCOME_DONE);
}

/* Declares a participant that is overdue after two minutes without a success. */
static void declare_watched(struct fixture *f, const char *host)
{
    struct command command = firings_put_command(f, host,
                                                 (struct declaration){.definition = every(HOURLY),
                                                                      .has_expected_every = true,
                                                                      .info.expected_every_ms = 2 * MINUTE_MS});
    command.put_timetable.schedule_id = slice_of(member_id(host, ""));
    expect_code(fixture_apply(f, &command), OUTCOME_DONE);
}

/* ---- a problem that ends between the two walks (passes) of a status read ---- */

static void expect_still_acknowledged(struct fixture *f, enum job_cause_kind kind)
{
    assert_true(finish_summary(f));
    assert_int_equal(summary.causes.n, 0);
    assert_int_equal(job.cause.kind, kind);
    assert_non_null(job.ack);
}

static void an_overrun_that_ends_between_the_walks_stays_acknowledged(void **state)
{
    (void)state;
    struct fixture f = {0};
    open_round(&f);
    uint64_t token = fixture_grant(&f, (struct ask){.id = "job@h1", .ttl_ms = HOUR_MS, .estimate_ms = 1000});
    entry_at(&f, 70);
    acknowledge(&f);
    assert_true(is_acknowledged(&f, "stuck"));
    walk_first(&f);
    firings_at(&f, 71);
    expect_code(fixture_release(&f, "job@h1", token, RUN_SUCCEEDED), OUTCOME_DONE);
    expect_still_acknowledged(&f, CAUSE_OVERRUN);
    fixture_close(&f);
}

static void a_host_that_returns_between_the_walks_stays_acknowledged(void **state)
{
    (void)state;
    struct fixture f = {0};
    for (int is_running = 0; is_running <= 1; is_running++) {
        open_round(&f);
        if (is_running) {
            expect_code(member_ask(&f, "h1", FIRING_REASON_NONE), OUTCOME_DONE);
        }
        time_out(&f, "h1");
        acknowledge(&f);
        walk_first(&f);
        join(&f, "h1", false);
        expect_still_acknowledged(&f, is_running ? CAUSE_HOST_DOWN : CAUSE_PARTICIPANT_DOWN);
        fixture_close(&f);
    }
}

static void the_success_of_another_host_ends_no_ack_between_the_walks(void **state)
{
    (void)state;
    struct fixture f = {0};
    open_round(&f);
    time_out(&f, "h1");
    acknowledge(&f);
    firings_at(&f, 1);
    member_run(&f, "h2", RUN_SUCCEEDED);
    assert_true(is_acknowledged(&f, "failing"));
    walk_first(&f);
    join(&f, "h1", false);
    expect_still_acknowledged(&f, CAUSE_PARTICIPANT_DOWN);
    fixture_close(&f);
}

static void a_failure_whose_host_is_drained_between_the_walks_stays_acknowledged(void **state)
{
    (void)state;
    struct fixture f = {0};
    open_round(&f);
    member_run(&f, "h1", RUN_FAILED);
    acknowledge(&f);
    walk_first(&f);
    drain(&f, "h1");
    expect_still_acknowledged(&f, CAUSE_LAST_PROBLEM);
    fixture_close(&f);
}

static void an_overdue_host_stays_acknowledged_until_its_success_is_seen(void **state)
{
    (void)state;
    struct fixture f = {0};
    open_round(&f);
    declare_watched(&f, "h1");
    entry_at(&f, 130);
    acknowledge(&f);
    assert_true(is_acknowledged(&f, "failing"));
    walk_first(&f);
    firings_at(&f, 131);
    member_run(&f, "h1", RUN_SUCCEEDED);
    expect_still_acknowledged(&f, CAUSE_OVERDUE);
    entry_at(&f, 260);
    assert_false(is_acknowledged(&f, "failing"));
    fixture_close(&f);
}

static void an_ack_that_is_deleted_during_a_read_is_not_shown(void **state)
{
    (void)state;
    struct fixture f = {0};
    open_round(&f);
    member_run(&f, "h1", RUN_FAILED);
    acknowledge(&f);
    walk_first(&f);
    const struct command unack = {COMMAND_DELETE_ACK, .delete_ack = {slice_of("job")}};
    expect_code(fixture_apply(&f, &unack), OUTCOME_DONE);
    assert_true(finish_summary(&f));
    assert_null(job.ack);
    fixture_close(&f);
}

/* ---- which problems count as causes ---- */

static void an_ack_of_a_failure_does_not_cover_an_overdue_policy(void **state)
{
    (void)state;
    struct fixture f = {0};
    for (int is_member = 0; is_member <= 1; is_member++) {
        const char *id = is_member ? "job@h1" : "job";
        firings_open(&f);
        require_success_every_minute(&f, id);
        struct command command = firings_acquire_command(&f, (struct firing_ask){.is_bare = true});
        command.acquire.schedule_id = slice_of(id);
        if (is_member) {
            command.acquire.has_constraints = true;
            command.acquire.constraints = (struct constraints){.job = slice_of("job"), .parallel = 1};
        }
        expect_code(fixture_apply(&f, &command), OUTCOME_DONE);
        expect_code(fixture_release(&f, id, f.outcome.grant.token, RUN_FAILED), OUTCOME_DONE);
        acknowledge(&f);
        assert_true(is_acknowledged(&f, "failing"));
        entry_at(&f, 100);
        assert_false(is_acknowledged(&f, "failing"));
        acknowledge(&f);
        assert_true(is_acknowledged(&f, "failing"));
        fixture_close(&f);
    }
}

static void the_policy_of_a_round_that_no_host_skips_is_no_cause(void **state)
{
    (void)state;
    struct fixture f = {0};
    open_round(&f);
    require_success_every_minute(&f, "job");
    member_run(&f, "h1", RUN_FAILED);
    acknowledge(&f);
    entry_at(&f, 100);
    assert_true(is_acknowledged(&f, "failing"));
    fixture_close(&f);
}

static void the_failure_of_a_drained_host_counts_only_if_all_are_drained(void **state)
{
    (void)state;
    struct fixture f = {0};
    open_round(&f);
    member_run(&f, "h1", RUN_FAILED);
    member_run(&f, "h2", RUN_FAILED);
    drain(&f, "h1");
    acknowledge(&f);
    assert_int_equal(causes.n, 1);
    drain(&f, "h2");
    assert_false(is_acknowledged(&f, "failing"));
    acknowledge(&f);
    assert_int_equal(causes.n, 2);
    fixture_close(&f);
}

static void the_failure_of_a_paused_host_is_no_cause(void **state)
{
    (void)state;
    struct fixture f = {0};
    open_round(&f);
    declare_watched(&f, "h1");
    entry_at(&f, 130);
    acknowledge(&f);
    member_run(&f, "h2", RUN_FAILED);
    assert_false(is_acknowledged(&f, "failing"));
    expect_code(fixture_put_freeze(&f, "job*", HOUR_MS), OUTCOME_DONE);
    assert_true(is_acknowledged(&f, "failing"));
    fixture_close(&f);
}

static void an_ack_of_a_member_that_is_down_covers_its_lost_lock(void **state)
{
    (void)state;
    struct fixture f = {0};
    open_round(&f);
    expect_code(member_ask(&f, "h1", FIRING_REASON_NONE), OUTCOME_DONE);
    time_out(&f, "h1");
    acknowledge(&f);
    entry_at(&f, 100);
    assert_true(is_acknowledged(&f, "failing"));
    join(&f, "h1", false);
    assert_false(is_acknowledged(&f, "failing"));
    assert_int_equal(job.history.problem.view.record.reason, FIRING_REASON_HOLDER_LOST);
    fixture_close(&f);
}

static void an_ack_of_no_host_does_not_cover_the_absence_of_a_drained_host(void **state)
{
    (void)state;
    struct fixture f = {0};
    open_with_agents(&f);
    time_out(&f, "h1");
    drain(&f, "h2");
    entry_at(&f, 100);
    acknowledge(&f);
    assert_true(is_acknowledged(&f, "no_host"));
    assert_true(causes_cover_absence(job.ack->causes, slice_of("h1")));
    assert_false(causes_cover_absence(job.ack->causes, slice_of("h2")));
    fixture_close(&f);
}

/* ---- failures that are not the newest problem ---- */

static void fail_attempt(struct fixture *f, struct firing_ask ask, enum firing_reason reason)
{
    f->now_ms += 1000;
    uint64_t token = firings_grant(f, ask);
    expect_code(firings_report(f, token, RUN_FAILED, (struct run_report){.failure = reason}), OUTCOME_DONE);
}

static void time_out_and_fail(struct fixture *f, struct firing_ask ask)
{
    fail_attempt(f, ask, FIRING_REASON_MAX_RUNTIME);
    fail_attempt(f, ask, FIRING_REASON_NONE);
}

static void an_ack_covers_all_attempts_of_its_firing(void **state)
{
    (void)state;
    struct fixture f = {0};
    firings_open_with(&f, (struct timetable_definition){.every_ms = MINUTE_MS, .max_attempts = 2});
    firings_tick_at(&f, 0);
    fail_attempt(&f, (struct firing_ask){.is_bare = true, .holder = "h2"}, FIRING_REASON_MAX_RUNTIME);
    time_out_and_fail(&f, (struct firing_ask){.at_s = 0});
    acknowledge(&f);
    firings_tick_at(&f, 60);
    time_out_and_fail(&f, (struct firing_ask){.at_s = 60});
    assert_true(is_acknowledged(&f, "failing"));
    firings_tick_at(&f, 120);
    fail_attempt(&f, (struct firing_ask){.at_s = 120, .holder = "h2"}, FIRING_REASON_MAX_RUNTIME);
    assert_false(is_acknowledged(&f, "failing"));
    fixture_close(&f);
}

static void an_attempt_that_failed_before_an_ack_does_not_end_it(void **state)
{
    (void)state;
    struct fixture f = {0};
    firings_open_with(&f, (struct timetable_definition){.every_ms = MINUTE_MS, .max_attempts = 2});
    firings_tick_at(&f, 0);
    fail_attempt(&f, (struct firing_ask){.at_s = 0}, FIRING_REASON_NONE);
    fail_attempt(&f, (struct firing_ask){.at_s = 0}, FIRING_REASON_NONE);
    firings_tick_at(&f, 60);
    fail_attempt(&f, (struct firing_ask){.at_s = 60}, FIRING_REASON_MAX_RUNTIME);
    acknowledge(&f);
    fail_attempt(&f, (struct firing_ask){.at_s = 60}, FIRING_REASON_NONE);
    assert_true(is_acknowledged(&f, "failing"));
    fixture_close(&f);
}

static void an_older_firing_with_the_newest_reason_does_not_end_an_ack(void **state)
{
    (void)state;
    struct fixture f = {0};
    firings_open_with(&f, (struct timetable_definition){.every_ms = MINUTE_MS, .max_attempts = 2});
    firings_tick_at(&f, 0);
    time_out_and_fail(&f, (struct firing_ask){.at_s = 0, .holder = "h2"});
    firings_tick_at(&f, 60);
    time_out_and_fail(&f, (struct firing_ask){.at_s = 60});
    acknowledge(&f);
    firings_tick_at(&f, 120);
    fail_attempt(&f, (struct firing_ask){.at_s = 120}, FIRING_REASON_NONE);
    fail_attempt(&f, (struct firing_ask){.at_s = 120}, FIRING_REASON_MAX_RUNTIME);
    assert_true(is_acknowledged(&f, "failing"));
    fixture_close(&f);
}

static void fail_to_start(struct fixture *f, const char *host)
{
    f->now_ms += 1000;
    uint64_t token = firings_grant(f, (struct firing_ask){.is_bare = true, .holder = host});
    const struct run_report report = {.message = slice_of("not found")};
    expect_code(firings_report(f, token, RUN_ABANDONED, report), OUTCOME_DONE);
}

static void an_ack_of_a_failed_start_does_not_cover_one_on_another_host(void **state)
{
    (void)state;
    struct fixture f = {0};
    firings_open(&f);
    fail_to_start(&f, "h1");
    acknowledge(&f);
    fail_to_start(&f, "h1");
    assert_true(is_acknowledged(&f, "failing"));
    fail_to_start(&f, "h2");
    fail_to_start(&f, "h1");
    assert_false(is_acknowledged(&f, "failing"));
    fixture_close(&f);
}

static void an_ack_of_a_failure_does_not_cover_an_earlier_failed_start(void **state)
{
    (void)state;
    struct fixture f = {0};
    firings_open(&f);
    fail_to_start(&f, "h2");
    fail_attempt(&f, (struct firing_ask){.is_bare = true}, FIRING_REASON_NONE);
    acknowledge(&f);
    assert_true(is_acknowledged(&f, "failing"));
    fail_to_start(&f, "h2");
    assert_false(is_acknowledged(&f, "failing"));
    fixture_close(&f);
}

static void a_clock_step_does_not_change_which_failures_are_new(void **state)
{
    (void)state;
    struct fixture f = {0};
    firings_open(&f);
    fail_attempt(&f, (struct firing_ask){.occurrence = "first"}, FIRING_REASON_MAX_RUNTIME);
    fail_attempt(&f, (struct firing_ask){.is_bare = true}, FIRING_REASON_NONE);
    f.wall_ahead_ms -= (int64_t)HOUR_MS;
    acknowledge(&f);
    assert_true(is_acknowledged(&f, "failing"));
    f.wall_ahead_ms -= (int64_t)HOUR_MS;
    time_out_and_fail(&f, (struct firing_ask){.is_bare = true});
    assert_false(is_acknowledged(&f, "failing"));
    fixture_close(&f);
}

static void a_new_failure_ends_an_ack_even_after_its_run_is_forgotten(void **state)
{
    (void)state;
    struct fixture f = {0};
    firings_open_with(&f, MINUTELY);
    for (int64_t i = 0; i < LIMIT_RUNS_PER_SCHEDULE + 2; i++) {
        firings_tick_at(&f, i * 60);
        fail_attempt(&f, (struct firing_ask){.at_s = i * 60}, i == 1 ? FIRING_REASON_MAX_RUNTIME : FIRING_REASON_NONE);
        if (i == 0) {
            acknowledge(&f);
        }
    }
    assert_false(is_acknowledged(&f, "failing"));
    acknowledge(&f);
    assert_true(is_acknowledged(&f, "failing"));
    fixture_close(&f);
}

/* ---- double runs ---- */

static void run_twice(struct fixture *f, int64_t s, const char *host)
{
    run_planned(f, s);
    run_extra(f, host, s);
}

/* The host declares its own period, and runs the firing at `s`. */
static void run_as_side(struct fixture *f, int64_t s, const char *host, int64_t every_s)
{
    const struct declaration declaration = {
        .definition = every((struct timetable_definition){.every_ms = (uint64_t)every_s * 1000})};
    firings_at(f, s);
    struct command command =
        firings_acquire_command(f, (struct firing_ask){.holder = host, .at_s = s, .declaration = &declaration});
    command.acquire.facts.own = (struct own_firing){T0_S + s - every_s, T0_S + s, T0_S + s + every_s};
    expect_code(fixture_apply(f, &command), OUTCOME_DONE);
    expect_code(fixture_release(f, "job", f->outcome.grant.token, RUN_SUCCEEDED), OUTCOME_DONE);
}

static void an_ack_of_running_twice_outlasts_successes_and_host_names(void **state)
{
    (void)state;
    struct fixture f = {0};
    firings_open_with(&f, MINUTELY);
    run_twice(&f, 0, "h2");
    run_twice(&f, 60, "h2");
    acknowledge(&f);
    run_twice(&f, 120, "h3");
    assert_true(is_acknowledged(&f, "failing"));
    assert_int_equal(job.cause.kind, CAUSE_RUNS_TWICE);
    fixture_close(&f);
}

static void an_ack_of_running_twice_does_not_cover_hosts_with_different_times(void **state)
{
    (void)state;
    struct fixture f = {0};
    firings_open_with(&f, MINUTELY);
    run_twice(&f, 0, "h2");
    run_twice(&f, 60, "h2");
    acknowledge(&f);
    run_as_side(&f, 90, "h2", 90);
    run_as_side(&f, 120, "h1", 120);
    run_as_side(&f, 180, "h2", 90);
    run_as_side(&f, 240, "h1", 120);
    assert_false(is_acknowledged(&f, "failing"));
    assert_int_equal(job.cause.kind, CAUSE_SIDES);
    acknowledge(&f);
    run_as_side(&f, 270, "h3", 90);
    assert_true(is_acknowledged(&f, "failing"));
    fixture_close(&f);
}

/* ---- limits ---- */

/* Skips the fixture's checks, which are too slow for so many hosts. */
static void add_down_host(struct fixture *f, unsigned number)
{
    char host[16] = "";
    (void)snprintf(host, sizeof host, "h%u", number);
    const struct agent_report report = {
        .version = slice_of("1"), .forget_after_ms = HOUR_MS, .jobs = slice_of("job\n"), .cannot_start = slice_of("")};
    const struct command commands[] = {
        {COMMAND_HEARTBEAT, .heartbeat = {.host = slice_of(host), .agent = slice_of("a"), .report = report}},
        {COMMAND_AGENT_TIMEOUT, .agent_timeout = {.host = slice_of(host), .agent = slice_of("a")}},
    };
    for (size_t i = 0; i < _Countof(commands); i++) {
        fixture_begin_entry(f);
        lock_table_apply(f->table, &f->context, &commands[i], &f->outcome);
        expect_code(&f->outcome, OUTCOME_DONE);
    }
}

static void no_ack_holds_with_more_causes_than_fit(void **state)
{
    (void)state;
    struct fixture f = {0};
    open_with_agents(&f);
    for (unsigned n_hosts = 1; n_hosts <= LIMIT_ACK_CAUSES + 1; n_hosts++) {
        unsigned n_causes = n_hosts + 1; /* no_host is a cause too */
        add_down_host(&f, n_hosts);
        if (n_causes >= LIMIT_ACK_CAUSES) {
            f.now_ms += STATUS_NO_HOST_MS;
            acknowledge(&f);
            assert_int_equal(causes.n, LIMIT_ACK_CAUSES);
            assert_int_equal(causes.has_more, n_causes > LIMIT_ACK_CAUSES);
            assert_int_equal(is_acknowledged(&f, "no_host"), n_causes == LIMIT_ACK_CAUSES);
        }
    }
    fixture_close(&f);
}

static void the_list_of_acknowledged_jobs_leaves_out_expired_acks(void **state)
{
    (void)state;
    struct fixture f = {0};
    firings_open(&f);
    put_ack(&f, "a", slice_of("8 bytes."), MINUTE_MS);
    put_ack(&f, "b", slice_of("8 bytes."), HOUR_MS);
    f.now_ms += MINUTE_MS - 1;
    expect_text(status_next_acknowledged(f.table, slice_of(""), now_of(&f)), "a");
    expect_text(status_next_acknowledged(f.table, slice_of("a"), now_of(&f)), "b");
    expect_text(status_next_acknowledged(f.table, slice_of("b"), now_of(&f)), nullptr);
    f.now_ms++;
    expect_text(status_next_acknowledged(f.table, slice_of(""), now_of(&f)), "b");
    fixture_close(&f);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(an_overrun_that_ends_between_the_walks_stays_acknowledged),
        cmocka_unit_test(a_host_that_returns_between_the_walks_stays_acknowledged),
        cmocka_unit_test(the_success_of_another_host_ends_no_ack_between_the_walks),
        cmocka_unit_test(a_failure_whose_host_is_drained_between_the_walks_stays_acknowledged),
        cmocka_unit_test(an_overdue_host_stays_acknowledged_until_its_success_is_seen),
        cmocka_unit_test(an_ack_that_is_deleted_during_a_read_is_not_shown),
        cmocka_unit_test(an_ack_of_a_failure_does_not_cover_an_overdue_policy),
        cmocka_unit_test(the_policy_of_a_round_that_no_host_skips_is_no_cause),
        cmocka_unit_test(the_failure_of_a_drained_host_counts_only_if_all_are_drained),
        cmocka_unit_test(the_failure_of_a_paused_host_is_no_cause),
        cmocka_unit_test(an_ack_of_a_member_that_is_down_covers_its_lost_lock),
        cmocka_unit_test(an_ack_of_no_host_does_not_cover_the_absence_of_a_drained_host),
        cmocka_unit_test(an_ack_covers_all_attempts_of_its_firing),
        cmocka_unit_test(an_attempt_that_failed_before_an_ack_does_not_end_it),
        cmocka_unit_test(an_older_firing_with_the_newest_reason_does_not_end_an_ack),
        cmocka_unit_test(an_ack_of_a_failed_start_does_not_cover_one_on_another_host),
        cmocka_unit_test(an_ack_of_a_failure_does_not_cover_an_earlier_failed_start),
        cmocka_unit_test(a_clock_step_does_not_change_which_failures_are_new),
        cmocka_unit_test(a_new_failure_ends_an_ack_even_after_its_run_is_forgotten),
        cmocka_unit_test(an_ack_of_running_twice_outlasts_successes_and_host_names),
        cmocka_unit_test(an_ack_of_running_twice_does_not_cover_hosts_with_different_times),
        cmocka_unit_test(no_ack_holds_with_more_causes_than_fit),
        cmocka_unit_test(the_list_of_acknowledged_jobs_leaves_out_expired_acks),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
