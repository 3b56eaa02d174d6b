/* user_path: resolves a path that root opens for a job, and finds out what influence the job's user has on it.
 *
 * A user who may write to a directory of the path can redirect the path to any of root's files. So each component is opened
 * without following it, and examined through its descriptor: nothing can be swapped between the check and the use.
 * Only root's symbolic links are trusted, because a user may control other uids too, as in a rootless container.
 * All calls are async-signal-safe. */
#ifndef BATON_RUN_JOB_USER_PATH_H
#define BATON_RUN_JOB_USER_PATH_H

#include <limits.h>

#include "run/job/user.h"

/* Write permission is judged by owners and modes, not by ACLs. */
struct user_path {
    int directory; /* with `name`, the arguments for openat and its relatives; the caller closes it */
    char name[NAME_MAX + 1];
    bool has_untrusted_link;       /* the path passes through a symbolic link that root doesn't own */
    bool is_replaceable;           /* the user could replace one of its components */
    bool is_in_writable_directory; /* the user may create files in `directory` */
};

/* Follows a symbolic link in the last component too, and fails if the file doesn't exist. False: errno is set, `directory` is -1, and
 * the flags describe the components up to the error. */
bool user_path_find_file(struct user_path *found, const char *path, const struct user *user);

/* The same for a file that will be created or replaced: the last component is not examined. */
bool user_path_find_parent(struct user_path *found, const char *path, const struct user *user);

#endif
