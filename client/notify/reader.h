/* reader: reads an observation from the service. While all is well, that takes one request. */
#ifndef BATON_NOTIFY_READER_H
#define BATON_NOTIFY_READER_H

#include "baton.h"
#include "notify/bulk.h"

struct reader {
    struct baton *client;
    const char *name;   /* of the notifier */
    const char *prefix; /* NULL: all jobs */
    bool needs_series;  /* --after must know how often a job failed before it recovered */
    const struct record *record;
    struct observation *observation;
    json_t *problems;           /* of all pages, during reader_run */
    struct bulk *bulk;          /* while the jobs are read */
    bool is_truncated;          /* some were on no page */
    bool has_quiet_since;       /* the first page has that field, which an old node lacks */
    size_t rows;                /* out: its cost, in objects read */
    struct baton_result result; /* out: why it failed */
};

/* Adds everything that is broken, that had a problem after the record's watermarks, or that the record has. False: the
 * observation is incomplete and must not be used. */
bool reader_run(struct reader *reader);

#endif
