#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include "cli/fleet/legacy_status.h"
#include "lib/result.h"

#define GOING_ON "To go on without a success there, so that the other hosts run the job: "

static void test_going_on_past_a_host_that_may_be_down_is_only_the_alternative(void **state)
{
    (void)state;
    const struct {
        const char *reason, *next, *alternative;
    } rows[] = {
        {"exit_code", "baton resume patch --halt", ""},
        {"holder_lost", "baton hosts db-1", GOING_ON "baton resume patch --halt"},
        {"host_down", "baton hosts db-1", GOING_ON "baton drain db-1"},
    };
    for (size_t i = 0; i < sizeof rows / sizeof *rows; i++) {
        json_t *page = json_pack("{s:[{s:s, s:s, s:{s:s, s:s, s:s}}]}", "jobs", "id", "patch", "state", "failing",
                                 "halt", "job", "patch", "host", "db-1", "reason", rows[i].reason);
        json_t *problems = json_array();
        legacy_status_add_jobs(problems, page);
        const json_t *problem = json_array_get(problems, 0);
        assert_string_equal(json_string_value(json_array_get(json_object_get(problem, "next"), 0)), rows[i].next);
        assert_string_equal(result_string(problem, "alternative"), rows[i].alternative);
        json_decref(problems);
        json_decref(page);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_going_on_past_a_host_that_may_be_down_is_only_the_alternative),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
