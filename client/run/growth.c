/* Chooses the TTL of each renewal for a job without `ttl` (see growth.h). */
#include "run/growth.h"

#include <sys/param.h>

#include "lib/lock.h"
#include "run/occurrence/occurrence.h"

enum {
    GROWTH_MOST_MS = 600000,
    /* How long before the next firing a grown lock ends. It covers a slow renewal, the time that the service takes to
     * expire the lock, and another host whose clock is a little ahead. */
    CLEARANCE_MS = 15000,
};

/* Returns the earliest time of the job's next firing, or INT64_MAX if none is known. */
static int64_t next_firing_ms(const struct growth *growth, int64_t now_ms)
{
    if (growth->has_timetable) {
        return timetable_next_ms(&growth->timetable, now_ms / CLOCK_SECOND_MS);
    }
    return growth->period_ms != 0 ? (now_ms / growth->period_ms + 1) * growth->period_ms : INT64_MAX;
}

static uint64_t wanted_ttl_ms(const void *context)
{
    const struct growth *growth = context;
    int64_t now_ms = (int64_t)clock_wall_ms();
    if (now_ms < growth->attempts_until_ms) {
        return 0;
    }
    uint64_t ttl_ms = MIN(clock_boot_ms() - growth->began_ms, GROWTH_MOST_MS);
    int64_t room_ms = next_firing_ms(growth, now_ms) - CLEARANCE_MS - now_ms;
    return room_ms > 0 ? MIN(ttl_ms, (uint64_t)room_ms) : 0;
}

void growth_begin(struct growth *growth, struct run *run)
{
    if (run->options.spec.ttl_ms != 0 || run->handover.has_ttl) {
        return;
    }
    growth->began_ms = clock_boot_ms();
    growth->attempts_until_ms = run->grant.attempts_left > 0 ? run->firing.window_end_ms : 0;
    growth->has_timetable = naming_load_timetable(&run->naming.declaration, &growth->timetable, &growth->zone);
    growth->period_ms = (int64_t)occurrence_period_ms(run->options.occurrence);
    run->grant.lock->growth = (struct lock_growth){.wanted_ttl_ms = wanted_ttl_ms, .context = growth};
}
