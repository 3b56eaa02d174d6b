/* plan: the listing of `baton adopt`: who runs each line, and where cron's files and the agent's disagree. */
#ifndef BATON_CLI_ADOPT_PLAN_H
#define BATON_CLI_ADOPT_PLAN_H

#include "agent/adopt/adopt.h"

/* Both sides, paired. */
struct inventory {
    struct daemon cron;
    struct source *sources;
    struct moved_file *files;
};

void plan_print_line(const struct source *source, const struct source_line *line, const char *state,
                     const char *remark);
/* With `has_choice`, only chosen lines show as `share`. */
void plan_print(const struct inventory *inventory, bool has_choice);

#endif
