/* Reports to the audit each entry and command that a node applies, with its outcome. The linker's --wrap
 * (CMakeLists.txt) routes the replica's calls to core through this file. */
#include "cluster.h"
#include "core/hosts.h"

static struct cluster *tapped; /* global, because the wrappers take no context argument */

void tap_open(struct cluster *cluster)
{
    CHECK(tapped == nullptr);
    tapped = cluster;
}

void tap_close(void)
{
    tapped = nullptr;
}

/* Whether the audit should see this table's changes. A doomed process is ignored, because its actions have no
 * effect. */
static bool is_heard(const struct lock_table *table)
{
    if (tapped->reborn) {
        return false; /* rebirth.c checks the new cluster */
    }
    for (unsigned i = 0; i < MEMBERS; i++) {
        const struct member *member = &tapped->members[i];
        if (member->replica != nullptr && replica_table(member->replica) == table) {
            return !member->node->doomed;
        }
    }
    CHECK(!"the table of a member");
    return false;
}

void __wrap_lock_table_advance(struct lock_table *table, const struct apply_context *context);
void __real_lock_table_advance(struct lock_table *table, const struct apply_context *context);
void __wrap_lock_table_advance(struct lock_table *table, const struct apply_context *context)
{
    __real_lock_table_advance(table, context);
    if (is_heard(table)) {
        clocks_watch(tapped);
        audit_begins(tapped->audit, table, context);
    }
}

void __wrap_lock_table_apply(struct lock_table *table, const struct apply_context *context,
                             const struct command *command, struct outcome *outcome);
void __real_lock_table_apply(struct lock_table *table, const struct apply_context *context,
                             const struct command *command, struct outcome *outcome);
void __wrap_lock_table_apply(struct lock_table *table, const struct apply_context *context,
                             const struct command *command, struct outcome *outcome)
{
    struct lock_table_counts before;
    lock_table_count(table, &before);
    __real_lock_table_apply(table, context, command, outcome);
    if (is_heard(table)) {
        audit_check_presence(tapped->audit, table, command, &before);
        audit_came_out(tapped->audit, command, outcome);
    }
}

bool __wrap_lock_table_refuses(struct lock_table *table, const struct apply_context *context,
                               const struct acquire_command *command, struct outcome *outcome);
bool __real_lock_table_refuses(struct lock_table *table, const struct apply_context *context,
                               const struct acquire_command *command, struct outcome *outcome);
bool __wrap_lock_table_refuses(struct lock_table *table, const struct apply_context *context,
                               const struct acquire_command *command, struct outcome *outcome)
{
    bool is_refused = __real_lock_table_refuses(table, context, command, outcome);
    if (is_refused && outcome != nullptr && is_heard(table)) {
        audit_unlogged(tapped->audit, table, context, &(struct command){.kind = COMMAND_ACQUIRE, .acquire = *command},
                       outcome);
    }
    return is_refused;
}

bool __wrap_lock_table_heartbeat_is_unchanged(const struct lock_table *table, const struct heartbeat_command *command,
                                              struct outcome *outcome);
bool __real_lock_table_heartbeat_is_unchanged(const struct lock_table *table, const struct heartbeat_command *command,
                                              struct outcome *outcome);
bool __wrap_lock_table_heartbeat_is_unchanged(const struct lock_table *table, const struct heartbeat_command *command,
                                              struct outcome *outcome)
{
    bool is_unchanged = __real_lock_table_heartbeat_is_unchanged(table, command, outcome);
    if (is_unchanged && is_heard(table)) {
        audit_unlogged(tapped->audit, table, nullptr,
                       &(struct command){.kind = COMMAND_HEARTBEAT, .heartbeat = *command}, outcome);
    }
    return is_unchanged;
}
