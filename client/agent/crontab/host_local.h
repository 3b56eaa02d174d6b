/* host_local: recognizes crontab lines that maintain the host on which they run, such as log rotation. If hosts shared
 * such a line as one job, by default only one of them would run it each time it is due. */
#ifndef BATON_AGENT_CRONTAB_HOST_LOCAL_H
#define BATON_AGENT_CRONTAB_HOST_LOCAL_H

/* Returns what makes `command` look host-local: the name of a well-known per-host program, or a name of the local host
 * such as "localhost". Returns NULL if the command has neither. */
const char *host_local_program(const char *command);

/* host_local_next_variable finds the next $NAME or ${NAME} in a command, so that the caller can check the variable's
 * value too. It copies NAME to `name`, and advances *at. Returns false if there is no further variable. */
enum { HOST_LOCAL_NAME_BYTES = 64 };
bool host_local_next_variable(const char **at, char name[HOST_LOCAL_NAME_BYTES]);

/* Whether `path` is a file in /etc/cron.d that dpkg has installed. This runs dpkg-query, which reads the file lists of
 * all packages. */
bool host_local_is_packaged(const char *path);

#endif
