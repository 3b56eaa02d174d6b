/* problems: collects and prints the problems and notes of `baton status`. The service derives them; this adds only the
 * endpoints that fail, and the health of the nodes that the list lacks. */
#ifndef BATON_CLI_FLEET_PROBLEMS_H
#define BATON_CLI_FLEET_PROBLEMS_H

#include "cli/api/request.h"

/* Arrays of entries as in GET /status. That of a job gets the field "job", if its page has that job. */
struct problems {
    json_t *problems;
    json_t *notes;
    json_t *first_page;
};

void problems_open(struct problems *list);
void problems_close(struct problems *list);

void problems_add_page(struct problems *list, json_t *page);
/* After the pages. `hosts` are those that are down, and `cluster` is from health_of_cluster. */
void problems_add_nodes(struct problems *list, const struct request *request, const json_t *hosts,
                        const json_t *cluster);

size_t problems_count(const struct problems *list, const char *kind); /* the unacknowledged ones; NULL: of any kind */

/* A paragraph on a terminal. In a pipe a line, unless the entry's job has its own. */
void problems_print_entry(const json_t *entry, bool is_note, const struct output *output);

#endif
