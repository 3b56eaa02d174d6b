/* occurrence: expands @minute, @hour and @day in the `occurrence` of an acquire, the field that names the due time for
 * which the job is to run. */
#ifndef BATON_API_OCCURRENCE_H
#define BATON_API_OCCURRENCE_H

#include <stdint.h>

#include "base/slice.h"

#define API_OCCURRENCE_TEXT_BYTES 25u

/* If `*occurrence` is @minute, @hour or @day, replaces it with the start of the current minute, hour or day in UTC, and
 * returns the length of that period in seconds. The new value is stored in `text`, in the format that `baton run` uses.
 * For any other occurrence, changes nothing and returns 0. */
uint32_t api_expand_occurrence(struct slice *occurrence, int64_t wall_ms, char text[API_OCCURRENCE_TEXT_BYTES]);

#endif
