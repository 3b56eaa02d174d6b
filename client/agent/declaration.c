/* Builds what the agent sends to the service about its configuration: a timetable declaration for each job, and the
 * list of jobs in the heartbeat. The sync module does the sending. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "agent/agent.h"
#include "agent/sync/heartbeat.h"
#include "agent/warnings/file_errors.h"
#include "lib/acquire_body.h"
#include "lib/call.h"
#include "lib/result.h"
#include "run/firing/wait_table.h"
#include "run/record/record.h"

/* Limits that the service imposes. */
enum { HEARTBEAT_JOBS_MAX = 10000, HEARTBEAT_ID_BYTES_MAX = 400 << 10, SOURCE_BYTES_MAX = 256 };
enum { DEFINITION_DIGITS = 4, FAILED_START_MS = 2000 };

/* Logs that the declarations can't be sent, and releases the firings that are held back until the service responds to
 * their job's declaration. They would otherwise wait for a response that never comes. */
static void give_up(struct agent *agent, const char *why)
{
    log_event(&agent->log, LOG_WARNING, "timetables not declared", "reason", why, nullptr);
    visits_touch_all(&agent->visits);
    for (int i = 0; i < agent->job_state_count; i++) {
        for (struct job_state_miss miss; job_state_declared(agent->job_states[i], 0, &miss);) {
            firing_log_miss(agent, agent->job_states[i], &miss);
        }
    }
}

/* Returns the job's location as "FILE:LINE". A path that is too long is cut at its beginning. */
static json_t *source_render(const struct config_job *job)
{
    enum { PATH_BYTES_MAX = SOURCE_BYTES_MAX - sizeof ":2147483647" };
    char path[PATH_BYTES_MAX + 1];
    size_t len = strlen(job->file->absolute);
    result_clean(path, sizeof path, job->file->absolute + (len > PATH_BYTES_MAX ? len - PATH_BYTES_MAX : 0));
    result_make_utf8(path);
    return job->line > 0 ? json_sprintf("%s:%d", path, job->line) : json_string(path);
}

/* Adds two time limits to `body`, which tell the service when it can stop expecting requests for a firing. 0 means
 * until the end of the firing's window.
 * - `first_request_within_ms` is how long after the planned time a host may make its first request. It is 0 if the job
 *   catches up on missed firings.
 * - `last_request_within_ms` is how long hosts keep trying after a refusal that they don't wait out. It is 0 if the
 *   job's hosts keep trying for the whole window, even while the job is paused. The service knows which refusals are
 *   always waited out, and from when the limit counts (core/ledger/last_request.c). */
static bool body_add_request_limits(json_t *body, const struct config_job *job)
{
    const struct firing_rules rules = pending_rules(job);
    json_int_t on_time_ms = FIRING_ON_TIME_MS + (json_int_t)pending_patience_ms(job);
    bool catches_up = config_job_catches_up(job);
    bool waits = wait_table_limit_ms(&rules, WAIT_FOR_PAUSE) == WAIT_FOREVER;
    return json_object_set_new(body, "first_request_within_ms", json_integer(catches_up ? 0 : on_time_ms)) == 0 &&
           json_object_set_new(body, "last_request_within_ms", json_integer(waits ? 0 : on_time_ms)) == 0;
}

static bool entry_add_legacy_id(json_t *entry, const struct config_job *job)
{
    return json_object_set_new(entry, "legacy",
                               json_pack("{s:s, s:s+, s:b}", "id", job->legacy_id, "prefix",
                                         job->prefix != nullptr ? job->prefix : "", "cron.", "is_used",
                                         strcmp(job->legacy_id, job->spec.id) == 0)) == 0;
}

/* Returns the body of the job's declaration, or NULL without memory. Even empty settings are sent, so that the service
 * clears a setting that was removed from the file. */
static json_t *body_render(const struct config_job *job, const char *holder)
{
    const struct baton_timetable timetable = request_timetable(job);
    const char *description = job->spec.description != nullptr ? job->spec.description : "";
    size_t len = strlen(description);
    while (len > 0 && description[len - 1] == '\n') { /* a YAML block scalar ends with a newline */
        len--;
    }
    json_t *body = acquire_body_timetable(&timetable, holder);
    json_t *settings =
        json_pack("{s:I, s:I, s:s%, s:o, s:o}", "expected_every_ms", (json_int_t)job->spec.expected_every_ms,
                  "estimated_duration_ms", (json_int_t)job->spec.estimate_ms, "description", description, len, "source",
                  source_render(job), "constraints", acquire_body_constraints(&job->spec.constraints));
    if (json_object_update_new(body, settings) != 0 || !body_add_request_limits(body, job)) {
        json_decref(body);
        return nullptr;
    }
    return body;
}

