/* The table of how long a host keeps asking (see wait_table.h).
 *
 * The service relies on some cells of this table to determine when no host will ask for a firing any more
 * (core/ledger/last_request.c), and when a pause or drain has ended a host's turn (core/rolling/skips.c). Its
 * predictions must hold for older agents too, so a change here must never make a host give up sooner than a released
 * version does. */
#include "run/firing/wait_table.h"

#include <sys/param.h>

enum { HOUR_MS = 3600000 };

struct row {
    enum wait_limit plain;   /* every job */
    enum wait_limit window;  /* an explicit `window`, without `if_blocked: skip` */
    enum wait_limit linked;  /* `group` or `after`, unless the job has rounds */
    enum wait_limit rolling; /* `hosts: each`, with a timetable */
};

/* clang-format off */
static const struct row table[WAIT_OBSTACLES] = {
    /*                              plain             window        linked        rolling */

    /* No host can run the job during an outage, so a late start is better than none. */
    [WAIT_FOR_SERVICE]           = {WAIT_WINDOW,      WAIT_WINDOW,  WAIT_WINDOW,  WAIT_WINDOW},
    /* The attempt may fail, and another host should make the next one. */
    [WAIT_FOR_ATTEMPT]           = {WAIT_WINDOW,      WAIT_WINDOW,  WAIT_WINDOW,  WAIT_WINDOW},
    /* The last attempt passes to another host only if its holder never starts it. */
    [WAIT_FOR_LAST_ATTEMPT]      = {WAIT_BRIEFLY,     WAIT_BRIEFLY, WAIT_BRIEFLY, WAIT_BRIEFLY},

    /* No other host can run a participant's turn, so the participant waits for its own run of the previous round to
     * end. */
    [WAIT_FOR_EARLIER_RUN]       = {WAIT_NO,          WAIT_WINDOW,  WAIT_NO,      WAIT_TURN},
    /* The host that holds the lock for an earlier firing may be dead. Waiting for that lock to expire keeps this firing
     * from being missed too. */
    [WAIT_FOR_EARLIER_FIRING]    = {WAIT_ON_TIME,     WAIT_WINDOW,  WAIT_ON_TIME, WAIT_TURN},
    /* The holder may never have received its grant, and then runs nothing. So the host waits at least until that grant
     * lapses, even with `overlap: skip`. */
    [WAIT_FOR_UNCONFIRMED_GRANT] = {WAIT_LAPSE,       WAIT_LAPSE,   WAIT_LAPSE,   WAIT_LAPSE},
    /* With `overlap: skip`, a firing is dropped while an earlier run holds the lock. The service has recorded the
     * skip. */
    [WAIT_FOR_OVERLAP]           = {WAIT_NO,          WAIT_NO,      WAIT_NO,      WAIT_NO},
    /* A policy's minimum hold time is meant to make starts less frequent, so by default the host does not wait for
     * it. */
    [WAIT_FOR_MIN_HOLD]          = {WAIT_NO,          WAIT_WINDOW,  WAIT_NO,      WAIT_NO},
    /* A host with a stage must not give up its turn, because the later stages wait for it. */
    [WAIT_FOR_MIN_HOLD_IN_STAGE] = {WAIT_NO,          WAIT_WINDOW,  WAIT_NO,      WAIT_TURN},

    /* A job with constraints is meant to wait for its turn. Other jobs wait only if they have a window: they meet the
     * next two obstacles only through a policy or another host's configuration. */
    [WAIT_FOR_SLOT]              = {WAIT_NO,          WAIT_WINDOW,  WAIT_TURN,    WAIT_TURN},
    [WAIT_FOR_PARENT]            = {WAIT_NO,          WAIT_WINDOW,  WAIT_TURN,    WAIT_TURN},
    [WAIT_FOR_LIMIT]             = {WAIT_WINDOW,      WAIT_WINDOW,  WAIT_WINDOW,  WAIT_WINDOW},

    /* A pause is meant to skip firings, so by default the host gives up. A participant still asks for as long as its
     * own `jitter`, `wait` and checks could have delayed its start. */
    [WAIT_FOR_PAUSE]             = {WAIT_NO,          WAIT_WINDOW,  WAIT_NO,      WAIT_DELAYS},
    /* A round that has begun should not end with only some of its hosts done. */
    [WAIT_FOR_PAUSE_IN_ROUND]    = {WAIT_NO,          WAIT_WINDOW,  WAIT_NO,      WAIT_TURN},
    /* A participant without a window waits for an hour. That way a short drain does not cost it its turn, and a long
     * drain is not followed by a late start that would surprise the operator. */
    [WAIT_FOR_DRAIN]             = {WAIT_NO,          WAIT_WINDOW,  WAIT_NO,      WAIT_HOUR},
    /* The firing was already waiting for its turn when the drain began. The service's record of the firing still says
     * so, and the service therefore expects this host to keep asking. */
    [WAIT_FOR_DRAIN_IN_TURN]     = {WAIT_TURN,        WAIT_TURN,    WAIT_TURN,    WAIT_TURN},
    /* The service expects the hosts of a job with constraints to keep asking for each retry. */
    [WAIT_FOR_DRAIN_IN_RETRY]    = {WAIT_NO,          WAIT_WINDOW,  WAIT_TURN,    WAIT_HOUR},
    /* A planned reboot must not make the host's other jobs miss a firing. */
    [WAIT_FOR_REBOOT]            = {WAIT_HOUR_DELAYS, WAIT_TURN,    WAIT_TURN,    WAIT_TURN},

    /* `only_if` may pass later, so the host keeps checking if the job has a window, or is rolling so that no other host
     * could run this turn. Otherwise the host leaves the firing to the other hosts. */
    [WAIT_FOR_ONLY_IF]           = {WAIT_NO,          WAIT_WINDOW,  WAIT_NO,      WAIT_WINDOW},
    /* As with a drain, the service expects the hosts of a job with constraints to keep asking for each retry. */
    [WAIT_FOR_ONLY_IF_IN_RETRY]  = {WAIT_NO,          WAIT_WINDOW,  WAIT_WINDOW,  WAIT_WINDOW},
    /* The check has found that there is nothing to do. */
    [WAIT_FOR_SKIP_IF]           = {WAIT_NO,          WAIT_NO,      WAIT_NO,      WAIT_NO},
    /* An operator may repair the host in time. The limits are the same as for `only_if`. */
    [WAIT_FOR_PROGRAM]           = {WAIT_NO,          WAIT_WINDOW,  WAIT_NO,      WAIT_WINDOW},
};
/* clang-format on */

