/* tzif: the contents of a time zone file (RFC 8536).
 *
 * The C library reads other zones than the process's only through TZ, which no process with threads may change, and it
 * silently uses UTC for a file that it can't read. */
#ifndef BATON_SHARED_TIME_TZIF_H
#define BATON_SHARED_TIME_TZIF_H

#include <stddef.h>
#include <stdint.h>

#include "shared/time/zone_rule.h"

struct tzif {
    const uint8_t *times;   /* of the transitions, ascending */
    const uint8_t *indexes; /* for each transition, its type */
    const uint8_t *types;
    size_t count; /* of transitions */
    size_t time_bytes;
    bool has_rule;
    struct zone_rule rule;
};

/* False: the file is truncated or damaged. `tzif` borrows `bytes`. */
bool tzif_parse(const uint8_t *bytes, size_t len, struct tzif *tzif);

/* Returns local time less Unix time at `at_s`. *until_s is the next instant at which it may change; INT64_MAX: never. */
int64_t tzif_offset(const struct tzif *tzif, int64_t at_s, int64_t *until_s);

#endif
