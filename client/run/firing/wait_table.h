/* wait_table: how long a host keeps asking for a firing, by kind of job and obstacle. Pure.
 *
 * The table has four users:
 * - The state machine of firing.h follows it.
 * - An agent that has just started uses it to decide which unfinished firings to resume.
 * - An agent uses it to tell the service for how long it keeps asking after a refusal (`last_request_within_ms`).
 * - `baton next` uses it to predict whether a host will give up its turn.
 * A test compares the table with its copy in docs/reference/waiting.md and docs/internals/waiting.md. */
#ifndef BATON_RUN_FIRING_WAIT_TABLE_H
#define BATON_RUN_FIRING_WAIT_TABLE_H

#include <stdint.h>

#include "run/firing/firing.h"

/* What keeps a host from starting a firing: the rows of the table. */
enum wait_obstacle {
    WAIT_FOR_NOTHING, /* the firing is over, or the request was rejected */
    WAIT_FOR_SERVICE,
    WAIT_FOR_ATTEMPT,      /* another host is running this firing, or the retry delay has not passed */
    WAIT_FOR_LAST_ATTEMPT, /* another host is running the last allowed attempt of this firing */
    WAIT_FOR_EARLIER_RUN,
    WAIT_FOR_EARLIER_FIRING,    /* another firing holds the lock or group slot, and the job has several attempts */
    WAIT_FOR_UNCONFIRMED_GRANT, /* another firing holds a grant that is still provisional */
    WAIT_FOR_OVERLAP,           /* an earlier run holds the lock, and the job has `overlap: skip` */
    WAIT_FOR_MIN_HOLD,
    WAIT_FOR_MIN_HOLD_IN_STAGE,
    WAIT_FOR_SLOT,   /* a slot of the job or its group, the pause between two turns, or an earlier stage */
    WAIT_FOR_PARENT, /* a parent has not succeeded, or the job is halted */
    WAIT_FOR_LIMIT,
    WAIT_FOR_PAUSE,
    WAIT_FOR_PAUSE_IN_ROUND,
    WAIT_FOR_DRAIN,
    WAIT_FOR_DRAIN_IN_TURN, /* a drain began while the firing was already waiting for its turn */
    WAIT_FOR_DRAIN_IN_RETRY,
    WAIT_FOR_REBOOT, /* this host is rebooting */
    WAIT_FOR_ONLY_IF,
    WAIT_FOR_ONLY_IF_IN_RETRY,
    WAIT_FOR_SKIP_IF,
    WAIT_FOR_PROGRAM, /* the job's program, user or directory is missing */
    WAIT_OBSTACLES,
};

/* How long the host waits: the cells of the table. If several columns apply to a job, the highest of their values in
 * this enum wins. No wait outlasts the firing's window. After a temporary refusal, the host normally waits at least for
 * the job's `wait`; `standby_until_ms` has the exceptions. */
enum wait_limit {
    WAIT_NO,
    WAIT_BRIEFLY,     /* FIRING_LAST_ATTEMPT_MS from the first refusal */
    WAIT_LAPSE,       /* until the unconfirmed grant lapses */
    WAIT_DELAYS,      /* until `pause_wait_ms` after the planned instant */
    WAIT_ON_TIME,     /* while the firing is on time (`firing_on_time_ms`) */
    WAIT_HOUR,        /* until an hour after the planned instant */
    WAIT_HOUR_DELAYS, /* as WAIT_HOUR, plus `jitter` and `wait` */
    WAIT_WINDOW,      /* until the window ends; without an explicit one, until the next firing */
    /* Like WAIT_WINDOW, but it also applies to a `baton run` that does not stand by. The wait is shorter
     * (`turn_limit_ms`) in two cases: the job has no timetable, or `baton run` has --wait but has no window and does
     * not stand by. */
    WAIT_TURN,
};

#define WAIT_FOREVER UINT64_MAX

enum wait_limit wait_table_find(const struct firing_rules *rules, enum wait_obstacle obstacle);

/* Returns the limit of `wait_table_find` as a duration from the planned instant. WAIT_FOREVER means until the window
 * ends. 0 means that there is no such duration: either the host waits at most for the job's `wait`, or the limit counts
 * from a refusal (WAIT_BRIEFLY, WAIT_LAPSE). */
uint64_t wait_table_limit_ms(const struct firing_rules *rules, enum wait_obstacle obstacle);

#endif
