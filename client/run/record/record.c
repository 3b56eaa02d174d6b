/* Writes and inspects the files that record the locks of the agent's jobs (see record.h). */
#include "run/record/record.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include "lib/deadline.h"
#include "run/job/cgroup.h"
#include "run/job/tree.h"

enum { ADOPT_TRIES = 20, ADOPT_DELAY_NS = 50000000 };

void record_read_boot_id(char id[BOOT_ID_BYTES])
{
    FILE *file = fopen("/proc/sys/kernel/random/boot_id", "re");
    if (file == nullptr || fscanf(file, "%39s", id) != 1) {
        memcpy(id, "-", sizeof "-");
    }
    if (file != nullptr) {
        (void)fclose(file);
    }
}

/* The file is not synced here. If a power cut loses it, the only effect is that its lock has to expire. */
void record_open(struct record *record, const char *directory, const struct record_lock *lock)
{
    char boot_id[BOOT_ID_BYTES];
    record->fd = -1;
    if (directory == nullptr || snprintf(record->path, PATH_MAX, "%s/%" PRIu64, directory, lock->token) >= PATH_MAX) {
        return;
    }
    record_read_boot_id(boot_id);
    (void)mkdir(directory, 0700);
    record->fd = open(record->path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
    if (record->fd >= 0 &&
        (flock(record->fd, LOCK_EX) != 0 || dprintf(record->fd, "%s %s %" PRIu64 " %s %d end\n", lock->schedule,
                                                    lock->holder, lock->token, boot_id, (int)getpgrp()) < 0)) {
        record_close(record);
    }
}

void record_close(struct record *record)
{
    if (record->fd >= 0) {
        (void)unlink(record->path);
    }
    record_leave(record);
}

void record_leave(struct record *record)
{
    if (record->fd >= 0) {
        (void)close(record->fd);
    }
    record->fd = -1;
}

/* The flock is tried several times, because an agent holds it for a moment while it inspects the file. */
bool record_adopt(struct record *record, const char *directory, uint64_t token)
{
    (void)snprintf(record->path, PATH_MAX, "%s/%" PRIu64, directory, token);
    record->fd = open(record->path, O_WRONLY | O_APPEND | O_CLOEXEC);
    for (int i = 0; record->fd >= 0 && i < ADOPT_TRIES; i++) {
        if (flock(record->fd, LOCK_EX | LOCK_NB) == 0) {
            return true;
        }
        (void)nanosleep(&(struct timespec){.tv_nsec = ADOPT_DELAY_NS}, nullptr);
    }
    record_leave(record);
    return false;
}

/* ---- notes ---- */

/* The note starts with a newline, which separates it from an earlier note that was written only in part. */
bool record_append(struct record *record, json_t *note)
{
    char *line = record->fd >= 0 ? json_dumps(note, JSON_COMPACT) : nullptr;
    bool is_written = line != nullptr && dprintf(record->fd, "\n%s\n", line) > 0;
    free(line);
    json_decref(note);
    return is_written;
}

bool record_note_group(int fd)
{
    char line[48];
    int len = snprintf(line, sizeof line, "\n{\"command_group\":%d}\n", (int)getpid());
    return fd < 0 || write(fd, line, (size_t)len) == len;
}

static const char *directory_of(const struct record *record, char path[PATH_MAX])
{
    (void)snprintf(path, PATH_MAX, "%.*s", (int)(strrchr(record->path, '/') - record->path), record->path);
    return path;
}

static bool sync_directory(const char *path)
{
    int directory = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (directory < 0) {
        return false;
    }
    bool is_synced = fsync(directory) == 0;
    (void)close(directory);
    return is_synced;
}

/* Checks first that the file still exists, since a job may have removed it. The directory's parent is synced too,
 * because the directory may be new itself. */
bool record_sync(const struct record *record)
{
    char boot_id[BOOT_ID_BYTES];
    char path[PATH_MAX];
    if (record->fd < 0 || access(record->path, F_OK) != 0 || fsync(record->fd) != 0 ||
        !sync_directory(directory_of(record, path))) {
        return false;
    }
    strrchr(path, '/')[1] = 0;
    record_read_boot_id(boot_id);
    return boot_id[0] != '-' && sync_directory(path);
}

static void read_content(FILE *file, struct record_content *content)
{
    struct record_lock *lock = &content->lock;
    char token[24];
    char group[16];
    char end[4];
    char recorded_boot_id[BOOT_ID_BYTES];
    char boot_id[BOOT_ID_BYTES];
    if (fscanf(file, "%256s %256s %23s %39s %15s %3s", lock->schedule, lock->holder, token, recorded_boot_id, group,
               end) != 6) {
        return;
    }
    lock->token = strtoull(token, nullptr, 10);
    content->group = (pid_t)strtol(group, nullptr, 10);
    record_read_boot_id(boot_id);
    content->has_rebooted = boot_id[0] != '-' && recorded_boot_id[0] != '-' && strcmp(boot_id, recorded_boot_id) != 0;
    content->notes = json_object();
    char *line = nullptr;
    for (size_t size = 0; getline(&line, &size, file) > 0;) {
        (void)json_object_update_new(content->notes, json_loads(line, 0, nullptr));
    }
    free(line);
}

void record_read(const char *path, struct record_content *content)
{
    *content = (struct record_content){0};
    FILE *file = fopen(path, "re");
    if (file != nullptr) {
        read_content(file, content);
        (void)fclose(file);
    }
}

/* ---- one reboot shared by several turns ---- */

static bool is_order(const struct record_content *content)
{
    const json_t *notes = content->notes;
    return !content->has_rebooted && json_is_object(json_object_get(notes, "turn")) &&
           json_is_true(json_object_get(notes, "has_ordered")) &&
           (uint64_t)json_integer_value(json_object_get(notes, "until_ms")) > deadline_now_ns() / NS_PER_MS;
}

bool record_has_other_order(const struct record *record)
{
    char directory[PATH_MAX];
    struct record_content own;
    bool is_found = false;
    record_read(record->path, &own);
    json_decref(own.notes);
    DIR *entries = opendir(directory_of(record, directory));
    if (entries == nullptr) {
        return false;
    }
    for (const struct dirent *entry; !is_found && (entry = readdir(entries)) != nullptr;) {
        char path[PATH_MAX + NAME_MAX + 1];
        struct record_content other;
        (void)snprintf(path, sizeof path, "%s/%s", directory, entry->d_name);
        record_read(path, &other);
        is_found =
            is_order(&other) && other.lock.token != own.lock.token && strcmp(other.lock.holder, own.lock.holder) == 0;
        json_decref(other.notes);
    }
    (void)closedir(entries);
    return is_found;
}

int record_lock_directory(const struct record *record)
{
    char path[PATH_MAX];
    int directory = open(directory_of(record, path), O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (directory >= 0) {
        (void)flock(directory, LOCK_EX);
    }
    return directory;
}

void record_unlock_directory(int directory)
{
    if (directory >= 0) {
        (void)close(directory);
    }
}

/* ---- the agent's check whether a job is gone ---- */

struct search {
    pid_t group;
    pid_t command_group; /* 0: none */
    char token[48]; /* "BATON_TOKEN=…"; matched together with `schedule`, since other clusters use the same tokens */
    char schedule[BATON_NAME_MAX + 16];
    char cgroup[32]; /* the prefix of the name of the job's cgroup */
    bool is_found;
};

/* Returns whether one of the NUL-separated entries in /proc/PID/NAME equals `text`, or, with `is_part`, contains it. */
static bool has_entry(pid_t pid, const char *name, const char *text, bool is_part)
{
    char path[48];
    char *entry = nullptr;
    size_t size = 0;
    bool is_found = false;
    (void)snprintf(path, sizeof path, "/proc/%d/%s", (int)pid, name);
    FILE *file = fopen(path, "re");
    if (file == nullptr) {
        return false;
    }
    while (!is_found && getdelim(&entry, &size, 0, file) > 0) {
        is_found = is_part ? strstr(entry, text) != nullptr : strcmp(entry, text) == 0;
    }
    free(entry);
    (void)fclose(file);
    return is_found;
}

static void inspect_process(void *context, int pid)
{
    struct search *search = context;
    pid_t group = search->is_found ? -1 : tree_group_of(pid);
    if (group >= 0) {
        bool is_in_group = group != 0 && (group == search->group || group == search->command_group);
        search->is_found =
            is_in_group || has_entry(pid, "cgroup", search->cgroup, true) ||
            (has_entry(pid, "environ", search->token, false) && has_entry(pid, "environ", search->schedule, false));
    }
}

/* Returns whether a process of the job is still alive, or /proc can't be read. A free flock doesn't rule that out:
 * descendants of the command outlive it if both guards were killed at once. */
static bool has_survivor(const struct record_content *content)
{
    const struct record_lock *lock = &content->lock;
    struct search search = {
        .group = content->group,
        .command_group = (pid_t)json_integer_value(json_object_get(content->notes, "command_group")),
    };
    (void)snprintf(search.token, sizeof search.token, "BATON_TOKEN=%" PRIu64, lock->token);
    (void)snprintf(search.schedule, sizeof search.schedule, "BATON_SCHEDULE=%s", lock->schedule);
    (void)snprintf(search.cgroup, sizeof search.cgroup, "/" CGROUP_NAME_PREFIX, (long)content->group);
    return !tree_each_process(inspect_process, &search) || search.is_found;
}

/* If the notes have a success or a turn, the command has ended. A free flock then means RECORD_GONE even if the command
 * has left processes running, so that those delay neither the report nor the turn. */
enum record_state record_inspect(const char *path, struct record_content *content)
{
    *content = (struct record_content){0};
    FILE *file = fopen(path, "r+e");
    if (file == nullptr) {
        return errno == ENOENT ? RECORD_NONE : RECORD_ALIVE;
    }
    bool is_free = flock(fileno(file), LOCK_EX | LOCK_NB) == 0;
    read_content(file, content);
    (void)fclose(file);
    if (!is_free || content->notes == nullptr) {
        return is_free ? RECORD_NONE : RECORD_ALIVE;
    }
    bool has_ended = json_is_integer(json_object_get(content->notes, "succeeded_with")) ||
                     json_is_object(json_object_get(content->notes, "turn"));
    return !has_ended && !content->has_rebooted && has_survivor(content) ? RECORD_ALIVE : RECORD_GONE;
}

/* ---- a lock without a record ---- */

bool record_is_usable(const char *directory, const struct record_lock *lock)
{
    char path[PATH_MAX];
    struct record_content content = {0};
    (void)snprintf(path, sizeof path, "%s/%" PRIu64, directory, lock->token);
    FILE *file = fopen(path, "r+e");
    if (file == nullptr) {
        return false;
    }
    read_content(file, &content);
    (void)fclose(file);
    json_decref(content.notes);
    return content.lock.token == lock->token && strcmp(content.lock.schedule, lock->schedule) == 0 &&
           strcmp(content.lock.holder, lock->holder) == 0;
}

struct run_search {
    const char *schedule;
    bool is_found;
};

static void inspect_arguments(void *context, int pid)
{
    struct run_search *search = context;
    search->is_found = search->is_found || (has_entry(pid, "cmdline", "--handover", false) &&
                                            has_entry(pid, "cmdline", search->schedule, false));
}

bool record_may_have_process(const struct record_lock *lock)
{
    struct run_search search = {.schedule = lock->schedule};
    return !tree_each_process(inspect_arguments, &search) || search.is_found;
}
