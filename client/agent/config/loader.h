/* loader: the state of a load, and the steps with which agent/reader turns a file's values into a configuration.
 *
 *     a YAML file ─┐   values: key, text,    ┌─ keys.c   which keys are allowed where; the agent's own settings
 *     a crontab ───┴─▶ file and line ───────▶┴─ job.c    timetable and times; with job_keys.c, command.c, …
 *
 * The first error ends the attempt, which the reader may repeat without the faulty text. A function that fails returns
 * false or NULL, and has either called loader_fail or run out of memory. The service gets errors only in a redacted
 * form, the *summary*. */
#ifndef BATON_AGENT_CONFIG_LOADER_H
#define BATON_AGENT_CONFIG_LOADER_H

#include <stdarg.h>

#include "agent/config/config.h"
#include "run/spec/reader.h"

#define COMMAND_HINT "write [program, argument, ...], or use \"shell\" for a shell line"

struct place {
    const char *file;
    int line; /* from 1; 0: the whole file */
};

enum value_kind { VALUE_TEXT, VALUE_LIST, VALUE_MAPPING };

/* A node of a parsed file. It is freed after the load, but `text` and `words` live as long as the configuration. */
struct value {
    enum value_kind kind;
    bool is_plain;      /* a YAML scalar without quotes */
    char dropped;       /* '!', '&' or '#' if YAML dropped such a start of the value or of a list entry; else 0 */
    struct place place; /* where the value's key is, or the value itself if it has no key */
    const char *key;    /* NULL unless the value is an entry of a mapping */
    char *text;         /* NULL unless VALUE_TEXT */
    char **words;       /* if the value is a list of only texts: those texts, ending with NULL; else NULL */
    int count;          /* the number of entries in a list or mapping */
    struct value *first, *last, *next;
    bool has_faulty_variable;       /* of an `environment`: an entry has `dropped` or `repetition` */
    const struct value *repetition; /* a later value for the same key, or NULL */
};

struct loader {
    const struct config_options *options;
    struct config *config;
    struct place file;
    const struct config_file *source; /* the file that is being read */
    struct value *settings;           /* collects the agent's keys in the first pass over crontabs; else NULL */
    struct place failed;              /* where the last error is */
    /* With `include`, an error can be a conflict between two YAML files. This is the file on the other side of the
     * conflict, or `source` if there is none. */
    const struct config_file *involved;
    char cause[CONFIG_CAUSE_BYTES]; /* the last error's reason for the service, which does not quote the file */
    const char *line_error;         /* the last error's summary, if omitting one job resolves it; else NULL */
    int64_t now_s;
    bool has_include;
    bool must_repeat;  /* a file has failed, and the attempt goes on only to find other files that fail */
    bool is_id_taken;  /* the last error is that another file has the job's id */
    bool is_tolerable; /* the load has failed for an error that, with `is_tolerant`, would not reject the file */
    bool has_warned_of_mailer;
    bool has_warned_of_setuid_default;
    char *why;                  /* the last error's message, in a buffer of CONFIG_WHY_BYTES */
    struct client_arena *arena; /* freed when the load ends */
    void *schedules;            /* tsearch tree of each job's `job` or `schedule` value, to find duplicate ids */
    struct account *accounts;   /* the users that were looked up, newest first */
};

struct account {
    const char *name; /* as written in the file */
    struct user *user;
    struct account *next;
};

/* An entry of an immutable list of environment variables, newest first. Jobs share the tails of their lists, so a
 * variable is stored once, however many jobs get it. */
struct config_variable {
    const struct config_variable *previous;
    int index;                /* the number of older entries */
    size_t bytes;             /* the size of this and all older entries' texts */
    bool is_from_file;        /* set by the YAML file or crontab, and not taken from the host */
    const char *shell, *path; /* the newest SHELL and PATH among this and older entries; NULL: not set */
    const char *value;        /* points into `text` */
    char text[];              /* NAME=value */
};

/* ---- loader.c ---- */

/* Call after `loader_fail`. Keeps only `job` from running, by setting its `problem` and `error`. `key`, which may be
 * NULL, and `cause` go to the service, so they must not quote the file. In a load without `is_tolerant`, the function
 * fails instead. */
