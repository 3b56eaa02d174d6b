/* Decides an acquire. acquire_decide, at the end of this file, runs the checks in the order that openapi/baton.yaml
 * documents ("Order of checks"), and stops at the first that returns true. That check has set a refusal, or has
 * recognized a repeat of an earlier request. If no check returns true, the acquire is to be granted.
 *
 * This file has the checks that a plain lock needs. Those of firings are in acquire_firing.c, and those of agents and
 * rolling jobs in acquire_constraints.c and acquire_turn.c. A plain lock passes all of them, unless its job is paused
 * or its holder is drained.
 *
 * The checks change no stored state and fill no outcome, so that apply_acquire and the leader's previews
 * (acquire_preview.c) can share them. */
#include <string.h>

#include "base/min_max.h"
#include "core/commands/acquire.h"
#include "core/commands/apply.h"
#include "core/model/feature_version.h"
#include "core/model/ledger.h"
#include "core/store/downtime.h"
#include "core/store/draft.h"
#include "core/store/group.h"
#include "core/store/index.h"
#include "core/store/job.h"

/* ---- the form of the request ---- */

static bool is_within(struct slice slice, size_t limit)
{
    return slice.len >= 1 && slice.len <= limit;
}

/* Returns the name of the first invalid field, or NULL. server/api has already refused such values, but the table
 * checks again because a command may come from a peer. */
static const char *field_out_of_bounds(const struct acquire_command *command)
{
    if (!is_within(command->schedule_id, LIMIT_NAME_BYTES)) {
        return "schedule_id";
    }
    if (!is_within(command->holder, LIMIT_NAME_BYTES)) {
        return "holder";
    }
    if (!is_within(command->idempotency_key, LIMIT_OCCURRENCE_BYTES)) {
        return "idempotency_key";
    }
    if (slice_is_present(command->occurrence) && !is_within(command->occurrence, LIMIT_OCCURRENCE_BYTES)) {
        return "occurrence";
    }
    if (command->wants_firing && (command->is_endless || slice_is_present(command->occurrence))) {
        return "occurrence";
    }
    if (command->is_provisional && command->is_endless) {
        return "provisional";
    }
    if (command->lets_expire && (command->is_endless || command->is_provisional || command->has_constraints)) {
        return "release";
    }
    if (command->decline != FIRING_REASON_NONE &&
        (!firing_reason_is_decline(command->decline) || command->is_endless)) {
        return "decline";
    }
    if (slice_is_present(command->decline_message) && !is_within(command->decline_message, LIMIT_REASON_BYTES)) {
        return "message";
    }
    if (command->has_stage && command->stage > LIMIT_STAGE) {
        return "stage";
    }
    return command->metadata.len > LIMIT_METADATA_BYTES ? "metadata" : nullptr;
}

bool acquire_is_well_formed(const struct acquire_command *command)
{
    return field_out_of_bounds(command) == nullptr;
}

/* ---- a repeated idempotency key ---- */

struct fingerprint_bytes {
    uint8_t bytes[64 + LIMIT_NAME_BYTES + LIMIT_OCCURRENCE_BYTES + LIMIT_METADATA_BYTES];
    size_t len;
};

static void fingerprint_number(struct fingerprint_bytes *fingerprint, uint64_t value)
{
    CHECK(sizeof value <= sizeof fingerprint->bytes - fingerprint->len);
    bytes_put_u64(fingerprint->bytes + fingerprint->len, value);
    fingerprint->len += sizeof value;
}

/* Appends the slice after its length, in which bit 32 means "present", so that no two requests give the same bytes. */
static void fingerprint_slice(struct fingerprint_bytes *fingerprint, struct slice slice)
{
    fingerprint_number(fingerprint, slice_is_present(slice) ? 1ull << 32 | slice.len : 0);
    CHECK(slice.len <= sizeof fingerprint->bytes - fingerprint->len);
    if (slice.len > 0) {
        memcpy(fingerprint->bytes + fingerprint->len, slice.base, slice.len);
        fingerprint->len += slice.len;
    }
}

/* Hashes the request as it was sent, to detect an idempotency key that is reused for a different request. */
static struct digest128 fingerprint_of(const struct acquire_command *command, struct slice occurrence)
{
    struct fingerprint_bytes fingerprint;
    fingerprint.len = 0;
    fingerprint_number(&fingerprint, (command->has_ttl ? 1u : 0u) | (command->has_estimate ? 2u : 0u) |
                                         (command->is_endless ? 4u : 0u) | (command->wants_firing ? 8u : 0u) |
                                         (command->lets_expire ? 16u : 0u));
    fingerprint_number(&fingerprint, command->has_ttl ? command->ttl_ms : 0);
    fingerprint_number(&fingerprint, command->has_estimate ? command->estimate_ms : 0);
    fingerprint_slice(&fingerprint, command->holder);
    fingerprint_slice(&fingerprint, occurrence);
    fingerprint_slice(&fingerprint, command->metadata);
    return checksum_128(fingerprint.bytes, fingerprint.len);
}

