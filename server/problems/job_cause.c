/* Builds the code and the text of a job's problem for GET /status, from the cause that core/status has derived.
 *
 * A job that is run by a *script* has no agent: the script takes the lock over HTTP. In these texts, a retry is any
 * further run after the one that failed or was missed. */
#include <inttypes.h>

#include "base/names.h"
#include "problems/job.h"
#include "problems/text.h"

const char *job_firing_code(const struct job_firing *problem)
{
    const struct firing_image *record = &problem->view.record;
    return problem->has_expired ? "expired" : firing_shown_reason(record->reason, record->ttl_refusal);
}

static const char *const reason_phrases[FIRING_REASONS] = {
    [FIRING_REASON_NONE] = "was missed, and is being run late",
    [FIRING_REASON_EXIT_CODE] = "failed",
    [FIRING_REASON_HOLDER_LOST] = "lost its lock without a result",
    [FIRING_REASON_REVOKED] = "was revoked",
    [FIRING_REASON_INTERRUPTED] = "was interrupted",
    [FIRING_REASON_MAX_RUNTIME] = "was stopped at its maximum runtime",
    [FIRING_REASON_NOBODY_ASKED] = "was missed because no host asked for it",
    [FIRING_REASON_PREVIOUS_RUNNING] = "was missed because the previous run had not ended",
    [FIRING_REASON_FROZEN] = "was missed because the job was paused",
    [FIRING_REASON_GROUP_FULL] = "was missed because its group had no free slot",
    [FIRING_REASON_COOLING_DOWN] = "was missed because the job was cooling down",
    [FIRING_REASON_COULD_NOT_START] = "could not start",
    [FIRING_REASON_SERVICE_DOWN] = "was missed because the service was down",
    [FIRING_REASON_DRAINED] = "was missed because only drained hosts asked for it",
    [FIRING_REASON_HALTED] = "was missed because the job was halted",
    [FIRING_REASON_DECLINED] = "was missed because its condition was not met",
    [FIRING_REASON_SKIPPED] = "was skipped",
    [FIRING_REASON_HOSTS_BUSY] = "was missed because its hosts were at their limit of jobs",
    [FIRING_REASON_DEPENDENCY] = "was missed because a job that it runs after had not succeeded",
    [FIRING_REASON_CANCELLED] = "was stopped by an admin before it started",
    [FIRING_REASON_STOPPED] = "was stopped by an admin",
    [FIRING_REASON_UNVERIFIED] = "was not verified",
    [FIRING_REASON_STAGE] = "was missed because an earlier stage had not finished",
    [FIRING_REASON_REBOOTING] = "was missed because its host was rebooting",
};

/* The phrases that replace those of `reason_phrases` for a host of a rolling job. */
static const char *const participant_phrases[FIRING_REASONS] = {
    [FIRING_REASON_NOBODY_ASKED] = "was missed because that host did not ask for it",
    [FIRING_REASON_GROUP_FULL] = "was missed because the window closed before its turn",
    [FIRING_REASON_HOSTS_BUSY] = "was missed because that host was at its limit of jobs",
    [FIRING_REASON_REBOOTING] = "was missed because that host was rebooting",
};

/* The host whose halt made the job miss its last firing; absent: none, or unknown. The host recorded with the miss is
 * preferred, because `job->halt` no longer names it once the halt has ended. */
static struct slice halting_host(const struct job_status *job)
{
    if (!job_missed_for(job, FIRING_REASON_HALTED)) {
        return slice_of(nullptr);
    }
    const struct slice recorded = job->history.problem.view.cause.halting_host;
    return recorded.len > 0 ? recorded : job->halt.host;
}

static bool job_has_script(const struct job_status *job)
{
    return job->naming == NAMING_BY_SERVICE;
}

/* Whether the job's client may be a script that forgets to release its lock. An agent and `baton run` release their
 * locks themselves. Without a timetable, `baton run` can't be told from a script. */
static bool release_may_be_forgotten(const struct job_status *job)
{
    return job->has_timetable ? job_has_script(job) : !job->has_agent;
}

