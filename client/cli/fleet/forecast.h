/* forecast: lists the coming firings in chronological order, and finds those that compete for the slots of a
 * concurrency group. The only I/O is reading time zone files. */
#ifndef BATON_CLI_FLEET_FORECAST_H
#define BATON_CLI_FLEET_FORECAST_H

#include <jansson.h>
#include <stdint.h>

enum {
    FORECAST_FREQUENT = 100,    /* a job with more firings than this in the period counts as frequent */
    FORECAST_FREQUENT_SHOWN = 3 /* how many firings of a frequent job are listed */
};

struct forecast_options {
    int64_t now_s;
    int64_t until_s;
    const char *prefix; /* list only jobs with this prefix; the others still compete for slots */
    const char *id;     /* list only this job; the others still compete for slots. NULL: any job */
    bool lists_all;     /* list every firing, even of frequent jobs */
    json_t *slots;      /* borrowed; maps a group's name to its number of slots, which defaults to 1 */
};

struct forecast;

struct forecast *forecast_open(const struct forecast_options *options);

/* Adds `job`, an item of GET /status, to the forecast. A job without a timetable is ignored. For a rolling job,
 * `least_turns` is the minimum number of batches in which the hosts run. The group's slots impose that minimum, even if
 * the job's `parallel` allows more hosts at once. Returns false, with the reason in `why`, if the job's timetable
 * cannot be evaluated on this host. */
bool forecast_add(struct forecast *forecast, const json_t *job, int64_t least_turns, char *why, size_t why_size);

/* Returns the next firing as a new object, or NULL if none is left. Add all jobs before the first call. */
json_t *forecast_next(struct forecast *forecast);

void forecast_close(struct forecast *forecast);

#endif
