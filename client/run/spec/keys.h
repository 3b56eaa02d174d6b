/* keys: the table of job keys, which are the settings that a job can have. The following code iterates over
 * the table:
 *
 *     reading YAML, crontab comments and --set                    agent/config/keys.c
 *     options and --help of `baton run`; the agent's arguments    command_line.h
 *     comparing jobs after a reload                               spec_is_same
 *     checking the manual                                         tests/unit/client/run/spec/test_manual.c
 *
 * Shell completion and the man page are generated from --help. */
#ifndef BATON_RUN_SPEC_KEYS_H
#define BATON_RUN_SPEC_KEYS_H

#include <stddef.h>
#include <stdint.h>

enum { SPEC_KEYS_MAX = 64, SPEC_WORDS_MAX = 1024 /* per command */, SPEC_STAGE_MAX = 1000000 };

/* The type of a key's value. Each comment begins with the C type of the field that stores the value. */
enum key_type {
    KEY_TEXT,       /* const char * */
    KEY_ID,         /* const char *: a job or group id, with the configured prefix added */
    KEY_CHOICE,     /* const char *: one of the key's two `words` */
    KEY_SWITCH,     /* bool: true for the second of the key's `words`; the first is the default */
    KEY_MODE,       /* an enum: the index of one of the key's three `words`; the first is the default */
    KEY_DURATION,   /* uint64_t, in milliseconds */
    KEY_NUMBER,     /* uint64_t */
    KEY_HOST_COUNT, /* uint64_t: a number or BATON_PERCENT; if `least` is 1, also BATON_PARALLEL_ALL */
    KEY_WORDS,      /* char **: written as a list */
    KEY_COMMAND,    /* char **: written as a list or as a shell line */
    KEY_IDS,        /* char **: job ids, written as a list or separated by commas */
    KEY_EXIT_CODES, /* char **: exit codes, written as a list or separated by commas */
    KEY_CUSTOM,     /* no field: the agent's loader checks and reads the value itself */
};

enum key_flag {
    /* where and how the key may be given */
    KEY_NEEDS_EACH = 1 << 0,  /* only in a rolling job (`hosts: each`) */
    KEY_NO_DEFAULTS = 1 << 1, /* not allowed in a file's `defaults` */
    KEY_NULLABLE = 1 << 2,    /* a job may set it to null or "" to cancel a value from `defaults` */
    KEY_BARE_OPTION = 1 << 3, /* for a KEY_SWITCH: its command-line option takes no value */
    KEY_OR_NUMBER = 1 << 4,   /* for `stage`: a fixed number may be given instead of a command */
    /* what the value affects */
    KEY_IN_REQUEST = 1 << 5,   /* if a reload changes it, a pending lock request is out of date */
    KEY_IN_CONDITION = 1 << 6, /* if a reload changes it, results of checks such as `only_if` are out of date */
    /* The agent passes the value of a key with KEY_IN_RUN to the `baton run` that it starts. That is not supported for
     * KEY_ID, KEY_IDS, KEY_WORDS or KEY_HOST_COUNT. A key may have both KEY_IN_RUN and KEY_NEEDS_EACH only if it is a
     * KEY_COMMAND. */
    KEY_IN_RUN = 1 << 7,
    /* A second option would silently drop a command or a firing, and is refused. */
    KEY_ONCE = 1 << 8,
};

struct key {
    const char *name; /* NULL ends a table */
    enum key_type type;
    size_t offset;    /* the offset of the key's field in its struct, such as `struct spec` */
    const char *help; /* one line, for --help and the manual */
    unsigned flags;
    const char *alias; /* another name that files may use for the key */
    size_t given;      /* the offset of a bool that is set if the key is given; 0: none */

    const char *option; /* the key's option of `baton run`, without dashes; NULL: none */
    char letter;
    const char *placeholder; /* the name of the option's value in --help, such as DIR; NULL: chosen by type */
    const char *variable;    /* the environment variable that is read if the option is not given */

    /* The allowed values. `words` lists the choices of a KEY_CHOICE, KEY_SWITCH or KEY_MODE. `least` and `most` limit a
     * number, a duration in milliseconds, or the length of a list, and `most` also the bytes of a text. A `most` of 0
     * means no maximum. */
    const char *words[3];
    uint64_t least, most;
    uint64_t file_most;   /* if not 0, replaces `most` for a value from a file */
    const char *too_long; /* the error message for a duration above the maximum */

    const char *preset;         /* the default, written as in a file */
    const char *crontab_preset; /* if set, replaces `preset` for a job in a crontab */
    const char *preset_help;    /* describes a default that depends on other things */
};

/* The table of job keys. They are read in this order, so a key must come after the keys that decide whether it is
 * allowed, as `parallel` comes after `hosts`. */
extern const struct key spec_keys[];

const struct key *key_find(const struct key *table, const char *name); /* by name or alias; NULL if not found */
bool key_is_named(const struct key *key, const char *name);
const char *key_describe_default(const struct key *key); /* NULL if the key has no default */

/* Returns whether the key is a command that the agent passes to `baton run`, such as `verify`. These commands are sent
 * in the agent's message to that process (run/handover.h) rather than as arguments, because every user can read a
 * process's arguments. */
static inline bool key_is_run_command(const struct key *key)
{
    return key->type == KEY_COMMAND && (key->flags & KEY_IN_RUN) != 0;
}

#endif
