#include "test_builder.h"

#include <stdlib.h>
#include <string.h>

#include "history.h"

#define BEGIN_MS (20000 * DAY_MS)

int64_t minute(int minutes)
{
    return BEGIN_MS + minutes * MINUTE_MS;
}

char *builder_copy_text(struct builder *builder, const char *text)
{
    size_t size = strlen(text) + 1;
    return memcpy(arena_allocate(&builder->arena, size, 1), text, size);
}

void add_entry(struct builder *builder, int at, struct journal_entry entry)
{
    entry.at_ms = minute(at);
    journal_add(&builder->journal, entry);
    struct journal_entry *entries = builder->journal.entries;
    for (size_t i = builder->journal.entry_count - 1; i > 0 && entries[i - 1].at_ms > entry.at_ms; i--) {
        entries[i] = entries[i - 1];
        entries[i - 1] = entry;
    }
}

void add_event(struct builder *builder, int at, enum entry_kind kind, int machine, bool is_on)
{
    add_entry(builder, at,
              (struct journal_entry){.kind = kind, .machine = machine, .is_on = is_on, .file = &builder->file});
}

void add_condition(struct builder *builder, int at, int machine, enum condition condition, bool is_on)
{
    add_entry(builder, at,
              (struct journal_entry){
                  .kind = ENTRY_CONDITION, .machine = machine, .job = JOB, .condition = condition, .is_on = is_on});
}

struct action *add_action(struct builder *builder, int at, enum verb verb, int job, int machine)
{
    struct action *action = arena_allocate(&builder->arena, 1, sizeof *action);
    char *empty = builder_copy_text(builder, "");
    *action = (struct action){.verb = verb,
                              .job = job,
                              .machine = machine,
                              .until_ms = NEVER,
                              .began_ms = minute(at),
                              .line = empty,
                              .output = empty};
    add_entry(builder, at, (struct journal_entry){.kind = ENTRY_ACTION, .machine = NONE, .action = action});
    return action;
}

void add_remaining(struct builder *builder, int at)
{
    struct action *action = add_action(builder, at, VERB_TRIGGER, JOB, NONE);
    action->trigger = 1;
    action->is_for_remaining = true;
}

struct run *add_run(struct builder *builder, int job, int machine, int from, int to, enum command_end end)
{
    struct run *run = journal_add_run(&builder->journal, builder->journal.run_count + 1, minute(from));
    run->job = job;
    run->machine = machine;
    run->firing.planned_ms = minute(DUE);
    run->started_ms = minute(from);
    run->ended_ms = run->unlocked_ms = minute(to);
    run->command_end = end;
    run->lock_end = end == COMMAND_KILLED ? LOCK_EXPIRED : LOCK_RELEASED;
    run->recorded_success_ms = end == COMMAND_SUCCEEDED ? minute(to) : NEVER;
    return run;
}

struct status *add_probes(struct builder *builder, int from, int to, const char *state, const char *code)
{
    bool is_host = strcmp(state, "down") == 0;
    struct status *status = arena_allocate(&builder->arena, 1, sizeof *status);
    status->exit_code = state_is_problem(state) ? 1 : 0;
    status->finding_count = 1;
    status->findings = arena_allocate(&builder->arena, 1, sizeof *status->findings);
    *status->findings = (struct finding){.kind = builder_copy_text(builder, is_host ? "host" : "job"),
                                         .name = builder_copy_text(builder, is_host ? "a" : "job"),
                                         .state = builder_copy_text(builder, state),
                                         .code = builder_copy_text(builder, code),
                                         .cause = builder_copy_text(builder, code),
                                         .next = builder_copy_text(builder, "baton trigger job")};
    for (int at = from; at < to; at++) {
        add_entry(builder, at, (struct journal_entry){.kind = ENTRY_STATUS, .machine = NONE, .status = status});
    }
    return status;
}

struct change *add_message(struct builder *builder, int at, const char *state, bool is_meanwhile)
{
    struct message *message = arena_allocate(&builder->arena, 1, sizeof *message);
    message->change_count = 1;
    message->changes = arena_allocate(&builder->arena, 1, sizeof *message->changes);
    *message->changes = (struct change){.type = builder_copy_text(builder, "job"),
                                        .name = builder_copy_text(builder, "job"),
                                        .state = builder_copy_text(builder, state),
                                        .reason = builder_copy_text(builder, ""),
                                        .host = builder_copy_text(builder, ""),
                                        .firing = builder_copy_text(builder, "first"),
                                        .is_meanwhile = is_meanwhile};
    add_entry(builder, at, (struct journal_entry){.kind = ENTRY_MESSAGE, .machine = NONE, .message = message});
    return message->changes;
}

