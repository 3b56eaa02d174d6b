/* Converts the lock table's timetables and firings to the model's types, and renders them as text. */
#include "contract_core_private.h"
#include "core/model/released_outcome.h"

#include <string.h>

void core_take_text(char to[CONTRACT_TEXT], struct slice from)
{
    CHECK(from.len < CONTRACT_TEXT);
    if (from.len > 0) {
        memcpy(to, from.base, from.len);
    }
    to[from.len] = '\0';
}

const char *core_reason_name(enum firing_reason reason)
{
    return reason == FIRING_REASON_NONE ? nullptr : firing_reason_name(reason);
}

struct contract_firing_answer core_firing(const struct firing_view *view)
{
    const struct firing_image *record = &view->record;
    uint64_t joined = record->joined_round;
    struct contract_firing_answer answer = {
        .firing = {.planned_s = record->planned_s,
                   .first_s = record->first_s,
                   .count = record->count,
                   .window_end_ms = record->window_end_ms,
                   .local_s = record->local_s,
                   .trigger = record->trigger,
                   .rerun_of_s = record->rerun_of_s,
                   .continues_s = record->continues_s,
                   .joined_s = joined < FIRING_NEVER_S ? (int64_t)joined : 0,
                   .joined_trigger = joined < FIRING_NEVER_S ? 0 : joined - FIRING_NEVER_S,
                   .is_forced = record->is_forced,
                   .is_solo = record->is_solo,
                   .state = firing_state_name(record->state),
                   .reason = core_reason_name(record->reason),
                   .attempts = record->attempts,
                   .is_ahead = record->is_ahead,
                   .is_unplanned = record->is_unplanned,
                   .is_claimed = record->is_claimed,
                   .is_unreported = record->is_unreported,
                   .token = record->token,
                   .started_wall_ms = record->started_wall_ms,
                   .ended_wall_ms = record->ended_wall_ms,
                   .has_exit_code = record->has_exit_code,
                   .exit_code = record->exit_code}};
    core_take_text(answer.firing.holder, record->holder);
    core_take_text(answer.message, view->is_result_unknown ? slice_of("result unknown") : view->message);
    return answer;
}

void core_show_firing(const struct firing_view *view, const char *title, struct contract_text *text)
{
    struct contract_firing_answer answer = core_firing(view);
    show_firing_line(text, title, &answer);
}

static struct contract_definition take_definition(const struct timetable_definition *from)
{
    struct contract_definition definition = {.every_ms = from->every_ms,
                                             .window_ms = from->window_ms,
                                             .retry_delay_ms = from->retry_delay_ms,
                                             .max_attempts = from->max_attempts,
                                             .is_enforced = from->is_enforced};
    core_take_text(definition.cron, from->cron);
    core_take_text(definition.timezone, from->timezone);
    return definition;
}

void core_show_timetable(const struct timetable_view *view, struct contract_text *text)
{
    struct contract_timetable_answer answer = {.definition = take_definition(&view->plan.definition),
                                               .next_s = view->plan.next_s,
                                               .due_s = view->plan.due_s,
                                               .has_changed = view->has_changed,
                                               .changed_ms = view->changed_ms,
                                               .n_declarers = view->n_declarers,
                                               .has_last_firing = view->has_last_firing,
                                               .has_last_problem = view->has_last_problem,
                                               .n_triggers = view->n_triggers};
    for (size_t i = 0; i < view->n_declarers; i++) {
        core_take_text(answer.declarers[i], view->declarers[i].name);
        answer.is_conflict[i] = view->declarers[i].is_conflict;
    }
    answer.info.estimate_ms = view->info.estimate_ms;
    answer.info.expected_every_ms = view->info.expected_every_ms;
    core_take_text(answer.info.description, view->info.description);
    core_take_text(answer.info.source, view->info.source);
    core_take_text(answer.unplanned_occurrence, view->unplanned_occurrence);
    core_take_text(answer.unplanned_holder, view->unplanned_holder);
    if (view->has_last_firing) {
        answer.last_firing = core_firing(&view->last_firing);
    }
    if (view->has_last_problem) {
        answer.last_problem = core_firing(&view->last_problem);
    }
    for (size_t i = 0; i < view->n_triggers; i++) {
        answer.triggers[i] = core_firing(&view->triggers[i]);
    }
    show_timetable(text, &answer);
}

