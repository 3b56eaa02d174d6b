/* Fills a table from the images in a snapshot, and validates them. An image is *sound* if apply could have produced it.
 * lock_table_check tests the schedules of a live table with the same predicate, so the loader accepts all that apply
 * produces. The loader does not check that a field already existed under the table's feature version.
 *
 * One rule is not checked in general, because it would take an index that nothing else needs: that no fencing token
 * appears in two schedules. Such a duplicate is detected only if both grants take slots of the same group. */
#include "core/load.h"

#include "core/commands/apply.h"
#include "core/ledger/lost_periods.h"
#include "core/ledger/soundness.h"
#include "core/model/feature_version.h"
#include "core/store/downtime.h"
#include "core/store/draft.h"
#include "core/store/fleet.h"
#include "core/store/freezes.h"
#include "core/store/group.h"
#include "core/store/index_load.h"
#include "core/store/retention.h"
#include "core/store/slab.h"
#include "core/store/table.h"

/* The most runs that a schedule can have. It keeps LIMIT_RUNS_PER_SCHEDULE runs, one of which may be live, plus up to
 * LIMIT_SLOTS - 1 further live runs. The bound also applies to a schedule without live runs, because a revocation can
 * end them all without dropping any. */
#define SOUND_RUNS (LIMIT_RUNS_PER_SCHEDULE + LIMIT_SLOTS - 1)

static bool is_within(struct slice slice, size_t limit)
{
    return slice_is_present(slice) && slice.len >= 1 && slice.len <= limit;
}

static bool is_absent_or_within(struct slice slice, size_t limit)
{
    return !slice_is_present(slice) || is_within(slice, limit);
}

static bool has_firings(const struct table_image *numbers)
{
    return numbers->rules_version >= RULES_VERSION_FIRINGS;
}

static bool endless_is_sound(const struct grant_image *grant)
{
    return !grant->is_revoking && grant->ttl_ms == 0 && grant->granted_ttl_ms == 0 && grant->estimate_ms == 0 &&
           grant->margin_ms <= grant->max_ttl_ms;
}

/* Checks that the grant's TTLs, estimate and margin, which limit its renewals, agree with each other and with its
 * deadline. */
static bool terms_are_sound(const struct grant_image *grant, bool is_provisional, const struct table_image *numbers)
{
    if (grant->ttl_ms > grant->max_ttl_ms || grant->granted_ttl_ms > grant->max_ttl_ms ||
        grant->estimate_ms > grant->granted_ttl_ms || grant->margin_ms > grant->granted_ttl_ms - grant->estimate_ms ||
        (grant->ttl_ms < grant->margin_ms && grant->reboot.sequence == 0)) {
        return false;
    }
    uint64_t ttl_ms = is_provisional && grant->ttl_ms > LIMIT_PROVISIONAL_MS ? LIMIT_PROVISIONAL_MS : grant->ttl_ms;
    return grant->deadline_ms > numbers->now_ms && grant->deadline_ms <= numbers->now_ms + ttl_ms &&
           grant->deadline_ms >= grant->granted_ms + ttl_ms;
}

static bool phase_is_sound(const struct schedule_image *image, const struct grant_image *grant)
{
    if (grant->phase == PHASE_NONE) {
        return !grant->has_reboot && grant->phase_wall_ms == 0;
    }
    if (!table_wall_is_sound(grant->phase_wall_ms)) {
        return false;
    }
    bool has_job = slice_is_present(image->rolling.constraints.job);
    if (grant->phase == PHASE_WAITING_TO_REBOOT) {
        return has_job && !grant->has_reboot && grant->reboot.obstacle.kind != REBOOT_AWAITS_NOTHING;
    }
    return grant->has_reboot ? grant->phase <= PHASE_REBOOTING && has_job : grant->phase == PHASE_VERIFYING;
}

static bool reboot_is_sound(const struct grant_image *grant)
{
    const struct reboot_image *reboot = &grant->reboot;
    if (reboot->sequence == 0 && reboot->obstacle.kind == REBOOT_AWAITS_NOTHING) {
        return reboot->next_token == 0 && !slice_is_present(reboot->obstacle.name);
    }
    return grant->phase != PHASE_NONE && reboot->obstacle.kind < REBOOT_OBSTACLE_KINDS &&
           reboot->obstacle.name.len <= LIMIT_NAME_BYTES;
}

