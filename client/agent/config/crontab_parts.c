/* The agent's own keys in crontabs, such as `endpoints`: which crontabs may set them, and how the keys of several files
 * are merged. */
#include <string.h>

#include "agent/config/loader.h"
#include "shared/system/text.h"

bool crontabs_check_rights(struct loader *loader, int line, const char *key)
{
    const char *owner = loader->source->owner;
    return owner == NULL || (strcmp(key, "user") != 0 && !key_is_in_scope(key, SCOPE_AGENT)) ||
           loader_fail(loader, (struct place){loader->file.file, line},
                       "%s: it is refused in the crontab of user \"%s\": remove it, or move the job to a file of root",
                       key, owner);
}

static const char *first_text(const struct value *value)
{
    return value->first != NULL ? value->first->text : value->text;
}

/* Moves the entries of `own`, one crontab's agent keys, into `all`. If a key is already set, the earlier value wins.
 * The entries of `limits` are combined. A different `prefix` gets no warning, because each file's jobs use their
 * own. */
static void merge(struct loader *loader, struct value *all, const struct value *own)
{
    for (struct value *value = own->first, *next; value != NULL; value = next) {
        struct value *first = value_get(all, value->key);
        next = value->next;
        if (first == NULL) {
            value->next = NULL;
            *(all->last != NULL ? &all->last->next : &all->first) = value;
            all->last = value;
            all->count++;
        } else if (value->kind == VALUE_MAPPING) {
            merge(loader, first, value);
        } else if (strcmp(value->key, "prefix") != 0 && !text_is_same(first_text(first), first_text(value))) {
            loader_warn(loader, value->place, "%s is ignored: %s has already set it", value->key, first->place.file);
        }
    }
}

bool crontabs_add_settings(struct loader *loader, const struct value *agent)
{
    if (loader->settings != NULL) {
        merge(loader, loader->settings, agent);
        return true;
    }
    return identity_read_prefix(loader, value_get(agent, "prefix"));
}
