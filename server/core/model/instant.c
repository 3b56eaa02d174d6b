/* One left-to-right parser reads both grammars. It parses ISO 8601, and records whether the text stays within the RFC
 * 3339 subset. So the two grammars can't disagree about a text that both accept. */
#include "core/model/instant.h"

#include <stddef.h>
#include <string.h>

enum { MINUTE_S = 60, HOUR_S = 3600, DAY_S = 86400, SECOND_NS = 1000000000, LAST_YEAR = 9999, RFC3339_DECIMALS = 9 };

/* ---- the proleptic Gregorian calendar, with days numbered from 1970-01-01 ---- */

static int month_days(int year, int month)
{
    static const int days[] = {31, 28, 31, 30, 31, 30, 31, 31, 30, 31, 30, 31};
    bool leap = (year % 4 == 0 && year % 100 != 0) || year % 400 == 0;
    return days[month - 1] + (month == 2 && leap ? 1 : 0);
}

/* Returns the day number of a date. `year` may be -1, because an offset can move an instant to before the year 0. */
static int64_t days_of(int year, int month, int day)
{
    int64_t days = 0;
    for (int m = 1; m < month; m++) {
        days += month_days(year, m);
    }
    /* Count the leap days before this year. The count starts at the year -400, so that the dividends are never negative
     * and the divisions round down. */
    int64_t before = (int64_t)year + 400 - 1;
    int64_t leaps = before / 4 - before / 100 + before / 400;
    const int64_t epoch_before = 1970 + 400 - 1;
    const int64_t epoch_leaps = epoch_before / 4 - epoch_before / 100 + epoch_before / 400;
    return ((int64_t)year - 1970) * 365 + (leaps - epoch_leaps) + days + day - 1;
}

/* Returns the day number of the Monday of ISO week 1, which is the week that contains 4 January. Day number 4
 * (1970-01-05) was a Monday. */
static int64_t first_monday(int year)
{
    int64_t fourth = days_of(year, 1, 4);
    return fourth - ((fourth - 4) % 7 + 7) % 7;
}

/* Whether a leap second may directly precede the Unix time `seconds`. RFC 3339, 5.7, allows second 60 at the end of
 * June and of December, in UTC. */
static bool follows_leap_second(int year, int64_t seconds)
{
    for (int candidate = year - 1; candidate <= year + 1; candidate++) {
        if (seconds == days_of(candidate, 1, 1) * DAY_S || seconds == days_of(candidate, 7, 1) * DAY_S) {
            return true;
        }
    }
    return false;
}

/* ---- the reader ---- */

struct reader {
    const uint8_t *at;
    const uint8_t *end;
    bool is_valid;   /* once this is false, the parsed values are meaningless */
    bool is_rfc3339; /* the text read so far is within the RFC 3339 subset */
};

static bool require(struct reader *reader, bool condition)
{
    reader->is_valid = reader->is_valid && condition;
    return reader->is_valid;
}

static void rfc3339_requires(struct reader *reader, bool condition)
{
    reader->is_rfc3339 = reader->is_rfc3339 && condition;
}

static bool skip(struct reader *reader, char byte)
{
    bool is_next = reader->at != reader->end && *reader->at == (uint8_t)byte;
    reader->at += is_next ? 1 : 0;
    return is_next;
}

static bool skip_either(struct reader *reader, char a, char b)
{
    return skip(reader, a) || skip(reader, b);
}

static size_t count_digits(const struct reader *reader)
{
    const uint8_t *at = reader->at;
    while (at != reader->end && *at >= '0' && *at <= '9') {
        at++;
    }
    return (size_t)(at - reader->at);
}

static int read_number(struct reader *reader, size_t digits)
{
    int value = 0;
    if (require(reader, count_digits(reader) >= digits)) {
        for (size_t i = 0; i < digits; i++) {
            value = value * 10 + (*reader->at++ - '0');
        }
    }
    return value;
}

/* ---- the date ---- */

static int read_year(struct reader *reader)
{
    if (!skip(reader, '+')) {
        return read_number(reader, 4);
    }
    rfc3339_requires(reader, false);
    size_t digits = count_digits(reader);
    int year = require(reader, digits >= 4 && digits <= 6) ? read_number(reader, digits) : 0;
    return require(reader, year <= LAST_YEAR) ? year : 0;
}

