/* The checks of an acquire with start_within_ms, by which an agent lets the cluster decide whether its firing may start now. */
#include "core/commands/acquire.h"
#include "core/ledger/skips.h"

/* `wall_ms` is 0 unless the time is the cause. */
static bool refuse_at(struct acquisition *acquisition, int64_t wall_ms)
{
    acquisition->code = OUTCOME_OUTSIDE_WINDOW;
    acquisition->next_s = acquisition->draft->image.timetable.next_s;
    acquisition->refused_wall_ms = wall_ms;
    return true;
}

/* Without an agreed clock, the host's decides about a planned firing. It cannot tell the age of a trigger, so that is estimated. */
bool acquire_refuses_time(struct acquisition *acquisition)
{
    const struct table_image *numbers = &acquisition->table->numbers;
    int64_t within_ms = (int64_t)acquisition->command->start_within_ms;
    bool is_trigger = acquisition->trigger.number != 0;
    if (within_ms == 0 || !(is_trigger || (acquisition->key.is_instant && numbers->wall_is_agreed))) {
        return false;
    }
    int64_t wall_ms = table_estimated_wall_ms(numbers);
    int64_t late_ms =
        wall_ms - (is_trigger ? acquisition->trigger.triggered_s : acquisition->key.instant.seconds) * 1000;
    if (late_ms >= within_ms || (!is_trigger && late_ms < -FIRING_EARLY_MS)) {
        return refuse_at(acquisition, wall_ms);
    }
    acquisition->start_left_ms = (uint64_t)(within_ms - late_ms);
    return false;
}

bool acquire_refuses_skipped_turn(struct acquisition *acquisition)
{
    const struct turn *turn = &acquisition->turn;
    if (acquisition->command->start_within_ms == 0 || turn->round == 0 || !turn_is_planned(turn)) {
        return false;
    }
    return (skips_cover_round(acquisition->table, turn->round) ||
            skips_have_closed(acquisition->table, turn->planned_s)) &&
           refuse_at(acquisition, 0);
}
