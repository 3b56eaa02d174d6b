/* Lists of cron expressions: their firings, compared with those of their expressions, and what the parser refuses. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "shared/time/timetable.h"
#include "shared/time/week_step.h"

enum {
    DAY_S = 86400,
    NOW_S = 1798761600, /* 2027-01-01T00:00:00Z */
    SEEDS = 40,
    SPAN_S = 2 * DAY_S,
    COUNTED_FIRINGS = 12,
    MOST_FIRINGS = TIMETABLE_PARTS * (SPAN_S / 60 + 1),
};

static struct zone zone;
static uint64_t random_state;

static size_t draw(size_t count)
{
    random_state = random_state * 6364136223846793005u + 1442695040888963407u;
    return (size_t)(random_state >> 33) % count;
}

#define DRAW_FROM(choices) ((choices)[draw(_Countof(choices))])

static void zone_load(const char *name)
{
    char why[256];
    assert_true(zone_make(&zone, name, NOW_S, why, sizeof why));
}

static struct timetable timetable_of(const char *text)
{
    struct timetable timetable = {.zone = &zone};
    char ignored[ZONE_NAME_BYTES];
    char why[256];
    if (!timetable_parse(text, &timetable, ignored, why, sizeof why)) {
        fail_msg("%s: %s", text, why);
    }
    return timetable;
}

/* ---- a list and the merged firings of its expressions ---- */

struct sample {
    char text[TIMETABLE_TEXT_BYTES];
    int64_t after_s; /* `firings_s` has the firings in the SPAN_S after this time */
    int64_t firings_s[MOST_FIRINGS];
    size_t count;
};

/* The times often coincide, and often lie in the hours that clock changes skip or repeat. */
static void expression_draw(char *text, size_t size)
{
    static const char *const nicknames[] = {"@hourly", "@daily", "@weekly"};
    static const char *const minutes[] = {"0", "0", "30", "59", "15,45", "*/20", "*/7", "28-32", "0,1,59"};
    static const char *const hours[] = {"*", "0-23", "0", "1", "2", "2", "3", "23", "1-3", "*/2", "12,17"};
    static const char *const days[] = {"* * *",   "* * *",       "* * *",      "* * 0", "* * 1-6",
                                       "*/2 * *", "1-7,L * sat", "* * sunL+1", "29 2 *"};
    if (draw(8) == 0) {
        (void)snprintf(text, size, "%s", DRAW_FROM(nicknames));
        return;
    }
    const char *minute = DRAW_FROM(minutes);
    const char *hour = DRAW_FROM(hours);
    (void)snprintf(text, size, "%s %s %s", minute, hour, DRAW_FROM(days));
}

static int compare_instants(const void *a, const void *b)
{
    return (*(const int64_t *)a > *(const int64_t *)b) - (*(const int64_t *)a < *(const int64_t *)b);
}

static void sample_drop_repeats(struct sample *sample)
{
    size_t kept = 0;
    qsort(sample->firings_s, sample->count, sizeof sample->firings_s[0], compare_instants);
    for (size_t i = 0; i < sample->count; i++) {
        if (kept == 0 || sample->firings_s[kept - 1] != sample->firings_s[i]) {
            sample->firings_s[kept++] = sample->firings_s[i];
        }
    }
    sample->count = kept;
}

/* Draws a list, and a period around one of the zone's next two clock changes. */
static void sample_draw(struct sample *sample, const char *marker)
{
    static const char *const separators[] = {"; ", ";", " ;\t"};
    int span = zone_span_at(&zone, NOW_S) + 1 + (int)draw(2);
    sample->after_s = (span < zone.count ? zone.spans[span].from_s : NOW_S) - (int64_t)draw(DAY_S);
    sample->count = 0;
    (void)snprintf(sample->text, sizeof sample->text, "%s", marker);
    for (size_t left = 2 + draw(TIMETABLE_PARTS - 1); left > 0; left--) {
        char expression[64];
        char alone[80];
        size_t len = strlen(sample->text);
        expression_draw(expression, sizeof expression);
        (void)snprintf(sample->text + len, sizeof sample->text - len, "%s%s", expression,
                       left > 1 ? DRAW_FROM(separators) : "");
        (void)snprintf(alone, sizeof alone, "%s%s", marker, expression);
        const struct timetable part = timetable_of(alone);
        for (int64_t at_s = sample->after_s; timetable_next(&part, at_s, &at_s) && at_s <= sample->after_s + SPAN_S;) {
            sample->firings_s[sample->count++] = at_s;
        }
    }
    sample_drop_repeats(sample);
}

