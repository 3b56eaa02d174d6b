/* Draws commands about timetables, and the facts that a leader adds. Here a cron expression only stands for a
 * period, and a time zone for an offset, because neither the table nor the model evaluates them. */
#include "contract_draw_private.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "contract_core.h"

static int64_t period_of(const struct contract_definition *definition)
{
    if (definition->cron[0] != '\0') {
        return 60 * strtol(strchr(definition->cron, '/') + 1, nullptr, 10);
    }
    return definition->every_ms < 1000 ? 1 : (int64_t)(definition->every_ms / 1000);
}

/* The newest planned instant up to `s`. */
static int64_t planned_until(const struct contract_draw *draw, const struct contract_definition *definition, int64_t s)
{
    int64_t offset_s = strcmp(definition->timezone, "UTC") == 0 ? 0 : 45 + draw->zone_shift_s;
    return s - (s - offset_s) % period_of(definition);
}

int64_t draw_planned_after(const struct contract_draw *draw, const struct contract_definition *definition, int64_t s)
{
    return planned_until(draw, definition, s) + period_of(definition);
}

static int64_t local_of(const struct contract_draw *draw, const struct contract_definition *definition,
                        int64_t planned_s)
{
    return strcmp(definition->timezone, "UTC") == 0 ? 0 : planned_s - draw->zone_shift_s + 20700;
}

static int64_t now_s(const struct contract_draw *draw)
{
    return draw->time.wall_ms / 1000;
}

/* ---- declarations ---- */

static struct contract_definition draw_definition(struct contract_draw *draw)
{
    static const char *const expressions[] = {"*/1 * * * *", "*/10 * * * *"};
    static const uint64_t periods_ms[] = {1000, 5000, 5000, 30000, 30000, CONTRACT_DAY_MS};
    static const uint64_t windows_ms[] = {0, 0, 0, 700, 3000, 60000, 3600000};
    static const uint64_t delays_ms[] = {0, 0, 400, 5000};
    static const uint32_t attempts[] = {1, 2, 3, 3};
    struct contract_definition definition = {.window_ms = PICK(draw, windows_ms)};
    definition.retry_delay_ms = PICK(draw, delays_ms);
    definition.max_attempts = PICK(draw, attempts);
    copy_text(definition.timezone, "UTC");
    if (percent(draw, 40)) {
        copy_text(definition.cron, PICK(draw, expressions));
        copy_text(definition.timezone, percent(draw, 30) ? "UTC" : "Asia/Kathmandu");
    } else {
        definition.every_ms = PICK(draw, periods_ms);
    }
    if (percent(draw, 2)) {
        definition.max_attempts = 0;
    } else if (percent(draw, 2)) {
        definition.every_ms = 1500;
    }
    definition.rule = contract_core_rule(&definition);
    return definition;
}

static void toggle_marker(struct contract_definition *definition)
{
    const struct contract_definition before = *definition;
    const char *fields = strchr(before.cron, '*');
    (void)snprintf(definition->cron, sizeof definition->cron, "%s%.20s",
                   fields == before.cron ? CONTRACT_DST_MARKER : "", fields);
    definition->rule = contract_core_rule(definition);
}

/* Draws a declaration, usually of the definition in force. With a full disk it never changes the expression: that
 * may drop ledger records, and the model does not track the bytes that this frees. */
void draw_declaration(struct contract_draw *draw, const struct contract_model *model, struct contract_command *command,
                      unsigned changes_percent)
{
    struct contract_declaration *declaration = &command->declaration;
    struct contract_timetable_answer timetable;
    declaration->definition = draw_definition(draw);
    if (contract_model_timetable(model, command->name, &timetable) &&
        (!percent(draw, changes_percent) || draw->time.no_growth)) {
        uint32_t max_attempts =
            percent(draw, 3) ? declaration->definition.max_attempts : timetable.definition.max_attempts;
        declaration->definition = timetable.definition;
        declaration->definition.max_attempts = max_attempts;
        declaration->definition.is_enforced = false;
    }
    struct contract_definition *definition = &declaration->definition;
    if (definition->cron[0] != '\0' && !draw->time.no_growth && percent(draw, 30)) {
        toggle_marker(definition);
    }
    if (strcmp(definition->timezone, "UTC") != 0 && !draw->time.no_growth && percent(draw, 20)) {
        copy_text(definition->timezone, percent(draw, 50) ? "asia/kathmandu" : "Asia/Kathmandu");
        definition->rule = contract_core_rule(definition);
    }
    declaration->keeps_existing = percent(draw, 40);
    if (percent(draw, 20)) {
        draw_job_info(draw, declaration);
    }
}

