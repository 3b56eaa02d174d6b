/* urlencoded: the syntax of application/x-www-form-urlencoded, "ttl=1h&cron=0+3+*+*+*", and of the headers that announce it. */
#ifndef BATON_API_TEXT_URLENCODED_H
#define BATON_API_TEXT_URLENCODED_H

#include "base/slice.h"

/* Both are still encoded. A pair without "=" has an empty value. */
struct urlencoded_pair {
    struct slice name;
    struct slice value;
};

/* Whether `body` begins with a name and "=". No JSON text does. */
bool urlencoded_begins(struct slice body);

/* Takes the next pair off `rest`, and skips empty ones. False: there is none left. */
bool urlencoded_next(struct slice *rest, struct urlencoded_pair *pair) MUST_CHECK;

/* Decodes "+" and "%XX" into a string in `arena`. NULL for a bad escape, for a result with any byte but printable ASCII and
 * tabs, and when the arena is full. */
const char *urlencoded_decode(struct slice encoded, struct arena *arena) MUST_CHECK;

/* Whether a Content-Type or Accept header lists `type`, which is in lower case. Parameters are ignored, and wildcards
 * match nothing. */
bool media_types_include(struct slice header, const char *type);

#endif
