/* draft: the steps that commands share when they change a schedule, and the capacity checks. */
#ifndef BATON_CORE_STORE_DRAFT_H
#define BATON_CORE_STORE_DRAFT_H

#include "core/store/table.h"

/* Fills the draft with the schedule; NULL when it isn't remembered, and then the draft is empty. */
struct table_node *table_open_draft(struct lock_table *table, struct slice schedule_id);

/* The two doors through which a grant goes: its run ends, and its slot becomes free. Mostly they are one; between a
 * revocation and the release or the deadline the first has closed and the second hasn't. */
void table_end_run(struct lock_table *table, struct schedule_draft *draft, struct run_image *run,
                   enum run_outcome ended);
void table_free_slot(struct lock_table *table, struct schedule_draft *draft, struct grant_image *grant);
void table_date_success(const struct lock_table *table, struct schedule_draft *draft); /* the newest is of now */
/* A success, be it late: it is remembered, and closes its occurrence unless that was granted again since. */
void table_record_success(struct lock_table *table, struct schedule_draft *draft, const struct run_image *run);

/* What a command would add. Schedules with a policy may go into the reserve. */
struct table_growth {
    uint64_t bytes;
    bool is_new; /* a schedule more */
    bool has_policy;
};
bool table_has_room(const struct lock_table *table, struct table_growth growth);
/* The same for a group or a freeze, which may go into the reserve as well. */
bool table_has_room_for(const struct lock_table *table, uint64_t bytes);

#endif
