/* Constraints: how hosts declare them, which are in force, and which schedules are members of a rolling job. */
#include "contract_model_private.h"

#include <stdio.h>
#include <string.h>

/* ---- finding ---- */

struct contract_rolling contract_model_rolling(const struct contract_model *model, const char *id)
{
    const struct contract_schedule *schedule = model_schedule((struct contract_model *)model, id);
    return schedule != nullptr ? schedule->rolling : (struct contract_rolling){.is_member = false};
}

const char *model_job_of(const struct contract_model *model, const char *id)
{
    const struct contract_schedule *schedule = model_schedule((struct contract_model *)model, id);
    return schedule != nullptr && schedule->rolling.constraints.job[0] != '\0' ? schedule->rolling.constraints.job : id;
}

const char *model_host_of(const struct contract_schedule *member)
{
    return member->id + strlen(member->rolling.constraints.job) + 1;
}

static struct contract_schedule *next_of_job(const struct contract_model *model, const char *job, const char *after)
{
    const struct contract_schedule *next = nullptr;
    for (const struct contract_schedule *at = model->schedules; at < model->schedules + CONTRACT_SCHEDULES; at++) {
        if (at->rolling.constraints.job[0] != '\0' && model_text_equal(at->rolling.constraints.job, job) &&
            strcmp(at->id, after) > 0 && (next == nullptr || strcmp(at->id, next->id) < 0)) {
            next = at;
        }
    }
    return (struct contract_schedule *)next;
}

struct model_schedules model_members(const struct contract_model *model, const char *job)
{
    struct model_schedules members = {.n = 0};
    for (struct contract_schedule *at = next_of_job(model, job, ""); at != nullptr;
         at = next_of_job(model, job, at->id)) {
        if (at->rolling.is_member) {
            members.at[members.n++] = at;
        }
    }
    return members;
}

struct model_schedules model_schedules_of(const struct contract_model *model, const char *job)
{
    struct model_schedules all = {.at = {model_schedule((struct contract_model *)model, job)}};
    all.n = all.at[0] != nullptr;
    for (struct contract_schedule *at = next_of_job(model, job, ""); at != nullptr;
         at = next_of_job(model, job, at->id)) {
        all.at[all.n++] = at;
    }
    return all;
}

bool model_has_timetabled_member(const struct contract_model *model, const char *job)
{
    const struct model_schedules members = model_members(model, job);
    for (size_t i = 0; i < members.n; i++) {
        if (members.at[i]->has_timetable) {
            return true;
        }
    }
    return false;
}

bool model_is_idle_job(const struct contract_model *model, const char *id)
{
    return model_has_timetabled_member(model, id) && model_count_agents(model, (struct agent_filter){.job = id}) == 0;
}

bool model_is_drained_member(const struct contract_model *model, const struct contract_schedule *schedule)
{
    return schedule->rolling.is_member && model_drain(model, model_host_of(schedule)) != nullptr;
}

/* An agent that has stopped cleanly makes its member absent, like one that is down. */
bool model_is_absent(const struct contract_model *model, const struct contract_schedule *member)
{
    if (!member->rolling.is_member) {
        return false;
    }
    const char *host = model_host_of(member);
    const struct agent_filter missed = {.job = member->id, .host = host};
    return model_count_agents(model, missed) > 0 && !model_is_agent(model, member->id, host) &&
           model_drain(model, host) == nullptr && !model_is_rebooting(model, host);
}

/* ---- in force ---- */

static void fill_gaps(struct contract_constraints *constraints, const struct contract_constraints *from)
{
    if (constraints->group[0] == '\0') {
        model_text(constraints->group, from->group);
    }
    if (constraints->after[0] == '\0') {
        model_text(constraints->after, from->after);
    }
}

static uint32_t count_hosts(const struct contract_model *model, const char *job, uint32_t amount, bool is_percent)
{
    const struct model_schedules members = model_members(model, job);
    uint32_t n_undrained = 0;
    for (size_t i = 0; i < members.n; i++) {
        n_undrained += !model_is_drained_member(model, members.at[i]);
    }
    return is_percent ? n_undrained * amount / 100 : amount;
}

