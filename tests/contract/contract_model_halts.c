/* Halts: whether failed or absent hosts keep the others of a job or a group from starting, and when a halt begins and ends. */
#include "contract_model_private.h"

#include <string.h>

/* The hosts of a job or a group that keep `holder` from starting. */
struct causes {
    const char *holder;
    const struct contract_schedule *failed; /* the first failed schedule by id; NULL: none */
    /* The first absent one, preferring a host that is down to one that stopped. */
    const struct contract_schedule *absent;
    size_t n_failed;
    bool has_holder_failed;
};

static bool is_down(const struct contract_model *model, const struct contract_schedule *member)
{
    const struct agent_filter down = {.job = member->id, .host = model_host_of(member), .state = "down"};
    return model_count_agents(model, down) > 0;
}

static bool is_of_job(const struct contract_schedule *schedule, const char *job)
{
    const char *named = schedule->rolling.constraints.job;
    return model_text_equal(named[0] != '\0' ? named : schedule->id, job);
}

static bool is_missed_by(const struct contract_model *model, const struct contract_schedule *member, const char *holder)
{
    return model_is_absent(model, member) && !model_text_equal(model_host_of(member), holder);
}

static void add_failed(struct causes *causes, const struct contract_schedule *schedule)
{
    causes->n_failed++;
    if (causes->failed == nullptr || strcmp(schedule->id, causes->failed->id) < 0) {
        causes->failed = schedule;
    }
}

static void add_absent(const struct contract_model *model, struct causes *causes,
                       const struct contract_schedule *member)
{
    const struct contract_schedule *first = causes->absent;
    if (first == nullptr || (is_down(model, member) != is_down(model, first) ? is_down(model, member)
                                                                             : strcmp(member->id, first->id) < 0)) {
        causes->absent = member;
    }
}

bool contract_model_continues(const struct contract_model *model, const struct contract_constraints *in_force)
{
    return !in_force->halts && model_members(model, in_force->job).n > 0;
}

size_t model_count_out(const struct contract_model *model, const struct contract_constraints *in_force,
                       const char *holder)
{
    const struct model_schedules all = model_schedules_of(model, in_force->job);
    size_t n = 0;
    for (size_t i = 0; i < all.n; i++) {
        n += all.at[i]->rolling.halt.token != 0 || (in_force->halts && is_missed_by(model, all.at[i], holder));
    }
    return contract_model_continues(model, in_force) ? 0 : n;
}

static struct causes causes_in_job(const struct contract_model *model, const struct model_turn *turn)
{
    const struct contract_constraints *in_force = &turn->in_force;
    const struct model_schedules all = model_schedules_of(model, in_force->job);
    struct causes causes = {.holder = turn->command->body.holder};
    if (model_count_out(model, in_force, causes.holder) <= in_force->max_failures) {
        return causes;
    }
    for (size_t i = 0; i < all.n; i++) {
        if (all.at[i]->rolling.halt.token != 0) {
            add_failed(&causes, all.at[i]);
            causes.has_holder_failed |= model_text_equal(all.at[i]->rolling.halt.holder, causes.holder);
        }
        if (in_force->halts && is_missed_by(model, all.at[i], causes.holder)) {
            add_absent(model, &causes, all.at[i]);
        }
    }
    causes.failed = causes.n_failed > in_force->max_failures ? causes.failed : nullptr;
    return causes;
}

/* Whether the schedule's failure or absence can halt the turn's group. It must belong to another job, and that job must
 * itself be halted. */
static bool reaches_group(const struct contract_model *model, const struct contract_schedule *schedule,
                          const struct model_turn *turn)
{
    const struct contract_constraints other = contract_model_in_force(model, model_job_of(model, schedule->id));
    return !is_of_job(schedule, turn->in_force.job) &&
           model_count_out(model, &other, turn->command->body.holder) > other.max_failures;
}

static struct causes causes_in_group(const struct contract_model *model, const struct model_turn *turn)
{
    struct causes causes = {.holder = turn->command->body.holder};
    for (size_t i = 0; i < CONTRACT_SCHEDULES && turn->group[0] != '\0'; i++) {
        const struct contract_schedule *at = &model->schedules[i];
        const struct contract_constraints *stated = &at->rolling.constraints;
        if (model_text_equal(at->rolling.halt.group, turn->group)) {
            causes.has_holder_failed |= model_text_equal(at->rolling.halt.holder, causes.holder);
            if (reaches_group(model, at, turn)) {
                add_failed(&causes, at);
            }
        }
        if (stated->halts && model_text_equal(stated->group, turn->group) && is_missed_by(model, at, causes.holder) &&
            reaches_group(model, at, turn)) {
            add_absent(model, &causes, at);
        }
    }
    return causes;
}

/* Returns the refusal for these causes, or NULL. A host that has failed may retry. */
static const char *refuse_for(const struct contract_model *model, struct causes causes, struct contract_answer *answer)
{
    if (causes.failed != nullptr && !causes.has_holder_failed) {
        return model_block(answer, (struct model_obstacle){"halt", model_job_of(model, causes.failed->id),
                                                           causes.failed->rolling.halt.holder});
    }
    if (causes.absent != nullptr && !causes.has_holder_failed) {
        return model_block(answer, (struct model_obstacle){"host_down", model_job_of(model, causes.absent->id),
                                                           model_host_of(causes.absent)});
    }
    return nullptr;
}

const char *model_refuse_halted(const struct contract_model *model, const struct model_turn *turn,
                                struct contract_answer *answer)
{
    const char *refusal = refuse_for(model, causes_in_job(model, turn), answer);
    return refusal != nullptr ? refusal : refuse_for(model, causes_in_group(model, turn), answer);
}

/* ---- beginning and ending ---- */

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

void model_begin_halt(struct contract_model *model, struct contract_schedule *schedule, const struct contract_run *run)
{
    struct contract_halt *halt = &schedule->rolling.halt;
    bool begins = halt->token == 0;
    if (!begins && !model_text_equal(halt->holder, run->body.holder)) {
        return;
    }
    const struct contract_occurrence *occurrence = model_occurrence(schedule, run->body.occurrence);
    halt->token = run->token;
    halt->reason = occurrence != nullptr && occurrence->is_stopped ? "stopped" : model_reason_of(run);
    model_text(halt->holder, run->body.holder);
    model_text(halt->group, run->group);
    if (begins) {
        halt->since_wall_ms = model->wall_ms;
        model_tell(model, CONTRACT_EVENT_HALT, schedule->id)->halt = *halt;
        model->counts.halts++;
    }
}
