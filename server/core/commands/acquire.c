/* Applies an acquire. Every node runs apply_acquire when the command's log entry has committed:
 *
 *   1. acquire_state stores the constraints and the timetable that the request declares, if any.
 *   2. acquire_decide (acquire_checks.c) decides between a grant, a repeat and a refusal.
 *   3. acquire_grant takes the next fencing token, adds a run and a grant whose deadline is the state time plus the
 *      TTL, counts an attempt at the occurrence, and stores the schedule. Otherwise acquire_show fills the outcome.
 *
 * A refusal stores neither the idempotency key nor the occurrence, so a retry is decided afresh. Only step 1, a stage
 * report and the ledger's note of the refusal are kept. */
#include "core/commands/acquire.h"

#include "core/commands/apply.h"
#include "core/ledger/declare.h"
#include "core/ledger/precedence.h"
#include "core/ledger/view.h"
#include "core/model/feature_version.h"
#include "core/model/ledger.h"
#include "core/rolling/participants.h"
#include "core/store/event.h"
#include "core/store/fleet.h"
#include "core/store/freezes.h"
#include "core/store/group.h"
#include "core/store/job.h"
#include "core/store/planned_pauses.h"
#include "core/store/retention.h"
#include "core/store/view.h"

/* ---- the ledger's record of the firing ---- */

static struct firing_request request_of(const struct acquisition *acquisition)
{
    return (struct firing_request){
        .key = &acquisition->key, .facts = &acquisition->command->facts, .holder = acquisition->command->holder};
}

static enum firing_reason reason_of_refusal(const struct acquisition *acquisition)
{
    switch (acquisition->code) {
    case OUTCOME_FROZEN:
    case OUTCOME_PARENT_FROZEN:
        return FIRING_REASON_FROZEN;
    case OUTCOME_DRAINED:
        return FIRING_REASON_DRAINED;
    case OUTCOME_HALTED:
    case OUTCOME_HOST_DOWN:
        return FIRING_REASON_HALTED;
    case OUTCOME_HOST_REBOOTING:
        return FIRING_REASON_REBOOTING;
    case OUTCOME_PARENT_PENDING:
        return FIRING_REASON_DEPENDENCY;
    case OUTCOME_PARENT_SKIPPED:
        return FIRING_REASON_SKIPPED;
    case OUTCOME_DECLINED:
        return acquisition->command->decline;
    case OUTCOME_EARLIER_STAGE:
        if (acquisition->hold.kind == HOLD_STAGE || acquisition->hold.kind == HOLD_FAULT) {
            return FIRING_REASON_STAGE;
        }
        return FIRING_REASON_GROUP_FULL;
    case OUTCOME_TURN_PAUSE:
    case OUTCOME_JOB_FULL:
    case OUTCOME_PARTICIPANT_REBOOTING:
    case OUTCOME_OUT_OF_ORDER:
    case OUTCOME_INVALID_FIELD: /* two different groups, or a stage without a round */
    case OUTCOME_GROUP_FULL:
        return FIRING_REASON_GROUP_FULL;
    case OUTCOME_COOLING_DOWN:
        return FIRING_REASON_COOLING_DOWN;
    case OUTCOME_LOCK_HELD:
        if (acquisition->is_overlap_skip) {
            return FIRING_REASON_SKIPPED;
        }
        return acquisition->history.is_running ? FIRING_REASON_NONE : FIRING_REASON_PREVIOUS_RUNNING;
    default:
        return FIRING_REASON_NONE;
    }
}

/* True if the acquire is refused because another job in its group has halted. That job may belong to another team, so
 * the ledger names neither the job nor its host. */
static bool is_halted_by_other_job(const struct acquisition *acquisition)
{
    return outcome_is_halt(acquisition->code) &&
           !slice_equal(acquisition->blocking_job, schedule_job(&acquisition->draft->image));
}

