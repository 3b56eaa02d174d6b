#include "time/cron.h"

#include <sys/param.h>

#include "time/calendar.h"

enum { DAY_S = 86400, HOUR_S = 3600, MINUTE_S = 60 };
enum { SUNDAY = 0, SATURDAY = 6, WEEK_DAYS = 7 };

/* ---- local time ---- */

/* The day from Monday to Friday that is nearest to `target`, within the month of `date`, which is a `weekday`. */
static int workday_near(int target, struct date date, int weekday)
{
    int target_weekday = (weekday + target - date.day + 5 * WEEK_DAYS) % WEEK_DAYS;
    if (target_weekday == SATURDAY) {
        return target > 1 ? target - 1 : target + 2;
    }
    if (target_weekday == SUNDAY) {
        return target < calendar_month_length(date) ? target + 1 : target - 2;
    }
    return target;
}

static bool date_matches(const struct cron *cron, struct date date, int weekday)
{
    int length = calendar_month_length(date);
    for (int target = 1; cron->nearest_workdays != 0 && target <= length; target++) {
        if ((cron->nearest_workdays >> target & 1) && workday_near(target, date, weekday) == date.day) {
            return true;
        }
    }
    return (cron->days >> date.day & 1) || (cron->days_before_last >> (length - date.day) & 1) ||
           (cron->last_workday && workday_near(length, date, weekday) == date.day);
}

static bool weekday_matches(const struct cron *cron, struct date date, int weekday)
{
    int week = (date.day - 1) / WEEK_DAYS;
    return (cron->weekdays >> weekday & 1) || (cron->nth_weekdays >> (week * WEEK_DAYS + weekday) & 1) ||
           ((cron->last_weekdays >> weekday & 1) && date.day + WEEK_DAYS > calendar_month_length(date));
}

static bool day_matches(const struct cron *cron, int64_t day)
{
    struct date date = calendar_date(day);
    int weekday = calendar_weekday(day);
    bool by_date = date_matches(cron, date, weekday);
    bool by_weekday = weekday_matches(cron, date, weekday);
    return (cron->months >> date.month & 1) && (cron->either_day ? by_date || by_weekday : by_date && by_weekday);
}

/* The lowest bit from `from` on; -1: none. */
static int bit_from(uint64_t bits, int64_t from)
{
    bits = from < 64 ? bits >> from << from : 0;
    return bits != 0 ? __builtin_ctzll(bits) : -1;
}

/* The first firing of a day, from its second `from_s` on; -1: none. */
static int64_t second_in_day(const struct cron *cron, int64_t from_s)
{
    int64_t hour = from_s / HOUR_S;
    int64_t minute = from_s / MINUTE_S % 60;
    bool has_hour = cron->hours >> hour & 1;
    int second = has_hour && (cron->minutes >> minute & 1) ? bit_from(cron->seconds, from_s % MINUTE_S) : -1;
    if (second < 0) {
        second = bit_from(cron->seconds, 0);
        minute = has_hour ? bit_from(cron->minutes, minute + 1) : -1;
    }
    if (minute < 0) {
        minute = bit_from(cron->minutes, 0);
        hour = bit_from(cron->hours, hour + 1);
    }
    return hour < 0 ? -1 : hour * HOUR_S + minute * MINUTE_S + second;
}

/* The first firing from `from_s` on and before `until_s`, both local. */
static bool local_next(const struct cron *cron, int64_t from_s, int64_t until_s, int64_t *found_s)
{
    int64_t day = calendar_day_of(from_s);
    int64_t second = from_s - day * DAY_S;
    for (; day * DAY_S < until_s; day++, second = 0) {
        int64_t found = day_matches(cron, day) ? second_in_day(cron, second) : -1;
        if (found >= 0) {
            *found_s = day * DAY_S + found;
            return *found_s < until_s;
        }
    }
    return false;
}

static uint64_t bits_below(uint64_t bits, int64_t limit)
{
    return (uint64_t)__builtin_popcountll(bits & ((UINT64_C(1) << limit) - 1));
}

