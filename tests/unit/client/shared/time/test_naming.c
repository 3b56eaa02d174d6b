/* Searching a timetable backward, and choosing the firing to which a job's start belongs. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "shared/time/timetable.h"

enum { DAY_S = 86400, HOUR_S = 3600, MARCH_2027_S = 1803859200 /* 2027-03-01T00:00:00Z */ };

static struct zone zone;

static struct timetable timetable_of(const char *text, const char *zone_name)
{
    struct timetable timetable = {.zone = &zone};
    char ignored[ZONE_NAME_BYTES];
    char why[256];
    assert_true(zone_make(&zone, zone_name, MARCH_2027_S, why, sizeof why));
    assert_true(timetable_parse(text, &timetable, ignored, why, sizeof why));
    return timetable;
}

/* Each walk begins shortly before the clocks go forward. */
static void test_previous_is_the_inverse_of_next(void **state)
{
    (void)state;
    static const char *const texts[] = {"* * * * * *", "*/7 * * * *", "30 2 * * *",  "* 0-20 2 * * *",
                                        "0 0 L * *",   "0 3 * * 5#5", "@every 100m", "0,1,59 1-3 * * *"};
    for (size_t i = 0; i < _Countof(texts); i++) {
        struct timetable timetable = timetable_of(texts[i], "Europe/Berlin");
        int64_t at_s;
        assert_true(timetable_next(&timetable, MARCH_2027_S + 27 * DAY_S + HOUR_S - 10, &at_s));
        for (int step = 0; step < 30; step++) {
            int64_t next_s;
            int64_t found_s;
            assert_true(timetable_next(&timetable, at_s, &next_s));
            const int64_t probes_s[] = {at_s, (at_s + next_s) / 2, next_s - 1};
            for (size_t j = 0; j < 3; j++) {
                assert_true(timetable_previous(&timetable, probes_s[j], &found_s));
                assert_int_equal(found_s, at_s);
                assert_int_equal(timetable_fires_at(&timetable, probes_s[j]), probes_s[j] == at_s);
            }
            assert_false(timetable_latest(&timetable, at_s, next_s - 1, &found_s));
            at_s = next_s;
        }
    }
}

static void test_previous_reaches_years_back(void **state)
{
    (void)state;
    struct timetable timetable = timetable_of("* * * 29 2 *", "UTC");
    int64_t found_s;
    assert_true(timetable_previous(&timetable, MARCH_2027_S, &found_s));
    assert_int_equal(found_s, 1709251199); /* 2024-02-29T23:59:59Z */
}

static void assert_named_from(const char *text, int64_t firing_s, int64_t early_ms, int64_t before_s)
{
    struct timetable timetable = timetable_of(text, "UTC");
    int64_t planned_s;
    assert_true(timetable_name(&timetable, firing_s * 1000 - early_ms - 1, &planned_s));
    assert_int_equal(planned_s, before_s);
    assert_true(timetable_name(&timetable, firing_s * 1000 - early_ms, &planned_s));
    assert_int_equal(planned_s, firing_s);
    assert_true(timetable_name(&timetable, firing_s * 1000, &planned_s));
    assert_int_equal(planned_s, firing_s);
}

static void test_early_is_a_minute_or_a_quarter_of_the_gap(void **state)
{
    (void)state;
    assert_named_from("0 0 * * *", MARCH_2027_S, 60000, MARCH_2027_S - DAY_S);
    assert_named_from("* * * * *", MARCH_2027_S, 15000, MARCH_2027_S - 60);
    assert_named_from("@every 1s", MARCH_2027_S, 250, MARCH_2027_S - 1);
    assert_named_from("0,2 0 * * *", MARCH_2027_S + 120, 30000, MARCH_2027_S);
}

/* Across the change to summer time and the one back, from starts before, at and after the change. */
static void test_count_is_the_number_of_steps(void **state)
{
    (void)state;
    static const char *const texts[] = {"*/20 * * * * *", "30 2 * * *",  "0,30 2,3 * * *", "5,6 0-20 2 * * 0",
                                        "0 0 L * *",      "*/7 * * * *", "@every 100m"};
    const int64_t changes_s[] = {MARCH_2027_S + 27 * DAY_S + HOUR_S, MARCH_2027_S + 244 * DAY_S + HOUR_S};
    const int64_t starts_s[] = {-5 * DAY_S, -1801, -1, 0, 1799};
    for (size_t i = 0; i < _Countof(texts); i++) {
        struct timetable timetable = timetable_of(texts[i], "Europe/Berlin");
        for (size_t k = 0; k < 10; k++) {
            int64_t after_s = changes_s[k / 5] + starts_s[k % 5];
            assert_true(zone_offset(&zone, changes_s[k / 5] - 1) != zone_offset(&zone, changes_s[k / 5]));
            uint64_t steps = 0;
            for (int64_t at_s = after_s; timetable_next(&timetable, at_s, &at_s) && at_s < after_s + 8 * DAY_S;) {
                assert_int_equal(timetable_count(&timetable, after_s, at_s - 1), steps);
                assert_int_equal(timetable_count(&timetable, after_s, at_s), ++steps);
            }
        }
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_previous_is_the_inverse_of_next),
        cmocka_unit_test(test_count_is_the_number_of_steps),
        cmocka_unit_test(test_previous_reaches_years_back),
        cmocka_unit_test(test_early_is_a_minute_or_a_quarter_of_the_gap),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
