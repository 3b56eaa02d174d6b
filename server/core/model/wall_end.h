/* wall_end: the time of day at which a freeze, a drain or an acknowledgement ends.
 *
 * Their deadlines are in state time, which stands still while the cluster has no leader. A deadline alone would therefore add
 * every outage to the duration. So they also have an end by the wall clock, and are over when state time reaches the deadline or
 * the agreed wall clock reaches that end, whichever comes first. A wall clock without agreement ends nothing.
 *
 * Locks and the freeze of a restore protect mutual exclusion, which must not depend on a wall clock. They have no such end. */
#ifndef BATON_CORE_MODEL_WALL_END_H
#define BATON_CORE_MODEL_WALL_END_H

#include "core/model/image.h"

#define WALL_END_NONE 0 /* only the deadline counts */

/* The wall-clock time of a deadline that lies ahead. WALL_END_NONE if the entry has no agreed time, if the feature version is
 * too old, or if the deadline is UINT64_MAX. */
int64_t wall_end_of_deadline(const struct table_image *numbers, uint64_t deadline_ms);

/* The state time of the earlier of both ends, if both clocks run on evenly from the current entry. */
uint64_t wall_end_limit_deadline(const struct table_image *numbers, uint64_t deadline_ms, int64_t end_wall_ms);

/* Whether a state with these numbers may hold such an end. */
bool wall_end_is_sound(const struct table_image *numbers, int64_t end_wall_ms);

#endif
