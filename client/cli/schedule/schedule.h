/* schedule: the subcommands of `baton schedule`. A schedule can have a policy, a timetable, both or neither. The
 * service has separate routes for the two. */
#ifndef BATON_CLI_SCHEDULE_SCHEDULE_H
#define BATON_CLI_SCHEDULE_SCHEDULE_H

#include "cli/api/request.h"

#define PURGE_ROUTE "?purge=true"

int schedule_set(int argc, char **argv);
int schedule_get(int argc, char **argv);
int schedule_list(int argc, char **argv);
int schedule_rm(int argc, char **argv);

/* baton schedule rm 'PREFIX*' --purge. `prefix` is the text before the `*`, and must not be empty. */
void schedule_purge_prefix(struct request *request, const char *prefix);

/* Returns a new body for PUT /schedules/ID/timetable, with the settings of the timetable `stored` and the fields of
 * `changes`. A null field resets its setting. Either argument may be NULL. */
json_t *schedule_timetable_body(const json_t *stored, const json_t *changes);

/* Whether a host has declared `timetable`. The service lists an admin's declaration under the name "". */
bool schedule_has_declaring_host(const json_t *timetable);

/* Reads the timetables of a rolling job's hosts, and merges them into one for display, under the job's name. It starts
 * from the first host's timetable, and adds the other hosts to "declarers", the list of hosts that have sent a
 * timetable. Hosts whose timetable differs are also added to "conflicts". Returns NULL if `job` is not a rolling job
 * with hosts, or after an error. */
json_t *schedule_merge_participants(struct request *request, const char *job);

/* Prints a schedule as one record or JSON object. Either `policy` or `timetable` may be NULL. Releases both
 * references. */
void schedule_print(struct request *request, json_t *policy, json_t *timetable);

#endif
