#include "run/output/archive.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#define SUFFIX ".d"

enum { NAME_BYTES = NAME_MAX + 1, SCHEDULE_BYTES = NAME_BYTES - sizeof SUFFIX, DAY_S = 86400 };

/* ---- directories and names ---- */

static void close_keeping_errno(DIR *directory)
{
    int error = errno;
    if (directory != nullptr) {
        (void)closedir(directory);
    }
    errno = error;
}

static DIR *enter(int parent, const char *name, bool creates)
{
    if (creates) {
        (void)mkdirat(parent, name, 0700);
    }
    int fd = openat(parent, name, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
    DIR *directory = fd >= 0 ? fdopendir(fd) : nullptr;
    if (directory == nullptr && fd >= 0) {
        (void)close(fd);
    }
    return directory;
}

static DIR *enter_archive(const char *state_directory, bool creates)
{
    char path[PATH_MAX + sizeof "/output"];
    (void)snprintf(path, sizeof path, "%s/output", state_directory);
    return enter(AT_FDCWD, path, creates);
}

static DIR *enter_schedule(const char *state_directory, const char *schedule, bool creates)
{
    char name[NAME_BYTES];
    (void)snprintf(name, sizeof name, "%.*s" SUFFIX, (int)SCHEDULE_BYTES, schedule);
    DIR *archive = enter_archive(state_directory, creates);
    DIR *directory = archive != nullptr ? enter(dirfd(archive), name, creates) : nullptr;
    close_keeping_errno(archive);
    return directory;
}

/* Finds the next schedule's directory in `archive`. Returns the directory's name, and writes the schedule id to
 * `schedule`. Returns NULL if there are no more. */
static const char *next_schedule(DIR *archive, char schedule[BATON_NAME_MAX + 1])
{
    for (const struct dirent *entry; (entry = readdir(archive)) != nullptr;) {
        const char *suffix = strrchr(entry->d_name, '.');
        if (suffix != nullptr && strcmp(suffix, SUFFIX) == 0) {
            (void)snprintf(schedule, BATON_NAME_MAX + 1, "%.*s", (int)(suffix - entry->d_name), entry->d_name);
            return entry->d_name;
        }
    }
    return nullptr;
}

static const char *name_of(const struct archive_run *run, char name[NAME_BYTES])
{
    (void)snprintf(name, NAME_BYTES, "%" PRIu64 "-%" PRId64 "-%" PRIu64 ".log", run->number, run->planned_s,
                   run->token);
    return name;
}

/* Finds the next run's file in `directory`, and parses its name into all fields of `run` except `schedule`. Returns
 * false if there are no more. */
static bool next_run(DIR *directory, struct archive_run *run)
{
    for (const struct dirent *entry; (entry = readdir(directory)) != nullptr;) {
        char name[NAME_BYTES];
        char *end;
        run->number = strtoull(entry->d_name, &end, 10);
        run->planned_s = strtoll(end + (*end == '-'), &end, 10);
        run->token = strtoull(end + (*end == '-'), &end, 10);
        if (strcmp(name_of(run, name), entry->d_name) == 0) {
            return true;
        }
    }
    return false;
}

/* ---- writing ---- */

static void delete_runs(DIR *directory, uint64_t last_number)
{
    char name[NAME_BYTES];
    rewinddir(directory);
    for (struct archive_run run; next_run(directory, &run);) {
        if (run.number <= last_number) {
            (void)unlinkat(dirfd(directory), name_of(&run, name), 0);
        }
    }
}

int archive_begin(const char *state_directory, const struct archive_run *run, uint64_t keep)
{
    DIR *directory = enter_schedule(state_directory, run->schedule, true);
    if (directory == nullptr) {
        return -1;
    }
    struct archive_run own = *run;
    own.number = 1;
    for (struct archive_run other; next_run(directory, &other);) {
        if (other.token == run->token && other.planned_s == run->planned_s) { /* the same run, resumed after a reboot */
            own.number = other.number;
            break;
        }
        own.number = other.number >= own.number ? other.number + 1 : own.number;
    }
    if (own.number > keep) {
        delete_runs(directory, own.number - keep);
    }
    char name[NAME_BYTES];
    int fd =
        openat(dirfd(directory), name_of(&own, name), O_WRONLY | O_APPEND | O_CREAT | O_NOFOLLOW | O_CLOEXEC, 0600);
    if (fd >= 0) {
        (void)fcntl(fd, F_OFD_SETLK, &(struct flock){.l_type = F_WRLCK});
    }
    close_keeping_errno(directory);
    return fd;
}

/* The file is unlocked explicitly. The process that writes the output (relay.h) shares the descriptor. It may keep
 * running for the job's background processes, and would keep the file locked after a mere close. */
void archive_end(int fd)
{
    if (fd >= 0) {
        (void)fcntl(fd, F_OFD_SETLK, &(struct flock){.l_type = F_UNLCK});
        (void)close(fd);
    }
}

void archive_mark_incomplete(int fd)
{
    (void)fchmod(fd, S_ISVTX | 0600);
}

void archive_sweep(const char *state_directory,
                   enum archive_retention (*retention_of)(const void *context, const char *schedule),
                   const void *context)
{
    DIR *archive = enter_archive(state_directory, false);
    char schedule[BATON_NAME_MAX + 1];
    for (const char *name; archive != nullptr && (name = next_schedule(archive, schedule)) != nullptr;) {
        struct stat status;
        enum archive_retention retention = retention_of(context, schedule);
        DIR *directory = retention == ARCHIVE_KEEP ? nullptr : enter(dirfd(archive), name, false);
        if (directory != nullptr && fstat(dirfd(directory), &status) == 0 &&
            (retention == ARCHIVE_DELETE || time(nullptr) - status.st_mtime > (time_t)ARCHIVE_ORPHAN_DAYS * DAY_S)) {
            delete_runs(directory, UINT64_MAX);
            (void)unlinkat(dirfd(archive), name, AT_REMOVEDIR);
        }
        close_keeping_errno(directory);
    }
    close_keeping_errno(archive);
}

/* ---- reading ---- */

bool archive_visit(const char *state_directory, const char *job,
                   void (*visit)(void *context, const struct archive_run *run), void *context)
{
    DIR *archive = enter_archive(state_directory, false);
    if (archive == nullptr) {
        return errno == ENOENT;
    }
    struct archive_run run;
    size_t len = strnlen(job, SCHEDULE_BYTES);
    for (const char *name; (name = next_schedule(archive, run.schedule)) != nullptr;) {
        bool is_of_job = strncmp(run.schedule, job, len) == 0 && (run.schedule[len] == 0 || run.schedule[len] == '@');
        DIR *directory = is_of_job ? enter(dirfd(archive), name, false) : nullptr;
        while (directory != nullptr && next_run(directory, &run)) {
            visit(context, &run);
        }
        close_keeping_errno(directory);
    }
    close_keeping_errno(archive);
    return true;
}

int archive_open(const char *state_directory, const struct archive_run *run)
{
    char name[NAME_BYTES];
    DIR *directory = enter_schedule(state_directory, run->schedule, false);
    int fd = directory != nullptr
                 ? openat(dirfd(directory), name_of(run, name), O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC)
                 : -1;
    close_keeping_errno(directory);
    return fd;
}

bool archive_is_running(int fd)
{
    struct flock lock = {.l_type = F_RDLCK};
    return fcntl(fd, F_OFD_GETLK, &lock) == 0 && lock.l_type != F_UNLCK;
}

bool archive_is_incomplete(int fd)
{
    struct stat status;
    return fstat(fd, &status) == 0 && (status.st_mode & S_ISVTX) != 0;
}
