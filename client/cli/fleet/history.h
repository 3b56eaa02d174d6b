/* history: what the files of `baton history` share.
 *
 * A row is a firing, a run or an admin's action as the service shows it, with these fields added: `kind` ("firing", "run" or
 * "action"), `at`, `host`, `result`, `note`, and where they are known `lateness_ms` and `duration_ms`. */
#ifndef BATON_CLI_FLEET_HISTORY_H
#define BATON_CLI_FLEET_HISTORY_H

#include "base/format/show.h"
#include "cli/api/request.h"

struct history_range {
    int64_t since_ms;
    uint64_t limit;                   /* the newest rows; OPTION_ABSENT: all */
    const struct show_field *columns; /* the rows of rounds need only these; NULL: all their fields */
};

/* ---- history_rows.c: each appends to the array `rows`; an error sets request->code ---- */

/* `job` is its status, or NULL. A rolling job has a row for each host of a round. It may add more than `range`. */
void history_add_firings(struct request *request, const char *id, const json_t *job, struct history_range range,
                         json_t *rows);
void history_add_runs(struct request *request, const char *id, json_t *rows);    /* those that `rows` lack */
void history_add_actions(struct request *request, const char *id, json_t *rows); /* `id` NULL: all */

int64_t history_instant_ms(const json_t *row, const char *key); /* 0: it has none */

/* ---- history_summary.c ---- */

void history_summary(struct request *request, int64_t since_ms);

#endif
