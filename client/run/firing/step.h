/* step: one call of firing_decide, and the helpers that its files share. Private to run/firing. Times are on CLOCK_BOOTTIME. */
#ifndef BATON_RUN_FIRING_STEP_H
#define BATON_RUN_FIRING_STEP_H

#include "run/firing/firing.h"
#include "run/firing/wait_table.h"

struct step {
    struct firing *firing;
    const struct firing_rules *rules;
    const struct firing_host *host;
    const struct moment *now;
    uint64_t left_ms; /* until the last start */
    struct firing_decision decision;
};

/* The time until `until_ms`, or until the last start if that is earlier. */
uint64_t step_time_until(const struct step *step, uint64_t until_ms);

/* The moment `ms` after the planned instant; 0: it has passed. */
uint64_t step_after_planned(const struct step *step, uint64_t ms);

void step_ask_after(const struct step *step, uint64_t delay_ms);

/* Postpones the next request by a random delay that grows with `doublings`, and ends by `until_ms`. */
void step_back_off(const struct step *step, unsigned doublings, uint64_t until_ms);

/* Forgets the last refusal and the last check. */
void step_reset_standby(const struct step *step);

/* A grant ended before a job could start under it. False: no further one is requested. */
bool step_retry_grant(struct step *step);

/* Without a timetable and attempts there is one request, which waits for `wait_ms`. */
bool step_is_plain_lock(const struct step *step);

/* Whether the host asks again after an outage or a lost grant. */
bool step_is_persistent(const struct step *step);

#endif
