/* When a firing is lost, and when a job is overdue. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <stdio.h>

#include "core/status/derive.h"
#include "core/store/draft.h"
#include "core/store/retention.h"
#include "status_fixture.h"

struct declared {
    const char *id;
    const char *host;
    struct job_info info;
    struct constraints constraints;
};

/* Declares the job through an agent, with two attempts that are 10 s apart. */
static void declare_with(struct fixture *f, struct declared given)
{
    char jobs[32] = "";
    (void)snprintf(jobs, sizeof jobs, "%s\n", given.id);
    beat(f, (struct beat){.host = given.host, .jobs = jobs});
    struct declaration declaration = {
        .definition = every(HOURLY), .info = given.info, .has_estimate = true, .has_expected_every = true};
    declaration.definition.max_attempts = 2;
    declaration.definition.retry_delay_ms = 10000;
    struct command command = firings_put_command(f, given.host, declaration);
    command.put_timetable.schedule_id = slice_of(given.id);
    command.put_timetable.has_constraints = true;
    command.put_timetable.constraints = given.constraints;
    expect_code(fixture_apply(f, &command), OUTCOME_DONE);
}

/* ---- lost firings ---- */

static const struct job_info asks_for_a_minute = {.last_request_within_ms = MINUTE_MS};

/* Opens a firing at 0, and returns a request for it. */
static struct command fire(struct fixture *f, bool is_trigger)
{
    static char name[FIRING_NAME_BYTES];
    if (is_trigger) {
        firings_at(f, 0);
        expect_code(firings_trigger(f, "key"), OUTCOME_DONE);
        const struct firing_view trigger = firings_record(f, 0);
        (void)firing_name(&trigger.record, name);
    } else {
        tick_all_at(f, 0);
    }
    return firings_acquire_command(f, (struct firing_ask){.occurrence = is_trigger ? name : nullptr});
}

static void expect_failing_from(struct fixture *f, int64_t s, bool fails)
{
    entry_at(f, s - 1);
    assert_string_not_equal(look(f), "failing");
    const char *before = look(f);
    entry_at(f, s);
    expect_state(f, fails ? "failing" : before);
}

static void a_retry_that_no_host_takes_is_a_problem_also_of_a_trigger(void **state)
{
    (void)state;
    for (int is_trigger = 0; is_trigger <= 1; is_trigger++) {
        struct fixture f;
        firings_open(&f);
        declare_with(&f, (struct declared){.id = "job", .host = "h1", .info = asks_for_a_minute});
        const struct command ask = fire(&f, is_trigger);
        expect_code(fixture_apply(&f, &ask), OUTCOME_DONE);
        firings_at(&f, 20);
        expect_code(fixture_release(&f, "job", f.outcome.grant.token, RUN_FAILED), OUTCOME_DONE);
        expect_failing_from(&f, 20 + 10 + 90, true);
        fixture_close(&f);
    }
}

static void a_host_gets_the_time_for_a_retry_again_after_its_reboot(void **state)
{
    (void)state;
    for (int is_late = 0; is_late <= 1; is_late++) {
        struct fixture f;
        firings_open(&f);
        declare_with(&f, (struct declared){.id = "job", .host = "h1"});
        tick_all_at(&f, 0);
        firings_run(&f, 0, RUN_FAILED);
        begin_reboot(&f, "h1", nullptr);
        firings_at(&f, 200);
        expect_code(fixture_release(&f, "os@h1", f.outcome.grant.token, RUN_SUCCEEDED), OUTCOME_DONE);
        firings_at(&f, 200 + STATUS_RETRY_MS / 1000 - 1 + is_late);
        (void)firings_grant(&f, (struct firing_ask){0});
        job_summary_begin(&summary, f.table, nullptr, slice_of("job"));
        assert_true(finish_summary(&f));
        assert_int_equal(job.state, is_late ? JOB_FAILING : JOB_NEW);
        fixture_close(&f);
    }
}

