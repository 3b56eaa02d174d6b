/* Derives a job's history of problems and successes: from its ledger if it has a timetable, and otherwise from the runs
 * that its schedule retains. */
#include "base/min_max.h"
#include "core/ledger/declarers.h"
#include "core/ledger/lost_periods.h"
#include "core/ledger/reboots.h"
#include "core/ledger/settle.h"
#include "core/ledger/view.h"
#include "core/model/ledger.h"
#include "core/reboot_lock.h"
#include "core/status/parts.h"
#include "core/store/job.h"

enum verdict { VERDICT_NONE, VERDICT_SUCCESS, VERDICT_PROBLEM };

/* ---- runs ---- */

static bool run_could_not_start(const struct run_image *run)
{
    return run->outcome != RUN_RUNNING && !run_counts(run) && !run_report_is_empty(&run->report) &&
           !firing_reason_is_voluntary(run->report.failure);
}

/* Whether the run has failed by being stopped or revoked. In a job with a timetable, the ledger records that failure.
 * Revoking a FleetLock slot only frees it for the next machine. A run doesn't record that it came from FleetLock, but
 * such a slot has the prefix in its id, and is freed without a release. */
static bool run_failed_by_revocation(const struct schedule_image *image, const struct run_image *run)
{
    if (run->outcome != RUN_REVOKED || !run_counts(run) || image->has_timetable) {
        return false;
    }
    bool is_fleetlock_slot = slice_begins(image->id, slice_of(REBOOT_LOCK_PREFIX)) && !run->is_released;
    return !is_fleetlock_slot;
}

/* Classifies a run as a success, a problem (a failure, an unplanned expiry, a revocation or a failed start) or neither.
 * Examples of neither are a run that is still going, or was given back voluntarily. A run that was released without a
 * result ends a series of problems, as its firing does in the ledger. */
static enum verdict run_verdict(const struct schedule_image *image, const struct run_image *run)
{
    if (run_closes_occurrence(run)) {
        return VERDICT_SUCCESS;
    }
    bool has_failed =
        run_has_failed(run) || (run->outcome == RUN_EXPIRED && run_counts(run)) || run_failed_by_revocation(image, run);
    return has_failed || run_could_not_start(run) ? VERDICT_PROBLEM : VERDICT_NONE;
}

static struct job_firing firing_of_run(const struct run_image *run)
{
    struct firing_image record = {.planned_s = run->acquired_wall_ms / 1000,
                                  .count = 1,
                                  .state = run->outcome == RUN_RUNNING ? FIRING_RUNNING : FIRING_SUCCEEDED,
                                  .attempts = run->attempt > 0 ? run->attempt : 1,
                                  .is_unreported = run_is_unreported(run),
                                  .lacks_result = run_lacks_result(run),
                                  .has_exit_code = run->report.has_exit_code,
                                  .exit_code = run->report.exit_code,
                                  .token = run->token,
                                  .holder = run->holder,
                                  .started_wall_ms = run->acquired_wall_ms,
                                  .ended_wall_ms = run->ended_wall_ms,
                                  .outlived_ms = run->outlived_ms};
    if (run->outcome != RUN_RUNNING && !run_closes_occurrence(run)) {
        record.state = run_counts(run) ? FIRING_FAILED : FIRING_MISSED;
        record.reason = run_counts(run) ? firing_reason_of_failure(run) : FIRING_REASON_COULD_NOT_START;
        record.reason = firing_reason_is_voluntary(run->report.failure) ? run->report.failure : record.reason;
    }
    return (struct job_firing){.view = {.record = record, .message = run->report.message},
                               .is_run = true,
                               .has_expired = run->outcome == RUN_EXPIRED && record.reason == FIRING_REASON_HOLDER_LOST,
                               .occurrence = run->occurrence};
}

/* Whether `run` ended after `other`, or `other` is NULL. Of two runs that ended at the same time, the one granted later
 * counts as later. The array of runs is in the order of their grants, so comparing addresses is enough. */
