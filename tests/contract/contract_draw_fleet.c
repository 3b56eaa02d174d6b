/* Draws commands about agents, drains and notifiers. Most agents list the schedules that have timetables, so that
 * the agents' state affects those schedules' declarers. */
#include "contract_draw_private.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define HOSTS           20u /* the most hosts; each can have two agents */
#define CANARY_COMMANDS 4u

static void draw_host(struct contract_draw *draw, char host[CONTRACT_TEXT])
{
    write_text(host, "host-", below(draw, draw->holders < HOSTS ? draw->holders : HOSTS));
}

void draw_agent_name(struct contract_draw *draw, char name[CONTRACT_TEXT])
{
    copy_text(name, percent(draw, 75) ? "main" : "team.b");
}

/* Returns a random agent of the model, or NULL if it has none. */
static const struct contract_agent *draw_agent(struct contract_draw *draw, const struct contract_model *model)
{
    const struct contract_agent *agents;
    size_t n = contract_model_agents(model, &agents);
    return n == 0 ? nullptr : &agents[below(draw, n)];
}

static int compare_ids(const void *a, const void *b)
{
    return strcmp(*(const char *const *)a, *(const char *const *)b);
}

static void draw_agent_report(struct contract_draw *draw, struct contract_agent_report *report)
{
    static const uint64_t forget_ms[] = {1000, 1000, 20000, 7 * CONTRACT_DAY_MS};
    const char *ids[3];
    size_t n = 0;
    for (int i = 0; i < 3; i++) {
        if (percent(draw, i < 2 ? 75 : 20)) {
            ids[n++] = draw_schedule_after_busy(draw, i);
        }
    }
    qsort((void *)ids, n, sizeof ids[0], compare_ids);
    *report = (struct contract_agent_report){.forget_after_ms = PICK(draw, forget_ms)};
    for (size_t i = 0, len = 0; i < n; i++) {
        len += (size_t)snprintf(report->jobs + len, CONTRACT_TEXT - len, "%s\n", ids[i]);
    }
    copy_text(report->version, percent(draw, 80) ? "0.5.0" : "0.10.0");
    if (n > 0 && percent(draw, 20)) {
        (void)snprintf(report->cannot_start, CONTRACT_TEXT, "%s no such program\n", ids[0]);
    }
    if (percent(draw, 70)) {
        (void)snprintf(report->definitions, CONTRACT_TEXT, "%.*s", 4 * (int)n,
                       percent(draw, 70) ? "0123456789ab" : "ffff456789ab");
        copy_text(report->rejection, percent(draw, 20) ? "jobs.yaml:3: unknown key" : "");
        report->instance = below(draw, 4);
    }
}

static void draw_heartbeat(struct contract_draw *draw, const struct contract_model *model,
                           struct contract_command *command)
{
    static const char *const prefixes[] = {"*", "db-*", "web.*", "e*"};
    struct contract_presence *presence = &command->presence;
    const struct contract_agent *known = percent(draw, 70) ? draw_agent(draw, model) : nullptr;
    draw_host(draw, command->name);
    draw_agent_name(draw, presence->agent);
    draw_agent_report(draw, &presence->report);
    if (known != nullptr) {
        copy_text(command->name, known->host);
        copy_text(presence->agent, known->name);
        presence->report = percent(draw, 85) ? known->report : presence->report;
    }
    presence->is_short = percent(draw, known != nullptr ? 60 : 5);
    presence->is_stopping = percent(draw, 15);
    if (!presence->is_short && percent(draw, 40)) {
        presence->is_displaced = percent(draw, 80);
        presence->report.instance = below(draw, 4);
    } else if (!presence->is_short && presence->is_stopping && percent(draw, 50)) {
        presence->keeps_report = true;
        presence->report =
            (struct contract_agent_report){.forget_after_ms = 20000, .rejection = "jobs.yaml: invalid YAML"};
    }
    if (percent(draw, 20)) {
        copy_text(presence->prefix, PICK(draw, prefixes));
        presence->max_agents = below(draw, 4);
        if (!presence->is_short) {
            presence->max_host_agents = below(draw, 3);
            presence->max_listed_jobs = below(draw, 6);
        }
    }
}

static void draw_timeout(struct contract_draw *draw, const struct contract_model *model,
                         struct contract_command *command)
{
    const struct contract_agent *known = percent(draw, 95) ? draw_agent(draw, model) : nullptr;
    copy_text(command->name, known != nullptr ? known->host : "host-0");
    copy_text(command->presence.agent, known != nullptr ? known->name : "main");
    command->presence.forgets = percent(draw, 50);
    if (!command->presence.forgets && percent(draw, 70)) {
        command->presence.last_seen_wall_ms = draw->time.wall_ms - (int64_t)below(draw, 40000);
    }
}

