/* The commands that put and delete a group. */
#include "core/commands/apply.h"

#include "core/store/draft.h"
#include "core/store/event.h"
#include "core/store/group.h"
#include "core/store/table.h"
#include "core/store/view.h"

static bool put_refuses_growth(const struct lock_table *table, bool no_growth, const struct group_image *image)
{
    return no_growth || table->groups.by_name.count >= LIMIT_GROUPS ||
           !table_has_room_for(table, group_image_count_bytes(image));
}

void apply_put_group(struct lock_table *table, bool no_growth, const struct put_group_command *command,
                     struct outcome *outcome)
{
    const struct group_image image = {.name = command->name, .slots = command->slots};
    if (!group_image_is_sound(&image)) {
        bool has_name = image.name.len >= 1 && image.name.len <= LIMIT_NAME_BYTES;
        outcome_refuse_field(outcome, has_name ? "slots" : "name");
        return;
    }
    struct table_group *group = groups_find(table, command->name);
    if (group == nullptr && put_refuses_growth(table, no_growth, &image)) {
        outcome->code = OUTCOME_CAPACITY;
        return;
    }
    if (group != nullptr) {
        groups_replace(table, group, &image);
    } else {
        groups_add(table, &image);
    }
    outcome_set_group(outcome, groups_find(table, command->name));
    event_tell_group(table, &outcome->group, false);
}

void apply_delete_group(struct lock_table *table, const struct delete_group_command *command, struct outcome *outcome)
{
    struct table_group *group = groups_find(table, command->name);
    if (group == nullptr) {
        outcome->code = OUTCOME_NOT_FOUND;
        return;
    }
    outcome_set_group(outcome, group);
    if (group->use->held > 0 || group->use->schedules > 0) {
        outcome->code = OUTCOME_GROUP_IN_USE;
        return;
    }
    outcome->group.name = text_keep(table->deleted.id, outcome->group.name);
    groups_remove(table, group);
    event_tell_group(table, &outcome->group, true);
}