static void limit_parallel(const struct contract_model *model, struct contract_constraints *careful,
                           const struct contract_constraints *stated)
{
    uint32_t n = count_hosts(model, careful->job, stated->parallel, stated->parallel_is_percent);
    if (n < careful->parallel) {
        careful->parallel = n > 1 ? n : 1;
    }
}

static void limit_failures(const struct contract_model *model, struct contract_constraints *careful,
                           const struct contract_constraints *stated)
{
    uint32_t n = count_hosts(model, careful->job, stated->max_failures, stated->max_failures_is_percent);
    if (stated->halts && (!careful->halts || n < careful->max_failures)) {
        careful->halts = true;
        careful->max_failures = n;
    }
}

static bool has_agent(const struct contract_model *model, const struct contract_schedule *member)
{
    return model_count_agents(model, (struct agent_filter){.job = member->id, .host = model_host_of(member)}) > 0;
}

/* Whether an undrained member of the job has an agent that is up. If so, the group and parents of a member without an
 * agent don't apply to the other members. */
static bool is_run_by_agents(const struct contract_model *model, const char *job)
{
    const struct model_schedules members = model_members(model, job);
    for (size_t i = 0; i < members.n; i++) {
        const struct contract_schedule *member = members.at[i];
        if (model_is_agent(model, member->id, model_host_of(member)) && !model_is_drained_member(model, member)) {
            return true;
        }
    }
    return false;
}

static struct contract_constraints merge(const struct contract_model *model, const char *id,
                                         const struct contract_constraints *own)
{
    struct contract_constraints careful = {
        .parallel = CONTRACT_PARALLEL_ALL, .pause_ms = own->pause_ms, .staging = own->staging, .stage = own->stage};
    model_text(careful.job, own->job[0] != '\0' ? own->job : id);
    fill_gaps(&careful, own);
    if (own->job[0] != '\0') {
        limit_parallel(model, &careful, own);
    }
    bool needs_agent = is_run_by_agents(model, careful.job);
    bool is_alone = true;
    for (const struct contract_schedule *at = next_of_job(model, careful.job, ""); at != nullptr;
         at = next_of_job(model, careful.job, at->id)) {
        const struct contract_constraints *stated = &at->rolling.constraints;
        if (at->rolling.is_member || model_live(at) > 0) {
            limit_parallel(model, &careful, stated);
            is_alone = false;
        }
        if (at->rolling.is_member) {
            careful.pause_ms = stated->pause_ms > careful.pause_ms ? stated->pause_ms : careful.pause_ms;
            limit_failures(model, &careful, stated);
        }
        if (at->rolling.is_member && (!needs_agent || has_agent(model, at))) {
            fill_gaps(&careful, stated);
        }
    }
    /* A former member's `max_failures` counts only if a member halts too, or if the job has no member and no grant. */
    if (careful.halts || is_alone) {
        limit_failures(model, &careful, own);
    }
    careful.halts = careful.halts || own->halts;
    return careful;
}

struct contract_constraints contract_model_in_force(const struct contract_model *model, const char *id)
{
    const struct contract_rolling stored = contract_model_rolling(model, id);
    return merge(model, id, &stored.constraints);
}

bool model_is_in_rolling_job(const struct contract_model *model, const char *id)
{
    bool is_rolling = contract_model_rolling(model, id).constraints.job[0] != '\0';
    for (const struct contract_schedule *at = next_of_job(model, id, ""); at != nullptr;
         at = next_of_job(model, id, at->id)) {
        is_rolling |= at->rolling.is_member || model_live(at) > 0;
    }
    return is_rolling;
}

const struct contract_policy *model_policy_of(const struct contract_model *model,
                                              const struct contract_schedule *schedule)
{
    if (schedule == nullptr) {
        return nullptr;
    }
    const char *name = schedule->rolling.constraints.job;
    const struct contract_schedule *job =
        name[0] == '\0' ? nullptr : model_schedule((struct contract_model *)model, name);
    const struct contract_schedule *owner = job != nullptr && job->has_policy ? job : schedule;
    return owner->has_policy ? &owner->policy : nullptr;
}

