/* keys: the table of job keys. Everything that names, reads, documents, compares or forwards a job's settings walks it:
 *
 *     YAML, crontab comments, --set    agent/config/keys.c       a reload       spec_is_same
 *     options, --help, the handover    command_line.h            the manual     tests/unit/client/run/spec/test_manual.c
 *
 * Shell completion and the man page are made from --help. */
#ifndef BATON_RUN_SPEC_KEYS_H
#define BATON_RUN_SPEC_KEYS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

enum { SPEC_KEYS_MAX = 64, SPEC_WORDS_MAX = 1024 /* of a command */, SPEC_STAGE_MAX = 1000000 };

/* The comments name the type of the field. */
enum key_type {
    KEY_TEXT,       /* const char * */
    KEY_ID,         /* const char *, with the prefix */
    KEY_CHOICE,     /* const char *: one of `words` */
    KEY_SWITCH,     /* bool: the second of `words`. The first is the default. */
    KEY_MODE,       /* an enum: the index of one of three `words`. The first is the default. */
    KEY_DURATION,   /* uint64_t, in milliseconds */
    KEY_NUMBER,     /* uint64_t */
    KEY_HOST_COUNT, /* uint64_t: a number or BATON_PERCENT; if `least` is 1, also BATON_PARALLEL_ALL */
    KEY_WORDS,      /* char **: written as a list */
    KEY_COMMAND,    /* char **: written as a list or as a shell line */
    KEY_IDS,        /* char **: written as a list or with commas */
    KEY_EXIT_CODES, /* char **: likewise */
    KEY_CUSTOM,     /* none: the agent's loader checks and reads the value */
};

enum key_flag {
    /* rules */
    KEY_NEEDS_EACH = 1 << 0,  /* only with hosts: each */
    KEY_NO_DEFAULTS = 1 << 1, /* not in a file's `defaults` */
    KEY_NULLABLE = 1 << 2,    /* null or "" turns a value of `defaults` off */
    KEY_BARE_OPTION = 1 << 3, /* the option of this switch takes no value */
    KEY_OR_NUMBER = 1 << 4,   /* a number in place of this command is a fixed stage */
    /* where the value acts */
    KEY_IN_REQUEST = 1 << 5,   /* a change makes the agent ask for the lock anew */
    KEY_IN_CONDITION = 1 << 6, /* a change makes the agent run the checks anew */
    KEY_IN_RUN =
        1
        << 7, /* the agent hands it to its `baton run`. Not for ids, words or host counts; with KEY_NEEDS_EACH only for commands */
};

struct key {
    const char *name; /* NULL ends a table */
    enum key_type type;
    size_t offset;    /* of its field */
    const char *help; /* one line, for --help and the manual */
    unsigned flags;
    const char *alias; /* another name in files */
    size_t given;      /* the offset of a bool that is set if the key is given; 0: none */

    const char *option; /* of `baton run`, without dashes; NULL: none */
    char letter;
    const char *placeholder; /* what --help calls a text or an id */
    const char *variable;    /* read if the option is not given */

    /* The range: of a number or a duration, of a text's bytes, or of a list's entries. A maximum of 0 is none. */
    const char *words[3];
    uint64_t least, most;
    uint64_t file_most;   /* replaces `most` in files */
    const char *too_long; /* the error for a duration above `most` */

    const char *preset;         /* the default, as a file would have it */
    const char *crontab_preset; /* replaces it in a crontab */
    const char *preset_help;    /* describes a default that depends on other things */
};

/* A key follows the keys that its rules depend on. */
extern const struct key spec_keys[];

const struct key *key_find(const struct key *table, const char *name); /* by name or alias; NULL: none */
bool key_is_named(const struct key *key, const char *name);
const char *key_describe_default(const struct key *key); /* NULL: it has none */

/* Such a command travels in the handover's message, because every user can read a process's arguments. */
static inline bool key_is_run_command(const struct key *key)
{
    return key->type == KEY_COMMAND && (key->flags & KEY_IN_RUN) != 0;
}

#endif
