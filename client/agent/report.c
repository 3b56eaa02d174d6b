/* Renders the agent's monitoring pages: /health for people and probes, and /metrics for Prometheus. */
#include <inttypes.h>
#include <jansson.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "agent/agent.h"
#include "base/clock.h"

/* Whether monitoring shows the firing as running. That is so while its command runs. It is also so while the lock is
 * being requested or the command is being started, but not if the request waits in the service's queue, or if the
 * firing has already had a refusal or an attempt. */
static bool is_running(const struct pending *pending)
{
    enum firing_state state =
        pending != nullptr && !pending_is_standby(pending) ? pending->firing.state : FIRING_WAITING;
    return state == FIRING_ASKING || state == FIRING_STARTING || state == FIRING_RUNNING;
}

static int progress_of(const struct pending *pending)
{
    return pending_is_running(pending) ? 3 : is_running(pending) ? 2 : pending_is_standby(pending) ? 1 : 0;
}

/* Returns the job's pending firing that has made the most progress, or NULL if it has none. */
static const struct pending *foremost(const struct job_state *job_state)
{
    const struct pending *found = job_state->pendings;
    for (const struct pending *pending = found; pending != nullptr; pending = pending->next) {
        found = progress_of(pending) > progress_of(found) ? pending : found;
    }
    return found;
}

/* ---- /health ---- */

static json_t *instant_or_null(bool is_known, int64_t at_s)
{
    char text[32];
    clock_format_s(at_s, text);
    return is_known ? json_string(text) : json_null();
}

static json_t *job_render(const struct job_state *job_state)
{
    const struct pending *pending = foremost(job_state);
    const char *state = pending == nullptr ? "idle" : is_running(pending) ? "running" : "waiting";
    return json_pack("{s:s, s:s, s:s?, s:i, s:o, s:s?, s:o, s:o}", //
                     "schedule", job_state->schedule, "state", state, "occurrence",
                     pending != nullptr ? pending->firing.name : nullptr, "standbys",
                     job_state_count(job_state, pending_is_standby), "next_at",
                     instant_or_null(job_state->job != nullptr && job_state->has_next, job_state->next_s),
                     "last_outcome", job_state->has_run ? outcome_run_names[job_state->last_run] : nullptr,
                     "last_ended_at", instant_or_null(job_state->has_run, job_state->last_end_s), "last_success_at",
                     instant_or_null(job_state->last_success_s != 0, job_state->last_success_s));
}

/* Returns the reasons why the agent is degraded, as an array of sentences. A failing job does not affect the agent's
 * health. */
static json_t *reasons_render(const struct agent *agent)
{
    json_t *reasons = json_array();
    char text[CONFIG_WHY_BYTES + 64];
    if (agent->refused[0] != 0) {
        (void)snprintf(text, sizeof text, "the configuration was rejected, and the previous one is active: %s",
                       agent->refused);
        (void)json_array_append_new(reasons, json_string(text));
    }
    if (agent->host_files.credentials_fault[0] != 0) {
        (void)json_array_append_new(reasons, json_string(agent->host_files.credentials_fault));
    }
    for (int i = 0; i < agent->job_state_count; i++) {
        if (agent->job_states[i]->lacks_service) {
            (void)snprintf(text, sizeof text, "schedule %s: lock service unavailable: %s",
                           agent->job_states[i]->schedule, agent->job_states[i]->why);
            (void)json_array_append_new(reasons, json_string(text));
        }
    }
    return reasons;
}

static char *health_render(const struct agent *agent)
{
    json_t *jobs = json_array();
    for (int i = 0; i < agent->job_state_count; i++) {
        (void)json_array_append_new(jobs, job_render(agent->job_states[i]));
    }
    json_t *reasons = reasons_render(agent);
    const char *status = agent->stops ? "stopping" : json_array_size(reasons) > 0 ? "degraded" : "ok";
    json_t *health = json_pack("{s:s, s:s, s:s, s:I, s:o, s:o, s:o}", //
                               "status", status, "holder", agent->config->holder, "version", BATON_VERSION, "uptime_ms",
                               (json_int_t)(agent->now.boot_ms - agent->began.boot_ms), "config_loaded_at",
                               instant_or_null(true, agent->loaded_s), "reasons", reasons, "jobs", jobs);
    char *text = json_dumps(health, JSON_INDENT(2) | JSON_PRESERVE_ORDER);
    json_decref(health);
    return text;
}

/* ---- /metrics ---- */

/* A metric family with samples for each job. The `schedule` label needs no escaping, since a schedule id can contain
 * neither quotes nor backslashes. */
struct family {
    const char *name; /* without the prefix "baton_agent_" */
    const char *type;
    const char *help;
    void (*print)(FILE *out, const char *name, const struct job_state *job_state);
};

static void print_runs(FILE *out, const char *name, const struct job_state *job_state)
{
    for (int i = 0; i < RUN_KINDS; i++) {
        (void)fprintf(out, "baton_agent_%s{schedule=\"%s\",outcome=\"%s\"} %" PRIu64 "\n", name, job_state->schedule,
                      outcome_run_names[i], job_state->runs[i]);
    }
}