static bool run_ended_after(const struct run_image *run, const struct run_image *other)
{
    return other == nullptr || run->ended_ms > other->ended_ms || (run->ended_ms == other->ended_ms && run > other);
}

static struct job_history history_of_runs(const struct schedule_image *image)
{
    struct job_history history = {.has_finished = image->has_success};
    const struct run_image *last[VERDICT_PROBLEM + 1] = {nullptr};
    const struct run_image *end = image->runs + image->n_runs;
    for (const struct run_image *run = image->runs; run < end; run++) {
        enum verdict verdict = run_verdict(image, run);
        last[verdict] = run_ended_after(run, last[verdict]) ? run : last[verdict];
        history.has_finished = history.has_finished || (run->outcome != RUN_RUNNING && run_counts(run));
    }
    const struct run_image *problem = last[VERDICT_PROBLEM];
    bool is_failing = problem != nullptr && run_ended_after(problem, last[VERDICT_SUCCESS]);
    /* Find when the current series of problems, or of successes, began: at its first run after the last run with the
     * opposite verdict. */
    enum verdict current = is_failing ? VERDICT_PROBLEM : VERDICT_SUCCESS;
    const struct run_image *opposite = is_failing ? last[VERDICT_SUCCESS] : problem;
    const struct run_image *first = nullptr;
    for (const struct run_image *run = image->runs; run < end; run++) {
        if (run_verdict(image, run) == current && run_ended_after(run, opposite)) {
            history.n_problems += is_failing ? 1 : 0;
            first = first == nullptr || run_ended_after(first, run) ? run : first;
        }
    }
    history.since_wall_ms = first == nullptr ? 0 : first->ended_wall_ms;
    if (problem != nullptr) {
        history.problem = firing_of_run(problem);
        history.problem_wall_ms = problem->ended_wall_ms;
    }
    return history;
}

/* ---- an open firing that could not start ---- */

struct start_attempts {
    const struct schedule_image *image;
    struct slice occurrence;
};

static bool run_was_abandoned_for(const struct run_image *run, struct slice occurrence)
{
    return run->outcome != RUN_RUNNING && !run_counts(run) && !firing_reason_is_voluntary(run->report.failure) &&
           run_has_occurrence(run, occurrence);
}

static bool host_has_tried(const void *arg, struct slice host)
{
    const struct start_attempts *attempts = arg;
    for (size_t i = 0; i < attempts->image->n_runs; i++) {
        const struct run_image *run = &attempts->image->runs[i];
        if (slice_equal(run->holder, host) && run_could_not_start(run) &&
            run_was_abandoned_for(run, attempts->occurrence)) {
            return true;
        }
    }
    return false;
}

static bool other_declarers_have_tried(const struct start_attempts *attempts)
{
    const struct timetable_image *timetable = &attempts->image->timetable;
    for (size_t i = 0; i < timetable->n_declarers; i++) {
        const struct declarer_image *declarer = &timetable->declarers[i];
        if (!declarer->is_agent && declarer->name.len > 0 && !declarer_is_stale(timetable, declarer) &&
            !host_has_tried(attempts, declarer->name)) {
            return false;
        }
    }
    return true;
}

/* Returns the time since which the firing counts as one that no host can start, or 0 if it does not. That requires a
 * host that has failed to start the firing, or reports that it cannot. The result then stays 0 while one of the
 * following hosts has yet to try, but for at most STATUS_START_MS after the first failed start:
 * - an undrained host whose agent lists the job, is up or rebooting, and has not reported that it cannot start the job;
 * - a named declarer that is not an agent and is not stale.
 *
 * Writes a host that could not start the firing, and its message, into `shown`. */
