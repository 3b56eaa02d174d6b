/* Finds the files that the command line and `include` name, decides whether they can be trusted, and reads their text.
 * Where a file's owner and mode are checked, that happens on the same descriptor from which the file is then read. */
#include "agent/config/files.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <fnmatch.h>
#include <glob.h>
#include <jansson.h>
#include <limits.h>
#include <linux/magic.h>
#include <pwd.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/vfs.h>
#include <unistd.h>

#include "agent/crontab/crontab.h"

#define SPOOL "/var/spool/cron/"

enum { STAMP_BYTES = 96, LINKS_MAX = 40 };

typedef bool file_visitor(void *context, const char *path, bool is_in_directory);

static bool is_in_spool(const char *path, char real[PATH_MAX])
{
    return realpath(path, real) != nullptr && strncmp(real, SPOOL, strlen(SPOOL)) == 0;
}

/* Whether a directory entry is named like a crontab: only letters, digits, _ and -. That excludes backup files and the
 * ..data of a Kubernetes ConfigMap. In cron's spool, a user's name is accepted too, although it may contain a dot. */
static bool has_crontab_name(const char *path)
{
    char real[PATH_MAX];
    const char *name = basename(path);
    return name[strspn(name, CRONTAB_NAME_CHARACTERS)] == 0 ||
           (name[0] != '.' && is_in_spool(path, real) && getpwnam(name) != nullptr);
}

static bool is_directory(const char *path)
{
    struct stat status;
    return stat(path, &status) == 0 && S_ISDIR(status.st_mode);
}

/* Whether the file is a backup or temporary file of an editor or a package manager. Names that begin with a dot need no
 * pattern here, because wildcards don't match them. */
static bool is_leftover(const char *path)
{
    static const char *const patterns[] = {"*~",    "#*#",      "*.bak",   "*.old",    "*.orig",    "*.swp",
                                           "*.tmp", "*.dpkg-*", "*.ucf-*", "*.rpmnew", "*.rpmorig", "*.rpmsave"};
    for (size_t i = 0; i < _Countof(patterns); i++) {
        if (fnmatch(patterns[i], basename(path), 0) == 0) {
            return true;
        }
    }
    return false;
}

/* Whether `directory` is one of cron's own. Cron skips names with a dot there too, and people rely on that. */
static bool is_crons_directory(const char *directory)
{
    char real[PATH_MAX];
    return is_in_spool(directory, real) || (realpath(directory, real) != nullptr &&
                                            (strcmp(real, "/etc/cron.d") == 0 || strcmp(real, "/var/spool/cron") == 0));
}

/* Calls `visit` for each file that the command line names, directly or by its directory, and `visit_misnamed` for each
 * misnamed crontab (see misnamed.c). */
static bool files_visit(const struct config_options *options, file_visitor *visit, file_visitor *visit_misnamed,
                        void *context)
{
    bool goes_on = true;
    for (const char *const *given = options->paths; goes_on && *given != nullptr; given++) {
        struct dirent **entries = nullptr;
        int count = options->format != CONFIG_YAML ? scandir(*given, &entries, nullptr, alphasort) : -1;
        goes_on = count >= 0 || visit(context, *given, false);
        for (int i = 0; i < count; i++) {
            char path[PATH_MAX + NAME_MAX + 1];
            (void)snprintf(path, sizeof path, "%s%s%s", *given, basename(*given)[0] != 0 ? "/" : "",
                           entries[i]->d_name);
            if (has_crontab_name(path)) {
                goes_on = goes_on && (is_directory(path) || visit(context, path, true));
            } else if (!is_leftover(path) && !is_crons_directory(*given) &&
                       misnamed_is_crontab(path, options->has_seconds)) {
                goes_on = goes_on && visit_misnamed(context, path, true);
            }
            free(entries[i]);
        }
        free((void *)entries);
    }
    return goes_on;
}

