/* The commands that put and delete a freeze. */
#include "core/commands/apply.h"

#include "core/store/draft.h"
#include "core/store/event.h"
#include "core/store/freezes.h"
#include "core/store/table.h"
#include "core/store/view.h"

/* What takes no more room than before is let through whatever the table has left. */
static bool put_refuses_growth(const struct lock_table *table, bool no_growth, const struct freeze_image *image,
                               const struct table_freeze *before)
{
    uint64_t bytes = freeze_image_count_bytes(image);
    uint64_t bytes_before = 0;
    if (before != NULL) {
        const struct freeze_image image_before = freeze_image_of(before);
        bytes_before = freeze_image_count_bytes(&image_before);
    } else if (no_growth || table->freezes.by_scope.count >= LIMIT_FREEZES) {
        return true;
    }
    return bytes > bytes_before && (no_growth || !table_has_room_for(table, bytes - bytes_before));
}

/* Nobody who freezes everything for ten minutes means to end early what a restore froze for a week: that has to be deleted. */
static bool outlasts(const struct table_freeze *before, const struct freeze_image *image)
{
    return before->deadline_ms > image->deadline_ms &&
           slice_equal(freeze_image_of(before).actor, slice_of(REVIVAL_ACTOR));
}

void apply_put_freeze(struct lock_table *table, bool no_growth, const struct put_freeze_command *command,
                      struct outcome *outcome)
{
    const struct freeze_image image = {.scope = command->scope,
                                       .actor = command->actor,
                                       .reason = command->reason,
                                       .ttl_ms = command->ttl_ms,
                                       .deadline_ms = table->numbers.now_ms + command->ttl_ms,
                                       .created_wall_ms = table->numbers.wall_ms};
    const char *field = freeze_image_bad_field(&image);
    if (field != NULL) {
        outcome_refuse_field(outcome, field);
        return;
    }
    struct table_freeze *before = freezes_find(table, command->scope);
    if (before != NULL && outlasts(before, &image)) {
        outcome->has_freeze = true;
        outcome->freeze = freeze_view_of(table, before);
        return;
    }
    if (put_refuses_growth(table, no_growth, &image, before)) {
        outcome->code = OUTCOME_CAPACITY;
        return;
    }
    if (before != NULL) {
        freezes_remove(table, before);
    }
    freezes_add(table, &image);
    outcome->has_freeze = true;
    outcome->freeze = freeze_view_of(table, freezes_find(table, command->scope));
    event_tell_freeze(table, &outcome->freeze, false);
}

void apply_delete_freeze(struct lock_table *table, const struct delete_freeze_command *command, struct outcome *outcome)
{
    struct table_freeze *freeze = freezes_find(table, command->scope);
    if (freeze == NULL) {
        outcome->code = OUTCOME_NOT_FOUND;
        return;
    }
    outcome->has_freeze = true;
    outcome->freeze = freeze_view_of(table, freeze);
    outcome->freeze.scope = text_keep(table->deleted.id, outcome->freeze.scope);
    outcome->freeze.actor = text_keep(table->deleted.name, outcome->freeze.actor);
    outcome->freeze.reason = text_keep(table->deleted.text, outcome->freeze.reason);
    freezes_remove(table, freeze);
    event_tell_freeze(table, &outcome->freeze, true);
}
