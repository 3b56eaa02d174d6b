/* When a disk counts as slow, and when it stops counting. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "storage/latency.h"

#define MS 1000000ull

struct disk {
    struct latency latency;
    uint64_t now_ns;
};

/* Returns the verdict after `n` consecutive writes of `ms` each. */
static uint64_t after_writes(struct disk *disk, unsigned n, uint64_t ms)
{
    for (unsigned i = 0; i < n; i++) {
        disk->now_ns += ms * MS;
        latency_add(&disk->latency, disk->now_ns, ms * MS);
    }
    return latency_slow_ms(&disk->latency, 0);
}

static void isolated_slow_writes_do_not_count(void **state)
{
    (void)state;
    struct disk disk = {0};
    for (unsigned i = 0; i < 10; i++) {
        assert_int_equal(after_writes(&disk, 2, 4000), 0); /* both writes in flight during a pause of the process */
        assert_int_equal(after_writes(&disk, 1, LATENCY_SLOW_MS), 0);
    }
}

static void a_series_must_last_two_seconds(void **state)
{
    (void)state;
    struct disk disk = {0};
    assert_int_equal(after_writes(&disk, 9, 200), 0);
    assert_int_equal(after_writes(&disk, 1, 200), 200);
}

static void recovery_takes_ten_seconds_without_a_slow_write(void **state)
{
    (void)state;
    struct disk disk = {0};
    assert_int_equal(after_writes(&disk, 3, 1000), 1000);
    assert_int_equal(after_writes(&disk, 199, 50), 1000);
    assert_int_equal(after_writes(&disk, 1, 300), 300);
    assert_int_equal(after_writes(&disk, 199, 50), 300);
    assert_int_equal(after_writes(&disk, 1, 50), 0);
}

static void a_hung_write_counts_while_it_hangs(void **state)
{
    (void)state;
    struct disk disk = {0};
    assert_int_equal(latency_slow_ms(&disk.latency, (LATENCY_HUNG_MS - 1) * MS), 0);
    assert_int_equal(latency_slow_ms(&disk.latency, LATENCY_HUNG_MS * MS), LATENCY_HUNG_MS);
    assert_int_equal(after_writes(&disk, 1, LATENCY_HUNG_MS), 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(isolated_slow_writes_do_not_count),
        cmocka_unit_test(a_series_must_last_two_seconds),
        cmocka_unit_test(recovery_takes_ten_seconds_without_a_slow_write),
        cmocka_unit_test(a_hung_write_counts_while_it_hangs),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
