/* reboot_checks: remembers the jobs whose last `reboot_if` was broken, which means that it exited with a code above 1.
 * A check that could not be run (126 or 127), timed out or was killed is not recorded here, because it fails the
 * attempt instead. The next run may be a week away, so a file in the state directory keeps the list across restarts. */
#ifndef BATON_AGENT_WARNINGS_REBOOT_CHECKS_H
#define BATON_AGENT_WARNINGS_REBOOT_CHECKS_H

#include <jansson.h>
#include <limits.h>

#include "agent/config/config.h"

struct reboot_checks {
    json_t *broken;      /* by schedule id: the exit code, and a hash of the `reboot_if` command */
    char path[PATH_MAX]; /* the file's path; "" if there is no state directory */
};

/* Loads the list from the agent's file. A file that can't be read counts as empty. */
void reboot_checks_open(struct reboot_checks *checks, const char *agent_name);
void reboot_checks_close(struct reboot_checks *checks);

/* Records the exit code of the job's `reboot_if`. Returns true if the caller must write `broken` to the file. */
bool reboot_checks_record(struct reboot_checks *checks, const struct config_job *job, int exit_code);

/* Returns a new JSON string with the warning for the job. Returns NULL if its `reboot_if` works, or has been edited
 * since it failed. */
json_t *reboot_checks_warning(const struct reboot_checks *checks, const struct config_job *job);

#endif
