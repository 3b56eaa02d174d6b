/* file_errors: handles an error in a crontab or an included file, which does not stop the agent from running its other
 * jobs.
 *
 * The heartbeat reports the error as a problem of the host. If the error keeps a job that the host had before from
 * being loaded, that job is *kept*: the heartbeat lists it as unable to start, and its timetable is not withdrawn. So a
 * rolling job waits for this host instead of going on without it. Across a restart, the jobs' ids are kept but never
 * their commands, because jobs can write to the state directory. */
#ifndef BATON_AGENT_WARNINGS_FILE_ERRORS_H
#define BATON_AGENT_WARNINGS_FILE_ERRORS_H

#include <jansson.h>

#include "agent/config/config.h"

/* Returns a new object with those of the `former` jobs that are kept, each with its `problem` added. `former` has the
 * form that `sync_saved_jobs` returns. It may be NULL, and is modified. */
json_t *file_errors_keep_jobs(const struct config *config, json_t *former);

/* Writes the configuration's errors into `text` as one message for the service, or "" if there are none. Errors that
 * don't fit are only counted. */
void file_errors_describe(const struct config *config, char text[CONFIG_WHY_BYTES]);

/* Returns the prefix that the job ids of a rejected file would have, if no loaded job has that prefix. Otherwise
 * returns NULL. The heartbeat sends it as `rejected_prefix`, so that the error also shows in a status for that
 * prefix. */
const char *file_errors_unlisted_prefix(const struct config *config);

#endif
