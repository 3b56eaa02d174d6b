/* The agent's own keys in crontabs, such as `endpoints`: which crontabs may set them, and how the keys of several files
 * are merged. Also reports the settings that have no effect. */
#include <stdio.h>
#include <string.h>

#include "agent/reader/formats.h"
#include "shared/system/text.h"

bool crontabs_report_dropped(struct loader *loader, struct place place, const char *cause, const char *detail)
{
    (void)loader_fail(loader, place, "%s%s", cause, detail);
    loader->is_tolerable = !loader->options->is_tolerant;
    return loader->options->is_tolerant && loader_add_error(loader, place.line, cause, loader->why) != nullptr;
}

bool crontabs_check_rights(struct loader *loader, int line, const char *key)
{
    const char *owner = loader->source->owner;
    return owner == nullptr || (strcmp(key, "user") != 0 && !key_is_in_scope(key, SCOPE_AGENT)) ||
           loader_fail(loader, (struct place){loader->file.file, line},
                       "%s: it is refused in the crontab of user \"%s\": remove it, or move the job to a file of root",
                       key, owner);
}

static const char *first_text(const struct value *value)
{
    return value->first != nullptr ? value->first->text : value->text;
}

/* Moves the entries of `own`, one crontab's agent keys, into `all`. If a key is already set, the earlier value wins,
 * and a different one is reported. The entries of `limits` are combined. A different `prefix` is no error, because
 * each file's jobs use their own. */
static bool merge(struct loader *loader, struct value *all, const struct value *own)
{
    bool is_valid = true;
    for (struct value *value = own->first, *next; is_valid && value != nullptr; value = next) {
        struct value *first = value_get(all, value->key);
        next = value->next;
        if (first == nullptr) {
            value->next = nullptr;
            *(all->last != nullptr ? &all->last->next : &all->first) = value;
            all->last = value;
            all->count++;
        } else if (value->kind == VALUE_MAPPING) {
            is_valid = merge(loader, first, value);
        } else if (strcmp(value->key, "prefix") != 0 && !text_is_same(first_text(first), first_text(value))) {
            char detail[CONFIG_WHY_BYTES];
            (void)snprintf(detail, sizeof detail, " (%.100s in %.400s)", value->key, first->place.file);
            is_valid = crontabs_report_dropped(
                loader, value->place, "the agent already has another value for this setting: keep only one", detail);
        }
    }
    return is_valid;
}

bool crontabs_add_settings(struct loader *loader, const struct value *agent)
{
    if (loader->settings != nullptr) {
        return merge(loader, loader->settings, agent);
    }
    return identity_read_prefix(loader, value_get(agent, "prefix"));
}
