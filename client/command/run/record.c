#include "command/run/record.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <unistd.h>

#include "job/cgroup.h"
#include "job/tree.h"

enum { BOOT_ID_BYTES = 40 };

/* "-" if it is unknown. */
static void read_boot_id(char id[BOOT_ID_BYTES])
{
    FILE *file = fopen("/proc/sys/kernel/random/boot_id", "re");
    if (file == NULL || fscanf(file, "%39s", id) != 1) {
        memcpy(id, "-", sizeof "-");
    }
    if (file != NULL) {
        (void)fclose(file);
    }
}

/* The file is not synced: one that a power cut loses only leaves its lock to expire. */
void record_open(struct record *record, const char *directory, const struct record_lock *lock)
{
    char boot_id[BOOT_ID_BYTES];
    record->fd = -1;
    if (directory == NULL || snprintf(record->path, PATH_MAX, "%s/%" PRIu64, directory, lock->token) >= PATH_MAX) {
        return;
    }
    read_boot_id(boot_id);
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
        (void)close(record->fd);
    }
    record->fd = -1;
}

/* ---- for the next agent ---- */

struct search {
    pid_t group;
    char token[48]; /* "BATON_TOKEN=…"; other clusters have the same numbers */
    char schedule[BATON_NAME_MAX + 16];
    char cgroup[32]; /* the start of its name */
    bool is_found;
};

/* Whether an entry of /proc/PID/NAME is `text`, or has it with `is_part`. */
static bool has_entry(pid_t pid, const char *name, const char *text, bool is_part)
{
    char path[48];
    char *entry = NULL;
    size_t size = 0;
    bool is_found = false;
    (void)snprintf(path, sizeof path, "/proc/%d/%s", (int)pid, name);
    FILE *file = fopen(path, "re");
    if (file == NULL) {
        return false;
    }
    while (!is_found && getdelim(&entry, &size, 0, file) > 0) {
        is_found = is_part ? strstr(entry, text) != NULL : strcmp(entry, text) == 0;
    }
    free(entry);
    (void)fclose(file);
    return is_found;
}

static void inspect_process(void *context, int pid)
{
    struct search *search = context;
    pid_t group = search->is_found ? 0 : tree_group_of(pid);
    if (group != 0) {
        search->is_found =
            group == search->group || has_entry(pid, "cgroup", search->cgroup, true) ||
            (has_entry(pid, "environ", search->token, false) && has_entry(pid, "environ", search->schedule, false));
    }
}

/* Descendants of the command outlive it if both supervisors were killed at once. */
static bool has_survivor(pid_t group, const struct record_lock *lock)
{
    struct search search = {.group = group};
    (void)snprintf(search.token, sizeof search.token, "BATON_TOKEN=%" PRIu64, lock->token);
    (void)snprintf(search.schedule, sizeof search.schedule, "BATON_SCHEDULE=%s", lock->schedule);
    (void)snprintf(search.cgroup, sizeof search.cgroup, "/" CGROUP_NAME_PREFIX, (long)group);
    return !tree_each_number("/proc", inspect_process, &search) || search.is_found;
}

enum record_state record_inspect(const char *path, struct record_lock *lock)
{
    char token[24];
    char group[16];
    char end[4];
    char recorded_boot_id[BOOT_ID_BYTES];
    char boot_id[BOOT_ID_BYTES];
    FILE *file = fopen(path, "r+e");
    if (file == NULL) {
        return errno == ENOENT ? RECORD_NONE : RECORD_ALIVE;
    }
    bool is_free = flock(fileno(file), LOCK_EX | LOCK_NB) == 0;
    bool is_whole = fscanf(file, "%256s %256s %23s %39s %15s %3s", lock->schedule, lock->holder, token,
                           recorded_boot_id, group, end) == 6;
    (void)fclose(file);
    if (!is_free || !is_whole) {
        return is_free ? RECORD_NONE : RECORD_ALIVE;
    }
    lock->token = strtoull(token, NULL, 10);
    read_boot_id(boot_id);
    bool has_rebooted = boot_id[0] != '-' && recorded_boot_id[0] != '-' && strcmp(boot_id, recorded_boot_id) != 0;
    return !has_rebooted && has_survivor((pid_t)strtol(group, NULL, 10), lock) ? RECORD_ALIVE : RECORD_GONE;
}