/* True if the stored `occurrence` can be the result of @minute, @hour or @day with this period. It is then the start of
 * such a period, or the unexpanded word itself, which version 0.3.0 stored. */
static bool is_of_period(struct slice occurrence, uint32_t period_s)
{
    struct instant instant;
    if (instant_parse_rfc3339(occurrence, &instant)) {
        return instant.seconds % period_s == 0 && instant.nanoseconds == 0;
    }
    return occurrence_period_s(occurrence) == period_s;
}

static bool is_same_request(const struct acquire_command *command, const struct run_image *run)
{
    bool takes_that_of_run =
        command->occurrence_period_s != 0 && is_of_period(run->occurrence, command->occurrence_period_s);
    struct digest128 fingerprint = fingerprint_of(command, takes_that_of_run ? run->occurrence : command->occurrence);
    return digest128_equal(&run->fingerprint, &fingerprint);
}

/* True if a kept run has the idempotency key, which decides the request. A decline is never a repeat, since it must not
 * be granted. A provisional request whose earlier grant has ended unconfirmed is not a repeat either. */
static bool acquire_is_repeat(struct acquisition *acquisition)
{
    const struct acquire_command *command = acquisition->command;
    const struct run_image *run = draft_find_run_by_key(acquisition->draft, command->idempotency_key);
    bool has_lapsed =
        run != nullptr && run->is_unconfirmed && !schedule_image_has_grant(&acquisition->draft->image, run->token);
    if (run == nullptr || (has_lapsed && command->is_provisional) || command->decline != FIRING_REASON_NONE) {
        acquisition->fingerprint = fingerprint_of(command, command->occurrence);
        return false;
    }
    if (!is_same_request(command, run)) {
        return refuse(acquisition, OUTCOME_IDEMPOTENCY_CONFLICT);
    }
    acquisition->run = run;
    if (run->outcome != RUN_RUNNING) {
        return refuse(acquisition, OUTCOME_GRANT_ENDED);
    }
    acquire_find_trigger(acquisition, run->occurrence);
    acquisition->repeated = true;
    return true;
}

/* ---- a repeated acquire of a lock without a deadline ---- */

/* For a lock without a deadline, the holder serves as the idempotency key: a holder that has the lock gets the same
 * grant again. A freeze takes precedence, because a restored state may show a lock that its holder has since released
 * and another holder has taken. */
static bool acquire_is_held_already(struct acquisition *acquisition)
{
    struct schedule_draft *draft = acquisition->draft;
    const struct grant_image *grant =
        acquisition->command->is_endless ? draft_find_endless(draft, acquisition->command->holder) : nullptr;
    if (grant == nullptr) {
        return false;
    }
    if (acquire_refuses_freeze(acquisition)) {
        return true;
    }
    acquisition->run = draft_find_run(draft, grant->token);
    acquisition->repeated = true;
    return true;
}

/* ---- the TTL ---- */

static uint64_t add_saturated(uint64_t a, uint64_t b)
{
    return a > UINT64_MAX - b ? UINT64_MAX : a + b;
}

static bool acquire_refuses_ttl(struct acquisition *acquisition)
{
    const struct acquire_command *command = acquisition->command;
    if (command->is_endless && !draft_is_limited_notifier(acquisition->table)) {
        return false;
    }
    const struct policy *policy = acquisition->policy;
    bool has_estimate = command->has_estimate && !draft_is_limited_notifier(acquisition->table);
    uint64_t own_estimate_ms = has_estimate ? command->estimate_ms : 0;
    uint64_t estimate_ms = MAX(own_estimate_ms, policy->estimate_ms);
    uint64_t minimum_ms = add_saturated(estimate_ms, policy->margin_ms);
    if (command->is_endless || (!command->has_ttl && estimate_ms == 0)) {
        acquisition->field = "ttl_ms";
        return refuse(acquisition, OUTCOME_INVALID_FIELD);
    }
    acquisition->minimum_ms = minimum_ms;
    acquisition->estimate_ms = estimate_ms;
    acquisition->ttl_ms =
        command->has_ttl ? notifier_limit_ttl_ms(acquisition->table, command->ttl_ms, minimum_ms) : minimum_ms;
    if (acquisition->table->numbers.rules_version >= RULES_VERSION_LENGTHENED_TTLS) {
        const struct ttl_terms terms = {.own_estimate_ms = own_estimate_ms,
                                        .margin_ms = policy->margin_ms,
                                        .minimum_ms = minimum_ms,
                                        .maximum_ms = policy->max_ttl_ms};
        acquisition->ttl_ms = policy_lengthen_ttl_ms(&terms, acquisition->ttl_ms);
        acquisition->added_estimate_ms = estimate_ms - own_estimate_ms;
    }
    if (acquisition->ttl_ms >= minimum_ms && acquisition->ttl_ms <= policy->max_ttl_ms) {
        return false;
    }
    return refuse(acquisition, acquisition->ttl_ms < minimum_ms ? OUTCOME_TTL_TOO_SHORT : OUTCOME_TTL_TOO_LONG);
}