/* Explains how to release a lock, for a client that just lets its lock expire. Even a release after the expiry records
 * the outcome. */
static void describe_release(const struct job_status *job, struct buffer *text)
{
    const struct firing_image *record = &job->history.problem.view.record;
    buffer_printf(text, " An expired lock counts as a failure. When the job has ended, release its lock with");
    buffer_printf(text, " DELETE /locks/%.*s", SLICE_PRINT(job->id));
    if (slice_is_present(job->constraints.job)) {
        buffer_printf(text, "@%.*s", SLICE_PRINT(record->holder));
    }
    buffer_printf(text, "?token=%" PRIu64 "&outcome=succeeded (or failed).", record->token);
    buffer_printf(text, " A late release gets lock_lost, but its outcome is recorded.");
}

/* Whether a node released the grant unused because the job's script never received it. Such a miss names no holder. A
 * host that gives its grant back by itself reports why, and the miss then names that host. */
static bool grant_was_given_back(const struct job_status *job)
{
    return job_has_script(job) && job_missed_for(job, FIRING_REASON_COULD_NOT_START) &&
           !slice_is_present(job->history.problem.view.record.holder);
}

/* Appends the cause of a miss that only a job run by a script can have. For any other miss it returns false, and the
 * caller uses the usual phrase for the reason. */
static bool describe_miss_of_script(const struct job_status *job, struct buffer *text)
{
    const struct job_firing *problem = &job->history.problem;
    const struct firing_image *record = &problem->view.record;
    const struct expiring_lock *lock = &problem->blocking_lock;
    if (lock->length_ms != 0) {
        buffer_printf(text, "The last firing was missed because an earlier lock, with release=no%s ",
                      lock->has_expired ? ", was held until its TTL ran out, for" : " and a TTL of");
        append_duration(text, lock->length_ms);
        buffer_printf(text, lock->has_expired ? "." : ", had not expired.");
        return true;
    }
    if (job_has_script(job) && job_missed_for(job, FIRING_REASON_NOBODY_ASKED) && record->rerun_of_s != 0) {
        buffer_printf(text, "The last firing was missed because it is a rerun, which the job's script did not take.");
        return true;
    }
    if (grant_was_given_back(job)) {
        buffer_printf(text, "The last firing could not start: its lock was granted and given back unused. "
                            "A node does that if the host has hung up or got a 504 instead of the grant.");
        return true;
    }
    return false;
}

/* The table doesn't record a request outside the window. A script takes that refusal for a skip, and prints nothing. */
static void describe_requests_outside_window(const struct timetable_definition *definition, struct buffer *text)
{
    buffer_printf(text, " A host may have asked outside the window of ");
    append_duration(text, definition->window_ms);
    buffer_printf(text, ", and been skipped silently. Check that the hosts' crontab, time zone and clock match ");
    if (slice_is_present(definition->cron)) {
        buffer_printf(text, "cron='%.*s' and timezone=%.*s.", SLICE_PRINT(definition->cron),
                      SLICE_PRINT(definition->timezone));
    } else {
        buffer_printf(text, "the job's planned times.");
    }
    buffer_printf(text, " If they do, send the host's request by hand at its usual time and read the response.");
}

/* Explains how a firing can be missed as `nobody_asked` although a host sent a request. */
static void describe_uncounted_requests(const struct job_status *job, struct buffer *text)
{
    if (job->naming == NAMING_OMITTED) {
        buffer_printf(text, " The newest run named no firing, so it did not count: a request needs "
                            "a timetable or the occurrence @firing.");
    }
    if (job->definition.window_ms != 0) {
        describe_requests_outside_window(&job->definition, text);
        return;
    }
    buffer_printf(text,
                  " A rejected request, as for a wrong time zone or API token, does not count as asking. "
                  "Check cron's mail, or send the host's request by hand at its usual time and read the response.");
}

