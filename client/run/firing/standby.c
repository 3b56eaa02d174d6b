/* Computes until when a host keeps requesting the lock, from the table in wait_table.c (see standby.h). A firing *waits
 * for its turn* not only in a round, but also if it waits for a group's slot or for a parent. A *plain lock* has
 * neither a timetable nor a standby. */
#include "run/firing/standby.h"

#include <string.h>
#include <sys/param.h>

#include "lib/result.h"
#include "run/firing/refusal.h"
#include "shared/time/datetime.h"

enum { EXPIRY_LAG_MS = 1500 }; /* how long after its deadline the service may take to expire a lock */

/* ---- classification of obstacles ---- */

/* Whether an agent's request was refused because its host is drained. Always false in `baton run`, which treats a drain
 * as a pause. */
static bool is_agent_drained(const struct step *step, const struct firing_response *response)
{
    return step->rules->is_agent && json_is_true(json_object_get(response->problem, "drained"));
}

static bool is_agent_retry(const struct step *step)
{
    return step->rules->is_agent && step->rules->attempts > 1 && step->firing->is_attempted;
}

/* Whether the pause or drain began after the firing came due. A host that was already waiting until the end of the
 * window has joined the round before the pause or drain, whatever the clocks say. Any other host compares the refusal's
 * `created_at` with its own time. */
static bool interrupts_round(const struct step *step, const struct firing_response *response)
{
    int64_t began_s = 0;
    if (step->firing->standby_until_ms == WAIT_FOREVER) {
        return true;
    }
    return datetime_parse(result_string(response->problem, "created_at"), &began_s) &&
           began_s * 1000 >= step->firing->due_ms;
}

static enum wait_obstacle obstacle_of_drain(const struct step *step, const struct firing_response *response)
{
    bool was_waiting = step->rules->is_participant ? interrupts_round(step, response) : step->firing->awaits_turn;
    if (was_waiting) {
        return WAIT_FOR_DRAIN_IN_TURN;
    }
    return is_agent_retry(step) ? WAIT_FOR_DRAIN_IN_RETRY : WAIT_FOR_DRAIN;
}

/* Classifies a refusal with the code `frozen`, which the service uses for a reboot, a halt, a parent, a drain and a
 * pause. */
static enum wait_obstacle obstacle_of_frozen(const struct step *step, const struct firing_response *response)
{
    /* Only an agent waits for its host's reboot. A `baton run` would not survive the reboot, and handles this refusal
     * like one for a halt. */
    if (step->rules->is_agent && refusal_is_own_reboot(response->result)) {
        return WAIT_FOR_REBOOT;
    }
    if (refusal_is_constraint(response->result)) {
        return WAIT_FOR_PARENT;
    }
    if (is_agent_drained(step, response)) {
        return obstacle_of_drain(step, response);
    }
    return interrupts_round(step, response) ? WAIT_FOR_PAUSE_IN_ROUND : WAIT_FOR_PAUSE;
}

/* Whether another host is running the last allowed attempt. `result` is a refusal for this host's own firing. */
static bool is_last_attempt(const struct baton_result *result)
{
    bool is_running = (result->facts & BATON_RETRY_DELAY) == 0;
    return is_running && result->attempts_left == 0;
}

/* A firing that already had an attempt is not skipped for an overlap, so that it gets its remaining attempts. */
bool firing_skips_overlap(const struct firing *firing, const struct baton_result *result)
{
    return firing->rules.skips_overlap && !firing->is_attempted && strcmp(result->code, "lock_held") == 0 &&
           !refusal_is_own_firing(result);
}

static enum wait_obstacle obstacle_of(const struct step *step, const struct firing_response *response)
{
    const struct baton_result *result = response->result;
    if (refusal_is_own_firing(result)) {
        return is_last_attempt(result) ? WAIT_FOR_LAST_ATTEMPT : WAIT_FOR_ATTEMPT;
    }
    if (!refusal_is_blocked(result)) {
        return WAIT_FOR_NOTHING;
    }
    if (refusal_is_frozen(result)) {
        return obstacle_of_frozen(step, response);
    }
    if (refusal_is_constraint(result)) {
        return WAIT_FOR_SLOT;
    }
    if (strcmp(result->code, "cooling_down") == 0) {
        return step->rules->has_stage ? WAIT_FOR_MIN_HOLD_IN_STAGE : WAIT_FOR_MIN_HOLD;
    }
    return firing_skips_overlap(step->firing, result) ? WAIT_FOR_OVERLAP : WAIT_FOR_EARLIER_RUN;
}

/* A drain leaves an agent's `awaits_turn` unchanged, because the service does not change its record of the firing when
 * it refuses a drained host. */