static void a_declined_firing_is_lost_unless_its_job_has_parents(void **state)
{
    (void)state;
    for (int has_parent = 0; has_parent <= 1; has_parent++) {
        struct fixture f;
        struct declared declared = {.id = "job", .host = "h1", .info = asks_for_a_minute};
        firings_open(&f);
        declare_with(&f, declared);
        struct command ask = fire(&f, false);
        ask.acquire.decline = FIRING_REASON_DECLINED;
        (void)fixture_apply(&f, &ask);
        declared.constraints.after = slice_of(has_parent ? "parent\n" : nullptr);
        declare_with(&f, declared);
        expect_ledger(&f, "0 open declined");
        expect_failing_from(&f, 90, !has_parent);
        fixture_close(&f);
    }
}

static void only_triggers_and_jobs_with_stages_wait_out_a_cooldown(void **state)
{
    (void)state;
    const struct {
        const char *id;
        struct constraints constraints;
        bool is_trigger;
        bool is_lost;
    } cases[] = {
        {.id = "job", .is_lost = true},
        {.id = "job", .is_trigger = true},
        {.id = "job@h1", .constraints = {.job = slice_of("job"), .parallel = 1, .staging = STAGING_FIXED}},
    };
    for (size_t i = 0; i < _Countof(cases); i++) {
        struct fixture f;
        const char *id = cases[i].id;
        struct policy policy = policy_default();
        policy.min_hold_ms = MINUTE_MS;
        firings_open(&f);
        expect_code(fixture_put(&f, id, policy), OUTCOME_DONE);
        (void)fixture_release(&f, id, fixture_grant(&f, (struct ask){.id = id, .ttl_ms = MINUTE_MS}), RUN_SUCCEEDED);
        declare_with(&f, (struct declared){id, "h1", asks_for_a_minute, cases[i].constraints});
        struct command ask = fire(&f, cases[i].is_trigger);
        ask.acquire.schedule_id = slice_of(id);
        expect_code(fixture_apply(&f, &ask), OUTCOME_COOLING_DOWN);
        expect_failing_from(&f, 90, cases[i].is_lost);
        fixture_close(&f);
    }
}

static void a_firing_without_its_stage_shows_as_missed_once_it_is_lost(void **state)
{
    (void)state;
    struct fixture f;
    const struct constraints staged = {.job = slice_of("job"), .parallel = 1, .staging = STAGING_REPORTED};
    firings_open(&f);
    declare_with(&f, (struct declared){"job@h1", "h1", {.estimate_ms = 5 * MINUTE_MS}, staged});
    struct command ask = fire(&f, false);
    ask.acquire.schedule_id = slice_of("job@h1");
    ask.acquire.decline = FIRING_REASON_DECLINED;
    ask.acquire.decline_message = slice_of("any wording");
    (void)fixture_apply(&f, &ask);
    expect_state(&f, "new");
    ask.acquire.has_stage_failed = true;
    (void)fixture_apply(&f, &ask);
    for (int64_t s = 329; s <= 330; s++) {
        entry_at(&f, s);
        expect_state(&f, "failing");
        assert_int_equal(job.history.problem.view.record.state, s == 330 ? FIRING_MISSED : FIRING_OPEN);
    }
    fixture_close(&f);
}

/* ---- overdue jobs ---- */

static void join_expecting(struct fixture *f, const char *host, uint64_t every_ms)
{
    declare_with(
        f, (struct declared){
               member_id(host, ""), host, {.expected_every_ms = every_ms}, {.job = slice_of("job"), .parallel = 1}});
}

/* Opens a job with two hosts. h2 is overdue from 30 s on, and h1 from `every_ms` after the start at -30 s. */
static void open_expecting(struct fixture *f, uint64_t every_ms)
{
    firings_open(f);
    join_expecting(f, "h1", every_ms);
    join_expecting(f, "h2", MINUTE_MS);
}

static void the_host_that_is_overdue_longest_is_named(void **state)
{
    (void)state;
    struct fixture f;
    open_expecting(&f, 2 * MINUTE_MS);
    join_expecting(&f, "h3", 2 * MINUTE_MS);
    entry_at(&f, 100);
    expect_since(&f, "failing", 30);
    expect_text(job.cause.holder, "h2");
    assert_int_equal(job.cause.n_others, 2);
    fixture_close(&f);
}

