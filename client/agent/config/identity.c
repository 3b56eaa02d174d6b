/* The settings by which the baton cluster identifies an agent and its jobs: the agent's `name`, the `prefix` of job
 * ids, and the absolute path of the file. `forget_after` is checked here too. */
#include <inttypes.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "agent/config/loader.h"
#include "agent/crontab/crontab.h"
#include "lib/result.h"
#include "shared/time/duration.h"

#define DAY_MS UINT64_C(86400000)

enum { BASE_NAME_BYTES = 64 };

/* Returns the agent's default name, such as agent.yaml-5f0c21d7: the first file's base name, and a hash of all paths
 * and the agent's uid. A prefix from BATON_PREFIX or --set is hashed too, because that is what distinguishes agents
 * that share a file. */
static const char *default_name(struct config *config, const char *const *paths, bool has_prefix_key)
{
    char base[BASE_NAME_BYTES] = "";
    char text[BASE_NAME_BYTES + 32];
    const char *slash = strrchr(config->path, '/');
    for (const char *at = slash != nullptr ? slash : ""; *at != 0 && strlen(base) + 1 < sizeof base; at++) {
        size_t len = strlen(base);
        base[len] = *at;
        base[len] = name_is_schedule(base) ? *at : '\0';
    }
    (void)snprintf(text, sizeof text, "%u", (unsigned)geteuid());
    uint64_t hash = crontab_hash(crontab_hash(CRONTAB_HASH_START, config->path), text);
    for (int i = 1; paths[i] != nullptr; i++) {
        char path[PATH_MAX];
        path_make_absolute(paths[i], path);
        hash = crontab_hash(hash, path);
    }
    if (config->prefix != nullptr && !has_prefix_key) {
        hash = crontab_hash(hash, config->prefix);
    }
    (void)snprintf(text, sizeof text, "%s-%08" PRIx32, base[0] != 0 ? base : "agent", (uint32_t)(hash ^ hash >> 32));
    return client_arena_copy(&config->arena, text);
}

bool identity_read_prefix(struct loader *loader, const struct value *value)
{
    const char *prefix = value != nullptr ? value->text : getenv("BATON_PREFIX");
    loader->config->prefix = nullptr;
    if (prefix == nullptr || prefix[0] == 0) {
        return true;
    }
    if (!name_is_schedule(prefix)) {
        return loader_fail(loader, value != nullptr ? value->place : loader->file, "%s: \"%.60s\" isn't " ID_RULE,
                           value != nullptr ? "prefix" : "BATON_PREFIX", prefix);
    }
    loader->config->prefix = client_arena_copy(&loader->config->arena, prefix);
    return loader->config->prefix != nullptr;
}

bool identity_read(struct loader *loader, const struct value *mapping)
{
    struct config *config = loader->config;
    const struct value *name = value_get(mapping, "name");
    const struct value *prefix = value_get(mapping, "prefix");
    const struct value *forget_after = value_get(mapping, "forget_after");
    if (name != nullptr && !name_is_schedule(name->text)) {
        return loader_fail(loader, name->place, "name: \"%.60s\" isn't " ID_RULE, name->text);
    }
    if (forget_after == nullptr) {
        config->forget_after_ms = 7 * DAY_MS;
    } else if (config->forget_after_ms < 1000 || config->forget_after_ms > 365 * DAY_MS) {
        return loader_fail(loader, forget_after->place, "forget_after: give a duration from 1s to %s",
                           DURATION_TEXT(365 * DAY_MS));
    }
    char path[PATH_MAX];
    path_make_absolute(loader->file.file, path);
    config->path = client_arena_copy(&config->arena, path);
    return config->path != nullptr && identity_read_prefix(loader, prefix) &&
           (name != nullptr || (config->name = default_name(config, loader->options->paths,
                                                            prefix != nullptr && prefix->place.line > 0)) != nullptr);
}
