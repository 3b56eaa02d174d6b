#include "run/firing/firing.h"

#include <string.h>
#include <sys/param.h>

#include "lib/acquire.h"
#include "lib/result.h"
#include "run/firing/refusal.h"
#include "run/firing/times.h"
#include "shared/time/datetime.h"

#define FOREVER UINT64_MAX

enum {
    PAUSE_FIRST_MS = 250, /* doubled with each backoff */
    PAUSE_DOUBLINGS = 5,
    UNUSED_GRANTS_MAX = 3, /* in a row, unless it stands by */
    POLLING_MS = 10000,    /* most jobs end sooner, and their standbys then need no connection of their own */
    POLL_PAUSE_MS = 1000,
    POLL_PAUSE_LEAST_MS = 100,
    EXPIRY_LAG_MS = 1500, /* by which the service may end a lock late */
    /* After a failed attempt, other hosts go first. */
    YIELD_MS = 1000, /* always: for those in the queue, and those that are just arriving */
    YIELD_FIRST_MS =
        15000, /* for a known host: its clock may be behind, or it backs off, or a dead standby precedes it */
    YIELD_AGAIN_MS = 2000, /* a host that has missed its first chance is probably down */
    PEER_CHECK_MS = 500,
    CHECK_FRESH_MS = 2000, /* a start that takes longer counts as a wait */
    DRAIN_WAIT_MS = 3600000,
    PROMPT_REPORTS = 8, /* later ones are delayed, since a stage that keeps changing makes all hosts report again */
    RESERVED_MS = 50,   /* until the next look at a slot that is reserved */
};

/* One decision in the making. */
struct step {
    struct firing *firing;
    const struct firing_rules *rules;
    const struct firing_host *host;
    const struct moment *now;
    uint64_t left_ms; /* until the last start */
    struct firing_decision decision;
};

uint64_t firing_left_ms(const struct firing *firing, int64_t wall_ms)
{
    return firing->last_start_ms > wall_ms ? (uint64_t)(firing->last_start_ms - wall_ms) : 0;
}

uint64_t firing_check_ms(const struct firing *firing, int64_t wall_ms)
{
    return firing->is_blocked || firing->state == FIRING_RUNNING ? FOREVER : firing_left_ms(firing, wall_ms);
}

uint64_t firing_on_time_ms(uint64_t jitter_ms, uint64_t wait_ms)
{
    return FIRING_ON_TIME_MS + jitter_ms + wait_ms;
}

uint64_t firing_reboot_wait_ms(uint64_t jitter_ms, uint64_t wait_ms)
{
    return DRAIN_WAIT_MS + jitter_ms + wait_ms;
}

const char *decline_reason_name(enum decline_reason reason)
{
    static const char *const names[] = {
        [DECLINE_CONDITION] = "declined", [DECLINE_SKIP] = "skipped", [DECLINE_BUSY] = "hosts_busy"};
    return names[reason];
}

static bool reports_stage_failure(const struct firing *firing)
{
    return firing->decline.reason == DECLINE_CONDITION && firing->decline.is_of_stage && !firing->declines_plainly;
}

void firing_amend_request(const struct firing *firing, struct baton_request *request,
                          struct baton_constraints *constraints)
{
    request->decline = reports_stage_failure(firing) ? "stage_failed" : decline_reason_name(firing->decline.reason);
    request->message = request->decline != NULL ? result_nonempty(firing->decline.message) : NULL;
    request->flags |= firing->is_rerun ? BATON_RERUNS : 0u;
    if (firing->rules.reports_stage) {
        constraints->stage = firing->stage.is_known ? firing->stage.number : BATON_NO_STAGE;
    }
}

/* Until `until_ms`, or the last start if that is earlier. */
static uint64_t time_until(const struct step *step, uint64_t until_ms)
{
    return until_ms > step->now->boot_ms ? MIN(until_ms - step->now->boot_ms, step->left_ms) : 0;
}

