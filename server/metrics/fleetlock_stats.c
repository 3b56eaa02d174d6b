#include "metrics/fleetlock_stats.h"

#include "api/api.h"
#include "base/limits.h"

void reboots_look(struct lock_table *table, struct grant_view *page, struct reboots *reboots)
{
    enum list_rest rest;
    const struct list_query query = {.prefix = slice_of(API_REBOOT_PREFIX), .limit = LIMIT_LIST};
    size_t n = lock_table_list_locks(table, &query, page, &rest);
    *reboots = (struct reboots){0};
    for (size_t i = 0; i < n; i++) {
        if (!grant_is_endless(&page[i])) {
            continue;
        }
        if (reboots->held == 0 || page[i].acquired_wall_ms < reboots->oldest_wall_ms) {
            reboots->oldest_wall_ms = page[i].acquired_wall_ms;
        }
        reboots->held++;
    }
}
