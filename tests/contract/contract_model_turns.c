/* The slots and turn pauses of rolling jobs and groups. */
#include "contract_model_private.h"

#include <string.h>

/* The slots of a job, or those of a group. */
struct pool {
    const char *name;
    bool is_group;
};

/* Whether a grant or a turn pause that `schedule` has in `group` uses a slot of the pool. */
static bool counts_in(struct pool pool, const struct contract_schedule *schedule, const char *group)
{
    const char *job = schedule->rolling.constraints.job[0] != '\0' ? schedule->rolling.constraints.job : schedule->id;
    return pool.name[0] != '\0' && model_text_equal(pool.name, pool.is_group ? group : job);
}

const char *model_block(struct contract_answer *answer, struct model_obstacle obstacle)
{
    answer->notes.blocked_by = obstacle.name;
    answer->has_freeze = true;
    answer->freeze = (struct contract_freeze){.is_drain = false};
    model_text(answer->freeze.scope, obstacle.scope);
    model_text(answer->freeze.actor, obstacle.actor);
    return "frozen";
}

void model_end_turn(struct contract_model *model, struct contract_schedule *schedule, const struct contract_run *run)
{
    if (!model_run_counts(run)) {
        return;
    }
    const struct contract_constraints in_force = contract_model_in_force(model, schedule->id);
    uint64_t pause_ms = in_force.pause_ms;
    for (const struct contract_schedule *at = model->schedules; at < model->schedules + CONTRACT_SCHEDULES; at++) {
        const struct contract_constraints *stated = &at->rolling.constraints;
        if (at->rolling.is_member && stated->pause_ms > pause_ms &&
            counts_in((struct pool){.name = run->group, .is_group = true}, at, stated->group)) {
            pause_ms = stated->pause_ms;
        }
    }
    if (pause_ms > 0) {
        schedule->rolling.pause_end_ms = model->now_ms + pause_ms;
        model_text(schedule->rolling.pause_group, run->group);
    }
    bool is_waived = run->token <= schedule->rolling.waived_token;
    if (in_force.halts && !model_run_has_closed(run)) {
        model->counts.waivers += is_waived;
        if (!is_waived) {
            model_begin_halt(model, schedule, run);
        }
    }
}

/* ---- slots ---- */

struct usage {
    const struct contract_run *grants[CONTRACT_GRANTS];
    size_t n_grants;
    size_t n_pauses;
    uint64_t first_pause_end_ms;
};

/* The grants of plain JOB come first, then the oldest. */
static bool is_listed_before(struct pool pool, const struct contract_run *a, const struct contract_run *b)
{
    bool is_plain = model_text_equal(a->schedule, pool.name);
    return !pool.is_group && is_plain != model_text_equal(b->schedule, pool.name) ? is_plain : a->token < b->token;
}

static void measure(const struct contract_model *model, struct pool pool, struct usage *usage)
{
    usage->n_grants = usage->n_pauses = 0;
    usage->first_pause_end_ms = UINT64_MAX;
    for (const struct contract_schedule *at = model->schedules; at < model->schedules + CONTRACT_SCHEDULES; at++) {
        uint64_t end_ms = at->rolling.pause_end_ms;
        if (end_ms > model->now_ms && counts_in(pool, at, at->rolling.pause_group)) {
            usage->n_pauses++;
            usage->first_pause_end_ms = end_ms < usage->first_pause_end_ms ? end_ms : usage->first_pause_end_ms;
        }
        for (const struct contract_run *run = at->runs; run < at->runs + at->n_runs; run++) {
            if (!run->has_slot || !counts_in(pool, at, run->group)) {
                continue;
            }
            size_t i = usage->n_grants++;
            for (; i > 0 && is_listed_before(pool, run, usage->grants[i - 1]); i--) {
                usage->grants[i] = usage->grants[i - 1];
            }
            usage->grants[i] = run;
        }
    }
}

size_t model_group_held(const struct contract_model *model, const char *name)
{
    struct usage usage;
    measure(model, (struct pool){.name = name, .is_group = true}, &usage);
    return usage.n_grants;
}

static const char *refuse_pause(uint64_t left_ms, struct contract_answer *answer)
{
    answer->notes.blocked_by = "pause";
    answer->cool_ms = left_ms;
    return "cooling_down";
}

static const char *show_full(const struct contract_model *model, struct pool pool,
                             const struct contract_group_answer *limit, struct contract_answer *answer)
{
    struct usage usage;
    measure(model, pool, &usage);
    answer->has_group = true;
    answer->group = *limit;
    answer->group.held = usage.n_grants;
    for (size_t i = 0; i < usage.n_grants && i < CONTRACT_GROUP_HOLDERS; i++) {
        answer->holders[answer->n_holders++] = usage.grants[i];
    }
    return "group_full";
}

const char *model_wait_in_job(const struct contract_model *model, const struct model_turn *turn, const char *obstacle,
                              struct contract_answer *answer)
{
    const char *job = turn->in_force.job;
    uint32_t parallel = turn->in_force.parallel;
    struct contract_group_answer limit = {.group = {.slots = parallel == CONTRACT_PARALLEL_ALL ? 10000 : parallel},
                                          .schedules = model_members(model, job).n};
    model_text(limit.group.name, job);
    answer->notes.blocked_by = obstacle;
    return show_full(model, (struct pool){.name = job}, &limit, answer);
}

