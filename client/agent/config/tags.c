/* Handles YAML tags in the values of jobs. YAML reads the ! in `shell: ! test -e FILE` as a tag, and drops it. The
 * remaining command would do the opposite of what was written, so such a job is never run. */
#include <string.h>

#include "agent/config/loader.h"

static bool is_command(const struct key *key)
{
    return key != NULL &&
           (key->type == KEY_COMMAND || strcmp(key->name, "command") == 0 || strcmp(key->name, "shell") == 0);
}

static void warn_of_tags(struct loader *loader, const struct value *value)
{
    if (value->has_tag) {
        loader_warn(loader, value->place,
                    "%.60s: YAML drops a leading !, and a word that is attached to it: put the value in quotes",
                    value->key);
    }
    for (const struct value *entry = value->first; value->kind == VALUE_MAPPING && entry != NULL; entry = entry->next) {
        warn_of_tags(loader, entry);
    }
}

/* Replaces each command that has a tag with `false`. What follows the tag may be empty or have the wrong shape, and
 * that error would reject the whole file instead of one job. */
void tags_disarm(struct loader *loader, struct value *mapping)
{
    static char failure[] = "false";
    static char *words[] = {failure, NULL};
    static struct value word = {.text = failure};
    for (struct value *value = mapping->first; value != NULL; value = value->next) {
        const struct key *key = key_find(spec_keys, value->key);
        if (!is_command(key)) {
            warn_of_tags(loader, value);
        } else if (value->has_tag) {
            struct value *entry = key->type == KEY_WORDS ? &word : NULL;
            value->kind = entry != NULL ? VALUE_LIST : VALUE_TEXT;
            value->text = entry != NULL ? NULL : failure;
            value->words = entry != NULL ? words : NULL;
            value->count = entry != NULL;
            value->first = value->last = entry;
            value->is_plain = false;
        }
    }
}

static bool refuse_job(struct loader *loader, const struct value *value, struct config_job *job)
{
    const char *cause =
        strcmp(value->key, "command") == 0
            ? "YAML drops a leading !: put the word in quotes"
            : "YAML drops a leading !, which would invert the check: put the whole shell line in quotes";
    (void)loader_fail(loader, value->place, "%s", cause);
    return loader_refuse_job(loader, job, value->key, cause);
}

bool tags_check_job(struct loader *loader, const struct value *mapping, const struct value *defaults,
                    struct config_job *job)
{
    for (const struct key *key = spec_keys; key->name != NULL; key++) {
        const struct value *value = is_command(key) ? value_or_default(mapping, defaults, key->name) : NULL;
        bool is_overridden = strcmp(key->name, "shell") == 0 && value_get(mapping, "command") != NULL;
        if (value != NULL && value->has_tag && spec_takes(&job->spec, key) && !is_overridden) {
            return refuse_job(loader, value, job);
        }
    }
    return true;
}
