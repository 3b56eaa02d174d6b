/* retention: stores and deletes schedules (table_keep, table_drop), and keeps the idle ones ordered by the time at
 * which they are to be forgotten. Private to core.
 *
 * A schedule is *idle* while it has no lock, no policy, no timetable and no halt. */
#ifndef BATON_CORE_STORE_RETENTION_H
#define BATON_CORE_STORE_RETENTION_H

#include "core/store/table.h"

void forgetting_open(struct lock_table *table);
void forgetting_close(struct lock_table *table);
/* These add a schedule to the set of idle schedules, or remove it. Both read the schedule's `forget_ms` from its stored
 * block, and do nothing if that is 0, which means that the schedule is not to be forgotten. */
void forgetting_add(struct lock_table *table, const struct table_handle *handle);
void forgetting_remove(struct lock_table *table, const struct table_handle *handle);
struct table_handle *forgetting_first(const struct lock_table *table); /* the schedule to forget next, or NULL */
uint64_t forgetting_next_ms(const struct lock_table *table);           /* when that is due, or SCHEDULE_NEVER_MS */
/* Counts the schedules that are to be forgotten at or before `until_ms`, and stops counting at `most`. */
size_t forgetting_count_due(const struct lock_table *table, uint64_t until_ms, size_t most);
bool forgetting_has(const struct lock_table *table, const struct table_handle *handle, uint64_t forget_ms);

/* Commands call `table_keep` to store a draft, and `table_drop` to delete a schedule. These functions wrap
 * `table_commit` and `table_remove` (slab.h), and keep the set of idle schedules up to date. */
void table_keep(struct lock_table *table, struct table_handle *handle, struct schedule_draft *draft);
void table_drop(struct lock_table *table, struct table_handle *handle);
/* Stores the draft, or deletes the schedule if the draft holds nothing worth keeping. Call it after removing something
 * from the draft, such as its policy or its timetable. */
void table_keep_unless_empty(struct lock_table *table, struct table_handle *handle, struct schedule_draft *draft);

#endif
