/* step: the context of one call of `firing_decide`, and the helpers that the files of the state machine share. Private
 * to run/firing. Times are on CLOCK_BOOTTIME. */
#ifndef BATON_RUN_FIRING_STEP_H
#define BATON_RUN_FIRING_STEP_H

#include "run/firing/firing.h"
#include "run/firing/wait_table.h"

struct step {
    struct firing *firing;
    const struct firing_rules *rules;
    const struct firing_host *host;
    const struct moment *now;
    uint64_t left_ms; /* the time left until the firing's `last_start_ms` */
    struct firing_decision decision;
};

/* Returns the time left until `until_ms`, or until the firing's `last_start_ms` if that is earlier. */
uint64_t step_time_until(const struct step *step, uint64_t until_ms);

/* Returns the time that is `ms` after the planned instant, or 0 if that time has passed. */
uint64_t step_after_planned(const struct step *step, uint64_t ms);

void step_ask_after(const struct step *step, uint64_t delay_ms);

/* Postpones the next request by a random delay that grows with `doublings`. The delay ends at `until_ms` at the
 * latest. */
void step_back_off(const struct step *step, unsigned doublings, uint64_t until_ms);

/* Forgets the wait that the last refusal has started, so that the next request does not wait in the service's queue.
 * The checks must then run again before the next attempt. */
void step_reset_standby(const struct step *step);

/* Counts a grant that ended before the job could start, and returns whether the host requests the lock again. After
 * several such grants in a row, a persistent host (see below) backs off, and any other host gives up. */
bool step_retry_grant(struct step *step);

/* Whether the job is a plain lock, with no timetable and no standby. Its request waits in the service's queue for up to
 * `wait_ms`. */
bool step_is_plain_lock(const struct step *step);

/* Returns the time left until the firing's `outage_end_ms`, or until its `last_start_ms` if that is earlier. */
uint64_t step_outage_left_ms(const struct step *step);

/* Whether the host has met an outage, and the firing's `outage_end_ms` has not come. The outage may have left a grant
 * that no host will use. */
bool step_rides_out_outage(const struct step *step);

/* Whether the host is persistent, which means that it asks again after an outage or a lost grant. */
bool step_is_persistent(const struct step *step);

#endif
