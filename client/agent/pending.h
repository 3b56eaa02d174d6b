/* pending: a firing that this agent has not finished with, together with the check, request or process of its current
 * step. run/firing/firing.h describes the states. */
#ifndef BATON_AGENT_PENDING_H
#define BATON_AGENT_PENDING_H

#include <sys/types.h>

#include "agent/config/config.h"
#include "agent/link.h"
#include "agent/outcome.h"
#include "agent/tasks/task.h"
#include "run/check/check.h"
#include "run/firing/firing.h"
#include "run/ttl.h"

enum { PENDING_TRIGGER_WINDOW_MS = 3600000 }; /* the service's default window for a trigger */

/* What the stopping agent has done about a `baton run` process: nothing yet, logged that it waits longer than usual for
 * the process to report a success, or sent it SIGTERM. */
enum child_stop { CHILD_LEFT_ALONE, CHILD_AWAITED, CHILD_SIGNALLED };

/* One `baton run` process. */
struct child {
    pid_t pid;                    /* 0: there is no process */
    int channel;                  /* the socket to the process; -1: closed */
    struct pending *next;         /* the next entry in `agent->children` */
    uint64_t launched_ms;         /* when the process was started, on CLOCK_BOOTTIME */
    bool is_confirming;           /* the process has not yet finished confirming its grant */
    bool is_resumed;              /* the process resumes a turn that was stored for a reboot */
    bool has_stored_turn;         /* its unfinished turn is stored on disk, so another process can resume it */
    bool is_unreported;           /* the attempt succeeded, but the service may not know that yet */
    bool lacks_user;              /* the job's account was missing or had expired */
    struct outcome attempt;       /* set when the command starts; `has_run` is true once it has ended */
    enum firing_event last_event; /* the result in the process's final event; FIRING_NOTHING until that arrives */
    struct decline decline;       /* for FIRING_DECLINED: the verdict of the checks that ran after the grant */
    enum child_stop stop;
};

struct pending {
    struct pending *next; /* the job's next pending firing, in order of planned time */
    struct job_state *job_state;
    struct firing firing;
    int64_t ends_s;       /* the end of the window if the job sets no `window`; normally the next firing */
    int64_t planned_at_s; /* the value of BATON_PLANNED_AT */
    bool is_trigger;
    /* Set while the firing is held back, and may not request its lock. It waits for the service's response to the job's
     * declaration, which shows whether the firing belongs to this schedule id. `job_state_declared` ends the wait. */
    bool is_catch_up;
    /* When the firing was taken up, it was over a minute late, or older than the job's id on this host. Only such a
     * firing may turn out not to belong to this schedule. */
    bool may_predate_schedule;
    const char *cancelled_by; /* why the firing was cancelled (a static string); NULL if it was not */
    bool is_accounted;        /* its end is not counted as a skip, as after an attempt here or a change of id */
    bool has_yielded;         /* after a failure, its last process has already let other hosts try first */
    bool has_deferred_checks; /* the checks are left to `baton run`, since `environment_file` was unreadable */
    bool could_not_start;     /* a start failed here, so the firing is held while the job has `cannot_start` */
    bool was_refused;
    struct outcome refusal; /* the latest refusal, if `was_refused` */
    enum firing_slot slot;  /* what the job's `limit` allows in this iteration of the loop */

    /* The configuration, job and TTL from which the request is built. They are stored with the idempotency key
     * `request.item.key`, because the service requires a repeat with the same key to be the same request. */
    struct config *config; /* retained; NULL while the firing has no key */
    const struct config_job *job;
    struct ttl ttl;

    struct link_request request;
    struct task *preparation; /* reads the user and environment file for the checks; NULL unless under way */
    struct check *check;      /* the running checks, or NULL */
    struct check_log check_log;
    struct child child;
};

/* Returns how far the job's own settings (`jitter`, `wait` and its checks) may extend the time in which a host requests
 * a firing. The job's `window` is not considered. */
uint64_t pending_patience_ms(const struct config_job *job);

/* Returns the rules that `firing_decide` applies to a planned firing of `job`, as opposed to a trigger. */
struct firing_rules pending_rules(const struct config_job *job);

/* Sets the firing's window and rules from `job`. Call it again after the job was edited. */
void pending_apply_job(struct pending *pending, const struct config_job *job);

/* Returns the request's `start_within_ms`: how long after its planned time the service may still grant the firing. 0
 * means that the service does not check this, and only this host's clock decides. */
int64_t pending_start_within_ms(const struct pending *pending, const struct config_job *job);

/* Cancels the firing, so that no further attempt starts. `reason` must be a static string. The first reason is kept. */
void pending_cancel(struct pending *pending, const char *reason);

/* Passes an event to `firing_decide`, together with this host's obstacles to the firing, such as a cancellation, an
 * older firing or a full `limit`. */
struct firing_decision pending_decide(struct pending *pending, const struct firing_response *response,
                                      const struct moment *now);
void pending_tell(struct pending *pending, enum firing_event event, const struct moment *now);
bool pending_is_due(const struct pending *pending, const struct moment *now);

/* Returns the blocked older firing of the same job that has to run before this one, or NULL. Only planned firings of a
 * job with a `window` are ordered in this way; `is_in_backlog` in pending.c has the exceptions. */
struct pending *pending_predecessor(const struct pending *pending, const struct moment *now);

bool pending_is_running(const struct pending *pending);
/* Whether the firing is not running here, but has already had a refusal, an outage or an attempt. */
bool pending_is_standby(const struct pending *pending);
/* For a firing in FIRING_DONE: whether this host has given the firing up for good, for example after a final refusal or
 * a revoked run. The firing may still be open for other hosts, but this agent must not take it up again after a restart
 * (sync/given_up.h). */
bool pending_is_given_up(const struct pending *pending);

/* Discards the idempotency key and the request's body. The next request gets a new key, and is built from the job as it
 * is configured by then. */
void pending_drop_key(struct pending *pending);

/* Returns the pseudo-random delay between the firing's planned time and the first lock request of the host `holder`. It
 * is derived from a hash of the host's, job's and firing's names, so a restart does not change it, except through
 * `recent_runs`. In `recent_runs`, bit 0 is set if this host ran the previous firing, bit 1 if it ran the one before
 * that, and so on. */
uint64_t pending_delay_ms(const struct pending *pending, const struct config_job *job, const char *holder,
                          unsigned recent_runs);

/* Returns the TTL for a request at `wall_ms`, derived from the job's `ttl` and `window`. If its `ms` is 0, those
 * settings give no TTL, and the caller uses `ttl_choose`. */
struct ttl pending_ttl(const struct pending *pending, const struct config_job *job, int64_t wall_ms);

#endif
