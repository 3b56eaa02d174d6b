/* Each time a run of a firing changes, the firing's record is settled afresh from the occurrences that the schedule
 * remembers and the runs that it retains. So grants, late results and ticks need no state transitions of their own, and
 * the order in which they come doesn't matter. */
#include "core/ledger/settle.h"

#include "core/ledger/blocker_message.h"
#include "core/ledger/joined.h"
#include "core/ledger/last_request.h"
#include "core/ledger/local_time.h"
#include "core/ledger/lost_periods.h"
#include "core/ledger/precedence.h"
#include "core/ledger/reboots.h"
#include "core/ledger/view.h"
#include "core/model/feature_version.h"
#include "core/model/ledger.h"
#include "core/store/draft.h"
#include "core/store/event.h"
#include "core/store/freezes.h"
#include "core/store/job.h"
#include "core/store/view.h"

int64_t firing_trigger_window_end_ms(const struct timetable_definition *definition, int64_t wall_ms)
{
    return wall_ms + (definition->window_ms != 0 ? (int64_t)definition->window_ms : FIRING_TRIGGER_WINDOW_MS);
}

struct firing_image firing_new(int64_t planned_s, int64_t window_end_ms)
{
    return (struct firing_image){.planned_s = planned_s,
                                 .first_s = planned_s,
                                 .count = 1,
                                 .window_end_ms = window_end_ms,
                                 .state = FIRING_OPEN,
                                 .reason = FIRING_REASON_NOBODY_ASKED};
}

/* Whether the record's window has ended. Always true if the schedule has no timetable. Otherwise the wall clock must
 * have reached the window's end, and must be agreed. */
static bool window_is_over(const struct lock_table *table, const struct firing_image *record)
{
    return !table->draft.image.has_timetable ||
           (table->numbers.wall_is_agreed && table->numbers.wall_ms >= record->window_end_ms);
}

static bool keeps_reasons(const struct lock_table *table)
{
    return table->numbers.rules_version >= RULES_VERSION_KEPT_REASONS;
}

/* ---- states ---- */

/* Moves the record at `position` to `state`. Apart from `reopen_if_reported`, this is the only function that changes
 * the state of an existing record. It sends EVENT_FAILED and EVENT_MISSED. From feature version 5 on, a record gets
 * EVENT_MISSED only once, even if a late grant reopens it. */
static void move(struct lock_table *table, size_t position, enum firing_state state)
{
    struct schedule_draft *draft = &table->draft;
    struct timetable_image *timetable = &draft->image.timetable;
    struct firing_image *record = &draft->firings[position];
    bool was_missed = firing_has_been_missed(record);
    bool is_new = state == FIRING_MISSED ? !was_missed : record->state != state;
    record->state = state;
    record->is_given_up &= state == FIRING_OPEN;
    record->is_paused_later &= state == FIRING_OPEN;
    record->is_excused &= state == FIRING_MISSED;
    record->skip_s = state == FIRING_OPEN ? record->skip_s : 0;
    record->was_missed = keeps_reasons(table) && was_missed && state != FIRING_MISSED && state != FIRING_SUCCEEDED;
    bool is_planned = record->trigger == 0 && !record->is_ahead && !record->is_unplanned;
    if (draft->image.has_timetable && is_planned && firing_is_closed(record) &&
        record->planned_s > timetable->last_closed_s) {
        timetable->last_closed_s = record->planned_s;
    }
    if (is_new && (state == FIRING_MISSED || state == FIRING_FAILED)) {
        struct firing_event event = {.view = firing_view_of(draft, record)};
        lost_periods_annotate(&table->numbers, &event.view);
        event_tell_firing(table, state == FIRING_MISSED ? EVENT_MISSED : EVENT_FAILED, &event);
    }
    ledger_collapse(draft, position);
}

void firing_close(struct lock_table *table, size_t position)
{
    move(table, position,
         firing_reason_is_failure(table->draft.firings[position].reason) ? FIRING_FAILED : FIRING_MISSED);
}

