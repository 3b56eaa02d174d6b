/* phase: the parts of a renewal that states a phase. `grant` is of the open draft. */
#ifndef BATON_CORE_COMMANDS_PHASE_H
#define BATON_CORE_COMMANDS_PHASE_H

#include "core/store/table.h"

/* ---- phase.c ---- */

/* The grant has had this request for a reboot, or a later one. */
bool phase_request_is_outdated(const struct grant_image *grant, const struct renew_command *command);
/* It is a repeat of the newest one, which has let the host reboot. */
bool phase_has_permitted(const struct grant_image *grant, const struct renew_command *command);
/* The grant has the reboot's deadline, which only another request with a sequence number moves. */
bool phase_fixes_deadline(const struct grant_image *grant);
bool phase_is_refused(struct lock_table *table, const struct grant_image *grant, const struct renew_command *command,
                      struct outcome *outcome);

/* Returns whether the host has to wait before it reboots. Overwrites table->other. */
bool phase_enter(struct lock_table *table, struct grant_image *grant, const struct renew_command *command);

/* ---- reboot_obstacles.c: the last two overwrite table->other ---- */

/* Whether `parallel` other participants of the job are rebooting, for whatever job. If so, `reboots` counts them. */
bool reboot_lacks_slot(const struct lock_table *table, struct group_view *reboots);
/* What keeps the host in PHASE_WAITING_TO_REBOOT. */
struct reboot_obstacle reboot_find_obstacle(struct lock_table *table, const struct grant_image *grant,
                                            const struct reboot_request *request);
/* Another job that the host runs under a token below `token_limit`. */
struct reboot_obstacle reboot_find_job(struct lock_table *table, const struct grant_image *grant, uint64_t token_limit);

#endif