static void expect(const struct sample *sample, const char *what, int64_t at_s, bool is_right)
{
    if (!is_right) {
        fail_msg("\"%s\" in %s: %s is wrong at %lld", sample->text, zone.name, what, (long long)at_s);
    }
}

/* Checks the time between the sample's firing `i` and the firing before it. */
static void check_gap(const struct sample *sample, const struct timetable *list, size_t i)
{
    int64_t before_s = sample->firings_s[i - 1];
    int64_t at_s = sample->firings_s[i];
    int64_t within_s = before_s + (int64_t)draw((size_t)(at_s - before_s));
    int64_t named_from_ms = at_s * 1000 - MIN(TIMETABLE_EARLY_MS, (at_s - before_s) * 1000 / 4);
    int64_t found_s;
    expect(sample, "next", within_s, timetable_next(list, within_s, &found_s) && found_s == at_s);
    expect(sample, "previous", within_s, timetable_previous(list, within_s, &found_s) && found_s == before_s);
    expect(sample, "latest", at_s, !timetable_latest(list, before_s, at_s - 1, &found_s));
    expect(sample, "fires_at", at_s, timetable_fires_at(list, at_s));
    expect(sample, "fires_at", within_s, timetable_fires_at(list, within_s) == (within_s == before_s));
    expect(sample, "name", at_s, timetable_name(list, named_from_ms, &found_s) && found_s == at_s);
    expect(sample, "name", at_s, timetable_name(list, named_from_ms - 1, &found_s) && found_s == before_s);
    size_t later = i + draw(MIN((size_t)COUNTED_FIRINGS, sample->count - i));
    expect(sample, "count", within_s, timetable_count(list, within_s, sample->firings_s[later]) == later - i + 1);
    expect(sample, "count", within_s, timetable_count(list, within_s, sample->firings_s[later] - 1) == later - i);
}

static void test_a_list_fires_at_the_merged_firings_of_its_expressions(void **state)
{
    (void)state;
    /* Lord Howe changes by half an hour, Havana at midnight, Troll by two hours, and Chatham at a quarter to three. */
    static const char *const zones[] = {
        "UTC", "Europe/Berlin", "Australia/Lord_Howe", "America/Havana", "Antarctica/Troll", "Pacific/Chatham"};
    static struct sample sample;
    size_t gaps = 0;
    for (size_t z = 0; z < _Countof(zones); z++) {
        zone_load(zones[z]);
        for (size_t seed = 0; seed < SEEDS; seed++) {
            random_state = z * SEEDS + seed;
            sample_draw(&sample, seed % 2 == 0 ? "" : "DST=cron ");
            const struct timetable list = timetable_of(sample.text);
            expect(&sample, "count", sample.after_s,
                   timetable_count(&list, sample.after_s, sample.after_s + SPAN_S) == sample.count);
            for (size_t i = 1; i < sample.count; i++, gaps++) {
                check_gap(&sample, &list, i);
            }
        }
    }
    assert_true(gaps > 10000);
}

/* ---- single cases ---- */