static bool pattern_visit(const char *pattern, file_visitor *visit, void *context)
{
    glob_t matches = {0};
    bool goes_on = glob(pattern, 0, nullptr, &matches) != GLOB_NOSPACE;
    for (size_t i = 0; goes_on && i < matches.gl_pathc; i++) {
        const char *path = matches.gl_pathv[i];
        goes_on = is_leftover(path) || is_directory(path) || visit(context, path, true);
    }
    globfree(&matches);
    return goes_on;
}

/* Visits the files that `pattern` would match if it ended in .yml instead of .yaml, or the reverse. */
static bool other_ending_visit(const char *pattern, file_visitor *visit, void *context)
{
    const char *dot = strrchr(pattern, '.');
    if (dot == nullptr || (strcmp(dot, ".yaml") != 0 && strcmp(dot, ".yml") != 0)) {
        return true;
    }
    char swapped[PATH_MAX];
    const char *ending = strcmp(dot, ".yml") == 0 ? ".yaml" : ".yml";
    return snprintf(swapped, sizeof swapped, "%.*s%s", (int)(dot - pattern), pattern, ending) >= PATH_MAX ||
           pattern_visit(swapped, visit, context);
}

static int abort_unless_absent(const char *path, int error)
{
    (void)path;
    return error != ENOENT && error != ENOTDIR;
}

/* Whether `pattern` leads through a directory that can't be read, so that glob may have missed matches. */
static bool pattern_is_unreadable(const char *pattern)
{
    glob_t matches = {0};
    int result = glob(pattern, GLOB_NOSORT, abort_unless_absent, &matches);
    globfree(&matches);
    return result == GLOB_ABORTED || (access(pattern, F_OK) != 0 && errno == EACCES);
}

/* Whether `path` is something like a pipe or a device, which cannot be read twice. */
static bool is_stream(const char *path)
{
    struct stat status;
    return stat(path, &status) == 0 && !S_ISREG(status.st_mode) && !S_ISDIR(status.st_mode);
}

static void stamp_render(const char *path, bool is_in_directory, char text[STAMP_BYTES])
{
    struct stat status;
    text[0] = 0;
    if ((is_in_directory || !is_stream(path)) && stat(path, &status) == 0) {
        (void)snprintf(text, STAMP_BYTES, "%ju %jd %jd %ld", (uintmax_t)status.st_ino, (intmax_t)status.st_size,
                       (intmax_t)status.st_ctim.tv_sec, status.st_ctim.tv_nsec);
    }
}

static bool stamp_add(void *stamps, const char *path, bool is_in_directory)
{
    char text[STAMP_BYTES];
    stamp_render(path, is_in_directory, text);
    return json_object_set_new_nocheck(stamps, path, json_string(text)) == 0;
}

json_t *config_stamps(const struct config_options *options, const struct config *config)
{
    json_t *stamps = json_object();
    (void)files_visit(options, stamp_add, stamp_add, stamps);
    char *const *patterns = config != nullptr ? config->files.patterns : nullptr;
    for (; patterns != nullptr && *patterns != nullptr; patterns++) {
        (void)pattern_visit(*patterns, stamp_add, stamps);
        (void)other_ending_visit(*patterns, stamp_add, stamps);
        if (pattern_is_unreadable(*patterns)) {
            (void)stamp_add(stamps, *patterns, true);
            /* The pattern's directory can't be read, so glob doesn't find the files that it matched in the last load.
             * Stamp every included file instead, which covers those. */
            for (int i = 1; i < config->files.count; i++) {
                (void)stamp_add(stamps, config->files.list[i].path, true);
            }
        }
    }
    char client_file[PATH_MAX];
    if (client_file_find(client_file)) {
        (void)stamp_add(stamps, client_file, false);
    }
    return stamps;
}

static bool is_trusted(uid_t uid)
{
    return uid == 0 || uid == geteuid();
}

/* Checks the type, link count, mode and owner of a file. `may_be_users` permits any owner. Returns why the file is
 * refused, or NULL. */

