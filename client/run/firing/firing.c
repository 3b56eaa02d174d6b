/* The state machine of one firing on one host (see firing.h). After a decline, the host's next request only records the
 * reason. */
#include "run/firing/firing.h"

#include <sys/param.h>

#include "lib/acquire_body.h"
#include "lib/result.h"
#include "run/firing/refusal.h"
#include "run/firing/response.h"
#include "run/firing/step.h"

enum {
    /* After a failed attempt, this host yields: it waits so that other hosts can make the next attempt. */
    YIELD_MS = 1000, /* the pause after any failure, for hosts that are queued or about to ask */
    /* After its first failure, how long this host waits for a known host that has not tried the firing. The other host
     * can be this late if its clock is behind, if it is backing off, or if a dead standby is ahead of it in the
     * queue. */
    YIELD_FIRST_MS = 15000,
    /* Replaces YIELD_FIRST_MS after later failures, because a host that missed its first chance is probably down. */
    YIELD_AGAIN_MS = 2000,
    PEER_CHECK_MS = 500,
    /* If `only_if` and `skip_if` passed longer ago than this, they are run again once the lock has been granted. */
    CHECK_FRESH_MS = 2000,
    RESERVED_MS = 50, /* how often a reserved slot is checked again */
};

uint64_t firing_left_ms(const struct firing *firing, int64_t wall_ms)
{
    return firing->last_start_ms > wall_ms ? (uint64_t)(firing->last_start_ms - wall_ms) : 0;
}

uint64_t firing_check_ms(const struct firing *firing, int64_t wall_ms)
{
    return firing->is_blocked || firing->state == FIRING_RUNNING ? WAIT_FOREVER : firing_left_ms(firing, wall_ms);
}

const char *decline_reason_name(enum decline_reason reason)
{
    static const char *const names[] = {
        [DECLINE_CONDITION] = "declined", [DECLINE_SKIP] = "skipped", [DECLINE_BUSY] = "hosts_busy"};
    return names[reason];
}

void firing_amend_request(const struct firing *firing, struct baton_request *request,
                          struct baton_constraints *constraints)
{
    bool has_stage_failed = firing->decline.reason == DECLINE_CONDITION && firing->decline.is_of_stage;
    request->decline = has_stage_failed ? "stage_failed" : decline_reason_name(firing->decline.reason);
    request->message = request->decline != nullptr ? result_nonempty(firing->decline.message) : nullptr;
    request->flags |= firing->is_rerun ? BATON_RERUNS : 0u;
    request->flags |= firing->rules.skips_overlap ? ACQUIRE_SKIP_OVERLAP : 0u;
    if (firing->rules.reports_stage) {
        constraints->stage = firing->stage.is_known ? firing->stage.number : BATON_NO_STAGE;
    }
}

static void begin_anew(const struct step *step)
{
    step_reset_standby(step);
    step->firing->heard_ms = 0;
    step->firing->decline = (struct decline){0};
}

/* ---- checks ---- */

static void handle_check(const struct step *step, const struct firing_response *response)
{
    struct firing *firing = step->firing;
    uint64_t now_ms = step->now->boot_ms;
    step_reset_standby(step);
    firing->decline = *response->decline;
    if (response->event == FIRING_CHECK_PASSED) {
        firing->is_checked = true;
        firing->fresh_until_ms = now_ms + CHECK_FRESH_MS;
    } else {
        firing->declined_ms = now_ms;
    }
    if (firing->decline.reason != DECLINE_BUSY) {
        firing->stage = firing->decline.stage;
    }
    firing->busy_until_ms = firing->decline.reason == DECLINE_BUSY ? now_ms + FIRING_RECHECK_MS : 0;
}

/* ---- attempts ---- */

/* Handles a failed attempt of this host. The firing ends if no attempts are left or the host is not a standby. Unless
 * the job is rolling, this also sets the delays during which other hosts go first. Each delay leaves enough of the
 * window for further attempts, in case no other host makes one. */