static void describe_ttl_refusal(const struct firing_image *record, struct buffer *text)
{
    const struct slice host = slice_is_present(record->holder) ? record->holder : slice_of("a host");
    buffer_printf(text, "The last firing was missed because %.*s was refused with %s: ", SLICE_PRINT(host),
                  firing_shown_reason(record->reason, record->ttl_refusal));
    if (record->ttl_refusal == TTL_REFUSAL_TOO_SHORT) {
        buffer_printf(text, "its TTL is too short for the estimate and the margin. Raise the TTL on the job's hosts.");
    } else {
        buffer_printf(text, "its TTL is too long. Lower the TTL on the job's hosts, or raise the policy's maximum.");
    }
}

static void describe_problem(const struct job_status *job, struct buffer *text)
{
    const struct job_firing *problem = &job->history.problem;
    const struct firing_image *record = &problem->view.record;
    const struct slice culprit = halting_host(job);
    const char *lead = job->cause.kind == CAUSE_HALT && job->is_halted ? "The job is halted because " : "";
    if (problem->is_unreturned) {
        buffer_printf(text, "%s%.*s did not return from its reboot in time.", lead, SLICE_PRINT(record->holder));
        return;
    }
    if (job_result_is_unknown(job)) {
        buffer_printf(text,
                      "The result of the last %s is unknown, because the cluster was restored from an earlier "
                      "state. Check on the job's hosts whether it ran.",
                      problem->is_run ? "run" : "firing");
        return;
    }
    if (firing_ttl_refusal(record) != TTL_REFUSAL_NONE) {
        describe_ttl_refusal(record, text);
        return;
    }
    if (describe_miss_of_script(job, text)) {
        return;
    }
    const char *subject = lead[0] != 0                    ? "a run"
                          : job->cause.kind == CAUSE_HALT ? "A run"
                          : problem->is_run               ? "The last run"
                                                          : "The last firing";
    buffer_printf(text, "%s", lead);
    bool lacks_stage = firing_lacks_stage(&problem->view);
    const char *phrase = !lacks_stage                   ? reason_phrases[record->reason]
                         : record->state == FIRING_OPEN ? "cannot start because its stage command fails"
                                                        : "was missed because its stage command failed";
    if (slice_is_present(job->constraints.job) && !firing_reason_is_failure(record->reason)) {
        phrase = participant_phrases[record->reason] != nullptr ? participant_phrases[record->reason] : phrase;
        buffer_printf(text, "%s on %.*s %s", subject, SLICE_PRINT(record->holder), phrase);
    } else if (slice_is_present(record->holder) && record->reason != FIRING_REASON_NONE) {
        buffer_printf(text, "%s %s on %.*s", subject, phrase, SLICE_PRINT(record->holder));
    } else {
        buffer_printf(text, "%s %s", subject, phrase);
    }
    if (record->has_exit_code && record->reason == FIRING_REASON_EXIT_CODE) {
        buffer_printf(text, " with exit code %d", (int)record->exit_code);
    } else if (slice_is_present(culprit)) {
        buffer_printf(text, " by %.*s", SLICE_PRINT(culprit));
    } else if (record->reason == FIRING_REASON_DEPENDENCY && slice_is_present(problem->view.message)) {
        buffer_printf(text, " (%.*s)", SLICE_PRINT(problem->view.message));
    }
    buffer_printf(text, ".");
    if (problem->may_still_run) {
        buffer_printf(text,
                      " %s, because baton cannot stop a script. Make sure that it has ended before you run it again.",
                      record->token != 0 ? "The job may still be running there"
                                         : "An earlier run has lost its lock, and may still be going");
    }
    if (problem->view.is_result_unknown) {
        buffer_printf(text, " The run may have succeeded before the cluster was restored. Check on that host, and if "
                            "it did, end the halt with baton resume --halt.");
    } else if (record->reason == FIRING_REASON_HOLDER_LOST && release_may_be_forgotten(job)) {
        describe_release(job, text);
    } else if (record->reason == FIRING_REASON_NOBODY_ASKED && !job->has_agent && !job_is_being_retried(job)) {
        describe_uncounted_requests(job, text);
    }
}

