/* lost_periods: records the periods of which a restore has lost the record (`struct lost_period` in model/image.h), and
 * finds the firings that the old cluster may have run in them. Only reads and events use the result: apply treats such
 * a firing like any other. */
#ifndef BATON_CORE_LEDGER_LOST_PERIODS_H
#define BATON_CORE_LEDGER_LOST_PERIODS_H

#include "core/model/firing.h"
#include "core/model/image.h"

/* Adds the period from the state's own time to `restored_wall_ms`. If the list is full, the two oldest periods become
 * one, so that no unknown result turns into a miss. */
void lost_periods_add(struct table_image *numbers, int64_t restored_wall_ms);

/* Whether `record` shows a miss or a lost lock, although the firing may have succeeded in a lost period. For a range,
 * the result is that of its last firing. */
bool lost_periods_hide_result(const struct table_image *numbers, const struct firing_image *record);

/* If lost_periods_hide_result is true of the view's record, sets `is_result_unknown` and a message that says so. */
void lost_periods_annotate(const struct table_image *numbers, struct firing_view *view);

bool lost_periods_are_sound(const struct table_image *numbers);

#endif