static void show_run(struct firing_image *record, const struct run_image *run)
{
    record->token = run->token;
    record->holder = run->holder;
    record->started_wall_ms = run->acquired_wall_ms;
    record->ended_wall_ms = run->ended_wall_ms;
    record->outlived_ms = run->outlived_ms;
    record->has_exit_code = run->report.has_exit_code;
    record->exit_code = run->report.exit_code;
    record->has_rebooted &= run->token != 0;
    record->is_unreported = run_is_unreported(run);
}

enum firing_reason firing_reason_of_failure(const struct run_image *run)
{
    if (run->outcome == RUN_REVOKED) {
        return FIRING_REASON_REVOKED;
    }
    if (run->outcome != RUN_FAILED && run->late_outcome != RUN_FAILED) {
        return run->report.failure == FIRING_REASON_UNVERIFIED ? FIRING_REASON_UNVERIFIED : FIRING_REASON_HOLDER_LOST;
    }
    return run->report.failure != FIRING_REASON_NONE ? run->report.failure : FIRING_REASON_EXIT_CODE;
}

/* Settles a record as running or succeeded. Here and in the next functions, `run` is NULL if the schedule no longer
 * retains the run. From feature version 5 on, a running record keeps its reason for a miss, such as `nobody_asked`,
 * because the firing can still be missed if the grant is abandoned. */
static void settle_started(struct lock_table *table, size_t position, const struct run_image *run,
                           enum firing_state state)
{
    struct firing_image *record = &table->draft.firings[position];
    if (run != nullptr) {
        show_run(record, run);
        record->lacks_result = state == FIRING_SUCCEEDED && run_lacks_result(run) &&
                               table->numbers.rules_version >= RULES_VERSION_UNKNOWN_RESULTS;
    }
    record->attempts = record->attempts > 0 ? record->attempts : 1;
    if (state == FIRING_SUCCEEDED || !keeps_reasons(table) || !firing_reason_is_miss(record->reason)) {
        record->reason = FIRING_REASON_NONE;
    }
    record->is_claimed = false;
    move(table, position, state);
}

/* Lets the success of the occurrence `key` count for the firings that share its run, even if they are closed. */
static void share_success(struct lock_table *table, const struct occurrence_key *key, const struct run_image *run)
{
    struct schedule_draft *draft = &table->draft;
    for (const struct firing_image *other = nullptr; (other = joined_next(draft, key, other)) != nullptr;) {
        if (other->state != FIRING_SUCCEEDED) {
            settle_started(table, (size_t)(other - draft->firings), run, FIRING_SUCCEEDED);
        }
    }
}

static void settle_failure(struct lock_table *table, size_t position, const struct run_image *run)
{
    struct firing_image *record = &table->draft.firings[position];
    if (run != nullptr) {
        show_run(record, run);
        record->reason = firing_reason_of_failure(run);
    } else if (!firing_reason_is_failure(record->reason)) {
        record->reason = FIRING_REASON_HOLDER_LOST;
    }
    bool is_exhausted = record->attempts >= job_max_attempts(table);
    move(table, position, is_exhausted || window_is_over(table, record) ? FIRING_FAILED : FIRING_OPEN);
}

static void settle_stopped(struct lock_table *table, size_t position, const struct run_image *run)
{
    struct firing_image *record = &table->draft.firings[position];
    if (run != nullptr || record->attempts == 0) {
        show_run(record, record->attempts > 0 ? run : &(struct run_image){0});
    }
    if (record->attempts > 0) {
        record->reason = FIRING_REASON_STOPPED;
    } else {
        (void)firing_offer_reason(record, SOURCE_STOP,
                                  job_participant_is_drained(table) ? FIRING_REASON_DRAINED : FIRING_REASON_CANCELLED);
    }
    firing_close(table, position);
}

/* Whether the record is a participant's trigger that its host has skipped, and so must be closed at once. No other host
 * can run that trigger. If it stayed open, it would count as pending and be offered to the agent again. */
static bool is_skip_final(const struct lock_table *table, const struct firing_image *record)
{
    return record->reason == FIRING_REASON_SKIPPED && record->trigger != 0 &&
           table->draft.image.rolling.participation != PARTICIPATION_NONE;
}

static bool is_skip_in_stage(const struct lock_table *table, enum firing_reason reason)
{
    return reason == FIRING_REASON_SKIPPED && table->draft.image.rolling.constraints.staging != STAGING_NONE;
}

