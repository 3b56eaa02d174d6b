/* options: what a subcommand takes, in one table: it is parsed by it, and --help is printed from it.
 *
 *     uint64_t ttl_ms = OPTION_ABSENT;
 *     struct common common;
 *     const struct option_entry options[] = {
 *         {"ttl", 't', "DUR", "how long the lock lasts", .duration_ms = &ttl_ms},
 *         {0},
 *     };
 *     const struct usage usage = {
 *         .name = "acquire", .arguments = "JOB", .options = options, .common = &common, …
 *     };
 *     struct arguments arguments;
 *     int code = options_parse(&usage, argc, argv, &arguments);
 *     if (code != OPTIONS_GO_ON) {
 *         return code;
 *     }
 *
 * Written as GNU's getopt_long has them: --ttl 10m, --ttl=10m, -t 10m, -t10m, -vt 10m; options and arguments in any order;
 * "--" ends the options. Names aren't completed: an abbreviation that works today could mean something else tomorrow. */
#ifndef BATON_BASE_OPTIONS_H
#define BATON_BASE_OPTIONS_H

#include <stdbool.h>
#include <stdint.h>

struct common; /* global_options.h */
struct words;  /* words.h */

#define OPTION_ABSENT UINT64_MAX /* what a number or a duration begins as, when 0 is a value like any other */

enum { OPTIONS_GO_ON = -1, OPTIONS_ARGUMENTS = 128 };

/* One option. Exactly one of the places is given, and says what kind it is; it is written when the option (or its variable)
 * is there, and left alone otherwise. Texts point into argv or the environment. */
struct option_entry {
    const char *name;  /* without dashes; NULL ends the table */
    char letter;       /* 0: none */
    const char *value; /* what --help calls the value; NULL for a flag */
    const char *help;  /* long lines are wrapped; NULL: the option is internal, and is not listed */

    const char **text;     /* not empty; a "FILE" has no control characters */
    uint64_t *duration_ms; /* as duration.h has it */
    uint64_t *number;      /* decimal, below 2^53 */
    bool *flag;
    const char **as_typed; /* with `duration_ms`, optional: also gets the text, which tells 1d from 24h */
    int repeats_max;       /* with `text`: the option may be repeated, and fills a zeroed array of this length */
    struct words *list;    /* comma-separated, and the option may be repeated; the caller closes it */
    struct words *pairs;   /* KEY=VALUE, and the option may be repeated; the caller closes it */

    /* Read when the option isn't given; an empty one counts as unset. For a flag "1" and "0". Beware of what `baton run`
     * gives to its command (BATON_TOKEN, BATON_OCCURRENCE, …): a baton in there would take it for its own. */
    const char *variable;
};

struct usage {
    const char *name; /* "acquire", "schedule set" */
    const char
        *arguments;    /* "SCHEDULE [TOKEN]": those in brackets are optional; "JOB..." takes up to OPTIONS_ARGUMENTS */
    const char *about; /* what it does, in sentences; --help fills its paragraphs */
    const char *example; /* one command a line, without indentation */
    const char *exits;   /* lines "CODE  what it means", beside the usual ones or instead of them; NULL: none */
    const struct option_entry *options;      /* NULL: none of its own */
    const struct option_entry *more_options; /* follow those; NULL: none */
    struct common *common;                   /* filled from the common options; NULL: it takes none */
    /* After the arguments before "[--]", or after "--", a command of others follows: nothing in it is looked at. */
    bool command_follows;
    bool records_actor; /* request_parse adds --actor and --reason, in place of more_options */
};

struct arguments {
    const char *list[OPTIONS_ARGUMENTS]; /* NULL where there is none */
    int count;
    char **command; /* NULL-terminated, the end of argv; empty unless usage.command_follows */
};

/* OPTIONS_GO_ON, or the exit code: 0 after --help was printed, EXIT_USAGE after what is wrong was said. */
int options_parse(const struct usage *usage, int argc, char **argv, struct arguments *arguments);

/* Where the first argument that isn't one of the common options, or the value of one, stands; argc when there is none. For
 * `baton --endpoint URL list`. */
int options_skip_common(int argc, char **argv);

/* Decimal, below 2^53. False: it is something else, and *number is unchanged. */
bool options_parse_number(const char *text, uint64_t *number);

/* The one of `names` (NULL-terminated) that `text` was probably meant to be; NULL when none is near. */
const char *options_nearest(const char *text, const char *const *names);

#endif
