/* Keeps a job from running if a part of its definition was dropped: a repeated key, or the start of a value that YAML
 * takes for a tag, an anchor or a comment. For example, YAML reads the ! in `shell: ! test -e FILE` as a tag, and the
 * remaining command would do the opposite of what was written.
 *
 * Such a mistake never rejects the whole file, so that an agent that restarts still runs its other jobs. */
#include <stdio.h>
#include <string.h>

#include "agent/config/loader.h"
#include "shared/system/text.h"

static bool is_command(const struct key *key)
{
    return key != nullptr &&
           (key->type == KEY_COMMAND || strcmp(key->name, "command") == 0 || strcmp(key->name, "shell") == 0);
}

/* Returns a later entry of the same mapping that gives the variable another value, or NULL. */
static const struct value *find_contradiction(const struct value *variable)
{
    const struct value *other = variable->next;
    while (other != nullptr && (strcmp(other->key, variable->key) != 0 || text_is_same(other->text, variable->text))) {
        other = other->next;
    }
    return other;
}

/* Replaces each command whose start was dropped with `false`. What is left may be empty or have the wrong shape, and
 * that error would reject the whole file instead of one job. */
void dropped_prepare(struct value *mapping)
{
    static char failure[] = "false";
    static char *words[] = {failure, nullptr};
    static struct value word = {.text = failure};
    struct value *environment = value_get(mapping, "environment");
    if (environment != nullptr && environment->kind == VALUE_MAPPING) {
        for (struct value *variable = environment->first; variable != nullptr; variable = variable->next) {
            variable->repetition = find_contradiction(variable);
            environment->has_faulty_variable |= variable->dropped != 0 || variable->repetition != nullptr;
        }
    }
    for (struct value *value = mapping->first; value != nullptr; value = value->next) {
        const struct key *key = key_find(spec_keys, value->key);
        if (is_command(key) && value->dropped != 0) {
            struct value *entry = key->type == KEY_WORDS ? &word : nullptr;
            value->kind = entry != nullptr ? VALUE_LIST : VALUE_TEXT;
            value->text = entry != nullptr ? nullptr : failure;
            value->words = entry != nullptr ? words : nullptr;
            value->count = entry != nullptr;
            value->first = value->last = entry;
            value->is_plain = false;
        }
    }
}

bool job_refuse(struct loader *loader, struct config_job *job, struct place place, const char *cause)
{
    if (job->problem != nullptr) {
        return true;
    }
    (void)loader_fail(loader, place, "%s", cause);
    return loader_refuse_job(loader, job, nullptr, cause);
}

static void describe_drop(char cause[CONFIG_CAUSE_BYTES], const char *name, const struct key *key, char dropped)
{
    const char *rest = ", and a word that is attached to it: put the value in quotes";
    if (dropped == '!' && is_command(key)) {
        rest = strcmp(name, "command") == 0 ? ": put the word in quotes"
                                            : ", which would invert the check: put the whole shell line in quotes";
    }
    (void)snprintf(cause, CONFIG_CAUSE_BYTES, "%s: YAML drops a leading %c%s", name, dropped, rest);
}

/* `value` is the value of `key`, or one of its entries. `repetition` is where that is set again, or NULL. */
static bool check_value(struct loader *loader, struct config_job *job, const struct key *key, const struct value *value,
                        const struct value *repetition)
{
    char cause[CONFIG_CAUSE_BYTES];
    if (repetition != nullptr) {
        (void)snprintf(cause, sizeof cause, "%s: it is set twice, here and in line %d: merge the two, or remove one",
                       key->name, value->place.line);
        return job_refuse(loader, job, repetition->place, cause);
    }
    if (value->dropped != 0) {
        describe_drop(cause, key->name, key, value->dropped);
        return job_refuse(loader, job, value->place, cause);
    }
    return true;
}

/* Checks `environment` and those of its variables that `own` and `nearer`, which take precedence, don't set. */
static bool check_environment(struct loader *loader, struct config_job *job, const struct value *environment,
                              const struct value *own, const struct value *nearer)
{
    const struct key *key = key_find(spec_keys, "environment");
    bool goes_on = check_value(loader, job, key, environment, environment->repetition);
    const struct value *entry = environment->has_faulty_variable ? environment->first : nullptr;
    for (; goes_on && entry != nullptr; entry = entry->next) {
        goes_on = (entry->dropped == 0 && entry->repetition == nullptr) || value_get(own, entry->key) != nullptr ||
                  value_get(nearer, entry->key) != nullptr || check_value(loader, job, key, entry, entry->repetition);
    }
    return goes_on;
}

/* A job's variables are merged from its own `environment`, that of its file's defaults, and that of the main file's. */
static bool check_environments(struct loader *loader, const struct value *mapping, const struct value *defaults,
                               struct config_job *job)
{
    const struct value *own = value_get(mapping, "environment");
    const struct value *nearer = nullptr;
    bool goes_on = own == nullptr || check_environment(loader, job, own, nullptr, nullptr);
    for (const struct value *value = defaults->first; goes_on && value != nullptr; value = value->next) {
        if (strcmp(value->key, "environment") == 0) {
            goes_on = check_environment(loader, job, value, own, nearer);
            nearer = value;
        }
    }
    return goes_on;
}

bool dropped_check_job(struct loader *loader, const struct value *mapping, const struct value *defaults,
                       struct config_job *job)
{
    bool goes_on = job->is_crontab_line || check_environments(loader, mapping, defaults, job);
    for (const struct key *key = spec_keys; goes_on && key->name != nullptr; key++) {
        const struct value *own = keys_get(mapping, key);
        const struct value *value = own != nullptr ? own : keys_get(defaults, key);
        bool is_overridden = strcmp(key->name, "shell") == 0 && value_get(mapping, "command") != nullptr;
        goes_on = value == nullptr || !spec_takes(&job->spec, key) || is_overridden ||
                  check_value(loader, job, key, value, value->repetition);
    }
    return goes_on;
}

static char dropped_within(const struct value *value)
{
    char dropped = value->dropped;
    for (const struct value *entry = value->first; dropped == 0 && entry != nullptr; entry = entry->next) {
        dropped = entry->dropped;
    }
    return dropped;
}

bool dropped_check_settings(struct loader *loader, const struct value *root)
{
    for (const struct value *value = root->first; value != nullptr; value = value->next) {
        if ((key_is_in_scope(value->key, SCOPE_AGENT) || strcmp(value->key, "include") == 0) &&
            dropped_within(value) != 0) {
            char cause[CONFIG_CAUSE_BYTES];
            describe_drop(cause, value->key, nullptr, dropped_within(value));
            (void)loader_fail(loader, value->place, "%s", cause);
            return loader_add_error(loader, value->place.line, cause, loader->why) != nullptr;
        }
    }
    return true;
}
