/* Turns the result of an attempt into an exit code, a message, and a report to the service. */
#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <sys/param.h>
#include <unistd.h>

#include "base/run_defaults.h"
#include "lib/client.h"
#include "lib/lock.h"
#include "run/firing/refusal.h"
#include "run/output/excerpt.h"
#include "run/run.h"
#include "shared/system/errors.h"

/* ---- the release ---- */

enum {
    LAST_CHANCE_MS = 1000,     /* how long a report may continue if a stop signal arrives during it */
    AFTER_STOPPING_MS = 10000, /* how long a report may take if the stop signal came before it */
};

/* Releases the lock and reports `ending`. During an outage, it keeps trying until the lock's deadline plus
 * `ending->overtime_ms`. A stop signal cuts that short, so that the process doesn't have to wait for the outage to
 * end. */
static enum baton_status run_release(struct run *run, const struct baton_ending *ending, struct baton_result *result)
{
    uint64_t first_ms = run->common.timeout_ms != 0 ? run->common.timeout_ms : AFTER_STOPPING_MS;
    control_cancel_report(&run->control, run->client, run->control.stop_signal != 0 ? first_ms : LAST_CHANCE_MS);
    enum baton_status status = baton_report(run->grant.lock, ending, result);
    run->grant.lock = nullptr;
    return status;
}

/* Whether an unused grant may be released. A caller that retries with the same --key gets this same grant again, and a
 * delayed release could then free the lock while the job runs. */
bool run_may_give_back(const struct run *run)
{
    return run->options.key == nullptr || run->options.standby || control_is_stopping(&run->control);
}

static void abandon(struct run *run, const char *reason, const char *message)
{
    /* A confirmation that got no response may have extended the lock to its full TTL, so during an outage the release
     * keeps trying for that long. */
    uint64_t left_ms = baton_lock_left_ms(run->grant.lock);
    uint64_t unseen_ms = run->grant.ttl_ms > left_ms ? run->grant.ttl_ms - left_ms : 0;
    (void)run_release(run,
                      &(struct baton_ending){
                          .outcome = BATON_ABANDONED, .reason = reason, .message = message, .overtime_ms = unseen_ms},
                      nullptr);
}

void run_abandon(struct run *run, const char *message)
{
    abandon(run, decline_reason_name(run->decline.reason), message);
}

void run_return_grant(struct run *run)
{
    abandon(run, "returned", nullptr);
}

/* ---- the verdict ---- */

struct verdict {
    const char *outcome;
    int exit_code;
    bool releases; /* if false, the lock is left to expire: it may not be ours any more, or something may still run */
    enum baton_outcome told;
};

static struct verdict judge(const struct run *run, const struct job_result *result)
{
    /* A command that was killed together with its guard has neither an exit code nor a signal, and counts as ended by
     * SIGKILL. */
    int own = result->exit_code >= 0 ? result->exit_code : 128 + (result->signal != 0 ? result->signal : SIGKILL);
    own = (run->report.step != nullptr || result->is_unfinished) && result->end == JOB_STOPPED ? 128 + SIGTERM : own;
    bool never_ran = run->report.attempts <= 1;
    bool is_ours = baton_lock_left_ms(run->grant.lock) > 0;
    const char *unstarted = never_ran ? "abandoned" : "failed";
    enum baton_outcome told = never_ran ? BATON_ABANDONED : BATON_FAILED;
    switch (result->end) {
    case JOB_EXITED:
        if (run->report.is_unverified) {
            return (struct verdict){"unverified", EXIT_UNVERIFIED, true, BATON_FAILED};
        }
        if (spec_is_success(&run->options.spec, own)) {
            return (struct verdict){"succeeded", 0, true, BATON_SUCCEEDED};
        }
        own = own != 0 ? own : 1; /* 0 is a failure here, because --success-codes doesn't list it */
        break;
    case JOB_SIGNALLED:
        break;
    case JOB_STOPPED:
        if (run->grant.is_revoked) {
            return (struct verdict){"revoked", EXIT_LOST, true, BATON_FAILED};
        }
        /* A stopped command has failed even if it exited with 0, because nobody knows whether it finished its work. */
        own = own != 0 ? own : 128 + SIGTERM;
        break;
    case JOB_DEADLINE: /* the lock is still ours if a late renewal has succeeded */
        return (struct verdict){run->grant.is_revoked ? "revoked" : "lost", EXIT_LOST, is_ours, BATON_FAILED};
    case JOB_LATE:
        if (run->grant.is_revoked) {
            return (struct verdict){"revoked", EXIT_LOST, is_ours, told};
        }
        if (!never_ran) {
            return (struct verdict){"failed", EXIT_LOST, is_ours, told};
        }
        return (struct verdict){"unavailable", EXIT_UNAVAILABLE, is_ours && run_may_give_back(run), told};
    case JOB_MAX_RUNTIME:
        return (struct verdict){"max_runtime", EXIT_MAX_RUNTIME, true, BATON_FAILED};
    case JOB_NOT_FOUND:
        return (struct verdict){unstarted, 127, true, told};
    case JOB_NOT_EXECUTABLE:
    case JOB_NO_DIRECTORY:
    case JOB_NO_PROCESS:
        return (struct verdict){unstarted, 126, true, told};
    case JOB_UNGUARDED:
        return (struct verdict){"failed", 128 + SIGKILL, false, BATON_FAILED};
    }
    return (struct verdict){"failed", own, true, BATON_FAILED};
}