static const char *check_entry(const struct stat *status, bool may_be_users)
{
    if (!S_ISREG(status->st_mode) || status->st_nlink > 1) {
        return "it has to be a regular file with one hard link";
    }
    if ((status->st_mode & (S_IWGRP | S_IWOTH)) != 0) {
        return "its mode makes it writable by group or others: run chmod go-w on it";
    }
    return is_trusted(status->st_uid) || may_be_users ? nullptr : "wrong owner: give it to root or the agent's user";
}

static const char *refuse_users_file(struct config_files *files, const char *user)
{
    char text[CONFIG_CAUSE_BYTES];
    (void)snprintf(
        text, sizeof text,
        "it belongs to \"%.40s\", who could run commands as root: run chown root on it, or run the agent as that user",
        user);
    const char *copy = client_arena_copy(&files->arena, text);
    return copy != nullptr ? copy : "out of memory";
}

/* For a root agent: decides whether the file, which belongs to `uid`, is a *user's own crontab*, whose jobs get only
 * that user's rights. If so, sets file->owner. Returns why the file is refused, or NULL. The first matching rule
 * applies:
 * - Root's file runs with root's rights, unless it is in cron's spool under another name than "root".
 * - A file that is named after its owner is that user's own crontab. So is a file of root in the spool, which counts
 *   for the user that it is named after.
 * - The file is refused if the lookup of its owner times out, or if it is in the spool or was found in a directory.
 * - A file whose owner has no account runs with root's rights. That is usual for a bind mount in a container.
 * - One of several paths on the command line is its owner's own crontab.
 * - The only path is refused. Its lines may need root's rights, so they can't just run as the owner. */
static const char *find_owner(struct config_files *files, struct config_file *file, uid_t uid)
{
    char real[PATH_MAX];
    bool is_spooled = is_in_spool(file->path, real);
    const char *name = basename(is_spooled ? real : file->path);
    if (uid == 0 && (!is_spooled || strcmp(name, "root") == 0)) {
        return nullptr;
    }
    const struct passwd *account = getpwnam(name);
    if (uid != 0 && (account == nullptr || account->pw_uid != uid)) {
        errno = 0;
        account = getpwuid(uid);
        if (account == nullptr && errno == ETIMEDOUT) { /* refuse the file, or its jobs would run as root */
            file->unknown_uid = uid;
            return "its owner can't be looked up: getent does not answer; check this host's directory service";
        }
        if (is_spooled || file->is_in_directory) {
            file->unknown_uid = account == nullptr ? uid : 0;
            return "wrong owner: give it to root, or to the user whose name it has";
        }
        if (account == nullptr) {
            file->foreign_uid = uid;
            return nullptr;
        }
        if (files->is_single) {
            return refuse_users_file(files, account->pw_name);
        }
        name = account->pw_name;
    }
    file->owner = client_arena_copy(&files->arena, name);
    return file->owner != nullptr ? nullptr : "out of memory";
}

static const char *describe_errno(struct config_files *files)
{
    char text[128];
    (void)snprintf(text, sizeof text, "it can't be read: %s", strerror(errno));
    const char *copy = client_arena_copy(&files->arena, text);
    return copy != nullptr ? copy : "out of memory";
}

/* Reads all of `fd`, which may be a pipe, into file->text. Returns why the file is refused, or NULL. */
static const char *read_text(struct config_files *files, struct config_file *file, int fd)
{
    for (size_t size = 0; file->len <= CONFIG_FILE_BYTES_MAX;) {
        if (file->len == size) {
            size = 2 * size + BUFSIZ;
            char *grown = realloc(file->text, size);
            if (grown == nullptr) {
                return "out of memory";
            }
            file->text = grown;
        }
        ssize_t count = read(fd, file->text + file->len, size - file->len);
        if (count <= 0) {
            const char *why = count == 0 ? nullptr : describe_errno(files);
            char *shrunk = realloc(file->text, file->len + 1); /* there may be thousands of small files */
            file->text = shrunk != nullptr ? shrunk : file->text;
            file->text[file->len] = 0;
            return why;
        }
        file->len += (size_t)count;
    }
    return "it is larger than 16 MiB";
}

