/* history: the functions that the files of `baton history` share. A run here is an attempt at a firing, or any other
 * holding of the job's lock.
 *
 * A row is the service's JSON object for a firing, a run or an admin's action, with these fields added: `kind`
 * ("firing", "run" or "action"), `result`, `note`, and where they are known `at`, `host`, `lateness_ms` and
 * `duration_ms`. */
#ifndef BATON_CLI_FLEET_HISTORY_H
#define BATON_CLI_FLEET_HISTORY_H

#include "base/format/show.h"
#include "cli/api/request.h"

struct history_range {
    int64_t since_ms;
    uint64_t limit; /* how many of the newest rows are needed; OPTION_ABSENT: all */
    /* If not NULL, the rows of a rolling job keep only these fields and the fencing token, to save memory. */
    const struct show_field *columns;
};

/* ---- history_rows.c ---- */

/* The `history_add_` functions append rows to the array `rows`, and set `request->code` on an error.
 *
 * This one adds the firings of the job `id`. A rolling job gets one row for each host of each round. `job` is the job's
 * status, or NULL. `range` only limits how much is read, so rows outside it may be added too. */
void history_add_firings(struct request *request, const char *id, const json_t *job, struct history_range range,
                         json_t *rows);
/* Adds the job's runs. Two kinds are left out: runs whose fencing token is already in `rows`, and runs with the outcome
 * "abandoned" and no message. */
void history_add_runs(struct request *request, const char *id, json_t *rows);
/* Adds the admins' actions that concern the job `id`, or all actions if `id` is NULL. */
void history_add_actions(struct request *request, const char *id, json_t *rows);

/* Returns the timestamp in the field `key` as Unix time in milliseconds, or 0 if it is missing or invalid. */
int64_t history_instant_ms(const json_t *row, const char *key);

/* ---- history_summary.c ---- */

void history_summary(struct request *request, int64_t since_ms);

#endif