static int64_t read_week_date(struct reader *reader, int year, bool is_extended)
{
    int week = read_number(reader, 2);
    require(reader, !is_extended || skip(reader, '-'));
    int weekday = read_number(reader, 1);
    int64_t day = first_monday(year) + (int64_t)(week - 1) * 7 + weekday - 1;
    require(reader, week >= 1 && weekday >= 1 && weekday <= 7 && day < first_monday(year + 1));
    require(reader, day < days_of(LAST_YEAR + 1, 1, 1));
    rfc3339_requires(reader, false);
    return day;
}

static int64_t read_ordinal_date(struct reader *reader, int year)
{
    int ordinal = read_number(reader, 3);
    int64_t day = days_of(year, 1, ordinal);
    require(reader, ordinal >= 1 && day < days_of(year + 1, 1, 1));
    rfc3339_requires(reader, false);
    return day;
}

static int64_t read_calendar_date(struct reader *reader, int year, bool is_extended)
{
    int month = read_number(reader, 2);
    require(reader, !is_extended || skip(reader, '-'));
    int day = read_number(reader, 2);
    rfc3339_requires(reader, is_extended);
    bool exists = month >= 1 && month <= 12 && day >= 1 && day <= month_days(year, month);
    return require(reader, exists) ? days_of(year, month, day) : 0;
}

static int64_t read_day(struct reader *reader, int year)
{
    bool is_extended = skip(reader, '-');
    if (skip_either(reader, 'W', 'w')) {
        return read_week_date(reader, year, is_extended);
    }
    return count_digits(reader) == 3 ? read_ordinal_date(reader, year) : read_calendar_date(reader, year, is_extended);
}

/* ---- the time and the offset ---- */

/* A time of day or a UTC offset: hours, optionally followed by minutes and then by seconds. */
struct clock_reading {
    int seconds; /* the whole value, converted to seconds */
    int unit_s;  /* the unit of the last part in the text: 3600, 60 or 1 */
    bool is_extended;
    bool is_leap_second;
};

static struct clock_reading read_clock(struct reader *reader)
{
    struct clock_reading clock = {.seconds = read_number(reader, 2) * HOUR_S, .unit_s = HOUR_S};
    clock.is_extended = reader->at != reader->end && *reader->at == ':';
    while (clock.unit_s > 1 && (clock.is_extended ? skip(reader, ':') : count_digits(reader) > 0)) {
        int value = read_number(reader, 2);
        clock.unit_s /= 60;
        clock.seconds += value * clock.unit_s;
        clock.is_leap_second = value == 60 && clock.unit_s == 1;
        require(reader, value < 60 || clock.is_leap_second);
    }
    return clock;
}

/* Reads an optional decimal fraction of a unit of `unit_s` seconds, and returns it in nanoseconds. Working from the
 * last digit to the first gives the exact truncated result for any number of digits. */
static int64_t read_fraction_ns(struct reader *reader, int unit_s)
{
    if (!skip_either(reader, '.', ',')) {
        return 0;
    }
    size_t digits = count_digits(reader);
    require(reader, digits > 0);
    rfc3339_requires(reader, reader->at[-1] == '.' && digits <= RFC3339_DECIMALS);
    int64_t ns = 0;
    for (size_t i = digits; i-- > 0;) {
        ns = (ns + (int64_t)(reader->at[i] - '0') * unit_s * SECOND_NS) / 10;
    }
    reader->at += digits;
    return ns;
}

/* Reads the UTC offset, and returns it in seconds east of UTC. */
static int read_offset(struct reader *reader)
{
    if (skip_either(reader, 'Z', 'z')) {
        return 0;
    }
    bool is_west = skip(reader, '-');
    require(reader, is_west || skip(reader, '+'));
    struct clock_reading offset = read_clock(reader);
    require(reader, offset.seconds < DAY_S && !offset.is_leap_second);
    rfc3339_requires(reader, offset.is_extended && offset.unit_s == MINUTE_S);
    return is_west ? -offset.seconds : offset.seconds;
}

/* Whether the text between a suffix's brackets names a time zone or a calendar, and so may be ignored. A time zone
 * begins with a capital letter or a sign, contains a slash, or is "utc". Clients use other suffixes, such as "[2]" or
 * "[shard=2]", to distinguish firings at the same instant, so those must not be ignored. */
