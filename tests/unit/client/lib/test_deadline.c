/* The local deadline of a lock: the time until which the holder may rely on it. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "lib/deadline.h"
#include "lib/lock.h"

#define MS 1000000ull

static void test_the_deadline_is_the_earlier_of_ttl_and_remaining_time(void **state)
{
    (void)state;
    /* No retry, so the TTL and the remaining time give the same deadline. 0.1 % is deducted for drift and 2 ms for
     * rounding. */
    struct deadline_terms terms = {
        .first_sent_ns = 5000 * MS, .last_sent_ns = 5000 * MS, .ttl_ms = 60000, .remaining_ms = 60000};
    assert_int_equal(deadline_of(&terms), (5000 + 59940 - 2) * MS);
    /* A retry found the grant of the first request: the remaining time counts from when the retry was sent. */
    terms.last_sent_ns = 9000 * MS;
    terms.remaining_ms = 50000;
    assert_int_equal(deadline_of(&terms), (9000 + 49950 - 2) * MS);
    /* The remaining time is capped by the TTL, whatever the service says. */
    terms.remaining_ms = 1000000;
    assert_int_equal(deadline_of(&terms), (5000 + 59940 - 2) * MS);
}

static void test_the_grace_period_is_subtracted(void **state)
{
    (void)state;
    struct deadline_terms terms = {.first_sent_ns = 1000 * MS,
                                   .last_sent_ns = 1000 * MS,
                                   .ttl_ms = 10000,
                                   .remaining_ms = 10000,
                                   .grace_ms = 3000};
    assert_int_equal(deadline_of(&terms), (1000 + 9990 - 2 - 3000) * MS);
    terms.grace_ms = 20000; /* exceeds the TTL, so the deadline has passed from the start */
    assert_int_equal(deadline_of(&terms), 0);
    terms.grace_ms = UINT64_MAX;
    assert_int_equal(deadline_of(&terms), 0);
}

static void test_numbers_from_outside_do_not_overflow(void **state)
{
    (void)state;
    struct deadline_terms terms = {.first_sent_ns = UINT64_MAX / 2,
                                   .last_sent_ns = UINT64_MAX / 2,
                                   .ttl_ms = UINT64_MAX,
                                   .remaining_ms = UINT64_MAX};
    assert_true(deadline_of(&terms) > UINT64_MAX / 2);
    terms.remaining_ms = 0;
    assert_int_equal(deadline_of(&terms), UINT64_MAX / 2 - 2 * MS);
}

static void test_a_renewal_in_doubt_only_shortens(void **state)
{
    (void)state;
    struct deadline_terms terms = {.first_sent_ns = 10000 * MS, .ttl_ms = 5000};
    assert_int_equal(deadline_in_doubt(60000 * MS, &terms), (10000 + 4995 - 2) * MS);
    assert_int_equal(deadline_in_doubt(12000 * MS, &terms), 12000 * MS);
    terms.grace_ms = 1000;
    assert_int_equal(deadline_in_doubt(60000 * MS, &terms), (10000 + 3995 - 2) * MS);
}

static void test_what_is_left_is_rounded_down(void **state)
{
    (void)state;
    assert_int_equal(deadline_left_ms(5 * MS - 1, 3 * MS), 1);
    assert_int_equal(deadline_left_ms(5 * MS, 5 * MS), 0);
    assert_int_equal(deadline_left_ms(0, 5 * MS), 0);
}

static void test_the_clock_goes_on(void **state)
{
    (void)state;
    uint64_t before = deadline_now_ns();
    assert_true(before > 0);
    assert_true(deadline_now_ns() >= before);
}

/* Linux allows a process 65,530 mappings by default. */
static void test_more_locks_than_mappings_keep_their_own_deadlines(void **state)
{
    (void)state;
    enum { LOCKS = 100000 };
    static _Atomic uint64_t *slots[LOCKS];
    static struct deadline_page *pages[LOCKS];
    struct deadline_page *current = nullptr;
    for (size_t i = 0; i < LOCKS; i++) {
        slots[i] = deadline_page_take(&current);
        assert_non_null(slots[i]);
        pages[i] = current;
        atomic_store(slots[i], i);
    }
    deadline_page_drop(current);
    for (size_t i = 0; i < LOCKS; i++) {
        assert_int_equal(atomic_load(slots[i]), i);
        deadline_page_drop(pages[i]);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_the_deadline_is_the_earlier_of_ttl_and_remaining_time),
        cmocka_unit_test(test_the_grace_period_is_subtracted),
        cmocka_unit_test(test_numbers_from_outside_do_not_overflow),
        cmocka_unit_test(test_a_renewal_in_doubt_only_shortens),
        cmocka_unit_test(test_what_is_left_is_rounded_down),
        cmocka_unit_test(test_the_clock_goes_on),
        cmocka_unit_test(test_more_locks_than_mappings_keep_their_own_deadlines),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