static bool note_fits(const struct lock_table *table, struct slice message, struct refusal_cause cause)
{
    return table->draft.image.has_timetable &&
           table_has_room(table, (struct table_growth){.bytes = message.len + cause.halting_host.len});
}

/* Stores `message`, which explains the record's reason, as the timetable's note, and so replaces the previous note.
 * Does nothing if there is no message or no timetable, or if the table has no room. */
static void keep_note(struct lock_table *table, const struct firing_image *record, struct slice message,
                      struct refusal_cause cause)
{
    if (slice_is_present(message) && note_fits(table, message, cause)) {
        int64_t wall_ms = table->numbers.rules_version >= RULES_VERSION_CAUSES ? table->numbers.wall_ms : 0;
        table->draft.image.timetable.note =
            (struct refusal_note){message, record->planned_s, record->trigger, record->reason, cause, wall_ms};
    }
}

/* Whether an outage of the cluster during `run` lasted until the end of the firing's window, assuming that the outage
 * began right after the grant. Cluster time stands still while there is no leader, so the outage's length is the run's
 * duration on the wall clock minus its duration in cluster time. */
static bool outage_outlasted_window(const struct firing_image *record, const struct run_image *run)
{
    int64_t outage_ms = run->ended_wall_ms - run->acquired_wall_ms - (int64_t)(run->ended_ms - run->granted_ms);
    return outage_ms >= OUTAGE_MIN_MS && run->acquired_wall_ms + outage_ms >= record->window_end_ms;
}

/* Updates the reason why the firing has not started, after its grant was abandoned or has lapsed. If the holder has
 * declined the firing, its reason is offered to the record (see precedence.h), and otherwise `could_not_start` or
 * `service_down`. A holder that releases with `reason=returned` only withdraws its request, so no reason is offered
 * then. But before feature version 5, or if the record has no reason for a miss yet, everything other than a decline
 * counts as a failed start. */
static void explain_abandonment(struct lock_table *table, struct firing_image *record, const struct run_image *run)
{
    const struct run_report report = run != nullptr ? run->report : (struct run_report){0};
    bool is_returned = report.failure == FIRING_REASON_RETURNED;
    if (firing_reason_is_decline(report.failure)) {
        enum reason_source source = report.failure == FIRING_REASON_SKIPPED ? SOURCE_SKIP_AFTER_GRANT : SOURCE_DECLINE;
        source = is_skip_in_stage(table, report.failure) ? SOURCE_SKIP_IN_STAGE : source;
        if (firing_offer_reason(record, source, report.failure)) {
            keep_note(table, record, report.message, (struct refusal_cause){0});
        }
    } else if (!keeps_reasons(table) || !firing_reason_is_miss(record->reason) ||
               (!is_returned && !run_report_is_empty(&report))) {
        (void)firing_offer_reason(record, SOURCE_FAILED_START, FIRING_REASON_COULD_NOT_START);
    } else if (!is_returned) {
        bool was_down = run != nullptr && outage_outlasted_window(record, run);
        (void)firing_offer_reason(record, SOURCE_UNUSED_GRANT,
                                  was_down ? FIRING_REASON_SERVICE_DOWN : FIRING_REASON_COULD_NOT_START);
    }
}

/* Settles a record whose grants were all abandoned or have lapsed, as open or missed. `run` is the run of the newest
 * grant. From feature version 5 on, if that grant came after the window's end or after the firing was missed, the
 * record keeps the reason for a miss that it already has. */
static void settle_never_started(struct lock_table *table, size_t position, const struct run_image *run)
{
    struct schedule_draft *draft = &table->draft;
    struct firing_image *record = &draft->firings[position];
    show_run(record, &(struct run_image){0});
    bool was_missed = firing_has_been_missed(record);
    bool is_late = was_missed || (run != nullptr && run->acquired_wall_ms >= record->window_end_ms);
    if (keeps_reasons(table) && is_late && firing_reason_is_miss(record->reason)) {
        /* A record that was not missed yet stays open until a tick closes it, because the tick knows whether there was
         * an outage. */
        move(table, position, was_missed || !draft->image.has_timetable ? FIRING_MISSED : FIRING_OPEN);
        return;
    }
    explain_abandonment(table, record, run);
    bool is_over = was_missed || window_is_over(table, record) || is_skip_final(table, record);
    move(table, position, is_over ? FIRING_MISSED : FIRING_OPEN);
}

