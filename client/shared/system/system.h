/* system: reads and writes whole files and runs child processes, for the commands that change a host's configuration.
 * batond links this module too. */
#ifndef BATON_SHARED_SYSTEM_SYSTEM_H
#define BATON_SHARED_SYSTEM_SYSTEM_H

#include <stdio.h>
#include <sys/stat.h>

/* The directory in which setup installs the release archive. The archive's systemd units contain this path. */
#define SYSTEM_PREFIX "/usr/local"

/* Returns `memory`, or exits if it is NULL. */
void *system_require(void *memory);
/* Prints "can't ACTION PATH" with the message for errno, and returns false. */
bool system_fail(const char *action, const char *path);
/* Returns the text of the regular file at `path`, which the caller frees, and fills in `status`. Does not follow a
 * symbolic link at `path`. On failure, which includes a file over 16 MiB or with a zero byte, returns NULL and sets
 * errno. */
char *system_read(const char *path, struct stat *status);
/* Creates or replaces a file atomically. The file gets the owner and mode of `model`. If `model` is NULL, only the
 * current user can access the file. */
bool system_write(const char *path, const char *text, const struct stat *model);
/* Like `system_write`, for an existing file that baton did not create. The file gets the owner and mode in `status`,
 * and keeps its extended attributes, such as an ACL or an SELinux label, except the IMA and EVM hashes of its
 * content. */
bool system_rewrite(const char *path, const char *text, const struct stat *status);
/* Runs a program with an empty environment and discards its standard output. Returns its exit code, or EXIT_OUTPUT if
 * it could not be started or was killed. */
int system_run(const char *const *argv);
/* Like `system_run`, but standard output goes to `output` unless that is NULL. */
int system_run_into(const char *const *argv, FILE *output);
/* Like `system_run_into`, but the environment has the one entry `variable` ("NAME=value") unless that is NULL. */
int system_run_with(const char *const *argv, const char *variable, FILE *output);
bool system_has_systemd(void);
/* Whether this program runs from an unpacked release archive. If so, `folder`, of PATH_MAX bytes, gets the archive's
 * path. */
bool system_find_archive(char *folder);

#endif
