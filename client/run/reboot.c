/* Reboots the host during a turn of a rolling job, and continues the turn afterwards.
 *
 *  1. The turn is stored in the lock's record before the service is told of the reboot, because another job of this
 *     host may order the reboot as soon as the service has this lock in the phase `rebooting`.
 *  2. The host waits for the service's permission (reboot_wait.c). With the permission, the lock is set to expire soon
 *     after `verify_timeout`.
 *  3. One job of the host runs its `reboot_command`. Nothing renews the lock from then on, so its deadline shows how
 *     much time is left, whatever happens to this host's clocks.
 *  4. If this process is stopped, it leaves the lock and the record in place, unless the service's response shows that
 *     no reboot can be under way.
 *  5. The next agent starts a new process for the record. If the host has not rebooted yet, that process returns to
 *     step 2 or 3. */
#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/param.h>

#include "base/log/log_queue.h"
#include "lib/call.h"
#include "lib/result.h"
#include "run/attempt.h"
#include "run/check/check.h"
#include "run/firing/refusal.h"
#include "shared/time/datetime.h"
#include "shared/time/duration.h"

static json_int_t integer_of(const json_t *object, const char *key)
{
    return json_integer_value(json_object_get(object, key));
}

/* Returns the service's wall-clock time at which it produced the response `lock`. The result may be up to a second too
 * early, because it is derived from whole seconds. */
static int64_t service_time_ms(const json_t *lock)
{
    int64_t expires_s = 0;
    (void)datetime_parse(result_string(lock, "expires_at"), &expires_s);
    return expires_s * CLOCK_SECOND_MS - integer_of(lock, "remaining_ms");
}

/* Appends `note` to the lock's record, syncs it to disk, and decrefs `note`. On an error, fails the attempt and returns
 * false. */
static bool store(struct attempt *attempt, json_t *note)
{
    if (record_append(&attempt->record, note) && record_sync(&attempt->record)) {
        return true;
    }
    attempt_fail(attempt, "the host was not rebooted, because the turn can't be stored in STATE_DIRECTORY: %s",
                 strerror(errno));
    return false;
}

/* ---- step 3: the reboot ---- */

/* Whether `reboot_command` has failed. Being killed by a signal is no failure, because the shutdown may kill the
 * command before it exits. */
static bool has_failed(const struct job_result *result)
{
    int code = result->exit_code;
    bool is_killed = code == 128 + SIGTERM || code == 128 + SIGHUP || code == 128 + SIGKILL;
    return result->error != 0 || (result->end == JOB_EXITED && code != 0 && !is_killed);
}

/* Waits until the shutdown stops this process. `is_own` is true if this job has ordered the reboot, and false if
 * another job of the host has. */
static enum reboot_end await_shutdown(struct attempt *attempt, bool is_own)
{
    struct run *run = attempt->run;
    while (!control_poll(&run->control)) {
        if (run->grant.is_revoked || run->grant.is_lost) {
            (void)attempt_is_interrupted(attempt);
        } else if (attempt_left_ms(attempt) == 0) {
            attempt_fail(attempt, "the host did not reboot within %s",
                         DURATION_TEXT(run->options.spec.verify_timeout_ms));
        } else if (!is_own && !record_has_other_order(&attempt->record)) {
            attempt_fail(attempt, "the host did not reboot: the job that was to reboot it has failed");
        } else {
            attempt_hear(attempt, (int)MIN(attempt_left_ms(attempt), REBOOT_POLL_MS));
            continue;
        }
        return REBOOT_FAILED;
    }
    return REBOOT_LEFT;
}

/* Records the order to reboot, runs `reboot_command` unless another job of this host has already ordered a reboot, and
 * waits for the shutdown. `lock` is the response that gave the permission. */
static enum reboot_end order(struct attempt *attempt, const json_t *lock, uint64_t sent_ms)
{
    struct run *run = attempt->run;
    char end[CHECK_END_BYTES];
    attempt->until_ms = sent_ms + run->options.spec.verify_timeout_ms;
    int turnstile = record_lock_directory(&attempt->record);
    bool is_own = !record_has_other_order(&attempt->record);
    bool is_stored =
        store(attempt, json_pack("{s:b, s:I, s:I}", "has_ordered", is_own, "until_ms", (json_int_t)attempt->until_ms,
                                 "ordered_at_ms", (json_int_t)service_time_ms(lock)));
    record_unlock_directory(turnstile);
    if (!is_stored) {
        return REBOOT_FAILED;
    }
    run_progress_phase(run, "rebooting");
    attempt_hear(attempt, 0); /* catch up on events, since the disk syncs may have taken seconds */
    if (is_own && attempt_left_ms(attempt) > 0 && !run->grant.is_revoked && !run->grant.is_lost) {
        attempt_begin_step(attempt, "the reboot");
        const struct job_result result =
            attempt_run_check(attempt, run->options.spec.reboot_command, attempt_left_ms(attempt), true);
        if (has_failed(&result) && !control_poll(&run->control)) {
            attempt_fail(attempt, "the host was not rebooted: reboot_command %s", attempt_describe_check(&result, end));
            return REBOOT_FAILED;
        }
    }
    return await_shutdown(attempt, is_own);
}

