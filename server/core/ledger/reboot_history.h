/* reboot_history: records the reboots that took place, in the participant and in the firing of the table's draft. Private to core.
 *
 * A phase does not prove a reboot: the holder may give up, or its reboot command may fail. But a holder that has asked to reboot
 * verifies or succeeds only in a new boot, which another job of its host may have ordered. A holder that got the permission and was
 * never heard from again counts too. */
#ifndef BATON_CORE_LEDGER_REBOOT_HISTORY_H
#define BATON_CORE_LEDGER_REBOOT_HISTORY_H

#include "core/store/table.h"

/* The holder verifies. Call it before the grant's phase changes. True: the draft has changed. */
bool reboot_history_note_return(struct lock_table *table, const struct grant_image *grant);
/* The grant is about to be freed, and its run has ended. */
void reboot_history_note_end(struct lock_table *table, const struct grant_image *grant);

#endif
