/* Lists the jobs that were removed from all hosts within the last week. */
#include "core/status.h"
#include "core/store/removals.h"

void status_visit_removals(const struct lock_table *table, int64_t wall_ms,
                           void (*visit)(void *arg, const struct removal_image *removal), void *arg)
{
    const struct removal_image first = {.job = slice_of(""), .wall_ms = wall_ms - STATUS_REMOVAL_MS};
    struct ordered_cursor at = ordered_seek(&table->fleet.removals, &first);
    for (const struct table_removal *removal; (removal = removals_next(&at)) != nullptr;) {
        visit(arg, &removal->image);
    }
}
