/* Which hosts and turns the report shows. tests/fleet/scenarios/host_report.c tests what the rows say. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "core/report.h"
#include "status_fixture.h"

static struct fixture f;

/* Returns the number of rows, and the first one's values in `first`. */
static size_t read_rows(struct report_reader *reader, struct report_row *first)
{
    size_t n = 0;
    for (struct report_row other; !reader->is_done;) {
        n += report_reader_step(f.table, reader, n == 0 ? first : &other);
    }
    return n;
}

static struct report_row first_of(size_t n_rows)
{
    struct report_row row = {0};
    assert_int_equal(read_rows(&(struct report_reader){.room = 10}, &row), n_rows);
    return row;
}

static void a_running_turn_goes_before_a_newer_one(void **state)
{
    (void)state;
    open_rolling(&f, false);
    tick_all_at(&f, 0);
    assert_int_equal(first_of(2).note.result, ROUND_WAITING);
    expect_code(member_ask(&f, "h1", FIRING_REASON_NONE), OUTCOME_DONE);
    firings_at(&f, 10);
    expect_code(firings_trigger(&f, "key"), OUTCOME_DONE);
    assert_int_equal(first_of(2).note.result, ROUND_RUNNING);
    fixture_close(&f);
}

static void a_tolerated_failure_does_not_halt_the_job(void **state)
{
    (void)state;
    firings_open(&f);
    join_with(&f, "h1", (struct constraints){.parallel = 1, .halts = true, .max_failures = 1});
    tick_all_at(&f, 0);
    member_run(&f, "h1", RUN_FAILED);
    assert_int_equal(first_of(1).note.result, ROUND_FAILED);
    assert_false(first_of(1).halts_job);
    fixture_close(&f);
}

static void a_removed_host_has_a_row_while_it_halts_the_job(void **state)
{
    (void)state;
    open_rolling(&f, true);
    tick_all_at(&f, 0);
    member_run(&f, "h1", RUN_FAILED);
    time_out(&f, "h1");
    forget(&f, "h1");
    assert_true(first_of(2).halts_job);
    expect_code(fixture_apply(&f, &(struct command){COMMAND_RESUME, .resume.schedule_id = slice_of("job")}),
                OUTCOME_DONE);
    assert_false(first_of(1).halts_job);
    fixture_close(&f);
}

static void a_plain_job_with_constraints_has_no_row(void **state)
{
    (void)state;
    firings_open(&f);
    struct command put = firings_put_command(&f, "h1", (struct declaration){.definition = every(HOURLY)});
    put.put_timetable.has_constraints = true;
    put.put_timetable.constraints.group = slice_of("rack1");
    expect_code(fixture_apply(&f, &put), OUTCOME_DONE);
    (void)first_of(0);
    fixture_close(&f);
}

static void only_rows_in_the_scope_of_the_token_make_another_page(void **state)
{
    (void)state;
    const struct slice prefix = slice_of("job@h1");
    const struct permit permit = {.prefixes = &prefix, .n_prefixes = 1};
    struct report_reader all = {.room = 1};
    struct report_reader scoped = {.permit = &permit, .room = 1};
    struct report_row row;
    open_rolling(&f, false);
    assert_int_equal(read_rows(&all, &row), 1);
    assert_true(all.has_more);
    assert_int_equal(read_rows(&scoped, &row), 1);
    assert_false(scoped.has_more);
    fixture_close(&f);
}

/* The firing ran before its tick, and that run is no longer kept. An admin lets it run again. */
static void a_reboot_is_dated_although_the_record_shows_no_run(void **state)
{
    (void)state;
    firings_open(&f);
    join(&f, "h1", false);
    member_run(&f, "h1", RUN_SUCCEEDED);
    for (unsigned i = 0; i < LIMIT_RUNS_PER_SCHEDULE; i++) {
        uint64_t token = fixture_grant(&f, (struct ask){.id = "job@h1", .ttl_ms = MINUTE_MS});
        expect_code(fixture_release(&f, "job@h1", token, RUN_SUCCEEDED), OUTCOME_DONE);
    }
    tick_all_at(&f, 0);
    const struct command clear = {COMMAND_CLEAR_OCCURRENCES, .clear_occurrences = {slice_of("job@h1")}};
    expect_code(fixture_apply(&f, &clear), OUTCOME_DONE);
    expect_code(member_ask(&f, "h1", FIRING_REASON_NONE), OUTCOME_DONE);
    const struct renew_command renewal = {slice_of("job@h1"), f.outcome.grant.token, .phase = PHASE_REBOOTING};
    expect_code(fixture_apply(&f, &(struct command){COMMAND_RENEW, .renew = renewal}), OUTCOME_DONE);
    expect_code(fixture_release(&f, "job@h1", renewal.token, RUN_SUCCEEDED), OUTCOME_DONE);
    assert_int_equal(first_of(1).reboot_wall_ms, wall_of(0));
    assert_false(first_of(1).turn.has_rebooted);
    lock_table_close(table_copy(f.table));
    fixture_close(&f);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_running_turn_goes_before_a_newer_one),
        cmocka_unit_test(a_tolerated_failure_does_not_halt_the_job),
        cmocka_unit_test(a_removed_host_has_a_row_while_it_halts_the_job),
        cmocka_unit_test(a_plain_job_with_constraints_has_no_row),
        cmocka_unit_test(only_rows_in_the_scope_of_the_token_make_another_page),
        cmocka_unit_test(a_reboot_is_dated_although_the_record_shows_no_run),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
