/* Reads the top-level `limits`, which cap how many jobs run at once on this host, and resolves a job's `limit`. */
#include <string.h>

#include "agent/config/loader.h"
#include "base/options.h"
#include "lib/result.h"

#define LIMITS_HINT "limits: {heavy: 2}, or in a crontab limits=heavy:2"

enum { LIMITS_MAX = 1000 };

static const struct config_limit *limit_find(const struct config *config, const char *name)
{
    for (int i = 0; i < config->limit_count; i++) {
        if (strcmp(config->limits[i].name, name) == 0) {
            return &config->limits[i];
        }
    }
    return nullptr;
}

static bool limit_add(struct loader *loader, const struct value *entry)
{
    struct config *config = loader->config;
    struct config_limit limit = {.name = client_arena_copy(&config->arena, entry->key)};
    if (!name_is_schedule(entry->key)) {
        return loader_fail(loader, entry->place, "limits: \"%.60s\" isn't " ID_RULE, entry->key);
    }
    if (limit_find(config, entry->key) != nullptr) {
        return loader_fail(loader, entry->place, "limits: \"%.60s\" appears twice", entry->key);
    }
    if (entry->text == nullptr || !options_parse_number(entry->text, &limit.slots) || limit.slots == 0 ||
        limit.slots > CONFIG_JOBS_MAX) {
        return loader_fail(loader, entry->place, "limits: \"%.60s\" needs a number from 1 to %d, as in " LIMITS_HINT,
                           entry->key, CONFIG_JOBS_MAX);
    }
    config->limits[config->limit_count++] = limit;
    return limit.name != nullptr;
}

bool limits_read(struct loader *loader, const struct value *mapping)
{
    struct config *config = loader->config;
    if (mapping == nullptr || mapping->count == 0) {
        return true;
    }
    if (mapping->count > LIMITS_MAX) {
        return loader_fail(loader, mapping->place, "\"limits\" has more than %d entries", LIMITS_MAX);
    }
    config->limits = client_arena_alloc(&config->arena, (size_t)mapping->count * sizeof *config->limits);
    const struct value *entry = mapping->first;
    while (config->limits != nullptr && entry != nullptr && limit_add(loader, entry)) {
        entry = entry->next;
    }
    return entry == nullptr;
}

bool limits_read_job(struct loader *loader, const struct value *name, struct config_job *job)
{
    const struct config *config = loader->config;
    if (job->spec.limit_name == nullptr || (job->limit = limit_find(config, job->spec.limit_name)) != nullptr) {
        return true;
    }
    const char *names[LIMITS_MAX + 1] = {0};
    for (int i = 0; i < config->limit_count; i++) {
        names[i] = config->limits[i].name;
    }
    const char *nearest = options_nearest(name->text, names);
    if (nearest != nullptr) {
        return loader_fail(loader, name->place, "limit: there is no \"%.60s\" in limits: is \"%s\" meant?", name->text,
                           nearest);
    }
    return loader_fail(loader, name->place,
                       "limit: there is no \"%.60s\" in limits: define it at the top level, as in " LIMITS_HINT,
                       name->text);
}
