/* What the status of a job says about its hosts and their turns. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <stdio.h>

#include "status_fixture.h"

/* ---- absent hosts ---- */

static void a_pause_of_all_hosts_hides_that_they_are_gone(void **state)
{
    (void)state;
    struct fixture f;
    firings_open(&f);
    join(&f, "h1", false);
    beat(&f, (struct beat){.host = "h1", .jobs = "job@h1\n", .is_stopping = true});
    entry_at(&f, 100);
    expect_state(&f, "no_host");
    expect_code(fixture_put_freeze(&f, "job@h1", HOUR_MS), OUTCOME_DONE);
    expect_state(&f, "paused");
    fixture_close(&f);
}

static void a_host_that_returns_while_its_job_is_read_is_not_named_as_absent(void **state)
{
    (void)state;
    struct fixture f;
    firings_open(&f);
    join(&f, "h1", false);
    time_out(&f, "h1");
    entry_at(&f, 100);
    expect_state(&f, "no_host");
    expect_text(job.absent_host.name, "h1");
    beat(&f, (struct beat){.host = "h1", .jobs = "job@h1\n"});
    assert_true(status_of_job(f.table, &summary, now_of(&f), &job));
    expect_text(job.absent_host.name, nullptr);
    fixture_close(&f);
}

/* ---- reboots ---- */

static void reboot_h1_for_another_job(struct fixture *f)
{
    struct command command = firings_acquire_command(f, (struct firing_ask){.is_bare = true});
    command.acquire.schedule_id = slice_of("other@h1");
    command.acquire.ttl_ms = HOUR_MS;
    command.acquire.has_constraints = true;
    command.acquire.constraints = (struct constraints){.job = slice_of("other"), .parallel = 1};
    expect_code(fixture_apply(f, &command), OUTCOME_DONE);
    const struct renew_command renew = {
        .schedule_id = slice_of("other@h1"), .token = f->outcome.grant.token, .phase = PHASE_REBOOTING};
    expect_code(fixture_apply(f, &(struct command){.kind = COMMAND_RENEW, .renew = renew}), OUTCOME_DONE);
}

static enum job_state look_among_other_jobs(struct fixture *f)
{
    job_summary_begin(&summary, f->table, nullptr, slice_of("job"));
    assert_true(finish_summary(f));
    return job.state;
}

static void a_rebooting_host_counts_unless_it_is_drained(void **state)
{
    (void)state;
    struct fixture f;
    firings_open(&f);
    beat(&f, (struct beat){.host = "h1"});
    declare(&f, "h1", 0);
    reboot_h1_for_another_job(&f);
    time_out(&f, "h1");
    entry_at(&f, 100);
    assert_int_equal(look_among_other_jobs(&f), JOB_NEW);
    drain(&f, "h1");
    entry_at(&f, 220);
    assert_int_equal(look_among_other_jobs(&f), JOB_NO_HOST);
    fixture_close(&f);
}

static void a_turn_awaits_a_reboot_exactly_if_that_keeps_it_from_starting(void **state)
{
    (void)state;
    const struct {
        struct constraints constraints;
        bool h2_waits;
    } cases[] = {{{.parallel = 1}, true}, {{.parallel = 2}, false}, {{.parallel = 2, .halts = true}, true}};
    for (size_t i = 0; i < _Countof(cases); i++) {
        struct fixture f;
        firings_open(&f);
        join_with(&f, "h1", cases[i].constraints);
        join_with(&f, "h2", cases[i].constraints);
        reboot_h1_for_another_job(&f);
        tick_all_at(&f, 0);
        assert_int_equal(member_ask(&f, "h1", FIRING_REASON_NONE)->code, OUTCOME_HOST_REBOOTING);
        assert_int_equal(look_among_other_jobs(&f), JOB_NEW);
        assert_int_equal(job.round->n_notable, cases[i].h2_waits ? 2 : 1);
        for (size_t n = 0; n < job.round->n_notable; n++) {
            assert_int_equal(job.round->notes[n].step, TURN_AWAITS_REBOOT);
            expect_text(name_copy_get(&job.round->notes[n].awaited), "h1");
        }
        assert_int_equal(member_ask(&f, "h2", FIRING_REASON_NONE)->code != OUTCOME_DONE, cases[i].h2_waits);
        fixture_close(&f);
    }
}

