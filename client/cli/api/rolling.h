/* rolling: reads a rolling job's participants and rounds, and writes to its participants, so that commands can treat
 * them as one job. */
#ifndef BATON_CLI_API_ROLLING_H
#define BATON_CLI_API_ROLLING_H

#include "cli/api/request.h"

/* Whether `job` is a rolling job. `job` is an entry of GET /status, or NULL. */
bool rolling_is_job(const json_t *job);

/* Returns the `parallel` of `job` as a number of hosts, or 0 if it is "all" or missing. A percentage refers to
 * `n_hosts`, and is rounded down, but not below 1. */
int64_t rolling_parallel(const json_t *job, int64_t n_hosts);

/* Returns a new array with the timetables of the participants of the job `id`. The array is empty if that is not a
 * rolling job. An error sets `request->code`. */
json_t *rolling_participants(struct request *request, const char *id);

/* Sends `method` to `route` of several participants. Each of `writes` is an object with a "schedule_id", and with a
 * "body" if the request has one. Returns a new array of the successful responses. A 404 is not an error. Any other
 * error sets `request->code`, and the remaining writes are not sent. */
json_t *rolling_write(struct request *request, const char *method, const char *route, const json_t *writes);

/* Appends to `participants` an entry for each host that appears in a recorded round of the job `id`. The entries
 * have only the key "schedule_id". */
void rolling_add_former_participants(struct request *request, const char *id, json_t *participants);

/* Returns the response to GET /schedules/ID/firings, or NULL after reporting an error. For a rolling job, "firings"
 * holds the rounds instead. Each round keeps its list of hosts only with --json. For `counts_retries`, see
 * round_pages.h. */
json_t *rolling_firings(struct request *request, const char *id, uint64_t limit, bool counts_retries);

/* Adds to `round` the fields that explain its result. "reason", "holder", "exit_code" and "message" are copied from the
 * host with the worst result, if a host has failed or missed its turn. Otherwise they are null, except that a missed
 * round takes its "reason" from the first host's "pending_reason". A turn that was skipped, or missed because an
 * operator had paused the job or drained the host, counts only if the whole round was missed. "trigger" and "forced"
 * describe the round itself, and not a retry that it counts. */
void rolling_explain_round(json_t *round);

/* Returns the malloc'd URL path for reading `round` again, with its list of hosts. A round in a job's status may count
 * a host's retry, an extra run that an operator has triggered later, in place of its original turn. If `round` does,
 * the path requests that view too. */
char *rolling_round_path(const char *id, const json_t *round);

#endif
