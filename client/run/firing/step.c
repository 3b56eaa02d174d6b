/* Helpers that the files of the firing's state machine share (see step.h). A host is *persistent* if it requests the
 * lock again after an outage or a lost grant. */
#include "run/firing/step.h"

#include <sys/param.h>

#include "run/firing/times.h"

enum {
    BACKOFF_FIRST_MS = 250, /* doubled with each backoff */
    BACKOFF_DOUBLINGS = 5,
    UNUSED_GRANTS_MAX = 3, /* the most consecutive unused grants, unless the host is persistent */
};

uint64_t step_time_until(const struct step *step, uint64_t until_ms)
{
    return until_ms > step->now->boot_ms ? MIN(until_ms - step->now->boot_ms, step->left_ms) : 0;
}

uint64_t step_after_planned(const struct step *step, uint64_t ms)
{
    int64_t left_ms = step->firing->planned_ms + step->firing->early_ms + (int64_t)ms - step->now->wall_ms;
    return left_ms > 0 ? step->now->boot_ms + (uint64_t)left_ms : 0;
}

void step_ask_after(const struct step *step, uint64_t delay_ms)
{
    step->firing->ask_ms = step->now->boot_ms + delay_ms;
}

/* Delays the next request by 0.5 to 1.5 times the nominal backoff, so that hosts don't retry together, but not beyond
 * `until_ms` or the window. Even the longest delay is shorter than YIELD_FIRST_MS (firing.c), the time that a host
 * normally waits for other hosts to ask after its first failed attempt. */
void step_back_off(const struct step *step, unsigned doublings, uint64_t until_ms)
{
    uint64_t delay_ms = (uint64_t)BACKOFF_FIRST_MS << MIN(doublings, BACKOFF_DOUBLINGS);
    delay_ms = MIN(delay_ms, MAX(step->left_ms / 4, BACKOFF_FIRST_MS));
    uint64_t drawn_ms = firing_times_mix(step->firing->seed + step->now->boot_ms) % delay_ms;
    step_ask_after(step, MIN(delay_ms / 2 + drawn_ms, step_time_until(step, until_ms)));
}

void step_reset_standby(const struct step *step)
{
    step->firing->standby_until_ms = 0;
    step->firing->queues = false;
    step->firing->is_checked = false;
}

bool step_retry_grant(struct step *step)
{
    struct firing *firing = step->firing;
    if (++firing->unused_grants >= UNUSED_GRANTS_MAX) {
        if (!step_is_persistent(step)) {
            return false;
        }
        step_back_off(step, firing->backoffs++, WAIT_FOREVER);
    }
    step->decision.is_silent = true;
    return true;
}

bool step_is_plain_lock(const struct step *step)
{
    return !step->rules->stands_by && !step->rules->has_timetable;
}

uint64_t step_outage_left_ms(const struct step *step)
{
    int64_t left_ms = step->firing->outage_end_ms - step->now->wall_ms;
    return left_ms > 0 ? MIN((uint64_t)left_ms, step->left_ms) : 0;
}

bool step_rides_out_outage(const struct step *step)
{
    return step->firing->has_met_outage && step_outage_left_ms(step) > 0;
}

bool step_is_persistent(const struct step *step)
{
    return wait_table_find(step->rules, WAIT_FOR_SERVICE) != WAIT_NO || step_rides_out_outage(step);
}
