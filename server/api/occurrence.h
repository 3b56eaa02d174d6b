/* occurrence: expands @minute, @hour and @day. */
#ifndef BATON_API_OCCURRENCE_H
#define BATON_API_OCCURRENCE_H

#include <stdint.h>

#include "base/slice.h"

#define API_OCCURRENCE_TEXT_BYTES 25u

/* Replaces one of the three by the instant at which that period began in UTC, written to `text` as `baton run` writes
 * it, and returns the period in seconds. Returns 0 for any other occurrence, which stays as it is. */
uint32_t api_expand_occurrence(struct slice *occurrence, int64_t wall_ms, char text[API_OCCURRENCE_TEXT_BYTES]);

#endif
