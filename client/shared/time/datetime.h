/* datetime: points in time as people type them, and as the service writes them. Local times are in the zone that libc uses. */
#ifndef BATON_SHARED_TIME_DATETIME_H
#define BATON_SHARED_TIME_DATETIME_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define DATETIME_FORMS "06:00, monday 06:00, 2027-01-04, 2027-01-04 06:00 or 2027-01-04T06:00:00Z"

/* RFC 3339 as Unix time; a fraction of a second is dropped. It is as lenient as strptime, because users name
 * firings with it. False: `text` is NULL or something else. */
bool datetime_parse(const char *text, int64_t *at_s);

/* One of DATETIME_FORMS. A time, with or without a weekday, is the next such one after `now_s`. A day without a time means its
 * beginning, and a date may lie in the past or be "yesterday", "today" or "tomorrow".
 * False: it is none of these, or no such date exists. */
bool datetime_parse_local(const char *text, int64_t now_s, int64_t *at_s);

/* The same, but a time without a date is the next one after `after_s`. "tomorrow" still counts from `now_s`. */
bool datetime_parse_after(const char *text, int64_t now_s, int64_t after_s, int64_t *at_s);

struct datetime_span {
    int64_t first_s, last_s;
};

/* The same forms, looking back: a time or weekday is the last such one up to `now_s`. A day without a time
 * means all of it. */
bool datetime_parse_past(const char *text, int64_t now_s, struct datetime_span *span);

/* Whether `text` has one of the forms that depend on the time zone, which RFC 3339 doesn't. It may be NULL. */
bool datetime_is_local(const char *text);

/* Like datetime_parse_local, but gives the same time of day `days` later. False: `text` is not a local time. */
bool datetime_parse_days_later(const char *text, int64_t now_s, int days, int64_t *at_s);

/* Whether `text` is a date or weekday without a time, and `at_s` lies on that date or weekday. */
bool datetime_names_day_of(const char *text, int64_t now_s, int64_t at_s);

/* "2027-01-04 06:00:00", or "" if it is out of range. */
void datetime_format_local(int64_t at_s, char *text, size_t size);

/* "2027-01-04 06:00:00 CET". The functions above read that form back, but accept no other zone than the local one. */
void datetime_format_zoned(int64_t at_s, char *text, size_t size);

/* Reads "2027-01-04 06:00", with optional seconds, as seconds since 1970-01-01 00:00 in the same time zone. Returns the text
 * after it, or NULL. */
const char *datetime_read_wall_time(const char *text, int64_t *local_s);

#endif
