/* The state of a job, with all its timing. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <stdio.h>

#include "core/status/parts.h"
#include "core/store/table.h"
#include "status_fixture.h"

/* ---- failing, new and ok ---- */

static void only_a_success_ends_a_series_of_problems(void **state)
{
    (void)state;
    struct fixture f;
    firings_open_with(&f, HOURLY);
    firings_tick_at(&f, 0);
    expect_state(&f, "new");
    firings_run(&f, 0, RUN_SUCCEEDED);
    expect_since(&f, "ok", 0);
    firings_tick_at(&f, 3600);
    const struct run_report report = {.message = slice_of("disk full"), .has_exit_code = true, .exit_code = 3};
    (void)firings_report(&f, firings_grant(&f, (struct firing_ask){.at_s = 3600}), RUN_FAILED, report);
    expect_since(&f, "failing", 3600);
    expect_text(job.history.problem.view.message, "disk full");
    firings_tick_at(&f, 7200);
    firings_tick_at(&f, 7802);
    expect_since(&f, "failing", 3600);
    assert_int_equal(job.history.n_problems, 2);
    assert_int_equal(job.history.problem.view.record.reason, FIRING_REASON_NOBODY_ASKED);
    assert_int_equal(job.history.problem_wall_ms, wall_of(7802));

    firings_tick_at(&f, 10800);
    (void)fixture_put_freeze(&f, "j*", HOUR_MS / 2);
    expect_code(firings_acquire(&f, (struct firing_ask){.at_s = 10800}), OUTCOME_FROZEN);
    expect_since(&f, "paused", 10800);
    firings_tick_at(&f, 12600);
    expect_since(&f, "failing", 3600);
    assert_int_equal(job.history.n_problems, 2);

    char name[FIRING_NAME_BYTES];
    expect_code(firings_trigger(&f, "key"), OUTCOME_DONE);
    const struct firing_view trigger = firings_record(&f, 0);
    (void)firing_name(&trigger.record, name);
    uint64_t token = firings_grant(&f, (struct firing_ask){.occurrence = name});
    expect_state(&f, "failing");
    (void)fixture_release(&f, "job", token, RUN_SUCCEEDED);
    expect_since(&f, "ok", 12600);
    firings_tick_at(&f, 14400);
    firings_run(&f, 14400, RUN_SUCCEEDED);
    expect_since(&f, "ok", 12600);
    assert_int_equal(job.history.n_problems, 0);
    assert_int_equal(job.history.problem_wall_ms, wall_of(7802));
    fixture_close(&f);
}

static void a_failed_attempt_is_no_problem_while_another_may_follow(void **state)
{
    (void)state;
    struct fixture f;
    firings_open_with(&f,
                      (struct timetable_definition){.every_ms = HOUR_MS, .window_ms = MINUTE_MS, .max_attempts = 2});
    firings_tick_at(&f, 0);
    firings_run(&f, 0, RUN_SUCCEEDED);
    firings_tick_at(&f, 3600);
    firings_run(&f, 3600, RUN_FAILED);
    expect_state(&f, "ok");
    firings_tick_at(&f, 3662);
    expect_since(&f, "failing", 3662);
    fixture_close(&f);
}

static void a_stopped_firing_keeps_its_time_when_its_window_ends(void **state)
{
    (void)state;
    const struct command stop = {
        .kind = COMMAND_REVOKE,
        .revoke = {
            .schedule_id = slice_of("job"), .actor = slice_of("ops"), .reason = slice_of("test"), .is_stop = true}};
    for (int attempts = 0; attempts <= 1; attempts++) {
        struct fixture f;
        firings_open_with(
            &f, (struct timetable_definition){.every_ms = HOUR_MS, .window_ms = MINUTE_MS, .max_attempts = 2});
        firings_tick_at(&f, 0);
        if (attempts > 0) {
            firings_run(&f, 0, RUN_FAILED);
        }
        expect_code(fixture_apply(&f, &stop), OUTCOME_DONE);
        expect_since(&f, "failing", 0);
        firings_tick_at(&f, 62);
        expect_since(&f, "failing", 0);
        fixture_close(&f);
    }
}

static void a_problem_keeps_its_start_time_when_misses_become_a_range(void **state)
{
    (void)state;
    struct fixture f;
    firings_open_with(&f, MINUTELY);
    firings_tick_at(&f, 0);
    for (int64_t i = 1; i <= 2 * (int64_t)LIMIT_SINGLE_MISSES; i++) {
        firings_tick_at(&f, 60 * i + 2);
        expect_since(&f, "failing", 62);
        assert_int_equal(job.history.n_problems, i);
    }
    fixture_close(&f);
}

static void fail_to_start(struct fixture *f, const char *host)
{
    uint64_t token = firings_grant(f, (struct firing_ask){.holder = host, .is_provisional = true});
    (void)firings_report(f, token, RUN_ABANDONED, (struct run_report){.message = slice_of("not found")});
}

static void an_open_firing_fails_when_it_can_start_nowhere(void **state)
{
    (void)state;
    for (int second_tries = 0; second_tries <= 1; second_tries++) {
        struct fixture f;
        open_with_agents(&f);
        firings_tick_at(&f, 0);
        fail_to_start(&f, "h1");
        firings_at(&f, 29);
        expect_state(&f, "new");
        if (second_tries) {
            fail_to_start(&f, "h2");
        } else {
            firings_at(&f, 30);
        }
        expect_since(&f, "failing", 0);
        assert_int_equal(job.history.problem.view.record.state, FIRING_OPEN);
        firings_tick_at(&f, 602);
        expect_since(&f, "failing", 0);
        expect_text(job.history.problem.view.message, "not found");
        fixture_close(&f);
    }
}

static void agents_that_cannot_start_a_job_warn_before_its_firing(void **state)
{
    (void)state;
    struct fixture f;
    open_with_agents(&f);
    beat(&f, (struct beat){.host = "h1", .cannot_start = true});
    expect_state(&f, "new");
    assert_int_equal(job.cause.kind, CAUSE_NONE);
    beat(&f, (struct beat){.host = "h2", .cannot_start = true});
    expect_state(&f, "new");
    assert_int_equal(job.cause.kind, CAUSE_CANNOT_START);
    firings_tick_at(&f, 0);
    expect_since(&f, "failing", 0);
    expect_text(job.history.problem.view.message, "no such file");
    fixture_close(&f);
}