/* Leaves out whether a standby was surplus, because the leader adds that, not the table. */
void core_show_notes(const struct outcome *outcome, struct contract_text *text)
{
    const struct acquire_notes *from = &outcome->notes;
    char names[LIMIT_DECLARERS][CONTRACT_TEXT];
    struct contract_notes notes = {
        .has_attempts_left = from->has_attempts_left,
        .attempts_left = from->attempts_left,
        .is_same_occurrence = from->is_same_occurrence,
        .is_retry_delay = from->is_retry_delay,
        .is_below_floor = from->is_below_floor,
        .is_in_doubt = from->is_in_doubt,
        .is_ahead = from->is_ahead,
        .is_unplanned = from->is_unplanned,
        .next_s = from->next_s,
        .declaration = from->declaration == DECLARATION_NONE ? nullptr : declaration_status_name(from->declaration),
        .n_conflicts = from->n_conflicts,
        .blocked_by = released_blocked_by(outcome->code),
        .planned_s = from->planned_s,
        .is_rerun = from->is_rerun,
    };
    for (size_t i = 0; i < from->n_conflicts; i++) {
        core_take_text(names[i], from->conflicts[i]);
        notes.conflicts[i] = names[i];
    }
    show_notes(text, &notes);
}

void core_look_at_ledger(struct lock_table *table, const struct contract_command *look, struct contract_text *text)
{
    static struct firing_view firings[FIRINGS_MAX];
    struct timetable_view view;
    if (lock_table_timetable(table, slice_of(look->name), &view)) {
        core_show_timetable(&view, text);
    }
    size_t n = lock_table_firings(table, slice_of(look->name), firings_shown(look->slots), firings);
    for (size_t i = 0; i < n; i++) {
        core_show_firing(&firings[i], "  firing", text);
    }
}

void core_list_timetables(struct lock_table *table, struct slice prefix, struct contract_text *text)
{
    for (int only_triggered = 0; only_triggered < 2; only_triggered++) {
        struct list_query query = {.prefix = prefix, .limit = 1};
        struct timetable_view view;
        while (lock_table_next_timetable(table, &query, only_triggered, &view)) {
            show_listed_timetable(text, only_triggered ? "  triggered" : "  timetabled",
                                  core_piece(view.plan.schedule_id));
            query.after_id = view.plan.schedule_id;
        }
    }
    struct timetable_plan plan;
    uint64_t position = 0;
    if (lock_table_next_due(table, &position, &plan)) {
        text_instant(text, " first_due_s", plan.due_s);
        text_add(text, "\n");
    }
}

/* ---- what a leader put into a command ---- */

struct contract_facts core_facts(const struct firing_facts *facts)
{
    return (struct contract_facts){
        .declared_rule = facts->declared_hash,
        .declared_next_s = facts->declared_next_s,
        .rule = facts->hash,
        .instant_s = facts->instant_s,
        .is_planned = facts->is_planned,
        .previous_s = facts->previous_s,
        .next_s = facts->next_s,
        .stray_s = facts->stray_s,
        .local_s = facts->local_s,
        .own = {facts->own.previous_s, facts->own.instant_s, facts->own.next_s},
        .gap = {facts->gap.hash, facts->gap.earlier_s, facts->gap.start_s, facts->gap.end_s}};
}

struct contract_command core_tick(const struct tick_command *tick)
{
    struct contract_command command = {.kind = CONTRACT_TICK,
                                       .tick = {.rule = tick->hash,
                                                .expected_next_s = tick->expected_next_s,
                                                .next_s = tick->next_s,
                                                .gap_count = tick->gap_count,
                                                .gap_first_s = tick->gap_first_s,
                                                .gap_last_s = tick->gap_last_s,
                                                .n_instants = tick->n_instants,
                                                .outage_from_ms = tick->outage_from_ms,
                                                .outage_to_ms = tick->outage_to_ms}};
    core_take_text(command.name, tick->schedule_id);
    for (size_t i = 0; i < tick->n_instants; i++) {
        command.tick.instants_s[i] = tick->instants_s[i];
        command.tick.locals_s[i] = tick->locals_s != nullptr ? tick->locals_s[i] : 0;
    }
    return command;
}
