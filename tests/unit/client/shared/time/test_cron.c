/* Compares timetables with a naive model, which steps through every minute of several years and remembers the local
 * times that it has seen. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include <cmocka.h>

#include "shared/time/cron.h"
#include "shared/time/timetable.h"
#include "shared/time/zone.h"

enum { BEGIN_S = 1767225600 /* 2026-01-01T00:00:00Z */, MINUTES = 10 * 366 * 1440, MARGIN = 3 * 1440 };

static int64_t *local_minutes; /* what the wall clock shows at each minute, as minutes since 1970-01-01 00:00 there */
struct moment {                /* small, because there are five million */
    uint8_t minute;
    uint8_t hour;
    uint8_t day;
    uint8_t month;
    uint8_t weekday;
};
static struct moment *calendar; /* indexed by local minute, from shortly before BEGIN_S */
static uint8_t *seen;
static uint8_t *shown; /* indexed by local minute: whether the cron line matches it */

static int64_t calendar_index(int64_t local_minute)
{
    return local_minute - BEGIN_S / 60 + MARGIN;
}

static void set_zone(const char *name, int minutes)
{
    assert_int_equal(setenv("TZ", name, 1), 0);
    tzset();
    for (int i = 0; i < minutes; i++) {
        time_t at = BEGIN_S + (time_t)i * 60;
        struct tm local;
        assert_non_null(localtime_r(&at, &local));
        local_minutes[i] = (at + local.tm_gmtoff) / 60;
    }
    assert_int_equal(unsetenv("TZ"), 0);
}

static int set_up(void **state)
{
    (void)state;
    size_t count = MINUTES + 2 * MARGIN;
    local_minutes = malloc(MINUTES * sizeof *local_minutes);
    calendar = malloc(count * sizeof *calendar);
    seen = malloc(count);
    shown = malloc(count);
    assert_true(local_minutes != nullptr && calendar != nullptr && seen != nullptr && shown != nullptr);
    for (size_t i = 0; i < count; i++) {
        time_t local = BEGIN_S + ((time_t)i - MARGIN) * 60;
        struct tm tm;
        assert_non_null(gmtime_r(&local, &tm));
        calendar[i] = (struct moment){(uint8_t)tm.tm_min, (uint8_t)tm.tm_hour, (uint8_t)tm.tm_mday,
                                      (uint8_t)(tm.tm_mon + 1), (uint8_t)tm.tm_wday};
    }
    return 0;
}

static int tear_down(void **state)
{
    (void)state;
    free(local_minutes);
    free(calendar);
    free(seen);
    free(shown);
    return 0;
}

/* A cron line with its fields as hand-written bit sets, so that the model doesn't depend on the parser. */
struct line {
    const char *text;
    uint64_t minutes;
    uint64_t hours;
    uint64_t days;
    uint64_t months;
    uint64_t weekdays;
    bool either_day;
};

#define ALL   UINT64_MAX
#define N(n_) (UINT64_C(1) << (n_))

static const struct line lines[] = {
    {"* * * * *", ALL, ALL, ALL, ALL, ALL, false},
    {"*/7 * * * *", N(0) | N(7) | N(14) | N(21) | N(28) | N(35) | N(42) | N(49) | N(56), ALL, ALL, ALL, ALL, false},
    {"@hourly", N(0), ALL, ALL, ALL, ALL, false},
    {"45 0-23 * * *", N(45), ALL, ALL, ALL, ALL, false},
    {"0 3 * * *", N(0), N(3), ALL, ALL, ALL, false},
    {"30 2 * * *", N(30), N(2), ALL, ALL, ALL, false},
    {"15,45 0-3 * * *", N(15) | N(45), N(0) | N(1) | N(2) | N(3), ALL, ALL, ALL, false},
    {"* 1,2 * * *", ALL, N(1) | N(2), ALL, ALL, ALL, false},
    {"0 */2 * * *", N(0), 0x555555, ALL, ALL, ALL, false},
    {"@daily", N(0), N(0), ALL, ALL, ALL, false},
    {"59 23 31 * *", N(59), N(23), N(31), ALL, ALL, false},
    {"10 2 * * sun", N(10), N(2), ALL, ALL, N(0), false},
    {"5 4 13 * FRI", N(5), N(4), N(13), ALL, N(5), true},
    {"5 4 */10 * fri", N(5), N(4), N(1) | N(11) | N(21) | N(31), ALL, N(5), false},
    {"0 0 29 2 *", N(0), N(0), N(29), N(2), ALL, false},
    {"0 12 1-7 mar-apr,oct 6-7", N(0), N(12), 0xfe, N(3) | N(4) | N(10), N(6) | N(0), true},
    {"20-40/10 2 * 3,4,9,10,11 sat-sun", N(20) | N(30) | N(40), N(2), ALL, N(3) | N(4) | N(9) | N(10) | N(11),
     N(6) | N(0), false},
    {"@weekly", N(0), N(0), ALL, ALL, N(0), false},
    {"@monthly", N(0), N(0), N(1), ALL, ALL, false},
    {"@yearly", N(0), N(0), N(1), N(1), ALL, false},
    {"DST=cron */20 0-6 * * *", N(0) | N(20) | N(40), 0x7f, ALL, ALL, ALL, false},
    {"DST=cron 10 */2 * * *", N(10), 0x555555, ALL, ALL, ALL, false},
    {"DST=cron 45 0-23 * * *", N(45), ALL, ALL, ALL, ALL, false},
    {"DST=cron 0-59/30 2 * * *", N(0) | N(30), N(2), ALL, ALL, ALL, false},
};

