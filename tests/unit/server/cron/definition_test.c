/* Definitions of timetables: their normal form, what is refused, and the cache behind them. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "cron/definition.h"
#include "cron/zone_rules.h"
#include "shared/time/timetable.h"

#define NOW_S INT64_C(1767225600) /* 2026-01-01 */

static struct slice optional(const char *text)
{
    return text == nullptr ? (struct slice){0} : slice_of(text);
}

static void equal_definitions_get_one_form(void **state)
{
    static const struct {
        const char *cron, *zone;
        uint64_t every_ms;
        const char *normal_cron, *normal_zone;
        uint64_t normal_every_ms;
    } cases[] = {
        {" 0  3\t* * *\n", nullptr, 0, "0 3 * * *", "UTC", 0},
        {"0 3 * * *", "Etc/UTC", 0, "0 3 * * *", "UTC", 0},
        {"@daily", "Europe/Berlin", 0, "@daily", "Europe/Berlin", 0},
        {"CRON_TZ=Asia/Tokyo  0 3 * * *", nullptr, 0, "0 3 * * *", "Asia/Tokyo", 0},
        {"TZ=Asia/Tokyo 0 3 * * *", "UTC", 0, "0 3 * * *", "Asia/Tokyo", 0},
        {"TZ=Asia/Tokyo 0 3 * * *", "Asia/Tokyo", 0, "0 3 * * *", "Asia/Tokyo", 0},
        {"@every 1m30s", "Europe/Berlin", 0, nullptr, "UTC", 90000},
        {" @Manual ", "Europe/Berlin", 0, "@manual", "UTC", 0},
        {"TZ=Asia/Tokyo @AT  2027-01-08T2:00:00", nullptr, 0, "@at 2027-01-08 02:00", "Asia/Tokyo", 0},
        {"DST=cron @at 1999-01-08 02:00:07", nullptr, 0, "@at 1999-01-08 02:00:07", "UTC", 0},
        {"TZ=Asia/Tokyo @EVERY 336h  From 2027-01-03T1:00:00", nullptr, 0, "@every 2w from 2027-01-03 01:00",
         "Asia/Tokyo", 0},
        {"@every 1h30min from 1970-01-01 00:00:07", nullptr, 0, "@every 90m from 1970-01-01 00:00:07", "UTC", 0},
        {"TZ=Asia/Tokyo DST=cron 0 3 * * *;@daily ;\n0 4 * * *", nullptr, 0, "DST=cron 0 3 * * *; @daily; 0 4 * * *",
         "Asia/Tokyo", 0},
        {nullptr, nullptr, 5000, nullptr, "UTC", 5000},
    };
    for (size_t i = 0; i < _Countof(cases); i++) {
        struct cron_definition given = {optional(cases[i].cron), cases[i].every_ms, optional(cases[i].zone)};
        struct cron_normal normal;
        struct cron_problem problem;
        assert_true(cron_definition_normalize(*state, &given, NOW_S * 1000, &normal, &problem));
        assert_int_equal(slice_is_present(normal.definition.cron), cases[i].normal_cron != nullptr);
        assert_string_equal(normal.cron, cases[i].normal_cron != nullptr ? cases[i].normal_cron : "");
        assert_true(slice_equal(normal.definition.timezone, slice_of(cases[i].normal_zone)));
        assert_int_equal(normal.definition.every_ms, cases[i].normal_every_ms);
    }
}

static void at_fires_once_also_when_the_clocks_change(void **state)
{
    static const struct {
        const char *cron;
        int64_t at_s;
    } cases[] = {
        {"@at 2026-01-02 01:00:05", NOW_S + 86405},
        {"@at 2026-03-29 02:30", 1774746000}, /* skipped: at the change, 01:00 UTC */
        {"@at 2026-10-25 02:30", 1792888200}, /* repeated: the first time, 00:30 UTC */
    };
    for (size_t i = 0; i < _Countof(cases); i++) {
        const struct cron_definition given = {slice_of(cases[i].cron), 0, slice_of("Europe/Berlin")};
        struct timetable timetable;
        struct cron_problem problem;
        int64_t at_s = 0;
        assert_true(cron_definition_load(*state, &given, NOW_S * 1000, &timetable, &problem));
        assert_true(timetable_next(&timetable, NOW_S, &at_s));
        assert_int_equal(at_s, cases[i].at_s);
        assert_true(timetable_previous(&timetable, at_s + 86400, &at_s));
        assert_int_equal(at_s, cases[i].at_s);
        assert_int_equal(timetable_count(&timetable, NOW_S, 2 * NOW_S), 1);
        assert_false(timetable_is_spent(&timetable, at_s - 1));
        assert_true(timetable_is_spent(&timetable, at_s));
    }
}

