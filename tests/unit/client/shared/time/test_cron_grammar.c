/* Seeded property tests of the cron grammar. Each expression is generated together with its meaning, and cron_next is
 * compared with a model that uses the C library's calendar. */
#include <ctype.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>
#include <time.h>

#include <cmocka.h>

#include "shared/time/timetable.h"

enum { BEGIN_S = 1767225600 /* 2026-01-01T00:00:00Z */, DAY_S = 86400, DAYS = 4 * 366, SEEDS = 400, TEXT_BYTES = 256 };
enum { SECOND, MINUTE, HOUR, DAY, MONTH, WEEKDAY, FIELDS };

static struct zone utc;
static struct tm calendar[DAYS + 64]; /* from BEGIN_S on */
static uint64_t random_state;

static int draw(int least, int most)
{
    random_state = random_state * 6364136223846793005u + 1442695040888963407u;
    return least + (int)((random_state >> 33) % (uint64_t)(most - least + 1));
}

static int set_up(void **state)
{
    (void)state;
    char why[256];
    for (size_t i = 0; i < _Countof(calendar); i++) {
        assert_non_null(gmtime_r(&(time_t){BEGIN_S + (time_t)i * DAY_S}, &calendar[i]));
    }
    return zone_make(&utc, "utc", BEGIN_S, why, sizeof why) ? 0 : -1;
}

/* ---- the model ---- */

struct model {
    char text[TEXT_BYTES];
    bool values[FIELDS][60];
    bool is_restricted[FIELDS];
    int before_last; /* L-n; -1: none */
    int near_day;    /* nW; -1: LW; 0: none */
    int weekday;     /* of `nth` */
    int nth;         /* -1: the last; 0: none */
};

static void __attribute__((format(printf, 2, 3))) append(struct model *model, const char *format, ...)
{
    va_list arguments;
    size_t len = strlen(model->text);
    va_start(arguments, format);
    (void)vsnprintf(model->text + len, TEXT_BYTES - len, format, arguments);
    va_end(arguments);
}

static void append_value(struct model *model, int field, int value)
{
    char name[16];
    if (field >= MONTH && draw(0, 1)) {
        struct tm tm = {.tm_mon = field == MONTH ? value - 1 : 0, .tm_wday = value % 7};
        assert_true((field == MONTH ? strftime(name, sizeof name, "%B", &tm) : strftime(name, sizeof name, "%A", &tm)) >
                    0);
        append(model, "%.*s", draw(0, 1) ? 3 : 9, name);
    } else {
        append(model, "%0*d", draw(1, 2), field == WEEKDAY && value == 0 && draw(0, 1) ? 7 : value);
    }
}

static void generate_range(struct model *model, int field, bool is_first)
{
    static const int least[FIELDS] = {0, 0, 0, 1, 1, 0};
    static const int most[FIELDS] = {59, 59, 23, 31, 12, 6};
    enum { STAR, VALUE, RANGE, FROM } form = draw(STAR, FROM);
    int first = form == STAR ? least[field] : draw(least[field] + (form == RANGE && field == WEEKDAY), most[field]);
    int last = form == VALUE ? first : form == RANGE ? draw(first, most[field]) : most[field];
    int step = 1;
    if (form == STAR) {
        append(model, "%s", draw(0, 1) || field == HOUR || field == MONTH ? "*" : "?");
        model->is_restricted[field] = model->is_restricted[field] && !is_first;
    } else {
        append_value(model, field, first);
    }
    if (form == RANGE) {
        append(model, "-");
        append_value(model, field, last);
    }
    if (form == FROM || (form != VALUE && draw(0, 1))) {
        step = draw(1, most[field] - least[field] + 1);
        append(model, "/%d", step);
    }
    for (int value = first; value <= last; value += step) {
        model->values[field][value] = true;
    }
}

static void generate_relative(struct model *model, int field)
{
    if (field == WEEKDAY) {
        model->weekday = draw(0, 6);
        model->nth = draw(0, 1) ? draw(1, 5) : -1;
        append_value(model, WEEKDAY, model->weekday);
        model->nth > 0 ? append(model, "#%d", model->nth) : append(model, "L");
    } else if (draw(0, 1)) {
        model->before_last = draw(0, 1) ? draw(1, 30) : 0;
        model->before_last > 0 ? append(model, "L-%d", model->before_last) : append(model, "L");
    } else {
        model->near_day = (const int[]){-1, 1, draw(2, 27), draw(28, 31)}[draw(0, 3)];
        model->near_day > 0 ? append(model, "%dW", model->near_day) : append(model, "LW");
    }
}

