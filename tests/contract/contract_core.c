#include "base/checksum.h"
#include "contract_core_private.h"
#include "contract_show_fleet.h"
#include "core/hosts.h"
#include "core/model/released_outcome.h"

#include <stdlib.h>

#define SKIPPED_CHECK_EVERY 4u /* compare digests only in every 4th entry, because a digest reads the whole state */

/* ---- events ---- */

static void show_event_run(const struct event *event, struct contract_text *text)
{
    const struct run_view *run = &event->run;
    text_piece(text, "of", core_piece(run->schedule_id));
    text_number(text, "token", run->token);
    text_piece(text, "group", core_piece(event->group));
    text_piece(text, "outcome", piece_of(run_outcome_name(run->outcome)));
    const char *late = core_late_name(run->late_outcome);
    text_piece(text, "late_outcome", piece_of(late == nullptr ? "none" : late));
    text_flag(text, "newly_revoked", run->is_newly_revoked);
    text_flag(text, "newly_freed", run->is_newly_freed);
}

static void show_event_grant(const struct event *event, struct contract_text *text)
{
    text_piece(text, "of", core_piece(event->grant.schedule_id));
    text_number(text, "token", event->grant.token);
    text_piece(text, "group", core_piece(event->group));
    text_flag(text, "with its metadata", slice_is_present(event->grant.metadata));
}

static void show_event_firing(const struct firing_view *view, struct contract_text *text)
{
    struct contract_firing_answer answer = core_firing(view);
    text_piece(text, "of", core_piece(view->schedule_id));
    show_firing(text, &answer);
}

static void show_event_halt(const struct halt_event *event, struct contract_text *text)
{
    const struct contract_halt halt = core_halt(&event->image);
    text_piece(text, "of", core_piece(event->schedule_id));
    show_halt(text, &halt);
}

void core_hear_event(void *arg, const struct event *event)
{
    static const char *const names[] = {"granted",   "renewed",  "released", "expired", "revoked", "policy",
                                        "group",     "freeze",   "member",   "missed",  "failed",  "triggered",
                                        "timetable", "mismatch", "host",     "drain",   "halt"};
    struct contract_core *core = arg;
    struct contract_text *text = core->events;
    text_add(text, "  event ");
    text_add(text, names[event->kind]);
    switch (event->kind) {
    case EVENT_GRANTED:
    case EVENT_RENEWED:
        show_event_grant(event, text);
        break;
    case EVENT_RELEASED:
    case EVENT_EXPIRED:
    case EVENT_REVOKED:
        show_event_run(event, text);
        break;
    case EVENT_POLICY:
        text_piece(text, "of", core_piece(event->policy.schedule_id));
        break;
    case EVENT_GROUP:
        text_piece(text, "of", core_piece(event->of_group.name));
        break;
    case EVENT_FREEZE:
        text_piece(text, "of", core_piece(event->freeze.scope));
        break;
    case EVENT_MEMBER: /* the model has no cluster membership */
        break;
    case EVENT_MISSED:
    case EVENT_FAILED:
    case EVENT_TRIGGERED:
        show_event_firing(&event->firing.view, text);
        break;
    case EVENT_TIMETABLE:
        text_piece(text, "of", core_piece(event->timetable.schedule_id));
        break;
    case EVENT_MISMATCH:
        text_add(text, event->mismatch.kind == MISMATCH_CONFLICT ? " conflict" : " unplanned");
        text_piece(text, "of", core_piece(event->mismatch.schedule_id));
        text_piece(text, "holder", event->mismatch.holder.len == 0 ? piece_of("") : core_piece(event->mismatch.holder));
        break;
    case EVENT_HOST:
        text_piece(text, "of", core_piece(event->host.host));
        text_piece(text, "job", core_piece(event->host.job));
        text_piece(text, agent_state_name(event->host.state), core_piece(event->host.agent));
        break;
    case EVENT_HALT:
        show_event_halt(&event->halt, text);
        break;
    case EVENT_DRAIN:
        text_piece(text, "of", core_piece(event->drain.host));
        text_piece(text, "job", core_piece(event->drain.job));
        break;
    }
    text_flag(text, "gone", event->is_gone);
    text_flag(text, "unused", event->is_unused);
    if (event->index != core->context.index || event->number != core->n_events++ ||
        event->wall_ms != core->context.wall_ms) {
        text_add(text, " with a wrong index, number or time");
    }
    text_add(text, "\n");
}

/* ---- answers ---- */

