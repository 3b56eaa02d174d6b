/* commands: the command lines that status prints after "Next:". advice.c chooses those of a job. */
#ifndef BATON_PROBLEMS_ADVICE_H
#define BATON_PROBLEMS_ADVICE_H

#include "core/rounds.h"

/* Commands that end a problem, the safest first. */
struct advice {
    struct buffer commands;    /* lines */
    struct buffer alternative; /* a further command, with its purpose */
    bool only_reads;           /* no command can repair it, so these show where to look */
    bool awaits_start;         /* the job starts by itself, so the commands of its effects must not trigger it */
    bool begins_with_root;     /* the first command is about another job, which has its own if it has a problem */
};
/* Appends the line "baton VERB ARGUMENT", quoted for a shell; advice_add_option extends that line. `value` may be absent. */
void advice_add(struct advice *advice, const char *verb, struct slice argument);
void advice_add_option(struct advice *advice, const char *option, struct slice value);
/* Makes the only command of `other` the alternative, after `purpose`. Closes `other`. */
void advice_set_alternative(struct advice *advice, const char *purpose, struct advice *other);
/* Appends the commands of a problem that this one has caused. */
void advice_merge(struct advice *advice, const struct advice *effect);
void advice_close(struct advice *advice);

#endif
