/* cron_days: the days that a cron expression matches, counted from 1970-01-01. Each function takes one step per month. */
#ifndef BATON_SHARED_TIME_CRON_DAYS_H
#define BATON_SHARED_TIME_CRON_DAYS_H

#include <stdbool.h>
#include <stdint.h>

#include "shared/time/cron.h"

/* The first, or the last, matching day from `first` to `last`, both included. False: none. */
bool cron_days_first(const struct cron *cron, int64_t first, int64_t last, int64_t *day);
bool cron_days_last(const struct cron *cron, int64_t first, int64_t last, int64_t *day);

/* The number of matching days from `first` to `last`, both included. */
uint64_t cron_days_count(const struct cron *cron, int64_t first, int64_t last);

#endif