static struct refusal_cause cause_of_refusal(const struct acquisition *acquisition)
{
    struct refusal_cause cause = {0};
    if (acquisition->table->numbers.rules_version < RULES_VERSION_CAUSES) {
        return cause;
    }
    if (acquisition->code == OUTCOME_DECLINED) {
        cause.has_stage_failed = acquisition->command->has_stage_failed;
    } else if (outcome_is_halt(acquisition->code)) {
        cause.halting_host = is_halted_by_other_job(acquisition) ? slice_of("") : acquisition->blocking_host;
    }
    return cause;
}

static struct slice message_of_refusal(const struct acquisition *acquisition)
{
    if (acquisition->code == OUTCOME_INVALID_FIELD && acquisition->has_two_groups) {
        return slice_of("the policy and the job name different groups");
    }
    if (acquisition->is_overlap_skip) {
        return slice_of("an earlier run held the lock");
    }
    if (is_halted_by_other_job(acquisition)) {
        return slice_of("halted by another job of its group");
    }
    if (acquisition->code == OUTCOME_DECLINED) {
        return acquisition->command->decline_message;
    }
    return outcome_has_blocker(acquisition->code) ? acquire_blocker_view(acquisition).message : slice_of(nullptr);
}

/* Whether an undrained host would not be refused for a parent that was paused or skipped. */
static bool parents_may_allow(const struct acquisition *acquisition)
{
    struct acquisition undrained = *acquisition;
    return !acquire_refuses_parents(&undrained) || undrained.code == OUTCOME_PARENT_PENDING;
}

/* Pauses are checked before drains, so a refusal for a drain shows that the job's pause has ended. If the hosts wait
 * out pauses, that pause no longer explains a miss, and `frozen` would hide the miss from status. In a participant's
 * record, `frozen` would pass the pause on to the job's children. Returns whether the record has changed. */
static bool note_drain_after_pause(const struct acquisition *acquisition)
{
    const struct table_image *numbers = &acquisition->table->numbers;
    struct schedule_draft *draft = acquisition->draft;
    bool is_participant = schedule_has_job(&draft->image);
    if (numbers->rules_version < (is_participant ? RULES_VERSION_DRAINED_TURNS : RULES_VERSION_ENDED_PAUSES) ||
        acquisition->code != OUTCOME_DRAINED) {
        return false;
    }
    size_t position = ledger_find(draft, &acquisition->key);
    if (position == LEDGER_NONE) {
        return false;
    }
    struct firing_image *record = &draft->firings[position];
    const struct timetable_image *timetable = &draft->image.timetable;
    bool waits_out_pauses = is_participant || record->trigger != 0 ||
                            (timetable->definition.window_ms != 0 && timetable->info.last_request_within_ms == 0);
    return waits_out_pauses && firing_is_waiting(record) && numbers->wall_ms < record->window_end_ms &&
           parents_may_allow(acquisition) &&
           firing_offer_reason(record, SOURCE_DRAIN_AFTER_PAUSE, FIRING_REASON_DRAINED);
}

/* Records a refusal for the TTL with the firing that the request was for. The TTL is checked before that firing is
 * known, so a copy of the acquisition finds it. Returns whether the draft has changed. */
static bool note_ttl_refusal(const struct acquisition *acquisition)
{
    bool is_too_short = acquisition->code == OUTCOME_TTL_TOO_SHORT;
    if ((!is_too_short && acquisition->code != OUTCOME_TTL_TOO_LONG) || !acquisition->draft->image.has_timetable ||
        acquisition->table->numbers.rules_version < RULES_VERSION_TTL_REFUSALS) {
        return false;
    }
    struct acquisition named = *acquisition;
    if (acquire_refuses_firing(&named) || !slice_is_present(named.key.name)) {
        return false;
    }
    const struct firing_request request = request_of(&named);
    return firing_note_ttl_refusal(named.table, &request, is_too_short ? TTL_REFUSAL_TOO_SHORT : TTL_REFUSAL_TOO_LONG);
}

