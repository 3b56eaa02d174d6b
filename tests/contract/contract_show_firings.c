#include "contract_show_firings.h"

void show_definition(struct contract_text *text, const struct contract_definition *definition)
{
    text_piece(text, "cron", piece_of(definition->cron));
    text_number(text, "every_ms", definition->every_ms);
    text_piece(text, "timezone", piece_of(definition->timezone));
    text_number(text, "window_ms", definition->window_ms);
    text_number(text, "retry_delay_ms", definition->retry_delay_ms);
    text_number(text, "max_attempts", definition->max_attempts);
    text_flag(text, "enforced", definition->is_enforced);
}

void show_job_info(struct contract_text *text, const struct contract_job_info *info)
{
    text_number(text, "estimated_duration_ms", info->estimate_ms);
    text_number(text, "expected_every_ms", info->expected_every_ms);
    text_piece(text, "description", piece_of(info->description));
    text_piece(text, "source", piece_of(info->source));
}

void show_notes(struct contract_text *text, const struct contract_notes *notes)
{
    if (notes->has_attempts_left) {
        text_number(text, "attempts_left", notes->attempts_left);
    }
    text_flag(text, "same_occurrence", notes->is_same_occurrence);
    text_flag(text, "retry_delay", notes->is_retry_delay);
    text_flag(text, "in_doubt", notes->is_in_doubt);
    text_flag(text, "below_floor", notes->is_below_floor);
    text_flag(text, "ahead", notes->is_ahead);
    text_flag(text, "unplanned", notes->is_unplanned);
    if (notes->next_s != 0) {
        text_instant(text, "next_s", notes->next_s);
    }
    if (notes->blocked_by != nullptr) {
        text_piece(text, "blocked_by", piece_of(notes->blocked_by));
    }
    if (notes->planned_s != 0) {
        text_instant(text, notes->is_rerun ? "rerun_of_s" : "planned_s", notes->planned_s);
    }
    if (notes->declaration != nullptr) {
        text_piece(text, "timetable", piece_of(notes->declaration));
    }
    for (size_t i = 0; i < notes->n_conflicts; i++) {
        text_piece(text, "conflict", piece_of(notes->conflicts[i]));
    }
}

static void show_deciding_run(struct contract_text *text, const struct contract_firing_answer *answer)
{
    const struct contract_firing *firing = &answer->firing;
    text_number(text, "token", firing->token);
    text_piece(text, "holder", piece_of(firing->holder));
    text_instant(text, "started_at", firing->started_wall_ms);
    text_instant(text, "ended_at", firing->ended_wall_ms);
    if (firing->has_exit_code) {
        text_instant(text, "exit_code", firing->exit_code);
    }
}

void show_firing(struct contract_text *text, const struct contract_firing_answer *answer)
{
    const struct contract_firing *firing = &answer->firing;
    text_instant(text, "planned_s", firing->planned_s);
    if (firing->first_s != firing->planned_s || firing->count != 1) {
        text_instant(text, "first_s", firing->first_s);
        text_number(text, "count", firing->count);
    }
    if (firing->local_s != 0) {
        text_instant(text, "local_s", firing->local_s);
    }
    if (firing->trigger != 0) {
        text_number(text, "trigger", firing->trigger);
        text_instant(text, "rerun_of_s", firing->rerun_of_s);
        text_flag(text, "forced", firing->is_forced);
        text_flag(text, "solo", firing->is_solo);
        text_instant(text, "continues_s", firing->continues_s);
        text_instant(text, "joined_s", firing->joined_s);
        text_number(text, "joined_trigger", firing->joined_trigger);
    }
    text_instant(text, "window_end", firing->window_end_ms);
    text_piece(text, firing->state, piece_of(firing->reason == nullptr ? "" : firing->reason));
    text_number(text, "attempts", firing->attempts);
    text_flag(text, "ahead", firing->is_ahead);
    text_flag(text, "unplanned", firing->is_unplanned);
    text_flag(text, "claimed", firing->is_claimed);
    text_flag(text, "unreported", firing->is_unreported);
    if (firing->token != 0) {
        show_deciding_run(text, answer);
    }
    if (answer->message[0] != '\0') {
        text_piece(text, "message", piece_of(answer->message));
    }
}

void show_firing_line(struct contract_text *text, const char *title, const struct contract_firing_answer *answer)
{
    text_add(text, title);
    show_firing(text, answer);
    text_add(text, "\n");
}

void show_timetable(struct contract_text *text, const struct contract_timetable_answer *timetable)
{
    text_add(text, "  timetable");
    show_definition(text, &timetable->definition);
    show_job_info(text, &timetable->info);
    text_instant(text, "next_s", timetable->next_s);
    text_instant(text, "due_s", timetable->due_s);
    if (timetable->has_changed) {
        text_instant(text, "changed_ms", timetable->changed_ms);
    }
    for (size_t i = 0; i < timetable->n_declarers; i++) {
        text_piece(text, timetable->is_conflict[i] ? "conflict" : "declarer", piece_of(timetable->declarers[i]));
    }
    text_piece(text, "last_unplanned", piece_of(timetable->unplanned_occurrence));
    text_piece(text, "by", piece_of(timetable->unplanned_holder));
    text_add(text, "\n");
    if (timetable->has_last_firing) {
        show_firing_line(text, "  last_firing", &timetable->last_firing);
    }
    if (timetable->has_last_problem) {
        show_firing_line(text, "  last_problem", &timetable->last_problem);
    }
    for (size_t i = 0; i < timetable->n_triggers; i++) {
        show_firing_line(text, "  trigger", &timetable->triggers[i]);
    }
}

void show_listed_timetable(struct contract_text *text, const char *title, struct contract_piece schedule)
{
    text_add(text, title);
    text_piece(text, "schedule_id", schedule);
    text_add(text, "\n");
}
