/* cron: parses a cron expression, and computes the instants at which it fires. Pure: the caller passes the time and the
 * time zone.
 *
 *     [second 0-59]   minute 0-59   hour 0-23   day of the month 1-31   month 1-12   day of the week 0-7
 *
 * Each field is a list of values, ranges and `*` (or `?`), each with an optional step: 0-30/10, or 5/10 for 5-59/10.
 * Months and weekdays have names (jan, January), and Sunday is 0 or 7.
 *
 * The day of the month also takes L (the last day), L-3, 15W (the working day, Monday to Friday, that is nearest to the
 * 15th within that month) and LW. The day of the week also takes 5#2 (the second Friday) and 5L or L5 (the last
 * Friday). These weekday forms may have an offset of up to 6 days, as in tue#2+2 or friL-1. The month field applies to
 * the date without the offset, and the day-of-month field to the date with the offset.
 *
 * If both day fields are restricted, a day needs to match only one of them. Otherwise it must match both. As in Vixie
 * cron, a field that begins with `*` or `?` counts as unrestricted, even if it has a step.
 *
 * The other forms are:
 *   - @hourly, @daily (@midnight), @weekly, @monthly and @yearly (@annually), as in cron.
 *   - "@at 2027-01-08 02:00", which matches one local time, and @manual, which matches none.
 *   - "@every 2w from 2027-01-03 01:00", which matches that local time and the same time on every 14th day after it. A
 *     period that is not a whole number of days counts elapsed time from the first firing instead.
 *
 * Every node must compute the same instants when the clocks change, so these are the complete rules:
 *   - An expression that *follows the clock* fires whenever the wall clock shows a matching time: twice in a repeated
 *     hour, and not at all in a skipped one.
 *   - Any other expression fires when the wall clock first shows a matching time, and not when that time is repeated.
 *     If the clock goes forward past one or more matching times, it fires once, at the moment of the change.
 *
 * By default, an expression follows the clock if it matches all 24 hours. With the marker "DST=cron", it follows the
 * clock if its minute or hour field begins with `*` or `?`, which is the rule of Debian's cron and cronie. */
#ifndef BATON_SHARED_TIME_CRON_H
#define BATON_SHARED_TIME_CRON_H

#include <stddef.h>
#include <stdint.h>

#include "shared/time/zone.h"

#define CRON_BLANKS     " \t\r\n" /* the characters allowed between and around the fields */
#define CRON_DST_MARKER "DST=cron"

enum { CRON_OFFSET_DAYS = 6, CRON_SPELLED_BYTES = 96 };

enum cron_kind { CRON_REPEATING, CRON_AT, CRON_MANUAL, CRON_PERIOD };

struct cron {
    enum cron_kind kind;
    int64_t at_local_s; /* the local time of CRON_AT, or of the first firing of CRON_PERIOD */
    int64_t period_s;   /* the period of CRON_PERIOD */
    uint64_t seconds;   /* bit n is set if second n matches; the other fields work alike */
    uint64_t minutes;
    uint32_t hours;
    uint32_t days;             /* bit n: day n of the month */
    uint32_t days_before_last; /* bit n: L-n */
    uint32_t nearest_workdays; /* bit n: nW */
    bool last_workday;         /* LW */
    uint32_t months;
    uint32_t weekdays;      /* Sunday is bit 0 */
    uint32_t last_weekdays; /* bit n: nL */
    uint64_t nth_weekdays;  /* bit 7 * (k - 1) + n: n#k */
    bool either_day;        /* both day fields are restricted, so a day needs to match only one */
    bool follows_clock;     /* selects the rule for clock changes; see the top of this file */
    bool is_wildcard;       /* the minute or hour field begins with `*` or `?` */
    /* `may_be_quartz` is set if the expression looks like one for Quartz, which counts Sunday as 1: it has six fields,
     * `?` as the day of the month, and a weekday given as a number. */
    bool may_be_quartz;
    bool has_offsets;
    /* The weekdays that have an offset, such as tue#2+2. `offsets[n][k]` is for the k-th weekday n of the month, or for
     * the last one if k is 0. Bit CRON_OFFSET_DAYS + d is set for an offset of d days, which may be negative. */
    uint16_t offsets[7][6];
};

/* Parses an expression into `cron`. On failure, returns false and writes an error message to `why`. */
bool cron_parse(const char *text, struct cron *cron, char *why, size_t why_size);

/* Parses the text after "@every". If the text has no "from", only `period_s` is set, and `kind` is not CRON_PERIOD. */
bool cron_parse_period(const char *text, struct cron *cron, char *why, size_t why_size);

/* Writes the canonical spelling of a CRON_AT or CRON_PERIOD expression to `text`, and returns `text`. */
const char *cron_spell(const struct cron *cron, char text[CRON_SPELLED_BYTES]);

/* Finds the first firing after `after_s`. Returns false if there is none in the years that `zone` covers. */
bool cron_next(const struct cron *cron, const struct zone *zone, int64_t after_s, int64_t *next_s);

/* Finds the last firing in (`after_s`, `until_s`]. Returns false if there is none in the years that `zone` covers. */
bool cron_latest(const struct cron *cron, const struct zone *zone, int64_t after_s, int64_t until_s, int64_t *latest_s);

/* The number of firings in (`after_s`, `until_s`], within the years that `zone` covers. */
uint64_t cron_count(const struct cron *cron, const struct zone *zone, int64_t after_s, int64_t until_s);

/* Whether the expression matches a local time that a clock change skips or repeats. Considers the changes in
 * (`after_s`, `until_s`], and an earlier change if the time that it repeats lasts beyond `after_s`. */
bool cron_meets_clock_change(const struct cron *cron, const struct zone *zone, int64_t after_s, int64_t until_s);

#endif
