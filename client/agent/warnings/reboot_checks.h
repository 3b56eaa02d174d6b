/* reboot_checks: the jobs whose last `reboot_if` exited with neither 0 nor 1. The next check may be a week away, so a file in the
 * state directory keeps them. */
#ifndef BATON_AGENT_WARNINGS_REBOOT_CHECKS_H
#define BATON_AGENT_WARNINGS_REBOOT_CHECKS_H

#include <jansson.h>
#include <limits.h>

#include "agent/config/config.h"

struct reboot_checks {
    json_t *broken;      /* by schedule: the exit code, and a hash of the check */
    char path[PATH_MAX]; /* "": there is no state directory */
};

/* A file that can't be read counts as empty. */
void reboot_checks_open(struct reboot_checks *checks, const char *agent_name);
void reboot_checks_close(struct reboot_checks *checks);

/* True: `broken` is to be written to the file. */
bool reboot_checks_record(struct reboot_checks *checks, const struct config_job *job, int exit_code);

/* A new message. NULL: the check works, or has been edited since. */
json_t *reboot_checks_warning(const struct reboot_checks *checks, const struct config_job *job);

#endif
