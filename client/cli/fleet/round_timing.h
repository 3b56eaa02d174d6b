/* round_timing: when each host of a round will start, if all take equally long. Pure. Times count from the round's beginning. */
#ifndef BATON_CLI_FLEET_ROUND_TIMING_H
#define BATON_CLI_FLEET_ROUND_TIMING_H

#include <stddef.h>
#include <stdint.h>

#define ROUND_NEVER_MS INT64_MAX

/* Room for turns: the job's `parallel`, or a group. A turn occupies its slot until the pause after it is over. */
struct round_slots {
    int64_t count; /* at least 1 */
    int64_t taken; /* scratch space of round_timing_run */
};

struct round_turn {
    int64_t stage;
    struct round_slots *group; /* shared by its hosts; NULL: none */
    const void *context;       /* for `find_free_ms` */
    int64_t start_ms;          /* the result; ROUND_NEVER_MS: the host is held back for good */
};

struct round_timing {
    struct round_turn **turns; /* by stage, and within a stage in the order in which the service grants them */
    size_t n_turns;
    struct round_slots parallel;
    int64_t turn_ms;
    int64_t pause_ms;
    /* The first time from `at_ms` on at which the host is neither paused nor drained. */
    int64_t (*find_free_ms)(const void *context, int64_t at_ms);
};

/* Sets each turn's start, and returns when the last turn ends. */
int64_t round_timing_run(struct round_timing *timing);

#endif
