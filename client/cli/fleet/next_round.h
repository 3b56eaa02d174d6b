/* next_round: the coming round of a rolling job, if its hosts stay as they are. */
#ifndef BATON_CLI_FLEET_NEXT_ROUND_H
#define BATON_CLI_FLEET_NEXT_ROUND_H

#include "cli/api/request.h"

/* `job` is the response to GET /status/JOB, and `slots` has the number of each group by its name. Without a next firing, the round is
 * that of a trigger at `now_s`. Returns a new object, or NULL after an error or a warning. */
json_t *next_round_read(struct request *request, const json_t *job, const json_t *slots, int64_t now_s);

/* For a rolling job with a group: how many turns must follow each other for lack of slots in a group. */
int64_t next_round_count_group_turns(struct request *request, const json_t *job, const json_t *slots);

/* Prints its hosts, and warns if it is too long. */
void next_round_print(struct request *request, const json_t *round);

#endif
