/* An acquire's quota of schedules: which schedules count, and what still works once it is reached. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "core/model/feature_version.h"
#include "fixture.h"

static struct command limited(const char *id, const char *prefixes, uint64_t max_schedules)
{
    return (struct command){.kind = COMMAND_ACQUIRE,
                            .acquire = {.schedule_id = slice_of(id),
                                        .holder = slice_of("h"),
                                        .idempotency_key = slice_of("k"),
                                        .has_ttl = true,
                                        .ttl_ms = 60000,
                                        .quota_prefixes = slice_of(prefixes),
                                        .max_schedules = max_schedules}};
}

static enum outcome_code acquire(struct fixture *f, const char *id, const char *prefixes, uint64_t max_schedules)
{
    const struct command command = limited(id, prefixes, max_schedules);
    const struct outcome *outcome = fixture_apply(f, &command);
    if (outcome->code == OUTCOME_CAPACITY) {
        assert_string_equal(outcome->field, "max_schedules");
    }
    return outcome->code;
}

static void schedules_under_all_its_prefixes_count(void **state)
{
    (void)state;
    struct fixture f;
    fixture_open_newest(&f);
    assert_int_equal(acquire(&f, "a.1", "a.*c.*", 0), OUTCOME_CAPACITY);
    assert_int_equal(acquire(&f, "a", "*", 9), OUTCOME_DONE);
    assert_int_equal(acquire(&f, "b.1", "*", 9), OUTCOME_DONE);
    assert_int_equal(acquire(&f, "a.", "a.*c.*", 2), OUTCOME_DONE);
    assert_int_equal(acquire(&f, "c.~", "a.*c.*", 2), OUTCOME_DONE);
    assert_int_equal(acquire(&f, "a.2", "a.*c.*", 2), OUTCOME_CAPACITY);
    assert_int_equal(acquire(&f, "d", "*", 4), OUTCOME_CAPACITY);
    assert_int_equal(acquire(&f, "a.", "a.*c.*", 0), OUTCOME_DONE); /* an existing schedule needs no quota */
    assert_int_equal(fixture_count(&f).schedules, 4);
    fixture_close(&f);
}

/* The counted range spans many leaves of the index, and both of its ends take every position within a leaf. */
static void the_count_is_exact(void **state)
{
    (void)state;
    struct fixture f;
    fixture_open_newest(&f);
    for (unsigned n = 0; n < 130; n++) {
        for (const char *prefix = "abc"; *prefix != 0; prefix++) {
            char id[16];
            const char prefixes[] = {*prefix, '*', 0};
            (void)snprintf(id, sizeof id, "%c%u", *prefix, n * 7919 % 1000);
            assert_int_equal(acquire(&f, id, prefixes, n), OUTCOME_CAPACITY);
            assert_int_equal(acquire(&f, id, prefixes, n + 1), OUTCOME_DONE);
        }
    }
    fixture_close(&f);
}

static void a_quota_far_below_the_count_is_reached(void **state)
{
    (void)state;
    struct fixture f;
    fixture_open_newest(&f);
    for (unsigned n = 0; n < 130; n++) {
        char id[16];
        (void)snprintf(id, sizeof id, "a%u", n);
        assert_int_equal(acquire(&f, id, nullptr, 0), OUTCOME_DONE);
    }
    assert_int_equal(acquire(&f, "a.new", "a*", 1), OUTCOME_CAPACITY);
    fixture_close(&f);
}

static void a_prefix_longer_than_any_id_counts_nothing(void **state)
{
    (void)state;
    struct fixture f;
    char prefixes[LIMIT_NAME_BYTES + 3] = {0};
    memset(prefixes, 'a', LIMIT_NAME_BYTES + 1);
    prefixes[LIMIT_NAME_BYTES + 1] = '*';
    fixture_open_newest(&f);
    assert_int_equal(acquire(&f, "a", prefixes, 1), OUTCOME_DONE);
    assert_int_equal(acquire(&f, "aa", prefixes, 1), OUTCOME_DONE);
    fixture_close(&f);
}

static void a_quota_refusal_needs_a_log_entry(void **state)
{
    (void)state;
    struct fixture f;
    struct command command = limited("a", "*", 0);
    command.acquire.occurrence = slice_of("x");
    fixture_open_newest(&f);
    assert_false(lock_table_refuses(f.table, &f.context, &command.acquire, nullptr));
    expect_code(fixture_apply(&f, &command), OUTCOME_CAPACITY);
    fixture_close(&f);
}

static void a_new_notifier_needs_room_in_the_quota(void **state)
{
    (void)state;
    struct fixture f;
    struct command command = {
        COMMAND_PUT_NOTIFIER,
        .put_notifier = {.schedule_id = slice_of("a.alerts"), .quota_prefixes = slice_of("a.*"), .max_schedules = 1}};
    fixture_open_newest(&f);
    assert_int_equal(acquire(&f, "a.1", "a.*", 1), OUTCOME_DONE);
    expect_code(fixture_apply(&f, &command), OUTCOME_CAPACITY);
    assert_string_equal(f.outcome.field, "max_schedules");
    command.put_notifier.max_schedules = 2;
    expect_code(fixture_apply(&f, &command), OUTCOME_DONE);
    fixture_close(&f);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(schedules_under_all_its_prefixes_count),
        cmocka_unit_test(the_count_is_exact),
        cmocka_unit_test(a_quota_far_below_the_count_is_reached),
        cmocka_unit_test(a_prefix_longer_than_any_id_counts_nothing),
        cmocka_unit_test(a_quota_refusal_needs_a_log_entry),
        cmocka_unit_test(a_new_notifier_needs_room_in_the_quota),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
