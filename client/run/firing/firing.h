/* firing: the state machine of one firing on one host. `baton run` and `baton agent` both perform the step that the
 * state calls for, and report its result to `firing_decide` as an event. Pure: it reads no clock, does no I/O, and
 * derives its random delays from a hash of `seed`.
 *
 *   From         Event                                                      To
 *   WAITING      NOTHING, and the firing is over                            DONE
 *                NOTHING, before ask_ms, held, or waiting for a slot        WAITING
 *                NOTHING, and it lets other hosts go first                  YIELDING
 *                NOTHING, and its checks are due, or its limit is full      CHECKING
 *                NOTHING, and it may wait in the service's queue            QUEUED
 *                NOTHING, otherwise                                         ASKING
 *   YIELDING     PEER_UNTRIED, NO_PEER                                      back
 *   CHECKING     CHECK_PASSED, DECLINED                                     back
 *   ASKING or    REFUSED, TOO_EARLY                                         back
 *   QUEUED       GRANTED                                                    STARTING; RETURNING if it is unwanted
 *   STARTING     CONFIRMED in `baton run`                                   RUNNING; RETURNING if the firing is over
 *                STARTED in the agent                                       RUNNING
 *                GRANT_LOST, GRANT_LAPSED, FAILED_EARLIER                   back
 *                DECLINED by checks that were repeated under the grant      back; in `baton run`, from RUNNING
 *   RUNNING      ENDED in the agent                                         ENDING
 *   STARTING,    FAILED, HANDED_BACK, CANNOT_START, FINISHED                back
 *   RUNNING or
 *   ENDING
 *   RETURNING    HANDED_BACK                                                back; `baton run` exits instead
 *   CHECKING,    NOTHING with a cancellation, or EDITED. From QUEUED also   WITHDRAWING
 *   ASKING,      ASK_AGAIN, or NOTHING with a full limit
 *   QUEUED or
 *   STARTING
 *   WITHDRAWING  GRANTED, CONFIRMED, STARTED                                as if it had not been withdrawn
 *                any other result, which is ignored                         back
 *   any step     ABORTED, ERROR                                             back
 *
 * A firing begins in WAITING. "back" means to WAITING, or to DONE if the firing is *over*: a result has settled it, it
 * is cancelled, or its window has closed. A grant is *unwanted* if the firing is over, an older firing goes first, the
 * job's `limit` is full, or the job was edited after the request. wait_table.h defines how long a host keeps asking
 * after a refusal.
 *
 * A host declines the firing if the checks or its `limit` keep it from running. Its next request then only records the
 * reason in the ledger.
 *
 * A `baton run` that the agent starts has its own `struct firing`, which goes from WAITING straight to STARTING with
 * the event GRANTED. After a failure, that process does the YIELDING, while the agent's firing is in ENDING.
 *
 * The job's `limit` caps the concurrent runs on this host. */
#ifndef BATON_RUN_FIRING_FIRING_H
#define BATON_RUN_FIRING_FIRING_H

#include <jansson.h>
#include <stdint.h>

#include "base/moment.h"
#include "baton.h"

enum {
    /* The buffer size for a firing's name. It exceeds the service's limit, so that the service rejects an overlong
     * name, which would otherwise be cut to a valid one. */
    FIRING_NAME_BYTES = 160,
    FIRING_ON_TIME_MS = 60000, /* a firing is on time for this long, plus its `jitter` and `wait` */
    /* How long a host stands by during another host's last attempt, in case that host never confirms its grant. A
     * provisional grant lapses within half of this time. */
    FIRING_LAST_ATTEMPT_MS = 10000,
    FIRING_RECHECK_MS = 30000,     /* the usual time from a decline until the next check */
    FIRING_WAIT_MOST_MS = 3600000, /* the longest time for which one request waits in the queue */
};

enum firing_state {
    FIRING_WAITING,     /* no step is in progress */
    FIRING_YIELDING,    /* only in `baton run`: after a failure, it looks for hosts that have not tried the firing */
    FIRING_CHECKING,    /* the checks are running; if they decline, the next request only records the reason */
    FIRING_ASKING,      /* a request is in flight, and will not wait in the service's queue */
    FIRING_QUEUED,      /* a request is in flight, and may wait in the service's queue */
    FIRING_STARTING,    /* the grant is being confirmed */
    FIRING_RUNNING,     /* the command runs */
    FIRING_ENDING,      /* only in the agent: the command has ended, and its `baton run` has not */
    FIRING_WITHDRAWING, /* the check, request or start is being aborted */
    FIRING_RETURNING,   /* a grant is being given back unused */
    FIRING_DONE,
};