static void draw_drain(struct contract_draw *draw, struct contract_command *command)
{
    static const uint64_t ttls[] = {0, 1, 400, 2000, 2000, 30000, 30000, 30000, 365 * CONTRACT_DAY_MS + 1};
    command->ttl_ms = PICK(draw, ttls);
    write_text(command->actor, "ops-", below(draw, 4));
    write_text(command->reason, "because ", below(draw, 20));
}

/* Draws a notifier's command, mostly for the third schedule after the busy one. That schedule is occasionally
 * purged, so that it can become a notifier's. */
static void draw_notifier(struct contract_draw *draw, const struct contract_model *model, const uint32_t *granted_by,
                          struct contract_step *step)
{
    struct contract_command *command = &step->command;
    copy_text(command->name, draw_schedule_after_busy(draw, percent(draw, 80) ? 3 : (int)below(draw, 3)));
    bool is_notifier = contract_model_notifier(model, command->name) != nullptr;
    if (percent(draw, is_notifier ? 85 : 10)) {
        command->token = draw_token(draw, model, command->name);
        step->granted_by[0] = step_of(model, granted_by, command->token);
        write_text(command->body.metadata, "state ", below(draw, 20));
        if (percent(draw, 20)) {
            draw_host(draw, command->body.holder);
        }
    } else if (strcmp(command->name, draw_schedule_after_busy(draw, 3)) == 0 && percent(draw, is_notifier ? 20 : 50)) {
        command->kind = CONTRACT_PURGE_SCHEDULE;
    }
}

/* Draws the next command of a canary trial: one host declares another timetable and withdraws it, and then agents
 * declare theirs with keeps_existing. */
static void draw_canary(struct contract_draw *draw, const struct contract_model *model,
                        struct contract_command *command)
{
    const struct contract_agent *agent = draw_agent(draw, model);
    unsigned stage = CANARY_COMMANDS - draw->canary_commands--;
    if (stage == 0) {
        draw_host(draw, draw->canary);
    }
    copy_text(command->name, draw_schedule_after_busy(draw, 0));
    copy_text(command->body.holder, stage < 2 || agent == nullptr ? draw->canary : agent->host);
    if (stage == 1) {
        command->kind = CONTRACT_DELETE_TIMETABLE;
        return;
    }
    command->kind = CONTRACT_PUT_TIMETABLE;
    draw_declaration(draw, model, command, 100);
    command->declaration.keeps_existing = stage > 0;
    draw_facts(draw, model, command);
}

void draw_fleet_command(struct contract_draw *draw, const struct contract_model *model, const uint32_t *granted_by,
                        struct contract_step *step)
{
    struct contract_command *command = &step->command;
    uint64_t dice = below(draw, 100);
    draw_host(draw, command->name);
    if (draw->has_timetables && draw->canary_commands == 0 && percent(draw, 3)) {
        draw->canary_commands = CANARY_COMMANDS;
    }
    if (draw->canary_commands > 0) {
        draw_canary(draw, model, command);
    } else if (dice < 40) {
        command->kind = CONTRACT_HEARTBEAT;
        draw_heartbeat(draw, model, command);
    } else if (dice < 64) {
        command->kind = CONTRACT_AGENT_TIMEOUT;
        draw_timeout(draw, model, command);
    } else if (dice < 72) {
        command->kind = CONTRACT_FORGET_HOST;
    } else if (dice < 78) {
        command->kind = CONTRACT_PUT_DRAIN;
        draw_drain(draw, command);
    } else if (dice < 88) {
        command->kind = CONTRACT_DELETE_DRAIN;
    } else {
        command->kind = CONTRACT_PUT_NOTIFIER;
        draw_notifier(draw, model, granted_by, step);
    }
}

void draw_job_info(struct contract_draw *draw, struct contract_declaration *declaration)
{
    static const char *const texts[] = {"", "short", "a longer text"};
    declaration->has_estimate = percent(draw, 50);
    declaration->has_description = percent(draw, 50);
    declaration->has_source = percent(draw, 50);
    declaration->has_expected_every = percent(draw, 30);
    declaration->info.expected_every_ms = declaration->has_expected_every ? 60000 * below(draw, 3) : 0;
    declaration->info.estimate_ms = declaration->has_estimate ? 1000 * below(draw, 3) : 0;
    copy_text(declaration->info.description, declaration->has_description ? PICK(draw, texts) : "");
    copy_text(declaration->info.source, declaration->has_source ? PICK(draw, texts) : "");
}
