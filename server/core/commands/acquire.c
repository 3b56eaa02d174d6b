/* acquire: the happy path is a new run, a new grant, and its occurrence with one attempt more. Whether it comes to that is
 * decided by the checks (acquire_checks.c), and what else they come to is shown here.
 *
 * A refusal leaves no key, no occurrence and no schedule. Only the request's declaration, and what the ledger notes of the
 * refusal, are kept. */
#include "core/commands/acquire.h"

#include "core/commands/apply.h"
#include "core/ledger/declare.h"
#include "core/model/feature_version.h"
#include "core/store/event.h"
#include "core/store/freezes.h"
#include "core/store/group.h"
#include "core/store/index.h"
#include "core/store/retention.h"
#include "core/store/slab.h"
#include "core/store/view.h"

/* ---- the firing ---- */

static struct firing_request request_of(const struct acquisition *acquisition)
{
    return (struct firing_request){
        .key = &acquisition->key, .facts = &acquisition->command->facts, .holder = acquisition->command->holder};
}

static enum firing_reason reason_of_refusal(const struct acquisition *acquisition)
{
    switch (acquisition->code) {
    case OUTCOME_FROZEN:
        return FIRING_REASON_FROZEN;
    case OUTCOME_GROUP_FULL:
        return FIRING_REASON_GROUP_FULL;
    case OUTCOME_COOLING_DOWN:
        return FIRING_REASON_COOLING_DOWN;
    case OUTCOME_LOCK_HELD:
        return acquisition->history.is_running ? FIRING_REASON_NONE : FIRING_REASON_PREVIOUS_RUNNING;
    default:
        return FIRING_REASON_NONE;
    }
}

/* What a new request leaves in the draft, granted or not. */
struct traces {
    bool is_mismatch;
    bool is_refusal;
};

static struct traces leave_traces(const struct acquisition *acquisition)
{
    struct traces traces = {0};
    if (slice_is_present(acquisition->key.name) && acquisition->draft->image.has_timetable) {
        const struct firing_request request = request_of(acquisition);
        enum firing_reason reason = reason_of_refusal(acquisition);
        traces.is_mismatch = firing_note_unplanned(acquisition->draft, &request);
        traces.is_refusal = reason != FIRING_REASON_NONE && firing_note_refusal(acquisition->table, &request, reason);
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

/* Before anything changes: a grant that is about to be made is one attempt more. */
static struct acquire_notes notes_of(const struct acquisition *acquisition)
{
    const struct table_image *numbers = &acquisition->table->numbers;
    enum outcome_code code = acquisition->code;
    struct acquire_notes notes = {.next_s = acquisition->next_s, .is_ahead = acquisition->is_too_early};
    struct occurrence_key key = acquisition->key;
    uint32_t attempts = acquisition->history.attempts + (code == OUTCOME_DONE ? 1 : 0);
    if (acquisition->repeated && slice_is_present(acquisition->run->occurrence)) {
        key = occurrence_key_of(acquisition->run->occurrence, numbers->rules_version);
        attempts = draft_find_history(acquisition->draft, &key, numbers->rules_version).attempts;
    }
    if (!slice_is_present(key.name)) {
        return notes;
    }
    uint32_t allowed = schedule_max_attempts(&acquisition->draft->image, numbers->rules_version);
    notes.has_attempts_left = code == OUTCOME_DONE || code == OUTCOME_LOCK_HELD || code == OUTCOME_COOLING_DOWN;
    notes.attempts_left = notes.has_attempts_left && allowed > attempts ? allowed - attempts : 0;
    notes.is_same_occurrence = code == OUTCOME_LOCK_HELD && acquisition->history.is_running;
    notes.is_retry_delay = acquisition->is_retry_delay;
    notes.is_below_floor = acquisition->is_below_floor;
    notes.is_ahead = firing_is_ahead(&key, numbers->wall_ms);
    notes.is_unplanned = firing_is_unplanned(&acquisition->draft->image, &key, &acquisition->command->facts);
    return notes;
}

/* ---- the grant ---- */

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
    if (record == NULL) {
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
        .is_named =
            slice_is_present(acquisition->key.name) && !slice_is_present(command->occurrence) && !command->wants_firing,
    };
    struct grant_image grant = {
        .token = token,
        .granted_ms = table->numbers.now_ms,
        .deadline_ms = first_deadline_ms(acquisition),
        .ttl_ms = acquisition->ttl_ms,
        .granted_ttl_ms = acquisition->ttl_ms,
        .estimate_ms = acquisition->estimate_ms,
        .margin_ms = acquisition->policy->margin_ms,
        .max_ttl_ms = acquisition->policy->max_ttl_ms,
        .metadata = command->metadata,
        .group = acquisition->policy->group,
    };
    draft_add_run(draft, &run);
    draft_add_grant(draft, &grant);
    draft_set_forgetting(draft, table->numbers.now_ms);
    const struct firing_request request = request_of(acquisition);
    firing_note_grant(table, &request);
    draft_trim(draft, token, &table->numbers);
    table->held++;
    table_keep(table, acquisition->node, draft);
    const struct grant_image *granted = draft_find_grant(draft, token);
    outcome_set_grant(outcome, table, draft, granted);
    event_tell_grant(table, EVENT_GRANTED, &outcome->grant, granted->group);
}

/* ---- the other answers ---- */

static void show_ttl(const struct acquisition *acquisition, struct outcome *outcome)
{
    outcome->minimum_ms = acquisition->minimum_ms;
    outcome->maximum_ms = acquisition->policy->max_ttl_ms;
    outcome->estimate_ms = acquisition->estimate_ms;
    outcome->margin_ms = acquisition->policy->margin_ms;
}

static void acquire_show(struct acquisition *acquisition, struct outcome *outcome)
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
        outcome->freeze = freeze_view_of(table, acquisition->freeze);
        break;
    case OUTCOME_LOCK_HELD:
        outcome_set_holders(outcome, table, draft);
        break;
    case OUTCOME_COOLING_DOWN:
        outcome->remaining_ms = acquisition->remaining_ms;
        break;
    case OUTCOME_GROUP_FULL:
        outcome_set_group_holders(outcome, table, acquisition->group);
        break;
    default: /* a conflict or want of room has nothing to show */
        break;
    }
}

