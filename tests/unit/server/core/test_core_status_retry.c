/* The facts that decide whether status advises a trigger. The scenarios in tests/fleet test the advice. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <stdio.h>

#include "core/status/derive.h"
#include "status_fixture.h"

static struct fixture f;

static struct retry_facts facts_of(const char *id)
{
    struct derivation derivation = {.table = f.table, .now = now_of(&f), .until_ms = UINT64_MAX};
    return retry_find_facts(&derivation, slice_of(id), slice_of("h1"));
}

static void a_failed_host_that_reboots_is_not_away(void **state)
{
    (void)state;
    open_rolling(&f, true);
    tick_all_at(&f, 0);
    member_run(&f, "h1", RUN_FAILED);
    time_out(&f, "h1");
    expect_state(&f, "failing");
    assert_true(job.halt.retry.is_away);
    begin_reboot(&f, "h1", nullptr);
    job_summary_begin(&summary, f.table, nullptr, slice_of("job"));
    assert_true(finish_summary(&f));
    assert_false(job.halt.retry.is_away);
    assert_int_equal(job.halt.agent, AGENT_UP);
    fixture_close(&f);
}

static void an_absent_host_takes_no_trigger_of_a_plain_job(void **state)
{
    (void)state;
    open_with_agents(&f);
    assert_true(facts_of("job").has_agent);
    assert_false(facts_of("unknown").has_agent);
    time_out(&f, "h1");
    assert_false(facts_of("job").has_agent);
    fixture_close(&f);
}

static void a_job_without_a_host_has_the_drain_of_its_host(void **state)
{
    (void)state;
    open_with_agents(&f);
    assert_null(facts_of("job").drain.scope.base);
    drain(&f, "h1");
    drain(&f, "h2");
    assert_true(facts_of("job").drain.is_drain);
    entry_at(&f, STATUS_NO_HOST_MS / 1000);
    expect_state(&f, "no_host");
    assert_true(job.absent_host_drain.is_endless);
    fixture_close(&f);
}

static void a_drain_is_never_the_pause_of_a_restore(void **state)
{
    (void)state;
    struct freeze_view freeze = {.scope = slice_of("*"), .actor = slice_of("ann")};
    assert_false(freeze_is_of_restore(&freeze));
    freeze.actor = slice_of(REVIVAL_ACTOR);
    assert_true(freeze_is_of_restore(&freeze));
    freeze.is_drain = true;
    assert_false(freeze_is_of_restore(&freeze));
}

static void a_run_goes_before_a_skipped_trigger(void **state)
{
    (void)state;
    char name[FIRING_NAME_BYTES];
    open_with_agents(&f);
    (void)firing_name(&firings_trigger(&f, "key")->firing->record, name);
    struct command skip = firings_acquire_command(&f, (struct firing_ask){.occurrence = name});
    skip.acquire.decline = FIRING_REASON_SKIPPED;
    expect_code(fixture_apply(&f, &skip), OUTCOME_DECLINED);
    assert_int_equal(facts_of("job").state, RETRY_SKIPPED);
    (void)fixture_grant(&f, (struct ask){.occurrence = "by-hand", .ttl_ms = MINUTE_MS});
    assert_int_equal(facts_of("job").state, RETRY_RUNNING);
    fixture_close(&f);
}

static void the_search_for_an_unfinished_turn_is_bounded(void **state)
{
    (void)state;
    const struct declaration declaration = {.definition = every(HOURLY)};
    open_rolling(&f, false);
    declare_member(&f, "h1", (struct constraints){slice_of("os"), .parallel = 1}, declaration);
    (void)fixture_grant(&f, (struct ask){.id = "os@h1", .ttl_ms = MINUTE_MS});
    time_out(&f, "h1");
    for (unsigned i = 1; i < STEP_SCHEDULES; i++) {
        assert_true(facts_of("job@h1").is_unfinished_elsewhere);
        char name[16];
        (void)snprintf(name, sizeof name, "job%u", i);
        declare_member(&f, "h1", (struct constraints){slice_of(name), .parallel = 1}, declaration);
    }
    assert_false(facts_of("job@h1").is_unfinished_elsewhere);
    fixture_close(&f);
}

static void a_firing_far_in_the_future_is_not_open(void **state)
{
    (void)state;
    char name[FIRING_NAME_BYTES];
    firings_open_with(&f, (struct timetable_definition){.every_ms = HOUR_MS, .max_attempts = 2});
    firings_run(&f, DAY_S, RUN_FAILED);
    expect_ledger(&f, "86400+ open exit_code");
    struct retry_facts facts = facts_of("job");
    assert_false(facts.has_open_firing);
    assert_string_equal(facts.open_firing, "");
    (void)firing_name(&firings_trigger(&f, "key")->firing->record, name);
    facts = facts_of("job");
    assert_true(facts.has_open_firing);
    assert_string_equal(facts.open_firing, name);
    fixture_close(&f);
}

static void the_seen_token_rises_with_successes_and_triggers_but_not_with_failures(void **state)
{
    (void)state;
    open_with_agents(&f);
    assert_int_equal(facts_of("job").seen_token, 0);
    uint64_t token = fixture_grant(&f, (struct ask){.ttl_ms = MINUTE_MS});
    expect_code(fixture_release(&f, "job", token, RUN_SUCCEEDED), OUTCOME_DONE);
    expect_code(fixture_release(&f, "job", fixture_grant(&f, (struct ask){.ttl_ms = MINUTE_MS}), RUN_FAILED),
                OUTCOME_DONE);
    assert_int_equal(facts_of("job").seen_token, token);
    token = firings_trigger(&f, "key")->firing->record.trigger;
    assert_int_equal(facts_of("job").seen_token, token);
    fixture_close(&f);
}

static void the_seen_token_of_a_rolling_job_covers_all_hosts(void **state)
{
    (void)state;
    open_rolling(&f, false);
    uint64_t token = fixture_grant(&f, (struct ask){.id = "job@h2", .holder = "h2", .ttl_ms = MINUTE_MS});
    expect_code(fixture_release(&f, "job@h2", token, RUN_SUCCEEDED), OUTCOME_DONE);
    uint64_t newest = fixture_grant(&f, (struct ask){.id = "other", .ttl_ms = MINUTE_MS});
    assert_int_equal(job_find_seen_token(f.table, slice_of("job@h1")), 0);
    assert_int_equal(job_find_seen_token(f.table, slice_of("job")), token);
    for (unsigned i = 0; i < STEP_SCHEDULES; i++) {
        char host[16];
        (void)snprintf(host, sizeof host, "a%u", i);
        declare_member(&f, host, (struct constraints){.parallel = 1},
                       (struct declaration){.definition = every(HOURLY)});
    }
    assert_int_equal(job_find_seen_token(f.table, slice_of("job")), newest);
    fixture_close(&f);
}

/* The hosts "a0", "a1" and so on have failed but are not absent, and sort before the absent host h2. */
static void the_search_for_a_missing_canary_skips_failed_hosts_and_is_bounded(void **state)
{
    (void)state;
    const struct constraints canary = {.parallel = PARALLEL_ALL, .staging = STAGING_FIXED, .stage = 1};
    firings_open(&f);
    join_with(&f, "h1", (struct constraints){.parallel = PARALLEL_ALL});
    join_with(&f, "h2", canary);
    time_out(&f, "h2");
    for (unsigned i = 0; i < STEP_SCHEDULES; i++) {
        expect_text(facts_of("job@h1").missing_canary, "h2");
        char host[16];
        (void)snprintf(host, sizeof host, "a%u", i);
        declare_member(&f, host, canary, (struct declaration){.definition = every(HOURLY)});
        const char *id = member_id(host, "");
        uint64_t token = fixture_grant(&f, (struct ask){.id = id, .holder = host, .ttl_ms = MINUTE_MS});
        expect_code(fixture_release(&f, id, token, RUN_FAILED), OUTCOME_DONE);
    }
    expect_text(facts_of("job@h1").missing_canary, nullptr);
    fixture_close(&f);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_failed_host_that_reboots_is_not_away),
        cmocka_unit_test(an_absent_host_takes_no_trigger_of_a_plain_job),
        cmocka_unit_test(a_job_without_a_host_has_the_drain_of_its_host),
        cmocka_unit_test(a_drain_is_never_the_pause_of_a_restore),
        cmocka_unit_test(a_run_goes_before_a_skipped_trigger),
        cmocka_unit_test(the_search_for_an_unfinished_turn_is_bounded),
        cmocka_unit_test(a_firing_far_in_the_future_is_not_open),
        cmocka_unit_test(the_seen_token_rises_with_successes_and_triggers_but_not_with_failures),
        cmocka_unit_test(the_seen_token_of_a_rolling_job_covers_all_hosts),
        cmocka_unit_test(the_search_for_a_missing_canary_skips_failed_hosts_and_is_bounded),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
