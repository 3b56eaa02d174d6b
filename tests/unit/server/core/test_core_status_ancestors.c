/* Which jobs to trigger so that a child can start. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "status_fixture.h"

static void add_job(struct fixture *f, const char *id, struct slice after)
{
    struct command command = firings_put_command(f, "h1", (struct declaration){.definition = every(HOURLY)});
    command.put_timetable.schedule_id = slice_of(id);
    command.put_timetable.has_constraints = true;
    command.put_timetable.constraints.after = after;
    expect_code(fixture_apply(f, &command), OUTCOME_DONE);
}

static int64_t last_instant_s(void *arg, const struct timetable_definition *definition, int64_t at_s)
{
    (void)arg, (void)at_s;
    assert_int_equal(definition->every_ms, HOUR_MS);
    return T0_S;
}

static struct ancestors find(struct fixture *f, const struct permit *permit, const char *after)
{
    const struct ancestor_query query = {.permit = permit, .after = slice_of(after), .last_instant_s = last_instant_s};
    return status_find_ancestors(f->table, &query);
}

/* Each letter is the id of a job. */
static void expect_ids(struct ancestors found, const char *letters)
{
    assert_int_equal(found.count, strlen(letters));
    for (size_t i = 0; i < found.count; i++) {
        expect_text(found.list[i].id, (char[]){letters[i], 0});
    }
}

static void a_shared_ancestor_comes_first_and_once(void **state)
{
    (void)state;
    struct fixture f;
    firings_open(&f);
    add_job(&f, "a", slice_of("c\n"));
    add_job(&f, "b", slice_of("c\n"));
    expect_ids(find(&f, NULL, "a\nb\n"), "cab");
    fixture_close(&f);
}

static void a_cycle_names_each_job_once(void **state)
{
    (void)state;
    struct fixture f;
    firings_open(&f);
    add_job(&f, "a", slice_of("b\n"));
    add_job(&f, "b", slice_of("a\n"));
    expect_ids(find(&f, NULL, "a\n"), "ba");
    fixture_close(&f);
}

static void a_job_outside_the_permit_does_not_show_its_parents(void **state)
{
    (void)state;
    struct fixture f;
    const struct slice prefix = slice_of("a");
    firings_open(&f);
    add_job(&f, "a", slice_of("b\n"));
    add_job(&f, "b", slice_of("c\n"));
    expect_ids(find(&f, NULL, "a\n"), "cba");
    expect_ids(find(&f, &(struct permit){.prefixes = &prefix, .n_prefixes = 1}, "a\n"), "ba");
    fixture_close(&f);
}

static void only_a_rolling_parent_that_has_fired_has_a_round(void **state)
{
    (void)state;
    struct fixture f;
    open_rolling(&f, false);
    assert_false(find(&f, NULL, "job\n").list[0].has_round);
    tick_all_at(&f, 0);
    const struct ancestors found = find(&f, NULL, "job\nunknown\n");
    assert_int_equal(found.count, 2);
    assert_true(found.list[0].has_round);
    assert_false(found.list[1].has_round);
    fixture_close(&f);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_shared_ancestor_comes_first_and_once),
        cmocka_unit_test(a_cycle_names_each_job_once),
        cmocka_unit_test(a_job_outside_the_permit_does_not_show_its_parents),
        cmocka_unit_test(only_a_rolling_parent_that_has_fired_has_a_round),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