static void reopen(struct firing_image *record)
{
    record->is_unreported = false;
    record->state = FIRING_OPEN;
    record->reason = FIRING_REASON_HOLDER_LOST;
}

/* Reopens a record whose success was only presumed, once the holder has reported a result. Success is presumed when a
 * lock with `release=no` expires. The caller then settles the record again, as for any other run whose lock expired. */
static void reopen_if_reported(struct schedule_draft *draft, struct firing_image *record,
                               const struct occurrence_key *key, const struct occurrence_history *history)
{
    const struct run_image *run = record->is_unreported ? draft_find_run(draft, record->token) : nullptr;
    if (run == nullptr || run_is_unreported(run) || history->newest == nullptr) {
        return;
    }
    reopen(record);
    for (struct firing_image *other = nullptr; (other = joined_next(draft, key, other)) != nullptr;) {
        if (other->is_unreported) {
            reopen(other);
        }
    }
}

void firing_settle(struct lock_table *table, size_t position)
{
    struct schedule_draft *draft = &table->draft;
    struct firing_image *record = &draft->firings[position];
    char name[FIRING_NAME_BYTES];
    struct occurrence_key key = {.is_instant = true, .instant.seconds = record->planned_s};
    if (record->trigger != 0) {
        key = (struct occurrence_key){.name = firing_name(record, name)};
    }
    const struct occurrence_history history = draft_find_history(draft, &key, RULES_VERSION_FIRINGS);
    reopen_if_reported(draft, record, &key, &history);
    if (record->state == FIRING_SUCCEEDED) {
        /* A success is final. But the number of attempts can still drop, if another attempt is reported late as
         * abandoned. */
        if (history.success != nullptr && history.attempts < record->attempts) {
            record->attempts = history.attempts;
        }
        return;
    }
    const struct occurrence_runs runs = draft_find_runs(draft, &key);
    if (history.newest != nullptr) {
        record->is_claimed = runs.running != nullptr && runs.running->is_unconfirmed;
        record->is_given_up &= !record->is_claimed;
        record->attempts = history.attempts - (record->is_claimed && history.attempts > 0 ? 1 : 0);
    }
    if (history.success != nullptr || runs.closing != nullptr) {
        settle_started(table, position, runs.closing, FIRING_SUCCEEDED);
        share_success(table, &key, runs.closing);
    } else if (history.newest == nullptr || record->is_claimed) {
        return;
    } else if (runs.running != nullptr) {
        settle_started(table, position, runs.running, FIRING_RUNNING);
    } else if (record->attempts == 0 &&
               (record->is_unplanned || (record->is_ahead && record->planned_s >= draft->image.timetable.next_s))) {
        ledger_remove(draft, position); /* the firing never ran and was never due, so it was not missed */
    } else if (history.is_stopped) {
        settle_stopped(table, position, runs.counted);
    } else if (record->attempts > 0) {
        settle_failure(table, position, runs.counted);
    } else {
        settle_never_started(table, position, draft_find_run_by_occurrence(draft, &key, RULES_VERSION_FIRINGS));
    }
}

void firing_follow(struct lock_table *table, struct slice occurrence)
{
    if (!slice_is_present(occurrence) || !ledger_exists(&table->draft)) {
        return;
    }
    const struct occurrence_key key = occurrence_key_of(occurrence, RULES_VERSION_FIRINGS);
    size_t position = ledger_find(&table->draft, &key);
    if (position != LEDGER_NONE) {
        firing_settle(table, position);
    }
}

/* ---- acquires ---- */

bool firing_facts_hold(const struct schedule_image *image, const struct firing_facts *facts)
{
    return image->has_timetable && facts->hash == timetable_instants_hash(&image->timetable.definition) &&
           facts->previous_s >= 0 && facts->previous_s <= facts->instant_s && facts->instant_s < facts->next_s &&
           facts->next_s <= FIRING_NEVER_S && facts->local_s >= 0 && facts->local_s < FIRING_NEVER_S;
}

