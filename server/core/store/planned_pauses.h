/* planned_pauses: stores the planned pauses, or *plans*. A plan is identified by its scope and its start.
 *
 * A plan begins with the first log entry whose agreed wall clock has reached the plan's start. That entry creates an
 * ordinary freeze until the plan's end, or extends the scope's freeze. Creating the freeze never fails, because the
 * plan has reserved the bytes and one of the LIMIT_FREEZES places.
 *
 * A plan is normally kept until its end, even if an admin lifts the freeze early, so that submitting the same plan
 * again cannot bring the freeze back. Each plan is an immutable block, and is saved in snapshots as a `struct
 * fleet_item`. */
#ifndef BATON_CORE_STORE_PLANNED_PAUSES_H
#define BATON_CORE_STORE_PLANNED_PAUSES_H

#include "core/store/table.h"

void planned_pauses_open(struct lock_table *table);
void planned_pauses_close(struct lock_table *table);
const struct planned_pause *planned_pauses_next(struct ordered_cursor *at); /* NULL at the end */
const struct planned_pause *planned_pauses_find(const struct lock_table *table, struct slice scope,
                                                int64_t start_s); /* NULL if there is none */
struct freeze_view planned_pause_view(const struct lock_table *table, const struct planned_pause *pause);

/* Whether there is room for a freeze or a plan with this scope. At most LIMIT_FREEZES different scopes may have a
 * freeze or a plan. So the result is true if this scope is among them already, or if there are fewer. */
bool planned_pauses_admit_scope(const struct lock_table *table, struct slice scope);

/* Stores the plan, replacing any with the same scope and start, and begins it at once if it is due by the agreed wall
 * clock. Returns false if there is no room. */
bool planned_pauses_put(struct lock_table *table, const struct planned_pause *pause);
void planned_pauses_remove(struct lock_table *table, const struct planned_pause *pause);

/* Recreates the freeze for those plans of the scope that have already begun. Call it after deleting the freeze that a
 * restore from a backup has set. A scope has only one freeze, so that deletion would otherwise end these plans' pauses
 * as well. */
void planned_pauses_begin_again(struct lock_table *table, struct slice scope);
/* If the scope has no freeze, drops its plans that have begun, since an admin must have lifted their freeze. A restore
 * from a backup calls this before it sets its own freeze, so that `planned_pauses_begin_again` does not bring the
 * lifted pauses back later. */
void planned_pauses_drop_resumed(struct lock_table *table, struct slice scope);

/* Whether a log entry with the agreed time `wall_ms` would begin a plan, or drop one that is over. */
bool planned_pauses_are_due(const struct lock_table *table, int64_t wall_ms);

/* Begins the plans that are due, and drops those that are over. Does nothing without an agreed wall clock. Call it
 * before `freezes_end_due`, so that a plan can continue a freeze that is ending. */
void planned_pauses_advance(struct lock_table *table);

/* Finds a plan that covers the schedule and must block an acquire or a reboot although the plan has not begun, or
 * returns NULL. A plan blocks if its period contains either of two times:
 * - the estimated wall-clock time, because no plan begins while the nodes have no agreed time;
 * - `instant_s`, the planned time of the requested firing (0: none), because a host may request the lock early. */
const struct planned_pause *planned_pauses_find_blocking(const struct lock_table *table, struct slice schedule_id,
                                                         int64_t instant_s);

/* Fills `pauses` with the plans that cover the schedule or its job and have not begun, earliest first and as many as
 * fit. Returns their number. `includes_participants` adds the plans for single hosts of the job (JOB@HOST or
 * JOB@PREFIX*). */
size_t planned_pauses_list(const struct lock_table *table, struct slice schedule_id, bool includes_participants,
                           const struct planned_pause *pauses[LIMIT_JOB_PLANNED_PAUSES]);

/* Loads a plan from a snapshot. Returns false if it is a duplicate, exceeds a limit or needs a newer feature
 * version. */
bool planned_pauses_load(struct lock_table *table, const struct planned_pause *pause);
/* Aborts if the plans are inconsistent. Returns the bytes that they add to `state_bytes`. */
uint64_t planned_pauses_check(const struct lock_table *table);

#endif