/* `ms` after the planned instant, on CLOCK_BOOTTIME; 0: that has passed. */
static uint64_t after_planned(const struct step *step, uint64_t ms)
{
    int64_t left_ms = step->firing->planned_ms + step->firing->early_ms + (int64_t)ms - step->now->wall_ms;
    return left_ms > 0 ? step->now->boot_ms + (uint64_t)left_ms : 0;
}

static void ask_after(const struct step *step, uint64_t pause_ms)
{
    step->firing->ask_ms = step->now->boot_ms + pause_ms;
}

/* Half to one and a half times the pause, so that hosts drift apart. It ends by `until_ms`, and is shorter than a failed host
 * waits for this one. */
static void back_off(const struct step *step, unsigned doublings, uint64_t until_ms)
{
    uint64_t pause_ms = (uint64_t)PAUSE_FIRST_MS << MIN(doublings, PAUSE_DOUBLINGS);
    pause_ms = MIN(pause_ms, MAX(step->left_ms / 4, PAUSE_FIRST_MS));
    uint64_t drawn_ms = firing_times_mix(step->firing->seed + step->now->boot_ms) % pause_ms;
    ask_after(step, MIN(pause_ms / 2 + drawn_ms, time_until(step, until_ms)));
}

/* Without a timetable and attempts there is one request, which waits for `wait_ms`. */
static bool is_plain(const struct firing_rules *rules)
{
    return !rules->stands_by && !rules->has_timetable;
}

/* Whether it asks again after an outage or a lost grant. No other host makes up for a member. */
static bool is_persistent(const struct firing_rules *rules)
{
    return rules->stands_by || (rules->is_member && rules->has_window);
}

static bool awaits_last_attempt(const struct firing *firing)
{
    return firing->standby_until_ms != 0 && firing->standby_until_ms == firing->last_attempt_until_ms;
}

static void reset_standby(struct firing *firing)
{
    firing->standby_until_ms = 0;
    firing->queues = false;
    firing->is_checked = false;
}

static void begin_anew(struct firing *firing)
{
    reset_standby(firing);
    firing->heard_ms = 0;
    firing->decline = (struct decline){0};
}

/* ---- refusals ---- */

/* Whether a pause or drain has begun since the firing came due. A service of 0.5.0 does not say when it began. */
static bool interrupts_round(const struct step *step, const struct firing_response *response)
{
    int64_t began_s = 0;
    bool is_dated = datetime_parse(result_string(response->problem, "created_at"), &began_s);
    return refusal_is_frozen(response->result) &&
           (step->firing->standby_until_ms == FOREVER || (is_dated && began_s * 1000 >= step->firing->due_ms));
}

static bool is_agent_drained(const struct firing_rules *rules, const struct firing_response *response)
{
    return rules->asks_in_batches && json_is_true(json_object_get(response->problem, "drained"));
}

/* Status assumes that agents keep asking for a firing that waits for a constraint or a limit, and for every retry of a job with
 * constraints (core/ledger/last_request.c). A firing that they gave up would go unreported. */
static bool is_constrained_retry(const struct firing *firing)
{
    const struct firing_rules *rules = &firing->rules;
    return rules->asks_in_batches && rules->has_constraints && rules->attempts > 1 && firing->is_attempted;
}

static bool waits_out_drain(const struct firing *firing)
{
    return !firing->rules.is_member && (firing->awaits_turn || is_constrained_retry(firing));
}

/* Follows the firing's record in the service, which a refusal for a drain does not change. */
static void note_progress(struct firing *firing, const struct firing_response *response)
{
    const struct baton_result *result = response->result;
    firing->is_attempted = firing->is_attempted || refusal_is_own_firing(result);
    if (refusal_kind_of(result) == REFUSAL_SKIP && !is_agent_drained(&firing->rules, response)) {
        bool is_constraint =
            firing->rules.has_constraints && refusal_is_constraint(result) && !refusal_is_own_reboot(result);
        firing->awaits_turn = is_constraint || firing->decline.reason == DECLINE_BUSY;
    }
}

