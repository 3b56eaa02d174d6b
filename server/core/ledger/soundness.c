#include "core/ledger/soundness.h"

#include "core/ledger/former_declarers.h"
#include "core/model/ledger.h"
#include "core/store/table.h"

static bool is_instant(int64_t seconds)
{
    return seconds >= 0 && seconds < FIRING_NEVER_S;
}

static bool is_within(struct slice text, size_t limit)
{
    return text.len >= 1 && text.len <= limit;
}

/* ---- timetables ---- */

static bool declarers_are_sound(const struct timetable_image *timetable)
{
    if (timetable->n_declarers > LIMIT_DECLARERS) {
        return false;
    }
    for (size_t i = 0; i < timetable->n_declarers; i++) {
        const struct declarer_image *declarer = &timetable->declarers[i];
        if (declarer->name.len > LIMIT_NAME_BYTES || !table_wall_is_sound(declarer->seen_wall_ms)) {
            return false;
        }
        for (size_t j = 0; j < i; j++) {
            const struct slice other = timetable->declarers[j].name;
            if (other.len == declarer->name.len && slice_begins(other, declarer->name)) {
                return false;
            }
        }
    }
    return true;
}

static bool sides_are_sound(const struct timetable_image *timetable)
{
    if (timetable->n_sides > LIMIT_SIDES) {
        return false;
    }
    for (size_t i = 0; i < timetable->n_sides; i++) {
        const struct side_image *side = &timetable->sides[i];
        uint32_t others = (SIDE_BIT(timetable->n_sides) - 1) & ~SIDE_BIT(i);
        if (timetable_field_out_of_range(&side->definition) != nullptr || !is_within(side->holder, LIMIT_NAME_BYTES) ||
            side->first_s <= 0 || side->first_s > side->asked_s || side->asked_s >= side->next_s ||
            side->next_s > FIRING_NEVER_S || !table_wall_is_sound(side->asked_wall_ms) ||
            ((side->alternates_with | side->differs_from) & ~others) != 0 || side->presence > SIDE_RETURNED) {
            return false;
        }
    }
    return true;
}

static bool change_is_sound(const struct timetable_image *timetable, const struct table_image *numbers)
{
    return timetable->changed_ms <= (timetable->has_changed ? numbers->now_ms : 0) &&
           table_wall_is_sound(timetable->changed_wall_ms);
}

static bool unplanned_is_sound(const struct timetable_image *timetable)
{
    if (!slice_is_present(timetable->unplanned_occurrence)) {
        return !slice_is_present(timetable->unplanned_holder);
    }
    return is_within(timetable->unplanned_occurrence, LIMIT_OCCURRENCE_BYTES) &&
           is_within(timetable->unplanned_holder, LIMIT_NAME_BYTES);
}

/* Validates the job information, the unlisted declarers and `hostless_wall_ms`. */
static bool presence_is_sound(const struct timetable_image *timetable)
{
    if (timetable->info.expected_every_ms == 0 && timetable->expected_wall_ms != 0) {
        return false;
    }
    return job_info_field_out_of_range(&timetable->info) == nullptr &&
           table_wall_is_sound(timetable->expected_wall_ms) && timetable->unlisted.len % UNLISTED_BYTES == 0 &&
           timetable->unlisted.len <= DRAFT_UNLISTED_BYTES && timetable->hostless_wall_ms >= 0 &&
           table_wall_is_sound(timetable->hostless_wall_ms);
}

static bool cause_is_sound(const struct refusal_note *note)
{
    if (!refusal_cause_is_stated(&note->cause) && note->wall_ms == 0) {
        return true;
    }
    return slice_is_present(note->message) && note->cause.halting_host.len <= LIMIT_NAME_BYTES &&
           table_wall_is_sound(note->wall_ms);
}

static bool note_is_sound(const struct refusal_note *note, const struct table_image *numbers)
{
    if (!slice_is_present(note->message)) {
        return note->planned_s == 0 && note->trigger == 0 && note->reason == FIRING_REASON_NONE;
    }
    return is_within(note->message, LIMIT_REASON_BYTES) && is_instant(note->planned_s) &&
           note->trigger < numbers->next_token && firing_reason_is_miss(note->reason);
}

static bool refused_holder_is_sound(struct slice holder)
{
    return !slice_is_present(holder) || is_within(holder, LIMIT_NAME_BYTES);
}