static void a_returned_grant_is_no_failed_start(void **state)
{
    (void)state;
    struct fixture f;
    struct run_report report = {.message = slice_of("not its turn"), .failure = FIRING_REASON_RETURNED};
    firings_open(&f);
    firings_at(&f, 0);
    expect_code(firings_report(&f, grant_for_an_hour(&f, "h1"), RUN_ABANDONED, report), OUTCOME_DONE);
    expect_state(&f, "new");
    report.failure = FIRING_REASON_NONE;
    expect_code(firings_report(&f, grant_for_an_hour(&f, "h1"), RUN_ABANDONED, report), OUTCOME_DONE);
    expect_state(&f, "failing");
    fixture_close(&f);
}

static void without_a_timetable_the_last_run_decides(void **state)
{
    (void)state;
    struct fixture f;
    firings_open(&f);
    expect_state(&f, "no job");
    firings_at(&f, 0);
    uint64_t token = grant_for_an_hour(&f, "h1");
    expect_state(&f, "new");
    (void)fixture_release(&f, "job", token, RUN_FAILED);
    expect_since(&f, "failing", 0);
    (void)fixture_run(&f, nullptr, RUN_ABANDONED);
    (void)fixture_expire(&f, nullptr);
    fixture_tick(&f);
    expect_since(&f, "failing", 0);
    assert_int_equal(job.history.n_problems, 2);
    assert_true(job.history.problem.has_expired);
    firings_at(&f, 100);
    (void)fixture_run(&f, nullptr, RUN_SUCCEEDED);
    expect_since(&f, "ok", 100);

    struct policy policy = policy_default();
    policy.expected_every_ms = HOUR_MS;
    (void)fixture_put(&f, "job", policy);
    firings_at(&f, 3699);
    expect_state(&f, "ok");
    firings_at(&f, 3701);
    expect_since(&f, "failing", 3700);
    assert_int_equal(job.cause.kind, CAUSE_OVERDUE);
    fixture_close(&f);
}

/* Grants the lock, and takes it away with `baton stop` or `baton revoke`. Returns its fencing token. */
static uint64_t grant_and_revoke(struct fixture *f, const char *id, bool is_stop)
{
    uint64_t token = fixture_grant(f, (struct ask){.id = id, .ttl_ms = MINUTE_MS});
    const struct revoke_command revoke = {
        .schedule_id = slice_of(id), .actor = slice_of("ops"), .reason = slice_of("test"), .is_stop = is_stop};
    expect_code(fixture_apply(f, &(struct command){.kind = COMMAND_REVOKE, .revoke = revoke}), OUTCOME_DONE);
    return token;
}

static void a_plain_lock_fails_if_it_is_taken_away_unless_its_holder_reports_a_success(void **state)
{
    (void)state;
    for (int is_stop = 0; is_stop <= 1; is_stop++) {
        struct fixture f;
        firings_open(&f);
        firings_at(&f, 0);
        uint64_t token = grant_and_revoke(&f, "job", is_stop);
        expect_since(&f, "failing", 0);
        assert_int_equal(job.history.problem.view.record.reason, FIRING_REASON_REVOKED);
        (void)fixture_release(&f, "job", token, RUN_SUCCEEDED);
        expect_state(&f, "ok");

        firings_at(&f, 100);
        (void)fixture_release(&f, "job", grant_and_revoke(&f, "job", is_stop), RUN_FAILED);
        token = grant_for_an_hour(&f, "h1");
        expect_since(&f, "failing", 100);
        (void)fixture_release(&f, "job", token, RUN_SUCCEEDED);
        expect_state(&f, "ok");
        fixture_close(&f);
    }
}

static void revoking_a_fleetlock_slot_is_no_failure(void **state)
{
    (void)state;
    struct fixture f;
    const struct slice id = slice_of("reboot.workers");
    const struct command lock = {
        .kind = COMMAND_ACQUIRE,
        .acquire = {
            .schedule_id = id, .holder = slice_of("m1"), .idempotency_key = slice_of("key"), .is_endless = true}};
    const struct command revoke = {.kind = COMMAND_REVOKE,
                                   .revoke = {.schedule_id = id, .actor = slice_of("ops"), .reason = slice_of("gone")}};
    firings_open(&f);
    firings_at(&f, 0);
    expect_code(fixture_apply(&f, &lock), OUTCOME_DONE);
    expect_code(fixture_apply(&f, &revoke), OUTCOME_DONE);
    (void)fixture_release(&f, "reboot.weekly", grant_and_revoke(&f, "reboot.weekly", true), RUN_FAILED);
    assert_string_equal(scan_all(&f, &(struct status_scan){.filter.states = JOB_STATES_PROBLEM}), "reboot.weekly ");
    fixture_close(&f);
}

/* ---- stuck ---- */

static void a_run_is_stuck_beyond_its_expected_duration(void **state)
{
    (void)state;
    struct fixture f;
    firings_open(&f);
    firings_at(&f, 0);
    uint64_t token = grant_for_an_hour(&f, "h1");
    entry_at(&f, 2000);
    expect_state(&f, "new"); /* the job has no expected duration yet */
    (void)fixture_release(&f, "job", token, RUN_SUCCEEDED);
    (void)fixture_run(&f, nullptr, RUN_SUCCEEDED);
    token = fixture_grant(&f, (struct ask){.ttl_ms = 24 * HOUR_MS});
    entry_at(&f, 2000 + 3 * 2000 + 60);
    expect_state(&f, "ok");
    entry_at(&f, 8061);
    expect_since(&f, "stuck", 8060);
    assert_int_equal(job.cause.kind, CAUSE_OVERRUN);

    (void)fixture_release(&f, "job", token, RUN_SUCCEEDED);
    declare(&f, "h1", 200000);
    (void)grant_for_an_hour(&f, "h1");
    entry_at(&f, 8061 + 2 * 200 + 60);
    expect_state(&f, "ok");
    entry_at(&f, 8522);
    expect_since(&f, "stuck", 8521);
    fixture_close(&f);
}

