/* Derives the state of a rolling job from the states of its parts (see status.h).
 *
 * A host *holds the others back* if it has a halt or is down. */
#include "core/ledger/declarers.h"
#include "core/model/ledger.h"
#include "core/status/parts.h"
#include "core/store/fleet.h"
#include "core/store/freezes.h"
#include "core/store/pools.h"
#include "core/store/slab.h"

/* ---- one part ---- */

/* Returns a host that uses plain JOB without an agent, as a script does, and whose declaration of the timetable is not
 * stale. The result is an absent slice if there is no such host. */
static struct slice plain_declarer(const struct schedule_image *image)
{
    for (size_t i = 0; image->has_timetable && i < image->timetable.n_declarers; i++) {
        const struct declarer_image *declarer = &image->timetable.declarers[i];
        if (!declarer->is_agent && declarer->name.len > 0 && !declarer_is_stale(&image->timetable, declarer)) {
            return declarer->name;
        }
    }
    return slice_of(nullptr);
}

/* Returns the host of the part in the draft. Plain JOB may have several hosts, and the result is then one of them, or
 * the job's id if none is known. */
struct slice part_host(const struct lock_table *table)
{
    const struct schedule_image *image = &table->draft.image;
    struct job_host hosts[STATUS_DETAILS];
    if (schedule_has_job(image)) {
        return participant_host(image->id, schedule_job(image));
    }
    if (job_list_hosts(table, image->id, hosts) > 0) {
        return hosts[0].name;
    }
    if (slice_is_present(plain_declarer(image))) {
        return plain_declarer(image);
    }
    return image->n_runs > 0 ? image->runs[image->n_runs - 1].holder : image->id;
}

/* Whether the host skipped the last firing that it could have run, and has not requested a later one. */
static bool part_has_skipped(struct schedule_draft *draft)
{
    for (size_t i = 0; draft->image.n_grants == 0 && ledger_reach(draft, i); i++) {
        const struct firing_image *record = &draft->firings[i];
        if (record->reason == FIRING_REASON_SKIPPED) {
            return true;
        }
        bool is_undecided = record->state == FIRING_OPEN && (record->reason == FIRING_REASON_NOBODY_ASKED ||
                                                             record->reason == FIRING_REASON_SERVICE_DOWN);
        if (!is_undecided && !record->is_ahead && !firing_is_excused(record, true)) {
            break;
        }
    }
    return false;
}

/* Whether a host uses the schedule in the draft. Plain JOB often exists without a host, just to store the job's policy,
 * its enforced timetable, or the history from before the job was rolling. */
static bool part_has_host(const struct lock_table *table, bool has_skipped)
{
    const struct schedule_image *image = &table->draft.image;
    if (schedule_has_job(image)) {
        return image->rolling.participation != PARTICIPATION_NONE;
    }
    return image->n_grants > 0 || job_is_listed(table, image->id) ||
           (slice_is_present(plain_declarer(image)) && !has_skipped);
}

unsigned unknown_flag(const struct job_status *status)
{
    const struct job_history *history = &status->history;
    bool is_unknown = history->n_problems > 0 && history->problem.view.is_result_unknown;
    return status->state == JOB_FAILING && is_unknown ? PART_UNKNOWN : 0;
}

unsigned part_derive(struct derivation *derivation, struct job_status *status)
{
    const struct schedule_image *image = &derivation->table->draft.image;
    derivation->is_part = true;
    bool is_hostless = job_derive_own_state(derivation, status);
    if (image->n_grants > 0) {
        /* Don't cache the result. The run's estimate may come from the policy of plain JOB, and a change of that policy
         * would not invalidate this participant's entry in the status cache. */
        derivation->until_ms = 0;
    }
    bool is_blocking = image->rolling.halt.token != 0 || status->cause.kind == CAUSE_PARTICIPANT_DOWN;
    unsigned flags = is_blocking ? PART_BLOCKS : 0;
    bool has_skipped = part_has_skipped(&derivation->table->draft);
    if (part_has_host(derivation->table, has_skipped)) {
        flags |= is_hostless ? PART_HOSTLESS : PART_HOSTED;
        flags |= image->has_timetable ? PART_PLANNED : 0;
        flags |= has_skipped ? PART_SKIPPED : 0;
        flags |= overdue_derive(derivation, &status->overdue) | unknown_flag(status);
    }
    return flags;
}

/* ---- the job ---- */

/* Returns the precedence of a part, which decides whether it counts for the job's state (see `enum precedence`). A host
 * that holds the others back counts even if it is paused or drained. */
static enum precedence part_precedence(const struct lock_table *table, const struct part *part)
{
    if ((part->flags & PART_BLOCKS) != 0) {
        return PRECEDENCE_COUNTED;
    }
    bool is_drained = drains_find(table, part->host) != nullptr;
    bool is_paused = table->freezes.by_scope.count > 0 && freezes_find_over(table, part->id) != nullptr;
    if (is_paused && (is_drained || pause_hides_state(part->state, part->flags))) {
        return PRECEDENCE_PAUSED;
    }
    if (is_drained) {
        return PRECEDENCE_DRAINED;
    }
    return (part->flags & PART_SKIPPED) != 0 ? PRECEDENCE_SKIPPED : PRECEDENCE_COUNTED;
}

enum precedence tally_add(struct part_tally *tally, const struct lock_table *table, const struct part *part)
{
    enum precedence precedence = part_precedence(table, part);
    enum job_state state = precedence == PRECEDENCE_PAUSED ? JOB_PAUSED : part->state;
    bool is_first = tally->flags == 0;
    if (is_first || part_severity(precedence, state) > part_severity(tally->precedence, tally->state)) {
        tally->precedence = precedence;
        tally->state = state;
    }
    constexpr unsigned excusable = PART_ANY_OVERDUE | PART_SKIPPED;
    bool is_excused = (part->flags & excusable) != 0 && drains_find(table, part->host) != nullptr;
    tally->flags |= is_excused ? part->flags & ~excusable : part->flags;
    return precedence;
}

/* Whether the rolling job is overdue by the policy of plain JOB, which is in the draft. A success on any host meets the
 * policy. If the job has a timetable, the policy counts only while a host skips the job. */
bool tally_is_overdue_by_policy(const struct part_tally *tally, struct derivation *derivation)
{
    bool has_timetable = (tally->flags & PART_PLANNED) != 0 || derivation->table->draft.image.has_timetable;
    bool has_skipping_host = (tally->flags & PART_SKIPPED) != 0;
    return (!has_timetable || has_skipping_host) && policy_is_overdue(derivation);
}

/* If the job is `new` or `ok` so far, but overdue by its policy, this makes `tally` `failing`, stores the cause and its
 * time in `status`, and returns true. */
bool tally_add_policy(struct part_tally *tally, struct derivation *derivation, struct job_status *status)
{
    bool is_healthy = tally->state == JOB_NEW || tally->state == JOB_OK;
    if (!is_healthy || !tally_is_overdue_by_policy(tally, derivation)) {
        return false;
    }
    tally->state = JOB_FAILING;
    status->cause = (struct job_cause){.kind = CAUSE_NONE};
    status_add_policy_cause(status, derivation->table);
    return true;
}

enum job_state tally_state(const struct part_tally *tally)
{
    bool has_no_host = (tally->flags & PART_HOSTLESS) != 0 && (tally->flags & PART_HOSTED) == 0;
    return has_no_host && tally->state != JOB_PAUSED ? JOB_NO_HOST : tally->state;
}