static int64_t unstartable_wall_ms(struct derivation *derivation, const struct firing_image *record,
                                   struct firing_view *shown)
{
    const struct schedule_image *image = &derivation->table->draft.image;
    char name[FIRING_NAME_BYTES];
    const struct start_attempts attempts = {.image = image, .occurrence = firing_name(record, name)};
    const struct run_image *first = nullptr;
    const struct run_image *reported = nullptr;
    for (const struct run_image *run = image->runs; run < image->runs + image->n_runs; run++) {
        if (record->reason == FIRING_REASON_COULD_NOT_START && run_was_abandoned_for(run, attempts.occurrence)) {
            first = first == nullptr ? run : first;
            reported = run_could_not_start(run) ? run : reported;
        }
    }
    const struct job_starters starters = job_find_starters(derivation->table, image->id, host_has_tried, &attempts);
    shown->record.holder = reported != nullptr ? reported->holder : starters.unable.name;
    shown->record.has_exit_code = reported != nullptr && reported->report.has_exit_code;
    shown->record.exit_code = reported != nullptr ? reported->report.exit_code : 0;
    shown->message = reported != nullptr ? reported->report.message : starters.unable.cannot_start;
    if (slice_is_present(shown->record.holder) && !starters.has_candidate && other_declarers_have_tried(&attempts)) {
        return reported != nullptr ? reported->ended_wall_ms : record->planned_s * 1000;
    }
    const struct run_image *running = schedule_image_find_run(image, record->token);
    uint64_t waited_until_ms = running != nullptr ? running->granted_ms : derivation->now.now_ms;
    return first != nullptr && derivation_has_reached(derivation, waited_until_ms, first->ended_ms + STATUS_START_MS)
               ? first->ended_wall_ms + STATUS_START_MS
               : 0;
}

/* Whether the participant has declined this open firing because its stage command failed. That command determines the
 * host's place in the order of hosts, so all participants wait for its result. Its first failure is therefore already a
 * problem, as a missing program would be. */
static bool stage_command_fails(const struct schedule_draft *draft, const struct firing_image *record)
{
    if (!firing_is_waiting(record) || draft->image.rolling.constraints.staging != STAGING_REPORTED) {
        return false;
    }
    const struct firing_view view = firing_view_of(draft, record);
    return firing_lacks_stage(&view);
}

/* ---- the ledger ---- */

/* What one record means for its job. */
struct judged_firing {
    enum verdict verdict;
    /* When the record's first firing got this verdict. The time is computed so that it stays the same when an open
     * record is closed, or merged into a range. */
    int64_t first_wall_ms;
    int64_t wall_ms; /* when the record got its verdict; for a range, when its last firing did */
    struct firing_view view;
    bool is_open;
    enum next_attempt next_attempt;
};

/* Whether a miss of this firing is excused, and so is not a problem. A reboot, a pause, a skip or a participant's drain
 * can excuse a miss. */
bool firing_is_excused(const struct firing_image *record, bool is_participant)
{
    enum firing_reason reason = record->reason;
    return record->is_excused || reason == FIRING_REASON_FROZEN || reason == FIRING_REASON_SKIPPED ||
           (is_participant && reason == FIRING_REASON_DRAINED);
}

enum blame reason_blame(enum firing_reason reason)
{
    if (reason == FIRING_REASON_HALTED || reason == FIRING_REASON_CANCELLED || reason == FIRING_REASON_STAGE) {
        return BLAME_OTHERS;
    }
    if (firing_reason_is_failure(reason)) {
        return BLAME_FAILED;
    }
    return reason == FIRING_REASON_GROUP_FULL ? BLAME_NO_TURN : BLAME_MISSED;
}

/* Estimates when a record was closed, since the ledger does not store that time. Normally a record closes just after
 * its window ends. A failed firing that could have no further attempt closed when its last attempt ended. For any other
 * record that was closed early, the planned instant is used. */
static int64_t closed_wall_ms(const struct lock_table *table, const struct firing_image *record)
{
    bool ended_last = record->attempts >= job_max_attempts(table) || record->ended_wall_ms >= record->window_end_ms;
    bool was_stopped = record->reason == FIRING_REASON_STOPPED || record->reason == FIRING_REASON_CANCELLED;
    bool was_closed_early = was_stopped || record->is_in_doubt || record->window_end_ms > table->numbers.wall_ms;
    if (record->state == FIRING_FAILED && (ended_last || was_closed_early) && record->ended_wall_ms != 0) {
        return record->ended_wall_ms;
    }
    return was_closed_early ? record->planned_s * 1000 : record->window_end_ms + FIRING_GRACE_MS;
}