/* Appends the host's message about why it can't start the job, unless the message ends with the job's description,
 * which is shown anyway. That is the case for a stored placeholder job, with which agents before release 1.0.0
 * reported an invalid crontab. */
static void describe_obstacle(const struct job_status *job, struct buffer *text)
{
    const struct slice message = job->cause.message;
    const struct slice known = job->info.description;
    bool is_known = known.len > 0 && known.len <= message.len &&
                    memcmp(message.base + message.len - known.len, known.base, known.len) == 0;
    if (message.len > 0 && !is_known) {
        buffer_printf(text, " On %.*s: %.*s.", SLICE_PRINT(job->cause.holder), SLICE_PRINT(message));
    }
}

static void describe_overrun(const struct job_cause *cause, struct buffer *text)
{
    buffer_printf(text, "It is still running on %.*s", SLICE_PRINT(cause->holder));
    switch (cause->basis) {
    case OVERRUN_BY_ESTIMATE:
        buffer_printf(text, ", far beyond its estimate of ");
        append_duration(text, cause->expected_ms);
        buffer_printf(text, ".");
        break;
    case OVERRUN_BY_SUCCESS:
        buffer_printf(text, ", far beyond its longest recent success of ");
        append_duration(text, cause->expected_ms);
        buffer_printf(text, ". That limit is only a guess from past runs: set `estimate` if the job can take longer.");
        break;
    case OVERRUN_BY_DEFAULT:
        buffer_printf(text, " after more than ");
        append_duration(text, STATUS_FIRST_RUN_MS);
        buffer_printf(text, ". That limit is only a guess, since no success shows how long a run takes there: set "
                            "`estimate` if the job can take longer.");
        break;
    }
}

static void describe_overdue(const struct job_status *job, struct buffer *text)
{
    const struct job_cause *cause = &job->cause;
    buffer_printf(text, "No run has succeeded ");
    if (slice_is_present(cause->holder)) {
        buffer_printf(text, "on %.*s ", SLICE_PRINT(cause->holder));
    }
    if (cause->n_others > 0) {
        buffer_printf(text, "and %zu more ", cause->n_others);
    }
    buffer_printf(text, "within ");
    append_duration(text, cause->expected_ms);
    buffer_printf(text, ".");
    if (job->lacks_result) {
        buffer_printf(text, " The last run reported no result: send the job's exit_code with the release.");
    }
}

static const char *describe_cause(const struct job_status *job, struct buffer *text)
{
    const struct job_cause *cause = &job->cause;
    switch (cause->kind) {
    case CAUSE_FROZEN:
        buffer_printf(text, "Paused by %.*s, with a freeze of %.*s.", SLICE_PRINT(job->freeze.actor),
                      SLICE_PRINT(job->freeze.scope));
        if (job->history.n_problems > 0 && job->history.problem.view.is_result_unknown) {
            buffer_printf(text, " The result of a firing is unknown, because it may have run before the restore.");
        }
        return "frozen";
    case CAUSE_NO_HOST:
        buffer_printf(text, job->has_only_forgotten_hosts ? "No host has this job any more."
                                                          : "No host that has this job is up and undrained.");
        return "no_host";
    case CAUSE_HOST_DOWN:
        buffer_printf(text, "It holds its lock on %.*s, whose agent is down.", SLICE_PRINT(cause->holder));
        return "host_down";
    case CAUSE_PARTICIPANT_DOWN:
        buffer_printf(text, "Its agent on %.*s %s%s.", SLICE_PRINT(cause->holder),
                      cause->agent == AGENT_STOPPED ? "has stopped" : "is down",
                      job->constraints.halts && job->is_halted ? ", so the other hosts are halted" : "");
        return "host_down";
    case CAUSE_OVERRUN:
        describe_overrun(cause, text);
        return "overrun";
    case CAUSE_OVERDUE:
        if (cause->expected_ms == 0) {
            buffer_printf(text, "Its only firing was missed because the job was paused.");
            return firing_reason_name(FIRING_REASON_FROZEN);
        }
        describe_overdue(job, text);
        return "overdue";
    case CAUSE_SIDES:
        job_describe_sides(job, text);
        return "timetable_outdated";
    case CAUSE_RUNS_TWICE:
        job_describe_second_runs(job, text);
        return "runs_twice";
    case CAUSE_CANNOT_START:
        if (slice_is_present(job->constraints.job)) {
            buffer_printf(text, "%.*s cannot start it, and will miss its next firing.", SLICE_PRINT(cause->holder));
        } else {
            buffer_printf(text, "No available host can start it%s.",
                          job->next_s != 0 ? ", so its next firing will be missed" : "");
        }
        describe_obstacle(job, text);
        return firing_reason_name(FIRING_REASON_COULD_NOT_START);
    case CAUSE_HALT:
    case CAUSE_LAST_PROBLEM:
    case CAUSE_NONE:
        break;
    }
    describe_problem(job, text);
    return job_firing_code(&job->history.problem);
}

