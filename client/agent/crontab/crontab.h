/* crontab: the lines of a crontab file, read as Debian's cron reads them. Pure: what they mean on this host is for the agent.
 *
 *     NAME = value                              for the jobs below
 *     # baton: job=backup attempts=3            settings of the next job
 *     # baton defaults: attempts=2              settings of all jobs
 *     0 3 * * * [USER] command%input */
#ifndef BATON_AGENT_CRONTAB_CRONTAB_H
#define BATON_AGENT_CRONTAB_CRONTAB_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

enum { CRONTAB_ID_BYTES = 64, CRONTAB_WHY_BYTES = 256, CRONTAB_SPLIT_EXTRA_BYTES = 2 };

enum crontab_kind {
    CRONTAB_VARIABLE, /* name, value */
    CRONTAB_SETTING,  /* name, value */
    CRONTAB_DEFAULT,  /* name, value */
    CRONTAB_JOB,      /* timetable, user, command, input */
    CRONTAB_DISABLED, /* a job that is commented out */
    CRONTAB_MISTYPED, /* a comment with settings that begins wrongly; name: the right beginning */
};

/* A comment with several settings gives an item for each. The strings point into the file's text. */
struct crontab_item {
    enum crontab_kind kind;
    int line;
    const char *name;
    const char *value;
    const char *timetable; /* its fields with one space between them; may be "@reboot" */
    const char *user;      /* NULL without the user column */
    const char *command;   /* as written, with % and backslashes */
    int repeats;           /* the number of identical jobs above it */
    bool is_verbatim;      /* for an id: `command` reaches the shell as written, as under supercronic */
};

struct crontab {
    struct crontab_item *items; /* in the file's order; the caller frees the array, also after an error */
    size_t count;
    int error_line;
    char why[CRONTAB_WHY_BYTES];
};

/* Cuts up `text`, which has a zero byte after its `len` bytes. False: see error_line and why. */
bool crontab_parse(char *text, size_t len, bool has_users, struct crontab *crontab);

/* The same, but a line may end its time fields with a year, and then begin them with seconds, as for supercronic. */
bool crontab_parse_with_seconds(char *text, size_t len, bool has_users, struct crontab *crontab);

/* Cuts up a line that is NAME=value. False: it is something else, and unchanged. */
bool crontab_parse_variable(char *line, const char **name, const char **value);

/* Splits a job's command at the first unescaped %. `line` gets the line for the shell and, after it, the standard input,
 * which is returned (NULL: none). It has room for strlen(command) + CRONTAB_SPLIT_EXTRA_BYTES. */
char *crontab_split_command(const char *command, char *line);

/* The schedule id of a job: "cron.PROGRAM-HASH". It depends only on the job's own line, and on how many equal lines precede it.
 * All releases must derive the same id, or a fleet would run the job twice during an upgrade. */
void crontab_schedule_id(const struct crontab_item *job, char id[CRONTAB_ID_BYTES]);

/* The one exception: releases up to 0.5.0 could take PROGRAM from the value of a variable, as in PW='secret' dump. Such a *legacy
 * id* must not leave the host unless the cluster has it already. For an `id` of the form above, with the job's PROGRAM and any HASH,
 * this gives what those releases have in its place. False: the same. */
bool crontab_legacy_id(const struct crontab_item *job, const char *id, char legacy[CRONTAB_ID_BYTES]);
bool crontab_id_is_legacy(const struct crontab_item *job, const char *id);

/* Adds `text` and its terminating zero to an FNV-1a hash. */
#define CRONTAB_HASH_START UINT64_C(0xcbf29ce484222325)
uint64_t crontab_hash(uint64_t hash, const char *text);

#endif
