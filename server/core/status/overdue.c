/* Finds out whether a job is overdue: it has had no success within its timetable's `expected_every_ms`, or a pause has
 * cost an `@at` job its only firing. This is judged separately from the job's state, because a pause or skip excuses a
 * missed firing, but not a lack of successes. A planned reboot postpones the deadline. In a rolling job, drained hosts
 * don't count, and `flags_are_overdue` has an exception for hosts that skip. An overdue job that has no other problem
 * is `failing`. */
#include "core/ledger/reboots.h"
#include "core/ledger/view.h"
#include "core/model/ledger.h"
#include "core/status/parts.h"
#include "core/store/job.h"

static bool run_outlasts_firing(const struct schedule_image *image, const struct firing_image *record)
{
    for (const struct grant_image *grant = image->grants; grant < image->grants + image->n_grants; grant++) {
        const struct run_image *run = job_started_run(image, grant);
        if (run != nullptr && run->acquired_wall_ms < record->planned_s * 1000) {
            return true;
        }
    }
    return false;
}

/* Whether the participant's host skipped its most recent firing, ignoring firings that are still undecided or whose
 * miss is excused. A skip while the host's own earlier run is still going doesn't count, since that run may hang. */
static bool participant_is_skipping(struct schedule_draft *draft)
{
    for (size_t i = 0; ledger_reach(draft, i); i++) {
        const struct firing_image *record = &draft->firings[i];
        if (record->reason == FIRING_REASON_SKIPPED) {
            return !run_outlasts_firing(&draft->image, record);
        }
        if (firing_is_closed(record) && !record->is_ahead && !firing_is_excused(record, true)) {
            break;
        }
    }
    return false;
}

/* Whether the hosts have stopped waiting for the end of their job's pause, although the firing is still open. They do
 * that with `if_blocked: skip`. The service closes such a turn of a rolling job by itself. Hosts keep waiting for a
 * paused job in `after`. */
static bool pause_has_outlasted_wait(struct derivation *derivation, const struct firing_image *record)
{
    const struct schedule_draft *draft = &derivation->table->draft;
    uint64_t within_ms = draft->image.timetable.info.last_request_within_ms;
    if (within_ms == 0 || !firing_is_waiting(record) || record->attempts > 0 || schedule_has_job(&draft->image) ||
        firing_has_paused_parent(draft, record)) {
        return false;
    }
    return return_is_overdue(derivation, record->planned_s * 1000 + (int64_t)within_ms + STATUS_START_MS);
}

/* Returns the instant of an `@at` job's firing if a pause has kept it from running, or else 0. Such a job has no later
 * firing that would make up for the miss. */
static int64_t only_firing_paused_s(struct derivation *derivation)
{
    struct schedule_draft *draft = &derivation->table->draft;
    const struct schedule_image *image = &draft->image;
    bool is_once = image->has_timetable && !timetable_repeats(&image->timetable.definition);
    for (size_t i = 0; is_once && ledger_reach(draft, i); i++) {
        const struct firing_image *record = &draft->firings[i];
        if (record->state == FIRING_SUCCEEDED || record->planned_s * 1000 < image->timetable.changed_wall_ms) {
            break;
        }
        if (record->trigger == 0 && record->reason == FIRING_REASON_FROZEN &&
            (record->state == FIRING_MISSED || pause_has_outlasted_wait(derivation, record))) {
            return record->planned_s;
        }
    }
    return 0;
}

bool overdue_is_postponed(struct derivation *derivation, int64_t due_wall_ms, uint64_t expected_ms)
{
    int64_t postponed_wall_ms = reboots_postpone_overdue(derivation->table, due_wall_ms, expected_ms);
    if (postponed_wall_ms == due_wall_ms || derivation->now.wall_ms >= postponed_wall_ms) {
        return false;
    }
    /* Don't cache the result: the status cache is not invalidated when another host's reboot ends. */
    derivation->until_ms = 0;
    return true;
}

/* Finds out whether the unpacked schedule is overdue. The result is a PART_* flag (see derive.h) or 0, even for a job
 * that is not rolling. */
unsigned overdue_derive(struct derivation *derivation, struct overdue *overdue)
{
    struct schedule_draft *draft = &derivation->table->draft;
    const struct schedule_image *image = &draft->image;
    bool counts = !schedule_has_job(image) || image->rolling.participation == PARTICIPATION_ACTIVE;
    int64_t paused_s = counts ? only_firing_paused_s(derivation) : 0;
    if (paused_s != 0) {
        *overdue = (struct overdue){.since_wall_ms = paused_s * 1000};
        return PART_OVERDUE;
    }
    uint64_t expected_ms = image->has_timetable ? image->timetable.info.expected_every_ms : 0;
    if (expected_ms == 0 || !counts) {
        return 0;
    }
    int64_t due_wall_ms =
        (image->has_success ? image->last_success_wall_ms : image->timetable.expected_wall_ms) + (int64_t)expected_ms;
    if (!derivation_has_reached_wall(derivation, due_wall_ms) ||
        overdue_is_postponed(derivation, due_wall_ms, expected_ms)) {
        return image->has_success ? PART_ON_TIME : 0;
    }
    *overdue = (struct overdue){.since_wall_ms = due_wall_ms, .expected_ms = expected_ms};
    return schedule_has_job(image) && participant_is_skipping(draft) ? PART_OVERDUE_SKIPPING : PART_OVERDUE;
}

bool participant_is_behind_policy(struct derivation *derivation, struct overdue *overdue)
{
    struct schedule_draft *draft = &derivation->table->draft;
    const struct schedule_image *image = &draft->image;
    struct policy policy;
    if (!job_policy(derivation->table, schedule_job(image), &policy) || policy.expected_every_ms == 0) {
        return false;
    }
    int64_t since_wall_ms = image->last_success_wall_ms;
    for (size_t i = 0; !image->has_success && ledger_reach(draft, i); i++) {
        since_wall_ms = draft->firings[i].first_s * 1000;
    }
    *overdue = (struct overdue){.since_wall_ms = since_wall_ms + (int64_t)policy.expected_every_ms,
                                .expected_ms = policy.expected_every_ms};
    return derivation_has_reached_wall(derivation, overdue->since_wall_ms);
}

/* Whether the PART_* flags of a job's hosts make the job overdue. A host may skip the job permanently, as a database
 * replica skips a job that is meant for the primary. So an overdue host that skips counts only if no other host is on
 * time. */
bool flags_are_overdue(unsigned flags)
{
    bool skips_uncovered = (flags & PART_OVERDUE_SKIPPING) != 0 && (flags & PART_ON_TIME) == 0;
    return (flags & PART_OVERDUE) != 0 || skips_uncovered;
}

bool flags_have_covered_skips(unsigned flags)
{
    return (flags & PART_OVERDUE_SKIPPING) != 0 && (flags & PART_ON_TIME) != 0;
}

enum job_state state_if_overdue(enum job_state state, unsigned flags)
{
    return flags_are_overdue(flags) && !state_is_problem(state) ? JOB_FAILING : state;
}
