/* Handles errors in crontabs and included files (file_errors.h). */
#include "agent/warnings/file_errors.h"

#include <fnmatch.h>
#include <stdio.h>
#include <string.h>

#include "agent/sync/sync.h"

/* ---- kept jobs ---- */

/* Whether `error` may be the reason why the job `schedule` is missing from the configuration. `path` is the file that
 * defined the job. It is NULL if an older release wrote the state file, and then matches any file. */
static bool error_hides_job(const struct config_error *error, const char *schedule, const char *path)
{
    if (error->job != NULL) {
        size_t len = strlen(error->job);
        return strncmp(schedule, error->job, len) == 0 && (schedule[len] == 0 || schedule[len] == '@');
    }
    if (error->file->text != NULL) { /* the file's last valid text is still in use, so its jobs are loaded */
        return false;
    }
    /* The path that could not be read may also be a directory or a glob pattern. */
    const char *refused = error->file->absolute;
    return path == NULL || strcmp(refused, path) == 0 || fnmatch(refused, path, FNM_PATHNAME | FNM_LEADING_DIR) == 0;
}

/* Returns the error that keeps a former job from being loaded, or NULL if the job was removed on purpose. */
static const struct config_error *find_cause(const struct config *config, const char *schedule, const json_t *job)
{
    for (int i = 0; i < config->error_count; i++) {
        if (error_hides_job(&config->errors[i], schedule, json_string_value(json_object_get(job, "file")))) {
            return &config->errors[i];
        }
    }
    return NULL;
}

json_t *file_errors_keep_jobs(const struct config *config, json_t *former)
{
    for (int i = 0; i < config->job_count; i++) {
        (void)json_object_del(former, config->jobs[i].schedule);
    }
    json_t *kept = json_object();
    for (void *at = json_object_iter(former); at != NULL; at = json_object_iter_next(former, at)) {
        const char *schedule = json_object_iter_key(at);
        json_t *job = json_object_iter_value(at);
        const struct config_error *cause = find_cause(config, schedule, job);
        if (cause != NULL && !sync_is_placeholder(schedule) &&
            json_object_set_new(job, "problem", json_string_nocheck(cause->problem)) == 0) {
            (void)json_object_set(kept, schedule, job);
        }
    }
    return kept;
}

/* ---- the report in the heartbeat ---- */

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

static bool is_prefix_unlisted(const struct config *config, const char *prefix)
{
    if (prefix == NULL) {
        return false;
    }
    for (int i = 0; i < config->job_count; i++) {
        if (strncmp(config->jobs[i].schedule, prefix, strlen(prefix)) == 0) {
            return false;
        }
    }
    return true;
}

const char *file_errors_unlisted_prefix(const struct config *config)
{
    if (config->error_count == 0) { /* the rejected file can then only be the main configuration file */
        return is_prefix_unlisted(config, config->prefix) ? config->prefix : NULL;
    }
    for (int i = 0; i < config->error_count; i++) {
        if (is_prefix_unlisted(config, config->errors[i].prefix)) {
            return config->errors[i].prefix;
        }
    }
    return NULL;
}
