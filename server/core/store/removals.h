/* removals: the jobs that their last agent has withdrawn. An entry ends when the job is declared again, or an admin removes it.
 *
 * They are kept apart from the schedules, because a job that never ran leaves none. They don't count as state bytes, so a full
 * table records them too. Each is an immutable block, and is saved as a fleet item. */
#ifndef BATON_CORE_STORE_REMOVALS_H
#define BATON_CORE_STORE_REMOVALS_H

#include "core/store/table.h"

struct table_removal {
    struct table_block block;
    struct removal_image image;
    uint8_t texts[];
};

void removals_open(struct lock_table *table);
void removals_close(struct lock_table *table);
const struct table_removal *removals_next(struct ordered_cursor *at); /* NULL: no more */
void removals_put(struct lock_table *table,
                  const struct removal_image *image);           /* drops the oldest if there is no room */
bool removals_drop(struct lock_table *table, struct slice job); /* false: there was none */
bool removals_load(struct lock_table *table, const struct removal_image *image); /* false: it is refused */

#endif