static void without_a_timetable_a_guessed_limit_is_at_least_an_hour(void **state)
{
    (void)state;
    struct fixture f;
    firings_open(&f);
    firings_at(&f, 0);
    (void)fixture_run(&f, nullptr, RUN_SUCCEEDED);
    (void)fixture_grant(&f, (struct ask){.ttl_ms = 24 * HOUR_MS});
    entry_at(&f, 3600);
    expect_state(&f, "ok");
    entry_at(&f, 3601);
    expect_since(&f, "stuck", 3600);
    fixture_close(&f);
}

static void a_guessed_limit_lasts_an_hour_or_until_the_next_firing(void **state)
{
    (void)state;
    /* The first firing, at 0, takes no time. The run of the second one starts `late_s` after that is due. */
    static const struct {
        int64_t period_s, late_s, limit_s;
    } rows[] = {{7200, 0, 3600}, {600, 0, 600}, {600, 200, 400}, {600, 590, 60}, {600, -1, 601}};
    for (size_t i = 0; i < _Countof(rows); i++) {
        const int64_t period_s = rows[i].period_s;
        const int64_t start_s = period_s + rows[i].late_s;
        const int64_t due_s = start_s + rows[i].limit_s;
        struct fixture f;
        firings_open_with(&f, (struct timetable_definition){.every_ms = (uint64_t)period_s * 1000});
        run_planned(&f, 0);
        firings_tick_at(&f, start_s);
        struct command acquire = firings_acquire_command(&f, (struct firing_ask){.at_s = period_s});
        acquire.acquire.ttl_ms = 24 * HOUR_MS;
        expect_code(fixture_apply(&f, &acquire), OUTCOME_DONE);
        firings_tick_at(&f, due_s);
        expect_state(&f, "ok");
        firings_tick_at(&f, due_s + 1);
        expect_since(&f, "stuck", due_s);
        firings_tick_at(&f, 5 * period_s);
        expect_since(&f, "stuck", due_s);
        fixture_close(&f);
    }
}

static void a_first_run_has_a_limit_only_with_a_timetable(void **state)
{
    (void)state;
    const int64_t limit_s = STATUS_FIRST_RUN_MS / 1000;
    struct fixture f;
    firings_open(&f);
    firings_at(&f, 0);
    (void)fixture_grant(&f, (struct ask){.ttl_ms = 24 * HOUR_MS});
    entry_at(&f, limit_s + 1);
    expect_state(&f, "new");
    declare(&f, "h1", 0);
    expect_since(&f, "stuck", limit_s);
    assert_int_equal(job.cause.basis, OVERRUN_BY_DEFAULT);
    fixture_close(&f);
}

/* Before RULES_VERSION_OUTLIVED_LOCKS, a run does not record whether a script holds it. */
static void an_old_run_is_of_a_script_if_the_service_named_its_firing_and_no_agent_has_the_job(void **state)
{
    (void)state;
    const struct {
        bool wants_firing;
        bool has_agent;
        bool is_scripted;
    } cases[] = {{true, false, true}, {true, true, false}, {false, false, false}};
    for (size_t i = 0; i < _Countof(cases); i++) {
        struct fixture f;
        firings_open_version(&f, RULES_VERSION_OUTLIVED_LOCKS - 1);
        declare(&f, "h1", 1000);
        if (cases[i].has_agent) {
            beat(&f, (struct beat){.host = "h1"});
        }
        firings_tick_at(&f, 0);
        struct command ask = firings_acquire_command(&f, (struct firing_ask){.wants_firing = cases[i].wants_firing});
        ask.acquire.ttl_ms = HOUR_MS;
        expect_code(fixture_apply(&f, &ask), OUTCOME_DONE);
        entry_at(&f, 300);
        expect_state(&f, "stuck");
        assert_int_equal(job.cause.is_scripted, cases[i].is_scripted);
        fixture_close(&f);
    }
}

static void a_run_is_stuck_while_its_agent_is_down(void **state)
{
    (void)state;
    struct fixture f;
    open_with_agents(&f);
    beat(&f, (struct beat){.host = "h1", .agent = "of-another-team", .jobs = "other\n"});
    (void)grant_for_an_hour(&f, "h1");
    firings_at(&f, 0);
    time_out(&f, "h1");
    expect_since(&f, "stuck", 0);
    assert_int_equal(job.cause.kind, CAUSE_HOST_DOWN);
    expect_text(job.cause.holder, "h1");
    beat(&f, (struct beat){.host = "h1"});
    expect_state(&f, "new");
    beat(&f, (struct beat){.host = "h1", .is_stopping = true}); /* a job survives its agent */
    expect_state(&f, "new");
    fixture_close(&f);
}

static void an_agent_that_does_not_list_the_job_does_not_make_it_stuck(void **state)
{
    (void)state;
    struct fixture f;
    firings_open(&f);
    beat(&f, (struct beat){.host = "h1", .jobs = "other\n"});
    (void)grant_for_an_hour(&f, "h1");
    expect_state(&f, "new");
    time_out(&f, "h1");
    expect_state(&f, "new");
    fixture_close(&f);
}

/* ---- no_host ---- */

static void a_job_has_no_host_two_minutes_after_the_last_one_left(void **state)
{
    (void)state;
    struct fixture f;
    open_with_agents(&f);
    time_out(&f, "h1");
    firings_at(&f, 200);
    expect_state(&f, "new");
    drain(&f, "h2");
    firings_at(&f, 319);
    expect_state(&f, "new");
    firings_at(&f, 320); /* without an entry */
    expect_since(&f, "no_host", 320);

    (void)fixture_put_freeze(&f, "*", HOUR_MS);
    expect_state(&f, "paused");
    (void)fixture_delete_freeze(&f, "*");
    firings_tick_at(&f, 700); /* a miss */
    (void)fixture_apply(&f, &(struct command){.kind = COMMAND_FORGET_HOST, .forget_host = {slice_of("h1")}});
    expect_since(&f, "no_host", 320);
    declare(&f, "cron-host", 0);
    expect_state(&f, "failing");
    fixture_close(&f);
}

