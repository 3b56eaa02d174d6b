/* whole_numbers: lets a request write an integer as 600000.0 or 6e5. */
#ifndef BATON_API_TEXT_WHOLE_NUMBERS_H
#define BATON_API_TEXT_WHOLE_NUMBERS_H

#include <jansson.h>

#include "base/slice.h"

/* Replaces each real that is written as an exactly whole number by an integer, in the fields of the object `root` and of
 * its field `array` or that one's items (NULL: none). `root` was loaded from `body`. */
void whole_numbers_to_integers(json_t *root, struct slice body, const char *array);

#endif
