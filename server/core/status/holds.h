/* holds: looks up the pause that covers a schedule, and the drain of a host, for core/status. A zeroed view means that
 * there is none. */
#ifndef BATON_CORE_STATUS_HOLDS_H
#define BATON_CORE_STATUS_HOLDS_H

#include "core/store/fleet.h"
#include "core/store/freezes.h"

static inline struct freeze_view schedule_find_pause(const struct lock_table *table, struct slice id)
{
    const struct table_freeze *freeze = freezes_find_over(table, id);
    return freeze != nullptr ? freeze_view_of(table, freeze) : (struct freeze_view){0};
}

static inline struct freeze_view host_find_drain(const struct lock_table *table, struct slice host)
{
    const struct table_drain *drain = slice_is_present(host) ? drains_find(table, host) : nullptr;
    return drain != nullptr ? drain_view_of(table, drain) : (struct freeze_view){0};
}

/* If no undrained host that lists the job `id` is up or rebooting, returns a drained host that lists it, preferably one
 * that is up. Otherwise, or if none is drained, returns an absent slice. Defined in job_hosts.c. */
struct slice job_find_drained_host(const struct lock_table *table, struct slice id);

#endif
