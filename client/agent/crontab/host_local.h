/* host_local: recognizes crontab lines that maintain their own host. Shared, they would stop on all hosts but one. */
#ifndef BATON_AGENT_CRONTAB_HOST_LOCAL_H
#define BATON_AGENT_CRONTAB_HOST_LOCAL_H

#include <stdbool.h>

/* A well-known per-host program in `command`, or its name for the host itself; NULL: it has none. */
const char *host_local_program(const char *command);

/* Finds the next $NAME or ${NAME} of a command, whose value counts as part of it. Advances *at. False: there is none. */
enum { HOST_LOCAL_NAME_BYTES = 64 };
bool host_local_next_variable(const char **at, char name[HOST_LOCAL_NAME_BYTES]);

/* Whether `path` is a file in /etc/cron.d that dpkg installed. Reads the file lists of all packages. */
bool host_local_is_packaged(const char *path);

#endif
