/* advice: the actions that end a problem, as data. Status prints each as a command line after "Next:".
 *
 * These actions are always safe. They never kill a run whose host may be alive, never run a job a second time that is waiting to run,
 * and never continue a round past a missing host. A command that does is the alternative, whose purpose says what it will cause.
 * The same goes for a command that ends or overrides a pause or a drain: see hold.h. */
#ifndef BATON_PROBLEMS_ADVICE_H
#define BATON_PROBLEMS_ADVICE_H

#include "base/slice.h"

/* Subcommands of `baton`. */
enum advice_verb {
    ADVISE_TRIGGER,
    ADVISE_RESUME,
    ADVISE_UNFREEZE,
    ADVISE_REVOKE,
    ADVISE_DRAIN,
    ADVISE_UNDRAIN,
    ADVISE_HOST_RM,
    ADVISE_SCHEDULE_RM,
    ADVISE_MEMBER_RM,
    ADVISE_START_NODE, /* the exception: a command for the node's machine */
    ADVISE_CLUSTER,
    ADVISE_FIRINGS,
    ADVISE_FREEZES,
    ADVISE_GROUP_GET,
    ADVISE_HISTORY,
    ADVISE_HOSTS,
    ADVISE_RUNS,
    ADVISE_SCHEDULE_GET,
    ADVISE_SCHEDULE_LIST,
    ADVISE_SHOW,
    ADVISE_STATUS,
};
const char *advice_verb_name(enum advice_verb verb);               /* "trigger", "host rm", … */
bool advice_verb_parse(struct slice name, enum advice_verb *verb); /* false: it is unknown */

/* Unused fields are absent or 0. */
struct advised_action {
    enum advice_verb verb;
    /* What it acts on. With both a job and a host, that host's part of a rolling job. */
    struct slice job; /* or the scope of a freeze, or a prefix of such scopes */
    struct slice host;
    struct slice group;
    struct slice node;
    uint64_t token;
    /* The subcommand's options of the same names. */
    struct slice without;
    struct slice prefix;
    struct slice reason;
    int64_t firing_s;
    bool all, remaining, halt, force, timetable, purge, wait;
};

/* The purposes of the alternatives that give up on a host. Each says what the command will cause. */
#define PURPOSE_OF_DRAIN   "If it stays away, so that the other hosts run its rolling jobs without it"
#define PURPOSE_OF_HOST_RM "If it stays away, to forget it, so that the other hosts run its rolling jobs without it"

/* Calls `visit` for each option that is set, in the order of the command line. A flag has an absent value. */
void advised_action_visit_options(const struct advised_action *action,
                                  void (*visit)(void *arg, const char *name, struct slice value), void *arg);

/* Appends "baton VERB …", quoted for a shell. */
void advised_action_render(const struct advised_action *action, struct buffer *line);

/* Zero is an empty one. It owns copies of its actions' texts. */
struct advice {
    struct buffer actions; /* to be taken in this order */
    struct advised_action alternative;
    const char *purpose;   /* of the alternative, a literal without a colon; NULL: there is none */
    bool bars_triggers;    /* the actions of its effects must not trigger the job either */
    size_t n_root_actions; /* the first ones are about another job, which has its own if it has a problem */
    struct arena texts;
};
void advice_add(struct advice *advice, struct advised_action action);
void advice_set_alternative(struct advice *advice, const char *purpose, struct advised_action action);
size_t advice_size(const struct advice *advice);
struct advised_action *advice_at(const struct advice *advice, size_t position);

/* No action can end the problem, so the advice ends by showing where to look. */
bool advice_only_reads(const struct advice *advice);

/* Appends the actions of a problem that this one has caused. */
void advice_merge(struct advice *advice, const struct advice *effect);
void advice_close(struct advice *advice);

#endif
