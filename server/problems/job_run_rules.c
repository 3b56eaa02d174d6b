/* The rules (job_rules.h) for a job that needs another run: its own, or first that of a parent. */
#include "problems/job_rules.h"

/* ---- reruns ---- */

/* Whether the job's problem is a missed turn in the newest round that included all hosts. That round is
 * `job->whole_round`, and not `job->round`, which may be a later retry on only some hosts. */
static bool problem_is_missed_turn(const struct job_status *job)
{
    const struct firing_image *record = &job->history.problem.view.record;
    const struct round *round = job->whole_round;
    return job->cause.kind == CAUSE_LAST_PROBLEM && !job->is_caused_by_plain && record->state == FIRING_MISSED &&
           record->planned_s == round->key.planned_s && record->trigger == round->key.trigger &&
           round->counts[ROUND_MISSED] > 0;
}

/* Whether to advise `trigger --remaining`, which covers all hosts that have to run again. */
static bool round_is_unfinished(const struct job_status *job)
{
    const size_t *counts = job->round->counts;
    /* If the problem is a trigger for a single host, that host may have succeeded in the round itself, and
     * `--remaining` would then leave it out. */
    bool is_of_one_host = job->cause.kind == CAUSE_LAST_PROBLEM && job->history.problem.view.record.is_solo;
    return job_has_participants(job) && !is_of_one_host &&
           (counts[ROUND_FAILED] > 1 || counts[ROUND_MISSED] > 0 || problem_is_missed_turn(job));
}

/* Whether the problem is a turn that was refused as `cooling_down` and is still open. `trigger --remaining` leaves out
 * a host with an open turn, although this host may never request the turn again. */
static bool turn_may_be_dropped(const struct job_status *job)
{
    return job_missed_for(job, FIRING_REASON_COOLING_DOWN) && job->history.problem.is_open;
}

static bool needs_remaining_turns(const struct job_status *job)
{
    return round_is_unfinished(job) && !turn_may_be_dropped(job);
}

/* A firing that is still open cannot be rerun. A host's turn in a rolling job and a failed trigger are not rerun
 * either, unless they were themselves reruns. Nor is a firing that was missed for a parent, since its rerun would wait
 * for the parent's firing of that time. */
int64_t job_firing_to_rerun_s(const struct job_status *job)
{
    const struct job_firing *problem = &job->history.problem;
    const struct firing_image *record = &problem->view.record;
    if (job->cause.kind != CAUSE_LAST_PROBLEM || problem->is_run || problem->is_open || needs_remaining_turns(job) ||
        record->reason == FIRING_REASON_DEPENDENCY || job->cause.is_rerun_blocked) {
        return 0;
    }
    return record->trigger != 0 || slice_is_present(job->constraints.job) ? record->rerun_of_s : record->planned_s;
}

static void advise_rerun(struct advice *advice, const struct job_status *job)
{
    struct advised_action rerun = action_on_culprit(ADVISE_TRIGGER, job);
    rerun.firing_s = job_firing_to_rerun_s(job);
    advice_set(advice, needs_remaining_turns(job) ? trigger_of_remaining(job) : rerun);
}

/* ---- jobs that wait for their parents ---- */

/* Whether the failed host's next run is a trigger for that host alone: the one that is waiting, or else the one that
 * advise_rerun would name. A job that is halted never gets here, because the rules about hosts come first. */
static bool next_run_is_retry_of_failed_host(const struct job_status *job)
{
    const struct pending_run *pending = &job->cause.retry.pending;
    return job->cause.kind == CAUSE_HALT &&
           (pending->is_waiting ? pending->firing.is_solo : !needs_remaining_turns(job));
}

/* A job's parents only delay its start. They don't concern a run that has begun, or the retry of a failed host. */
bool job_waits_for_parent(const struct job_status *job)
{
    const struct pending_run *pending = &job->cause.retry.pending;
    return slice_is_present(job->cause.parent.id) && !next_run_is_retry_of_failed_host(job) &&
           (pending->is_waiting || !pending->is_running);
}

static void advise_for_parent(struct advice *advice, const struct job_status *job)
{
    const struct blocking_parent *parent = &job->cause.parent;
    if (parent->lacks_timetable) {
        advice_set(advice, action_on_job(ADVISE_SCHEDULE_GET, job));
    } else if (parent->has_problem || parent->is_hidden || parent->pending.firing.waits_for_parent) {
        advice_set(advice, (struct advised_action){ADVISE_STATUS, .job = parent->id});
    } else {
        advice_set(advice, (struct advised_action){ADVISE_TRIGGER, .job = parent->id, .remaining = parent->has_round});
    }
}

/* ---- other failures ---- */

bool job_needs_script(const struct job_status *job)
{
    bool may_have_run = job_result_is_unknown(job) || job_script_may_still_run(job);
    return job_awaits_script(job) || (may_have_run && job->has_timetable && !job->has_agent);
}

/* Advises a trigger for the job's script to take. It is no rerun, since a script normally doesn't request reruns. */
static void advise_for_script(struct advice *advice, const struct job_status *job)
{
    advice_set(advice, action_on_culprit(ADVISE_TRIGGER, job));
}

static bool is_overdue(const struct job_status *job)
{
    return job->cause.kind == CAUSE_OVERDUE && job->has_timetable && job->has_agent;
}

/* Triggers the overdue job, on all hosts if several are overdue. While a round is under way it triggers only the host
 * that the cause names, because a trigger for all hosts would run the job twice on those that are still waiting. */
static void advise_for_overdue(struct advice *advice, const struct job_status *job)
{
    bool is_for_all = job->cause.n_others > 0 && !round_is_under_way(job);
    advice_set(advice, is_for_all ? action_on_job(ADVISE_TRIGGER, job) : action_on_culprit(ADVISE_TRIGGER, job));
}

static bool can_be_rerun(const struct job_status *job)
{
    return job->has_timetable && (job->has_agent || job_missed_for(job, FIRING_REASON_SERVICE_DOWN) ||
                                  job_missed_for(job, FIRING_REASON_DEPENDENCY));
}

/* Advises a command that shows what blocked the firing (a full group or a held lock), or else the job's history. It
 * advises no trigger, because the job has no agent that would run one. */
static void advise_without_agent(struct advice *advice, const struct job_status *job)
{
    if (job_missed_for(job, FIRING_REASON_GROUP_FULL) && slice_is_present(job->group)) {
        advice_set(advice, (struct advised_action){ADVISE_GROUP_GET, .group = job->group});
    } else if (job_missed_for(job, FIRING_REASON_PREVIOUS_RUNNING) && job->n_holders > 0) {
        advice_set(advice, action_on_job(ADVISE_SHOW, job));
    } else if (job_script_may_still_run(job)) {
        advice_set(advice, action_on_culprit(ADVISE_HISTORY, job));
    } else {
        advice_set(advice, action_on_job(job->has_timetable ? ADVISE_FIRINGS : ADVISE_RUNS, job));
    }
}

/* ---- the rules ---- */

const struct rule job_run_rules[] = {
    {"waits for a parent", ANY_STATE, job_waits_for_parent, advise_for_parent},
    {"script has to run", FAILING, job_needs_script, advise_for_script},
    {"overdue", FAILING, is_overdue, advise_for_overdue},
    {"rerun", FAILING, can_be_rerun, advise_rerun},
    {"no agent", FAILING, is_failing, advise_without_agent},
    {0},
};
