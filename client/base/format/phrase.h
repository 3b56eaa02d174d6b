/* phrase: several fields of one object as one phrase: "host-a, token 7, 9m58s left". */
#ifndef BATON_BASE_FORMAT_PHRASE_H
#define BATON_BASE_FORMAT_PHRASE_H

#include "base/format/show.h"

struct part {
    const char *before;
    const char *key; /* NULL ends the list */
    enum show_kind kind;
    const char *after;
};

/* What there is none of is left out. Not escaped. */
void phrase(const struct output *output, const struct part *parts, const json_t *object, char *text, size_t size);

#endif
