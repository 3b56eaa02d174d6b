/* user_path: resolves a path that root opens on behalf of a job, and reports how the job's user could redirect that
 * path.
 *
 * A user who may write to a directory of the path can redirect the path to any of root's files. So each component is
 * opened with O_NOFOLLOW and examined through its descriptor, and nothing can be swapped between the check and the use.
 * Only symbolic links that root owns are trusted, because a user may control other uids too, as in a rootless
 * container. All functions are async-signal-safe. */
#ifndef BATON_RUN_JOB_USER_PATH_H
#define BATON_RUN_JOB_USER_PATH_H

#include <limits.h>

#include "run/job/user.h"

/* A resolved path. The flags judge the user's write permission by owners and modes, and ignore ACLs. */
struct user_path {
    int directory; /* the parent directory of `name`, for openat and similar calls; the caller closes it */
    char name[NAME_MAX + 1];
    bool has_untrusted_link;       /* the path passes through a symbolic link that root doesn't own */
    bool is_replaceable;           /* the user could replace a component of the path */
    bool is_in_writable_directory; /* the user may create files in `directory` */
};

/* Resolves the path of an existing file, and follows a symbolic link in the last component too. On failure, returns
 * false with errno set. `found->directory` is then -1, and the flags describe the components up to the error. */
bool user_path_find_file(struct user_path *found, const char *path, const struct user *user);

/* Like `user_path_find_file`, but for a file that will be created or replaced: the last component is not examined, and
 * need not exist. */
bool user_path_find_parent(struct user_path *found, const char *path, const struct user *user);

#endif
