#include "shared/time/datetime.h"

#include <stdio.h>
#include <string.h>
#include <strings.h>
#include <time.h>

#include "shared/time/calendar.h"
#include "shared/time/tz_variable.h"

enum { ZONE_LABEL_BYTES = 32 };

/* Each `read_` function returns the text after what it has read, or NULL if the text does not match. Those that can
 * follow another call also accept NULL as `text`, so that calls can be chained. */

static const char *read_number(const char *text, int digits, int most, int *number)
{
    *number = 0;
    for (int i = 0; i < digits; i++, text++) {
        if (text == nullptr || *text < '0' || *text > '9') {
            return nullptr;
        }
        *number = *number * 10 + (*text - '0');
    }
    return *number <= most ? text : nullptr;
}

static const char *read_one_of(const char *text, const char *characters)
{
    return text != nullptr && *text != 0 && strchr(characters, *text) != nullptr ? text + 1 : nullptr;
}

static const char *read_date(const char *text, struct date *date)
{
    int year;
    text = read_one_of(read_number(text, 4, 9999, &year), "-");
    text = read_one_of(read_number(text, 2, 12, &date->month), "-");
    text = read_number(text, 2, 31, &date->day);
    date->year = year;
    return text != nullptr && date->month > 0 && date->day > 0 && date->day <= calendar_month_length(*date) ? text
                                                                                                            : nullptr;
}

/* Reads H:MM, HH:MM or HH:MM:SS as seconds since midnight. */
static const char *read_time(const char *text, int *seconds)
{
    int hour;
    int minute;
    int second = 0;
    text = read_number(text, text != nullptr && text[0] != 0 && text[1] == ':' ? 1 : 2, 23, &hour);
    text = read_number(read_one_of(text, ":"), 2, 59, &minute);
    if (read_one_of(text, ":") != nullptr) {
        text = read_number(text + 1, 2, 59, &second);
    }
    *seconds = hour * 3600 + minute * 60 + second;
    return text;
}

/* Reads a weekday's name, or a prefix of it with at least three letters. Sunday is 0. */
static const char *read_weekday(const char *text, int *weekday)
{
    static const char *const names[] = {"sunday", "monday", "tuesday", "wednesday", "thursday", "friday", "saturday"};
    size_t len = strcspn(text, " ");
    for (int i = 0; i < 7; i++) {
        if (len >= 3 && strncasecmp(text, names[i], len) == 0) {
            *weekday = i;
            return text + len;
        }
    }
    return nullptr;
}

bool datetime_parse(const char *text, int64_t *at_s)
{
    struct tm parts = {0};
    const char *rest = text != nullptr ? strptime(text, "%Y-%m-%d", &parts) : nullptr;
    if (rest == nullptr || rest[0] == 0 || strchr("Tt ", rest[0]) == nullptr) {
        return false;
    }
    rest = strptime(rest + 1, "%H:%M:%S", &parts);
    if (rest != nullptr && rest[0] == '.') {
        rest += 1 + strspn(rest + 1, "0123456789");
    }
    rest = rest != nullptr ? strptime(strcmp(rest, "z") == 0 ? "Z" : rest, "%z", &parts) : nullptr;
    if (rest == nullptr || rest[0] != 0) {
        return false;
    }
    long offset_s = parts.tm_gmtoff;
    *at_s = (int64_t)timegm(&parts) - offset_s;
    return true;
}

const char *datetime_read_wall_time(const char *text, int64_t *local_s)
{
    struct date date;
    int seconds;
    text = read_one_of(read_date(text, &date), " \tT");
    if (text == nullptr) {
        return nullptr;
    }
    text = read_time(text + strspn(text, " \t"), &seconds);
    *local_s = calendar_days(date) * CALENDAR_DAY_S + seconds;
    return text;
}

static int64_t local_instant(struct date date, int seconds)
{
    return mktime(&(struct tm){.tm_year = (int)date.year - 1900,
                               .tm_mon = date.month - 1,
                               .tm_mday = date.day,
                               .tm_hour = seconds / 3600,
                               .tm_min = seconds / 60 % 60,
                               .tm_sec = seconds % 60,
                               .tm_isdst = -1});
}

static int64_t local_day(int64_t at_s)
{
    struct tm local;
    return calendar_day_of(localtime_r(&(time_t){at_s}, &local) != nullptr ? at_s + local.tm_gmtoff : at_s);
}

/* Writes the local time zone's abbreviation at `at_s`, such as "CET", to `label`. Returns `label`. */
static const char *zone_label(int64_t at_s, char label[ZONE_LABEL_BYTES])
{
    struct tm local;
    /* If TZ is invalid, the C library uses UTC, but still takes the abbreviation from TZ. That label would mislead. */
    if (localtime_r(&(time_t){at_s}, &local) == nullptr || (local.tm_gmtoff == 0 && !tz_variable_is_valid())) {
        (void)snprintf(label, ZONE_LABEL_BYTES, "UTC");
    } else if (local.tm_gmtoff != 0 &&
               (strcasecmp(local.tm_zone, "UTC") == 0 || strcasecmp(local.tm_zone, "GMT") == 0)) {
        /* TZ=UTC+2 is two hours behind UTC, but its abbreviation is "UTC". Show the numeric offset instead. */
        (void)strftime(label, ZONE_LABEL_BYTES, "%z", &local);
    } else {
        (void)snprintf(label, ZONE_LABEL_BYTES, "%s", local.tm_zone);
    }
    return label;
}