/* ---- acquires and releases ---- */

static int64_t draw_instant_s(struct contract_draw *draw, const struct contract_definition *definition)
{
    int64_t planned_s = planned_until(draw, definition, now_s(draw));
    int64_t period_s = period_of(definition);
    uint64_t dice = below(draw, 100);
    if (dice < 55) {
        return planned_s;
    }
    if (dice < 80) {
        return planned_s + period_s * (1 - (int64_t)below(draw, 4));
    }
    if (dice < 88) {
        return planned_s - period_s * (int64_t)below(draw, 100);
    }
    if (dice < 93) {
        return now_s(draw) - (int64_t)below(draw, 5);
    }
    return planned_until(draw, definition, now_s(draw) + (percent(draw, 50) ? 4000 : 365 * 86400));
}

void draw_firing(struct contract_draw *draw, const struct contract_model *model, struct contract_command *acquire)
{
    struct contract_timetable_answer timetable;
    struct contract_body *body = &acquire->body;
    bool has_timetable = contract_model_timetable(model, acquire->name, &timetable);
    acquire->has_declaration = percent(draw, 30);
    draw_declaration(draw, model, acquire, 3);
    /* A host that keeps an old line. It is rare where it would win, so that other timetables stay for a while. */
    bool would_win = !(has_timetable && timetable.definition.is_enforced);
    if (!draw->time.no_growth && below(draw, would_win ? 2000 : 100) < 8) {
        struct contract_definition *old = &acquire->declaration.definition;
        *old = (struct contract_definition){.every_ms = 7000, .timezone = "UTC", .max_attempts = 1};
        old->rule = contract_core_rule(old);
        acquire->has_declaration = true;
        acquire->declaration.keeps_existing = percent(draw, 85);
    }
    uint64_t dice = below(draw, 100);
    if (dice < 25) {
        body->occurrence[0] = '\0';
        body->wants_firing = dice < 15;
    } else if (dice < 35 && has_timetable && timetable.n_triggers > 0) {
        contract_firing_name(&timetable.triggers[below(draw, timetable.n_triggers)].firing, body->occurrence);
    } else if (dice < 38) { /* the name of a trigger that doesn't exist yet */
        struct contract_counts counts;
        contract_model_count(model, &counts);
        write_text(body->occurrence, "trigger-", counts.next_token + 1 + below(draw, 8));
    } else if (percent(draw, 90)) {
        const struct contract_firing firing = {.planned_s = draw_instant_s(draw, &acquire->declaration.definition)};
        contract_firing_name(&firing, body->occurrence);
    } else {
        write_instant(draw, draw_instant_s(draw, &acquire->declaration.definition), body->occurrence);
    }
}

static void resolve(const struct contract_draw *draw, const struct contract_definition *definition, int64_t instant_s,
                    struct contract_facts *facts)
{
    facts->rule = definition->rule;
    facts->instant_s = instant_s;
    facts->is_planned = planned_until(draw, definition, instant_s) == instant_s;
    facts->previous_s = planned_until(draw, definition, instant_s - 1);
    facts->next_s = draw_planned_after(draw, definition, instant_s);
    facts->local_s = facts->is_planned ? local_of(draw, definition, instant_s) : 0;
}

/* Sets the firing that the acquire means by its declaration, and the gap around it in the timetable `stored`, which may
 * be NULL. */
static void resolve_own(const struct contract_draw *draw, const struct contract_definition *stored,
                        struct contract_command *acquire)
{
    const struct contract_definition *declared = &acquire->declaration.definition;
    struct contract_instant instant = contract_instant_read(acquire->body.occurrence);
    bool is_named = acquire->body.occurrence[0] == '\0' && draw->time.wall_is_agreed &&
                    (acquire->body.wants_firing || (stored != nullptr && stored->is_enforced));
    int64_t own_s = planned_until(draw, declared, instant.is_valid ? instant.s : now_s(draw));
    if (instant.is_valid ? own_s != instant.s : !is_named) {
        return;
    }
    acquire->facts.own = (struct contract_own_firing){planned_until(draw, declared, own_s - 1), own_s,
                                                      draw_planned_after(draw, declared, own_s)};
    int64_t start_s = stored != nullptr ? planned_until(draw, stored, own_s) : own_s;
    if (start_s != own_s) {
        acquire->facts.gap = (struct contract_gap){stored->rule, planned_until(draw, stored, start_s - 1), start_s,
                                                   draw_planned_after(draw, stored, own_s)};
    }
}

