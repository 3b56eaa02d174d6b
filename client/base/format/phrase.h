/* phrase: joins several fields of a JSON object into one phrase, such as "host-a, token 7, 9m58s left". */
#ifndef BATON_BASE_FORMAT_PHRASE_H
#define BATON_BASE_FORMAT_PHRASE_H

#include "base/format/show.h"

struct part {
    const char *before;
    const char *key; /* NULL ends the list */
    enum show_kind kind;
    const char *after;
};

/* Writes each of `parts` as `before`, the value of `key` in `object`, and `after`, with commas between the parts. A
 * part without a value is left out. The text is not escaped for a terminal. */
void phrase(const struct output *output, const struct part *parts, const json_t *object, char *text, size_t size);

#endif