static void print_skips(FILE *out, const char *name, const struct job_state *job_state)
{
    for (int i = 0; i < SKIP_KINDS; i++) {
        (void)fprintf(out, "baton_agent_%s{schedule=\"%s\",reason=\"%s\"} %" PRIu64 "\n", name, job_state->schedule,
                      outcome_skip_names[i], job_state->skips[i]);
    }
}

static void print_last_outcome(FILE *out, const char *name, const struct job_state *job_state)
{
    for (int i = 0; job_state->has_run && i < RUN_KINDS; i++) {
        (void)fprintf(out, "baton_agent_%s{schedule=\"%s\",outcome=\"%s\"} %d\n", name, job_state->schedule,
                      outcome_run_names[i], i == (int)job_state->last_run);
    }
}

static void print_value(FILE *out, const char *name, const struct job_state *job_state, int64_t value)
{
    (void)fprintf(out, "baton_agent_%s{schedule=\"%s\"} %" PRId64 "\n", name, job_state->schedule, value);
}

static void print_running(FILE *out, const char *name, const struct job_state *job_state)
{
    print_value(out, name, job_state, is_running(foremost(job_state)));
}

static void print_standbys(FILE *out, const char *name, const struct job_state *job_state)
{
    print_value(out, name, job_state, job_state_count(job_state, pending_is_standby));
}

static void print_next(FILE *out, const char *name, const struct job_state *job_state)
{
    if (job_state->job != nullptr && job_state->has_next) {
        print_value(out, name, job_state, job_state->next_s);
    }
}

static void print_last_success(FILE *out, const char *name, const struct job_state *job_state)
{
    if (job_state->last_success_s != 0) {
        print_value(out, name, job_state, job_state->last_success_s);
    }
}

static void print_last_duration(FILE *out, const char *name, const struct job_state *job_state)
{
    if (job_state->has_run) {
        (void)fprintf(out, "baton_agent_%s{schedule=\"%s\"} %.3f\n", name, job_state->schedule,
                      (double)job_state->last_duration_ms / 1000);
    }
}

static const struct family families[] = {
    {"runs_total", "counter", "Commands started on this host, by outcome.", print_runs},
    {"skips_total", "counter", "Firings not started on this host, by reason.", print_skips},
    {"running", "gauge", "1 while the command runs on this host, or its lock is being acquired.", print_running},
    {"standbys", "gauge", "Firings that this host stands by for.", print_standbys},
    {"next_firing_timestamp_seconds", "gauge", "The planned instant of the next firing.", print_next},
    {"last_outcome", "gauge", "1 for the outcome of the last run on this host.", print_last_outcome},
    {"last_success_timestamp_seconds", "gauge", "Unix time of the last successful run on this host.",
     print_last_success},
    {"last_run_duration_seconds", "gauge", "Duration of the last run, including retries.", print_last_duration},
};

static void print_agent(FILE *out, const struct agent *agent)
{
    (void)fprintf(out,
                  "# HELP baton_agent_build_info The running version.\n"
                  "# TYPE baton_agent_build_info gauge\n"
                  "baton_agent_build_info{version=\"%s\"} 1\n"
                  "# HELP baton_agent_start_time_seconds When the agent was started.\n"
                  "# TYPE baton_agent_start_time_seconds gauge\n"
                  "baton_agent_start_time_seconds %" PRId64 "\n"
                  "# HELP baton_agent_config_last_reload_successful 0 while the file is rejected and the previous one "
                  "is active.\n"
                  "# TYPE baton_agent_config_last_reload_successful gauge\n"
                  "baton_agent_config_last_reload_successful %d\n"
                  "# HELP baton_agent_config_loaded_timestamp_seconds When the active configuration was loaded.\n"
                  "# TYPE baton_agent_config_loaded_timestamp_seconds gauge\n"
                  "baton_agent_config_loaded_timestamp_seconds %" PRId64 "\n",
                  BATON_VERSION, agent->began.wall_ms / 1000, agent->refused[0] == 0, agent->loaded_s);
}

static char *metrics_render(const struct agent *agent)
{
    char *text = nullptr;
    size_t len;
    FILE *out = open_memstream(&text, &len);
    if (out == nullptr) {
        return nullptr;
    }
    print_agent(out, agent);
    for (size_t i = 0; i < _Countof(families); i++) {
        const struct family *family = &families[i];
        (void)fprintf(out, "# HELP baton_agent_%s %s\n# TYPE baton_agent_%s %s\n", family->name, family->help,
                      family->name, family->type);
        for (int j = 0; j < agent->job_state_count; j++) {
            family->print(out, family->name, agent->job_states[j]);
        }
    }
    if (fclose(out) != 0) {
        free(text);
        return nullptr;
    }
    return text;
}

/* ---- the request handler ---- */

bool report_answer(void *context, const char *path, struct web_page *page)
{
    const struct agent *agent = context;
    bool is_health = strcmp(path, "/health") == 0;
    if (!is_health && strcmp(path, "/metrics") != 0) {
        return false;
    }
    page->type = is_health ? "application/json" : "text/plain; version=0.0.4; charset=utf-8";
    page->body = is_health ? health_render(agent) : metrics_render(agent);
    return page->body != nullptr;
}
