/* Turns a KEY=VALUE setting, from a crontab's comment or from --set, into a `struct value`. */
#include <string.h>

#include "agent/config/loader.h"

/* Turns a text such as heavy:2,io:1 into entries of the `limits` mapping. Several comments add to the same mapping. */
static bool add_limits(struct loader *loader, struct value *mapping, const char *key, const char *text, int line)
{
    struct value *limits = value_get(mapping, key);
    limits = limits != nullptr ? limits : value_add(loader, mapping, key, nullptr, line);
    char *rest = client_arena_copy(&loader->arena, text);
    bool has_memory = limits != nullptr && rest != nullptr;
    static const char separators[] = "{}:=, \t";
    for (const char *name; has_memory && (name = strtok_r(rest, separators, &rest)) != nullptr;) {
        const char *slots = strtok_r(rest, separators, &rest);
        has_memory = value_add(loader, limits, name, slots != nullptr ? slots : "", line) != nullptr;
    }
    return has_memory;
}

bool settings_add(struct loader *loader, struct value *mapping, const char *key, const char *text, int line)
{
    if (strcmp(key, "endpoints") == 0) { /* a list with one entry, which libbaton splits at the commas */
        struct value *list = value_add(loader, mapping, key, nullptr, line);
        if (list != nullptr) {
            list->kind = VALUE_LIST;
        }
        return list != nullptr && value_add(loader, list, nullptr, text, line) != nullptr;
    }
    if (strcmp(key, "limits") == 0) {
        return add_limits(loader, mapping, key, text, line);
    }
    return value_add(loader, mapping, key, text, line) != nullptr;
}

bool settings_add_options(struct loader *loader, struct value *mapping, enum scope scope)
{
    const struct words *settings = &loader->options->settings;
    for (size_t i = settings->count; i > 0; i--) { /* backwards, so that the last --set of a key wins */
        char *text = client_arena_copy(&loader->arena, settings->list[i - 1]);
        const char *key = strsep(&text, "=");
        if (key == nullptr) {
            return false;
        }
        bool belongs = key_is_in_scope(key, SCOPE_AGENT) == (scope == SCOPE_AGENT);
        if (belongs && value_get(mapping, key) == nullptr && !settings_add(loader, mapping, key, text, 0)) {
            return false;
        }
    }
    return true;
}

bool settings_check_options(struct loader *loader)
{
    const struct place file = loader->file;
    loader->file.file = "--set";
    struct value agent = {0};
    struct value defaults = {0};
    bool is_valid = settings_add_options(loader, &agent, SCOPE_AGENT) && keys_check(loader, &agent, SCOPE_AGENT) &&
                    settings_add_options(loader, &defaults, SCOPE_DEFAULTS) &&
                    (value_get(&defaults, "environment") == nullptr ||
                     loader_fail(loader, loader->file, "environment: set variables in the file, or use --inherit")) &&
                    keys_check(loader, &defaults, SCOPE_DEFAULTS) && job_keys_check_values(loader, &defaults);
    loader->file = file;
    return is_valid;
}