static bool grant_is_sound(const struct schedule_image *image, const struct grant_image *grant,
                           const struct table_image *numbers)
{
    const struct run_image *run = schedule_image_find_run(image, grant->token);
    if (run == nullptr || run->outcome != (grant->is_revoking ? RUN_REVOKED : RUN_RUNNING) ||
        run->granted_ms != grant->granted_ms) {
        return false;
    }
    if (grant->added_estimate_ms > grant->estimate_ms) {
        return false;
    }
    bool has_end = grant->deadline_ms != SCHEDULE_NEVER_MS;
    return grant->max_ttl_ms <= LIMIT_TTL_MS &&
           (has_end ? terms_are_sound(grant, run->is_unconfirmed, numbers)
                    : !run->is_unconfirmed && endless_is_sound(grant)) &&
           grant->metadata.len <= LIMIT_METADATA_BYTES && is_absent_or_within(grant->group, LIMIT_NAME_BYTES) &&
           phase_is_sound(image, grant) && reboot_is_sound(grant);
}

/* Checks the late outcome. A revoked run that still had its slot may have any outcome that a holder can report. The
 * same holds for a run whose lock was already gone. */
static bool late_outcome_is_sound(const struct run_image *run, bool has_grant)
{
    int late = run->late_outcome;
    bool is_reportable = (late >= RUN_SUCCEEDED && late <= RUN_ABANDONED) || late == RUN_ENDED;
    if (run->is_released) {
        return run->outcome == RUN_REVOKED && !has_grant && is_reportable;
    }
    bool was_lost = run->outcome == RUN_EXPIRED || run->outcome == RUN_REVOKED || run_expired_as_planned(run) ||
                    (run->outcome == RUN_ABANDONED && run->is_unconfirmed);
    return late == RUN_OUTCOME_NONE || (was_lost && !has_grant && is_reportable);
}

static bool planned_expiry_is_sound(const struct run_image *run)
{
    bool is_unreleased = run->outcome == RUN_RUNNING || run->outcome == RUN_ENDED || run->outcome == RUN_REVOKED;
    return !run->lets_expire || (is_unreleased && !run->is_unconfirmed);
}

static bool script_is_sound(const struct run_image *run)
{
    if (!run->is_scripted) {
        return run->outlived_ms == 0;
    }
    bool has_reported_late = run_has_lost_lock(run) && run->late_outcome != RUN_OUTCOME_NONE;
    return run->outlived_ms == 0 || has_reported_late;
}

static bool report_is_sound(const struct run_image *run)
{
    bool may_be_unconfirmed =
        run->outcome == RUN_RUNNING || run->outcome == RUN_ABANDONED || run->outcome == RUN_REVOKED;
    bool is_unverified = run->report.failure == FIRING_REASON_UNVERIFIED;
    bool has_failed =
        run->outcome == RUN_FAILED || run->late_outcome == RUN_FAILED || (run->outcome == RUN_EXPIRED && is_unverified);
    return (!run->is_unconfirmed || may_be_unconfirmed) && (!run->is_named || slice_is_present(run->occurrence)) &&
           (run->outcome != RUN_RUNNING || run_report_is_empty(&run->report)) &&
           run_report_field_out_of_range(&run->report, has_failed) == nullptr;
}

/* A revoked run has both an actor and a reason, or neither if the state had no room for them. */
static bool revocation_is_sound(const struct run_image *run)
{
    if (!slice_is_present(run->actor)) {
        return !slice_is_present(run->reason);
    }
    return run->outcome == RUN_REVOKED && is_within(run->actor, LIMIT_NAME_BYTES) &&
           is_within(run->reason, LIMIT_REASON_BYTES);
}

static bool success_is_remembered(const struct schedule_image *image, const struct run_image *run)
{
    return !run_is_success(run) || (image->has_success && image->last_success_ms >= run->ended_ms);
}

static bool run_end_is_sound(const struct schedule_image *image, const struct run_image *run,
                             const struct table_image *numbers)
{
    bool has_grant = schedule_image_has_grant(image, run->token);
    if (!late_outcome_is_sound(run, has_grant) || !report_is_sound(run) || !planned_expiry_is_sound(run) ||
        !script_is_sound(run) || !revocation_is_sound(run) || !success_is_remembered(image, run)) {
        return false;
    }
    if (run->outcome == RUN_RUNNING) {
        return run->ended_ms == 0 && run->ended_wall_ms == 0 && has_grant;
    }
    return run->outcome >= RUN_SUCCEEDED && run->outcome <= RUN_ENDED && run->ended_ms >= run->granted_ms &&
           run->ended_ms <= numbers->now_ms && table_wall_is_sound(run->ended_wall_ms);
}

