/* Derives the state of one schedule. The schedule gets the first state in `enum job_state` whose condition holds,
 * except that the callers check for `paused`.
 *
 * The status cache (scan.c) keeps a derived state until the schedule changes or `until_ms` is reached. */
#include <stdlib.h>

#include "base/min_max.h"
#include "core/ledger/declarers.h"
#include "core/model/ledger.h"
#include "core/status/parts.h"
#include "core/store/draft.h"
#include "core/store/fleet.h"
#include "core/store/job.h"
#include "core/store/view.h"

const char *const job_state_names[JOB_STATES] = {"paused", "no_host", "stuck", "failing", "new", "ok"};

/* Stores `cause` in the `job_status` at `arg`, unless the status already has a cause that began no later. */
static void status_add_cause(void *arg, int64_t since_wall_ms, struct job_cause cause)
{
    struct job_status *status = arg;
    if (status->cause.kind == CAUSE_NONE || since_wall_ms < status->since_wall_ms) {
        status->since_wall_ms = since_wall_ms;
        status->cause = cause;
    }
}

/* Returns the outage that has just ended but is not yet recorded in the table, or a zeroed one. The table records an
 * outage only once the nodes agree on the time again. Until then, its length is measured with this node's wall
 * clock. */
static struct outage unrecorded_outage(const struct derivation *derivation)
{
    const struct downtime *downtime = &derivation->table->numbers.downtime;
    if (!downtime->has_new_leader || !downtime->has_anchor) {
        return (struct outage){0};
    }
    int64_t passed_ms = (int64_t)(derivation->now.now_ms - downtime->anchor_ms);
    int64_t lost_ms = derivation->now.wall_ms - downtime->anchor_wall_ms - passed_ms;
    return (struct outage){.at_ms = downtime->anchor_ms, .lost_ms = lost_ms > 0 ? (uint64_t)lost_ms : 0};
}

/* Returns the cluster time to which an outage extends the deadline `due_wall_ms`, or 0. Agents cannot report while the
 * cluster is down, so they get a full LIMIT_HEARTBEAT_MS after the outage for any deadline that lies after its start.
 * Only the latest outage that lasted at least LIMIT_HEARTBEAT_MS counts. The result may be earlier than the deadline,
 * so callers must check both. */
uint64_t outage_grace_end_ms(const struct derivation *derivation, int64_t due_wall_ms)
{
    const struct downtime *downtime = &derivation->table->numbers.downtime;
    const struct outage newest = unrecorded_outage(derivation);
    for (size_t i = downtime->n_outages + 1; i-- > 0;) {
        const struct outage *outage = i == downtime->n_outages ? &newest : &downtime->outages[i];
        if (outage->lost_ms >= LIMIT_HEARTBEAT_MS) {
            int64_t age_ms = (int64_t)(derivation->now.now_ms - outage->at_ms + outage->lost_ms);
            return due_wall_ms > derivation->now.wall_ms - age_ms ? outage->at_ms + LIMIT_HEARTBEAT_MS : 0;
        }
    }
    return 0;
}

bool return_is_overdue(struct derivation *derivation, int64_t due_wall_ms)
{
    return derivation_has_reached_wall(derivation, due_wall_ms) &&
           derivation_has_reached(derivation, derivation->now.now_ms, outage_grace_end_ms(derivation, due_wall_ms));
}

/* Whether an agent that declared the timetable has since dropped the job from its list. The caller must not cache its
 * result in that case. The time at which the job lost its host depends on this agent, but a change of an agent
 * invalidates only the cache entries of the jobs that it still lists. */
static bool is_being_withdrawn(const struct lock_table *table, const struct schedule_image *image)
{
    for (size_t i = 0; i < image->timetable.n_declarers; i++) {
        const struct declarer_image *declarer = &image->timetable.declarers[i];
        if (declarer->is_agent && job_deciding_agent(table, declarer->name, image->id) == nullptr) {
            return true;
        }
    }
    return false;
}

