/* Handles errors in crontabs and included files (file_errors.h). */
#include "agent/warnings/file_errors.h"

#include <fnmatch.h>
#include <stdio.h>
#include <string.h>

#include "agent/sync/sync.h"

/* ---- kept jobs ---- */

/* Whether `error`, which is not about one job, may be the reason why a job of the file `path` is missing. `path` is ""
 * if an older release wrote the state file, and then matches any file. */
static bool error_hides_file(const struct config_error *error, const char *path)
{
    if (error->job != nullptr ||
        error->file->text != nullptr) { /* with its last valid text, the file's jobs are loaded */
        return false;
    }
    /* The path that could not be read may also be a directory or a glob pattern. */
    const char *refused = error->file->absolute;
    if (strpbrk(refused, "*?[\\") != nullptr && fnmatch(refused, path, FNM_PATHNAME | FNM_LEADING_DIR) == 0) {
        return true;
    }
    size_t len = strlen(refused);
    return path[0] == 0 || (strncmp(refused, path, len) == 0 && (path[len] == 0 || path[len] == '/'));
}

/* Finds the first error about a job or a file. Each object maps a name to an index in config->errors. */
struct causes {
    const struct config *config;
    json_t *by_job;
    json_t *by_file; /* filled on demand; `error_count` means that there is none */
};

static int first_error_of_file(const struct causes *causes, const char *path)
{
    const json_t *known = json_object_get(causes->by_file, path);
    if (known != nullptr) {
        return (int)json_integer_value(known);
    }
    int index = 0;
    while (index < causes->config->error_count && !error_hides_file(&causes->config->errors[index], path)) {
        index++;
    }
    (void)json_object_set_new_nocheck(causes->by_file, path, json_integer(index));
    return index;
}

/* Returns the error that keeps a former job from being loaded, or NULL if the job was removed on purpose. */
static const struct config_error *find_cause(const struct causes *causes, const char *schedule, const json_t *job)
{
    const char *path = json_string_value(json_object_get(job, "file"));
    int index = first_error_of_file(causes, path != nullptr ? path : "");
    char id[BATON_NAME_MAX + 1];
    (void)snprintf(id, sizeof id, "%s", schedule);
    for (char *end = id + strlen(id); end != nullptr;
         end = strrchr(id, '@')) { /* a rolling job's schedule is ID@HOST */
        *end = 0;
        const json_t *own = json_object_get(causes->by_job, id);
        index = own != nullptr && json_integer_value(own) < index ? (int)json_integer_value(own) : index;
    }
    return index < causes->config->error_count ? &causes->config->errors[index] : nullptr;
}

json_t *file_errors_keep_jobs(const struct config *config, json_t *former)
{
    for (int i = 0; i < config->job_count; i++) {
        (void)json_object_del(former, config->jobs[i].schedule);
    }
    const struct causes causes = {config, json_object(), json_object()};
    for (int i = config->error_count - 1; i >= 0; i--) {
        if (config->errors[i].job != nullptr) {
            (void)json_object_set_new_nocheck(causes.by_job, config->errors[i].job, json_integer(i));
        }
    }
    json_t *kept = json_object();
    for (void *at = json_object_iter(former); at != nullptr; at = json_object_iter_next(former, at)) {
        const char *schedule = json_object_iter_key(at);
        json_t *job = json_object_iter_value(at);
        const struct config_error *cause = find_cause(&causes, schedule, job);
        if (cause != nullptr && !sync_is_placeholder(schedule) &&
            json_object_set_new(job, "problem", json_string_nocheck(cause->problem)) == 0) {
            (void)json_object_set(kept, schedule, job);
        }
    }
    json_decref(causes.by_job);
    json_decref(causes.by_file);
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
    if (prefix == nullptr) {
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
        return is_prefix_unlisted(config, config->prefix) ? config->prefix : nullptr;
    }
    for (int i = 0; i < config->error_count; i++) {
        if (is_prefix_unlisted(config, config->errors[i].prefix)) {
            return config->errors[i].prefix;
        }
    }
    return nullptr;
}
