/* The last problem in `baton schedule get` and `baton schedule list`. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "cli/format/timetable_summary.h"

static void expect(bool is_terminal, const char *reason, const char *expected)
{
    json_t *timetable =
        json_pack("{s:{s:s, s:s, s:s}}", "last_problem", "state", "missed", "reason", reason, "message", "not shown");
    json_t *summary = timetable_summary(&(struct output){.is_terminal = is_terminal}, timetable);
    assert_string_equal(json_string_value(json_object_get(summary, "last_problem")), expected);
    json_decref(summary);
    json_decref(timetable);
}

static void only_a_terminal_gets_paused_for_frozen(void **state)
{
    (void)state;
    expect(false, "frozen", "missed, frozen");
    expect(true, "frozen", "missed, paused");
    expect(true, "halted", "missed, halted");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(only_a_terminal_gets_paused_for_frozen),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