/* Returns when a closed firing became a problem. If no host requested the firing, that may be before it was closed. */
static int64_t closed_problem_wall_ms(struct derivation *derivation, const struct firing_image *record)
{
    int64_t wall_ms = closed_wall_ms(derivation->table, record);
    int64_t unasked_wall_ms = firing_unasked_wall_ms(derivation, record);
    return unasked_wall_ms != 0 ? MIN(unasked_wall_ms, wall_ms) : wall_ms;
}

/* Whether the record suggests that no host can start the firing, so that `unstartable_wall_ms` has to check. Either a
 * start has failed, or no host has requested the firing yet, perhaps because all agents know that they cannot start
 * it. A start that fails early, by a fast clock, counts only once the firing is due and other hosts can try. */
static bool firing_may_be_unstartable(struct derivation *derivation, const struct firing_image *record)
{
    bool is_unasked = record->reason == FIRING_REASON_NOBODY_ASKED && firing_is_waiting(record);
    return is_unasked || (record->reason == FIRING_REASON_COULD_NOT_START &&
                          derivation_has_reached_wall(derivation, record->planned_s * 1000));
}

/* Returns a copy of a running firing's record that describes the earlier attempt `failure` instead of the running
 * one. */
static struct firing_image record_with_failure(const struct firing_image *record, const struct run_image *failure)
{
    struct firing_image shown = *record;
    shown.reason = firing_reason_of_failure(failure);
    shown.token = failure->token;
    shown.holder = failure->holder;
    shown.started_wall_ms = failure->acquired_wall_ms;
    shown.ended_wall_ms = failure->ended_wall_ms;
    shown.outlived_ms = failure->outlived_ms;
    shown.has_exit_code = failure->report.has_exit_code;
    shown.exit_code = failure->report.exit_code;
    return shown;
}

/* Makes `judged` a problem if a retry of the firing is or was late. The firing then stays a problem until an attempt
 * succeeds. If `judged` is a problem already, for example because the firing is lost or closed, a late retry can only
 * move its times earlier. */
static void judge_retries(struct derivation *derivation, const struct firing_image *record,
                          struct judged_firing *judged)
{
    const struct late_retry late = firing_find_late_retry(derivation, record);
    if (late.since_wall_ms == 0) {
        return;
    }
    if (judged->verdict == VERDICT_PROBLEM) {
        judged->first_wall_ms = MIN(judged->first_wall_ms, late.since_wall_ms);
        if (judged->is_open) {
            judged->wall_ms = MIN(judged->wall_ms, late.since_wall_ms);
        }
        return;
    }
    judged->verdict = VERDICT_PROBLEM;
    judged->first_wall_ms = judged->wall_ms = late.since_wall_ms;
    judged->next_attempt = NEXT_ATTEMPT_LATE;
    if (record->state == FIRING_RUNNING) {
        judged->next_attempt = NEXT_ATTEMPT_RUNNING;
        judged->view.record = record_with_failure(record, late.last_failure);
    }
    judged->view.record.state = FIRING_FAILED;
}

/* Keeps a firing a problem while it runs, if it had become one because no host requested it in time. `judged` then
 * describes the miss rather than the run. */
static void judge_late_grant(struct derivation *derivation, const struct firing_image *record,
                             struct judged_firing *judged)
{
    judged->wall_ms = firing_unasked_wall_ms(derivation, record);
    if (judged->wall_ms != 0) {
        judged->view.record = firing_new(record->planned_s, record->window_end_ms);
        judged->view.record.state = FIRING_MISSED;
        judged->view.record.reason = record->reason;
        judged->next_attempt = NEXT_ATTEMPT_RUNNING;
    }
}

/* Decides whether a record is a success, a problem or neither. A firing that has become a problem normally remains one
 * while a later attempt runs. `is_superseded` means that a newer firing has succeeded. An open firing is then a problem
 * only if it was missed before (`was_missed`). */
