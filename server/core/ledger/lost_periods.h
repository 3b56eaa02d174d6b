/* lost_periods: records the periods of which a restore has lost the record (`struct lost_period` in model/image.h), and
 * finds the firings that the old cluster may have run in them.
 *
 * Since feature version 11, such a firing is *in doubt*: an acquire for it is refused, and a tick closes its record
 * without waiting for the end of its window. Under version 10, only reads and events use the periods. */
#ifndef BATON_CORE_LEDGER_LOST_PERIODS_H
#define BATON_CORE_LEDGER_LOST_PERIODS_H

#include "core/model/firing.h"
#include "core/model/image.h"

struct lock_table;

/* Adds the period from the state's own time to `restored_wall_ms`. If the list is full, the two oldest periods become
 * one, so that no unknown result turns into a miss. */
void lost_periods_add(struct table_image *numbers, int64_t restored_wall_ms);

/* Adds the period of a restore, and puts the firings that the saved state shows as unfinished in doubt. The table must
 * have the newest feature version. */
void lost_periods_note_restore(struct lock_table *table, int64_t restored_wall_ms);

/* Call at each log entry. If the machine that restored had a clock that was ahead, a period ends in the future, and no
 * firing would be granted until then. So the agreed time cuts it short. */
void lost_periods_end_by_now(struct table_image *numbers);

/* Whether a lost period overlaps the time from the record's first instant to the end of its window. The record must not
 * be a trigger. Always false before feature version 11. */
bool lost_periods_overlap(const struct table_image *numbers, const struct firing_image *record);

/* Whether `record` shows a miss or a failure, although the firing may have succeeded in a lost period. For a range,
 * the result is that of its last firing. */
bool lost_periods_hide_result(const struct table_image *numbers, const struct firing_image *record);

/* If lost_periods_hide_result is true of the view's record, sets `is_result_unknown` and a message that says so. */
void lost_periods_annotate(const struct table_image *numbers, struct firing_view *view);

bool lost_periods_are_sound(const struct table_image *numbers);

#endif
