/* options: parses a subcommand's command line. One table of its options drives both the parser and --help.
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
 * The syntax is that of GNU's getopt_long: --ttl 10m, --ttl=10m, -t 10m, -t10m, -vt 10m. Options and arguments may come
 * in any order, and "--" ends the options. Long names can't be abbreviated, because a new option could change what an
 * abbreviation means. */
#ifndef BATON_BASE_OPTIONS_H
#define BATON_BASE_OPTIONS_H

#include <stdint.h>

struct common; /* global_options.h */
struct words;  /* words.h */

#define OPTION_ABSENT UINT64_MAX       /* initial value of a number or duration, to tell "not given" from 0 */
#define OPTION_EMPTY  (UINT64_MAX - 1) /* a number or duration that was given as "" (see `may_be_empty`) */

enum { OPTIONS_GO_ON = -1, OPTIONS_ARGUMENTS = 128 };

/* One option. Set exactly one of the destinations `text`, `duration_ms`, `number`, `flag`, `list` and `pairs`, which
 * determines the option's type. The parser writes to it only if the option or its variable is given. Strings point into
 * argv or the environment. */
struct option_entry {
    const char *name;  /* without dashes; NULL ends the table */
    char letter;       /* the short option; 0: none */
    const char *value; /* the value's name in --help, such as "DUR"; NULL for a flag */
    const char *help;  /* long lines are wrapped; NULL: the option is internal, and is not listed */

    const char **text;     /* the value must not be empty, and a "FILE" must have no control characters */
    uint64_t *duration_ms; /* in the syntax of shared/time/duration.h */
    uint64_t *number;      /* decimal, below 2^53 */
    bool *flag;
    bool may_be_empty;     /* with `text`, `duration_ms` or `number`: accepts an empty value */
    const char **as_typed; /* optional with `duration_ms`: also gets the text, to distinguish 1d from 24h */
    int repeats_max;       /* with `text`: the option may be repeated, and fills a zeroed array of this length */
    struct words *list;    /* comma-separated, and the option may be repeated; the caller closes it */
    struct words *pairs;   /* KEY=VALUE, and the option may be repeated; the caller closes it */

    /* An environment variable that is read if the option isn't given. An empty one counts as unset, and a flag takes
     * "1", "0", "true" or "false". Avoid the names that `baton run` sets for its command (BATON_TOKEN,
     * BATON_OCCURRENCE, …): a `baton` inside that command would take them as its own options. */
    const char *variable;
};

struct usage {
    const char *name; /* such as "acquire" or "schedule set" */
    /* The synopsis of the arguments, such as "SCHEDULE [TOKEN]". Those in brackets are optional, and "JOB..." accepts
     * up to OPTIONS_ARGUMENTS. */
    const char *arguments;
    const char *about;   /* the description for --help, which wraps its paragraphs */
    const char *example; /* one command per line, without indentation */
    const char *exits;   /* lines "CODE  meaning" that add to or replace the standard ones; may be NULL */
    const struct option_entry *options;      /* the subcommand's own options; may be NULL */
    const struct option_entry *more_options; /* a second table of options; may be NULL */
    struct common *common;                   /* receives the common options; NULL: they are not accepted */
    /* Another program's command line follows, as in `baton run`, and is not parsed. It starts after "--", or after the
     * arguments that the synopsis lists before "[--]". */
    bool command_follows;
    /* Makes request_parse add the options --actor and --reason, in place of `more_options`. */
    bool records_actor;
};

struct arguments {
    const char *list[OPTIONS_ARGUMENTS]; /* entries from `count` on are NULL */
    int count;
    char **command; /* the NULL-terminated rest of argv; empty unless `command_follows` is set */
};

/* Parses the command line. Returns OPTIONS_GO_ON if the subcommand should run. Otherwise returns the exit code: 0 after
 * printing --help, or EXIT_USAGE after printing an error. */
int options_parse(const struct usage *usage, int argc, char **argv, struct arguments *arguments);

/* Skips the common options and their values at the start of argv, and returns the index of the next element, or `argc`
 * if there is none. This finds the subcommand in `baton --endpoint URL list`. */
int options_skip_common(int argc, char **argv);

/* Parses a decimal number below 2^53. For any other text, returns false and leaves `*number` unchanged. */
bool options_parse_number(const char *text, uint64_t *number);

/* Returns the entry of the NULL-terminated `names` that the mistyped `text` probably means, or NULL if none is
 * similar. */
const char *options_nearest(const char *text, const char *const *names);

#endif
