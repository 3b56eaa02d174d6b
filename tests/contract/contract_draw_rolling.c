/* Draws the commands of a rolling test. Three hosts share the rolling jobs `roll` and `fix`, and occasionally
 * acquire their plain ids. `solo` and `child` are ordinary jobs, and `child` has one or two of the other jobs as
 * parents. */
#include "contract_draw_private.h"

#include <stdio.h>
#include <string.h>

#include "contract_core.h"

static const char *const SCHEDULES[] = {"roll@host-0", "roll@host-1", "roll@host-2", "roll", "fix@host-0",
                                        "fix@host-1",  "fix",         "solo",        "child"};
static const char *const JOBS[] = {"roll", "roll", "fix", "solo"};
static const char *const PARENTS[] = {"roll\n", "roll\n", "fix\n", "solo\n"};
static const char *const DECLINES[] = {"skipped", "skipped", "declined", "hosts_busy"};

const char *draw_rolling_schedule(struct contract_draw *draw)
{
    const char *id = SCHEDULES[below(draw, percent(draw, 25) ? 3 : _Countof(SCHEDULES))];
    bool has_one_host = draw->n_steps / 1000 % 2 == 1; /* in phases, so that `fix` can lose its last member */
    return has_one_host && strcmp(id, "fix@host-1") == 0 ? "child" : id;
}

/* Draws the target of an operator's command, usually a whole job. */
static const char *draw_target(struct contract_draw *draw)
{
    return percent(draw, 70) ? PICK(draw, JOBS) : draw_rolling_schedule(draw);
}

/* ---- the hosts' constraints ---- */

static void draw_holder(struct contract_draw *draw, struct contract_command *command)
{
    const char *at = strchr(command->name, '@');
    write_text(command->body.holder, "host-", below(draw, draw->holders));
    if (at != nullptr) {
        copy_text(command->body.holder, at + 1);
    }
}

static void draw_dissent(struct contract_draw *draw, struct contract_command *command)
{
    static const uint32_t parallels[] = {1, 2, 2, 3, CONTRACT_PARALLEL_ALL, 10001};
    static const uint64_t pauses_ms[] = {0, 0, 1, 400, 2000, 7 * CONTRACT_DAY_MS + 1};
    static const char *const groups[] = {"", "", "ring", "ring", "disk", "rack"};
    struct contract_constraints *constraints = &command->constraints;
    if (percent(draw, 10)) {
        *constraints = (struct contract_constraints){.parallel = 0};
    } else if (constraints->job[0] != '\0') {
        constraints->parallel = PICK(draw, parallels);
        constraints->pause_ms = PICK(draw, pauses_ms);
        constraints->halts = percent(draw, 40);
    }
    copy_text(constraints->group, PICK(draw, groups));
    if (strcmp(command->name, "child") == 0 || strncmp(command->name, "fix", 3) == 0) {
        copy_text(constraints->after, percent(draw, 70) ? "" : "roll\nsolo\n");
    }
}

/* Draws the command's constraints. With a full disk, it omits them if they would copy an enforced timetable to a
 * member, because the model does not track the size of the copy. */
static void draw_constraints(struct contract_draw *draw, const struct contract_model *model,
                             struct contract_command *command)
{
    struct contract_constraints *constraints = &command->constraints;
    size_t job_len = strcspn(command->name, "@");
    bool is_member = command->name[job_len] == '@';
    bool is_roll = strncmp(command->name, "roll", job_len) == 0;
    struct contract_timetable_answer job;
    bool may_copy =
        is_member && contract_model_timetable(model, is_roll ? "roll" : "fix", &job) && job.definition.is_enforced;
    command->has_constraints = percent(draw, is_member ? 92 : 70) && !(may_copy && draw->time.no_growth);
    if (percent(draw, 2) && contract_model_rolling(model, command->name).is_member) {
        copy_text(command->body.holder, "someone-else");
    }
    if (!command->has_constraints) {
        return;
    }
    if (is_member) {
        *constraints =
            (struct contract_constraints){.parallel = draw->parallel, .pause_ms = is_roll ? 0 : 300, .halts = is_roll};
        memcpy(constraints->job, command->name, job_len);
    }
    bool is_in_ring = is_member ? !is_roll || draw->busy % 2 == 0 : strcmp(command->name, "solo") == 0;
    copy_text(constraints->group, is_in_ring ? "ring" : "");
    copy_text(constraints->after, strcmp(command->name, "child") == 0 ? PICK(draw, PARENTS) : "");
    if (percent(draw, draw->dissent_percent)) {
        draw_dissent(draw, command);
    }
    if (constraints->job[0] != '\0') {
        draw_round_constraints(draw, command);
    }
}

