/* draft: the steps that commands share when they change a schedule, and the capacity checks. Private to core.
 *
 * Stored schedules are immutable. A command unpacks one into the table's *draft* with table_open_draft, edits the
 * draft, and stores it with table_keep (retention.h). A draft that is not stored has no effect. */
#ifndef BATON_CORE_STORE_DRAFT_H
#define BATON_CORE_STORE_DRAFT_H

#include "core/store/table.h"

/* Unpacks the schedule into the table's draft. Returns NULL, with an empty draft, if the schedule is unknown. */
struct table_handle *table_open_draft(struct lock_table *table, struct slice schedule_id);
/* Fills it anew with a schedule that was kept, so that its slices outlive the changes of other schedules. */
void table_reopen_draft(struct lock_table *table, const struct table_handle *handle);

/* Its lock is a notifier's: no freeze or drain blocks it, and it is no job. */
bool schedule_is_notifier(const struct lock_table *table, const struct schedule_image *image);

/* A grant ends in two steps: its run ends, and its slot is freed. They usually happen together. A revocation ends the
 * run at once, but the slot stays taken until the release or the deadline. */
void table_end_run(struct lock_table *table, struct schedule_draft *draft, struct run_image *run,
                   enum run_outcome ended);
void table_free_slot(struct lock_table *table, struct schedule_draft *draft, struct grant_image *grant);
void table_date_success(const struct lock_table *table, struct schedule_draft *draft); /* the newest is of now */
/* A reboot of the participant's host begins or ends now. */
void table_date_reboot(const struct lock_table *table, struct schedule_draft *draft, bool begins);
/* Brings the occurrence memory and the last success up to date after `outcome` was stored in the run, as its own or as its late
 * one. `counted`: the run counted as an attempt before. */
void table_record_outcome(struct lock_table *table, struct schedule_draft *draft, const struct run_image *run,
                          enum run_outcome outcome, bool counted);
/* The holder has reported late that the run was no success, as was presumed after its planned expiry. */
void draft_withdraw_success(struct schedule_draft *draft, const struct run_image *run);

/* What a command would add. Schedules with a policy may go into the reserve. */
struct table_growth {
    uint64_t bytes;
    bool is_new; /* a schedule more */
    bool has_policy;
};
bool table_has_room(const struct lock_table *table, struct table_growth growth);
/* The same for the table's draft, which is `handle` (NULL: new) with changes. What doesn't grow always fits. */
bool table_draft_fits(const struct lock_table *table, const struct table_handle *handle, bool no_growth);
/* The same for a group or a freeze, which may go into the reserve as well. */
bool table_has_room_for(const struct lock_table *table, uint64_t bytes);

#endif
