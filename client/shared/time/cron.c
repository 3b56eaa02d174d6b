/* Computes the firings of a cron expression. Instants are Unix times, and local times (zone.h) are in seconds too. A
 * span is the time between two clock changes. cron.h has the rules for times that such a change skips or repeats. */
#include "shared/time/cron.h"

#include <sys/param.h>

#include "shared/time/calendar.h"
#include "shared/time/cron_days.h"

enum { DAY_S = 86400, HOUR_S = 3600, MINUTE_S = 60 };

/* ---- periods ---- */

/* Equally spaced times, which are either all local times or all Unix times. The `series_` functions search or count
 * those in the interval [`from_s`, `until_s`). */
struct series {
    int64_t first_s;
    int64_t step_s;
};

static int64_t series_count_before(struct series series, int64_t until_s)
{
    return until_s > series.first_s ? (until_s - 1 - series.first_s) / series.step_s + 1 : 0;
}

static bool series_next(struct series series, int64_t from_s, int64_t until_s, int64_t *found_s)
{
    *found_s = series.first_s + series_count_before(series, from_s) * series.step_s;
    return *found_s < until_s;
}

static bool series_latest(struct series series, int64_t from_s, int64_t until_s, int64_t *found_s)
{
    *found_s = series.first_s + (series_count_before(series, until_s) - 1) * series.step_s;
    return *found_s >= MAX(from_s, series.first_s);
}

static uint64_t series_count(struct series series, int64_t from_s, int64_t until_s)
{
    return from_s < until_s ? (uint64_t)(series_count_before(series, until_s) - series_count_before(series, from_s))
                            : 0;
}

static struct series local_series(const struct cron *cron)
{
    return (struct series){cron->at_local_s, cron->period_s};
}

static bool counts_elapsed_time(const struct cron *cron)
{
    return cron->kind == CRON_PERIOD && cron->period_s % DAY_S != 0;
}

static struct series elapsed_series(const struct cron *cron, const struct zone *zone)
{
    return (struct series){zone_instant(zone, cron->at_local_s), cron->period_s};
}

/* ---- local time ---- */

/* The index of the lowest set bit at or above `from`, or -1 if there is none. */
static int bit_from(uint64_t bits, int64_t from)
{
    bits = from < 64 ? bits >> from << from : 0;
    return bits != 0 ? __builtin_ctzll(bits) : -1;
}

/* The index of the highest set bit at or below `until`, or -1 if there is none. `until` must be less than 63. */
static int bit_until(uint64_t bits, int64_t until)
{
    bits &= (UINT64_C(1) << (until + 1)) - 1;
    return bits != 0 ? 63 - __builtin_clzll(bits) : -1;
}

/* The first matching time of day at or after `from_s`, or -1 if there is none. Both are seconds since midnight. */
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

/* The last matching time of day at or before `until_s`, or -1 if there is none. Both are seconds since midnight. */
static int64_t last_second_in_day(const struct cron *cron, int64_t until_s)
{
    int64_t hour = until_s / HOUR_S;
    int64_t minute = until_s / MINUTE_S % 60;
    bool has_hour = cron->hours >> hour & 1;
    int second = has_hour && (cron->minutes >> minute & 1) ? bit_until(cron->seconds, until_s % MINUTE_S) : -1;
    if (second < 0) {
        second = bit_until(cron->seconds, 59);
        minute = has_hour ? bit_until(cron->minutes, minute - 1) : -1;
    }
    if (minute < 0) {
        minute = bit_until(cron->minutes, 59);
        hour = bit_until(cron->hours, hour - 1);
    }
    return hour < 0 ? -1 : hour * HOUR_S + minute * MINUTE_S + second;
}

static bool is_at_between(const struct cron *cron, int64_t from_s, int64_t until_s)
{
    return cron->kind == CRON_AT && cron->at_local_s >= from_s && cron->at_local_s < until_s;
}

/* Finds the first matching local time in [`from_s`, `until_s`), which are local times too. */
static bool local_next(const struct cron *cron, int64_t from_s, int64_t until_s, int64_t *found_s)
{
    if (cron->kind == CRON_PERIOD) {
        return series_next(local_series(cron), from_s, until_s, found_s);
    }
    if (cron->kind != CRON_REPEATING) {
        *found_s = cron->at_local_s;
        return is_at_between(cron, from_s, until_s);
    }
    int64_t first_day = calendar_day_of(from_s);
    int64_t second = second_in_day(cron, from_s - first_day * DAY_S);
    int64_t day;
    if (!cron_days_first(cron, second < 0 ? first_day + 1 : first_day, calendar_day_of(until_s - 1), &day)) {
        return false;
    }
    *found_s = day * DAY_S + (day == first_day ? second : second_in_day(cron, 0));
    return *found_s < until_s;
}

/* Finds the last matching local time in [`from_s`, `until_s`), which are local times too. */
static bool local_latest(const struct cron *cron, int64_t from_s, int64_t until_s, int64_t *found_s)
{
    if (cron->kind == CRON_PERIOD) {
        return series_latest(local_series(cron), from_s, until_s, found_s);
    }
    if (cron->kind != CRON_REPEATING) {
        *found_s = cron->at_local_s;
        return is_at_between(cron, from_s, until_s);
    }
    int64_t last_day = calendar_day_of(until_s - 1);
    int64_t second = last_second_in_day(cron, until_s - 1 - last_day * DAY_S);
    int64_t day;
    if (!cron_days_last(cron, calendar_day_of(from_s), second < 0 ? last_day - 1 : last_day, &day)) {
        return false;
    }
    *found_s = day * DAY_S + (day == last_day ? second : last_second_in_day(cron, DAY_S - 1));
    return *found_s >= from_s;
}

