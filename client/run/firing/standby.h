/* standby: until when a host keeps asking after a response other than a grant. It finds the response's row in wait_table.h, and
 * turns the cell into a moment on CLOCK_BOOTTIME; 0 means that the host gives up. Private to run/firing. */
#ifndef BATON_RUN_FIRING_STANDBY_H
#define BATON_RUN_FIRING_STANDBY_H

#include "run/firing/step.h"

/* Updates what the firing knows of its record in the service. Call it for each refusal, before the functions below. */
void standby_note_progress(const struct step *step, const struct firing_response *response);

uint64_t standby_until_ms(const struct step *step, const struct firing_response *response);
uint64_t standby_outage_until_ms(const struct step *step, const struct baton_result *result);

/* Whether the refusal only means that the firing's turn has not come, and the host waits for it. */
bool standby_awaits_turn(const struct step *step, const struct firing_response *response);

/* Whether the host stands by only in case another host never starts the last attempt. */
bool standby_awaits_last_attempt(const struct firing *firing);

/* Whether the host goes on after the service has responded to its decline. */
bool standby_outlasts_decline(const struct step *step, const struct firing_response *response);

#endif
