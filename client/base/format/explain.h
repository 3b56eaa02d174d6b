/* explain: why the service said no, in the words of the command line. Its own sentences speak of fields and requests. */
#ifndef BATON_BASE_FORMAT_EXPLAIN_H
#define BATON_BASE_FORMAT_EXPLAIN_H

#include <jansson.h>
#include <stddef.h>

#include "baton.h"

/* One sentence, not escaped. `problem` is what the service answered, or NULL. */
void explain(const struct baton_result *result, const json_t *problem, char *text, size_t size);

/* The service's own sentence, with commands instead of the requests that it recommends. */
void explain_detail(const char *detail, char *text, size_t size);

#endif