enum firing_event {
    /* Events that can occur in any state. */
    FIRING_NOTHING,   /* time has passed, or `struct firing_host` has changed */
    FIRING_EDITED,    /* the job's request or checks have changed, so the firing starts over */
    FIRING_ASK_AGAIN, /* the firing's obstacle may be gone */
    /* Results of the current step. The names in backticks are fields of `struct firing_response`. */
    FIRING_ABORTED,      /* the step ended without a result, and may be repeated at once */
    FIRING_PEER_UNTRIED, /* another host may still try the firing */
    FIRING_NO_PEER,      /* no other host is left to try the firing */
    FIRING_CHECK_PASSED, /* the checks have passed; `decline` has the stage */
    FIRING_DECLINED,     /* the checks have declined, as `decline` explains; any grant was given back */
    FIRING_REFUSED,      /* the request was refused or the service is unavailable; see `result` and `problem` */
    FIRING_TOO_EARLY,    /* only in the agent: by the cluster's clock, the firing is due in `early_ms` */
    FIRING_GRANTED,
    FIRING_GRANT_LOST,   /* the grant ended before it was confirmed */
    FIRING_GRANT_LAPSED, /* the grant ended because its confirmation came too late */
    FIRING_CONFIRMED,    /* the grant is confirmed, so `baton run` may start the command */
    FIRING_STARTED,      /* the agent's `baton run` has started the command, or resumes a stored turn */
    FIRING_ENDED,        /* the command of the agent's `baton run` has ended */
    FIRING_FAILED,       /* this host's attempt has failed; `attempts_left` attempts remain */
    /* An earlier process on this host has failed the firing, and ended before it had let other hosts go first. Another
     * host has not tried yet, so the grant was given back. */
    FIRING_FAILED_EARLIER,
    FIRING_HANDED_BACK,  /* the lock was given back, and this host may ask again */
    FIRING_ERROR,        /* a local error, such as a process that was killed or could not be started */
    FIRING_CANNOT_START, /* only in the agent: the program, directory or user is missing; no attempt was used */
    FIRING_FINISHED,     /* this host has nothing more to do */
};

enum decline_reason { DECLINE_NONE, DECLINE_CONDITION, DECLINE_SKIP, DECLINE_BUSY };

struct stage {
    bool is_known;
    uint64_t number;
};

/* The verdict of the checks: the reason, if any, why this host declines to run the firing, and the host's stage. If
 * `is_error` is set and `reason` is DECLINE_NONE, only the stage command has failed. */
struct decline {
    enum decline_reason reason;
    char message[160];  /* UTF-8; goes into the ledger, so it never quotes the command or its output */
    bool is_error;      /* the check itself is broken, for example because it hung or could not start */
    bool is_of_stage;   /* the message is about the stage command */
    struct stage stage; /* the number that the stage command has printed */
};

/* The settings of the job, and the kind of client, that determine how the firing is handled. */
struct firing_rules {
    bool has_timetable;
    bool has_window;      /* the job has an explicit `window`, during which a blocked firing waits */
    bool stands_by;       /* the host keeps asking during another host's attempt, and during an outage */
    bool has_own_key;     /* the caller chose the idempotency key (--key) */
    bool is_agent;        /* unlike `baton run`, an agent polls before it queues as a standby, and retries errors */
    bool is_participant;  /* the schedule is this host's part of a rolling job, so no other host runs it */
    bool has_constraints; /* the job is rolling, or has a group or parents; it waits for these even without a window */
    bool has_checks;      /* the job has `only_if`, `skip_if` or a stage command */
    bool has_stage;       /* the job has a stage number or command; later stages wait until this host runs or skips */
    bool reports_stage;   /* the job has a stage command */
    /* The job has `overlap: skip` and no stage. Always false for a trigger. */
    bool skips_overlap;
    uint64_t attempts;
    uint64_t retry_delay_ms;
    uint64_t wait_ms;
    uint64_t jitter_ms;
    uint64_t pause_wait_ms; /* for how long after the planned instant a participant keeps asking during a pause */
};

struct firing {
    /* Fields that the caller sets. */
    char name[FIRING_NAME_BYTES]; /* the occurrence; "" if there is none, or the service has yet to name it */
    struct firing_rules rules;
    uint64_t seed;      /* for random delays; differs between hosts */
    int64_t planned_ms; /* wall-clock time; if `name` is not an instant, when this host learned of the firing */
    int64_t due_ms;     /* `planned_ms`, or the time at which `baton run` started if that is later */
    int64_t early_ms;   /* how far this host's wall clock is ahead of the cluster's */
    int64_t window_end_ms;
    /* Nothing may start from this wall-clock time on. Without a window, this and `window_end_ms` are INT64_MAX. */
    int64_t last_start_ms;
    /* Until this wall-clock time, a `baton run` keeps asking during an outage even if wait_table.h does not tell it to.
     * 0: only the table applies. */
    int64_t outage_end_ms;

    /* Fields that `firing_decide` maintains. An agent that has just started also initializes them from the firing's
     * record in the ledger. */
    bool is_attempted; /* some host has made an attempt at this firing */
    /* The firing was last held up by a constraint or by the job's `limit`. An outage or another error leaves this
     * unchanged, and in an agent so does a drain. */
    bool awaits_turn;