static uint64_t succeed(struct fixture *f, const char *id, const char *host)
{
    uint64_t token = fixture_grant(f, (struct ask){.id = id, .holder = host, .ttl_ms = MINUTE_MS});
    expect_code(fixture_release(f, id, token, RUN_SUCCEEDED), OUTCOME_DONE);
    return token;
}

static uint64_t join_and_succeed(struct fixture *f, const char *host, uint64_t every_ms)
{
    join_expecting(f, host, every_ms);
    return succeed(f, member_id(host, ""), host);
}

/* The hosts that are on time have the higher tokens, and take more than one step of the walk. */
static void the_seen_token_covers_only_the_overdue_hosts(void **state)
{
    (void)state;
    struct fixture f;
    firings_open(&f);
    (void)join_and_succeed(&f, "h2", MINUTE_MS);
    uint64_t token = join_and_succeed(&f, "h1", MINUTE_MS);
    for (unsigned i = 0; i < STEP_SCHEDULES; i++) {
        char host[16];
        (void)snprintf(host, sizeof host, "a%u", i);
        (void)join_and_succeed(&f, host, HOUR_MS);
    }
    entry_at(&f, 40);
    expect_since(&f, "failing", 30);
    assert_int_equal(job.cause.n_others, 1);
    assert_int_equal(job.seen_token, token);
    fixture_close(&f);
}

static void the_seen_token_covers_only_an_overdue_host_that_runs_the_job_as_a_plain_one(void **state)
{
    (void)state;
    struct fixture f;
    firings_open(&f);
    declare_with(&f, (struct declared){"job", "h1", .info = {.expected_every_ms = MINUTE_MS}});
    uint64_t token = succeed(&f, "job", "h1");
    (void)join_and_succeed(&f, "h2", HOUR_MS);
    entry_at(&f, 40);
    expect_since(&f, "failing", 30);
    assert_true(job.is_caused_by_plain);
    assert_int_equal(job.seen_token, token);
    fixture_close(&f);
}

static void the_seen_token_covers_an_overdue_host_that_skips(void **state)
{
    (void)state;
    struct fixture f;
    firings_open(&f);
    (void)join_and_succeed(&f, "h1", MINUTE_MS);
    (void)join_and_succeed(&f, "h2", MINUTE_MS);
    uint64_t token = join_and_succeed(&f, "h3", MINUTE_MS);
    tick_all_at(&f, 0);
    (void)member_ask(&f, "h3", FIRING_REASON_SKIPPED);
    entry_at(&f, 40);
    expect_since(&f, "failing", 30);
    assert_int_equal(summary.overdue_skipping.n, 1);
    assert_int_equal(job.seen_token, token);
    fixture_close(&f);
}

static void a_forgotten_host_is_not_overdue(void **state)
{
    (void)state;
    struct fixture f;
    firings_open(&f);
    join_expecting(&f, "h1", MINUTE_MS);
    entry_at(&f, 30);
    expect_since(&f, "failing", 30);
    time_out(&f, "h1");
    forget(&f, "h1");
    expect_state(&f, "new");
    fixture_close(&f);
}

static void an_overdue_job_shows_its_own_pause_before_that_of_its_host(void **state)
{
    (void)state;
    struct fixture f;
    open_expecting(&f, HOUR_MS);
    entry_at(&f, 30);
    expect_code(fixture_put_freeze(&f, "job@h2", 2 * HOUR_MS), OUTCOME_DONE);
    expect_state(&f, "failing");
    expect_text(job.freeze.scope, "job@h2");
    expect_code(fixture_put_freeze(&f, "job", HOUR_MS), OUTCOME_DONE);
    expect_state(&f, "failing");
    expect_text(job.freeze.scope, "job");
    fixture_close(&f);
}

