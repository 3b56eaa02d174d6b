/* Finds a grant that is listed twice in a batch of renewals, using a hash table with linear probing. */
#include "base/check.h"
#include "base/limits.h"
#include "core/model/command.h"

#define SLOTS 2048u /* a power of two */
static_assert(SLOTS >= 2 * LIMIT_RENEWALS && LIMIT_RENEWALS < UINT16_MAX, "the hash table is at most half full");

static bool is_same(const struct renew_command *a, const struct renew_command *b)
{
    return a->token == b->token && slice_equal(a->schedule_id, b->schedule_id);
}

/* The hash function needs no secret seed. Even if an attacker makes all renewals collide, the search costs only half a
 * million comparisons of integers. */
bool renew_batch_find_repeat(const struct renew_batch_command *batch, size_t *first, size_t *second)
{
    uint16_t slots[SLOTS] = {0}; /* a renewal's position + 1; 0: empty */
    uint64_t hashes[LIMIT_RENEWALS];
    CHECK(batch->n_renewals <= LIMIT_RENEWALS);
    for (size_t i = 0; i < batch->n_renewals; i++) {
        const struct renew_command *renewal = &batch->renewals[i];
        hashes[i] = checksum_64_seeded(renewal->schedule_id.base, renewal->schedule_id.len, renewal->token);
        size_t at = (size_t)(hashes[i] % SLOTS);
        for (; slots[at] != 0; at = (at + 1) % SLOTS) {
            size_t other = slots[at] - 1u;
            if (hashes[other] == hashes[i] && is_same(&batch->renewals[other], renewal)) {
                *first = other;
                *second = i;
                return true;
            }
        }
        slots[at] = (uint16_t)(i + 1);
    }
    return false;
}
