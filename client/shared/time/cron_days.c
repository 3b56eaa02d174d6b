/* The matching days of a month are computed together as a bit set, in which bit n stands for day n of the month. */
#include "shared/time/cron_days.h"

#include <sys/param.h>

#include "shared/time/calendar.h"

enum { SUNDAY = 0, SATURDAY = 6, WEEK_DAYS = 7, MONTH_WEEKS = 5 };

#define BIT(n)     (UINT64_C(1) << (n))
#define EVERY_WEEK UINT64_C(0x10204081) /* multiplying by this repeats one week's 7 bits for 5 weeks */

struct month {
    struct date date;
    int64_t day_zero; /* the last day of the previous month, in days since 1970-01-01 */
    int length;
};

static struct month month_of(int64_t day)
{
    struct date date = calendar_date(day);
    return (struct month){.date = date, .day_zero = day - date.day, .length = calendar_month_length(date)};
}

static void month_advance(struct month *month)
{
    month->day_zero += month->length;
    month->date.year += month->date.month == 12;
    month->date.month = month->date.month % 12 + 1;
    month->length = calendar_month_length(month->date);
}

static void month_retreat(struct month *month)
{
    month->date.year -= month->date.month == 1;
    month->date.month = (month->date.month + 10) % 12 + 1;
    month->length = calendar_month_length(month->date);
    month->day_zero -= month->length;
}

/* Returns the set of those days 1 to 7 of a month whose weekday is set in the low seven bits of `weekdays`.
 * `first_weekday` is the weekday of day 1. */
static uint64_t in_first_week(uint64_t weekdays, int first_weekday)
{
    weekdays %= BIT(WEEK_DAYS);
    return (weekdays | weekdays << WEEK_DAYS) >> first_weekday << 1 & (BIT(WEEK_DAYS + 1) - 2);
}

/* Replaces each day in the set `days` by the nearest working day: a Saturday by the Friday before, and a Sunday by the
 * Monday after. If that would leave the month, the day moves by two in the other direction. */
static uint64_t nearest_workdays(uint64_t days, int length, int first_weekday)
{
    uint64_t saturdays = days & in_first_week(BIT(SATURDAY), first_weekday) * EVERY_WEEK;
    uint64_t sundays = days & in_first_week(BIT(SUNDAY), first_weekday) * EVERY_WEEK;
    return (days & ~saturdays & ~sundays) | (saturdays & ~BIT(1)) >> 1 | (saturdays & BIT(1)) << 2 |
           (sundays & ~BIT(length)) << 1 | (sundays & BIT(length)) >> 2;
}

static uint64_t days_by_date(const struct cron *cron, int length, int first_weekday)
{
    uint64_t targets = (cron->nearest_workdays & (BIT(length + 1) - 1)) | (cron->last_workday ? BIT(length) : 0);
    uint64_t days = cron->days | nearest_workdays(targets, length, first_weekday);
    for (uint64_t before = cron->days_before_last; before != 0; before &= before - 1) {
        days |= BIT(length) >> __builtin_ctzll(before);
    }
    return days;
}

static uint64_t days_by_weekday(const struct cron *cron, int length, int first_weekday)
{
    uint64_t last_week = ~(BIT(length - WEEK_DAYS + 1) - 1);
    uint64_t days = in_first_week(cron->weekdays, first_weekday) * EVERY_WEEK |
                    (in_first_week(cron->last_weekdays, first_weekday) * EVERY_WEEK & last_week);
    for (int shift = 0; shift < MONTH_WEEKS * WEEK_DAYS; shift += WEEK_DAYS) {
        days |= in_first_week(cron->nth_weekdays >> shift, first_weekday) << shift;
    }
    return days;
}

void cron_days_add(struct cron *cron, struct relative_weekday day)
{
    if (day.offset_days != 0) {
        cron->has_offsets = true;
        cron->offsets[day.weekday][day.nth] |= (uint16_t)BIT(CRON_OFFSET_DAYS + day.offset_days);
    } else if (day.nth == 0) {
        cron->last_weekdays |= UINT32_C(1) << day.weekday;
    } else {
        cron->nth_weekdays |= BIT((day.nth - 1) * WEEK_DAYS + day.weekday);
    }
}