static bool timetable_is_sound(const struct timetable_image *timetable, const struct table_image *numbers)
{
    return timetable_field_out_of_range(&timetable->definition) == nullptr && timetable->next_s >= 0 &&
           timetable->next_s <= FIRING_NEVER_S && is_instant(timetable->last_closed_s) &&
           is_instant(timetable->idle_since_s) && change_is_sound(timetable, numbers) &&
           unplanned_is_sound(timetable) && declarers_are_sound(timetable) && former_declarers_are_sound(timetable) &&
           presence_is_sound(timetable) && is_instant(timetable->changed_firing_s) && sides_are_sound(timetable) &&
           note_is_sound(&timetable->note, numbers) && cause_is_sound(&timetable->note) &&
           refused_holder_is_sound(timetable->ttl_refused_holder);
}

/* ---- records ---- */

/* Checks that each flag of the record occurs only in a state that can have it. */
static bool flags_are_sound(const struct firing_image *record)
{
    if (record->was_missed && (record->state == FIRING_MISSED || record->state == FIRING_SUCCEEDED)) {
        return false;
    }
    if (record->is_given_up && !firing_is_waiting(record)) {
        return false;
    }
    if ((record->is_paused_later || record->skip_s != 0) && record->state != FIRING_OPEN) {
        return false;
    }
    if (record->has_rebooted && record->token == 0) {
        return false;
    }
    if ((record->is_unreported || record->lacks_result) && record->state != FIRING_SUCCEEDED) {
        return false;
    }
    return !record->is_excused || record->state == FIRING_MISSED;
}

static bool reason_is_sound(const struct firing_image *record)
{
    bool is_failure = firing_reason_is_failure(record->reason);
    bool is_miss = firing_reason_is_miss(record->reason);
    if (record->ttl_refusal > TTL_REFUSAL_TOO_LONG || !is_instant(record->skip_s)) {
        return false;
    }
    switch (record->state) {
    case FIRING_OPEN:
        return is_failure || is_miss;
    case FIRING_RUNNING:
        return record->reason == FIRING_REASON_NONE || is_miss;
    case FIRING_SUCCEEDED:
        return record->reason == FIRING_REASON_NONE;
    case FIRING_FAILED:
        return is_failure;
    case FIRING_MISSED:
        return is_miss;
    }
    return false;
}

static bool shown_run_is_sound(const struct firing_image *record, const struct table_image *numbers)
{
    if (record->token == 0) {
        return !slice_is_present(record->holder) && record->started_wall_ms == 0 && record->ended_wall_ms == 0 &&
               !record->has_exit_code && record->exit_code == 0 && record->outlived_ms == 0;
    }
    return record->token < numbers->next_token && is_within(record->holder, LIMIT_NAME_BYTES) &&
           table_wall_is_sound(record->started_wall_ms) && table_wall_is_sound(record->ended_wall_ms) &&
           (record->has_exit_code || record->exit_code == 0);
}

static bool subject_is_sound(const struct firing_image *record, const struct table_image *numbers)
{
    bool is_marked = record->is_ahead || record->is_unplanned;
    if ((record->is_forced || record->rerun_of_s != 0) && (record->trigger == 0 || !is_instant(record->rerun_of_s))) {
        return false;
    }
    if ((record->is_solo || record->continues_s != 0) && (record->trigger == 0 || !is_instant(record->continues_s))) {
        return false;
    }
    if (record->joined_round != 0 && (record->trigger == 0 || record->joined_round >= firing_round(record))) {
        return false;
    }
    if (firing_is_range(record)) {
        return record->state == FIRING_MISSED && record->count >= 1 && record->count <= FIRING_NEVER_S &&
               record->trigger == 0 && record->trigger_key == 0 && !is_marked && !record->is_claimed;
    }
    return record->count == 1 &&
           (record->trigger == 0 ? record->trigger_key == 0 : record->trigger < numbers->next_token && !is_marked);
}

static bool local_time_is_sound(const struct firing_image *record)
{
    return record->local_s == 0 || (is_instant(record->local_s) && record->trigger == 0 && !firing_is_range(record));
}