static int64_t no_host_wall_ms(struct derivation *derivation)
{
    const struct lock_table *table = derivation->table;
    const struct schedule_image *image = &table->draft.image;
    if (!image->has_timetable || !timetable_depends_on_agents(table, image)) {
        return 0;
    }
    int64_t lost_wall_ms = timetable_hostless_wall_ms(table, image);
    if (lost_wall_ms == 0 || job_awaits_reboot(table, image->id)) {
        return 0;
    }
    if (is_being_withdrawn(table, image)) {
        derivation->until_ms = 0;
    }
    int64_t due_wall_ms = lost_wall_ms + STATUS_NO_HOST_MS;
    return return_is_overdue(derivation, due_wall_ms) ? due_wall_ms : 0;
}

/* ---- stuck ---- */

uint64_t job_estimate_ms(const struct lock_table *table, const struct grant_image *grant)
{
    const struct schedule_image *image = &table->draft.image;
    struct policy policy;
    if (grant != nullptr && grant->estimate_ms != 0) {
        return grant->estimate_ms;
    }
    if (image->has_timetable && image->timetable.info.estimate_ms != 0) {
        return image->timetable.info.estimate_ms;
    }
    return job_policy(table, image->rolling.constraints.job, &policy) ? policy.estimate_ms : 0;
}

static int compare_durations(const void *left, const void *right)
{
    const uint64_t *a = left;
    const uint64_t *b = right;
    return (*a > *b) - (*a < *b);
}

/* Fills `durations` with the durations of the retained successful runs, in ascending order, and returns their number.
 * If no successful run is retained, it uses the duration of the ledger's newest success, if known. */
static size_t sort_successes(const struct schedule_image *image, const struct job_history *history,
                             uint64_t durations[DRAFT_RUNS])
{
    size_t n = 0;
    bool keeps_success = false;
    for (const struct run_image *run = image->runs; run < image->runs + image->n_runs; run++) {
        keeps_success |= run_closes_occurrence(run);
        if (run_is_timed_success(run)) {
            durations[n++] = run_duration_ms(run);
        }
    }
    if (!keeps_success && history->success_ms != 0) {
        durations[n++] = history->success_ms;
    }
    qsort(durations, n, sizeof durations[0], compare_durations);
    return n;
}

/* Returns the median duration of the job's recent successes, or -1 if none is known. */
int64_t job_usual_ms(const struct schedule_image *image, const struct job_history *history)
{
    uint64_t successes[DRAFT_RUNS];
    size_t n = sort_successes(image, history, successes);
    return n > 0 ? (int64_t)successes[(n - 1) / 2] : -1;
}

const struct run_image *job_started_run(const struct schedule_image *image, const struct grant_image *grant)
{
    const struct run_image *run = schedule_image_find_run(image, grant->token);
    return run == nullptr || run->is_unconfirmed ? nullptr : run;
}

/* Returns the first planned firing after the run's start, or FIRING_NEVER_S if none is known. A host with a fast clock
 * starts a run before its own firing is due, and that firing doesn't count. */
static int64_t run_next_firing_s(struct schedule_draft *draft, const struct run_image *run)
{
    if (!draft->image.has_timetable) {
        return FIRING_NEVER_S;
    }
    int64_t after_s = run->acquired_wall_ms / 1000;
    int64_t next_s = draft->image.timetable.next_s;
    for (size_t i = 0; ledger_reach(draft, i) && draft->firings[i].planned_s > after_s; i++) {
        const struct firing_image *record = &draft->firings[i];
        if (record->trigger != 0 || record->is_unplanned) {
            continue;
        }
        if (record->token == run->token) {
            after_s = record->planned_s;
        } else { /* a range of missed firings may have begun before the run */
            next_s = MIN(next_s, MAX(record->first_s, after_s + 1));
        }
    }
    return next_s > after_s ? next_s : FIRING_NEVER_S;
}