static void show_outcome_objects(const struct outcome *outcome, struct contract_text *text)
{
    if (outcome->has_grant) {
        core_show_grant(&outcome->grant, "  lock", text);
    }
    if (outcome->has_run) {
        core_show_run(&outcome->run, "  run", text);
    }
    for (size_t i = 0; i < outcome->n_runs; i++) {
        core_show_run(&outcome->runs[i], "  revoked", text);
    }
    if (released_code(outcome->code) == OUTCOME_GROUP_FULL) {
        for (size_t i = 0; i < outcome->n_holders; i++) {
            core_show_grant(&outcome->holders[i], "  held by", text);
        }
    } else {
        core_show_holders(outcome->holders, outcome->n_holders, text);
    }
    if (outcome->has_group && outcome->code != OUTCOME_UNKNOWN_GROUP) {
        core_show_group(&outcome->group, text);
    }
    if (outcome_has_blocker(outcome->code)) {
        show_obstacle(text, &(struct contract_shown_freeze){.scope = core_piece(outcome->blocker.job),
                                                            .actor = core_piece(outcome->blocker.host)});
    } else if (outcome->has_freeze) {
        core_show_freeze(&outcome->freeze, text);
    }
    if (outcome->has_policy) {
        core_show_policy(&outcome->policy, text);
    }
    if (outcome->timetable != nullptr) {
        core_show_timetable(outcome->timetable, text);
    }
    if (outcome->firing != nullptr) {
        core_show_firing(outcome->firing, "  firing", text);
    }
}

static void show_one_outcome(const struct outcome *outcome, struct contract_text *text)
{
    text_add(text, released_code_name(outcome->code));
    text_flag(text, "(a repeat)", outcome->repeated);
    if (outcome->code == OUTCOME_INVALID_FIELD) {
        text_piece(text, "field", piece_of(outcome->field));
    } else if (outcome->code == OUTCOME_TTL_TOO_SHORT) {
        text_number(text, "minimum_ms", outcome->minimum_ms);
        text_number(text, "estimated_duration_ms", outcome->estimate_ms);
        text_number(text, "safety_margin_ms", outcome->margin_ms);
    } else if (outcome->code == OUTCOME_TTL_TOO_LONG) {
        text_number(text, "maximum_ms", outcome->maximum_ms);
    } else if (outcome_is_delay(outcome->code)) {
        text_number(text, "remaining_ms", outcome->remaining_ms);
    } else if (outcome->code == OUTCOME_UNKNOWN_GROUP) {
        text_piece(text, "group", core_piece(outcome->group.name));
    }
    if (outcome->n_affected > 0) {
        text_number(text, "affected", outcome->n_affected);
    }
    text_flag(text, "not needed: succeeded", outcome->cover == COVER_SUCCEEDED);
    text_flag(text, "not needed: waiting", outcome->cover == COVER_WAITING);
    text_flag(text, "not needed: running", outcome->cover == COVER_RUNNING);
    text_flag(text, "awaits_locks", outcome->has_grant && outcome->grant.awaits_locks);
    core_show_notes(outcome, text);
    const struct fleet_notes *fleet = &outcome->fleet;
    show_fleet_notes(text, &(struct contract_shown_fleet_notes){.revision = fleet->revision,
                                                                .declare_epoch = fleet->declare_epoch,
                                                                .is_drained = fleet->is_drained,
                                                                .n_forgotten = fleet->n_forgotten,
                                                                .has_more = fleet->has_more});
    text_flag(text, "gone", outcome->is_timetable_gone);
    text_add(text, "\n");
    show_outcome_objects(outcome, text);
}

void core_show_outcome(const struct outcome *outcome, struct contract_text *text)
{
    show_one_outcome(outcome, text);
    for (size_t i = 0; i < outcome->n_results; i++) {
        show_one_outcome(&outcome->results[i], text);
    }
}

/* A prediction by lock_table_refuses or lock_table_heartbeat_is_unchanged: applying the command gives this outcome,
 * and changes nothing. */
struct promise {
    bool is_given;
    uint64_t outcome;
};

static uint64_t fingerprint_of(const struct outcome *outcome)
{
    static struct contract_text shown;
    text_clear(&shown);
    core_show_outcome(outcome, &shown);
    return checksum_64(shown.text, shown.len);
}

static struct promise ask_refusal(struct contract_core *core, const struct command *command)
{
    struct outcome outcome;
    bool is_given = (command->kind == COMMAND_ACQUIRE &&
                     lock_table_refuses(core->table, &core->context, &command->acquire, &outcome)) ||
                    (command->kind == COMMAND_HEARTBEAT &&
                     lock_table_heartbeat_is_unchanged(core->table, &command->heartbeat, &outcome));
    return (struct promise){.is_given = is_given, .outcome = is_given ? fingerprint_of(&outcome) : 0};
}

/* Applies the command to the table, to verify the prediction. The model does not get this command, so a change of
 * state also shows as a difference later, even in an entry whose digests are not compared. */
static void check_promise(struct contract_core *core, const struct command *command, struct promise promise,
                          struct contract_text *complaints)
{
    struct outcome outcome;
    bool compares_state = core->context.index % SKIPPED_CHECK_EVERY == 0;
    struct digest128 before = compares_state ? lock_table_digest(core->table) : (struct digest128){0};
    lock_table_apply(core->table, &core->context, command, &outcome);
    if (fingerprint_of(&outcome) != promise.outcome) {
        text_add(complaints, "a refusal without an entry has another outcome than apply\n");
    }
    struct digest128 after = compares_state ? lock_table_digest(core->table) : before;
    if (!digest128_equal(&before, &after)) {
        text_add(complaints, "a refusal without an entry changes the state when it is applied\n");
    }
}