static bool is_zone_or_calendar(struct slice text)
{
    if (slice_begins(text, slice_of("!"))) {
        text = (struct slice){.base = text.base + 1, .len = text.len - 1};
    }
    if (text.len == 0 || memchr(text.base, '=', text.len) != nullptr) {
        return slice_begins(text, slice_of("u-ca="));
    }
    uint8_t first = text.base[0];
    return (first >= 'A' && first <= 'Z') || first == '+' || first == '-' || slice_equal(text, slice_of("utc")) ||
           (first >= 'a' && first <= 'z' && memchr(text.base, '/', text.len) != nullptr);
}

static void skip_suffixes(struct reader *reader)
{
    while (skip(reader, '[')) {
        const uint8_t *begin = reader->at;
        while (reader->at != reader->end && *reader->at != '[' && *reader->at != ']') {
            reader->at++;
        }
        struct slice suffix = {.base = begin, .len = (size_t)(reader->at - begin)};
        require(reader, is_zone_or_calendar(suffix) && skip(reader, ']'));
        rfc3339_requires(reader, false);
    }
}

/* ---- whole instants ---- */

/* Whether the text ends in the form "T03-15", which is how file names spell 03:15. Such a text is not taken as an
 * instant: read as 03:00 at the offset -15, it would be the same occurrence as "T18-00". */
static bool is_hour_dash_minute(const struct reader *reader, struct clock_reading clock)
{
    return clock.unit_s == HOUR_S && reader->end - reader->at == 3 && *reader->at == '-';
}

static struct instant read_instant(struct reader *reader)
{
    int year = read_year(reader);
    int64_t day = reader->is_valid ? read_day(reader, year) : 0;
    if (!require(reader, skip_either(reader, 'T', 't'))) {
        return (struct instant){0};
    }
    struct clock_reading clock = read_clock(reader);
    require(reader, !is_hour_dash_minute(reader, clock));
    int64_t ns = read_fraction_ns(reader, clock.unit_s);
    bool is_within_day = clock.seconds - (clock.is_leap_second ? 1 : 0) < DAY_S;
    require(reader, is_within_day || (clock.seconds == DAY_S && ns == 0));
    rfc3339_requires(reader, is_within_day && clock.is_extended && clock.unit_s == 1);
    int64_t seconds = day * DAY_S + clock.seconds + ns / SECOND_NS - read_offset(reader);
    require(reader, !clock.is_leap_second || follows_leap_second(year, seconds));
    skip_suffixes(reader);
    return (struct instant){.seconds = seconds, .nanoseconds = (uint32_t)(ns % SECOND_NS)};
}

static bool parse(struct slice text, bool only_rfc3339, struct instant *instant)
{
    if (text.len == 0) {
        return false;
    }
    struct reader reader = {.at = text.base, .end = text.base + text.len, .is_valid = true, .is_rfc3339 = true};
    struct instant found = read_instant(&reader);
    if (!reader.is_valid || reader.at != reader.end || (only_rfc3339 && !reader.is_rfc3339)) {
        return false;
    }
    *instant = found;
    return true;
}

bool instant_parse(struct slice text, struct instant *instant)
{
    return parse(text, false, instant);
}

bool instant_parse_rfc3339(struct slice text, struct instant *instant)
{
    return parse(text, true, instant);
}

int instant_compare(struct instant a, struct instant b)
{
    if (a.seconds != b.seconds) {
        return a.seconds < b.seconds ? -1 : 1;
    }
    return (a.nanoseconds > b.nanoseconds) - (a.nanoseconds < b.nanoseconds);
}

static char *write_number(char *at, int value, size_t digits, char separator)
{
    for (size_t i = digits; i-- > 0; value /= 10) {
        at[i] = (char)('0' + value % 10);
    }
    at[digits] = separator;
    return at + digits + 1;
}

void instant_render(int64_t seconds, char text[INSTANT_TEXT_BYTES])
{
    int64_t day = seconds / DAY_S;
    int year = 1970 + (int)(day / 366);
    while (days_of(year + 1, 1, 1) <= day) {
        year++;
    }
    day -= days_of(year, 1, 1);
    int month = 1;
    while (day >= month_days(year, month)) {
        day -= month_days(year, month++);
    }
    int second = (int)(seconds % DAY_S);
    char *at = write_number(text, year, 4, '-');
    at = write_number(at, month, 2, '-');
    at = write_number(at, (int)day + 1, 2, 'T');
    at = write_number(at, second / 3600, 2, ':');
    at = write_number(at, second / 60 % 60, 2, ':');
    *write_number(at, second % 60, 2, 'Z') = '\0';
}
