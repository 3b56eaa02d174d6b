/* standby: computes until when a host keeps asking after a response other than a grant. It looks up the response's
 * obstacle in the table of wait_table.h, and converts the limit into a time on CLOCK_BOOTTIME. 0 means that the host
 * gives up. Private to run/firing. */
#ifndef BATON_RUN_FIRING_STANDBY_H
#define BATON_RUN_FIRING_STANDBY_H

#include "run/firing/step.h"

/* Updates the firing's `is_attempted` and `awaits_turn` from a refusal, so that they match the service's record of the
 * firing. Call it for each refusal, before the functions below. */
void standby_note_progress(const struct step *step, const struct firing_response *response);

uint64_t standby_until_ms(const struct step *step, const struct firing_response *response);
uint64_t standby_outage_until_ms(const struct step *step, const struct baton_result *result);

/* Whether the refusal only means that the firing has to wait its turn, for example for a slot, a parent or this host's
 * reboot, and the table lets this host wait for that. The job's `wait` may already be over; `standby_until_ms` returns
 * the end of the wait. */
bool standby_awaits_turn(const struct step *step, const struct firing_response *response);

/* Whether another host holds the lock for the last allowed attempt, and this host keeps asking only in case the other
 * host never starts that attempt. */
bool standby_awaits_last_attempt(const struct firing *firing);

/* Whether the host keeps trying to run the firing, given the service's response to the request that recorded its
 * decline. */
bool standby_outlasts_decline(const struct step *step, const struct firing_response *response);

#endif
