/* Processes exclude each other with `flock` on the fence file itself, because somebody might delete a separate lock
 * file. An update replaces the file, so after getting the lock, a process checks that the path still refers to the file
 * that it has locked.
 *
 * A writer locks the new file before renaming it into place, so other processes wait until the change is on disk. If
 * the writer is killed between the rename and the sync, the next process sees a token that may not be durable.
 * Therefore the file and its directory are synced before any token is accepted, even if there was nothing to write. */
#include "cli/cmd/fence_file.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <libgen.h>
#include <limits.h>
#include <signal.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <sys/time.h>
#include <unistd.h>

enum { LINE_BYTES = 32, PATH_BYTES = PATH_MAX + 16, ATTEMPTS = 100000 };

struct fence {
    char path[PATH_BYTES];      /* without symbolic links, so that rename replaces the file and not the link */
    char temporary[PATH_BYTES]; /* PATH.next; only the process that holds the lock uses it */
    int directory;
    int file; /* the fence file, which `lock` opens and locks; -1 if not open */
    char *why;
};

/* Writes an error message to `fence->why`, and returns false. */
static bool __attribute__((format(printf, 2, 3))) trouble(struct fence *fence, const char *format, ...)
{
    va_list values;
    va_start(values, format);
    (void)vsnprintf(fence->why, FENCE_WHY_BYTES, format, values);
    va_end(values);
    return false;
}

/* ---- the timeout for locking ---- */

static void ignore(int number)
{
    (void)number;
}

/* Makes SIGALRM interrupt blocking calls after `ms`. The signal then repeats every 20 ms, in case a call begins just
 * after one signal. An `ms` of 0 cancels the timer. */
static void alarm_set(uint64_t ms)
{
    struct sigaction action = {.sa_handler = ignore}; /* no SA_RESTART, so that `flock` fails with EINTR */
    (void)sigaction(SIGALRM, &action, nullptr);
    struct itimerval timer = {
        .it_value = {.tv_sec = (time_t)(ms / 1000), .tv_usec = (suseconds_t)(ms % 1000 * 1000)},
        .it_interval = {.tv_usec = 20000},
    };
    (void)setitimer(ITIMER_REAL, ms != 0 ? &timer : &(struct itimerval){0}, nullptr);
}

/* ---- the fence file ---- */

static bool write_whole(int file, uint64_t token)
{
    char line[LINE_BYTES];
    int len = snprintf(line, sizeof line, "%" PRIu64 "\n", token);
    ssize_t written = write(file, line, (size_t)len);
    if (written >= 0 && written < len) {
        errno = ENOSPC;
    }
    return written == len && fsync(file) == 0;
}

/* Creates the missing fence file with the token 0. The content is written under a temporary name and then linked into
 * place, because another process would take an empty file for a damaged one. */
static bool create(struct fence *fence)
{
    char name[PATH_BYTES + 16];
    (void)snprintf(name, sizeof name, "%s.new-XXXXXX", fence->path);
    int file = mkstemp(name);
    if (file < 0) {
        return trouble(fence, "can't create a temporary file next to %s: %s", fence->path, strerror(errno));
    }
    mode_t mask = umask(0);
    (void)umask(mask);
    bool made = fchmod(file, 0666 & ~mask) == 0 && write_whole(file, 0) &&
                (link(name, fence->path) == 0 || errno == EEXIST); /* EEXIST: another process created it first */
    int error = errno;
    (void)unlink(name);
    (void)close(file);
    return made ? true : trouble(fence, "can't create %s: %s", fence->path, strerror(error));
}

static bool is_current(const struct fence *fence)
{
    struct stat opened;
    struct stat named;
    return fstat(fence->file, &opened) == 0 && stat(fence->path, &named) == 0 && opened.st_dev == named.st_dev &&
           opened.st_ino == named.st_ino;
}

/* Opens and locks the fence file, and creates it if it is missing. Starts over if the file was replaced while this
 * process waited for the lock. */
static bool lock(struct fence *fence)
{
    for (int i = 0; i < ATTEMPTS; i++) {
        fence->file = open(fence->path, O_RDWR | O_CLOEXEC | O_NONBLOCK | O_NOFOLLOW);
        if (fence->file < 0 && errno == ENOENT) {
            if (!create(fence)) {
                return false;
            }
            continue;
        }
        if (fence->file < 0) {
            return trouble(fence, "can't open %s: %s", fence->path, strerror(errno));
        }
        if (flock(fence->file, LOCK_EX) != 0) {
            return errno == EINTR ? trouble(fence, "another process keeps %s locked: try again, or find it with fuser",
                                            fence->path)
                                  : trouble(fence, "can't lock %s: %s", fence->path, strerror(errno));
        }
        if (is_current(fence)) {
            return true;
        }
        (void)close(fence->file);
        fence->file = -1;
    }
    return trouble(fence, "%s keeps being replaced: use it for fencing only", fence->path);
}