static bool has_minute(const struct line *line, const struct moment *at)
{
    bool date = line->days >> at->day & 1;
    bool weekday = line->weekdays >> at->weekday & 1;
    return (line->minutes >> at->minute & 1) && (line->hours >> at->hour & 1) && (line->months >> at->month & 1) &&
           (line->either_day ? date || weekday : date && weekday);
}

static bool follows_clock(const struct line *line)
{
    if (strncmp(line->text, "DST=cron ", 9) != 0) {
        return (line->hours & 0xffffff) == 0xffffff;
    }
    const char *minute = line->text + 9;
    return minute[0] == '*' || strchr(minute, ' ')[1] == '*';
}

/* Returns whether the line fires at minute `i`. Records the local times seen, and counts those that a clock change
 * skipped. */
static bool model_fires(bool is_by_clock, int i)
{
    int64_t now = calendar_index(local_minutes[i]);
    if (is_by_clock) {
        return shown[now];
    }
    bool fires = shown[now] && !seen[now];
    for (int64_t jumped = i > 0 ? calendar_index(local_minutes[i - 1]) + 1 : now; jumped < now; jumped++) {
        fires = fires || (shown[jumped] && !seen[jumped]);
        seen[jumped] = 1;
    }
    seen[now] = 1;
    return fires;
}

static void compare(const struct line *line, const struct zone *zone, int minutes)
{
    struct cron cron;
    char why[256] = "";
    if (!cron_parse(line->text, &cron, why, sizeof why)) {
        fail_msg("%s: %s", line->text, why);
    }
    memset(seen, 0, MINUTES + 2 * MARGIN);
    for (int i = 0; i < minutes + 2 * MARGIN; i++) {
        shown[i] = has_minute(line, &calendar[i]);
    }
    int64_t next_s = 0;
    bool has_next = cron_next(&cron, zone, BEGIN_S - 1, &next_s);
    bool is_by_clock = follows_clock(line);
    uint64_t firings = 0;
    for (int i = 0; i < minutes; i++) {
        int64_t at_s = BEGIN_S + (int64_t)i * 60;
        bool fires = model_fires(is_by_clock, i);
        if (fires != (has_next && next_s == at_s)) {
            fail_msg("%s in %s: at %lld the model says %d, and cron_next %lld", line->text, zone->name, (long long)at_s,
                     fires, (long long)next_s);
        }
        if (fires) {
            firings++;
            has_next = cron_next(&cron, zone, at_s, &next_s);
        }
    }
    assert_true(firings > 0);
    assert_int_equal(cron_count(&cron, zone, BEGIN_S - 1, BEGIN_S + (int64_t)minutes * 60 - 1), firings);
}

static void compare_all(const char *name, int years)
{
    int minutes = years * 366 * 1440;
    char why[256] = "";
    struct zone zone;
    if (!zone_make(&zone, name, BEGIN_S, why, sizeof why)) {
        fail_msg("%s", why);
    }
    set_zone(name, minutes);
    for (size_t i = 0; i < _Countof(lines); i++) {
        compare(&lines[i], &zone, minutes);
    }
}

static void test_ten_years_in_berlin(void **state)
{
    (void)state;
    compare_all("Europe/Berlin", 10);
}

static void test_three_years_without_changes(void **state)
{
    (void)state;
    compare_all("Asia/Kolkata", 3);
}

static void test_three_years_with_changes_of_half_an_hour(void **state)
{
    (void)state;
    compare_all("Australia/Lord_Howe", 3);
}

static void test_three_years_with_changes_at_midnight(void **state)
{
    (void)state;
    compare_all("America/Santiago", 3);
}

