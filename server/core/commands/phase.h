/* phase: the steps of a renewal that states a phase, such as a request to reboot. phase.c has the rules. In all
 * functions, `grant` belongs to the table's open draft. */
#ifndef BATON_CORE_COMMANDS_PHASE_H
#define BATON_CORE_COMMANDS_PHASE_H

#include "core/store/table.h"

/* ---- phase.c ---- */

/* True if the grant has already seen this request to reboot, or a later one, judged by their sequence numbers. */
bool phase_request_is_outdated(const struct grant_image *grant, const struct renew_command *command);
/* True if the command repeats the grant's newest request to reboot, and that request has allowed the reboot. */
bool phase_has_permitted(const struct grant_image *grant, const struct renew_command *command);
/* True if the grant's deadline is that of a reboot. Only another request with a sequence number can move that
 * deadline. */
bool phase_fixes_deadline(const struct grant_image *grant);
bool phase_is_refused(struct lock_table *table, const struct grant_image *grant, const struct renew_command *command,
                      struct outcome *outcome);

/* Moves the grant to the phase that the renewal states, or to PHASE_WAITING_TO_REBOOT. Returns true if the host has to
 * wait before it reboots. Overwrites table->other. */
bool phase_enter(struct lock_table *table, struct grant_image *grant, const struct renew_command *command);

/* ---- reboot_obstacles.c ---- */

/* True if at least `parallel` other participants of the job are rebooting, for this or any other job, and the draft's
 * own host is not. `reboots` gets their number and the limit. */
bool reboot_lacks_slot(const struct lock_table *table, struct group_view *reboots);
/* Returns the first obstacle that keeps the host in PHASE_WAITING_TO_REBOOT, or REBOOT_AWAITS_NOTHING. Overwrites
 * table->other. */
struct reboot_obstacle reboot_find_obstacle(struct lock_table *table, const struct grant_image *grant,
                                            const struct reboot_request *request);
/* Returns, as an obstacle, another job that the grant's host is running with a fencing token below `token_limit`, or
 * REBOOT_AWAITS_NOTHING. Notifiers' locks, locks without a deadline and grants that are themselves about to reboot
 * don't count. Overwrites table->other. */
struct reboot_obstacle reboot_find_job(struct lock_table *table, const struct grant_image *grant, uint64_t token_limit);

#endif
