#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "firings.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "core/model/feature_version.h"
#include "core/model/instant.h"

#define TEXT_BYTES 4096

static char heard[TEXT_BYTES];

__attribute__((format(printf, 2, 3))) static void append(char text[TEXT_BYTES], const char *format, ...)
{
    size_t len = strlen(text);
    va_list arguments;
    va_start(arguments, format);
    (void)vsnprintf(text + len, TEXT_BYTES - len, format, arguments);
    va_end(arguments);
}

static void hear(void *unused, const struct event *event)
{
    (void)unused;
    const char *comma = heard[0] == 0 ? "" : ", ";
    if (event->kind == EVENT_MISSED || event->kind == EVENT_FAILED) {
        const struct firing_image *record = &event->firing.view.record;
        append(heard, "%s%s %" PRId64 " %s", comma, event->kind == EVENT_MISSED ? "missed" : "failed",
               record->planned_s - T0_S, firing_reason_name(record->reason));
    } else if (event->kind == EVENT_TRIGGERED) {
        append(heard, "%striggered", comma);
    } else if (event->kind == EVENT_TIMETABLE) {
        append(heard, "%stimetable%s", comma, event->is_gone ? " gone" : "");
    } else if (event->kind == EVENT_MISMATCH) {
        append(heard, "%s%s %.*s", comma, event->mismatch.kind == MISMATCH_CONFLICT ? "conflict" : "unplanned",
               SLICE_PRINT(event->mismatch.holder));
    }
}

void expect_firing_events(const char *expected)
{
    assert_string_equal(heard, expected);
    heard[0] = 0;
}

void firings_open_version(struct fixture *f, uint32_t rules_version)
{
    fixture_open(f);
    expect_code(fixture_apply(f, &(struct command){.kind = COMMAND_RULES, .rules = {.version = rules_version}}),
                OUTCOME_DONE);
    f->wall_ahead_ms = (T0_S - 30) * 1000LL - (int64_t)f->now_ms;
    f->wall_is_agreed = true;
    lock_table_observe(f->table, hear, nullptr);
    heard[0] = 0;
}

void firings_open(struct fixture *f)
{
    firings_open_version(f, rules_version_newest());
}

void firings_open_with(struct fixture *f, struct timetable_definition given)
{
    firings_open_under(f, rules_version_newest(), given);
}

void firings_open_under(struct fixture *f, uint32_t rules_version, struct timetable_definition given)
{
    firings_open_version(f, rules_version);
    expect_code(firings_put(f, "h1", (struct declaration){.definition = every(given), .is_admin = true}), OUTCOME_DONE);
    expect_firing_events("timetable");
}

int64_t firings_wall_ms(const struct fixture *f)
{
    return f->wall_ahead_ms + (int64_t)f->now_ms;
}

void firings_at(struct fixture *f, int64_t s)
{
    int64_t step_ms = (T0_S + s) * 1000 - firings_wall_ms(f);
    assert_true(step_ms >= 0);
    f->now_ms += (uint64_t)step_ms;
}

struct timetable_definition every(struct timetable_definition given)
{
    given.every_ms = given.every_ms != 0 ? given.every_ms : MINUTE_MS;
    given.timezone = slice_of("UTC");
    given.max_attempts = given.max_attempts != 0 ? given.max_attempts : 1;
    return given;
}

/* ---- the facts that a leader adds to commands ---- */

static int64_t period_s(const struct timetable_definition *definition)
{
    return (int64_t)definition->every_ms / 1000;
}

static int64_t instant_after(const struct timetable_definition *definition, int64_t s)
{
    return (s / period_s(definition) + 1) * period_s(definition);
}

static struct firing_facts facts_of_declaration(const struct fixture *f, const struct timetable_definition *definition)
{
    return (struct firing_facts){.declared_hash = timetable_instants_hash(definition),
                                 .declared_next_s = instant_after(definition, firings_wall_ms(f) / 1000)};
}

struct command firings_put_command(const struct fixture *f, const char *holder, struct declaration declaration)
{
    return (struct command){.kind = COMMAND_PUT_TIMETABLE,
                            .put_timetable = {.schedule_id = slice_of("job"),
                                              .holder = slice_of(holder),
                                              .declaration = declaration,
                                              .facts = facts_of_declaration(f, &declaration.definition)}};
}

