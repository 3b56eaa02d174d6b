/* round_pages: reads all retained rounds of a rolling job, newest first, one page at a time. */
#ifndef BATON_CLI_API_ROUND_PAGES_H
#define BATON_CLI_API_ROUND_PAGES_H

#include "cli/api/request.h"

/* Set the first three fields, and zero the rest. */
struct round_pages {
    struct request *request;
    const char *job;
    uint64_t limit; /* of the rounds in a page; 0 or OPTION_ABSENT: the service's */

    json_t *page;         /* NULL before the first */
    json_t *last;         /* the oldest round so far */
    json_t *participants; /* an object whose keys are the schedules JOB@HOST of the rounds so far */
    json_t *firings;      /* with nodes that can't page: one record of each round, by occurrence; else NULL */
};

/* The rounds of the next page, valid until the next call. NULL: no more, or an error was reported and request->code is set. */
json_t *round_pages_next(struct round_pages *pages);
void round_pages_close(struct round_pages *pages);

#endif
