/* The commands that add and remove members of the cluster. The table stores only the pending change, of which there is
 * at most one. The membership itself is libraft's configuration, which the leader changes step by step
 * (replica/cluster/reconfigure.c) before it proposes COMMAND_END_CHANGE. The pending change is replicated, so if the
 * leader dies in between, the next leader can complete it.
 *
 * Member ids come from a counter and are never reused. So an id below the counter that is neither in the configuration
 * nor in the pending change belongs to a member that was removed. */
#include <string.h>

#include "core/commands/apply.h"
#include "core/store/event.h"
#include "core/store/fleet.h"
#include "core/store/table.h"

static bool refuse_objection(const struct member_facts *facts, struct outcome *outcome)
{
    switch (facts->objection) {
    case OBJECTION_NONE:
        return false;
    case OBJECTION_UNKNOWN:
        outcome->code = OUTCOME_NOT_FOUND;
        break;
    case OBJECTION_NAME_IN_USE:
        outcome->code = OUTCOME_NAME_IN_USE;
        break;
    case OBJECTION_FULL:
        outcome->code = OUTCOME_CAPACITY;
        break;
    case OBJECTION_LAST_VOTER:
        outcome->code = OUTCOME_LAST_VOTER;
        break;
    case OBJECTION_QUORUM:
        outcome->code = OUTCOME_WOULD_LOSE_QUORUM;
        break;
    }
    return true;
}

static void outcome_set_member(struct outcome *outcome, const struct member_change *change)
{
    outcome->has_member = true;
    outcome->member = (struct member_view){
        .id = change->id,
        .name = slice_of(change->name),
        .step = change->kind == MEMBER_CHANGE_ADD ? MEMBER_JOINING : MEMBER_LEAVING,
    };
}

static bool is_about(const struct member_change *change, enum member_change_kind kind, struct slice name)
{
    return change->kind == kind && slice_equal(slice_of(change->name), name);
}

static void tell(struct lock_table *table, enum member_step step)
{
    const struct member_change *change = &table->numbers.change;
    event_tell_member(table, &(struct member_view){.id = change->id, .name = slice_of(change->name), .step = step});
}

/* Copies a text into a zeroed field of the pending change. The codec has checked that it fits and contains no zero
 * byte, either of which would truncate it to a different text. */
static void keep(char *to, size_t size, struct slice from)
{
    CHECK(from.len > 0 && from.len < size && memchr(from.base, 0, from.len) == nullptr);
    memcpy(to, from.base, from.len);
}

void apply_add_member(struct lock_table *table, bool no_growth, const struct add_member_command *command,
                      struct outcome *outcome)
{
    struct member_change *change = &table->numbers.change;
    const struct member_facts *facts = &command->facts;
    if (is_about(change, MEMBER_CHANGE_ADD, command->name) &&
        memcmp(change->incarnation, command->incarnation, sizeof change->incarnation) == 0) {
        outcome->repeated = true;
        outcome_set_member(outcome, change);
        return;
    }
    if (change->kind != MEMBER_CHANGE_NONE) {
        outcome->code = OUTCOME_CHANGE_IN_PROGRESS;
        outcome_set_member(outcome, change);
        return;
    }
    if (facts->is_same) {
        outcome->repeated = true;
        outcome->has_member = true;
        outcome->member = (struct member_view){.id = facts->id, .name = command->name, .step = MEMBER_JOINED};
        return;
    }
    if (refuse_objection(facts, outcome)) {
        return;
    }
    if (no_growth) { /* sending the state to a new member needs space on the leader's disk */
        outcome->code = OUTCOME_CAPACITY;
        return;
    }
    *change = (struct member_change){
        .kind = MEMBER_CHANGE_ADD, .id = table->numbers.next_member_id++, .replaced_id = facts->id};
    memcpy(change->incarnation, command->incarnation, sizeof change->incarnation);
    keep(change->name, sizeof change->name, command->name);
    keep(change->http, sizeof change->http, command->http);
    keep(change->raft, sizeof change->raft, command->raft);
    outcome_set_member(outcome, change);
    tell(table, MEMBER_JOINING);
}

void apply_remove_member(struct lock_table *table, const struct remove_member_command *command, struct outcome *outcome)
{
    struct member_change *change = &table->numbers.change;
    uint64_t id = command->facts.id;
    if (is_about(change, MEMBER_CHANGE_REMOVE, command->name)) {
        outcome->repeated = true;
        outcome_set_member(outcome, change);
        return;
    }
    /* Removing the member that is being added cancels that change, since the new node may never join. */
    bool gives_up = is_about(change, MEMBER_CHANGE_ADD, command->name);
    if (change->kind != MEMBER_CHANGE_NONE && !gives_up) {
        outcome->code = OUTCOME_CHANGE_IN_PROGRESS;
        outcome_set_member(outcome, change);
        return;
    }
    if (refuse_objection(&command->facts, outcome)) {
        return;
    }
    if (!gives_up && id == 0) {
        outcome->code = OUTCOME_NOT_FOUND;
        return;
    }
    *change = (struct member_change){.kind = MEMBER_CHANGE_REMOVE, .id = gives_up ? change->id : id};
    keep(change->name, sizeof change->name, command->name);
    outcome_set_member(outcome, change);
    tell(table, MEMBER_LEAVING);
}

void apply_end_change(struct lock_table *table, const struct end_change_command *command)
{
    struct member_change *change = &table->numbers.change;
    if (change->kind != (command->removes ? MEMBER_CHANGE_REMOVE : MEMBER_CHANGE_ADD) || change->id != command->id) {
        return; /* an earlier leader has already ended this change, or the join was cancelled just before */
    }
    tell(table, change->kind == MEMBER_CHANGE_ADD ? MEMBER_JOINED : MEMBER_REMOVED);
    if (command->removes) {
        nodes_remove(table, slice_of(change->name));
    }
    *change = (struct member_change){0};
}

void apply_transfer(const struct transfer_command *command, struct outcome *outcome)
{
    if (refuse_objection(&command->facts, outcome)) {
        return;
    }
    outcome->has_member = true;
    outcome->member = (struct member_view){.id = command->facts.id,
                                           .name = slice_is_present(command->to) ? command->to : slice_of("")};
}

const struct member_change *lock_table_member_change(const struct lock_table *table)
{
    return &table->numbers.change;
}

static bool text_is_sound(const char *text, size_t size, bool is_there)
{
    size_t len = strnlen(text, size);
    return len < size && (len > 0) == is_there;
}

bool member_change_is_sound(const struct table_image *numbers)
{
    const struct member_change *change = &numbers->change;
    if (change->kind == MEMBER_CHANGE_NONE) {
        return change->id == 0;
    }
    bool adds = change->kind == MEMBER_CHANGE_ADD;
    return (adds || change->kind == MEMBER_CHANGE_REMOVE) && change->id >= 1 && change->id < numbers->next_member_id &&
           change->replaced_id < change->id && text_is_sound(change->name, sizeof change->name, true) &&
           text_is_sound(change->http, sizeof change->http, adds) &&
           text_is_sound(change->raft, sizeof change->raft, adds);
}