/* ---- outages ---- */

static void an_outage_makes_no_run_stuck(void **state)
{
    (void)state;
    struct fixture f;
    open_with_agents(&f);
    declare(&f, "h1", 1000);
    firings_at(&f, 0);
    (void)grant_for_an_hour(&f, "h1");
    firings_at(&f, 10);
    outage(&f, 300);
    expect_state(&f, "new");
    entry_at(&f, 363);
    expect_state(&f, "stuck");
    fixture_close(&f);
}

static void agents_get_time_to_return_after_an_outage(void **state)
{
    (void)state;
    struct fixture f;
    open_with_agents(&f);
    firings_at(&f, 0);
    time_out(&f, "h1");
    time_out(&f, "h2");
    firings_at(&f, 100);
    outage(&f, 60);
    firings_at(&f, 189);
    expect_state(&f, "new");
    firings_at(&f, 190);
    expect_since(&f, "no_host", 120);
    outage(&f, 60);
    expect_since(&f, "no_host", 120);
    fixture_close(&f);
}

static void agents_get_that_time_before_the_nodes_agree_on_the_clock(void **state)
{
    (void)state;
    struct fixture f;
    open_with_agents(&f);
    firings_at(&f, 0);
    time_out(&f, "h1");
    time_out(&f, "h2");
    entry_at(&f, 100);
    f.wall_is_agreed = false;
    outage(&f, 60);
    expect_state(&f, "new");
    fixture_close(&f);
}

static void a_new_leader_is_no_outage_if_the_nodes_have_never_agreed_on_the_clock(void **state)
{
    (void)state;
    struct fixture f;
    firings_open(&f);
    f.wall_is_agreed = false;
    beat(&f, (struct beat){.host = "h1"});
    declare(&f, "h1", 0);
    time_out(&f, "h1");
    outage(&f, 120);
    expect_since(&f, "no_host", 90);
    fixture_close(&f);
}

/* ---- which schedules are jobs, and the scan ---- */

static void a_deleted_timetable_leaves_no_job_until_it_runs_again(void **state)
{
    (void)state;
    struct fixture f;
    firings_open_with(&f, HOURLY);
    firings_tick_at(&f, 0);
    firings_run(&f, 0, RUN_FAILED);
    expect_code(firings_delete(&f, nullptr, true), OUTCOME_DONE);
    expect_state(&f, "no job");
    (void)fixture_run(&f, nullptr, RUN_SUCCEEDED);
    expect_state(&f, "ok");
    fixture_close(&f);
}

static void a_schedule_that_is_no_job_has_no_problem(void **state)
{
    (void)state;
    struct fixture f;
    firings_open_with(&f, HOURLY);
    firings_tick_at(&f, 0);
    firings_run(&f, 0, RUN_FAILED);
    assert_true(job_has_problem(f.table, slice_of("job"), now_of(&f)));
    expect_code(firings_delete(&f, nullptr, true), OUTCOME_DONE);
    assert_false(job_has_problem(f.table, slice_of("job"), now_of(&f)));
    fixture_close(&f);
}

static void a_scan_counts_what_it_covers_and_selects_by_its_filter(void **state)
{
    (void)state;
    struct fixture f;
    char id[32];
    firings_open(&f);
    for (int i = 0; i < 300; i++) {
        (void)snprintf(id, sizeof id, "%s.Job-%03d", i < 200 ? "db" : "web", i);
        firings_at(&f, i);
        uint64_t token = fixture_grant(&f, (struct ask){.id = id, .ttl_ms = MINUTE_MS});
        (void)fixture_release(&f, id, token, i % 100 == 99 ? RUN_FAILED : RUN_SUCCEEDED);
    }
    struct status_scan scan = {.filter = {.states = JOB_STATES_PROBLEM, .after_id = slice_of("db.Job-099")}};
    assert_string_equal(scan_all(&f, &scan), "db.Job-199 web.Job-299 ");
    assert_int_equal(scan.counts[JOB_FAILING], 3);
    assert_int_equal(scan.counts[JOB_OK], 297);
    scan = (struct status_scan){
        .prefix = slice_of("db."), .search = slice_of("jOB-19"), .filter.states = JOB_STATES_PROBLEM};
    assert_string_equal(scan_all(&f, &scan), "db.Job-199 ");
    assert_int_equal(scan.counts[JOB_OK], 9);
    for (int64_t early_ms = 0; early_ms <= 1; early_ms++) {
        scan = (struct status_scan){.filter = {.states = JOB_STATES_ALL, .problem_wall_ms = wall_of(199) - early_ms}};
        assert_string_equal(scan_all(&f, &scan), early_ms == 0 ? "web.Job-299 " : "db.Job-199 web.Job-299 ");
    }
    fixture_close(&f);
}

/* ---- rolling jobs ---- */

static void a_halt_blames_its_host_and_the_job_recovers_with_its_last_victim(void **state)
{
    (void)state;
    struct fixture f;
    open_rolling(&f, true);
    tick_all_at(&f, 0);
    member_run(&f, "h2", RUN_FAILED);
    for (int64_t s = 0; s <= 3600; s += 3600) {
        expect_code(member_ask(&f, "h1", FIRING_REASON_NONE), OUTCOME_HALTED);
        tick_all_at(&f, s + 3600);
        expect_since(&f, "failing", 0);
        assert_int_equal(job.cause.kind, CAUSE_HALT);
        expect_text(job.history.problem.view.record.holder, "h2");
        assert_int_equal(job.problem_round->key.planned_s, T0_S);
        assert_int_equal(job.problem_round->notes[1].reason, FIRING_REASON_HALTED);
        assert_int_equal(job.round->counts[ROUND_WAITING], 2);
    }
    expect_code(member_ask(&f, "h1", FIRING_REASON_NONE), OUTCOME_HALTED);
    expect_text(f.table->draft.image.timetable.note.cause.halting_host, "h2");
    member_run(&f, "h2", RUN_SUCCEEDED);
    expect_state(&f, "failing");
    expect_text(job.history.problem.view.message, "halted by h2");
    expect_text(job.history.problem.view.cause.halting_host, "h2");
    assert_int_equal(job.history.n_problems, 2);
    assert_false(slice_is_present(job.halt.host));
    firings_at(&f, 7300);
    member_run(&f, "h1", RUN_SUCCEEDED);
    expect_since(&f, "ok", 7300);
    expect_text(job.history.problem.view.record.holder, "h2");
    assert_int_equal(round_state(job.round), FIRING_SUCCEEDED);
    fixture_close(&f);
}

