/* rolling: reads the parts of a rolling job, so that commands can show it as one job. */
#ifndef BATON_CLI_API_ROLLING_H
#define BATON_CLI_API_ROLLING_H

#include "cli/api/request.h"

/* `job` is an entry of GET /status, or NULL. */
bool rolling_is_job(const json_t *job);

/* The timetables of the job's participants, as a new array. It is empty for any other job. An error sets request->code. */
json_t *rolling_participants(struct request *request, const char *id);

/* Appends the other hosts that have a part in a retained round. These have only "schedule_id". */
void rolling_add_former_participants(struct request *request, const char *id, json_t *participants);

/* The response to GET /firings. For a rolling job, "firings" has its rounds, with their hosts only for --json.
 * NULL: the error was reported. */
json_t *rolling_firings(struct request *request, const char *id, uint64_t limit);

/* Gives a round the reason, holder, exit code and message of the host that explains its result best. */
void rolling_explain_round(json_t *round);

/* The path, malloc'd, that returns this round with its hosts. It counts retries if `round` does. */
char *rolling_round_path(const char *id, const json_t *round);

#endif
