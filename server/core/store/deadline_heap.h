/* deadline_heap: the schedules that have an expiring grant, ordered by their earliest deadline. slab.c updates the heap
 * whenever it stores a schedule, and lock_table_advance reads it to find the locks that have expired. Private to
 * core. */
#ifndef BATON_CORE_STORE_DEADLINE_HEAP_H
#define BATON_CORE_STORE_DEADLINE_HEAP_H

#include "core/store/table.h"

void heap_close(struct lock_table *table);
/* Inserts the schedule into the heap with the deadline `due`, or moves it if it is there already. A deadline of
 * SCHEDULE_NEVER_MS removes the schedule from the heap. */
void heap_set(struct lock_table *table, struct table_handle *handle, struct schedule_due due);
/* The deadline and fencing token of the entry at `position`. Past the end of the heap, the deadline is
 * SCHEDULE_NEVER_MS. */
struct schedule_due heap_due(const struct lock_table *table, size_t position);
/* Counts the schedules with a deadline at or before `until_ms`, and stops counting at `most`. */
size_t heap_count_due(const struct lock_table *table, uint64_t until_ms, size_t most);
/* The schedule with the earliest deadline. The heap must not be empty. */
struct table_handle *heap_first(const struct lock_table *table);
bool heap_has(const struct lock_table *table, const struct table_handle *handle, struct schedule_due due);
bool due_before(struct schedule_due a, struct schedule_due b);

#endif