static void a_halt_shows_although_its_host_is_paused_or_forgotten(void **state)
{
    (void)state;
    struct fixture f;
    open_rolling(&f, true);
    tick_all_at(&f, 0);
    member_run(&f, "h2", RUN_FAILED);
    (void)fixture_put_freeze(&f, "job@h2", HOUR_MS);
    expect_state(&f, "failing");
    time_out(&f, "h2");
    forget(&f, "h2");
    expect_since(&f, "failing", 0);
    expect_text(job.halt.host, "h2");
    (void)fixture_apply(&f, &(struct command){.kind = COMMAND_RESUME, .resume.schedule_id = slice_of("job")});
    expect_state(&f, "new");
    fixture_close(&f);
}

static void a_drain_after_the_halt_hides_a_failure_but_does_not_repair_it(void **state)
{
    (void)state;
    struct fixture f;
    open_rolling(&f, true);
    tick_all_at(&f, 0);
    member_run(&f, "h2", RUN_FAILED);
    drain(&f, "h2");
    expect_state(&f, "failing");
    (void)fixture_apply(&f, &(struct command){.kind = COMMAND_RESUME, .resume.schedule_id = slice_of("job")});
    firings_at(&f, 10);
    member_run(&f, "h1", RUN_SUCCEEDED);
    expect_state(&f, "ok");
    expect_text(job.history.problem.view.record.holder, "h2");
    assert_int_equal(job.history.n_problems, 1);
    (void)fixture_apply(&f, &(struct command){.kind = COMMAND_DELETE_DRAIN, .delete_drain = {slice_of("h2")}});
    expect_since(&f, "failing", 0);
    fixture_close(&f);
}

static void paused_and_skipped_hosts_count_only_if_all_are(void **state)
{
    (void)state;
    struct fixture f;
    open_rolling(&f, false);
    tick_all_at(&f, 0);
    member_run(&f, "h1", RUN_SUCCEEDED);
    member_run(&f, "h2", RUN_FAILED);
    (void)fixture_put_freeze(&f, "job@h1", MINUTE_MS);
    expect_state(&f, "failing");
    (void)fixture_put_freeze(&f, "job@h2", MINUTE_MS);
    expect_state(&f, "paused");
    (void)fixture_delete_freeze(&f, "job@h1");
    expect_state(&f, "ok");
    assert_int_equal(job.history.n_problems, 1);

    tick_all_at(&f, 3600);
    (void)member_ask(&f, "h2", FIRING_REASON_SKIPPED);
    expect_state(&f, "ok");
    (void)member_ask(&f, "h1", FIRING_REASON_SKIPPED);
    tick_all_at(&f, 7200);
    expect_since(&f, "failing", 0);
    assert_int_equal(job.history.n_problems, 1);
    uint64_t token = member_ask(&f, "h1", FIRING_REASON_NONE)->grant.token;
    expect_code(member_ask(&f, "h2", FIRING_REASON_NONE), OUTCOME_JOB_FULL);
    (void)fixture_release(&f, "job@h1", token, RUN_SUCCEEDED);
    expect_since(&f, "failing", 0);
    fixture_close(&f);
}

static void a_member_that_is_down_is_a_problem_unless_it_is_drained(void **state)
{
    (void)state;
    struct fixture f;
    open_rolling(&f, true);
    tick_all_at(&f, 0);
    member_run(&f, "h1", RUN_SUCCEEDED);
    time_out(&f, "h2");
    firings_at(&f, 200);
    expect_since(&f, "failing", 0);
    assert_int_equal(job.cause.kind, CAUSE_PARTICIPANT_DOWN);
    expect_text(job.halt.host, "h2");
    (void)fixture_apply(
        &f, &(struct command){.kind = COMMAND_PUT_DRAIN,
                              .put_drain = {slice_of("h2"), slice_of("ops"), slice_of("why"), HOUR_MS / 2}});
    expect_state(&f, "ok");
    assert_int_equal(round_state(job.round), FIRING_SUCCEEDED);
    tick_all_at(&f, 700);
    join(&f, "h2", true);
    tick_all_at(&f, 3000);
    expect_state(&f, "new");
    fixture_close(&f);
}

static void a_stopped_member_halts_at_once_and_is_a_problem_after_30_seconds(void **state)
{
    (void)state;
    struct fixture f;
    open_rolling(&f, true);
    tick_all_at(&f, 0);
    beat(&f, (struct beat){.host = "h2", .jobs = "job@h2\n", .is_stopping = true});
    firings_at(&f, 29);
    expect_state(&f, "new");
    expect_text(job.halt.host, "h2");
    firings_at(&f, 30);
    expect_since(&f, "failing", 30);
    assert_int_equal(job.cause.kind, CAUSE_PARTICIPANT_DOWN);
    assert_int_equal(job.cause.agent, AGENT_STOPPED);
    beat(&f, (struct beat){.host = "h2", .jobs = "job@h2\n"});
    expect_state(&f, "new");
    fixture_close(&f);
}

static void a_rolling_job_has_no_host_only_when_all_are_gone(void **state)
{
    (void)state;
    struct fixture f;
    open_rolling(&f, false);
    tick_all_at(&f, 0);
    member_run(&f, "h1", RUN_SUCCEEDED);
    beat(&f, (struct beat){.host = "h2", .jobs = "job@h2\n", .is_stopping = true});
    firings_at(&f, 200);
    expect_state(&f, "new");
    tick_all_at(&f, 700);
    expect_since(&f, "failing", 602);
    expect_text(job.cause.holder, "h2");
    time_out(&f, "h1");
    firings_at(&f, 820);
    expect_since(&f, "no_host", 820);
    forget(&f, "h2");
    forget(&f, "h1");
    expect_since(&f, "no_host", 820);
    fixture_close(&f);
}

