/* status_entries: adds entries to the `problems` or `notes` of a response to GET /status, for facts that the responding
 * node could not know, such as another node's health. */
#ifndef BATON_BASE_STATUS_ENTRIES_H
#define BATON_BASE_STATUS_ENTRIES_H

#include <jansson.h>

/* Adds an entry of the kind "cluster". It is about `node`, or about the whole cluster if `node` is "". */
void status_entries_add_cluster(json_t *entries, const char *node, const char *code, const char *text);

/* Whether `page`, the first page of GET /status, already includes the health of `node`, or of all members. */
bool status_page_lists_health(const json_t *page, const char *node);
bool status_page_lists_all_health(const json_t *page);

enum health_part {
    HEALTH_NOTES,
    HEALTH_PROBLEMS, /* without `member_unreachable`, which GET /status already reports */
};
/* Adds the notes or the problems from `health`, a response to GET /health, except those that `entries` already have. */
void status_entries_add_health(json_t *entries, const json_t *health, enum health_part part);

/* Compares two fields of `job`, an entry of GET /status: `cause` is why the job is failing, and `last_problem` is its
 * latest failed or missed execution. Returns whether both have the same reason code. They need not, because a job can
 * also fail for a reason that is not tied to one execution. */
bool status_cause_is_last_problem(const json_t *job);

/* Returns a new array with the command lines in `commands`, which the service recommends to an operator. `baton
 * firings` and `baton runs` are replaced with `baton history`. The service keeps sending those low-level forms because
 * programs compare them. This function rewrites the command lines instead of using the response's `actions`, which a
 * job's status lacks. */
json_t *status_commands_for_people(const json_t *commands);

/* Whether the `message` of a run that has failed for `reason` contains any output of the job. baton puts a line of its
 * own first if the job did not simply exit, for example if it was stopped or got a signal. That line doesn't count. */
bool status_message_has_output(const char *reason, const char *message);

/* Writes where to read the output of a run on `host`. `agent_job` is the job's name, or NULL if no agent runs it. */
void status_locate_output(const char *host, const char *agent_job, char *text, size_t size);

#endif
