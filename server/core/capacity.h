/* capacity: reports how close the table is to the cluster's limits on names, timetables and bytes of state. problems
 * uses it to warn, and service to explain a CAPACITY refusal. It only reads, and apply never calls it. */
#ifndef BATON_CORE_CAPACITY_H
#define BATON_CORE_CAPACITY_H

#include "core/lock_table.h"

enum capacity { CAPACITY_NAMES, CAPACITY_TIMETABLES, CAPACITY_STATE };
#define CAPACITIES (CAPACITY_STATE + 1)

/* The last thousandth of a limit counts as full. Otherwise a cluster would recover whenever one name expires, and the state,
 * which refuses a request that doesn't fit, would never be full. */
#define CAPACITY_FULL_PERMILLE 999u

/* The usage in thousandths of the limit for jobs without a policy. It exceeds 1000 while the reserve is in use. */
uint64_t capacity_used_permille(const struct lock_table *table, enum capacity capacity);

/* The limit that explains why `command` has just found no room, as the `field` of a CAPACITY outcome: "names", "timetables", "state",
 * "groups" or "pauses". NULL: none of these does. `schedule_id` is absent if the command has none. */
const char *capacity_find_reached(const struct lock_table *table, const struct command *command,
                                  struct slice schedule_id);

#endif
