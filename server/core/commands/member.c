/* Changes of the members, as far as they are state: which one is wanted. There is one at a time. Who the members are is the
 * consensus library's configuration, which a leader changes step by step until it is as wanted (replica/cluster/reconfigure.c); then it
 * proposes the end. So a leader that dies in between leaves nothing half done that the next one doesn't know of.
 *
 * Ids come from a counter and are never used again: whoever has an id below the counter, is in no configuration and in no
 * wanted change was removed. */
#include <string.h>

#include "core/commands/apply.h"
#include "core/store/event.h"
#include "core/store/fleet.h"
#include "core/store/table.h"

#include "core/model/feature_version.h"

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

/* Neither longer than its place nor with a zero byte in it: codec has looked, and a text that is cut would be another. */
static void keep(char *to, size_t size, struct slice from)
{
    CHECK(from.len > 0 && from.len < size && memchr(from.base, 0, from.len) == NULL);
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
    if (no_growth) { /* what it would be sent needs space on the leader's disk */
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
    /* Whoever is being added may be given up: it may never come. */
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
        return; /* an earlier leader's word came, too; or who had joined was given up just before */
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
    return numbers->rules_version >= RULES_VERSION_GROUPS && (adds || change->kind == MEMBER_CHANGE_REMOVE) &&
           change->id >= 1 && change->id < numbers->next_member_id && change->replaced_id < change->id &&
           text_is_sound(change->name, sizeof change->name, true) &&
           text_is_sound(change->http, sizeof change->http, adds) &&
           text_is_sound(change->raft, sizeof change->raft, adds);
}
