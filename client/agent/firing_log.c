/* Logs what happens to a firing. A refusal is normal on all hosts but one, so it gets a low log level. If a firing is
 * at risk of running on no host at all, that is normally logged as a warning. */
#include <stdio.h>
#include <string.h>

#include "agent/agent.h"
#include "agent/sync/heartbeat.h"
#include "base/sandbox.h"
#include "baton.h"
#include "lib/result.h"

static void log_skip(struct agent *agent, enum log_level level, const char *schedule, const char *occurrence,
                     enum outcome_skip reason, const char *text)
{
    static const char *const sentences[SKIP_KINDS] = {
        [SKIP_LOCK_HELD] = "another run still holds the lock",
        [SKIP_UNAVAILABLE] = "lock service unavailable: ",
        [SKIP_MISSED] = "this node missed it",
        [SKIP_WINDOW_OVER] = "the job no longer fits into its window",
        [SKIP_STILL_RUNNING] = "the previous firing is still running on this host",
    };
    const char *sentence = sentences[reason];
    char message[BATON_NAME_MAX + 640];
    if (reason == SKIP_LOCK_HELD && text[0] != 0) { /* the API defines this refusal's `detail` as a complete log line */
        (void)snprintf(message, sizeof message, "%s", text);
    } else {
        (void)snprintf(message, sizeof message, "schedule %s skipped — %s%s", schedule,
                       sentence != nullptr ? sentence : "", reason != SKIP_WINDOW_OVER ? text : "");
    }
    log_event(&agent->log, level, message, "schedule", schedule, "occurrence", occurrence, "reason",
              outcome_skip_names[reason], nullptr);
}

/* Whether `reason` is one of those that a decline produces. A few refusals by the service share these reasons. These
 * skips are logged below warning level, since another host may run the firing, and if none does, the service records
 * that. A check that is itself broken gets a separate warning from `firing_record_decline`. */
static bool is_decline(enum outcome_skip reason)
{
    return reason == SKIP_SKIPPED || reason == SKIP_DECLINED || reason == SKIP_HOSTS_BUSY;
}

/* Logs that this host will not run a firing. `text` has details of the reason, or is "". */
void firing_log_drop(struct agent *agent, const struct pending *pending, enum outcome_skip reason, const char *text)
{
    bool is_error = reason == SKIP_DENIED || reason == SKIP_INVALID;
    reason = reason == SKIP_UNAVAILABLE && pending->refusal.is_local ? SKIP_OTHER : reason;
    log_skip(agent,
             is_error             ? LOG_ERROR
             : is_decline(reason) ? LOG_DEBUG
                                  : LOG_WARNING,
             pending->job_state->schedule, pending->firing.name, reason, reason == SKIP_LOCK_HELD ? "" : text);
}

/* Logs a firing that this host dropped without a request. One from before an edit of the job is normal, so it gets no
 * warning. */
void firing_log_miss(struct agent *agent, const struct job_state *job_state, const struct job_state_miss *miss)
{
    log_skip(agent, miss->predates_schedule ? LOG_INFO : LOG_WARNING, job_state->schedule, miss->occurrence,
             miss->reason, miss->text);
}

/* Logs that the service is unavailable or `baton run` has failed, and sets `lacks_service`, which makes /health report
 * "degraded". */
static void log_outage(struct agent *agent, const struct pending *pending, const struct outcome *outage, bool is_new)
{
    struct job_state *job_state = pending->job_state;
    job_state->lacks_service = true;
    (void)snprintf(job_state->why, sizeof job_state->why, "%s", outage->text);
    bool is_outage = outage->endpoint_error[0] == 0 && !outage->is_local;
    if (is_new || strcmp(outage->endpoint_error, pending->refusal.endpoint_error) != 0) {
        log_event(&agent->log, is_outage ? LOG_INFO : LOG_ERROR,
                  outage->is_local ? "job not started, retrying"
                  : is_outage      ? "lock service unavailable, retrying"
                                   : "invalid endpoint, the job keeps trying",
                  "schedule", job_state->schedule, "occurrence", pending->firing.name, "reason", outage->text,
                  "endpoint_error", result_nonempty(outage->endpoint_error), nullptr);
    }
}

