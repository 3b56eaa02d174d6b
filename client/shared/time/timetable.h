/* timetable: when a job is due, by a cron line in a time zone or by a period. Pure.
 *
 * Firings are Unix times in whole seconds, the same on every node: that is what tells a firing from the next one. */
#ifndef BATON_SHARED_TIME_TIMETABLE_H
#define BATON_SHARED_TIME_TIMETABLE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "shared/time/cron.h"

enum {
    TIMETABLE_EARLY_MS = 60000,
    TIMETABLE_AT_WINDOW_MS = 3600000, /* the default window of @at */
    TIMETABLE_MARKED_BYTES = 257,     /* the service stores expressions of up to 256 bytes */
};

struct timetable {
    int64_t every_s; /* at each multiple of it since 1970-01-01T00:00:00Z; 0: by `cron` */
    struct cron cron;
    const struct zone *zone; /* borrowed */
};

/* Parses a cron expression or "@every DURATION", optionally after "CRON_TZ=ZONE" or "TZ=ZONE". `zone_name` gets that name, or
 * "": the caller sets timetable->zone. False: `why` says what is wrong. */
bool timetable_parse(const char *text, struct timetable *timetable, char zone_name[ZONE_NAME_BYTES], char *why,
                     size_t why_size);

/* Parses a period such as "15m". One with a start, "2w from 2027-01-03 01:00", is an expression: cron_spell gives its text. */
bool timetable_parse_every(const char *text, struct timetable *timetable, char *why, size_t why_size);

/* Makes a timetable that was parsed from `text` fire as Debian's cron does when the clocks change, and writes the expression
 * that says so to `marked`. False, without a change: the two rules agree from `after_s` to `until_s` in the timetable's zone,
 * or the expression would become too long. */
bool timetable_mark_dst(struct timetable *timetable, const char *text, int64_t after_s, int64_t until_s,
                        char marked[TIMETABLE_MARKED_BYTES]);

/* The first firing after `after_s`. False: none that is known of. */
bool timetable_next(const struct timetable *timetable, int64_t after_s, int64_t *next_s);

/* The last firing after `after_s` and not after `until_s`. False: none. */
bool timetable_latest(const struct timetable *timetable, int64_t after_s, int64_t until_s, int64_t *latest_s);

/* The last firing that is not after `until_s`. False: none within the zone's table. */
bool timetable_previous(const struct timetable *timetable, int64_t until_s, int64_t *previous_s);

/* The number of firings after `after_s` and not after `until_s`, neither of which is before 1970. */
uint64_t timetable_count(const struct timetable *timetable, int64_t after_s, int64_t until_s);

/* Whether it names times of the day, each of which fires once, rather than following the time that passes. */
bool timetable_has_fixed_times(const struct timetable *timetable);

bool timetable_is_manual(const struct timetable *timetable);
bool timetable_is_at(const struct timetable *timetable);
bool timetable_has_start(const struct timetable *timetable); /* a period with "from" */

/* Whether it is an @at whose instant is not after `now_s`. */
bool timetable_is_spent(const struct timetable *timetable, int64_t now_s);

/* Whether it has no firing within the zone's table by mistake, that is, without being @manual or spent. */
bool timetable_never_fires(const struct timetable *timetable, int64_t now_s);

bool timetable_fires_at(const struct timetable *timetable, int64_t at_s);

/* The firing that a start at `now_ms` belongs to: the newest one that is at most `early` ahead, where `early` is the smaller of
 * TIMETABLE_EARLY_MS and a quarter of the gap before that firing. False: none within the zone's table. */
bool timetable_name(const struct timetable *timetable, int64_t now_ms, int64_t *planned_s);

#endif
