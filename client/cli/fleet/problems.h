/* problems: collects and prints the problems and notes of `baton status`. The service computes almost all entries. This
 * module adds what the client finds with its own health checks: endpoints that fail, and the health of any node that
 * the service's list doesn't cover. */
#ifndef BATON_CLI_FLEET_PROBLEMS_H
#define BATON_CLI_FLEET_PROBLEMS_H

#include "cli/api/request.h"

/* `problems` and `notes` are arrays of entries in the format of GET /status. If a problem is the cause of a job's
 * state, and the same page of GET /status lists that job, the entry gets the extra field "job" with the job's
 * status. */
struct problems {
    json_t *problems;
    json_t *notes;
    json_t *first_page;
};

void problems_open(struct problems *list);
void problems_close(struct problems *list);

void problems_add_page(struct problems *list, json_t *page);
/* Adds the problems of nodes and endpoints. Call it after all pages were added. `cluster` is the result of
 * `health_of_cluster`. */
void problems_add_nodes(struct problems *list, const struct request *request, const json_t *cluster);

/* Counts the unacknowledged problems of `kind`, or of every kind if it is NULL. */
size_t problems_count(const struct problems *list, const char *kind);

/* Prints an entry as a paragraph on a terminal, or as one line in a pipe. In a pipe, an entry that has the field "job"
 * is skipped, because the caller prints a line for each job. */
void problems_print_entry(const json_t *entry, bool is_note, const struct output *output);

#endif
