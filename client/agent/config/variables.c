/* The environment variables of jobs: builds the lists of `struct config_variable`, and turns one into a job's
 * environment. */
#include <stdlib.h>
#include <string.h>

#include "agent/config/loader.h"
#include "run/spec/environment_file.h"

static bool add(struct loader *loader, const struct config_variable **list, const char *name, const char *value,
                bool is_from_file)
{
    const struct config_variable *previous = *list;
    struct config_variable *added =
        client_arena_alloc(&loader->config->arena, sizeof *added + strlen(name) + strlen(value) + sizeof "=");
    if (added == nullptr) {
        return false;
    }
    if (previous != nullptr) {
        *added =
            (struct config_variable){previous, previous->index + 1, .shell = previous->shell, .path = previous->path};
    }
    added->is_from_file = is_from_file;
    added->value = memcpy(stpcpy(stpcpy(added->text, name), "="), value, strlen(value));
    added->bytes = (previous != nullptr ? previous->bytes : 0) + strlen(added->text) + 1;
    added->shell = strcmp(name, "SHELL") == 0 ? added->value : added->shell;
    added->path = strcmp(name, "PATH") == 0 ? added->value : added->path;
    *list = added;
    return true;
}

bool variables_add(struct loader *loader, const struct config_variable **list, const char *name, const char *value)
{
    return add(loader, list, name, value, false);
}

bool variables_add_from_file(struct loader *loader, const struct config_variable **list, const char *name,
                             const char *value)
{
    return add(loader, list, name, value, true);
}

bool variables_read(struct loader *loader, const struct config_variable **list, const struct value *mapping)
{
    static const char expected[] = "environment: expected a mapping of names to strings: {NICE: \"10\"}";
    if (mapping == nullptr || mapping->kind != VALUE_MAPPING) {
        return mapping == nullptr || loader_fail(loader, mapping->place, expected);
    }
    for (const struct value *entry = mapping->first; entry != nullptr; entry = entry->next) {
        if (entry->key[0] == 0 || strchr(entry->key, '=') != nullptr || entry->text == nullptr) {
            return loader_fail(loader, entry->place, expected);
        }
        if (strncmp(entry->key, "BATON_", strlen("BATON_")) == 0) {
            return loader_fail(loader, entry->place, "environment: names that start with BATON_ are reserved");
        }
        if (!variables_add_from_file(loader, list, entry->key, entry->text)) {
            return false;
        }
    }
    return true;
}

static int compare_names(const struct config_variable *a, const struct config_variable *b)
{
    return strncmp(a->text, b->text, (size_t)(a->value - a->text));
}

/* Orders variables by name, and those with the same name newest first. */
static int compare_variables(const void *left, const void *right)
{
    const struct config_variable *a = *(const struct config_variable *const *)left;
    const struct config_variable *b = *(const struct config_variable *const *)right;
    int order = compare_names(a, b);
    return order != 0 ? order : b->index - a->index;
}

char **config_job_environment(const struct config_job *job)
{
    size_t count = job->environment != nullptr ? (size_t)job->environment->index + 1 : 0;
    const struct config_variable **sorted = calloc(count + 1, sizeof *sorted);
    char **list = sorted != nullptr ? calloc(count + 1, sizeof *list) : nullptr;
    if (list != nullptr) {
        for (const struct config_variable *entry = job->environment; entry != nullptr; entry = entry->previous) {
            sorted[entry->index] = entry;
        }
        qsort((void *)sorted, count, sizeof *sorted, compare_variables);
        for (size_t i = 0, kept = 0; i < count; i++) {
            if (i == 0 || compare_names(sorted[i - 1], sorted[i]) != 0) {
                list[kept++] = (char *)sorted[i]->text;
            }
        }
    }
    free((void *)sorted);
    return list;
}

bool config_job_allows_override(const struct config_job *job, const char *name)
{
    if (job->spec.environment_file == nullptr) {
        return false;
    }
    size_t len = strcspn(name, "=");
    for (const struct config_variable *entry = job->environment; entry != nullptr; entry = entry->previous) {
        if (entry->is_from_file && strncmp(entry->text, name, len) == 0 && entry->text[len] == '=') {
            return false;
        }
    }
    return true;
}

static bool overrides_file(const void *job, const char *name)
{
    return !config_job_allows_override(job, name);
}

bool config_job_accepts_file(const struct config_job *job, struct environment_file *file)
{
    return environment_file_suits(file, job->spec.environment_file, overrides_file, job);
}

const char *config_job_owner(const struct config_job *job)
{
    return job->file != nullptr ? job->file->owner : nullptr;
}
