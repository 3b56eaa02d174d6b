/* Applies renewals and releases. Both name their grant by its fencing token (release_endless: by its holder), which
 * makes them safe to retry without an idempotency key. Neither is ever refused for lack of capacity. A renewal sets the
 * deadline, if the lock has one, to the state time plus the TTL. It normally never moves the deadline earlier. The
 * exceptions are old feature versions (renewal_moves_deadline) and a holder that reboots (phase.c).
 *
 * A run's record is kept for some time after its grant has ended. */
#include "base/min_max.h"
#include "core/commands/apply.h"
#include "core/commands/phase.h"
#include "core/ledger/joined.h"
#include "core/ledger/settle.h"
#include "core/model/feature_version.h"
#include "core/rolling/halt.h"
#include "core/rolling/reboot_history.h"
#include "core/store/draft.h"
#include "core/store/event.h"
#include "core/store/retention.h"
#include "core/store/table.h"
#include "core/store/view.h"

/* Whether the API token is bound to a holder other than the run's. A run that is no longer kept (NULL) has no holder to
 * compare, so the request is refused as lost rather than as forbidden. */
static bool is_anothers(struct slice bound_holder, const struct run_image *run)
{
    return slice_is_present(bound_holder) && run != nullptr && !slice_equal(run->holder, bound_holder);
}

/* ---- renew ---- */

/* A renewal's minimum TTL is the rest of the job's estimated duration, plus the margin. */
static struct ttl_terms renewal_terms(const struct grant_image *grant, uint64_t now_ms)
{
    uint64_t elapsed_ms = now_ms - grant->granted_ms;
    uint64_t rest_ms = grant->estimate_ms > elapsed_ms ? grant->estimate_ms - elapsed_ms : 0;
    return (struct ttl_terms){.own_estimate_ms = rest_ms - MIN(rest_ms, grant->added_estimate_ms),
                              .margin_ms = grant->margin_ms,
                              .minimum_ms = phase_fixes_deadline(grant) ? 0 : rest_ms + grant->margin_ms,
                              .maximum_ms = grant->max_ttl_ms};
}

/* A delayed renewal can be applied after later ones, when the holder already relies on the deadline that those have
 * set. So a renewal never moves the deadline earlier. Before feature version 4 it could, and logs of those versions
 * must replay as they were applied. */
static bool renewal_moves_deadline(const struct table_image *numbers, const struct grant_image *grant, uint64_t ttl_ms)
{
    return numbers->rules_version < RULES_VERSION_MONOTONIC_DEADLINE || numbers->now_ms + ttl_ms >= grant->deadline_ms;
}

/* Sets the grant's new deadline, and confirms a provisional grant. Returns false if nothing has changed. */
static bool extend_grant(struct lock_table *table, struct grant_image *grant, struct run_image *run, uint64_t ttl_ms,
                         const struct reboot_request *reboot)
{
    bool moves_deadline = renewal_moves_deadline(&table->numbers, grant, ttl_ms);
    if (phase_fixes_deadline(grant)) {
        moves_deadline = reboot->sequence != 0;
        ttl_ms = reboot->ttl_ms != 0 && reboot->ttl_ms < ttl_ms ? reboot->ttl_ms : ttl_ms;
    }
    bool confirms = run->is_unconfirmed;
    if (moves_deadline) {
        grant->ttl_ms = ttl_ms;
        grant->deadline_ms = table->numbers.now_ms + ttl_ms;
    } else if (confirms) {
        grant->ttl_ms = grant->deadline_ms - grant->granted_ms;
    }
    if (confirms) {
        run->is_unconfirmed = false;
        firing_follow(table, run->occurrence);
    }
    return moves_deadline || confirms;
}

static void outcome_add_reboot_wait(struct outcome *outcome, const struct grant_image *grant, bool must_wait)
{
    if (must_wait) {
        outcome->grant.awaits_locks = true;
        outcome->grant.reboot_obstacle = grant->reboot.obstacle;
    }
}