static void an_unverified_turn_whose_run_is_forgotten_blames_no_reboot(void **state)
{
    (void)state;
    struct fixture f;
    const struct ask ask = {.id = "job@h1", .ttl_ms = MINUTE_MS};
    open_rolling(&f, false);
    tick_all_at(&f, 0);
    expect_code(member_ask(&f, "h1", FIRING_REASON_NONE), OUTCOME_DONE);
    const struct release_command release = {.schedule_id = slice_of(ask.id),
                                            .token = f.outcome.grant.token,
                                            .has_outcome = true,
                                            .outcome = RUN_FAILED,
                                            .report.failure = FIRING_REASON_UNVERIFIED};
    expect_code(fixture_apply(&f, &(struct command){.kind = COMMAND_RELEASE, .release = release}), OUTCOME_DONE);
    for (unsigned i = 0; i < LIMIT_RUNS_PER_SCHEDULE; i++) {
        (void)fixture_release(&f, ask.id, fixture_grant(&f, ask), RUN_ABANDONED);
    }
    expect_state(&f, "failing");
    assert_false(job.history.problem.is_unreturned);
    assert_int_equal(job.round->notes[0].reason, FIRING_REASON_UNVERIFIED);
    assert_int_equal(job.round->notes[0].step, TURN_PLAIN);
    fixture_close(&f);
}

/* ---- failed hosts ---- */

static void a_host_that_waited_for_a_stage_is_not_blamed(void **state)
{
    (void)state;
    struct fixture f;
    firings_open(&f);
    join_with(&f, "h1", (struct constraints){.parallel = 1, .staging = STAGING_FIXED, .stage = 2});
    join_with(&f, "h2", (struct constraints){.parallel = 1, .staging = STAGING_FIXED, .stage = 1});
    tick_all_at(&f, 0);
    (void)member_ask(&f, "h1", FIRING_REASON_NONE);
    tick_all_at(&f, 602);
    expect_state(&f, "failing");
    expect_text(job.cause.holder, "h2");
    assert_int_equal(job.round->notes[1].reason, FIRING_REASON_STAGE);
    fixture_close(&f);
}

static void the_failed_hosts_are_bounded(void **state)
{
    (void)state;
    struct fixture f;
    firings_open_with(&f, HOURLY);
    for (int64_t i = 0; i <= STATUS_DETAILS; i++) {
        const char host[] = {(char)('z' - i), 0};
        firings_tick_at(&f, i * 3600);
        (void)fixture_release(&f, "job", firings_grant(&f, (struct firing_ask){.holder = host, .at_s = i * 3600}),
                              RUN_FAILED);
    }
    expect_state(&f, "failing");
    assert_int_equal(job.n_failed_hosts, STATUS_DETAILS);
    expect_text(job.failed_hosts[STATUS_DETAILS - 1], "y");
    fixture_close(&f);
}

static void run_trigger(struct fixture *f, const char *id, enum run_outcome outcome)
{
    char name[FIRING_NAME_BYTES] = "";
    (void)snprintf(name, sizeof name, "key-%u", ++f->keys);
    const struct trigger_command trigger = {.schedule_id = slice_of(id), .idempotency_key = slice_of(name)};
    expect_code(fixture_apply(f, &(struct command){.kind = COMMAND_TRIGGER, .trigger = trigger}), OUTCOME_DONE);
    (void)firing_name(&f->outcome.firing->record, name);
    uint64_t token = fixture_grant(f, (struct ask){.id = id, .occurrence = name, .ttl_ms = MINUTE_MS});
    expect_code(fixture_release(f, id, token, outcome), OUTCOME_DONE);
}

static void count_state(void *arg, struct slice host, const struct firing_view *view)
{
    size_t *counts = arg;
    expect_text(host, "h1");
    counts[0] += view->record.state == FIRING_FAILED;
    counts[1] += view->record.state == FIRING_SUCCEEDED;
}