static uint64_t bits_below(uint64_t bits, int64_t limit)
{
    return (uint64_t)__builtin_popcountll(bits & ((UINT64_C(1) << limit) - 1));
}

/* The number of matching times of day before `until_s`, which is in seconds since midnight and at most DAY_S. */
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

/* The number of matching local times that are before the local time `until_s` and on the same day. */
static uint64_t count_today(const struct cron *cron, int64_t until_s)
{
    int64_t day = calendar_day_of(until_s);
    return cron_days_count(cron, day, day) * count_in_day(cron, until_s - day * DAY_S);
}

/* The number of matching local times in [`from_s`, `until_s`). `from_s` must not be after `until_s`. */
static uint64_t local_count(const struct cron *cron, int64_t from_s, int64_t until_s)
{
    if (cron->kind == CRON_PERIOD) {
        return series_count(local_series(cron), from_s, until_s);
    }
    if (cron->kind != CRON_REPEATING) {
        return is_at_between(cron, from_s, until_s);
    }
    uint64_t days = cron_days_count(cron, calendar_day_of(from_s), calendar_day_of(until_s) - 1);
    return days * count_in_day(cron, DAY_S) + count_today(cron, until_s) - count_today(cron, from_s);
}

/* ---- instants ---- */

static int64_t span_end_s(const struct zone *zone, int i)
{
    return i + 1 < zone->count ? zone->spans[i + 1].from_s : zone->end_s;
}

/* The earliest local time in `span` at which the expression may fire after the instant `after_s`. Unless
 * `follows_clock` is set, this skips the local times that are repeated because the clock went back. */
static int64_t span_first_local_s(const struct cron *cron, const struct zone_span *span, int64_t after_s)
{
    int64_t from_s = MAX(after_s + 1, span->from_s) + span->offset_s;
    return cron->follows_clock ? from_s : MAX(from_s, span->shown_s);
}

/* Whether the expression fires at the start of `span`, to make up for a matching time that was skipped when the clock
 * went forward. */
static bool span_makes_up(const struct cron *cron, const struct zone_span *span)
{
    int64_t begin_local_s = span->from_s + span->offset_s;
    int64_t found_s;
    return !cron->follows_clock && span->shown_s < begin_local_s &&
           local_next(cron, span->shown_s, begin_local_s, &found_s);
}

bool cron_next(const struct cron *cron, const struct zone *zone, int64_t after_s, int64_t *next_s)
{
    if (counts_elapsed_time(cron)) {
        int64_t found_s;
        bool is_found = series_next(elapsed_series(cron, zone), after_s + 1, zone->end_s, &found_s);
        if (is_found) {
            *next_s = found_s;
        }
        return is_found;
    }
    for (int i = zone_span_at(zone, after_s + 1); i < zone->count && span_end_s(zone, i) > after_s + 1; i++) {
        const struct zone_span *span = &zone->spans[i];
        int64_t found_s;
        if (span->from_s > after_s && span_makes_up(cron, span)) {
            *next_s = span->from_s;
            return true;
        }
        if (local_next(cron, span_first_local_s(cron, span, after_s), span_end_s(zone, i) + span->offset_s, &found_s)) {
            *next_s = found_s - span->offset_s;
            return true;
        }
    }
    return false;
}

bool cron_latest(const struct cron *cron, const struct zone *zone, int64_t after_s, int64_t until_s, int64_t *latest_s)
{
    if (counts_elapsed_time(cron)) {
        int64_t found_s;
        bool is_found =
            series_latest(elapsed_series(cron, zone), after_s + 1, MIN(until_s, zone->end_s - 1) + 1, &found_s);
        if (is_found) {
            *latest_s = found_s;
        }
        return is_found;
    }
    for (int i = zone_span_at(zone, until_s); i >= 0 && span_end_s(zone, i) > after_s + 1; i--) {
        const struct zone_span *span = &zone->spans[i];
        int64_t end_local_s = MIN(span_end_s(zone, i), until_s + 1) + span->offset_s;
        int64_t found_s;
        if (local_latest(cron, span_first_local_s(cron, span, after_s), end_local_s, &found_s)) {
            *latest_s = found_s - span->offset_s;
            return true;
        }
        if (span->from_s > after_s && span_makes_up(cron, span)) {
            *latest_s = span->from_s;
            return true;
        }
    }
    return false;
}

/* Counts span by span. Only a span's first firing can be one that makes up for a skipped time, so `cron_next` finds
 * that firing, and `local_count` counts the rest of the span. */
uint64_t cron_count(const struct cron *cron, const struct zone *zone, int64_t after_s, int64_t until_s)
{
    if (counts_elapsed_time(cron)) {
        return series_count(elapsed_series(cron, zone), after_s + 1, MIN(until_s, zone->end_s - 1) + 1);
    }
    uint64_t count = 0;
    int64_t first_s;
    while (cron_next(cron, zone, after_s, &first_s) && first_s <= until_s) {
        int i = zone_span_at(zone, first_s);
        int64_t offset_s = zone->spans[i].offset_s;
        after_s = MIN(span_end_s(zone, i) - 1, until_s);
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
