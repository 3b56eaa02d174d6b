/* command_line: job keys as options of `baton run`, in both directions. */
#ifndef BATON_RUN_SPEC_COMMAND_LINE_H
#define BATON_RUN_SPEC_COMMAND_LINE_H

#include "base/options.h"
#include "base/words.h"
#include "run/spec/reader.h"

/* What options_parse found for one key, and the texts of its entry. */
struct spec_option {
    const char *text;
    bool flag;
    struct words list;
    char placeholder[32];
    char help[192];
};

struct spec_options {
    struct option_entry entries[SPEC_KEYS_MAX]; /* for options_parse */
    struct spec_option of_key[SPEC_KEYS_MAX];
};

void spec_options_open(struct spec_options *options); /* zeroed */
void spec_options_close(struct spec_options *options);

/* After options_parse. False: the error was printed. */
bool spec_options_read(const struct spec_options *options, const struct spec_reader *reader, struct spec *spec);

/* Appends an option for each key with KEY_IN_RUN that is not at its default, except for commands. */
void spec_add_arguments(const struct spec *spec, struct words *arguments);

#endif
