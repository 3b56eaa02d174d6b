/* rate_limit: how many unknown tokens came from an address lately.
 *
 * It bounds what is said about somebody with a wrong token, in a fixed piece of memory. Known tokens aren't counted and aren't
 * held up, so that it doesn't slow guessing, which secrets of 256 bits needn't fear: behind one address there may be many hosts,
 * and one job with an old token must not keep the others from renewing their locks. */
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
        uint64_t until_ms; /* the end of its window; 0: nothing is here */
    } list[LIMIT_TOKEN_ADDRESSES];
};

/* One more from there. Returns 0, or, when these are too many, the milliseconds until more are listened to. Hosts of one
 * IPv6 network (64 bits) count as one. */
uint64_t rate_limit_count_failure(struct rate_limit *rate_limit, const uint8_t address[RATE_LIMIT_ADDRESS_BYTES],
                                  uint64_t now_ms);

#endif
