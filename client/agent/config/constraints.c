/* Ids with their prefix, and the keys that the service enforces: hosts, parallel, pause, on_error, group and after. */
#include <string.h>
#include <strings.h>

#include "agent/config/loader.h"
#include "common/run_defaults.h"
#include "lib/result.h"

const char *id_read(struct loader *loader, const char *key, const struct value *value)
{
    const char *prefix = loader->config->prefix != NULL ? loader->config->prefix : "";
    size_t len = strlen(prefix) + strlen(value->text);
    if (!name_is_schedule(value->text)) {
        (void)loader_fail(loader, value->place, "%s: \"%.60s\" isn't " ID_RULE, key, value->text);
        return NULL;
    }
    if (len > BATON_NAME_MAX) {
        (void)loader_fail(loader, value->place, "%s: with the prefix \"%.60s\" it has more than %d bytes: shorten it",
                          key, prefix, BATON_NAME_MAX);
        return NULL;
    }
    char *id = config_arena_alloc(&loader->config->arena, len + 1);
    if (id != NULL) {
        (void)stpcpy(stpcpy(id, prefix), value->text);
    }
    return id;
}

static bool reject_rolling_keys(struct loader *loader, const struct value *mapping)
{
    static const char *const names[] = {"parallel", "pause", "on_error"};
    for (size_t i = 0; i < sizeof names / sizeof names[0]; i++) {
        const struct value *value = value_get(mapping, names[i]);
        if (value != NULL) {
            return loader_fail(loader, value->place, "%s needs hosts: each: add that, or remove %s", names[i],
                               names[i]);
        }
    }
    return true;
}

bool constraints_check_defaults(struct loader *loader, const struct value *defaults)
{
    const struct value *hosts = value_get(defaults, "hosts");
    bool is_used = loader->config->job_count == 0 || (hosts != NULL && strcasecmp(hosts->text, "each") == 0);
    for (int i = 0; i < loader->config->job_count; i++) {
        is_used = is_used || loader->config->jobs[i].spec.is_rolling;
    }
    return is_used || reject_rolling_keys(loader, defaults);
}

static bool read_rolling(struct loader *loader, const struct value *mapping, const struct value *defaults,
                         struct config_job *job)
{
    const struct value *parallel = value_or_default(mapping, defaults, "parallel");
    const struct value *on_error = value_or_default(mapping, defaults, "on_error");
    bool is_all = parallel != NULL && strcasecmp(parallel->text, "all") == 0;
    bool continues = is_all;
    uint64_t count = 1;
    if (parallel != NULL && !is_all && (!value_parse_count(parallel, RUN_PARALLEL_MAX, &count) || count == 0)) {
        return loader_fail(loader, parallel->place, "parallel: \"%.60s\" is neither all nor a number from 1 to %d",
                           parallel->text, RUN_PARALLEL_MAX);
    }
    if (on_error != NULL && !value_parse_choice(loader, on_error, "stop", "continue", &continues)) {
        return false;
    }
    char member[BATON_NAME_MAX + 1];
    struct baton_result result;
    if (!name_member(job->spec.id, loader->config->holder, member, &result)) {
        return loader_fail(loader, value_or_default(mapping, defaults, "hosts")->place, "hosts: %s", result.text);
    }
    job->spec.constraints.job = job->spec.id;
    job->spec.constraints.parallel = is_all ? BATON_PARALLEL_ALL : (uint32_t)count;
    job->spec.constraints.on_error = continues ? "continue" : "stop";
    job->schedule = config_arena_copy(&loader->config->arena, member);
    return job->schedule != NULL;
}

static bool read_after(struct loader *loader, const struct value *value, struct config_job *job)
{
    struct value list;
    if (!value_as_list(loader, value, &list)) {
        return false;
    }
    if (list.count > RUN_PARENTS_MAX) {
        return loader_fail(loader, value->place, "after: name at most %d jobs", RUN_PARENTS_MAX);
    }
    const char **parents = config_arena_alloc(&loader->config->arena, ((size_t)list.count + 1) * sizeof *parents);
    int count = 0;
    for (const struct value *entry = list.first; parents != NULL && entry != NULL; entry = entry->next, count++) {
        parents[count] = id_read(loader, "after", entry);
        if (parents[count] == NULL) {
            return false;
        }
        for (int i = 0; i < count; i++) {
            if (strcmp(parents[i], parents[count]) == 0) {
                return loader_fail(loader, entry->place, "after: \"%.60s\" appears twice", entry->text);
            }
        }
    }
    job->spec.constraints.after = count > 0 ? parents : NULL;
    job->after_line = value->place.line;
    return parents != NULL;
}

bool constraints_read(struct loader *loader, const struct value *mapping, const struct value *defaults,
                      struct config_job *job)
{
    const struct value *group = value_or_default(mapping, defaults, "group");
    const struct value *after = value_or_default(mapping, defaults, "after");
    if (!job->spec.is_rolling) {
        job->spec.constraints.pause_ms = 0; /* a default for the rolling jobs */
    }
    return (job->spec.is_rolling ? read_rolling(loader, mapping, defaults, job)
                                 : reject_rolling_keys(loader, mapping)) &&
           (value_is_off(group) || (job->spec.constraints.group = id_read(loader, "group", group)) != NULL) &&
           (value_is_off(after) || read_after(loader, after, job));
}