/* A firing waits for its constraints until its window ends, unless `wait_ms` is the only limit given. A member also waits for its own
 * run of the last round, and for what interrupts the round. With a stage it waits for its cool-down too, since the later stages wait for
 * it. Without a timetable it still waits for a slot, or most hosts would never run the job. In the agent, every firing waits for a
 * reboot. */
static uint64_t turn_until_ms(const struct step *step, const struct firing_response *response)
{
    const struct firing_rules *rules = step->rules;
    const struct baton_result *result = response->result;
    if (rules->asks_in_batches && !rules->has_constraints && refusal_is_own_reboot(result)) {
        return rules->has_window ? FOREVER
                                 : after_planned(step, firing_reboot_wait_ms(rules->jitter_ms, rules->wait_ms));
    }
    if (is_agent_drained(rules, response) && waits_out_drain(step->firing)) {
        return FOREVER;
    }
    bool is_cooling_down = rules->has_stage && strcmp(result->code, "cooling_down") == 0;
    bool is_in_last_round =
        (strcmp(result->code, "lock_held") == 0 || is_cooling_down) && !refusal_is_own_firing(result);
    bool delays_turn =
        rules->is_member && rules->has_timetable && (is_in_last_round || interrupts_round(step, response));
    if (!rules->has_constraints || (!refusal_is_constraint(result) && !delays_turn)) {
        return 0;
    }
    if (rules->has_timetable && (rules->has_window || rules->stands_by || rules->wait_ms == 0)) {
        return FOREVER;
    }
    bool awaits_slot = rules->is_member && rules->wait_ms == 0 && !refusal_is_frozen(result);
    return awaits_slot ? after_planned(step, FIRING_WAIT_MOST_MS) : step->firing->wait_until_ms;
}

/* Another host has the firing. Its last attempt comes to this host only if it never starts. */
static uint64_t attempt_until_ms(const struct step *step, const struct firing_response *response)
{
    struct firing *firing = step->firing;
    const struct baton_result *result = response->result;
    if (result->attempts_left > 0 ||
        (result->facts & (BATON_RETRY_DELAY | BATON_ATTEMPTS_KNOWN)) != BATON_ATTEMPTS_KNOWN) {
        return FOREVER;
    }
    uint64_t token;
    (void)result_number(response->problem, "token", &token);
    if (token != firing->last_attempt_token || firing->last_attempt_until_ms == 0) {
        firing->last_attempt_token = token;
        firing->last_attempt_until_ms = step->now->boot_ms + FIRING_LAST_ATTEMPT_MS;
    }
    return firing->last_attempt_until_ms;
}

/* Without a window, a blocked firing is skipped. But the lock of another firing may be a dead host's, or a grant that nobody
 * received, and must not cost this firing too. Nor must a short drain cost an agent its turn; after a long one, a start would be
 * a surprise. */
static uint64_t blocked_until_ms(const struct step *step, const struct firing_response *response)
{
    const struct firing_rules *rules = step->rules;
    const json_t *holder = json_array_get(json_object_get(response->problem, "holders"), 0);
    if (rules->has_window) {
        return FOREVER;
    }
    if (rules->is_member && is_agent_drained(rules, response)) {
        return after_planned(step, DRAIN_WAIT_MS);
    }
    if (rules->pause_wait_ms > 0 && refusal_is_freeze(response->result)) {
        return after_planned(step, rules->pause_wait_ms);
    }
    if (!json_is_string(json_object_get(holder, "occurrence"))) {
        return 0;
    }
    uint64_t on_time_until_ms = after_planned(step, firing_on_time_ms(rules->jitter_ms, rules->wait_ms));
    uint64_t lapse_ms = step->now->boot_ms + response->result->remaining_ms + EXPIRY_LAG_MS;
    bool is_provisional = json_is_true(json_object_get(holder, "provisional"));
    return MAX(rules->attempts > 1 ? on_time_until_ms : 0, is_provisional ? lapse_ms : 0);
}

