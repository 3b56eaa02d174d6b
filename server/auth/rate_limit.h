/* rate_limit: counts failed authentications for each client address, in a table of fixed size. The service owns the
 * table, and responds with 429 instead of 401 once an address has sent too many unknown API tokens.
 *
 * Requests with a valid API token are never counted or delayed: many hosts may share an address, and one job with an
 * outdated token must not keep the others from renewing their locks. The limit therefore doesn't slow down guessing,
 * against which 256-bit secrets are the protection. */
#ifndef BATON_AUTH_RATE_LIMIT_H
#define BATON_AUTH_RATE_LIMIT_H

#include <stddef.h>
#include <stdint.h>

#include "base/limits.h"

#define RATE_LIMIT_WINDOW_MS     60000u
#define RATE_LIMIT_ADDRESS_BYTES 16u

struct rate_limit {
    struct failing_address {
        uint8_t address[RATE_LIMIT_ADDRESS_BYTES];
        uint32_t count;
        uint64_t until_ms; /* the end of the address's window; 0: the entry is unused */
    } list[LIMIT_TOKEN_ADDRESSES];
};

/* Counts one failure. Returns 0 while the address is within its limit, and otherwise the milliseconds until its window
 * ends. All addresses of one IPv6 /64 network count as one. */
uint64_t rate_limit_count_failure(struct rate_limit *rate_limit, const uint8_t address[RATE_LIMIT_ADDRESS_BYTES],
                                  uint64_t now_ms);

#endif