struct traces acquire_leave_traces(const struct acquisition *acquisition)
{
    struct traces traces = {.is_refusal = note_ttl_refusal(acquisition), .is_report = acquisition->has_new_report};
    if (slice_is_present(acquisition->key.name) && acquisition->draft->image.has_timetable) {
        struct firing_request request = request_of(acquisition);
        request.message = message_of_refusal(acquisition);
        request.cause = cause_of_refusal(acquisition);
        request.is_of_parent = acquisition->code == OUTCOME_PARENT_SKIPPED;
        request.is_overlap_skip = acquisition->is_overlap_skip;
        request.is_frozen_skip = acquisition->command->decline == FIRING_REASON_SKIPPED &&
                                 (acquisition->code == OUTCOME_FROZEN || acquisition->drain != nullptr);
        const struct schedule_image *image = &acquisition->draft->image;
        request.has_host_pause =
            freezes_pause_host(acquisition->table, image->id, image->rolling.constraints.job, acquisition->pause);
        enum firing_reason reason = reason_of_refusal(acquisition);
        traces.is_mismatch = firing_note_unplanned(acquisition->draft, &request);
        traces.is_refusal = reason != FIRING_REASON_NONE && firing_note_refusal(acquisition->table, &request, reason);
        traces.is_refusal |= note_drain_after_pause(acquisition);
        traces.is_refusal |= acquisition->is_in_doubt && firing_note_doubt(acquisition->table, &request);
    }
    return traces;
}

static void tell_unplanned(const struct acquisition *acquisition)
{
    const struct mismatch_event mismatch = {.kind = MISMATCH_UNPLANNED,
                                            .schedule_id = acquisition->command->schedule_id,
                                            .holder = acquisition->command->holder,
                                            .occurrence = acquisition->key.name};
    event_tell_mismatch(acquisition->table, &mismatch);
}

/* Call this before the grant is stored: it counts the coming grant as one more attempt. */
struct acquire_notes acquire_notes_of(const struct acquisition *acquisition)
{
    const struct table_image *numbers = &acquisition->table->numbers;
    enum outcome_code code = acquisition->code;
    struct acquire_notes notes = {.next_s = acquisition->next_s,
                                  .is_ahead = acquisition->is_too_early,
                                  .refused_wall_ms = acquisition->refused_wall_ms};
    if (code == OUTCOME_DONE) {
        notes.planned_s = acquisition->trigger.planned_s;
        notes.is_rerun = acquisition->trigger.is_rerun;
        notes.start_left_ms = acquisition->start_left_ms;
    }
    struct occurrence_key key = acquisition->key;
    uint32_t attempts = acquisition->history.attempts + (code == OUTCOME_DONE ? 1 : 0);
    if (acquisition->repeated && slice_is_present(acquisition->run->occurrence)) {
        key = occurrence_key_of(acquisition->run->occurrence, numbers->rules_version);
        attempts = draft_find_history(acquisition->draft, &key, numbers->rules_version).attempts;
    }
    if (!slice_is_present(key.name)) {
        return notes;
    }
    uint32_t allowed = acquisition->history.is_stopped ? 0 : job_max_attempts(acquisition->table);
    notes.has_attempts_left = code == OUTCOME_DONE || code == OUTCOME_LOCK_HELD || outcome_is_delay(code);
    notes.attempts_left = notes.has_attempts_left && allowed > attempts ? allowed - attempts : 0;
    notes.is_same_occurrence = code == OUTCOME_LOCK_HELD && acquisition->history.is_running;
    notes.is_retry_delay = acquisition->is_retry_delay;
    notes.is_below_floor = acquisition->is_below_floor;
    notes.is_in_doubt = acquisition->is_in_doubt;
    notes.is_ahead = firing_is_ahead(&key, table_estimated_wall_ms(numbers));
    notes.is_unplanned = firing_is_unplanned(&acquisition->draft->image, &key, &acquisition->command->facts);
    return notes;
}

