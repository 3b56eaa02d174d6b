/* removals: remembers up to LIMIT_REMOVALS jobs that no host runs any more, because the last agent that had the job has
 * withdrawn it. `record_removal` has the exact conditions. A job's *removal* record is deleted when the job is declared
 * again, or when an admin removes the job or deletes its policy.
 *
 * Removals are kept apart from the schedules, because a job that never ran leaves no schedule behind. They don't count
 * towards the size of the replicated state (`state_bytes`), so they are recorded even when the state is full. Each is
 * an immutable block, and is saved in snapshots as a `struct fleet_item`. */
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
const struct table_removal *removals_next(struct ordered_cursor *at); /* NULL at the end */
/* Stores the removal, replacing the job's previous one. If there are LIMIT_REMOVALS already, the oldest is dropped. */
void removals_put(struct lock_table *table, const struct removal_image *image);
bool removals_drop(struct lock_table *table, struct slice job); /* false if the job had no removal */
/* Loads a removal from a snapshot. Returns false if it is invalid, is a duplicate or exceeds the limit. */
bool removals_load(struct lock_table *table, const struct removal_image *image);

#endif
