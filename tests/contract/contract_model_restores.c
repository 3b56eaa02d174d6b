/* Restores: a firing that the old cluster may have run is in doubt, and is never granted. */
#include "contract_model_private.h"

static bool overlaps(const struct contract_lost_period *period, const struct contract_firing *firing)
{
    return firing->first_s * 1000 <= period->to_ms && firing->window_end_ms > period->from_ms;
}

void contract_model_restore(struct contract_model *model, int64_t wall_ms)
{
    int64_t saved_ms = model_estimated_wall_ms(model);
    REQUIRE(model->n_lost_periods < CONTRACT_RESTORES);
    model->lost_periods[model->n_lost_periods++] =
        (struct contract_lost_period){saved_ms < wall_ms ? saved_ms : wall_ms, wall_ms};
    for (struct contract_schedule *schedule = model->schedules; schedule < model->schedules + CONTRACT_SCHEDULES;
         schedule++) {
        for (size_t i = 0; schedule->has_timetable && i < schedule->n_firings; i++) {
            struct contract_firing *firing = &schedule->firings[i];
            bool is_due = firing->planned_s * 1000 <= wall_ms || firing->planned_s * 1000 <= saved_ms;
            firing->is_in_doubt |= is_due && !model_firing_is_closed(firing);
        }
    }
}

void model_end_lost_periods(struct contract_model *model)
{
    for (size_t i = 0; model->wall_is_agreed && i < model->n_lost_periods; i++) {
        struct contract_lost_period *period = &model->lost_periods[i];
        if (period->to_ms > model->wall_ms) {
            period->to_ms = model->wall_ms > period->from_ms ? model->wall_ms : period->from_ms;
        }
    }
}

bool model_is_in_doubt(const struct contract_model *model, const struct contract_firing *firing)
{
    bool is_in_doubt = firing->is_in_doubt;
    for (size_t i = 0; firing->trigger == 0 && i < model->n_lost_periods; i++) {
        is_in_doubt |= overlaps(&model->lost_periods[i], firing);
    }
    return is_in_doubt;
}

static bool hides_result(const struct contract_lost_period *period, const struct contract_firing *firing)
{
    bool was_down = model_text_equal(firing->reason, "service_down");
    bool awaited_retry = firing->attempts > 0 && overlaps(period, firing) && firing->ended_wall_ms <= period->to_ms;
    bool was_queued = model_text_equal(firing->reason, "group_full") || model_text_equal(firing->reason, "stage");
    bool was_running = model_text_equal(firing->reason, "holder_lost") && firing->started_wall_ms <= period->to_ms &&
                       firing->ended_wall_ms > period->from_ms;
    bool was_lost = was_running || (was_down && firing->planned_s >= period->from_ms / 1000) ||
                    (was_queued && firing->window_end_ms > period->from_ms);
    return (firing->is_in_doubt && (was_down || awaited_retry)) ||
           (was_lost && firing->planned_s * 1000 <= period->to_ms);
}

struct contract_firing_answer model_ledger_read(const struct contract_model *model,
                                                const struct contract_schedule *schedule,
                                                const struct contract_firing *firing)
{
    struct contract_firing_answer answer = model_ledger_answer(schedule, firing);
    for (size_t i = 0; answer.firing.reason != nullptr && i < model->n_lost_periods; i++) {
        if (hides_result(&model->lost_periods[i], firing)) {
            model_text(answer.message, "result unknown");
        }
    }
    return answer;
}
