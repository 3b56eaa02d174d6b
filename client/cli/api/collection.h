/* collection: the service's lists of jobs and of hosts. */
#ifndef BATON_CLI_API_COLLECTION_H
#define BATON_CLI_API_COLLECTION_H

#include "cli/api/listing.h"

struct collection {
    const char *path;
    const char *item_path; /* in front of a name */
    const char *key;       /* of the array in a page */
    const char *name_key;
    const char *noun;
};

extern const struct collection collection_jobs;
extern const struct collection collection_hosts;

/* Opens the list and loads its first page, or reports why not. `states` and `prefix` may be NULL. Close it in either case. */
bool collection_list(struct pages *pages, struct request *request, const struct collection *collection,
                     const char *states, const char *prefix);

/* The same for the jobs that have a timetable. A node before 0.8.0 lists the other jobs too. */
bool collection_list_timetabled_jobs(struct pages *pages, struct request *request);

#endif