static struct judged_firing firing_judge(struct derivation *derivation, const struct firing_image *record,
                                         bool is_superseded)
{
    struct judged_firing judged = {.view.record = *record, .is_open = !firing_is_closed(record)};
    if (record->is_ahead || firing_is_excused(record, schedule_has_job(&derivation->table->draft.image))) {
        return judged;
    }
    if (record->state == FIRING_SUCCEEDED) {
        judged.verdict = VERDICT_SUCCESS;
        judged.first_wall_ms = judged.wall_ms = record->ended_wall_ms;
        return judged;
    }
    if (firing_is_closed(record) || record->was_missed) {
        judged.wall_ms = closed_problem_wall_ms(derivation, record);
        judged.view.record.state = record->state == FIRING_FAILED ? FIRING_FAILED : FIRING_MISSED;
    } else if (!is_superseded && firing_may_be_unstartable(derivation, record)) {
        judged.wall_ms = unstartable_wall_ms(derivation, record, &judged.view);
        judged.view.record.state = FIRING_OPEN;
        judged.view.record.reason = FIRING_REASON_COULD_NOT_START;
    } else if (!is_superseded && stage_command_fails(&derivation->table->draft, record) &&
               firing_lost_wall_ms(derivation, record) == 0) {
        judged.wall_ms = record->planned_s * 1000;
        judged.view = firing_view_of(&derivation->table->draft, record);
    }
    if (judged.wall_ms == 0 && !is_superseded && !firing_is_waiting(record)) {
        judge_late_grant(derivation, record, &judged);
    }
    if (judged.wall_ms == 0 && !is_superseded) {
        judged.wall_ms = firing_lost_wall_ms(derivation, record);
        judged.view = (struct firing_view){.record = *record};
        judged.view.record.state = record->attempts > 0 ? FIRING_FAILED : FIRING_MISSED;
        if (judged.wall_ms != 0) {
            reboots_explain_miss(derivation->table, &judged.view.record);
        }
    }
    judged.verdict = judged.wall_ms != 0 ? VERDICT_PROBLEM : VERDICT_NONE;
    judged.first_wall_ms = judged.view.record.reason == FIRING_REASON_COULD_NOT_START
                               ? record->first_s * 1000
                               : judged.wall_ms - (record->planned_s - record->first_s) * 1000;
    if (!is_superseded) {
        judge_retries(derivation, record, &judged);
    }
    return judged;
}

/* Fills `view` with the host, exit code and message of the newest retained run that failed to start the firing. These
 * have to be looked up, because the record of a firing that could not start refers to no run. */
static void show_failed_start(const struct schedule_image *image, struct firing_view *view)
{
    char name[FIRING_NAME_BYTES];
    const struct slice occurrence = firing_name(&view->record, name);
    for (const struct run_image *run = image->runs; run < image->runs + image->n_runs; run++) {
        if (run_could_not_start(run) && run_was_abandoned_for(run, occurrence)) {
            view->record.holder = run->holder;
            view->record.has_exit_code = run->report.has_exit_code;
            view->record.exit_code = run->report.exit_code;
            view->message = run->report.message;
        }
    }
}

/* Whether the firing at `position` has a rerun that is open or running. The ledger is sorted newest first, so a rerun
 * comes before its original. */
static bool ledger_has_open_rerun(const struct schedule_draft *draft, size_t position)
{
    const struct firing_image *record = &draft->firings[position];
    int64_t instant_s = record->trigger != 0 ? record->rerun_of_s : record->planned_s;
    for (const struct firing_image *newer = draft->firings; instant_s != 0 && newer < record; newer++) {
        if (newer->rerun_of_s == instant_s && !firing_is_closed(newer)) {
            return true;
        }
    }
    return false;
}

