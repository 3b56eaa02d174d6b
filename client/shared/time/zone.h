/* zone: the UTC offsets of one time zone, as a table of spans between two clock changes. Thread-safe. */
#ifndef BATON_SHARED_TIME_ZONE_H
#define BATON_SHARED_TIME_ZONE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* A table reaches 12 years back and ahead: from 29 February 2096 to the next are 8. No zone changes more than four times a
 * year. */
enum { ZONE_SPANS = 100, ZONE_NAME_BYTES = 64, ZONE_REACH_DAYS = 12 * 366 };

/* "Local" is what the clock on the wall shows, counted like Unix time: 0 is 1970-01-01 00:00 there. */
struct zone_span {
    int64_t from_s;   /* Unix time; until the next span begins */
    int64_t offset_s; /* local = Unix time + offset */
    /* The local time before which everything was shown, or has to count as if: behind the span's beginning when the clock
     * went back (the minutes between them come a second time), ahead of it never, before it when the clock went forward
     * (the minutes between them never come). */
    int64_t shown_s;
};

/* A span from before the table. A period may count from a local time that long ago. */
struct zone_past_span {
    uint32_t end_s;
    int32_t offset_s;
};
enum { ZONE_PAST_SPANS = 256 };

struct zone {
    char name[ZONE_NAME_BYTES];
    int64_t made_s; /* from what time it was made */
    int64_t end_s;  /* nothing is known from here on */
    int count;
    struct zone_span spans[ZONE_SPANS];
    int past_count;
    struct zone_past_span past[ZONE_PAST_SPANS]; /* from 1970 to the first of `spans` */
};

/* `name` as in TZDIR or /usr/share/zoneinfo ("Europe/Berlin"), or "UTC", which needs no files; letter case doesn't matter.
 * False: `why` is a sentence's end. */
bool zone_make(struct zone *zone, const char *name, int64_t now_s, char *why, size_t why_size);

struct stat;

/* The status of the zone's file. False: there is none. */
bool zone_stat(const char *name, struct stat *status);

/* The name of this host's zone: from TZ if `obeys_tz`, else from /etc/localtime, else from /etc/timezone. A name whose
 * offsets differ from those in use is skipped. zone_make has yet to check it. False: `why` says what is wrong. */
bool zone_host_name(bool obeys_tz, char name[ZONE_NAME_BYTES], char *why, size_t why_size);

/* The index of the span that holds `at_s`; 0 before the table. */
int zone_span_at(const struct zone *zone, int64_t at_s);

/* Local time less Unix time, at an instant within the table. */
int64_t zone_offset(const struct zone *zone, int64_t at_s);

/* The first instant at which the clock shows `local_s` or a later time, from 1970 to the table's end. */
int64_t zone_instant(const struct zone *zone, int64_t local_s);

#endif
