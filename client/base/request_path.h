/* request_path: builds the path and query of a request, and recognizes a `not_found` response. */
#ifndef BATON_BASE_REQUEST_PATH_H
#define BATON_BASE_REQUEST_PATH_H

#include <stdint.h>

#include "baton.h"

/* Returns `before`, the percent-encoded `name`, and `after` as one malloc'd string. */
char *request_path(const char *before, const char *name, const char *after);

/* Appends "?key=value" or "&key=value" to the malloc'd `path`, with `value` percent-encoded. Frees `path`, and returns
 * the new malloc'd path. If `value` is NULL, returns `path` unchanged. */
char *request_query(char *path, const char *key, const char *value);

/* Like request_query, for a number. Appends nothing if `value` is OPTION_ABSENT. */
char *request_query_number(char *path, const char *key, uint64_t value);

bool request_is_not_found(const struct baton_result *result);

#endif