void standby_note_progress(const struct step *step, const struct firing_response *response)
{
    struct firing *firing = step->firing;
    const struct baton_result *result = response->result;
    firing->is_attempted = firing->is_attempted || refusal_is_own_firing(result);
    if (refusal_kind_of(result) == REFUSAL_SKIP && !is_agent_drained(step, response)) {
        bool is_constraint =
            step->rules->has_constraints && refusal_is_constraint(result) && !refusal_is_own_reboot(result);
        firing->awaits_turn = is_constraint || firing->decline.reason == DECLINE_BUSY;
    }
}

/* ---- the end of a wait after a refusal ---- */

/* Converts the table's limit for `obstacle` into the time at which the wait ends. Returns WAIT_FOREVER for a wait until
 * the end of the window. Returns 0 if the time has passed, or if the table has no limit that counts from the planned
 * instant. */
static uint64_t limit_until_ms(const struct step *step, enum wait_obstacle obstacle)
{
    uint64_t limit_ms = wait_table_limit_ms(step->rules, obstacle);
    if (limit_ms == 0 || limit_ms == WAIT_FOREVER) {
        return limit_ms;
    }
    return step_after_planned(step, limit_ms);
}

/* Returns until when the host waits for its turn or for its own reboot. Returns 0 if `obstacle` calls for neither wait,
 * or if the table's limit for it has passed. If the table sets no limit of its own, returns the end of the job's
 * `wait`, which may be in the past, or 0 if the job has no `wait`. */
static uint64_t turn_until_ms(const struct step *step, enum wait_obstacle obstacle)
{
    if (wait_table_find(step->rules, obstacle) != WAIT_TURN && obstacle != WAIT_FOR_REBOOT) {
        return 0;
    }
    bool has_own_limit = wait_table_limit_ms(step->rules, obstacle) != 0;
    return has_own_limit ? limit_until_ms(step, obstacle) : step->firing->wait_until_ms;
}

/* Returns until when the host stands by during another host's last attempt: FIRING_LAST_ATTEMPT_MS after the first
 * refusal that named the current grant. Stores that time and the grant's token in the firing. */
static uint64_t last_attempt_until_ms(const struct step *step, const struct firing_response *response)
{
    struct firing *firing = step->firing;
    uint64_t token;
    (void)result_number(json_array_get(json_object_get(response->problem, "holders"), 0), "token", &token);
    if (token != firing->last_attempt_token || firing->last_attempt_until_ms == 0) {
        firing->last_attempt_token = token;
        firing->last_attempt_until_ms = step->now->boot_ms + FIRING_LAST_ATTEMPT_MS;
    }
    return firing->last_attempt_until_ms;
}

static uint64_t lapse_until_ms(const struct step *step, const struct firing_response *response)
{
    return step->now->boot_ms + response->result->remaining_ms + EXPIRY_LAG_MS;
}

static uint64_t obstacle_until_ms(const struct step *step, const struct firing_response *response,
                                  enum wait_obstacle obstacle)
{
    switch (wait_table_find(step->rules, obstacle)) {
    case WAIT_BRIEFLY:
        return last_attempt_until_ms(step, response);
    case WAIT_LAPSE:
        return lapse_until_ms(step, response);
    default:
        return limit_until_ms(step, obstacle);
    }
}

/* Returns until when a host that has ridden out an outage waits for another firing's lock, or 0. A lock doesn't age
 * during an outage, so its run may have ended long ago. A renewal shows that the run goes on, and so does not extend
 * the wait. The host doesn't wait for a lock that will outlast the firing's `outage_end_ms`. */
static uint64_t earlier_lapse_ms(const struct step *step, const struct firing_response *response)
{
    struct firing *firing = step->firing;
    if (firing->earlier_lapse_ms == 0 && step_rides_out_outage(step) &&
        response->result->remaining_ms < step_outage_left_ms(step)) {
        firing->earlier_lapse_ms = lapse_until_ms(step, response);
    }
    return firing->earlier_lapse_ms;
}

/* Returns until when the host waits because a different firing holds the lock or slot, or 0 if there is no such wait.
 * That firing's holder may be dead, or may never confirm its grant. The table has a row for each of these cases, in
 * addition to the row for the refusal's obstacle. After an outage, the host waits for any unconfirmed grant, which may
 * even be its own. */
static uint64_t holder_until_ms(const struct step *step, const struct firing_response *response)
{
    const json_t *holder = json_array_get(json_object_get(response->problem, "holders"), 0);
    bool is_provisional = json_is_true(json_object_get(holder, "provisional"));
    uint64_t until_ms = 0;
    if (is_provisional && step_rides_out_outage(step)) {
        return lapse_until_ms(step, response);
    }
    if (refusal_is_own_firing(response->result) || !json_is_string(json_object_get(holder, "occurrence"))) {
        return 0;
    }
    if (step->rules->attempts > 1 && !firing_skips_overlap(step->firing, response->result)) {
        until_ms = obstacle_until_ms(step, response, WAIT_FOR_EARLIER_FIRING);
    } else if (obstacle_of(step, response) == WAIT_FOR_EARLIER_RUN) {
        until_ms = earlier_lapse_ms(step, response);
    }
    if (is_provisional) {
        uint64_t lapse_ms = obstacle_until_ms(step, response, WAIT_FOR_UNCONFIRMED_GRANT);
        until_ms = MAX(until_ms, lapse_ms);
    }
    return until_ms;
}