static void a_retry_does_not_take_the_place_of_an_earlier_retry(void **state)
{
    (void)state;
    struct fixture f;
    size_t counts[2] = {0};
    open_rolling(&f, false);
    run_trigger(&f, "job@h1", RUN_FAILED);
    run_trigger(&f, "job@h1", RUN_SUCCEEDED);
    struct round_reader reader = {.counts_retries = true, .on_host = count_state, .arg = counts};
    name_copy_set(&reader.walk.job, slice_of("job"));
    while (!reader.is_done) {
        (void)round_reader_step(f.table, &reader);
    }
    assert_int_equal(counts[0], 1);
    assert_int_equal(counts[1], 1);
    fixture_close(&f);
}

/* ---- hosts without a timetable ---- */

static const char *scan_jobs(struct fixture *f, bool only_timetabled)
{
    return scan_all(f, &(struct status_scan){.only_timetabled = only_timetabled, .filter.states = JOB_STATES_ALL});
}

static void a_rolling_job_is_timetabled_if_a_host_or_the_plain_job_has_a_timetable(void **state)
{
    (void)state;
    for (int is_plain = 0; is_plain <= 1; is_plain++) {
        struct fixture f;
        firings_open(&f);
        struct command command = firings_acquire_command(&f, (struct firing_ask){.is_bare = true});
        command.acquire.schedule_id = slice_of("job@h1");
        command.acquire.has_constraints = true;
        command.acquire.constraints = (struct constraints){.job = slice_of("job"), .parallel = 1};
        expect_code(fixture_apply(&f, &command), OUTCOME_DONE);
        assert_string_equal(scan_jobs(&f, false), "job ");
        assert_string_equal(scan_jobs(&f, true), "");
        if (is_plain) {
            declare(&f, "h2", 0);
        } else {
            join(&f, "h2", false);
        }
        assert_string_equal(scan_jobs(&f, true), "job ");
        fixture_close(&f);
    }
}

/* ---- notes ---- */

/* The host reports a job definition whose hash repeats `digit`. The digit 0 stands for no definition. */
static void report_definition(struct fixture *f, const char *host, char digit)
{
    char digits[DEFINITION_DIGITS + 1] = "";
    memset(digits, digit, DEFINITION_DIGITS);
    const struct agent_report report = {.version = slice_of("1"),
                                        .forget_after_ms = HOUR_MS,
                                        .jobs = slice_of("job\n"),
                                        .cannot_start = slice_of(""),
                                        .definitions = slice_of(digit != '0' ? digits : nullptr)};
    const struct heartbeat_command heartbeat = {.host = slice_of(host), .agent = slice_of("a"), .report = report};
    expect_code(fixture_apply(f, &(struct command){.kind = COMMAND_HEARTBEAT, .heartbeat = heartbeat}), OUTCOME_DONE);
}

static void a_definition_differs_from_the_majority_of_live_hosts_that_report_one(void **state)
{
    (void)state;
    const char *const hosts[] = {"a-down", "a-silent", "odd", "h2", "h1", "h3"};
    const char *const cases[] = {"101222", "202111"};
    for (size_t i = 0; i < _Countof(cases); i++) {
        struct fixture f;
        firings_open_with(&f, HOURLY);
        for (size_t n = 0; n < _Countof(hosts); n++) {
            report_definition(&f, hosts[n], cases[i][n]);
        }
        time_out(&f, "a-down");
        expect_state(&f, "new");
        assert_int_equal(job.notes.n_differing, 1);
        expect_text(job.notes.differing[0], "odd");
        expect_text(job.notes.reference, "h1");
        fixture_close(&f);
    }
}

static void the_first_firing_that_any_host_has_closed_early_is_noted(void **state)
{
    (void)state;
    struct fixture f;
    const struct firing_ask asks[] = {
        {.holder = "h1", .at_s = 7200}, {.holder = "h2", .at_s = 3600}, {.holder = "h2", .at_s = 10800}};
    const struct timetable_definition definition = every(HOURLY);
    firings_open(&f);
    join_with(&f, "h1", (struct constraints){.parallel = 2});
    join_with(&f, "h2", (struct constraints){.parallel = 2});
    for (size_t i = 0; i < _Countof(asks); i++) {
        const char *id = member_id(asks[i].holder, "");
        struct command command = firings_acquire_command(&f, asks[i]);
        command.acquire.schedule_id = slice_of(id);
        firings_resolve(&definition, T0_S + asks[i].at_s, &command.acquire.facts);
        expect_code(fixture_apply(&f, &command), OUTCOME_DONE);
        expect_code(fixture_release(&f, id, f.outcome.grant.token, RUN_SUCCEEDED), OUTCOME_DONE);
        (void)look(&f);
        assert_int_equal(job.notes.closed_s, T0_S + (i == 0 ? 7200 : 3600));
    }
    fixture_close(&f);
}

