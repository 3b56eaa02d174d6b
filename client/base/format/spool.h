/* spool: output that is held back in memory, because something that is not yet known must be printed before it, or
 * because an error may still follow. A row takes far less memory as text than as parsed JSON. */
#ifndef BATON_BASE_FORMAT_SPOOL_H
#define BATON_BASE_FORMAT_SPOOL_H

#include "base/format/output.h"

/* A spool must not be moved while it is open. Running out of memory aborts. */
struct spool {
    struct output output; /* print to this; it has the width and the colours of the real output */
    char *text;
    size_t len;
};

void spool_open(struct spool *spool, const struct output *real);
void spool_close(struct spool *spool);

/* Appends `value` as an element of a JSON array, with a comma unless it is the first. */
void spool_add_element(struct spool *spool, const json_t *value);

/* Copies the text to `real`. */
void spool_print(const struct spool *spool, const struct output *real);
/* Prints `"key":[…]` with the elements of the spool. */
void spool_print_array(const struct spool *spool, const char *key, const struct output *real);

#endif
