/* holds: looks up the pause that covers a schedule, and the drain of a host, for core/status. Both functions return a
 * zeroed view if there is none.
 *
 * A *pause* keeps a job from starting, and a *drain* keeps a host from starting jobs. */
#ifndef BATON_CORE_STATUS_HOLDS_H
#define BATON_CORE_STATUS_HOLDS_H

#include "core/store/fleet.h"
#include "core/store/freezes.h"

static inline struct freeze_view schedule_find_pause(const struct lock_table *table, struct slice id)
{
    const struct table_freeze *freeze = freezes_find_over(table, id);
    return freeze != NULL ? freeze_view_of(table, freeze) : (struct freeze_view){0};
}

static inline struct freeze_view host_find_drain(const struct lock_table *table, struct slice host)
{
    const struct table_drain *drain = drains_find(table, host);
    return drain != NULL ? drain_view_of(table, drain) : (struct freeze_view){0};
}

#endif
