/* Decides what follows a response other than a grant (see response.h). A firing *waits for its turn* not only in a
 * round, but also if it waits for a group's slot or for another job. */
#include "run/firing/response.h"

#include <string.h>
#include <sys/param.h>

#include "lib/acquire.h"
#include "lib/result.h"
#include "run/firing/refusal.h"
#include "run/firing/standby.h"
#include "run/firing/times.h"

enum {
    /* How long an agent's standby polls before it waits in the service's queue. A queued request needs a connection of
     * its own, and most jobs end within this time, so most standbys never need one. */
    POLLING_MS = 10000,
    POLL_DELAY_MS = 1000,
    POLL_DELAY_LEAST_MS = 100,
    /* The number of stage reports that are sent without a delay. Later ones back off, because a stage that keeps
     * changing makes all hosts report again. */
    PROMPT_REPORTS = 8,
};

/* ---- refusals ---- */

/* Schedules the next poll of a standby that waits for another host's attempt. The delay is short enough for several
 * polls even in a short window, and ends at the latest when the other host's lock expires or the retry delay ends.
 * While the other host runs the last allowed attempt, the delay grows from poll to poll. */
static void plan_attempt_poll(const struct step *step, const struct baton_result *result)
{
    struct firing *firing = step->firing;
    uint64_t delay_ms = POLL_DELAY_MS;
    if (standby_awaits_last_attempt(firing)) {
        delay_ms += 2 * (FIRING_LAST_ATTEMPT_MS - (firing->last_attempt_until_ms - step->now->boot_ms));
    }
    delay_ms = MIN(delay_ms, MAX(step->left_ms / 4, POLL_DELAY_LEAST_MS));
    if (result->remaining_ms > 0) {
        delay_ms = MIN(delay_ms, result->remaining_ms);
    }
    step_ask_after(step, MIN(delay_ms, step_time_until(step, firing->standby_until_ms)));
}

/* Schedules the next poll of a firing that waits for its turn. The delay grows with the time already waited, and is
 * shortened at random by up to a quarter so that the hosts don't poll in step. */
static void plan_turn_poll(const struct step *step)
{
    struct firing *firing = step->firing;
    uint64_t waited_ms = step->now->boot_ms + POLLING_MS - firing->poll_until_ms;
    uint64_t delay_ms = MIN(acquire_poll_delay_ms(waited_ms), MAX(step->left_ms / 4, POLL_DELAY_LEAST_MS));
    delay_ms -= firing_times_mix(firing->seed + step->now->boot_ms) % (delay_ms / 4);
    step_ask_after(step, MIN(delay_ms, step_time_until(step, firing->standby_until_ms)));
}

/* Whether the standby polls instead of waiting in the service's queue. An agent does so for short waits, because its
 * polls share one batch, whereas each queued request needs its own connection. */
static bool polls_for_attempt(const struct step *step)
{
    const struct firing *firing = step->firing;
    bool is_short_wait = step->now->boot_ms < firing->poll_until_ms || standby_awaits_last_attempt(firing);
    return step->rules->is_agent && !firing->is_blocked && is_short_wait;
}

static void plan_next_request(const struct step *step, const struct firing_response *response)
{
    struct firing *firing = step->firing;
    bool was_queued = firing->queues;
    firing->queues = false;
    if (firing->poll_until_ms == 0) {
        firing->poll_until_ms = step->now->boot_ms + POLLING_MS;
    }
    if (polls_for_attempt(step)) {
        plan_attempt_poll(step, response->result);
        return;
    }
    /* Unless the error code is `frozen`, the next request can wait in the service's queue. If the refused request was
     * already allowed to wait there, the host backs off first, to avoid a busy loop. */
    if (!refusal_is_frozen(response->result)) {
        firing->queues = true;
        if (was_queued) {
            step_back_off(step, firing->backoffs++, firing->standby_until_ms);
        }
        return;
    }
    /* If other hosts or jobs may be waiting for this host to run, it polls instead of backing off, so that it notices
     * soon when the obstacle is gone. */
    if (step->rules->is_participant || standby_awaits_turn(step, response)) {
        plan_turn_poll(step);
        return;
    }
    step_back_off(step, firing->backoffs++, firing->standby_until_ms);
}

/* Makes a host with a stage give up its turn, when it stops waiting for a pause or drain to end. The host sends one
 * last request, which records a skip. Without that record, the later stages would wait for this host after the pause or
 * drain. */
static void give_up_turn(const struct step *step)
{
    struct firing *firing = step->firing;
    step_reset_standby(step);
    firing->is_settled = false;
    firing->decline = (struct decline){DECLINE_SKIP, .message = "it came due during a pause or drain"};
}

static void handle_refusal(const struct step *step, const struct firing_response *response)
{
    struct firing *firing = step->firing;
    firing->standby_until_ms = standby_until_ms(step, response);
    firing->is_blocked = refusal_is_blocked(response->result);
    firing->is_settled = step_time_until(step, firing->standby_until_ms) == 0;
    if (!firing->is_settled) {
        plan_next_request(step, response);
    } else if (step->rules->has_stage && refusal_is_freeze(response->result)) {
        give_up_turn(step);
    }
}

/* ---- outages ---- */