/* The documented behaviour at clock changes. In Berlin, 02:00 becomes 03:00 on 2026-03-29, and 03:00 becomes 02:00 on
 * 2026-10-25. */
static void test_clock_changes_by_hand(void **state)
{
    (void)state;
    static const struct {
        const char *line;
        int64_t after_s;
        int64_t next_s;
    } cases[] = {
        {"30 2 * * *", 1774661400 /* 28 March, 02:30 */, 1774746000 /* 29th, 03:00 instead of 02:30 */},
        {"30 2 * * *", 1774746000, 1774830600 /* 30th, 02:30 */},
        {"30 2 * * *", 1792888200 /* 25 October, 02:30 in summer time */, 1792978200 /* 26th: not once more */},
        {"30 * * * *", 1792888200, 1792888200 + 3600 /* 02:30 again, an hour later */},
        {"DST=cron @hourly", 1792886400 /* 02:00 in summer time */, 1792886400 + 3600},
        {"DST=cron @daily", 1792886400, 1792969200 /* 26th, 00:00 */},
        {"DST=cron */5 0-6 * * *", 1792889700 /* 02:55 in summer time */, 1792889700 + 300},
        {"DST=cron */5 2 * * *", 1774662900 /* 28 March, 02:55 */, 1774828800 /* 30th, 02:00: nothing on the 29th */},
    };
    char why[256];
    struct zone zone;
    assert_true(zone_make(&zone, "Europe/Berlin", 1774700000, why, sizeof why));
    for (size_t i = 0; i < _Countof(cases); i++) {
        struct cron cron;
        int64_t next_s = 0;
        assert_true(cron_parse(cases[i].line, &cron, why, sizeof why));
        assert_true(cron_next(&cron, &zone, cases[i].after_s, &next_s));
        assert_int_equal(next_s, cases[i].next_s);
    }
}

static void test_the_marker_is_added_only_where_it_changes_a_firing(void **state)
{
    (void)state;
    enum { BACK_S = 1792890000 /* 2026-10-25, 03:00 becomes 02:00 in Berlin */ };
    static const struct {
        const char *text;
        const char *zone;
        int64_t after_s;
        int64_t until_s;
        const char *marked; /* the expression with the DST marker; NULL: unchanged */
    } cases[] = {
        {"*/5 0-6 * * *", "Europe/Berlin", BEGIN_S, INT64_MAX, "DST=cron */5 0-6 * * *"},
        {" TZ=Europe/Berlin 0 */2 * * *", "Europe/Berlin", BEGIN_S, INT64_MAX,
         " TZ=Europe/Berlin DST=cron 0 */2 * * *"},
        {"30 0-23 * * *", "Europe/Berlin", BEGIN_S, INT64_MAX, "DST=cron 30 0-23 * * *"},
        {"DST=cron */5 0-6 * * *", "Europe/Berlin", BEGIN_S, INT64_MAX, nullptr},
        {"*/5 0-6 * * *", "UTC", BEGIN_S, INT64_MAX, nullptr},
        {"*/5 0-6 * * *", "America/Sao_Paulo", BEGIN_S, INT64_MAX, nullptr}, /* its last change was in 2019 */
        {"*/5 9-17 * * *", "Europe/Berlin", BEGIN_S, INT64_MAX, nullptr},
        {"*/5 0-6 * * mon-fri", "Europe/Berlin", BEGIN_S, INT64_MAX, nullptr},
        {"*/5 * * * *", "Europe/Berlin", BEGIN_S, INT64_MAX, nullptr},
        {"30 2 * * *", "Europe/Berlin", BEGIN_S, INT64_MAX, nullptr},
        {"@every 5m", "Europe/Berlin", BEGIN_S, INT64_MAX, nullptr},
        {"* 2 * * *", "Europe/Berlin", BACK_S - 120, BACK_S - 1, nullptr},
        {"* 2 * * *", "Europe/Berlin", BACK_S - 120, BACK_S, "DST=cron * 2 * * *"},
        {"* 2 * * *", "Europe/Berlin", BACK_S + 3599, BACK_S + 86400, "DST=cron * 2 * * *"},
        {"* 2 * * *", "Europe/Berlin", BACK_S + 3600, BACK_S + 86400, nullptr},
    };
    for (size_t i = 0; i < _Countof(cases); i++) {
        char why[256];
        char name[ZONE_NAME_BYTES];
        char marked[TIMETABLE_TEXT_BYTES];
        struct zone zone;
        struct timetable timetable = {.zone = &zone};
        struct timetable parsed = {0};
        assert_true(zone_make(&zone, cases[i].zone, BEGIN_S, why, sizeof why));
        assert_true(timetable_parse(cases[i].text, &timetable, name, why, sizeof why));
        bool is_marked = timetable_mark_dst(&timetable, cases[i].text, cases[i].after_s, cases[i].until_s, marked);
        assert_string_equal(is_marked ? marked : "", cases[i].marked != nullptr ? cases[i].marked : "");
        assert_true(timetable_parse(is_marked ? marked : cases[i].text, &parsed, name, why, sizeof why));
        assert_int_equal(timetable.cron.follows_clock, parsed.cron.follows_clock);
    }
}

