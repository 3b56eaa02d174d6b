#include "run/job/user_path.h"

#include <errno.h>
#include <fcntl.h>
#include <linux/magic.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/vfs.h>
#include <unistd.h>

enum { LINKS_MAX = 40 }; /* the most symbolic links to follow in one path, as in Linux */

struct walk {
    struct user_path *found;
    const struct user *user;
    struct stat directory; /* the status of `found->directory` */
    int links;
    /* The components that follow `found->name`. They are stored at the end of `buffer`, so that the target of a
     * symbolic link can be inserted before them. */
    char *rest;
    char buffer[2 * PATH_MAX];
};

static bool fail(int error)
{
    errno = error;
    return false;
}

/* Makes `directory` the walk's current directory, and takes ownership of the descriptor. Fails if it is -1, so the
 * result of an open can be passed unchecked. */
static bool enter(struct walk *walk, int directory)
{
    if (directory < 0) {
        return false;
    }
    (void)close(walk->found->directory);
    walk->found->directory = directory;
    if (fstat(directory, &walk->directory) != 0) {
        return false;
    }
    /* The owner of a directory counts as able to write to it, because the owner can change its mode. */
    walk->found->is_in_writable_directory =
        walk->directory.st_uid == walk->user->uid || user_is_granted(walk->user, &walk->directory, W_OK);
    return true;
}

/* Inserts the `len` bytes of `path` before the remaining components. An absolute path restarts the walk at "/". */
static bool prepend(struct walk *walk, const char *path, size_t len)
{
    if (len >= PATH_MAX || len > (size_t)(walk->rest - walk->buffer)) {
        return fail(ENAMETOOLONG);
    }
    walk->rest -= len;
    memcpy(walk->rest, path, len);
    return path[0] != '/' || enter(walk, open("/", O_PATH | O_CLOEXEC));
}

/* Moves the next component from `rest` to `found->name`. If the path ends with a slash, its last component is ".". */
static bool take_name(struct walk *walk)
{
    walk->rest += strspn(walk->rest, "/");
    size_t len = strcspn(walk->rest, "/");
    if (len > NAME_MAX) {
        return fail(ENAMETOOLONG);
    }
    memcpy(walk->found->name, ".", sizeof ".");
    if (len > 0) {
        memcpy(walk->found->name, walk->rest, len);
        walk->found->name[len] = 0;
    }
    walk->rest += len;
    return true;
}

/* Opens `found->name` without following a symbolic link. O_DIRECTORY is tried first, because an O_PATH lookup triggers
 * an automount only with that flag. */
static int open_entry(const struct user_path *found)
{
    int entry = openat(found->directory, found->name, O_PATH | O_NOFOLLOW | O_CLOEXEC | O_DIRECTORY);
    return entry >= 0 ? entry : openat(found->directory, found->name, O_PATH | O_NOFOLLOW | O_CLOEXEC);
}

static bool may_replace(const struct walk *walk, const struct stat *entry)
{
    uid_t uid = walk->user->uid;
    bool is_protected =
        (walk->directory.st_mode & S_ISVTX) != 0 && walk->directory.st_uid != uid && entry->st_uid != uid;
    return walk->found->is_in_writable_directory && !is_protected;
}

static bool follow_link(struct walk *walk, int link, uid_t owner)
{
    walk->found->has_untrusted_link |= owner != 0;
    if (++walk->links > LINKS_MAX) {
        return fail(ELOOP);
    }
    /* Let the kernel follow a link in /proc. For a link such as /proc/1/root, readlink doesn't return the real
     * target. */
    struct statfs system;
    if (*walk->rest != 0 && fstatfs(link, &system) == 0 && system.f_type == PROC_SUPER_MAGIC) {
        return enter(walk, openat(walk->found->directory, walk->found->name, O_PATH | O_CLOEXEC));
    }
    char target[PATH_MAX];
    ssize_t len = readlinkat(link, "", target, sizeof target);
    return len > 0 && prepend(walk, target, (size_t)len);
}

static bool walk_components(struct walk *walk, bool examines_last)
{
    while (take_name(walk)) {
        bool is_last = *walk->rest == 0;
        if (is_last && !examines_last) {
            return true;
        }
        struct stat status;
        int entry = open_entry(walk->found);
        if (entry < 0 || fstat(entry, &status) != 0) {
            int error = errno;
            (void)close(entry);
            return fail(error);
        }
        walk->found->is_replaceable |= may_replace(walk, &status);
        if (S_ISLNK(status.st_mode)) {
            bool is_followed = follow_link(walk, entry, status.st_uid);
            (void)close(entry);
            if (!is_followed) {
                return false;
            }
        } else if (is_last) {
            (void)close(entry);
            return true;
        } else if (!enter(walk, entry)) {
            return false;
        }
    }
    return false;
}

static bool find(struct user_path *found, const char *path, const struct user *user, bool examines_last)
{
    *found = (struct user_path){.directory = -1};
    struct walk walk = {.found = found, .user = user};
    walk.rest = &walk.buffer[sizeof walk.buffer - 1];
    if ((path[0] == '/' || enter(&walk, open(".", O_PATH | O_CLOEXEC))) && prepend(&walk, path, strlen(path)) &&
        walk_components(&walk, examines_last)) {
        return true;
    }
    int error = errno;
    (void)close(found->directory);
    found->directory = -1;
    return fail(error);
}

bool user_path_find_file(struct user_path *found, const char *path, const struct user *user)
{
    return find(found, path, user, true);
}

bool user_path_find_parent(struct user_path *found, const char *path, const struct user *user)
{
    return find(found, path, user, false);
}
