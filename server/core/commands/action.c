/* Records admins' commands in the audit log, and applies the commands that put and delete an acknowledgement. */
#include "core/commands/apply.h"

#include "core/store/actions.h"
#include "core/store/view.h"

/* Fills the action's kind, subject, host, start and TTL from the command. Returns false if this kind of command is not
 * recorded. */
static bool action_describe(const struct command *command, struct action_image *action)
{
#define AT(field) offsetof(struct command, field)
    static const struct {
        size_t subject_at; /* the offset of the subject in struct command; 0: the command is not recorded */
        enum action_kind kind;
    } rows[] = {
        [COMMAND_TRIGGER] = {AT(trigger.schedule_id), ACTION_TRIGGER},
        [COMMAND_REVOKE] = {AT(revoke.schedule_id), ACTION_REVOKE},
        [COMMAND_PUT_FREEZE] = {AT(put_freeze.scope), ACTION_PAUSE},
        [COMMAND_DELETE_FREEZE] = {AT(delete_freeze.scope), ACTION_RESUME},
        [COMMAND_RESUME] = {AT(resume.schedule_id), ACTION_END_HALT},
        [COMMAND_PUT_ACK] = {AT(put_ack.schedule_id), ACTION_ACK},
        [COMMAND_DELETE_ACK] = {AT(delete_ack.schedule_id), ACTION_UNACK},
        [COMMAND_CLEAR_OCCURRENCES] = {AT(clear_occurrences.schedule_id), ACTION_CLEAR},
        [COMMAND_PURGE_SCHEDULE] = {AT(purge_schedule.schedule_id), ACTION_PURGE},
        [COMMAND_PUT_DRAIN] = {AT(put_drain.host), ACTION_DRAIN},
        [COMMAND_DELETE_DRAIN] = {AT(delete_drain.host), ACTION_UNDRAIN},
        [COMMAND_FORGET_HOST] = {AT(forget_host.host), ACTION_REMOVE_HOST},
        [COMMAND_ADD_MEMBER] = {AT(add_member.name), ACTION_ADD_MEMBER},
        [COMMAND_REMOVE_MEMBER] = {AT(remove_member.name), ACTION_REMOVE_MEMBER},
        [COMMAND_TRANSFER] = {AT(transfer.to), ACTION_TRANSFER},
        [COMMAND_PUT_SCHEDULE] = {AT(put_schedule.schedule_id), ACTION_SET_POLICY},
        [COMMAND_DELETE_SCHEDULE] = {AT(delete_schedule.schedule_id), ACTION_DELETE_POLICY},
        [COMMAND_PUT_TIMETABLE] = {AT(put_timetable.schedule_id), ACTION_SET_TIMETABLE},
        [COMMAND_DELETE_TIMETABLE] = {AT(delete_timetable.schedule_id), ACTION_DELETE_TIMETABLE},
        [COMMAND_PUT_GROUP] = {AT(put_group.name), ACTION_SET_GROUP},
        [COMMAND_DELETE_GROUP] = {AT(delete_group.name), ACTION_DELETE_GROUP},
    };
#undef AT
    enum command_kind kind = command->kind;
    if ((size_t)kind >= _Countof(rows) || rows[kind].subject_at == 0) {
        return false;
    }
    memcpy(&action->subject, (const uint8_t *)command + rows[kind].subject_at, sizeof action->subject);
    action->subject = slice_is_present(action->subject) ? action->subject : slice_of("");
    action->kind = kind == COMMAND_REVOKE && command->revoke.is_stop ? ACTION_STOP : rows[kind].kind;
    action->host = kind == COMMAND_RESUME ? command->resume.host : slice_of(nullptr);
    action->start_s = command_pause_start_s(command);
    action->ttl_ms = kind == COMMAND_PUT_FREEZE  ? command->put_freeze.ttl_ms
                     : kind == COMMAND_PUT_DRAIN ? command->put_drain.ttl_ms
                     : kind == COMMAND_PUT_ACK   ? command->put_ack.ttl_ms
                                                 : 0;
    return true;
}

static struct action_image action_begin(const struct lock_table *table, const struct command *command)
{
    return (struct action_image){
        .origin = command->origin, .at_ms = table->numbers.now_ms, .wall_ms = table->numbers.wall_ms};
}

void action_record(struct lock_table *table, const struct command *command, const struct outcome *outcome)
{
    if (outcome->code != OUTCOME_DONE || outcome->repeated || outcome->fleet.has_more) {
        return;
    }
    if (command->kind == COMMAND_PURGE_SCHEDULE) {
        acks_remove(table, acks_find(table, command->purge_schedule.schedule_id));
    }
    struct action_image action = action_begin(table, command);
    if (slice_is_present(command->origin.actor) && action_describe(command, &action)) {
        actions_add(table, action);
    }
}

void apply_put_ack(struct lock_table *table, bool no_growth, const struct command *command, struct outcome *outcome)
{
    struct action_image ack = action_begin(table, command);
    CHECK(action_describe(command, &ack));
    ack.causes = command->put_ack.causes;
    const char *field = ack_bad_field(&ack);
    if (field != nullptr) {
        outcome_refuse_field(outcome, field);
        return;
    }
    if (no_growth || !acks_put(table, &ack)) {
        outcome->code = OUTCOME_CAPACITY;
        return;
    }
    const struct action_image *kept = &acks_find(table, ack.subject)->image;
    uint64_t ttl_ms = ack_ttl_ms(kept);
    outcome->has_ack = true;
    outcome->ack = (struct ack_view){.job = kept->subject,
                                     .actor = kept->origin.actor,
                                     .reason = kept->origin.reason,
                                     .ttl_ms = ttl_ms,
                                     .created_wall_ms = kept->wall_ms,
                                     .expires_wall_ms = kept->wall_ms + (int64_t)ttl_ms};
}

void apply_delete_ack(struct lock_table *table, struct slice job, struct outcome *outcome)
{
    struct table_action *ack = acks_find(table, job);
    if (ack == nullptr || ack_end_ms(table, &ack->image) <= table->numbers.now_ms) {
        outcome->code = OUTCOME_NOT_FOUND;
        return;
    }
    acks_remove(table, ack);
}