static bool record_is_sound(const struct firing_image *record, const struct table_image *numbers)
{
    return is_instant(record->first_s) && is_instant(record->planned_s) && record->first_s <= record->planned_s &&
           record->window_end_ms >= 0 && record->window_end_ms <= FIRING_NEVER_S * 1000 + (int64_t)LIMIT_WINDOW_MS &&
           subject_is_sound(record, numbers) && local_time_is_sound(record) && flags_are_sound(record) &&
           reason_is_sound(record) && shown_run_is_sound(record, numbers);
}

static bool is_in_order(const struct firing_image *newer, const struct firing_image *older)
{
    return newer->planned_s != older->planned_s ? newer->planned_s > older->planned_s
                                                : newer->trigger >= older->trigger;
}

static bool ledger_is_sound(const struct schedule_image *image, const struct table_image *numbers)
{
    size_t n_ahead = 0;
    for (size_t i = 0; i < image->n_firings; i++) {
        const struct firing_image *record = &image->firings[i];
        if (!record_is_sound(record, numbers) || (i > 0 && !is_in_order(record - 1, record))) {
            return false;
        }
        n_ahead += record->is_ahead ? 1 : 0;
    }
    return n_ahead <= LIMIT_AHEAD_FIRINGS && image->n_firings - n_ahead <= LIMIT_FIRINGS;
}

bool firings_are_sound(const struct schedule_image *image, const struct table_image *numbers)
{
    return (!image->has_timetable || timetable_is_sound(&image->timetable, numbers)) &&
           image->n_firings <= FIRINGS_MAX && ledger_is_sound(image, numbers);
}

/* ---- constraints, halt and pause ---- */

static bool is_group(struct slice name)
{
    return !slice_is_present(name) || is_within(name, LIMIT_NAME_BYTES);
}

static bool halt_is_sound(const struct halt_image *halt, const struct table_image *numbers)
{
    if (halt->token == 0) {
        return !slice_is_present(halt->holder) && !slice_is_present(halt->group) && halt->since_wall_ms == 0 &&
               halt->reason == FIRING_REASON_NONE;
    }
    return halt->token < numbers->next_token && is_within(halt->holder, LIMIT_NAME_BYTES) && is_group(halt->group) &&
           table_wall_is_sound(halt->since_wall_ms) && firing_reason_is_failure(halt->reason);
}

static bool report_is_sound(const struct rolling_image *rolling)
{
    const struct stage_report *report = &rolling->report;
    if (report->epoch == 0) {
        return report->until_s == 0 && report->stage == 0;
    }
    return slice_is_present(rolling->constraints.job) && report->epoch <= LIMIT_NUMBER_MAX &&
           is_instant(report->until_s) && report->stage <= LIMIT_STAGE;
}

static bool participant_times_are_sound(const struct rolling_image *rolling)
{
    const struct wall_span reboot = rolling->last_reboot;
    if (rolling->joined_wall_ms == 0 && rolling->skipped_round_s == 0 && reboot.from_ms == 0 && reboot.to_ms == 0 &&
        rolling->rebooted_wall_ms == 0 && !rolling->has_vanished) {
        return true;
    }
    return slice_is_present(rolling->constraints.job) && rolling->joined_wall_ms >= 0 &&
           table_wall_is_sound(rolling->joined_wall_ms) && is_instant(rolling->skipped_round_s) &&
           reboot.from_ms >= 0 && reboot.from_ms <= reboot.to_ms && table_wall_is_sound(reboot.to_ms) &&
           rolling->rebooted_wall_ms >= 0 && table_wall_is_sound(rolling->rebooted_wall_ms);
}

bool rolling_is_sound(const struct schedule_image *image, const struct table_image *numbers)
{
    const struct rolling_image *rolling = &image->rolling;
    const struct slice host = participant_host(image->id, rolling->constraints.job);
    return report_is_sound(rolling) && participant_times_are_sound(rolling) &&
           rolling->waived_token < numbers->next_token &&
           constraints_field_out_of_range(&rolling->constraints, image->id, host) == nullptr &&
           rolling->participation <= (slice_is_present(host) ? PARTICIPATION_PLACEHOLDER : PARTICIPATION_NONE) &&
           halt_is_sound(&rolling->halt, numbers) && rolling->pause_end_ms <= numbers->now_ms + LIMIT_TTL_MS &&
           (rolling->pause_end_ms != 0 ? is_group(rolling->pause_group) : !slice_is_present(rolling->pause_group));
}