static void history_set_problem(struct job_history *history, const struct derivation *derivation,
                                const struct judged_firing *judged, size_t position)
{
    const struct schedule_draft *draft = &derivation->table->draft;
    const struct firing_image *record = &judged->view.record;
    history->problem_wall_ms = judged->wall_ms;
    history->problem.is_open = judged->is_open || ledger_has_open_rerun(draft, position);
    history->problem.next_attempt = judged->next_attempt;
    history->problem.view = record->state == FIRING_OPEN ? judged->view : firing_view_of(draft, record);
    if (!derivation->is_brief && record->state == FIRING_MISSED && record->reason == FIRING_REASON_COULD_NOT_START) {
        show_failed_start(&draft->image, &history->problem.view);
    }
    if (firing_ttl_refusal(record) != TTL_REFUSAL_NONE) {
        history->problem.view.record.holder = draft->image.timetable.ttl_refused_holder;
    }
    if (record->reason == FIRING_REASON_HALTED && !slice_is_present(history->problem.view.message) &&
        draft->firings[0].reason == FIRING_REASON_HALTED) {
        /* The schedule stores the halting host only for its newest refusal, so take it from the newest record. */
        const struct firing_view newest = firing_view_of(draft, &draft->firings[0]);
        history->problem.view.message = newest.message;
        history->problem.view.cause = newest.cause;
    }
}

/* Returns the time of a firing's problem, if a success that makes up for the firing began within its window.
 * Status may have shown the problem before that repair. Dated by the end of the window, it would later look like a
 * new problem. */
static int64_t repaired_problem_wall_ms(const struct firing_image *record)
{
    return record->attempts > 0 && record->ended_wall_ms != 0 ? record->ended_wall_ms : record->planned_s * 1000;
}

/* Whether `success` is a trigger that started after the problem arose at `wall_ms`, or if the problem's firing never
 * started, after its planned time. */
static bool trigger_makes_up(const struct firing_image *success, const struct firing_image *problem, int64_t wall_ms)
{
    int64_t owed_wall_ms = problem->attempts == 0 ? problem->planned_s * 1000 : wall_ms;
    return success->trigger != 0 && success->rerun_of_s == 0 && success->started_wall_ms > owed_wall_ms;
}

/* Whether the newest success before the problem at `position` is a trigger that had to wait, and has made up for the
 * problem within its window. */
static bool is_repaired_by_earlier_trigger(struct schedule_draft *draft, size_t position, int64_t wall_ms)
{
    for (size_t i = position + 1; ledger_reach(draft, i); i++) {
        const struct firing_image *problem = &draft->firings[position];
        const struct firing_image *older = &draft->firings[i];
        if (older->state == FIRING_SUCCEEDED) {
            return trigger_makes_up(older, problem, wall_ms) && older->started_wall_ms < problem->window_end_ms;
        }
    }
    return false;
}

/* Adds a successful record to `history`. The ledger is read from newest to oldest, so any problems counted so far
 * belong to newer firings, and normally remain. The exception is a trigger that had to wait, and makes up for the
 * newest problem. */
static void history_add_success(struct job_history *history, const struct firing_image *record)
{
    if (!history->has_finished && !record->is_unreported && record->ended_wall_ms > record->started_wall_ms) {
        history->success_ms = MAX(record->outlived_ms, (uint64_t)(record->ended_wall_ms - record->started_wall_ms));
    }
    if (history->problem_wall_ms == 0 ||
        trigger_makes_up(record, &history->problem.view.record, history->problem_wall_ms)) {
        history->n_problems = 0;
        history->since_wall_ms = record->ended_wall_ms;
    }
    history->has_finished = true;
}

/* Whether the problem in `history` is a failed rerun that hides `record`, which should be shown instead. A rerun is
 * ordered by the time of the firing that it repeats, so `record` can be the later problem although it was read
 * afterwards. False once a success has been found. */
static bool is_hidden_by_rerun(const struct job_history *history, const struct firing_image *record)
{
    int64_t rerun_of_s = history->problem.view.record.rerun_of_s;
    int64_t original_s = record->rerun_of_s != 0 ? record->rerun_of_s : record->planned_s;
    return !history->has_finished && rerun_of_s != 0 && original_s > rerun_of_s;
}