struct command firings_tick_command(const struct fixture *f, int64_t instants_s[LIMIT_TICK_INSTANTS])
{
    return firings_tick_command_of(f, slice_of("job"), instants_s);
}

struct command firings_tick_command_of(const struct fixture *f, struct slice id,
                                       int64_t instants_s[LIMIT_TICK_INSTANTS])
{
    struct timetable_plan plan;
    struct tick_command tick = {.schedule_id = id, .instants_s = instants_s};
    if (lock_table_plan(f->table, tick.schedule_id, &plan)) {
        int64_t step_s = period_s(&plan.definition);
        tick.hash = plan.hash;
        tick.expected_next_s = plan.next_s;
        tick.next_s = instant_after(&plan.definition, firings_wall_ms(f) / 1000);
        int64_t at_s = plan.next_s == 0 ? tick.next_s : plan.next_s;
        if ((tick.next_s - at_s) / step_s > LIMIT_TICK_INSTANTS) {
            tick.gap_first_s = at_s;
            at_s = tick.next_s - step_s;
            tick.gap_last_s = at_s - step_s;
            tick.gap_count = (uint64_t)((at_s - tick.gap_first_s) / step_s);
        }
        for (; at_s < tick.next_s && tick.n_instants < LIMIT_TICK_INSTANTS; at_s += step_s) {
            instants_s[tick.n_instants++] = at_s;
        }
    }
    return (struct command){.kind = COMMAND_TICK, .tick = tick};
}

void firings_resolve(const struct timetable_definition *definition, int64_t instant_s, struct firing_facts *facts)
{
    facts->hash = timetable_instants_hash(definition);
    facts->instant_s = instant_s;
    facts->is_planned = instant_s % period_s(definition) == 0;
    facts->previous_s = instant_after(definition, instant_s - 1) - period_s(definition);
    facts->next_s = instant_after(definition, instant_s);
}

struct command firings_acquire_command(struct fixture *f, struct firing_ask ask)
{
    static char key[32];
    static char name[INSTANT_TEXT_BYTES];
    (void)snprintf(key, sizeof key, "made-%u", ++f->keys);
    instant_render(T0_S + ask.at_s, name);
    bool is_unnamed = ask.wants_firing || ask.is_bare;
    const char *occurrence = ask.occurrence != nullptr ? ask.occurrence : name;
    struct acquire_command acquire = {.schedule_id = slice_of("job"),
                                      .holder = slice_of(ask.holder != nullptr ? ask.holder : "h1"),
                                      .idempotency_key = slice_of(ask.key != nullptr ? ask.key : key),
                                      .occurrence = slice_of(is_unnamed ? nullptr : occurrence),
                                      .has_ttl = true,
                                      .ttl_ms = MINUTE_MS,
                                      .wants_firing = ask.wants_firing,
                                      .is_provisional = ask.is_provisional,
                                      .declaration = ask.declaration};
    struct timetable_plan plan;
    bool has_timetable = lock_table_plan(f->table, acquire.schedule_id, &plan);
    if (ask.declaration != nullptr) {
        acquire.facts = facts_of_declaration(f, &ask.declaration->definition);
        if (!has_timetable || !(plan.definition.is_enforced || ask.declaration->keeps_existing)) {
            plan.definition = ask.declaration->definition;
            has_timetable = true;
        }
    }
    if (has_timetable && ask.occurrence == nullptr) {
        int64_t current_s = instant_after(&plan.definition, firings_wall_ms(f) / 1000) - period_s(&plan.definition);
        firings_resolve(&plan.definition, is_unnamed ? current_s : T0_S + ask.at_s, &acquire.facts);
    }
    return (struct command){.kind = COMMAND_ACQUIRE, .acquire = acquire};
}

/* ---- commands ---- */

const struct outcome *firings_put(struct fixture *f, const char *holder, struct declaration declaration)
{
    const struct command command = firings_put_command(f, holder, declaration);
    return fixture_apply(f, &command);
}

