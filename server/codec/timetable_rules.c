/* Which timetables and firings may be encoded or accepted: texts and lists within their limits, known enumerators, and instants
 * that can be rendered. Whether they fit the state is for the table to decide. */
#include "codec/wire.h"

/* A client may name any year from 0000 to 9999 with any offset. Within this bound, milliseconds cannot overflow. */
#define SECONDS_MAX (INT64_C(1) << 40)

bool seconds_are_valid(int64_t seconds)
{
    return seconds >= -SECONDS_MAX && seconds <= SECONDS_MAX;
}

static bool info_is_valid(const struct job_info *info)
{
    return optional_sentence_is_valid(info->description, LIMIT_REASON_BYTES) &&
           optional_sentence_is_valid(info->source, LIMIT_NAME_BYTES);
}

static bool declarer_is_valid(struct slice name)
{
    return name.len == 0 || printable_is_valid(name, LIMIT_NAME_BYTES);
}

static bool definition_texts_are_valid(const struct timetable_definition *definition)
{
    return optional_sentence_is_valid(definition->cron, LIMIT_CRON_BYTES) &&
           optional_sentence_is_valid(definition->timezone, LIMIT_TIMEZONE_BYTES);
}

static bool definition_is_valid(const struct timetable_definition *definition)
{
    return timetable_field_out_of_range(definition) == NULL && definition_texts_are_valid(definition);
}

static bool unplanned_is_valid(struct slice occurrence, struct slice holder)
{
    return slice_is_present(occurrence) == slice_is_present(holder) &&
           optional_printable_is_valid(occurrence, LIMIT_OCCURRENCE_BYTES) &&
           optional_printable_is_valid(holder, LIMIT_NAME_BYTES);
}

bool report_is_valid(const struct run_report *report)
{
    return optional_sentence_is_valid(report->message, LIMIT_REASON_BYTES) &&
           (report->failure == FIRING_REASON_NONE || firing_reason_is_failure(report->failure) ||
            firing_reason_is_decline(report->failure));
}

bool firing_is_valid(const struct firing_image *record)
{
    return record->first_s >= 0 && record->first_s <= record->planned_s && record->planned_s < FIRING_NEVER_S &&
           seconds_are_valid(record->rerun_of_s) && record->count >= 1 && (unsigned)record->state <= FIRING_MISSED &&
           (unsigned)record->reason < FIRING_REASONS && optional_printable_is_valid(record->holder, LIMIT_NAME_BYTES);
}

/* ---- commands ---- */

bool declaration_is_valid(const struct declaration *declaration, const struct firing_facts *facts)
{
    return definition_texts_are_valid(&declaration->definition) && info_is_valid(&declaration->info) &&
           seconds_are_valid(facts->declared_next_s);
}

bool firing_facts_are_valid(const struct firing_facts *facts)
{
    return facts->hash == 0 || (seconds_are_valid(facts->instant_s) && seconds_are_valid(facts->previous_s) &&
                                seconds_are_valid(facts->next_s) && seconds_are_valid(facts->local_s));
}

bool tick_is_valid(const struct tick_command *tick)
{
    bool valid = name_is_valid(tick->schedule_id) && tick->n_instants <= LIMIT_TICK_INSTANTS &&
                 seconds_are_valid(tick->expected_next_s) && seconds_are_valid(tick->next_s) &&
                 seconds_are_valid(tick->gap_first_s) && seconds_are_valid(tick->gap_last_s) &&
                 tick->gap_count <= (uint64_t)SECONDS_MAX;
    for (size_t i = 0; valid && i < tick->n_instants; i++) {
        valid =
            seconds_are_valid(tick->instants_s[i]) && (tick->locals_s == NULL || seconds_are_valid(tick->locals_s[i]));
    }
    return valid;
}

bool trigger_is_valid(const struct trigger_command *trigger)
{
    return name_is_valid(trigger->schedule_id) && seconds_are_valid(trigger->rerun_of_s) &&
           printable_is_valid(trigger->idempotency_key, LIMIT_OCCURRENCE_BYTES) &&
           optional_printable_is_valid(trigger->actor, LIMIT_NAME_BYTES) &&
           optional_sentence_is_valid(trigger->reason, LIMIT_REASON_BYTES);
}

/* ---- outcomes ---- */

bool notes_are_empty(const struct acquire_notes *notes)
{
    return !notes->has_attempts_left && !notes->is_same_occurrence && !notes->is_retry_delay &&
           !notes->is_below_floor && !notes->is_ahead && !notes->is_unplanned && !notes->is_surplus_standby &&
           notes->next_s == 0 && notes->declaration == DECLARATION_NONE && notes->n_conflicts == 0 &&
           notes->obstacle == OBSTACLE_NONE && notes->planned_s == 0 && !notes->is_rerun;
}

bool notes_are_valid(const struct acquire_notes *notes)
{
    bool valid = seconds_are_valid(notes->next_s) && (unsigned)notes->declaration <= DECLARATION_INVALID &&
                 notes->n_conflicts <= LIMIT_DECLARERS && (unsigned)notes->obstacle < OBSTACLES &&
                 seconds_are_valid(notes->planned_s);
    for (size_t i = 0; valid && i < notes->n_conflicts; i++) {
        valid = declarer_is_valid(notes->conflicts[i]);
    }
    return valid;
}

bool firing_view_is_valid(const struct firing_view *view)
{
    return name_is_valid(view->schedule_id) && firing_is_valid(&view->record) &&
           optional_sentence_is_valid(view->message, LIMIT_REASON_BYTES);
}

bool timetable_view_is_valid(const struct timetable_view *view)
{
    bool valid = name_is_valid(view->plan.schedule_id) && definition_is_valid(&view->plan.definition) &&
                 info_is_valid(&view->info) && constraints_are_valid(&view->constraints) &&
                 seconds_are_valid(view->plan.next_s) && view->n_declarers <= LIMIT_DECLARERS &&
                 view->n_triggers <= LIMIT_TRIGGERS &&
                 unplanned_is_valid(view->unplanned_occurrence, view->unplanned_holder) &&
                 (!view->has_last_firing || firing_view_is_valid(&view->last_firing)) &&
                 (!view->has_last_problem || firing_view_is_valid(&view->last_problem));
    for (size_t i = 0; valid && i < view->n_declarers; i++) {
        valid = declarer_is_valid(view->declarers[i].name);
    }
    for (size_t i = 0; valid && i < view->n_triggers; i++) {
        valid = firing_view_is_valid(&view->triggers[i]);
    }
    return valid;
}

/* ---- snapshots ---- */

bool timetable_image_is_valid(const struct timetable_image *image)
{
    bool valid = definition_is_valid(&image->definition) && info_is_valid(&image->info) &&
                 seconds_are_valid(image->next_s) && (unsigned)image->note.reason < FIRING_REASONS &&
                 optional_sentence_is_valid(image->note.message, LIMIT_REASON_BYTES) &&
                 unplanned_is_valid(image->unplanned_occurrence, image->unplanned_holder);
    for (size_t i = 0; valid && i < image->n_declarers; i++) {
        valid = declarer_is_valid(image->declarers[i].name);
    }
    return valid;
}