static void handle_failure(const struct step *step, const struct firing_response *response)
{
    struct firing *firing = step->firing;
    const struct firing_rules *rules = step->rules;
    step_reset_standby(step);
    firing->backoffs = firing->unused_grants = 0;
    firing->is_settled = response->attempts_left == 0 || !rules->stands_by;
    if (rules->is_participant) { /* no other host runs this turn, and the service enforces the retry delay */
        return;
    }
    uint64_t delay_ms = response->event == FIRING_FAILED ? MIN(rules->retry_delay_ms, step->left_ms) : 0;
    uint64_t spare_ms = step->left_ms - delay_ms;
    uint64_t delay_end_ms = step->now->boot_ms + delay_ms;
    step_ask_after(step, MIN(YIELD_MS, spare_ms / (response->attempts_left + 1)));
    uint64_t until_ms = MAX(delay_end_ms + (firing->has_yielded ? YIELD_AGAIN_MS : YIELD_FIRST_MS),
                            step_after_planned(step, rules->jitter_ms + YIELD_FIRST_MS));
    firing->yield_until_ms = rules->has_timetable ? MIN(until_ms, delay_end_ms + spare_ms / 2) : 0;
    firing->has_yielded = true;
}

/* While this host yields, schedules when it next looks for hosts that have not tried the firing. It looks less often
 * while much of the wait is left, as during a retry delay. */
static void plan_peer_check(const struct step *step)
{
    uint64_t left_ms = step_time_until(step, step->firing->yield_until_ms);
    step_ask_after(step, MIN(MAX(PEER_CHECK_MS, left_ms / 32), left_ms));
}

/* ---- state transitions, each returning the next state ---- */

static bool is_over(const struct step *step)
{
    return step->firing->is_settled || step->host->is_cancelled || step->left_ms == 0;
}

static enum firing_state withdraw(enum firing_state state)
{
    bool is_abortable =
        state == FIRING_CHECKING || state == FIRING_ASKING || state == FIRING_QUEUED || state == FIRING_STARTING;
    return is_abortable ? FIRING_WITHDRAWING : state;
}

static enum firing_state begin_request(struct step *step)
{
    struct firing *firing = step->firing;
    bool is_decline = firing->decline.reason != DECLINE_NONE;
    if (firing->heard_ms == 0) {
        firing->heard_ms = step->now->boot_ms;
        firing->wait_until_ms = step->rules->wait_ms > 0 ? step->now->boot_ms + step->rules->wait_ms : 0;
        firing->queues = step_is_plain_lock(step) && step->rules->wait_ms > 0 && !is_decline;
        firing->standby_until_ms = firing->queues ? firing->wait_until_ms : 0;
    }
    step->decision.ms = firing->queues ? MIN(step_time_until(step, firing->standby_until_ms), FIRING_WAIT_MOST_MS) : 0;
    firing->busy_until_ms = is_decline ? firing->busy_until_ms : 0;
    firing->fresh_until_ms = step->decision.ms > 0 ? 0 : firing->fresh_until_ms;
    return step->decision.ms > 0 ? FIRING_QUEUED : FIRING_ASKING;
}

/* Waits for a slot of the job's `limit`. Whenever it is time to record DECLINE_BUSY, the firing moves to CHECKING.
 * Normally no check runs there (`lacks_slot`). But a job with a stage command runs its checks unless their result is
 * still fresh, so that the decline reports a current stage. Other hosts may be waiting for that report. */
static enum firing_state await_slot(struct step *step)
{
    bool is_reserved = step->host->slot == SLOT_RESERVED;
    bool needs_stage = step->rules->reports_stage && step->now->boot_ms >= step->firing->fresh_until_ms;
    step->decision.ms =
        is_reserved ? MIN(RESERVED_MS, step->left_ms) : step_time_until(step, step->firing->busy_until_ms);
    step->decision.lacks_slot = step->decision.ms == 0 && !needs_stage;
    return step->decision.ms == 0 ? FIRING_CHECKING : FIRING_WAITING;
}