/* ---- the grant ---- */

/* Returns the state time, which this entry has set, plus the TTL, or SCHEDULE_NEVER_MS for a lock without a deadline. A
 * provisional grant gets at most LIMIT_PROVISIONAL_MS until a renewal confirms it. */
static uint64_t first_deadline_ms(const struct acquisition *acquisition)
{
    bool is_cut = acquisition->command->is_provisional && acquisition->ttl_ms > LIMIT_PROVISIONAL_MS;
    uint64_t deadline_ms = acquisition->table->numbers.now_ms + (is_cut ? LIMIT_PROVISIONAL_MS : acquisition->ttl_ms);
    return acquisition->command->is_endless ? SCHEDULE_NEVER_MS : deadline_ms;
}

static uint32_t count_attempt(struct acquisition *acquisition, uint64_t token)
{
    if (!slice_is_present(acquisition->key.name)) {
        return 0;
    }
    struct occurrence_image *record = acquisition->history.newest;
    if (record == nullptr) {
        record = draft_add_occurrence(acquisition->draft, &acquisition->key);
    }
    record->run_token = token;
    record->attempts++;
    return acquisition->history.attempts + 1;
}

static void acquire_grant(struct acquisition *acquisition, struct outcome *outcome)
{
    struct lock_table *table = acquisition->table;
    struct schedule_draft *draft = acquisition->draft;
    const struct acquire_command *command = acquisition->command;
    uint64_t token = table->numbers.next_token++;
    bool is_named_by_service = slice_is_present(acquisition->key.name) && !slice_is_present(command->occurrence);
    struct run_image run = {
        .token = token,
        .granted_ms = table->numbers.now_ms,
        .acquired_wall_ms = table->numbers.wall_ms,
        .holder = command->holder,
        .occurrence = acquisition->key.name,
        .idempotency_key = command->idempotency_key,
        .fingerprint = acquisition->fingerprint,
        .outcome = RUN_RUNNING,
        .late_outcome = RUN_OUTCOME_NONE,
        .attempt = count_attempt(acquisition, token),
        .is_unconfirmed = command->is_provisional,
        .may_overlap = command->may_overlap,
        .lets_expire = command->lets_expire,
        .is_named = is_named_by_service && !command->wants_firing,
        .takes_triggers = is_named_by_service && table->numbers.rules_version >= RULES_VERSION_SCRIPT_ADVICE,
        .is_scripted = !command->is_provisional && table->numbers.rules_version >= RULES_VERSION_OUTLIVED_LOCKS,
    };
    struct grant_image grant = {
        .token = token,
        .granted_ms = table->numbers.now_ms,
        .deadline_ms = first_deadline_ms(acquisition),
        .ttl_ms = acquisition->ttl_ms,
        .granted_ttl_ms = acquisition->ttl_ms,
        .estimate_ms = acquisition->estimate_ms,
        .added_estimate_ms = acquisition->added_estimate_ms,
        .margin_ms = acquisition->policy->margin_ms,
        .max_ttl_ms = acquisition->policy->max_ttl_ms,
        .metadata = command->metadata,
        .group = acquisition->in_force.group,
    };
    draft->image.rolling.pause_end_ms = 0;
    draft->image.rolling.pause_group = (struct slice){0};
    draft_add_run(draft, &run);
    draft_add_grant(draft, &grant);
    draft_set_forgetting(draft, table->numbers.now_ms);
    const struct firing_request request = request_of(acquisition);
    firing_note_grant(table, &request);
    draft_trim(draft, token, &table->numbers);
    table->held++;
    if (slice_is_present(grant.group) && acquisition->group == nullptr) {
        groups_add(table, &(struct group_image){.name = grant.group, .slots = 1, .is_implicit = true});
    }
    table_keep(table, acquisition->handle, draft);
    const struct grant_image *granted = draft_find_grant(draft, token);
    outcome_set_grant(outcome, table, draft, granted);
    event_tell_grant(table, EVENT_GRANTED, &outcome->grant, granted->group);
}

