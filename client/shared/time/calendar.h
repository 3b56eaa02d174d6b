/* calendar: the Gregorian calendar. Days are counted from 1970-01-01. */
#ifndef BATON_SHARED_TIME_CALENDAR_H
#define BATON_SHARED_TIME_CALENDAR_H

#include <stdint.h>

enum { CALENDAR_DAY_S = 86400 };

struct date {
    int64_t year;
    int month; /* 1 to 12 */
    int day;   /* from 1 */
};

struct date calendar_date(int64_t days);
int64_t calendar_days(struct date date);
int calendar_month_length(struct date date);
int calendar_weekday(int64_t days); /* Sunday is 0 */
int64_t calendar_day_of(int64_t seconds);

#endif