/* Returns the job's entry for the `timetables` of `sync_configure`, or NULL without memory. */
static json_t *declaration_render(const struct agent *agent, const struct job_state *job_state)
{
    const struct config_job *job = job_state->job;
    json_t *entry = json_pack("{s:o, s:I, s:I}", "body", body_render(job, agent->config->holder), "since_s",
                              (json_int_t)job_state->since_s, "late_firing_s", (json_int_t)job_state->late_firing_s);
    if (job->legacy_id != nullptr && job_state->former == nullptr && !entry_add_legacy_id(entry, job)) {
        json_decref(entry);
        return nullptr;
    }
    (void)json_object_set_new(entry, "file", json_string(job->file->absolute)); /* omitted if not UTF-8 */
    return entry;
}

/* Returns the `timetables` for `sync_configure`, or NULL without memory. Jobs with an error come first, so that they
 * are listed even if the heartbeat has no room for all jobs. */
static json_t *timetables_render(const struct agent *agent)
{
    json_t *timetables = json_deep_copy(agent->kept_jobs);
    for (int pass = 0; pass < 2; pass++) {
        for (int i = 0; i < agent->job_state_count; i++) {
            const struct job_state *job_state = agent->job_states[i];
            if (job_state->job != nullptr && (job_state->job->problem != nullptr) == (pass == 0) &&
                json_object_set_new(timetables, job_state->schedule, declaration_render(agent, job_state)) != 0) {
                json_decref(timetables);
                return nullptr;
            }
        }
    }
    return timetables;
}

static int compare_ids(const void *a, const void *b)
{
    return strcmp(*(const char *const *)a, *(const char *const *)b);
}

/* Returns the job with this schedule id, or NULL if the id is that of a kept job (warnings/file_errors.h). */
static const struct config_job *job_of(const struct agent *agent, const char *schedule)
{
    const struct job_state *job_state = agent_find_job_state(agent, schedule);
    return job_state != nullptr ? job_state->job : nullptr;
}

/* Returns the heartbeat's `definitions`: the jobs' hashes as one hexadecimal string, in ascending order of their ids.
 * Returns NULL if `ids` is empty, if one of them has no loaded job, or without memory. */
static json_t *definitions_render(const struct agent *agent, const json_t *ids)
{
    size_t count = json_array_size(ids);
    for (size_t i = 0; i < count; i++) {
        if (job_of(agent, json_string_value(json_array_get(ids, i))) == nullptr) {
            return nullptr;
        }
    }
    const char **sorted = count > 0 ? calloc(count, sizeof *sorted) : nullptr;
    char *digits = sorted != nullptr ? malloc(count * DEFINITION_DIGITS + 1) : nullptr;
    json_t *definitions = nullptr;
    if (digits != nullptr) {
        for (size_t i = 0; i < count; i++) {
            sorted[i] = json_string_value(json_array_get(ids, i));
        }
        qsort((void *)sorted, count, sizeof *sorted, compare_ids);
        for (size_t i = 0; i < count; i++) {
            (void)snprintf(digits + i * DEFINITION_DIGITS, DEFINITION_DIGITS + 1, "%04x",
                           (unsigned)config_job_hash(job_of(agent, sorted[i])));
        }
        definitions = json_string(digits);
    }
    free(digits);
    free((void *)sorted);
    return definitions;
}

/* Returns the heartbeat fields that report a configuration problem of this `kind`. The object is empty if `rejection`
 * is "". */
static json_t *rejection_render(const char *kind, const char *rejection)
{
    char text[CONFIG_WHY_BYTES];
    result_clean(text, sizeof text, rejection);
    result_make_utf8(text);
    return text[0] != 0 ? json_pack("{s:s, s:s}", "rejected", text, "rejected_kind", kind) : json_object();
}

static json_t *file_rejection_render(const struct agent *agent, const char *rejection)
{
    json_t *fields = rejection_render("file", rejection);
    const char *prefix = file_errors_unlisted_prefix(agent->config);
    if (prefix != nullptr) {
        (void)json_object_set_new(fields, "rejected_prefix", json_string(prefix));
    }
    return fields;
}

/* Returns the heartbeat fields for the most serious configuration problem, since a heartbeat has room for only one.
 * `limit` is the message about jobs that did not fit into the heartbeat, or "". */
