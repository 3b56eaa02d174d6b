/* The commands that set and delete a timetable. */
#include "core/commands/apply.h"
#include "core/ledger/declare.h"
#include "core/ledger/declarers.h"
#include "core/ledger/view.h"
#include "core/model/feature_version.h"
#include "core/model/generated_id.h"
#include "core/rolling/participants.h"
#include "core/rolling/rollout.h"
#include "core/store/draft.h"
#include "core/store/fleet.h"
#include "core/store/index.h"
#include "core/store/pools.h"
#include "core/store/removals.h"
#include "core/store/retention.h"
#include "core/store/slab.h"
#include "core/store/view.h"

static void show_timetable(struct lock_table *table, struct outcome *outcome)
{
    timetable_view_of(table, &table->draft, &table->outcome_timetable);
    outcome->timetable = &table->outcome_timetable;
}

static const char *field_out_of_bounds(const struct put_timetable_command *command)
{
    if (command->schedule_id.len < 1 || command->schedule_id.len > LIMIT_NAME_BYTES) {
        return "schedule_id";
    }
    if (command->holder.len > LIMIT_NAME_BYTES) {
        return "holder";
    }
    const char *field = timetable_field_out_of_range(&command->declaration.definition);
    return field != nullptr ? field : job_info_field_out_of_range(&command->declaration.info);
}

/* True if the client may not set this timetable. Also opens the schedule in the table's draft. */
static bool put_is_forbidden(struct lock_table *table, const struct put_timetable_command *command)
{
    const struct schedule_image *image = &table->draft.image;
    const struct declaration *declaration = &command->declaration;
    (void)table_open_draft(table, command->schedule_id);
    bool repeats_enforced = image->has_timetable && image->timetable.definition.is_enforced &&
                            timetable_compare(table, command->holder, declaration) == DECLARATION_UNCHANGED;
    return timetable_lacks_policy(table, command) ||
           (declaration->definition.is_enforced && !declaration->is_admin && !repeats_enforced);
}

static enum outcome_code code_of(enum declaration_status status)
{
    switch (status) {
    case DECLARATION_INVALID:
        return OUTCOME_INVALID_FIELD;
    case DECLARATION_CAPACITY:
        return OUTCOME_CAPACITY;
    case DECLARATION_NONE:
    case DECLARATION_ENFORCED:
        return OUTCOME_FORBIDDEN;
    case DECLARATION_UNCHANGED:
    case DECLARATION_DECLARED:
    case DECLARATION_DIFFERS:
        break;
    }
    return OUTCOME_DONE;
}

static void answer_put(struct lock_table *table, struct declared declared, struct outcome *outcome)
{
    *outcome = (struct outcome){.code = code_of(declared.status), .field = declared.field};
    outcome_set_declaration(outcome, table, declared.status);
    if (outcome->code == OUTCOME_DONE) {
        outcome->repeated = !declared.has_changed;
        show_timetable(table, outcome);
    }
}

/* Stores the command's constraints and timetable. The schedule must be open in the table's draft. */
static void put_timetable(struct lock_table *table, bool no_growth, const struct put_timetable_command *command,
                          struct outcome *outcome)
{
    bool was_enforced = table->draft.image.timetable.definition.is_enforced;
    bool states = command->has_constraints &&
                  !timetable_judge_command(table, table_find(table, command->schedule_id), command).is_rejected;
    bool has_changed = states && statement_apply(table, no_growth, command, STATED_BY_PUT, outcome);
    if (outcome->code != OUTCOME_DONE) {
        return;
    }
    struct declared declared = timetable_declare(table, no_growth, command);
    if (!declared.is_rejected && declared.status != DECLARATION_CAPACITY &&
        declaration_informs(&command->declaration)) {
        struct table_handle *handle = table_open_draft(table, command->schedule_id);
        has_changed |= timetable_inform(table, handle, no_growth, &command->declaration);
    }
    has_changed |= states && statement_record_declarer(table, command, STATED_BY_PUT);
    if (declared.status == DECLARATION_DECLARED && (was_enforced || command->declaration.definition.is_enforced)) {
        participants_follow_timetable(table, no_growth, command->schedule_id);
        (void)table_open_draft(table, command->schedule_id);
    }
    declared.has_changed |= has_changed;
    if (declared.has_changed && code_of(declared.status) == OUTCOME_DONE && !no_growth) {
        rollout_join_triggers(table);
    }
    answer_put(table, declared, outcome);
}