/* ---- refusals and repeats ---- */

static void show_ttl(const struct acquisition *acquisition, struct outcome *outcome)
{
    outcome->minimum_ms = acquisition->minimum_ms;
    outcome->maximum_ms = acquisition->policy->max_ttl_ms;
    outcome->estimate_ms = acquisition->estimate_ms;
    outcome->margin_ms = acquisition->policy->margin_ms;
}

/* Shows the timetable in force. Its `last_firing` is the newest one that has run, if the ledger has any. */
static void show_other_timetable(const struct acquisition *acquisition, struct outcome *outcome)
{
    struct timetable_view *view = &acquisition->table->outcome_timetable;
    struct schedule_draft *draft = acquisition->draft;
    timetable_view_of(acquisition->table, draft, view);
    outcome->timetable = view;
    for (size_t i = 0; ledger_reach(draft, i); i++) {
        if (firing_is_planned(&draft->firings[i]) && draft->firings[i].attempts > 0) {
            view->last_firing = firing_view_of(draft, &draft->firings[i]);
            return;
        }
    }
}

void acquire_show(struct acquisition *acquisition, struct outcome *outcome)
{
    struct lock_table *table = acquisition->table;
    struct schedule_draft *draft = acquisition->draft;
    outcome->code = acquisition->code;
    outcome->repeated = acquisition->repeated;
    switch (acquisition->code) {
    case OUTCOME_DONE:
        outcome_set_grant(outcome, table, draft, draft_find_grant(draft, acquisition->run->token));
        break;
    case OUTCOME_INVALID_FIELD:
    case OUTCOME_CAPACITY:
        outcome->field = acquisition->field;
        break;
    case OUTCOME_TTL_TOO_SHORT:
    case OUTCOME_TTL_TOO_LONG:
        show_ttl(acquisition, outcome);
        break;
    case OUTCOME_GRANT_ENDED:
    case OUTCOME_OCCURRENCE_DONE:
    case OUTCOME_ATTEMPTS_EXHAUSTED:
        outcome_set_run(outcome, draft, acquisition->run);
        break;
    case OUTCOME_FROZEN:
        outcome->has_freeze = true;
        outcome->freeze = acquisition->freeze != nullptr ? freeze_view_of(table, acquisition->freeze)
                                                         : planned_pause_view(table, acquisition->pause);
        break;
    case OUTCOME_DRAINED:
        outcome->has_freeze = true;
        outcome->freeze = drain_view_of(table, acquisition->drain);
        break;
    case OUTCOME_LOCK_HELD:
        outcome_set_holders(outcome, table, draft);
        break;
    case OUTCOME_COOLING_DOWN:
    case OUTCOME_TURN_PAUSE:
        outcome->remaining_ms = acquisition->remaining_ms;
        break;
    case OUTCOME_TIMETABLE_OUTDATED:
        show_other_timetable(acquisition, outcome);
        break;
    case OUTCOME_GROUP_FULL:
        outcome_set_group_holders(outcome, table, acquisition->group);
        break;
    default:
        if (outcome_has_blocker(acquisition->code)) {
            outcome->blocker = acquire_blocker_view(acquisition);
        } else if (outcome_awaits_turn(acquisition->code)) {
            acquire_show_full_job(acquisition, outcome);
        }
        break;
    }
}

