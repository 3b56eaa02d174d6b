/* reader: turns what a user wrote for a key into its field, by the key's type and range.
 * A function that returns false or NULL has set `why`, which begins with `label`. */
#ifndef BATON_RUN_SPEC_READER_H
#define BATON_RUN_SPEC_READER_H

#include "base/arena.h"
#include "run/spec/spec.h"

#define ID_RULE "1 to 256 of A-Z a-z 0-9 . _ : @ ~ - starting with a letter or digit"

enum spec_source { SPEC_YAML, SPEC_CRONTAB, SPEC_OPTIONS };

struct spec_reader {
    enum spec_source source;
    struct client_arena **arena; /* gets the ids and lists */
    const char *shell;           /* runs shell lines */
    const char *prefix;          /* of ids; NULL: none */
    bool adds_prefix_once;       /* an id that begins with the prefix stays as it is */

    const char *label; /* the key, option or variable that is being read, for messages */
    int entry;         /* the index of the list's entry that is being read; -1: none */
    bool is_too_long;  /* the error is that a duration exceeds its range */
    char why[512];
};

/* One of `text` and `words` is given, or neither for the key's default. The field may borrow the text, and a
 * command's words. `record` is the struct that the key's table describes. */
bool spec_read(struct spec_reader *reader, const struct key *key, const char *text, char **words, void *record);

/* False: the rules of the key exclude it from this job. */
static inline bool spec_takes(const struct spec *spec, const struct key *key)
{
    return spec->is_rolling || (key->flags & KEY_NEEDS_EACH) == 0;
}

char *spec_read_id(struct spec_reader *reader, const char *name);
char **spec_read_shell_line(struct spec_reader *reader, const char *line);
bool spec_check_program(struct spec_reader *reader, const char *program);

/* After the last key: sets the defaults that depend on other keys. Returns the schedule that `holder` locks.
 * After an error, `label` is the key at fault. */
const char *spec_complete(struct spec_reader *reader, struct spec *spec, const char *holder);

#endif
