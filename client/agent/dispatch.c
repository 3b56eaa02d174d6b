/* Carries out the decisions of firing_decide for all pending firings, without blocking: requests go to the link, and grants to a
 * `baton run`, whose end is the next response. */
#include <stdio.h>
#include <string.h>
#include <sys/param.h>

#include "agent/agent.h"
#include "firing/refusal.h"

/* A grant lapses unless its process confirms it within 5 s. On a busy host, further grants would only make all of them late. */
enum { STARTS_MOST = 64, START_MS = 5000 };
/* While so many confirmations are slow, the host is overloaded and starts one process at a time. */
enum { SLOW_MOST = 8, SLOW_MS = START_MS / 2 };
enum { RESERVED_MS = 50 }; /* until the next look at a slot that is reserved */

/* For a response whose consequences the next pass carries out. */
static void record_event(const struct agent *agent, struct pending *pending, enum firing_event event)
{
    (void)firing_decide(&pending->firing, &(struct firing_response){.event = event}, &agent->now);
}

/* ---- responses ---- */

/* As opposed to an outage, or a response that only calls for another request. */
static bool is_grant_or_refusal(const struct firing_response *response, const struct firing_decision *decision)
{
    if (response->event != FIRING_REFUSED) {
        return response->event == FIRING_GRANTED;
    }
    return !decision->is_silent && response->result->status != BATON_UNAVAILABLE &&
           refusal_kind_of(response->result) != REFUSAL_UNAVAILABLE;
}

static void handle_reply(struct agent *agent, struct pending *pending)
{
    const struct decline decline = pending->firing.decline;
    const struct firing_response response = request_read(pending);
    const struct firing_decision decision = firing_decide(&pending->firing, &response, &agent->now);
    pending->priority_until_ms = 0;
    if (is_grant_or_refusal(&response, &decision)) {
        pending->asks_again_ms = 0;
    }
    if (response.event == FIRING_GRANTED && job_state_yield_grant(pending, &agent->now)) {
        record_event(agent, pending, FIRING_OUT_OF_TURN);
        pending->is_outdated = true;
    } else if (response.event == FIRING_GRANTED && !slots_admit(agent, pending)) {
        pending->is_outdated = true;
    }
    if (response.event == FIRING_GRANTED && !child_start(agent, pending)) {
        pending->phase = PENDING_STANDBY;
        record_event(agent, pending, FIRING_ERROR);
    } else if (response.event == FIRING_REFUSED && strcmp(response.result->blocked_by, "declined") == 0) {
        firing_record_decline(agent, pending, &decline);
    } else if (response.event == FIRING_REFUSED && !decision.is_silent) {
        pending->phase = PENDING_STANDBY;
        request_log_refusal(agent, pending);
    }
    if (decision.needs_new_key) {
        pending_drop_key(pending);
    }
}

/* Any reply to an unwanted request but a grant may be the work of its cancellation. */
static void handle_replies(struct agent *agent)
{
    for (struct link_request *request; (request = link_take(agent->link)) != NULL;) {
        struct pending *pending = request->context;
        pending->is_asking = false;
        if (request->has_reply && (!pending_is_unwanted(pending) || request->item.reply.result.status == BATON_OK)) {
            handle_reply(agent, pending);
        }
        json_decref(request->item.reply.response);
    }
}

/* Two processes must never share a grant, so the key goes with the process. */
bool dispatch_reap(struct agent *agent, pid_t pid, int wait_status)
{
    struct pending *pending = agent->children;
    while (pending != NULL && pending->child.pid != pid) {
        pending = pending->child.next;
    }
    if (pending != NULL) {
        enum firing_event event = child_end(agent, pending, wait_status);
        if (event == FIRING_DECLINED) {
            condition_decline(agent, pending, &pending->child.decline);
        } else {
            record_event(agent, pending, event);
        }
        if (pending->child.has_ended) {
            obstacles_record_attempt(agent, pending->job_state->schedule, &pending->child.attempt);
        }
        pending->phase = PENDING_STANDBY;
        pending_drop_key(pending);
    }
    return pending != NULL;
}

/* ---- decisions ---- */

/* The last refusal tells more than that the window has ended since. */
static void give_up(struct agent *agent, struct pending *pending)
{
    const struct job_state *job_state = pending->job_state;
    const struct outcome *refusal = &pending->refusal;
    enum outcome_skip reason = job_state->lacks_service ? SKIP_UNAVAILABLE : SKIP_WINDOW_OVER;
    const char *text = job_state->why;
    if (pending->was_refused) {
        reason = refusal->is_held_here ? SKIP_STILL_RUNNING : refusal->skip;
        text = refusal->is_held_here ? "" : refusal->text;
    } else if (pending->firing.is_cancelled || firing_left_ms(&pending->firing, agent->now.wall_ms) > 0) {
        reason = SKIP_OTHER;
        text = pending->firing.is_cancelled ? pending->cancelled_by : "baton run was stopped";
    }
    if (!pending->has_run && !pending->has_moved &&
        (!pending->was_refused || (outcome_is_dropped(refusal) && !refusal->is_drained))) {
        firing_log_drop(agent, job_state, pending->firing.name, reason, text);
    }
    job_state_finish(pending, reason);
}

/* A decline needs no slot. Nor does the first check, since a firing that is skipped has no reason to wait. */
static bool needs_slot(const struct pending *pending, enum firing_action action)
{
    return action == FIRING_CHECK ? pending->was_busy
                                  : action == FIRING_ASK && pending->firing.decline.reason == DECLINE_NONE;
}

