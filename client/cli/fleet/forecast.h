/* forecast: the coming firings of many jobs in order, and which of them compete for the slots of a group. No I/O but zone files. */
#ifndef BATON_CLI_FLEET_FORECAST_H
#define BATON_CLI_FLEET_FORECAST_H

#include <jansson.h>
#include <stdbool.h>
#include <stdint.h>

enum {
    FORECAST_FREQUENT = 100,    /* a job with more firings than this is frequent, */
    FORECAST_FREQUENT_SHOWN = 3 /* and only so many of them are listed */
};

struct forecast_options {
    int64_t now_s;
    int64_t until_s;
    const char *prefix; /* other jobs are not listed, but take slots */
    const char *id;     /* likewise; NULL: any */
    bool lists_all;     /* also of frequent jobs */
    json_t *slots;      /* borrowed: the number of each group, by its name. A missing group has one. */
};

struct forecast;

struct forecast *forecast_open(const struct forecast_options *options);

/* `job` is an item of GET /status. The round of a rolling job takes at least `least_turns` turns in a row, whatever its `parallel`.
 * False: its timetable cannot be evaluated on this host, and `why` says why not. */
bool forecast_add(struct forecast *forecast, const json_t *job, int64_t least_turns, char *why, size_t why_size);

/* After the last job was added: the next firing as a new object, or NULL at the end. */
json_t *forecast_next(struct forecast *forecast);

void forecast_close(struct forecast *forecast);

#endif
