/* web: the static files that are embedded in batond: the dashboard, the /docs page and the OpenAPI file.
 *
 * The service looks a file up by its URL path (service/static_files.c), and adds the HTTP headers itself. The bytes are
 * read-only and valid for the life of the process. The dashboard's files in server/web are embedded as they are,
 * without a bundler. To add a file, add a row to the table in web.c. */
#ifndef BATON_WEB_WEB_H
#define BATON_WEB_WEB_H

#include <stddef.h>

#include "base/slice.h"

struct web_file {
    const char *path; /* the URL path */
    const char *content_type;
    struct slice bytes;
};

/* Finds the file with exactly this URL path. Returns false if there is none. */
bool web_find(struct slice path, struct web_file *file) MUST_CHECK;
/* Gets the file at index `i` of the table. Returns false past the last one. */
bool web_file(size_t i, struct web_file *file) MUST_CHECK;

#endif