void apply_renew(struct lock_table *table, const struct renew_command *command, struct outcome *outcome)
{
    struct schedule_draft *draft = &table->draft;
    struct table_handle *handle = table_open_draft(table, command->schedule_id);
    struct grant_image *grant = draft_find_grant(draft, command->token);
    struct run_image *run = draft_find_run(draft, command->token);
    if (is_anothers(command->bound_holder, run)) {
        outcome->code = OUTCOME_FORBIDDEN;
        return;
    }
    if (grant == nullptr || grant->is_revoking) {
        if (grant != nullptr && command->phase == PHASE_VERIFYING && reboot_history_note_return(table, grant)) {
            table_keep(table, handle, draft);
        }
        outcome_refuse_lost(outcome, table, draft, draft_find_run(draft, command->token));
        return;
    }
    if (grant->deadline_ms == SCHEDULE_NEVER_MS) { /* a lock without a deadline stays so, whatever the TTL */
        outcome_set_grant(outcome, table, draft, grant);
        return;
    }
    if (phase_request_is_outdated(grant, command)) {
        outcome_set_grant(outcome, table, draft, grant);
        outcome_add_reboot_wait(outcome, grant, !phase_has_permitted(grant, command));
        return;
    }
    uint64_t ttl_ms = command->has_ttl ? command->ttl_ms : grant->granted_ttl_ms;
    ttl_ms = notifier_limit_ttl_ms(table, ttl_ms, grant->estimate_ms + grant->margin_ms);
    const struct ttl_terms terms = renewal_terms(grant, table->numbers.now_ms);
    if (table->numbers.rules_version >= RULES_VERSION_LENGTHENED_TTLS) {
        ttl_ms = policy_lengthen_ttl_ms(&terms, ttl_ms);
    }
    if (ttl_ms < terms.minimum_ms || ttl_ms > terms.maximum_ms) {
        outcome->code = ttl_ms < terms.minimum_ms ? OUTCOME_TTL_TOO_SHORT : OUTCOME_TTL_TOO_LONG;
        outcome->minimum_ms = terms.minimum_ms;
        outcome->maximum_ms = terms.maximum_ms;
        outcome->estimate_ms = grant->estimate_ms;
        outcome->margin_ms = grant->margin_ms;
        return;
    }
    if (phase_is_refused(table, grant, command, outcome)) {
        return;
    }
    bool has_phase = command->phase != PHASE_NONE;
    bool must_wait = has_phase && phase_enter(table, grant, command);
    if (extend_grant(table, grant, run, ttl_ms, &command->reboot) || has_phase) {
        table_keep(table, handle, draft);
        grant = draft_find_grant(draft, command->token);
    }
    outcome_set_grant(outcome, table, draft, grant);
    event_tell_grant(table, EVENT_RENEWED, &outcome->grant, grant->group);
    outcome_add_reboot_wait(outcome, grant, must_wait);
}

/* ---- release ---- */

static bool outcome_can_be_reported(enum run_outcome reported)
{
    return reported == RUN_SUCCEEDED || reported == RUN_FAILED || reported == RUN_ABANDONED || reported == RUN_ENDED;
}

static bool outcome_closes(enum run_outcome reported)
{
    return reported == RUN_SUCCEEDED || reported == RUN_ENDED;
}

static enum run_outcome reported_by(const struct release_command *command)
{
    return command->has_outcome ? command->outcome : RUN_SUCCEEDED;
}

/* Returns the name of the release's first invalid field, or NULL. `outcome` is required if the run has an occurrence,
 * unless an enforced timetable named that. A missing `outcome` is an error of form, and those come first in the order
 * of checks. So it is refused even if the run has already ended, as long as the run is kept. */
static const char *malformed_field(const struct release_command *command, const struct run_image *run)
{
    bool needs_outcome = run != nullptr && slice_is_present(run->occurrence) && !run->is_named;
    if (command->has_outcome ? !outcome_can_be_reported(command->outcome) : needs_outcome) {
        return "outcome";
    }
    if (firing_reason_is_voluntary(command->report.failure) && reported_by(command) != RUN_ABANDONED) {
        return "reason";
    }
    return run_report_field_out_of_range(&command->report, reported_by(command) == RUN_FAILED);
}

static void keep_report(struct lock_table *table, struct run_image *run, const struct run_report *report)
{
    struct schedule_draft *draft = &table->draft;
    run->report = *report;
    if (!slice_is_present(report->message) || !table_has_room_for(table, report->message.len)) {
        run->report.message = (struct slice){0};
        return;
    }
    size_t n_messages = 1;
    for (size_t i = draft->image.n_runs; i-- > 0;) {
        struct slice *message = &draft->runs[i].report.message;
        if (&draft->runs[i] != run && slice_is_present(*message) && ++n_messages > LIMIT_RUNS_PER_SCHEDULE) {
            *message = (struct slice){0};
        }
    }
}

/* Ends the grant's run with the reported outcome, and frees its slot. A revoked run stays revoked, and the reported
 * outcome is stored as its late outcome. */