/* Derives the history from the ledger, reading from the newest record until it has found both a success and a problem.
 * A rerun counts at the position of its original firing. So its success does not clear the problem of a later firing,
 * and its failure does not hide a later failure. */
static struct job_history history_of_ledger(struct derivation *derivation)
{
    struct schedule_draft *draft = &derivation->table->draft;
    struct job_history history = {0};
    /* A successful rerun, which is added to `history` only when the loop reaches the firing that it repeats. Of several
     * such reruns, the one that repeats the newest firing is kept. */
    struct firing_image rerun = {0};
    int64_t repair_wall_ms = INT64_MAX; /* the earliest start of the successes in `history` */
    for (size_t i = 0; !(history.has_finished && history.problem_wall_ms != 0); i++) {
        /* A brief derivation stops after a success, rather than unpack older records that contain no problem. */
        bool is_enough =
            derivation->is_brief && history.has_finished && i >= draft->image.n_firings && draft->cold.n_problems == 0;
        if (is_enough || !ledger_reach(draft, i)) {
            break;
        }
        const struct firing_image *record = &draft->firings[i];
        bool has_reached_original =
            rerun.rerun_of_s != 0 && record->rerun_of_s == 0 && record->planned_s <= rerun.rerun_of_s;
        if (has_reached_original) {
            history_add_success(&history, &rerun);
            repair_wall_ms = MIN(repair_wall_ms, rerun.started_wall_ms);
            rerun.rerun_of_s = 0;
        }
        struct judged_firing judged = firing_judge(derivation, record, history.has_finished);
        bool is_outdated_rerun = record->rerun_of_s != 0 && record->rerun_of_s <= rerun.rerun_of_s;
        if (is_outdated_rerun) {
            continue;
        }
        if (judged.verdict == VERDICT_SUCCESS && record->rerun_of_s != 0) {
            rerun = *record;
        } else if (judged.verdict == VERDICT_SUCCESS) {
            history_add_success(&history, record);
            repair_wall_ms = MIN(repair_wall_ms, record->started_wall_ms);
        } else if (judged.verdict == VERDICT_PROBLEM) {
            if (repair_wall_ms < record->window_end_ms ||
                (history.problem_wall_ms == 0 && is_repaired_by_earlier_trigger(draft, i, judged.wall_ms))) {
                judged.wall_ms = repaired_problem_wall_ms(record);
            }
            if (history.problem_wall_ms == 0 || is_hidden_by_rerun(&history, record)) {
                history_set_problem(&history, derivation, &judged, i);
            }
            if (!history.has_finished) {
                history.n_problems += judged.view.record.count;
                history.since_wall_ms = judged.first_wall_ms;
            }
        }
    }
    if (rerun.rerun_of_s != 0) {
        history_add_success(&history, &rerun);
    }
    if (draft->image.has_success && !history.has_finished) {
        history.has_finished = true;
        history.since_wall_ms = history.n_problems > 0 ? history.since_wall_ms : draft->image.last_success_wall_ms;
    }
    return history;
}

/* Replaces the problem in `history` with the failed attempt that caused the schedule's halt, even if that firing is
 * still open or later firings were missed. The attempt's record and run may both be gone by now, so the reason and the
 * host are taken from the halt. */
static void history_add_halt(struct job_history *history, struct schedule_draft *draft)
{
    const struct halt_image *halt = &draft->image.rolling.halt;
    const struct run_image *run = schedule_image_find_run(&draft->image, halt->token);
    struct job_firing *problem = &history->problem;
    *problem = run != nullptr ? firing_of_run(run) : (struct job_firing){.is_run = true};
    for (size_t i = 0; problem->is_run && ledger_reach(draft, i); i++) {
        if (draft->firings[i].token == halt->token) {
            *problem = (struct job_firing){.view = firing_view_of(draft, &draft->firings[i])};
        }
    }
    problem->view.record.state = FIRING_FAILED;
    problem->view.record.reason = halt->reason;
    problem->view.record.holder = halt->holder;
    history->problem_wall_ms =
        problem->view.record.ended_wall_ms != 0 ? problem->view.record.ended_wall_ms : halt->since_wall_ms;
    if (history->n_problems == 0 || halt->since_wall_ms < history->since_wall_ms) {
        history->since_wall_ms = halt->since_wall_ms;
    }
    history->n_problems = history->n_problems > 0 ? history->n_problems : 1;
}

