/* wait_table: how long a host keeps asking for a firing, by kind of job and obstacle. Pure.
 *
 * The state machine of firing.h follows the table. So do an agent that takes up open firings after its start, the limits that an agent
 * declares to the service, and `baton next`. A test compares the table with its copy in docs/reference/waiting.md. */
#ifndef BATON_RUN_FIRING_WAIT_TABLE_H
#define BATON_RUN_FIRING_WAIT_TABLE_H

#include <stdint.h>

#include "run/firing/firing.h"

/* What keeps a host from starting a firing: the rows of the table. */
enum wait_obstacle {
    WAIT_FOR_NOTHING, /* the firing is over, or the request was rejected */
    WAIT_FOR_SERVICE,
    WAIT_FOR_ATTEMPT,      /* of this firing on another host, or the retry delay after it */
    WAIT_FOR_LAST_ATTEMPT, /* the same, and no further attempt is allowed */
    WAIT_FOR_EARLIER_RUN,
    WAIT_FOR_EARLIER_FIRING,    /* holds the lock or the group's slot, and this job has several attempts */
    WAIT_FOR_UNCONFIRMED_GRANT, /* of another firing */
    WAIT_FOR_OVERLAP,           /* an earlier run, with `overlap: skip` */
    WAIT_FOR_MIN_HOLD,
    WAIT_FOR_MIN_HOLD_IN_STAGE,
    WAIT_FOR_SLOT,   /* of the job or its group; also the pause between two turns, and an earlier stage */
    WAIT_FOR_PARENT, /* or for the end of a halt */
    WAIT_FOR_LIMIT,
    WAIT_FOR_PAUSE,
    WAIT_FOR_PAUSE_IN_ROUND,
    WAIT_FOR_DRAIN,
    WAIT_FOR_DRAIN_IN_TURN, /* the firing was already waiting for its turn */
    WAIT_FOR_DRAIN_IN_RETRY,
    WAIT_FOR_REBOOT, /* of this host */
    WAIT_FOR_ONLY_IF,
    WAIT_FOR_ONLY_IF_IN_RETRY,
    WAIT_FOR_SKIP_IF,
    WAIT_FOR_PROGRAM, /* or the job's user or directory */
    WAIT_OBSTACLES,
};

/* How long the host waits: the cells of the table. If several columns apply to a job, the cell that is listed last here wins.
 * No wait outlasts the firing's window, and a job's `wait` extends the wait for any refusal. */
enum wait_limit {
    WAIT_NO,
    WAIT_BRIEFLY,     /* FIRING_LAST_ATTEMPT_MS from the first refusal */
    WAIT_LAPSE,       /* until that grant lapses */
    WAIT_DELAYS,      /* the job's own delays, `pause_wait_ms` */
    WAIT_ON_TIME,     /* while the firing is on time */
    WAIT_HOUR,        /* after the planned instant */
    WAIT_HOUR_DELAYS, /* the same, plus `jitter` and `wait` */
    WAIT_WINDOW,      /* until the window ends; without an explicit one, until the next firing */
    WAIT_TURN,        /* the same, also in a `baton run` that does not stand by */
};

#define WAIT_FOREVER UINT64_MAX

enum wait_limit wait_table_find(const struct firing_rules *rules, enum wait_obstacle obstacle);

/* That limit as a time after the planned instant. WAIT_FOREVER: until the window ends. 0: the host waits only for the job's `wait`,
 * or the limit counts from a refusal. */
uint64_t wait_table_limit_ms(const struct firing_rules *rules, enum wait_obstacle obstacle);

#endif
