/* index_load: builds the indexes after a snapshot was loaded. */
#ifndef BATON_CORE_STORE_INDEX_LOAD_H
#define BATON_CORE_STORE_INDEX_LOAD_H

#include "core/store/table.h"

/* Builds the indexes of a table whose schedules were all added with `table_add_unindexed`. Returns ERROR_CORRUPT if two
 * schedules have the same id, if a group has a duplicate fencing token or more than LIMIT_GROUP_SLOTS grants, or if
 * there are more than LIMIT_TIMETABLES timetables. */
enum error index_load(struct lock_table *table) MUST_CHECK;

#endif
