/* suggest: builds the "Did you mean …?" hint for a client that sent an unknown field or query parameter. */
#ifndef BATON_API_TEXT_SUGGEST_H
#define BATON_API_TEXT_SUGGEST_H

#include "base/slice.h"

#define SUGGEST_BYTES 512u

/* Writes a sentence that suggests the known name that is most similar to `unknown`. If none of the `n` known names is
 * similar, the sentence lists them, as far as they fit. */
void suggest_name(struct slice unknown, const char *const *known, size_t n, char sentence[SUGGEST_BYTES]);

#endif