uint64_t standby_until_ms(const struct step *step, const struct firing_response *response)
{
    const struct baton_result *result = response->result;
    enum wait_obstacle obstacle = obstacle_of(step, response);
    if (obstacle == WAIT_FOR_NOTHING) {
        return 0;
    }
    /* The host gives up if enough other hosts stand by for the next attempt, since each standby costs the service a
     * connection. */
    if ((result->facts & BATON_ENOUGH_STANDBYS) != 0) {
        return 0;
    }
    uint64_t turn_ms = turn_until_ms(step, obstacle);
    if (turn_ms != 0) {
        return turn_ms;
    }
    /* A plain lock gives up if its request has already waited in the service's queue, or if the service has no queue
     * for the obstacle. */
    if (step_is_plain_lock(step) && (step->firing->queues || refusal_is_frozen(result))) {
        return 0;
    }
    uint64_t obstacle_ms = obstacle_until_ms(step, response, obstacle);
    uint64_t holder_ms = holder_until_ms(step, response);
    return MAX(MAX(obstacle_ms, holder_ms), step->firing->wait_until_ms);
}

bool standby_awaits_turn(const struct step *step, const struct firing_response *response)
{
    return turn_until_ms(step, obstacle_of(step, response)) != 0;
}

bool standby_awaits_last_attempt(const struct firing *firing)
{
    return firing->standby_until_ms != 0 && firing->standby_until_ms == firing->last_attempt_until_ms;
}

/* ---- outages ---- */

static uint64_t service_until_ms(const struct step *step, const struct baton_result *result)
{
    const struct firing *firing = step->firing;
    /* Decide whether the host keeps retrying. If the request needs a newer feature version than the cluster has, only a
     * standby does, because the upgrade may take a long time. */
    bool awaits_upgrade = (result->facts & RESULT_AWAITS_UPGRADE) != 0;
    bool persists = awaits_upgrade ? step->rules->stands_by : wait_table_find(step->rules, WAIT_FOR_SERVICE) != WAIT_NO;
    if (!persists) {
        /* A plain lock does not ask again, because its request has already used up its `wait`. */
        return step_is_plain_lock(step) ? 0 : firing->wait_until_ms;
    }
    /* An outage does not extend the wait during another host's last attempt. */
    if (standby_awaits_last_attempt(firing)) {
        return firing->standby_until_ms;
    }
    /* Without a timetable there is no window to end the wait, so it ends a fixed time after the last response. */
    if (!step->rules->has_timetable) {
        return firing->heard_ms + FIRING_WAIT_MOST_MS;
    }
    return limit_until_ms(step, WAIT_FOR_SERVICE);
}

/* Returns until when the host retries during an outage. A job with constraints (it is rolling, or has a group or
 * parents) retries at least until the end of the wait that an earlier refusal has started. */
uint64_t standby_outage_until_ms(const struct step *step, const struct baton_result *result)
{
    uint64_t until_ms = service_until_ms(step, result);
    return step->rules->has_constraints ? MAX(until_ms, step->firing->standby_until_ms) : until_ms;
}

/* ---- declines ---- */

static enum wait_obstacle obstacle_of_decline(const struct step *step)
{
    switch (step->firing->decline.reason) {
    case DECLINE_SKIP:
        return WAIT_FOR_SKIP_IF;
    case DECLINE_BUSY:
        return WAIT_FOR_LIMIT;
    default:
        return is_agent_retry(step) ? WAIT_FOR_ONLY_IF_IN_RETRY : WAIT_FOR_ONLY_IF;
    }
}

bool standby_outlasts_decline(const struct step *step, const struct firing_response *response)
{
    const struct baton_result *result = response->result;
    /* The host stops if the firing has succeeded or finally failed elsewhere, or its window has closed. */
    if (refusal_kind_of(result) == REFUSAL_SKIP && obstacle_of(step, response) == WAIT_FOR_NOTHING) {
        return false;
    }
    /* `baton run` stops after a rejected request, and reports it with its exit code. */
    if (!step->rules->is_agent && refusal_is_rejection(result)) {
        return false;
    }
    /* With `overlap: skip`, the host stops if an earlier run still holds the lock and the wait for it is over, whatever
     * the reason for the decline. */
    if (firing_skips_overlap(step->firing, result) && standby_until_ms(step, response) <= step->now->boot_ms) {
        return false;
    }
    /* If a check such as `only_if` has declined, but the firing has to wait anyway (for a parent, for example), the
     * host keeps trying, because the check may pass by then. */
    if (step->firing->decline.reason == DECLINE_CONDITION && standby_awaits_turn(step, response)) {
        return true;
    }
    return wait_table_find(step->rules, obstacle_of_decline(step)) != WAIT_NO;
}
