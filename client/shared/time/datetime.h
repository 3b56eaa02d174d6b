/* datetime: parses and formats points in time, both as users type them and in RFC 3339, which the service uses. Local
 * times are in the C library's time zone. */
#ifndef BATON_SHARED_TIME_DATETIME_H
#define BATON_SHARED_TIME_DATETIME_H

#include <stddef.h>
#include <stdint.h>

#define DATETIME_FORMS "06:00, monday 06:00, 2027-01-04, 2027-01-04 06:00 or 2027-01-04T06:00:00Z"

/* Parses an RFC 3339 time as Unix time, and drops any fraction of a second. The parser is as lenient as `strptime`,
 * because users also write such times to name firings. Returns false if `text` is NULL or has another format. */
bool datetime_parse(const char *text, int64_t *at_s);

/* Parses one of DATETIME_FORMS. A time without a date, with or without a weekday, means the next such time after
 * `now_s`. A day without a time means the start of that day. A date may lie in the past, or be "yesterday", "today" or
 * "tomorrow". Returns false if `text` has none of these forms, or the date does not exist. */
bool datetime_parse_local(const char *text, int64_t now_s, int64_t *at_s);

/* Like `datetime_parse_local`, but a time without a date is the next such time after `after_s`. Words such as
 * "tomorrow" still count from `now_s`. */
bool datetime_parse_after(const char *text, int64_t now_s, int64_t after_s, int64_t *at_s);

struct datetime_span {
    int64_t first_s, last_s;
};

/* Parses the same forms as `datetime_parse_local`, but a time or weekday without a date means the last such one up to
 * `now_s`. For a day without a time, `span` covers the whole day. Otherwise it is a single second. */
bool datetime_parse_past(const char *text, int64_t now_s, struct datetime_span *span);

/* Whether `text` is a local time, whose meaning depends on the time zone. All forms except RFC 3339 are local times.
 * `text` may be NULL. */
bool datetime_is_local(const char *text);

/* Like `datetime_parse_local`, but gives the same time of day `days` days later. Returns false if `text` is not a local
 * time. */
bool datetime_parse_days_later(const char *text, int64_t now_s, int days, int64_t *at_s);

/* Whether `text` is a date or weekday without a time, and `at_s` lies on that date or weekday. */
bool datetime_names_day_of(const char *text, int64_t now_s, int64_t at_s);

/* Formats `at_s` as a local time such as "2027-01-04 06:00:00". Writes "" if it is out of range. */
void datetime_format_local(int64_t at_s, char *text, size_t size);

/* Formats `at_s` as a local time with the zone's abbreviation, such as "2027-01-04 06:00:00 CET". The parsers of local
 * times above accept this form, but only with the abbreviation of the local zone. */
void datetime_format_zoned(int64_t at_s, char *text, size_t size);

/* Reads a date and time such as "2027-01-04 06:00", with optional seconds, without applying a time zone: `*local_s`
 * counts from 1970-01-01 00:00 on the same wall clock. Returns the rest of the text, or NULL if it does not match. */
const char *datetime_read_wall_time(const char *text, int64_t *local_s);

#endif
