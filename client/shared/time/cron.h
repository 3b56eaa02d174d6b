/* cron: a cron expression, and the instants that it means. Pure: time and zone are given.
 *
 *     [second 0-59]   minute 0-59   hour 0-23   day of the month 1-31   month 1-12   day of the week 0-7 (0, 7: Sunday)
 *
 * Each field is a list of values, ranges and `*` (or `?`), each with an optional step: 0-30/10, or 5/10 for 5-59/10. Months
 * and weekdays have names (jan, January). The day of the month also takes L (the last), L-3, 15W (the nearest of Monday to
 * Friday in that month) and LW; the day of the week takes 5#2 (the second Friday) and 5L or L5 (the last). These take an
 * offset of up to 6 days, as in tue#2+2 or friL-1. The month field applies before the offset, and the day of the month after it.
 *
 * When both days are restricted, one of them is enough; a field that begins with `*` or `?`, with a step or without, counts
 * as unrestricted, as in Vixie's cron. Also @hourly, @daily (@midnight), @weekly, @monthly, @yearly (@annually).
 * "@at 2027-01-08 02:00" matches one local time, and @manual none. "@every 2w from 2027-01-03 01:00" matches that local time and
 * the same time of every 14th day after it. A period that is not whole days counts elapsed time from the first firing instead.
 *
 * When the clocks change, every node has to come to the same instants, so this is the whole rule:
 *   - An expression that follows the clock fires whenever the wall clock shows one of its times: twice in a repeated hour,
 *     and not at all in a skipped one.
 *   - Any other fires the first time that the wall clock shows such a time, and not when it is shown again after the clock
 *     went back. When the clock goes forward past one or more such times, it fires once, at the moment of the change.
 *
 * An expression follows the clock if it matches all 24 hours. After the marker "DST=cron" it does so if its minute or hour
 * field begins with `*` or `?`, which is how Debian's cron and cronie decide. */
#ifndef BATON_SHARED_TIME_CRON_H
#define BATON_SHARED_TIME_CRON_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "shared/time/zone.h"

#define CRON_BLANKS     " \t\r\n" /* between and around the fields */
#define CRON_DST_MARKER "DST=cron"

enum { CRON_OFFSET_DAYS = 6, CRON_SPELLED_BYTES = 96 };

enum cron_kind { CRON_REPEATING, CRON_AT, CRON_MANUAL, CRON_PERIOD };

struct cron {
    enum cron_kind kind;
    int64_t at_local_s; /* of CRON_AT, and the first firing of CRON_PERIOD */
    int64_t period_s;   /* of CRON_PERIOD */
    uint64_t seconds;   /* bit n: second n; and so on */
    uint64_t minutes;
    uint32_t hours;
    uint32_t days;             /* of the month, from bit 1 */
    uint32_t days_before_last; /* bit n: L-n */
    uint32_t nearest_workdays; /* bit n: nW */
    bool last_workday;         /* LW */
    uint32_t months;
    uint32_t weekdays;      /* Sunday is bit 0 */
    uint32_t last_weekdays; /* bit n: nL */
    uint64_t nth_weekdays;  /* bit 7 * (k - 1) + n: n#k */
    bool either_day;        /* one of the two days is enough */
    bool follows_clock;     /* when the clocks change */
    bool is_wildcard;       /* the minute or hour field begins with `*` or `?` */
    bool may_be_quartz;     /* has Quartz's form and a weekday by number: Quartz counts Sunday as 1 */
    bool has_offsets;
    uint16_t offsets[7][6]; /* bit CRON_OFFSET_DAYS + d of [n][k]: n#k+d, or nL+d if k is 0 */
};

/* False: `why` is a sentence that says what is wrong. */
bool cron_parse(const char *text, struct cron *cron, char *why, size_t why_size);

/* Parses what follows "@every". Without "from", only `period_s` is set, and the kind is not CRON_PERIOD. */
bool cron_parse_period(const char *text, struct cron *cron, char *why, size_t why_size);

/* The one spelling of a CRON_AT or CRON_PERIOD. Returns `text`. */
const char *cron_spell(const struct cron *cron, char text[CRON_SPELLED_BYTES]);

/* The first firing after `after_s`. False: none within the zone's table. */
bool cron_next(const struct cron *cron, const struct zone *zone, int64_t after_s, int64_t *next_s);

/* The last firing after `after_s` and not after `until_s`. False: none within the zone's table. */
bool cron_latest(const struct cron *cron, const struct zone *zone, int64_t after_s, int64_t until_s, int64_t *latest_s);

/* The number of firings after `after_s` and not after `until_s`, within the zone's table. */
uint64_t cron_count(const struct cron *cron, const struct zone *zone, int64_t after_s, int64_t until_s);

/* Whether the expression matches a local time that a change of the clocks skips or repeats. It considers the changes up to
 * `until_s` that come after `after_s`, or whose repeated time lasts beyond it. */
bool cron_meets_clock_change(const struct cron *cron, const struct zone *zone, int64_t after_s, int64_t until_s);

#endif