static void use_common_timetable(struct contract_definition *definition)
{
    *definition = (struct contract_definition){.every_ms = PERIOD_S * 1000ull,
                                               .timezone = "UTC",
                                               .window_ms = 15000,
                                               .max_attempts = 2,
                                               .is_enforced = definition->is_enforced};
    definition->rule = contract_core_rule(definition);
}

/* ---- acquires and releases ---- */

/* Returns the instant for which the acquire's parents are checked. It does not apply if the service picks a trigger. */
static int64_t reference_of(const struct contract_draw *draw, const struct contract_model *model,
                            const struct contract_command *acquire)
{
    struct contract_instant instant = contract_instant_read(acquire->body.occurrence);
    struct contract_firing_answer record;
    for (size_t i = 0; acquire->body.occurrence[0] == 't' && contract_model_firing(model, acquire->name, i, &record);
         i++) {
        char name[CONTRACT_TEXT];
        contract_firing_name(&record.firing, name);
        if (strcmp(name, acquire->body.occurrence) == 0) {
            return record.firing.rerun_of_s != 0 ? record.firing.rerun_of_s : record.firing.planned_s;
        }
    }
    return instant.is_valid           ? instant.s
           : acquire->facts.rule != 0 ? acquire->facts.instant_s
                                      : draw->time.wall_ms / 1000;
}

void draw_rolling_facts(struct contract_draw *draw, const struct contract_model *model,
                        struct contract_command *acquire)
{
    draw_facts(draw, model, acquire);
    acquire->parents.is_current = percent(draw, 97);
    acquire->parents.at_s = reference_of(draw, model, acquire) + percent(draw, 2);
    for (size_t i = 0; i < CONTRACT_PARENTS; i++) {
        acquire->parents.instants_s[i] = percent(draw, 5) ? 0 : acquire->parents.at_s / PERIOD_S * PERIOD_S;
    }
}

void draw_rolling_acquire(struct contract_draw *draw, const struct contract_model *model,
                          struct contract_command *command)
{
    command->kind = CONTRACT_ACQUIRE;
    draw_holder(draw, command);
    write_text(command->key, "key-", percent(draw, 3) ? draw->keys - below(draw, 5) : ++draw->keys);
    draw_constraints(draw, model, command);
    if (!command->has_constraints && percent(draw, 3)) {
        command->body.is_endless = true;
        return;
    }
    command->body.has_ttl = true;
    command->body.ttl_ms = percent(draw, 90) ? 60000 : 2500;
    command->is_provisional = percent(draw, 40);
    command->knows_reruns = percent(draw, 60);
    command->body.lets_expire = !command->is_provisional && !command->has_constraints && draw->keys % 4 == 0;
    command->may_overlap = draw->keys / 32 % 3 == 1; /* for 32 keys in a row, so that such grants overlap */
    command->skips_overlap = draw->keys % 3 == 0;
    draw_firing(draw, model, command);
    if (!draw->time.no_growth && !percent(draw, draw->dissent_percent)) {
        use_common_timetable(&command->declaration.definition);
    }
    if (percent(draw, 12)) {
        command->decline = PICK(draw, DECLINES);
        copy_text(command->report.message, percent(draw, 50) ? "" : "not today");
    }
    draw_round_request(draw, command);
    draw_rolling_facts(draw, model, command);
}

/* Draws a release, usually a success of a live grant, so that rounds advance. */
static void draw_release(struct contract_draw *draw, const struct contract_model *model, const uint32_t *granted_by,
                         struct contract_step *step)
{
    struct contract_command *command = &step->command;
    const struct contract_run *holders[CONTRACT_SLOTS];
    command->kind = CONTRACT_RELEASE;
    draw_common_command(draw, model, granted_by, step);
    if (command->body.is_endless) {
        return;
    }
    if (percent(draw, 70) && contract_model_holders(model, command->name, holders) > 0) {
        command->token = holders[0]->token;
        step->granted_by[0] = step_of(model, granted_by, command->token);
    }
    if (command->outcome == CONTRACT_ABANDONED && percent(draw, 60)) {
        static const char *const reasons[] = {"declined", "skipped", "hosts_busy", "nobody_asked" /* returned */};
        command->report.failure = PICK(draw, reasons);
    } else if (command->report.failure == nullptr && percent(draw, 50)) {
        command->outcome = CONTRACT_SUCCEEDED;
    } else if (command->outcome == CONTRACT_FAILED && percent(draw, 30)) {
        command->report.failure = "unverified";
    }
}

/* ---- timetables, hosts and operators ---- */

void draw_rolling_put(struct contract_draw *draw, const struct contract_model *model, struct contract_command *command)
{
    command->declaration.is_admin = command->declaration.is_admin && !draw->time.no_growth;
    draw_constraints(draw, model, command);
    if (!draw->time.no_growth && percent(draw, 80)) {
        use_common_timetable(&command->declaration.definition);
    }
    draw_facts(draw, model, command);
}

