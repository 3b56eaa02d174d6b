/* fleetlock_stats: the locks without an end, by which machines that reboot keep others from it. No deadline ends them, so somebody
 * has to see the old ones. */
#ifndef BATON_METRICS_FLEETLOCK_STATS_H
#define BATON_METRICS_FLEETLOCK_STATS_H

#include <stdint.h>

#include "core/lock_table.h"

struct fleetlock_stats {
    uint64_t held; /* of the first LIMIT_LIST locks of reboot.* */
    int64_t oldest_wall_ms;
};

/* `page` has room for LIMIT_LIST. */
void fleetlock_stats_collect(struct lock_table *table, struct grant_view *page,
                             struct fleetlock_stats *fleetlock_stats);

#endif