static bool is_held(const struct firing *firing, const struct firing_host *host)
{
    return host->is_held || (host->is_behind && firing->is_blocked);
}

bool firing_awaits_slot(const struct firing *firing)
{
    return firing->busy_until_ms != 0;
}

bool firing_is_due(const struct firing *firing, const struct firing_host *host)
{
    return firing->state == FIRING_WAITING && !is_held(firing, host) && firing->ask_ms <= host->now.boot_ms;
}

/* Chooses the next step of a WAITING firing. Two steps go ahead even without a free slot of the job's `limit`: a
 * request that only records a decline, and the checks of a firing that is not yet waiting for a slot. The checks come
 * first because they may skip the firing, which then need not wait at all. */
static enum firing_state begin_step(struct step *step)
{
    const struct firing *firing = step->firing;
    bool is_decline = firing->decline.reason != DECLINE_NONE;
    bool needs_check = step->rules->has_checks && !firing->is_checked && !is_decline;
    if (!firing_is_due(firing, step->host)) {
        step->decision.ms = step_time_until(step, is_held(firing, step->host) ? WAIT_FOREVER : firing->ask_ms);
        return FIRING_WAITING;
    }
    if (firing->yield_until_ms > step->now->boot_ms) {
        return FIRING_YIELDING;
    }
    if (step->host->slot != SLOT_FREE && !is_decline && (!needs_check || firing_awaits_slot(firing))) {
        return await_slot(step);
    }
    return needs_check ? FIRING_CHECKING : begin_request(step);
}

/* Handles FIRING_NOTHING: ends a WAITING firing or begins its next step, and withdraws a step that is cancelled. A
 * request in the service's queue is also withdrawn if the job's `limit` fills up, because no slot is reserved for that
 * request. The job's `wait` then starts again. */
static enum firing_state handle_time(struct step *step)
{
    struct firing *firing = step->firing;
    if (firing->state == FIRING_WAITING) {
        return is_over(step) ? FIRING_DONE : begin_step(step);
    }
    bool has_lost_slot = firing->state == FIRING_QUEUED && step->host->slot == SLOT_BUSY;
    if (has_lost_slot && step->rules->wait_ms > 0) {
        firing->wait_until_ms = step->now->boot_ms + step->rules->wait_ms;
    }
    return step->host->is_cancelled || has_lost_slot ? withdraw(firing->state) : firing->state;
}

static enum firing_state handle_edit(const struct step *step)
{
    struct firing *firing = step->firing;
    begin_anew(step);
    firing->ask_ms = firing->is_blocked ? 0 : firing->ask_ms;
    return withdraw(firing->state);
}

/* Handles FIRING_ASK_AGAIN by ending the delay before the next request. A queued request is withdrawn and sent again,
 * because the service does not respond to a queued request when its obstacle merely changes, for example to a retry
 * delay. */
static enum firing_state handle_ask_again(const struct step *step)
{
    struct firing *firing = step->firing;
    firing->ask_ms = 0;
    if (firing->state != FIRING_QUEUED) {
        return firing->state;
    }
    firing->queues = false;
    return FIRING_WITHDRAWING;
}

/* Decides whether to use a grant or to give it back. A grant can arrive although its request was withdrawn. If the job
 * was edited, that grant is for the old settings and is given back. Otherwise the reason for the withdrawal may be
 * gone, so the grant is judged like any other. After giving a grant back, the firing backs off, so that the firing or
 * host that should run instead has time to take the lock. */
static enum firing_state handle_grant(const struct step *step)
{
    struct firing *firing = step->firing;
    bool is_edited = firing->state == FIRING_WITHDRAWING && firing->heard_ms == 0;
    firing->last_attempt_until_ms = firing->repeat_until_ms = 0;
    if (is_edited || is_over(step) || step->host->is_behind || step->host->slot == SLOT_BUSY) {
        step_back_off(step, firing->unused_grants++, WAIT_FOREVER);
        return FIRING_RETURNING;
    }
    firing->heard_ms = step->now->boot_ms;
    firing->is_blocked = false;
    return FIRING_STARTING;
}

