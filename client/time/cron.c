#include "time/cron.h"

enum { DAY_S = 86400, HOUR_S = 3600, MINUTE_S = 60, ALL_HOURS = 0xffffff };
enum { SUNDAY = 0, SATURDAY = 6, WEEK_DAYS = 7 };

/* ---- local time ---- */

struct date {
    int64_t year;
    int month;
    int day;
};

static int64_t divide_down(int64_t a, int64_t b)
{
    return a / b - (a % b < 0);
}

/* Gregorian calendar, from days since 1970-01-01. The year begins in March here, so that the leap day comes last. */
static struct date date_of(int64_t days)
{
    int64_t since = days + 719468; /* 0000-03-01 */
    int64_t era = divide_down(since, 146097);
    int64_t of_era = since - era * 146097;
    int64_t year = (of_era - of_era / 1460 + of_era / 36524 - of_era / 146096) / 365;
    int64_t of_year = of_era - (365 * year + year / 4 - year / 100);
    int64_t month = (5 * of_year + 2) / 153;
    struct date date = {.day = (int)(of_year - (153 * month + 2) / 5 + 1),
                        .month = (int)(month < 10 ? month + 3 : month - 9)};
    date.year = year + era * 400 + (date.month <= 2);
    return date;
}

static int month_length(struct date date)
{
    static const int lengths[] = {31, 28, 31, 30, 31, 30, 31, 31, 30, 31, 30, 31};
    bool is_leap = date.year % 4 == 0 && (date.year % 100 != 0 || date.year % 400 == 0);
    return lengths[date.month - 1] + (date.month == 2 && is_leap);
}

/* The day from Monday to Friday that is nearest to `target`, within the month of `date`, which is a `weekday`. */
static int workday_near(int target, struct date date, int weekday)
{
    int target_weekday = (weekday + target - date.day + 5 * WEEK_DAYS) % WEEK_DAYS;
    if (target_weekday == SATURDAY) {
        return target > 1 ? target - 1 : target + 2;
    }
    if (target_weekday == SUNDAY) {
        return target < month_length(date) ? target + 1 : target - 2;
    }
    return target;
}

static bool date_matches(const struct cron *cron, struct date date, int weekday)
{
    int length = month_length(date);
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
           ((cron->last_weekdays >> weekday & 1) && date.day + WEEK_DAYS > month_length(date));
}

static bool day_matches(const struct cron *cron, int64_t day)
{
    struct date date = date_of(day);
    int weekday = (int)((day % WEEK_DAYS + WEEK_DAYS + 4) % WEEK_DAYS); /* 1970-01-01 was a Thursday */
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
    int64_t day = divide_down(from_s, DAY_S);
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

/* ---- instants ---- */

static int64_t larger(int64_t a, int64_t b)
{
    return a > b ? a : b;
}

bool cron_next(const struct cron *cron, const struct zone *zone, int64_t after_s, int64_t *next_s)
{
    bool is_hourly = cron->hours == ALL_HOURS;
    for (int i = 0; i < zone->count; i++) {
        const struct zone_span *span = &zone->spans[i];
        int64_t end_s = i + 1 < zone->count ? zone->spans[i + 1].from_s : zone->end_s;
        if (end_s <= after_s + 1) {
            continue;
        }
        int64_t begin_local_s = span->from_s + span->offset_s;
        int64_t found_s;
        /* The clock went forward, from shown_s to here. */
        if (!is_hourly && span->from_s > after_s && local_next(cron, span->shown_s, begin_local_s, &found_s)) {
            *next_s = span->from_s;
            return true;
        }
        int64_t from_s = larger(after_s + 1, span->from_s) + span->offset_s;
        if (!is_hourly) {
            from_s = larger(from_s, span->shown_s);
        }
        if (local_next(cron, from_s, end_s + span->offset_s, &found_s)) {
            *next_s = found_s - span->offset_s;
            return true;
        }
    }
    return false;
}
