/* planned_pauses: freezes that begin at a later time, identified by scope and start.
 *
 * The first entry whose agreed wall clock has reached the start creates an ordinary freeze for the time that is left. The plan stays
 * until its end, so that planning it again cannot undo a resume. Beginning never fails, because a plan reserves the bytes of its
 * freeze and a place among the LIMIT_FREEZES. Each plan is an immutable block, and is saved as a fleet item. */
#ifndef BATON_CORE_STORE_PLANNED_PAUSES_H
#define BATON_CORE_STORE_PLANNED_PAUSES_H

#include "core/store/table.h"

void planned_pauses_open(struct lock_table *table);
void planned_pauses_close(struct lock_table *table);
const struct planned_pause *planned_pauses_next(struct ordered_cursor *at); /* NULL: no more */
const struct planned_pause *planned_pauses_find(const struct lock_table *table, struct slice scope,
                                                int64_t start_s); /* NULL: none */
struct freeze_view planned_pause_view(const struct lock_table *table, const struct planned_pause *pause);

/* Whether the scope has a place among the LIMIT_FREEZES, or one is left that no freeze has and no plan reserves. */
bool planned_pauses_admit_scope(const struct lock_table *table, struct slice scope);

/* Replaces the plan with the same scope and start, and begins it if it is due. False: there is no room. */
bool planned_pauses_put(struct lock_table *table, const struct planned_pause *pause);
void planned_pauses_remove(struct lock_table *table, const struct planned_pause *pause);

/* Begins the scope's plans again that have begun, after the freeze that stood for them was deleted for another reason. */
void planned_pauses_begin_again(struct lock_table *table, struct slice scope);
/* Drops the scope's plans that have begun, if the scope has no freeze. */
void planned_pauses_drop_resumed(struct lock_table *table, struct slice scope);

bool planned_pauses_are_due(const struct lock_table *table, int64_t wall_ms); /* one would begin or be dropped */

/* Begins the plans that are due, and drops those that are over. It must precede freezes_end_due. */
void planned_pauses_advance(struct lock_table *table);

/* A plan over the schedule that has not begun, but includes the estimated time or a firing's `instant_s` (0: none). It has to block
 * the schedule although the nodes agree on no time, or a host asks early. NULL: none. */
const struct planned_pause *planned_pauses_find_blocking(const struct lock_table *table, struct slice schedule_id,
                                                         int64_t instant_s);

/* Those over the schedule or its job that have not begun, earliest first. Returns how many. */
size_t planned_pauses_list(const struct lock_table *table, struct slice schedule_id, bool includes_participants,
                           const struct planned_pause *pauses[LIMIT_JOB_PLANNED_PAUSES]);

bool planned_pauses_load(struct lock_table *table, const struct planned_pause *pause); /* false: it is refused */
uint64_t planned_pauses_check(const struct lock_table *table);                         /* returns their counted bytes */

#endif
