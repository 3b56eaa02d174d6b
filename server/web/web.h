/* web: what batond shows in a browser, and the contract: files that are parts of the program. They are written by hand and
 * served as they stand in server/web; there is nothing to build. Knows no routes and no headers.
 *
 * A new file is one more row of the table in web.c. */
#ifndef BATON_WEB_WEB_H
#define BATON_WEB_WEB_H

#include <stddef.h>

#include "base/slice.h"

struct web_file {
    const char *path; /* where it is served */
    const char *content_type;
    struct slice bytes;
};

/* The file of exactly this path; false when there is none. */
bool web_find(struct slice path, struct web_file *file) MUST_CHECK;
/* The i-th of the table; false past the last. */
bool web_file(size_t i, struct web_file *file) MUST_CHECK;

#endif