static uint64_t await_slot(struct agent *agent, struct pending *pending)
{
    if (pending->slot == SLOT_RESERVED) {
        return RESERVED_MS;
    }
    struct decline decline = {.reason = DECLINE_BUSY};
    (void)snprintf(decline.message, sizeof decline.message, "the limit \"%.60s\" is reached on %.64s",
                   pending->job_state->job->limit->name, pending->job_state->holder);
    condition_decline(agent, pending, &decline);
    return 0;
}

/* For an idle firing. May free it. Returns how long that will do. */
static uint64_t decide(struct agent *agent, struct pending *pending)
{
    if (pending->is_outdated) {
        pending_drop_key(pending);
        pending->firing.has_asked = false; /* its `wait` begins anew */
        record_event(agent, pending, FIRING_HANDED_BACK);
    }
    if (pending->awaits_slot && pending->slot == SLOT_FREE && pending->firing.decline.reason == DECLINE_NONE) {
        pending->awaits_slot = false;
        pending->firing.ask_ms = 0;
    }
    const struct firing_decision decision =
        firing_decide(&pending->firing, &(struct firing_response){.event = FIRING_NOTHING}, &agent->now);
    if (decision.action == FIRING_WAIT) {
        return pending->awaits_slot && pending->slot == SLOT_RESERVED ? MIN(decision.ms, RESERVED_MS) : decision.ms;
    }
    if (pending->slot != SLOT_FREE && needs_slot(pending, decision.action)) {
        return await_slot(agent, pending);
    }
    if (decision.action == FIRING_CHECK) {
        condition_start(agent, pending);
        return pending->check != NULL ? UINT64_MAX : 0;
    }
    if (decision.action == FIRING_GIVE_UP) {
        give_up(agent, pending);
    } else if (request_send(agent, pending, decision.ms)) {
        pending->phase = pending->phase == PENDING_DELAYED ? PENDING_ASKING : pending->phase;
    } else {
        record_event(agent, pending, FIRING_ERROR);
        return 0;
    }
    return UINT64_MAX;
}

/* A command that runs is left alone unless the agent stops, since draining would also end its `retry`. */
static void withdraw_unwanted(struct agent *agent, struct pending *pending)
{
    if (agent->stops) {
        pending_cancel(pending, "the agent is stopping");
    }
    bool is_unwanted = pending_is_unwanted(pending);
    if (pending->is_asking && is_unwanted) {
        link_cancel(agent->link, &pending->request);
    }
    if (pending->child.pid != 0 && is_unwanted && (agent->stops || pending->phase != PENDING_RUNNING)) {
        child_drain(pending);
    }
}

void dispatch_plan(struct agent *agent)
{
    for (int i = 0; i < agent->job_state_count; i++) {
        struct job_state *job_state = agent->job_states[i];
        for (struct job_state_miss miss; job_state_advance(job_state, &agent->now, &miss);) {
            firing_log_drop(agent, job_state, miss.occurrence, miss.reason, miss.text);
        }
        job_state_order(job_state, &agent->now);
        for (struct pending *pending = job_state->pendings; pending != NULL; pending = pending->next) {
            withdraw_unwanted(agent, pending);
            if (pending->check != NULL) {
                condition_poll(agent, pending);
            }
        }
    }
}

static bool is_overloaded(const struct agent *agent)
{
    size_t slow = 0;
    for (const struct pending *pending = agent->children; pending != NULL; pending = pending->child.next) {
        slow += !pending->child.is_settled && agent->now.boot_ms >= pending->child.launched_ms + SLOW_MS;
    }
    return slow >= SLOW_MOST;
}

/* Sends as many requests as there is room for, with `most` starts at a time. Returns how long that will do. */
static uint64_t flush(struct agent *agent, size_t most)
{
    size_t starts = 0;
    uint64_t wake_ms = UINT64_MAX;
    for (const struct pending *pending = agent->children; pending != NULL; pending = pending->child.next) {
        uint64_t lapses_ms = pending->child.launched_ms + START_MS;
        if (!pending->child.has_started && agent->now.boot_ms < lapses_ms) {
            starts++;
            wake_ms = MIN(wake_ms, lapses_ms - agent->now.boot_ms);
        }
    }
    link_flush(agent->link, starts < most ? most - starts : 0);
    if (agent->stops) {
        link_hurry(agent->link);
    }
    return starts < most ? UINT64_MAX : wake_ms;
}

uint64_t dispatch_work(struct agent *agent)
{
    dispatch_plan(agent); /* first, so that no grant starts what is no longer wanted */
    handle_replies(agent);
    slots_assign(agent);
    bool is_throttled = is_overloaded(agent);
    link_suspend_waiting(agent->link, is_throttled);
    uint64_t wake_ms = UINT64_MAX;
    for (int i = 0; i < agent->job_state_count; i++) {
        struct job_state *job_state = agent->job_states[i];
        for (struct pending *pending = job_state->pendings, *next; pending != NULL; pending = next) {
            next = pending->next;
            job_state_order(job_state, &agent->now); /* each reply and each end may change who is the oldest */
            if (pending_is_idle(pending)) {
                uint64_t decided_ms = decide(agent, pending);
                wake_ms = MIN(wake_ms, decided_ms);
            }
        }
        wake_ms = MIN(wake_ms, job_state_wake_ms(job_state, &agent->now));
    }
    uint64_t flushed_ms = flush(agent, is_throttled ? 1 : STARTS_MOST);
    return MIN(wake_ms, flushed_ms);
}

bool dispatch_is_idle(const struct agent *agent)
{
    for (int i = 0; i < agent->job_state_count; i++) {
        for (const struct pending *pending = agent->job_states[i]->pendings; pending != NULL; pending = pending->next) {
            if (!agent->detaches || pending->child.pid == 0) {
                return false;
            }
        }
    }
    return true;
}
