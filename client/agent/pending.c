/* The timing rules of a pending firing (pending.h). */
#include "agent/pending.h"

#include <sys/param.h>

#include "agent/job_state.h"
#include "run/firing/times.h"

enum { SECOND_MS = 1000, ASKING_MS = 2000 };

/* Returns `jitter` plus `wait`. A job with both `only_if` and `skip_if` gets an extra CHECK_LIMIT_S, since each of the
 * two commands may use up its time limit before the lock request is sent. */
uint64_t pending_patience_ms(const struct config_job *job)
{
    const struct spec *spec = &job->spec;
    uint64_t checks_ms = spec->only_if != nullptr && spec->skip_if != nullptr ? (uint64_t)CHECK_LIMIT_S * SECOND_MS : 0;
    return spec->jitter_ms + spec->wait_ms + checks_ms;
}

struct firing_rules pending_rules(const struct config_job *job)
{
    const struct spec *spec = &job->spec;
    return (struct firing_rules){
        .has_timetable = true,
        .has_window = spec->window_ms != 0 && !spec->skips_if_blocked,
        .stands_by = true,
        .is_agent = true,
        .is_participant = spec->is_rolling,
        .has_constraints = spec_has_constraints(spec),
        .has_checks = spec_has_checks(spec),
        .has_stage = spec_has_stage(spec),
        .reports_stage = spec->stage != nullptr,
        .skips_overlap = spec_skips_overlap(spec),
        .attempts = spec->attempts,
        .retry_delay_ms = spec->retry_delay_ms,
        .wait_ms = spec->wait_ms,
        .jitter_ms = spec->jitter_ms,
        .pause_wait_ms = spec->is_rolling ? pending_patience_ms(job) : 0,
    };
}

void pending_apply_job(struct pending *pending, const struct config_job *job)
{
    struct firing *firing = &pending->firing;
    bool has_window = job->spec.window_ms != 0;
    bool had_constraints = firing->rules.has_constraints;
    firing->rules = pending_rules(job);
    /* Keep `has_constraints` set even if an edit has removed the constraints, because the service enforces them until
     * it gets the new declaration. */
    firing->rules.has_constraints |= had_constraints;
    /* A blocked trigger waits until its window ends, even with `if_blocked: skip` or `overlap: skip`. An operator has
     * asked for the trigger, and no later firing would make up for it. */
    if (pending->is_trigger) {
        firing->rules.wait_ms = MAX(job->spec.window_ms, PENDING_TRIGGER_WINDOW_MS);
        firing->rules.jitter_ms = 0;
        firing->rules.skips_overlap = false;
    }
    firing->due_ms = firing->planned_ms;
    firing->window_end_ms =
        has_window ? firing->planned_ms + (int64_t)job->spec.window_ms : pending->ends_s * SECOND_MS;
    firing->window_end_ms += firing->early_ms;
    firing->last_start_ms =
        has_window ? firing_times_last_start_ms(firing->window_end_ms, job->needs_ms) : firing->window_end_ms;
}

int64_t pending_start_within_ms(const struct pending *pending, const struct config_job *job)
{
    const struct firing *firing = &pending->firing;
    return config_job_follows_cluster_clock(job) ? firing->last_start_ms - firing->early_ms - firing->planned_ms : 0;
}

void pending_cancel(struct pending *pending, const char *reason)
{
    pending->cancelled_by = pending->cancelled_by != nullptr ? pending->cancelled_by : reason;
}

bool pending_is_running(const struct pending *pending)
{
    return pending->firing.state == FIRING_RUNNING;
}

bool pending_is_standby(const struct pending *pending)
{
    return !pending_is_running(pending) && (pending->was_refused || pending->is_accounted);
}

bool pending_is_given_up(const struct pending *pending)
{
    const struct outcome *attempt = &pending->child.attempt;
    if (!pending->firing.is_settled) {
        return false;
    }
    if (pending->was_refused) {
        /* The service does not record a request that it rejects as unauthorized or invalid. A rolling job's round then
         * still waits for this host, so the firing does not count as given up. */
        bool is_awaited = pending->firing.rules.is_participant &&
                          (pending->refusal.skip == SKIP_DENIED || pending->refusal.skip == SKIP_INVALID);
        return outcome_is_dropped(&pending->refusal) && !is_awaited && pending->cancelled_by == nullptr;
    }
    return attempt->has_run &&
           (attempt->run == RUN_REVOKED || (attempt->run == RUN_ABANDONED && pending->cancelled_by == nullptr));
}

/* Whether the firing is part of its job's *backlog*: the firings of the timetable that wait within an explicit
 * `window`, and run oldest first. A firing leaves the backlog if its refusal is specific to it (`is_conditional`), as
 * with a parent job, a check or a `limit`. The next firing may pass that condition, and must not be held up. */
static bool is_in_backlog(const struct pending *pending)
{
    return pending->firing.rules.has_window && !pending->is_trigger && pending->cancelled_by == nullptr &&
           !(pending->was_refused && pending->refusal.is_conditional);
}

struct pending *pending_predecessor(const struct pending *pending, const struct moment *now)
{
    for (struct pending *older = pending->job_state->pendings; older != pending; older = older->next) {
        if (is_in_backlog(older) && older->firing.is_blocked && firing_left_ms(&older->firing, now->wall_ms) > 0) {
            return is_in_backlog(pending) ? older : nullptr;
        }
    }
    return nullptr;
}