static void a_trigger_is_not_noted_as_closed_early_when_the_clock_goes_back(void **state)
{
    (void)state;
    struct fixture f;
    firings_open_with(&f, HOURLY);
    run_trigger(&f, "job", RUN_SUCCEEDED);
    f.wall_ahead_ms -= 600000;
    expect_state(&f, "ok");
    assert_int_equal(job.notes.closed_s, 0);
    fixture_close(&f);
}

static void the_agent_that_is_up_longest_decides_and_a_stop_hides_no_failure(void **state)
{
    (void)state;
    const struct agent_image older = {.state = AGENT_UP, .since_wall_ms = 1};
    const struct agent_image newer = {.state = AGENT_UP, .since_wall_ms = 2};
    const struct agent_image stopped = {.state = AGENT_STOPPED, .since_wall_ms = 3};
    const struct agent_image down = {.state = AGENT_DOWN, .since_wall_ms = 3};
    assert_ptr_equal(agent_deciding(&older, &newer), &older);
    assert_ptr_equal(agent_deciding(&newer, &older), &older);
    assert_ptr_equal(agent_deciding(&stopped, &down), &down);
    assert_ptr_equal(agent_deciding(&down, &stopped), &down);
}

static void a_run_does_not_overrun_after_its_host_went_down(void **state)
{
    (void)state;
    for (int64_t down_s = 0; down_s <= 200; down_s += 200) {
        struct fixture f;
        open_with_agents(&f);
        declare(&f, "h1", MINUTE_MS);
        (void)grant_for_an_hour(&f, "h1");
        firings_at(&f, down_s);
        time_out(&f, "h1");
        entry_at(&f, 300);
        expect_since(&f, "stuck", down_s == 0 ? 0 : 150);
        fixture_close(&f);
    }
}

static void neither_a_running_nor_an_unplanned_instant_is_noted_as_closed(void **state)
{
    (void)state;
    struct fixture f;
    open_with_agents(&f);
    firings_run(&f, 1800, RUN_SUCCEEDED);
    (void)firings_grant(&f, (struct firing_ask){.at_s = 3600});
    expect_ledger(&f, "3600+ running, 1800? succeeded");
    (void)look(&f);
    assert_int_equal(job.notes.closed_s, 0);
    fixture_close(&f);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_pause_of_all_hosts_hides_that_they_are_gone),
        cmocka_unit_test(a_host_that_returns_while_its_job_is_read_is_not_named_as_absent),
        cmocka_unit_test(a_rebooting_host_counts_unless_it_is_drained),
        cmocka_unit_test(a_turn_awaits_a_reboot_exactly_if_that_keeps_it_from_starting),
        cmocka_unit_test(an_unverified_turn_whose_run_is_forgotten_blames_no_reboot),
        cmocka_unit_test(a_host_that_waited_for_a_stage_is_not_blamed),
        cmocka_unit_test(the_failed_hosts_are_bounded),
        cmocka_unit_test(a_retry_does_not_take_the_place_of_an_earlier_retry),
        cmocka_unit_test(a_rolling_job_is_timetabled_if_a_host_or_the_plain_job_has_a_timetable),
        cmocka_unit_test(a_definition_differs_from_the_majority_of_live_hosts_that_report_one),
        cmocka_unit_test(the_first_firing_that_any_host_has_closed_early_is_noted),
        cmocka_unit_test(a_trigger_is_not_noted_as_closed_early_when_the_clock_goes_back),
        cmocka_unit_test(the_agent_that_is_up_longest_decides_and_a_stop_hides_no_failure),
        cmocka_unit_test(a_run_does_not_overrun_after_its_host_went_down),
        cmocka_unit_test(neither_a_running_nor_an_unplanned_instant_is_noted_as_closed),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
