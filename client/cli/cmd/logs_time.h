/* logs_time: selects the run that the value of `baton logs --firing` refers to. A "record" here is the JSON object of a
 * firing, as the service returns it, or of a run that `logs_add_attempts` has added. */
#ifndef BATON_CLI_CMD_LOGS_TIME_H
#define BATON_CLI_CMD_LOGS_TIME_H

#include <jansson.h>

#include "shared/time/datetime.h"

struct logs_time {
    const char *text; /* the value of --firing; NULL matches any time */
    struct datetime_span span;
};

/* How well the value of --firing matches a record, from worst to best. `MATCH_ENDED`, `MATCH_STARTED` and
 * `MATCH_PLANNED` mean that the record's end, start or planned time lies within the span. */
enum logs_match {
    MATCH_NONE,
    MATCH_ENDED,
    MATCH_STARTED,
    /* A rerun also gets `MATCH_PLANNED` by the planned time of the firing that it repeats. */
    MATCH_PLANNED,
    MATCH_COPIED, /* the value is the start time exactly as `baton history` prints it, on a terminal or in a pipe */
    MATCH_NAMED,  /* the value is not a time, but the name of the record's trigger, such as trigger-7 */
};

bool logs_time_contains(const struct logs_time *time, int64_t at_s);
enum logs_match logs_time_match(const struct logs_time *time, const json_t *record);

/* Returns the record that matches `time` best, or NULL if none matches. Among equal matches, the one that started last
 * wins. Only records that have started count, and if `host` is not NULL, only those of that host. */
const json_t *logs_time_select(const struct logs_time *time, const json_t *records, const char *host);

/* A firing's record describes only its last attempt. This appends to `records` a record for each of `runs` that is not
 * in it yet, except for abandoned runs. */
void logs_add_attempts(json_t *records, const json_t *runs);

uint64_t logs_token_of(const json_t *record); /* the record's fencing token; 0 if `record` is NULL */
const json_t *logs_find_token(const json_t *records, uint64_t token);

#endif
