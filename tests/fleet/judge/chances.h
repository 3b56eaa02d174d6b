/* chances: when a machine could have started a firing. */
#ifndef BATON_FLEET_JUDGE_CHANCES_H
#define BATON_FLEET_JUDGE_CHANCES_H

#include "history.h"

/* Bit sets of `enum hold`, the obstacles that keep a machine from starting a job. */
#define HOLD_BIT(hold) (1U << (hold))
#define HOLDS_ALL      (HOLD_BIT(HOLD_COUNT) - 1)

/* The holds that keep a machine's request from reaching the service. */
#define HOLDS_UNHEARD                                                                                                  \
    (HOLD_BIT(HOLD_AGENT_AWAY) | HOLD_BIT(HOLD_FROZEN) | HOLD_BIT(HOLD_CUT_OFF) | HOLD_BIT(HOLD_OUTAGE) |              \
     HOLD_BIT(HOLD_CLOCK))

/* The holds that other runs cause. */
#define HOLDS_BUSY                                                                                                     \
    (HOLD_BIT(HOLD_OWN_RUN) | HOLD_BIT(HOLD_PARALLEL) | HOLD_BIT(HOLD_GROUP) | HOLD_BIT(HOLD_LIMIT) |                  \
     HOLD_BIT(HOLD_OWN_REBOOT) | HOLD_BIT(HOLD_REBOOT))

/* The end of 2 minutes in which nothing kept a machine from starting a firing. By then, the firing must have
 * started. */
struct chance {
    int64_t at_ms; /* NEVER: there was none */
    int machine;
};

/* Whether the machine could serve this turn of the firing. */
bool turn_has_machine(const struct history *history, const struct firing *firing, int turn, int machine);

/* Returns when the machine is free to start the firing: the estimate fits, the parents have succeeded, and none of
 * `holds` applies. */
struct spans firing_find_free(const struct history *history, const struct firing *firing, int machine, unsigned holds);

/* For a planned firing that came due during a pause, returns until when that pause surely lasted. Returns 0 if there
 * was no such pause, or unless the service was up during the pause both before and after the firing. */
int64_t turn_find_pause_end(const struct history *history, const struct firing *firing, int turn);

/* Whether the firing came due in a pause that lasted for as long as hosts wait for the firing. */
bool turn_is_skipped_by_pause(const struct history *history, const struct firing *firing, int turn);

/* Whether the service was down for as long as the firing was on time. */
bool firing_is_due_in_outage(const struct history *history, const struct firing *firing);

/* Returns until when the machine must keep waiting to start the firing, according to the job's keys. */
int64_t firing_find_patience(const struct history *history, const struct firing *firing, int machine);

/* Returns the first chance that any machine had to start the turn. With `must_wait`, a machine counts only if it still
 * had to be waiting for the firing then. */
struct chance turn_find_chance(const struct history *history, const struct firing *firing, int turn, bool must_wait);

/* Returns the end of the first 2 minutes after `from_ms` in which the machine was free to start the firing, or
 * NEVER. */
int64_t machine_find_chance(const struct history *history, const struct firing *firing, int machine, int64_t from_ms);

/* The first instant from `from_ms` on at which one of `holds` applies, or NEVER. */
int64_t holds_find_first(const struct spans all[HOLD_COUNT], unsigned holds, int64_t from_ms);

/* Whether `hold`, which is HOLD_PAUSE, HOLD_DRAIN or HOLD_SKIP, possibly excludes a machine of the turn at `at_ms`. A
 * pause or drain that has ended counts only if the machine could not ask for the firing afterwards. */
bool turn_is_left_out_by(const struct history *history, const struct firing *firing, int turn, enum hold hold,
                         int64_t at_ms);

/* Whether a pause, a drain or a skip possibly excludes a machine of the turn at `at_ms`. */
bool turn_is_left_out(const struct history *history, const struct firing *firing, int turn, int64_t at_ms);

/* Returns when, before `until_ms`, a machine has to wait for the turn, and another run keeps it from starting. */
struct spans turn_find_queued(const struct history *history, const struct firing *firing, int turn, int64_t until_ms);

/* Whether other runs, including those of the job's parents, never left the waiting turn 2 free minutes in which to
 * start. */
bool turn_is_crowded_out(const struct history *history, const struct firing *firing, int turn);

#endif