static void record_result(struct step *step, const struct firing_response *response)
{
    struct firing *firing = step->firing;
    switch (response->event) {
    case FIRING_PEER_UNTRIED:
        plan_peer_check(step);
        return;
    case FIRING_NO_PEER:
        firing->yield_until_ms = 0;
        return;
    case FIRING_CHECK_PASSED:
    case FIRING_DECLINED:
        handle_check(step, response);
        return;
    case FIRING_REFUSED:
        response_handle(step, response);
        return;
    case FIRING_TOO_EARLY:
        begin_anew(step);
        step_ask_after(step, response->early_ms);
        return;
    case FIRING_GRANT_LOST:
    case FIRING_GRANT_LAPSED:
        firing->is_settled =
            (response->event == FIRING_GRANT_LOST && !step_is_persistent(step)) || !step_retry_grant(step);
        return;
    case FIRING_FAILED:
    case FIRING_FAILED_EARLIER:
        handle_failure(step, response);
        return;
    case FIRING_HANDED_BACK:
        step_reset_standby(step);
        firing->is_settled = !step_is_persistent(step);
        return;
    case FIRING_ERROR:
        step_reset_standby(step);
        step_back_off(step, firing->backoffs++, WAIT_FOREVER);
        return;
    case FIRING_CANNOT_START:
        step_reset_standby(step);
        firing->is_settled = wait_table_find(step->rules, WAIT_FOR_PROGRAM) == WAIT_NO;
        step_ask_after(step, FIRING_RECHECK_MS);
        return;
    case FIRING_FINISHED:
        firing->is_settled = true;
        return;
    default:
        return;
    }
}

/* Handles the result of a step. If the step was withdrawn, the result is ignored, because the withdrawal itself may
 * have caused it.
 *
 * This also decides whether the next request still carries the stage number. The service could mistake an old number
 * for a fresh result of the stage command. So the number is kept only if the checks have just produced it, or if the
 * service is known to have stored it already. Otherwise the request has no stage, and the service asks for a new one
 * when it needs it. */
static enum firing_state handle_result(struct step *step, const struct firing_response *response)
{
    bool keeps_stage = response->event == FIRING_REFUSED ? refusal_has_taken_stage(response->result)
                                                         : step->firing->state == FIRING_CHECKING;
    step->firing->stage.is_known = step->firing->stage.is_known && keeps_stage;
    if (step->firing->state == FIRING_WITHDRAWING) {
        step->decision.is_silent = true;
    } else {
        record_result(step, response);
    }
    return is_over(step) ? FIRING_DONE : FIRING_WAITING;
}

static enum firing_state next_state(struct step *step, const struct firing_response *response)
{
    switch (response->event) {
    case FIRING_NOTHING:
        return handle_time(step);
    case FIRING_EDITED:
        return handle_edit(step);
    case FIRING_ASK_AGAIN:
        return handle_ask_again(step);
    case FIRING_GRANTED:
        return handle_grant(step);
    case FIRING_CONFIRMED:
        step->firing->is_attempted = true;
        return is_over(step) ? FIRING_RETURNING : FIRING_RUNNING;
    case FIRING_STARTED:
        step->firing->is_attempted = true;
        return FIRING_RUNNING;
    case FIRING_ENDED:
        return FIRING_ENDING;
    default:
        return handle_result(step, response);
    }
}

struct firing_decision firing_decide(struct firing *firing, const struct firing_response *response,
                                     const struct firing_host *host)
{
    struct step step = {firing, &firing->rules, host, &host->now, firing_left_ms(firing, host->now.wall_ms), {0}};
    firing->state = next_state(&step, response);
    return step.decision;
}
