/* Whose turn it is in a job or a group: slots, pauses and halts. */
#include "contract_model_private.h"

#include <string.h>

/* The slots of a job, or those of a group. */
struct pool {
    const char *name;
    bool is_group;
};

/* Whether something that `schedule` has under `group` counts in the pool. */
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

/* ---- halts ---- */

static const struct contract_schedule *first_of(const struct contract_schedule *a, const struct contract_schedule *b)
{
    return a == NULL || strcmp(b->id, a->id) < 0 ? b : a;
}

static const struct contract_schedule *halting(const struct contract_model *model, struct pool pool, const char *holder)
{
    const struct contract_schedule *first = NULL;
    for (const struct contract_schedule *at = model->schedules; at < model->schedules + CONTRACT_SCHEDULES; at++) {
        if (at->rolling.halt.token == 0 || !counts_in(pool, at, at->rolling.halt.group)) {
            continue;
        }
        if (model_text_equal(at->rolling.halt.holder, holder)) {
            return NULL;
        }
        first = first_of(first, at);
    }
    return first;
}

static bool is_down(const struct contract_model *model, const struct contract_schedule *member)
{
    const char *host = model_host_of(member);
    return model_count_agents(model, (struct agent_filter){.job = member->id, .host = host, .state = "down"}) > 0 &&
           !model_is_agent(model, member->id, host) && model_drain(model, host) == NULL;
}

static const struct contract_schedule *down_member(const struct contract_model *model, struct pool pool,
                                                   const char *holder)
{
    const struct contract_schedule *first = NULL;
    for (const struct contract_schedule *at = model->schedules; at < model->schedules + CONTRACT_SCHEDULES; at++) {
        const struct contract_constraints *stated = &at->rolling.constraints;
        if (at->rolling.is_member && counts_in(pool, at, stated->halts ? stated->group : "") &&
            !model_text_equal(model_host_of(at), holder) && is_down(model, at)) {
            first = first_of(first, at);
        }
    }
    return first;
}

const char *model_refuse_halted(const struct contract_model *model, const struct contract_command *command,
                                const char *group, struct contract_answer *answer)
{
    const struct contract_constraints in_force = contract_model_in_force(model, command->name);
    const struct pool pools[] = {{.name = in_force.job}, {.name = group, .is_group = true}};
    for (size_t i = 0; i < 2; i++) {
        const struct contract_schedule *cause = halting(model, pools[i], command->body.holder);
        if (cause != NULL) {
            return model_block(
                answer, (struct model_obstacle){"halt", model_job_of(model, cause->id), cause->rolling.halt.holder});
        }
        cause = down_member(model, pools[i], command->body.holder);
        if (cause != NULL && (pools[i].is_group || in_force.halts)) {
            return model_block(
                answer, (struct model_obstacle){"host_down", model_job_of(model, cause->id), model_host_of(cause)});
        }
    }
    return NULL;
}

void model_end_halt(struct contract_model *model, struct contract_schedule *schedule)
{
    struct contract_event *event = model_tell(model, CONTRACT_EVENT_HALT, schedule->id);
    event->halt = schedule->rolling.halt;
    event->is_gone = true;
    schedule->rolling.halt = (struct contract_halt){.token = 0};
    schedule->unused_since_ms = model->now_ms;
}

void model_recover(struct contract_model *model, struct contract_schedule *schedule, const struct contract_run *run)
{
    const struct contract_halt *halt = &schedule->rolling.halt;
    if (halt->token != 0 && halt->token <= run->token && model_text_equal(halt->holder, run->body.holder)) {
        model_end_halt(model, schedule);
        model->counts.recoveries++;
    }
}

void model_recover_job(struct contract_model *model, const struct contract_run *run)
{
    const char *job = model_job_of(model, run->schedule);
    const struct model_schedules all = model_schedules_of(model, job);
    for (size_t i = 0; i < all.n; i++) {
        bool is_plain = all.at[i]->rolling.constraints.job[0] == '\0';
        if (is_plain ||
            (model_text_equal(run->schedule, job) && model_text_equal(model_host_of(all.at[i]), run->body.holder))) {
            model_recover(model, all.at[i], run);
        }
    }
}