bool loader_refuse_job(struct loader *loader, struct config_job *job, const char *key, const char *cause);

/* Makes room for one more item in a malloc'd array that only this function grows. Returns the array, which may have
 * moved, or NULL if out of memory. `array` is then unchanged. */
void *array_grow(void *array, int count, size_t item_size);

void path_make_absolute(const char *path, char *absolute); /* `absolute` has PATH_MAX bytes */

/* Records an error: sets loader->why to "FILE:LINE: …", and also loader->failed and loader->cause. Returns false. */
bool loader_fail(struct loader *loader, struct place place, const char *format, ...)
    __attribute__((format(printf, 3, 4)));
void loader_warn(struct loader *loader, struct place place, const char *format, ...)
    __attribute__((format(printf, 3, 4)));

/* Appends an error about the current file to config->errors. `summary` goes to the service, so it must not quote the
 * file. The result is valid until the next call. */
struct config_error *loader_add_error(struct loader *loader, int line, const char *summary, const char *message);

/* Appends an error about `path`, which seems to hold jobs but is not loaded. `cause` must not quote any file. */
bool loader_report_unread(struct loader *loader, const char *path, const char *cause);

/* Appends a text, or an empty mapping if `text` is NULL, to `parent`. It borrows `key` and copies `text`. */
struct value *value_add(struct loader *loader, struct value *parent, const char *key, const char *text, int line);
struct value *value_get(const struct value *mapping, const char *key); /* NULL: no such key, or no mapping */
bool value_is_null(const struct value *value);                         /* whether it is an unquoted null or ~ */
bool value_is_off(const struct value *value); /* whether it is absent, null or empty; the last two turn a default off */

/* Returns the job's own value for `key`, else the one in `defaults`, else NULL. */
const struct value *value_or_default(const struct value *job, const struct value *defaults, const char *key);

/* ---- rejection.c ---- */

/* Formats a message into loader->cause, with … in place of each argument that is not a job key's name or a duration. */
void rejection_redact(struct loader *loader, const char *format, va_list arguments);
/* Replaces loader->cause after a loader_fail whose redacted message would say too little. Returns false. */
bool rejection_explain(struct loader *loader, const char *cause);

/* ---- exec.c ---- */

/* Calls `loader_refuse_job` if a command or variable of the job is too large, or a list has the word && or ||. */
bool exec_check_job(struct loader *loader, const struct value *mapping, const struct value *defaults,
                    struct config_job *job);

/* ---- dropped.c ---- */

/* Combines loader_fail and loader_refuse_job, for a `cause` that does not quote the file. The first call counts. */
bool job_refuse(struct loader *loader, struct config_job *job, struct place place, const char *cause);
/* Replaces each command in `mapping` that has a YAML tag (a leading !) with the command `false`, and
 * marks the variables that have two values. */
void dropped_prepare(struct value *mapping);
/* Calls job_refuse if a value that the job uses had a YAML tag, or is set twice. */
bool dropped_check_job(struct loader *loader, const struct value *mapping, const struct value *defaults,
                       struct config_job *job);
/* Reports a YAML tag on one of the agent's own settings. The load goes on. */
bool dropped_check_settings(struct loader *loader, const struct value *root);

/* ---- keys.c ---- */

/* The parts of a file in which a key may appear. A `scopes` argument is a mask of these. */
enum scope { SCOPE_AGENT = 1, SCOPE_YAML_ROOT = 2, SCOPE_DEFAULTS = 4, SCOPE_JOB = 8 };

bool key_is_in_scope(const char *name, unsigned scopes);

/* Checks that each key of `mapping` is allowed in `scopes`, and that its value has the right shape (text, list or
 * mapping). The contents of the values are checked later, when they are read. */
bool keys_check(struct loader *loader, struct value *mapping, unsigned scopes);

/* Returns the first entry of `mapping` with the key's name or alias; NULL if there is none, or `mapping` is NULL. */
const struct value *keys_get(const struct value *mapping, const struct key *key);

bool keys_read_agent(struct loader *loader, const struct value *mapping); /* `mapping` has passed keys_check */