static void a_skipping_host_is_overdue_until_another_succeeds_whatever_it_ran_ahead(void **state)
{
    (void)state;
    struct fixture f;
    open_expecting(&f, HOUR_MS);
    tick_all_at(&f, 0);
    (void)member_ask(&f, "h2", FIRING_REASON_SKIPPED);
    struct command ahead = firings_acquire_command(&f, (struct firing_ask){.holder = "h2", .at_s = DAY_S});
    const struct timetable_definition definition = every(HOURLY);
    firings_resolve(&definition, T0_S + DAY_S, &ahead.acquire.facts);
    ahead.acquire.schedule_id = slice_of("job@h2");
    expect_code(fixture_apply(&f, &ahead), OUTCOME_DONE);
    expect_code(fixture_release(&f, "job@h2", f.outcome.grant.token, RUN_SUCCEEDED), OUTCOME_DONE);
    entry_at(&f, 60);
    expect_state(&f, "failing");
    assert_int_equal(job.cause.kind, CAUSE_OVERDUE);
    member_run(&f, "h1", RUN_SUCCEEDED);
    expect_state(&f, "ok");
    fixture_close(&f);
}

static void a_skip_during_an_earlier_grant_is_a_problem_only_if_that_run_has_started(void **state)
{
    (void)state;
    for (int has_started = 0; has_started <= 1; has_started++) {
        struct fixture f;
        open_expecting(&f, 2 * HOUR_MS);
        tick_all_at(&f, 0);
        member_run(&f, "h1", RUN_SUCCEEDED);
        member_run(&f, "h2", RUN_SUCCEEDED);
        firings_at(&f, 3599);
        struct command earlier = firings_acquire_command(
            &f, (struct firing_ask){.holder = "h2", .occurrence = "earlier", .is_provisional = !has_started});
        earlier.acquire.schedule_id = slice_of("job@h2");
        expect_code(fixture_apply(&f, &earlier), OUTCOME_DONE);
        tick_all_at(&f, 3600);
        (void)member_ask(&f, "h2", FIRING_REASON_SKIPPED);
        expect_state(&f, has_started ? "failing" : "ok");
        assert_int_equal(job.cause.kind, has_started ? CAUSE_OVERDUE : CAUSE_NONE);
        fixture_close(&f);
    }
}

static struct command once_command(struct fixture *f, const char *cron)
{
    struct command command = firings_put_command(f, "h1", (struct declaration){.definition = every(HOURLY)});
    struct timetable_definition *definition = &command.put_timetable.declaration.definition;
    definition->every_ms = 0;
    definition->cron = slice_of(cron);
    command.put_timetable.facts.declared_hash = timetable_instants_hash(definition);
    return command;
}

static void declare_once(struct fixture *f, const char *cron)
{
    const struct command command = once_command(f, cron);
    expect_code(fixture_apply(f, &command), OUTCOME_DONE);
}

static void a_pause_makes_a_one_time_job_overdue_until_it_gets_another_time(void **state)
{
    (void)state;
    for (int is_paused = 0; is_paused <= 1; is_paused++) {
        struct fixture f;
        firings_open(&f);
        declare_once(&f, "@at 2027-01-15T08:00:00Z");
        expect_code(fixture_put_freeze(&f, is_paused ? "job" : "other", HOUR_MS), OUTCOME_DONE);
        tick_all_at(&f, 0);
        if (is_paused) {
            expect_code(fixture_try(&f, "2027-01-15T08:00:00Z"), OUTCOME_FROZEN);
        }
        tick_all_at(&f, 602);
        expect_state(&f, "failing");
        assert_int_equal(job.overdue.since_wall_ms, is_paused ? wall_of(0) : 0);
        declare_once(&f, "@at 2027-01-15T09:00:00Z");
        expect_state(&f, is_paused ? "paused" : "failing");
        fixture_close(&f);
    }
}

/* Opens an `@at` job whose hosts wait a minute for a pause to end, and returns the request that a pause has refused at
 * 0 s. The pause is over at 10 s. */
