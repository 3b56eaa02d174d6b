/* Hosts that don't share a job's firings: what status reports, and which requests count as those of a side. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "specimen.h"
#include "status_fixture.h"

/* ---- a host that names its firings in another way ---- */

/* "h2" repeats the firings at 0 and 60, ten seconds after each. */
static void open_running_twice(struct fixture *f)
{
    firings_open_with(f, MINUTELY);
    run_planned(f, 0);
    run_extra(f, "h2", 10);
    run_planned(f, 60);
    expect_state(f, "ok");
    run_extra(f, "h2", 70);
}

static void expect_runs_twice(struct fixture *f, const char *host)
{
    expect_since(f, "failing", 10);
    assert_int_equal(job.cause.kind, CAUSE_RUNS_TWICE);
    expect_text(job.cause.holder, host);
}

static void extra_runs_in_two_periods_are_blamed_on_the_host_of_the_latest(void **state)
{
    (void)state;
    struct fixture f = {0};
    open_running_twice(&f);
    expect_runs_twice(&f, "h2");
    run_extra(&f, "h3", 80);
    expect_runs_twice(&f, "h3");
    fixture_close(&f);
}

static void a_job_stops_running_twice_once_the_next_extra_run_is_overdue(void **state)
{
    (void)state;
    struct fixture f = {0};
    open_running_twice(&f);
    run_planned(&f, 120);
    entry_at(&f, 144); /* the host gets its usual ten seconds, and a quarter of the period */
    expect_runs_twice(&f, "h2");
    entry_at(&f, 145);
    expect_state(&f, "ok");
    fixture_close(&f);
}

static void being_overdue_is_shown_rather_than_running_twice(void **state)
{
    (void)state;
    struct fixture f = {0};
    open_running_twice(&f);
    const struct declaration watched = {
        .definition = every(MINUTELY), .has_expected_every = true, .info.expected_every_ms = MINUTE_MS};
    expect_code(firings_put(&f, "h1", watched), OUTCOME_DONE);
    firings_tick_at(&f, 120);
    (void)firings_grant(&f, (struct firing_ask){.at_s = 120});
    expect_runs_twice(&f, "h2");
    entry_at(&f, 130);
    expect_since(&f, "failing", 130);
    assert_int_equal(job.double_runs.kind, CAUSE_RUNS_TWICE);
    assert_int_equal(job.cause.kind, CAUSE_OVERDUE);
    fixture_close(&f);
}

/* ---- hosts that declare different times ---- */

static void a_request_whose_own_firing_is_out_of_range_makes_no_side(void **state)
{
    (void)state;
    static const struct {
        struct own_firing own;
        size_t n_sides;
    } cases[] = {
        {{0, T0_S, FIRING_NEVER_S}, 1},
        {{-1, T0_S, FIRING_NEVER_S}, 0},
        {{0, T0_S, FIRING_NEVER_S + 1}, 0},
    };
    static struct specimen specimen;
    const struct declaration declaration = {.definition = every(MINUTELY)};
    for (size_t i = 0; i < _Countof(cases); i++) {
        firings_open(&specimen.f);
        firings_at(&specimen.f, 0);
        struct command command = firings_acquire_command(&specimen.f, (struct firing_ask){.declaration = &declaration});
        command.acquire.facts.own = cases[i].own;
        expect_code(fixture_apply(&specimen.f, &command), OUTCOME_DONE);
        specimen_take(&specimen);
        assert_int_equal(specimen.image.timetable.n_sides, cases[i].n_sides);
        specimen_close(&specimen);
    }
}

static void a_request_that_joins_a_rolling_job_keeps_the_existing_times_if_it_asks_to(void **state)
{
    (void)state;
    struct fixture f = {0};
    const struct declaration hourly = {.definition = every(HOURLY), .keeps_existing = true};
    for (int joins = 0; joins <= 1; joins++) {
        firings_open(&f);
        firings_add_job(&f, "job@h1", MINUTELY, slice_of(nullptr));
        struct command command = firings_acquire_command(&f, (struct firing_ask){.declaration = &hourly});
        command.acquire.schedule_id = slice_of("job@h1");
        if (joins) {
            command.acquire.has_constraints = true;
            command.acquire.constraints = (struct constraints){.job = slice_of("job"), .parallel = 1};
        }
        assert_int_equal(lock_table_acquire_declares(f.table, &command.acquire, firings_wall_ms(&f)), !joins);
        assert_int_equal(fixture_apply(&f, &command)->notes.declaration,
                         joins ? DECLARATION_DIFFERS : DECLARATION_DECLARED);
        fixture_close(&f);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(extra_runs_in_two_periods_are_blamed_on_the_host_of_the_latest),
        cmocka_unit_test(a_job_stops_running_twice_once_the_next_extra_run_is_overdue),
        cmocka_unit_test(being_overdue_is_shown_rather_than_running_twice),
        cmocka_unit_test(a_request_whose_own_firing_is_out_of_range_makes_no_side),
        cmocka_unit_test(a_request_that_joins_a_rolling_job_keeps_the_existing_times_if_it_asks_to),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
