/* next_round: predicts the next round of a rolling job, assuming that the state of its hosts doesn't change. */
#ifndef BATON_CLI_FLEET_NEXT_ROUND_H
#define BATON_CLI_FLEET_NEXT_ROUND_H

#include "cli/api/request.h"

/* Reads the job's hosts and pauses, and predicts the round. `job` is the response to GET /status/JOB, and `slots` maps
 * a concurrency group's name to its number of slots. If the job has no next firing, the prediction is for a `baton
 * trigger` at `now_s`. Returns a new object, or NULL after reporting that the job's hosts can't be read. If a later
 * request fails, the error is reported and sets `request->code`, but an object is still returned. */
json_t *next_round_read(struct request *request, const json_t *job, const json_t *slots, int64_t now_s);

/* For a rolling job in a concurrency group, returns the minimum number of turns that must run one after another. That
 * is the number of hosts in a group divided by the group's slots, rounded up. If the hosts are in different groups, the
 * largest result counts. */
int64_t next_round_count_group_turns(struct request *request, const json_t *job, const json_t *slots);

/* Prints the hosts of `round`, and warns if the round takes longer than its window, the time in which hosts may
 * start. */
void next_round_print(struct request *request, const json_t *round);

#endif