/* ---- a held lock ---- */

static bool holder_has_slot(struct schedule_draft *draft, const struct acquire_command *command)
{
    for (size_t i = 0; i < draft->image.n_grants; i++) {
        const struct run_image *run = draft_find_run(draft, draft->grants[i].token);
        if (slice_equal(run->holder, command->holder) && !(run->may_overlap && command->may_overlap)) {
            return true;
        }
    }
    return false;
}

uint32_t acquire_count_own_slots(const struct acquisition *acquisition)
{
    struct schedule_draft *draft = acquisition->draft;
    bool overlaps = acquisition->command->may_overlap &&
                    acquisition->policy == rules_default_policy(acquisition->table->numbers.rules_version);
    for (size_t i = 0; overlaps && i < draft->image.n_grants; i++) {
        overlaps = draft_find_run(draft, draft->grants[i].token)->may_overlap;
    }
    return overlaps ? LIMIT_SLOTS : acquisition->policy->slots;
}

bool acquire_refuses_slot(struct acquisition *acquisition)
{
    struct schedule_draft *draft = acquisition->draft;
    if (draft->image.n_grants < acquire_count_own_slots(acquisition) && !holder_has_slot(draft, acquisition->command)) {
        return false;
    }
    return refuse(acquisition, OUTCOME_LOCK_HELD);
}

/* ---- cool-downs ---- */

/* Returns the end of the cool-down after the newest kept run that counts, or 0. Dropped runs don't matter: the newest
 * run is always kept, and even if it never started, it was granted after the cool-downs of all earlier runs. */
static uint64_t min_hold_end_ms(const struct acquisition *acquisition)
{
    const struct schedule_image *image = &acquisition->draft->image;
    const struct table_image *numbers = &acquisition->table->numbers;
    for (size_t i = image->n_runs; acquisition->policy->min_hold_ms > 0 && i-- > 0;) {
        if (numbers->rules_version < RULES_VERSION_FIRINGS || run_counts(&image->runs[i])) {
            return downtime_end_ms(numbers, image->runs[i].granted_ms, acquisition->policy->min_hold_ms);
        }
    }
    return 0;
}

static bool acquire_refuses_hurry(struct acquisition *acquisition)
{
    uint64_t hold_ms = min_hold_end_ms(acquisition);
    uint64_t retry_ms = acquire_retry_delay_end_ms(acquisition);
    uint64_t over_ms = hold_ms > retry_ms ? hold_ms : retry_ms;
    if (over_ms <= acquisition->table->numbers.now_ms) {
        return false;
    }
    acquisition->remaining_ms = over_ms - acquisition->table->numbers.now_ms;
    acquisition->is_retry_delay = retry_ms >= hold_ms;
    return refuse(acquisition, OUTCOME_COOLING_DOWN);
}

/* ---- capacity ---- */

static bool acquire_refuses_quota(struct acquisition *acquisition)
{
    const struct acquire_command *command = acquisition->command;
    if (acquisition->handle != nullptr ||
        !table_quota_is_reached(acquisition->table, command->quota_prefixes, command->max_schedules)) {
        return false;
    }
    acquisition->field = "max_schedules";
    return refuse(acquisition, OUTCOME_CAPACITY);
}

static bool acquire_refuses_growth(struct acquisition *acquisition, bool no_growth)
{
    const struct lock_table *table = acquisition->table;
    const struct acquire_command *command = acquisition->command;
    bool is_new = acquisition->handle == nullptr;
    const struct grant_growth grant = {.command = command,
                                       .occurrence = acquisition->key.name,
                                       .group = acquisition->in_force.group,
                                       .has_new_schedule = is_new,
                                       .has_new_occurrence = slice_is_present(acquisition->key.name) &&
                                                             acquisition->history.newest == nullptr};
    const struct group_image group = {.name = acquisition->in_force.group};
    bool needs_group = slice_is_present(group.name) && acquisition->group == nullptr && !acquisition->is_preview;
    if (needs_group && table->groups.by_name.count >= LIMIT_GROUPS) {
        acquisition->field = "groups";
        return refuse(acquisition, OUTCOME_CAPACITY);
    }
    const struct table_growth growth = {.bytes = grant_growth_count_bytes(&grant) +
                                                 (needs_group ? group_image_count_bytes(&group) : 0),
                                        .is_new = is_new,
                                        .has_policy = acquisition->draft->image.has_policy};
    bool has_room = !no_growth && table_has_room(table, growth) && table->numbers.next_token <= LIMIT_NUMBER_MAX;
    return refuse_if(!has_room, acquisition, OUTCOME_CAPACITY);
}