static struct command open_paused_once(struct fixture *f, bool is_rolling)
{
    const struct slice id = slice_of(is_rolling ? "job@h1" : "job");
    firings_open(f);
    struct command put = once_command(f, "@at 2027-01-15T08:00:00Z");
    put.put_timetable.schedule_id = id;
    put.put_timetable.declaration.info = asks_for_a_minute;
    put.put_timetable.declaration.has_expected_every = true;
    put.put_timetable.has_constraints = is_rolling;
    put.put_timetable.constraints =
        (struct constraints){.job = slice_of(is_rolling ? "job" : nullptr), .parallel = is_rolling};
    expect_code(fixture_apply(f, &put), OUTCOME_DONE);
    tick_all_at(f, 0);
    expect_code(fixture_put_freeze(f, "job", 10000), OUTCOME_DONE);
    struct command ask = firings_acquire_command(f, (struct firing_ask){.occurrence = "2027-01-15T08:00:00Z"});
    ask.acquire.schedule_id = id;
    expect_code(fixture_apply(f, &ask), OUTCOME_FROZEN);
    return ask;
}

static int64_t overdue_since_at(struct fixture *f, int64_t s)
{
    entry_at(f, s);
    (void)look(f);
    return job.overdue.since_wall_ms;
}

static void a_paused_one_time_job_is_overdue_once_its_hosts_stop_waiting_unless_it_is_rolling(void **state)
{
    (void)state;
    for (int is_rolling = 0; is_rolling <= 1; is_rolling++) {
        struct fixture f;
        (void)open_paused_once(&f, is_rolling);
        assert_int_equal(overdue_since_at(&f, 89), 0);
        assert_int_equal(overdue_since_at(&f, 90), is_rolling ? 0 : wall_of(0));
        fixture_close(&f);
    }
}

static void a_one_time_job_is_not_overdue_while_a_host_starts_it_after_the_pause(void **state)
{
    (void)state;
    struct fixture f;
    struct command ask = open_paused_once(&f, false);
    assert_int_equal(overdue_since_at(&f, 90), wall_of(0));
    ask.acquire.is_provisional = true;
    expect_code(fixture_apply(&f, &ask), OUTCOME_DONE);
    assert_int_equal(overdue_since_at(&f, 91), 0);
    fixture_close(&f);
}

/* No command leaves an attempt in an open record with the reason `frozen`, but a snapshot with such a record loads. */
static void a_pause_has_not_cost_a_one_time_job_a_firing_that_has_an_attempt(void **state)
{
    (void)state;
    struct fixture f;
    (void)open_paused_once(&f, false);
    struct table_handle *handle = table_open_draft(f.table, slice_of("job"));
    f.table->draft.firings[0].attempts = 1;
    table_keep(f.table, handle, &f.table->draft);
    lock_table_close(table_copy(f.table));
    assert_int_equal(overdue_since_at(&f, 90), 0);
    fixture_close(&f);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_retry_that_no_host_takes_is_a_problem_also_of_a_trigger),
        cmocka_unit_test(a_host_gets_the_time_for_a_retry_again_after_its_reboot),
        cmocka_unit_test(a_declined_firing_is_lost_unless_its_job_has_parents),
        cmocka_unit_test(only_triggers_and_jobs_with_stages_wait_out_a_cooldown),
        cmocka_unit_test(a_firing_without_its_stage_shows_as_missed_once_it_is_lost),
        cmocka_unit_test(the_host_that_is_overdue_longest_is_named),
        cmocka_unit_test(the_seen_token_covers_only_the_overdue_hosts),
        cmocka_unit_test(the_seen_token_covers_only_an_overdue_host_that_runs_the_job_as_a_plain_one),
        cmocka_unit_test(the_seen_token_covers_an_overdue_host_that_skips),
        cmocka_unit_test(a_forgotten_host_is_not_overdue),
        cmocka_unit_test(an_overdue_job_shows_its_own_pause_before_that_of_its_host),
        cmocka_unit_test(a_skipping_host_is_overdue_until_another_succeeds_whatever_it_ran_ahead),
        cmocka_unit_test(a_skip_during_an_earlier_grant_is_a_problem_only_if_that_run_has_started),
        cmocka_unit_test(a_pause_makes_a_one_time_job_overdue_until_it_gets_another_time),
        cmocka_unit_test(a_paused_one_time_job_is_overdue_once_its_hosts_stop_waiting_unless_it_is_rolling),
        cmocka_unit_test(a_one_time_job_is_not_overdue_while_a_host_starts_it_after_the_pause),
        cmocka_unit_test(a_pause_has_not_cost_a_one_time_job_a_firing_that_has_an_attempt),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
