/* firing: one firing as one host sees it, as a state machine. `baton run` and `baton agent` both do what its state says, and
 * report the result as an event. Pure: no clock, no I/O, and no randomness but a hash of `seed`.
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
 *                DECLINED by checks that were repeated under the grant      back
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
 * A firing begins in WAITING. *Back* is to WAITING, or to DONE if the firing is *over*: a response has settled it, it is
 * cancelled, or its window has closed. A grant is *unwanted* if the firing is over or behind another, its limit is full, or its
 * job was edited after the request. wait_table.h says for how long a refusal leaves the firing unsettled.
 *
 * The agent's `baton run` has a firing of its own, which goes from WAITING to STARTING with GRANTED. It does the yielding, and
 * the agent sees that as ENDING. */
#ifndef BATON_RUN_FIRING_FIRING_H
#define BATON_RUN_FIRING_FIRING_H

#include <jansson.h>
#include <stdbool.h>
#include <stdint.h>

#include "base/moment.h"
#include "baton.h"

enum {
    FIRING_NAME_BYTES = 160,        /* more than the service accepts, so that it reports a name that is too long */
    FIRING_ON_TIME_MS = 60000,      /* a firing is on time for this long, plus its jitter and wait */
    FIRING_LAST_ATTEMPT_MS = 10000, /* to stand by for another host's last attempt: twice a provisional grant's life */
    FIRING_RECHECK_MS = 30000,      /* after a decline */
    FIRING_WAIT_MOST_MS = 3600000,  /* of one request */
    FIRING_TRIGGER_WAIT_MS = 3600000, /* the `wait` of an agent's trigger */
};

enum firing_state {
    FIRING_WAITING,  /* nothing is under way */
    FIRING_YIELDING, /* only in `baton run`: after a failure, the host looks for another that has not tried the firing */
    FIRING_CHECKING,    /* the checks run. If the host declines, the next request only records the reason */
    FIRING_ASKING,      /* a request that the service answers at once */
    FIRING_QUEUED,      /* a request that may wait in the service's queue */
    FIRING_STARTING,    /* the grant is being confirmed */
    FIRING_RUNNING,     /* the command runs */
    FIRING_ENDING,      /* only in the agent: the command has ended, and its `baton run` has not */
    FIRING_WITHDRAWING, /* the check, request or start is being aborted */
    FIRING_RETURNING,   /* a grant is being given back unused */
    FIRING_DONE,
};

enum firing_event {
    /* In any state. */
    FIRING_NOTHING,   /* time has passed, or the host has changed */
    FIRING_EDITED,    /* the job's request or checks have changed, so it begins anew */
    FIRING_ASK_AGAIN, /* what blocked it may be gone */
    /* From the present step. */
    FIRING_ABORTED,      /* it has ended without news, and may be repeated at once */
    FIRING_PEER_UNTRIED, /* another host may still try the firing */
    FIRING_NO_PEER,      /* none is left */
    FIRING_CHECK_PASSED, /* `decline`, for its stage */
    FIRING_DECLINED,     /* `decline`; any grant was given back */
    FIRING_REFUSED,      /* `result` and `problem`; also for BATON_UNAVAILABLE */
    FIRING_TOO_EARLY,    /* only in the agent: by the cluster's clock it is due in `early_ms` */
    FIRING_GRANTED,
    FIRING_GRANT_LOST,     /* it ended before its confirmation */
    FIRING_GRANT_LAPSED,   /* the same, because the confirmation came too late */
    FIRING_CONFIRMED,      /* `baton run` may start the command */
    FIRING_STARTED,        /* the agent's `baton run` has started it */
    FIRING_ENDED,          /* … and it has ended */
    FIRING_FAILED,         /* this host's attempt; `attempts_left` remain */
    FIRING_FAILED_EARLIER, /* the same in an earlier process, so the grant was given back */
    FIRING_HANDED_BACK,    /* the lock was given back, and this host may ask again */
    FIRING_ERROR,          /* on this host, such as a process that was killed or could not be started */
    FIRING_CANNOT_START, /* only in the agent: the job's program, directory or user is missing, so no attempt was used */
    FIRING_FINISHED,     /* this host has nothing more to do */
};

enum decline_reason { DECLINE_NONE, DECLINE_CONDITION, DECLINE_SKIP, DECLINE_BUSY };

struct stage {
    bool is_known;
    uint64_t number;
};

/* The verdict of the checks: why this host does not ask for the lock, and its stage. An error without a reason is the stage command's. */
struct decline {
    enum decline_reason reason;
    char message[160];  /* UTF-8; for the ledger, so without the command or its output */
    bool is_error;      /* the check itself is at fault: it hung, or could not start */
    bool is_of_stage;   /* the message is about the stage command */
    struct stage stage; /* what the stage command has printed */
};

/* What the job allows. */
struct firing_rules {
    bool has_timetable;
    bool has_window;      /* an explicit one, for which a blocked firing waits */
    bool stands_by;       /* for another host's attempt, and during an outage */
    bool has_own_key;     /* the caller chose the idempotency key, so there is no other */
    bool is_agent;        /* unlike `baton run`, the agent polls at first as a standby, and retries errors */
    bool is_participant;  /* of a rolling job: no other host runs this schedule */
    bool has_constraints; /* a rolling job, a group or parents: it waits for these even without a window */
    bool has_checks;      /* only_if, skip_if or a stage command */
    bool has_stage;       /* a number or a command: the later stages wait until it has run or skipped */
    bool reports_stage;   /* it has a stage command */
    bool skips_overlap;   /* `overlap: skip`, unless the firing is a trigger */
    uint64_t attempts;
    uint64_t retry_delay_ms;
    uint64_t wait_ms;
    uint64_t jitter_ms;
    uint64_t pause_wait_ms; /* after its instant: until then the service keeps a paused turn open */
};