static void begin_halt(struct contract_model *model, struct contract_schedule *schedule, const struct contract_run *run)
{
    struct contract_halt *halt = &schedule->rolling.halt;
    bool begins = halt->token == 0;
    if (!begins && !model_text_equal(halt->holder, run->body.holder)) {
        return;
    }
    const struct contract_occurrence *occurrence = model_occurrence(schedule, run->body.occurrence);
    halt->token = run->token;
    halt->reason = occurrence != NULL && occurrence->is_stopped ? "stopped" : model_reason_of(run);
    model_text(halt->holder, run->body.holder);
    model_text(halt->group, run->group);
    if (begins) {
        halt->since_wall_ms = model->wall_ms;
        model_tell(model, CONTRACT_EVENT_HALT, schedule->id)->halt = *halt;
        model->counts.halts++;
    }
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
    if (in_force.halts && !model_run_has_closed(run)) {
        begin_halt(model, schedule, run);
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

static const char *refuse_full(const struct contract_model *model, struct pool pool,
                               const struct contract_group_answer *limit, struct contract_answer *answer)
{
    struct usage usage;
    measure(model, pool, &usage);
    if (usage.n_grants < limit->group.slots) {
        bool is_free = usage.n_grants + usage.n_pauses < limit->group.slots;
        return is_free ? NULL : refuse_pause(usage.first_pause_end_ms - model->now_ms, answer);
    }
    answer->notes.blocked_by = pool.is_group ? NULL : "parallel";
    answer->has_group = true;
    answer->group = *limit;
    answer->group.held = usage.n_grants;
    for (size_t i = 0; i < usage.n_grants && i < CONTRACT_GROUP_HOLDERS; i++) {
        answer->holders[answer->n_holders++] = usage.grants[i];
    }
    return "group_full";
}

const char *model_refuse_turn(const struct contract_model *model, const struct contract_command *command,
                              const char *group, struct contract_answer *answer)
{
    uint64_t pause_end_ms = contract_model_rolling(model, command->name).pause_end_ms;
    if (pause_end_ms > model->now_ms) {
        return refuse_pause(pause_end_ms - model->now_ms, answer);
    }
    const struct contract_constraints in_force = contract_model_in_force(model, command->name);
    struct contract_group_answer limit = {.group = {.slots = in_force.parallel},
                                          .schedules = model_members(model, in_force.job).n};
    model_text(limit.group.name, in_force.job);
    const char *refusal = refuse_full(model, (struct pool){.name = in_force.job}, &limit, answer);
    if (refusal != NULL || group[0] == '\0') {
        return refusal;
    }
    if (in_force.group[0] != '\0' && !model_text_equal(in_force.group, group)) {
        answer->field = "group";
        return "invalid_field";
    }
    REQUIRE(contract_model_group(model, group, &limit));
    return refuse_full(model, (struct pool){.name = group, .is_group = true}, &limit, answer);
}

static uint64_t free_in(const struct contract_model *model, struct pool pool, uint64_t slots)
{
    struct usage usage;
    measure(model, pool, &usage);
    return slots > usage.n_grants + usage.n_pauses ? slots - usage.n_grants - usage.n_pauses : 0;
}

uint64_t contract_model_own_slots(const struct contract_model *model, const char *schedule, bool may_overlap)
{
    const struct contract_schedule *found = model_schedule((struct contract_model *)model, schedule);
    const struct contract_policy *policy = model_policy_of(model, found);
    if (policy != NULL) {
        return policy->slots;
    }
    for (size_t i = 0; found != NULL && i < found->n_runs; i++) {
        if (found->runs[i].has_slot && !found->runs[i].may_overlap) {
            return 1;
        }
    }
    return may_overlap ? 256 : 1;
}

uint64_t contract_model_free_slots(const struct contract_model *model, const char *schedule, bool may_overlap)
{
    const struct contract_schedule *found = model_schedule((struct contract_model *)model, schedule);
    const struct contract_constraints in_force = contract_model_in_force(model, schedule);
    uint64_t slots = contract_model_own_slots(model, schedule, may_overlap);
    uint64_t live = found == NULL ? 0 : model_live(found);
    uint64_t free_slots = slots > live ? slots - live : 0;
    uint64_t of_job = free_in(model, (struct pool){.name = in_force.job}, in_force.parallel);
    char name[CONTRACT_TEXT];
    struct contract_group_answer group;
    contract_model_group_of(model, schedule, name);
    if (name[0] != '\0' && contract_model_group(model, name, &group)) {
        uint64_t of_group = free_in(model, (struct pool){.name = name, .is_group = true}, group.group.slots);
        free_slots = of_group < free_slots ? of_group : free_slots;
    }
    return of_job < free_slots ? of_job : free_slots;
}
