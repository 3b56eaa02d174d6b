/* command_line: converts between job keys (a job's settings, listed in keys.c) and the options of `baton run`. It reads
 * options into a `struct spec`, and builds the arguments for the `baton run` that the agent starts. */
#ifndef BATON_RUN_SPEC_COMMAND_LINE_H
#define BATON_RUN_SPEC_COMMAND_LINE_H

#include "base/options.h"
#include "base/words.h"
#include "run/spec/reader.h"

/* The storage for one key's option: the value that `options_parse` found, and the option's texts for --help. */
struct spec_option {
    const char *text;
    bool flag;
    struct words list;
    char placeholder[32];
    char help[192];
};

struct spec_options {
    struct option_entry entries[SPEC_KEYS_MAX]; /* the option table to pass to `options_parse` */
    struct spec_option of_key[SPEC_KEYS_MAX];
};

void spec_options_open(struct spec_options *options); /* builds `entries`; `*options` must be zeroed */
void spec_options_close(struct spec_options *options);

/* Stores the values that `options_parse` found in `spec`, with defaults for the other keys. On an invalid value, prints
 * the error and returns false. */
bool spec_options_read(const struct spec_options *options, const struct spec_reader *reader, struct spec *spec);

/* Appends an option to `arguments` for each key that the agent passes to `baton run` (KEY_IN_RUN), if its value is not
 * the default. Keys whose value is a command are left out; see `key_is_run_command`. */
void spec_add_arguments(const struct spec *spec, struct words *arguments);

#endif
