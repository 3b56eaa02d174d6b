/* The loop's side of sync: what is declared, and what the notices mean for the jobs. */
#include <search.h>
#include <stdlib.h>
#include <string.h>

#include "agent/agent.h"
#include "lib/acquire_body.h"
#include "lib/client.h"
#include "lib/result.h"
#include "time/duration.h"

enum {
    NOTICES_PER_TURN = 256,
    /* The service's limits. */
    HEARTBEAT_JOBS_MAX = 10000,
    HEARTBEAT_ID_BYTES_MAX = 400 << 10,
    SOURCE_BYTES_MAX = 256,
};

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
    if (client_open_patient(&options, &client, result) != BATON_OK) {
        return NULL;
    }
    result_clean(client->credentials_hint, sizeof client->credentials_hint, agent->config->client_file.why);
    return client;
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

/* "FILE:LINE". A long path loses its beginning. */
static json_t *source_render(const struct config_job *job)
{
    enum { PATH_BYTES_MAX = SOURCE_BYTES_MAX - sizeof ":2147483647" };
    char path[PATH_BYTES_MAX + 1];
    size_t len = strlen(job->file->absolute);
    result_clean(path, sizeof path, job->file->absolute + (len > PATH_BYTES_MAX ? len - PATH_BYTES_MAX : 0));
    result_make_utf8(path);
    return job->line > 0 ? json_sprintf("%s:%d", path, job->line) : json_string(path);
}

/* An entry of sync_configure's `timetables`. Its details are always there, so that one that left the file is cleared. */
static json_t *declaration_render(const struct agent *agent, const struct job_state *job_state)
{
    const struct config_job *job = job_state->job;
    const struct baton_timetable timetable = request_timetable(job);
    const char *description = job->description != NULL ? job->description : "";
    size_t len = strlen(description);
    while (len > 0 && description[len - 1] == '\n') { /* of a YAML block */
        len--;
    }
    json_t *entry =
        json_pack("{s:o, s:I, s:{s:I, s:s%, s:o}}", "body", acquire_body_timetable(&timetable, agent->config->holder),
                  "since_s", (json_int_t)job_state->since_s, "details", "estimated_duration_ms",
                  (json_int_t)job->estimate_ms, "description", description, len, "source", source_render(job));
    /* An old service gets the body without the details. It must reject a job whose constraints it cannot enforce. */
    json_t *part = json_object_get(entry, config_job_has_constraints(job) ? "body" : "details");
    if (json_object_set_new(part, "constraints", acquire_body_constraints(&job->constraints)) != 0) {
        json_decref(entry);
        return NULL;
    }
    return entry;
}

/* NULL: no memory. */
static json_t *timetables_render(const struct agent *agent)
{
    json_t *timetables = json_object();
    for (int i = 0; i < agent->job_state_count; i++) {
        const struct job_state *job_state = agent->job_states[i];
        if (job_state->job != NULL &&
            json_object_set_new(timetables, job_state->schedule, declaration_render(agent, job_state)) != 0) {
            json_decref(timetables);
            return NULL;
        }
    }
    return timetables;
}

/* The full form of a heartbeat, with as many jobs as fit. */
static json_t *heartbeat_render(struct agent *agent, json_t *timetables)
{
    const struct config *config = agent->config;
    json_t *ids = json_array();
    size_t bytes = 0;
    for (void *at = json_object_iter(timetables); at != NULL; at = json_object_iter_next(timetables, at)) {
        bytes += strlen(json_object_iter_key(at)) + 1;
        if (bytes > HEARTBEAT_ID_BYTES_MAX || json_array_size(ids) == HEARTBEAT_JOBS_MAX) {
            log_event(&agent->log, LOG_WARNING, "too many jobs for a heartbeat", "listed",
                      LOG_NUMBER((int64_t)json_array_size(ids)), "reason",
                      "all jobs run, but baton hosts and the state no_host leave out the others: split the file", NULL);
            break;
        }
        (void)json_array_append_new(ids, json_string(json_object_iter_key(at)));
    }
    return json_pack("{s:s, s:s, s:s, s:I, s:o, s:o}", "host", config->holder, "agent", config->name, "version",
                     BATON_VERSION, "forget_after_ms", (json_int_t)config->forget_after_ms, "jobs", ids, "cannot_start",
                     obstacles_list(agent));
}

void ledger_declare(struct agent *agent)
{
    struct baton_result result;
    struct baton *client = agent_open_client(agent, &result);
    if (client == NULL) {
        give_up(agent, result.text);
        return;
    }
    json_t *timetables = timetables_render(agent);
    if (!sync_configure(agent->sync, client, timetables, heartbeat_render(agent, timetables))) {
        give_up(agent, "out of memory");
    }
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
    if (strcmp(notice->reason, "skipped") == 0) {
        return JOB_STATE_SKIPPED;
    }
    bool is_unasked = strcmp(notice->reason, "nobody_asked") == 0 || notice->reason[0] == 0;
    return is_unasked ? JOB_STATE_UNASKED : JOB_STATE_REFUSED;
}

static void take_closed(struct agent *agent, struct job_state *job_state, const struct sync_notice *notice)
{
    bool is_missed = strcmp(notice->state, "missed") == 0;
    bool is_skipped = strcmp(notice->reason, "skipped") == 0;
    log_event(&agent->log, is_skipped ? LOG_DEBUG : LOG_WARNING,
              is_skipped  ? "firing skipped"
              : is_missed ? "firing missed"
                          : "firing failed",
              "schedule", notice->schedule, "occurrence", notice->occurrence, "reason", notice->reason, "holder",
              notice->holder[0] != 0 ? notice->holder : NULL, "count",
              notice->count > 1 ? LOG_NUMBER(notice->count) : NULL, "hint",
              strcmp(notice->reason, "frozen") == 0 ? "baton resume ends a pause" : NULL, NULL);
    /* Only the service knows when a trigger's window began. That of a planned firing is for this host's clock. */
    struct pending *pending = job_state_find(job_state, notice->occurrence);
    if (pending != NULL && pending->is_trigger) {
        pending_cancel(pending, "the service closed it");
    }
}

static void take_notice(struct agent *agent, const struct sync_notice *notice)
{
    struct job_state *job_state = agent_find_job_state(agent, notice->schedule);
    if (notice->kind == SYNC_WARNING || notice->kind == SYNC_INFO) {
        log_event(&agent->log, notice->kind == SYNC_INFO ? LOG_INFO : LOG_WARNING, notice->message, "schedule",
                  result_nonempty(notice->schedule), "reason", result_nonempty(notice->text), NULL);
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
    } else if (notice->kind == SYNC_FINISHED && job_state->job->is_rolling) {
        job_state->recent_runs |= 1;
    } else if (notice->kind == SYNC_CLOSED) {
        take_closed(agent, job_state, notice);
    } else if (notice->kind == SYNC_OPEN && !agent->stops) {
        job_state_resume(job_state, notice->planned_s, progress_of(notice), &agent->now);
    } else if (notice->kind == SYNC_TRIGGERED && !agent->stops) {
        struct pending *pending = job_state_trigger(job_state, notice->occurrence, &agent->now);
        if (pending != NULL) {
            pending->firing.is_rerun = notice->rerun_of_s != 0;
            pending->planned_at_s = notice->rerun_of_s != 0 ? notice->rerun_of_s : notice->planned_s;
        }
    }
}

void ledger_take_notices(struct agent *agent)
{
    struct sync_notice notice;
    for (int i = 0; i < NOTICES_PER_TURN && sync_read(agent->sync, &notice); i++) {
        take_notice(agent, &notice);
    }
}