static void handle_outage(struct step *step, const struct baton_result *result)
{
    struct firing *firing = step->firing;
    uint64_t until_ms = standby_outage_until_ms(step, result);
    if (step_time_until(step, until_ms) == 0 && refusal_is_outage(result)) {
        /* No other wait is left, so the firing's `outage_end_ms` applies. That time may be the job's next firing, so it
         * also ends a request that is still being repeated. */
        until_ms = firing->repeat_until_ms = step->now->boot_ms + step_outage_left_ms(step);
    }
    uint64_t left_ms = step_time_until(step, until_ms);
    /* If this host only stands by during another host's last attempt, the outage is not reported. The previous refusal
     * remains the reported reason why the host did not run the firing. */
    step->decision.is_silent = standby_awaits_last_attempt(firing);
    firing->is_blocked = firing->is_blocked || firing->standby_until_ms == 0;
    firing->queues = firing->queues && !step->rules->is_agent;
    step_back_off(step, 0, until_ms);
    /* If the service has said when to ask again (`remaining_ms`), wait at least that long, but not beyond
     * `until_ms`. */
    firing->ask_ms = MAX(firing->ask_ms, step->now->boot_ms + MIN(result->remaining_ms, left_ms));
    /* A request at `outage_end_ms` itself could take the lock from the next firing. */
    firing->is_settled = left_ms == 0 || firing->ask_ms == firing->repeat_until_ms;
}

/* Whether the host gives up recording its decline, after the request that carried the decline has failed in an
 * outage. */
static bool drops_decline(const struct step *step)
{
    const struct firing *firing = step->firing;
    if (firing->decline.reason == DECLINE_NONE) {
        return false;
    }
    /* A host with a stage keeps sending a skip, if it retries after outages at all. The later stages wait until the
     * skip is recorded, and the host runs no further check that would produce the skip again. */
    if (firing->decline.reason == DECLINE_SKIP && step->rules->has_stage && step_is_persistent(step)) {
        return false;
    }
    /* In all other cases, only a standby repeats its decline, and only until the next check is due. */
    return !step->rules->stands_by || step->now->boot_ms >= firing->declined_ms + FIRING_RECHECK_MS;
}

/* ---- declines and stages ---- */

/* Returns the time from a decline to the next check, normally FIRING_RECHECK_MS. If the firing waits for its turn and
 * little of its window is left, the time is shorter, so that another check still fits into the window. */
static uint64_t recheck_ms(const struct step *step, const struct firing_response *response)
{
    if (!standby_awaits_turn(step, response)) {
        return FIRING_RECHECK_MS;
    }
    return MIN(MAX(step->left_ms / 4, POLL_DELAY_MS), FIRING_RECHECK_MS);
}

static void handle_decline_response(const struct step *step, const struct firing_response *response)
{
    struct firing *firing = step->firing;
    uint64_t delay_ms = recheck_ms(step, response);
    bool goes_on = standby_outlasts_decline(step, response);
    if (firing->decline.reason == DECLINE_BUSY) {
        /* The job's `limit` of concurrent runs is reached. The host requests the lock as soon as a slot is free. Until
         * then, it only reports DECLINE_BUSY to the service again every `delay_ms`. */
        firing->busy_until_ms = firing->declined_ms + delay_ms;
    } else {
        /* The host repeats its checks only if the job has a timetable, and the firing may still start after the
         * delay. */
        goes_on = goes_on && step->rules->has_timetable && step->left_ms > delay_ms;
        firing->ask_ms = firing->declined_ms + delay_ms;
    }
    firing->is_settled = !goes_on;
    firing->is_blocked = true;
    firing->decline = (struct decline){0};
}

static void handle_stage_report(struct step *step)
{
    struct firing *firing = step->firing;
    firing->is_checked = false;
    step->decision.is_silent = true;
    if (firing->decline.is_error) {
        firing->decline.reason = DECLINE_CONDITION;
        firing->declined_ms = step->now->boot_ms;
    } else if (++firing->stage_reports > PROMPT_REPORTS) {
        step_back_off(step, (firing->stage_reports - PROMPT_REPORTS) / PROMPT_REPORTS, WAIT_FOREVER);
    }
}

/* ---- all responses ---- */

/* Whether the host asks again with a new idempotency key, because the old key belongs to a grant that has ended. */
static bool replaces_key(const struct step *step, const struct firing_response *response)
{
    if (strcmp(response->result->code, "grant_ended") != 0) {
        return false;
    }
    if (step->rules->stands_by) {
        return true;
    }
    /* A caller that chose the key (--key) wants to know what became of the grant, so the refusal is reported to it. */
    if (step->rules->has_own_key) {
        return false;
    }
    /* Otherwise the host asks again if the grant merely expired, or if the host retries lost grants in general
     * (`step_is_persistent`). */
    bool has_expired = result_has_string(json_object_get(response->problem, "run"), "outcome", "expired");
    return has_expired || step_is_persistent(step);
}

void response_handle(struct step *step, const struct firing_response *response)
{
    const struct baton_result *result = response->result;
    struct firing *firing = step->firing;
    firing->fresh_until_ms = firing->repeat_until_ms = 0;
    firing->has_met_outage = firing->has_met_outage || refusal_is_outage(result);
    if (result->status == BATON_UNAVAILABLE && !drops_decline(step)) {
        handle_outage(step, result);
        return;
    }
    firing->heard_ms = step->now->boot_ms;
    standby_note_progress(step, response);
    if (!firing->is_rerun && strcmp(result->blocked_by, "rerun") == 0) {
        /* The firing is a rerun that an operator has triggered, so the host asks again with the flag that accepts
         * reruns. */
        firing->is_rerun = step->decision.is_silent = true;
    } else if (firing->decline.reason != DECLINE_NONE) {
        handle_decline_response(step, response);
    } else if (step->rules->reports_stage && refusal_wants_stage(result)) {
        handle_stage_report(step);
    } else if (replaces_key(step, response) && step_retry_grant(step)) {
        step->decision.needs_new_key = true;
    } else if (step->rules->is_agent && refusal_kind_of(result) == REFUSAL_UNAVAILABLE) {
        /* An agent keeps asking after an error in the service, such as a full disk. */
        step_back_off(step, firing->backoffs++, WAIT_FOREVER);
    } else {
        handle_refusal(step, response);
    }
}