static uint64_t standby_until_ms(const struct step *step, const struct firing_response *response)
{
    const struct baton_result *result = response->result;
    bool is_own = refusal_is_own_firing(result);
    if ((result->facts & BATON_ENOUGH_STANDBYS) != 0 || (!is_own && !refusal_is_blocked(result))) {
        return 0;
    }
    if (turn_until_ms(step, response) != 0) {
        return turn_until_ms(step, response);
    }
    if (is_plain(step->rules) && (step->firing->queues || refusal_is_frozen(result))) {
        return 0;
    }
    uint64_t until_ms = !step->rules->stands_by ? 0
                        : is_own                ? attempt_until_ms(step, response)
                                                : blocked_until_ms(step, response);
    return MAX(until_ms, step->firing->wait_until_ms);
}

/* Several times within a short window, and when the other host's lock or the retry delay ends. Polls for a last attempt become
 * rarer. */
static void plan_poll(const struct step *step, const struct baton_result *result)
{
    struct firing *firing = step->firing;
    uint64_t pause_ms = POLL_PAUSE_MS;
    if (awaits_last_attempt(firing)) {
        pause_ms += 2 * (FIRING_LAST_ATTEMPT_MS - (firing->last_attempt_until_ms - step->now->boot_ms));
    }
    pause_ms = MIN(pause_ms, MAX(step->left_ms / 4, POLL_PAUSE_LEAST_MS));
    pause_ms = result->remaining_ms > 0 ? MIN(pause_ms, result->remaining_ms) : pause_ms;
    ask_after(step, MIN(pause_ms, time_until(step, firing->standby_until_ms)));
}

/* The pause grows with the wait, and is up to a quarter shorter so that hosts drift apart. */
static void plan_obstacle_poll(const struct step *step)
{
    struct firing *firing = step->firing;
    uint64_t waited_ms = step->now->boot_ms + POLLING_MS - firing->poll_until_ms;
    uint64_t pause_ms = MIN(acquire_poll_pause_ms(waited_ms), MAX(step->left_ms / 4, POLL_PAUSE_LEAST_MS));
    pause_ms -= firing_times_mix(firing->seed + step->now->boot_ms) % (pause_ms / 4);
    ask_after(step, MIN(pause_ms, time_until(step, firing->standby_until_ms)));
}

/* Its last request is a skip, or the later stages would wait for it once the pause or drain has ended. */
static void give_up_turn(const struct step *step)
{
    struct firing *firing = step->firing;
    reset_standby(firing);
    firing->is_settled = false;
    firing->decline = (struct decline){DECLINE_SKIP, .message = "it came due during a pause or drain"};
}

static void handle_refusal(const struct step *step, const struct firing_response *response)
{
    struct firing *firing = step->firing;
    const struct baton_result *result = response->result;
    firing->standby_until_ms = standby_until_ms(step, response);
    firing->is_blocked = refusal_is_blocked(result);
    firing->is_settled = time_until(step, firing->standby_until_ms) == 0;
    if (firing->is_settled) {
        if (step->rules->has_stage && refusal_is_freeze(result)) {
            give_up_turn(step);
        }
        return;
    }
    firing->poll_until_ms = firing->poll_until_ms != 0 ? firing->poll_until_ms : step->now->boot_ms + POLLING_MS;
    bool polls = step->rules->asks_in_batches && !firing->is_blocked &&
                 (step->now->boot_ms < firing->poll_until_ms || awaits_last_attempt(firing));
    bool is_frozen = refusal_is_frozen(result);
    if (polls) {
        plan_poll(step, result);
    } else if (is_frozen && (step->rules->is_member || turn_until_ms(step, response) != 0)) {
        plan_obstacle_poll(step);
    } else if (is_frozen || firing->queues) {
        back_off(step, firing->backoffs++, firing->standby_until_ms);
    }
    firing->queues = !polls && !is_frozen;
}

