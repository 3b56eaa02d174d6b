/* The special rules for the first 10 s of a job with stages, while its hosts are still joining. */
#include "contract_model_private.h"

enum { ROLLOUT_MS = 10000 };

/* The member that joined first, if these rules apply to the schedule; else NULL. */
static const struct contract_schedule *first_member(const struct contract_model *model, const char *id)
{
    const struct contract_rolling own = contract_model_rolling(model, id);
    if (own.constraints.job[0] == '\0' ||
        model_count_agents(model, (struct agent_filter){.job = id, .state = "up"}) == 0) {
        return nullptr;
    }
    const struct model_schedules members = model_members(model, own.constraints.job);
    const struct contract_schedule *first = nullptr;
    bool has_stages = false;
    for (size_t i = 0; i < members.n; i++) {
        first = first == nullptr || members.at[i]->rolling.joined_wall_ms < first->rolling.joined_wall_ms
                    ? members.at[i]
                    : first;
        has_stages |= members.at[i]->rolling.constraints.staging != CONTRACT_UNSTAGED;
    }
    int64_t age_ms = has_stages ? model->wall_ms - first->rolling.joined_wall_ms : ROLLOUT_MS;
    return age_ms >= 0 && age_ms < ROLLOUT_MS ? first : nullptr;
}

static bool has_yet_to_ask(const struct contract_model *model, const struct contract_schedule *member,
                           const struct contract_firing *round)
{
    for (const struct contract_firing *at = member->firings; at < member->firings + member->n_firings; at++) {
        if (at->trigger == 0 && !at->is_ahead && !at->is_unplanned && at->planned_s >= round->planned_s) {
            return false;
        }
    }
    return round->trigger == 0 && member->has_timetable && !model_is_absent(model, member) &&
           !model_is_drained_member(model, member);
}

const char *model_refuse_rollout(const struct contract_model *model, const struct model_turn *turn,
                                 struct contract_answer *answer)
{
    const struct contract_schedule *first =
        turn->follows_stages && turn->command->is_provisional ? first_member(model, turn->command->name) : nullptr;
    if (first == nullptr) {
        return nullptr;
    }
    const struct model_schedules members = model_members(model, turn->in_force.job);
    size_t n_awaited = model_count_agents(model, (struct agent_filter){.state = "up"});
    for (size_t i = 0; i < members.n; i++) {
        const struct contract_schedule *member = members.at[i];
        if (!member->rolling.is_placeholder) {
            n_awaited -= model_count_agents(model, (struct agent_filter){.host = model_host_of(member), .state = "up"});
        }
        n_awaited += !model_text_equal(member->id, turn->command->name) && has_yet_to_ask(model, member, &turn->round);
    }
    if (n_awaited == 0) {
        return nullptr;
    }
    answer->notes.blocked_by = "pause";
    answer->cool_ms = (uint64_t)(first->rolling.joined_wall_ms + ROLLOUT_MS - model->wall_ms);
    return "cooling_down";
}

static bool can_take(struct contract_schedule *schedule, const struct contract_firing *trigger)
{
    char name[CONTRACT_TEXT];
    size_t n_open = 0;
    contract_firing_name(trigger, name);
    for (const struct contract_firing *at = schedule->firings; at < schedule->firings + schedule->n_firings; at++) {
        n_open += at->trigger != 0 && (model_firing_is(at, "open") || model_firing_is(at, "running"));
    }
    return n_open < CONTRACT_TRIGGERS && model_ledger_find(schedule, name) == nullptr;
}

void model_join_triggers(struct contract_model *model, const char *id)
{
    const struct contract_schedule *first = model->no_growth ? nullptr : first_member(model, id);
    struct contract_schedule *schedule = model_schedule(model, id);
    for (size_t i = 0; first != nullptr && i < first->n_firings; i++) {
        const struct contract_firing *at = &first->firings[i];
        bool is_for_all = at->trigger != 0 && !at->is_solo && at->continues_s == 0;
        bool is_stopped = at->reason != nullptr &&
                          (model_text_equal(at->reason, "cancelled") || model_text_equal(at->reason, "stopped"));
        if (!is_for_all || is_stopped || at->planned_s < first->rolling.joined_wall_ms / 1000 ||
            !can_take(schedule, at)) {
            continue;
        }
        struct contract_firing firing = model_ledger_planned(schedule, at->planned_s, at->planned_s + 3600);
        firing.trigger = at->trigger;
        firing.rerun_of_s = at->rerun_of_s;
        firing.is_forced = at->is_forced;
        model_text(firing.key, at->key);
        model_tell(model, CONTRACT_EVENT_TRIGGERED, id)->firing =
            model_ledger_answer(schedule, model_ledger_add(schedule, &firing));
        model_ledger_tidy(model, schedule);
    }
}
