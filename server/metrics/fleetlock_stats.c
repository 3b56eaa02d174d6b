#include "metrics/fleetlock_stats.h"

#include "api/api.h"
#include "base/limits.h"
#include "core/reboot_lock.h"

void fleetlock_stats_collect(struct lock_table *table, struct grant_view *page, struct fleetlock_stats *fleetlock_stats)
{
    enum list_rest rest;
    const struct list_query query = {.prefix = slice_of(REBOOT_LOCK_PREFIX), .limit = LIMIT_LIST};
    size_t n = lock_table_list_locks(table, &query, page, &rest);
    *fleetlock_stats = (struct fleetlock_stats){0};
    for (size_t i = 0; i < n; i++) {
        if (!grant_is_endless(&page[i])) {
            continue;
        }
        if (fleetlock_stats->held == 0 || page[i].acquired_wall_ms < fleetlock_stats->oldest_wall_ms) {
            fleetlock_stats->oldest_wall_ms = page[i].acquired_wall_ms;
        }
        fleetlock_stats->held++;
    }
}
