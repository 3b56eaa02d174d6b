/* pending: a firing that this agent has not finished with, and what its present step needs: a check, a request or a process.
 * run/firing/firing.h has the states. */
#ifndef BATON_AGENT_PENDING_H
#define BATON_AGENT_PENDING_H

#include <sys/types.h>

#include "agent/config/config.h"
#include "agent/link.h"
#include "agent/outcome.h"
#include "agent/tasks/task.h"
#include "run/check.h"
#include "run/firing/firing.h"
#include "run/ttl.h"

enum { PENDING_TRIGGER_WINDOW_MS = 3600000 }; /* the service's window for a trigger, unless the job has its own */

/* What the agent's stop has done about a process. */
enum child_stop { CHILD_LEFT_ALONE, CHILD_AWAITED /* beyond the bound, which was logged */, CHILD_SIGNALLED };

/* One `baton run` process. */
struct child {
    pid_t pid;                    /* 0: there is none */
    int channel;                  /* -1: closed */
    struct pending *next;         /* of all that have a process */
    uint64_t launched_ms;         /* CLOCK_BOOTTIME */
    bool is_confirming;           /* its grant */
    bool is_resumed;              /* it was started for a stored turn */
    bool has_stored_turn;         /* which outlives it, until the attempt ends */
    bool is_unreported;           /* its success, as far as the agent knows */
    bool lacks_user;              /* the job's account was missing or had expired */
    struct outcome attempt;       /* since its start; `has_run` once it has ended */
    enum firing_event last_event; /* what it reported before its exit; FIRING_NOTHING: that has not come */
    struct decline decline;       /* with FIRING_DECLINED: of the check under the grant */
    enum child_stop stop;
};

struct pending {
    struct pending *next; /* of its job, by planned time */
    struct job_state *job_state;
    struct firing firing;
    int64_t ends_s;       /* the end of its window if the job has no explicit one */
    int64_t planned_at_s; /* BATON_PLANNED_AT */
    bool is_trigger;
    bool is_catch_up;         /* held until the service has said whether it is a firing of this schedule */
    const char *cancelled_by; /* static; NULL: it is wanted */
    bool is_accounted;        /* an attempt was made here, or it has moved to another schedule: its end is no skip */
    bool has_yielded;         /* its last process let other hosts go first */
    bool has_deferred_checks; /* they lacked their environment_file, and are left to `baton run` */
    bool could_not_start;     /* here, so it is held while its job cannot start */
    bool was_refused;
    struct outcome refusal; /* the last one */
    enum firing_slot slot;  /* in this turn of the loop */

    /* The job as it was when request.item.key was drawn. The service requires the same request under one key. */
    struct config *config; /* retained; NULL: there is no key */
    const struct config_job *job;
    struct ttl ttl;

    struct link_request request;
    struct task *preparation; /* of its checks; NULL: none is under way */
    struct check *check;      /* NULL: none runs */
    struct check_log check_log;
    struct child child;
};

/* For how long after a firing's instant the job's own settings may keep a host asking for it, if it has no window. */
uint64_t pending_patience_ms(const struct config_job *job);

/* The rules for a planned firing of `job`. */
struct firing_rules pending_rules(const struct config_job *job);

/* Derives its window and rules from `job`; again after an edit. */
void pending_apply_job(struct pending *pending, const struct config_job *job);

/* For how long after its instant the service is to let it start; 0: only this host's clock decides. */
int64_t pending_start_within_ms(const struct pending *pending, const struct config_job *job);

/* Nothing more of it starts. `reason` is static. */
void pending_cancel(struct pending *pending, const char *reason);

/* Passes an event to firing_decide, with what is in the firing's way on this host. */
struct firing_decision pending_decide(struct pending *pending, const struct firing_response *response,
                                      const struct moment *now);
void pending_tell(struct pending *pending, enum firing_event event, const struct moment *now);
bool pending_is_due(const struct pending *pending, const struct moment *now);

/* The older firing of its job that has to run first; NULL: none. */
struct pending *pending_predecessor(const struct pending *pending, const struct moment *now);

bool pending_is_running(const struct pending *pending);
bool pending_is_standby(const struct pending *pending); /* refused or unanswered so far, or between two attempts */
/* Of one that is done: this host wants no more of it, although it may still be open. */
bool pending_is_given_up(const struct pending *pending);

/* The next request gets a new key, and is made from the job as it is then. */
void pending_drop_key(struct pending *pending);

/* How long after its planned instant `holder` asks for it. The same after a restart, but for `recent_runs`: bit N is set if
 * this host ran the firing N + 1 before. */
uint64_t pending_delay_ms(const struct pending *pending, const struct config_job *job, const char *holder,
                          unsigned recent_runs);

/* The TTL that follows from the job's `ttl` and window for a request at `wall_ms`. 0: none does, and ttl_choose decides. */
struct ttl pending_ttl(const struct pending *pending, const struct config_job *job, int64_t wall_ms);

#endif