/* A persistent firing outlasts an outage while it may start; without a timetable, for an hour. Only a standby also waits for the
 * upgrade of the service. */
static void handle_outage(struct step *step, const struct baton_result *result)
{
    struct firing *firing = step->firing;
    const struct firing_rules *rules = step->rules;
    bool persists = acquire_awaits_upgrade(NULL, result) ? rules->stands_by : is_persistent(rules);
    uint64_t until_ms = !persists                     ? (is_plain(rules) ? 0 : firing->wait_until_ms)
                        : awaits_last_attempt(firing) ? firing->standby_until_ms
                        : rules->has_timetable        ? FOREVER
                                                      : firing->heard_ms + FIRING_WAIT_MOST_MS;
    until_ms = rules->has_constraints ? MAX(until_ms, firing->standby_until_ms) : until_ms;
    step->decision.is_silent = awaits_last_attempt(firing); /* another host has the firing, so the refusal stands */
    firing->is_blocked = firing->is_blocked || firing->standby_until_ms == 0;
    firing->is_settled = time_until(step, until_ms) == 0;
    firing->queues = firing->queues && !rules->asks_in_batches;
    back_off(step, 0, until_ms);
    firing->ask_ms = MAX(firing->ask_ms, step->now->boot_ms + MIN(result->remaining_ms, time_until(step, until_ms)));
}

/* ---- conditions ---- */

static void handle_check(const struct step *step, const struct firing_response *response)
{
    struct firing *firing = step->firing;
    uint64_t now_ms = step->now->boot_ms;
    reset_standby(firing);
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

/* A condition may come to hold while the firing waits for a parent or a halt, also within a short window. */
static uint64_t recheck_ms(const struct step *step, const struct firing_response *response)
{
    uint64_t quarter_ms = MAX(step->left_ms / 4, POLL_PAUSE_MS);
    return turn_until_ms(step, response) != 0 ? MIN(quarter_ms, FIRING_RECHECK_MS) : FIRING_RECHECK_MS;
}

static bool checks_again(const struct step *step, const struct firing_response *response)
{
    const struct baton_result *result = response->result;
    const struct firing_rules *rules = step->rules;
    enum decline_reason reason = step->firing->decline.reason;
    bool is_over =
        refusal_kind_of(result) == REFUSAL_SKIP && !refusal_is_blocked(result) && !refusal_is_own_firing(result);
    if (reason == DECLINE_SKIP || is_over || (!rules->asks_in_batches && refusal_is_rejection(result))) {
        return false;
    }
    bool waits = rules->has_window || rules->is_member || is_constrained_retry(step->firing) ||
                 turn_until_ms(step, response) != 0;
    return reason == DECLINE_BUSY || (waits && rules->has_timetable && step->left_ms > recheck_ms(step, response));
}

/* A firing that lacks a slot goes on as soon as there is one. */
static void handle_decline_response(const struct step *step, const struct firing_response *response)
{
    struct firing *firing = step->firing;
    firing->is_settled = !checks_again(step, response);
    firing->is_blocked = true;
    if (firing->decline.reason == DECLINE_BUSY) {
        firing->busy_until_ms = firing->declined_ms + recheck_ms(step, response);
    } else {
        firing->ask_ms = firing->declined_ms + recheck_ms(step, response);
    }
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
        back_off(step, (firing->stage_reports - PROMPT_REPORTS) / PROMPT_REPORTS, FOREVER);
    }
}

/* ---- grants ---- */

/* The grant ended before a job could start under it. False: no further one is requested. */
static bool retry_grant(struct step *step)
{
    struct firing *firing = step->firing;
    if (++firing->unused_grants >= UNUSED_GRANTS_MAX) {
        if (!is_persistent(step->rules)) {
            return false;
        }
        back_off(step, firing->backoffs++, FOREVER);
    }
    step->decision.is_silent = true;
    return true;
}

