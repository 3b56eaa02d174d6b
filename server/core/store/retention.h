/* retention: stores and deletes schedules (table_keep, table_drop), and keeps the idle ones ordered by the time at
 * which they are to be forgotten. Private to core. */
#ifndef BATON_CORE_STORE_RETENTION_H
#define BATON_CORE_STORE_RETENTION_H

#include "core/store/table.h"

void forgetting_open(struct lock_table *table);
void forgetting_close(struct lock_table *table);
/* Both use the schedule's stored block, and do nothing if it is not to be forgotten. */
void forgetting_add(struct lock_table *table, const struct table_handle *handle);
void forgetting_remove(struct lock_table *table, const struct table_handle *handle);
struct table_handle *forgetting_first(const struct lock_table *table); /* NULL: none is to be forgotten */
uint64_t forgetting_next_ms(const struct lock_table *table);           /* SCHEDULE_NEVER_MS: the same */
size_t forgetting_count_due(const struct lock_table *table, uint64_t until_ms, size_t most); /* at most `most` */
bool forgetting_has(const struct lock_table *table, const struct table_handle *handle, uint64_t forget_ms);

/* Commands store a draft or delete a schedule with these. They wrap table_commit and table_remove (slab.h), and keep
 * the set of idle schedules up to date. */
void table_keep(struct lock_table *table, struct table_handle *handle, struct schedule_draft *draft);
void table_drop(struct lock_table *table, struct table_handle *handle);
/* One of the two, after a policy or a timetable was deleted. */
void table_keep_unless_empty(struct lock_table *table, struct table_handle *handle, struct schedule_draft *draft);

#endif