void apply_put_timetable(struct lock_table *table, bool no_growth, const struct put_timetable_command *command,
                         struct outcome *outcome)
{
    const char *field = field_out_of_bounds(command);
    if (field != nullptr) {
        outcome_refuse_field(outcome, field);
    } else if (put_is_forbidden(table, command)) {
        outcome->code = OUTCOME_FORBIDDEN;
    } else {
        put_timetable(table, no_growth, command, outcome);
    }
}

bool lock_table_put_is_unchanged(struct lock_table *table, const struct put_timetable_command *command, int64_t wall_ms,
                                 struct outcome *outcome)
{
    if (field_out_of_bounds(command) != nullptr || !table_wall_is_sound(wall_ms) || put_is_forbidden(table, command) ||
        timetable_would_change(table, command, wall_ms) || timetable_would_inform(table, &command->declaration) ||
        !statement_judge(table, command, STATED_BY_PUT).has_no_effect) {
        return false;
    }
    answer_put(table, timetable_judge(table, command, wall_ms), outcome);
    return outcome->code == OUTCOME_DONE;
}

/* Opens the draft from a copy of the packed schedule, so that the outcome can still show the timetable after the table
 * has freed the original. */
static void open_copy(struct lock_table *table, const struct table_handle *handle)
{
    const struct schedule *schedule = table_schedule(table, handle);
    struct buffer *copy = &table->deleted.schedule;
    buffer_clear(copy);
    buffer_append(copy, schedule, offsetof(struct schedule, bytes) + schedule->packed_len);
    schedule_unpack((const void *)copy->base, &table->draft);
}

/* Withdraws the command's holder as a declarer of the draft's timetable. Returns false if the command has no effect. */
static bool withdraw(struct lock_table *table, const struct delete_timetable_command *command)
{
    bool is_of_agent = slice_is_present(command->agent);
    if (is_of_agent && agents_tally(table, command->holder, command->schedule_id, command->agent).n_up > 0) {
        return false;
    }
    return declarers_withdraw(table, command->holder) ||
           (is_of_agent && timetable_is_abandoned(table, command->holder));
}

/* Records the job as removed from all hosts (store/removals.h) if an agent has just withdrawn its last timetable. */
static void record_removal(struct lock_table *table, const struct delete_timetable_command *command, struct slice job)
{
    bool is_of_agent = slice_is_present(command->holder) && slice_is_present(command->agent);
    bool remains =
        table_find_timetable(table, job) != nullptr || pool_first(table, pool_of(POOL_PARTICIPANT, job), 0) != nullptr;
    if (table->numbers.rules_version >= RULES_VERSION_REMOVALS && is_of_agent && !remains && !id_is_generated(job)) {
        removals_put(table,
                     &(struct removal_image){.job = job, .host = command->holder, .wall_ms = table->numbers.wall_ms});
    }
}

void apply_delete_timetable(struct lock_table *table, const struct delete_timetable_command *command,
                            struct outcome *outcome)
{
    const struct timetable_image *timetable = &table->draft.image.timetable;
    struct table_handle *handle = table_find_timetable(table, command->schedule_id);
    if (handle == nullptr) {
        outcome->code = OUTCOME_NOT_FOUND;
        return;
    }
    open_copy(table, handle);
    bool withdraws = slice_is_present(command->holder);
    if (!withdraws && timetable->definition.is_enforced && !command->is_admin) {
        outcome->code = OUTCOME_FORBIDDEN;
        return;
    }
    outcome->repeated = withdraws && !withdraw(table, command);
    show_timetable(table, outcome);
    if (outcome->repeated) {
        return;
    }
    bool was_enforced = timetable->definition.is_enforced;
    bool is_finished = timetable_fires_once(&timetable->definition) && timetable->next_s == FIRING_NEVER_S;
    const struct slice job = schedule_job(&table->draft.image); /* points into the copy, so it stays valid */
    outcome->is_timetable_gone = !withdraws || timetable_is_abandoned(table, command->holder);
    if (outcome->is_timetable_gone) {
        timetable_delete(table);
    } else {
        declarers_recall(table);
    }
    table_keep_unless_empty(table, handle, &table->draft);
    if (outcome->is_timetable_gone && !is_finished) {
        record_removal(table, command, job);
    }
    if (was_enforced && outcome->is_timetable_gone) {
        participants_follow_timetable(table, true, command->schedule_id);
    }
}
