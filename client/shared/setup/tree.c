/* Copies files and whole directories in two steps: `tree_stage` makes a temporary copy beside the target, and
 * `tree_commit` renames it into place. A copy belongs to the user who runs setup, normally root, and has the mode 0755
 * or 0644. It gets none of the source's extended attributes, such as an SELinux label. */
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "shared/setup/setup_private.h"

enum { CHUNK_BYTES = 32 << 10, RENAME_SWAP = 2 /* RENAME_EXCHANGE, which musl lacks */ };

json_t *tree_names(struct setup *setup, const char *path)
{
    struct dirent **entries;
    int count = scandir(path, &entries, nullptr, alphasort);
    if (count < 0) {
        return nullptr;
    }
    json_t *names = system_require(setup_keep(setup, json_object()));
    for (int i = 0; i < count; i++) {
        if (entries[i]->d_name[0] != '.') {
            field_set(names, entries[i]->d_name, "");
        }
        free(entries[i]);
    }
    free(entries);
    return names;
}

static mode_t mode_of_copy(const struct stat *source)
{
    return (source->st_mode & S_IXUSR) != 0 ? 0755 : 0644;
}

static bool file_is_same(const char *source, const char *target)
{
    char wanted[CHUNK_BYTES];
    char found[CHUNK_BYTES];
    int in = open(source, O_RDONLY | O_CLOEXEC);
    int out = open(target, O_RDONLY | O_CLOEXEC);
    ssize_t len;
    do {
        len = read(in, wanted, sizeof wanted);
    } while (len > 0 && read(out, found, sizeof found) == len && memcmp(wanted, found, (size_t)len) == 0);
    (void)close(in);
    (void)close(out);
    return len == 0;
}

bool tree_is_same(struct setup *setup, const char *source, const char *target)
{
    struct stat wanted;
    struct stat found;
    if (stat(source, &wanted) != 0 || lstat(target, &found) != 0 || found.st_uid != geteuid() ||
        (found.st_mode & ~S_ISGID) != ((wanted.st_mode & S_IFMT) | mode_of_copy(&wanted))) {
        return false;
    }
    if (!S_ISDIR(wanted.st_mode)) {
        return wanted.st_size == found.st_size && file_is_same(source, target);
    }
    json_t *names = tree_names(setup, source);
    bool is_same = json_equal(names, tree_names(setup, target));
    for (void *at = json_object_iter(names); is_same && at != nullptr; at = json_object_iter_next(names, at)) {
        const char *name = json_object_iter_key(at);
        is_same =
            tree_is_same(setup, setup_format(setup, "%s/%s", source, name), setup_format(setup, "%s/%s", target, name));
    }
    return is_same;
}

static bool file_copy(const char *source, const char *target, mode_t mode)
{
    FILE *in = fopen(source, "rbe");
    if (in == nullptr) {
        return system_fail("read", source);
    }
    int file = open(target, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
    FILE *out = file < 0 ? nullptr : system_require(fdopen(file, "wb"));
    char chunk[CHUNK_BYTES];
    bool is_copied = out != nullptr;
    while (is_copied && !feof(in)) {
        size_t len = fread(chunk, 1, sizeof chunk, in);
        is_copied = !ferror(in) && fwrite(chunk, 1, len, out) == len;
    }
    is_copied = (is_copied && fflush(out) == 0 && fchown(file, geteuid(), getegid()) == 0 && fchmod(file, mode) == 0 &&
                 fsync(file) == 0) ||
                system_fail("write", target);
    (void)fclose(in);
    if (out != nullptr) {
        (void)fclose(out);
    }
    return is_copied;
}

static bool tree_copy(struct setup *setup, const char *source, const char *target)
{
    struct stat status;
    if (stat(source, &status) != 0) {
        return system_fail("read", source);
    }
    if (!S_ISDIR(status.st_mode)) {
        return file_copy(source, target, mode_of_copy(&status));
    }
    json_t *names = tree_names(setup, source);
    bool is_copied = names != nullptr ? install_directory(setup, target, 0755, nullptr) : system_fail("read", source);
    for (void *at = json_object_iter(names); is_copied && at != nullptr; at = json_object_iter_next(names, at)) {
        const char *name = json_object_iter_key(at);
        is_copied =
            tree_copy(setup, setup_format(setup, "%s/%s", source, name), setup_format(setup, "%s/%s", target, name));
    }
    return is_copied;
}

static int is_child(const struct dirent *entry)
{
    return strcmp(entry->d_name, ".") != 0 && strcmp(entry->d_name, "..") != 0;
}

/* Removes a file, or a directory with its content. It never descends into a mount point, because `remove` fails there
 * with EBUSY first. Comparing device numbers could not detect a mount point, since they also differ within one
 * overlayfs. */
bool tree_remove(struct setup *setup, const char *path)
{
    struct stat status;
    if ((lstat(path, &status) != 0 && errno == ENOENT) || remove(path) == 0) {
        return true;
    }
    struct dirent **entries;
    int count = errno == ENOTEMPTY || errno == EEXIST ? scandir(path, &entries, is_child, nullptr) : -1;
    if (count < 0) {
        return system_fail("remove", path);
    }
    bool is_empty = true;
    for (int i = 0; i < count; i++) {
        is_empty = is_empty && tree_remove(setup, setup_format(setup, "%s/%s", path, entries[i]->d_name));
        free(entries[i]);
    }
    free(entries);
    return is_empty && (rmdir(path) == 0 || system_fail("remove", path));
}

static const char *parent_of(struct setup *setup, const char *path)
{
    return setup_format(setup, "%.*s", (int)(strrchr(path, '/') - path), path);
}

/* The path of the temporary copy of `target`. The name is fixed, so that a repeated setup finds what an interrupted one
 * has left. systemd ignores a file with such a name. */
static const char *staged_path(struct setup *setup, const char *target)
{
    return setup_format(setup, "%s/.%s.baton-new", parent_of(setup, target), strrchr(target, '/') + 1);
}

bool tree_discard(struct setup *setup, const char *target)
{
    return tree_remove(setup, staged_path(setup, target));
}

bool tree_stage(struct setup *setup, const char *source, const char *target)
{
    return install_directory(setup, parent_of(setup, target), 0755, nullptr) && tree_discard(setup, target) &&
           tree_copy(setup, source, staged_path(setup, target));
}

bool tree_commit(struct setup *setup, const char *target)
{
    const char *staged = staged_path(setup, target);
    bool is_moved = rename(staged, target) == 0;
    if (!is_moved && (errno == ENOTEMPTY || errno == EEXIST || errno == EXDEV)) {
        /* Swap the two directories atomically, or else remove the old one first. NFS can't swap directories, and
         * neither can overlayfs if one of them is in a lower layer. */
        is_moved = syscall(SYS_renameat2, AT_FDCWD, staged, AT_FDCWD, target, RENAME_SWAP) == 0 ||
                   (tree_remove(setup, target) && rename(staged, target) == 0);
    }
    if (!is_moved) {
        return system_fail("replace", target);
    }
    int parent = open(parent_of(setup, target), O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    (void)fsync(parent);
    (void)close(parent);
    return true;
}