static bool has_month(const struct cron *cron, const struct month *month)
{
    return (cron->months & BIT(month->date.month)) != 0;
}

/* Returns the days that weekdays with an offset, such as tue#2+2, yield for `month`. An offset can lead out of the
 * month, so the set is shifted: bit CRON_OFFSET_DAYS + n stands for day n. */
static uint64_t offset_days_of(const struct cron *cron, const struct month *month)
{
    if (!has_month(cron, month)) {
        return 0;
    }
    uint64_t days = 0;
    int weekday_zero = calendar_weekday(month->day_zero);
    for (int first = 1; first <= WEEK_DAYS; first++) {
        const uint16_t *offsets = cron->offsets[(weekday_zero + first) % WEEK_DAYS];
        int count = 1 + (month->length - first) / WEEK_DAYS;
        for (int nth = 1; nth <= count; nth++) {
            days |= (uint64_t)offsets[nth] << (first + (nth - 1) * WEEK_DAYS);
        }
        days |= (uint64_t)offsets[0] << (first + (count - 1) * WEEK_DAYS);
    }
    return days;
}

/* Returns the days of `month` that match a weekday with an offset. This includes the days that an offset moves into
 * `month` from the previous or the next month. */
static uint64_t days_by_offset(const struct cron *cron, const struct month *month)
{
    struct month before = *month;
    struct month after = *month;
    month_retreat(&before);
    month_advance(&after);
    uint64_t days = offset_days_of(cron, &before) >> before.length | offset_days_of(cron, month) |
                    offset_days_of(cron, &after) << month->length;
    return days >> CRON_OFFSET_DAYS;
}

/* Returns the set of matching days of `month` that lie between the days `first` and `last`, inclusive. The month must
 * overlap that range. */
static uint64_t matching_days(const struct cron *cron, const struct month *month, int64_t first, int64_t last)
{
    uint64_t by_weekday = cron->has_offsets ? days_by_offset(cron, month) : 0;
    if (by_weekday == 0 && !has_month(cron, month)) {
        return 0;
    }
    int first_weekday = calendar_weekday(month->day_zero + 1);
    uint64_t by_date = days_by_date(cron, month->length, first_weekday);
    if (has_month(cron, month)) {
        by_weekday |= days_by_weekday(cron, month->length, first_weekday);
    } else if (cron->either_day) {
        by_date = 0;
    }
    uint64_t range = BIT(MIN(last - month->day_zero, month->length) + 1) - BIT(MAX(first - month->day_zero, 1));
    return (cron->either_day ? by_date | by_weekday : by_date & by_weekday) & range;
}

bool cron_days_first(const struct cron *cron, int64_t first, int64_t last, int64_t *day)
{
    for (struct month month = month_of(first); first <= last && month.day_zero < last; month_advance(&month)) {
        uint64_t days = matching_days(cron, &month, first, last);
        if (days != 0) {
            *day = month.day_zero + __builtin_ctzll(days);
            return true;
        }
    }
    return false;
}

bool cron_days_last(const struct cron *cron, int64_t first, int64_t last, int64_t *day)
{
    for (struct month month = month_of(last); first <= last && month.day_zero + month.length >= first;
         month_retreat(&month)) {
        uint64_t days = matching_days(cron, &month, first, last);
        if (days != 0) {
            *day = month.day_zero + 63 - __builtin_clzll(days);
            return true;
        }
    }
    return false;
}

uint64_t cron_days_count(const struct cron *cron, int64_t first, int64_t last)
{
    uint64_t count = 0;
    for (struct month month = month_of(first); first <= last && month.day_zero < last; month_advance(&month)) {
        count += (uint64_t)__builtin_popcountll(matching_days(cron, &month, first, last));
    }
    return count;
}
