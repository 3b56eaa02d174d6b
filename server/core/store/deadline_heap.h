/* deadline_heap: schedules, ordered by the next deadline of their grants. */
#ifndef BATON_CORE_STORE_DEADLINE_HEAP_H
#define BATON_CORE_STORE_DEADLINE_HEAP_H

#include "core/store/table.h"

void heap_close(struct lock_table *table);
void heap_set(struct lock_table *table, struct table_handle *handle, struct schedule_due due); /* never: it goes out */
struct schedule_due heap_due(const struct lock_table *table, size_t position);         /* beyond the end: never */
size_t heap_count_due(const struct lock_table *table, uint64_t until_ms, size_t most); /* at most `most` */
struct table_handle *heap_first(const struct lock_table *table);                       /* there is one */
bool heap_has(const struct lock_table *table, const struct table_handle *handle, struct schedule_due due);
bool due_before(struct schedule_due a, struct schedule_due b);

#endif
