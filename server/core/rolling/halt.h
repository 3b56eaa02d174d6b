/* halt: begins the turn pause and the halt that can follow a run, and ends halts. Private to core.
 *
 * After a run that counts as an attempt, its slots in the job and in the group stay occupied for the turn pause. With
 * `on_error: stop`, an attempt that does not succeed also halts the other hosts of the job and the group. The halt ends
 * when the failed host succeeds in the same or a later run, even if it reports that late, or when an admin resumes or
 * purges the job. A schedule with a halt is never evicted. store/job_halt.h describes how many such failures a job
 * tolerates.
 *
 * EVENT_HALT is sent after the event of the run, and before the events of its firing. If `halt_share_success` ends a
 * halt in the host's other schedule, that EVENT_HALT comes last.
 *
 * All functions except `halt_share_success` change the table's draft, and the caller must store it. */
#ifndef BATON_CORE_ROLLING_HALT_H
#define BATON_CORE_ROLLING_HALT_H

#include "core/store/table.h"

/* Frees the slot of a grant whose run has ended. If the run counts as an attempt, this may also begin the turn pause,
 * and begin or end a halt, as described above. */
void halt_free_slot(struct lock_table *table, struct grant_image *grant);
/* Ends the schedule's halt if `run` has succeeded on the host that caused the halt, and is not older than the run that
 * failed. `run_closes_occurrence` decides what counts as a success. Returns whether the halt has ended. */
bool halt_end_by_run(struct lock_table *table, const struct run_image *run);
void halt_end(struct lock_table *table); /* the schedule must have a halt */

/* Lets a success of the run `token` end its host's halt in the job's other schedule: in JOB for a run of JOB@HOST, and
 * the other way round. A success of JOB@HOST may also become the last success of JOB. A run that the schedule no longer
 * retains ends no halt.
 *
 * Call this function after the draft with the run's outcome has been stored, whatever that outcome is. It may overwrite
 * the draft, and then unpacks `schedule_id` again. */
void halt_share_success(struct lock_table *table, struct slice schedule_id, uint64_t token, enum run_outcome reported);

#endif
