/* What stays of a job or a host that is gone. tests/fleet/scenarios/removals.c has the ordinary cases. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <stdio.h>

#include "core/model/generated_id.h"
#include "core/store/pools.h"
#include "status_fixture.h"

static struct fixture f;

static void count_removal(void *count, const struct removal_image *removal)
{
    (void)removal;
    ++*(size_t *)count;
}

static size_t count_removals(void)
{
    size_t count = 0;
    status_visit_removals(f.table, firings_wall_ms(&f), count_removal, &count);
    return count;
}

static void deleting_the_policy_of_a_removed_job_ends_both(void **state)
{
    (void)state;
    firings_open(&f);
    declare(&f, "h1", 0);
    fixture_slots(&f, 2);
    const struct delete_timetable_command withdrawal = {slice_of("job"), slice_of("h1"), .agent = slice_of("a")};
    expect_code(fixture_apply(&f, &(struct command){COMMAND_DELETE_TIMETABLE, .delete_timetable = withdrawal}),
                OUTCOME_DONE);
    assert_int_equal(count_removals(), 1);
    assert_int_equal(fixture_delete(&f, "job")->policy.policy.slots, 2);
    assert_int_equal(count_removals(), 0);
    expect_code(fixture_delete(&f, "job"), OUTCOME_NOT_FOUND);
    fixture_close(&f);
}

static void a_hash_alone_does_not_make_an_id_generated(void **state)
{
    (void)state;
    assert_true(id_is_generated(slice_of("web.cron.backup-0123456789ab")));
    assert_false(id_is_generated(slice_of("backup-0123456789ab")));
}

/* The agent of h1 lists these jobs, stops, and is forgotten after a day. */
static void vanish(const char *jobs)
{
    const struct agent_report report = {.version = slice_of("1"),
                                        .forget_after_ms = 24 * HOUR_MS,
                                        .jobs = slice_of(jobs),
                                        .cannot_start = slice_of("")};
    const struct heartbeat_command heartbeat = {slice_of("h1"), slice_of("a"), .report = report, .is_stopping = true};
    expect_code(fixture_apply(&f, &(struct command){COMMAND_HEARTBEAT, .heartbeat = heartbeat}), OUTCOME_DONE);
    f.now_ms += 25 * HOUR_MS;
    const struct command timeout = {COMMAND_AGENT_TIMEOUT,
                                    .agent_timeout = {slice_of("h1"), slice_of("a"), .forgets = true}};
    expect_code(fixture_apply(&f, &timeout), OUTCOME_DONE);
    (void)fixture_apply(&f, &timeout); /* the removal may need a second portion */
}

static uint64_t count_vanished(void)
{
    return pool_count(f.table, pool_of(POOL_HOST_VANISHED, slice_of("h1")), 0);
}

static void feature_version_6_keeps_only_a_placeholder_of_a_vanished_host(void **state)
{
    (void)state;
    const struct command purge = {COMMAND_PURGE_SCHEDULE, .purge_schedule = {slice_of("job")}};
    firings_open_under(&f, 6, HOURLY);
    expect_code(fixture_apply(&f, &purge), OUTCOME_DONE);
    join(&f, "h1", false);
    vanish("job@h1\n");
    assert_int_equal(count_vanished(), 0);
    expect_code(fixture_apply(&f, &purge), OUTCOME_DONE);
    expect_code(fixture_apply(&f, &purge), OUTCOME_NOT_FOUND);
    fixture_close(&f);
}

static void a_vanished_host_with_many_jobs_is_removed_in_portions(void **state)
{
    (void)state;
    enum { JOBS = 501, LINE_BYTES = 8 };
    static char jobs[JOBS * LINE_BYTES + 1];
    firings_open(&f);
    fixture_tick(&f);
    for (size_t i = 0; i < JOBS; i++) {
        char *line = jobs + i * LINE_BYTES;
        (void)snprintf(line, LINE_BYTES + 1, "j%03zu@h1\n", i % 1000);
        struct command put = firings_put_command(&f, "h1", (struct declaration){.definition = every(HOURLY)});
        put.put_timetable.schedule_id = (struct slice){(const uint8_t *)line, LINE_BYTES - 1};
        put.put_timetable.has_constraints = true;
        put.put_timetable.constraints = (struct constraints){.job = {(const uint8_t *)line, 4}, .parallel = 1};
        lock_table_apply(f.table, &f.context, &put, &f.outcome); /* without the fixture's checks */
    }
    vanish(jobs);
    assert_int_equal(count_vanished(), JOBS);
    forget(&f, "h1");
    assert_true(f.outcome.fleet.has_more);
    assert_int_equal(count_vanished(), 1);
    forget(&f, "h1");
    assert_false(f.outcome.fleet.has_more);
    assert_int_equal(count_vanished(), 0);
    fixture_close(&f);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(deleting_the_policy_of_a_removed_job_ends_both),
        cmocka_unit_test(a_hash_alone_does_not_make_an_id_generated),
        cmocka_unit_test(feature_version_6_keeps_only_a_placeholder_of_a_vanished_host),
        cmocka_unit_test(a_vanished_host_with_many_jobs_is_removed_in_portions),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
