/* user: the account that a command runs as.
 *
 * Only the command changes its user. The caller and the guards keep theirs, so the command can neither signal them nor read
 * their memory. */
#ifndef BATON_RUN_JOB_USER_H
#define BATON_RUN_JOB_USER_H

#include <stdbool.h>
#include <stddef.h>
#include <sys/stat.h>
#include <sys/types.h>

struct user {
    uid_t uid;
    gid_t gid;
    gid_t *groups; /* all of its groups, the primary one included; for the caller, those of this process */
    int group_count;
    bool is_caller; /* this process runs as the user already */
    char *name;
    char *home;
};

/* Looks up a name or numeric id, and checks that this process may run and kill commands as that user. NULL: `why` says what
 * is wrong, and errno is ETIMEDOUT if the directory service hangs. Any thread. */
struct user *user_open(const char *name, char *why, size_t why_size);
void user_close(struct user *user); /* NULL is allowed */

/* Whether the account or its password has expired, by the rules of pam_unix; `why` then says which. An account without a
 * readable shadow entry has not, nor has NULL. Any thread. */
bool user_has_expired(const struct user *user, char *why, size_t why_size);

/* Irreversibly becomes the user, between fork and exec. False: errno is set, and the process must exit. */
bool user_become(const struct user *user);

/* Whether the owner and mode of a file grant the user `access` (R_OK, W_OK or X_OK). Directories above it and ACLs don't count. */
bool user_is_granted(const struct user *user, const struct stat *file, int access);
bool user_may_access(const struct user *user, const char *path, int access);

#endif
