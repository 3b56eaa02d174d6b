/* zone: the UTC offsets of one time zone, as a table of spans. A span is the time between two clock changes.
 * Thread-safe. */
#ifndef BATON_SHARED_TIME_ZONE_H
#define BATON_SHARED_TIME_ZONE_H

#include <stddef.h>
#include <stdint.h>

/* A zone's table covers 12 years into the past and the future. Even a timetable for 29 February thus has a firing in
 * it, since leap days are at most 8 years apart (2096 to 2104). ZONE_SPANS suffices because no zone changes its offset
 * more than four times a year. */
enum { ZONE_SPANS = 100, ZONE_NAME_BYTES = 64, ZONE_REACH_DAYS = 12 * 366 };

/* A stretch of time in which the UTC offset is constant. A *local time* is the reading of the zone's wall clock, in
 * seconds since that clock showed 1970-01-01 00:00. */
struct zone_span {
    int64_t from_s;   /* the span's start in Unix time; it lasts until the next span begins */
    int64_t offset_s; /* local = Unix time + offset */
    /* The latest local time that the clock had reached before this span. If the clock went back, `shown_s` is later
     * than the span's start in local time, and the times between the two are repeated. If the clock went forward,
     * `shown_s` is earlier, and the times between the two are skipped. In the first span, the two are equal. */
    int64_t shown_s;
};

/* A span that lies before those in `zone.spans`. It is needed because a period ("@every … from") may start at a local
 * time that long ago. */
struct zone_past_span {
    uint32_t end_s;
    int32_t offset_s;
};
enum { ZONE_PAST_SPANS = 256 };

struct zone {
    char name[ZONE_NAME_BYTES];
    int64_t made_s; /* the `now_s` for which the table was built */
    int64_t end_s;  /* the end of the table; later offsets are unknown */
    int count;
    struct zone_span spans[ZONE_SPANS];
    int past_count;
    struct zone_past_span past[ZONE_PAST_SPANS]; /* the spans from 1970 to the start of `spans` */
};

/* Whether `name` is "UTC" or "Etc/UTC", in any letter case. No file is read for these names: an image may have no
 * tzdata, and a mount on /etc/localtime follows the link and covers Etc/UTC with another zone's rules. */
bool zone_is_utc(const char *name);

/* Whether two names differ only in letter case, or are both names of UTC. */
bool zone_names_match(const char *a, const char *b);

/* Builds the table of the zone `name` for the years around `now_s`. `name` is a path below TZDIR or
 * /usr/share/zoneinfo, such as "Europe/Berlin", a link in that folder's tzdata.zi, such as "US/Eastern", or a name of
 * UTC, which needs no file. Letter case doesn't matter. On failure, returns false and writes the reason to `why`,
 * worded so that it can end the caller's message. */
bool zone_make(struct zone *zone, const char *name, int64_t now_s, char *why, size_t why_size);

/* Whether the zone `name` has a file of its own. The C library, and so cron, knows no other zones. */
bool zone_has_file(const char *name);

struct stat;

/* Calls `stat` on the file from which `zone_make` reads the zone `name`. Returns false if there is no such file. */
bool zone_stat(const char *name, struct stat *status);

/* Finds the name of this host's time zone: in TZ if it is set and `obeys_tz` is true, else from the link
 * /etc/localtime, else in /etc/timezone, else UTC. Except for a plain name in TZ, a name is skipped if its offsets
 * differ from those of the zone file in use. The name may still be invalid, which `zone_make` detects. On failure,
 * returns false and writes the reason to `why`. */
bool zone_host_name(bool obeys_tz, char name[ZONE_NAME_BYTES], char *why, size_t why_size);

/* The index of the span that contains `at_s`, or 0 if `at_s` is before the first span. */
int zone_span_at(const struct zone *zone, int64_t at_s);

/* The UTC offset (local time minus Unix time) at `at_s`, which must lie within the table. */
int64_t zone_offset(const struct zone *zone, int64_t at_s);

/* Converts a local time to Unix time: returns the first instant at which the zone's clock shows `local_s` or a later
 * time. Works from 1970 to the end of the table. */
int64_t zone_instant(const struct zone *zone, int64_t local_s);

#endif
