/* urlencoded: parses application/x-www-form-urlencoded bodies, such as "ttl=1h&cron=0+3+*+*+*", and matches media types
 * in the Content-Type and Accept headers. */
#ifndef BATON_API_TEXT_URLENCODED_H
#define BATON_API_TEXT_URLENCODED_H

#include "base/slice.h"

/* One name=value pair of a form. Both parts are still encoded. A pair without "=" has an empty value. */
struct urlencoded_pair {
    struct slice name;
    struct slice value;
};

/* Whether `body` begins like a form, with a name and "=". JSON never begins that way. */
bool urlencoded_begins(struct slice body);

/* Reads the next pair from `rest` and advances `rest`, skipping empty pairs. Returns false if no pair is left. */
bool urlencoded_next(struct slice *rest, struct urlencoded_pair *pair) MUST_CHECK;

/* Decodes "+" and "%XX" into a string in `arena`. Returns NULL if an escape is invalid, if the result contains anything
 * other than printable ASCII and tabs, or if the arena is full. */
const char *urlencoded_decode(struct slice encoded, struct arena *arena) MUST_CHECK;

/* Whether a Content-Type or Accept header lists `type`, which is in lower case. Parameters are ignored, and wildcards
 * match nothing. */
bool media_types_include(struct slice header, const char *type);

#endif
