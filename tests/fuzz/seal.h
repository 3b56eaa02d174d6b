/* seal: fills in a checksum that the input left as zero. See fuzz.h. */
#ifndef BATON_FUZZ_SEAL_H
#define BATON_FUZZ_SEAL_H

#include "base/slice.h"

static inline void seal(uint8_t *place, uint64_t value)
{
    if (bytes_get_u64(place) == 0) {
        bytes_put_u64(place, value);
    }
}

#endif