static void a_refusal_names_the_field_and_the_cause(void **state)
{
    static char too_long[600];
    for (size_t i = 0; i + 1 < sizeof too_long; i++) {
        too_long[i] = "1,"[i % 2];
    }
    static const struct {
        const char *cron, *zone;
        uint64_t every_ms;
        const char *field, *cause;
    } cases[] = {
        {nullptr, nullptr, 0, "cron", "either cron or every_ms"},
        {"* * * * *", nullptr, 1000, "cron", "either cron or every_ms"},
        {"61 * * * *", nullptr, 0, "cron", "61"},
        {"0 0 30 2 *", nullptr, 0, "cron", "never"},
        {"0 0 \xff * *", nullptr, 0, "cron", "ASCII"},
        {"@at", nullptr, 0, "cron", "date and time"},
        {"@at 2027-01-08", nullptr, 0, "cron", "date and time"},
        {"@at 2027-02-29 02:00", nullptr, 0, "cron", "valid date"},
        {"@at 2027-01-08 02:00Z", nullptr, 0, "cron", "time zone"},
        {"@at 2127-01-08 02:00", nullptr, 0, "cron", "12 years"},
        {"0 1 * * tue#2+7", nullptr, 0, "cron", "at most 6 days"},
        {"0 1 * * friL-", nullptr, 0, "cron", "at most 6 days"},
        {"0 1 * * tue+2", nullptr, 0, "cron", "follows #1"},
        {"@every 2w from 2027-01-03", nullptr, 0, "cron", "date and time"},
        {"@every 2w from 1969-12-31 01:00", nullptr, 0, "cron", "1970"},
        {"@every 2w since 2027-01-03 01:00", nullptr, 0, "cron", "2w from"},
        {"@every 2w from 2127-01-03 01:00", nullptr, 0, "cron", "12 years"},
        {"@every 2h from 9999-01-03 01:00", nullptr, 0, "cron", "12 years"},
        {"@every 53w from 2027-01-03 01:00", nullptr, 0, "cron", "366d"},
        {"@manual 5", nullptr, 0, "cron", "none of"},
        {too_long, nullptr, 0, "cron", "at most"},
        {"CRON_TZ=Asia/Tokyo", nullptr, 0, "cron", ""},
        {nullptr, nullptr, 1500, "every_ms", "whole seconds"},
        {"@daily", "Mars/Olympus", 0, "timezone", "Mars/Olympus"},
        {"TZ=Mars/Olympus @daily", nullptr, 0, "timezone", "Mars/Olympus"},
        {nullptr, "Mars/Olympus", 1000, "timezone", "Mars/Olympus"},
        {"@daily", "", 0, "timezone", "name"},
        {"TZ=Asia/Tokyo @daily", "Europe/Berlin", 0, "timezone", "only one"},
    };
    for (size_t i = 0; i < _Countof(cases); i++) {
        struct cron_definition given = {optional(cases[i].cron), cases[i].every_ms, optional(cases[i].zone)};
        struct cron_normal normal;
        struct cron_problem problem;
        assert_false(cron_definition_normalize(*state, &given, NOW_S * 1000, &normal, &problem));
        assert_string_equal(problem.field, cases[i].field);
        assert_non_null(strstr(problem.why, cases[i].cause));
    }
}

/* INT64_MIN: the zone is unknown. */
static int64_t offset_of(struct cron_cache *cache, const char *name, int64_t now_s)
{
    char why[CRON_WHY_BYTES];
    const struct zone *zone = cron_cache_zone(cache, slice_of(name), now_s, why, sizeof why);
    return zone == nullptr ? INT64_MIN : zone_offset(zone, now_s);
}

