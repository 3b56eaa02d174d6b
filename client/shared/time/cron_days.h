/* cron_days: finds and counts the days that a cron expression matches. Days are counted from 1970-01-01. The functions
 * process a whole month at a time, so their cost grows with the number of months in the range. */
#ifndef BATON_SHARED_TIME_CRON_DAYS_H
#define BATON_SHARED_TIME_CRON_DAYS_H

#include <stdint.h>

#include "shared/time/cron.h"

struct relative_weekday {
    int weekday; /* Sunday is 0 */
    int nth;     /* 1 to 5 for the nth such weekday of the month; 0 for the last */
    int offset_days;
};

/* Adds `day`, such as fri#2 or friL-1, to the days that the expression's weekday field matches. */
void cron_days_add(struct cron *cron, struct relative_weekday day);

/* These two find the first and the last matching day from `first` to `last`, inclusive. They return false if no day
 * matches. */
bool cron_days_first(const struct cron *cron, int64_t first, int64_t last, int64_t *day);
bool cron_days_last(const struct cron *cron, int64_t first, int64_t last, int64_t *day);

/* The number of matching days from `first` to `last`, both included. */
uint64_t cron_days_count(const struct cron *cron, int64_t first, int64_t last);

#endif
