/* Applies the *notices* of the sync thread, which talks to the service in the background (sync/sync.h). Most concern
 * one job: the result of declaring its timetable to the service, a firing that is still open or that the service has
 * closed, or a trigger. */
#include <string.h>

#include "agent/agent.h"
#include "lib/result.h"

enum { NOTICES_PER_TURN = 256 };

static void handle_declared(struct agent *agent, struct job_state *job_state, const struct sync_notice *notice)
{
    for (struct pending *pending = job_state->pendings; pending != nullptr; pending = pending->next) {
        if (pending->is_catch_up) {
            job_state->lacks_service = pending->was_refused = false;
        }
    }
    job_state->is_accepted = job_state->is_accepted || notice->is_accepted;
    int64_t changed_ms =
        notice->changed_age_ms >= 0 ? agent->now.wall_ms - job_state->early_ms - notice->changed_age_ms : 0;
    for (struct job_state_miss miss; job_state_declared(job_state, changed_ms, &miss);) {
        firing_log_miss(agent, job_state, &miss);
    }
    if (notice->text[0] != 0) {
        firing_log_timetable(agent, job_state, notice->text);
    } else {
        job_state->has_timetable_warning = false;
    }
}

static void handle_unavailable(struct agent *agent, const struct sync_notice *notice)
{
    log_event(&agent->log, LOG_DEBUG, "timetables not declared yet", "reason", notice->text, nullptr);
    struct outcome outage = {.skip = SKIP_UNAVAILABLE};
    result_clean(outage.text, sizeof outage.text, notice->text);
    memcpy(outage.endpoint_error, notice->endpoint_error, sizeof outage.endpoint_error);
    for (int i = 0; i < agent->job_state_count; i++) {
        for (struct pending *pending = agent->job_states[i]->pendings; pending != nullptr; pending = pending->next) {
            if (pending->is_catch_up) {
                firing_record_refusal(agent, pending, &outage);
                visits_touch(&agent->visits, pending->job_state->index);
            }
        }
    }
}

static enum job_state_progress progress_of(const struct sync_notice *notice)
{
    if (notice->attempts > 0 || strcmp(notice->state, "running") == 0 ||
        strcmp(notice->reason, "could_not_start") == 0) {
        return JOB_STATE_ATTEMPTED;
    }
    if (strcmp(notice->reason, "service_down") == 0) {
        return JOB_STATE_SERVICE_DOWN;
    }
    if (notice->awaits_reboot || strcmp(notice->reason, "rebooting") == 0) {
        return JOB_STATE_REBOOTING;
    }
    if (strcmp(notice->reason, "skipped") == 0) {
        return JOB_STATE_SKIPPED;
    }
    /* The reason `frozen` means that either this job or a parent is paused. Only for a parent does the service add a
     * message, so without a message the job itself is paused. */
    if (strcmp(notice->reason, "frozen") == 0 && !notice->has_message) {
        return JOB_STATE_PAUSED;
    }
    if (strcmp(notice->reason, "previous_running") == 0 || strcmp(notice->reason, "cooling_down") == 0) {
        return JOB_STATE_BLOCKED;
    }
    if (strcmp(notice->reason, "drained") == 0 || strcmp(notice->reason, "declined") == 0) {
        return JOB_STATE_REFUSED;
    }
    bool is_unasked = strcmp(notice->reason, "nobody_asked") == 0 || notice->reason[0] == 0;
    return is_unasked ? JOB_STATE_UNASKED : JOB_STATE_WAITING;
}

static void handle_closed(struct agent *agent, struct job_state *job_state, const struct sync_notice *notice)
{
    bool is_missed = strcmp(notice->state, "missed") == 0;
    bool is_skipped = strcmp(notice->reason, "skipped") == 0;
    bool is_superseded = strcmp(notice->reason, "rebooting") == 0 && job_state->job->spec.window_ms == 0;
    log_event(&agent->log, is_skipped || is_superseded ? LOG_DEBUG : LOG_WARNING,
              is_skipped  ? "firing skipped"
              : is_missed ? "firing missed"
                          : "firing failed",
              "schedule", notice->schedule, "occurrence", notice->occurrence, "reason", notice->reason, "holder",
              notice->holder[0] != 0 ? notice->holder : nullptr, "count",
              notice->count > 1 ? LOG_NUMBER(notice->count) : nullptr, "hint",
              strcmp(notice->reason, "frozen") == 0 ? "baton resume ends a pause" : nullptr, nullptr);
    /* This host's window may end later than the service's, as after an edit of `window` or `cron`. Status now advises a
     * rerun, so a late start would run the job twice. The process of a planned firing may still be reporting a result,
     * and is left alone. */
    struct pending *pending = job_state_find(job_state, notice->occurrence);
    if (pending != nullptr && (pending->is_trigger || pending->child.pid == 0)) {
        pending_cancel(pending, "the service closed it");
    }
}

static void handle_notice(struct agent *agent, const struct sync_notice *notice)
{
    struct job_state *job_state = agent_find_job_state(agent, notice->schedule);
    if (job_state != nullptr) {
        visits_touch(&agent->visits, job_state->index);
    }
    if (notice->kind == SYNC_WARNING || notice->kind == SYNC_INFO) {
        log_event(&agent->log, notice->kind == SYNC_INFO ? LOG_INFO : LOG_WARNING, notice->message, "schedule",
                  result_nonempty(notice->schedule), "reason", result_nonempty(notice->text), nullptr);
    } else if (notice->kind == SYNC_UNAVAILABLE) {
        handle_unavailable(agent, notice);
    } else if (notice->kind == SYNC_CLOCK) {
        agent->booted_ms = notice->booted_ms;
        dispatch_compare_clocks(agent);
        dispatch_plan(agent); /* update the plan before any notices of open firings are handled */
    } else if (notice->kind == SYNC_TURN && !agent->stops) {
        agent_resume_turn(agent, notice->text);
    } else if (notice->kind == SYNC_RESTORED) {
        log_event(&agent->log, LOG_INFO, "the service was restored, declaring timetables again", nullptr);
        for (int i = 0; i < agent->job_state_count; i++) {
            memset(agent->job_states[i]->triggers, 0, sizeof agent->job_states[i]->triggers);
        }
    } else if (job_state == nullptr || job_state->job == nullptr) {
        return;
    } else if (notice->kind == SYNC_DECLARED) {
        handle_declared(agent, job_state, notice);
    } else if (notice->kind == SYNC_HISTORY) {
        job_state->known_since_s = notice->planned_s;
    } else if (notice->kind == SYNC_CLOSED) {
        handle_closed(agent, job_state, notice);
    } else if (notice->kind == SYNC_OPEN && !agent->stops) {
        job_state_resume(job_state, notice->planned_s, progress_of(notice), &agent->now);
    } else if (notice->kind == SYNC_TRIGGERED && !agent->stops) {
        bool is_rerun = notice->rerun_of_s != 0;
        job_state_trigger(job_state, notice->occurrence, is_rerun ? notice->rerun_of_s : notice->planned_s, is_rerun,
                          &agent->now);
    }
}

void agent_read_notices(struct agent *agent)
{
    struct sync_notice notice;
    for (int i = 0; i < NOTICES_PER_TURN && sync_read(agent->sync, &notice); i++) {
        if (notice.kind == SYNC_LEGACY_ID) {
            legacy_ids_set(agent, notice.schedule, notice.count > 0);
            agent->watch.has_other_ids = true;
        } else {
            handle_notice(agent, &notice);
        }
    }
}