static size_t length_of_texts(const struct contract_constraints *constraints)
{
    return strlen(constraints->job) + strlen(constraints->group) + strlen(constraints->after);
}

struct model_turn model_turn_begin(const struct contract_model *model, const struct contract_command *command)
{
    const struct contract_rolling stored = contract_model_rolling(model, command->name);
    struct contract_constraints own = stored.constraints;
    if (length_of_texts(&command->constraints) > 0 && model_is_private(model, command)) {
        own = command->constraints;
        fill_gaps(&own, &stored.constraints);
    }
    if (stored.constraints.staging != CONTRACT_UNSTAGED) {
        own.staging = stored.constraints.staging;
        own.stage = stored.constraints.stage;
    }
    struct model_turn turn = {
        .command = command, .in_force = merge(model, command->name, &own), .report = stored.report};
    const struct contract_policy *policy =
        model_policy_of(model, model_schedule((struct contract_model *)model, command->name));
    model_text(turn.group, policy != nullptr && policy->group[0] != '\0' ? policy->group : turn.in_force.group);
    return turn;
}

void contract_model_group_of(const struct contract_model *model, const char *id, char group[CONTRACT_TEXT])
{
    struct contract_command acquire = {.kind = CONTRACT_ACQUIRE};
    model_text(acquire.name, id);
    const struct model_turn turn = model_turn_begin(model, &acquire);
    model_text(group, turn.group);
}

/* ---- leaving ---- */

static void leave(struct contract_model *model, struct contract_schedule *member)
{
    member->rolling.is_member = member->rolling.is_placeholder = false;
    member->unused_since_ms = model->now_ms;
    if (member->has_timetable) {
        model_remove_timetable(model, member);
    }
}

void model_forget_member(struct contract_model *model, struct contract_schedule *member)
{
    const char *job = member->rolling.constraints.job;
    if (model_is_idle_job(model, job) && model_members(model, job).n == 1) {
        model->counts.placeholders++;
        member->rolling.is_placeholder = true;
    } else {
        model->counts.members_forgotten++;
        leave(model, member);
    }
}

bool model_drop_placeholder(struct contract_model *model, const char *job)
{
    const struct model_schedules members = model_members(model, job);
    for (size_t i = 0; i < members.n; i++) {
        if (members.at[i]->rolling.is_placeholder) {
            leave(model, members.at[i]);
            return true;
        }
    }
    return false;
}

void model_drop_unused_groups(struct contract_model *model)
{
    for (struct contract_group *group = model->groups; group < model->groups + CONTRACT_GROUPS; group++) {
        struct contract_group_answer use;
        if (group->is_implicit && contract_model_group(model, group->name, &use) && use.held + use.schedules == 0) {
            *group = (struct contract_group){.slots = 0};
            model->counts.groups_dropped++;
        }
    }
}

/* ---- stating ---- */

bool model_is_private(const struct contract_model *model, const struct contract_command *command)
{
    const struct contract_rolling stored = contract_model_rolling(model, command->name);
    bool joins = command->constraints.job[0] != '\0' && (!stored.is_member || stored.is_placeholder);
    if (joins || command->body.holder[0] == '\0' ||
        model_count_agents(model, (struct agent_filter){.job = command->name, .state = "up"}) == 0) {
        return false;
    }
    return command->kind == CONTRACT_ACQUIRE || !model_is_agent(model, command->name, command->body.holder);
}

bool model_has_constraints(const struct contract_schedule *schedule)
{
    return length_of_texts(&schedule->rolling.constraints) > 0;
}

static bool are_equal(const struct contract_constraints *a, const struct contract_constraints *b)
{
    return model_text_equal(a->job, b->job) && model_text_equal(a->group, b->group) &&
           model_text_equal(a->after, b->after) && a->pause_ms == b->pause_ms && a->parallel == b->parallel &&
           a->halts == b->halts && a->parallel_is_percent == b->parallel_is_percent &&
           a->max_failures == b->max_failures && a->max_failures_is_percent == b->max_failures_is_percent &&
           a->reboots == b->reboots && a->staging == b->staging && a->stage == b->stage;
}