static bool facts_are_about(const struct schedule_image *image, const struct occurrence_key *key,
                            const struct firing_facts *facts)
{
    return key->is_instant && key->instant.seconds == facts->instant_s && firing_facts_hold(image, facts);
}

bool firing_is_ahead(const struct occurrence_key *key, int64_t wall_ms)
{
    return key->is_instant && key->instant.seconds * 1000 > wall_ms + LIMIT_AHEAD_MS;
}

bool firing_is_unplanned(const struct schedule_image *image, const struct occurrence_key *key,
                         const struct firing_facts *facts)
{
    return facts_are_about(image, key, facts) && (!facts->is_planned || key->instant.nanoseconds != 0);
}

static size_t find_twin(struct schedule_draft *draft, const struct occurrence_key *key,
                        const struct firing_facts *facts)
{
    bool is_planned =
        facts->local_s != 0 && facts_are_about(&draft->image, key, facts) && key->instant.nanoseconds == 0;
    return is_planned ? local_time_find_twin(draft, facts) : LEDGER_NONE;
}

const struct firing_image *firing_granted_elsewhere(struct schedule_draft *draft, const struct occurrence_key *key,
                                                    const struct firing_facts *facts, bool is_named_by_service)
{
    size_t position =
        is_named_by_service ? local_time_find_superseding(draft, facts, true) : find_twin(draft, key, facts);
    return position != LEDGER_NONE && firing_is_granted(&draft->firings[position]) ? &draft->firings[position]
                                                                                   : nullptr;
}

const struct firing_image *firing_waiting_trigger(const struct lock_table *table, bool knows_reruns)
{
    for (size_t i = table->draft.image.n_firings; i-- > 0;) {
        const struct firing_image *record = &table->draft.firings[i];
        if (record->trigger != 0 && firing_is_waiting(record) && (record->rerun_of_s == 0 || knows_reruns) &&
            !window_is_over(table, record)) {
            return record;
        }
    }
    return nullptr;
}

/* Builds a new record for the requested instant. Returns false if the request can't have one: its occurrence is not an
 * instant in whole seconds, or the leader's facts don't match the occurrence and the timetable. */
static bool record_of(const struct lock_table *table, const struct firing_request *request, struct firing_image *record)
{
    const struct schedule_image *image = &table->draft.image;
    const struct firing_facts *facts = request->facts;
    if (!facts_are_about(image, request->key, facts) || request->key->instant.nanoseconds != 0) {
        return false;
    }
    *record = firing_new(facts->instant_s,
                         firing_window_end_ms(&image->timetable.definition, facts->instant_s, facts->next_s));
    record->local_s = facts->local_s;
    record->is_unplanned = !facts->is_planned;
    record->is_ahead = firing_is_ahead(request->key, table_estimated_wall_ms(&table->numbers));
    return true;
}

bool firing_is_in_doubt(struct lock_table *table, const struct firing_request *request)
{
    if (table->numbers.lost_periods.count == 0) {
        return false;
    }
    size_t position = ledger_find(&table->draft, request->key);
    struct firing_image record;
    if (position != LEDGER_NONE) {
        record = table->draft.firings[position];
    } else if (!record_of(table, request, &record) || record.is_unplanned) {
        return false;
    }
    return record.is_in_doubt || (record.trigger == 0 && lost_periods_overlap(&table->numbers, &record));
}

bool firing_note_doubt(struct lock_table *table, const struct firing_request *request)
{
    struct schedule_draft *draft = &table->draft;
    size_t position = ledger_find(draft, request->key);
    struct firing_image record;
    if (position == LEDGER_NONE && record_of(table, request, &record) &&
        ledger_find_range(draft, record.planned_s) == LEDGER_NONE &&
        ledger_count_open(&draft->image) < LIMIT_OPEN_FIRINGS) {
        position = ledger_insert(draft, &record);
    }
    if (position == LEDGER_NONE || draft->firings[position].is_in_doubt ||
        firing_is_closed(&draft->firings[position])) {
        return false;
    }
    draft->firings[position].is_in_doubt = true;
    return true;
}

/* Lets the new `record` inherit the state and reason that the ledger already has for its firing: in a range of misses,
 * or in a twin (see local_time.h). The firing is then taken out of the range, or the twin is removed. */
