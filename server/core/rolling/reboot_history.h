/* reboot_history: records that a host has really rebooted. It writes this to the participant in the table's draft, and
 * to the record of the run's firing. Private to core.
 *
 * A grant's reboot phase does not prove a reboot: the holder may give up, or its reboot command may fail. But a holder
 * that has asked to reboot does not verify or succeed until its host has booted again, even if another job ordered that
 * reboot. So a reboot is recorded when the holder then begins to verify, or succeeds. A reboot is also presumed if the
 * holder got permission to reboot and was never heard from again.
 *
 * To *verify* is to run the job's health check. */
#ifndef BATON_CORE_ROLLING_REBOOT_HISTORY_H
#define BATON_CORE_ROLLING_REBOOT_HISTORY_H

#include "core/store/table.h"

/* Called when the holder reports that it is verifying, before the grant's phase changes. Records a reboot if the holder
 * had asked for one. Returns whether the draft has changed. */
bool reboot_history_note_return(struct lock_table *table, const struct grant_image *grant);
/* Called when the grant's run has ended, before the grant is freed. Records a reboot if the holder had asked for one,
 * and then either succeeded or fell silent after it got permission. */
void reboot_history_note_end(struct lock_table *table, const struct grant_image *grant);

#endif