static struct put_timetable_command declaration_of(const struct acquire_command *command)
{
    return (struct put_timetable_command){.schedule_id = command->schedule_id,
                                          .holder = command->holder,
                                          .declaration = *command->declaration,
                                          .facts = command->facts,
                                          .needs_policy = command->needs_policy,
                                          .quota_prefixes = command->quota_prefixes,
                                          .max_schedules = command->max_schedules};
}

static bool declares_as_admin(const struct acquire_command *command)
{
    return command->declaration->is_admin || command->declaration->definition.is_enforced;
}

static enum declaration_status acquire_declare(struct lock_table *table, bool no_growth,
                                               const struct acquire_command *command)
{
    if (command->declaration == NULL || !acquire_is_well_formed(command)) {
        return DECLARATION_NONE;
    }
    if (declares_as_admin(command)) {
        return DECLARATION_INVALID;
    }
    const struct put_timetable_command put = declaration_of(command);
    return timetable_declare(table, no_growth, &put).status;
}

void apply_acquire(struct lock_table *table, bool no_growth, const struct acquire_command *command,
                   struct outcome *outcome)
{
    enum declaration_status declared = acquire_declare(table, no_growth, command);
    struct acquisition acquisition = {.table = table, .command = command};
    acquire_decide(&acquisition, no_growth);
    if (table->numbers.rules_version >= RULES_VERSION_FIRINGS) {
        outcome->notes = notes_of(&acquisition);
    }
    const struct traces traces = leave_traces(&acquisition);
    if (traces.is_mismatch) {
        tell_unplanned(&acquisition);
    }
    if (acquisition.code == OUTCOME_DONE && !acquisition.repeated) {
        acquire_grant(&acquisition, outcome);
    } else {
        if (traces.is_mismatch || traces.is_refusal) {
            table_keep(table, acquisition.node, acquisition.draft);
        }
        acquire_show(&acquisition, outcome);
    }
    if (declared != DECLARATION_NONE) {
        outcome_set_declaration(outcome, table, declared);
    }
}

/* ---- the same, but only asked ---- */

static uint64_t rest_of(uint64_t all, uint64_t taken)
{
    return all > taken ? all - taken : 0;
}

