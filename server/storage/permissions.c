#include "storage/permissions.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <libgen.h>
#include <limits.h>
#include <pwd.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/shell.h"
#include "storage/file.h"

enum { USER_BYTES = 64, PASSWD_BYTES = 4096 };

/* A file that the user may not use. */
struct denial {
    char path[PATH_MAX];
    uid_t owner;
    const char *verb; /* what the user may not do with the file */
};

static bool lacks(const char *path, int mode)
{
    return faccessat(AT_FDCWD, path, mode, AT_EACCESS) != 0 && errno == EACCES;
}

static bool path_join(char path[PATH_MAX], const char *directory, const char *name)
{
    return snprintf(path, PATH_MAX, "%s/%s", directory, name) < PATH_MAX;
}

/* ---- the search ---- */

static bool file_is_denied(const char *path, enum permissions_need need, struct denial *denial)
{
    struct stat status;
    if (stat(path, &status) != 0) {
        return false;
    }
    if (lacks(path, S_ISDIR(status.st_mode) ? R_OK | X_OK : R_OK)) {
        denial->verb = "read";
    } else if (need == PERMISSIONS_WRITE && lacks(path, W_OK)) {
        denial->verb = "write to";
    } else {
        return false;
    }
    denial->owner = status.st_uid;
    (void)snprintf(denial->path, sizeof denial->path, "%s", path);
    return true;
}

/* Checks `path` and, if it is a directory, the files directly in it. */
static bool part_is_denied(const char *path, enum permissions_need need, struct denial *denial)
{
    char child[PATH_MAX];
    bool is_denied = file_is_denied(path, need, denial);
    DIR *directory = opendir(path);
    if (directory == nullptr) {
        return is_denied;
    }
    for (const struct dirent *entry = readdir(directory); entry != nullptr && !is_denied; entry = readdir(directory)) {
        bool is_foreign = entry->d_name[0] == '.' || strcmp(entry->d_name, "lost+found") == 0;
        is_denied = !is_foreign && path_join(child, path, entry->d_name) && file_is_denied(child, need, denial);
    }
    (void)closedir(directory);
    return is_denied;
}

static bool data_is_denied(const char *path, enum permissions_need need, struct denial *denial)
{
    static const char *const parts[] = {STORAGE_PATH_IDENTITY, STORAGE_PATH_VOTE, STORAGE_PATH_LOG,
                                        STORAGE_PATH_SNAPSHOT, STORAGE_PATH_LOCK, STORAGE_NEW};
    char part[PATH_MAX];
    bool is_denied = file_is_denied(path, need, denial);
    for (size_t i = 0; i < _Countof(parts) && !is_denied; i++) {
        is_denied = path_join(part, path, parts[i]) && part_is_denied(part, need, denial);
    }
    return is_denied;
}

/* Finds the directory above `path` that the user may not enter. */
static bool parent_is_denied(const char *path, struct denial *denial)
{
    struct stat status;
    char copy[PATH_MAX];
    (void)snprintf(copy, sizeof copy, "%s", path);
    char *parent = copy;
    while (lacks(parent, F_OK) && strcmp(parent, ".") != 0 && strcmp(parent, "/") != 0) {
        parent = dirname(parent);
    }
    if (!lacks(path, F_OK) || !lacks(parent, X_OK) || stat(parent, &status) != 0) {
        return false;
    }
    *denial = (struct denial){.owner = status.st_uid, .verb = "enter"};
    (void)snprintf(denial->path, sizeof denial->path, "%s", parent);
    return true;
}

/* ---- the message ---- */

/* Prints the user's name in /etc/passwd, or else the id. getpwuid could load the host's NSS modules, which don't fit
 * the C library that the release archive brings along. */
static void user_print(uid_t uid, char text[USER_BYTES])
{
    (void)snprintf(text, USER_BYTES, "%u", (unsigned)uid);
    FILE *file = fopen("/etc/passwd", "re");
    if (file == nullptr) {
        return;
    }
    struct passwd entry;
    struct passwd *found = nullptr;
    char strings[PASSWD_BYTES];
    while (fgetpwent_r(file, &entry, strings, sizeof strings, &found) == 0) {
        if (entry.pw_uid == uid) {
            (void)snprintf(text, USER_BYTES, "%s", entry.pw_name);
            break;
        }
    }
    (void)fclose(file);
}

/* Appends `path` as an argument for a shell. Symbolic links are resolved, because `chown -R` doesn't follow them. */
static void argument_append(struct buffer *text, const char *path)
{
    char resolved[PATH_MAX];
    shell_append_word(text, slice_of(realpath(path, resolved) != nullptr ? resolved : path));
}

/* Whether the repair must include the files in `path`. It must not if `path` is refused itself and has no identity
 * file: --data-dir may then name a directory of other programs by mistake, such as /var/lib. */
static bool repair_is_recursive(const char *path, const struct denial *denial)
{
    char identity[PATH_MAX];
    return strcmp(denial->path, path) != 0 ||
           (path_join(identity, path, STORAGE_PATH_IDENTITY) && (access(identity, F_OK) == 0 || errno == EACCES));
}

/* The command has numeric ids, because a container's user has no name, or another one, on the host. */
static void repair_append(struct buffer *text, const char *path, const struct denial *denial, const char *user)
{
    const char *recursive = repair_is_recursive(path, denial) ? "-R " : "";
    if (denial->owner == geteuid()) {
        buffer_printf(text, "Correct the mode: chmod %su+rwX ", recursive);
    } else {
        buffer_printf(text, "If the path is batond's own and %s is the node's user, run as root: chown %s%u:%u ", user,
                      recursive, (unsigned)geteuid(), (unsigned)getegid());
    }
    argument_append(text, path);
}

bool permissions_explain(const char *path, enum permissions_need need, struct error_text *text)
{
    struct denial denial;
    bool is_parent = parent_is_denied(path, &denial);
    if (!is_parent && !data_is_denied(path, need, &denial)) {
        return false;
    }
    char owner[USER_BYTES];
    char user[USER_BYTES];
    struct buffer repair;
    user_print(denial.owner, owner);
    user_print(geteuid(), user);
    buffer_init(&repair);
    if (is_parent) {
        buffer_printf(&repair, "Let the node's user enter that directory, with chown or chmod");
    } else {
        repair_append(&repair, path, &denial, user);
    }
    /* A file in the directory is shown by its relative path, so that the command fits into the message. */
    size_t skipped = strlen(denial.path) > strlen(path) ? strlen(path) + 1 : 0;
    (void)error_set(text, ERROR_IO, "Permission denied: %s is owned by %s, and user %s may not %s it. %.*s",
                    denial.path + skipped, owner, user, denial.verb, SLICE_PRINT(buffer_slice(&repair)));
    buffer_close(&repair);
    return true;
}
