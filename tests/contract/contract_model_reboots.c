/* The firings that planned reboots hold back. */
#include "contract_model_private.h"

#include <string.h>
#include <sys/param.h>

#define HOUR_MS      3600000
#define RETURN_MS    60000
#define GAP_MS       60000
#define RECONNECT_MS 30000
#define GENERATIONS  4

void model_date_reboot(const struct contract_model *model, struct contract_schedule *member, bool begins)
{
    int64_t gap_ms = model->wall_ms - member->rolling.reboot_to_ms;
    bool is_new = member->rolling.reboot_from_ms == 0 || gap_ms < 0 || gap_ms > GAP_MS;
    if (begins && is_new && model->wall_ms > 0) {
        member->rolling.reboot_from_ms = member->rolling.reboot_to_ms = model->wall_ms;
    }
    member->rolling.reboot_to_ms = MAX(member->rolling.reboot_to_ms, model->wall_ms);
}

static bool rebooted_between(const struct contract_schedule *member, int64_t from_ms, int64_t to_ms)
{
    bool lasts = member->rolling.reboot_to_ms >= from_ms;
    for (size_t i = 0; i < member->n_runs; i++) {
        lasts |= member->runs[i].has_slot && member->runs[i].has_reboot;
    }
    return member->id[0] != '\0' && member->rolling.reboot_from_ms != 0 && member->rolling.reboot_from_ms <= to_ms &&
           lasts;
}

static bool was_down_between(const struct contract_model *model, const struct contract_schedule *member,
                             int64_t from_ms, int64_t to_ms)
{
    int64_t lost_ms = 0;
    for (size_t i = model->downtime.n_outages; i-- > 0;) {
        int64_t length_ms = (int64_t)model->downtime.outages[i].lost_ms;
        lost_ms += length_ms;
        int64_t began_ms = model->wall_ms - (int64_t)(model->now_ms - model->downtime.outages[i].at_ms) - lost_ms;
        if (length_ms >= 1000 && length_ms <= HOUR_MS && began_ms <= to_ms &&
            began_ms + length_ms + RECONNECT_MS >= from_ms &&
            rebooted_between(member, began_ms, began_ms + length_ms)) {
            return true;
        }
    }
    return false;
}

static bool runs_on(struct contract_model *model, const char *id, const char *host)
{
    if (!model_text_equal(model_job_of(model, id), id)) {
        return model_text_equal(model_host_of(model_schedule(model, id)), host);
    }
    const struct contract_agent *agents;
    for (size_t i = contract_model_agents(model, &agents); i-- > 0;) {
        if (model_text_equal(agents[i].host, host) && contract_agent_lists(&agents[i], id)) {
            return model_drain(model, host) == nullptr;
        }
    }
    return false;
}

static bool waits_for(struct contract_model *model, const char *id, const struct contract_schedule *member,
                      int generations)
{
    const struct contract_constraints in_force = contract_model_in_force(model, id);
    const struct model_schedules members = model_members(model, in_force.job);
    bool waits = runs_on(model, id, model_host_of(member)) ||
                 (in_force.group[0] != '\0' && model_text_equal(in_force.group, member->rolling.constraints.group));
    for (size_t i = 0; i < members.n; i++) {
        waits |= model_text_equal(model_host_of(members.at[i]), model_host_of(member));
    }
    for (const char *line = in_force.after; !waits && generations > 0 && *line != '\0'; line = strchr(line, '\n') + 1) {
        char parent[CONTRACT_TEXT] = "";
        memcpy(parent, line, strcspn(line, "\n"));
        waits = waits_for(model, parent, member, generations - 1);
    }
    return waits;
}

static bool was_held(struct contract_model *model, const char *id, bool by_others, int64_t from_ms, int64_t to_ms)
{
    for (const struct contract_schedule *at = model->schedules; at < model->schedules + CONTRACT_SCHEDULES; at++) {
        if (at->rolling.reboot_from_ms == 0) {
            continue;
        }
        if (was_down_between(model, at, from_ms, to_ms) ||
            (rebooted_between(at, from_ms, to_ms) &&
             (by_others ? waits_for(model, id, at, GENERATIONS) : runs_on(model, id, model_host_of(at))))) {
            return true;
        }
    }
    return false;
}

static int64_t first_hour_end_ms(const struct contract_firing *firing)
{
    return MIN(firing->planned_s * 1000 + HOUR_MS, firing->window_end_ms);
}

static bool own_host_rebooted(struct contract_model *model, const char *id, const struct contract_firing *firing)
{
    for (const struct contract_schedule *at = model->schedules; at < model->schedules + CONTRACT_SCHEDULES; at++) {
        if (at->rolling.reboot_from_ms != 0 &&
            rebooted_between(at, firing->first_s * 1000, first_hour_end_ms(firing)) &&
            runs_on(model, id, model_host_of(at))) {
            return true;
        }
    }
    return false;
}

static bool has_lost_its_agents(struct contract_model *model, const char *id, int64_t since_ms)
{
    bool is_lost =
        model_count_agents(model, (struct agent_filter){.job = id}) > 0 && !model_is_agent(model, id, nullptr);
    for (const struct contract_schedule *at = model->schedules; at < model->schedules + CONTRACT_SCHEDULES; at++) {
        is_lost = is_lost && !(rebooted_between(at, since_ms, INT64_MAX) && runs_on(model, id, model_host_of(at)));
    }
    return is_lost;
}