static bool read_token(struct fence *fence, uint64_t *token)
{
    struct stat about;
    char line[LINE_BYTES + 1];
    if (fstat(fence->file, &about) != 0 || !S_ISREG(about.st_mode)) {
        return trouble(fence, "%s is not a regular file", fence->path);
    }
    ssize_t len = pread(fence->file, line, LINE_BYTES, 0);
    if (len < 0) {
        return trouble(fence, "can't read %s: %s", fence->path, strerror(errno));
    }
    line[len] = 0;
    size_t digits = strspn(line, "0123456789");
    uint64_t value = strtoull(line, nullptr, 10);
    if (digits == 0 || value >> 53 != 0 || (size_t)len != digits + 1 || line[digits] != '\n') {
        const char *what = len == 0            ? "it is empty"
                           : len == LINE_BYTES ? "it is too long"
                                               : "it isn't one number on one line";
        return trouble(fence,
                       "%s is damaged, %s: write the highest token into it that the resource can have seen "
                       "(baton runs JOB shows them)",
                       fence->path, what);
    }
    *token = value;
    return true;
}

/* Gives the new `file` the owner, group and mode of the fence file, as far as permitted. Other users can then still use
 * the file after root has run a check. */
static bool keep_rights(const struct fence *fence, int file)
{
    struct stat about;
    if (fstat(fence->file, &about) != 0) {
        return false;
    }
    if (fchown(file, about.st_uid, about.st_gid) != 0 && fchown(file, (uid_t)-1, about.st_gid) != 0 && errno != EPERM) {
        return false;
    }
    return fchmod(file, about.st_mode & 07777) == 0;
}

static bool replace(struct fence *fence, uint64_t token)
{
    int file = open(fence->temporary, O_RDWR | O_CREAT | O_TRUNC | O_CLOEXEC | O_NOFOLLOW, 0600);
    if (file < 0) {
        return trouble(fence, "can't open %s: %s", fence->temporary, strerror(errno));
    }
    bool done = keep_rights(fence, file) && flock(file, LOCK_EX | LOCK_NB) == 0 && write_whole(file, token) &&
                rename(fence->temporary, fence->path) == 0;
    if (!done) {
        (void)trouble(fence, "can't replace %s: %s", fence->path, strerror(errno));
        (void)unlink(fence->temporary);
        (void)close(file);
        return false;
    }
    (void)close(fence->file);
    fence->file = file;
    return true;
}

static bool prepare(struct fence *fence, const char *path)
{
    char resolved[PATH_MAX];
    bool is_there = realpath(path, resolved) != nullptr;
    if (!is_there && errno != ENOENT) {
        return trouble(fence, "can't find %s: %s", path, strerror(errno));
    }
    const char *name = is_there ? resolved : path;
    if (strlen(name) >= PATH_MAX) {
        return trouble(fence, "the path of the file is too long");
    }
    (void)snprintf(fence->path, sizeof fence->path, "%s", name);
    (void)snprintf(fence->temporary, sizeof fence->temporary, "%s.next", name);
    char copy[PATH_BYTES];
    memcpy(copy, fence->path, sizeof copy);
    fence->directory = open(dirname(copy), O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    return fence->directory >= 0 ? true : trouble(fence, "can't open the directory of %s: %s", path, strerror(errno));
}

static enum fence_verdict decide(struct fence *fence, uint64_t token, uint64_t *highest)
{
    if (!read_token(fence, highest)) {
        return FENCE_TROUBLE;
    }
    if (token < *highest) {
        return FENCE_REFUSED;
    }
    if (token > *highest && !replace(fence, token)) {
        return FENCE_TROUBLE;
    }
    if (fsync(fence->file) != 0 || fsync(fence->directory) != 0) {
        (void)trouble(fence, "can't sync %s to disk: %s", fence->path, strerror(errno));
        return FENCE_TROUBLE;
    }
    return FENCE_ACCEPTED;
}

enum fence_verdict fence_file_check(const char *path, uint64_t token, uint64_t timeout_ms, uint64_t *highest,
                                    char why[FENCE_WHY_BYTES])
{
    struct fence fence = {.directory = -1, .file = -1, .why = why};
    enum fence_verdict verdict = FENCE_TROUBLE;
    if (prepare(&fence, path)) {
        alarm_set(timeout_ms > 0 ? timeout_ms : 1);
        bool locked = lock(&fence);
        alarm_set(0);
        if (locked) {
            verdict = decide(&fence, token, highest);
        }
    }
    if (fence.file >= 0) {
        (void)close(fence.file);
    }
    if (fence.directory >= 0) {
        (void)close(fence.directory);
    }
    return verdict;
}
