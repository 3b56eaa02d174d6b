/* round_pages: reads all retained rounds of a rolling job, newest first, one page at a time. */
#ifndef BATON_CLI_API_ROUND_PAGES_H
#define BATON_CLI_API_ROUND_PAGES_H

#include "cli/api/request.h"

/* A cursor over the rounds of one job. Set the first four fields, and zero the rest. */
struct round_pages {
    struct request *request;
    const char *job;
    uint64_t limit;      /* rounds per page; 0 or `OPTION_ABSENT` for the service's default */
    bool counts_retries; /* a host's retry replaces its turn in the round that it repairs */

    json_t *page; /* the current page; NULL until the first is loaded */
};

/* Returns the rounds of the next page, as an array that is valid until the next call. Returns NULL after the last page,
 * or after reporting an error and setting `request->code`. */
json_t *round_pages_next(struct round_pages *pages);
void round_pages_close(struct round_pages *pages);

#endif
