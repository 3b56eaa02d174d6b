/* The commands that put and delete a drain. */
#include "core/commands/apply.h"
#include "core/model/wall_end.h"
#include "core/store/draft.h"
#include "core/store/fleet.h"
#include "core/store/view.h"

void apply_put_drain(struct lock_table *table, bool no_growth, const struct put_drain_command *command,
                     struct outcome *outcome)
{
    uint64_t deadline_ms = command->ttl_ms == 0 ? SCHEDULE_NEVER_MS : table->numbers.now_ms + command->ttl_ms;
    struct drain_image image = {.host = command->host,
                                .actor = command->actor,
                                .reason = command->reason,
                                .ttl_ms = command->ttl_ms,
                                .deadline_ms = deadline_ms,
                                .created_wall_ms = table->numbers.wall_ms};
    const char *field = drain_image_bad_field(&image);
    if (field != nullptr) {
        outcome_refuse_field(outcome, field);
        return;
    }
    const struct table_drain *before = drains_find(table, command->host);
    uint64_t bytes = drain_count_bytes(&image);
    uint64_t freed = before == nullptr ? 0 : drain_count_bytes(&before->image);
    if ((before == nullptr && table->fleet.drains.count >= LIMIT_DRAINS) ||
        (bytes > freed && (no_growth || !table_has_room_for(table, bytes - freed)))) {
        outcome->code = OUTCOME_CAPACITY;
        return;
    }
    image.end_wall_ms = wall_end_of_deadline(&table->numbers, deadline_ms);
    const struct table_drain *drain = drains_put(table, &image);
    outcome->has_freeze = true;
    outcome->freeze = drain_view_of(table, drain);
    drains_tell(table, drain, false);
}

void apply_delete_drain(struct lock_table *table, struct slice host, struct outcome *outcome)
{
    struct table_drain *drain = drains_find(table, host);
    if (drain == nullptr) {
        outcome->code = OUTCOME_NOT_FOUND;
        return;
    }
    outcome->has_freeze = true;
    outcome->freeze = drain_view_of(table, drain);
    outcome->freeze.actor = text_keep(table->deleted.name, outcome->freeze.actor);
    outcome->freeze.reason = text_keep(table->deleted.text, outcome->freeze.reason);
    drains_end(table, drain);
}