static void draw_about_timetable(struct contract_draw *draw, const struct contract_model *model,
                                 struct contract_command *command)
{
    draw_timetable_command(draw, model, command);
    if (command->body.holder[0] != '\0') {
        draw_holder(draw, command);
    }
    if (command->kind == CONTRACT_PUT_TIMETABLE) {
        draw_rolling_put(draw, model, command);
    } else if (command->kind == CONTRACT_TRIGGER) {
        copy_text(command->name, draw_target(draw));
        command->force = percent(draw, 40);
        if (percent(draw, 50)) {
            command->rerun_of_s = (draw->time.wall_ms / 1000 / PERIOD_S + 1 - (int64_t)below(draw, 8)) * PERIOD_S;
        }
        command->is_for_remaining = percent(draw, command->rerun_of_s != 0 ? 3 : 50);
    }
}

static void draw_about_host(struct contract_draw *draw, struct contract_command *command)
{
    static const enum contract_kind kinds[] = {CONTRACT_AGENT_TIMEOUT, CONTRACT_AGENT_TIMEOUT, CONTRACT_AGENT_TIMEOUT,
                                               CONTRACT_FORGET_HOST,   CONTRACT_PUT_DRAIN,     CONTRACT_DELETE_DRAIN};
    struct contract_presence *presence = &command->presence;
    unsigned host = (unsigned)below(draw, draw->holders);
    command->kind = percent(draw, 50) ? CONTRACT_HEARTBEAT : PICK(draw, kinds);
    write_text(command->name, "host-", host);
    draw_agent_name(draw, presence->agent);
    command->ttl_ms = 1 + below(draw, 10000);
    presence->forgets = percent(draw, 50);
    presence->is_stopping = percent(draw, 25);
    presence->report =
        (struct contract_agent_report){.version = "0.5.0", .forget_after_ms = 1000, .jobs = "child\nroll\nsolo\n"};
    if (percent(draw, 85)) {
        unsigned listed = percent(draw, 97) ? host : 0;
        (void)snprintf(presence->report.jobs, CONTRACT_TEXT, "fix@host-%u\nroll@host-%u\n", host, listed);
    }
}

static void draw_setting(struct contract_draw *draw, const struct contract_model *model, const uint32_t *granted_by,
                         struct contract_step *step)
{
    static const enum contract_kind kinds[] = {CONTRACT_PUT_SCHEDULE, CONTRACT_DELETE_SCHEDULE,
                                               CONTRACT_DELETE_SCHEDULE, CONTRACT_PUT_GROUP, CONTRACT_PUT_FREEZE};
    struct contract_command *command = &step->command;
    enum contract_kind kind = PICK(draw, kinds);
    command->kind = kind;
    draw_common_command(draw, model, granted_by, step);
    if (kind == CONTRACT_PUT_GROUP) {
        copy_text(command->name, percent(draw, 50) ? "disk" : "ring");
    } else {
        copy_text(command->name, draw_target(draw));
    }
    command->ttl_ms = command->ttl_ms > 5000 ? 5000 : command->ttl_ms;
    if (command->policy.group[0] != '\0') {
        copy_text(command->policy.group, percent(draw, 25) ? "disk" : "ring");
    }
}

void draw_rolling_command(struct contract_draw *draw, const struct contract_model *model, const uint32_t *granted_by,
                          struct contract_step *step)
{
    struct contract_command *command = &step->command;
    uint64_t dice = below(draw, 100);
    copy_text(command->name, draw_rolling_schedule(draw));
    copy_text(command->actor, "ops");
    copy_text(command->reason, "because");
    if (percent(draw, 35)) {
        draw_round_command(draw, model, granted_by, step);
    } else if (dice < 45) {
        draw_rolling_acquire(draw, model, command);
    } else if (dice < 65) {
        draw_release(draw, model, granted_by, step);
    } else if (dice < 72) {
        command->kind = dice < 69 ? CONTRACT_RENEW : dice < 70 ? CONTRACT_RENEW_BATCH : CONTRACT_REVOKE;
        draw_common_command(draw, model, granted_by, step);
    } else if (dice < 87) {
        draw_about_timetable(draw, model, command);
    } else if (dice < 93) {
        draw_about_host(draw, command);
    } else if (dice < 97) {
        draw_setting(draw, model, granted_by, step);
    } else {
        command->kind = percent(draw, 25) ? CONTRACT_STOP : CONTRACT_RESUME;
        copy_text(command->name, draw_target(draw));
        if (command->kind == CONTRACT_RESUME && percent(draw, 40)) {
            write_text(command->body.holder, "host-", below(draw, draw->holders));
        }
    }
}
