/* Draws the stages, reboots and tolerated failures of a rolling test. The hosts' job files change with every *stretch*
 * of STRETCH_STEPS steps, so that each seed covers all kinds of stages and limits. The commands here are those of
 * well-behaved hosts; without them, few rounds would reach a second stage. */
#include "contract_draw_private.h"

#include <string.h>

#define STRETCH_STEPS 700u
#define RELOAD_STEPS  60u  /* the first steps of a stretch, in which agents declare their new files */
#define LEADER_STEPS  250u /* the host that reports the highest stage changes this often */

static uint32_t stretch_of(const struct contract_draw *draw)
{
    return draw->n_steps / STRETCH_STEPS + (uint32_t)draw->busy;
}

/* Whether `roll` and `fix` run side by side in this stretch, so that their reboots overlap. */
static bool runs_both_jobs(const struct contract_draw *draw)
{
    return stretch_of(draw) % 4 == 1;
}

static uint32_t host_number(const struct contract_command *command)
{
    return (uint32_t)(command->name[strlen(command->name) - 1] - '0');
}

/* ---- constraints and reports ---- */

static void draw_dissent(struct contract_draw *draw, struct contract_constraints *constraints)
{
    static const uint32_t stages[] = {0, 1, 2, CONTRACT_STAGE_MAX, CONTRACT_STAGE_MAX + 1};
    static const uint32_t amounts[] = {0, 1, 1, 2, 50, 67, 101, 10001};
    constraints->staging = (enum contract_staging)below(draw, 3);
    constraints->stage = constraints->staging == CONTRACT_STAGE_FIXED ? PICK(draw, stages) : 0;
    constraints->max_failures = constraints->halts || percent(draw, 5) ? PICK(draw, amounts) : 0;
    constraints->max_failures_is_percent = constraints->max_failures > 0 && percent(draw, 50);
    if (percent(draw, 30)) {
        constraints->parallel = PICK(draw, amounts);
        constraints->parallel_is_percent = true;
    }
}

void draw_round_constraints(struct contract_draw *draw, struct contract_command *command)
{
    struct contract_constraints *constraints = &command->constraints;
    uint32_t stretch = stretch_of(draw);
    constraints->staging = (enum contract_staging)((stretch + strlen(constraints->job)) % 3);
    if (constraints->staging == CONTRACT_STAGE_FIXED) { /* one or two hosts are in the first stage */
        constraints->stage = host_number(command) > stretch % 2 ? 2 : 1;
    }
    if (constraints->halts && stretch % 5 >= 2) {
        constraints->max_failures_is_percent = stretch % 5 == 4;
        constraints->max_failures = constraints->max_failures_is_percent ? 34 : 1;
    }
    if (runs_both_jobs(draw)) {
        copy_text(constraints->group, "");
        constraints->parallel = 1;
        constraints->staging = CONTRACT_UNSTAGED;
        constraints->stage = 0;
    }
    if (stretch % 4 == 3) {
        constraints->parallel = 67;
        constraints->parallel_is_percent = true;
    }
    constraints->reboots = stretch % 2 == 0;
    if (percent(draw, draw->dissent_percent / 2)) {
        draw_dissent(draw, constraints);
    }
}

void draw_round_request(struct contract_draw *draw, struct contract_command *acquire)
{
    if (strchr(acquire->name, '@') == nullptr) {
        return;
    }
    acquire->wait_age = (enum contract_wait_age)below(draw, 3);
    acquire->has_stage = percent(draw, acquire->constraints.staging == CONTRACT_STAGE_REPORTED ? 95 : 20);
    if (acquire->has_stage) {
        acquire->stage = host_number(acquire) == draw->n_steps / LEADER_STEPS % draw->holders ? 2 : 1;
    }
}

/* ---- commands ---- */

/* Draws an acquire for an open trigger or for the current round. */
static void draw_turn(struct contract_draw *draw, const struct contract_model *model, struct contract_command *command)
{
    struct contract_timetable_answer timetable;
    if (runs_both_jobs(draw)) { /* two hosts, each of which is also a member of the other job */
        copy_text(command->name, percent(draw, 50) ? "fix@host-0" : "roll@host-1");
    }
    draw_rolling_acquire(draw, model, command);
    if (command->body.is_endless) {
        return;
    }
    struct contract_firing firing = {.planned_s = draw->time.wall_ms / 1000 / PERIOD_S * PERIOD_S};
    if (contract_model_timetable(model, command->name, &timetable) && timetable.n_triggers > 0 && percent(draw, 50)) {
        firing = timetable.triggers[0].firing;
    }
    contract_firing_name(&firing, command->body.occurrence);
    command->body.wants_firing = false;
    draw_rolling_facts(draw, model, command);
}

/* Draws a tick, preferably for a timetable that is due. */
static void draw_due_tick(struct contract_draw *draw, const struct contract_model *model,
                          struct contract_command *command)
{
    struct contract_timetable_answer timetable;
    for (int tries = 0; tries < 8; tries++) {
        if (contract_model_timetable(model, command->name, &timetable) &&
            timetable.due_s * 1000 <= draw->time.wall_ms) {
            break;
        }
        copy_text(command->name, draw_rolling_schedule(draw));
    }
    command->kind = CONTRACT_TICK;
    draw_tick(draw, model, command);
}