/* ---- the remaining checks, and the order of all checks ---- */

static bool acquire_refuses_form(struct acquisition *acquisition)
{
    acquisition->field = field_out_of_bounds(acquisition->command);
    return refuse_if(acquisition->field != nullptr, acquisition, OUTCOME_INVALID_FIELD);
}

static bool acquire_refuses_unknown(struct acquisition *acquisition)
{
    return refuse_if(acquisition->command->needs_policy && acquisition->policy != &acquisition->stored_policy,
                     acquisition, OUTCOME_FORBIDDEN);
}

/* Returns the stored policy, or else the default. A notifier has no job to stop before its lock ends, so its default
 * has no margin, which lets another notifier take over sooner. */
static const struct policy *policy_of(struct acquisition *acquisition)
{
    static const struct policy of_notifier = {.max_ttl_ms = LIMIT_TTL_MS, .slots = 1, .max_attempts = 1};
    const struct lock_table *table = acquisition->table;
    const struct schedule_image *image = &table->draft.image;
    if (job_policy(table, image->rolling.constraints.job, &acquisition->stored_policy)) {
        return &acquisition->stored_policy;
    }
    return schedule_is_notifier(table, image) ? &of_notifier : rules_default_policy(table->numbers.rules_version);
}

void acquire_open(struct acquisition *acquisition)
{
    acquisition->draft = &acquisition->table->draft;
    acquisition->handle = table_open_draft(acquisition->table, acquisition->command->schedule_id);
    const struct constraints own = acquire_own_constraints(acquisition);
    acquisition->policy = policy_of(acquisition);
    acquisition->in_force = job_constraints(acquisition->table, schedule_job(&acquisition->draft->image), &own);
    const struct slice declared = acquisition->in_force.group;
    if (slice_is_present(acquisition->policy->group)) {
        acquisition->in_force.group = acquisition->policy->group;
        acquisition->has_two_groups = slice_is_present(declared) && !slice_equal(declared, acquisition->policy->group);
    }
}

/* Checks declines, stage reports, overlaps, reboots, halts and parents. A client that declines in order to skip the
 * firing does so deliberately, so that comes first. Any other decline comes last, because one of the other refusals is
 * the better reason to record. */
static bool acquire_refuses_conditions(struct acquisition *acquisition)
{
    enum firing_reason decline = acquisition->command->decline;
    return acquire_refuses_request(acquisition, decline == FIRING_REASON_SKIPPED, OUTCOME_DECLINED) ||
           acquire_refuses_stage_report(acquisition) || acquire_refuses_overlap(acquisition) ||
           acquire_refuses_rebooting_host(acquisition) || acquire_refuses_halt(acquisition) ||
           acquire_refuses_parents(acquisition) ||
           acquire_refuses_request(acquisition, decline != FIRING_REASON_NONE, OUTCOME_DECLINED);
}

void acquire_decide(struct acquisition *acquisition, bool no_growth)
{
    if (acquire_refuses_form(acquisition)) {
        return;
    }
    acquire_open(acquisition);
    if (acquire_refuses_unknown(acquisition) || acquire_is_held_already(acquisition) ||
        acquire_is_repeat(acquisition) || acquire_refuses_other_host(acquisition)) {
        return;
    }
    acquire_keep_first_stage(acquisition);
    bool is_decided = acquire_refuses_planned_expiry(acquisition) || acquire_refuses_ttl(acquisition) ||
                      acquire_refuses_firing(acquisition) || acquire_refuses_rerun(acquisition) ||
                      acquire_refuses_time(acquisition) || acquire_refuses_replaced_firing(acquisition) ||
                      acquire_refuses_freeze(acquisition) || acquire_refuses_drain(acquisition) ||
                      acquire_refuses_skipped_turn(acquisition) || acquire_refuses_conditions(acquisition) ||
                      acquire_refuses_slot(acquisition) || acquire_refuses_hurry(acquisition) ||
                      acquire_refuses_stage(acquisition) || acquire_refuses_shared_slots(acquisition) ||
                      acquire_refuses_order(acquisition) || acquire_refuses_rollout(acquisition) ||
                      acquire_refuses_quota(acquisition) || acquire_refuses_growth(acquisition, no_growth);
    (void)is_decided; /* the result is in `code`, which stays DONE unless a check has refused */
}
