/* Points in time as people type them. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <time.h>

#include <cmocka.h>

#include "shared/time/datetime.h"
#include "shared/time/tz_variable.h"

static int64_t utc(const char *text)
{
    int64_t at_s = 0;
    assert_true(datetime_parse(text, &at_s));
    return at_s;
}

static void rfc_3339_has_an_offset(void **state)
{
    (void)state;
    int64_t at_s;
    assert_int_equal(utc("2027-01-04T06:00:00Z"), 1799042400);
    assert_int_equal(utc("2027-01-04T07:30:00.999+01:30"), 1799042400);
    assert_int_equal(utc("2027-01-03 22:00:00-08:00"), 1799042400);
    assert_int_equal(utc("2027-1-4t7:0:0+0100"), 1799042400);
    assert_int_equal(utc("2027-01-04T05:59:60z"), 1799042400);
    assert_false(datetime_parse("2027-01-04T06:00:00", &at_s));
    assert_false(datetime_parse(nullptr, &at_s));
}

static void a_local_time_is_the_next_such_one(void **state)
{
    (void)state;
    /* Now is Saturday 07:00, and the clocks go forward that night. */
    static const char *const cases[][2] = {
        {"07:01", "2027-03-27T06:01:00Z"},
        {"07:00", "2027-03-28T05:00:00Z"},
        {"6:00", "2027-03-28T04:00:00Z"},
        {"00:30:15", "2027-03-27T23:30:15Z"},
        {"monday 06:00", "2027-03-29T04:00:00Z"},
        {"tomorrow 06:00", "2027-03-28T04:00:00Z"},
        {"Mon", "2027-03-28T22:00:00Z"},
        {"saturday 08:00", "2027-03-27T07:00:00Z"},
        {"saturday 06:00", "2027-04-03T04:00:00Z"},
        {"2027-01-04", "2027-01-03T23:00:00Z"},
        {"2027-07-04 06:00", "2027-07-04T04:00:00Z"},
        {"2027-07-04T06:00:00Z", "2027-07-04T06:00:00Z"},
    };
    assert_int_equal(setenv("TZ", "CET-1CEST,M3.5.0,M10.5.0/3", 1), 0);
    for (size_t i = 0; i < _Countof(cases); i++) {
        int64_t at_s = 0;
        assert_true(datetime_parse_local(cases[i][0], utc("2027-03-27T06:00:00Z"), &at_s));
        assert_int_equal(at_s, utc(cases[i][1]));
    }
}

static void only_a_time_without_a_date_follows_a_later_start(void **state)
{
    (void)state;
    static const char *const ends[] = {"06:00", "sunday 06:00", "tomorrow 06:00"};
    assert_int_equal(setenv("TZ", "CET-1CEST,M3.5.0,M10.5.0/3", 1), 0);
    for (size_t i = 0; i < _Countof(ends); i++) {
        int64_t at_s = 0;
        assert_true(datetime_parse_after(ends[i], utc("2027-03-27T00:00:00Z"), utc("2027-03-28T00:00:00Z"), &at_s));
        assert_int_equal(at_s, utc("2027-03-28T04:00:00Z"));
    }
}

static void a_past_day_is_all_of_the_last_such_one(void **state)
{
    (void)state;
    /* Now is Monday 00:30, and Sunday had 23 hours. */
    static const char *const cases[][3] = {
        {"yesterday", "2027-03-27T23:00:00Z", "2027-03-28T21:59:59Z"},
        {"monday", "2027-03-28T22:00:00Z", "2027-03-29T21:59:59Z"},
        {"monday 06:00", "2027-03-22T05:00:00Z", "2027-03-22T05:00:00Z"},
        {"06:00", "2027-03-28T04:00:00Z", "2027-03-28T04:00:00Z"},
    };
    assert_int_equal(setenv("TZ", "CET-1CEST,M3.5.0,M10.5.0/3", 1), 0);
    for (size_t i = 0; i < _Countof(cases); i++) {
        struct datetime_span span;
        assert_true(datetime_parse_past(cases[i][0], utc("2027-03-28T22:30:00Z"), &span));
        assert_int_equal(span.first_s, utc(cases[i][1]));
        assert_int_equal(span.last_s, utc(cases[i][2]));
    }
}

static void zone_set(const char *tz)
{
    assert_int_equal(setenv("TZ", tz, 1), 0);
    tzset();
}

