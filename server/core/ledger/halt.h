/* halt: the pause and the halt that a run leaves behind. Private to core.
 *
 * A run that counts as an attempt keeps its slot of the job and of the group occupied for the pause. With `on_error:
 * stop`, one that does not succeed also halts the other hosts of both. The halt ends when that host succeeds in the
 * same or a later run, even if it reports late, or by a resume or a purge. A halted schedule is never evicted.
 * store/job_halt.h says how many such failures a job tolerates.
 *
 * EVENT_HALT follows the event of the run and precedes those of its firing. For the host's other schedule of the job it
 * comes last.
 *
 * All but the last function work on the table's draft, and leave it to the caller to keep it. */
#ifndef BATON_CORE_LEDGER_HALT_H
#define BATON_CORE_LEDGER_HALT_H

#include "core/store/table.h"

/* Frees the slot of a grant whose run has ended. */
void halt_free_slot(struct lock_table *table, struct grant_image *grant);
/* Ends the halt if this run's outcome does. Returns whether it did. */
bool halt_end_by_run(struct lock_table *table, const struct run_image *run);
void halt_end(struct lock_table *table); /* there is one */

/* After the outcome of this run was kept: applies a success to the holder's other schedule of the job. The draft is opened anew.
 * A run that is no longer retained ends no halt. */
void halt_share_success(struct lock_table *table, struct slice schedule_id, uint64_t token, enum run_outcome reported);

#endif
