/* apply: one function for each kind of command, called by lock_table_apply. Each applies its command to the table and
 * fills the outcome, whose code is DONE on entry. `no_growth` is true while the leader is short of disk space, and a
 * command that would enlarge the state is then refused as CAPACITY. A function without that parameter applies its
 * command regardless. Private to core. */
#ifndef BATON_CORE_COMMANDS_APPLY_H
#define BATON_CORE_COMMANDS_APPLY_H

#include "core/store/table.h"

void apply_acquire(struct lock_table *table, bool no_growth, const struct acquire_command *command,
                   struct outcome *outcome);
/* Implements lock_table_refuses, for a context at whose time nothing expires. */
bool acquire_changes_nothing(struct lock_table *table, const struct apply_context *context,
                             const struct acquire_command *command, struct outcome *outcome);
void apply_renew(struct lock_table *table, const struct renew_command *command, struct outcome *outcome);
void apply_release(struct lock_table *table, const struct release_command *command, struct outcome *outcome);
void apply_put_schedule(struct lock_table *table, bool no_growth, const struct put_schedule_command *command,
                        struct outcome *outcome);
void apply_delete_schedule(struct lock_table *table, const struct delete_schedule_command *command,
                           struct outcome *outcome);
void apply_revoke(struct lock_table *table, const struct revoke_command *command, struct outcome *outcome);
/* Returns the name of the first invalid field, or NULL. */
const char *revoke_field_out_of_bounds(const struct revoke_command *command);
/* Revokes all grants of the open draft, and stores the draft. Appends the revoked runs to `outcome->runs`, as far as
 * they fit. */
void revoke_all(struct lock_table *table, struct table_handle *handle, const struct revoke_command *command,
                struct outcome *outcome);
void apply_stop(struct lock_table *table, const struct revoke_command *command, struct outcome *outcome);
void apply_resume(struct lock_table *table, const struct resume_command *command, struct outcome *outcome);

void apply_renew_batch(struct lock_table *table, const struct renew_batch_command *command, struct outcome *outcome);
void apply_put_group(struct lock_table *table, bool no_growth, const struct put_group_command *command,
                     struct outcome *outcome);
void apply_delete_group(struct lock_table *table, const struct delete_group_command *command, struct outcome *outcome);
void apply_put_freeze(struct lock_table *table, bool no_growth, const struct put_freeze_command *command,
                      struct outcome *outcome);
void apply_delete_freeze(struct lock_table *table, const struct delete_freeze_command *command,
                         struct outcome *outcome);
void apply_add_member(struct lock_table *table, bool no_growth, const struct add_member_command *command,
                      struct outcome *outcome);
void apply_remove_member(struct lock_table *table, const struct remove_member_command *command,
                         struct outcome *outcome);
void apply_end_change(struct lock_table *table, const struct end_change_command *command);
void apply_transfer(const struct transfer_command *command, struct outcome *outcome);
void apply_put_timetable(struct lock_table *table, bool no_growth, const struct put_timetable_command *command,
                         struct outcome *outcome);
void apply_delete_timetable(struct lock_table *table, const struct delete_timetable_command *command,
                            struct outcome *outcome);
void apply_tick(struct lock_table *table, const struct tick_command *command, struct outcome *outcome);
void apply_trigger(struct lock_table *table, bool no_growth, const struct trigger_command *command,
                   struct outcome *outcome);
void apply_clear_occurrences(struct lock_table *table, struct slice schedule_id, struct outcome *outcome);
void apply_purge_schedule(struct lock_table *table, struct slice schedule_id, struct outcome *outcome);
void apply_heartbeat(struct lock_table *table, bool no_growth, const struct heartbeat_command *command,
                     struct outcome *outcome);
void apply_put_node(struct lock_table *table, const struct put_node_command *command);
/* Matches the nodes with this boot id to hosts again. Call it after an agent has newly reported the id. */
void nodes_follow_boot_id(struct lock_table *table, struct slice boot_id);
/* Updates the nodes' hosts for the removal of this agent. Call it before the agent is removed. */
void nodes_follow_removal(struct lock_table *table, const struct agent_image *agent);
void apply_agent_timeout(struct lock_table *table, const struct agent_timeout_command *command,
                         struct outcome *outcome);
void apply_forget_host(struct lock_table *table, struct slice host, struct outcome *outcome);
void apply_put_drain(struct lock_table *table, bool no_growth, const struct put_drain_command *command,
                     struct outcome *outcome);
void apply_delete_drain(struct lock_table *table, struct slice host, struct outcome *outcome);
/* What decides whether the TTL of an acquire or a renewal is long enough. */
struct ttl_terms {
    uint64_t own_estimate_ms; /* how much longer the job runs by its holder's estimate, without the policy's */
    uint64_t margin_ms;
    uint64_t minimum_ms;
    uint64_t maximum_ms;
};
/* Returns the minimum if only the policy makes `ttl_ms` too short, and otherwise `ttl_ms`. */
uint64_t policy_lengthen_ttl_ms(const struct ttl_terms *terms, uint64_t ttl_ms);
/* The holder of a notifier's lock keeps all other notifiers from working, even if it has died. So the lock's TTL is cut
 * to LIMIT_NOTIFIER_TTL_MS, or to `minimum_ms` if that is longer. A longer TTL is not refused, because clients of
 * earlier versions may ask for one. Both functions refer to the schedule in the table's draft. */
bool draft_is_limited_notifier(const struct lock_table *table);
uint64_t notifier_limit_ttl_ms(const struct lock_table *table, uint64_t ttl_ms, uint64_t minimum_ms);
void apply_put_notifier(struct lock_table *table, bool no_growth, const struct put_notifier_command *command,
                        struct outcome *outcome);
void apply_put_ack(struct lock_table *table, bool no_growth, const struct command *command, struct outcome *outcome);
void apply_delete_ack(struct lock_table *table, struct slice job, struct outcome *outcome);
/* Call this after every command. It adds an admin's command to the audit log if the command names an actor, has
 * succeeded completely and is no repeat. It also drops the acknowledgement of a purged job. */
void action_record(struct lock_table *table, const struct command *command, const struct outcome *outcome);
bool member_change_is_sound(const struct table_image *numbers);

#endif
