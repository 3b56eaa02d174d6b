/* Compares weekday offsets and periods with a start against a day-by-day search that uses only the C library's calendar
 * and zones. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include <cmocka.h>

#include "shared/time/timetable.h"

enum { DAY_S = 86400, QUARTER_S = 900, NOW_DAY = 18262 /* 2020-01-01 */, REACH_DAYS = 11 * 365, SEEDS = 40 };
enum { FIRST_DAY = NOW_DAY - REACH_DAYS, LAST_DAY = NOW_DAY + REACH_DAYS, FIRINGS_MAX = 60000, ELEMENTS = 2 };

#define NOW_S   ((int64_t)NOW_DAY * DAY_S)
#define AFTER_S ((int64_t)(FIRST_DAY + 2) * DAY_S)
#define UNTIL_S ((int64_t)(LAST_DAY - 2) * DAY_S)

/* These zones include clock changes at midnight, by half an hour, four times a year, and by a whole day. */
static const char *const zone_names[] = {
    "UTC",         "Europe/Berlin", "America/New_York", "America/Santiago", "Australia/Lord_Howe", "Africa/Casablanca",
    "Pacific/Apia"};

static struct zone zone;
static uint64_t random_state;
static int64_t expected_s[FIRINGS_MAX];
static int n_expected;

static int draw(int least, int most)
{
    random_state = random_state * 6364136223846793005u + 1442695040888963407u;
    return least + (int)((random_state >> 33) % (uint64_t)(most - least + 1));
}

/* Draws a time of day between 23:00 and 03:00, when clocks change. */
static int draw_time_s(void)
{
    return draw(92, 108) * QUARTER_S % DAY_S;
}

/* ---- the search ---- */

static struct tm date_of(int64_t day)
{
    struct tm date;
    assert_non_null(gmtime_r(&(time_t){day * DAY_S}, &date));
    return date;
}

static int64_t offset_at(time_t at_s)
{
    struct tm local;
    assert_non_null(localtime_r(&at_s, &local));
    return local.tm_gmtoff;
}

/* Returns the first instant at which the local clock shows `local_s` or a later time. */
static int64_t instant_of(int64_t local_s)
{
    int64_t at_s = local_s - DAY_S;
    if (offset_at(at_s) == offset_at(local_s + DAY_S)) {
        return local_s - offset_at(at_s);
    }
    while (at_s + offset_at(at_s) < local_s) {
        at_s += QUARTER_S;
    }
    return at_s;
}

static void expect_firing(int64_t at_s)
{
    if (at_s > AFTER_S && at_s <= UNTIL_S && (n_expected == 0 || expected_s[n_expected - 1] != at_s)) {
        assert_true(n_expected < FIRINGS_MAX);
        expected_s[n_expected++] = at_s;
    }
}

static struct timetable parse(const char *text)
{
    struct timetable timetable = {.zone = &zone};
    char name[ZONE_NAME_BYTES];
    char why[256];
    if (!timetable_parse(text, &timetable, name, why, sizeof why)) {
        fail_msg("%s: %s", text, why);
    }
    return timetable;
}

static void check_firings(const char *text)
{
    const struct timetable timetable = parse(text);
    int64_t after_s = AFTER_S;
    int64_t at_s;
    for (int i = 0; i < n_expected; after_s = expected_s[i++]) {
        int64_t due_s = expected_s[i];
        if (!timetable_next(&timetable, after_s, &at_s) || at_s != due_s || !timetable_fires_at(&timetable, due_s) ||
            !timetable_latest(&timetable, AFTER_S, due_s, &at_s) || at_s != due_s ||
            timetable_latest(&timetable, after_s, due_s - 1, &at_s) ||
            timetable_count(&timetable, after_s, due_s) != 1) {
            fail_msg("%s in %s: the firing after %lld is %lld", text, zone.name, (long long)after_s, (long long)due_s);
        }
    }
    assert_false(timetable_latest(&timetable, after_s, UNTIL_S, &at_s));
    assert_int_equal(timetable_count(&timetable, AFTER_S, UNTIL_S), n_expected);
}

static void for_all_zones_and_seeds(void (*check)(void))
{
    char why[256];
    for (size_t i = 0; i < _Countof(zone_names); i++) {
        assert_true(zone_make(&zone, zone_names[i], NOW_S, why, sizeof why));
        assert_int_equal(setenv("TZ", zone_names[i], 1), 0);
        tzset();
        for (size_t seed = 0; seed < SEEDS; seed++) {
            random_state = i * SEEDS + seed;
            n_expected = 0;
            check();
        }
    }
}