/* Whether `uid` is an untrusted user with an account. A lookup that times out counts as an account. */
static bool is_other_user(uid_t uid)
{
    errno = 0;
    return !is_trusted(uid) && (getpwuid(uid) != nullptr || errno == ETIMEDOUT);
}

static bool is_on_file_system(int fd, unsigned type)
{
    struct statfs system;
    return fstatfs(fd, &system) == 0 && (unsigned)system.f_type == type;
}

/* Opens a file, and sets *has_users_link if another user owns one of the symbolic links that lead from `path` to it. A
 * link's owner and target are read from one descriptor, so the link cannot be swapped between the two reads.
 *
 * With `is_guarded`, the call doesn't block, and fails with EPERM if `path` itself is an untrusted owner's link. */
static int open_through_links(const char *path, bool is_guarded, bool *has_users_link)
{
    const int flags = O_RDONLY | O_CLOEXEC | O_NOCTTY | (is_guarded ? O_NONBLOCK : 0);
    char current[2 * PATH_MAX];
    (void)snprintf(current, sizeof current, "%s", path);
    for (int count = 0; count < LINKS_MAX; count++) {
        int fd = open(current, flags | O_NOFOLLOW);
        if (fd >= 0 || errno != ELOOP || (fd = open(current, O_PATH | O_NOFOLLOW | O_CLOEXEC)) < 0) {
            return fd;
        }
        struct stat status;
        char target[PATH_MAX] = "";
        bool is_read = fstat(fd, &status) == 0 && readlinkat(fd, "", target, sizeof target - 1) > 0;
        bool is_descriptor = is_on_file_system(fd, PROC_SUPER_MAGIC); /* as behind /dev/stdin; its target is no path */
        (void)close(fd);
        if (!is_read || (is_guarded && count == 0 && !is_trusted(status.st_uid))) {
            errno = EPERM;
            return -1;
        }
        *has_users_link = *has_users_link || is_other_user(status.st_uid);
        if (is_descriptor) {
            return open(current, flags);
        }
        size_t kept = target[0] == '/' ? 0 : (size_t)(basename(current) - current);
        (void)snprintf(current + kept, sizeof current - kept, "%s", target);
    }
    errno = ELOOP;
    return -1;
}

/* For a root agent: checks that no user decides what the open crontab `fd` runs as root. Returns why the file is
 * refused, or NULL. A pipe without a name is always accepted, because whoever started the agent has passed it on. */
static const char *check_rights(struct config_files *files, struct config_file *file, int fd, const struct stat *status,
                                bool has_users_link)
{
    if (S_ISFIFO(status->st_mode) && !is_on_file_system(fd, PIPEFS_MAGIC) && is_other_user(status->st_uid)) {
        return "a user owns this pipe, and could run commands as root: run chown root on it, or run the agent as that "
               "user";
    }
    const char *why = S_ISREG(status->st_mode) ? find_owner(files, file, status->st_uid) : nullptr;
    if (why == nullptr && file->owner == nullptr && has_users_link) {
        return "a user owns a symbolic link to it, and could run commands as root: run chown -h root on the link, or "
               "run the agent as that user";
    }
    return why;
}

/* Whether the file's directory belongs to a user other than root and the agent's user. That user could replace the file
 * with a link or a pipe. */
static bool is_in_users_directory(const char *path)
{
    struct stat status;
    char directory[PATH_MAX];
    (void)snprintf(directory, sizeof directory, "%.*s.", (int)(basename(path) - path), path);
    return stat(directory, &status) == 0 && !is_trusted(status.st_uid);
}

/* A file without a name, such as a memfd, is out of other users' reach whatever its mode. */
static bool is_open_to_all(const struct stat *status)
{
    return S_ISREG(status->st_mode) && status->st_nlink > 0 && (status->st_mode & S_IWOTH) != 0;
}

/* Opens, checks and reads one file. Returns why the file is refused, or NULL. `is_portable` skips the checks of owner
 * and mode, because a file in a source checkout has a different owner and mode than it will have on a host. */
