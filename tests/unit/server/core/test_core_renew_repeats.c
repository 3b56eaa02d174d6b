/* Finding a grant that a batch of renewals lists twice, when hashes collide. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "base/checksum.h"
#include "core/model/command.h"

uint64_t __wrap_checksum_64_seeded(const void *bytes, size_t len, uint64_t seed);

/* The caller passes the token as the seed. All tokens map to the same hash slot, and only token 3 has a different
 * hash. */
uint64_t __wrap_checksum_64_seeded(const void *bytes, size_t len, uint64_t seed)
{
    (void)bytes, (void)len;
    return seed == 3 ? UINT32_MAX : UINT64_MAX;
}

static void only_the_same_schedule_and_token_are_a_repeat(void **state)
{
    (void)state;
    const struct renew_command renewals[] = {{.schedule_id = slice_of("a"), .token = 1},
                                             {.schedule_id = slice_of("a"), .token = 2},
                                             {.schedule_id = slice_of("b"), .token = 1},
                                             {.schedule_id = slice_of("b"), .token = 3},
                                             {.schedule_id = slice_of("a"), .token = 2}};
    struct renew_batch_command batch = {.renewals = renewals, .n_renewals = 4};
    size_t first = 0;
    size_t second = 0;
    assert_false(renew_batch_find_repeat(&batch, &first, &second));
    batch.n_renewals = 5;
    assert_true(renew_batch_find_repeat(&batch, &first, &second));
    assert_int_equal(first, 1);
    assert_int_equal(second, 4);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(only_the_same_schedule_and_token_are_a_repeat),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