static void take_over(struct lock_table *table, const struct firing_request *request, struct firing_image *record)
{
    struct schedule_draft *draft = &table->draft;
    size_t range = ledger_find_range(draft, record->planned_s);
    size_t twin = find_twin(draft, request->key, request->facts);
    if (range != LEDGER_NONE) {
        record->state = FIRING_MISSED;
        record->reason = draft->firings[range].reason;
        record->has_host_pause = draft->firings[range].has_host_pause;
        ledger_split(draft, range, request->facts, table->numbers.rules_version);
    } else if (twin != LEDGER_NONE) { /* the twin has no grant, or the acquire would have been redirected to it */
        record->state = draft->firings[twin].state;
        record->reason = draft->firings[twin].reason;
        record->has_host_pause = draft->firings[twin].has_host_pause;
        ledger_remove(draft, twin);
    }
}

void firing_note_grant(struct lock_table *table, const struct firing_request *request)
{
    struct schedule_draft *draft = &table->draft;
    if (!draft->image.has_timetable && !ledger_exists(draft)) {
        return;
    }
    draft->image.timetable.idle_since_s = 0;
    size_t position = ledger_find(draft, request->key);
    struct firing_image record;
    if (position == LEDGER_NONE && record_of(table, request, &record)) {
        if (!record.is_unplanned) {
            take_over(table, request, &record);
        }
        position = ledger_insert(draft, &record);
    }
    if (position != LEDGER_NONE) {
        firing_settle(table, position);
    }
}

/* Creates the record for a refused acquire that has come before the tick that opens its firing. Returns false if it
 * creates none, for example because the instant is not planned or its window is over. */
static bool open_for_refusal(struct lock_table *table, const struct firing_request *request)
{
    struct schedule_draft *draft = &table->draft;
    struct firing_image record;
    if (!record_of(table, request, &record) || record.is_unplanned || record.is_ahead ||
        window_is_over(table, &record) || ledger_count_open(&draft->image) >= LIMIT_OPEN_FIRINGS ||
        ledger_find_range(draft, record.planned_s) != LEDGER_NONE) {
        return false;
    }
    /* The window is open and the firing has attempts left, so settling makes it neither failed nor missed. */
    firing_settle(table, ledger_insert(draft, &record));
    return true;
}

/* Sets the record's `is_given_up` if a participant with a stage skips the firing during a pause or drain, and clears
 * the flag on any other refusal. Returns whether the flag has changed.
 *
 * The reason of a firing that is skipped this way names the pause or drain, and is not `skipped`. Without the flag,
 * later stages would wait for the participant again when the pause or drain ends. */
static bool note_giving_up(const struct lock_table *table, struct firing_image *record,
                           const struct firing_request *request)
{
    bool was_given_up = record->is_given_up;
    record->is_given_up = request->is_frozen_skip && is_skip_in_stage(table, FIRING_REASON_SKIPPED);
    return record->is_given_up != was_given_up;
}

/* Whether a refusal must change the timetable's note, although the record already has the refusal's reason. */
static bool note_is_outdated(const struct lock_table *table, const struct firing_image *record,
                             const struct firing_request *request)
{
    const struct schedule_image *image = &table->draft.image;
    const struct refusal_note *note = &image->timetable.note;
    bool has_message = slice_is_present(request->message);
    if (table->numbers.rules_version >= RULES_VERSION_UNSTORED_NOTES && has_message &&
        !note_fits(table, request->message, request->cause)) {
        return false;
    }
    /* A job's own pause and a parent's pause both give the reason `frozen`, and only the second has a message. The note
     * of a newer firing is kept, or two waiting firings would take it from each other with every request. */
    if (record->reason == FIRING_REASON_FROZEN) {
        bool is_of_newer = note->planned_s != record->planned_s ? note->planned_s > record->planned_s
                                                                : note->trigger > record->trigger;
        return table->numbers.rules_version >= RULES_VERSION_PAUSE_NOTES && !is_of_newer &&
               firing_has_paused_parent(&table->draft, record) != has_message;
    }
    /* If a participant gets its stage from a command, `baton status` reads the note of a decline to find out whether
     * that command has failed or the job's condition does not hold. */
    bool differs = !slice_equal(note->message, request->message) ||
                   note->cause.has_stage_failed != request->cause.has_stage_failed;
    return image->rolling.constraints.staging == STAGING_REPORTED && record->reason == FIRING_REASON_DECLINED &&
           note->planned_s == record->planned_s && note->trigger == record->trigger && has_message && differs;
}

