/* flag_hint: guesses what the user meant by an unknown flag. Private to config. */
#ifndef BATON_CONFIG_FLAG_HINT_H
#define BATON_CONFIG_FLAG_HINT_H

#include "base/slice.h"

#define FLAG_HINT_BYTES 128

/* Writes the end of the error's first sentence, such as ": did you mean --node?", or "." if there is no good guess.
 * `typed` has no leading dashes. */
void flag_hint(struct slice typed, char hint[FLAG_HINT_BYTES]);

#endif
