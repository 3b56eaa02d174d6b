/* Converts between a job's keys (listed in keys.c) and the command-line options of `baton run`. */
#include "run/spec/command_line.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "shared/system/errors.h"
#include "shared/time/duration.h"

/* Returns the name of the key's option, or NULL if it has none. Some keys can be set only in the agent's file, but must
 * still be passed to `baton run`. Those get an internal option with the key's own name, which --help does not list. */
static const char *option_of(const struct key *key)
{
    bool is_argument = (key->flags & KEY_IN_RUN) != 0 && !key_is_run_command(key);
    return key->option == nullptr && is_argument ? key->name : key->option;
}

/* Writes the option's placeholder and help text. A key with fixed choices gets a placeholder such as stop|keep, from
 * which shell completion takes the words that it offers. */
static void describe(const struct key *key, struct spec_option *option)
{
    const char *placeholder = key->placeholder != nullptr ? key->placeholder
                              : key->type == KEY_DURATION ? "DUR"
                              : key->type == KEY_COMMAND  ? "LINE"
                                                          : "N";
    const char *preset = (key->flags & KEY_BARE_OPTION) == 0 ? key_describe_default(key) : nullptr;
    if (key->type == KEY_MODE) {
        (void)snprintf(option->placeholder, sizeof option->placeholder, "%s|%s|%s", key->words[0], key->words[1],
                       key->words[2]);
    } else if (key->words[0] != nullptr) {
        (void)snprintf(option->placeholder, sizeof option->placeholder, "%s|%s", key->words[0], key->words[1]);
    } else {
        (void)snprintf(option->placeholder, sizeof option->placeholder, "%s", placeholder);
    }
    (void)snprintf(option->help, sizeof option->help, preset != nullptr ? "%s%s (default: %s)" : "%s%s",
                   (key->flags & KEY_NEEDS_EACH) != 0 ? "with --each-host: " : "", key->help, preset);
}

void spec_options_open(struct spec_options *options)
{
    struct option_entry *entry = options->entries;
    for (const struct key *key = spec_keys; key->name != nullptr; key++) {
        struct spec_option *option = &options->of_key[key - spec_keys];
        if (option_of(key) == nullptr) {
            continue;
        }
        describe(key, option);
        *entry = (struct option_entry){option_of(key), key->letter, option->placeholder,
                                       key->option != nullptr ? option->help : nullptr, .variable = key->variable};
        if ((key->flags & KEY_BARE_OPTION) != 0) {
            entry->value = nullptr;
            entry->flag = &option->flag;
        } else if (key->type == KEY_IDS || key->type == KEY_EXIT_CODES) {
            entry->list = &option->list;
        } else {
            entry->text = &option->text;
            entry->repeats_max = (key->flags & KEY_ONCE) != 0;
        }
        entry++;
    }
}

void spec_options_close(struct spec_options *options)
{
    for (size_t i = 0; i < SPEC_KEYS_MAX; i++) {
        words_close(&options->of_key[i].list);
    }
}

bool spec_options_read(const struct spec_options *options, const struct spec_reader *reader, struct spec *spec)
{
    for (const struct key *key = spec_keys; key->name != nullptr; key++) {
        const struct spec_option *option = &options->of_key[key - spec_keys];
        const char *text = option->flag ? key->words[1] : option->text;
        char label[64];
        (void)snprintf(label, sizeof label, "--%s", key->option != nullptr ? key->option : key->name);
        struct spec_reader own = *reader;
        own.label = key->variable != nullptr && text == getenv(key->variable) ? key->variable : label;
        if (!spec_takes(spec, key) && (text != nullptr || option->list.count > 0)) {
            command_complain("%s is for a job that runs on every host: add --each-host", own.label);
            return false;
        }
        if (spec_takes(spec, key) && !spec_read(&own, key, text, option->list.list, spec)) {
            command_complain("%s", own.why);
            return false;
        }
    }
    return true;
}

static void add_argument(struct words *arguments, const struct key *key, const char *value)
{
    if (value != nullptr && (key->preset == nullptr || strcmp(value, key->preset) != 0)) {
        words_add(arguments, (key->flags & KEY_BARE_OPTION) != 0 ? "--%s" : "--%s=%s", option_of(key), value);
    }
}

void spec_add_arguments(const struct spec *spec, struct words *arguments)
{
    for (const struct key *key = spec_keys; key->name != nullptr; key++) {
        const void *field = (const char *)spec + key->offset;
        char text[32];
        if ((key->flags & KEY_IN_RUN) == 0 || key_is_run_command(key)) {
            continue;
        }
        if (key->type == KEY_SWITCH) {
            add_argument(arguments, key, *(const bool *)field ? key->words[1] : nullptr);
        } else if (key->type == KEY_MODE) {
            unsigned mode = *(const unsigned *)field;
            add_argument(arguments, key, mode != 0 ? key->words[mode] : nullptr);
        } else if (key->type == KEY_DURATION || key->type == KEY_NUMBER) {
            uint64_t number = *(const uint64_t *)field;
            (void)snprintf(text, sizeof text, "%" PRIu64, number);
            if (number != 0 || key->preset != nullptr) {
                add_argument(arguments, key, key->type == KEY_DURATION ? DURATION_TEXT(number) : text);
            }
        } else if (key->type == KEY_EXIT_CODES) {
            char *const *codes = *(char **const *)field;
            add_argument(arguments, key, codes[1] == nullptr ? codes[0] : nullptr);
            for (size_t i = 0; codes[1] != nullptr && codes[i] != nullptr; i++) {
                words_add(arguments, "--%s=%s", option_of(key), codes[i]);
            }
        } else {
            add_argument(arguments, key, *(const char *const *)field);
        }
    }
}