/* A caller that does not stand by learns of a grant that ended in any other way than by expiry. */
static bool is_key_spent(const struct firing_rules *rules, const struct firing_response *response)
{
    bool has_expired = result_has_string(json_object_get(response->problem, "run"), "outcome", "expired");
    return strcmp(response->result->code, "grant_ended") == 0 &&
           (rules->stands_by || (!rules->has_own_key && (has_expired || is_persistent(rules))));
}

static void handle_response(struct step *step, const struct firing_response *response)
{
    const struct baton_result *result = response->result;
    struct firing *firing = step->firing;
    bool is_decline = firing->decline.reason != DECLINE_NONE;
    /* During an outage only a standby repeats its decline, and only until the next check is due. No check follows a skip, and the later
     * stages wait for it. */
    bool is_awaited = step->rules->has_stage && firing->decline.reason == DECLINE_SKIP && is_persistent(step->rules);
    bool drops_decline = is_decline && !is_awaited &&
                         (!step->rules->stands_by || step->now->boot_ms >= firing->declined_ms + FIRING_RECHECK_MS);
    firing->fresh_until_ms = 0;
    if (result->status == BATON_UNAVAILABLE && !drops_decline) {
        handle_outage(step, result);
        return;
    }
    firing->heard_ms = step->now->boot_ms;
    note_progress(firing, response);
    if (!firing->is_rerun && strcmp(result->blocked_by, "rerun") == 0) {
        firing->is_rerun = step->decision.is_silent = true;
    } else if (reports_stage_failure(firing) && strcmp(result->code, "invalid_field") == 0) {
        firing->declines_plainly = step->decision.is_silent = true;
    } else if (is_decline) {
        handle_decline_response(step, response);
    } else if (step->rules->reports_stage && refusal_wants_stage(result)) {
        handle_stage_report(step);
    } else if (is_key_spent(step->rules, response) && retry_grant(step)) {
        step->decision.needs_new_key = true;
    } else if (step->rules->asks_in_batches && refusal_kind_of(result) == REFUSAL_UNAVAILABLE) {
        back_off(step, step->firing->backoffs++, FOREVER);
    } else {
        handle_refusal(step, response);
    }
}

/* ---- attempts ---- */

/* Each pause leaves enough of the window for a host that turns out to be alone. */
static void handle_failure(const struct step *step, const struct firing_response *response)
{
    struct firing *firing = step->firing;
    const struct firing_rules *rules = step->rules;
    reset_standby(firing);
    firing->backoffs = firing->unused_grants = 0;
    firing->is_settled = response->attempts_left == 0 || !rules->stands_by;
    if (rules->is_member) { /* the service enforces the retry delay */
        return;
    }
    uint64_t delay_ms = response->event == FIRING_FAILED ? MIN(rules->retry_delay_ms, step->left_ms) : 0;
    uint64_t spare_ms = step->left_ms - delay_ms;
    uint64_t delay_end_ms = step->now->boot_ms + delay_ms;
    ask_after(step, MIN(YIELD_MS, spare_ms / (response->attempts_left + 1)));
    uint64_t until_ms = MAX(delay_end_ms + (firing->has_yielded ? YIELD_AGAIN_MS : YIELD_FIRST_MS),
                            after_planned(step, rules->jitter_ms + YIELD_FIRST_MS));
    firing->yield_until_ms = rules->has_timetable ? MIN(until_ms, delay_end_ms + spare_ms / 2) : 0;
    firing->has_yielded = true;
}

/* Rarely while the wait has long to go, as during a retry delay. */
static void plan_peer_check(const struct step *step)
{
    uint64_t left_ms = time_until(step, step->firing->yield_until_ms);
    ask_after(step, MIN(MAX(PEER_CHECK_MS, left_ms / 32), left_ms));
}