struct put_timetable_command acquire_as_put(const struct acquire_command *command)
{
    static const struct declaration none = {0};
    return (struct put_timetable_command){.schedule_id = command->schedule_id,
                                          .holder = command->holder,
                                          .declaration = command->declaration != nullptr ? *command->declaration : none,
                                          .facts = command->facts,
                                          .needs_policy = command->needs_policy,
                                          .quota_prefixes = command->quota_prefixes,
                                          .max_schedules = command->max_schedules,
                                          .has_constraints = command->has_constraints,
                                          .constraints = command->constraints,
                                          .acquire = command};
}

bool acquire_declares_as_admin(const struct acquire_command *command)
{
    return command->declaration->is_admin || command->declaration->definition.is_enforced;
}

static struct declared acquire_declare(struct lock_table *table, bool no_growth, const struct acquire_command *command)
{
    if (command->declaration == nullptr || !acquire_is_well_formed(command)) {
        return (struct declared){.status = DECLARATION_NONE};
    }
    if (acquire_declares_as_admin(command)) {
        return (struct declared){.status = DECLARATION_INVALID};
    }
    const struct put_timetable_command put = acquire_as_put(command);
    return timetable_declare(table, no_growth, &put);
}

/* Stores the request's constraints, and then its timetable. If the constraints can't be stored, `outcome` is the
 * refusal. */
static struct declared acquire_state(struct lock_table *table, bool no_growth, const struct acquire_command *command,
                                     struct outcome *outcome)
{
    if (!command->has_constraints || !acquire_is_well_formed(command)) {
        return acquire_declare(table, no_growth, command);
    }
    const struct put_timetable_command put = acquire_as_put(command);
    (void)statement_apply(table, no_growth, &put, STATED_BY_ACQUIRE, outcome);
    if (outcome->code != OUTCOME_DONE) {
        return (struct declared){.status = DECLARATION_NONE};
    }
    const struct declared declared = acquire_declare(table, no_growth, command);
    (void)statement_record_declarer(table, &put, STATED_BY_ACQUIRE);
    return declared;
}

/* True if the request may update the job's description. Only a new grant does, so that hosts with different
 * descriptions don't turn each refusal into a write. */
static bool may_inform(const struct acquisition *acquisition, enum declaration_status declared)
{
    return acquisition->code == OUTCOME_DONE && !acquisition->repeated && declared != DECLARATION_NONE &&
           declared != DECLARATION_INVALID && declared != DECLARATION_CAPACITY;
}

void apply_acquire(struct lock_table *table, bool no_growth, const struct acquire_command *command,
                   struct outcome *outcome)
{
    const struct declared declared = acquire_state(table, no_growth, command, outcome);
    if (outcome->code != OUTCOME_DONE) {
        return;
    }
    struct acquisition acquisition = {.table = table, .command = command, .is_outdated = declared.is_outdated};
    acquire_decide(&acquisition, no_growth);
    if (may_inform(&acquisition, declared.status) &&
        timetable_inform(table, acquisition.handle, no_growth, command->declaration)) {
        acquisition = (struct acquisition){.table = table, .command = command, .is_outdated = declared.is_outdated};
        acquire_decide(&acquisition, no_growth);
    }
    if (table->numbers.rules_version >= RULES_VERSION_FIRINGS) {
        outcome->notes = acquire_notes_of(&acquisition);
    }
    const struct traces traces = acquire_leave_traces(&acquisition);
    if (traces.is_mismatch) {
        tell_unplanned(&acquisition);
    }
    if (traces.is_refusal && acquisition.code == OUTCOME_DECLINED) {
        firing_follow_decline(table, &acquisition.key);
    }
    if (acquisition.code == OUTCOME_DONE && !acquisition.repeated) {
        acquire_grant(&acquisition, outcome);
    } else {
        if (traces.is_mismatch || traces.is_refusal || traces.is_report) {
            table_keep(table, acquisition.handle, acquisition.draft);
        }
        acquire_show(&acquisition, outcome);
    }
    if (declared.status != DECLARATION_NONE) {
        outcome_set_declaration(outcome, table, declared.status);
    }
}