/* Draws a declaration as the schedule's agent would send it. */
static void draw_put(struct contract_draw *draw, const struct contract_model *model, struct contract_command *command)
{
    const char *at = strchr(command->name, '@');
    command->kind = CONTRACT_PUT_TIMETABLE;
    write_text(command->body.holder, "host-", at != nullptr ? host_number(command) : below(draw, draw->holders));
    draw_declaration(draw, model, command, 0);
    draw_rolling_put(draw, model, command);
}

/* Returns a random live grant, or NULL. While both jobs run, only members' grants qualify, and there must be at
 * least two. */
static const struct contract_run *draw_live_grant(struct contract_draw *draw, const struct contract_model *model)
{
    const char *ids[CONTRACT_SCHEDULES];
    const struct contract_run *grants[CONTRACT_SCHEDULES];
    const struct contract_run *holders[CONTRACT_SLOTS];
    size_t n = 0;
    for (size_t i = contract_model_schedules(model, ids); i > 0; i--) {
        if (contract_model_holders(model, ids[i - 1], holders) > 0 &&
            (!runs_both_jobs(draw) || strchr(ids[i - 1], '@') != nullptr)) {
            grants[n++] = holders[0];
        }
    }
    return n < (runs_both_jobs(draw) ? 2 : 1) ? nullptr : grants[below(draw, n)];
}

/* Advances a live grant: draws a renewal with a new phase, a successful release, or a resume of its holder. */
static void draw_progress(struct contract_draw *draw, const struct contract_model *model, const uint32_t *granted_by,
                          struct contract_step *step)
{
    struct contract_command *command = &step->command;
    const struct contract_run *run = draw_live_grant(draw, model);
    if (run == nullptr) {
        draw_turn(draw, model, command);
        return;
    }
    if (percent(draw, 6)) {
        command->kind = CONTRACT_RESUME;
        copy_text(command->name, run->schedule);
        copy_text(command->body.holder, run->body.holder);
        return;
    }
    step->granted_by[0] = step_of(model, granted_by, run->token);
    if (!runs_both_jobs(draw) && percent(draw, 50)) {
        command->kind = CONTRACT_RELEASE;
        command->token = run->token;
        command->outcome = CONTRACT_SUCCEEDED;
        copy_text(command->name, run->schedule);
        return;
    }
    command->kind = CONTRACT_RENEW;
    command->n_renewals = 1;
    command->renewals[0] =
        (struct contract_renewal){.token = run->token, .phase = percent(draw, 75) ? "rebooting" : "verifying"};
    copy_text(command->renewals[0].schedule, run->schedule);
}

/* Picks an agent that is not up, and draws its heartbeat or the removal of its host. */
static void draw_repair(struct contract_draw *draw, const struct contract_model *model,
                        struct contract_command *command)
{
    const struct contract_agent *agents;
    for (size_t i = contract_model_agents(model, &agents); i > 0; i--) {
        if (strcmp(agents[i - 1].state, "up") != 0) {
            command->kind = percent(draw, 30) ? CONTRACT_HEARTBEAT : CONTRACT_FORGET_HOST;
            command->presence.report = agents[i - 1].report;
            copy_text(command->name, agents[i - 1].host);
            copy_text(command->presence.agent, agents[i - 1].name);
            return;
        }
    }
    draw_turn(draw, model, command);
}

/* Draws a trigger of `child` or of a parent, so that the child's triggers often follow one of the parent's. */
static void draw_trigger(struct contract_draw *draw, struct contract_command *command)
{
    static const char *const jobs[] = {"child", "child", "roll", "solo"};
    command->kind = CONTRACT_TRIGGER;
    copy_text(command->name, PICK(draw, jobs));
    write_text(command->key, "trigger-key-", draw->keys++);
    if (percent(draw, 40)) {
        command->rerun_of_s = (draw->time.wall_ms / 1000 / (2 * PERIOD_S) - 1) * 2 * PERIOD_S;
    } else {
        command->is_for_remaining = strcmp(command->name, "roll") == 0;
    }
}

void draw_round_command(struct contract_draw *draw, const struct contract_model *model, const uint32_t *granted_by,
                        struct contract_step *step)
{
    uint64_t dice = below(draw, 100);
    if (dice < 3 || draw->n_steps % STRETCH_STEPS < RELOAD_STEPS) {
        draw_put(draw, model, &step->command);
    } else if (dice < 50) {
        draw_turn(draw, model, &step->command);
    } else if (dice < 67) {
        draw_due_tick(draw, model, &step->command);
    } else if (dice < 92) {
        draw_progress(draw, model, granted_by, step);
    } else if (dice < 97) {
        draw_repair(draw, model, &step->command);
    } else {
        draw_trigger(draw, &step->command);
    }
}
