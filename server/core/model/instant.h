/* instant: parses the instants in occurrences. Pure: no locale, no time zone database, no clock.
 *
 * The state machine depends on exactly which texts the two parsers accept, so a released grammar must never change. */
#ifndef BATON_CORE_MODEL_INSTANT_H
#define BATON_CORE_MODEL_INSTANT_H

#include <stdint.h>

#include "base/slice.h"

struct instant {
    int64_t seconds; /* Unix time, UTC */
    uint32_t nanoseconds;
};

/* True when all of `text` is an ISO 8601 date and time with an offset, in a year from 0 to 9999:
 *
 *   date    2026-12-25   2026-359   2026-W52-5   20261225   2026359   2026W525   +002026-12-25
 *   time    T03:00:00    T03:00     T03          T030000    T0300     T24:00, the end of the day
 *           The last part may have a fraction after '.' or ','. It is truncated to nanoseconds.
 *           A text that ends in "T03-15" is ambiguous, and is not an instant.
 *   offset  Z   +01:00   +0100   +01   +01:00:00   +010000
 *   suffix  [Europe/Berlin]   [!UTC]   [+01:00]   [u-ca=iso8601]
 *           Any number of zones and calendars (RFC 9557). They are ignored: the offset decides.
 *
 * Letters have either case, and each of date, time and offset is in basic or extended format. A leap second (:60) is
 * valid where RFC 3339 allows one and is the instant that follows it. */
bool instant_parse(struct slice text, struct instant *instant);

/* Like instant_parse, but accepts only an RFC 3339 date-time with at most nine decimals. */
bool instant_parse_rfc3339(struct slice text, struct instant *instant);

int instant_compare(struct instant a, struct instant b);

/* instant_render writes an instant between the years 1970 and 9999 as a NUL-terminated string such as
 * 2027-03-01T03:00:00Z. */
#define INSTANT_TEXT_BYTES 21u
void instant_render(int64_t seconds, char text[INSTANT_TEXT_BYTES]);

#endif
