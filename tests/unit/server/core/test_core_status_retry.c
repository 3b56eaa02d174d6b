/* The facts that decide whether status advises a trigger. tests/fleet/scenarios/advice.c tests the advice. */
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
    struct derivation derivation = {.table = f.table, .until_ms = UINT64_MAX};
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
    begin_reboot(&f, "h1", NULL);
    job_summary_begin(&summary, f.table, NULL, slice_of("job"));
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

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_failed_host_that_reboots_is_not_away),
        cmocka_unit_test(an_absent_host_takes_no_trigger_of_a_plain_job),
        cmocka_unit_test(a_job_without_a_host_has_the_drain_of_its_host),
        cmocka_unit_test(a_drain_is_never_the_pause_of_a_restore),
        cmocka_unit_test(a_run_goes_before_a_skipped_trigger),
        cmocka_unit_test(the_search_for_an_unfinished_turn_is_bounded),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
