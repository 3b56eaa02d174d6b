/* The checks of an acquire that has `start_within_ms`. An agent sends that field so that the cluster, rather than the
 * host's own clock, decides whether the firing may start now. */
#include "core/commands/acquire.h"
#include "core/ledger/skips.h"
#include "core/model/feature_version.h"
#include "core/model/ledger.h"

/* Refuses as OUTSIDE_WINDOW. `wall_ms` is the cluster's time if that is the cause of the refusal, and otherwise 0. */
static bool refuse_at(struct acquisition *acquisition, int64_t wall_ms)
{
    acquisition->code = OUTCOME_OUTSIDE_WINDOW;
    acquisition->next_s = acquisition->draft->image.timetable.next_s;
    acquisition->refused_wall_ms = wall_ms;
    return true;
}

/* Refuses a firing that is too late or too early to start. Without an agreed wall clock, a planned firing is not
 * checked, so the host's clock decides. A host cannot tell the age of a trigger, so a trigger is then checked against
 * the table's estimate of the time. */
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

/* Refuses a planned firing if the job was triggered after the end of the firing's window. That trigger makes up for the
 * firing. A host still requests the firing if its own `window` is longer, and it has not heard of the miss. */
bool acquire_refuses_replaced_firing(struct acquisition *acquisition)
{
    if (acquisition->command->start_within_ms == 0 || !acquisition->key.is_instant ||
        acquisition->table->numbers.rules_version < RULES_VERSION_REPLACED_FIRINGS) {
        return false;
    }
    struct schedule_draft *draft = acquisition->draft;
    size_t position = ledger_find_planned(draft, acquisition->key.instant.seconds);
    if (position == LEDGER_NONE) {
        return false;
    }
    const struct firing_image *firing = &draft->firings[position];
    for (const struct firing_image *newer = draft->firings; newer < firing; newer++) {
        if (newer->trigger != 0 && newer->planned_s * 1000 >= firing->window_end_ms) {
            return refuse_at(acquisition, 0);
        }
    }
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
