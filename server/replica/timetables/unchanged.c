/* unchanged: lets the leader respond without a log entry to a timetable declaration or an agent's heartbeat that
 * changes nothing. A heartbeat may name the agent's stored report by its "revision" instead of repeating it. */
#include "replica/timetables/unchanged.h"

#include "base/checksum.h"
#include "core/hosts.h"
#include "replica/presence/seen.h"
#include "replica/timetables/timetables.h"

/* Returns the slot with the index of the newest log entry that may change the schedule or host `name`. A hash collision
 * is harmless: it only sends an unchanged command through the log. */
static raft_index *written_at(const struct replica *replica, struct slice name)
{
    return &replica->timetables->written[checksum_64(name.base, name.len) % TIMETABLES_WRITE_SLOTS];
}

/* Returns the schedule id or host whose timetable, constraints or agent the command may change, or an absent slice if
 * there is none. Ticks are not tracked. A tick may delete a timetable that has lapsed, but a declaration that arrives
 * at that moment races with the lapse in any case. */
static struct slice name_written_by(const struct command *command)
{
    switch (command->kind) {
    case COMMAND_ACQUIRE:
        return command->acquire.declaration != nullptr || command->acquire.has_constraints
                   ? command->acquire.schedule_id
                   : (struct slice){0};
    case COMMAND_PUT_TIMETABLE:
        return command->put_timetable.schedule_id;
    case COMMAND_DELETE_TIMETABLE:
        return command->delete_timetable.schedule_id;
    case COMMAND_PURGE_SCHEDULE:
        return command->purge_schedule.schedule_id;
    case COMMAND_HEARTBEAT:
        return command->heartbeat.host;
    case COMMAND_AGENT_TIMEOUT:
        return command->agent_timeout.host;
    case COMMAND_FORGET_HOST:
        return command->forget_host.host;
    default:
        return (struct slice){0};
    }
}

void unchanged_note_packed(struct replica *replica, const struct command *command)
{
    struct slice name = name_written_by(command);
    if (slice_is_present(name)) {
        *written_at(replica, name) = raft_last_index(&replica->raft) + 1;
    }
}

/* Does the work of `unchanged_answer` for a heartbeat. It also records the agent as seen right away, whether or not the
 * heartbeat needs an entry. It doesn't do so for a heartbeat that the table refuses, unless the reason is an unknown
 * revision, which an entry in flight may still store. Nor does it for a heartbeat that reports a failed start
 * (`keeps_report` with `is_stopping`), which doesn't show that the agent is running. */
static bool answer_heartbeat(struct replica *replica, const struct heartbeat_command *heartbeat,
                             struct outcome *outcome)
{
    bool is_unchanged = lock_table_heartbeat_is_unchanged(replica->table, heartbeat, outcome);
    bool is_current = *written_at(replica, heartbeat->host) <= replica->raft.last_applied;
    if (!(heartbeat->keeps_report && heartbeat->is_stopping) &&
        (outcome->code == OUTCOME_DONE || (!is_current && outcome->code == OUTCOME_UNKNOWN_REVISION))) {
        seen_note(replica, heartbeat->host, heartbeat->agent);
    }
    return is_unchanged && is_current && members_have_majority(replica);
}

bool unchanged_answer(struct replica *replica, struct replica_wall_time now, const struct command *command,
                      struct outcome *outcome)
{
    if (command->kind == COMMAND_HEARTBEAT) {
        return answer_heartbeat(replica, &command->heartbeat, outcome);
    }
    if (command->kind != COMMAND_PUT_TIMETABLE) {
        return false;
    }
    *outcome = (struct outcome){0};
    return *written_at(replica, command->put_timetable.schedule_id) <= replica->raft.last_applied &&
           members_have_majority(replica) &&
           lock_table_put_is_unchanged(replica->table, &command->put_timetable, now.ms, outcome);
}