static bool run_is_sound(const struct schedule_image *image, const struct run_image *run,
                         const struct table_image *numbers)
{
    if (run->token < 1 || run->token >= numbers->next_token || run->granted_ms > numbers->now_ms ||
        !table_wall_is_sound(run->acquired_wall_ms)) {
        return false;
    }
    if (!is_within(run->holder, LIMIT_NAME_BYTES) || !is_within(run->idempotency_key, LIMIT_OCCURRENCE_BYTES) ||
        !is_absent_or_within(run->occurrence, LIMIT_OCCURRENCE_BYTES)) {
        return false;
    }
    if (run->attempt >= numbers->next_token) { /* each attempt has used up a fencing token */
        return false;
    }
    return slice_is_present(run->occurrence) == (run->attempt > 0) && run_end_is_sound(image, run, numbers);
}

static bool runs_are_sound(const struct schedule_image *image, const struct table_image *numbers)
{
    if (image->n_runs > SOUND_RUNS) {
        return false;
    }
    size_t n_messages = 0;
    for (size_t i = 0; i < image->n_runs; i++) {
        const struct run_image *run = &image->runs[i];
        n_messages += slice_is_present(run->report.message) ? 1 : 0;
        if (!run_is_sound(image, run, numbers) ||
            (i > 0 && (run->token <= run[-1].token || run->granted_ms < run[-1].granted_ms))) {
            return false;
        }
        for (size_t j = 0; j < i; j++) {
            if (!image->runs[j].is_unconfirmed && slice_equal(run->idempotency_key, image->runs[j].idempotency_key)) {
                return false;
            }
        }
    }
    return n_messages <= LIMIT_RUNS_PER_SCHEDULE;
}

static bool occurrence_is_sound(const struct schedule_image *image, const struct occurrence_image *occurrence,
                                const struct table_image *numbers)
{
    if (!is_within(occurrence->name, LIMIT_OCCURRENCE_BYTES) || occurrence->order >= image->next_order ||
        occurrence->run_token >= numbers->next_token || occurrence->attempts >= numbers->next_token) {
        return false;
    }
    /* An occurrence that is not marked as an instant may have been stored by an older feature version, which did not
     * recognize its form. So its name is parsed by the rules of the first version, which recognizes the fewest
     * forms. */
    struct occurrence_key key =
        occurrence_key_of(occurrence->name, occurrence->is_instant ? numbers->rules_version : RULES_VERSION_FIRST);
    if (key.is_instant != occurrence->is_instant || occurrence->instant_s != key.instant.seconds ||
        occurrence->instant_ns != key.instant.nanoseconds) {
        return false;
    }
    const struct run_image *newest = schedule_image_find_run(image, occurrence->run_token);
    bool given_back =
        newest == nullptr || (has_firings(numbers) ? !run_counts(newest) : newest->outcome == RUN_ABANDONED);
    return occurrence->attempts > 0 || (given_back && !occurrence->succeeded);
}

static bool occurrences_are_sound(const struct schedule_image *image, const struct table_image *numbers)
{
    /* Each new occurrence uses up a fencing token, so `next_order` cannot exceed `next_token`. */
    size_t most = LIMIT_OCCURRENCES_PER_SCHEDULE + LIMIT_SLOTS - (numbers->rules_version == RULES_VERSION_FIRST);
    if (image->n_occurrences > (has_firings(numbers) ? OCCURRENCES_MAX : most) ||
        image->next_order > numbers->next_token) {
        return false;
    }
    for (size_t i = 0; i < image->n_occurrences; i++) {
        const struct occurrence_image *occurrence = &image->occurrences[i];
        if (!occurrence_is_sound(image, occurrence, numbers) || (i > 0 && occurrence->order <= occurrence[-1].order)) {
            return false;
        }
        struct occurrence_key key = occurrence_key_of_image(occurrence, RULES_VERSION_FIRST); /* without reparsing */
        for (size_t j = 0; j < i; j++) {
            struct occurrence_key other = occurrence_key_of_image(&image->occurrences[j], RULES_VERSION_FIRST);
            if (occurrence_key_equal(&key, &other)) {
                return false;
            }
        }
    }
    return true;
}