/* Makes the gap one of another timetable, as after a change that the leader didn't know of, or breaks a number. */
static void spoil_own(struct contract_draw *draw, struct contract_facts *facts)
{
    int64_t *const numbers[] = {&facts->own.previous_s, &facts->own.instant_s, &facts->own.next_s,
                                &facts->gap.earlier_s,  &facts->gap.start_s,   &facts->gap.end_s};
    const int64_t values[] = {0, 1, facts->own.instant_s, facts->own.next_s, CONTRACT_NEVER_S};
    if (percent(draw, 40)) {
        facts->gap.rule += 2;
    } else {
        int64_t *number = PICK(draw, numbers);
        *number = PICK(draw, values);
    }
}

/* Whether the leader expects the acquire's declaration to leave the stored timetable in force. */
static bool expects_stored(struct contract_draw *draw, const struct contract_model *model,
                           const struct contract_command *acquire, const struct contract_definition *stored)
{
    enum contract_verdict verdict = contract_model_verdict(model, acquire);
    if (verdict != CONTRACT_EXEMPT) {
        return (verdict != CONTRACT_WINS) == percent(draw, 95);
    }
    return !acquire->has_declaration || acquire->declaration.keeps_existing || stored->is_enforced ||
           percent(draw, 5); /* it takes the host for outdated */
}

void draw_facts(struct contract_draw *draw, const struct contract_model *model, struct contract_command *command)
{
    const struct contract_definition *declared = &command->declaration.definition;
    struct contract_timetable_answer timetable;
    bool has_timetable = contract_model_timetable(model, command->name, &timetable);
    bool declares = command->has_declaration || command->kind == CONTRACT_PUT_TIMETABLE;
    command->facts = (struct contract_facts){0};
    if (declares && !percent(draw, 2)) {
        command->facts.declared_rule = declared->rule;
        command->facts.declared_next_s =
            draw->time.wall_is_agreed ? draw_planned_after(draw, declared, now_s(draw)) : 0;
    }
    if (command->kind != CONTRACT_ACQUIRE || (!has_timetable && !declares) || percent(draw, 3)) {
        return;
    }
    if (command->facts.declared_rule != 0) {
        resolve_own(draw, has_timetable ? &timetable.definition : nullptr, command);
    }
    bool keeps = has_timetable && expects_stored(draw, model, command, &timetable.definition);
    struct contract_definition in_force = keeps ? timetable.definition : *declared;
    if (has_timetable && strcasecmp(in_force.timezone, timetable.definition.timezone) == 0) {
        copy_text(in_force.timezone, timetable.definition.timezone);
        in_force.rule = contract_core_rule(&in_force);
    }
    const struct contract_definition *definition = &in_force;
    struct contract_instant instant = contract_instant_read(command->body.occurrence);
    if (instant.is_valid) {
        resolve(draw, definition, instant.s, &command->facts);
    } else if (command->body.occurrence[0] == '\0' && draw->time.wall_is_agreed &&
               (command->body.wants_firing || definition->is_enforced)) {
        resolve(draw, definition, planned_until(draw, definition, now_s(draw) + period_of(definition) / 4 % 61),
                &command->facts);
    }
    if (command->facts.rule != 0 && command->facts.declared_rule != 0) {
        int64_t own_s = planned_until(draw, declared, instant.is_valid ? instant.s : now_s(draw));
        bool is_meant = !instant.is_valid || own_s == instant.s;
        command->facts.stray_s = is_meant && planned_until(draw, definition, own_s) != own_s ? own_s : 0;
    }
    if (command->facts.own.instant_s != 0 && percent(draw, 4)) {
        spoil_own(draw, &command->facts);
    }
}

