/* file_errors: what follows from an error in a crontab or an included file, while the agent runs its other jobs.
 *
 * The error is a problem of the host, which the heartbeat reports. A job that the host had, and that the error keeps from being loaded,
 * is *kept*: the heartbeat lists it as unable to start, and its timetable is not withdrawn. So a round waits for this host instead of
 * going on without it. Only ids are kept across a restart, because jobs can write to the state directory. */
#ifndef BATON_AGENT_WARNINGS_FILE_ERRORS_H
#define BATON_AGENT_WARNINGS_FILE_ERRORS_H

#include <jansson.h>

#include "agent/config/config.h"
#include "agent/sync/sync.h"

/* Returns a new object with those of the `former` jobs that are kept, each with its `problem` added. `former` is in the form of
 * sync_saved_jobs, may be NULL, and is modified. */
json_t *file_errors_keep_jobs(const struct config *config, json_t *former);

/* All errors as the service gets them; "": there is none. */
void file_errors_describe(const struct config *config, char text[CONFIG_WHY_BYTES]);

/* The prefix of a rejected file, if no job that is loaded has it; else NULL. */
const char *file_errors_unlisted_prefix(const struct config *config);

/* False: the service needs no placeholder job. */
bool file_errors_name_placeholder(const struct config *config, enum rejection_support support,
                                  char id[BATON_NAME_MAX + 1]);

#endif