static const char *file_read(struct config_files *files, struct config_file *file, bool is_portable)
{
    struct stat status;
    bool switches_user = !is_portable && geteuid() == 0 && files->format != CONFIG_YAML;
    bool is_entry = !is_portable && file->is_in_directory;
    errno = 0;
    bool is_guarded = is_entry || (switches_user && (getpwnam(basename(file->path)) != nullptr || errno == ETIMEDOUT));
    is_guarded |= switches_user && !files->is_single && is_in_users_directory(file->path);
    bool has_users_link = false;
    int fd = is_guarded || switches_user ? open_through_links(file->path, is_guarded, &has_users_link)
                                         : open(file->path, O_RDONLY | O_CLOEXEC);
    if (fd < 0) {
        file->is_absent = errno == ENOENT && !file->is_in_directory;
        return errno == EPERM ? "wrong owner of the symbolic link: give it to root" : describe_errno(files);
    }
    const char *why = fstat(fd, &status) != 0 ? describe_errno(files) : nullptr;
    if (why == nullptr && (is_entry || (is_guarded && !S_ISREG(status.st_mode)))) {
        why = check_entry(&status, switches_user && files->format == CONFIG_CRONTAB);
    }
    if (why == nullptr && !is_portable && files->format != CONFIG_YAML && is_open_to_all(&status)) {
        why = "everybody may write it, and so run commands: run chmod o-w on it";
    }
    if (why == nullptr && switches_user) {
        why = check_rights(files, file, fd, &status, has_users_link);
    }
    why = why != nullptr ? why : read_text(files, file, fd);
    (void)close(fd);
    return why;
}

const struct config_file *files_find(const struct config_files *files, const char *absolute)
{
    const json_t *index = json_object_get(files->indexes, absolute);
    return index != nullptr ? &files->list[json_integer_value(index)] : nullptr;
}

static bool inode_render(const char *path, char text[STAMP_BYTES])
{
    struct stat status;
    return stat(path, &status) == 0 &&
           snprintf(text, STAMP_BYTES, "%ju %ju", (uintmax_t)status.st_dev, (uintmax_t)status.st_ino) > 0;
}

static bool files_index(struct config_files *files, int index)
{
    char inode[STAMP_BYTES];
    const struct config_file *file = &files->list[index];
    return json_object_set_new_nocheck(files->indexes, file->absolute, json_integer(index)) == 0 &&
           (!inode_render(file->path, inode) || json_object_set_new(files->indexes, inode, json_integer(index)) == 0);
}

/* Whether `path` is one of `files`. It compares inodes, because two patterns can spell one path differently, and a link
 * can give one file two names. */
bool files_contain(const struct config_files *files, const char *path)
{
    char inode[STAMP_BYTES];
    return inode_render(path, inode) && json_object_get(files->indexes, inode) != nullptr;
}

bool files_copy_text(struct config_files *files, struct config_file *file, const struct config_file *old)
{
    file->owner = old->owner != nullptr ? client_arena_copy(&files->arena, old->owner) : nullptr;
    file->len = old->len;
    if ((old->owner != nullptr && file->owner == nullptr) || (file->text = malloc(old->len + 1)) == nullptr) {
        return false;
    }
    memcpy(file->text, old->text, old->len + 1);
    return true;
}

static bool file_keep(struct config_files *files, struct config_file *file, const struct config_file *old)
{
    file->is_absent = old->is_absent;
    file->error_line = old->error_line;
    file->unknown_uid = old->unknown_uid;
    return (old->error == nullptr || ((file->error = client_arena_copy(&files->arena, old->error)) != nullptr &&
                                      (file->summary = client_arena_copy(&files->arena, old->summary)) != nullptr)) &&
           (old->text == nullptr || files_copy_text(files, file, old));
}

struct reading {
    const struct config_options *options;
    struct config_files *files;
    json_t *misnamed; /* an array of the paths of misnamed crontabs */
};