/* ---- step 2: the permission ---- */

static enum reboot_end await_permission(struct attempt *attempt)
{
    enum reboot_end end;
    uint64_t sent_ms = 0;
    json_t *lock = reboot_await_permission(attempt, &sent_ms, &end);
    if (lock != nullptr) {
        end = order(attempt, lock, sent_ms);
        json_decref(lock);
    }
    return end;
}

/* ---- step 1: `reboot_if` and the stored turn ---- */

enum reboot_end reboot_if_needed(struct attempt *attempt)
{
    struct run *run = attempt->run;
    const struct spec *spec = &run->options.spec;
    char end[CHECK_END_BYTES];
    if (spec->reboot_if == nullptr) {
        return REBOOT_DONE;
    }
    attempt_begin_step(attempt, "reboot_if");
    if (attempt_is_interrupted(attempt)) {
        return REBOOT_FAILED;
    }
    uint64_t limit_ms = MIN(spec->verify_timeout_ms, (uint64_t)CHECK_LIMIT_S * CLOCK_SECOND_MS);
    const struct job_result check = attempt_run_check(attempt, spec->reboot_if, limit_ms, false);
    if (attempt_is_interrupted(attempt)) {
        return REBOOT_FAILED;
    }
    if (check.end != JOB_EXITED || check.exit_code > 1) {
        /* A shell uses the codes from 126 for a program that it could not run, or that was killed. */
        bool is_own_code = check.end == JOB_EXITED && (check.exit_code < 126 || check.exit_code >= 128 + NSIG);
        attempt_fail(attempt, "reboot_if %s%s", attempt_describe_check(&check, end),
                     is_own_code ? ". Repair the check, or append `|| exit 1` if that code means \"no reboot\"" : "");
        return REBOOT_FAILED;
    }
    if (check.exit_code != 0) {
        return REBOOT_DONE;
    }
    relay_note_success(&run->relay); /* the mail with the command's output must be sent before the reboot */
    relay_finish(&run->relay);
    relay_flush(&run->relay, LOG_QUEUE_EXIT_MS);
    relay_close(&run->relay);
    attempt->until_ms = MAX(clock_boot_ms() + spec->verify_timeout_ms, run->handover.window_until_ms);
    json_t *turn = json_pack("{s:O, s:I, s:I, s:i, s:i}", "turn", run->handover.message, "until_ms",
                             (json_int_t)attempt->until_ms, "duration_ms", (json_int_t)run->report.duration_ms,
                             "starts", (int)run->report.attempts, "exit_code", attempt->result.exit_code);
    return store(attempt, turn) ? await_permission(attempt) : REBOOT_FAILED;
}

/* ---- step 5: the resumed turn ---- */

/* Reads this turn's lock from the service, and returns it for the caller to decref. If the lock has ended or can't be
 * read, returns NULL, and `*end` says how the turn ends. */
static json_t *find_lock(struct attempt *attempt, uint64_t *sent_ns, enum reboot_end *end)
{
    struct run *run = attempt->run;
    char path[sizeof "/locks/" + BATON_NAME_MAX];
    struct baton_result result = {.status = BATON_UNAVAILABLE};
    json_t *status = nullptr;
    (void)snprintf(path, sizeof path, "/locks/%s", run->options.schedule);
    control_cancel_calls(&run->control, run->client, 0);
    while (refusal_may_pass(&result) && attempt_left_ms(attempt) > 0 && !control_poll(&run->control)) {
        struct baton_call call = {.method = "GET", .path = path, .may_repeat = true, .is_for_held_lock = true};
        json_decref(status);
        if (baton_call(run->client, &call, &status, &result) != BATON_OK) {
            control_sleep(&run->control, REBOOT_POLL_MS);
        }
        *sent_ns = call.last_sent_ns;
    }
    const json_t *found = result.status == BATON_OK ? result_find_holder(status, run->report.token) : nullptr;
    json_t *lock = result_has_string(found, "holder", baton_holder(run->client)) ? json_deep_copy(found) : nullptr;
    json_decref(status);
    *end = refusal_may_pass(&result) && control_is_stopping(&run->control) ? REBOOT_LEFT : REBOOT_FAILED;
    if (lock == nullptr && result.status == BATON_OK) {
        attempt_fail(attempt, "the lock had ended when the agent was back: it was revoked, or verify_timeout was over");
    } else if (lock == nullptr && *end == REBOOT_FAILED) {
        attempt_fail(attempt, "the lock could not be read when the agent was back: %s", result.text);
    }
    return lock;
}

