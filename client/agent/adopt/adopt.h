/* The parts of `baton adopt`. A moved line stays in cron's file behind ADOPT_MARK, and gets a file of its own in
 * ADOPT_DIRECTORY. There is no other state: each run pairs the two sides again, and so sees the edits on either.
 * Functions that return false have printed the reason. */
#ifndef BATON_AGENT_ADOPT_ADOPT_H
#define BATON_AGENT_ADOPT_ADOPT_H

#include <limits.h>
#include <stdio.h>
#include <sys/stat.h>

#include "agent/adopt/agent_side.h"
#include "agent/crontab/crontab.h"
#include "shared/system/system.h"
#include "shared/time/zone.h"

#define ADOPT_MARK            "#moved-to-baton# "
#define ADOPT_BACKUPS         "/var/backups/baton-adopt"
#define ADOPT_LOCK            "/run/baton-adopt.lock"
#define ADOPT_UNIT            "baton-cron.service"
#define ADOPT_NAME_CHARACTERS "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789_-"

enum daemon_kind { DAEMON_UNKNOWN, DAEMON_DEBIAN, DAEMON_CRONIE };

/* This host's cron. */
struct daemon {
    enum daemon_kind kind;
    const char *doubt; /* why adopt can't tell what it runs; NULL: it can */
    const char *spool; /* the directory of the users' crontabs, with a slash at the end */
    bool is_running;
    bool takes_empty_values; /* NAME= */
    bool takes_mail_option;  /* -n before a command */
    char flags[32];          /* the letters of its options */
    char path[1024];         /* of its jobs; "": the agent's default */
    char zone[ZONE_NAME_BYTES];
    bool has_own_zone; /* by TZ */
};

/* Why a line stays with cron. */
struct obstacle {
    const char *why; /* NULL: there is none */
    bool yields_to_force;
};

struct source_line {
    const char *text;               /* without the mark; not terminated */
    int len;                        /* with the newline */
    const struct crontab_item *job; /* NULL: the line is something else, or the agent can't read it */
    struct moved_file *file;        /* NULL: the agent has none for it */
    struct obstacle obstacle;
    bool is_entry; /* neither blank, a comment nor a variable */
    bool is_moved, is_chosen;
};

/* One of cron's files. */
struct source {
    struct source *next;
    char path[PATH_MAX];
    char label[NAME_MAX]; /* the same on every distribution: crontab, cron.d-shop, user-alice */
    const char *owner;    /* NULL: the file has a user column */
    char error[48];       /* of a comment or variable that the agent can't read; "": none */
    char remark[96];      /* an obstacle's text that names a line */
    bool is_link;
    struct stat status;
    char *text, *parsed_text;
    struct crontab crontab;
    struct source_line *lines;
    int line_count;
};

enum moved_state {
    MOVED_CURRENT,  /* or not written by adopt */
    MOVED_TWICE,    /* its line has lost the mark */
    MOVED_OUTDATED, /* the variables or settings of its line have changed */
    MOVED_ORPHANED, /* its line was edited or deleted */
};

/* One of the agent's files. */
struct moved_file {
    struct moved_file *next;
    char *path, *text;
    char *origin; /* the path of cron's file; NULL: the first line doesn't name one */
    int origin_line;
    uint64_t context; /* source_hash_context at the move; 0: unknown */
    enum moved_state state;
    bool is_retired; /* this run removes it */
};

/* ---- daemon.c, access.c, rules.c, syntax.c ---- */

void daemon_find(struct daemon *cron);
bool daemon_has_flag(const struct daemon *cron, char letter);

bool access_may_be_denied(const struct daemon *cron, const char *user, bool is_system_line);

/* Gives each entry its obstacle. */
void rules_apply(const struct daemon *cron, struct source *source);
/* NULL: the line can move. */
const char *rules_reason_to_stay(const struct source_line *line, bool is_forced);

/* How cron reads a line, compared with the agent. */
enum reading { READ_ALIKE, READ_DIFFERENTLY, READ_REJECTED };
bool syntax_is_variable(const char *line);
/* `line` is a variable or an entry, without leading blanks and newline. */
enum reading syntax_compare(const struct daemon *cron, const char *line, bool has_user);

/* ---- source.c ---- */

struct source *source_read(const char *path); /* NULL: see errno */
/* The files in the directories of any cron. Those that can't be read are skipped with a message. */
struct source *sources_read(void);
void sources_free(struct source *sources);
const char *source_user(const struct source *source, const struct crontab_item *job);
void source_job_id(const struct source *source, const struct crontab_item *job, char id[CRONTAB_ID_BYTES]);
/* The value of a variable or of a `# baton:` key for `job`; NULL: it has none. */
const char *source_variable(const struct source *source, const struct crontab_item *job, const char *name);
const char *source_setting(const struct source *source, const struct crontab_item *job, const char *key);
/* The lines with the variables and settings of `job`. The caller frees them. */
char *source_render_context(const struct source *source, const struct crontab_item *job);
uint64_t source_hash_context(const struct source *source, const struct crontab_item *job);
/* The file for cron, with or without marks on the moved and chosen lines. The caller frees it. */
char *source_render(const struct source *source, bool has_marks);

/* ---- moved.c, receipt.c ---- */

struct moved_file *moved_read(void);
void moved_free(struct moved_file *files);
/* Gives the lines of `source` their files, and those their state. */
void moved_pair(struct moved_file *files, struct source *source);
/* Whether a marked line differs from the file that the agent has for it. */
bool moved_is_edited(const struct moved_file *files, const struct source *source, const struct source_line *line);
/* The agent's file for one job. The caller frees it. */
char *moved_render(const struct daemon *cron, const struct source *source, const struct crontab_item *job);

bool receipt_has_agent(void);
bool receipt_has_agent_with_zone(void); /* one whose TZ is set */
bool receipt_has_file(const char *path);

#endif
