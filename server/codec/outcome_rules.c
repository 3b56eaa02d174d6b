/* Checks that an outcome has the parts that its code requires, so that a response can be rendered from it. When an
 * outcome is encoded, a failed check means a bug, and aborts the process. When it is decoded, the frame is rejected. */
#include "codec/layouts.h"
#include "core/model/released_outcome.h"

bool notes_are_empty(const struct outcome *outcome)
{
    const struct acquire_notes *notes = &outcome->notes;
    return !notes->has_attempts_left && !notes->is_same_occurrence && !notes->is_retry_delay &&
           !notes->is_below_floor && !notes->is_ahead && !notes->is_unplanned && !notes->is_surplus_standby &&
           notes->next_s == 0 && notes->declaration == DECLARATION_NONE && notes->n_conflicts == 0 &&
           released_obstacle(outcome->code) == OBSTACLE_NONE && notes->planned_s == 0 && !notes->is_rerun &&
           notes->refused_wall_ms == 0 && notes->start_left_ms == 0 && !notes->is_in_doubt;
}

/* Checks the list of holders that a refusal shows. They must have no metadata. `shared`, if not NULL, is an earlier
 * outcome with the same holders. They were already checked with that outcome, so they only have to be the same
 * array. */
static bool holders_are_valid(const struct outcome *outcome, const struct outcome *shared)
{
    if (outcome->n_holders > LIMIT_SLOTS || (outcome->code == OUTCOME_LOCK_HELD && outcome->n_holders == 0)) {
        return false;
    }
    if (shared != nullptr) {
        return outcome->n_holders > 0 && outcome->holders == shared->holders && outcome->n_holders == shared->n_holders;
    }
    for (size_t i = 0; i < outcome->n_holders; i++) {
        if (slice_is_present(outcome->holders[i].metadata)) {
            return false;
        }
    }
    return true;
}

/* Returns true if the run (the record of one grant) has a flag that reports what a revoke did. Only the runs in an
 * outcome's `runs` may have such a flag. */
static bool run_has_news(const struct run_view *run)
{
    return run->is_newly_revoked || run->is_newly_freed;
}

/* `runs` lists the runs that a revoke affected, so a refusal must have none. */
static bool runs_are_valid(const struct outcome *outcome)
{
    return outcome->n_runs == 0 || (outcome->code == OUTCOME_DONE && outcome->n_holders == 0);
}

/* Checks that a refusal includes its cause, if that is a freeze, a group, a timetable, or a `blocker` (the job
 * and host that keep this run from starting). */
static bool terms_are_valid(const struct outcome *outcome)
{
    if (outcome_has_blocker(outcome->code)) {
        return slice_is_present(outcome->blocker.job);
    }
    switch (released_code(outcome->code)) {
    case OUTCOME_FROZEN:
        return outcome->has_freeze;
    case OUTCOME_GROUP_FULL:
        return outcome->has_group && outcome->n_holders <= LIMIT_GROUP_HOLDERS;
    case OUTCOME_TIMETABLE_OUTDATED:
        return outcome->timetable != nullptr;
    case OUTCOME_UNKNOWN_GROUP:
    case OUTCOME_GROUP_IN_USE:
        return outcome->has_group;
    default:
        return true;
    }
}

/* Checks `field` and `run`. With OUTCOME_INVALID_FIELD, `field` must be set. If it is set, it must be printable. `run`
 * must have neither `is_newly_revoked` nor `is_newly_freed`. */
static bool head_is_valid(const struct outcome *outcome)
{
    if ((outcome->code == OUTCOME_INVALID_FIELD && outcome->field == nullptr) ||
        (outcome->field != nullptr && !printable_is_valid(slice_of(outcome->field), OUTCOME_FIELD_BYTES))) {
        return false;
    }
    return !outcome->has_run || !run_has_news(&outcome->run);
}

/* Checks the result of one renewal in a batch. It must be valid as an outcome, have none of the parts that a renewal
 * never produces, and have no metadata in its grant. */
static bool result_is_valid(const struct outcome *result)
{
    if (result->repeated || result->has_policy || result->has_group || result->has_freeze || result->has_member ||
        result->has_ack || result->n_runs > 0 || result->n_holders > 1 || result->n_results > 0 ||
        result->remaining_ms != 0 || !notes_are_empty(result) || result->timetable != nullptr ||
        result->is_timetable_gone || result->firing != nullptr || result->n_affected != 0 ||
        result->cover != COVER_NONE) {
        return false;
    }
    return head_is_valid(result) && terms_are_valid(result) && holders_are_valid(result, nullptr) &&
           (!result->has_grant || !slice_is_present(result->grant.metadata));
}

static bool results_are_valid(const struct outcome *outcome)
{
    if (outcome->n_results > LIMIT_RENEWALS || (outcome->n_results > 0 && outcome->code != OUTCOME_DONE)) {
        return false;
    }
    for (size_t i = 0; i < outcome->n_results; i++) {
        if (!result_is_valid(&outcome->results[i])) {
            return false;
        }
    }
    return true;
}

bool outcome_is_valid(const struct outcome *outcome, const struct outcome *shared)
{
    return head_is_valid(outcome) && terms_are_valid(outcome) && holders_are_valid(outcome, shared) &&
           runs_are_valid(outcome) && results_are_valid(outcome);
}
