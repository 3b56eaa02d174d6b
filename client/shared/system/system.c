#include "shared/system/system.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <spawn.h>
#include <stdlib.h>
#include <string.h>
#include <sys/auxv.h>
#include <sys/wait.h>
#include <sys/xattr.h>
#include <unistd.h>

#include "shared/system/errors.h"

/* ATTRIBUTE_BYTES is the kernel's limit for the value of an extended attribute, and for the list of their names. */
enum { FILE_BYTES = 16 << 20, ATTRIBUTE_BYTES = 64 << 10 };

void *system_require(void *memory)
{
    if (memory == nullptr) {
        command_complain("out of memory");
        _exit(EXIT_OUTPUT);
    }
    return memory;
}

bool system_fail(const char *action, const char *path)
{
    command_complain("can't %s %s: %s", action, path, strerror(errno));
    return false;
}

char *system_read(const char *path, struct stat *status)
{
    int file = open(path, O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC);
    if (file < 0) {
        return nullptr;
    }
    char *text = nullptr;
    if (fstat(file, status) == 0 && S_ISREG(status->st_mode) && status->st_size <= FILE_BYTES) {
        size_t size = (size_t)status->st_size;
        text = system_require(calloc(size + 1, 1));
        if (read(file, text, size) != status->st_size || strlen(text) != size) {
            free(text);
            text = nullptr;
        }
    }
    (void)close(file);
    errno = EINVAL;
    return text;
}

/* Copies the extended attributes of `path` to the new `file`, after removing any ACL that `file` has inherited from its
 * directory. The IMA and EVM attributes are not copied, because they are hashes of the old content. */
static bool copy_attributes(const char *path, int file)
{
    char *names = system_require(malloc(2 * ATTRIBUTE_BYTES));
    char *value = names + ATTRIBUTE_BYTES;
    (void)fremovexattr(file, "system.posix_acl_access");
    ssize_t len = llistxattr(path, names, ATTRIBUTE_BYTES);
    bool is_copied = len >= 0 || errno == ENOTSUP;
    for (ssize_t at = 0; is_copied && at < len; at += (ssize_t)strlen(names + at) + 1) {
        const char *name = names + at;
        if (strcmp(name, "security.ima") != 0 && strcmp(name, "security.evm") != 0) {
            ssize_t size = lgetxattr(path, name, value, ATTRIBUTE_BYTES);
            /* A file system with one security label for all files lists that label, but fails to set it with
             * ENOTSUP. */
            is_copied = size >= 0 && (fsetxattr(file, name, value, (size_t)size, 0) == 0 || errno == ENOTSUP);
        }
    }
    free(names);
    return is_copied;
}

/* Replaces `path` atomically by renaming a temporary file in the same directory. This is safe for crontabs: cron
 * ignores the temporary name, and notices the change because the rename updates the directory's modification time. */
static bool replace(const char *path, const char *text, const struct stat *model, bool keeps_attributes)
{
    char temporary[PATH_MAX];
    (void)snprintf(temporary, sizeof temporary, "%.*s/.baton-XXXXXX", (int)(strrchr(path, '/') - path), path);
    int file = mkostemp(temporary, O_CLOEXEC);
    if (file < 0) {
        return system_fail("write", path);
    }
    bool is_written =
        dprintf(file, "%s", text) == (int)strlen(text) &&
        (model == nullptr ||
         (fchown(file, model->st_uid, model->st_gid) == 0 && fchmod(file, model->st_mode & 07777) == 0)) &&
        (!keeps_attributes || copy_attributes(path, file)) && fsync(file) == 0 && rename(temporary, path) == 0;
    if (!is_written) {
        (void)system_fail("write", path);
        (void)unlink(temporary);
    }
    (void)close(file);
    return is_written;
}

bool system_write(const char *path, const char *text, const struct stat *model)
{
    return replace(path, text, model, false);
}

bool system_rewrite(const char *path, const char *text, const struct stat *status)
{
    return replace(path, text, status, true);
}

bool system_has_systemd(void)
{
    return access("/run/systemd/system", F_OK) == 0;
}

/* Finds the archive's top folder from the path of the running executable, or from the path of the exec call if /proc is
 * missing. Only the executable's folder matters, not its name, because the archive's batond is started through a
 * dynamic loader in lib/baton/server, which then counts as the executable.
 *
 * An unpacked archive has a `baton` in its top folder, which is a link or, after scp -r, a copy. An installation in
 * /usr/local lacks that file, which tells the two apart. */
bool system_find_archive(char *folder)
{
    const char *executed = (const char *)getauxval(AT_EXECFN); /* NOLINT(performance-no-int-to-ptr) */
    if (realpath("/proc/self/exe", folder) == nullptr && realpath(executed, folder) == nullptr) {
        return false;
    }
    *strrchr(folder, '/') = 0;
    static const char *const places[] = {"/bin", "/lib/baton/server"};
    for (size_t i = 0; i < _Countof(places); i++) {
        size_t len = strlen(folder) - strlen(places[i]);
        if (strlen(folder) > strlen(places[i]) && strcmp(folder + len, places[i]) == 0) {
            folder[len] = 0;
            break;
        }
    }
    int top = open(folder, O_PATH | O_CLOEXEC);
    struct stat status;
    bool is_archive =
        fstatat(top, "baton", &status, 0) == 0 && S_ISREG(status.st_mode) && faccessat(top, "lib/baton", F_OK, 0) == 0;
    (void)close(top);
    return is_archive;
}

int system_run(const char *const *argv)
{
    return system_run_into(argv, nullptr);
}

int system_run_into(const char *const *argv, FILE *output)
{
    return system_run_with(argv, nullptr, output);
}

int system_run_with(const char *const *argv, const char *variable, FILE *output)
{
    posix_spawn_file_actions_t actions;
    if (posix_spawn_file_actions_init(&actions) != 0) {
        return EXIT_OUTPUT;
    }
    char *const environment[] = {(char *)variable, nullptr};
    pid_t child;
    int status = 0;
    int error = output != nullptr ? posix_spawn_file_actions_adddup2(&actions, fileno(output), STDOUT_FILENO)
                                  : posix_spawn_file_actions_addopen(&actions, STDOUT_FILENO, "/dev/null", O_WRONLY, 0);
    bool has_run = error == 0 &&
                   posix_spawnp(&child, argv[0], &actions, nullptr, (char *const *)argv, environment) == 0 &&
                   waitpid(child, &status, 0) == child;
    (void)posix_spawn_file_actions_destroy(&actions);
    return has_run && WIFEXITED(status) ? WEXITSTATUS(status) : EXIT_OUTPUT;
}
