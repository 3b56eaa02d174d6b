#include "run/job/user.h"

#include <errno.h>
#include <grp.h>
#include <linux/capability.h>
#include <pwd.h>
#include <shadow.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

enum { DAY_S = 86400, USUAL_GROUPS = 256 };

struct account {
    struct passwd entry;
    char strings[16384];
};

/* Looks up an account by name or numeric id. The result points into `account`. Returns NULL if there is no such account
 * or if the lookup failed; errno tells the two apart. */
static const struct passwd *user_find_account(const char *name, struct account *account)
{
    struct passwd *found = nullptr;
    errno = getpwnam_r(name, &account->entry, account->strings, sizeof account->strings, &found);
    if (found != nullptr || name[0] == 0 || name[strspn(name, "0123456789")] != 0) {
        return found;
    }
    unsigned long long id = strtoull(name, nullptr, 10);
    errno =
        id < UINT32_MAX ? getpwuid_r((uid_t)id, &account->entry, account->strings, sizeof account->strings, &found) : 0;
    return found;
}

/* Returns whether this process is root and has the capabilities to run a command as another user. That includes
 * CAP_KILL, without which the command's supervisor processes (job.h) could not stop the command when its lock ends. */
static bool may_switch_user(void)
{
    const uint32_t needed = 1u << CAP_SETUID | 1u << CAP_SETGID | 1u << CAP_KILL;
    struct __user_cap_header_struct header = {.version = _LINUX_CAPABILITY_VERSION_3};
    struct __user_cap_data_struct sets[_LINUX_CAPABILITY_U32S_3] = {{0}};
    return geteuid() == 0 && syscall(SYS_capget, &header, sets) == 0 && (sets[0].effective & needed) == needed;
}

/* Looks up the user's groups. The first buffer is large enough that one getgrouplist call usually suffices, since each
 * call may query a directory server. */
static bool groups_load(struct user *user)
{
    user->group_count = USUAL_GROUPS;
    for (int room = 0; room < user->group_count;) {
        room = user->group_count;
        free(user->groups);
        user->groups = calloc((size_t)room, sizeof *user->groups);
        if (user->groups != nullptr && getgrouplist(user->name, user->gid, user->groups, &user->group_count) >= 0) {
            return true;
        }
    }
    return false;
}

/* Fills in the groups of this process, for a user that this process already runs as. Its commands inherit these groups,
 * so no directory server has to be queried. */
static bool groups_inherit(struct user *user)
{
    int count = getgroups(0, nullptr);
    user->group_count = count + 1;
    user->groups = count >= 0 ? calloc((size_t)user->group_count, sizeof *user->groups) : nullptr;
    if (user->groups == nullptr) {
        return false;
    }
    user->groups[0] = getegid();
    return getgroups(count, user->groups + 1) == count;
}

/* Writes the message for a lookup that failed with errno to `why`. Preserves errno. */
static void explain_lookup(const char *name, char *why, size_t why_size)
{
    int error = errno;
    (void)snprintf(why, why_size, "the account of \"%.60s\" can't be loaded: %s", name,
                   error == ETIMEDOUT ? "getent does not answer; check this host's directory service"
                                      : strerror(error));
    errno = error;
}

struct user *user_open(const char *name, char *why, size_t why_size)
{
    struct account storage;
    const struct passwd *account = user_find_account(name, &storage);
    if (account == nullptr && errno != 0 && errno != ENOENT && errno != ESRCH) {
        explain_lookup(name, why, why_size);
        return nullptr;
    }
    if (account == nullptr) {
        (void)snprintf(why, why_size, "there is no user \"%.60s\" on this host", name);
        return nullptr;
    }
    bool is_caller = account->pw_uid == geteuid();
    if (!is_caller && !may_switch_user()) {
        (void)snprintf(why, why_size,
                       "not permitted to run commands as \"%.60s\": baton must run as root, with CAP_SETUID, "
                       "CAP_SETGID and CAP_KILL",
                       name);
        return nullptr;
    }
    struct user *user = malloc(sizeof *user);
    if (user != nullptr) {
        *user = (struct user){.uid = account->pw_uid,
                              .gid = account->pw_gid,
                              .is_caller = is_caller,
                              .name = strdup(account->pw_name),
                              .home = strdup(account->pw_dir)};
    }
    if (user == nullptr || user->name == nullptr || user->home == nullptr ||
        !(is_caller ? groups_inherit : groups_load)(user)) {
        explain_lookup(name, why, why_size);
        user_close(user);
        return nullptr;
    }
    return user;
}

void user_close(struct user *user)
{
    if (user != nullptr) {
        free(user->groups);
        free(user->name);
        free(user->home);
        free(user);
    }
}

bool user_has_expired(const struct user *user, char *why, size_t why_size)
{
    struct spwd entry;
    struct spwd *found = nullptr;
    char strings[4096];
    if (user == nullptr || getspnam_r(user->name, &entry, strings, sizeof strings, &found) != 0 || found == nullptr) {
        return false;
    }
    explicit_bzero(strings, sizeof strings); /* the buffer holds the password hash */
    long today = (long)(time(nullptr) / DAY_S);
    bool is_account = entry.sp_expire >= 0 && today >= entry.sp_expire;
    bool is_password =
        entry.sp_lstchg == 0 || (entry.sp_lstchg > 0 && entry.sp_max >= 0 && today - entry.sp_lstchg > entry.sp_max);
    if (is_account || is_password) {
        (void)snprintf(why, why_size, "the %s of \"%.60s\" has expired on this host",
                       is_account ? "account" : "password", user->name);
    }
    return is_account || is_password;
}

bool user_become(const struct user *user)
{
    if (user->is_caller) {
        return true;
    }
    /* Clear the ambient capabilities explicitly: with some securebits set, setresuid would keep them. */
    (void)prctl(PR_CAP_AMBIENT, PR_CAP_AMBIENT_CLEAR_ALL, 0, 0, 0);
    return setgroups((size_t)user->group_count, user->groups) == 0 && setresgid(user->gid, user->gid, user->gid) == 0 &&
           setresuid(user->uid, user->uid, user->uid) == 0;
}

bool user_is_granted(const struct user *user, const struct stat *file, int access)
{
    bool is_in_group = false;
    for (int i = 0; i < user->group_count; i++) {
        is_in_group = is_in_group || user->groups[i] == file->st_gid;
    }
    unsigned shift = file->st_uid == user->uid ? 6 : is_in_group ? 3 : 0;
    return user->uid == 0 || (file->st_mode >> shift & (unsigned)access) != 0;
}

bool user_may_access(const struct user *user, const char *path, int access)
{
    struct stat file;
    return stat(path, &file) == 0 && user_is_granted(user, &file, access);
}