static void release_grant(struct lock_table *table, struct grant_image *grant, enum run_outcome reported)
{
    struct schedule_draft *draft = &table->draft;
    struct run_image *run = draft_find_run(draft, grant->token);
    bool counted = run_counts(run);
    run->is_unconfirmed &= reported == RUN_ABANDONED;
    run->lets_expire = false;
    /* The holder may have returned the grant because its stage has changed, so it must report its stage again. */
    if (run->report.failure == FIRING_REASON_RETURNED) {
        draft->image.rolling.report.until_s = 0;
    }
    if (!grant->is_revoking) {
        table_end_run(table, draft, run, reported);
    } else {
        run->is_released = true;
        run->late_outcome = (int)reported;
        table_record_outcome(table, draft, run, reported, counted);
    }
    const struct run_view view = run_view_of(draft, run);
    event_tell_run(table, EVENT_RELEASED, &view, grant->group);
    halt_free_slot(table, grant);
    firing_follow(table, run->occurrence);
}

static bool is_repeated_release(const struct run_image *run, enum run_outcome reported)
{
    if (run->is_unconfirmed && run->outcome == RUN_ABANDONED) {
        return reported == RUN_ABANDONED; /* the provisional grant may have lapsed without a release */
    }
    return (outcome_can_be_reported((enum run_outcome)run->outcome) && !run_expired_as_planned(run)) ||
           run->is_released;
}

static bool takes_late_outcome(const struct lock_table *table, const struct run_image *run, enum run_outcome reported)
{
    if (run_is_unreported(run)) {
        return reported != RUN_ENDED;
    }
    if (outcome_closes(reported)) {
        return !run_closes_occurrence(run);
    }
    return table->numbers.rules_version >= RULES_VERSION_FIRINGS && run->late_outcome == RUN_OUTCOME_NONE &&
           !run->is_unconfirmed;
}

/* Abandons an unconfirmed grant of an occurrence that an earlier run has turned out to complete, so that the job
 * doesn't start again. Returns false if there is no such grant. */
static bool abandon_unconfirmed(struct lock_table *table, struct slice occurrence)
{
    if (table->numbers.rules_version < RULES_VERSION_FIRINGS || !slice_is_present(occurrence)) {
        return false;
    }
    const struct occurrence_key key = occurrence_key_of(occurrence, table->numbers.rules_version);
    const struct run_image *running = draft_find_runs(&table->draft, &key).running;
    if (running == nullptr || !running->is_unconfirmed) {
        return false;
    }
    release_grant(table, draft_find_grant(&table->draft, running->token), RUN_ABANDONED);
    return true;
}

/* Settles the firing of `occurrence` after the late success of the run with `token`. A firing that shares this run may
 * have an unconfirmed grant by now, which is abandoned too. */
static void follow_late_success(struct lock_table *table, struct slice occurrence, uint64_t token)
{
    firing_follow(table, occurrence);
    const struct occurrence_key key = occurrence_key_of(occurrence, table->numbers.rules_version);
    for (const struct firing_image *other = nullptr; (other = joined_next(&table->draft, &key, other)) != nullptr;) {
        char name[FIRING_NAME_BYTES];
        if (abandon_unconfirmed(table, firing_name(other, name))) {
            draft_trim(&table->draft, token, &table->numbers);
        }
    }
}

/* Returns the time since the run's grant. Cluster time leaves out outages, during which a job goes on, and the wall
 * clock may have been set back. So only the larger of the two is an upper bound. */
static uint64_t time_since_grant_ms(const struct table_image *numbers, const struct run_image *run)
{
    return (uint64_t)MAX((int64_t)(numbers->now_ms - run->granted_ms), numbers->wall_ms - run->acquired_wall_ms);
}

/* Stores the outcome that a holder reports after its lock has ended. The release is still refused as LOCK_LOST, so that
 * the client learns that its job ran without a lock. */
