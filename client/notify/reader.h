/* reader: reads an observation from the service (observation.h). While all is well, that normally takes one request. */
#ifndef BATON_NOTIFY_READER_H
#define BATON_NOTIFY_READER_H

#include "baton.h"
#include "notify/bulk.h"

struct reader {
    struct baton *client;
    const char *name;   /* the notifier's name */
    const char *prefix; /* NULL: all jobs */
    bool needs_series;  /* for --after: also read how often a job failed before it recovered */
    const struct record *record;
    struct observation *observation;
    json_t *problems;           /* the problems of all pages; valid only during reader_run */
    struct bulk *bulk;          /* valid only while the jobs are being read */
    bool is_truncated;          /* the service truncated its list of problems */
    size_t rows;                /* out: the cost of the observation, counted in rows (jobs or hosts) read */
    struct baton_result result; /* out: the error if reader_run fails */
};

/* Fills the observation with the subjects that are broken, that had a problem which `record` has not yet processed, or
 * whose problem `record` is tracking. Many similar lock ids become one subject (bulk.h). Returns false if a request
 * failed. The observation is then incomplete and must not be used. */
bool reader_run(struct reader *reader);

#endif