/* Returns the time limit of a run without an estimate, given the job's longest recent success. */
static uint64_t run_guessed_limit_ms(struct schedule_draft *draft, const struct run_image *run, uint64_t longest_ms)
{
    int64_t until_next_ms = run_next_firing_s(draft, run) * 1000 - run->acquired_wall_ms;
    uint64_t least_ms = (uint64_t)MIN(STATUS_LEAST_GUESS_MS, until_next_ms);
    return MAX(3 * longest_ms + STATUS_OVERRUN_MS, least_ms);
}

/* Returns the time at which the run exceeded its time limit, or 0 if it has not. */
static int64_t overrun_wall_ms(struct derivation *derivation, const struct grant_image *grant,
                               const struct run_image *run, const struct job_cause *overrun)
{
    struct lock_table *table = derivation->table;
    if (overrun->basis == OVERRUN_BY_DEFAULT) {
        /* The default limit applies only to a job with a timetable, since other locks, such as a leader's, may be held
         * forever. Its purpose is to bound how long a hang goes unreported, so it is measured by the wall clock, which
         * keeps running during an outage. */
        int64_t due_wall_ms = run->acquired_wall_ms + STATUS_FIRST_RUN_MS;
        return table->draft.image.has_timetable && return_is_overdue(derivation, due_wall_ms) ? due_wall_ms : 0;
    }
    /* The other limits are measured in the table's time. That clock advances every second while a lock is held, but
     * stands still during an outage, when no holder can report the end of its run. */
    uint64_t limit_ms = overrun->basis == OVERRUN_BY_ESTIMATE
                            ? 2 * overrun->expected_ms + STATUS_OVERRUN_MS
                            : run_guessed_limit_ms(&table->draft, run, overrun->expected_ms);
    bool is_over = derivation_has_reached(derivation, table->numbers.now_ms, grant->granted_ms + limit_ms + 1);
    return is_over ? run->acquired_wall_ms + (int64_t)limit_ms : 0;
}

void job_visit_stuck(struct derivation *derivation, const struct job_history *history, cause_visit *visit, void *arg)
{
    const struct lock_table *table = derivation->table;
    const struct schedule_image *image = &table->draft.image;
    uint64_t successes[DRAFT_RUNS];
    size_t n_successes = image->n_grants == 0 ? 0 : sort_successes(image, history, successes);
    for (const struct grant_image *grant = image->grants; grant < image->grants + image->n_grants; grant++) {
        const struct run_image *run = job_started_run(image, grant);
        if (run == nullptr || run->lets_expire || grant->deadline_ms == SCHEDULE_NEVER_MS) {
            continue;
        }
        int64_t down_wall_ms = job_holder_down_wall_ms(table, image->id, run->holder);
        if (down_wall_ms != 0) {
            visit(arg, down_wall_ms > run->acquired_wall_ms ? down_wall_ms : run->acquired_wall_ms,
                  (struct job_cause){.kind = CAUSE_HOST_DOWN,
                                     .holder = run->holder,
                                     .token = run->token,
                                     .is_revoked = grant->is_revoking,
                                     .is_scripted = run_is_of_script(table, run),
                                     .absent_wall_ms = down_wall_ms});
        }
        if (grant->phase != PHASE_NONE) { /* `verify_timeout` limits a run that reboots or verifies */
            continue;
        }
        struct job_cause overrun = {.kind = CAUSE_OVERRUN,
                                    .holder = run->holder,
                                    .token = run->token,
                                    .is_revoked = grant->is_revoking,
                                    .is_scripted = run_is_of_script(table, run),
                                    .basis = OVERRUN_BY_ESTIMATE,
                                    .expected_ms = job_estimate_ms(table, grant)};
        if (overrun.expected_ms == 0 && n_successes > 0) {
            overrun.basis = OVERRUN_BY_SUCCESS;
            overrun.expected_ms = successes[n_successes - 1];
        } else if (overrun.expected_ms == 0) {
            overrun.basis = OVERRUN_BY_DEFAULT;
        }
        int64_t since_wall_ms = overrun_wall_ms(derivation, grant, run, &overrun);
        /* A host that went down before the limit explains the overrun, so only that cause is reported. */
        bool was_down_first = down_wall_ms != 0 && down_wall_ms <= since_wall_ms;
        if (since_wall_ms != 0 && !was_down_first) {
            visit(arg, since_wall_ms, overrun);
        }
    }
}

