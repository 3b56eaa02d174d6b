/* record: a file on the host for each lock under which one of the agent's jobs runs. With these files, a restarted
 * agent can release the locks of jobs that are gone, which would otherwise block their schedules until they expire.
 *
 * `baton run` and its two guard processes hold a flock on the file. A job is gone when the flock is free, and no
 * process is left in the job's cgroup, in its process group, or with its fencing token in the environment.
 *
 * The first line has the schedule, holder, fencing token, boot id and process group. Each further line is a note, which
 * is a JSON object. A key in a later note overrides the same key in an earlier one. These keys tell the agent that the
 * command has ended, and what is left to do:
 *
 *     succeeded_with   the exit code of a success that still has to be reported
 *     turn             the handover message (run/handover.h) of a turn that has to be resumed after a reboot
 *
 * The key `command_group` is the process group that the command leads. Its processes count like those of the first.
 * run/reboot.c stores further keys for its own use. A newer release may read the file after a reboot, so the meaning of
 * a key must never change. */
#ifndef BATON_RUN_RECORD_RECORD_H
#define BATON_RUN_RECORD_RECORD_H

#include <jansson.h>
#include <limits.h>
#include <stdint.h>
#include <sys/types.h>

#include "baton.h"

enum { BOOT_ID_BYTES = 40 };
void record_read_boot_id(char id[BOOT_ID_BYTES]); /* writes "-" if the boot id is unknown */

struct record_lock {
    char schedule[BATON_NAME_MAX + 1];
    char holder[BATON_NAME_MAX + 1];
    uint64_t token;
};

struct record {
    int fd; /* -1: there is no file, so the agent can't release the lock, and it has to expire */
    char path[PATH_MAX];
};

/* Creates the record of `lock` in `directory`, with the caller's process group, and takes its flock. If `directory` is
 * NULL or the file can't be written, `record->fd` is -1. */
void record_open(struct record *record, const char *directory, const struct record_lock *lock);

/* Removes and closes the file. If the lock was not released, because processes of the job may be left, the agent won't
 * release it either, and it has to expire. */
void record_close(struct record *record);

/* Closes the file without removing it, so that the agent acts on it. */
void record_leave(struct record *record);

/* Opens the record that another process has left for `token`, and takes its flock. Returns false if the file is
 * missing, or if another process keeps it locked. */
bool record_adopt(struct record *record, const char *directory, uint64_t token);

/* `record_append` adds a note to the file, and takes ownership of `note`. `record_sync` makes the file survive a power
 * cut. It also fails if the boot id is unknown, since a reboot could not be detected then. On failure, both return
 * false with errno set. */
bool record_append(struct record *record, json_t *note);
bool record_sync(const struct record *record);

/* Notes in the record `fd`, unless that is -1, that this process is about to lead the command's process group. Returns
 * false if the note was not written. It may be called between fork and exec. */
bool record_note_group(int fd);

/* Returns whether another turn of the same holder has ordered a reboot since the host booted, and is still waiting for
 * it, according to that turn's record. A process that may order a reboot itself must hold `record_lock_directory` from
 * this check until it has stored its own note, so that only one turn orders the reboot. */
bool record_has_other_order(const struct record *record);
int record_lock_directory(const struct record *record);
void record_unlock_directory(int directory);

struct record_content {
    struct record_lock lock;
    pid_t group;
    bool has_rebooted; /* the host has rebooted since the file was created */
    json_t *notes;     /* all notes, merged; the caller decrefs it. NULL: no file, or an incomplete first line */
};

void record_read(const char *path, struct record_content *content);

enum record_state {
    RECORD_NONE, /* there is no such file, or its first line was never completed */
    RECORD_ALIVE,
    RECORD_GONE,
};

/* Reads the record like `record_read`, and returns the state of its job, or RECORD_NONE. Once the flock is free and a
 * note says that the command has ended, the job is gone even if it has left processes behind. A file that exists but
 * can't be opened gives RECORD_ALIVE. */
enum record_state record_inspect(const char *path, struct record_content *content);

/* Returns whether `directory` has a record for this lock. Returns false if the file is missing, describes another lock,
 * or is not writable. */
bool record_is_usable(const char *directory, const struct record_lock *lock);

/* For a lock that has no usable record: returns whether a `baton run` that any agent started for the lock's schedule is
 * alive. Also returns true if /proc can't be read. */
bool record_may_have_process(const struct record_lock *lock);

#endif
