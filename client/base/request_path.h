/* request_path: builds the path and query of a request, and recognizes the response that the path names nothing. */
#ifndef BATON_BASE_REQUEST_PATH_H
#define BATON_BASE_REQUEST_PATH_H

#include <stdbool.h>
#include <stdint.h>

#include "baton.h"

/* `name` percent-encoded between the two. malloc'd, as is what request_query gives. */
char *request_path(const char *before, const char *name, const char *after);

/* Adds "?key=value" or "&key=value" to a path of request_path or of here; nothing when `value` is NULL. Returns the new path. */
char *request_query(char *path, const char *key, const char *value);

/* The same for a number; nothing when it is OPTION_ABSENT. */
char *request_query_number(char *path, const char *key, uint64_t value);

bool request_is_not_found(const struct baton_result *result);

#endif