static void record_late_outcome(struct lock_table *table, struct run_image *run, const struct release_command *command)
{
    struct schedule_draft *draft = &table->draft;
    enum run_outcome reported = reported_by(command);
    bool counted = run_counts(run);
    bool refutes_success = run_is_unreported(run) && !outcome_closes(reported);
    run->late_outcome = (int)reported;
    if (run->is_scripted && run_has_lost_lock(run) && reported != RUN_ABANDONED && run->outlived_ms == 0) {
        run->outlived_ms = time_since_grant_ms(&table->numbers, run);
    }
    if (refutes_success) {
        draft_withdraw_success(draft, run);
    }
    keep_report(table, run, &command->report);
    table_record_outcome(table, draft, run, reported, counted);
    const struct run_view view = run_view_of(draft, run);
    event_tell_run(table, EVENT_RELEASED, &view, (struct slice){0});
    (void)halt_end_by_run(table, run);
    if (!outcome_closes(reported)) {
        firing_follow(table, run->occurrence);
    } else if (abandon_unconfirmed(table, run->occurrence)) {
        draft_trim(draft, command->token, &table->numbers);
    } else {
        follow_late_success(table, run->occurrence, command->token);
    }
}

/* Handles a late success whose run is no longer kept. If the occurrence is still remembered and has not been granted
 * again, it is marked as succeeded, since the job did run. An occurrence without a counted attempt is left alone: its
 * grant was abandoned, so the job never ran. */
static void record_forgotten_success(struct lock_table *table, struct table_handle *handle,
                                     const struct release_command *command)
{
    struct schedule_draft *draft = &table->draft;
    struct occurrence_image *occurrence = draft_find_occurrence(draft, command->token);
    if (occurrence == nullptr || occurrence->attempts == 0 || occurrence->succeeded) {
        return;
    }
    occurrence->succeeded = true;
    if (command->outcome == RUN_SUCCEEDED) {
        table_date_success(table, draft);
    }
    follow_late_success(table, occurrence->name, 0);
    table_keep(table, handle, draft);
    halt_share_success(table, command->schedule_id, command->token, command->outcome);
}

/* Handles a release that arrives after its lock has ended. `run` is NULL if the run is no longer kept. */
static void release_late(struct lock_table *table, struct table_handle *handle, struct run_image *run,
                         const struct release_command *command)
{
    if (run != nullptr && takes_late_outcome(table, run, reported_by(command))) {
        record_late_outcome(table, run, command);
        table_keep(table, handle, &table->draft);
        halt_share_success(table, command->schedule_id, command->token, reported_by(command));
    } else if (run == nullptr && command->has_outcome && outcome_closes(command->outcome) &&
               table->numbers.rules_version >= RULES_VERSION_GROUPS) {
        record_forgotten_success(table, handle, command);
    }
}

/* Releases the holder's lock without a deadline. The request has no fencing token and may repeat an earlier release, so
 * finding no such lock counts as a repeat and not as an error. */
static void release_endless(struct lock_table *table, const struct release_command *command, struct outcome *outcome)
{
    struct schedule_draft *draft = &table->draft;
    struct table_handle *handle = table_open_draft(table, command->schedule_id);
    struct grant_image *grant = draft_find_endless(draft, command->bound_holder);
    if (grant == nullptr) {
        outcome->repeated = true;
        return;
    }
    uint64_t token = grant->token;
    release_grant(table, grant, RUN_SUCCEEDED);
    draft_trim(draft, token, &table->numbers);
    table_keep(table, handle, draft);
    halt_share_success(table, command->schedule_id, token, RUN_SUCCEEDED);
    outcome_set_run(outcome, draft, draft_find_run(draft, token));
}

void apply_release(struct lock_table *table, const struct release_command *command, struct outcome *outcome)
{
    if (command->is_endless) {
        release_endless(table, command, outcome);
        return;
    }
    struct schedule_draft *draft = &table->draft;
    struct table_handle *handle = table_open_draft(table, command->schedule_id);
    struct run_image *run = draft_find_run(draft, command->token);
    struct grant_image *grant = draft_find_grant(draft, command->token);
    const char *field = malformed_field(command, run);
    if (field != nullptr) {
        outcome_refuse_field(outcome, field);
        return;
    }
    if (is_anothers(command->bound_holder, run)) {
        outcome->code = OUTCOME_FORBIDDEN;
        return;
    }
    enum run_outcome reported = reported_by(command);
    if (grant != nullptr) {
        keep_report(table, run, &command->report);
        release_grant(table, grant, reported);
        draft_trim(draft, command->token, &table->numbers);
        table_keep(table, handle, draft);
        halt_share_success(table, command->schedule_id, command->token, reported);
        outcome_set_run(outcome, draft, draft_find_run(draft, command->token));
    } else if (run != nullptr && is_repeated_release(run, reported)) {
        outcome->repeated = true;
        outcome_set_run(outcome, draft, run);
    } else {
        release_late(table, handle, run, command);
        outcome_refuse_lost(outcome, table, draft, draft_find_run(draft, command->token));
    }
}