/* If a live grant has an occurrence, the schedule must have a record of that occurrence that names the grant's run. */
static bool live_occurrence_is_sound(const struct schedule_image *image, const struct grant_image *grant,
                                     uint32_t rules_version)
{
    const struct run_image *run = schedule_image_find_run(image, grant->token);
    if (!slice_is_present(run->occurrence)) {
        return true;
    }
    struct occurrence_key wanted = occurrence_key_of(run->occurrence, rules_version);
    for (size_t i = 0; i < image->n_occurrences; i++) {
        if (image->occurrences[i].run_token == grant->token) {
            struct occurrence_key key = occurrence_key_of_image(&image->occurrences[i], rules_version);
            return occurrence_key_equal(&key, &wanted);
        }
    }
    return false;
}

static bool holder_is_twice(const struct schedule_image *image, size_t position)
{
    const struct run_image *run = schedule_image_find_run(image, image->grants[position].token);
    for (size_t i = 0; i < position; i++) {
        const struct run_image *other = schedule_image_find_run(image, image->grants[i].token);
        if (slice_equal(run->holder, other->holder) && !(run->may_overlap && other->may_overlap)) {
            return true;
        }
    }
    return false;
}

/* Checks the schedule's grants. Their number may exceed the policy's `slots`, because the policy may have been lowered
 * or deleted since they were granted. */
static bool grants_are_sound(const struct schedule_image *image, const struct table_image *numbers)
{
    if (image->n_grants > LIMIT_SLOTS) {
        return false;
    }
    for (size_t i = 0; i < image->n_grants; i++) {
        const struct grant_image *grant = &image->grants[i];
        if (!grant_is_sound(image, grant, numbers) || (i > 0 && grant->token <= grant[-1].token) ||
            !live_occurrence_is_sound(image, grant, numbers->rules_version) || holder_is_twice(image, i)) {
            return false;
        }
    }
    return true;
}

static bool policy_is_sound(const struct schedule_image *image, const struct table_image *numbers)
{
    const struct policy *policy = &image->policy.policy;
    if (!image->has_policy) {
        return true;
    }
    return policy_field_out_of_range(policy) == nullptr && image->policy.created_ms <= numbers->now_ms &&
           is_absent_or_within(policy->group, LIMIT_NAME_BYTES);
}

static bool success_is_sound(const struct schedule_image *image, const struct table_image *numbers)
{
    if (!image->has_success) {
        return image->last_success_ms == 0 && image->last_success_wall_ms == 0;
    }
    return image->last_success_ms <= numbers->now_ms && table_wall_is_sound(image->last_success_wall_ms);
}

/* Checks a schedule without runs. A schedule always keeps its last runs, so this one was never locked, and can have no
 * grant or halt. It needs another reason to exist: a policy, timetable, ledger, notifier or constraints. It may have
 * occurrences, because stopping a job marks them, and a last success, because the success of a schedule JOB@HOST is
 * also recorded in the schedule with the job's policy. */
static bool is_untouched(const struct schedule_image *image)
{
    return (image->has_policy || image->has_timetable || image->n_firings > 0 || image->is_notifier ||
            !constraints_are_empty(&image->rolling.constraints)) &&
           image->n_grants == 0 && image->rolling.halt.token == 0;
}

/* Checks `forget_ms`, the time at which an idle schedule is deleted. It is 0 while the schedule has a lock, a policy, a
 * timetable or a halt. Otherwise it is LIMIT_FORGET_MS (40 days) after the last of these went away, and so at least
 * that long after the last run ended. */
static bool forgetting_is_sound(const struct schedule_image *image, const struct table_image *numbers)
{
    if (image->n_grants > 0 || image->has_policy || image->has_timetable || image->rolling.halt.token != 0) {
        return image->forget_ms == 0;
    }
    uint64_t ended_ms = 0;
    for (size_t i = 0; i < image->n_runs; i++) {
        ended_ms = image->runs[i].ended_ms > ended_ms ? image->runs[i].ended_ms : ended_ms;
    }
    return image->forget_ms >= ended_ms + LIMIT_FORGET_MS && image->forget_ms > numbers->now_ms &&
           image->forget_ms <= numbers->now_ms + LIMIT_FORGET_MS;
}