static void days_later_it_is_the_same_time_of_day(void **state)
{
    (void)state;
    static const char *const cases[][3] = {
        {"Europe/Berlin", "2027-03-26", "2027-03-29T22:00:00Z"},
        {"Europe/Berlin", "2027-10-29 18:00", "2027-11-02T17:00:00Z"},
        {"Europe/Berlin", "saturday 06:00", "2027-03-31T04:00:00Z"},
        {"America/Santiago", "2027-09-05", "2027-09-09T03:00:00Z"}, /* this day begins at 01:00 */
    };
    int64_t at_s = 0;
    for (size_t i = 0; i < _Countof(cases); i++) {
        zone_set(cases[i][0]);
        assert_true(datetime_parse_days_later(cases[i][1], utc("2027-03-25T12:00:00Z"), 4, &at_s));
        assert_int_equal(at_s, utc(cases[i][2]));
    }
    assert_false(datetime_parse_days_later("2027-03-26T00:00:00Z", 0, 4, &at_s));
}

static void a_time_with_its_zone_is_read_back(void **state)
{
    (void)state;
    static const char *const cases[][2] = {
        {"Europe/Berlin", "2027-07-04 14:00:00 CEST"}, {"America/Sao_Paulo", "2027-07-04 09:00:00 -03"},
        {"Africa/Abidjan", "2027-07-04 12:00:00 GMT"}, {"UTC+2", "2027-07-04 10:00:00 -0200"},
        {"Europe/berlin", "2027-07-04 12:00:00 UTC"},
    };
    for (size_t i = 0; i < _Countof(cases); i++) {
        char text[64];
        int64_t at_s = 0;
        zone_set(cases[i][0]);
        datetime_format_zoned(utc("2027-07-04T12:00:00Z"), text, sizeof text);
        assert_string_equal(text, cases[i][1]);
        assert_true(datetime_parse_local(text, 0, &at_s));
        assert_int_equal(at_s, utc("2027-07-04T12:00:00Z"));
        assert_false(datetime_parse_local("2027-07-04 14:00:00 CET", 0, &at_s));
    }
}

static void tz_must_name_a_zone_exactly(void **state)
{
    (void)state;
    static const char *const valid[] = {"Europe/Berlin", ":Europe/Berlin", "/usr/share/zoneinfo/Asia/Tokyo"};
    static const char *const invalid[] = {"Europe/berlin", "Europe/Berlin ", "Europe", "Berlin",
                                          "CEST",          "zone.tab",       "+02:00", "/none"};
    for (size_t i = 0; i < _Countof(valid); i++) {
        zone_set(valid[i]);
        assert_true(tz_variable_is_valid());
    }
    for (size_t i = 0; i < _Countof(invalid); i++) {
        zone_set(invalid[i]);
        assert_false(tz_variable_is_valid());
    }
}

static void utc_and_posix_rules_need_no_tzdata(void **state)
{
    (void)state;
    static const char *const valid[] = {"",        "UTC",          "Etc/UTC",
                                        "GMT",     "UTC0",         ":/etc/localtime",
                                        "EST5EDT", "<+0530>-5:30", "CET-1CEST,M3.5.0,M10.5.0/3"};
    assert_int_equal(setenv("TZDIR", "/none", 1), 0);
    for (size_t i = 0; i < _Countof(valid); i++) {
        zone_set(valid[i]);
        assert_true(tz_variable_is_valid());
    }
    char why[256];
    zone_set("Europe/Berlin");
    assert_false(tz_variable_is_valid());
    tz_variable_explain(why, sizeof why);
    assert_string_equal(why, "TZ=Europe/Berlin can't be looked up: install the package tzdata, or set TZDIR");
    assert_int_equal(unsetenv("TZDIR"), 0);
}

static void anything_else_is_refused(void **state)
{
    (void)state;
    static const char *const wrong[] = {"",           "6",           "24:00",   "06:60",    "06:0",
                                        "06:00x",     "mo 06:00",    "mondays", "monday 6", "2027-02-29",
                                        "2027-00-10", "2027-01-04 ", "2h",      "06:00Z",   "2027-02-30T06:00:00Z"};
    for (size_t i = 0; i < _Countof(wrong); i++) {
        int64_t at_s;
        assert_false(datetime_parse_local(wrong[i], 1799042400, &at_s));
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(rfc_3339_has_an_offset),
        cmocka_unit_test(a_local_time_is_the_next_such_one),
        cmocka_unit_test(only_a_time_without_a_date_follows_a_later_start),
        cmocka_unit_test(a_past_day_is_all_of_the_last_such_one),
        cmocka_unit_test(days_later_it_is_the_same_time_of_day),
        cmocka_unit_test(a_time_with_its_zone_is_read_back),
        cmocka_unit_test(tz_must_name_a_zone_exactly),
        cmocka_unit_test(utc_and_posix_rules_need_no_tzdata),
        cmocka_unit_test(anything_else_is_refused),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