static void generate(struct model *model)
{
    bool has_seconds = draw(0, 1);
    *model = (struct model){.before_last = -1, .values[SECOND][0] = !has_seconds};
    for (int field = has_seconds ? SECOND : MINUTE; field < FIELDS; field++) {
        model->is_restricted[field] = true;
        for (int i = 0, count = draw(1, 2); i < count; i++) {
            append(model, "%s", i > 0 ? "," : (const char *[]){" ", "\t", "  "}[draw(0, 2)]);
            if (i == 0 && (field == DAY || field == WEEKDAY) && draw(0, 1)) {
                generate_relative(model, field);
            } else {
                generate_range(model, field, i == 0);
            }
        }
    }
    for (char *at = model->text; *at != 0; at++) {
        *at = (char)(draw(0, 1) ? toupper(*at) : tolower(*at));
    }
}

static int month_length(int day)
{
    while (calendar[day + 1].tm_mday != 1) {
        day++;
    }
    return calendar[day].tm_mday;
}

/* Tries the days of the month in the order of their distance from `target`. */
static bool is_nearest_workday(int day, int target)
{
    static const int distances[] = {0, -1, 1, -2, 2};
    for (size_t i = 0; target <= month_length(day) && i < 5; i++) {
        int date = target + distances[i];
        if (date >= 1 && date <= month_length(day) && calendar[day + date - calendar[day].tm_mday].tm_wday % 6 != 0) {
            return date == calendar[day].tm_mday;
        }
    }
    return false;
}

static bool model_has_day(const struct model *model, int day)
{
    const struct tm *tm = &calendar[day];
    int length = month_length(day);
    bool by_date = model->values[DAY][tm->tm_mday] || length - tm->tm_mday == model->before_last ||
                   (model->near_day != 0 && is_nearest_workday(day, model->near_day > 0 ? model->near_day : length));
    bool is_nth = model->nth < 0 ? calendar[day + 7].tm_mon != tm->tm_mon : (tm->tm_mday + 6) / 7 == model->nth;
    bool by_weekday = model->values[WEEKDAY][tm->tm_wday] || (is_nth && tm->tm_wday == model->weekday);
    bool either = model->is_restricted[DAY] && model->is_restricted[WEEKDAY];
    return model->values[MONTH][tm->tm_mon + 1] && (either ? by_date || by_weekday : by_date && by_weekday);
}

/* Returns the next firing in seconds since BEGIN_S, or DAYS * DAY_S if the modelled days have none. */
static int model_next(const struct model *model, int after_s)
{
    int at_s = after_s + 1;
    while (at_s < DAYS * DAY_S) {
        int skip_s = !model_has_day(model, at_s / DAY_S)      ? DAY_S
                     : !model->values[HOUR][at_s / 3600 % 24] ? 3600
                     : !model->values[MINUTE][at_s / 60 % 60] ? 60
                                                              : !model->values[SECOND][at_s % 60];
        if (skip_s == 0) {
            break;
        }
        at_s += skip_s - at_s % skip_s;
    }
    return at_s;
}

/* ---- properties ---- */

/* Searching backward and counting agree that `next_s` is the first firing after `after_s`. */
static void check_only_firing(const struct cron *cron, int64_t after_s, int64_t next_s)
{
    int64_t latest_s = 0;
    assert_false(cron_latest(cron, &utc, after_s, next_s - 1, &latest_s));
    assert_true(cron_latest(cron, &utc, after_s, next_s, &latest_s));
    assert_int_equal(latest_s, next_s);
    assert_int_equal(cron_count(cron, &utc, after_s, next_s), 1);
    int64_t following_s = 0;
    if (cron_next(cron, &utc, next_s, &following_s)) {
        assert_true(cron_latest(cron, &utc, after_s, following_s - 1, &latest_s));
        assert_int_equal(latest_s, next_s);
        assert_int_equal(cron_count(cron, &utc, after_s, following_s), 2);
    }
}

