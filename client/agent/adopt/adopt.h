/* adopt: the building blocks of `baton adopt`, which moves lines from cron's files to an agent. A moved line stays in
 * cron's file, commented out with ADOPT_MARK, and gets a file of its own in ADOPT_DIRECTORY, which the agent runs.
 * Nothing else records which lines are moved. Each run of `baton adopt` pairs cron's lines with the agent's files
 * again, and so sees edits to either. A line's *context* is the variables and `# baton:` settings that apply to it. */
#ifndef BATON_AGENT_ADOPT_ADOPT_H
#define BATON_AGENT_ADOPT_ADOPT_H

#include <limits.h>
#include <stdio.h>
#include <sys/stat.h>

#include "agent/adopt/agent_side.h"
#include "agent/crontab/crontab.h"
#include "shared/system/system.h"
#include "shared/time/zone.h"

#define ADOPT_MARK    "#moved-to-baton# "
#define ADOPT_BACKUPS "/var/backups/baton-adopt"
#define ADOPT_LOCK    "/run/baton-adopt.lock"
#define ADOPT_UNIT    "baton-cron.service"

enum daemon_kind { DAEMON_UNKNOWN, DAEMON_DEBIAN, DAEMON_CRONIE };

/* What is known about this host's cron daemon. */
struct daemon {
    enum daemon_kind kind;
    const char *doubt; /* why adopt can't tell which lines this cron runs, or how; NULL: no doubt */
    const char *spool; /* the directory of the users' crontabs, with a slash at the end */
    bool is_running;
    bool takes_empty_values; /* cron accepts a variable without a value, as in NAME= */
    bool takes_mail_option;  /* cron accepts -n before a command (mail only on failure) */
    char flags[32];          /* the letters of the daemon's command-line options */
    char path[1024];         /* the PATH that cron gives its jobs; "": the same as the agent's default */
    char zone[ZONE_NAME_BYTES];
    bool has_own_zone; /* the daemon's environment sets TZ */
};

/* Why a line stays with cron. */
struct obstacle {
    const char *why; /* NULL: nothing keeps the line from moving */
    bool yields_to_force;
};

struct source_line {
    const char *text;               /* the line without ADOPT_MARK; not zero-terminated */
    int len;                        /* the length of `text`, including the newline */
    const struct crontab_item *job; /* NULL if the line is not a job, or the agent can't parse it */
    struct moved_file *file;        /* the agent's file for this line; NULL: none */
    struct obstacle obstacle;
    bool is_entry; /* the line is not blank, a comment or a variable, so it should be a job */
    bool is_moved, is_chosen;
};

/* One of cron's files: /etc/crontab, a file in /etc/cron.d, or a user's crontab. */
struct source {
    struct source *next;
    char path[PATH_MAX];
    char label[NAME_MAX]; /* a name that is the same on every distribution: crontab, cron.d-shop, user-alice */
    const char *owner;    /* the user, for a user's crontab; NULL: the file has a user column */
    char error[48];       /* why the agent can't parse the file, such as an invalid variable or setting; "": none */
    char remark[96];      /* storage for an obstacle's `why` that contains a line number */
    bool is_link;
    struct stat status;
    char *text, *parsed_text;
    struct crontab crontab;
    struct source_line *lines;
    int line_count;
};

enum moved_state {
    MOVED_CURRENT,  /* the file matches its line in cron's file, or adopt did not write it */
    MOVED_TWICE,    /* cron's line has lost its mark, so both cron and the agent run it */
    MOVED_OUTDATED, /* the variables or settings that apply to cron's line have changed since the move */
    MOVED_ORPHANED, /* cron's line was edited or deleted */
};

/* A file in ADOPT_DIRECTORY, from which the agent runs a moved line. */
struct moved_file {
    struct moved_file *next;
    char *path, *text;
    char *origin; /* the path of cron's file, from this file's first line; NULL if that line names none */
    int origin_line;
    uint64_t context; /* source_hash_context at the time of the move, to detect later edits; 0: unknown */
    enum moved_state state;
    bool is_retired; /* this run of `baton adopt` removes or replaces the file */
};

/* ---- daemon.c, access.c, rules.c, syntax.c ---- */

void daemon_find(struct daemon *cron);
bool daemon_has_flag(const struct daemon *cron, char letter);

bool access_may_be_denied(const struct daemon *cron, const char *user, bool is_system_line);

/* Sets the `obstacle` of each job line in `source`. */
void rules_apply(const struct daemon *cron, struct source *source);
/* Returns why the line must stay with cron, or NULL if it can move. An obstacle with `yields_to_force` is ignored with
 * `is_forced` (--force), and for a line that is already moved. */
const char *rules_reason_to_stay(const struct source_line *line, bool is_forced);

/* How cron parses a line: as the agent does, differently, or not at all because it rejects the line. */
enum reading { READ_ALIKE, READ_DIFFERENTLY, READ_REJECTED };
bool syntax_is_variable(const char *line);
/* Compares how cron and the agent parse `line`, a variable or a job line without its leading blanks and newline. */
enum reading syntax_compare(const struct daemon *cron, const char *line, bool has_user);

/* ---- source.c ---- */

struct source *source_read(const char *path); /* returns NULL and sets errno on failure */
/* Reads the crontabs in all places that Debian's cron or cronie uses, and returns them as a list. A file that can't be
 * read is skipped with a message. */
struct source *sources_read(void);
void sources_free(struct source *sources);
const char *source_user(const struct source *source, const struct crontab_item *job);
void source_job_id(const struct source *source, const struct crontab_item *job, char id[CRONTAB_ID_BYTES]);
/* These return the value that a variable or a `# baton:` key has for `job`, or NULL if it is not set. Keys in the
 * crontab of a user other than root count as not set. */
const char *source_variable(const struct source *source, const struct crontab_item *job, const char *name);
const char *source_setting(const struct source *source, const struct crontab_item *job, const char *key);
/* Returns the job's context as the lines of `source` that set it. The caller frees the string. */
char *source_render_context(const struct source *source, const struct crontab_item *job);
uint64_t source_hash_context(const struct source *source, const struct crontab_item *job);
/* Returns the text of cron's file. With `has_marks`, the lines that are moved or chosen to move begin with ADOPT_MARK.
 * Without it, no line does. The caller frees the string. */
char *source_render(const struct source *source, bool has_marks);

/* ---- moved.c, receipt.c ---- */

struct moved_file *moved_read(void);
void moved_free(struct moved_file *files);
/* Finds the agent's file for each job line of `source`, and sets line->file and that file's `state`. */
void moved_pair(struct moved_file *files, struct source *source);
/* Whether `line` has ADOPT_MARK, and the line or its context has been edited since it was moved. */
bool moved_is_edited(const struct moved_file *files, const struct source *source, const struct source_line *line);
/* Returns the text of the agent's file for `job`. The caller frees the string. */
char *moved_render(const struct daemon *cron, const struct source *source, const struct crontab_item *job);

bool receipt_has_agent(void);
bool receipt_has_agent_with_zone(void); /* whether an agent with TZ set reads ADOPT_DIRECTORY */
bool receipt_has_file(const char *path);

#endif
