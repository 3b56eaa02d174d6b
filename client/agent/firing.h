/* firing: one firing of a job that this host has not finished with, and the rules for its times. Pure. */
#ifndef BATON_AGENT_FIRING_H
#define BATON_AGENT_FIRING_H

#include <stdbool.h>
#include <stdint.h>

#include "agent/config/config.h"
#include "common/firing_times.h"

enum {
    FIRING_NAME_BYTES = 64,
    FIRING_TRIGGER_WINDOW_MS = 3600000 /* the service's window for a trigger, unless the job has its own */
};

/* From FIRING_ASKING on, it has a child (child.h). */
enum firing_phase {
    FIRING_HELD,    /* a catch-up, until the service has said when the expression last changed */
    FIRING_DELAYED, /* until start_at_ms */
    FIRING_ASKING,
    FIRING_STANDBY, /* refused or unanswered so far, or between two attempts */
    FIRING_RUNNING,
};

struct firing {
    struct firing *next; /* the next newer one of its job */
    char occurrence[FIRING_NAME_BYTES];
    int64_t planned_s; /* of a trigger: when this host heard of it */
    int64_t ends_s;    /* the end of its window if the job has no explicit one */
    bool is_trigger;
    enum firing_phase phase;
    uint64_t start_at_ms; /* CLOCK_BOOTTIME */
    unsigned restarts;    /* of its process, after errors */
    bool has_run;         /* an attempt was made on this host */
    bool is_cancelled;    /* its process is to start nothing more, and is not replaced */
};

static inline bool firing_has_child(const struct firing *firing)
{
    return firing->phase >= FIRING_ASKING;
}

/* The last wall-clock time at which it may start: while estimate and margin fit into the window, to the second. */
int64_t firing_last_start_ms(const struct firing *firing, const struct config_job *job);

/* How long after its planned instant `holder` asks for it. The same after a restart, but for `recent_runs`: bit N is set if
 * this host ran the firing N + 1 before. */
uint64_t firing_delay_ms(const struct firing *firing, const struct config_job *job, const char *holder,
                         unsigned recent_runs);

/* --ttl and --wait for a process that starts at `wall_ms`; 0: not given. */
uint64_t firing_ttl_ms(const struct firing *firing, const struct config_job *job, int64_t wall_ms);
uint64_t firing_wait_ms(const struct firing *firing, const struct config_job *job, int64_t wall_ms);

#endif
