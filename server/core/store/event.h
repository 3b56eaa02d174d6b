/* event: reports changes of the table to the listener that was set with `lock_table_observe`. An event does not copy
 * the texts of the view that is passed in, so the view must still be valid at the call. Private to core. */
#ifndef BATON_CORE_STORE_EVENT_H
#define BATON_CORE_STORE_EVENT_H

#include "core/store/table.h"

/* The event omits the grant's metadata. */
void event_tell_grant(struct lock_table *table, enum event_kind kind, const struct grant_view *grant,
                      struct slice group);
void event_tell_run(struct lock_table *table, enum event_kind kind, const struct run_view *run, struct slice group);
/* In the functions that take `is_gone`, false reports the item's new state. True reports that the item was deleted or
 * has ended, and the event then shows its last state. */
void event_tell_policy(struct lock_table *table, const struct policy_view *policy, bool is_gone);
void event_tell_group(struct lock_table *table, const struct group_view *group, bool is_gone);
void event_tell_member(struct lock_table *table, const struct member_view *member);
void event_tell_freeze(struct lock_table *table, const struct freeze_view *freeze, bool is_gone);
void event_tell_firing(struct lock_table *table, enum event_kind kind, const struct firing_event *firing);
void event_tell_timetable(struct lock_table *table, const struct timetable_plan *plan, bool is_gone);
void event_tell_mismatch(struct lock_table *table, const struct mismatch_event *mismatch);
void event_tell_unused(struct lock_table *table, const struct timetable_plan *plan);
void event_tell_host(struct lock_table *table, const struct host_event *host, bool is_gone);
void event_tell_drain(struct lock_table *table, const struct drain_event *drain, bool is_gone);
/* Reports the halt of the schedule that is unpacked in `table->draft`. */
void event_tell_halt(struct lock_table *table, bool is_gone);

#endif