static bool floor_is_sound(const struct schedule_image *image)
{
    if (!image->has_floor) {
        return image->floor_s == 0 && image->floor_ns == 0;
    }
    /* The floor comes from a forgotten occurrence, so it must be an instant that an occurrence can name: in the years 0
     * to 9999, with a UTC offset of up to a day. */
    return image->floor_s >= -62167219200 - 86400 && image->floor_s < 253402300800 + 86400 &&
           image->floor_ns < 1000000000u;
}

static bool notifier_is_sound(const struct schedule_image *image)
{
    return image->is_notifier ? image->notifier_state.len <= LIMIT_NOTIFIER_BYTES
                              : !slice_is_present(image->notifier_state);
}

bool schedule_image_is_sound(const struct schedule_image *image, const struct table_image *numbers)
{
    return is_within(image->id, LIMIT_NAME_BYTES) && (image->n_runs > 0 || is_untouched(image)) &&
           runs_are_sound(image, numbers) && occurrences_are_sound(image, numbers) &&
           grants_are_sound(image, numbers) && policy_is_sound(image, numbers) && success_is_sound(image, numbers) &&
           forgetting_is_sound(image, numbers) && floor_is_sound(image) && firings_are_sound(image, numbers) &&
           notifier_is_sound(image) && rolling_is_sound(image, numbers);
}

enum error lock_table_load_table(struct lock_table *table, const struct table_image *image)
{
    CHECK(table->n_schedules == 0 && table->groups.by_name.count == 0 && table->freezes.by_scope.count == 0);
    if (image->rules_version > rules_version_newest()) {
        return ERROR_VERSION;
    }
    if (image->rules_version < RULES_VERSION_FIRST || image->next_token < 1 ||
        image->next_token > LIMIT_NUMBER_MAX + 1 || image->next_member_id < 1 ||
        image->next_member_id > LIMIT_NUMBER_MAX || image->index > LIMIT_NUMBER_MAX ||
        image->now_ms > TABLE_TIME_MAX_MS || !table_wall_is_sound(image->wall_ms) || !member_change_is_sound(image) ||
        !downtime_is_sound(image) || !lost_periods_are_sound(image)) {
        return ERROR_CORRUPT;
    }
    table->numbers = *image;
    table->heap_base_ms = image->now_ms;
    return ERROR_NONE;
}

/* This function and the next need no check of the state's size: groups and freezes are loaded before all schedules, and
 * always fit by themselves (store/group.c, store/freezes.c). */
enum error lock_table_load_group(struct lock_table *table, const struct group_image *image)
{
    if (!group_image_is_sound(image) || table->groups.by_name.count >= LIMIT_GROUPS ||
        groups_find(table, image->name) != nullptr) {
        return ERROR_CORRUPT;
    }
    groups_add(table, image);
    return ERROR_NONE;
}

enum error lock_table_load_freeze(struct lock_table *table, const struct freeze_image *image)
{
    if (!freeze_image_is_sound(image, &table->numbers) || table->freezes.by_scope.count >= LIMIT_FREEZES ||
        freezes_find(table, image->scope) != nullptr) {
        return ERROR_CORRUPT;
    }
    freezes_put(table, image);
    return ERROR_NONE;
}

enum error lock_table_load_schedule(struct lock_table *table, const struct schedule_image *image)
{
    if (!schedule_image_is_sound(image, &table->numbers) || !groups_are_there(table, image)) {
        return ERROR_CORRUPT;
    }
    struct table_growth growth = {.bytes = schedule_image_count_bytes(image), .is_new = true, .has_policy = true};
    /* Part of the table's capacity is reserved for schedules with a policy. But a schedule that was added to the
     * reserve stays if its policy is deleted, so the loader lets every schedule use the reserve. */
    if (!table_has_room(table, growth)) {
        return ERROR_CORRUPT;
    }
    schedule_draft_copy(&table->draft, image);
    forgetting_add(table, table_add_unindexed(table, &table->draft));
    table->held += image->n_grants;
    return ERROR_NONE;
}

enum error lock_table_load_end(struct lock_table *table)
{
    return fleet_is_whole(table) ? index_load(table) : ERROR_CORRUPT;
}
