/* draft: the steps that commands share when they change a schedule, and the capacity checks. Private to core.
 *
 * Stored schedules are immutable. A command unpacks one into the table's draft with table_open_draft, edits the draft,
 * and stores it with table_keep (retention.h). A draft that is not stored has no effect. After table_free_slot,
 * however, it must be stored, because that function also lowers `table->held`.
 *
 * A schedule's *occurrence memory* records the attempts and the success of recent occurrences. The *current entry* is
 * the log entry that is being applied. */
#ifndef BATON_CORE_STORE_DRAFT_H
#define BATON_CORE_STORE_DRAFT_H

#include "core/store/table.h"

/* Unpacks the schedule into the table's draft. Returns NULL, with an empty draft, if the schedule is unknown. */
struct table_handle *table_open_draft(struct lock_table *table, struct slice schedule_id);
/* Unpacks a stored schedule into the table's draft. `table_keep` leaves the draft's slices pointing into a scratch
 * buffer that later changes of any schedule overwrite. Reopen the draft if its slices must outlive those changes: they
 * are then valid for as long as this schedule is unchanged. */
void table_reopen_draft(struct lock_table *table, const struct table_handle *handle);

/* Whether the schedule is the lock of a notifier. A notifier's lock does not count as a job, and is granted even while
 * jobs are paused or the holder's host is drained. */
bool schedule_is_notifier(const struct lock_table *table, const struct schedule_image *image);

/* A grant ends in two steps: `table_end_run` ends its run, and `table_free_slot` removes the grant. They are usually
 * called together. A revocation ends the run at once, but the slot stays taken until the release or the deadline. */
void table_end_run(struct lock_table *table, struct schedule_draft *draft, struct run_image *run,
                   enum run_outcome ended);
void table_free_slot(struct lock_table *table, struct schedule_draft *draft, struct grant_image *grant);
/* Sets the time of the schedule's last success to the current entry's time. */
void table_date_success(const struct lock_table *table, struct schedule_draft *draft);
/* Updates the participant's `last_reboot`, the period of its host's latest reboot, with the current entry's time.
 * `begins` is true at the start of a reboot, and false at its end. Reboots that follow each other closely are recorded
 * as one. */
void table_date_reboot(const struct lock_table *table, struct schedule_draft *draft, bool begins);
/* Updates the occurrence memory and the schedule's last success for a run's outcome. Call it after storing `outcome` in
 * the run's field `outcome` or `late_outcome`. `counted` is what `run_counts` returned before the outcome was stored:
 * whether the run counted as an attempt. */
void table_record_outcome(struct lock_table *table, struct schedule_draft *draft, const struct run_image *run,
                          enum run_outcome outcome, bool counted);
/* Takes back a presumed success, by correcting the schedule's last success and the occurrence memory. A run whose
 * holder lets the lock expire on purpose is presumed to have succeeded. Call this function if a late report, such as a
 * failure, refutes that presumption. */
void draft_withdraw_success(struct schedule_draft *draft, const struct run_image *run);

/* What a command would add to the state. Only a schedule with a policy may use the reserved part of the capacity
 * (LIMIT_SCHEDULES_RESERVE, LIMIT_STATE_RESERVE_BYTES). */
struct table_growth {
    uint64_t bytes;
    bool is_new; /* the command creates a schedule */
    bool has_policy;
};
bool table_has_room(const struct lock_table *table, struct table_growth growth);
/* Whether there is room to store the table's draft in place of the schedule `handle` (NULL: as a new schedule). A draft
 * that is no larger than the stored schedule always fits. With `no_growth`, a larger one never does. */
bool table_draft_fits(const struct lock_table *table, const struct table_handle *handle, bool no_growth);
/* Whether the state can grow by `bytes`, counting its reserved part as free. This is the capacity check for most items
 * other than schedules, such as groups and freezes. It is also used for two additions to a schedule: the message of a
 * release, and the record that an admin has stopped an occurrence. */
bool table_has_room_for(const struct lock_table *table, uint64_t bytes);

#endif
