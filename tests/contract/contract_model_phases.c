/* The phases of a grant, and hosts that reboot. The model leaves out the sequence numbers of requests, and hosts that
 * also run a node. */
#include "contract_model_private.h"

static bool host_has(const struct contract_model *model, const char *host,
                     bool (*matches)(const struct contract_schedule *, const struct contract_run *))
{
    for (const struct contract_schedule *at = model->schedules; at < model->schedules + CONTRACT_SCHEDULES; at++) {
        for (const struct contract_run *run = at->runs; run < at->runs + at->n_runs; run++) {
            if (run->has_slot && matches(at, run) && model_text_equal(run->body.holder, host)) {
                return true;
            }
        }
    }
    return false;
}

static bool is_reboot(const struct contract_schedule *schedule, const struct contract_run *run)
{
    (void)schedule;
    return run->has_reboot;
}

static bool is_rebooting_phase(const char *phase)
{
    return phase != nullptr && model_text_equal(phase, "rebooting");
}

static bool is_waiting(const struct contract_run *run)
{
    return run->phase != nullptr && model_text_equal(run->phase, "waiting_to_reboot");
}

/* Whether a reboot should wait for this lock: the reboot would interrupt its run, and the lock ends by itself. */
static bool is_work(const struct contract_schedule *schedule, const struct contract_run *run)
{
    return !is_rebooting_phase(run->phase) && !is_waiting(run) && !run->body.is_endless && !model_is_notifier(schedule);
}

bool model_is_rebooting(const struct contract_model *model, const char *host)
{
    return host_has(model, host, is_reboot);
}

size_t model_count_reboots(const struct contract_model *model, const char *job)
{
    const struct model_schedules members = model_members(model, job);
    size_t n = 0;
    for (size_t i = 0; i < members.n; i++) {
        const struct contract_schedule *member = members.at[i];
        n += model_live(member) == 0 && !model_is_drained_member(model, member) &&
             model_is_rebooting(model, model_host_of(member));
    }
    return n;
}

static bool has_reboot_slot(const struct contract_model *model, const struct contract_run *run,
                            struct contract_group_answer *reboots)
{
    const struct model_schedules members = model_members(model, model_job_of(model, run->schedule));
    *reboots = (struct contract_group_answer){
        .group = {.slots = contract_model_in_force(model, run->schedule).parallel}, .schedules = members.n};
    for (size_t i = 0; i < members.n; i++) {
        reboots->held += model_is_rebooting(model, model_host_of(members.at[i]));
    }
    return reboots->held < reboots->group.slots || model_is_rebooting(model, run->body.holder);
}

static bool may_reboot(const struct contract_model *model, const struct contract_run *run,
                       struct contract_answer *answer)
{
    const struct contract_rolling rolling = contract_model_rolling(model, run->schedule);
    if (rolling.constraints.job[0] == '\0') {
        answer->code = "invalid_field";
        answer->field = "phase";
        return false;
    }
    struct contract_group_answer reboots;
    if (has_reboot_slot(model, run, &reboots)) {
        return true;
    }
    model_text(reboots.group.name, rolling.constraints.job);
    answer->code = "group_full";
    answer->notes.blocked_by = "reboot";
    answer->has_group = true;
    answer->group = reboots;
    return false;
}

static bool is_paused(struct contract_model *model, const struct contract_run *run)
{
    const struct contract_firing *trigger =
        model_trigger_named(model_schedule(model, run->schedule), run->body.occurrence);
    return (trigger == nullptr || !trigger->is_forced) && model_freeze_of(model, run->schedule) != nullptr;
}

static void set_phase(const struct contract_model *model, struct contract_run *run, const char *phase)
{
    if (phase != nullptr && (run->phase == nullptr || !model_text_equal(run->phase, phase))) {
        run->phase = phase;
        run->phase_wall_ms = model->wall_ms;
    }
}

bool model_enter_phase(struct contract_model *model, struct contract_run *run, const char *phase,
                       struct contract_answer *answer)
{
    if (!is_rebooting_phase(phase)) {
        set_phase(model, run, phase);
        return true;
    }
    if (!is_waiting(run) && !may_reboot(model, run, answer)) {
        return false;
    }
    struct contract_group_answer reboots;
    bool must_wait = is_paused(model, run) || !has_reboot_slot(model, run, &reboots);
    if (must_wait && !run->has_reboot) {
        set_phase(model, run, "waiting_to_reboot");
    } else {
        set_phase(model, run, phase);
        model->counts.reboots += !run->has_reboot;
        run->has_reboot = true;
    }
    answer->awaits_locks = must_wait || host_has(model, run->body.holder, is_work);
    return true;
}