void add_pings(struct builder *builder, int to)
{
    for (int at = 0; at < to; at++) {
        add_event(builder, at, ENTRY_PING, NONE, true);
    }
}

struct action *add_advice(struct builder *builder, int at, enum verb verb)
{
    struct action *action = add_action(builder, at, verb, JOB, NONE);
    action->is_advice = true;
    action->advised_for = builder_copy_text(builder, "job");
    action->line = builder_copy_text(builder, "baton trigger job");
    return action;
}

void make_rolling(struct job_spec *spec)
{
    spec->is_rolling = true;
    spec->stops_on_error = true;
}

void make_child(struct builder *builder)
{
    builder->other->is_listed = true;
    builder->job->parent_count = 1;
    builder->job->parents[0] = OTHER;
}

void add_stage(struct builder *builder, int at, int machine, int stage)
{
    add_entry(builder, at, (struct journal_entry){.kind = ENTRY_STAGE, .machine = machine, .job = JOB, .stage = stage});
}

void make_staged(struct builder *builder)
{
    make_rolling(builder->job);
    builder->job->stage_key = STAGE_KEY_COMMAND;
    for (int machine = A; machine <= C; machine++) {
        add_stage(builder, DUE, machine, machine == A ? 1 : 2);
    }
}

struct run *add_staged_run(struct builder *builder, int machine, int stage, int from, enum command_end end)
{
    add_stage(builder, from, machine, stage);
    return add_run(builder, JOB, machine, from, from + 2, end);
}

struct run *add_reboot(struct builder *builder, int job, int machine, int from, int back)
{
    struct run *run = add_run(builder, job, machine, from, back, COMMAND_SUCCEEDED);
    make_rolling(&builder->file.jobs[job]);
    builder->file.jobs[job].is_listed = true;
    run->needs_reboot = true;
    run->ended_ms = run->reboot_asked_ms = run->reboot_granted_ms = run->rebooted_ms = minute(from + 1);
    add_event(builder, from + 2, ENTRY_POWER, machine, false);
    add_event(builder, back, ENTRY_POWER, machine, true);
    add_event(builder, back, ENTRY_AGENT_STARTED, machine, true);
    return run;
}

void add_vain_wait(struct builder *builder, int machine, int until)
{
    struct run *run = add_run(builder, JOB, machine, DUE, until, COMMAND_SUCCEEDED);
    make_rolling(builder->job);
    run->needs_reboot = true;
    run->ended_ms = run->reboot_asked_ms = minute(DUE + 1);
    run->recorded_success_ms = NEVER;
}

void place_nodes(struct builder *builder, int count)
{
    builder->journal.node_count = count;
    for (int node = 0; node < count; node++) {
        builder->journal.node_machines[node] = A + node;
    }
}

void add_node_outage(struct builder *builder, int node, int from, int to)
{
    add_entry(builder, from, (struct journal_entry){.kind = ENTRY_NODE, .node = node, .is_on = false});
    add_entry(builder, to, (struct journal_entry){.kind = ENTRY_NODE, .node = node, .is_on = true});
}

void builder_init(struct builder *builder)
{
    *builder = (struct builder){.journal = {.begin_ms = minute(0),
                                            .end_ms = minute(END),
                                            .machine_count = 4,
                                            .hosts = {"a", "b", "c", "a"},
                                            .job_count = 2,
                                            .jobs = {"job", "other"}}};
    builder->job = &builder->file.jobs[JOB];
    builder->other = &builder->file.jobs[OTHER];
    *builder->other = (struct job_spec){.period_ms = DAY_MS,
                                        .offset_ms = DUE * MINUTE_MS,
                                        .window_ms = HOUR_MS,
                                        .attempts = 1,
                                        .parallel.amount = 1,
                                        .verify_timeout_ms = 15 * MINUTE_MS};
    *builder->job = *builder->other;
    builder->job->is_listed = true;
    add_event(builder, 0, ENTRY_SERVICE, NONE, true);
    add_event(builder, 0, ENTRY_NOTIFIER, NONE, true);
    for (int machine = A; machine <= C; machine++) {
        add_event(builder, 0, ENTRY_POWER, machine, true);
        add_event(builder, 0, ENTRY_AGENT_STARTED, machine, true);
    }
}

void builder_free(struct builder *builder)
{
    free(builder->journal.entries);
    free(builder->journal.runs);
    arena_free(&builder->arena);
}
