#include "agent/agenda/visits.h"

#include <stdlib.h>

enum { SKEW_LEAST_MS = 10 }; /* a smaller change may come from reading one clock after the other */

static int64_t skew_ms(const struct moment *now)
{
    return now->wall_ms - (int64_t)now->boot_ms;
}

bool visits_open(struct visits *visits, int job_count, const struct moment *now)
{
    *visits = (struct visits){.now_ms = now->boot_ms, .skew_ms = skew_ms(now)};
    if (agenda_open(&visits->timers, (size_t)job_count, 0) && agenda_open(&visits->due, (size_t)job_count, 0)) {
        return true;
    }
    visits_close(visits);
    return false;
}

void visits_close(struct visits *visits)
{
    agenda_close(&visits->timers);
    agenda_close(&visits->due);
}

void visits_touch(struct visits *visits, int index)
{
    if ((size_t)index < visits->due.count) {
        agenda_set(&visits->due, (size_t)index, 0);
    }
}

void visits_touch_all(struct visits *visits)
{
    agenda_set_all(&visits->due, 0);
}

void visits_begin(struct visits *visits, const struct moment *now)
{
    visits->now_ms = now->boot_ms;
    if (llabs(skew_ms(now) - visits->skew_ms) >= SKEW_LEAST_MS) {
        visits->skew_ms = skew_ms(now);
        visits_touch_all(visits);
    }
}

int visits_next(const struct visits *visits, int from)
{
    return (int)agenda_next(&visits->due, (size_t)from, visits->now_ms);
}

void visits_end(struct visits *visits, int index, uint64_t wait_ms)
{
    uint64_t due_ms = wait_ms < AGENDA_NEVER - visits->now_ms ? visits->now_ms + wait_ms : AGENDA_NEVER;
    if ((size_t)index < visits->due.count) {
        agenda_set(&visits->timers, (size_t)index, due_ms);
        agenda_set(&visits->due, (size_t)index, due_ms);
    }
}

uint64_t visits_wait_ms(const struct visits *visits)
{
    uint64_t due_ms = agenda_earliest_ms(&visits->timers);
    return due_ms == AGENDA_NEVER ? UINT64_MAX : due_ms > visits->now_ms ? due_ms - visits->now_ms : 0;
}