static enum reason_source source_of_refusal(const struct lock_table *table, const struct firing_request *request,
                                            enum firing_reason reason)
{
    if (is_skip_in_stage(table, reason)) {
        return SOURCE_SKIP_IN_STAGE;
    }
    return request->is_overlap_skip ? SOURCE_OVERLAP_SKIP : reason_source_of_refusal(reason, request->is_of_parent);
}

/* Whether the job is in a pause that began only after its hosts had stopped requesting the firing. A host that starts
 * late may still request the firing, but `frozen` would then hide a loss that status has already shown. After an
 * outage, hosts request a firing however late, so a pause can still be what keeps them from running it. */
static bool was_lost_before_pause(struct lock_table *table, const struct firing_image *record)
{
    if (table->numbers.rules_version < RULES_VERSION_LATE_PAUSES || record->reason == FIRING_REASON_SERVICE_DOWN) {
        return false;
    }
    const struct table_freeze *pause = freezes_find_over(table, table->draft.image.id);
    int64_t last_wall_ms = firing_last_request_wall_ms(&table->draft.image, record);
    return pause != nullptr && last_wall_ms != 0 &&
           !freeze_began_before(pause, reboots_postpone_loss(table, record, last_wall_ms));
}

/* Whether the record keeps the reason `could_not_start` during a pause, because status shows that failure without
 * waiting for the hosts to give up. A participant takes the reason `frozen`, so that children can go on without it. */
static bool keeps_failed_start(const struct lock_table *table, const struct firing_image *record)
{
    return table->numbers.rules_version >= RULES_VERSION_KEPT_FAILED_STARTS &&
           record->reason == FIRING_REASON_COULD_NOT_START && !schedule_has_job(&table->draft.image);
}

static bool pause_began_after_due(struct lock_table *table, const struct firing_image *record)
{
    const struct table_freeze *pause = freezes_find_over(table, table->draft.image.id);
    return table->numbers.rules_version >= RULES_VERSION_LATER_PAUSES && pause != nullptr &&
           pause->created_wall_ms / 1000 > record->planned_s;
}

/* Whether the firing came due in a pause of its job, and the hosts that heard of the pause have given it up. A host
 * that was cut off may still request it. The reason must then stay, because it tells an agent that starts later not to
 * catch up on the firing. A participant's record is closed instead (rolling/skips.h). */
static bool is_skipped_by_pause(const struct lock_table *table, const struct firing_image *record)
{
    const struct schedule_image *image = &table->draft.image;
    int64_t within_ms = (int64_t)image->timetable.info.last_request_within_ms;
    bool came_due_in_pause = record->reason == FIRING_REASON_FROZEN && !record->is_paused_later &&
                             !firing_has_paused_parent(&table->draft, record);
    return table->numbers.rules_version >= RULES_VERSION_KEPT_PAUSES && came_due_in_pause && record->trigger == 0 &&
           !schedule_has_job(image) && within_ms != 0 && table->numbers.wall_ms >= record->planned_s * 1000 + within_ms;
}

/* Returns the record of the firing that was refused, or NULL. Sets `is_new` if the record had to be created. */
static struct firing_image *find_refused(struct lock_table *table, const struct firing_request *request, bool *is_new)
{
    struct schedule_draft *draft = &table->draft;
    size_t position = ledger_find(draft, request->key);
    position = position != LEDGER_NONE ? position : find_twin(draft, request->key, request->facts);
    *is_new = position == LEDGER_NONE && open_for_refusal(table, request);
    position = *is_new ? ledger_find(draft, request->key) : position;
    return position == LEDGER_NONE ? nullptr : &draft->firings[position];
}

