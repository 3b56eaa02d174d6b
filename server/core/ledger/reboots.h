/* reboots: what planned reboots mean for the firings of the schedule in the draft. Private to core; since feature version 7.
 *
 * Each participant of a rolling job stores when its last reboot began and ended. During that time the reboot holds back
 *   - the schedules of its host;
 *   - indirectly, those that wait for that host: the other participants of its rolling jobs, the group of its turn, and their children;
 *   - all schedules during an outage, as when the only node is on that host.
 * A firing's reason says whether it waits for one of its own hosts, for others, or for something that no reboot explains. */
#ifndef BATON_CORE_LEDGER_REBOOTS_H
#define BATON_CORE_LEDGER_REBOOTS_H

#include "core/store/pools.h"

/* Whether a host that has the job was rebooting while it could have asked for this open firing, and so may still start it. */
bool firing_awaits_reboot(const struct lock_table *table, const struct firing_image *record);

/* For a record that is about to be missed. If a reboot is the cause, it gets the reason `rebooting`. It is also excused if its window
 * ends only because the next firing is due within an hour. A child then accepts a later success in its place, so from feature
 * version 8 on, a firing that a failed or absent host has held back is never excused. Overwrites table->other. */
void reboots_explain_miss(struct lock_table *table, struct firing_image *record);

/* When an open firing is lost, and when the job is overdue, given the times that apply without reboots. REBOOT_UNENDED_MS: not while
 * the present reboot lasts. A reboot that begins after such a time changes nothing. */
int64_t reboots_postpone_loss(const struct lock_table *table, const struct firing_image *record, int64_t wall_ms);
int64_t reboots_postpone_overdue(const struct lock_table *table, int64_t wall_ms);
/* The same for the time at which a retry is late. After its reboot, a host has `within_ms` to begin the retry. */
int64_t reboots_postpone_retry(const struct lock_table *table, int64_t wall_ms, uint64_t within_ms);

#endif
