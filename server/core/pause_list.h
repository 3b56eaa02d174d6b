/* pause_list: lists planned pauses for the API. */
#ifndef BATON_CORE_PAUSE_LIST_H
#define BATON_CORE_PAUSE_LIST_H

#include "core/lock_table.h"
#include "core/model/permit.h"

/* Lists a page of the planned pauses that have not begun and whose scope overlaps `permit` (NULL: all), ordered by
 * start and then by scope. Returns the number of views, which are valid until the table's next change.
 *
 * The page begins after the pause that the query identifies: `after_id` is its scope, and `after_token` is its start in
 * seconds. */
size_t lock_table_list_planned_pauses(const struct lock_table *table, const struct permit *permit,
                                      const struct list_query *query, struct freeze_view *views, bool *more);

/* Fills `pauses` with the plans of exactly this scope that have begun, earliest first and as many as fit. Returns their
 * number. They are valid until the table's next change. */
size_t lock_table_list_begun_pauses(const struct lock_table *table, struct slice scope,
                                    const struct planned_pause *pauses[LIMIT_JOB_PLANNED_PAUSES]);

#endif