/* The parts of a local time that a user has typed, such as "monday 06:00". */
struct typed {
    bool has_date, has_time;
    int64_t day;
    int weekday; /* -1 if no weekday was typed */
    int seconds;
    const char *zone; /* the zone's abbreviation after the time; NULL if there is none */
};

/* Reads "today", "tomorrow" or "yesterday" as a date relative to `now_s`. */
static const char *read_relative_date(const char *text, time_t now_s, struct date *date)
{
    static const char *const names[] = {"yesterday", "today", "tomorrow"};
    for (int i = 0; i < 3; i++) {
        if (strncasecmp(text, names[i], strlen(names[i])) == 0) {
            *date = calendar_date(local_day(now_s) + i - 1);
            return text + strlen(names[i]);
        }
    }
    return nullptr;
}

static bool typed_parse(const char *text, int64_t now_s, struct typed *typed)
{
    struct date date;
    const char *rest = read_date(text, &date);
    rest = rest != nullptr ? rest : read_relative_date(text, now_s, &date);
    *typed =
        (struct typed){.has_date = rest != nullptr, .day = rest != nullptr ? calendar_days(date) : 0, .weekday = -1};
    rest = rest != nullptr ? rest : read_weekday(text, &typed->weekday);
    typed->has_time = rest == nullptr || *rest != 0;
    if (typed->has_time) {
        rest = read_time(rest == nullptr ? text : read_one_of(rest, " T"), &typed->seconds);
        typed->zone = read_one_of(rest, " ");
    }
    return rest != nullptr && (*rest == 0 || typed->zone != nullptr);
}

/* Returns the day that `typed` means. Without a typed date, a `step` of 1 finds the first day on which the typed time
 * is after `now_s`, and a `step` of -1 finds the last day on which it is not. A typed weekday must match too.
 *
 * The local date may differ from the date in UTC, so the search starts one day early (or one day late, for -1). */
static int64_t typed_day(const struct typed *typed, int64_t now_s, int step)
{
    if (typed->has_date) {
        return typed->day;
    }
    for (int64_t day = calendar_day_of(now_s) - step;; day += step) {
        bool is_ahead = local_instant(calendar_date(day), typed->seconds) > now_s;
        if (is_ahead == (step > 0) && (typed->weekday < 0 || calendar_weekday(day) == typed->weekday)) {
            return day;
        }
    }
}

static bool span_parse(const char *text, int64_t now_s, int64_t from_s, int step, struct datetime_span *span)
{
    struct date date;
    struct typed typed;
    if (read_date(text, &date) != nullptr && datetime_parse(text, &span->first_s)) {
        span->last_s = span->first_s;
        return true;
    }
    if (!typed_parse(text, now_s, &typed)) {
        return false;
    }
    int64_t day = typed_day(&typed, from_s, step);
    span->first_s = local_instant(calendar_date(day), typed.seconds);
    span->last_s = typed.has_time ? span->first_s : local_instant(calendar_date(day + 1), 0) - 1;
    return typed.zone == nullptr || strcmp(typed.zone, zone_label(span->first_s, (char[ZONE_LABEL_BYTES]){0})) == 0;
}

bool datetime_parse_local(const char *text, int64_t now_s, int64_t *at_s)
{
    return datetime_parse_after(text, now_s, now_s, at_s);
}

bool datetime_parse_after(const char *text, int64_t now_s, int64_t after_s, int64_t *at_s)
{
    struct datetime_span span;
    if (!span_parse(text, now_s, after_s, 1, &span)) {
        return false;
    }
    *at_s = span.first_s;
    return true;
}

bool datetime_parse_past(const char *text, int64_t now_s, struct datetime_span *span)
{
    return span_parse(text, now_s, now_s, -1, span);
}

bool datetime_is_local(const char *text)
{
    struct typed typed;
    return text != nullptr && typed_parse(text, 0, &typed);
}

bool datetime_parse_days_later(const char *text, int64_t now_s, int days, int64_t *at_s)
{
    struct typed typed;
    if (!typed_parse(text, now_s, &typed)) {
        return false;
    }
    *at_s = local_instant(calendar_date(typed_day(&typed, now_s, 1) + days), typed.seconds);
    return true;
}

bool datetime_names_day_of(const char *text, int64_t now_s, int64_t at_s)
{
    struct typed typed;
    if (!typed_parse(text, now_s, &typed) || typed.has_time) {
        return false;
    }
    return typed.has_date ? typed.day == local_day(at_s) : typed.weekday == calendar_weekday(local_day(at_s));
}

void datetime_format_local(int64_t at_s, char *text, size_t size)
{
    struct tm local;
    if (localtime_r(&(time_t){at_s}, &local) == nullptr || strftime(text, size, "%Y-%m-%d %H:%M:%S", &local) == 0) {
        text[0] = 0;
    }
}

void datetime_format_zoned(int64_t at_s, char *text, size_t size)
{
    datetime_format_local(at_s, text, size);
    size_t len = strlen(text);
    if (len > 0) {
        (void)snprintf(text + len, size - len, " %s", zone_label(at_s, (char[ZONE_LABEL_BYTES]){0}));
    }
}
