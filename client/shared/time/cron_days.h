/* cron_days: the days that a cron expression matches, counted from 1970-01-01. Each function takes one step per month. */
#ifndef BATON_SHARED_TIME_CRON_DAYS_H
#define BATON_SHARED_TIME_CRON_DAYS_H

#include <stdbool.h>
#include <stdint.h>

#include "shared/time/cron.h"

struct relative_weekday {
    int weekday; /* Sunday is 0 */
    int nth;     /* in its month; 0: the last */
    int offset_days;
};

/* Makes the expression's weekday field match that day. */
void cron_days_add(struct cron *cron, struct relative_weekday day);

/* The first, or the last, matching day from `first` to `last`, both included. False: none. */
bool cron_days_first(const struct cron *cron, int64_t first, int64_t last, int64_t *day);
bool cron_days_last(const struct cron *cron, int64_t first, int64_t last, int64_t *day);

/* The number of matching days from `first` to `last`, both included. */
uint64_t cron_days_count(const struct cron *cron, int64_t first, int64_t last);

#endif