#define NO_SHELL_ADVICE ". Without a shell, give the program and its arguments: -- PROGRAM…, or the agent's `command`"
#define LONG_WAIT_ADVICE                                                                                               \
    "it outlasted the default wait, of an hour or until just before the next firing. Set max_runtime to wait longer, " \
    "or children to stop or keep"

/* exec reports a missing interpreter as if the program itself were missing. */
static const char *advice_for_missing(const struct run *run, const char *command)
{
    bool is_path = command[0] == '/' || (strchr(command, '/') != nullptr && run->options.spec.directory == nullptr);
    if (is_path && access(command, F_OK) == 0) {
        return ". The file exists, so its interpreter is missing: check its first line, and save it with LF line ends";
    }
    return strcmp(command, "/bin/sh") == 0 ? NO_SHELL_ADVICE : "";
}

/* Writes to the report, and prints, an explanation of any ending that the exit code alone doesn't explain. */
static void explain(struct run *run, const struct job_result *result)
{
    const char *command = run->report.step != nullptr ? run->report.step : run->options.spec.command[0];
    char work[RUN_TEXT_BYTES / 2];
    if (result->is_unfinished) {
        (void)snprintf(work, sizeof work, "the background work of %.100s (%s)", command, result->work);
        command = work;
    }
    bool was_signalled = run->control.stop_signal != 0;
    char *text = run->report.text;
    switch (result->end) {
    case JOB_NOT_FOUND:
    case JOB_NOT_EXECUTABLE:
        (void)snprintf(text, RUN_TEXT_BYTES, "%s can't be run: %s%s", command, strerror(result->error),
                       result->end == JOB_NOT_FOUND ? advice_for_missing(run, command) : "");
        break;
    case JOB_NO_DIRECTORY:
        (void)snprintf(text, RUN_TEXT_BYTES, "%s can't be run in %s: %s", command, run->options.spec.directory,
                       strerror(result->error));
        break;
    case JOB_NO_PROCESS:
        if (text[0] == 0) {
            (void)snprintf(text, RUN_TEXT_BYTES, "%s can't be started: %s%s", command, strerror(result->error),
                           result->error == ENOENT ? " (is /proc mounted?)" : "");
        }
        break;
    case JOB_LATE:
        (void)snprintf(text, RUN_TEXT_BYTES,
                       "the grant arrived too late to start %s: its remaining time is reserved for stopping it",
                       command);
        break;
    case JOB_UNGUARDED:
        (void)snprintf(text, RUN_TEXT_BYTES, "its supervisors were killed: what %s started may still run", command);
        break;
    case JOB_DEADLINE:
        (void)snprintf(text, RUN_TEXT_BYTES, "%s was stopped: %s", command,
                       run->grant.is_revoked ? "its lock was revoked"
                       : run->grant.is_lost  ? "its lock is lost"
                                             : "its lock is expiring, and couldn't be renewed");
        break;
    case JOB_STOPPED:
        (void)snprintf(text, RUN_TEXT_BYTES, "%s was stopped: %s", command,
                       run->grant.is_revoked ? "its lock was revoked"
                       : was_signalled       ? "baton run received a stop signal"
                                             : "one of its supervisors was killed");
        break;
    case JOB_MAX_RUNTIME:
        (void)snprintf(text, RUN_TEXT_BYTES, "%s was stopped: %s", command,
                       run->options.spec.max_runtime_ms > 0 ? "it took longer than --max-runtime" : LONG_WAIT_ADVICE);
        break;
    case JOB_EXITED:
    case JOB_SIGNALLED:
        break;
    }
    if (text[0] != 0 &&
        (result->end != JOB_STOPPED || run->grant.is_revoked || !was_signalled || result->is_unfinished)) {
        command_complain("schedule %s: %s", run->options.schedule, text);
    }
    if (result->left_behind > 0 && result->survivors == 0 && !result->is_unfinished) {
        command_complain(
            "schedule %s: stopped what %s had left behind (processes: %u), because the lock covers them too",
            run->options.schedule, run->options.spec.command[0], result->left_behind);
    }
    if (result->survivors > 0) {
        command_complain(
            "schedule %s: what %s started can't be killed (processes: %u; another user's?), so the lock isn't "
            "released, and ends at its deadline",
            run->options.schedule, command, result->survivors);
    }
}

