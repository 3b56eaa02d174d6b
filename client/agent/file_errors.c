/* What follows from an error in a crontab or an included file, while the agent runs its other jobs.
 *
 * The error is a problem of the host, which the heartbeat reports. A job that the host had, and that the error keeps from being loaded,
 * is *kept*: the heartbeat lists it as unable to start, and its timetable is not withdrawn. So a round waits for this host instead of
 * going on without it. Only ids are kept across a restart, because jobs can write to the state directory. */
#include <fnmatch.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "agent/agent.h"
#include "agent/crontab/crontab.h"

/* ---- kept jobs ---- */

/* A new object by schedule, as from sync_saved_jobs. A host that has changed its name has had none. */
static json_t *former_jobs(const struct agent *agent, const char *holder)
{
    if (agent->config == NULL) {
        return sync_saved_jobs(agent->sync, holder);
    }
    if (strcmp(agent->config->holder, holder) != 0) {
        return NULL;
    }
    json_t *jobs = json_deep_copy(agent->kept_jobs);
    for (int i = 0; i < agent->config->job_count; i++) {
        const struct config_job *job = &agent->config->jobs[i];
        (void)json_object_set_new(jobs, job->schedule,
                                  json_pack("{s:I, s:o*}", "since_s", (json_int_t)agent->job_states[i]->since_s, "file",
                                            json_string(job->file->absolute)));
    }
    return jobs;
}

/* `path` is the file that had the job. The state file of an older release doesn't tell it, so NULL may be any file. */
static bool error_hides_job(const struct config_error *error, const char *schedule, const char *path)
{
    if (error->job != NULL) {
        size_t len = strlen(error->job);
        return strncmp(schedule, error->job, len) == 0 && (schedule[len] == 0 || schedule[len] == '@');
    }
    if (error->file->text != NULL) { /* its last valid text is in force */
        return false;
    }
    /* The refused "file" may be a directory or a pattern that can't be listed. */
    const char *refused = error->file->absolute;
    return path == NULL || strcmp(refused, path) == 0 || fnmatch(refused, path, FNM_PATHNAME | FNM_LEADING_DIR) == 0;
}

/* NULL: the job was removed on purpose. */
static const struct config_error *find_cause(const struct config *config, const char *schedule, const json_t *job)
{
    for (int i = 0; i < config->error_count; i++) {
        if (error_hides_job(&config->errors[i], schedule, json_string_value(json_object_get(job, "file")))) {
            return &config->errors[i];
        }
    }
    return NULL;
}

void file_errors_keep_jobs(struct agent *agent, const struct config *config)
{
    json_t *former = config->error_count > 0 ? former_jobs(agent, config->holder) : NULL;
    for (int i = 0; i < config->job_count; i++) {
        (void)json_object_del(former, config->jobs[i].schedule);
    }
    json_decref(agent->kept_jobs);
    agent->kept_jobs = json_object();
    for (void *at = json_object_iter(former); at != NULL; at = json_object_iter_next(former, at)) {
        const char *schedule = json_object_iter_key(at);
        json_t *job = json_object_iter_value(at);
        const struct config_error *cause = find_cause(config, schedule, job);
        if (cause != NULL && !sync_is_placeholder(schedule) &&
            json_object_set_new(job, "problem", json_string_nocheck(cause->problem)) == 0) {
            (void)json_object_set(agent->kept_jobs, schedule, job);
        }
    }
    json_decref(former);
}

/* ---- the report ---- */

void file_errors_describe(const struct config *config, char text[CONFIG_WHY_BYTES])
{
    enum { LIST_BYTES = CONFIG_WHY_BYTES - sizeof "; and 2147483647 more errors" };
    int listed = 0;
    text[0] = 0;
    for (; listed < config->error_count; listed++) {
        const char *problem = config->errors[listed].problem;
        size_t len = strlen(text);
        if (listed > 0 && len + strlen("; ") + strlen(problem) >= LIST_BYTES) {
            break;
        }
        (void)snprintf(text + len, LIST_BYTES - len, "%s%s", listed > 0 ? "; " : "", problem);
    }
    int rest = config->error_count - listed;
    if (rest > 0) {
        size_t len = strlen(text);
        (void)snprintf(text + len, CONFIG_WHY_BYTES - len, "; and %d more error%s", rest, rest > 1 ? "s" : "");
    }
}

static bool is_prefix_unlisted(const struct agent *agent, const char *prefix)
{
    if (prefix == NULL) {
        return false;
    }
    for (int i = 0; i < agent->config->job_count; i++) {
        if (strncmp(agent->config->jobs[i].schedule, prefix, strlen(prefix)) == 0) {
            return false;
        }
    }
    return true;
}

const char *file_errors_unlisted_prefix(const struct agent *agent)
{
    const struct config *config = agent->config;
    if (config->error_count == 0) { /* only the main file can have been rejected */
        return is_prefix_unlisted(agent, config->prefix) ? config->prefix : NULL;
    }
    for (int i = 0; i < config->error_count; i++) {
        if (is_prefix_unlisted(agent, config->errors[i].prefix)) {
            return config->errors[i].prefix;
        }
    }
    return NULL;
}

/* Older nodes can't always show the problem of the host. They get a job that can't start, as from the agents of their release. */
bool file_errors_name_placeholder(const struct agent *agent, char id[BATON_NAME_MAX + 1])
{
    if (agent->config->error_count == 0) {
        return false;
    }
    const struct config_error *first = &agent->config->errors[0];
    const char *unlisted = file_errors_unlisted_prefix(agent);
    const char *prefix = unlisted != NULL ? unlisted : first->prefix;
    bool is_needed = agent->rejection_support == REJECTIONS_REFUSED ||
                     (agent->rejection_support == REJECTIONS_WITHOUT_PREFIX && unlisted != NULL);
    return is_needed &&
           snprintf(id, BATON_NAME_MAX + 1, "%s" SYNC_PLACEHOLDER "%08" PRIx32, prefix != NULL ? prefix : "",
                    (uint32_t)crontab_hash(CRONTAB_HASH_START, first->problem)) <= BATON_NAME_MAX;
}
