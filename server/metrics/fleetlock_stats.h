/* fleetlock_stats: the locks without an end, by which machines that reboot keep others from it. No deadline ends them, so somebody
 * has to see the old ones. */
#ifndef BATON_METRICS_FLEETLOCK_STATS_H
#define BATON_METRICS_FLEETLOCK_STATS_H

#include <stdint.h>

#include "core/lock_table.h"

struct reboots {
    uint64_t held; /* of the first LIMIT_LIST locks of reboot.* */
    int64_t oldest_wall_ms;
};

/* `page` has room for LIMIT_LIST. */
void reboots_look(struct lock_table *table, struct grant_view *page, struct reboots *reboots);

#endif
