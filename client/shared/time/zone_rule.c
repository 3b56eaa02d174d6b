/* The grammar is that of POSIX, with the extensions of RFC 8536, section 3.3.1. */
#include "shared/time/zone_rule.h"

#include <string.h>

#include "shared/time/calendar.h"

enum { HOUR_S = 3600 };

/* ---- parsing: each function advances *text past what it accepts ---- */

static bool take(const char **text, char expected)
{
    bool is_there = **text == expected;
    *text += is_there;
    return is_there;
}

static bool parse_number(const char **text, int least, int most, int *number)
{
    const char *start = *text;
    for (*number = 0; **text >= '0' && **text <= '9' && *number <= most; ++*text) {
        *number = *number * 10 + (**text - '0');
    }
    return *text != start && *number >= least && *number <= most;
}

static bool parse_abbreviation(const char **text)
{
    if (take(text, '<')) {
        *text += strcspn(*text, ">");
        return take(text, '>');
    }
    size_t len = strspn(*text, "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz");
    *text += len;
    return len >= 3;
}

/* [+-]hh[:mm[:ss]] */
static bool parse_time(const char **text, int most_hours, int *seconds)
{
    bool is_negative = !take(text, '+') && take(text, '-');
    int hour = 0;
    int minute = 0;
    int second = 0;
    bool is_valid = parse_number(text, 0, most_hours, &hour) &&
                    (!take(text, ':') || parse_number(text, 0, 59, &minute)) &&
                    (!take(text, ':') || parse_number(text, 0, 59, &second));
    *seconds = (is_negative ? -1 : 1) * (hour * HOUR_S + minute * 60 + second);
    return is_valid;
}

/* Parses a UTC offset and negates it, because POSIX counts offsets west of Greenwich as positive. */
static bool parse_offset(const char **text, int *offset_s)
{
    int west_s;
    bool is_valid = parse_time(text, 24, &west_s);
    *offset_s = -west_s;
    return is_valid;
}

static bool parse_day(const char **text, struct zone_rule_day *day)
{
    bool is_valid;
    if (take(text, 'M')) {
        day->form = 'M';
        is_valid = parse_number(text, 1, 12, &day->month) && take(text, '.') && parse_number(text, 1, 5, &day->week) &&
                   take(text, '.') && parse_number(text, 0, 6, &day->day);
    } else {
        day->form = take(text, 'J') ? 'J' : 'n';
        is_valid = parse_number(text, day->form == 'J', 365, &day->day);
    }
    day->time_s = 2 * HOUR_S;
    return is_valid && (!take(text, '/') || parse_time(text, 167, &day->time_s));
}

bool zone_rule_parse(const char *text, struct zone_rule *rule)
{
    *rule = (struct zone_rule){0};
    if (!parse_abbreviation(&text) || !parse_offset(&text, &rule->standard_s)) {
        return false;
    }
    if (*text == 0) {
        return true;
    }
    rule->has_summer = true;
    rule->summer_s = rule->standard_s + HOUR_S;
    return parse_abbreviation(&text) && (*text == ',' || parse_offset(&text, &rule->summer_s)) && take(&text, ',') &&
           parse_day(&text, &rule->begin) && take(&text, ',') && parse_day(&text, &rule->end) && *text == 0;
}

/* ---- instants ---- */

static int64_t day_in_year(const struct zone_rule_day *day, int64_t year)
{
    if (day->form == 'M') {
        struct date first = {year, day->month, 1};
        int64_t days = calendar_days(first);
        int index = (day->day - calendar_weekday(days) + 7) % 7 + 7 * (day->week - 1);
        return days + (index < calendar_month_length(first) ? index : index - 7);
    }
    if (day->form == 'J' && day->day >= 60) {
        return calendar_days((struct date){year, 3, 1}) + day->day - 60;
    }
    return calendar_days((struct date){year, 1, 1}) + day->day - (day->form == 'J');
}

int64_t zone_rule_offset(const struct zone_rule *rule, int64_t at_s, int64_t *until_s)
{
    int64_t offset_s = rule->standard_s;
    int64_t since_s = INT64_MIN;
    int64_t year = calendar_date(calendar_day_of(at_s)).year;
    *until_s = INT64_MAX;
    /* Find the last change up to `at_s` and the first one after it. A change may lie up to a week outside its year, so
     * the two changes of each of five years are examined. With permanent summer time, one year's end coincides with the
     * next year's beginning, and the later year wins. */
    for (int i = 0; rule->has_summer && i < 10; i++) {
        bool begins = i % 2 == 0;
        const struct zone_rule_day *day = begins ? &rule->begin : &rule->end;
        int64_t change_s = day_in_year(day, year - 2 + i / 2) * CALENDAR_DAY_S + day->time_s -
                           (begins ? rule->standard_s : rule->summer_s);
        if (change_s > at_s) {
            *until_s = change_s < *until_s ? change_s : *until_s;
        } else if (change_s >= since_s) {
            since_s = change_s;
            offset_s = begins ? rule->summer_s : rule->standard_s;
        }
    }
    return offset_s;
}