static uint64_t count_free_slots(const struct acquisition *acquisition)
{
    uint64_t slots = rest_of(acquisition->policy->slots, acquisition->draft->image.n_grants);
    const struct slice name = acquisition->policy->group; /* a repeat is decided before the group is looked for */
    const struct table_group *group = slice_is_present(name) ? groups_find(acquisition->table, name) : NULL;
    uint64_t of_group = group == NULL ? UINT64_MAX : rest_of(group->slots, group->use->held);
    return slots < of_group ? slots : of_group;
}

/* The draft is changed, but never kept. */
static bool needs_entry(const struct acquisition *acquisition)
{
    const struct acquire_command *command = acquisition->command;
    const struct traces traces = leave_traces(acquisition);
    return traces.is_mismatch || traces.is_refusal ||
           (command->declaration != NULL &&
            timetable_would_change(acquisition->table, command->holder, command->declaration,
                                   acquisition->table->numbers.wall_ms));
}

void lock_table_probe(struct lock_table *table, const struct acquire_command *command, struct probe *probe)
{
    struct acquisition acquisition = {.table = table, .command = command};
    acquire_decide(&acquisition, false);
    *probe = (struct probe){.code = acquisition.code, .remaining_ms = acquisition.remaining_ms};
    probe->is_repeat = acquisition.code == OUTCOME_DONE && acquisition.repeated;
    if (acquisition.policy != NULL) { /* or the form was refused */
        probe->group = acquisition.policy->group;
        probe->free_slots = acquisition.code == OUTCOME_DONE ? count_free_slots(&acquisition) : 0;
        probe->is_full =
            acquisition.code == OUTCOME_LOCK_HELD && acquisition.draft->image.n_grants >= acquisition.policy->slots;
        probe->needs_entry = needs_entry(&acquisition);
    }
}

/* ---- a refusal without an entry ---- */

/* Spares most grants a second decision: a schedule that is about to be forgotten has no lock, policy or timetable. */
static bool is_likely_granted(struct lock_table *table, const struct acquire_command *command)
{
    if (slice_is_present(command->occurrence) || command->wants_firing || table->freezes.by_scope.count > 0) {
        return false;
    }
    const struct table_node *node = table_find(table, command->schedule_id);
    return node == NULL || schedule_forget_ms(table_schedule(table, node)) != 0;
}

/* The declaration changes nothing, and the draft is open. */
static void show_declaration(const struct acquisition *acquisition, struct outcome *outcome)
{
    const struct put_timetable_command put = declaration_of(acquisition->command);
    enum declaration_status status = timetable_judge_command(acquisition->table, acquisition->node, &put).status;
    if (status != DECLARATION_NONE) {
        outcome_set_declaration(outcome, acquisition->table, status);
    }
}

static bool refuses_now(struct lock_table *table, const struct acquire_command *command, struct outcome *outcome)
{
    struct acquisition acquisition = {.table = table, .command = command};
    acquire_decide(&acquisition, false);
    if (acquisition.code == OUTCOME_DONE || acquisition.code == OUTCOME_CAPACITY || needs_entry(&acquisition)) {
        return false;
    }
    if (outcome == NULL) {
        return true;
    }
    *outcome = (struct outcome){0};
    if (table->numbers.rules_version >= RULES_VERSION_FIRINGS) {
        outcome->notes = notes_of(&acquisition);
    }
    acquire_show(&acquisition, outcome);
    if (command->declaration != NULL) {
        show_declaration(&acquisition, outcome);
    }
    return true;
}

bool acquire_changes_nothing(struct lock_table *table, const struct apply_context *context,
                             const struct acquire_command *command, struct outcome *outcome)
{
    if (!acquire_is_well_formed(command) || (command->declaration != NULL && declares_as_admin(command)) ||
        is_likely_granted(table, command)) {
        return false;
    }
    struct table_image *numbers = &table->numbers;
    const struct apply_context before = {
        .now_ms = numbers->now_ms, .wall_ms = numbers->wall_ms, .wall_is_agreed = numbers->wall_is_agreed};
    numbers->now_ms = context->now_ms;
    numbers->wall_ms = context->wall_ms;
    numbers->wall_is_agreed = context->wall_is_agreed && numbers->rules_version >= RULES_VERSION_FIRINGS;
    bool is_refused = refuses_now(table, command, outcome);
    numbers->now_ms = before.now_ms;
    numbers->wall_ms = before.wall_ms;
    numbers->wall_is_agreed = before.wall_is_agreed;
    return is_refused;
}
