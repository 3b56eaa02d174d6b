/* Chooses the TTL of each renewal for a job without `ttl` (see growth.h). */
#include "run/growth.h"

#include <sys/param.h>

#include "lib/lock.h"

enum {
    GROWTH_MOST_MS = 600000,
    /* How long before the next firing a grown lock ends. It covers a slow renewal, the time that the service takes to
     * expire the lock, and another host whose clock is a little ahead. */
    CLEARANCE_MS = 15000,
};

static uint64_t wanted_ttl_ms(const void *context)
{
    const struct growth *growth = context;
    int64_t now_ms = (int64_t)clock_wall_ms();
    if (now_ms < growth->attempts_until_ms) {
        return 0;
    }
    uint64_t ttl_ms = MIN(clock_boot_ms() - growth->began_ms, GROWTH_MOST_MS);
    int64_t next_s;
    if (growth->has_timetable && timetable_next(&growth->timetable, now_ms / CLOCK_SECOND_MS, &next_s)) {
        int64_t room_ms = next_s * CLOCK_SECOND_MS - CLEARANCE_MS - now_ms;
        return room_ms > 0 ? MIN(ttl_ms, (uint64_t)room_ms) : 0;
    }
    return ttl_ms;
}

void growth_begin(struct growth *growth, struct run *run)
{
    if (run->options.spec.ttl_ms != 0 || run->handover.has_ttl) {
        return;
    }
    growth->began_ms = clock_boot_ms();
    growth->attempts_until_ms = run->grant.attempts_left > 0 ? run->firing.window_end_ms : 0;
    growth->has_timetable = naming_load_timetable(&run->naming.declaration, &growth->timetable, &growth->zone);
    /* An occurrence without a timetable belongs to a job whose next firing may come at any time. */
    if (growth->has_timetable || run_occurrence(run) == NULL) {
        run->grant.lock->growth = (struct lock_growth){.wanted_ttl_ms = wanted_ttl_ms, .context = growth};
    }
}
