/* The loop's side of sync: what is declared, and what the notices mean for the jobs. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "agent/agent.h"

enum { NOTICES_PER_TURN = 256 };

/* ---- declaring ---- */

static json_t *timetable_render(const struct config_job *job, const char *holder)
{
    json_t *body = json_pack("{s:s, s:I, s:I}", "holder", holder, "max_attempts", (json_int_t)job->attempts,
                             "retry_delay_ms", (json_int_t)job->retry_delay_ms);
    if (job->timetable.every_s != 0) {
        (void)json_object_set_new(body, "every_ms", json_integer(job->timetable.every_s * 1000));
    } else {
        (void)json_object_set_new(body, "cron", json_string(job->cron));
        (void)json_object_set_new(body, "timezone", json_string(job->timetable.zone->name));
    }
    if (job->window_ms != 0) {
        (void)json_object_set_new(body, "window_ms", json_integer((json_int_t)job->window_ms));
    }
    return body;
}

/* Without an answer to wait for, catch-ups go on. */
static void give_up(struct agent *agent, const char *why)
{
    log_event(&agent->log, LOG_WARNING, "timetables not declared", "reason", why, NULL);
    for (int i = 0; i < agent->job_state_count; i++) {
        job_state_declared(agent->job_states[i], INT64_MIN);
    }
}

void ledger_declare(struct agent *agent)
{
    const struct config *config = agent->config;
    struct baton_result result;
    struct baton *client = agent_open_client(agent, &result);
    if (client == NULL) {
        give_up(agent, result.text);
        return;
    }
    json_t *timetables = json_object();
    for (int i = 0; i < agent->job_state_count; i++) {
        const struct job_state *job_state = agent->job_states[i];
        if (job_state->job != NULL &&
            json_object_set_new(timetables, job_state->schedule,
                                json_pack("{s:o, s:I}", "body", timetable_render(job_state->job, config->holder),
                                          "since_s", (json_int_t)job_state->since_s)) != 0) {
            json_decref(timetables);
            baton_close(client);
            give_up(agent, "out of memory");
            return;
        }
    }
    sync_configure(agent->sync, client, timetables);
}

/* ---- notices ---- */

static void take_declared(struct agent *agent, struct job_state *job_state, const struct sync_notice *notice)
{
    if (job_state_count(job_state, FIRING_HELD) > 0) {
        job_state->lacks_service = false;
    }
    job_state_declared(job_state,
                       notice->changed_age_ms >= 0 ? agent->now.wall_ms - notice->changed_age_ms : INT64_MIN);
    if (notice->text[0] != 0) {
        firing_log_timetable(agent, job_state, notice->text);
    } else {
        job_state->has_timetable_warning = false;
    }
}

static void take_unavailable(struct agent *agent, const struct sync_notice *notice)
{
    log_event(&agent->log, LOG_DEBUG, "timetables not declared yet", "reason", notice->text, NULL);
    for (int i = 0; i < agent->job_state_count; i++) {
        struct job_state *job_state = agent->job_states[i];
        for (const struct firing *firing = job_state->firings; firing != NULL; firing = firing->next) {
            if (firing->phase == FIRING_HELD && !job_state->lacks_service) {
                firing_log_unavailable(agent, job_state, firing->occurrence, notice->text);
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
    bool is_unasked = strcmp(notice->reason, "nobody_asked") == 0 || notice->reason[0] == 0;
    return is_unasked ? JOB_STATE_UNASKED : JOB_STATE_REFUSED;
}

static void take_closed(struct agent *agent, struct job_state *job_state, const struct sync_notice *notice)
{
    char count[24];
    (void)snprintf(count, sizeof count, "%" PRIu64, notice->count);
    bool is_missed = strcmp(notice->state, "missed") == 0;
    log_event(&agent->log, LOG_WARNING, is_missed ? "firing missed" : "firing failed", "schedule", notice->schedule,
              "occurrence", notice->occurrence, "reason", notice->reason, "holder",
              notice->holder[0] != 0 ? notice->holder : NULL, "count", notice->count > 1 ? count : NULL, NULL);
    /* Only the service knows when a trigger's window began. That of a planned firing is for this host's clock. */
    struct firing *firing = job_state_find(job_state, notice->occurrence);
    if (firing != NULL && firing->is_trigger) {
        firing->is_cancelled = true;
    }
}

static void take_notice(struct agent *agent, const struct sync_notice *notice)
{
    struct job_state *job_state = agent_find_job_state(agent, notice->schedule);
    if (notice->kind == SYNC_WARNING) {
        log_event(&agent->log, LOG_WARNING, notice->message, "schedule",
                  notice->schedule[0] != 0 ? notice->schedule : NULL, "reason", notice->text, NULL);
    } else if (notice->kind == SYNC_UNAVAILABLE) {
        take_unavailable(agent, notice);
    } else if (notice->kind == SYNC_RESTORED) {
        log_event(&agent->log, LOG_INFO, "the service was restored, declaring timetables again", NULL);
        for (int i = 0; i < agent->job_state_count; i++) {
            memset(agent->job_states[i]->triggers, 0, sizeof agent->job_states[i]->triggers);
        }
    } else if (job_state == NULL || job_state->job == NULL) {
        return;
    } else if (notice->kind == SYNC_DECLARED) {
        take_declared(agent, job_state, notice);
    } else if (notice->kind == SYNC_CLOSED) {
        take_closed(agent, job_state, notice);
    } else if (notice->kind == SYNC_OPEN && !agent->stops) {
        job_state_resume(job_state, notice->planned_s, progress_of(notice), &agent->now);
    } else if (notice->kind == SYNC_TRIGGERED && !agent->stops) {
        job_state_trigger(job_state, notice->occurrence, &agent->now);
    }
}

void ledger_take_notices(struct agent *agent)
{
    struct sync_notice notice;
    for (int i = 0; i < NOTICES_PER_TURN && sync_read(agent->sync, &notice); i++) {
        take_notice(agent, &notice);
    }
}
