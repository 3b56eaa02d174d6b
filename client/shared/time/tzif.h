/* tzif: parses a time zone file in the TZif format (RFC 8536).
 *
 * The C library is not used for this. It can switch to another zone only through the variable TZ, which a process with
 * threads must not change, and it silently uses UTC if it can't read the zone's file. */
#ifndef BATON_SHARED_TIME_TZIF_H
#define BATON_SHARED_TIME_TZIF_H

#include <stddef.h>
#include <stdint.h>

#include "shared/time/zone_rule.h"

struct tzif {
    const uint8_t *times;   /* the times of the transitions, in ascending order */
    const uint8_t *indexes; /* for each transition, an index into `types` */
    const uint8_t *types;
    size_t count; /* the number of transitions */
    size_t time_bytes;
    bool has_rule;
    struct zone_rule rule;
};

/* Parses a zone file. Returns false if it is truncated or damaged. `tzif` points into `bytes`, which must outlive
 * it. */
bool tzif_parse(const uint8_t *bytes, size_t len, struct tzif *tzif);

/* Returns the UTC offset (local time minus Unix time) at `at_s`. Sets `*until_s` to the next instant at which the
 * offset may change, or to INT64_MAX if it never does. */
int64_t tzif_offset(const struct tzif *tzif, int64_t at_s, int64_t *until_s);

#endif
