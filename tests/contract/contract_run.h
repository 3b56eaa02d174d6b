/* contract_run: plays steps on both the lock table and the model, and finds the first step whose responses differ. */
#ifndef BATON_TESTS_CONTRACT_RUN_H
#define BATON_TESTS_CONTRACT_RUN_H

#include <stdio.h>

#include "contract_step.h"
#include "contract_tally.h"

struct contract_steps {
    struct contract_step *steps; /* owned */
    size_t n;
    size_t room;
};
void contract_steps_close(struct contract_steps *steps);

/* Draws steps from the seed, records them in `steps`, and plays them. Returns false if the responses to the last
 * recorded step differ, or if the table aborted in it. Adds the counts of what happened to `tally`. */
bool contract_run_seed(uint64_t seed, struct contract_profile profile, size_t n_steps, struct contract_steps *steps,
                       struct contract_tally *tally);

/* Replays recorded steps until the responses differ, and then sets `are_equal` to false. Writes each step and its
 * responses to `print` unless that is NULL. Returns the number of steps played, including the one that differs. */
size_t contract_run_play(const struct contract_step *steps, size_t n_steps, FILE *print, bool *are_equal);

#endif
