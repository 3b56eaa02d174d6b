/* crontab: parses the lines of a crontab as Debian's cron does. These functions do no I/O, and leave it to the caller
 * to decide what the lines mean on this host.
 *
 *     NAME = value                              a variable for the jobs below
 *     # baton: job=backup attempts=3            settings of the next job
 *     # baton defaults: attempts=2              settings of all jobs
 *     0 3 * * * [USER] command%input */
#ifndef BATON_AGENT_CRONTAB_CRONTAB_H
#define BATON_AGENT_CRONTAB_CRONTAB_H

#include <stddef.h>
#include <stdint.h>

enum { CRONTAB_ID_BYTES = 64, CRONTAB_WHY_BYTES = 256, CRONTAB_SPLIT_EXTRA_BYTES = 2 };

/* The characters that a file's name may have in a directory of crontabs. */
#define CRONTAB_NAME_CHARACTERS "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789_-"

enum crontab_kind {
    CRONTAB_VARIABLE, /* NAME=value; sets `name` and `value` */
    CRONTAB_SETTING,  /* one KEY=VALUE of a `# baton:` comment; sets `name` and `value` */
    CRONTAB_DEFAULT,  /* one KEY=VALUE of a `# baton defaults:` comment; sets `name` and `value` */
    CRONTAB_JOB,      /* a job line; sets `timetable`, `user` and `command` */
    CRONTAB_DISABLED, /* a job that is commented out */
    CRONTAB_MISTYPED, /* a settings comment that is ignored for its mistyped beginning; sets `intended` */
};

/* One variable, setting or job of a crontab. A comment with several settings yields one item for each. The strings
 * point into the file's text. */
struct crontab_item {
    enum crontab_kind kind;
    int line;
    const char *name;
    const char *value;
    const char *intended;  /* if the item's comment has a mistyped beginning: the correct one; else NULL */
    const char *timetable; /* the time fields, separated by single spaces; may be "@reboot" */
    const char *user;      /* NULL if the file has no user column */
    const char *command;   /* as written, with % and backslashes */
    int repeats;           /* the number of identical job lines above this one */
    /* Set by the caller if the shell gets `command` unchanged, without cron's rules for % and backslashes. This can
     * affect the job's id. */
    bool is_verbatim;
};

struct crontab {
    struct crontab_item *items; /* in the file's order; the caller frees the array, also after an error */
    size_t count;
    int error_line;
    char why[CRONTAB_WHY_BYTES];
};

/* Parses a crontab, and modifies `text` in place. A zero byte must follow its `len` bytes. `has_users` says whether job
 * lines have a user column. On failure, returns false and sets crontab->error_line and crontab->why. */
bool crontab_parse(char *text, size_t len, bool has_users, struct crontab *crontab);

/* Like crontab_parse, but also accepts the time fields of supercronic, a cron for containers. Six fields end with a
 * year, and seven also begin with seconds. */
bool crontab_parse_with_seconds(char *text, size_t len, bool has_users, struct crontab *crontab);

/* Whether a comment with a mistyped beginning may set `name` to `value`. */
bool crontab_may_obey(const char *name, const char *value);

/* If `line` has the form NAME=value, splits it in place and sets *name and *value. Otherwise returns false. */
bool crontab_parse_variable(char *line, const char **name, const char **value);

/* Splits a job's command at the first unescaped %. Writes the shell line to `line`, and the standard input behind it in
 * the same buffer. Returns the standard input, or NULL if there is none. `line` must have room for strlen(command) +
 * CRONTAB_SPLIT_EXTRA_BYTES bytes. */
char *crontab_split_command(const char *command, char *line);

/* Derives the schedule id of a job: "cron.PROGRAM-HASH". Among identical lines, the second gets the suffix "-2", the
 * third "-3", and so on. The id depends only on the job's own line, `repeats` and `is_verbatim`. All releases must
 * derive the same id, or a fleet would run the job twice during an upgrade. The one exception is described below. */
void crontab_schedule_id(const struct crontab_item *job, char id[CRONTAB_ID_BYTES]);

/* Releases up to 0.5.0 could take PROGRAM from the value of a variable, as in PW='secret' dump. Such a legacy id may
 * reveal a secret, so it must not leave the host unless the cluster already has it.
 *
 * crontab_legacy_id converts `id`, which is "cron.PROGRAM-HASH" with the job's current PROGRAM and any HASH, to the
 * legacy id. It returns false if the two ids are the same, or if `id` has another form. */
bool crontab_legacy_id(const struct crontab_item *job, const char *id, char legacy[CRONTAB_ID_BYTES]);
bool crontab_id_is_legacy(const struct crontab_item *job, const char *id);

/* crontab_hash adds `text` and its terminating zero byte to an FNV-1a hash. A new hash begins as CRONTAB_HASH_START. */
#define CRONTAB_HASH_START UINT64_C(0xcbf29ce484222325)
uint64_t crontab_hash(uint64_t hash, const char *text);

#endif
