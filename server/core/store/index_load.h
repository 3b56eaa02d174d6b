/* index_load: builds the indexes after a snapshot was loaded. */
#ifndef BATON_CORE_STORE_INDEX_LOAD_H
#define BATON_CORE_STORE_INDEX_LOAD_H

#include "core/store/table.h"

/* Makes the indexes of a table whose schedules all came by table_add_unindexed. ERROR_CORRUPT: two have the same id, or a group has
 * more grants than one ever had. */
enum error index_load(struct lock_table *table) MUST_CHECK;

#endif
