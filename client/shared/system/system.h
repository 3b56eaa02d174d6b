/* system: whole files and child processes, for the commands that change a host's configuration. batond links it too. */
#ifndef BATON_SHARED_SYSTEM_SYSTEM_H
#define BATON_SHARED_SYSTEM_SYSTEM_H

#include <stdbool.h>
#include <stdio.h>
#include <sys/stat.h>

/* Where setup installs the release archive. Its units name this path. */
#define SYSTEM_PREFIX "/usr/local"

/* Returns `memory`, or exits if it is NULL. */
void *system_require(void *memory);
/* Prints errno's message, and returns false. */
bool system_fail(const char *action, const char *path);
/* A regular file's text, which the caller frees. NULL: see errno. */
char *system_read(const char *path, struct stat *status);
/* Replaces a file atomically. It gets the owner and mode of `model`; NULL: it is private. */
bool system_write(const char *path, const char *text, const struct stat *model);
/* The same for a file of others, which also keeps its extended attributes, such as an ACL or an SELinux label. */
bool system_rewrite(const char *path, const char *text, const struct stat *status);
/* Runs a program with an empty environment and discards its standard output. Returns its exit code. */
int system_run(const char *const *argv);
/* The same, but standard output goes to `output` unless that is NULL. */
int system_run_into(const char *const *argv, FILE *output);
bool system_has_systemd(void);
/* Whether this program runs from an unpacked release archive. If so, `folder`, of PATH_MAX bytes, gets the archive's path. */
bool system_find_archive(char *folder);

#endif
