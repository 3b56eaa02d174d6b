/* loader: what the files of this folder share while a configuration is loaded.
 *
 *     yaml_file.c ────┐   values: key, text,    ┌─ keys.c   which keys may stand where; the agent's own settings
 *     crontab_file.c ─┴─▶ file and line ───────▶┴─ job.c    timetable and times; with job_keys.c, command.c, …
 *
 * The first error ends the load. A function that returns false or NULL has either set the message or run out of memory. */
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

/* A node of the file's tree. It lives until the load ends; its text and words live as long as the configuration. */
struct value {
    enum value_kind kind;
    bool is_plain;      /* a YAML scalar without quotes */
    bool has_tag;       /* YAML has taken a leading !WORD off it, or off an entry of its list */
    struct place place; /* of its key, if it has one */
    const char *key;    /* NULL unless it is an entry of a mapping */
    char *text;         /* NULL unless VALUE_TEXT */
    char **words;       /* of a list that has only texts, ending with NULL; else NULL */
    int count;          /* of entries */
    struct value *first, *last, *next;
};

struct loader {
    const struct config_options *options;
    struct config *config;
    struct place file;
    const struct config_file *source;   /* the file that is being read */
    struct value *settings;             /* collects the agent's keys in the first pass over crontabs; else NULL */
    struct place failed;                /* of the last error */
    const struct config_file *involved; /* another YAML file that may have caused that error; else NULL */
    char cause[CONFIG_CAUSE_BYTES];     /* of the last error, without anything from the file */
    const char *line_error;             /* the summary of an error that costs only one job; else NULL */
    int64_t now_s;
    bool has_include;
    bool is_id_taken; /* the last error is that another file has the job's id */
    bool has_warned_of_mailer;
    bool has_warned_of_setuid_default;
    char *why;                  /* CONFIG_WHY_BYTES */
    struct client_arena *arena; /* freed when the load ends */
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
    bool is_from_file;        /* else from the host */
    const char *shell, *path; /* SHELL and PATH as of this entry; NULL: not set */
    const char *value;        /* within `text` */
    char text[];              /* NAME=value */
};

/* ---- loader.c ---- */

/* Makes room for one more item in a malloc'd array that only this function grows. NULL: `array` is unchanged. */
void *array_grow(void *array, int count, size_t item_size);

/* Sets the message to "FILE:LINE: …" and returns false. */
bool loader_fail(struct loader *loader, struct place place, const char *format, ...)
    __attribute__((format(printf, 3, 4)));
void loader_warn(struct loader *loader, struct place place, const char *format, ...)
    __attribute__((format(printf, 3, 4)));

/* Appends an error of the file that is being read. `summary` quotes nothing. The result is valid until the next call. */
struct config_error *loader_add_error(struct loader *loader, int line, const char *summary, const char *message);

/* Appends a text, or an empty mapping if `text` is NULL, to `parent`. It borrows `key` and copies `text`. */
struct value *value_add(struct loader *loader, struct value *parent, const char *key, const char *text, int line);
struct value *value_get(const struct value *mapping, const char *key); /* NULL: no such key, or no mapping */
bool value_is_null(const struct value *value);                         /* an unquoted null or ~ */
bool value_is_off(const struct value *value); /* absent, null or empty, which turns a default off */

/* A job's own value, else the default. */
const struct value *value_or_default(const struct value *job, const struct value *defaults, const char *key);

/* ---- rejection.c, salvage.c ---- */

/* Sets loader->cause to the message with … in place of each argument that is neither the name of a job's key nor a duration. */
void rejection_redact(struct loader *loader, const char *format, va_list arguments);
/* After loader_fail, for a message that is one argument: names its cause, and returns false. */
bool rejection_explain(struct loader *loader, const char *cause);
/* For `only_identity`: reads the entries of `mapping` that say who the agent is, and where its service is. The mapping may
 * lack those from `lost_line` on; 0: it is whole. */
bool salvage_identity(struct loader *loader, struct value *mapping, int lost_line);

/* ---- tags.c ---- */

/* Gives each command of `mapping` that has a tag a harmless text, and warns of any other tag. */
void tags_disarm(struct loader *loader, struct value *mapping);
/* Sets the job's `problem` if one of its commands had a tag. Unless the load is tolerant, that is an error. */
bool tags_check_job(struct loader *loader, const struct value *mapping, const struct value *defaults,
                    struct config_job *job);

/* ---- keys.c ---- */

/* Where a key may stand. */
enum scope { SCOPE_AGENT = 1, SCOPE_YAML_ROOT = 2, SCOPE_DEFAULTS = 4, SCOPE_JOB = 8 };

bool key_is_in_scope(const char *name, unsigned scopes);

/* Checks the keys of a mapping and the shapes of their values. What the values mean is checked when they are read. */
bool keys_check(struct loader *loader, struct value *mapping, unsigned scopes);

/* The first entry with the key's name or alias; NULL: none, or no mapping. */
const struct value *keys_get(const struct value *mapping, const struct key *key);

bool keys_read_agent(struct loader *loader, const struct value *mapping); /* of a checked mapping */

/* ---- job_keys.c, limits.c, parents.c ---- */

struct spec_reader job_keys_reader(struct loader *loader, const struct config_job *job);

