/* Runs `verify`, and has the helpers that it shares with the reboot. Both steps come after the command has succeeded,
 * and can still fail the attempt.
 *
 * `verify` is the job's health check. A lock is *extended* if it was set to outlast a reboot, and is not renewed in
 * the background. */
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "lib/call.h"
#include "run/attempt.h"
#include "shared/time/duration.h"

enum { VERIFY_EVERY_MS = 5000, PHASE_TIMEOUT_MS = 3000 };

/* ---- helpers for all steps after the command ---- */

void attempt_begin_step(struct attempt *attempt, const char *step)
{
    attempt->run->report.step = step;
    run_capture_clear_check(attempt->run);
}

uint64_t attempt_left_ms(const struct attempt *attempt)
{
    uint64_t now_ms = clock_boot_ms();
    return attempt->until_ms > now_ms ? attempt->until_ms - now_ms : 0;
}

bool attempt_is_interrupted(struct attempt *attempt)
{
    const struct run *run = attempt->run;
    struct job_result *result = &attempt->result;
    attempt_hear(attempt, 0);
    if (result->end == JOB_EXITED && (run->grant.is_revoked || run->control.stop_signal != 0)) {
        result->end = JOB_STOPPED;
    } else if (result->end == JOB_EXITED && run->grant.is_lost) {
        result->end = JOB_DEADLINE;
    } else if (result->end == JOB_EXITED && result->survivors > 0) {
        attempt_fail(attempt, "%s did not end", run->report.step);
    }
    return result->end != JOB_EXITED || run->report.is_unverified;
}

void attempt_fail(struct attempt *attempt, const char *format, ...)
{
    struct run_report *report = &attempt->run->report;
    va_list arguments;
    va_start(arguments, format);
    (void)vsnprintf(report->text, sizeof report->text, format, arguments);
    va_end(arguments);
    report->is_unverified = true;
}

const char *attempt_describe_check(const struct job_result *result, char text[CHECK_END_BYTES])
{
    if (result->error != 0) {
        (void)snprintf(text, CHECK_END_BYTES, "could not start: %s",
                       result->end == JOB_NO_DIRECTORY ? "the directory can't be entered" : strerror(result->error));
    } else if (result->end == JOB_EXITED) {
        (void)snprintf(text, CHECK_END_BYTES, "exited with %d%s", result->exit_code,
                       result->exit_code == 127 ? " (command not found)" : "");
    } else {
        (void)snprintf(text, CHECK_END_BYTES, "%s", result->end == JOB_MAX_RUNTIME ? "timed out" : "was killed");
    }
    return text;
}

enum baton_status attempt_renew(struct attempt *attempt, json_t *fields, uint64_t ttl_ms, json_t **response,
                                struct baton_result *result)
{
    struct run *run = attempt->run;
    char path[sizeof "/locks//renew" + BATON_NAME_MAX];
    (void)snprintf(path, sizeof path, "/locks/%s/renew", run->options.schedule);
    json_t *body = json_pack("{s:I, s:I}", "token", (json_int_t)run->report.token, "ttl_ms", (json_int_t)ttl_ms);
    if (json_object_update_new(body, fields) != 0) {
        /* Memory has run out. The renewal must not be sent without `fields`, because its response would be mistaken for
         * permission to reboot. */
        abort();
    }
    struct baton_call call = {.method = "POST",
                              .path = path,
                              .body = body,
                              .timeout_ms = PHASE_TIMEOUT_MS,
                              .may_repeat = true,
                              .is_for_held_lock = true,
                              .is_one_round = true};
    control_cancel_report(&run->control, run->client, PHASE_TIMEOUT_MS);
    enum baton_status status = baton_call(run->client, &call, response, result);
    json_decref(body);
    return status;
}

/* ---- verify ---- */

/* Reports the phase `verifying` to the service. Returns false if the service was unavailable, so that the caller tries
 * again. The phase is only informational, so a refusal is ignored. An extended lock keeps its deadline, from which a
 * later process learns how much time is left. */
static bool announce(struct attempt *attempt)
{
    const struct grant *grant = &attempt->run->grant;
    struct baton_result result;
    uint64_t ttl_ms = attempt->is_extended ? baton_lock_left_ms(grant->lock) : grant->ttl_ms;
    return attempt_renew(attempt, json_pack("{s:s}", "phase", "verifying"), ttl_ms, nullptr, &result) !=
           BATON_UNAVAILABLE;
}

void attempt_announce_boot(struct attempt *attempt)
{
    struct baton_result result;
    (void)attempt_renew(attempt, json_pack("{s:s}", "phase", "verifying"), attempt->run->grant.ttl_ms, nullptr,
                        &result);
}

static void wait_until(struct attempt *attempt, uint64_t until_ms)
{
    for (uint64_t now_ms; (now_ms = clock_boot_ms()) < until_ms && !attempt_is_interrupted(attempt);) {
        attempt_hear(attempt, (int)(until_ms - now_ms));
    }
}

void attempt_verify(struct attempt *attempt)
{
    const struct spec *spec = &attempt->run->options.spec;
    char last[CHECK_END_BYTES] = "had no time to start";
    bool is_announced = false;
    if (spec->verify == nullptr) {
        return;
    }
    attempt_begin_step(attempt, "verify");
    run_progress_phase(attempt->run, "verifying");
    for (uint64_t left_ms; !attempt_is_interrupted(attempt);) {
        uint64_t next_ms = clock_boot_ms() + VERIFY_EVERY_MS;
        if (attempt_left_ms(attempt) == 0) {
            attempt_fail(attempt, "verify did not succeed within %s: the last check %s",
                         DURATION_TEXT(spec->verify_timeout_ms), last);
            return;
        }
        is_announced = is_announced || announce(attempt);
        if (!attempt_is_interrupted(attempt) && (left_ms = attempt_left_ms(attempt)) > 0) {
            const struct job_result check = attempt_run_check(attempt, spec->verify, left_ms, false);
            if (check.end == JOB_EXITED && check.exit_code == 0) {
                return;
            }
            (void)attempt_describe_check(&check, last);
        }
        wait_until(attempt, MIN(next_ms, attempt->until_ms));
    }
}