/* ---- offsets ---- */

struct element {
    int weekday;
    int nth; /* 0: the last */
    int offset;
};

static bool element_matches(struct element element, int month_step, int day)
{
    struct tm base = date_of(day - element.offset);
    if (base.tm_wday != element.weekday || base.tm_mon % month_step != 0) {
        return false;
    }
    return element.nth == 0 ? date_of(day - element.offset + 7).tm_mon != base.tm_mon
                            : (base.tm_mday + 6) / 7 == element.nth;
}

static void check_offsets(void)
{
    enum { ANY_DATE, AND_ODD_DATE, OR_SECOND };
    static const char *const date_fields[] = {"*", "*/2", "2"};
    static const char *const nths[] = {"L", "#1", "#2", "#3", "#4", "#5"};
    struct element elements[ELEMENTS];
    int time_s = draw_time_s();
    int dates = draw(ANY_DATE, OR_SECOND);
    int month_step = draw(0, 1) ? 1 : draw(2, 12);
    char text[128];
    int len =
        snprintf(text, sizeof text, "%d %d %s */%d", time_s / 60 % 60, time_s / 3600, date_fields[dates], month_step);
    for (int i = 0; i < ELEMENTS; i++) {
        elements[i].weekday = draw(0, 6);
        elements[i].nth = draw(0, 5);
        elements[i].offset = draw(-6, 6);
        len += snprintf(text + len, sizeof text - (size_t)len, "%c%d%s%+d", i == 0 ? ' ' : ',', elements[i].weekday,
                        nths[elements[i].nth], elements[i].offset);
    }
    for (int day = FIRST_DAY; day <= LAST_DAY; day++) {
        struct tm date = date_of(day);
        bool matches = element_matches(elements[0], month_step, day) || element_matches(elements[1], month_step, day);
        if (dates == AND_ODD_DATE) {
            matches = matches && date.tm_mday % 2 == 1;
        } else if (dates == OR_SECOND) {
            matches = matches || (date.tm_mday == 2 && date.tm_mon % month_step == 0);
        }
        if (matches) {
            expect_firing(instant_of((int64_t)day * DAY_S + time_s));
        }
    }
    check_firings(text);
}

static void test_offsets_fire_as_the_search_says(void **state)
{
    (void)state;
    for_all_zones_and_seeds(check_offsets);
}

/* ---- periods ---- */

/* Draws a day from 1970 on, often the day of a clock change. */
static int64_t draw_start_day(void)
{
    int64_t day = draw(0, LAST_DAY);
    for (int left = draw(0, 366); left > 0 && offset_at(day * DAY_S - DAY_S / 2) == offset_at(day * DAY_S + DAY_S / 2);
         left--) {
        day++;
    }
    return day;
}

static void check_period(void)
{
    int64_t start_day = draw_start_day();
    int time_s = draw_time_s();
    int64_t period_s = draw(0, 1) ? draw(1, 15) * DAY_S : draw(240, 4000) * 60;
    if (period_s % DAY_S == 0) {
        for (int64_t day = start_day; day <= LAST_DAY; day += period_s / DAY_S) {
            expect_firing(instant_of(day * DAY_S + time_s));
        }
    } else {
        for (int64_t at_s = instant_of(start_day * DAY_S + time_s); at_s <= UNTIL_S; at_s += period_s) {
            expect_firing(at_s);
        }
    }
    char text[128];
    struct tm date = date_of(start_day);
    (void)snprintf(text, sizeof text, "@every %dmin from %d-%02d-%02d %d:%02d", (int)(period_s / 60),
                   date.tm_year + 1900, date.tm_mon + 1, date.tm_mday, time_s / 3600, time_s / 60 % 60);
    check_firings(text);
}

static void test_periods_fire_as_the_search_says(void **state)
{
    (void)state;
    for_all_zones_and_seeds(check_period);
}

static void test_the_first_firing_is_named_no_earlier_than_the_others(void **state)
{
    (void)state;
    char why[256];
    int64_t at_s;
    assert_true(zone_make(&zone, "UTC", NOW_S, why, sizeof why));
    const struct timetable timetable = parse("@every 8s from 2020-01-01 00:00");
    assert_false(timetable_name(&timetable, NOW_S * 1000 - 2001, &at_s));
    assert_true(timetable_name(&timetable, NOW_S * 1000 - 2000, &at_s));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_offsets_fire_as_the_search_says),
        cmocka_unit_test(test_periods_fire_as_the_search_says),
        cmocka_unit_test(test_the_first_firing_is_named_no_earlier_than_the_others),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