/* Fills the job's spec from a checked mapping. The job has its environment, whose SHELL runs the shell lines. */
bool job_keys_read(struct loader *loader, const struct value *mapping, const struct value *defaults,
                   struct config_job *job);

/* The values may be NULL. */
bool limits_read(struct loader *loader, const struct value *mapping);
bool limits_read_job(struct loader *loader, const struct value *name, struct config_job *job);

/* Checks that durations, numbers and switches are well-formed. The other rules apply only to a job that uses the value. */
bool job_keys_check_values(struct loader *loader, const struct value *mapping);

/* Both follow the last job. Defaults for rolling jobs are an error in a file without such a job. */
bool job_keys_check_defaults(struct loader *loader, const struct value *defaults);
/* With `include`, a job whose parents are all missing may be left without a timetable. */
bool parents_resolve(struct loader *loader);

/* ---- identity.c, variables.c, command.c, job.c ---- */

/* Checks the agent's `name`, `prefix` and `forget_after`, gives them their defaults, and sets the path. */
bool identity_read(struct loader *loader, const struct value *mapping);

bool variables_add(struct loader *loader, const struct config_variable **list, const char *name, const char *value);
bool variables_add_from_file(struct loader *loader, const struct config_variable **list, const char *name,
                             const char *value);

/* Adds the entries of an `environment` value, which may be NULL. */
bool variables_read(struct loader *loader, const struct config_variable **list, const struct value *mapping);

/* Looks each user up once; the loader owns the result. `name` is a job's `user` value. */
const struct user *accounts_get(struct loader *loader, const struct value *name);

/* Sets the job's command, and checks it with its user and directory. */
bool command_read(struct loader *loader, const struct value *mapping, const struct value *defaults,
                  const char *crontab_command, struct config_job *job);

/* reboot.c: warns of what a job with reboot_if lacks on this host. `user` is the job's, or NULL. */
void reboot_check_job(struct loader *loader, const struct value *mapping, const struct value *defaults,
                      const struct config_job *job, const struct user *user);

/* False until parents_resolve for a job that takes its parent's. */
static inline bool job_has_timetable(const struct config_job *job)
{
    return job->spec.cron != NULL || job->timetable.every_s != 0;
}

/* Once the job has its timetable. Sets `needs_ms`, and the default window of @at. */
bool job_check_times(struct loader *loader, struct config_job *job);

/* Appends a job to the configuration; the result is valid until the next call. The job inherits `variables`.
 * `crontab_command` is the shell line of a crontab's job, in the configuration's arena; NULL for a YAML job. */
struct config_job *job_read(struct loader *loader, struct value *mapping, const struct value *defaults,
                            const struct config_variable *variables, const char *crontab_command);

bool job_is_defined(const struct loader *loader, const char *id);            /* without the prefix */
void identity_make_absolute(const char *path, char *absolute);               /* PATH_MAX bytes */
bool identity_read_prefix(struct loader *loader, const struct value *value); /* NULL: BATON_PREFIX */

/* ---- files.c, crontabs.c, crontab_parts.c ---- */

bool files_read(const struct config_options *options, struct config_files *files); /* close them even if it fails */
const struct config_file *files_find(const struct config_files *files, const char *absolute);
bool files_copy_text(struct config_files *files, struct config_file *file, const struct config_file *old);
/* Adds the files that match, unless that has been done. This moves files->list. `patterns` ends with NULL. */
bool files_include(const struct config_options *options, struct config_files *files, char *const *patterns);
/* After files_include: warns of each file that `patterns` miss only by .yml against .yaml. */
void files_warn_of_endings(struct loader *loader, const struct config_files *files, char *const *patterns,
                           struct place place);
/* Whether its text differs from that in `previous`, which may be NULL. */
bool file_has_changed(const struct config *previous, const struct config_file *file);
/* Which of two YAML files that conflict is rejected: the one that has changed, else the included one, else `a`. */
const struct config_file *files_blame(const struct config *previous, const struct config_file *a,
                                      const struct config_file *b);
void files_close(struct config_files *files);

bool crontabs_read(struct loader *loader, const struct config_files *files);
/* Collects a file's agent keys in the first pass, and applies its prefix in the second. */
bool crontabs_add_settings(struct loader *loader, const struct value *agent);
/* Refuses a setting through which a user's own crontab would affect others. */
bool crontabs_check_rights(struct loader *loader, int line, const char *key);

/* ---- settings.c ---- */

/* Like value_add, but `endpoints` becomes a list and `limits` a mapping. */
bool settings_add(struct loader *loader, struct value *mapping, const char *key, const char *text, int line);
/* Adds each --set of SCOPE_AGENT or of SCOPE_DEFAULTS, unless `mapping` has its key. */
bool settings_add_options(struct loader *loader, struct value *mapping, enum scope scope);
/* Before any file is read, so that none is blamed for a wrong --set. */
bool settings_check_options(struct loader *loader);

/* ---- the formats; a zero byte follows the `len` bytes of `text` ---- */

bool yaml_config_read(struct loader *loader, struct config_files *files);
/* Sets *root, to NULL if the file is empty. With `only_identity`, it reads that instead. */
bool yaml_file_read(struct loader *loader, const char *text, size_t len, struct value **root);
bool crontab_file_read(struct loader *loader, char *text, size_t len, bool has_users); /* modifies `text` */

#endif
