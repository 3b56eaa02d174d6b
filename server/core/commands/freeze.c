/* The commands that put and delete a freeze or a planned pause.
 *
 * A restore from a backup sets a freeze of all schedules. */
#include "core/commands/apply.h"

#include "core/model/feature_version.h"
#include "core/model/wall_end.h"
#include "core/store/draft.h"
#include "core/store/event.h"
#include "core/store/freezes.h"
#include "core/store/planned_pauses.h"
#include "core/store/table.h"
#include "core/store/view.h"

/* True if there is no room for the freeze. A replacement that is no larger than the freeze `before` always fits,
 * however full the table is. */
static bool put_refuses_growth(const struct lock_table *table, bool no_growth, const struct freeze_image *image,
                               const struct table_freeze *before)
{
    uint64_t bytes = freeze_image_count_bytes(image);
    uint64_t bytes_before = 0;
    if (before != nullptr) {
        const struct freeze_image image_before = freeze_image_of(before);
        bytes_before = freeze_image_count_bytes(&image_before);
    } else if (no_growth || !planned_pauses_admit_scope(table, image->scope)) {
        return true;
    }
    return bytes > bytes_before && (no_growth || !table_has_room_for(table, bytes - bytes_before));
}

/* True if `before` is the freeze of a restore, and ends later than the new freeze, which is then ignored. An admin who
 * freezes everything for ten minutes does not mean to shorten the week-long freeze of a restore. To end that early, it
 * has to be deleted. */
static bool outlasts(const struct table_freeze *before, const struct freeze_image *image)
{
    return before->deadline_ms > image->deadline_ms &&
           slice_equal(freeze_image_of(before).actor, slice_of(REVIVAL_ACTOR));
}

/* Puts the freeze into the outcome with copies of its texts, for a freeze or planned pause that is about to be deleted
 * or was never stored. */
static void show_copy(struct lock_table *table, struct freeze_view view, struct outcome *outcome)
{
    outcome->has_freeze = true;
    outcome->freeze = view;
    outcome->freeze.scope = text_keep(table->deleted.id, view.scope);
    outcome->freeze.actor = text_keep(table->deleted.name, view.actor);
    outcome->freeze.reason = text_keep(table->deleted.text, view.reason);
}

/* Stores a planned pause. One that is already stored, even by another actor, or that is already over counts as a repeat
 * and not as an error. So anyone can apply the same list of holidays again at any time of the year. */
static void plan_pause(struct lock_table *table, bool no_growth, const struct put_freeze_command *command,
                       struct outcome *outcome)
{
    const struct planned_pause pause = {.scope = command->scope,
                                        .actor = command->actor,
                                        .reason = command->reason,
                                        .start_s = command->start_s,
                                        .ttl_ms = command->ttl_ms};
    const struct planned_pause *before = planned_pauses_find(table, pause.scope, pause.start_s);
    bool is_known = before != nullptr && before->ttl_ms == pause.ttl_ms && slice_equal(before->reason, pause.reason);
    bool is_over = table->numbers.wall_is_agreed && planned_pause_end_ms(&pause) <= table->numbers.wall_ms;
    outcome->repeated = is_known || is_over;
    if (!outcome->repeated && (no_growth || !planned_pauses_put(table, &pause))) {
        outcome->code = OUTCOME_CAPACITY;
        return;
    }
    show_copy(table, planned_pause_view(table, is_known ? before : &pause), outcome);
}

static void cancel_pause(struct lock_table *table, const struct delete_freeze_command *command, struct outcome *outcome)
{
    const struct planned_pause *pause = planned_pauses_find(table, command->scope, command->start_s);
    if (pause == nullptr || pause->has_begun) {
        outcome->code = OUTCOME_NOT_FOUND;
        return;
    }
    show_copy(table, planned_pause_view(table, pause), outcome);
    planned_pauses_remove(table, pause);
}

void apply_put_freeze(struct lock_table *table, bool no_growth, const struct put_freeze_command *command,
                      struct outcome *outcome)
{
    struct freeze_image image = {.scope = command->scope,
                                 .actor = command->actor,
                                 .reason = command->reason,
                                 .ttl_ms = command->ttl_ms,
                                 .deadline_ms = table->numbers.now_ms + command->ttl_ms,
                                 .created_wall_ms = table->numbers.wall_ms};
    const char *field = freeze_image_bad_field(&image);
    if (field != nullptr) {
        outcome_refuse_field(outcome, field);
        return;
    }
    if (command->start_s != 0) {
        plan_pause(table, no_growth, command, outcome);
        return;
    }
    const struct table_freeze *before = freezes_find(table, command->scope);
    if (before != nullptr && outlasts(before, &image)) {
        outcome->has_freeze = true;
        outcome->freeze = freeze_view_of(table, before);
        return;
    }
    if (put_refuses_growth(table, no_growth, &image, before)) {
        outcome->code = OUTCOME_CAPACITY;
        return;
    }
    /* After a restore, locks that the backup lacks may still be held. The restore's freeze must last until they have
     * expired, and a step of the wall clock must not cut it short. So it gets no wall-clock end, and neither does a
     * freeze that replaces it. The replacement also keeps the actor, which is what blocks forced triggers. */
    bool replaces_restore = before != nullptr && before == freezes_find_of_restore(table);
    if (replaces_restore && table->numbers.rules_version >= RULES_VERSION_KEPT_RESTORES) {
        image.actor = slice_of(REVIVAL_ACTOR);
    }
    if (!replaces_restore && !freeze_image_is_of_restore(&image)) {
        image.end_wall_ms = wall_end_of_deadline(&table->numbers, image.deadline_ms);
    }
    freezes_put(table, &image);
    outcome->has_freeze = true;
    outcome->freeze = freeze_view_of(table, freezes_find(table, command->scope));
    event_tell_freeze(table, &outcome->freeze, false);
}

void apply_delete_freeze(struct lock_table *table, const struct delete_freeze_command *command, struct outcome *outcome)
{
    if (command->start_s != 0) {
        cancel_pause(table, command, outcome);
        return;
    }
    struct table_freeze *freeze = freezes_find(table, command->scope);
    if (freeze == nullptr) {
        outcome->code = OUTCOME_NOT_FOUND;
        return;
    }
    bool is_of_restore = freeze == freezes_find_of_restore(table);
    show_copy(table, freeze_view_of(table, freeze), outcome);
    freezes_remove(table, freeze);
    event_tell_freeze(table, &outcome->freeze, true);
    if (is_of_restore && table->numbers.rules_version >= RULES_VERSION_KEPT_PLANS) {
        planned_pauses_begin_again(table, command->scope);
    }
}
