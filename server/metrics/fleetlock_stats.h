/* fleetlock_stats: counts the locks that machines hold through FleetLock, a protocol that coordinates reboots, and
 * finds the oldest. These locks never expire, and keep other machines from rebooting, so an operator needs to see when
 * one is stuck. */
#ifndef BATON_METRICS_FLEETLOCK_STATS_H
#define BATON_METRICS_FLEETLOCK_STATS_H

#include <stdint.h>

#include "core/lock_table.h"

struct fleetlock_stats {
    uint64_t held; /* non-expiring locks among the first LIMIT_LIST locks of reboot.* */
    int64_t oldest_wall_ms;
};

/* `page` is scratch space, with room for LIMIT_LIST items. */
void fleetlock_stats_collect(struct lock_table *table, struct grant_view *page,
                             struct fleetlock_stats *fleetlock_stats);

#endif
