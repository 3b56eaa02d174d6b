#include "replica/requests/wait_window.h"

/* This function and the next return the wall-clock time at which the window of the acquire's firing ends, for a
 * triggered and for a planned firing. Both return INT64_MAX if there is no window. */
static int64_t trigger_end_ms(struct lock_table *table, const struct acquire_command *command)
{
    struct firing_view views[FIRINGS_MAX];
    char name[FIRING_NAME_BYTES];
    size_t n = lock_table_firings(table, command->schedule_id, FIRINGS_MAX, views);
    for (size_t i = 0; i < n; i++) {
        const struct firing_image *record = &views[i].record;
        if (record->trigger != 0 && slice_equal(firing_name(record, name), command->occurrence)) {
            return record->window_end_ms;
        }
    }
    return INT64_MAX;
}

static int64_t instant_end_ms(struct lock_table *table, const struct acquire_command *command)
{
    const struct timetable_definition *definition =
        command->declaration != nullptr ? &command->declaration->definition : nullptr;
    struct timetable_plan plan;
    if (lock_table_plan(table, command->schedule_id, &plan)) {
        definition = &plan.definition;
    }
    if (definition == nullptr || !command->facts.is_planned) {
        return INT64_MAX;
    }
    return firing_window_end_ms(definition, command->facts.instant_s, command->facts.next_s);
}

uint64_t wait_window_left_ms(struct replica *replica, struct replica_wall_time now, const struct waiter *waiter)
{
    const struct acquire_command *command = &waiter->command;
    if (!waiter->is_participant || !now.is_agreed || !slice_is_present(command->occurrence)) {
        return UINT64_MAX;
    }
    bool is_trigger = slice_begins(command->occurrence, slice_of(FIRING_TRIGGER_PREFIX));
    int64_t end_ms = is_trigger ? trigger_end_ms(replica->table, command) : instant_end_ms(replica->table, command);
    if (end_ms == INT64_MAX) {
        return UINT64_MAX;
    }
    return end_ms > now.ms ? (uint64_t)(end_ms - now.ms) : 0;
}

bool wait_window_refuses(struct replica *replica, struct replica_wall_time now, const struct waiter *waiter,
                         struct outcome *outcome)
{
    if (!waiter->has_waited || wait_window_left_ms(replica, now, waiter) > 0) {
        return false;
    }
    struct probe probe;
    lock_table_probe(replica->table, &waiter->command, &probe);
    *outcome = (struct outcome){.code = OUTCOME_OUTSIDE_WINDOW, .notes.next_s = waiter->command.facts.next_s};
    outcome->notes.refused_wall_ms = waiter->command.start_within_ms != 0 ? now.ms : 0;
    return !probe.is_repeat;
}