static struct firing_host host_of(const struct pending *pending, const struct moment *now)
{
    return (struct firing_host){.now = *now,
                                .is_cancelled = pending->cancelled_by != nullptr,
                                .is_held = pending->is_catch_up ||
                                           (pending->could_not_start && pending->job_state->cannot_start),
                                .is_behind = pending_predecessor(pending, now) != nullptr,
                                .slot = pending->slot};
}

struct firing_decision pending_decide(struct pending *pending, const struct firing_response *response,
                                      const struct moment *now)
{
    const struct firing_host host = host_of(pending, now);
    return firing_decide(&pending->firing, response, &host);
}

void pending_tell(struct pending *pending, enum firing_event event, const struct moment *now)
{
    (void)pending_decide(pending, &(struct firing_response){.event = event}, now);
}

bool pending_is_due(const struct pending *pending, const struct moment *now)
{
    const struct firing_host host = host_of(pending, now);
    return firing_is_due(&pending->firing, &host);
}

void pending_drop_key(struct pending *pending)
{
    config_close(pending->config);
    json_decref(pending->request.item.body);
    pending->config = nullptr;
    pending->job = nullptr;
    pending->request.item.body = nullptr;
}

/* Returns the delay before this host's first request for the firing. With a purely random delay, a host whose clock is
 * slightly fast would get the lock too often. So, except for a rolling job, a host that ran one of the last three
 * firings has a minimum delay, which is longer the more recent that run was. */
uint64_t pending_delay_ms(const struct pending *pending, const struct config_job *job, const char *holder,
                          unsigned recent_runs)
{
    const struct firing *firing = &pending->firing;
    uint64_t gap_ms = (uint64_t)(pending->ends_s * SECOND_MS - firing->planned_ms);
    uint64_t room_ms = MIN(gap_ms, firing_left_ms(firing, firing->planned_ms + firing->early_ms));
    uint64_t spread_ms = MIN(FIRING_SPREAD_MS, room_ms / 4);
    uint64_t jitter_ms = MIN(firing->rules.jitter_ms, room_ms - MIN(room_ms / 4, ASKING_MS));
    if (job->spec.is_rolling) {
        /* If the hosts of a rolling job take turns, they all draw the same jitter, and only a small spread differs.
         * Their requests must arrive together, because the service waits only a few seconds for the host whose turn is
         * next. */
        bool takes_turns =
            job->spec.constraints.parallel != BATON_PARALLEL_ALL || job->spec.constraints.group != nullptr;
        return firing_times_draw_ms(takes_turns ? "" : holder, job->spec.id, firing->name,
                                    MAX(jitter_ms, spread_ms) - spread_ms) +
               firing_times_draw_ms(holder, job->schedule, firing->name, spread_ms);
    }
    uint64_t percent = (recent_runs & 1) != 0 ? 80 : (recent_runs & 2) != 0 ? 55 : (recent_runs & 4) != 0 ? 30 : 0;
    uint64_t least_ms = spread_ms * percent / 100;
    return least_ms + firing_times_draw_ms(holder, job->schedule, firing->name, MAX(jitter_ms, spread_ms) - least_ms);
}

/* Returns the TTL for the firing's lock. For a job with a `window`, that is the rest of the window. The time already
 * passed is rounded down to whole seconds, so that a punctual start gets the window's full length. There are four
 * exceptions:
 * - A job's own `ttl` applies whatever the window. If it outlasts the window, the policy's maximum may shorten it.
 * - A rolling job ignores the window, since a dead host would keep its slot for the whole round.
 * - A job with several attempts and no `ttl` ignores it too, since another host needs time to take over.
 * - Without `ttl`, the TTL ends no later than the next firing, which a dead host's lock would otherwise block. It is
 *   still as long as the job needs. */
struct ttl pending_ttl(const struct pending *pending, const struct config_job *job, int64_t wall_ms)
{
    if (job->spec.window_ms == 0 || job->spec.is_rolling || (job->spec.ttl_ms == 0 && job->spec.attempts > 1)) {
        return (struct ttl){.ms = job->spec.ttl_ms};
    }
    int64_t late_ms = wall_ms - pending->firing.early_ms - pending->firing.planned_ms;
    uint64_t left_ms =
        late_ms > 0 ? job->spec.window_ms - (uint64_t)late_ms / SECOND_MS * SECOND_MS : job->spec.window_ms;
    if (job->spec.ttl_ms != 0) {
        return (struct ttl){.ms = job->spec.ttl_ms, .may_shorten = job->spec.ttl_ms > left_ms};
    }
    int64_t now_s = (pending->firing.planned_ms + MAX(late_ms, 0)) / SECOND_MS;
    int64_t next_s;
    if (!timetable_next(&job->timetable, now_s, &next_s)) {
        return (struct ttl){.ms = left_ms};
    }
    uint64_t least_ms = MAX(job->needs_ms, job->spec.estimate_ms == 0 ? RUN_TTL_MS : 0);
    uint64_t cut_ms = MAX((uint64_t)(next_s - now_s) * SECOND_MS, least_ms);
    return (struct ttl){.ms = MIN(cut_ms, left_ms), .may_adapt = cut_ms < left_ms};
}
