/* loader: what the files of this folder share while a configuration is loaded.
 *
 *     yaml_file.c ────┐   values: key, text,    ┌─ keys.c   the table of keys; the agent's own settings
 *     crontab_file.c ─┴─▶ file and line ───────▶┴─ job.c    timetable and times; with command.c, variables.c, zones.c
 *
 * The first error ends the load. A function that returns false or NULL has either set the message or run out of memory. */
#ifndef BATON_AGENT_CONFIG_LOADER_H
#define BATON_AGENT_CONFIG_LOADER_H

#include "agent/config/config.h"

#define COMMAND_HINT "write [program, argument, ...], or use \"shell\" for a shell line"

struct place {
    const char *file;
    int line; /* from 1; 0: the whole file */
};

enum value_kind { VALUE_TEXT, VALUE_LIST, VALUE_MAPPING };

/* A node of the file's tree. It lives until the load ends; its text and words live as long as the configuration. */
struct value {
    enum value_kind kind;
    bool is_plain;      /* a YAML scalar without quotes */
    struct place place; /* of its key, if it has one */
    const char *key;    /* NULL unless it is an entry of a mapping */
    char *text;         /* NULL unless VALUE_TEXT */
    char **words;       /* of a list that has only texts, ending with NULL; else NULL */
    int count;          /* of entries */
    struct value *first, *last, *next;
};

struct loader {
    struct config *config;
    struct place file;
    int64_t now_s;
    char *why;                  /* CONFIG_WHY_BYTES */
    struct config_arena *arena; /* freed when the load ends */
    void *schedules;            /* tsearch tree of the jobs' `schedule` values */
    struct account *accounts;   /* the users that were looked up */
};

struct account {
    const char *name; /* as the file has it */
    struct user *user;
    struct account *next;
};

/* An immutable list, newest first. Jobs share its tails, so a variable is stored once, however many jobs get it. */
struct config_variable {
    const struct config_variable *previous;
    int index;                /* the number of older entries */
    const char *shell, *path; /* SHELL and PATH as of this entry; NULL: not set */
    const char *value;        /* within `text` */
    char text[];              /* NAME=value */
};

/* ---- loader.c ---- */

void *config_arena_alloc(struct config_arena **arena, size_t size); /* zeroed */
char *config_arena_copy(struct config_arena **arena, const char *text);
void config_arena_close(struct config_arena *arena);

/* Makes room for one more item in a malloc'd array that only this function grows. NULL: `array` is unchanged. */
void *array_grow(void *array, int count, size_t item_size);

/* Sets the message to "FILE:LINE: …" and returns false. */
bool loader_fail(struct loader *loader, struct place place, const char *format, ...)
    __attribute__((format(printf, 3, 4)));
void loader_warn(struct loader *loader, struct place place, const char *format, ...)
    __attribute__((format(printf, 3, 4)));

/* Appends a text, or an empty mapping if `text` is NULL, to `parent`. It borrows `key` and copies `text`. */
struct value *value_add(struct loader *loader, struct value *parent, const char *key, const char *text, int line);
struct value *value_get(const struct value *mapping, const char *key); /* NULL: no such key, or no mapping */
bool value_is_null(const struct value *value);                         /* an unquoted null or ~ */

/* A job's own value, else the default. */
const struct value *value_or_default(const struct value *job, const struct value *defaults, const char *key);

/* ---- keys.c ---- */

/* Where a key may stand. */
enum scope { SCOPE_AGENT = 1, SCOPE_YAML_ROOT = 2, SCOPE_DEFAULTS = 4, SCOPE_JOB = 8 };

bool key_is_in_scope(const char *name, unsigned scopes);

/* Checks the keys of a mapping and the shapes of their values. What the values mean is checked when they are read. */
bool keys_check(struct loader *loader, struct value *mapping, unsigned scopes);

/* Both store the values of a checked mapping: in the configuration, and in a job that has its schedule. */
bool keys_read_agent(struct loader *loader, const struct value *mapping);
bool keys_read_job(struct loader *loader, const struct value *mapping, const struct value *defaults,
                   struct config_job *job);

/* ---- variables.c, zones.c, command.c, job.c ---- */

bool variables_add(struct loader *loader, const struct config_variable **list, const char *name, const char *value);

/* Adds the entries of an `environment` value, which may be NULL. */
bool variables_read(struct loader *loader, const struct config_variable **list, const struct value *mapping);

/* Reads each zone once. `source` is the value that names it, for messages. */
const struct zone *zones_get(struct loader *loader, const char *name, const struct value *source);

/* Looks each user up once; the loader owns the result. `name` is a job's `user` value. */
const struct user *accounts_get(struct loader *loader, const struct value *name);

/* Sets the job's environment, command and on_failure, and checks them with its user and directory. */
bool command_read(struct loader *loader, const struct value *mapping, const struct value *defaults,
                  const char *crontab_command, struct config_job *job);

/* Appends a job to the configuration; the result is valid until the next call. The job inherits `variables`.
 * `crontab_command` is the shell line of a crontab's job, in the configuration's arena; NULL for a YAML job. */
struct config_job *job_read(struct loader *loader, struct value *mapping, const struct value *defaults,
                            const struct config_variable *variables, const char *crontab_command);

/* ---- the formats; a zero byte follows the `len` bytes of `text` ---- */

bool yaml_file_read(struct loader *loader, const char *text, size_t len);
bool crontab_file_read(struct loader *loader, char *text, size_t len, bool has_users); /* modifies `text` */

#endif
