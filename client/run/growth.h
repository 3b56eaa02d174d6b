/* growth: lengthens the lock of a job that has no `ttl`. The longer the job has run, the more work is lost if an outage
 * stops it, so each renewal asks for the time that it has run so far.
 *
 * The price is that the lock of a dead host lasts longer. So the lock grows only while nobody needs it for a further
 * attempt, and never into the job's next firing. */
#ifndef BATON_RUN_GROWTH_H
#define BATON_RUN_GROWTH_H

#include "run/run.h"

/* libbaton's background thread reads this, so it must not change or be freed while the lock is held. */
struct growth {
    uint64_t began_ms;         /* on CLOCK_BOOTTIME */
    int64_t attempts_until_ms; /* the wall-clock time until which a further attempt may start; 0: none may */
    int64_t period_ms;         /* of an occurrence such as @hour; 0: none */
    bool has_timetable;
    struct timetable timetable;
    struct zone zone;
};

/* Lets the lock in `run->grant` grow, if the job is eligible. Call it before `baton_keep`. */
void growth_begin(struct growth *growth, struct run *run);

#endif
