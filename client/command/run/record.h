/* record: a file for each lock under which a job of the agent runs. It lets a restarted agent release the locks of jobs that are
 * gone, which would otherwise block their schedules until they expire.
 *
 * `baton run` and both its supervisors hold a flock on the file. A job is gone when that is free, and no process is left that has
 * the job's cgroup, its process group, or its token in the environment. */
#ifndef BATON_COMMAND_RUN_RECORD_H
#define BATON_COMMAND_RUN_RECORD_H

#include <limits.h>
#include <stdint.h>

#include "baton.h"

struct record_lock {
    char schedule[BATON_NAME_MAX + 1];
    char holder[BATON_NAME_MAX + 1];
    uint64_t token;
};

struct record {
    int fd; /* -1: none was written, so the lock can only expire */
    char path[PATH_MAX];
};

/* For this process group. `directory` may be NULL. */
void record_open(struct record *record, const char *directory, const struct record_lock *lock);

/* Removes the file. A lock that was not released by then, because processes may be left, can only expire. */
void record_close(struct record *record);

enum record_state {
    RECORD_NONE, /* there is no such file, or it was never completed */
    RECORD_ALIVE,
    RECORD_GONE, /* `lock` is filled */
};

enum record_state record_inspect(const char *path, struct record_lock *lock);

#endif