/* The firings of a matching day before its second `until_s`, which is at most DAY_S. */
static uint64_t count_in_day(const struct cron *cron, int64_t until_s)
{
    int64_t hour = until_s / HOUR_S;
    int64_t minute = until_s / MINUTE_S % 60;
    uint64_t per_minute = bits_below(cron->seconds, 60);
    uint64_t count = bits_below(cron->hours, hour) * bits_below(cron->minutes, 60) * per_minute;
    if (cron->hours >> hour & 1) {
        count += bits_below(cron->minutes, minute) * per_minute;
        count += cron->minutes >> minute & 1 ? bits_below(cron->seconds, until_s % MINUTE_S) : 0;
    }
    return count;
}

/* The firings from `from_s` on and before `until_s`, both local. */
static uint64_t local_count(const struct cron *cron, int64_t from_s, int64_t until_s)
{
    uint64_t count = 0;
    while (from_s < until_s) {
        int64_t day = calendar_day_of(from_s);
        int64_t end_s = until_s < (day + 1) * DAY_S ? until_s : (day + 1) * DAY_S;
        if (day_matches(cron, day)) {
            count += count_in_day(cron, end_s - day * DAY_S) - count_in_day(cron, from_s - day * DAY_S);
        }
        from_s = end_s;
    }
    return count;
}

/* ---- instants ---- */

bool cron_next(const struct cron *cron, const struct zone *zone, int64_t after_s, int64_t *next_s)
{
    for (int i = zone_span_at(zone, after_s + 1); i < zone->count; i++) {
        const struct zone_span *span = &zone->spans[i];
        int64_t end_s = i + 1 < zone->count ? zone->spans[i + 1].from_s : zone->end_s;
        if (end_s <= after_s + 1) {
            continue;
        }
        int64_t begin_local_s = span->from_s + span->offset_s;
        int64_t found_s;
        /* The clock went forward, from shown_s to here. */
        if (!cron->follows_clock && span->from_s > after_s &&
            local_next(cron, span->shown_s, begin_local_s, &found_s)) {
            *next_s = span->from_s;
            return true;
        }
        int64_t from_s = MAX(after_s + 1, span->from_s) + span->offset_s;
        if (!cron->follows_clock) {
            from_s = MAX(from_s, span->shown_s);
        }
        if (local_next(cron, from_s, end_s + span->offset_s, &found_s)) {
            *next_s = found_s - span->offset_s;
            return true;
        }
    }
    return false;
}

/* Only the first firing of a span can be one that makes up for skipped minutes, so cron_next finds that one. */
uint64_t cron_count(const struct cron *cron, const struct zone *zone, int64_t after_s, int64_t until_s)
{
    uint64_t count = 0;
    int64_t first_s;
    while (cron_next(cron, zone, after_s, &first_s) && first_s <= until_s) {
        int i = zone_span_at(zone, first_s);
        int64_t offset_s = zone->spans[i].offset_s;
        int64_t end_s = i + 1 < zone->count ? zone->spans[i + 1].from_s : zone->end_s;
        after_s = end_s - 1 < until_s ? end_s - 1 : until_s;
        count += 1 + local_count(cron, first_s + 1 + offset_s, after_s + 1 + offset_s);
    }
    return count;
}

bool cron_meets_clock_change(const struct cron *cron, const struct zone *zone, int64_t after_s, int64_t until_s)
{
    for (int i = 1; i < zone->count && zone->spans[i].from_s <= until_s; i++) {
        const struct zone_span *span = &zone->spans[i];
        int64_t begin_local_s = span->from_s + span->offset_s;
        int64_t from_s = span->shown_s < begin_local_s ? span->shown_s : begin_local_s;
        int64_t end_s = MAX(span->shown_s, begin_local_s);
        int64_t found_s;
        if (end_s - span->offset_s > after_s && local_next(cron, from_s, end_s, &found_s)) {
            return true;
        }
    }
    return false;
}
