#include "base/loop.h"

#include "base/check.h"

uint64_t loop_random_below(const struct loop *loop, uint64_t bound)
{
    CHECK(bound > 0);
    /* Draw again if the number is `usable` or higher, because the modulo would otherwise favour small results. */
    uint64_t usable = UINT64_MAX - UINT64_MAX % bound;
    uint64_t drawn;
    do {
        loop_random(loop, &drawn, sizeof drawn);
    } while (drawn >= usable);
    return drawn % bound;
}