/* ---- failing ---- */

/* Converts `overdue_ms`, the cluster time at which the job became overdue by its policy, to wall-clock time. If the job
 * has succeeded since the policy was created, the wall-clock time of that success gives an exact result. But the table
 * stores no wall-clock time for the creation of a policy. So without such a success, the result comes from the current
 * offset between the two clocks, and is rounded down to whole seconds to hide their drift. */
static int64_t overdue_wall_ms(const struct lock_table *table, uint64_t overdue_ms)
{
    const struct schedule_image *image = &table->draft.image;
    if (image->has_success && image->last_success_ms > image->policy.created_ms) {
        return image->last_success_wall_ms + (int64_t)image->policy.policy.expected_every_ms;
    }
    return (table->numbers.wall_ms + (int64_t)overdue_ms - (int64_t)table->numbers.now_ms) / 1000 * 1000;
}

bool policy_is_overdue(struct derivation *derivation)
{
    const struct lock_table *table = derivation->table;
    return table->draft.image.has_policy &&
           derivation_has_reached(derivation, derivation->now.now_ms, policy_view_of(table, &table->draft).overdue_ms);
}

void status_add_policy_cause(struct job_status *status, const struct lock_table *table)
{
    const struct policy_view view = policy_view_of(table, &table->draft);
    status_add_cause(status, overdue_wall_ms(table, view.overdue_ms),
                     (struct job_cause){.kind = CAUSE_OVERDUE, .expected_ms = view.policy.expected_every_ms});
}

static bool newest_closed_firing_has_succeeded(struct schedule_draft *draft)
{
    for (size_t i = 0; ledger_reach(draft, i); i++) {
        const struct firing_image *record = &draft->firings[i];
        if (firing_is_closed(record) && !record->is_ahead) {
            return record->state == FIRING_SUCCEEDED;
        }
    }
    return false;
}

/* Whether the policy makes the schedule overdue. With a timetable it doesn't while firings succeed, since a limit of
 * one period would be exceeded by each run that is slower than the last. */
static bool schedule_is_overdue_by_policy(struct derivation *derivation)
{
    struct lock_table *table = derivation->table;
    if (!policy_is_overdue(derivation)) {
        return false;
    }
    if (!table->draft.image.has_timetable) {
        return true;
    }
    const struct policy_view view = policy_view_of(table, &table->draft);
    return !newest_closed_firing_has_succeeded(&table->draft) &&
           !overdue_is_postponed(derivation, overdue_wall_ms(table, view.overdue_ms), view.policy.expected_every_ms);
}

int64_t participant_absence_wall_ms(struct derivation *derivation)
{
    const struct lock_table *table = derivation->table;
    const struct schedule_image *image = &table->draft.image;
    const struct agent_image *agent =
        image->rolling.participation == PARTICIPATION_ACTIVE ? participant_absent_agent(table, image->id) : nullptr;
    if (agent == nullptr) {
        return 0;
    }
    if (agents_tally(table, agent->host, image->id, slice_of(nullptr)).n_down > 0) {
        return agent->since_wall_ms;
    }
    /* Don't cache the result. It depends on the constraints of other participants, and a change of those
     * would not invalidate this schedule's entry in the status cache. */
    derivation->until_ms = 0;
    int64_t due_wall_ms = agent->since_wall_ms + STATUS_STOPPED_MS;
    bool counts = job_constraints(table, schedule_job(image), &image->rolling.constraints).halts;
    return counts && return_is_overdue(derivation, due_wall_ms) ? due_wall_ms : 0;
}

/* Whether the schedule is `failing`. If so, sets the cause in `status`. Of several causes, the last one checked is
 * shown, because each is more informative than those before it. But double runs never hide another cause. */