static void a_host_with_the_plain_job_is_a_part_and_a_conflict(void **state)
{
    (void)state;
    struct fixture f;
    firings_open(&f);
    (void)fixture_put(&f, "job", policy_default());
    beat(&f, (struct beat){.host = "old"});
    declare(&f, "old", 0);
    expect_state(&f, "new");
    join(&f, "h1", false);
    tick_all_at(&f, 0);
    member_run(&f, "h1", RUN_SUCCEEDED);
    tick_all_at(&f, 700);
    expect_state(&f, "failing");
    expect_text(job.cause.holder, "old");
    assert_int_equal(job.n_conflicts, 1);
    assert_int_equal(job.round->n_hosts, 2);
    beat(&f, (struct beat){.host = "old", .jobs = "other\n"});
    expect_code(firings_delete(&f, "old", false), OUTCOME_DONE);
    expect_state(&f, "ok");
    assert_int_equal(job.n_conflicts, 0);
    join(&f, "h2", true);
    expect_state(&f, "new");
    assert_true(job.constraints.halts && job.n_conflicts == 1);
    fixture_close(&f);
}

static void member_run_for(struct fixture *f, const char *host, uint64_t duration_ms)
{
    uint64_t token = fixture_grant(f, (struct ask){.id = member_id(host, ""), .holder = host, .ttl_ms = HOUR_MS});
    f->now_ms += duration_ms;
    expect_code(fixture_release(f, member_id(host, ""), token, RUN_SUCCEEDED), OUTCOME_DONE);
}

static void the_longest_slow_run_of_all_hosts_is_noted(void **state)
{
    (void)state;
    const char *hosts[] = {"h1", "h2"};
    for (size_t slowest = 0; slowest < 2; slowest++) {
        struct fixture f;
        open_rolling(&f, false);
        for (size_t i = 0; i < 2; i++) {
            member_run_for(&f, hosts[i], 1000);
            member_run_for(&f, hosts[i], i == slowest ? 3 * MINUTE_MS : 2 * MINUTE_MS);
        }
        (void)look(&f);
        assert_int_equal(job.notes.slow_run.duration_ms, 3 * MINUTE_MS);
        expect_text(name_copy_get(&job.notes.slow_run.holder), hosts[slowest]);
        fixture_close(&f);
    }
}

static void count_host(void *arg, struct slice host, const struct firing_view *firing)
{
    (void)host;
    *(size_t *)arg += firing->record.state == FIRING_MISSED ? 1 : 0;
}

static void a_large_job_is_read_in_steps(void **state)
{
    (void)state;
    struct fixture f;
    struct job_host hosts[STATUS_DETAILS];
    char host[16];
    firings_open(&f);
    for (int i = 0; i < 150; i++) {
        (void)snprintf(host, sizeof host, "h%03d", i);
        join(&f, host, false);
    }
    tick_all_at(&f, 0);
    member_run(&f, "h140", RUN_FAILED);
    tick_all_at(&f, 700);
    expect_state(&f, "failing");
    expect_text(job.cause.holder, "h140");
    expect_text(name_copy_get(&job.round->notes[0].host), "h140");
    assert_int_equal(status_job_hosts(f.table, &summary, hosts), STATUS_DETAILS);
    expect_text(hosts[STATUS_DETAILS - 1].name, "h140");

    size_t n_missed = 0;
    struct round_reader reader = {.walk.job = summary.walk.job, .on_host = count_host, .arg = &n_missed};
    for (size_t n_before = 0; !reader.is_done; n_before = reader.n_read) {
        (void)round_reader_step(f.table, &reader);
        assert_uint_in_range(reader.n_read - n_before, 1, 149);
    }
    assert_int_equal(n_missed, 149);
    fixture_close(&f);
}

/* ---- rare states ---- */

static void the_cache_follows_an_outage_that_is_recorded_late(void **state)
{
    (void)state;
    struct fixture f;
    struct policy policy = policy_default();
    policy.expected_every_ms = HOUR_MS;
    firings_open(&f);
    (void)fixture_put(&f, "job", policy);
    entry_at(&f, 0);
    f.wall_is_agreed = false;
    outage(&f, 7200);
    expect_state(&f, "new");
    f.wall_is_agreed = true;
    fixture_tick(&f);
    expect_state(&f, "failing");
    fixture_close(&f);
}

static void the_cache_follows_agents_with_very_many_jobs(void **state)
{
    (void)state;
    struct fixture f;
    static char jobs[8 * LIMIT_AGENT_JOBS + 1];
    open_with_agents(&f);
    (void)grant_for_an_hour(&f, "h1");
    expect_state(&f, "new");
    for (unsigned list = 0; list < 3; list++) {
        for (size_t i = 0; i < LIMIT_AGENT_JOBS; i++) {
            (void)snprintf(jobs + 8 * i, 9, "%u-%05zu\n", list % 10, i % 100000);
        }
        beat(&f, (struct beat){.host = "large", .jobs = jobs});
    }
    time_out(&f, "h1");
    expect_state(&f, "stuck");
    fixture_close(&f);
}

static void the_ledger_knows_the_duration_of_a_forgotten_run(void **state)
{
    (void)state;
    struct fixture f;
    firings_open_with(&f, HOURLY);
    firings_tick_at(&f, 0);
    uint64_t token = firings_grant(&f, (struct firing_ask){0});
    firings_at(&f, 5);
    (void)fixture_release(&f, "job", token, RUN_SUCCEEDED);
    fixture_run_strings(&f, (struct span){1, LIMIT_RUNS_PER_SCHEDULE}, RUN_FAILED);
    expect_state(&f, "ok");
    assert_int_equal(job.usual_ms, 5000);
    fixture_close(&f);
}

static void a_failure_whose_run_is_forgotten_dates_from_its_firing(void **state)
{
    (void)state;
    struct fixture f;
    firings_open(&f);
    firings_run(&f, 0, RUN_FAILED);
    fixture_run_strings(&f, (struct span){1, LIMIT_RUNS_PER_SCHEDULE}, RUN_FAILED);
    declare(&f, "h1", 0);
    firings_tick_at(&f, 10);
    expect_since(&f, "failing", 0);
    fixture_close(&f);
}

