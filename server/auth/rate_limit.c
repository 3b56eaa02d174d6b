#include "auth/rate_limit.h"

#include <string.h>

#define NETWORK_BYTES 8u

static void address_widen(uint8_t address[RATE_LIMIT_ADDRESS_BYTES])
{
    /* The prefix of an IPv4-mapped address, ::ffff:A.B.C.D. */
    static const uint8_t mapped[12] = {[10] = 0xff, [11] = 0xff};
    if (memcmp(address, mapped, sizeof mapped) != 0) {
        memset(address + NETWORK_BYTES, 0, RATE_LIMIT_ADDRESS_BYTES - NETWORK_BYTES);
    }
}

/* Returns the entry of `address`. If it has none, returns an unused entry, or else evicts the one whose window ends
 * first. Such an entry has `until_ms` 0, and the caller fills it in. */
static struct failing_address *rate_limit_find(struct rate_limit *rate_limit,
                                               const uint8_t address[RATE_LIMIT_ADDRESS_BYTES])
{
    struct failing_address *first = &rate_limit->list[0];
    for (size_t i = 0; i < LIMIT_TOKEN_ADDRESSES; i++) {
        struct failing_address *here = &rate_limit->list[i];
        if (here->until_ms != 0 && memcmp(here->address, address, sizeof here->address) == 0) {
            return here;
        }
        first = here->until_ms < first->until_ms ? here : first;
    }
    first->until_ms = 0;
    return first;
}

uint64_t rate_limit_count_failure(struct rate_limit *rate_limit, const uint8_t address[RATE_LIMIT_ADDRESS_BYTES],
                                  uint64_t now_ms)
{
    uint8_t network[RATE_LIMIT_ADDRESS_BYTES];
    memcpy(network, address, sizeof network);
    address_widen(network);
    struct failing_address *here = rate_limit_find(rate_limit, network);
    if (here->until_ms <= now_ms) {
        memcpy(here->address, network, sizeof here->address);
        here->count = 0;
        here->until_ms = now_ms + RATE_LIMIT_WINDOW_MS;
    }
    here->count += here->count <= LIMIT_TOKEN_FAILURES;
    return here->count <= LIMIT_TOKEN_FAILURES ? 0 : here->until_ms - now_ms;
}
