/* view: builds the views of a timetable and its ledger that outcomes, events and reads show. Private to core. */
#ifndef BATON_CORE_LEDGER_VIEW_H
#define BATON_CORE_LEDGER_VIEW_H

#include "core/store/table.h"

struct firing_view firing_view_of(const struct schedule_draft *draft, const struct firing_image *record);
/* Marks the view if its holder reported no result, or if a restore has lost the result. `run` may be NULL. */
void firing_view_judge_result(const struct lock_table *table, const struct run_image *run, struct firing_view *view);
/* firing_view_of for a read, with what only a reader needs. The record must be in `table->draft`. */
struct firing_view firing_read_view_of(const struct lock_table *table, const struct firing_image *record);

/* Whether the firing has the reason `frozen` because of a pause of a job in its `after`, and not of its own job. */
bool firing_has_paused_parent(const struct schedule_draft *draft, const struct firing_image *record);

/* For both functions, the draft must have a timetable. */
struct timetable_plan timetable_plan_of(const struct schedule_draft *draft);
void timetable_view_of(const struct lock_table *table, struct schedule_draft *draft, struct timetable_view *view);

#endif
