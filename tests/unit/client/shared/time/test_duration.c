/* Durations as people write them. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>

#include <cmocka.h>

#include "shared/time/duration.h"

static void what_people_write_is_understood(void **state)
{
    (void)state;
    static const struct {
        const char *text;
        uint64_t ms;
    } right[] = {
        {"90s", 90000},
        {"10m", 600000},
        {"4h", 14400000},
        {"1h30m", 5400000},
        {"250ms", 250},
        {"7d", 604800000},
        {"1d2h3m4s5ms", 93784005},
        {"2w1d", 1296000000},
        {"1h30min5s", 5405000},
        {"0", 0},
        {"0s", 0},
        {"007s", 7000},
        {"9007199254740991ms", 9007199254740991},
    };
    for (size_t i = 0; i < _Countof(right); i++) {
        uint64_t ms = 1;
        assert_true(duration_parse(right[i].text, &ms));
        assert_int_equal(ms, right[i].ms);
    }
}

static void what_is_no_duration_is_refused(void **state)
{
    (void)state;
    static const char *const wrong[] = {
        "",
        "10",
        "s",
        "-1s",
        "+1s",
        " 1s",
        "1s ",
        "1 s",
        "1.5h",
        "1S",
        "1min1m",
        "1mins",
        "1s1h",
        "1s1s",
        "1h30",
        "00",
        "1d1w",
        "1hm",
        "9007199254740992ms",
        "104249992d",
        "18446744073709551617ms",
        "99999999999999999999999999s",
        "1h\n",
        "٣s",
    };
    for (size_t i = 0; i < _Countof(wrong); i++) {
        uint64_t ms = 4711;
        if (duration_parse(wrong[i], &ms)) {
            fail_msg("\"%s\" was taken for %lu ms", wrong[i], (unsigned long)ms);
        }
        assert_int_equal(ms, 4711);
    }
}

static void what_is_printed_is_short(void **state)
{
    (void)state;
    static const struct {
        uint64_t ms;
        const char *text;
    } right[] = {
        {0, "0s"},          {1, "1ms"},
        {1000, "1s"},       {1500, "1500ms"},
        {60000, "1m"},      {90000, "90s"},
        {150000, "2m30s"},  {5400000, "90m"},
        {86400000, "1d"},   {129600000, "36h"},
        {604800000, "7d"},  {3601000, "60m1s"},
        {7200001, "2h1ms"}, {UINT64_MAX, "213503982334d14h25m51s615ms"},
    };
    for (size_t i = 0; i < _Countof(right); i++) {
        char text[32];
        duration_format(right[i].ms, text, sizeof text);
        assert_string_equal(text, right[i].text);
    }
    char narrow[4];
    duration_format(150000, narrow, sizeof narrow);
    assert_string_equal(narrow, "2m3");
}

static void what_is_printed_is_understood(void **state)
{
    (void)state;
    srandom(1);
    for (int i = 0; i < 200000; i++) {
        uint64_t ms = ((uint64_t)random() << 31 | (uint64_t)random()) & ((UINT64_C(1) << 53) - 1);
        ms >>= random() % 53;
        char text[32];
        uint64_t again = ms + 1;
        duration_format(ms, text, sizeof text);
        assert_true(duration_parse(text, &again));
        assert_int_equal(again, ms);
    }
}

static void durations_in_tables_are_rounded_down(void **state)
{
    (void)state;
    assert_int_equal(duration_coarse(1999), 1999);
    assert_int_equal(duration_coarse(2999), 2000);
    assert_int_equal(duration_coarse(3599999), 3599000);
    assert_int_equal(duration_coarse(7199999), 7140000);
    assert_int_equal(duration_coarse(90000000), 90000000);
    assert_int_equal(duration_coarse(93599999), 90000000);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(what_people_write_is_understood),
        cmocka_unit_test(what_is_no_duration_is_refused),
        cmocka_unit_test(what_is_printed_is_short),
        cmocka_unit_test(what_is_printed_is_understood),
        cmocka_unit_test(durations_in_tables_are_rounded_down),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
