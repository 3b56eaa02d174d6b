/* Carries out the step that each pending firing's state calls for (run/firing/firing.h), without blocking. condition.c
 * runs the checks, the link sends the requests, and a `baton run` process takes over each grant. Their results go back
 * into the state machine as events. */
#include <string.h>
#include <sys/param.h>

#include "agent/agent.h"

/* A grant lapses unless its `baton run` confirms it within START_MS. On a busy host, more grants would only make all
 * confirmations late, so batched requests are held back while STARTS_MOST processes are starting. */
enum { STARTS_MOST = 64, START_MS = 5000 };
/* While SLOW_MOST or more processes have been confirming their grants for SLOW_MS, the host counts as overloaded, and
 * starts one process at a time. */
enum { SLOW_MOST = 8, SLOW_MS = START_MS / 2 };

/* ---- responses ---- */

/* Starts a `baton run` for the grant, or gives the grant back if the firing may not use it. An older firing of the same
 * job may still be waiting because it was refused. The grant suggests that the cause is gone, so the older firing is
 * told to request the lock again. */
static void handle_grant(struct agent *agent, struct pending *pending)
{
    struct pending *predecessor = pending_predecessor(pending, &agent->now);
    pending->slot = slots_admit(agent, pending) ? SLOT_FREE : SLOT_BUSY;
    pending_tell(pending, FIRING_GRANTED, &agent->now);
    if (predecessor != nullptr) {
        pending_tell(predecessor, FIRING_ASK_AGAIN, &agent->now);
    }
    if (pending->firing.state == FIRING_RETURNING) {
        request_return_grant(agent, pending);
    } else if (!child_start(agent, pending, nullptr)) {
        pending_tell(pending, FIRING_ERROR, &agent->now);
    }
}

static void handle_refusal(struct agent *agent, struct pending *pending)
{
    const struct decline decline = pending->firing.decline;
    const struct firing_response response = request_read_refusal(agent, pending);
    const struct firing_decision decision = pending_decide(pending, &response, &agent->now);
    if (response.event == FIRING_REFUSED && !decision.is_silent) {
        if (strcmp(response.result->blocked_by, "declined") == 0) {
            firing_record_decline(agent, pending, &decline);
        } else {
            request_log_refusal(agent, pending);
        }
    }
    if (decision.needs_new_key) {
        pending_drop_key(pending);
    }
}

static void handle_replies(struct agent *agent)
{
    for (struct link_request *request; (request = link_take(agent->link)) != nullptr;) {
        struct pending *pending = request->context;
        json_t *response = request->item.reply.response;
        visits_touch(&agent->visits, pending->job_state->index);
        if (pending->firing.state == FIRING_RETURNING) {
            pending_tell(pending, FIRING_HANDED_BACK, &agent->now);
            pending_drop_key(pending);
        } else if (!request->has_reply) {
            pending_tell(pending, FIRING_ABORTED, &agent->now);
        } else if (request->item.reply.result.status == BATON_OK) {
            handle_grant(agent, pending);
        } else {
            handle_refusal(agent, pending);
        }
        json_decref(response);
    }
}

/* Handles the exit of a child process, if it is a `baton run`. The firing's idempotency key is dropped, because a
 * request with the same key could get the same grant, and two processes must never share a grant. */
bool dispatch_reap(struct agent *agent, pid_t pid, int wait_status)
{
    struct pending *pending = agent->children;
    while (pending != nullptr && pending->child.pid != pid) {
        pending = pending->child.next;
    }
    if (pending != nullptr) {
        enum firing_event event = child_end(agent, pending, wait_status);
        if (event == FIRING_DECLINED) {
            condition_decline(agent, pending, &pending->child.decline);
        } else {
            pending_tell(pending, event, &agent->now);
        }
        if (pending->child.attempt.has_run) {
            obstacles_record_attempt(agent, pending->job_state->schedule, &pending->child.attempt);
        }
        pending_drop_key(pending);
    }
    return pending != nullptr;
}

/* ---- steps ---- */

static struct given_up_key key_of(const struct agent *agent, const struct pending *pending)
{
    return (struct given_up_key){agent->config->holder, pending->job_state->schedule, pending->firing.name,
                                 pending->planned_at_s};
}

static void cancel_if_given_up(struct agent *agent, struct pending *pending)
{
    bool is_new = pending->firing.state == FIRING_WAITING && pending->firing.heard_ms == 0 && !pending->is_accounted;
    if (is_new && given_up_has(&agent->given_up, key_of(agent, pending))) {
        log_event(&agent->log, LOG_DEBUG, "firing ignored, because this host has given it up", "schedule",
                  pending->job_state->schedule, "occurrence", pending->firing.name, nullptr);
        pending->is_accounted = true;
        pending_cancel(pending, "this host has given it up");
    }
}

/* Frees a firing that has reached FIRING_DONE. A firing that did not run here is normally counted as skipped, and may
 * be logged. If it was refused, the reason given is the last refusal, which is more useful than "the window has
 * ended". */