static void test_generated_expressions_fire_as_the_model_says(void **state)
{
    (void)state;
    int firings = 0;
    for (int seed = 1; seed <= SEEDS; seed++) {
        struct model model;
        struct cron cron;
        char why[256];
        random_state = (uint64_t)seed;
        generate(&model);
        if (!cron_parse(model.text, &cron, why, sizeof why)) {
            fail_msg("seed %d, \"%s\": %s", seed, model.text, why);
        }
        for (int i = 0, wanted_s = 0; i < 20; i++) {
            int after_s = i % 2 == 0 ? draw(0, DAYS * DAY_S / 2) : wanted_s;
            int64_t next_s = 0;
            bool is_found = cron_next(&cron, &utc, BEGIN_S + after_s, &next_s) && next_s < BEGIN_S + DAYS * DAY_S;
            wanted_s = model_next(&model, after_s);
            if (is_found ? next_s - BEGIN_S != wanted_s : wanted_s < DAYS * DAY_S) {
                fail_msg("seed %d, \"%s\" after %d: %lld, not %d", seed, model.text, after_s,
                         (long long)(next_s - BEGIN_S), wanted_s);
            }
            if (is_found) {
                check_only_firing(&cron, BEGIN_S + after_s, next_s);
            }
            firings += is_found;
        }
    }
    assert_true(firings > SEEDS * 10);
}

static void test_damaged_expressions_are_refused_with_a_reason_or_fire_consistently(void **state)
{
    (void)state;
    static const char alphabet[] = "0123456789*?,-/#LW@= \xff";
    int refused = 0;
    for (int seed = 1; seed <= SEEDS; seed++) {
        struct model model;
        struct cron cron;
        char why[256] = "";
        int64_t next_s;
        int64_t again_s;
        random_state = (uint64_t)seed;
        generate(&model);
        /* Replaces one character. Drawing the alphabet's NUL truncates the expression. */
        model.text[draw(0, (int)strlen(model.text) - 1)] = alphabet[draw(0, sizeof alphabet - 1)];
        if (!cron_parse(model.text, &cron, why, sizeof why)) {
            assert_true(strlen(why) > 20);
            refused++;
        } else if (cron_next(&cron, &utc, BEGIN_S, &next_s)) {
            assert_true(next_s > BEGIN_S && cron_next(&cron, &utc, next_s - 1, &again_s) && again_s == next_s);
        }
    }
    assert_uint_in_range(refused, SEEDS / 2, SEEDS - 1);
}

static void test_spellings_of_other_schedulers(void **state)
{
    (void)state;
    static const struct {
        const char *text;
        const char *zone;
        int next_s; /* since BEGIN_S, a Thursday */
    } cases[] = {
        {"*/60 * * * *", "", 3600},
        {"0 */24 * * *", "", DAY_S},
        {"5/15 * * * *", "", 300},
        {"*/10 * * * * ?", "", 10},
        {"0 0 * * L5", "", 29 * DAY_S},
        {"0 0 31W * *", "", 29 * DAY_S},
        {" @DAILY\n", "", DAY_S},
        {"@every 1h30m\n", "", 5400},
        {"CRON_TZ=Asia/Tokyo @hourly", "Asia/Tokyo", 3600},
        {"TZ=UTC\t0 3 * * *", "UTC", 3 * 3600},
    };
    for (size_t i = 0; i < _Countof(cases); i++) {
        struct timetable timetable = {.zone = &utc};
        char zone[ZONE_NAME_BYTES];
        char why[256];
        int64_t next_s = 0;
        assert_true(timetable_parse(cases[i].text, &timetable, zone, why, sizeof why));
        assert_string_equal(zone, cases[i].zone);
        assert_true(timetable_next(&timetable, BEGIN_S, &next_s));
        assert_int_equal(next_s - BEGIN_S, cases[i].next_s);
    }
}

/* Some schedulers put a year last. Read with seconds first, their "daily at noon" would mean "hourly at minute 12". */
static void test_six_fields_that_end_with_a_year_are_refused(void **state)
{
    (void)state;
    static const char *const texts[] = {"0 12 * * ? *", "0 12 ? * 2 *", "0/5 8-17 ? * MON-FRI *"};
    for (size_t i = 0; i < _Countof(texts); i++) {
        struct cron cron;
        char why[256];
        assert_false(cron_parse(texts[i], &cron, why, sizeof why));
        assert_non_null(strstr(why, "remove the year"));
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_generated_expressions_fire_as_the_model_says),
        cmocka_unit_test(test_damaged_expressions_are_refused_with_a_reason_or_fire_consistently),
        cmocka_unit_test(test_spellings_of_other_schedulers),
        cmocka_unit_test(test_six_fields_that_end_with_a_year_are_refused),
    };
    return cmocka_run_group_tests(tests, set_up, nullptr);
}