bool firing_note_refusal(struct lock_table *table, const struct firing_request *request, enum firing_reason reason)
{
    struct schedule_draft *draft = &table->draft;
    bool has_changed;
    struct firing_image *record = find_refused(table, request, &has_changed);
    enum reason_source source = source_of_refusal(table, request, reason);
    if (record != nullptr && record->reason == FIRING_REASON_REBOOTING &&
        table->numbers.rules_version >= RULES_VERSION_REBOOT_DELAYS) {
        source = SOURCE_AFTER_REBOOT;
    }
    if (record != nullptr && firing_is_waiting(record) && record->attempts == 0 &&
        !(keeps_reasons(table) && window_is_over(table, record)) && !is_skipped_by_pause(table, record)) {
        has_changed |= note_giving_up(table, record, request);
        /* The request shows that the timetable is in use, so `idle_since_s` must be reset below. Count that reset as a
         * change, even if the record already has this reason from a tick. */
        has_changed |=
            table->numbers.rules_version >= RULES_VERSION_TICK_REASONS && draft->image.timetable.idle_since_s != 0;
        bool hides_loss = reason == FIRING_REASON_FROZEN &&
                          (keeps_failed_start(table, record) || was_lost_before_pause(table, record));
        if (record->reason != reason && !hides_loss && firing_offer_reason(record, source, reason)) {
            record->is_paused_later = reason == FIRING_REASON_FROZEN && pause_began_after_due(table, record);
            keep_note(table, record, request->message, request->cause);
            has_changed = true;
        }
        if (record->reason == reason && note_is_outdated(table, record, request)) {
            if (reason == FIRING_REASON_FROZEN) { /* the job's own pause has no message to replace the note with */
                draft->image.timetable.note = (struct refusal_note){0};
            }
            keep_note(table, record, request->message, request->cause);
            has_changed = true;
        }
        if (record->reason == reason && reason == FIRING_REASON_FROZEN) {
            has_changed |= record->has_host_pause != request->has_host_pause;
            record->has_host_pause = request->has_host_pause;
        }
    }
    if (has_changed) {
        draft->image.timetable.idle_since_s = 0;
    }
    return has_changed;
}

bool firing_note_ttl_refusal(struct lock_table *table, const struct firing_request *request, enum ttl_refusal refusal)
{
    struct timetable_image *timetable = &table->draft.image.timetable;
    bool has_changed;
    struct firing_image *record = find_refused(table, request, &has_changed);
    if (record != nullptr && firing_is_waiting(record) && record->reason == FIRING_REASON_NOBODY_ASKED &&
        record->ttl_refusal == TTL_REFUSAL_NONE && !window_is_over(table, record)) {
        bool has_room = table_has_room(table, (struct table_growth){.bytes = request->holder.len});
        timetable->ttl_refused_holder = has_room ? request->holder : slice_of(nullptr);
        record->ttl_refusal = refusal;
        has_changed = true;
    }
    if (has_changed) {
        timetable->idle_since_s = 0;
    }
    return has_changed;
}

void firing_note_paused_parent(struct lock_table *table, struct firing_image *record, struct slice parent)
{
    /* The draft's note may already point to the table's buffer, so write there only if the note will be replaced. */
    uint8_t text[LIMIT_REASON_BYTES];
    const struct slice message = blocker_message_write(text, OUTCOME_PARENT_FROZEN, parent);
    if (firing_offer_reason(record, SOURCE_NO_CANDIDATE, FIRING_REASON_FROZEN) &&
        table_has_room(table, (struct table_growth){.bytes = message.len})) {
        keep_note(table, record, text_keep(table->blocker.message, message), (struct refusal_cause){0});
    }
}

void firing_follow_decline(struct lock_table *table, const struct occurrence_key *key)
{
    size_t position = key->is_instant ? LEDGER_NONE : ledger_find(&table->draft, key);
    if (position != LEDGER_NONE && is_skip_final(table, &table->draft.firings[position])) {
        firing_close(table, position);
    }
}

bool firing_note_unplanned(struct schedule_draft *draft, const struct firing_request *request)
{
    struct timetable_image *timetable = &draft->image.timetable;
    if (!firing_is_unplanned(&draft->image, request->key, request->facts) ||
        (slice_is_present(timetable->unplanned_occurrence) &&
         occurrence_is_same(timetable->unplanned_occurrence, request->key->name))) {
        return false;
    }
    timetable->unplanned_occurrence = request->key->name;
    timetable->unplanned_holder = request->holder;
    return true;
}
