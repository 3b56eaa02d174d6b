/* Refuses a job whose commands could never run as they are written: Linux would not execute them because of their size,
 * or a list has a word that only a shell understands. */
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "agent/config/loader.h"
#include "base/run_defaults.h"

enum { STRING_BYTES_MAX = 128 << 10 }; /* Linux's MAX_ARG_STRLEN: one argument or variable, with its zero byte */

struct source {
    struct loader *loader;
    const struct value *mapping, *defaults;
    struct config_job *job;
};

static struct place place_of(const struct source *source, const char *key)
{
    const struct value *value = value_or_default(source->mapping, source->defaults, key);
    return value != nullptr ? value->place : source->mapping->place;
}

static bool refuse(const struct source *source, const char *key, const char *cause)
{
    (void)loader_fail(source->loader, place_of(source, key), "%s: %s", key, cause);
    return loader_refuse_job(source->loader, source->job, key, cause);
}

/* Adds the size of `words` to *bytes. Returns what is wrong with them, or NULL. */
static const char *inspect_command(char *const *words, size_t *bytes)
{
    for (; *words != nullptr; words++) {
        if (strlen(*words) >= STRING_BYTES_MAX) {
            return "it is too large for Linux, which allows 128 KiB for a line or an argument: use a script";
        }
        *bytes += strlen(*words) + 1 + sizeof *words;
    }
    return nullptr;
}

/* Adds the size of the job's variables to *bytes. Returns the first one that is too large, or NULL. The agent passes
 * each to `baton run` with a prefix. */
static const char *inspect_variables(const struct config_job *job, size_t *bytes)
{
    /* Thousands of jobs can share one list, so the usual small one is not examined. */
    if (job->environment == nullptr || job->environment->bytes + sizeof RUN_JOB_ENV_PREFIX <= STRING_BYTES_MAX) {
        *bytes += job->environment != nullptr ? job->environment->bytes : 0;
        return nullptr;
    }
    const char *large = nullptr;
    char **variables = config_job_environment(job);
    for (char **at = variables; at != nullptr && *at != nullptr && large == nullptr; at++) {
        size_t size = sizeof RUN_JOB_ENV_PREFIX + strlen(*at);
        large = size > STRING_BYTES_MAX ? *at : nullptr;
        *bytes += size + sizeof *at;
    }
    free((void *)variables);
    return large;
}

static bool refuse_variable(const struct source *source, const char *variable)
{
    static const char cause[] = "a variable is too large for Linux, which allows 128 KiB: let the job read a file";
    char name[64] = "";
    (void)strncat(name, variable, strcspn(variable, "=") < sizeof name ? strcspn(variable, "=") : sizeof name - 1);
    const struct value *value = value_get(value_get(source->mapping, "environment"), name);
    value = value != nullptr ? value : value_get(value_get(source->defaults, "environment"), name);
    (void)loader_fail(source->loader, (value != nullptr ? value : source->mapping)->place, "%s: %s", name, cause);
    return loader_refuse_job(source->loader, source->job, "environment", cause);
}

bool exec_check_job(struct loader *loader, const struct value *mapping, const struct value *defaults,
                    struct config_job *job)
{
    const struct source source = {loader, mapping, defaults, job};
    const char *name = job->spec.line != nullptr && !job->is_crontab_line ? "shell" : "command";
    size_t bytes = 0;
    const char *variable = inspect_variables(job, &bytes);
    if (variable != nullptr) {
        return refuse_variable(&source, variable);
    }
    const char *cause = inspect_command(job->spec.command, &bytes);
    if (cause == nullptr && bytes > (size_t)sysconf(_SC_ARG_MAX)) {
        cause = "with its environment, it is too large for this host (see getconf ARG_MAX): let the job read a file";
    }
    if (cause == nullptr && spec_find_shell_operator(job->spec.command) != nullptr) {
        cause = "&& and || would be mere arguments, since no shell reads a list: write a line under \"shell\"";
    }
    if (cause != nullptr) {
        return refuse(&source, name, cause);
    }
    for (const struct key *key = spec_keys; key->name != nullptr; key++) {
        if (key->type != KEY_COMMAND) {
            continue;
        }
        char *const *words = *(char **const *)((const char *)&job->spec + key->offset);
        cause = words != nullptr ? inspect_command(words, &bytes) : nullptr;
        if (words != nullptr && spec_find_shell_operator(words) != nullptr) {
            cause = "&& and || would be mere arguments, since no shell reads a list: write a shell line";
        }
        if (cause != nullptr) {
            return refuse(&source, key->name, cause);
        }
    }
    return true;
}
