/* archive: the files that keep the output of a job's last runs on its host, for `keep_output` and `baton logs`.
 *
 *     STATE_DIRECTORY/output/SCHEDULE.d/NUMBER-PLANNED-TOKEN.log
 *
 * NUMBER counts a schedule's runs, and PLANNED is in Unix seconds. Only the agent's user can enter the directories. A file is locked
 * while its run goes on. No symbolic link below STATE_DIRECTORY is followed, since root reads what another user has written.
 *
 * The sticky bit marks a file that lacks output because a write failed. Unlike a note, it needs no room on a full disk. */
#ifndef BATON_RUN_OUTPUT_ARCHIVE_H
#define BATON_RUN_OUTPUT_ARCHIVE_H

#include <stdbool.h>
#include <stdint.h>

#include "baton.h"

enum {
    ARCHIVE_HEAD_BYTES = 16 << 20, /* of a run's output; after that only its end is kept … */
    ARCHIVE_FILE_BYTES = 17 << 20, /* … and that of its checks, within this size */
    ARCHIVE_ORPHAN_DAYS = 30,
};

struct archive_run {
    char schedule[BATON_NAME_MAX + 1];
    uint64_t number;
    int64_t planned_s;
    uint64_t token;
};

/* ---- writing ---- */

/* Opens and locks the file of the run with this token, or creates it. Deletes all but the last `keep`. -1: errno says why. */
int archive_begin(const char *state_directory, const struct archive_run *run, uint64_t keep);
void archive_end(int fd); /* unlocks and closes it; -1 is allowed */
void archive_mark_incomplete(int fd);

enum archive_retention {
    ARCHIVE_KEEP,
    ARCHIVE_ORPHAN, /* until the schedule has not run for ARCHIVE_ORPHAN_DAYS */
    ARCHIVE_DELETE,
};

/* Deletes the output of each schedule whose retention is over. */
void archive_sweep(const char *state_directory,
                   enum archive_retention (*retention_of)(const void *context, const char *schedule),
                   const void *context);

/* ---- reading ---- */

/* Visits the runs of `job` and of each JOB@HOST, in any order. False: errno says why; a missing directory is no error. */
bool archive_visit(const char *state_directory, const char *job,
                   void (*visit)(void *context, const struct archive_run *run), void *context);
int archive_open(const char *state_directory, const struct archive_run *run); /* -1: errno says why */
bool archive_is_running(int fd);
bool archive_is_incomplete(int fd);

#endif
