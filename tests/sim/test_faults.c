/* Tests of faults.c and shrink.c: numbering, independent random generators, and shrinking a failing list. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "faults.h"
#include "shrink.h"

#include <string.h>

/* ---- shrinking ---- */

struct patience {
    size_t runs;
    size_t most;
};

static bool has(const uint32_t *numbers, size_t n, uint32_t number)
{
    for (size_t i = 0; i < n; i++) {
        if (numbers[i] == number) {
            return true;
        }
    }
    return false;
}

/* Fails if the list has 7000, 90000, and either 33000 or 34000. Always passes after `most` calls. */
static bool needs_three(void *arg, const uint32_t *numbers, size_t n)
{
    struct patience *patience = arg;
    return patience->runs++ < patience->most && has(numbers, n, 7000) && has(numbers, n, 90000) &&
           (has(numbers, n, 33000) || has(numbers, n, 34000));
}

static bool needs_nothing(void *arg, const uint32_t *numbers, size_t n)
{
    (void)arg;
    (void)numbers;
    (void)n;
    return true;
}

static size_t shrink_hundred(uint32_t *numbers, struct patience *patience)
{
    for (uint32_t i = 0; i < 100; i++) {
        numbers[i] = (i + 1) * 1000;
    }
    return shrink(numbers, 100, needs_three, patience);
}

static void list_shrinks_to_what_is_needed(void **state)
{
    (void)state;
    uint32_t numbers[100];
    struct patience patience = {.most = SIZE_MAX};
    assert_int_equal(shrink_hundred(numbers, &patience), 3);
    assert_int_equal(numbers[0], 7000);
    assert_int_equal(numbers[1], 34000);
    assert_int_equal(numbers[2], 90000);
    assert_true(patience.runs < 60);
}

static void list_still_fails_when_shrinking_stops_early(void **state)
{
    (void)state;
    for (size_t most = 0; most < 60; most++) {
        uint32_t numbers[100];
        struct patience patience = {.most = most};
        size_t n = shrink_hundred(numbers, &patience);
        assert_true(needs_three(&(struct patience){.most = 1}, numbers, n));
    }
}

static void list_may_become_empty(void **state)
{
    (void)state;
    uint32_t numbers[] = {1, 2, 3, 4, 5};
    assert_int_equal(shrink(numbers, 5, needs_nothing, nullptr), 0);
    assert_int_equal(shrink(numbers, 0, needs_nothing, nullptr), 0);
}

/* ---- choosing faults ---- */

static void choice_is_parsed(void **state)
{
    (void)state;
    static struct fault_choice choice;
    static const char *const wrong[] = {",", "1,", "1,,2", "-", "1-", "-1", "a", "1a", "1 ", "4294967296"};
    assert_true(fault_choice_parse(&choice, "2000,5000-7999"));
    assert_false(fault_choice_has(&choice, 2000));
    assert_false(fault_choice_has(&choice, 7999));
    assert_true(fault_choice_has(&choice, 8000));
    choice.only = true;
    assert_true(fault_choice_has(&choice, 5000));
    assert_false(fault_choice_has(&choice, 4999));
    assert_true(fault_choice_parse(&choice, ""));
    assert_false(fault_choice_has(&choice, 2000));
    assert_true(fault_choice_has(nullptr, 2000));
    for (size_t i = 0; i < _Countof(wrong); i++) {
        assert_false(fault_choice_parse(&choice, wrong[i]));
    }
}

/* ---- random generators ---- */

/* Strikes twice, and returns the second strike's first random number. With `draws`, extra draws and a start fault
 * come before it. */
static uint64_t last_draw(struct faults *faults, bool draws)
{
    assert_true(fault_begin_strike(faults));
    if (draws) {
        (void)rng_next(faults->rng);
        assert_int_equal(faults->number, 1000);
    }
    fault_end(faults);
    if (draws) {
        (void)rng_next(faults->rng);
        assert_true(fault_begin_start(faults, 1));
        assert_int_equal(faults->number, 1200);
        fault_end(faults);
    }
    assert_true(fault_begin_strike(faults));
    assert_int_equal(faults->number, 2000);
    uint64_t drawn = rng_next(faults->rng);
    fault_end(faults);
    return drawn;
}

static void fault_randomness_is_independent_of_earlier_draws(void **state)
{
    (void)state;
    struct rng one, other;
    rng_seed(&one, 5, 7);
    rng_seed(&other, 5, 7);
    uint64_t drawn = last_draw(&(struct faults){.seed = 5, .rng = &one}, false);
    assert_int_equal(drawn, last_draw(&(struct faults){.seed = 5, .rng = &other}, true));
    (void)rng_next(&one); /* matches the one draw that `other` made outside a fault */
    assert_memory_equal(&one, &other, sizeof one);
}

static void fault_is_listed_once_with_all_it_does(void **state)
{
    (void)state;
    static struct fault_list list;
    struct rng rng;
    rng_seed(&rng, 5, 7);
    struct faults faults = {.seed = 5, .rng = &rng, .list = &list};
    fault_tell(&faults, 1, "mends", ""); /* outside a fault, so it is not listed */
    assert_true(fault_begin_strike(&faults));
    fault_end(&faults);
    assert_true(fault_begin_strike(&faults));
    fault_tell(&faults, 3, "kills", "n1");
    fault_tell(&faults, 3, "cuts connections", "");
    fault_end(&faults);
    assert_int_equal(list.n, 1);
    assert_int_equal(list.faults[0].number, 2000);
    assert_int_equal(list.faults[0].at_ns, 3);
    assert_string_equal(list.faults[0].what, "kills n1, cuts connections");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(list_shrinks_to_what_is_needed),
        cmocka_unit_test(list_still_fails_when_shrinking_stops_early),
        cmocka_unit_test(list_may_become_empty),
        cmocka_unit_test(choice_is_parsed),
        cmocka_unit_test(fault_randomness_is_independent_of_earlier_draws),
        cmocka_unit_test(fault_is_listed_once_with_all_it_does),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
