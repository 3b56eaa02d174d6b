/* standby: computes until when a host keeps asking after a response other than a grant. It looks up the response's
 * obstacle in the table of wait_table.h, and converts the limit into a time on CLOCK_BOOTTIME. 0 means that the host
 * gives up. Private to run/firing.
 *
 * To *ask* means to request the lock. A *parent* is a job that must succeed first (`after`). A *decline* is the
 * reason, sent with a request, why this host won't run the firing. */
#ifndef BATON_RUN_FIRING_STANDBY_H
#define BATON_RUN_FIRING_STANDBY_H

#include "run/firing/step.h"

/* Updates the firing's `is_attempted` and `awaits_turn`, which mirror its record in the service. Call it for each
 * refusal, before the functions below. */
void standby_note_progress(const struct step *step, const struct firing_response *response);

uint64_t standby_until_ms(const struct step *step, const struct firing_response *response);
uint64_t standby_outage_until_ms(const struct step *step, const struct baton_result *result);

/* Whether the refusal only means that the firing has to wait its turn, for example for a slot, a parent or this host's
 * reboot, and the host is still willing to wait for that. */
bool standby_awaits_turn(const struct step *step, const struct firing_response *response);

/* Whether another host has the last attempt, and this host stands by only in case that host never starts it. */
bool standby_awaits_last_attempt(const struct firing *firing);

/* Whether the host keeps trying to run the firing, given the service's response to the request that recorded its
 * decline. */
bool standby_outlasts_decline(const struct step *step, const struct firing_response *response);

#endif
