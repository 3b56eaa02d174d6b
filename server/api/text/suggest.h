/* suggest: what to tell a client that sent an unknown field or query parameter. */
#ifndef BATON_API_TEXT_SUGGEST_H
#define BATON_API_TEXT_SUGGEST_H

#include "base/slice.h"

#define SUGGEST_BYTES 512u

/* Writes a sentence that names the nearest of the `n` known names, or lists them when none is near. */
void suggest_name(struct slice unknown, const char *const *known, size_t n, char sentence[SUGGEST_BYTES]);

#endif
