/* collection: the service's lists of jobs and of hosts. */
#ifndef BATON_CLI_API_COLLECTION_H
#define BATON_CLI_API_COLLECTION_H

#include "cli/api/listing.h"

struct collection {
    const char *path;
    const char *item_path; /* followed by a name, this is the path of one item */
    const char *key;       /* the JSON key of the array of items in a page */
    const char *name_key;
    const char *noun;
};

extern const struct collection collection_jobs;
extern const struct collection collection_hosts;

/* Opens `pages` on the collection and loads the first page. `states`, a comma-separated list, and `prefix` are filters,
 * and may be NULL. Returns false after reporting an error. Call `pages_close` in either case. */
bool collection_list(struct pages *pages, struct request *request, const struct collection *collection,
                     const char *states, const char *prefix);

/* Like `collection_list`, for the jobs that have a timetable. */
bool collection_list_timetabled_jobs(struct pages *pages, struct request *request);

#endif
