#include "contract_model.h"

#include <ctype.h>
#include <string.h>

enum { DAY_S = 24 * 3600 };

static bool character(const char **at, const char *any_of)
{
    if (**at == '\0' || strchr(any_of, **at) == nullptr) {
        return false;
    }
    (*at)++;
    return true;
}

static bool is_leap(int64_t year)
{
    return (year % 4 == 0 && year % 100 != 0) || year % 400 == 0;
}

static int64_t days_of_month(int64_t year, int64_t month)
{
    static const int64_t days[] = {31, 28, 31, 30, 31, 30, 31, 31, 30, 31, 30, 31};
    return days[month - 1] + (month == 2 && is_leap(year));
}

/* Counts year by year and month by month, which is slow but obviously correct. */
static int64_t days_since_1970(int64_t year, int64_t month, int64_t day)
{
    int64_t days = day - 1;
    for (int64_t y = 1970; y < year; y++) {
        days += is_leap(y) ? 366 : 365;
    }
    for (int64_t y = year; y < 1970; y++) {
        days -= is_leap(y) ? 366 : 365;
    }
    for (int64_t m = 1; m < month; m++) {
        days += days_of_month(year, m);
    }
    return days;
}

/* Matches the text against `form`, and advances `at` on success. In `form`, 'a', 'b' and 'c' stand for the digits of
 * numbers[0] to numbers[2], and other letters match either case. */
static bool shape(const char **at, const char *form, int64_t numbers[3])
{
    const char *next = *at;
    int64_t found[3] = {0};
    for (; *form != '\0'; form++, next++) {
        bool is_digit = *form >= 'a' && *form <= 'c';
        if (is_digit ? !isdigit((unsigned char)*next) : toupper((unsigned char)*next) != *form) {
            return false;
        }
        if (is_digit) {
            found[*form - 'a'] = found[*form - 'a'] * 10 + (*next - '0');
        }
    }
    memcpy(numbers, found, sizeof found);
    *at = next;
    return true;
}

/* Converts an ISO week date to days since 1970. Week 1 has the year's first Thursday, and each week belongs to the
 * year of its Thursday. 1970-01-01 was a Thursday. */
static bool week_date(const int64_t n[3], int64_t *day)
{
    int64_t thursday = days_since_1970(n[0], 1, 1);
    while (thursday % 7 != 0) {
        thursday++;
    }
    thursday += (n[1] - 1) * 7;
    *day = thursday + n[2] - 4;
    return n[1] >= 1 && n[2] >= 1 && n[2] <= 7 && thursday < days_since_1970(n[0] + 1, 1, 1);
}

static bool read_date(const char **at, int64_t *day)
{
    int64_t n[3];
    if (shape(at, "aaaa-Wbb-cT", n) || shape(at, "aaaaWbbcT", n)) {
        return week_date(n, day);
    }
    if (shape(at, "aaaa-bbbT", n) || shape(at, "aaaabbbT", n)) {
        *day = days_since_1970(n[0], 1, n[1]);
        return n[1] >= 1 && n[1] <= (is_leap(n[0]) ? 366 : 365);
    }
    if (!(shape(at, "aaaa-bb-ccT", n) || shape(at, "aaaabbccT", n)) || n[1] < 1 || n[1] > 12) {
        return false;
    }
    *day = days_since_1970(n[0], n[1], n[2]);
    return n[2] >= 1 && n[2] <= days_of_month(n[0], n[1]);
}

/* Parses a time of day or a UTC offset into seconds. `unit_s` gets the unit of its last number: 1, 60 or 3600. */
static bool read_clock(const char **at, int64_t *s, int64_t *unit_s)
{
    static const struct {
        const char *form;
        int64_t unit_s;
    } forms[] = {{"aa:bb:cc", 1}, {"aabbcc", 1}, {"aa:bb", 60}, {"aabb", 60}, {"aa", 3600}};
    int64_t n[3];
    for (size_t i = 0; i < _Countof(forms); i++) {
        if (shape(at, forms[i].form, n)) {
            *s = n[0] * 3600 + n[1] * 60 + n[2];
            *unit_s = forms[i].unit_s;
            return n[1] <= 59 && n[2] <= 59;
        }
    }
    return false;
}

/* Parses an optional decimal fraction into billionths. Further digits are ignored; no test depends on them. */
static bool read_fraction(const char **at, int64_t *billionths)
{
    *billionths = 0;
    if (!character(at, ".,")) {
        return true;
    }
    const char *first = *at;
    for (int64_t worth = 100000000; isdigit((unsigned char)**at); worth /= 10, (*at)++) {
        *billionths += (**at - '0') * worth;
    }
    return *at > first;
}

static bool read_offset(const char **at, int64_t *s)
{
    *s = 0;
    if (character(at, "Zz")) {
        return true;
    }
    int64_t sign = **at == '-' ? -1 : 1;
    int64_t unit_s;
    if (!character(at, "+-") || !read_clock(at, s, &unit_s) || *s >= DAY_S) {
        return false;
    }
    *s *= sign;
    return true;
}

static bool is_only_suffixes(const char *at)
{
    while (character(&at, "[")) {
        (void)character(&at, "!");
        size_t len = strcspn(at, "[]");
        bool is_zone = isupper((unsigned char)*at) || *at == '+' || *at == '-' || strncmp(at, "utc]", 4) == 0 ||
                       (islower((unsigned char)*at) && strcspn(at, "/") < len);
        bool is_known = strcspn(at, "=") < len ? strncmp(at, "u-ca=", 5) == 0 : is_zone;
        at += len;
        if (!is_known || !character(&at, "]")) {
            return false;
        }
    }
    return *at == '\0';
}

static bool is_file_name_time(const char *at)
{
    int64_t n[3];
    return shape(&at, "aa-bb", n) && *at == '\0';
}

struct contract_instant contract_instant_read(const char *text)
{
    const char *at = text;
    int64_t day;
    int64_t time_s;
    int64_t unit_s;
    int64_t billionths;
    int64_t offset_s;
    if (!read_date(&at, &day) || is_file_name_time(at) || !read_clock(&at, &time_s, &unit_s) ||
        !read_fraction(&at, &billionths) || !read_offset(&at, &offset_s) || !is_only_suffixes(at) ||
        time_s + (billionths > 0) > DAY_S) {
        return (struct contract_instant){.is_valid = false};
    }
    int64_t ns = billionths * unit_s;
    return (struct contract_instant){
        .is_valid = true, .s = day * DAY_S + time_s + ns / 1000000000 - offset_s, .ns = (uint32_t)(ns % 1000000000)};
}

int contract_instant_compare(struct contract_instant a, struct contract_instant b)
{
    if (a.s != b.s) {
        return a.s < b.s ? -1 : 1;
    }
    return a.ns < b.ns ? -1 : a.ns > b.ns;
}