    /* Fields that belong to `firing_decide`: after its first call, the caller must not write them. They may all start
     * as zero. Times are on CLOCK_BOOTTIME. */
    enum firing_state state;
    uint64_t ask_ms; /* the firing stays WAITING until this time */
    bool is_rerun;   /* the request accepts a rerun, which has `rerun_of` */
    bool is_blocked; /* an outage, a decline or another obstacle (see `refusal_is_blocked`) has kept it from starting */
    bool is_settled; /* a result has ended the firing, rather than its window or a cancellation */
    bool has_met_outage;     /* a request has failed in an outage (see `refusal_is_outage`) */
    bool has_yielded;        /* this host has let other hosts go first after a failure */
    bool queues;             /* the next request may wait in the service's queue */
    struct decline decline;  /* the decline that the next request records */
    bool is_checked;         /* the checks have passed for the next attempt */
    uint64_t fresh_until_ms; /* from this time on, the checks are repeated once the lock is held */
    struct stage stage;      /* the stage that the next request reports */
    uint64_t declined_ms;
    uint64_t busy_until_ms; /* when to record DECLINE_BUSY again; 0: the firing is not waiting for a slot */
    /* The time of the service's last response, or of the first request if there was no response yet. It is 0 until the
     * first request, and again after an edit of the job. */
    uint64_t heard_ms;
    uint64_t wait_until_ms;
    uint64_t standby_until_ms;
    uint64_t repeat_until_ms;  /* if not 0, the next request is not repeated after this time */
    uint64_t earlier_lapse_ms; /* when the lock that another firing held after an outage would lapse; 0: none seen */
    uint64_t poll_until_ms;
    uint64_t yield_until_ms;
    uint64_t last_attempt_token;
    uint64_t last_attempt_until_ms;
    unsigned backoffs;      /* backoffs since the last attempt; the delay grows with this count */
    unsigned unused_grants; /* consecutive grants under which nothing started */
    unsigned stage_reports; /* how often the service has asked for a new stage */
};

struct firing_response {
    enum firing_event event;
    const struct baton_result *result; /* with its `facts` filled in */
    const json_t *problem;             /* the body of the refusal; may be NULL */
    uint64_t attempts_left;
    const struct decline *decline;
    uint64_t early_ms;
};

/* Whether the job's `limit` on this host has a slot for the firing. */
enum firing_slot {
    SLOT_FREE,
    SLOT_RESERVED, /* the free slots are reserved for other firings, which may not use them after all */
    SLOT_BUSY,
};

/* The state of the host at the time of an event. If only `now` is set, nothing on the host blocks the firing. */
struct firing_host {
    struct moment now;
    bool is_cancelled; /* nothing more may start */
    bool is_held;      /* the firing must stay WAITING for now */
    /* An older firing of the job goes first. This firing still asks, so that the ledger records why it did not start.
     * Once `is_blocked` is set, it stays WAITING. */
    bool is_behind;
    enum firing_slot slot;
};

struct firing_decision {
    uint64_t ms;        /* after FIRING_NOTHING: how long the firing stays WAITING, or may stay QUEUED */
    bool lacks_slot;    /* in CHECKING: the caller runs no check, and reports DECLINE_BUSY as the result */
    bool needs_new_key; /* the idempotency key belongs to a grant that has ended, so the caller must replace it */
    bool is_silent;     /* the caller neither logs the response nor reports it as the reason for a skip */
};

/* Moves the firing to its next state. */
struct firing_decision firing_decide(struct firing *firing, const struct firing_response *response,
                                     const struct firing_host *host);

/* Whether the firing is waiting for a slot of its `limit`: its last check ended in DECLINE_BUSY, and it has not asked
 * for the lock since. */
bool firing_awaits_slot(const struct firing *firing);

/* Whether the firing is WAITING and may begin its next step: `ask_ms` has come, and `host` does not hold it back. The
 * slot of its `limit` is not considered. */
bool firing_is_due(const struct firing *firing, const struct firing_host *host);

/* Whether the firing is to be skipped under `overlap: skip`, because `result` says that an earlier run holds the lock.
 * False if the firing has already had an attempt. */
bool firing_skips_overlap(const struct firing *firing, const struct baton_result *result);

/* Fills in the fields of the next request that depend on the firing's state: the decline and flags in `request`, and
 * the stage in `constraints`, which must be the constraints that are sent with `request`. Afterwards `request` may
 * point into `firing`. */
void firing_amend_request(const struct firing *firing, struct baton_request *request,
                          struct baton_constraints *constraints);

/* Returns the reason's name in the ledger, or NULL for DECLINE_NONE. */
const char *decline_reason_name(enum decline_reason reason);

/* Returns the time left until `last_start_ms`. 0 means that nothing may start any more. */
uint64_t firing_left_ms(const struct firing *firing, int64_t wall_ms);
/* Returns how much time the firing's checks may take: normally the rest of the window. Returns WAIT_FOREVER if the host
 * already holds the lock. It also does so if `is_blocked` is set, because a check that timed out at the end of the
 * window would hide the reason why the firing had to wait. */
uint64_t firing_check_ms(const struct firing *firing, int64_t wall_ms);

/* For how long after its planned instant a firing is on time. */
uint64_t firing_on_time_ms(uint64_t jitter_ms, uint64_t wait_ms);

#endif
