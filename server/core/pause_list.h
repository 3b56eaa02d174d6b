/* pause_list: reads the planned pauses that have not begun, a page at a time. */
#ifndef BATON_CORE_PAUSE_LIST_H
#define BATON_CORE_PAUSE_LIST_H

#include "core/lock_table.h"
#include "core/model/permit.h"

/* Lists the pauses that can affect a schedule of `permit` (NULL: any), ordered by start and then by scope. The page begins after
 * the pause with the scope `after_id` and the start `after_token`, in seconds. Views are valid until the table's next change. */
size_t lock_table_list_planned_pauses(const struct lock_table *table, const struct permit *permit,
                                      const struct list_query *query, struct freeze_view *views, bool *more);

#endif
