/* pending: a firing that this agent has not finished with: its decision state, its check, its request and its process. At any
 * time it has at most one of the last three. */
#ifndef BATON_AGENT_PENDING_H
#define BATON_AGENT_PENDING_H

#include <sys/types.h>

#include "agent/config/config.h"
#include "agent/link.h"
#include "agent/outcome.h"
#include "command/run/ttl.h"
#include "firing/firing.h"

enum { PENDING_TRIGGER_WINDOW_MS = 3600000 }; /* the service's window for a trigger, unless the job has its own */
enum { PENDING_PRIORITY_MS = 5000 };

/* For monitoring, in the order of precedence. */
enum pending_phase {
    PENDING_DELAYED, /* before its first request */
    PENDING_STANDBY, /* refused or unanswered so far, or between two attempts */
    PENDING_ASKING,  /* its first request is under way, or its grant is being confirmed */
    PENDING_RUNNING,
};

/* What its job's `limit` allows in this turn of the loop. */
enum pending_slot {
    SLOT_FREE,
    SLOT_RESERVED, /* by other firings, which may not use it after all */
    SLOT_BUSY,
};

/* One `baton run` process. */
struct child {
    pid_t pid;            /* 0: there is none */
    int channel;          /* -1: closed */
    struct pending *next; /* of all that have a process */
    uint64_t launched_ms; /* CLOCK_BOOTTIME */
    bool may_start;       /* false: it only gives its grant back */
    bool is_settled;      /* its attempt to confirm the grant has ended */
    bool has_started;     /* its command */
    bool has_ended;       /* its attempt, which `attempt` then describes */
    struct outcome attempt;
    bool has_exited;        /* its last event has come, … */
    bool hands_back;        /* … and says that the agent is to ask again */
    struct decline decline; /* … or that the second check declined */
    bool is_drained;        /* it is to start nothing more */
    bool is_stopped;        /* it had its SIGTERM */
    bool is_awaited;        /* beyond the bound of the agent's stop, which was logged */
};

struct pending {
    struct pending *next; /* of its job, by planned time */
    struct job_state *job_state;
    struct firing firing;
    int64_t ends_s;       /* the end of its window if the job has no explicit one */
    int64_t planned_at_s; /* BATON_PLANNED_AT */
    bool is_trigger;
    bool
        is_catch_up; /* held until the service has said whether it is a firing of this schedule, and what precedes it */
    enum pending_phase phase;
    const char *cancelled_by; /* static; why firing.is_cancelled is set */
    bool has_run;             /* an attempt was made on this host */
    bool has_moved;           /* to another schedule of its job, so it was not dropped */
    bool was_refused;
    struct outcome refusal;     /* the last one */
    uint64_t priority_until_ms; /* CLOCK_BOOTTIME; 0: no newer firing has yielded to it since its last response */
    uint64_t asks_again_ms;     /* CLOCK_BOOTTIME; set when it yields a grant; 0 after the next grant or refusal */

    /* The job as it was when request.item.key was drawn. The service requires the same request under one key. */
    struct config *config; /* retained; NULL: there is no key */
    const struct config_job *job;
    struct ttl ttl;
    bool is_outdated; /* an edit has changed that request or its check, its limit has filled up, or it is out of turn */
    bool is_asking;   /* the link has `request` */
    struct link_request request;

    enum pending_slot slot;
    bool awaits_slot;    /* it asks as soon as one is free */
    bool was_busy;       /* it has waited for one since its last check */
    struct check *check; /* NULL: none runs */
    struct child child;
};

static inline bool pending_is_idle(const struct pending *pending)
{
    return pending->check == NULL && !pending->is_asking && pending->child.pid == 0;
}

/* Derives its window and rules from `job`; again after an edit. */
void pending_apply_job(struct pending *pending, const struct config_job *job);

/* Nothing more of it starts. `reason` is static. */
void pending_cancel(struct pending *pending, const char *reason);

/* Its present request or grant is to start nothing: the firing was cancelled, or its job was edited. */
static inline bool pending_is_unwanted(const struct pending *pending)
{
    return pending->firing.is_cancelled || pending->is_outdated;
}

/* The next request gets a new key, and is made from the job as it is then. */
void pending_drop_key(struct pending *pending);

/* How long after its planned instant `holder` asks for it. The same after a restart, but for `recent_runs`: bit N is set if
 * this host ran the firing N + 1 before; for a rolling job, with success. */
uint64_t pending_delay_ms(const struct pending *pending, const struct config_job *job, const char *holder,
                          unsigned recent_runs);

/* The TTL that follows from the job's `ttl` and window for a request at `wall_ms`. 0: none does, and ttl_choose decides. */
struct ttl pending_ttl(const struct pending *pending, const struct config_job *job, int64_t wall_ms);

#endif