static void a_halt_outlasts_its_run(void **state)
{
    (void)state;
    struct fixture f;
    const struct ask ask = {.id = "job@h1", .ttl_ms = MINUTE_MS};
    open_rolling(&f, true);
    for (unsigned i = 0; i <= LIMIT_RUNS_PER_SCHEDULE; i++) {
        firings_at(&f, i);
        (void)fixture_release(&f, ask.id, fixture_grant(&f, ask), i == 0 ? RUN_FAILED : RUN_ABANDONED);
    }
    expect_since(&f, "failing", 0);
    assert_int_equal(job.history.problem_wall_ms, wall_of(0));
    fixture_close(&f);
}

static void a_lock_without_an_end_is_never_stuck(void **state)
{
    (void)state;
    struct fixture f;
    firings_open(&f);
    (void)fixture_run(&f, nullptr, RUN_SUCCEEDED);
    const struct acquire_command endless = {slice_of("job"), slice_of("h1"), .idempotency_key = slice_of("key"),
                                            .is_endless = true};
    expect_code(fixture_apply(&f, &(struct command){COMMAND_ACQUIRE, .acquire = endless}), OUTCOME_DONE);
    entry_at(&f, DAY_S);
    expect_state(&f, "ok");
    fixture_close(&f);
}

static void a_job_without_firings_fails_as_soon_as_it_can_start_nowhere(void **state)
{
    (void)state;
    struct fixture f;
    firings_open(&f);
    struct command put = firings_put_command(&f, "h1", (struct declaration){.definition = every(HOURLY)});
    put.put_timetable.facts.declared_next_s = FIRING_NEVER_S;
    expect_code(fixture_apply(&f, &put), OUTCOME_DONE);
    expect_state(&f, "new");
    beat(&f, (struct beat){.host = "h1", .cannot_start = true});
    expect_state(&f, "failing");
    fixture_close(&f);
}

static void an_unlisted_declarer_without_an_agent_is_a_host(void **state)
{
    (void)state;
    struct fixture f;
    struct job_host hosts[STATUS_DETAILS];
    firings_open(&f);
    for (unsigned i = 0; i <= STATUS_DETAILS; i++) {
        const char host[] = {(char)('z' - i), 0};
        beat(&f, (struct beat){.host = host});
        declare(&f, host, 0);
        time_out(&f, host);
    }
    firings_at(&f, 200);
    expect_state(&f, "no_host");
    assert_int_equal(status_job_hosts(f.table, &summary, hosts), STATUS_DETAILS);
    expect_text(hosts[STATUS_DETAILS - 1].name, "y");
    declare(&f, "cron-host", 0);
    expect_state(&f, "new");
    fixture_close(&f);
}

/* Declares a participant that has no agent, and whose next firing is at `next_s`. */
static void join_until(struct fixture *f, const char *host, int64_t next_s)
{
    struct command put = firings_put_command(f, host, (struct declaration){.definition = every(HOURLY)});
    put.put_timetable.schedule_id = slice_of(member_id(host, ""));
    put.put_timetable.facts.declared_next_s = next_s;
    put.put_timetable.has_constraints = true;
    put.put_timetable.constraints = (struct constraints){.job = slice_of("job"), .parallel = PARALLEL_ALL};
    expect_code(fixture_apply(f, &put), OUTCOME_DONE);
}

static void the_shown_runs_and_holders_are_bounded(void **state)
{
    (void)state;
    struct fixture f;
    static struct job_firing firings[STATUS_RECENT];
    firings_open(&f);
    fixture_slots(&f, LIMIT_SLOTS);
    (void)fixture_take_many(&f, LIMIT_SLOTS);
    expect_state(&f, "new");
    assert_int_equal(status_recent_firings(f.table, &summary, firings), STATUS_DETAILS);
    join_until(&f, "m", T0_S);
    expect_code(member_ask(&f, "m", FIRING_REASON_NONE), OUTCOME_DONE);
    expect_state(&f, "new");
    assert_int_equal(job.n_holders, LIMIT_SLOTS);
    fixture_close(&f);
}

static void members_may_have_no_next_firing(void **state)
{
    (void)state;
    struct fixture f;
    firings_open(&f);
    join_until(&f, "h1", 0);
    join_until(&f, "h2", FIRING_NEVER_S);
    expect_state(&f, "new");
    assert_int_equal(job.next_s, 0);
    fixture_close(&f);
}

static void a_run_far_ahead_is_no_round(void **state)
{
    (void)state;
    struct fixture f;
    open_rolling(&f, false);
    tick_all_at(&f, 0);
    const struct timetable_definition definition = every(HOURLY);
    struct command command = firings_acquire_command(&f, (struct firing_ask){.at_s = DAY_S});
    command.acquire.schedule_id = slice_of("job@h1");
    firings_resolve(&definition, T0_S + DAY_S, &command.acquire.facts);
    expect_code(fixture_release(&f, "job@h1", fixture_apply(&f, &command)->grant.token, RUN_FAILED), OUTCOME_DONE);
    expect_state(&f, "new");
    assert_int_equal(job.round->key.planned_s, T0_S);
    fixture_close(&f);
}

static void a_skip_hides_no_outage(void **state)
{
    (void)state;
    struct fixture f;
    int64_t instants_s[LIMIT_TICK_INSTANTS];
    struct firing_view view;
    open_rolling(&f, false);
    firings_at(&f, 599);
    struct command command = firings_tick_command_of(&f, slice_of("job@h1"), instants_s);
    command.tick.outage_from_ms = wall_of(-10);
    command.tick.outage_to_ms = wall_of(599);
    (void)fixture_apply(&f, &command);
    expect_state(&f, "new");
    uint64_t token = member_ask(&f, "h1", FIRING_REASON_NONE)->grant.token;
    command = (struct command){COMMAND_RELEASE, .release = {slice_of("job@h1"), token, true, RUN_ABANDONED,
                                                            .report.failure = FIRING_REASON_SKIPPED}};
    expect_code(fixture_apply(&f, &command), OUTCOME_DONE);
    assert_int_equal(lock_table_firings(f.table, slice_of("job@h1"), 1, &view), 1);
    assert_int_equal(view.record.reason, FIRING_REASON_SERVICE_DOWN);
    fixture_close(&f);
}