/* Adds a file to the list, unless it is there already. The file is not read if `refusal` is set. */
static bool file_append(const struct reading *reading, const char *path, bool is_in_directory, const char *refusal)
{
    const json_t *changing = reading->options->changing;
    struct config_files *files = reading->files;
    char absolute[PATH_MAX];
    /* A load with `only_identity` runs only after a failed load. The failed load has already read a
     * pipe to its end, so the pipe can't be read again. */
    if (reading->options->only_identity && is_stream(path)) {
        return false;
    }
    path_make_absolute(path, absolute);
    bool is_kept =
        changing != nullptr && (json_object_get(changing, path) != nullptr || (!is_in_directory && is_stream(path)));
    const struct config_file *old = is_kept ? files_find(&reading->options->previous->files, absolute) : nullptr;
    if (files_find(files, absolute) != nullptr || (is_kept && old == nullptr)) {
        return true;
    }
    struct config_file file = {.path = client_arena_copy(&files->arena, path),
                               .absolute = client_arena_copy(&files->arena, absolute),
                               .is_in_directory = is_in_directory};
    struct config_file *list =
        file.path != nullptr && file.absolute != nullptr ? array_grow(files->list, files->count, sizeof file) : nullptr;
    if (list == nullptr) {
        return false;
    }
    if (!is_kept) {
        char stamp[STAMP_BYTES];
        stamp_render(path, is_in_directory, stamp);
        file.stamp = client_arena_copy(&files->arena, stamp);
        file.refusal = refusal != nullptr ? refusal : file_read(files, &file, reading->options->is_portable);
    }
    files->list = list;
    list[files->count++] = file;
    return files_index(files, files->count - 1) && (!is_kept || file_keep(files, &list[files->count - 1], old));
}

static bool file_add(void *reading, const char *path, bool is_in_directory)
{
    return file_append(reading, path, is_in_directory, nullptr);
}

static bool misnamed_note(void *context, const char *path, bool is_in_directory)
{
    (void)is_in_directory;
    const struct reading *reading = context;
    return json_array_append_new(reading->misnamed, json_string_nocheck(path)) == 0;
}

/* Adds a misnamed crontab as a refused file, unless it runs after all: a link or another --crontab may name it. */
static bool misnamed_refuse(const struct reading *reading, const char *path)
{
    char why[CONFIG_WHY_BYTES];
    misnamed_describe(path, why);
    const char *refusal = client_arena_copy(&reading->files->arena, why);
    return refusal != nullptr && (files_contain(reading->files, path) || file_append(reading, path, true, refusal));
}

bool files_read(const struct config_options *options, struct config_files *files)
{
    *files = (struct config_files){.indexes = json_object(),
                                   .format = options->format,
                                   .is_single = options->paths[1] == nullptr && !is_directory(options->paths[0])};
    struct reading reading = {options, files, json_array()};
    bool is_read = files_visit(options, file_add, misnamed_note, &reading);
    for (size_t i = 0; is_read && i < json_array_size(reading.misnamed); i++) {
        is_read = misnamed_refuse(&reading, json_string_value(json_array_get(reading.misnamed, i)));
    }
    json_decref(reading.misnamed);
    /* `changing` lists the files that are still being written. Such a file stays in the list even if it is missing from
     * its directory, because it has only just disappeared, and may be about to return. */
    for (int i = 0; is_read && options->changing != nullptr && i < options->previous->files.count; i++) {
        const struct config_file *old = &options->previous->files.list[i];
        is_read = json_object_get(options->changing, old->path) == nullptr ||
                  file_add(&reading, old->path, old->is_in_directory);
    }
    return is_read;
}

/* Prefixes a relative pattern with the main file's directory, and escapes any wildcard characters in that directory. */
static char *pattern_resolve(struct config_files *files, const char *pattern)
{
    const char *path = files->list[0].path;
    char *resolved = client_arena_alloc(&files->arena, 2 * strlen(path) + strlen(pattern) + 1);
    if (resolved == nullptr) {
        return nullptr;
    }
    char *end = resolved;
    for (const char *at = path; pattern[0] != '/' && at < basename(path); at++) {
        if (strchr("*?[\\", *at) != nullptr) {
            *end++ = '\\';
        }
        *end++ = *at;
    }
    memcpy(end, pattern, strlen(pattern) + 1);
    return resolved;
}

