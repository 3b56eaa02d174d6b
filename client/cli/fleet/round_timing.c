/* Simulates a round. The hosts are divided into stages, which run lowest first.
 *
 * Time jumps from one change to the next: the end of a turn, of the delay after a turn (`pause_ms`), or of an admin's
 * pause or drain that holds a host back. At each such moment, every host that is allowed to start does so. */
#include "cli/fleet/round_timing.h"

#include <sys/param.h>

/* The state of the simulation at one moment. */
struct moment_state {
    int64_t now_ms;
    int64_t next_ms; /* the time of the next change */
    int64_t stage;   /* the lowest stage with a host that runs or waits for a slot; later stages may not start */
};

static bool has_started(const struct round_turn *turn)
{
    return turn->start_ms != ROUND_NEVER_MS;
}

static bool is_full(const struct round_slots *slots)
{
    return slots != nullptr && slots->taken >= slots->count;
}

static void take_slot(struct round_timing *timing, const struct round_turn *turn)
{
    timing->parallel.taken++;
    if (turn->group != nullptr) {
        turn->group->taken++;
    }
}

static void count_started_turns(struct round_timing *timing, struct moment_state *state)
{
    timing->parallel.taken = 0;
    for (size_t i = 0; i < timing->n_turns; i++) {
        if (timing->turns[i]->group != nullptr) {
            timing->turns[i]->group->taken = 0;
        }
    }
    for (size_t i = 0; i < timing->n_turns; i++) {
        const struct round_turn *turn = timing->turns[i];
        if (!has_started(turn)) {
            continue;
        }
        int64_t end_ms = turn->start_ms + timing->turn_ms;
        if (end_ms > state->now_ms) {
            state->stage = MIN(state->stage, turn->stage);
            state->next_ms = MIN(state->next_ms, end_ms);
        }
        if (end_ms + timing->pause_ms > state->now_ms) {
            take_slot(timing, turn);
            state->next_ms = MIN(state->next_ms, end_ms + timing->pause_ms);
        }
    }
}

/* Starts every turn that may start at this moment. A paused or drained host does not hold up later stages. */
static void start_turns(struct round_timing *timing, struct moment_state *state)
{
    for (size_t i = 0; i < timing->n_turns && !is_full(&timing->parallel); i++) {
        struct round_turn *turn = timing->turns[i];
        bool changes_nothing = turn->stage == state->stage && is_full(turn->group);
        if (has_started(turn) || turn->stage > state->stage || changes_nothing) {
            continue;
        }
        int64_t free_ms = timing->find_free_ms(turn->context, state->now_ms);
        if (free_ms > state->now_ms) {
            state->next_ms = MIN(state->next_ms, free_ms);
            continue;
        }
        state->stage = turn->stage;
        if (!is_full(turn->group)) {
            turn->start_ms = state->now_ms;
            take_slot(timing, turn);
            state->next_ms = MIN(state->next_ms, state->now_ms + timing->turn_ms);
        }
    }
}

int64_t round_timing_run(struct round_timing *timing)
{
    for (size_t i = 0; i < timing->n_turns; i++) {
        timing->turns[i]->start_ms = ROUND_NEVER_MS;
    }
    for (int64_t now_ms = 0; now_ms != ROUND_NEVER_MS;) {
        struct moment_state state = {.now_ms = now_ms, .next_ms = ROUND_NEVER_MS, .stage = INT64_MAX};
        count_started_turns(timing, &state);
        start_turns(timing, &state);
        now_ms = state.next_ms;
    }
    int64_t end_ms = 0;
    for (size_t i = 0; i < timing->n_turns; i++) {
        if (has_started(timing->turns[i])) {
            end_ms = MAX(end_ms, timing->turns[i]->start_ms + timing->turn_ms);
        }
    }
    return end_ms;
}