static void a_freeze_or_the_job_may_end_between_two_steps(void **state)
{
    (void)state;
    struct fixture f;
    struct status_scan scan = {.filter.states = JOB_STATES_ALL};
    struct status_match match;
    firings_open(&f);
    join_until(&f, "h1", T0_S);
    (void)fixture_put_freeze(&f, "job@h1", HOUR_MS);
    expect_state(&f, "paused");
    (void)fixture_delete_freeze(&f, "job@h1");
    assert_true(status_of_job(f.table, &summary, now_of(&f), &job));
    assert_int_equal(job.state, JOB_NEW);

    assert_false(status_scan_step(f.table, &scan, now_of(&f), &match));
    job_summary_begin(&summary, f.table, nullptr, slice_of("job"));
    (void)fixture_apply(&f, &(struct command){COMMAND_PURGE_SCHEDULE, .purge_schedule = {slice_of("job@h1")}});
    assert_string_equal(scan_all(&f, &scan), "");
    while (!job_summary_step(&summary, f.table, now_of(&f))) {
    }
    assert_false(status_of_job(f.table, &summary, now_of(&f), &job));
    fixture_close(&f);
}

static void only_the_freeze_of_a_restore_shows_as_one(void **state)
{
    (void)state;
    struct fixture f;
    firings_open(&f);
    (void)fixture_take(&f, "h1");
    (void)fixture_put_freeze(&f, "*", 1000);
    assert_false(status_is_restored(f.table));
    lock_table_revive(f.table, &(struct revival){.wall_ms = wall_of(0), .reason = slice_of("restored")});
    assert_true(status_is_restored(f.table));
    fixture_close(&f);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(only_a_success_ends_a_series_of_problems),
        cmocka_unit_test(a_failed_attempt_is_no_problem_while_another_may_follow),
        cmocka_unit_test(a_stopped_firing_keeps_its_time_when_its_window_ends),
        cmocka_unit_test(a_problem_keeps_its_start_time_when_misses_become_a_range),
        cmocka_unit_test(an_open_firing_fails_when_it_can_start_nowhere),
        cmocka_unit_test(agents_that_cannot_start_a_job_warn_before_its_firing),
        cmocka_unit_test(a_returned_grant_is_no_failed_start),
        cmocka_unit_test(without_a_timetable_the_last_run_decides),
        cmocka_unit_test(a_plain_lock_fails_if_it_is_taken_away_unless_its_holder_reports_a_success),
        cmocka_unit_test(revoking_a_fleetlock_slot_is_no_failure),
        cmocka_unit_test(a_run_is_stuck_beyond_its_expected_duration),
        cmocka_unit_test(without_a_timetable_a_guessed_limit_is_at_least_an_hour),
        cmocka_unit_test(a_guessed_limit_lasts_an_hour_or_until_the_next_firing),
        cmocka_unit_test(a_first_run_has_a_limit_only_with_a_timetable),
        cmocka_unit_test(an_old_run_is_of_a_script_if_the_service_named_its_firing_and_no_agent_has_the_job),
        cmocka_unit_test(a_run_is_stuck_while_its_agent_is_down),
        cmocka_unit_test(an_agent_that_does_not_list_the_job_does_not_make_it_stuck),
        cmocka_unit_test(a_job_has_no_host_two_minutes_after_the_last_one_left),
        cmocka_unit_test(an_outage_makes_no_run_stuck),
        cmocka_unit_test(agents_get_time_to_return_after_an_outage),
        cmocka_unit_test(agents_get_that_time_before_the_nodes_agree_on_the_clock),
        cmocka_unit_test(a_new_leader_is_no_outage_if_the_nodes_have_never_agreed_on_the_clock),
        cmocka_unit_test(a_deleted_timetable_leaves_no_job_until_it_runs_again),
        cmocka_unit_test(a_schedule_that_is_no_job_has_no_problem),
        cmocka_unit_test(a_scan_counts_what_it_covers_and_selects_by_its_filter),
        cmocka_unit_test(a_halt_blames_its_host_and_the_job_recovers_with_its_last_victim),
        cmocka_unit_test(a_halt_shows_although_its_host_is_paused_or_forgotten),
        cmocka_unit_test(a_drain_after_the_halt_hides_a_failure_but_does_not_repair_it),
        cmocka_unit_test(paused_and_skipped_hosts_count_only_if_all_are),
        cmocka_unit_test(a_member_that_is_down_is_a_problem_unless_it_is_drained),
        cmocka_unit_test(a_stopped_member_halts_at_once_and_is_a_problem_after_30_seconds),
        cmocka_unit_test(a_rolling_job_has_no_host_only_when_all_are_gone),
        cmocka_unit_test(a_host_with_the_plain_job_is_a_part_and_a_conflict),
        cmocka_unit_test(the_longest_slow_run_of_all_hosts_is_noted),
        cmocka_unit_test(a_large_job_is_read_in_steps),
        cmocka_unit_test(the_cache_follows_an_outage_that_is_recorded_late),
        cmocka_unit_test(the_cache_follows_agents_with_very_many_jobs),
        cmocka_unit_test(the_ledger_knows_the_duration_of_a_forgotten_run),
        cmocka_unit_test(a_failure_whose_run_is_forgotten_dates_from_its_firing),
        cmocka_unit_test(a_halt_outlasts_its_run),
        cmocka_unit_test(a_lock_without_an_end_is_never_stuck),
        cmocka_unit_test(a_job_without_firings_fails_as_soon_as_it_can_start_nowhere),
        cmocka_unit_test(an_unlisted_declarer_without_an_agent_is_a_host),
        cmocka_unit_test(the_shown_runs_and_holders_are_bounded),
        cmocka_unit_test(members_may_have_no_next_firing),
        cmocka_unit_test(a_run_far_ahead_is_no_round),
        cmocka_unit_test(a_skip_hides_no_outage),
        cmocka_unit_test(a_freeze_or_the_job_may_end_between_two_steps),
        cmocka_unit_test(only_the_freeze_of_a_restore_shows_as_one),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
