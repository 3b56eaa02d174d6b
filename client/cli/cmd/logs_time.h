/* logs_time: which run the value of `baton logs --firing` means. A record is a firing as the service shows it. */
#ifndef BATON_CLI_CMD_LOGS_TIME_H
#define BATON_CLI_CMD_LOGS_TIME_H

#include <jansson.h>

#include "shared/time/datetime.h"

struct logs_time {
    const char *text; /* NULL: any time */
    struct datetime_span span;
};

/* From the worst to the best. */
enum logs_match {
    MATCH_NONE,
    MATCH_ENDED,
    MATCH_STARTED,
    MATCH_PLANNED, /* a rerun also counts as the firing that it repeats */
    MATCH_COPIED,  /* the text is the start exactly as baton history prints it, on a terminal or in a pipe */
    MATCH_NAMED,   /* the text is the name of the record's trigger, and no time */
};

bool logs_time_contains(const struct logs_time *time, int64_t at_s);
enum logs_match logs_time_match(const struct logs_time *time, const json_t *record);

/* The last to start of the records that match best, on `host` unless that is NULL. NULL: none. */
const json_t *logs_time_select(const struct logs_time *time, const json_t *records, const char *host);

/* A firing shows only its last attempt. This appends a record for each of the other `runs`. */
void logs_add_attempts(json_t *records, const json_t *runs);

uint64_t logs_token_of(const json_t *record); /* 0 for NULL */
const json_t *logs_find_token(const json_t *records, uint64_t token);

#endif