/* Returns the reason that the ledger records for an unsuccessful attempt, or NULL for a success. */
static const char *reason_of(const struct run *run, const struct verdict *verdict, const struct job_result *result)
{
    if (verdict->told != BATON_FAILED) {
        return verdict->told == BATON_ABANDONED ? "could_not_start" : nullptr;
    }
    if (strcmp(verdict->outcome, "revoked") == 0) {
        return "revoked";
    }
    switch (result->end) {
    case JOB_STOPPED:
    case JOB_UNGUARDED:
        return "interrupted";
    case JOB_MAX_RUNTIME:
        return "max_runtime";
    case JOB_DEADLINE:
    case JOB_LATE:
        return "holder_lost";
    default:
        return run->report.is_unverified ? "unverified" : "exit_code";
    }
}

/* Returns until when a success is reported because of the job's window. That is `deadline_ms`, the lock's deadline, if
 * no attempts are left, except for a rolling job with --window that runs without the agent. A process that the agent
 * has started need not try for as long, because the agent takes over the report when the process gives up. */
static int64_t window_report_end_ms(const struct run *run, int64_t deadline_ms)
{
    bool holds_round = run->options.spec.is_rolling && run->options.spec.window_ms != 0 && !run->options.is_agents;
    if (run->grant.attempts_left == 0 && !holds_round) {
        return deadline_ms;
    }
    return MIN(run->firing.window_end_ms, deadline_ms + (int64_t)(holds_round ? 24 * CLOCK_HOUR_MS : CLOCK_HOUR_MS));
}

/* Returns until when a success is reported because the job has a timetable, or 0. The last request may take its whole
 * timeout, and must still end before the next firing, which a systemd timer or `flock` would not start otherwise. */
static int64_t timetable_report_end_ms(const struct run *run, int64_t now_ms)
{
    if (run->options.is_agents || !run_options_have_timetable(&run->options)) {
        return 0;
    }
    int64_t last_request_ms = (int64_t)run->client->timeout_ms + CLOCK_SECOND_MS;
    int64_t next_ms = naming_next_firing_ms(&run->naming, &run->firing, now_ms);
    return MIN(now_ms + (int64_t)CLOCK_HOUR_MS, next_ms - last_request_ms);
}

/* Returns how long after the lock's deadline the process keeps trying to report a success. Even a late success keeps
 * another host from running the firing again, corrects the record, and ends the halt that the expiry has caused. */
