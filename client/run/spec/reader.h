/* reader: parses the value that a user wrote for a key (a setting; see keys.h), checks it against the key's type and
 * range, and stores it in the key's field. On failure, a function returns false or NULL, and leaves a message in the
 * reader's `why`. The message begins with `label`, unless memory ran out. */
#ifndef BATON_RUN_SPEC_READER_H
#define BATON_RUN_SPEC_READER_H

#include "base/arena.h"
#include "run/spec/spec.h"

#define ID_RULE "1 to 256 of A-Z a-z 0-9 . _ : @ ~ - starting with a letter or digit"

enum spec_source { SPEC_YAML, SPEC_CRONTAB, SPEC_OPTIONS };

struct spec_reader {
    enum spec_source source;
    struct client_arena **arena; /* where ids and lists are allocated */
    const char *shell;           /* the shell that runs a command given as one line */
    const char *prefix;          /* prepended to job and group ids; NULL: none */
    bool adds_prefix_once;       /* don't add the prefix to an id that already begins with it */

    const char *label; /* the key, option or variable that is being read, for messages */
    int entry;         /* the index of the list entry that is being read; -1: none */
    bool is_too_long;  /* set if the error is that a duration exceeds its maximum */
    char why[512];
};

/* Reads one key into its field of `record`, which is the struct that the key's table describes. Pass a single value in
 * `text`, or a list in `words`, or NULL for both to get the key's default. The field may afterwards point to `text` or
 * to a command's `words`, so those must outlive it. */
bool spec_read(struct spec_reader *reader, const struct key *key, const char *text, char **words, void *record);

/* Returns whether `key` applies to this job. A key with KEY_NEEDS_EACH applies only to a rolling job. */
static inline bool spec_takes(const struct spec *spec, const struct key *key)
{
    return spec->is_rolling || (key->flags & KEY_NEEDS_EACH) == 0;
}

char *spec_read_id(struct spec_reader *reader, const char *name);
char **spec_read_shell_line(struct spec_reader *reader, const char *line);
bool spec_check_program(struct spec_reader *reader, const char *program);

/* Call this after the last key was read. It sets the defaults that depend on other keys, and returns the id of the
 * schedule that `holder` has to lock: the job's id, or JOB@HOST for a rolling job. On an error, it returns NULL, and
 * sets `reader->label` to the key at fault, unless memory ran out. */
const char *spec_complete(struct spec_reader *reader, struct spec *spec, const char *holder);

#endif
