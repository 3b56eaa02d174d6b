/* advice: the next step towards the end of a problem, as data. `baton status` prints it as a command after "Next:".
 *
 * That action must be safe. It doesn't kill a run whose host may be alive, trigger a job that is already
 * waiting to run, or let a rolling job go on past a missing host. A command with such a risk is offered only as the
 * *alternative*, together with a *purpose*: a phrase that says what the command will cause. The same goes for a command
 * that ends or overrides a pause or a drain, unless that pause or drain is itself what is reported: see hold.h. */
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
    ADVISE_START_NODE, /* not a subcommand: `systemctl start batond` on the node's machine */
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
bool advice_verb_parse(struct slice name, enum advice_verb *verb); /* false: unknown name */

/* One command to advise, such as `baton trigger backup`. Unused fields are absent or 0. */
struct advised_action {
    enum advice_verb verb;
    /* The command's arguments. `job` and `host` together mean the participant JOB@HOST. */
    struct slice job; /* a job's id, the scope of a freeze, or a prefix of such scopes */
    struct slice host;
    struct slice group;
    struct slice node;
    uint64_t token;
    /* The subcommand's options of the same names. */
    struct slice without;
    struct slice prefix;
    struct slice reason;
    int64_t firing_s;
    bool has_seen;
    uint64_t seen_token; /* `--seen`, which may be 0 */
    bool all, remaining, halt, force, timetable, purge;
};

/* The purposes of the alternatives that give up on an absent host. Each says what the command will cause. */
#define PURPOSE_OF_DRAIN   "If it stays away, so that the other hosts run its rolling jobs without it"
#define PURPOSE_OF_HOST_RM "If it stays away, to forget it, so that the other hosts run its rolling jobs without it"

/* Calls `visit` for each option that is set, in the order of the command line. A flag has an absent value. */
void advised_action_visit_options(const struct advised_action *action,
                                  void (*visit)(void *arg, const char *name, struct slice value), void *arg);

/* Appends "baton VERB …", quoted for a shell. */
void advised_action_render(const struct advised_action *action, struct buffer *line);

/* The advice for one problem. It owns copies of its actions' texts. A zeroed struct is empty advice. */
struct advice {
    bool has_action;
    struct advised_action action;
    struct advised_action alternative;
    const char *purpose; /* the alternative's purpose, a literal without a colon; NULL: no alternative */
    struct arena texts;
};
void advice_set(struct advice *advice, struct advised_action action);
void advice_set_alternative(struct advice *advice, const char *purpose, struct advised_action action);
void advice_close(struct advice *advice);

#endif