static bool has_fault(struct contract_model *model, const char *job, int64_t since_ms)
{
    const struct model_schedules members = model_members(model, job);
    const struct contract_schedule *plain = model_schedule(model, job);
    bool found = members.n == 0 && plain != nullptr &&
                 (model_last_attempt_failed(plain) || has_lost_its_agents(model, job, since_ms));
    for (size_t i = 0; i < members.n; i++) {
        found |= model_is_absent(model, members.at[i]) ||
                 (model_last_attempt_failed(members.at[i]) && !model_is_drained_member(model, members.at[i]));
    }
    return found;
}

static bool follows_fault(struct contract_model *model, const char *id, int64_t since_ms, int generations)
{
    const struct contract_constraints in_force = contract_model_in_force(model, id);
    bool found = false;
    for (const char *line = in_force.after; !found && generations > 0 && *line != '\0'; line = strchr(line, '\n') + 1) {
        char parent[CONTRACT_TEXT] = "";
        memcpy(parent, line, strcspn(line, "\n"));
        found = has_fault(model, parent, since_ms) || follows_fault(model, parent, since_ms, generations - 1);
    }
    return found;
}

static bool was_held_by_fault(struct contract_model *model, const char *id, const struct contract_firing *firing)
{
    int64_t since_ms = MIN(model->wall_ms, firing->window_end_ms) - RETURN_MS;
    return has_lost_its_agents(model, id, since_ms) ||
           (model_text_equal(firing->reason, "dependency") &&
            model_follows_missed_parent(model, id, firing->planned_s)) ||
           (model_text_equal(firing->reason, "stage") && has_fault(model, model_job_of(model, id), since_ms)) ||
           (model_text_equal(firing->reason, "dependency") && follows_fault(model, id, since_ms, GENERATIONS));
}

/* False if a run has blocked the firing, and no reboot since `from_ms` can have delayed or prolonged that run. */
static bool may_follow_late_run(struct contract_model *model, struct contract_schedule *schedule,
                                const struct contract_firing *firing, int64_t from_ms)
{
    const struct contract_run *run = nullptr;
    for (size_t i = schedule->n_runs; i-- > 0;) {
        if (schedule->runs[i].outcome == CONTRACT_RUNNING ||
            schedule->runs[i].ended_wall_ms >= firing->planned_s * 1000) {
            run = &schedule->runs[i];
        }
    }
    bool may_follow = !model_text_equal(firing->reason, "previous_running") || schedule->rolling.constraints.reboots ||
                      run == nullptr;
    const struct contract_firing *trigger = may_follow ? nullptr : model_trigger_named(schedule, run->body.occurrence);
    from_ms = trigger != nullptr ? MAX(from_ms, trigger->planned_s * 1000) : from_ms;
    for (size_t i = 0; !may_follow && i < CONTRACT_SCHEDULES; i++) {
        const struct contract_schedule *member = &model->schedules[i];
        may_follow = was_down_between(model, member, from_ms, run->acquired_wall_ms) ||
                     (rebooted_between(member, from_ms, run->acquired_wall_ms) &&
                      member->rolling.reboot_from_ms >= run->acquired_wall_ms - HOUR_MS &&
                      waits_for(model, schedule->id, member, GENERATIONS));
    }
    return may_follow;
}

void model_blame_reboot(struct contract_model *model, struct contract_schedule *schedule,
                        struct contract_firing *firing)
{
    bool is_ordinary = schedule->rolling.constraints.job[0] == '\0';
    bool is_cooling = model_text_equal(firing->reason, "cooling_down");
    bool by_others = strstr("previous_running group_full hosts_busy dependency stage", firing->reason) != nullptr;
    bool by_own = strstr("nobody_asked service_down rebooting", firing->reason) != nullptr ||
                  (is_ordinary && (is_cooling || strstr("declined drained", firing->reason) != nullptr));
    int64_t period_ms = firing->window_end_ms - firing->planned_s * 1000;
    int64_t back_ms = by_others ? period_ms : 0;
    if (!(by_own || by_others) ||
        !was_held(model, schedule->id, by_others, firing->first_s * 1000 - back_ms, first_hour_end_ms(firing))) {
        return;
    }
    bool was_delayed = (by_others && may_follow_late_run(model, schedule, firing, firing->first_s * 1000 - back_ms)) ||
                       (was_held(model, schedule->id, false, firing->first_s * 1000, first_hour_end_ms(firing)) &&
                        was_held(model, schedule->id, false, firing->window_end_ms - RETURN_MS, firing->window_end_ms));
    firing->is_excused = firing->trigger == 0 && schedule->timetable.definition.window_ms == 0 &&
                         period_ms <= HOUR_MS && was_delayed && !was_held_by_fault(model, schedule->id, firing);
    if (firing->is_excused ||
        (model_text_equal(firing->reason, "nobody_asked") && own_host_rebooted(model, schedule->id, firing))) {
        firing->reason = "rebooting";
    }
}
