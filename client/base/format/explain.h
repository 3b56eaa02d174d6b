/* explain: rewords the service's errors for the command line. The service's own messages refer to JSON fields and HTTP
 * requests, where the user needs options and subcommands. */
#ifndef BATON_BASE_FORMAT_EXPLAIN_H
#define BATON_BASE_FORMAT_EXPLAIN_H

#include <jansson.h>
#include <stddef.h>

#include "baton.h"

/* Writes the error message for a failed call to `text`, without escaping it for a terminal. `problem` is the body of
 * the error response, or NULL. */
void explain(const struct baton_result *result, const json_t *problem, char *text, size_t size);

/* Copies the service's message `detail` to `text`, and replaces the HTTP requests that it recommends with `baton`
 * commands. */
void explain_detail(const char *detail, char *text, size_t size);

#endif
