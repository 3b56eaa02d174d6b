/* status_entries: completes the `problems` or `notes` of GET /status with what the node that made them could not know. */
#ifndef BATON_BASE_STATUS_ENTRIES_H
#define BATON_BASE_STATUS_ENTRIES_H

#include <jansson.h>
#include <stdbool.h>

struct status_entry {
    const char *kind;
    const char *name; /* "": the whole cluster */
    const char *code;
    const char *text;
    const char *command;
};
json_t *status_entries_add(json_t *entries, struct status_entry entry); /* returns the new one, borrowed */
void status_entries_add_cluster(json_t *entries, const char *node, const char *code, const char *text);

/* Whether the first page has the health of this node, or of all members. One from a node up to 0.6.0 does not say so. */
bool status_page_lists_health(const json_t *page, const char *node);
bool status_page_lists_all_health(const json_t *page);

enum health_part {
    HEALTH_NOTES,
    HEALTH_PROBLEMS, /* without the members that this node can't reach, which the list has from its own node */
    HEALTH_ALL_PROBLEMS,
};
/* Adds a part of a response to GET /health, as far as `entries` lack it. */
void status_entries_add_health(json_t *entries, const json_t *health, enum health_part part);

/* Whether `last_problem` of a job describes its present cause. A job can also fail for what is no firing or run. */
bool status_cause_is_last_problem(const json_t *job);

/* A new array of the advised commands, with `baton history` instead of its low-level forms.
 * The service advises those because programs compare them. It works on the command lines, since a job's status and
 * older nodes have no `actions`. */
json_t *status_commands_for_people(const json_t *commands);

#endif
