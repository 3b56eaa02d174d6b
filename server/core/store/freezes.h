/* freezes: stores the freezes, which `acquire_refuses_freeze` enforces. A restore from a backup freezes "*".
 *
 * Freezes are indexed by scope, by deadline and by wall-clock end. The deadline is in state time, and the wall-clock
 * end is compared with the agreed time. */
#ifndef BATON_CORE_STORE_FREEZES_H
#define BATON_CORE_STORE_FREEZES_H

#include "core/store/table.h"

void freezes_open(struct lock_table *table);
void freezes_close(struct lock_table *table);
struct table_freeze *freezes_find(const struct lock_table *table, struct slice scope); /* NULL if there is none */
/* Finds the freeze whose scope covers the schedule's id, or returns NULL. If no scope covers the id, and the schedule
 * is JOB@HOST of a rolling job, the search is repeated for JOB. Among several matches, the result is the freeze that
 * ends last, and in a tie the freeze with the widest scope. */
const struct table_freeze *freezes_find_over(const struct lock_table *table, struct slice schedule_id);
/* Whether the participant `schedule_id` of `job` has a pause of its own: one whose scope, unlike JOB or JOB@*, names
 * its host or the beginning of that name. `planned` is a planned pause that covers the participant and counts too, or
 * NULL. Always false before feature version 12, or if `job` is absent. */
bool freezes_pause_host(const struct lock_table *table, struct slice schedule_id, struct slice job,
                        const struct planned_pause *planned);
/* Returns the freeze of "*" that a restore has set, or NULL if there is none. */
const struct table_freeze *freezes_find_of_restore(const struct lock_table *table);
/* Stores the freeze, replacing any with the same scope. */
void freezes_put(struct lock_table *table, const struct freeze_image *image);
void freezes_remove(struct lock_table *table, struct table_freeze *freeze);
/* Stores a freeze that must not be refused, for a restore or for a planned pause.
 * - If the scope is frozen already, the new freeze replaces the old. If the old freeze would have ended later, the new
 *   freeze takes over its deadline and TTL.
 * - If the scope is not frozen and there are LIMIT_FREEZES freezes, the freeze with the earliest deadline is removed to
 *   make room. */
void freezes_force(struct lock_table *table, const struct freeze_image *image);
/* Removes the freezes that have reached their deadline or, if there is an agreed time, their wall-clock end. Emits
 * their events. */
void freezes_end_due(struct lock_table *table);
uint64_t freezes_next_ms(const struct lock_table *table); /* the earliest deadline, or SCHEDULE_NEVER_MS */
/* Whether any freeze has a wall-clock end at or before the agreed time `wall_ms`. */
bool freezes_have_ended_by(const struct lock_table *table, int64_t wall_ms);
/* Sets the wall-clock end of the existing freezes when the table is upgraded to the feature version that has such ends,
 * or is restored from a backup of an earlier version. Each deadline is converted with the state time and the wall-clock
 * time in `clocks`. The freeze of a restore gets no end, and no freeze does if `clocks` has no agreed time. */
void freezes_fix_wall_ends(struct lock_table *table, const struct table_image *clocks);
/* Returns the state time at which the freeze ends. That is its deadline, or its wall-clock end if that is earlier and
 * there is an agreed time. */
uint64_t freeze_end_ms(const struct lock_table *table, const struct table_freeze *freeze);
bool freeze_began_before(const struct table_freeze *freeze, int64_t wall_ms); /* false if `freeze` is NULL */
bool freeze_image_is_of_restore(const struct freeze_image *image);
const char *freeze_image_bad_field(const struct freeze_image *image); /* the name of the first invalid field, or NULL */
bool freeze_image_is_sound(const struct freeze_image *image, const struct table_image *numbers);
uint64_t freeze_image_count_bytes(const struct freeze_image *image);
struct freeze_image freeze_image_of(const struct table_freeze *freeze);
/* Reads the next freeze from a cursor in any set of `table->freezes`. Returns false at the end. */
bool freezes_next(struct ordered_cursor *at, struct freeze_image *image);
struct freeze_view freeze_view_of(const struct lock_table *table, const struct table_freeze *freeze);
void freezes_take_snapshot(const struct lock_table *table, struct lock_table_snapshot *snapshot);
/* Aborts if the freezes are inconsistent. Returns the bytes that they add to `state_bytes`. */
uint64_t freezes_check(const struct lock_table *table);

#endif
