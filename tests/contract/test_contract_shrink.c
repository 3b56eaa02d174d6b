/* Tests that shrinking finds a minimal list of steps. A wrapper around lock_table_apply injects a wrong response or
 * an abort into the table. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "contract_run.h"
#include "contract_shrink.h"

#include "core/lock_table.h"

#include <stdlib.h>

enum { STEPS = 1000, RUN_STEPS = 20000 };

/* ---- a table with an injected fault ---- */

static enum fault {
    FAULT_NONE,
    FAULT_LIE,   /* the renewal of a second attempt reports attempt 1 */
    FAULT_ABORT, /* deleting a freeze aborts */
} fault;

void __real_lock_table_apply(struct lock_table *table, const struct apply_context *context,
                             const struct command *command, struct outcome *outcome);
void __wrap_lock_table_apply(struct lock_table *table, const struct apply_context *context,
                             const struct command *command, struct outcome *outcome);

void __wrap_lock_table_apply(struct lock_table *table, const struct apply_context *context,
                             const struct command *command, struct outcome *outcome)
{
    __real_lock_table_apply(table, context, command, outcome);
    if (fault == FAULT_LIE && command->kind == COMMAND_RENEW && outcome->has_grant && outcome->grant.attempt == 2) {
        outcome->grant.attempt = 1;
    }
    if (fault == FAULT_ABORT && command->kind == COMMAND_DELETE_FREEZE && outcome->code == OUTCOME_DONE) {
        abort();
    }
}

/* Suppresses leak reports for a table that aborted. It is still reachable, but LeakSanitizer can't follow its packed
 * pointers. */
const char *__lsan_default_suppressions(void);
const char *__lsan_default_suppressions(void)
{
    return "leak:__wrap_lock_table_apply\n";
}

static bool differs(void *arg, const struct contract_step *steps, size_t n_steps)
{
    size_t *tries = arg;
    bool are_equal;
    (*tries)++;
    (void)contract_run_play(steps, n_steps, nullptr, &are_equal);
    return !are_equal;
}

/* Runs seeds until one fails, and shrinks that seed's steps. It uses a released feature version, because the steps that
 * are drawn for the newest one change with every new rule. */
static void find_shortest(struct contract_steps *steps)
{
    struct contract_tally tally = {.steps = 0};
    size_t tries = 0;
    uint64_t seed = 1;
    while (
        contract_run_seed(seed++, (struct contract_profile){.rules = CONTRACT_RULES_FLOOR}, RUN_STEPS, steps, &tally)) {
        contract_steps_close(steps);
        assert_true(seed < 20);
    }
    size_t n_failed = steps->n;
    steps->n = contract_shrink(steps->steps, steps->n, differs, &tries);
    print_message("%zu steps of %zu are left after %zu tries\n", steps->n, n_failed, tries);
}

static void expect_kind(const struct contract_step *step, enum contract_kind kind)
{
    assert_int_equal(step->kind, CONTRACT_STEP_COMMAND);
    assert_int_equal(step->command.kind, kind);
}

static void expect_no_spare_step(const struct contract_steps *steps)
{
    struct contract_step *without = calloc(steps->n, sizeof without[0]);
    size_t tries = 0;
    for (size_t dropped = 0; dropped < steps->n; dropped++) {
        for (size_t i = 0; i + 1 < steps->n; i++) {
            without[i] = steps->steps[i < dropped ? i : i + 1];
        }
        assert_false(differs(&tries, without, steps->n - 1));
    }
    free(without);
}

/* A second attempt needs a policy that allows one, and a first attempt that is over. That makes four steps. What was
 * drawn may need two more, such as a release of the first attempt, or the group that the policy names. */
static void a_wrong_response_shrinks_to_the_steps_that_it_needs(void **state)
{
    (void)state;
    struct contract_steps steps = {.steps = nullptr};
    fault = FAULT_LIE;
    find_shortest(&steps);
    assert_uint_in_range(steps.n, 4, 6);
    expect_no_spare_step(&steps);
    expect_kind(&steps.steps[steps.n - 1], CONTRACT_RENEW);
    expect_kind(&steps.steps[steps.n - 2], CONTRACT_ACQUIRE);
    bool are_equal;
    assert_int_equal(contract_run_play(steps.steps, steps.n, nullptr, &are_equal), steps.n);
    assert_false(are_equal);
    fault = FAULT_NONE;
    (void)contract_run_play(steps.steps, steps.n, nullptr, &are_equal);
    assert_true(are_equal);
    contract_steps_close(&steps);
}

static void an_abort_shrinks_to_two_steps(void **state)
{
    (void)state;
    struct contract_steps steps = {.steps = nullptr};
    fault = FAULT_ABORT;
    find_shortest(&steps);
    assert_int_equal(steps.n, 2);
    expect_kind(&steps.steps[0], CONTRACT_PUT_FREEZE);
    expect_kind(&steps.steps[1], CONTRACT_DELETE_FREEZE);
    fault = FAULT_NONE;
    contract_steps_close(&steps);
}

/* ---- synthetic lists, which fail if they contain certain steps ---- */

struct needed {
    uint32_t ids[3];
    size_t n;
    size_t tries;
};

static bool has_all(void *arg, const struct contract_step *steps, size_t n_steps)
{
    struct needed *needed = arg;
    size_t found = 0;
    needed->tries++;
    for (size_t i = 0; i < n_steps && found < needed->n; i++) {
        found += steps[i].id == needed->ids[found];
    }
    return found == needed->n;
}

static struct contract_step *make_steps(void)
{
    struct contract_step *steps = calloc(STEPS, sizeof steps[0]);
    for (uint32_t i = 0; i < STEPS; i++) {
        steps[i].id = i + 1;
    }
    return steps;
}

static void shrinking_keeps_only_the_needed_steps(void **state)
{
    (void)state;
    static const struct needed cases[] = {
        {.ids = {0}, .n = 0},
        {.ids = {1}, .n = 1},
        {.ids = {STEPS}, .n = 1},
        {.ids = {1, STEPS}, .n = 2},
        {.ids = {17, 503, 504}, .n = 3},
    };
    for (size_t i = 0; i < _Countof(cases); i++) {
        struct needed needed = cases[i];
        struct contract_step *steps = make_steps();
        assert_int_equal(contract_shrink(steps, STEPS, has_all, &needed), needed.n);
        for (size_t j = 0; j < needed.n; j++) {
            assert_int_equal(steps[j].id, needed.ids[j]);
        }
        assert_uint_in_range(needed.tries, 0, 200);
        free(steps);
    }
}

/* Fails if step 1 or step 2 is present. The shrinker can drop either of them, but not both. */
static bool has_one_of_the_first_two(void *arg, const struct contract_step *steps, size_t n_steps)
{
    (void)arg;
    return n_steps > 0 && steps[0].id <= 2;
}

static void shrinking_keeps_one_of_two_sufficient_steps(void **state)
{
    (void)state;
    struct contract_step *steps = make_steps();
    assert_int_equal(contract_shrink(steps, STEPS, has_one_of_the_first_two, nullptr), 1);
    assert_uint_in_range(steps[0].id, 1, 2);
    free(steps);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(shrinking_keeps_only_the_needed_steps),
        cmocka_unit_test(shrinking_keeps_one_of_two_sufficient_steps),
        cmocka_unit_test(a_wrong_response_shrinks_to_the_steps_that_it_needs),
        cmocka_unit_test(an_abort_shrinks_to_two_steps),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
