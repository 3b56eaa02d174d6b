/* round_timing: computes when each host of a round will start, assuming that all turns take equally long. This module
 * does no I/O. All times count from the beginning of the round. */
#ifndef BATON_CLI_FLEET_ROUND_TIMING_H
#define BATON_CLI_FLEET_ROUND_TIMING_H

#include <stddef.h>
#include <stdint.h>

#define ROUND_NEVER_MS INT64_MAX

/* A limit on concurrent turns: the job's `parallel`, or the slots of a concurrency group. A turn keeps its slot for
 * `pause_ms` after it has ended, which is the job's delay between turns. */
struct round_slots {
    int64_t count; /* at least 1 */
    int64_t taken; /* scratch space of round_timing_run */
};

struct round_turn {
    int64_t stage;
    struct round_slots *group; /* shared by all turns of the same group; NULL: no group */
    const void *context;       /* passed to `find_free_ms` */
    int64_t start_ms;          /* set by `round_timing_run`; ROUND_NEVER_MS: the host never gets to start */
};

struct round_timing {
    struct round_turn **turns; /* sorted by stage, then in the order in which the service grants them */
    size_t n_turns;
    struct round_slots parallel;
    int64_t turn_ms;
    int64_t pause_ms;
    /* Returns the first time at or after `at_ms` at which the host is neither paused nor drained. */
    int64_t (*find_free_ms)(const void *context, int64_t at_ms);
};

/* Sets each turn's start, and returns when the last turn ends. */
int64_t round_timing_run(struct round_timing *timing);

#endif