static json_t *rejection_choose(const struct agent *agent, const char *limit)
{
    bool has_failed_reload = agent->rejection[0] != 0 && strcmp(agent->rejection, agent->adopted.stale) != 0;
    if (has_failed_reload) {
        return file_rejection_render(agent, agent->rejection);
    }
    if (agent->config->error_count > 0) {
        char errors[CONFIG_WHY_BYTES];
        file_errors_describe(agent->config, errors);
        return file_rejection_render(agent, errors);
    }
    if (agent->rejection[0] != 0) {
        return rejection_render("cron_changed", agent->rejection);
    }
    return rejection_render("over_limit", limit);
}

/* Builds the body of a full heartbeat, which lists as many jobs as fit. Marks the other jobs as `is_unlisted`. */
static json_t *heartbeat_render(struct agent *agent, json_t *timetables)
{
    const struct config *config = agent->config;
    json_t *ids = json_array();
    size_t bytes = 0;
    for (void *at = json_object_iter(timetables); at != nullptr; at = json_object_iter_next(timetables, at)) {
        const char *schedule = json_object_iter_key(at);
        bytes += strlen(schedule) + 1;
        bool fits = bytes <= HEARTBEAT_ID_BYTES_MAX && json_array_size(ids) < HEARTBEAT_JOBS_MAX;
        if (fits) {
            (void)json_array_append_new(ids, json_string(schedule));
        }
        struct job_state *job_state = agent_find_job_state(agent, schedule);
        if (job_state != nullptr) {
            job_state->is_unlisted = !fits;
        }
    }
    char limit[256] = "";
    if (json_array_size(ids) < json_object_size(timetables)) {
        log_event(&agent->log, LOG_WARNING, "too many jobs for a heartbeat", "listed",
                  LOG_NUMBER((int64_t)json_array_size(ids)), "reason",
                  "all jobs run, but baton hosts and the state no_host leave out the others: split the file", nullptr);
        (void)snprintf(limit, sizeof limit,
                       "Only %zu of its %zu jobs fit into a heartbeat. Split them between several agents.",
                       json_array_size(ids), json_object_size(timetables));
    }
    json_t *body =
        json_pack("{s:s, s:s, s:s, s:I, s:o, s:I, s:o*}", "host", config->holder, "agent", config->name, "version",
                  BATON_VERSION, "forget_after_ms", (json_int_t)config->forget_after_ms, "jobs", ids, "instance",
                  (json_int_t)agent->instance, "definitions", definitions_render(agent, ids));
    (void)json_object_update_new(body, obstacles_report(agent));
    (void)json_object_update_new(body, rejection_choose(agent, limit));
    char boot_id[BOOT_ID_BYTES];
    record_read_boot_id(boot_id);
    if (boot_id[0] != '-') {
        (void)json_object_set_new(body, "boot_id", json_string(boot_id));
    }
    return body;
}

void agent_declare(struct agent *agent)
{
    struct baton_result result;
    struct baton *client = agent_open_client(agent->config, &result);
    if (client == nullptr) {
        give_up(agent, result.text);
        return;
    }
    json_t *timetables = timetables_render(agent);
    if (!sync_configure(agent->sync, client, timetables, heartbeat_render(agent, timetables))) {
        give_up(agent, "out of memory");
    }
}

void agent_declare_rejection(struct agent *agent, const char *rejection)
{
    (void)snprintf(agent->rejection, sizeof agent->rejection, "%s", rejection);
    sync_amend_heartbeat(agent->sync, file_rejection_render(agent, rejection));
}

/* Reports `rejection`, the error that keeps the agent from starting, in a single heartbeat. For that, it reads just the
 * agent's names and endpoints from the invalid configuration. Does nothing if that fails, or if no endpoint is
 * configured. The heartbeat has no list of jobs, so the service keeps the list from the agent's previous run. */
void agent_declare_failed_start(const struct agent *agent, const char *rejection)
{
    struct config_options options = agent->options;
    struct config_verdict verdict;
    struct baton_result result;
    char why[CONFIG_WHY_BYTES];
    options.only_identity = true;
    struct config *config = config_load_first(&options, agent->now.wall_ms / 1000, why, &verdict);
    bool knows_service = config != nullptr && config_client_options(config).endpoints != nullptr;
    struct baton *client = knows_service ? agent_open_client(config, &result) : nullptr;
    if (client != nullptr) {
        json_t *body = json_pack("{s:s, s:s, s:s, s:b}", "host", config->holder, "agent", config->name, "version",
                                 BATON_VERSION, "stopping", true);
        (void)json_object_update_new(body, rejection_render("file", rejection));
        const struct baton_call call = {.body = body, .timeout_ms = FAILED_START_MS, .is_one_round = true};
        (void)heartbeat_post(client, call, nullptr, &result);
        json_decref(body);
    }
    baton_close(client);
    config_close(config);
}