void firings_add_job(struct fixture *f, const char *id, struct timetable_definition given, struct slice after)
{
    struct command command = firings_put_command(f, "h1", (struct declaration){.definition = every(given)});
    command.put_timetable.schedule_id = slice_of(id);
    command.put_timetable.has_constraints = true;
    command.put_timetable.constraints.after = after;
    expect_code(fixture_apply(f, &command), OUTCOME_DONE);
}

const struct outcome *firings_delete(struct fixture *f, const char *holder, bool is_admin)
{
    return fixture_apply(
        f, &(struct command){.kind = COMMAND_DELETE_TIMETABLE,
                             .delete_timetable = {slice_of("job"), slice_of(holder), .is_admin = is_admin}});
}

const struct outcome *firings_acquire(struct fixture *f, struct firing_ask ask)
{
    const struct command command = firings_acquire_command(f, ask);
    return fixture_apply(f, &command);
}

uint64_t firings_grant(struct fixture *f, struct firing_ask ask)
{
    expect_code(firings_acquire(f, ask), OUTCOME_DONE);
    return f->outcome.grant.token;
}

void firings_run(struct fixture *f, int64_t at_s, enum run_outcome outcome)
{
    uint64_t token = firings_grant(f, (struct firing_ask){.at_s = at_s});
    expect_code(fixture_release(f, "job", token, (int)outcome), OUTCOME_DONE);
}

void firings_ask_as_side(struct fixture *f, int64_t every_s)
{
    const struct declaration declaration = {
        .definition = every((struct timetable_definition){.every_ms = (uint64_t)every_s * 1000})};
    struct command command = firings_acquire_command(f, (struct firing_ask){.declaration = &declaration});
    command.acquire.facts.own = (struct own_firing){T0_S - every_s, T0_S, T0_S + every_s};
    (void)fixture_apply(f, &command);
}

const struct outcome *firings_report(struct fixture *f, uint64_t token, enum run_outcome outcome,
                                     struct run_report report)
{
    return fixture_apply(f, &(struct command){.kind = COMMAND_RELEASE,
                                              .release = {.schedule_id = slice_of("job"),
                                                          .token = token,
                                                          .has_outcome = true,
                                                          .outcome = outcome,
                                                          .report = report}});
}

const struct outcome *firings_trigger(struct fixture *f, const char *key)
{
    return fixture_apply(
        f, &(struct command){.kind = COMMAND_TRIGGER,
                             .trigger = {.schedule_id = slice_of("job"), .idempotency_key = slice_of(key)}});
}

void firings_tick_at(struct fixture *f, int64_t s)
{
    int64_t instants_s[LIMIT_TICK_INSTANTS];
    firings_at(f, s);
    const struct command command = firings_tick_command(f, instants_s);
    expect_code(fixture_apply(f, &command), OUTCOME_DONE);
}

/* ---- reading ---- */

static struct firing_view views[FIRINGS_MAX];

struct timetable_view firings_timetable(struct fixture *f)
{
    struct timetable_view view;
    assert_true(lock_table_timetable(f->table, slice_of("job"), &view));
    return view;
}

size_t firings_count(struct fixture *f)
{
    return lock_table_firings(f->table, slice_of("job"), FIRINGS_MAX, views);
}

struct firing_view firings_record(struct fixture *f, size_t position)
{
    assert_true(position < firings_count(f));
    return views[position];
}

static void describe(char text[TEXT_BYTES], const struct firing_image *record)
{
    if (record->first_s != record->planned_s) {
        append(text, "%" PRId64 "..", record->first_s - T0_S);
    }
    append(text, "%" PRId64 "%s%s%s %s", record->planned_s - T0_S, record->is_ahead ? "+" : "",
           record->is_unplanned ? "?" : "", record->trigger != 0 ? "!" : "", firing_state_name(record->state));
    if (record->reason != FIRING_REASON_NONE) {
        append(text, " %s", firing_reason_name(record->reason));
    }
    if (record->count > 1) {
        append(text, " x%" PRIu64, record->count);
    }
}

void expect_ledger(struct fixture *f, const char *expected)
{
    char text[TEXT_BYTES] = "";
    for (size_t i = 0, n = firings_count(f); i < n; i++) {
        append(text, "%s", i == 0 ? "" : ", ");
        describe(text, &views[i].record);
    }
    assert_string_equal(text, expected);
}