static void an_update_of_tzdata_is_picked_up(void **state)
{
    struct cron_cache *cache = *state;
    char directory[] = "/tmp/baton-zones-XXXXXX";
    char path[64];
    assert_non_null(mkdtemp(directory));
    assert_int_equal(setenv("TZDIR", directory, 1), 0);
    (void)snprintf(path, sizeof path, "%s/Here", directory);
    assert_true(offset_of(cache, "Here", NOW_S) == INT64_MIN);

    assert_int_equal(symlink("/usr/share/zoneinfo/Europe/Berlin", path), 0);
    assert_int_equal(offset_of(cache, "Here", NOW_S + 10), 3600);
    assert_int_equal(offset_of(cache, "Here", NOW_S + 20), 3600);
    assert_int_equal(cron_cache_count(cache).zone_reads, 2);
    cron_cache_refresh(cache, NOW_S + 86400);
    assert_int_equal(cron_cache_count(cache).zone_reads, 3);
    assert_int_equal(cron_cache_count(cache).zone_changes, 1); /* a missing zone has appeared */

    assert_int_equal(unlink(path), 0);
    assert_int_equal(offset_of(cache, "Here", NOW_S + 90000), 3600);
    assert_int_equal(symlink("/usr/share/zoneinfo/Africa/Lagos", path), 0); /* the same offset, but no summer time */
    cron_cache_refresh(cache, NOW_S + 91000);
    assert_int_equal(cron_cache_count(cache).zone_changes, 2);

    assert_int_equal(unsetenv("TZDIR"), 0);
    assert_int_equal(unlink(path), 0);
    assert_int_equal(rmdir(directory), 0);
}

static void a_firing_of_a_list_has_a_local_time_unless_it_follows_the_clock(void **state)
{
    enum { FORWARD_S = 1774746000, HOUR_S = 3600 }; /* Berlin's clocks go from 02:00 to 03:00 */
    const struct cron_definition given = {slice_of("45 * * * *; 0,45 5 * * *; 30 2 * * *"), 0,
                                          slice_of("Europe/Berlin")};
    struct timetable timetable;
    struct cron_problem problem;
    assert_true(cron_definition_load(*state, &given, NOW_S * 1000, &timetable, &problem));
    assert_int_equal(zone_rules_local_s(&timetable, FORWARD_S), FORWARD_S + HOUR_S + 30 * 60); /* 02:30 is made up */
    assert_int_equal(zone_rules_local_s(&timetable, FORWARD_S + 2 * HOUR_S), FORWARD_S + 4 * HOUR_S);
    assert_int_equal(zone_rules_local_s(&timetable, FORWARD_S + 2 * HOUR_S + 45 * 60), 0);
}

static void the_cache_is_bounded(void **state)
{
    struct cron_cache *cache = *state;
    char text[32];
    char why[CRON_WHY_BYTES];
    assert_int_equal(offset_of(cache, "Asia/Tokyo", NOW_S), 9 * 3600);
    for (unsigned i = 0; i < 1440; i++) {
        (void)snprintf(text, sizeof text, "no zone %u", i);
        assert_true(offset_of(cache, text, NOW_S) == INT64_MIN);
        (void)snprintf(text, sizeof text, "%u %u * * *", i % 60, i / 60);
        const struct cron *cron = &cron_cache_expression(cache, slice_of(text), why, sizeof why)->cron;
        assert_true(cron->minutes == UINT64_C(1) << i % 60 && cron->hours == 1u << i / 60);
    }
    assert_int_equal(offset_of(cache, "Asia/Tokyo", NOW_S), 9 * 3600);
    assert_int_equal(cron_cache_count(cache).zone_reads, 1442); /* it had been evicted */
}

static int open_cache(void **state)
{
    *state = cron_cache_open();
    return 0;
}

static int close_cache(void **state)
{
    cron_cache_close(*state);
    return 0;
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(equal_definitions_get_one_form, open_cache, close_cache),
        cmocka_unit_test_setup_teardown(at_fires_once_also_when_the_clocks_change, open_cache, close_cache),
        cmocka_unit_test_setup_teardown(a_refusal_names_the_field_and_the_cause, open_cache, close_cache),
        cmocka_unit_test_setup_teardown(an_update_of_tzdata_is_picked_up, open_cache, close_cache),
        cmocka_unit_test_setup_teardown(a_firing_of_a_list_has_a_local_time_unless_it_follows_the_clock, open_cache,
                                        close_cache),
        cmocka_unit_test_setup_teardown(the_cache_is_bounded, open_cache, close_cache),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
