/* chances: when a machine could have started a firing. */
#ifndef BATON_FLEET_JUDGE_CHANCES_H
#define BATON_FLEET_JUDGE_CHANCES_H

#include "history.h"

/* Sets of holds. */
#define HOLD_BIT(hold) (1U << (hold))
#define HOLDS_ALL      (HOLD_BIT(HOLD_COUNT) - 1)

/* Those that keep a request from the service. */
#define HOLDS_UNHEARD                                                                                                  \
    (HOLD_BIT(HOLD_AGENT_AWAY) | HOLD_BIT(HOLD_FROZEN) | HOLD_BIT(HOLD_CUT_OFF) | HOLD_BIT(HOLD_OUTAGE))

/* The end of 2 free minutes. */
struct chance {
    int64_t at_ms; /* NEVER: there was none */
    int machine;
};

/* Whether the machine could serve this turn of the firing. */
bool turn_has_machine(const struct history *history, const struct firing *firing, int turn, int machine);

/* When the estimate fits, the parents have succeeded, and none of `holds` applies to the machine. */
struct spans firing_find_free(const struct history *history, const struct firing *firing, int machine, unsigned holds);

/* Until when the job's keys have the machine wait for the firing. */
int64_t firing_find_patience(const struct history *history, const struct firing *firing, int machine);

/* The first chance of any machine. With `must_wait`, only of those that had to be waiting for the firing then. */
struct chance turn_find_chance(const struct history *history, const struct firing *firing, int turn, bool must_wait);

#endif