/* ---- the states: each function returns the next one ---- */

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
        firing->queues = is_plain(step->rules) && step->rules->wait_ms > 0 && !is_decline;
        firing->standby_until_ms = firing->queues ? firing->wait_until_ms : 0;
    }
    step->decision.ms = firing->queues ? MIN(time_until(step, firing->standby_until_ms), FIRING_WAIT_MOST_MS) : 0;
    firing->busy_until_ms = is_decline ? firing->busy_until_ms : 0;
    firing->fresh_until_ms = step->decision.ms > 0 ? 0 : firing->fresh_until_ms;
    return step->decision.ms > 0 ? FIRING_QUEUED : FIRING_ASKING;
}

/* Each decline reports a new stage, because the other hosts may be waiting for it. */
static enum firing_state await_slot(struct step *step)
{
    bool is_reserved = step->host->slot == SLOT_RESERVED;
    bool needs_stage = step->rules->reports_stage && step->now->boot_ms >= step->firing->fresh_until_ms;
    step->decision.ms = is_reserved ? MIN(RESERVED_MS, step->left_ms) : time_until(step, step->firing->busy_until_ms);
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

/* A decline needs no slot. Nor does the first check, since a firing that is skipped has no reason to wait. */
static enum firing_state begin_step(struct step *step)
{
    const struct firing *firing = step->firing;
    bool is_decline = firing->decline.reason != DECLINE_NONE;
    bool needs_check = step->rules->has_checks && !firing->is_checked && !is_decline;
    if (!firing_is_due(firing, step->host)) {
        step->decision.ms = time_until(step, is_held(firing, step->host) ? FOREVER : firing->ask_ms);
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

/* A queued request reserves no slot, so it gives up its place when the limit fills up, and its `wait` begins anew. */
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
    begin_anew(firing);
    firing->ask_ms = firing->is_blocked ? 0 : firing->ask_ms;
    return withdraw(firing->state);
}

/* A queued request is not told when its obstacle changes, as to a retry delay. */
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

/* After an edit, a grant is for the old request. Other reasons for a withdrawal are judged anew. */
static enum firing_state handle_grant(const struct step *step)
{
    struct firing *firing = step->firing;
    bool is_edited = firing->state == FIRING_WITHDRAWING && firing->heard_ms == 0;
    firing->last_attempt_until_ms = 0;
    if (is_edited || is_over(step) || step->host->is_behind || step->host->slot == SLOT_BUSY) {
        back_off(step, firing->unused_grants++, FOREVER); /* whoever is to have the lock instead needs a moment */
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
        handle_response(step, response);
        return;
    case FIRING_TOO_EARLY:
        begin_anew(firing);
        ask_after(step, response->early_ms);
        return;
    case FIRING_GRANT_LOST:
    case FIRING_GRANT_LAPSED:
        firing->is_settled =
            (response->event == FIRING_GRANT_LOST && !is_persistent(step->rules)) || !retry_grant(step);
        return;
    case FIRING_FAILED:
    case FIRING_FAILED_EARLIER:
        handle_failure(step, response);
        return;
    case FIRING_HANDED_BACK:
        reset_standby(firing);
        firing->is_settled = !is_persistent(step->rules);
        return;
    case FIRING_ERROR:
        reset_standby(firing);
        back_off(step, firing->backoffs++, FOREVER);
        return;
    case FIRING_CANNOT_START:
        reset_standby(firing);
        firing->is_settled = !step->rules->has_window && !step->rules->is_member;
        ask_after(step, FIRING_RECHECK_MS);
        return;
    case FIRING_FINISHED:
        firing->is_settled = true;
        return;
    default:
        return;
    }
}

/* The result of a withdrawn step may be the work of its withdrawal.
 *
 * The service takes some requests for new reports of the stage. So a request repeats a stage only if the service is known to have
 * taken it. Otherwise it has none, and the service asks for one when it needs it. */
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
