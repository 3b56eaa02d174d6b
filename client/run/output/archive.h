/* archive: the files that keep the output of a job's last runs on its host, for `keep_output` and `baton logs`.
 *
 *     STATE_DIRECTORY/output/SCHEDULE.d/NUMBER-PLANNED-TOKEN.log
 *
 * NUMBER counts a schedule's runs, PLANNED is the time when the run was due, in Unix seconds, and TOKEN is the fencing
 * token. Only the agent's user can enter the directories. A file is locked while its run is in progress. No symbolic
 * link below STATE_DIRECTORY is followed, because root may be reading files that another user has written.
 *
 * A file's sticky bit means that output is missing because a write failed. Unlike a message in the file, the bit can be
 * set on a full disk. */
#ifndef BATON_RUN_OUTPUT_ARCHIVE_H
#define BATON_RUN_OUTPUT_ARCHIVE_H

#include <stdint.h>

#include "baton.h"

enum {
    ARCHIVE_HEAD_BYTES = 16 << 20, /* a run's output is kept in full up to this size, and beyond it only its end */
    ARCHIVE_FILE_BYTES = 17 << 20, /* the size limit of a file, including the end of any longer output */
    ARCHIVE_ORPHAN_DAYS = 30,
};

struct archive_run {
    char schedule[BATON_NAME_MAX + 1];
    uint64_t number;
    int64_t planned_s;
    uint64_t token;
};

/* ---- writing ---- */

/* Opens and locks the file of `run` for appending, and creates it unless one with this token and planned time exists.
 * Deletes the files of all but the schedule's last `keep` runs. Returns the descriptor, or -1 with errno set. */
int archive_begin(const char *state_directory, const struct archive_run *run, uint64_t keep);
void archive_end(int fd); /* unlocks and closes the file; `fd` may be -1 */
void archive_mark_incomplete(int fd);

enum archive_retention {
    ARCHIVE_KEEP,
    ARCHIVE_ORPHAN, /* keep the output until the schedule has not run for ARCHIVE_ORPHAN_DAYS */
    ARCHIVE_DELETE,
};

/* Calls `retention_of` for each schedule that has kept output, and deletes that output if the result says so. */
void archive_sweep(const char *state_directory,
                   enum archive_retention (*retention_of)(const void *context, const char *schedule),
                   const void *context);

/* ---- reading ---- */

/* Calls `visit` for each kept run of the schedule `job` and, for a rolling job, of each JOB@HOST, in no particular
 * order. On failure, returns false with errno set. A missing directory is not an error. */
bool archive_visit(const char *state_directory, const char *job,
                   void (*visit)(void *context, const struct archive_run *run), void *context);
/* Opens the file of `run` for reading. Returns the descriptor, or -1 with errno set. */
int archive_open(const char *state_directory, const struct archive_run *run);
bool archive_is_running(int fd);
bool archive_is_incomplete(int fd);

#endif