struct firing {
    /* The caller's. */
    char name[FIRING_NAME_BYTES]; /* the occurrence; "": none, or the service has yet to name it */
    struct firing_rules rules;
    uint64_t seed;      /* differs between hosts */
    int64_t planned_ms; /* wall clock. For a name that is no instant: when this host learned of it */
    int64_t due_ms;     /* from when on this host is there for it: `planned_ms`, or a later start of `baton run` */
    int64_t early_ms;   /* this host's clock shows `planned_ms` plus that at the planned instant */
    int64_t window_end_ms;
    int64_t last_start_ms; /* nothing starts from then on. INT64_MAX, in both: there is no window */

    /* firing_decide's, but an agent that starts also takes them from the service's record. */
    bool is_attempted; /* by any host */
    bool awaits_turn;  /* the last obstacle, other than a drain, was a constraint or a limit */

    /* firing_decide's, which alone writes them after its first call. Zero is a valid start. Times are on CLOCK_BOOTTIME. */
    enum firing_state state;
    uint64_t ask_ms;         /* it is WAITING until then */
    bool is_rerun;           /* a trigger with rerun_of */
    bool is_blocked;         /* by something other than its own attempts: see refusal_is_blocked, or by an outage */
    bool is_settled;         /* a response has ended it, rather than the window or a cancellation */
    bool has_yielded;        /* to other hosts, after a failure */
    bool queues;             /* the next request is QUEUED */
    struct decline decline;  /* that the next request records */
    bool declines_plainly;   /* the service has rejected `stage_failed`, as nodes up to 0.6.0 do */
    bool is_checked;         /* the checks have passed for the next attempt */
    uint64_t fresh_until_ms; /* from then on they are repeated under the grant */
    struct stage stage;      /* that the next request reports */
    uint64_t declined_ms;
    uint64_t busy_until_ms; /* when DECLINE_BUSY is recorded again; 0: it awaits no slot */
    uint64_t heard_ms;      /* from the service; 0: it has not asked since its start or its last edit */
    uint64_t wait_until_ms;
    uint64_t standby_until_ms;
    uint64_t poll_until_ms;
    uint64_t yield_until_ms;
    uint64_t last_attempt_token;
    uint64_t last_attempt_until_ms;
    unsigned backoffs;      /* since the last attempt; delays grow with them */
    unsigned unused_grants; /* in a row */
    unsigned stage_reports; /* that the service has asked for */
};

struct firing_response {
    enum firing_event event;
    const struct baton_result *result; /* with its facts */
    const json_t *problem;             /* may be NULL */
    uint64_t attempts_left;
    const struct decline *decline;
    uint64_t early_ms;
};

/* What the job's `limit` allows. */
enum firing_slot {
    SLOT_FREE,
    SLOT_RESERVED, /* by other firings, which may not use it after all */
    SLOT_BUSY,
};

/* The host at the time of an event. With only `now` set, nothing on it is in the firing's way. */
struct firing_host {
    struct moment now;
    bool is_cancelled; /* nothing more may start */
    bool is_held;      /* no step may begin for now */
    bool is_behind; /* an older firing goes first. This one asks until it is refused, so that the ledger has a reason */
    enum firing_slot slot;
};

struct firing_decision {
    uint64_t ms;        /* after FIRING_NOTHING: how long it stays WAITING, or may stay QUEUED */
    bool lacks_slot;    /* CHECKING: the result is DECLINE_BUSY, and no check is to run */
    bool needs_new_key; /* the idempotency key belongs to a grant that has ended */
    bool is_silent;     /* the response is no news: it is not logged, and is not the reason for a skip */
};

/* Moves the firing to its next state. */
struct firing_decision firing_decide(struct firing *firing, const struct firing_response *response,
                                     const struct firing_host *host);

/* Whether it has lacked a slot since its last check or request. */
bool firing_awaits_slot(const struct firing *firing);

/* Whether it is WAITING, and neither a pause nor the host holds it there. The slot is not considered. */
bool firing_is_due(const struct firing *firing, const struct firing_host *host);

/* Whether `result` refuses it for an earlier run, and the job asks to skip such a firing. */
bool firing_skips_overlap(const struct firing *firing, const struct baton_result *result);

/* Sets the decline, flags and stage of its next request, which then borrows from `firing`. `constraints` are the request's. */
void firing_amend_request(const struct firing *firing, struct baton_request *request,
                          struct baton_constraints *constraints);

/* As the ledger has it; NULL for DECLINE_NONE. */
const char *decline_reason_name(enum decline_reason reason);

/* Until its last start; 0: nothing may start any more. */
uint64_t firing_left_ms(const struct firing *firing, int64_t wall_ms);
/* The time for its checks. Only those before a wait end with the window, since a later time-out would hide why the firing waited. */
uint64_t firing_check_ms(const struct firing *firing, int64_t wall_ms);

/* For how long after its planned instant a firing is on time. */
uint64_t firing_on_time_ms(uint64_t jitter_ms, uint64_t wait_ms);

#endif