/* Handles an `include` pattern whose directory can't be read. The pattern itself is added as a refused file, so that
 * the error is reported. The files that it matched in the previous load are added too, so that they keep their jobs. */
static bool pattern_refuse(struct reading *reading, const char *pattern)
{
    struct config_files *files = reading->files;
    const struct config *previous = reading->options->previous;
    int index = files->count;
    bool is_added = file_add(reading, pattern, true);
    if (files->count > index) {
        files->list[index].refusal = "its directory can't be read: give the agent's user access to it";
    }
    for (int i = 1; is_added && previous != nullptr && i < previous->files.count; i++) {
        const char *path = previous->files.list[i].path;
        is_added = fnmatch(pattern, path, FNM_PATHNAME) != 0 || file_add(reading, path, true);
    }
    return is_added;
}

bool files_include(const struct config_options *options, struct config_files *files, char *const *patterns)
{
    if (files->patterns != nullptr) {
        return true;
    }
    size_t count = 0;
    while (patterns[count] != nullptr) {
        count++;
    }
    struct reading reading = {.options = options, .files = files};
    files->patterns = (char **)client_arena_alloc(&files->arena, (count + 1) * sizeof(char *));
    bool is_read = files->patterns != nullptr;
    for (size_t i = 0; is_read && i < count; i++) {
        const char *pattern = files->patterns[i] = pattern_resolve(files, patterns[i]);
        is_read = pattern != nullptr && pattern_visit(pattern, file_add, &reading) &&
                  (!pattern_is_unreadable(pattern) || pattern_refuse(&reading, pattern));
    }
    return is_read;
}

struct omission_search {
    struct loader *loader;
    struct config_files *files;
};

/* Whether the file may define jobs. Other programs' YAML files can lie in the same directory. */
static bool may_have_jobs(struct config_files *files, const char *path, bool is_portable)
{
    struct config_file file = {.path = path, .is_in_directory = true};
    bool may_have =
        file_read(files, &file, is_portable) != nullptr || memmem(file.text, file.len, "jobs", 4) != nullptr;
    free(file.text);
    return may_have;
}

static bool report_if_omitted(void *context, const char *path, bool is_in_directory)
{
    (void)is_in_directory;
    const struct omission_search *search = context;
    const struct config_options *options = search->loader->options;
    char absolute[PATH_MAX];
    path_make_absolute(path, absolute);
    bool is_being_written = json_object_get(options->changing, path) != nullptr;
    return is_being_written || files_find(search->files, absolute) != nullptr || files_contain(search->files, path) ||
           is_stream(path) || !may_have_jobs(search->files, path, options->is_portable) ||
           loader_report_unread(search->loader, path,
                                "not loaded, because of its ending: list both *.yaml and *.yml in include, or append "
                                ".off to the file's name");
}

bool files_report_endings(struct loader *loader, struct config_files *files)
{
    struct omission_search search = {loader, files};
    bool goes_on = true;
    for (char *const *pattern = files->patterns; goes_on && *pattern != nullptr; pattern++) {
        goes_on = other_ending_visit(*pattern, report_if_omitted, &search);
    }
    return goes_on;
}

bool file_has_changed(const struct config *previous, const struct config_file *file)
{
    const struct config_file *old = previous != nullptr ? files_find(&previous->files, file->absolute) : nullptr;
    return old == nullptr || old->text == nullptr || file->text == nullptr || old->len != file->len ||
           memcmp(old->text, file->text, file->len) != 0;
}

const struct config_file *files_blame(const struct config *previous, const struct config_file *a,
                                      const struct config_file *b)
{
    if (file_has_changed(previous, a) != file_has_changed(previous, b)) {
        return file_has_changed(previous, a) ? a : b;
    }
    return a->is_in_directory ? a : b;
}

void files_close(struct config_files *files)
{
    for (int i = 0; i < files->count; i++) {
        free(files->list[i].text);
    }
    free(files->list);
    json_decref(files->indexes);
    client_arena_close(files->arena);
}