struct model_statement model_statement_of(const struct contract_constraints *constraints)
{
    struct model_statement statement = {""};
    if (constraints->job[0] == '\0' && length_of_texts(constraints) > 0) {
        (void)snprintf(statement.text, sizeof statement.text, "%s %s", constraints->group, constraints->after);
    }
    return statement;
}

static const char *invalid_field(const struct contract_command *command, const struct contract_constraints *stored)
{
    const struct contract_constraints *stated = &command->constraints;
    char id[2 * CONTRACT_TEXT];
    (void)snprintf(id, sizeof id, "%s@%s", stated->job, command->body.holder);
    if (stated->job[0] == '\0') {
        return stored->job[0] != '\0' ? "job" : nullptr;
    }
    if (!model_text_equal(id, command->name)) {
        return "job";
    }
    if (stated->parallel < 1 || (stated->parallel > 10000 && stated->parallel != CONTRACT_PARALLEL_ALL)) {
        return "parallel";
    }
    if (stated->parallel_is_percent && stated->parallel > 100) {
        return "parallel";
    }
    if (stated->max_failures > (stated->max_failures_is_percent ? 100 : 10000) ||
        (stated->max_failures > 0 && !stated->halts)) {
        return "max_failures";
    }
    if (stated->stage > CONTRACT_STAGE_MAX) {
        return "stage";
    }
    return stated->pause_ms > 7 * CONTRACT_DAY_MS ? "pause_ms" : nullptr;
}

void model_provide_group(struct contract_model *model, const char *name)
{
    if (name[0] != '\0' && model_group(model, name) == nullptr) {
        struct contract_group *group = model_group(model, "");
        REQUIRE(group != nullptr);
        *group = (struct contract_group){.slots = 1, .is_implicit = true};
        model_text(group->name, name);
    }
}

static void store(struct contract_model *model, const char *id, const struct contract_constraints *constraints)
{
    struct contract_schedule *schedule = model_schedule_make(model, id);
    model_provide_group(model, constraints->group);
    schedule->unused_since_ms = model->now_ms;
    schedule->rolling.constraints = *constraints;
    if ((!schedule->rolling.is_member || schedule->rolling.is_placeholder)) {
        schedule->rolling.joined_wall_ms = model->wall_ms;
    }
    schedule->rolling.is_member = constraints->job[0] != '\0';
    schedule->rolling.is_placeholder = false;
    schedule->rolling.has_vanished = false;
    bool has_followed = schedule->rolling.is_member && model_follow(model, schedule);
    if (schedule->has_timetable && !has_followed) {
        (void)model_tell(model, CONTRACT_EVENT_TIMETABLE, id);
    }
    (void)model_drop_placeholder(model, model_job_of(model, id));
    model_forget_if_empty(schedule);
    model_drop_unused_groups(model);
}

bool model_state_constraints(struct contract_model *model, const struct contract_command *command,
                             struct contract_answer *answer)
{
    if (!command->has_constraints) {
        return false;
    }
    struct contract_schedule *schedule = model_schedule(model, command->name);
    const struct contract_rolling stored = contract_model_rolling(model, command->name);
    struct contract_constraints wanted = command->constraints;
    bool has_job = wanted.job[0] != '\0';
    if (length_of_texts(&wanted) == 0 && stored.constraints.job[0] != '\0') {
        return false;
    }
    answer->field = invalid_field(command, &stored.constraints);
    if (answer->field != nullptr) {
        answer->code = "invalid_field";
        return false;
    }
    if (model_is_private(model, command)) {
        return false;
    }
    if (!has_job && schedule != nullptr && model_others_state_otherwise(model, schedule, command)) {
        fill_gaps(&wanted, &stored.constraints);
    }
    if (are_equal(&wanted, &stored.constraints) && stored.is_member == has_job && !stored.is_placeholder) {
        return has_job ? model_follow(model, schedule) : model_drop_placeholder(model, command->name);
    }
    bool needs_group = wanted.group[0] != '\0' && model_group(model, wanted.group) == nullptr;
    if (model->no_growth && (needs_group || length_of_texts(&wanted) > length_of_texts(&stored.constraints))) {
        answer->code = "capacity";
        return false;
    }
    store(model, command->name, &wanted);
    return true;
}
