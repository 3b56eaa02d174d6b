/* Fills a job's `struct spec` from its values and the defaults. Enforces the rules of each key, and catches shell lines
 * that YAML has read as lists. */
#include <string.h>
#include <strings.h>

#include "agent/config/loader.h"
#include "shared/system/text.h"

enum { CHECK_BYTES_MAX = 4096 };

/* As in cron, the SHELL among the job's own variables chooses the shell. The agent's SHELL is ignored. */
struct spec_reader job_keys_reader(struct loader *loader, const struct config_job *job)
{
    const char *shell = job->environment != nullptr ? job->environment->shell : nullptr;
    return (struct spec_reader){.source = job->is_crontab_line ? SPEC_CRONTAB : SPEC_YAML,
                                .arena = &loader->config->arena,
                                .shell = shell != nullptr ? shell : "/bin/sh",
                                .prefix = job->prefix};
}

static bool check_list(struct loader *loader, const struct key *key, const struct value *value)
{
    if (key->type == KEY_COMMAND && (value->words == nullptr || value->count > SPEC_WORDS_MAX)) {
        return loader_fail(loader, value->place,
                           "%s: write a shell line, or [program, argument, ...] with at most %d words", value->key,
                           SPEC_WORDS_MAX);
    }
    return value->words != nullptr ||
           loader_fail(loader, value->place, "\"%s\" has to be a value, or a list such as [a, b]", value->key);
}

/* Checks a command that `baton run` executes besides the job's main one, such as `only_if` or `verify`. The agent
 * passes these commands to `baton run` in a JSON message of limited size, so the length is counted in bytes of JSON. */
static bool check_run_command(struct loader *loader, const struct value *value, char *const *words)
{
    if (value->is_plain && text_is_same(value->text, "")) {
        return loader_fail(loader, value->place, "\"%s\" is empty: give a command, or null for none", value->key);
    }
    size_t bytes = 0;
    for (char *const *word = words; word != nullptr && *word != nullptr; word++) {
        bytes += strlen("\"\",");
        for (const char *at = *word; *at != 0; at++) {
            bytes += strchr("\"\\\n\t", *at) != nullptr ? 2 : (unsigned char)*at < ' ' ? strlen("\\u0000") : 1;
        }
    }
    if (bytes > CHECK_BYTES_MAX) {
        return loader_fail(loader, value->place, "%s: it is longer than %d bytes: move it into a script", value->key,
                           CHECK_BYTES_MAX);
    }
    /* YAML parses an unquoted shell test, such as [ -f FILE ], as a list with one entry. */
    if (value->count == 1 && value->first->is_plain && strchr(value->first->text, ' ') != nullptr) {
        return loader_fail(loader, value->place,
                           "%s: YAML reads [%.60s] as a list with one word: put the whole shell line in quotes",
                           value->key, value->first->text);
    }
    return true;
}

/* Reads one key into job->spec. If `value` is NULL, the key gets its built-in default. */
static bool read_key(struct loader *loader, const struct key *key, const struct value *mapping,
                     const struct value *value, struct config_job *job)
{
    const struct value *given = (key->flags & KEY_NULLABLE) != 0 && value_is_off(value) ? nullptr : value;
    if (given != nullptr && given->text == nullptr && !check_list(loader, key, given)) {
        return false;
    }
    struct spec_reader reader = job_keys_reader(loader, job);
    reader.label = given != nullptr ? given->key : key->name;
    if (spec_read(&reader, key, given != nullptr ? given->text : nullptr, given != nullptr ? given->words : nullptr,
                  &job->spec)) {
        return value == nullptr || !key_is_run_command(key) ||
               check_run_command(loader, value, *(char ***)((char *)&job->spec + key->offset));
    }
    if (reader.is_too_long) {
        (void)loader_fail(loader, mapping->place, "job \"%.60s\"%s", job->spec.id, reader.why + strlen(reader.label));
        /* `reader.why` is safe to send to the baton cluster: it names the key and the limit, but not the value. */
        return rejection_explain(loader, reader.why);
    }
    const struct value *at_fault = given != nullptr ? given : mapping;
    for (int i = 0; given != nullptr && given->first != nullptr && i <= reader.entry; i++) {
        at_fault = i == 0 ? given->first : at_fault->next;
    }
    return loader_fail(loader, at_fault->place, "%s", reader.why);
}

static bool fail_needs_each(struct loader *loader, const struct value *value)
{
    return loader_fail(loader, value->place, "%s needs hosts: each: add that, or remove %s", value->key, value->key);
}

/* Whether `key` must be ignored for this job. A pending reboot holds back the jobs of all users on the host. So a
 * crontab that runs with one user's rights may not request a reboot, not even through a default from --set. */
static bool is_withheld(const struct key *key, const struct config_job *job)
{
    return config_job_owner(job) != nullptr &&
           (strcmp(key->name, "reboot_if") == 0 || strcmp(key->name, "reboot_command") == 0);
}

bool job_keys_read(struct loader *loader, const struct value *mapping, const struct value *defaults,
                   struct config_job *job)
{
    for (const struct key *key = spec_keys; key->name != nullptr; key++) {
        const struct value *own = keys_get(mapping, key);
        if (!spec_takes(&job->spec, key) && own != nullptr) {
            return fail_needs_each(loader, own);
        }
        if (spec_takes(&job->spec, key) && key->type != KEY_CUSTOM && !is_withheld(key, job) &&
            !read_key(loader, key, mapping, own != nullptr ? own : keys_get(defaults, key), job)) {
            return false;
        }
    }
    return true;
}

bool job_keys_check_values(struct loader *loader, const struct value *mapping)
{
    struct config_job job = {0};
    struct spec_reader reader = job_keys_reader(loader, &job);
    for (const struct key *key = spec_keys; key->name != nullptr; key++) {
        const struct value *value = keys_get(mapping, key);
        bool is_scalar =
            key->type == KEY_DURATION || key->type == KEY_NUMBER || key->type == KEY_SWITCH || key->type == KEY_MODE;
        if (value == nullptr || !is_scalar) {
            continue;
        }
        reader.label = value->key;
        reader.is_too_long = false;
        if (!spec_read(&reader, key, value->text, value->words, &job.spec) && !reader.is_too_long) {
            return loader_fail(loader, value->place, "%s", reader.why);
        }
    }
    return true;
}

bool job_keys_check_defaults(struct loader *loader, const struct value *defaults)
{
    const struct value *hosts = value_get(defaults, "hosts");
    bool is_used = loader->config->job_count == 0 || (hosts != nullptr && strcasecmp(hosts->text, "each") == 0);
    for (int i = 0; i < loader->config->job_count; i++) {
        is_used = is_used || loader->config->jobs[i].spec.is_rolling;
    }
    for (const struct key *key = spec_keys; !is_used && key->name != nullptr; key++) {
        if ((key->flags & KEY_NEEDS_EACH) != 0 && keys_get(defaults, key) != nullptr) {
            return fail_needs_each(loader, keys_get(defaults, key));
        }
    }
    return true;
}
