/* Fuzzes the cron parser. An expression is rejected with a reason, or accepted. Its firings must then be the same
 * from any starting point of the search, also in zones with DST. In UTC they must match a plain calendar check.
 * The firings of a list must be those of its expressions. */
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "base/check.h"
#include "fuzz.h"
#include "shared/time/timetable.h"

enum { NOW_S = 1767225600 /* 2026-01-01T00:00:00Z */, FIRINGS = 10, MINUTE_S = 60, SEARCH_S = 86400 };

static struct zone zones[3];

static void make_zones(void)
{
    static const char *const names[] = {"UTC", "Europe/Berlin", "Australia/Lord_Howe"};
    char why[256];
    for (int i = 0; i < 3 && zones[i].count == 0; i++) {
        CHECK(zone_make(&zones[i], names[i], NOW_S, why, sizeof why));
    }
}

static void check_firings(const struct cron *cron, const struct zone *zone)
{
    int64_t after_s = NOW_S;
    int64_t next_s;
    for (int i = 0; i < FIRINGS && cron_next(cron, zone, after_s, &next_s); i++) {
        int64_t again_s;
        bool is_clock_change =
            zone_offset(zone, next_s - 1) != zone_offset(zone, next_s); /* a time that DST skips fires at the change */
        CHECK(next_s > after_s &&
              (is_clock_change || cron->kind != CRON_REPEATING || (cron->seconds >> next_s % MINUTE_S & 1)));
        CHECK(cron_next(cron, zone, next_s - 1, &again_s) && again_s == next_s);
        CHECK(cron_next(cron, zone, after_s + (next_s - after_s) / 2, &again_s) && again_s == next_s);
        CHECK(cron_latest(cron, zone, after_s, next_s, &again_s) && again_s == next_s);
        CHECK(cron_count(cron, zone, NOW_S, next_s) == (uint64_t)i + 1);
        after_s = next_s;
    }
}

static bool is_shown(const struct cron *cron, time_t at_s)
{
    struct tm tm;
    CHECK(gmtime_r(&at_s, &tm) != nullptr);
    bool by_day = cron->days >> tm.tm_mday & 1;
    bool by_weekday = cron->weekdays >> tm.tm_wday & 1;
    return cron->minutes >> tm.tm_min & 1 && cron->hours >> tm.tm_hour & 1 && cron->months >> (tm.tm_mon + 1) & 1 &&
           (cron->either_day ? by_day || by_weekday : by_day && by_weekday);
}

/* Whether the expression uses only classic cron syntax. The extensions are checked against models in
 * tests/unit/client/shared/time/test_cron_grammar.c and test_cron_calendar.c. */
static bool is_classic(const struct cron *cron)
{
    return cron->seconds == 1 && !cron->has_offsets && !cron->last_workday &&
           (cron->days_before_last | cron->nearest_workdays | cron->last_weekdays | cron->nth_weekdays) == 0;
}

static void check_calendar(const struct cron *cron)
{
    int64_t next_s;
    bool is_found = cron_next(cron, &zones[0], NOW_S, &next_s);
    int64_t end_s = is_found && next_s < NOW_S + SEARCH_S ? next_s : NOW_S + SEARCH_S;
    CHECK(!is_found || is_shown(cron, next_s));
    for (int64_t at_s = NOW_S + MINUTE_S; at_s < end_s; at_s += MINUTE_S) {
        CHECK(!is_shown(cron, at_s));
    }
}

static void check_spelling(const struct cron *cron)
{
    struct cron again;
    char text[CRON_SPELLED_BYTES];
    char why[256];
    CHECK(cron_parse(cron_spell(cron, text), &again, why, sizeof why));
    CHECK(again.kind == cron->kind && again.at_local_s == cron->at_local_s && again.period_s == cron->period_s);
}

static void check_list_firings(const struct timetable *list)
{
    struct timetable parts[TIMETABLE_PARTS];
    size_t count = timetable_split(list, parts);
    int64_t after_s = NOW_S;
    int64_t next_s;
    for (int i = 0; i < FIRINGS && timetable_next(list, after_s, &next_s); i++) {
        bool is_matched = false;
        for (size_t k = 0; k < count; k++) {
            CHECK(timetable_count(&parts[k], after_s, next_s - 1) == 0);
            is_matched = is_matched || timetable_fires_at(&parts[k], next_s);
        }
        CHECK(is_matched && timetable_count(list, NOW_S, next_s) == (uint64_t)i + 1);
        after_s = next_s;
    }
}

static void check_list(const char *text)
{
    struct timetable list;
    char zone_name[ZONE_NAME_BYTES];
    char why[256] = "";
    bool is_right = timetable_parse(text, &list, zone_name, why, sizeof why);
    CHECK(is_right == (why[0] == 0));
    for (int i = 0; i < 3 && is_right && timetable_is_list(&list); i++) {
        list.zone = &zones[i];
        check_list_firings(&list);
    }
}

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t len)
{
    struct cron cron;
    char why[256] = "";
    char *text = malloc(len + 1);
    CHECK(text != nullptr);
    memcpy(text, bytes, len);
    text[len] = 0;
    make_zones();
    bool is_right = cron_parse(text, &cron, why, sizeof why);
    CHECK(is_right == (why[0] == 0));
    if (is_right) {
        if (cron.kind == CRON_AT || cron.kind == CRON_PERIOD) {
            check_spelling(&cron);
        }
        if (is_classic(&cron)) {
            check_calendar(&cron);
        }
        for (int i = 0; i < 3; i++) {
            check_firings(&cron, &zones[i]);
        }
    }
    check_list(text);
    free(text);
    return 0;
}
