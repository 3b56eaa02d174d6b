/* record: a file for each lock under which a job of the agent runs. It lets a restarted agent release the locks of jobs that are
 * gone, which would otherwise block their schedules until they expire.
 *
 * `baton run` and both its supervisors hold a flock on the file. A job is gone when that is free, and no process is left that has
 * the job's cgroup, its process group, or its token in the environment.
 *
 * The first line has the lock and the boot id. Notes follow, one JSON object a line, of which the later keys count. They tell the
 * agent that the command has ended, and what is left to do:
 *
 *     succeeded_with   an exit code: the success is to be reported
 *     turn             the handover's message: the turn is to be resumed. run/reboot.c has further keys for itself
 *
 * A reboot may bring a newer release, so the keys keep their meaning. */
#ifndef BATON_RUN_RECORD_RECORD_H
#define BATON_RUN_RECORD_RECORD_H

#include <jansson.h>
#include <limits.h>
#include <stdint.h>
#include <sys/types.h>

#include "baton.h"

enum { BOOT_ID_BYTES = 40 };
void record_read_boot_id(char id[BOOT_ID_BYTES]); /* "-" if it is unknown */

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

/* Leaves the file to the agent. */
void record_leave(struct record *record);

/* Takes over the file that another process has left. False: it is gone, or in use. */
bool record_adopt(struct record *record, const char *directory, uint64_t token);

/* Takes `note`. False from either: errno says why. After record_sync, the file survives a power cut and knows its boot. */
bool record_append(struct record *record, json_t *note);
bool record_sync(const struct record *record);

/* Whether another turn of this holder has ordered a reboot in this boot, and still waits for it. Whoever notes an order of its own
 * locks the directory first. */
bool record_has_other_order(const struct record *record);
int record_lock_directory(const struct record *record);
void record_unlock_directory(int directory);

struct record_content {
    struct record_lock lock;
    pid_t group;
    bool has_rebooted; /* since the file was written */
    json_t *notes;     /* to be decref'd. NULL: there is no such file, or it was never completed */
};

void record_read(const char *path, struct record_content *content);

enum record_state {
    RECORD_NONE, /* there is no such file, or it was never completed */
    RECORD_ALIVE,
    RECORD_GONE,
};

/* Also does what record_read does. */
enum record_state record_inspect(const char *path, struct record_content *content);

/* False: the lock's file is missing, is not about this lock, or can't be written. */
bool record_is_usable(const char *directory, const struct record_lock *lock);

/* Without a file: whether any agent's `baton run` for this schedule is alive. */
bool record_may_have_process(const struct record_lock *lock);

#endif