void contract_core_advance(struct contract_core *core, const struct contract_entry *entry, struct contract_text *events)
{
    core->context.index = entry->index;
    core->context.now_ms = entry->now_ms;
    core->context.wall_ms = entry->wall_ms;
    core->context.no_growth = entry->no_growth;
    core->context.wall_is_agreed = entry->wall_is_agreed;
    core->n_events = 0;
    core->events = events;
    struct core_command_parts parts;
    struct command again = {.kind = COMMAND_NOOP};
    if (core->last_acquire.name[0] != '\0') {
        again = core_command(&core->last_acquire, &parts);
        core_resolve_parents(core->table, &core->last_acquire.parents, &again);
    }
    const struct promise promise = ask_refusal(core, &again); /* asked before the table advances to the entry's time */
    lock_table_advance(core->table, &core->context);
    if (promise.is_given) {
        check_promise(core, &again, promise, events);
    }
    if (core->promise != nullptr) {
        contract_promise_advance(core->promise, entry->now_ms);
    }
}

/* Whether a leader would skip proposing this command, because the table predicts that it changes nothing. */
static bool may_be_skipped(struct contract_core *core, const struct command *command)
{
    struct probe probe;
    struct outcome outcome;
    if (command->kind == COMMAND_PUT_TIMETABLE) {
        return lock_table_put_is_unchanged(core->table, &command->put_timetable, core->context.wall_ms, &outcome);
    }
    if (command->kind != COMMAND_ACQUIRE || command->acquire.facts.hash == 0) {
        return false;
    }
    lock_table_probe(core->table, &command->acquire, &probe);
    return probe.code != OUTCOME_DONE && !probe.needs_entry;
}

struct contract_core_answer contract_core_apply(struct contract_core *core, const struct contract_command *command,
                                                struct contract_text *answer, struct contract_text *events)
{
    struct core_command_parts parts;
    struct command made = core_command(command, &parts);
    core_resolve_parents(core->table, &command->parents, &made);
    bool is_checked = core->context.index % SKIPPED_CHECK_EVERY == 0 && may_be_skipped(core, &made);
    struct digest128 before = is_checked ? lock_table_digest(core->table) : (struct digest128){0};
    struct outcome outcome;
    core->events = events;
    const struct promise promise = ask_refusal(core, &made);
    if (promise.is_given) {
        check_promise(core, &made, promise, answer);
    }
    if (command->kind == CONTRACT_ACQUIRE) {
        core->last_acquire = *command;
    }
    lock_table_apply(core->table, &core->context, &made, &outcome);
    core_show_outcome(&outcome, answer);
    if (core->promise != nullptr) {
        text_add(answer, contract_promise_hear(core->promise, command, &outcome));
    }
    struct digest128 after = is_checked ? lock_table_digest(core->table) : before;
    if (!digest128_equal(&before, &after)) {
        text_add(answer, "which changed the state, though it was said to need no entry\n");
    }
    if (made.kind == COMMAND_HEARTBEAT && outcome.repeated && !promise.is_given) {
        text_add(answer, "which changed nothing, and would have made an entry\n");
    }
    if (!outcome_answers(&outcome, &made)) {
        text_add(answer, "which is no answer to this command\n");
    }
    return (struct contract_core_answer){.has_token = command->kind == CONTRACT_ACQUIRE && outcome.has_grant,
                                         .token = outcome.has_grant ? outcome.grant.token : 0};
}

void contract_core_probe(struct contract_core *core, const struct contract_command *command, bool is_repeat,
                         struct contract_text *answer)
{
    struct core_command_parts parts;
    struct command made = core_command(command, &parts);
    core_resolve_parents(core->table, &command->parents, &made);
    struct probe probe;
    lock_table_probe(core->table, &made.acquire, &probe);
    text_add(answer, "probe ");
    text_add(answer, released_code_name(probe.code));
    text_piece(answer, "group", core_piece(probe.group));
    if (outcome_is_delay(probe.code)) {
        text_number(answer, "remaining_ms", probe.remaining_ms);
    }
    if (probe.code == OUTCOME_DONE && !is_repeat) {
        text_number(answer, "free_slots", probe.free_slots);
    }
    text_add(answer, "\n");
}

/* ---- opening and images ---- */

struct contract_core *contract_core_open(uint32_t rules)
{
    struct contract_core *core = calloc(1, sizeof *core);
    struct outcome outcome;
    CHECK(core != nullptr);
    core->table = lock_table_open();
    core->context.index = 1;
    lock_table_advance(core->table, &core->context);
    lock_table_apply(core->table, &core->context, &(struct command){.kind = COMMAND_RULES, .rules = {.version = rules}},
                     &outcome);
    lock_table_observe(core->table, core_hear_event, core);
    return core;
}

void contract_core_watch_promise(struct contract_core *core, const struct contract_model *model)
{
    core->promise = contract_promise_open(model);
}

void contract_core_close(struct contract_core *core)
{
    contract_promise_close(core->promise);
    lock_table_close(core->table);
    free(core);
}
