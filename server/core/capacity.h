/* capacity: reports how close the table is to the cluster's limits on names, timetables and bytes of state.
 * server/problems uses it to warn, and server/service to explain a CAPACITY refusal. It only reads, and apply never
 * calls it.
 *
 * The *state* is all data that the table replicates. A *name* is a schedule id. */
#ifndef BATON_CORE_CAPACITY_H
#define BATON_CORE_CAPACITY_H

#include "core/lock_table.h"

enum capacity { CAPACITY_NAMES, CAPACITY_TIMETABLES, CAPACITY_STATE };
#define CAPACITIES (CAPACITY_STATE + 1)

/* A limit counts as full from this usage on, in thousandths. It is below 1000 for two reasons. A full cluster should
 * not seem to recover whenever one name expires. And the state's bytes hardly ever reach their limit exactly, because a
 * request that doesn't fit is refused. */
#define CAPACITY_FULL_PERMILLE 999u

/* Returns the usage in thousandths of the limit that applies to jobs without a policy. Jobs with a policy may use a
 * reserve beyond that limit, so the result can exceed 1000. */
uint64_t capacity_used_permille(const struct lock_table *table, enum capacity capacity);

/* After `command` was refused as CAPACITY, returns the name of the limit that explains the refusal, for the outcome's
 * `field`: "names", "timetables", "state", "groups" or "pauses". Returns NULL if none of these explains it.
 * `schedule_id` is absent if the command has none. */
const char *capacity_find_reached(const struct lock_table *table, const struct command *command,
                                  struct slice schedule_id);

#endif
