/* wall_end: the wall-clock time at which a freeze, a drain or an acknowledgement ends.
 *
 * Their deadlines are in state time, which stands still while the cluster has no leader. With only a deadline, every
 * outage would extend them. So they normally also have an end by the wall clock, and are over when state time reaches
 * the deadline or the wall clock reaches that end, whichever comes first. Only the agreed time counts.
 *
 * Locks, and the freeze that a restore sets, protect mutual exclusion, which must not depend on a wall clock. They have
 * no such end. */
#ifndef BATON_CORE_MODEL_WALL_END_H
#define BATON_CORE_MODEL_WALL_END_H

#include "core/model/image.h"

#define WALL_END_NONE 0 /* only the deadline counts */

/* Converts a future deadline from state time to wall-clock time. Returns WALL_END_NONE if the current entry has no
 * agreed wall clock, if the feature version is below RULES_VERSION_WALL_END, or if the deadline is UINT64_MAX. */
int64_t wall_end_of_deadline(const struct table_image *numbers, uint64_t deadline_ms);

/* Returns the state time at which a freeze, drain or acknowledgement ends: the earlier of `deadline_ms` and
 * `end_wall_ms`. The conversion assumes that both clocks advance at the same rate from the current entry on. Without an
 * agreed wall clock, or with WALL_END_NONE, the result is `deadline_ms`. */
uint64_t wall_end_limit_deadline(const struct table_image *numbers, uint64_t deadline_ms, int64_t end_wall_ms);

/* Validates a stored end. Unless it is WALL_END_NONE, the feature version must support it, and the agreed wall clock
 * must not have reached it. */
bool wall_end_is_sound(const struct table_image *numbers, int64_t end_wall_ms);

#endif
