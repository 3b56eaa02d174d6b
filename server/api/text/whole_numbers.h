/* whole_numbers: lets a request write an integer as 600000.0 or 6e5. */
#ifndef BATON_API_TEXT_WHOLE_NUMBERS_H
#define BATON_API_TEXT_WHOLE_NUMBERS_H

#include <jansson.h>

#include "base/slice.h"

/* Replaces jansson's reals (numbers with a fraction or an exponent) with integers in the request's fields, if they are
 * exactly whole numbers from 0 to LIMIT_NUMBER_MAX. `root` is the object that was parsed from `body`.
 *
 * This covers the fields of `root`, and those of the object or array of objects in its field `array` (may be NULL). It
 * also covers the fields of any `timetable` or `constraints` object among them. */
void whole_numbers_to_integers(json_t *root, struct slice body, const char *array);

#endif