/* ---- job_keys.c, limits.c, parents.c ---- */

struct spec_reader job_keys_reader(struct loader *loader, const struct config_job *job);

/* Fills job->spec from a mapping that has passed keys_check. job->environment must already be set, because its SHELL is
 * the shell for the job's shell lines. */
bool job_keys_read(struct loader *loader, const struct value *mapping, const struct value *defaults,
                   struct config_job *job);

/* These read the top-level `limits` and a job's `limit`. `mapping` and `name` are NULL if the key is absent. */
bool limits_read(struct loader *loader, const struct value *mapping);
bool limits_read_job(struct loader *loader, const struct value *name, struct config_job *job);

/* Checks that the durations, numbers and switches in `mapping` are well-formed. The other rules for a value are checked
 * only when a job uses it. */
bool job_keys_check_values(struct loader *loader, const struct value *mapping);

/* Fails if `defaults` has a key that only rolling jobs take, but no job is rolling. Call it after the last job. */
bool job_keys_check_defaults(struct loader *loader, const struct value *defaults);
/* Checks `after` for cycles, and gives each job without a timetable the timetable of a parent. Call it once all jobs
 * are read. With `include`, a job whose parents are all missing may be left without a timetable. */
bool parents_resolve(struct loader *loader);

/* ---- identity.c, variables.c, command.c, job.c ---- */

/* Checks the agent's `name`, `prefix` and `forget_after`, applies their defaults, and sets config->path. */
bool identity_read(struct loader *loader, const struct value *mapping);

bool variables_add(struct loader *loader, const struct config_variable **list, const char *name, const char *value);
bool variables_add_from_file(struct loader *loader, const struct config_variable **list, const char *name,
                             const char *value);

/* Adds the entries of `mapping`, the value of an `environment` key, to `*list`. `mapping` may be NULL. */
bool variables_read(struct loader *loader, const struct config_variable **list, const struct value *mapping);

/* Returns the account for `name`, a job's `user` value. The loader caches and owns the result. */
const struct user *accounts_get(struct loader *loader, const struct value *name);

/* Sets the job's command, and checks the command, user, directory and environment file. */
bool command_read(struct loader *loader, const struct value *mapping, const struct value *defaults,
                  const char *crontab_command, struct config_job *job);

/* In reboot.c: finds reboot settings that can't work or have no effect. `user` is the job's user, or NULL. */
bool reboot_check_job(struct loader *loader, const struct value *mapping, const struct value *defaults,
                      struct config_job *job, const struct user *user);

/* For a job that inherits its timetable from an `after` job, this is false until parents_resolve has run. */
static inline bool job_has_timetable(const struct config_job *job)
{
    return job->spec.cron != nullptr || job->timetable.every_s != 0;
}

/* Sets `needs_ms` and the default window of an @at job, and checks that the job's durations fit its window and TTL. The
 * job must already have its timetable. */
bool job_check_times(struct loader *loader, struct config_job *job);

/* Reads a job and appends it to the configuration. The result is valid until the next call. The job inherits
 * `variables`. `crontab_command` is a crontab job's shell line, in the configuration's arena; NULL for a YAML job. */
struct config_job *job_read(struct loader *loader, struct value *mapping, const struct value *defaults,
                            const struct config_variable *variables, const char *crontab_command);

bool job_is_defined(const struct loader *loader, const char *id);            /* `id` has no prefix */
bool identity_read_prefix(struct loader *loader, const struct value *value); /* if `value` is NULL, uses BATON_PREFIX */

/* ---- settings.c ---- */

/* Like value_add, but `endpoints` becomes a list and `limits` a mapping. */
bool settings_add(struct loader *loader, struct value *mapping, const char *key, const char *text, int line);
/* Adds the --set options of `scope` (SCOPE_AGENT or SCOPE_DEFAULTS) to `mapping`, except keys that it already has. */
bool settings_add_options(struct loader *loader, struct value *mapping, enum scope scope);
/* Validates the --set options. Call it before any file is parsed, so that no file is blamed for a wrong option. */
bool settings_check_options(struct loader *loader);

#endif
