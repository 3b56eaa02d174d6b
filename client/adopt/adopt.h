/* The parts of `baton adopt`. A moved line stays in cron's file behind ADOPT_MARK, and gets a file of its own in
 * ADOPT_DIRECTORY. There is no other state, so later edits on either side survive the next --apply or --undo.
 * Functions that return false have printed the reason. */
#ifndef BATON_ADOPT_ADOPT_H
#define BATON_ADOPT_ADOPT_H

#include <limits.h>
#include <stdio.h>
#include <sys/stat.h>

#include "common/global_options.h"
#include "common/system.h"
#include "crontab/crontab.h"

#define ADOPT_MARK      "#moved-to-baton# "
#define ADOPT_DIRECTORY "/etc/baton/adopted"
#define ADOPT_BACKUPS   "/var/backups/baton-adopt"
#define ADOPT_UNIT      "baton-cron.service"

struct source_line {
    const char *text;               /* without the mark; not terminated */
    int len;                        /* with the newline */
    const struct crontab_item *job; /* NULL: the line is something else */
    bool is_moved, is_chosen;
};

/* One of cron's files. */
struct source {
    struct source *next;
    char path[PATH_MAX];
    char label[NAME_MAX]; /* the same on every distribution: crontab, cron.d-shop, user-alice */
    const char *owner;    /* NULL: the file has a user column */
    const char *obstacle; /* why no line can move; NULL: nothing */
    bool is_packaged;
    struct stat status;
    char *text, *parsed_text;
    struct crontab crontab;
    struct source_line *lines;
    int line_count;
};

/* ---- source.c ---- */

/* Files that can't be read are skipped with a message. */
struct source *sources_read(void);
void sources_free(struct source *sources);
const char *source_user(const struct source *source, const struct crontab_item *job);
void source_job_id(const struct source *source, const struct crontab_item *job, char id[CRONTAB_ID_BYTES]);
/* The file for cron, with or without marks on the moved and chosen lines. The caller frees it. */
char *source_render(const struct source *source, bool has_marks);
/* The agent's file for one job. The caller frees it. */
char *source_render_job(const struct source *source, const struct crontab_item *job);

/* ---- handover.c ---- */

/* Whether the agent has a file for the job. */
bool handover_has_job(const struct source *source, const struct crontab_item *job);
bool handover_apply(const struct source *sources, const struct common *service, bool has_unit);
bool handover_undo(const struct source *sources);

/* ---- unit.c ---- */

/* Asks the service with nothing but the settings that the unit will get. Returns an exit code. */
int unit_check_service(const struct common *service);
/* Whether the token may lock the schedules in `listing`, the output of `baton agent --check`. */
bool unit_check_rights(const struct common *service, FILE *listing);
bool unit_start(const struct common *service);
bool unit_reload(void);
bool unit_remove(void);

#endif
