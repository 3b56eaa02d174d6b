/* chances: when a machine could have started a firing. */
#ifndef BATON_FLEET_JUDGE_CHANCES_H
#define BATON_FLEET_JUDGE_CHANCES_H

#include "history.h"

/* Sets of holds. */
#define HOLD_BIT(hold) (1U << (hold))
#define HOLDS_ALL      (HOLD_BIT(HOLD_COUNT) - 1)

/* Those that keep a request from the service. */
#define HOLDS_UNHEARD                                                                                                  \
    (HOLD_BIT(HOLD_AGENT_AWAY) | HOLD_BIT(HOLD_FROZEN) | HOLD_BIT(HOLD_CUT_OFF) | HOLD_BIT(HOLD_OUTAGE) |              \
     HOLD_BIT(HOLD_CLOCK))

/* Those that other runs cause. */
#define HOLDS_BUSY                                                                                                     \
    (HOLD_BIT(HOLD_OWN_RUN) | HOLD_BIT(HOLD_PARALLEL) | HOLD_BIT(HOLD_GROUP) | HOLD_BIT(HOLD_LIMIT) |                  \
     HOLD_BIT(HOLD_OWN_REBOOT) | HOLD_BIT(HOLD_REBOOT))

/* The end of 2 free minutes. */
struct chance {
    int64_t at_ms; /* NEVER: there was none */
    int machine;
};

/* Whether the machine could serve this turn of the firing. */
bool turn_has_machine(const struct history *history, const struct firing *firing, int turn, int machine);

/* When the estimate fits, the parents have succeeded, and none of `holds` applies to the machine. */
struct spans firing_find_free(const struct history *history, const struct firing *firing, int machine, unsigned holds);

/* Until when the pause surely lasted in which this planned firing came due. 0: there was no such pause, or the service
 * was not up during the pause both before and after the firing. */
int64_t turn_find_pause_end(const struct history *history, const struct firing *firing, int turn);

/* Whether that pause lasted for as long as hosts wait for the firing. */
bool turn_is_skipped_by_pause(const struct history *history, const struct firing *firing, int turn);

/* Until when the job's keys have the machine wait for the firing. */
int64_t firing_find_patience(const struct history *history, const struct firing *firing, int machine);

/* The first chance of any machine. With `must_wait`, only of those that had to be waiting for the firing then. */
struct chance turn_find_chance(const struct history *history, const struct firing *firing, int turn, bool must_wait);

/* The end of the machine's first 2 free minutes from this instant on, or NEVER. */
int64_t machine_find_chance(const struct history *history, const struct firing *firing, int machine, int64_t from_ms);

/* The first instant from `from_ms` on at which one of `holds` applies, or NEVER. */
int64_t holds_find_first(const struct spans all[HOLD_COUNT], unsigned holds, int64_t from_ms);

/* Whether HOLD_PAUSE, HOLD_DRAIN or HOLD_SKIP possibly leaves a machine of the turn out at this instant. A pause or drain that has
 * ended does so only if the machine could not ask for the firing afterwards. */
bool turn_is_left_out_by(const struct history *history, const struct firing *firing, int turn, enum hold hold,
                         int64_t at_ms);

/* Whether any of the three does. */
bool turn_is_left_out(const struct history *history, const struct firing *firing, int turn, int64_t at_ms);

/* Whether other runs, also those of its parents, left the turn no 2 minutes in which it could wait and start. */
bool turn_is_crowded_out(const struct history *history, const struct firing *firing, int turn);

/* Whether the turn could still wait at this instant, and other runs left it no such 2 minutes from then on. */
bool turn_is_crowded_out_since(const struct history *history, const struct firing *firing, int turn, int64_t from_ms);

#endif
