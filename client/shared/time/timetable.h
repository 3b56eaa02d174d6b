/* timetable: computes when a job is due, from a cron expression in a time zone or from a fixed period. Pure.
 *
 * A cron text may also be a *list* of expressions, as in "0 12 * * *; 30 17 * * *". A list fires at each instant at
 * which at least one of its expressions fires, and each expression keeps its own rule for clock changes.
 *
 * A firing is identified by its planned time, a Unix time in whole seconds that is the same on every node. */
#ifndef BATON_SHARED_TIME_TIMETABLE_H
#define BATON_SHARED_TIME_TIMETABLE_H

#include <stddef.h>
#include <stdint.h>

#include "shared/time/cron.h"

enum {
    TIMETABLE_EARLY_MS = 60000,
    TIMETABLE_AT_WINDOW_MS = 3600000, /* how late an @at firing may start by default */
    TIMETABLE_PARTS = 8,              /* the most expressions in a list */
    TIMETABLE_TEXT_BYTES = 513,       /* the longest cron text that the service stores, and a terminator */
};

/* Only the first expression of a list is kept in parsed form. The others are parsed again for each computation, so that
 * the many timetables with one expression need no room for eight. */
struct timetable {
    int64_t every_s; /* fires at each multiple of this since 1970-01-01T00:00:00Z; 0 if `cron` applies instead */
    struct cron cron;
    const struct zone *zone; /* borrowed */
    const char *rest;        /* borrowed: the text of a list after its first semicolon; NULL if this is no list */
    bool is_rest_marked;     /* the marker "DST=cron" applies to the expressions in `rest` */
};

/* Parses a cron expression, a list or "@every DURATION", optionally preceded by "CRON_TZ=ZONE" or "TZ=ZONE". Writes the
 * zone's name to `zone_name`, or "" if there is none. The caller must load the zone and set `timetable->zone`, and must
 * keep `text` for as long as it uses the timetable. On failure, returns false and writes an error message to `why`. */
bool timetable_parse(const char *text, struct timetable *timetable, char zone_name[ZONE_NAME_BYTES], char *why,
                     size_t why_size);

/* Parses a period such as "15m" into `every_s`. A period with a start, such as "2w from 2027-01-03 01:00", is stored in
 * `cron` instead, and `cron_spell` gives its text. */
bool timetable_parse_every(const char *text, struct timetable *timetable, char *why, size_t why_size);

/* Writes a timetable for each expression of a list to `parts`, and returns their number. Any other timetable is its own
 * only part. */
size_t timetable_split(const struct timetable *timetable, struct timetable parts[TIMETABLE_PARTS]);

/* Switches a timetable that was parsed from `text` to the rule of Debian's cron for clock changes (see cron.h), and
 * writes `text` with the marker "DST=cron" to `marked`. Returns false and leaves the timetable unchanged if `marked` is
 * too small, or if the switch would change no firing. That is so if the timetable already behaves as under that rule,
 * or if no clock change from `after_s` to `until_s` affects a time that it matches. */
bool timetable_mark_dst(struct timetable *timetable, const char *text, int64_t after_s, int64_t until_s,
                        char marked[TIMETABLE_TEXT_BYTES]);

/* Finds the first firing after `after_s`. Returns false if there is none in the years that the zone covers. */
bool timetable_next(const struct timetable *timetable, int64_t after_s, int64_t *next_s);

/* Returns that firing in milliseconds, or INT64_MAX if there is none. */
int64_t timetable_next_ms(const struct timetable *timetable, int64_t after_s);

/* Finds the last firing in (`after_s`, `until_s`]. Returns false if there is none. */
bool timetable_latest(const struct timetable *timetable, int64_t after_s, int64_t until_s, int64_t *latest_s);

/* Finds the last firing at or before `until_s`. Returns false if there is none in the years that the zone covers. */
bool timetable_previous(const struct timetable *timetable, int64_t until_s, int64_t *previous_s);

/* The number of firings in (`after_s`, `until_s`]. Neither time may be before 1970. */
uint64_t timetable_count(const struct timetable *timetable, int64_t after_s, int64_t until_s);

/* Whether the timetable fires at fixed local times: only once if a clock change repeats such a time, and at the moment
 * of the change if it skips one. False for a period that counts elapsed time, and for a cron expression that fires
 * twice in a repeated hour and not at all in a skipped one, such as @hourly (see cron.h). A list may have
 * expressions of both kinds. It counts as fixed unless an expression of the second kind fires at `at_s`. */
bool timetable_has_fixed_times(const struct timetable *timetable, int64_t at_s);

bool timetable_is_list(const struct timetable *timetable);
bool timetable_is_manual(const struct timetable *timetable);
bool timetable_is_at(const struct timetable *timetable);
bool timetable_has_start(const struct timetable *timetable); /* a period with "from" */

/* Whether the timetable is an @at whose instant is at or before `now_s`. */
bool timetable_is_spent(const struct timetable *timetable, int64_t now_s);

/* Whether the timetable has no firing after `now_s` in the years that the zone covers, although it is neither @manual
 * nor a past @at. That indicates a mistake, such as 30 February. */
bool timetable_never_fires(const struct timetable *timetable, int64_t now_s);

bool timetable_fires_at(const struct timetable *timetable, int64_t at_s);

/* Finds the firing to which a job that starts at `now_ms` belongs. That is normally the last firing up to `now_ms`. The
 * next firing is chosen instead if the start is only slightly early: by at most TIMETABLE_EARLY_MS, and at most a
 * quarter of the gap before that firing. Returns false if no firing in the years that the zone covers qualifies. */
bool timetable_name(const struct timetable *timetable, int64_t now_ms, int64_t *planned_s);

#endif