static void test_days_that_never_come(void **state)
{
    (void)state;
    static const char *const never[] = {"0 0 30 2 *", "0 0 31 4,6,9,11 *"};
    char why[256];
    struct zone zone;
    assert_true(zone_make(&zone, "Europe/Berlin", BEGIN_S, why, sizeof why));
    for (size_t i = 0; i < _Countof(never); i++) {
        struct cron cron;
        int64_t next_s;
        assert_true(cron_parse(never[i], &cron, why, sizeof why));
        assert_false(cron_next(&cron, &zone, BEGIN_S, &next_s));
    }
}

static void test_wrong_lines(void **state)
{
    (void)state;
    static const char *const wrong[] = {
        "",
        "* * * *",
        "* * * * * * *",
        "60 * * * *",
        "* 24 * * *",
        "* * 0 * *",
        "* * 32 * *",
        "* * * 13 *",
        "* * * * 8",
        "*/0 * * * *",
        "5- * * * *",
        "10-5 * * * *",
        "1,,2 * * * *",
        "1, * * * *",
        "x * * * *",
        "* * * janu *",
        "* * * * L",
        "*5 * * * *",
        "* * * * 5#6",
        "-1 * * * *",
        "@reboot",
        "0 0 1-5W * *",
        "*/61 * * * *",
        "001 * * * *",
        "@hourly 5",
        "1-2-3 * * * *",
        "* * jan * *",
        "1/ * * * *",
        "*/ * * * *",
        "99999999999999999999 * * * *",
        "DST=cron",
        "DST=cron* * * * *",
        "DST=other * * * * *",
        "DST=cron DST=cron * * * * *",
    };
    for (size_t i = 0; i < _Countof(wrong); i++) {
        struct cron cron;
        char why[256] = "";
        if (cron_parse(wrong[i], &cron, why, sizeof why)) {
            fail_msg("\"%s\" was taken", wrong[i]);
        }
        assert_true(strlen(why) > 20);
    }
}

static void test_zones_that_do_not_exist(void **state)
{
    (void)state;
    static const char *const wrong[] = {"Europe/Berlln",  "",       "../../../etc/passwd",
                                        "/etc/localtime", "Europe", "zone.tab",
                                        "CET-1CEST",      ":UTC",   "right/Europe/Berlin"};
    for (size_t i = 0; i < _Countof(wrong); i++) {
        struct zone zone;
        char why[256] = "";
        if (zone_make(&zone, wrong[i], BEGIN_S, why, sizeof why)) {
            fail_msg("\"%s\" was taken", wrong[i]);
        }
        assert_true(strlen(why) > 20);
    }
}

static void test_the_environment_stays_as_it_was(void **state)
{
    (void)state;
    struct zone zone;
    char why[256];
    assert_int_equal(setenv("TZ", "Asia/Tokyo", 1), 0);
    assert_true(zone_make(&zone, "Europe/Berlin", BEGIN_S, why, sizeof why));
    assert_string_equal(getenv("TZ"), "Asia/Tokyo");
    assert_int_equal(unsetenv("TZ"), 0);
    assert_true(zone_make(&zone, "Europe/Berlin", BEGIN_S, why, sizeof why));
    assert_null(getenv("TZ"));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_ten_years_in_berlin),
        cmocka_unit_test(test_three_years_without_changes),
        cmocka_unit_test(test_three_years_with_changes_of_half_an_hour),
        cmocka_unit_test(test_three_years_with_changes_at_midnight),
        cmocka_unit_test(test_clock_changes_by_hand),
        cmocka_unit_test(test_the_marker_is_added_only_where_it_changes_a_firing),
        cmocka_unit_test(test_days_that_never_come),
        cmocka_unit_test(test_wrong_lines),
        cmocka_unit_test(test_zones_that_do_not_exist),
        cmocka_unit_test(test_the_environment_stays_as_it_was),
    };
    return cmocka_run_group_tests(tests, set_up, tear_down);
}
