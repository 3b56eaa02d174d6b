/* legacy_status: the problems and next commands that a node of 0.5.0 does not list. No new kind of problem belongs here. */
#ifndef BATON_CLI_FLEET_LEGACY_STATUS_H
#define BATON_CLI_FLEET_LEGACY_STATUS_H

#include "cli/fleet/status_item.h"

/* These add entries as in GET /status: for the jobs of a page, for a restore, and for a host that is down or has an agent that is. */
void legacy_status_add_jobs(json_t *problems, const json_t *page);
void legacy_status_add_restore(json_t *problems, const json_t *page);
void legacy_status_add_host(json_t *problems, const json_t *host);

/* Sets the command of an item that has the job's name. */
void legacy_status_advise(struct status_item *item, const json_t *job);

#endif
