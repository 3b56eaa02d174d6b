/* reboots: finds out whether a planned reboot has held back a firing of the schedule in the table's draft, in order to
 * explain a miss or to postpone an alarm. Private to core. Since feature version 7.
 *
 * Each participant of a rolling job stores when its last reboot began and ended. During that time, the reboot holds
 * back:
 * - the schedules that run on the rebooting host;
 * - the schedules that wait for that host: the other participants of its rolling jobs, the schedules in the group of
 *   the rebooting participant, and the children (by `after`) of any schedule that is held back;
 * - all schedules, if the cluster has an outage meanwhile, as when its only node is on that host.
 *
 * The reason in a firing's record shows whether the firing waits for one of its own hosts, for other hosts, or for
 * something that no reboot explains.
 *
 * core/status decides when a firing is lost (status/derive.h), and when a job is overdue (status/overdue.c). */
#ifndef BATON_CORE_LEDGER_REBOOTS_H
#define BATON_CORE_LEDGER_REBOOTS_H

#include "core/store/pools.h"

/* Whether this open firing is waiting for one of the job's hosts to return from a reboot. The host was rebooting when
 * it would have requested the firing, and may still start the firing, because the reboot is in progress or has only
 * just ended. */
bool firing_awaits_reboot(const struct lock_table *table, const struct firing_image *record);

/* Sets the reason `rebooting` in a record that is about to be missed, if a reboot of the job's own hosts explains why
 * nobody requested the firing, or if the miss is *excused*. An excused miss raises no alarm. A miss that a reboot has
 * caused can be excused if the job has no explicit window and its next firing comes within an hour; `is_excusable` has
 * the details.
 *
 * From feature version 8 on, a miss is not excused if a failed or absent host explains it too (`fault_explains_miss`).
 * Excusing it would hide the fault, because a child job accepts a later success in place of an excused miss. Overwrites
 * `table->other`. */
void reboots_explain_miss(struct lock_table *table, struct firing_image *record);

/* These functions postpone a deadline for reboots: the time at which an open firing counts as lost, or at which the job
 * is overdue. `wall_ms` is the deadline without reboots. They return REBOOT_UNENDED_MS while a reboot that postpones it
 * is still in progress. A reboot that begins after the deadline has passed changes nothing. */
int64_t reboots_postpone_loss(struct lock_table *table, const struct firing_image *record, int64_t wall_ms);
int64_t reboots_postpone_overdue(const struct lock_table *table, int64_t wall_ms, uint64_t expected_ms);
/* Likewise postpones the time at which a retry counts as late. After its reboot, a host gets `within_ms` to begin the
 * retry. */
int64_t reboots_postpone_retry(const struct lock_table *table, int64_t wall_ms, uint64_t within_ms);

#endif