/* Returns how much of `verify_timeout` is left after the reboot. The lock's remaining time shows how much has passed,
 * but in cluster time, which stands still while the service is down, perhaps together with this host. So the time on
 * the service's wall clock counts too. It counts only up to the agent's start, because a host that was back in time may
 * have been waiting for the service since then. */
static uint64_t time_left_ms(const struct run *run, const json_t *lock, const json_t *notes)
{
    int64_t timeout_ms = (int64_t)run->options.spec.verify_timeout_ms;
    int64_t gone_ms = integer_of(lock, "ttl_ms") - integer_of(lock, "remaining_ms");
    if (json_object_get(notes, "ordered_at_ms") != nullptr) {
        int64_t back_at_ms = service_time_ms(lock) - (int64_t)(clock_boot_ms() - run->handover.agent_began_ms);
        gone_ms = MAX(gone_ms, back_at_ms - integer_of(notes, "ordered_at_ms") - CLOCK_SECOND_MS);
    }
    return (uint64_t)(timeout_ms - MIN(MAX(gone_ms, 0), timeout_ms));
}

static enum reboot_end judge_boot(struct attempt *attempt, const json_t *lock, const json_t *notes)
{
    struct run *run = attempt->run;
    uint64_t left_ms = time_left_ms(run, lock, notes);
    uint64_t usable_ms = baton_lock_left_ms(run->grant.lock);
    /* `verify` must be gone before the lock ends, so the time for killing it is not usable. */
    usable_ms -= MIN(usable_ms, run->grant.stop_times.reap_ms + JOB_REAP_MS);
    attempt->until_ms = clock_boot_ms() + MIN(left_ms, usable_ms);
    run->report.duration_ms += run->options.spec.verify_timeout_ms - left_ms;
    if (!attempt->is_extended) {
        attempt_fail(attempt, "the host rebooted before the service had granted that");
    } else if (left_ms == 0) {
        attempt_fail(attempt, "the host was not back within %s", DURATION_TEXT(run->options.spec.verify_timeout_ms));
    }
    return run->report.is_unverified ? REBOOT_FAILED : REBOOT_DONE;
}

static enum reboot_end resume(struct attempt *attempt, const struct record_content *stored)
{
    struct run *run = attempt->run;
    enum reboot_end end;
    uint64_t sent_ns = 0;
    json_t *lock = find_lock(attempt, &sent_ns, &end);
    if (lock == nullptr) {
        return end;
    }
    attempt_rely_on(attempt, lock, sent_ns);
    attempt->until_ms = (uint64_t)integer_of(stored->notes, "until_ms");
    run->grant.is_revoked = json_is_true(json_object_get(lock, "revoking"));
    const json_t *has_ordered = json_object_get(stored->notes, "has_ordered");
    if (run->grant.is_revoked) {
        (void)attempt_is_interrupted(attempt);
    } else if (stored->has_rebooted) {
        end = judge_boot(attempt, lock, stored->notes);
    } else if (has_ordered != nullptr) {
        end = await_shutdown(attempt, json_is_true(has_ordered));
    } else {
        end = await_permission(attempt);
    }
    json_decref(lock);
    return end;
}

enum reboot_end reboot_resume(struct attempt *attempt)
{
    struct run *run = attempt->run;
    struct record_content stored;
    enum reboot_end end = REBOOT_LEFT;
    record_read(attempt->record.path, &stored);
    if (json_is_object(json_object_get(stored.notes, "turn"))) {
        run->report.attempts = (unsigned)integer_of(stored.notes, "starts");
        run->report.duration_ms = (uint64_t)integer_of(stored.notes, "duration_ms");
        attempt->result = (struct job_result){.exit_code = (int)integer_of(stored.notes, "exit_code")};
        attempt->until_ms = clock_boot_ms() + run->options.spec.verify_timeout_ms;
        attempt_begin_step(attempt, "the reboot");
        end = resume(attempt, &stored);
    }
    json_decref(stored.notes);
    return end;
}
