/* Waits for the service's permission to reboot, by polling. The service decides whether the host is waiting or
 * rebooting. It knows every reason to wait except the host's shutdown inhibitors, which the requests report. Each
 * request also renews the lock.
 *
 * A drain here is a request to this process (control.h). */
#include <stdio.h>
#include <string.h>
#include <sys/param.h>

#include "base/run_defaults.h"
#include "lib/deadline.h"
#include "lib/result.h"
#include "run/attempt.h"
#include "run/firing/refusal.h"
#include "shared/time/duration.h"

enum answer {
    ANSWER_NONE,
    ANSWER_NOT_YET,
    ANSWER_NOW,
    ANSWER_NEVER, /* the attempt is over */
};

struct reboot_poll {
    char inhibitor[INHIBITOR_BYTES]; /* the inhibitor that blocks a shutdown; "": none */
    uint64_t sent_ms;
    json_t *response;
    char why[RUN_TEXT_BYTES]; /* the last reason to wait */
};

/* Returns the TTL that each poll requests. It must also cover the reboot itself, because the service can only shorten
 * the TTL when it gives the permission. */
static uint64_t waiting_ttl_ms(const struct run *run)
{
    return MAX(run->options.spec.verify_timeout_ms + run->handover.margin_ms, run->grant.ttl_ms);
}

/* Sends one poll. Its `sequence` is the time on CLOCK_BOOTTIME, which orders the requests even across processes. */
static enum baton_status send_request(struct attempt *attempt, struct reboot_poll *poll, struct baton_result *result)
{
    const struct run *run = attempt->run;
    uint64_t reboot_ttl_ms = run->options.spec.verify_timeout_ms + RUN_MARGIN_MS;
    json_t *fields = json_pack("{s:s, s:I, s:I, s:s}", "phase", "rebooting", "sequence", (json_int_t)poll->sent_ms,
                               "reboot_ttl_ms", (json_int_t)reboot_ttl_ms, "inhibitor", poll->inhibitor);
    return attempt_renew(attempt, fields, waiting_ttl_ms(run), &poll->response, result);
}

static enum answer read_lock(struct reboot_poll *poll)
{
    const char *obstacle = result_string(json_object_get(poll->response, "waits_for"), "text");
    if (obstacle[0] != 0) {
        result_clean(poll->why, sizeof poll->why, obstacle);
    } else if (poll->inhibitor[0] != 0) {
        (void)snprintf(poll->why, sizeof poll->why, "%s holds a shutdown inhibitor", poll->inhibitor);
    } else if (json_is_true(json_object_get(poll->response, "awaits_locks"))) {
        (void)snprintf(poll->why, sizeof poll->why, "other jobs of this host were still running");
    } else {
        return ANSWER_NOW;
    }
    return ANSWER_NOT_YET;
}

static enum answer read_refusal(struct attempt *attempt, struct reboot_poll *poll, const struct baton_result *result)
{
    struct run *run = attempt->run;
    if (strcmp(result->code, "group_full") == 0) {
        (void)snprintf(poll->why, sizeof poll->why, "other hosts of the job were still rebooting");
        return ANSWER_NOT_YET;
    }
    if (refusal_may_pass(result)) {
        (void)snprintf(poll->why, sizeof poll->why, "the service was unavailable: %.900s", result->text);
        return ANSWER_NONE;
    }
    if (strcmp(result->code, "lock_lost") == 0) {
        run->grant.is_revoked = result_has_string(json_object_get(poll->response, "run"), "outcome", "revoked");
        run->grant.is_lost = !run->grant.is_revoked;
    } else if (strcmp(result->code, "ttl_too_long") == 0) {
        attempt_fail(attempt,
                     "the host was not rebooted, because the job's policy allows no TTL of %s: raise it with baton "
                     "schedule set --max-ttl, or shorten verify_timeout",
                     DURATION_TEXT(waiting_ttl_ms(run)));
    } else {
        attempt_fail(attempt, "the host was not rebooted: %s", result->text);
    }
    return ANSWER_NEVER;
}

static enum answer poll_service(struct attempt *attempt, struct reboot_poll *poll)
{
    struct baton_result result;
    uint64_t sent_ns = deadline_now_ns();
    poll->sent_ms = clock_boot_ms();
    if (send_request(attempt, poll, &result) != BATON_OK) {
        return read_refusal(attempt, poll, &result);
    }
    attempt_rely_on(attempt, poll->response, sent_ns);
    return read_lock(poll);
}

static void give_up(struct attempt *attempt, const char *why)
{
    const struct run *run = attempt->run;
    if (attempt->until_ms == run->handover.window_until_ms) {
        attempt_fail(attempt, "the host was not rebooted within its window, because %s", why);
    } else {
        attempt_fail(attempt, "the host was not rebooted within %s, because %s",
                     DURATION_TEXT(run->options.spec.verify_timeout_ms), why);
    }
}

/* After a stop signal or a drain, the process polls once more to learn whether a reboot may be under way. If so, it
 * leaves the turn to the next agent. If not, a stop signal fails the attempt, whereas a drain lets the wait go on. */
json_t *reboot_await_permission(struct attempt *attempt, uint64_t *sent_ms, enum reboot_end *end)
{
    struct run *run = attempt->run;
    struct reboot_poll poll = {.why = "its turn to reboot came too late"};
    attempt_begin_step(attempt, "the wait for the reboot");
    run_progress_phase(run, "awaiting_reboot");
    *end = REBOOT_FAILED;
    for (;;) {
        if (spec_has_default_reboot(&run->options.spec) && run->control.stop_signal == 0) {
            inhibitor_update(attempt, poll.inhibitor);
        }
        bool was_stopping = control_poll(&run->control);
        bool was_signalled = run->control.stop_signal != 0;
        enum answer answer = poll_service(attempt, &poll);
        attempt_hear(attempt, 0);
        bool is_held = !run->grant.is_revoked && !run->grant.is_lost;
        bool is_in_time = attempt_left_ms(attempt) > 0;
        bool is_permitted = answer == ANSWER_NOW && is_held && is_in_time;
        if (is_permitted && !control_is_stopping(&run->control)) {
            *sent_ms = poll.sent_ms;
            return poll.response;
        }
        json_decref(poll.response);
        bool may_go_down = answer != ANSWER_NOT_YET || record_has_other_order(&attempt->record);
        if (answer == ANSWER_NEVER || !is_held || (was_signalled && !may_go_down)) {
            (void)attempt_is_interrupted(attempt);
            return nullptr;
        }
        if (is_permitted || (was_stopping && may_go_down)) {
            *end = REBOOT_LEFT;
            return nullptr;
        }
        if (!is_in_time) {
            give_up(attempt, poll.why);
            return nullptr;
        }
        attempt_hear(attempt, run->control.stop_signal != 0 ? 0 : (int)MIN(attempt_left_ms(attempt), REBOOT_POLL_MS));
    }
}