static uint64_t overtime_ms(const struct run *run, enum baton_outcome outcome)
{
    if (outcome != BATON_SUCCEEDED) {
        return 0;
    }
    int64_t now_ms = (int64_t)clock_wall_ms();
    int64_t deadline_ms = now_ms + (int64_t)baton_lock_left_ms(run->grant.lock);
    int64_t end_ms = MAX(window_report_end_ms(run, deadline_ms), timetable_report_end_ms(run, now_ms));
    return end_ms > deadline_ms ? (uint64_t)(end_ms - deadline_ms) : 0;
}

/* Appends a count of background processes to the report's text. The count goes on the first line of the message, which
 * is baton's own, so that quoted output always begins on the second line. */
static void note_children(struct run_report *facts, const char *fate, unsigned count)
{
    if (count == 0) {
        return;
    }
    if (facts->text[0] == 0 && facts->command_signal != 0) {
        (void)snprintf(facts->text, RUN_TEXT_BYTES, RUN_SIGNAL_MESSAGE, facts->command_signal);
    }
    size_t len = strlen(facts->text);
    (void)snprintf(facts->text + len, RUN_TEXT_BYTES - len, "%s %s: %u",
                   len > 0 ? "; background processes" : RUN_CHILDREN_NOTE, fate, count);
}

static void report(struct run *run, const struct verdict *verdict, const char *reason, int exit_code)
{
    char message[RUN_TEXT_BYTES];
    struct baton_result result;
    const struct run_report *facts = &run->report;
    if (facts->text[0] == 0 && facts->command_signal != 0) {
        (void)snprintf(message, sizeof message, RUN_SIGNAL_MESSAGE, facts->command_signal);
    } else {
        memcpy(message, facts->text, sizeof message);
    }
    if (verdict->told == BATON_FAILED) {
        run_capture_quote(run, message);
        run->grant.lock->reports_lines = run->options.spec.reports_output;
    }
    const struct baton_ending ending = {
        .outcome = verdict->told,
        .has_exit_code = facts->step == nullptr || verdict->told == BATON_SUCCEEDED,
        .exit_code = exit_code,
        .reason = run->grant.is_revoked ? nullptr : reason, /* the service already knows of a revocation */
        .message = message,
        .overtime_ms = overtime_ms(run, verdict->told),
    };
    if (run_release(run, &ending, &result) == BATON_OK) {
        return;
    }
    (void)snprintf(run->report.code, sizeof run->report.code, "%s", result.code);
    run->report.is_unreported = verdict->told == BATON_SUCCEEDED && refusal_may_pass(&result);
    if (verdict->told == BATON_SUCCEEDED && strcmp(result.code, "lock_lost") == 0) {
        run_warn(run, "schedule %s: the success was reported only after the lock had ended", run->options.schedule);
    } else {
        command_complain("schedule %s: the lock couldn't be released: %s", run->options.schedule, result.text);
    }
}

enum firing_event run_conclude(struct run *run, const struct job_result *result)
{
    struct verdict verdict = judge(run, result);
    const char *reason = reason_of(run, &verdict, result);
    run->report.outcome = verdict.outcome;
    run->report.exit_code = verdict.exit_code;
    run->report.command_exit_code = result->error != 0 ? -1 : result->exit_code;
    run->report.command_signal = result->signal;
    run->report.ended_ms = clock_wall_ms();
    if (run->report.step != nullptr && reason != nullptr) {
        const struct screen *screen = run->check_output != nullptr ? &run->check_output->screen : nullptr;
        char output[EXCERPT_LOG_BYTES];
        run_progress_output(run, BATON_WARNING, run->report.step, excerpt_for_log(screen, output));
    }
    explain(run, result);
    note_children(&run->report, "left running", run->report.kept);
    note_children(&run->report, "stopped", run->report.stopped);
    run_progress_ended(run, reason);
    if (verdict.releases && result->survivors == 0) {
        report(run, &verdict, reason, result->end == JOB_EXITED ? result->exit_code : verdict.exit_code);
    } else {
        baton_forget(run->grant.lock);
        run->grant.lock = nullptr;
    }
    if (result->survivors > 0 || result->end == JOB_UNGUARDED || run->grant.is_revoked) {
        return FIRING_FINISHED;
    }
    return verdict.told == BATON_FAILED ? FIRING_FAILED
           : result->end == JOB_LATE    ? FIRING_HANDED_BACK
                                        : FIRING_FINISHED;
}