enum next_attempt job_next_attempt(const struct job_status *job)
{
    return job->cause.kind == CAUSE_LAST_PROBLEM ? job->history.problem.next_attempt : NEXT_ATTEMPT_NONE;
}

bool job_is_being_retried(const struct job_status *job)
{
    return job_next_attempt(job) == NEXT_ATTEMPT_RUNNING ||
           (job->cause.kind == CAUSE_HALT && job->cause.retry.state == RETRY_RUNNING);
}

static bool cause_is_firing(const struct job_status *job)
{
    return job->cause.kind == CAUSE_HALT || job->cause.kind == CAUSE_LAST_PROBLEM;
}

/* Appends a sentence that tells the operator to start or repair an absent host first. An overrun gets none: the jobs of
 * a stopped agent keep running, so the agent's absence doesn't explain the overrun. */
static void describe_missing_host(const struct job_status *job, struct buffer *text)
{
    const struct retry_facts *retry = &job->cause.retry;
    if (job->cause.kind == CAUSE_OVERRUN) {
        return;
    }
    if (retry->is_away && cause_is_firing(job) && job->history.problem.is_unreturned) {
        buffer_printf(text, " Repair that host first.");
    } else if (retry->is_away && !freeze_is_in_force(&retry->drain)) {
        buffer_printf(text, " Start that host and its agent first.");
    } else if (slice_is_present(retry->missing_canary)) {
        buffer_printf(text, " A host of an earlier stage is missing, so start it first.");
    }
}

/* After a failed reboot, appends a warning about the retry. If the update is already installed, the retry doesn't
 * reboot again, so its success doesn't show that the update is good. */
static void describe_failed_reboot(const struct job_status *job, struct buffer *text)
{
    const struct job_firing *problem = &job->history.problem;
    const struct firing_image *record = &problem->view.record;
    bool has_failed = problem->is_unreturned || (record->has_rebooted && record->reason == FIRING_REASON_UNVERIFIED);
    bool is_behind_no_host = job->cause.kind == CAUSE_NO_HOST && job->history.n_problems > 0;
    if (!has_failed || !(cause_is_firing(job) || is_behind_no_host)) {
        return;
    }
    if (is_behind_no_host) {
        buffer_printf(text, " The reboot of %.*s failed.", SLICE_PRINT(record->holder));
    }
    buffer_printf(text, " A retry may find nothing left to upgrade, and succeed. The other hosts then follow, so "
                        "withdraw a bad update first.");
}

static void describe_retry(const struct job_status *job, struct buffer *text)
{
    const struct retry_facts *retry = &job->cause.retry;
    if (retry->is_away && retry->is_unfinished && retry->state == RETRY_WAITING) {
        buffer_printf(text, " A retry waits for that host.");
    } else if (!retry->is_away && retry->state == RETRY_SKIPPED) {
        buffer_printf(text, " A retry was skipped by skip_if.");
    } else if (!retry->is_away && job_is_being_retried(job)) {
        buffer_printf(text, " A retry is running.");
    } else if (job_next_attempt(job) == NEXT_ATTEMPT_LATE) {
        buffer_printf(text, " No retry started in time, but one may still follow.");
    }
}