static bool check_failing(struct derivation *derivation, struct job_status *status)
{
    const struct lock_table *table = derivation->table;
    const struct schedule_image *image = &table->draft.image;
    const struct job_history *history = &status->history;
    struct job_cause cause = {.kind = CAUSE_NONE};
    if (status->is_policy_overdue) {
        status_add_policy_cause(status, table);
        cause = status->cause;
    }
    if (history->n_problems > 0) {
        cause = (struct job_cause){.kind = CAUSE_LAST_PROBLEM, .holder = history->problem.view.record.holder};
        status_add_cause(status, history->since_wall_ms, cause);
    }
    /* If the last problem is that the host did not return from its reboot, keep that cause. It is more informative than
     * "the host is down". */
    bool is_explained = history->n_problems > 0 && history->problem.is_unreturned;
    int64_t absent_wall_ms = is_explained ? 0 : participant_absence_wall_ms(derivation);
    if (absent_wall_ms != 0) {
        cause = (struct job_cause){
            .kind = CAUSE_PARTICIPANT_DOWN, .holder = part_host(table), .absent_wall_ms = absent_wall_ms};
        status_add_cause(status, absent_wall_ms, cause);
    }
    if (image->rolling.halt.token != 0) {
        cause = (struct job_cause){.kind = CAUSE_HALT, .holder = image->rolling.halt.holder};
    }
    if (cause.kind == CAUSE_NONE && status->double_runs.kind != CAUSE_NONE) {
        cause = (struct job_cause){.kind = status->double_runs.kind, .holder = status->double_runs.holder};
        status_add_cause(status, status->double_runs.since_wall_ms, cause);
    }
    status->cause = cause;
    return cause.kind != CAUSE_NONE;
}

/* ---- the state ---- */

static bool draft_is_job(struct lock_table *table)
{
    struct schedule_draft *draft = &table->draft;
    const struct schedule_image *image = &draft->image;
    return !schedule_is_notifier(table, image) &&
           (image->has_timetable || image->has_policy || image->n_grants > 0 || image->rolling.halt.token != 0 ||
            image->rolling.participation != PARTICIPATION_NONE || job_has_run_outside_ledger(draft));
}

bool job_derive_own_state(struct derivation *derivation, struct job_status *status)
{
    status->cause = (struct job_cause){.kind = CAUSE_NONE};
    status->history = job_derive_history(derivation);
    status->since_wall_ms = status->history.since_wall_ms;
    status->hostless_wall_ms = no_host_wall_ms(derivation);
    status->is_policy_overdue = schedule_is_overdue_by_policy(derivation);
    job_find_double_runs(derivation, &status->double_runs);
    job_visit_stuck(derivation, &status->history, status_add_cause, status);
    if (status->cause.kind != CAUSE_NONE) {
        status->state = JOB_STUCK;
    } else if (check_failing(derivation, status)) {
        status->state = JOB_FAILING;
    } else {
        status->state = status->history.has_finished ? JOB_OK : JOB_NEW;
    }
    return status->hostless_wall_ms != 0;
}

/* Makes a `new` job `failing` if it has no future firing and none of its agents can start it, since no missed firing
 * would ever reveal the problem. Agents make use of this: they declare such a job to report an error in a crontab or
 * job file, if the cluster has no other way to show the error. */
static void check_unplanned_and_unstartable(const struct lock_table *table, struct job_status *status)
{
    const struct schedule_image *image = &table->draft.image;
    if (!image->has_timetable || image->timetable.next_s < FIRING_NEVER_S) {
        return;
    }
    const struct slice host = job_unable_host(table, image->id);
    if (slice_is_present(host)) {
        status->state = JOB_FAILING;
        status->cause = (struct job_cause){.kind = CAUSE_CANNOT_START, .holder = host};
    }
}

bool job_derive_state(struct derivation *derivation, struct job_status *status)
{
    if (!draft_is_job(derivation->table)) {
        return false;
    }
    if (job_derive_own_state(derivation, status)) {
        status->state = JOB_NO_HOST;
        status->since_wall_ms = status->hostless_wall_ms;
        status->cause = (struct job_cause){.kind = CAUSE_NO_HOST};
    } else if (status->state == JOB_NEW) {
        check_unplanned_and_unstartable(derivation->table, status);
    }
    return true;
}
