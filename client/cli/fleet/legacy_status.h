/* legacy_status: derives problems and advised commands in the client, for nodes of version 0.5.0, whose GET /status
 * doesn't list them. Don't add new kinds of problem here. */
#ifndef BATON_CLI_FLEET_LEGACY_STATUS_H
#define BATON_CLI_FLEET_LEGACY_STATUS_H

#include "cli/fleet/status_item.h"

/* These functions append entries to `problems`, in the format of GET /status.
 * - `_add_jobs`: one for each job of `page` that has a problem.
 * - `_add_restore`: one if all jobs are paused because the cluster was restored from a backup.
 * - `_add_host`: one for `host`, which is down or has an agent that is down. */
void legacy_status_add_jobs(json_t *problems, const json_t *page);
void legacy_status_add_restore(json_t *problems, const json_t *page);
void legacy_status_add_host(json_t *problems, const json_t *host);

/* Sets the advised command for `job` in `item`, and possibly an alternative. `item->name` must be the job's id. */
void legacy_status_advise(struct status_item *item, const json_t *job);

#endif
