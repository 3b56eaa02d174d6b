/* user: the account that a command runs as.
 *
 * Only the command's process switches to that user. The caller and the command's supervisor processes (job.h) keep
 * their own user, so an unprivileged command of another user can neither signal them nor read their memory. */
#ifndef BATON_RUN_JOB_USER_H
#define BATON_RUN_JOB_USER_H

#include <stddef.h>
#include <sys/stat.h>
#include <sys/types.h>

struct user {
    uid_t uid;
    gid_t gid;
    gid_t *groups; /* all groups, including the primary one; with `is_caller`, the groups of this process */
    int group_count;
    bool is_caller; /* this process already runs as this user */
    char *name;
    char *home;
};

/* Looks up a user by name or numeric id, and checks that this process may run and kill commands as that user. On
 * failure, returns NULL with a message in `why`; errno is ETIMEDOUT if the directory service hangs. Thread-safe. */
struct user *user_open(const char *name, char *why, size_t why_size);
void user_close(struct user *user); /* NULL is allowed */

/* Returns whether the account or its password has expired, by the rules of pam_unix. If so, `why` says which of the
 * two. Returns false if `user` is NULL or has no readable shadow entry. Thread-safe. */
bool user_has_expired(const struct user *user, char *why, size_t why_size);

/* Irreversibly switches this process to `user`. Call it between fork and exec. On failure, returns false with errno
 * set, and the process must exit. */
bool user_become(const struct user *user);

/* These two return whether a file's owner, group and mode give `user` the permission `access` (R_OK, W_OK or X_OK).
 * They ignore ACLs and the permissions of parent directories. */
bool user_is_granted(const struct user *user, const struct stat *file, int access);
bool user_may_access(const struct user *user, const char *path, int access);

#endif
