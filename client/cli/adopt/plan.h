/* plan: prints the listing of `baton adopt`. It shows for each crontab line whether cron or the agent runs it, and
 * where cron's files and the agent's files disagree. */
#ifndef BATON_CLI_ADOPT_PLAN_H
#define BATON_CLI_ADOPT_PLAN_H

#include "agent/adopt/adopt.h"

/* This host's cron daemon, cron's files (`sources`) and the agent's files (`files`). Each crontab line is linked to the
 * agent's file for it, if there is one. */
struct inventory {
    struct daemon cron;
    struct source *sources;
    struct moved_file *files;
};

void plan_print_line(const struct source *source, const struct source_line *line, const char *state,
                     const char *remark);
/* Prints the whole listing. A line that can move is labelled `share`. If `has_choice` is set, that applies only to the
 * chosen lines, and the others are labelled `stays`. */
void plan_print(const struct inventory *inventory, bool has_choice);

#endif