static enum wait_limit row_find_longest(const struct row *row, const struct firing_rules *rules)
{
    enum wait_limit limit = row->plain;
    if (rules->has_window) {
        limit = MAX(limit, row->window);
    }
    if (rules->is_participant && rules->has_timetable) {
        limit = MAX(limit, row->rolling);
    } else if (rules->has_constraints) {
        limit = MAX(limit, row->linked);
    }
    return limit;
}

/* Whether the table's `limit` also applies to a `baton run` that is not a standby. Cron starts `baton run` on every
 * host, and the processes that are refused should normally exit at once. Such a process waits mainly where no other
 * host could run the job in its place. The cases are a wait for a turn, a wait for `only_if`, and an outage if the host
 * is a participant with a window. In other outages it waits until the firing's `outage_end_ms`. */
static bool waits_without_standby(const struct firing_rules *rules, enum wait_obstacle obstacle, enum wait_limit limit)
{
    if (obstacle == WAIT_FOR_SERVICE) {
        return rules->is_participant && rules->has_window;
    }
    return limit == WAIT_TURN || obstacle == WAIT_FOR_ONLY_IF;
}

enum wait_limit wait_table_find(const struct firing_rules *rules, enum wait_obstacle obstacle)
{
    enum wait_limit limit = row_find_longest(&table[obstacle], rules);
    return rules->stands_by || waits_without_standby(rules, obstacle, limit) ? limit : WAIT_NO;
}

static uint64_t turn_limit_ms(const struct firing_rules *rules, enum wait_obstacle obstacle)
{
    /* A `baton run` with --wait that has no window and is not a standby waits only as long as --wait says. The result 0
     * stands for that. */
    if (rules->wait_ms > 0 && !rules->has_window && !rules->stands_by) {
        return 0;
    }
    if (rules->has_timetable) {
        return WAIT_FOREVER;
    }
    /* Without a timetable there is no window to wait in. A participant without a `wait` still waits up to an hour for a
     * slot, because otherwise most hosts would never run the job. */
    bool awaits_slot = rules->is_participant && rules->wait_ms == 0 && obstacle == WAIT_FOR_SLOT;
    return awaits_slot ? HOUR_MS : 0;
}

uint64_t wait_table_limit_ms(const struct firing_rules *rules, enum wait_obstacle obstacle)
{
    switch (wait_table_find(rules, obstacle)) {
    case WAIT_NO:
    case WAIT_BRIEFLY:
    case WAIT_LAPSE:
        break;
    case WAIT_DELAYS:
        return rules->pause_wait_ms;
    case WAIT_ON_TIME:
        return firing_on_time_ms(rules->jitter_ms, rules->wait_ms);
    case WAIT_HOUR:
        return HOUR_MS;
    case WAIT_HOUR_DELAYS:
        return HOUR_MS + rules->jitter_ms + rules->wait_ms;
    case WAIT_WINDOW:
        return WAIT_FOREVER;
    case WAIT_TURN:
        return turn_limit_ms(rules, obstacle);
    }
    return 0;
}

uint64_t firing_on_time_ms(uint64_t jitter_ms, uint64_t wait_ms)
{
    return FIRING_ON_TIME_MS + jitter_ms + wait_ms;
}
