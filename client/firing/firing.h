/* firing: one firing as one host sees it, and the decision what to do about it next. `baton run` and `baton agent` both carry
 * out what firing_decide returns, and feed back what came of it. Pure: no clock, no I/O, and no randomness but a hash of `seed`.
 *
 *          ┌─────────── refused, unavailable, failed ────────────┐
 *          ▼                                                     │
 *     ── WAIT ──▶ CHECK_PEERS (after a failure) ──▶ ASK ──▶ RUN ─┤
 *          │                                                     │
 *          └──── window closed, cancelled ──▶ GIVE_UP ◀── final ─┘
 *
 * With conditions, CHECK precedes the first ASK of each attempt. If the host declines, that ASK only records the reason. */
#ifndef BATON_FIRING_FIRING_H
#define BATON_FIRING_FIRING_H

#include <jansson.h>
#include <stdbool.h>
#include <stdint.h>

#include "baton.h"

enum {
    FIRING_NAME_BYTES = 160,        /* more than the service accepts, so that it reports a name that is too long */
    FIRING_ON_TIME_MS = 60000,      /* a firing is on time for this long, plus its jitter and wait */
    FIRING_LAST_ATTEMPT_MS = 10000, /* to stand by for another host's last attempt: twice a provisional grant's life */
    FIRING_RECHECK_MS = 30000,      /* after a decline */
    FIRING_WAIT_MOST_MS = 3600000,  /* of one request */
};

struct moment {
    int64_t wall_ms;
    uint64_t boot_ms; /* CLOCK_BOOTTIME */
};

enum decline_reason { DECLINE_NONE, DECLINE_CONDITION, DECLINE_SKIP, DECLINE_BUSY };

/* Why this host does not ask for the lock. */
struct decline {
    enum decline_reason reason;
    char message[160]; /* UTF-8; for the ledger, so without the command or its output */
    bool is_error;     /* the check itself is at fault: it hung, or could not start */
};

/* What the job allows. */
struct firing_rules {
    bool has_timetable;
    bool has_window;      /* an explicit one, for which a blocked firing waits */
    bool stands_by;       /* for another host's attempt, and during an outage */
    bool has_own_key;     /* the caller chose the idempotency key, so there is no other */
    bool asks_in_batches; /* the agent: its standbys poll at first, and it retries errors */
    bool is_member;       /* of a rolling job: no other host runs this schedule */
    bool has_constraints; /* a rolling job, a group or parents: it waits for these even without a window */
    bool has_checks;      /* only_if or skip_if */
    uint64_t attempts;
    uint64_t retry_delay_ms;
    uint64_t wait_ms;
    uint64_t jitter_ms;
};

struct firing {
    char name[FIRING_NAME_BYTES]; /* the occurrence; "": none, or the service has yet to name it */
    struct firing_rules rules;
    uint64_t seed; /* differs between hosts */

    /* Wall-clock times. INT64_MAX: there is no window. */
    int64_t planned_ms; /* for a name that is no instant: when this host learned of it */
    int64_t window_end_ms;
    int64_t last_start_ms; /* nothing starts from then on */

    /* Set by the caller at any time. */
    uint64_t ask_ms;   /* CLOCK_BOOTTIME; no request before then. firing_decide sets it after each response */
    bool is_held;      /* no request for now */
    bool is_cancelled; /* nothing more may start */
    bool is_rerun;     /* a trigger with rerun_of; also set when the service says so */

    /* Set by firing_decide; zero at first. Times are on CLOCK_BOOTTIME. */
    bool has_asked;
    bool is_blocked;        /* by something other than its own attempts: see refusal_is_blocked, or by an outage */
    bool is_settled;        /* a response has ended it, rather than the window or a cancellation */
    bool has_yielded;       /* to other hosts, after a failure */
    bool queues;            /* the next request waits in the service's queue */
    bool is_checked;        /* the checks have passed for the next attempt */
    bool needs_recheck;     /* it has waited since, so they are repeated under the grant */
    struct decline decline; /* that the next request records */
    uint64_t checked_ms;    /* when the checks last ended */
    uint64_t heard_ms;
    uint64_t wait_until_ms;
    uint64_t standby_until_ms;
    uint64_t poll_until_ms;
    uint64_t yield_until_ms;
    uint64_t last_attempt_token;
    uint64_t last_attempt_until_ms;
    unsigned setbacks;      /* since the last attempt; pauses grow with them */
    unsigned unused_grants; /* in a row */
};

enum firing_event {
    FIRING_NOTHING,        /* only time has passed */
    FIRING_GRANTED,        /* or confirmed */
    FIRING_REFUSED,        /* `result` and `problem`; also for BATON_UNAVAILABLE */
    FIRING_GRANT_LOST,     /* it ended before its confirmation */
    FIRING_GRANT_LAPSED,   /* the same, because the confirmation came too late */
    FIRING_FAILED,         /* this host's attempt; `attempts_left` remain */
    FIRING_FAILED_EARLIER, /* the same in an earlier process, so a grant was given back */
    FIRING_PEER_UNTRIED,   /* another host has the job, and has not tried this firing */
    FIRING_NO_PEER,
    FIRING_CHECK_PASSED,
    FIRING_DECLINED,    /* `decline`; any grant was given back */
    FIRING_OUT_OF_TURN, /* an older firing goes first, so the grant will be given back */
    FIRING_HANDED_BACK, /* the lock is given back, and this host may ask again at once */
    FIRING_ERROR,       /* on this host, such as a process that was killed or could not be started */
    FIRING_FINISHED,    /* this host has nothing more to do */
};

struct firing_response {
    enum firing_event event;
    const struct baton_result *result; /* with its facts */
    const json_t *problem;             /* may be NULL */
    uint64_t attempts_left;
    const struct decline *decline;
};

enum firing_action {
    FIRING_WAIT,        /* for `ms` */
    FIRING_CHECK_PEERS, /* respond with FIRING_PEER_UNTRIED or FIRING_NO_PEER */
    FIRING_CHECK,       /* run the checks; respond with FIRING_CHECK_PASSED or FIRING_DECLINED */
    FIRING_ASK,         /* the service may hold the request for `ms` */
    FIRING_RUN,         /* only in response to FIRING_GRANTED */
    FIRING_GIVE_UP,     /* a grant is to be given back */
};

struct firing_decision {
    enum firing_action action;
    uint64_t ms;
    bool needs_new_key; /* the idempotency key belongs to a grant that has ended */
    bool is_silent;     /* the response is no news: it is not logged, and is not the reason for a skip */
};

/* Updates `firing` with `response`. Calling it again with FIRING_NOTHING at the same moment gives the same action, except for
 * FIRING_RUN. */
struct firing_decision firing_decide(struct firing *firing, const struct firing_response *response,
                                     const struct moment *now);

/* Sets the decline and BATON_RERUNS of the request for FIRING_ASK, which then borrows from `firing`. */
void firing_amend_request(const struct firing *firing, struct baton_request *request);

/* As the ledger has it; NULL for DECLINE_NONE. */
const char *decline_reason_name(enum decline_reason reason);

/* Until its last start; 0: nothing may start any more. */
uint64_t firing_left_ms(const struct firing *firing, int64_t wall_ms);

/* For how long after its planned instant a firing is on time. */
uint64_t firing_on_time_ms(uint64_t jitter_ms, uint64_t wait_ms);

#endif