/* Whether another run is the remedy for a failing job that is not rolling, and no such run is under way. */
static bool job_needs_run(const struct job_status *job)
{
    if (job->state != JOB_FAILING || slice_is_present(job->constraints.job) ||
        job->cause.retry.state == RETRY_RUNNING || job_result_is_unknown(job)) {
        return false;
    }
    bool has_failed =
        job->cause.kind == CAUSE_LAST_PROBLEM && firing_reason_is_failure(job->history.problem.view.record.reason);
    bool was_blocked = job_missed_for(job, FIRING_REASON_PREVIOUS_RUNNING) && job->n_holders == 0;
    return has_failed || was_blocked || job_missed_for(job, FIRING_REASON_COULD_NOT_START) ||
           job_missed_for(job, FIRING_REASON_NOBODY_ASKED) || job_missed_for(job, FIRING_REASON_SERVICE_DOWN) ||
           job->cause.kind == CAUSE_OVERDUE;
}

bool job_awaits_script(const struct job_status *job)
{
    return job_has_script(job) && job_needs_run(job);
}

static void describe_script_retry(const struct job_status *job, struct buffer *text)
{
    if (job->cause.retry.has_open_firing) {
        buffer_printf(text, " A firing is open, and no agent has this job: run its script on one host.");
    } else {
        buffer_printf(text, " No agent has this job: to retry, run baton trigger, and then its script on one host.");
    }
}

/* Explains how to retry a job that `baton run --cron` starts. That line names its firing by the clock, so it takes any
 * other firing only with --occurrence. */
static void describe_line_retry(const struct job_status *job, struct buffer *text)
{
    const char *open_firing = job->cause.retry.open_firing;
    if (open_firing[0] != 0) {
        buffer_printf(text,
                      " A firing is open, and no agent has this job: run its baton run line on one host, and add "
                      "--occurrence %s to the options.",
                      open_firing);
    } else {
        buffer_printf(text, " No agent has this job: to retry, run baton trigger, and then its baton run line on one "
                            "host, with --occurrence and the trigger's name.");
    }
}

/* Whether the cause involves an agent that went silent. A clean stop or a failed reboot has another explanation. */
static bool cause_is_down_agent(const struct job_status *job)
{
    if (job->cause.kind == CAUSE_NO_HOST) {
        return job->absent_host.state == AGENT_DOWN;
    }
    return job->cause.kind == CAUSE_HOST_DOWN ||
           (job->cause.agent == AGENT_DOWN && job->cause.retry.is_away && !job->history.problem.is_unreturned);
}

const char *job_describe_cause(const struct job_status *job, struct buffer *text)
{
    const char *code = describe_cause(job, text);
    describe_missing_host(job, text);
    describe_failed_reboot(job, text);
    describe_retry(job, text);
    if (job->cause.parent.lacks_timetable) {
        buffer_printf(text, " The job %.*s in after has no timetable: check its name, or declare one.",
                      SLICE_PRINT(job->cause.parent.id));
    }
    if (job_awaits_script(job)) {
        describe_script_retry(job, text);
    } else if (job->naming == NAMING_BY_CLIENT && job_needs_run(job)) {
        describe_line_retry(job, text);
    }
    if (job->cause.is_revoked) {
        buffer_printf(text, " The lock is revoked, and ends when that host releases it or at its deadline.");
        if (job->cause.is_scripted) {
            buffer_printf(text, " That does not stop a script, so end the job on that host.");
        }
    }
    if (cause_is_down_agent(job)) {
        append_cause_of_silence(text, job->cause.certificate_expired_s);
    } else {
        append_certificate_lapse(text, job->cause.certificate_expired_s);
    }
    const struct hold hold = job_find_hold(job);
    hold_describe(&hold, job, text);
    return code;
}

struct slice job_cause_host(const struct job_status *job)
{
    return job_missed_for(job, FIRING_REASON_HALTED) ? halting_host(job) : job->cause.holder;
}
