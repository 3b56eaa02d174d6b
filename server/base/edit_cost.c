#include "base/edit_cost.h"

#include <string.h>

#include "base/check.h"

size_t edit_cost(struct slice typed, const char *name)
{
    size_t row[EDIT_COST_NAME_MAX + 1]; /* the current row of the Levenshtein matrix */
    size_t columns = strlen(name);
    CHECK(columns <= EDIT_COST_NAME_MAX);
    for (size_t j = 0; j <= columns; j++) {
        row[j] = j;
    }
    for (size_t i = 0; i < typed.len; i++) {
        size_t diagonal = row[0];
        row[0] = 2 * (i + 1);
        for (size_t j = 0; j < columns; j++) {
            size_t least = diagonal + (typed.base[i] == (uint8_t)name[j] ? 0 : 2);
            least = row[j] + 1 < least ? row[j] + 1 : least;
            diagonal = row[j + 1];
            row[j + 1] = row[j + 1] + 2 < least ? row[j + 1] + 2 : least;
        }
    }
    return row[columns];
}