void firing_record_refusal(struct agent *agent, struct pending *pending, const struct outcome *refusal)
{
    struct job_state *job_state = pending->job_state;
    bool is_new = !pending->was_refused || pending->refusal.skip != refusal->skip ||
                  pending->refusal.is_local != refusal->is_local;
    if (refusal->skip == SKIP_UNAVAILABLE) {
        log_outage(agent, pending, refusal, is_new);
    } else {
        job_state->lacks_service = false;
        if (refusal->skip < SKIP_DENIED && (is_new || strcmp(pending->refusal.text, refusal->text) != 0)) {
            bool is_notable = is_new && (refusal->skip == SKIP_HALTED || is_decline(refusal->skip));
            log_skip(agent, is_notable ? LOG_INFO : LOG_DEBUG, job_state->schedule, pending->firing.name, refusal->skip,
                     refusal->text);
        }
    }
    pending->was_refused = true;
    pending->refusal = *refusal;
    if (refusal->is_other_occurrence && job_state_count(job_state, pending_is_running) > 0) {
        pending->refusal.is_held_here = true;
    }
}

void firing_record_decline(struct agent *agent, struct pending *pending, const struct decline *decline)
{
    struct outcome refusal = {.skip = decline->reason == DECLINE_SKIP   ? SKIP_SKIPPED
                                      : decline->reason == DECLINE_BUSY ? SKIP_HOSTS_BUSY
                                                                        : SKIP_DECLINED,
                              .is_conditional = true};
    (void)snprintf(refusal.text, sizeof refusal.text, "%s", decline->message);
    if (decline->is_error && strcmp(pending->refusal.text, refusal.text) != 0) {
        firing_log_warning(agent, pending, "", decline->message);
    }
    firing_record_refusal(agent, pending, &refusal);
}

void firing_log_warning(struct agent *agent, const struct pending *pending, const char *code, const char *text)
{
    struct job_state *job_state = pending->job_state;
    bool is_about_timetable = strcmp(code, "timetable") == 0;
    /* A "timetable" warning is logged only once the service has responded to the declaration of the job's current
     * version, since that declaration may remove the cause. */
    if (is_about_timetable && job_state->is_declared && pending->job == job_state->job) {
        firing_log_timetable(agent, job_state, text);
    } else if (!is_about_timetable) {
        log_event(&agent->log, LOG_WARNING, "job warning", "schedule", job_state->schedule, "occurrence",
                  pending->firing.name, "reason", text, nullptr);
    }
}

void firing_report_clock(struct agent *agent, int64_t early_ms)
{
    int64_t error_ms = heartbeat_clock_error_ms(early_ms);
    if (error_ms != 0) {
        log_event(&agent->log, LOG_WARNING, "this host's clock is wrong: the cluster's decides when a window is open",
                  early_ms > 0 ? "early_s" : "late_s", LOG_NUMBER(error_ms / 1000), nullptr);
        sync_amend_heartbeat(agent->sync, json_pack("{s:I}", "clock_error_ms", (json_int_t)error_ms));
    }
}

void firing_log_output(struct agent *agent, const struct pending *pending, enum log_level level, const char *check,
                       const char *output)
{
    if (output[0] != 0) {
        log_event(&agent->log, level, "check output", "schedule", pending->job_state->schedule, "occurrence",
                  pending->firing.name, "check", check, "output", output, nullptr);
    }
}

void firing_log_timetable(struct agent *agent, struct job_state *job_state, const char *text)
{
    if (!job_state->has_timetable_warning) {
        log_event(&agent->log, LOG_WARNING, "timetable warning", "schedule", job_state->schedule, "reason", text,
                  nullptr);
    }
    job_state->has_timetable_warning = true;
}

void firing_log_run(struct agent *agent, const struct pending *pending, const struct outcome *outcome)
{
    const struct config_job *job = pending->job != nullptr && pending->job->file != nullptr ? pending->job : nullptr;
    bool is_blocked = outcome->exit_code > 0 && pending->job != nullptr && sandbox_is_active() &&
                      sandbox_blocked_program(pending->job->spec.command) != nullptr;
    char source[CONFIG_WHY_BYTES];
    if (job != nullptr) {
        (void)snprintf(source, sizeof source, "%s:%d", job->file->absolute, job->line);
    }
    log_event(&agent->log, outcome->run == RUN_SUCCEEDED ? LOG_INFO : LOG_WARNING, "job ended", "schedule",
              pending->job_state->schedule, "occurrence", pending->firing.name, "outcome",
              outcome_run_names[outcome->run], "duration_ms", LOG_NUMBER(outcome->duration_ms), "exit_code",
              outcome->exit_code >= 0 ? LOG_NUMBER(outcome->exit_code) : nullptr, "token",
              outcome->token != 0 ? LOG_NUMBER(outcome->token) : nullptr, "attempt",
              outcome->attempt > 1 ? LOG_NUMBER(outcome->attempt) : nullptr, "reason",
              outcome->text[0] != 0 ? outcome->text : nullptr, "source", job != nullptr ? source : nullptr,
              "description", job != nullptr ? job->spec.description : nullptr, "hint",
              is_blocked ? sandbox_advice() : nullptr, nullptr);
}