struct job_history job_derive_history(struct derivation *derivation)
{
    const struct schedule_image *image = &derivation->table->draft.image;
    struct job_history history = image->has_timetable ? history_of_ledger(derivation) : history_of_runs(image);
    if (image->rolling.halt.token != 0) {
        history_add_halt(&history, &derivation->table->draft);
    }
    if (!slice_is_present(history.problem.view.record.holder) && (schedule_has_job(image) || derivation->is_part)) {
        history.problem.view.record.holder = part_host(derivation->table);
    }
    const struct firing_image *record = &history.problem.view.record;
    const struct run_image *run = schedule_image_find_run(image, record->token);
    history.problem.is_unreturned =
        record->reason == FIRING_REASON_UNVERIFIED && run != nullptr && run_is_unreturned(run);
    history.problem.may_still_run =
        run != nullptr ? run_may_go_on(derivation->table, run) : job_may_still_run(derivation->table);
    history.problem.blocking_lock = firing_blocking_lock(&derivation->table->draft, record);
    lost_periods_annotate(&derivation->table->numbers, &history.problem.view);
    return history;
}

/* If the job has had a problem since its last success, visits the failures since that success. A failure may be visited
 * twice, because both the runs and the ledger are read: the runs have every attempt, and the ledger reaches further
 * back. */
void job_visit_failures(struct schedule_draft *draft, const struct job_history *history, failure_visit *visit,
                        void *arg)
{
    const struct schedule_image *image = &draft->image;
    if (history->n_problems == 0) {
        return;
    }
    for (size_t i = image->n_runs; i-- > 0;) {
        const struct run_image *run = &image->runs[i];
        if (run_verdict(image, run) == VERDICT_PROBLEM &&
            (!image->has_success || run->ended_ms > image->last_success_ms)) {
            const struct job_firing firing = firing_of_run(run);
            visit(arg, &firing.view.record, run);
        }
    }
    for (size_t i = 0; image->has_timetable && ledger_reach(draft, i); i++) {
        const struct firing_image *record = &draft->firings[i];
        if (record->state == FIRING_SUCCEEDED && record->rerun_of_s == 0) {
            break;
        }
        if (record->state == FIRING_FAILED && slice_is_present(record->holder) &&
            (!image->has_success || record->ended_wall_ms > image->last_success_wall_ms)) {
            visit(arg, record, schedule_image_find_run(image, record->token));
        }
    }
}

bool job_has_run_outside_ledger(struct schedule_draft *draft)
{
    size_t n_runs = draft->image.n_runs;
    while (ledger_exists(draft) && n_runs > 0 && !run_counts(&draft->runs[n_runs - 1])) {
        n_runs--;
    }
    for (size_t i = 0; n_runs > 0 && ledger_reach(draft, i); i++) {
        if (draft->firings[i].token >= draft->runs[n_runs - 1].token) {
            return false;
        }
    }
    return n_runs > 0;
}

size_t job_recent_firings(struct lock_table *table, size_t most, struct job_firing *firings)
{
    struct schedule_draft *draft = &table->draft;
    size_t n = 0;
    if (draft->image.has_timetable ? !ledger_exists(draft) : job_has_run_outside_ledger(draft)) {
        for (size_t i = draft->image.n_runs; i-- > 0 && n < most;) {
            firings[n++] = firing_of_run(&draft->runs[i]);
        }
        return n;
    }
    for (; n < most && ledger_reach(draft, n); n++) {
        firings[n] = (struct job_firing){.view = firing_read_view_of(table, &draft->firings[n])};
    }
    return n;
}