static void give_up(struct agent *agent, struct pending *pending)
{
    const struct job_state *job_state = pending->job_state;
    const struct outcome *refusal = &pending->refusal;
    enum outcome_skip reason = job_state->lacks_service ? SKIP_UNAVAILABLE : SKIP_WINDOW_OVER;
    const char *text = job_state->why;
    if (pending->was_refused) {
        reason = refusal->is_held_here ? SKIP_STILL_RUNNING : refusal->skip;
        text = refusal->is_held_here ? "" : refusal->text;
    } else if (pending->cancelled_by != nullptr || firing_left_ms(&pending->firing, agent->now.wall_ms) > 0) {
        reason = SKIP_OTHER;
        text = pending->cancelled_by != nullptr ? pending->cancelled_by : "baton run was stopped";
    }
    if (!pending->is_accounted && (!pending->was_refused || (outcome_is_dropped(refusal) && !refusal->is_drained))) {
        firing_log_drop(agent, pending, reason, text);
    }
    if (pending_is_given_up(pending)) {
        given_up_add(&agent->given_up, key_of(agent, pending), pending->firing.window_end_ms);
    }
    job_state_finish(pending, reason);
}

static void abort_step(struct agent *agent, struct pending *pending)
{
    if (pending->check != nullptr || pending->preparation != nullptr) {
        condition_stop(agent, pending);
    } else if (pending->child.pid != 0) {
        child_drain(pending);
    } else {
        link_cancel(agent->link, &pending->request);
    }
}

/* Aborts the firing's current step if it is no longer wanted. The process of a running command is left alone unless the
 * agent is stopping, since `child_drain` would also keep it from rerunning a failed command (the job's `retry` key). */
static void tend_step(struct agent *agent, struct pending *pending)
{
    pending_tell(pending, FIRING_NOTHING, &agent->now);
    enum firing_state state = pending->firing.state;
    if (state == FIRING_WITHDRAWING || (state == FIRING_ENDING && pending->cancelled_by != nullptr) ||
        (agent->stops && (state == FIRING_RUNNING || state == FIRING_RETURNING))) {
        abort_step(agent, pending);
    }
}

/* Begins the next step of a firing in FIRING_WAITING, if one is due. Returns the time until the firing needs the loop
 * again. */
static uint64_t begin_step(struct agent *agent, struct pending *pending)
{
    const struct firing_decision decision =
        pending_decide(pending, &(struct firing_response){.event = FIRING_NOTHING}, &agent->now);
    switch (pending->firing.state) {
    case FIRING_WAITING:
        return decision.ms;
    case FIRING_CHECKING:
        (decision.lacks_slot ? condition_decline_as_busy : condition_start)(agent, pending);
        break;
    case FIRING_ASKING:
    case FIRING_QUEUED:
        request_send(agent, pending, decision.ms);
        break;
    default:
        break;
    }
    return pending->firing.state == FIRING_WAITING ? 0 : UINT64_MAX;
}

/* If `pending` is due, but an older firing of the job is blocked and must run first (`pending_predecessor`), tells the
 * older firing to request the lock again. Its request then goes out first, so that it gets the grant. */
static void prompt_predecessor(const struct agent *agent, const struct pending *pending)
{
    struct pending *predecessor = pending_predecessor(pending, &agent->now);
    if (predecessor != nullptr && predecessor->firing.state == FIRING_WAITING && pending_is_due(pending, &agent->now)) {
        pending_tell(predecessor, FIRING_ASK_AGAIN, &agent->now);
    }
}

static uint64_t advance_job(struct agent *agent, struct job_state *job_state)
{
    uint64_t wake_ms = UINT64_MAX;
    for (struct pending *pending = job_state->pendings, *next; pending != nullptr; pending = next) {
        next = pending->next;
        if (pending->firing.state != FIRING_WAITING) {
            tend_step(agent, pending);
        }
        if (pending->firing.state == FIRING_WAITING) {
            uint64_t step_ms = begin_step(agent, pending);
            wake_ms = MIN(wake_ms, step_ms);
        }
        if (pending->firing.state == FIRING_DONE) {
            give_up(agent, pending);
        }
    }
    return MIN(wake_ms, job_state_wake_ms(job_state, &agent->now));
}

/* Whether a firing of the job depends on something that does not touch the job (agenda/visits.h): on its checks,
 * which are polled, or on the other jobs of its `limit`. */
static bool needs_every_visit(const struct job_state *job_state)
{
    const struct pending *pending = job_state->pendings;
    while (pending != nullptr && pending->check == nullptr && pending->preparation == nullptr &&
           !slots_concern(pending)) {
        pending = pending->next;
    }
    return pending != nullptr;
}

