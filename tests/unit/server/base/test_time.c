/* Compares our formatting of timestamps with the C library's calendar. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <time.h>

#include <cmocka.h>

#include "base/log.h"

static void each_day_of_ten_thousand_years_is_what_gmtime_says(void **state)
{
    (void)state;
    int ms = 0;
    for (time_t s = -62167219200; s <= 253402300799; s += 86399, ms = (ms + 1) % 1000) {
        char ours[25];
        char theirs[96];
        struct tm utc;
        assert_non_null(gmtime_r(&s, &utc));
        (void)snprintf(theirs, sizeof theirs, "%04d-%02d-%02dT%02d:%02d:%02d.%03dZ", utc.tm_year + 1900, utc.tm_mon + 1,
                       utc.tm_mday, utc.tm_hour, utc.tm_min, utc.tm_sec, ms);
        log_render_time(s * 1000 + ms, ours);
        assert_string_equal(ours, theirs);
    }
}

static void times_out_of_range_are_clamped(void **state)
{
    (void)state;
    char text[25];
    log_render_time(INT64_MIN, text);
    assert_string_equal(text, "0000-01-01T00:00:00.000Z");
    log_render_time(INT64_MAX, text);
    assert_string_equal(text, "9999-12-31T23:59:59.999Z");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(each_day_of_ten_thousand_years_is_what_gmtime_says),
        cmocka_unit_test(times_out_of_range_are_clamped),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