void draw_report(struct contract_draw *draw, struct contract_command *release)
{
    static const char *const failures[] = {"exit_code", "interrupted", "max_runtime", "holder_lost"};
    struct contract_report *report = &release->report;
    report->has_exit_code = percent(draw, 50);
    report->exit_code = report->has_exit_code ? (int32_t)below(draw, 4) - 1 : 0;
    if (percent(draw, 30)) {
        write_text(report->message, "line ", below(draw, 9));
    }
    if (release->outcome == CONTRACT_FAILED && percent(draw, 50)) {
        report->failure = PICK(draw, failures);
    }
}

/* ---- ticks ---- */

/* Plans a tick as a leader would. The tick opens the due instants, usually after a gap if there are more than it can
 * hold. If nothing is due, it only places the cursor or moves it back. */
static void plan_tick(struct contract_draw *draw, const struct contract_timetable_answer *timetable,
                      struct contract_tick *tick)
{
    int64_t period_s = period_of(&timetable->definition);
    int64_t last_s = planned_until(draw, &timetable->definition, now_s(draw));
    *tick = (struct contract_tick){
        .rule = timetable->definition.rule, .expected_next_s = timetable->next_s, .next_s = last_s + period_s};
    if (timetable->next_s == 0 || timetable->next_s > last_s) {
        return;
    }
    int64_t at_s = planned_until(draw, &timetable->definition, timetable->next_s - 1) + period_s;
    int64_t due = (last_s - at_s) / period_s + 1;
    if (due > CONTRACT_TICK_INSTANTS && percent(draw, 80)) {
        int64_t count = due - (int64_t)below(draw, 3);
        tick->gap_count = (uint64_t)count;
        tick->gap_first_s = at_s;
        tick->gap_last_s = at_s + (count - 1) * period_s;
        at_s += count * period_s;
    }
    for (; at_s <= last_s && tick->n_instants < CONTRACT_TICK_INSTANTS; at_s += period_s) {
        tick->locals_s[tick->n_instants] = local_of(draw, &timetable->definition, at_s);
        tick->instants_s[tick->n_instants++] = at_s;
    }
    tick->next_s = at_s;
}

void draw_tick(struct contract_draw *draw, const struct contract_model *model, struct contract_command *command)
{
    struct contract_timetable_answer timetable;
    struct contract_tick *tick = &command->tick;
    if (!contract_model_timetable(model, command->name, &timetable)) {
        return;
    }
    plan_tick(draw, &timetable, tick);
    if (percent(draw, 20)) {
        tick->outage_to_ms = draw->time.wall_ms - (int64_t)below(draw, 4000);
        tick->outage_from_ms = tick->outage_to_ms - (int64_t)below(draw, 20000);
    }
    switch (below(draw, 60)) {
    case 0:
        tick->rule += 2;
        break;
    case 1:
        tick->expected_next_s--;
        break;
    case 2:
        tick->next_s = tick->n_instants > 0 ? tick->instants_s[0] : tick->next_s;
        break;
    default:
        break;
    }
}

void draw_timetable_command(struct contract_draw *draw, const struct contract_model *model,
                            struct contract_command *command)
{
    uint64_t dice = below(draw, 1000);
    if (dice < 700) {
        command->kind = CONTRACT_TICK;
        draw_tick(draw, model, command);
    } else if (dice < 850) {
        command->kind = CONTRACT_PUT_TIMETABLE;
        draw_declaration(draw, model, command, 10);
        command->declaration.is_admin = percent(draw, 40);
        command->declaration.definition.is_enforced = percent(draw, 25);
        write_text(command->body.holder, "host-", below(draw, 2 * (uint64_t)draw->holders));
        command->body.holder[0] = percent(draw, 20) ? '\0' : command->body.holder[0];
        draw_facts(draw, model, command);
    } else if (dice < 920) {
        command->kind = CONTRACT_DELETE_TIMETABLE;
        command->declaration.is_admin = percent(draw, 50);
        write_text(command->body.holder, "host-", below(draw, draw->holders));
        command->body.holder[0] = percent(draw, 10) ? '\0' : command->body.holder[0];
        if (command->body.holder[0] != '\0' && percent(draw, 50)) {
            draw_agent_name(draw, command->presence.agent);
        }
    } else if (dice < 990) {
        command->kind = CONTRACT_TRIGGER;
        write_text(command->key, "trigger-key-", percent(draw, 20) ? below(draw, 3) : draw->keys++);
    } else {
        command->kind = dice < 997 ? CONTRACT_CLEAR_OCCURRENCES : CONTRACT_PURGE_SCHEDULE;
    }
}