/* Advances the visited jobs, and returns the time until any job needs the loop again. */
static uint64_t advance_jobs(struct agent *agent)
{
    uint64_t wake_ms = UINT64_MAX;
    for (int i = visits_next(&agent->visits, 0); i < agent->job_state_count; i = visits_next(&agent->visits, i + 1)) {
        struct job_state *job_state = agent->job_states[i];
        uint64_t job_ms = advance_job(agent, job_state);
        wake_ms = MIN(wake_ms, job_ms);
        visits_end(&agent->visits, i, job_ms);
        if (needs_every_visit(job_state)) {
            visits_touch(&agent->visits, job_state->index);
        }
    }
    return MIN(wake_ms, visits_wait_ms(&agent->visits));
}

void dispatch_compare_clocks(struct agent *agent)
{
    int64_t cluster_ms = agent->booted_ms + (int64_t)agent->now.boot_ms;
    agent->early_ms = agent->booted_ms != 0 ? MAX(agent->now.wall_ms - cluster_ms, 0) : 0;
    visits_touch_all(&agent->visits);
}

static void follow_cluster_clock(struct agent *agent)
{
    bool has_changed = false;
    for (int i = visits_next(&agent->visits, 0); i < agent->job_state_count; i = visits_next(&agent->visits, i + 1)) {
        has_changed |= job_state_follow_cluster(agent->job_states[i], agent->early_ms, &agent->now);
    }
    if (has_changed) {
        firing_report_clock(agent, agent->early_ms);
    }
}

void dispatch_plan(struct agent *agent)
{
    follow_cluster_clock(agent);
    for (int i = visits_next(&agent->visits, 0); i < agent->job_state_count; i = visits_next(&agent->visits, i + 1)) {
        struct job_state *job_state = agent->job_states[i];
        int64_t dealt_to_s = job_state->dealt_to_s;
        for (struct job_state_miss miss; job_state_advance(job_state, &agent->now, &miss);) {
            firing_log_miss(agent, job_state, &miss);
            if (miss.reason == SKIP_MISSED) { /* the firing may still wait for a host, which only the ledger shows */
                sync_reread(agent->sync, job_state->schedule);
            }
        }
        if (job_state->dealt_to_s != dealt_to_s && job_state->job->legacy_id != nullptr) {
            /* The job is a crontab line that may have to run under the id that older releases gave it (legacy_ids.c).
             * Its new firing is held back until the sync thread has checked which id applies, so ask for that check. */
            sync_reconcile(agent->sync, job_state->schedule);
        }
        job_state_cancel_surplus(job_state);
        for (struct pending *pending = job_state->pendings; pending != nullptr; pending = pending->next) {
            if (agent->stops) {
                pending_cancel(pending, "the agent is stopping");
            }
            cancel_if_given_up(agent, pending);
            condition_poll(agent, pending);
            prompt_predecessor(agent, pending);
        }
    }
}

static bool is_overloaded(const struct agent *agent)
{
    size_t slow = 0;
    for (const struct pending *pending = agent->children; pending != nullptr; pending = pending->child.next) {
        slow += pending->child.is_confirming && agent->now.boot_ms >= pending->child.launched_ms + SLOW_MS;
    }
    return slow >= SLOW_MOST;
}

/* Lets the link send queued requests, but no more than would bring the number of starting `baton run` processes to
 * `most`. If `most` are starting already, returns the time until the oldest has had START_MS and stops counting as
 * starting. Otherwise returns UINT64_MAX. */
static uint64_t flush(struct agent *agent, size_t most)
{
    size_t starts = 0;
    uint64_t wake_ms = UINT64_MAX;
    for (const struct pending *pending = agent->children; pending != nullptr; pending = pending->child.next) {
        uint64_t lapses_ms = pending->child.launched_ms + START_MS;
        if (pending->firing.state == FIRING_STARTING && agent->now.boot_ms < lapses_ms) {
            starts++;
            wake_ms = MIN(wake_ms, lapses_ms - agent->now.boot_ms);
        }
    }
    link_flush(agent->link, starts < most ? most - starts : 0);
    return starts < most ? UINT64_MAX : wake_ms;
}

uint64_t dispatch_work(struct agent *agent)
{
    dispatch_plan(agent); /* first, so that no grant starts a firing that is about to be cancelled */
    if (agent->stops) {
        link_stop(agent->link);
    }
    handle_replies(agent);
    slots_assign(agent);
    bool is_throttled = is_overloaded(agent);
    link_suspend_waiting(agent->link, is_throttled);
    uint64_t wake_ms = advance_jobs(agent);
    uint64_t flushed_ms = flush(agent, is_throttled ? 1 : STARTS_MOST);
    if (given_up_take_change(&agent->given_up, agent->now.wall_ms)) {
        state_writer_put(&agent->given_up_writer, agent->given_up.path, agent->given_up.firings);
    }
    return MIN(wake_ms, flushed_ms);
}

bool dispatch_is_idle(const struct agent *agent)
{
    if (!agent->detaches && agent->children != nullptr) {
        return false;
    }
    for (int i = 0; i < agent->job_state_count; i++) {
        for (const struct pending *pending = agent->job_states[i]->pendings; pending != nullptr;
             pending = pending->next) {
            if (!agent->detaches || pending->child.pid == 0) {
                return false;
            }
        }
    }
    return true;
}