/* Returns the job's usable slots. Each host that reboots for another job takes one, or all of them if its absence
 * could halt this job. */
static uint64_t slots_of_job(const struct contract_model *model, const struct contract_constraints *in_force)
{
    uint64_t n_reboots = model_count_reboots(model, in_force->job);
    return n_reboots >= in_force->parallel || (in_force->halts && n_reboots > 0) ? 0 : in_force->parallel - n_reboots;
}

/* Returns the group. A missing group is shown with one slot, because the grant would create it so. */
static struct contract_group_answer group_named(const struct contract_model *model, const char *name)
{
    struct contract_group_answer group = {.group = {.slots = 1}};
    (void)contract_model_group(model, name, &group);
    return group;
}

static const char *refuse_job_slot(const struct contract_model *model, const struct model_turn *turn,
                                   struct contract_answer *answer)
{
    const char *job = turn->in_force.job;
    uint64_t slots = slots_of_job(model, &turn->in_force);
    struct usage usage;
    measure(model, (struct pool){.name = job}, &usage);
    if (usage.n_grants >= slots) {
        return model_wait_in_job(model, turn, model_count_reboots(model, job) > 0 ? "reboot" : "parallel", answer);
    }
    bool is_free = usage.n_grants + usage.n_pauses < slots;
    return is_free ? nullptr : refuse_pause(usage.first_pause_end_ms - model->now_ms, answer);
}

static const char *refuse_group_slot(const struct contract_model *model, const char *name,
                                     struct contract_answer *answer)
{
    const struct pool pool = {.name = name, .is_group = true};
    const struct contract_group_answer limit = group_named(model, name);
    struct usage usage;
    measure(model, pool, &usage);
    if (usage.n_grants >= limit.group.slots) {
        return show_full(model, pool, &limit, answer);
    }
    bool is_free = usage.n_grants + usage.n_pauses < limit.group.slots;
    return is_free ? nullptr : refuse_pause(usage.first_pause_end_ms - model->now_ms, answer);
}

const char *model_refuse_slots(const struct contract_model *model, const struct model_turn *turn,
                               struct contract_answer *answer)
{
    uint64_t pause_end_ms = contract_model_rolling(model, turn->command->name).pause_end_ms;
    if (pause_end_ms > model->now_ms) {
        return refuse_pause(pause_end_ms - model->now_ms, answer);
    }
    const char *refusal = refuse_job_slot(model, turn, answer);
    if (refusal != nullptr || turn->group[0] == '\0') {
        return refusal;
    }
    if (turn->in_force.group[0] != '\0' && !model_text_equal(turn->in_force.group, turn->group)) {
        answer->field = "group";
        return "invalid_field";
    }
    return refuse_group_slot(model, turn->group, answer);
}

static uint64_t free_in(const struct contract_model *model, struct pool pool, uint64_t slots)
{
    struct usage usage;
    measure(model, pool, &usage);
    return slots > usage.n_grants + usage.n_pauses ? slots - usage.n_grants - usage.n_pauses : 0;
}

uint64_t model_free_job_slots(const struct contract_model *model, const struct model_turn *turn)
{
    return free_in(model, (struct pool){.name = turn->in_force.job}, slots_of_job(model, &turn->in_force));
}

uint64_t model_free_group_slots(const struct contract_model *model, const char *group)
{
    return group[0] == '\0'
               ? UINT64_MAX
               : free_in(model, (struct pool){.name = group, .is_group = true}, group_named(model, group).group.slots);
}

static uint64_t free_shared_slots(const struct contract_model *model, const struct model_turn *turn)
{
    uint64_t of_job = model_free_job_slots(model, turn);
    uint64_t of_group = model_free_group_slots(model, turn->group);
    return of_job < of_group ? of_job : of_group;
}

uint64_t contract_model_own_slots(const struct contract_model *model, const char *schedule, bool may_overlap)
{
    const struct contract_schedule *found = model_schedule((struct contract_model *)model, schedule);
    const struct contract_policy *policy = model_policy_of(model, found);
    if (policy != nullptr) {
        return policy->slots;
    }
    for (size_t i = 0; found != nullptr && i < found->n_runs; i++) {
        if (found->runs[i].has_slot && !found->runs[i].may_overlap) {
            return 1;
        }
    }
    return may_overlap ? 256 : 1;
}

uint64_t contract_model_free_slots(const struct contract_model *model, const char *schedule, bool may_overlap)
{
    const struct contract_schedule *found = model_schedule((struct contract_model *)model, schedule);
    struct model_turn turn = {.in_force = contract_model_in_force(model, schedule)};
    contract_model_group_of(model, schedule, turn.group);
    uint64_t slots = contract_model_own_slots(model, schedule, may_overlap);
    uint64_t live = found == nullptr ? 0 : model_live(found);
    uint64_t own = slots > live ? slots - live : 0;
    uint64_t shared = free_shared_slots(model, &turn);
    return shared < own ? shared : own;
}
