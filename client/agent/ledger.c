/* The loop's side of sync: what is declared, and what the notices mean for the jobs. */
#include <search.h>
#include <stdlib.h>
#include <string.h>

#include "agent/agent.h"
#include "lib/acquire_body.h"
#include "lib/client.h"
#include "lib/result.h"
#include "time/duration.h"

enum { NOTICES_PER_TURN = 256 };

int agent_compare_job_states(const void *one, const void *other)
{
    return strcmp(((const struct job_state *)one)->schedule, ((const struct job_state *)other)->schedule);
}

struct job_state *agent_find_job_state(const struct agent *agent, const char *schedule)
{
    struct job_state key;
    key.schedule = (char *)schedule;
    struct job_state *const *found = tfind(&key, &agent->job_index, agent_compare_job_states);
    return found != NULL ? *found : NULL;
}

struct baton *agent_open_client(const struct agent *agent, struct baton_result *result)
{
    struct baton *client;
    struct baton_options options = config_client_options(agent->config);
    const char *timeout = getenv("BATON_TIMEOUT");
    if (timeout != NULL && timeout[0] != 0 && !duration_parse(timeout, &options.timeout_ms)) {
        (void)result_set(result, BATON_INVALID, "BATON_TIMEOUT requires a duration such as 10s, not \"%.100s\"",
                         timeout);
        return NULL;
    }
    return client_open_patient(&options, &client, result) == BATON_OK ? client : NULL;
}

/* ---- declaring ---- */

/* Without an answer to wait for, catch-ups go on. */
static void give_up(struct agent *agent, const char *why)
{
    log_event(&agent->log, LOG_WARNING, "timetables not declared", "reason", why, NULL);
    for (int i = 0; i < agent->job_state_count; i++) {
        job_state_declared(agent->job_states[i], 0);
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
        if (job_state->job == NULL) {
            continue;
        }
        const struct baton_timetable timetable = request_timetable(job_state->job);
        json_t *body = acquire_body_timetable(&timetable, config->holder);
        if (json_object_set_new(timetables, job_state->schedule,
                                json_pack("{s:o, s:I}", "body", body, "since_s", (json_int_t)job_state->since_s)) !=
            0) {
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
    for (struct pending *pending = job_state->pendings; pending != NULL; pending = pending->next) {
        if (pending->is_catch_up) {
            job_state->lacks_service = pending->was_refused = false;
        }
    }
    job_state_declared(job_state, notice->changed_age_ms >= 0 ? agent->now.wall_ms - notice->changed_age_ms : 0);
    if (notice->text[0] != 0) {
        firing_log_timetable(agent, job_state, notice->text);
    } else {
        job_state->has_timetable_warning = false;
    }
}

static void take_unavailable(struct agent *agent, const struct sync_notice *notice)
{
    log_event(&agent->log, LOG_DEBUG, "timetables not declared yet", "reason", notice->text, NULL);
    struct outcome outage = {.skip = SKIP_UNAVAILABLE};
    result_clean(outage.text, sizeof outage.text, notice->text);
    memcpy(outage.endpoint_error, notice->endpoint_error, sizeof outage.endpoint_error);
    for (int i = 0; i < agent->job_state_count; i++) {
        for (struct pending *pending = agent->job_states[i]->pendings; pending != NULL; pending = pending->next) {
            if (pending->is_catch_up) {
                firing_record_refusal(agent, pending, &outage);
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
    bool is_missed = strcmp(notice->state, "missed") == 0;
    log_event(&agent->log, LOG_WARNING, is_missed ? "firing missed" : "firing failed", "schedule", notice->schedule,
              "occurrence", notice->occurrence, "reason", notice->reason, "holder",
              notice->holder[0] != 0 ? notice->holder : NULL, "count",
              notice->count > 1 ? LOG_NUMBER(notice->count) : NULL, NULL);
    /* Only the service knows when a trigger's window began. That of a planned firing is for this host's clock. */
    struct pending *pending = job_state_find(job_state, notice->occurrence);
    if (pending != NULL && pending->is_trigger) {
        pending_cancel(pending, "the service closed it");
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
    } else if (notice->kind == SYNC_HISTORY) {
        job_state->known_since_s = notice->planned_s;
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