static void test_a_wrong_list_is_refused_with_its_faulty_part(void **state)
{
    (void)state;
    static const char *const cases[][2] = {
        {"0 3 * * *; 0 25 * * *", "expression 2 of the list (\"0 25 * * *\"): \"25\" isn't an hour"},
        {"0 0 3 * * *; 0 4 * * *", "expression 1 of the list (\"0 0 3 * * *\"): in a list, an expression has 5 fields"},
        {"0 3 * * *; 0 4 * *", "expression 2 of the list (\"0 4 * *\"): in a list, an expression has 5 fields"},
        {"@every 1h; 0 3 * * *", "expression 1 of the list (\"@every 1h\"): a list takes only the nicknames"},
        {"@daily; @every 2w from 2027-01-03 01:00", "a list takes only the nicknames"},
        {"@daily; @at 2027-01-08 02:00", "a list takes only the nicknames"},
        {"@daily; @manual", "a list takes only the nicknames"},
        {"@daily; @reboot", "a list takes only the nicknames"},
        {"0 3 * * *;", "expression 2 of the list (\"\"): it is empty"},
        {"; 0 3 * * *", "expression 1 of the list (\"\"): it is empty"},
        {"@daily; ;@weekly", "expression 2 of the list (\"\"): it is empty"},
        {"0 3 * * *; 0 0 30 2 *", "expression 2 of the list (\"0 0 30 2 *\"): it never fires"},
        {"0 3 * * *; CRON_TZ=UTC 0 4 * * *", "only once, at the start"},
        {"0 3 * * *; DST=cron 0 4 * * *", "only once, at the start"},
        {"DST=cron CRON_TZ=UTC 0 3 * * *; 0 4 * * *", "only once, at the start"},
        {"@daily;@daily;@daily;@daily;@daily;@daily;@daily;@daily;@daily", "a list has at most 8 expressions"},
    };
    struct timetable timetable;
    char zone_name[ZONE_NAME_BYTES];
    char why[256];
    for (size_t i = 0; i < _Countof(cases); i++) {
        assert_false(timetable_parse(cases[i][0], &timetable, zone_name, why, sizeof why));
        if (strstr(why, cases[i][1]) == nullptr) {
            fail_msg("%s: %s", cases[i][0], why);
        }
    }
}

static void test_a_list_has_at_most_512_bytes(void **state)
{
    (void)state;
    struct timetable timetable;
    char zone_name[ZONE_NAME_BYTES];
    char why[256];
    char text[600];
    (void)snprintf(text, sizeof text, "@daily; 0 3 * * %*s", 512 - 16, "*");
    assert_true(timetable_parse(text, &timetable, zone_name, why, sizeof why));
    (void)snprintf(text, sizeof text, "@daily; 0 3 * * %*s", 513 - 16, "*");
    assert_false(timetable_parse(text, &timetable, zone_name, why, sizeof why));
    assert_non_null(strstr(why, "at most 512 bytes"));
}

static void test_the_marker_is_added_once_for_any_expression_that_needs_it(void **state)
{
    (void)state;
    static const char text[] = "TZ=Europe/Berlin 0 12 * * *; */30 2 * * *";
    char marked[TIMETABLE_TEXT_BYTES];
    zone_load("Europe/Berlin");
    int64_t back_s = zone.spans[zone_span_at(&zone, NOW_S) + 2].from_s; /* the clocks go back from 03:00 to 02:00 */
    struct timetable list = timetable_of(text);
    assert_false(timetable_fires_at(&list, back_s));
    assert_true(timetable_mark_dst(&list, text, NOW_S, INT64_MAX, marked));
    assert_string_equal(marked, "TZ=Europe/Berlin DST=cron 0 12 * * *; */30 2 * * *");
    assert_true(timetable_fires_at(&list, back_s));
    list = timetable_of("0 12 * * *; 30 2 * * *");
    assert_false(timetable_mark_dst(&list, "0 12 * * *; 30 2 * * *", NOW_S, INT64_MAX, marked));
}

static void test_a_step_of_weeks_is_found_in_any_expression(void **state)
{
    (void)state;
    char warning[WEEK_STEP_WARNING_BYTES];
    struct week_step_job job = {.expression = "@monthly; 30 4 * * sun/2; 0 3 * * *", .advice = "write"};
    assert_true(week_step_find_warning(&job, warning));
    assert_non_null(strstr(warning, "write 2w from 2027-01-03 04:30"));
    job.expression = "0 3 * * sun; 0 4 */14 * *";
    assert_false(week_step_find_warning(&job, warning));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_a_list_fires_at_the_merged_firings_of_its_expressions),
        cmocka_unit_test(test_a_wrong_list_is_refused_with_its_faulty_part),
        cmocka_unit_test(test_a_list_has_at_most_512_bytes),
        cmocka_unit_test(test_the_marker_is_added_once_for_any_expression_that_needs_it),
        cmocka_unit_test(test_a_step_of_weeks_is_found_in_any_expression),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
