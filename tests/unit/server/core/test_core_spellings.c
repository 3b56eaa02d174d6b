/* ISO 8601 occurrences before, across and after the upgrade to feature version 4; and retries of an expanded @hour. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "fixture.h"

#include "base/limits.h"

#include <stdio.h>

#define RFC3339 "2025-12-25T03:00:00Z"
#define BASIC   "20251225T030000Z"
#define OFFSET  "2025-12-25T04:00:00+0100"
#define WEEK    "2025-W52-4T03Z"

static void raise_rules(struct fixture *f, uint32_t version)
{
    expect_code(fixture_apply(f, &(struct command){.kind = COMMAND_RULES, .rules = {.version = version}}),
                OUTCOME_DONE);
}

/* Opens a table at the feature version of 0.3.0, with two slots and three attempts. */
static void open_old(struct fixture *f)
{
    fixture_open(f);
    f->wall_ahead_ms = 1900000000000; /* the year 2030, because only past instants raise the floor */
    raise_rules(f, 3);
    struct policy policy = policy_default();
    policy.slots = 2;
    policy.max_attempts = 3;
    expect_code(fixture_put(f, "job", policy), OUTCOME_DONE);
}

/* Expects `code` for each spelling of the instant, both in the table and in a copy loaded from its snapshot. */
static void expect_in_every_spelling(struct fixture *f, enum outcome_code code)
{
    static const char *const spellings[] = {RFC3339, BASIC, OFFSET, WEEK};
    for (size_t i = 0; i < _Countof(spellings); i++) {
        expect_code(
            fixture_acquire(f, (struct ask){.holder = "other", .occurrence = spellings[i], .ttl_ms = MINUTE_MS}), code);
    }
    struct lock_table *copy = table_copy(f->table);
    expect_equal_digests(f->table, copy);
    lock_table_close(copy);
}

static void run_later_instants(struct fixture *f, struct span days)
{
    char name[32];
    for (int day = days.first; day <= days.last; day++) {
        (void)fixture_run(f, instant_name(name, day), RUN_SUCCEEDED);
    }
}

static void one_instant_runs_once(void **state)
{
    (void)state;
    struct fixture f;
    fixture_open_newest(&f);
    uint64_t token = fixture_run(&f, OFFSET, RUN_SUCCEEDED);
    expect_in_every_spelling(&f, OUTCOME_OCCURRENCE_DONE);
    assert_int_equal(f.outcome.run.token, token);
    (void)fixture_run(&f, "2025-12-25T03:00:00", RUN_SUCCEEDED); /* without an offset, this is not an instant */
    fixture_close(&f);
}

static void earlier_rules_compare_the_bytes(void **state)
{
    (void)state;
    struct fixture f;
    open_old(&f);
    (void)fixture_run(&f, RFC3339, RUN_SUCCEEDED);
    (void)fixture_run(&f, BASIC, RUN_SUCCEEDED);
    (void)fixture_run(&f, OFFSET, RUN_SUCCEEDED);
    expect_code(fixture_try(&f, OFFSET), OUTCOME_OCCURRENCE_DONE);
    fixture_close(&f);
}

static void a_success_in_any_stored_spelling_counts(void **state)
{
    (void)state;
    struct fixture f;
    open_old(&f);
    (void)fixture_run(&f, RFC3339, RUN_FAILED);
    uint64_t token = fixture_run(&f, OFFSET, RUN_SUCCEEDED);
    (void)fixture_run(&f, BASIC, RUN_FAILED);
    raise_rules(&f, RULES_VERSION_ISO_8601);
    expect_in_every_spelling(&f, OUTCOME_OCCURRENCE_DONE);
    assert_int_equal(f.outcome.run.token, token);
    fixture_close(&f);
}

static void attempts_of_stored_spellings_add_up(void **state)
{
    (void)state;
    struct fixture f;
    open_old(&f);
    (void)fixture_run(&f, BASIC, RUN_ABANDONED);
    (void)fixture_run(&f, OFFSET, RUN_FAILED);
    (void)fixture_run(&f, BASIC, RUN_FAILED);
    raise_rules(&f, RULES_VERSION_ISO_8601);
    (void)fixture_run(&f, RFC3339, RUN_ABANDONED);
    uint64_t token = fixture_run(&f, WEEK, RUN_FAILED);
    assert_int_equal(fixture_kept_run(&f, token).attempt, 3);
    expect_in_every_spelling(&f, OUTCOME_ATTEMPTS_EXHAUSTED);
    fixture_close(&f);
}

static void two_spellings_run_across_the_change(void **state)
{
    (void)state;
    struct fixture f;
    open_old(&f);
    const struct ask first = {.holder = "a", .key = "k", .occurrence = BASIC, .ttl_ms = MINUTE_MS};
    uint64_t a = fixture_grant(&f, first);
    uint64_t b = fixture_grant(&f, (struct ask){.holder = "b", .occurrence = OFFSET, .ttl_ms = MINUTE_MS});
    raise_rules(&f, RULES_VERSION_ISO_8601);
    assert_true(fixture_acquire(&f, first)->repeated);
    assert_int_equal(f.outcome.grant.token, a);
    expect_code(fixture_release(&f, "job", b, RUN_ABANDONED), OUTCOME_DONE);
    expect_in_every_spelling(&f, OUTCOME_LOCK_HELD);
    expect_code(fixture_release(&f, "job", a, RUN_SUCCEEDED), OUTCOME_DONE);
    expect_in_every_spelling(&f, OUTCOME_OCCURRENCE_DONE);
    fixture_close(&f);
}

/* One instant has two records in different spellings. It must stay done whichever has the success, and whichever is
 * evicted. */
static void stored_spellings_stay_done_while_they_are_forgotten(void **state)
{
    (void)state;
    for (int string_succeeds = 0; string_succeeds <= 1; string_succeeds++) {
        struct fixture f;
        open_old(&f);
        (void)fixture_run(&f, OFFSET, string_succeeds ? RUN_SUCCEEDED : RUN_FAILED);
        (void)fixture_run(&f, RFC3339, string_succeeds ? RUN_FAILED : RUN_SUCCEEDED);
        raise_rules(&f, RULES_VERSION_ISO_8601);
        for (int day = 0; day <= (int)LIMIT_OCCURRENCES_PER_SCHEDULE; day++) {
            run_later_instants(&f, (struct span){day, day});
            expect_in_every_spelling(&f, OUTCOME_OCCURRENCE_DONE);
        }
        fixture_close(&f);
    }
}

static void a_stored_string_does_not_reopen_an_instant_below_the_floor(void **state)
{
    (void)state;
    struct fixture f;
    open_old(&f);
    (void)fixture_run(&f, RFC3339, RUN_SUCCEEDED);
    run_later_instants(&f, (struct span){0, LIMIT_OCCURRENCES_PER_SCHEDULE});
    (void)fixture_run(&f, OFFSET, RUN_FAILED);
    raise_rules(&f, RULES_VERSION_ISO_8601);
    expect_in_every_spelling(&f, OUTCOME_OCCURRENCE_DONE);
    fixture_close(&f);
}

/* ---- periods ---- */

static const struct outcome *acquire_hour(struct fixture *f, const char *expanded, uint32_t period_s, uint64_t ttl_ms)
{
    return fixture_apply(f, &(struct command){.kind = COMMAND_ACQUIRE,
                                              .acquire = {.schedule_id = slice_of("job"),
                                                          .holder = slice_of("h1"),
                                                          .idempotency_key = slice_of("k"),
                                                          .occurrence = slice_of(expanded),
                                                          .occurrence_period_s = period_s,
                                                          .has_ttl = true,
                                                          .ttl_ms = ttl_ms}});
}

#define NEXT_HOUR "2025-12-25T04:00:00.000Z"

static void a_retry_in_the_next_period_is_a_repeat(void **state)
{
    (void)state;
    static const char *const firsts[] = {"2025-12-25T03:00:00.000Z", "@hour" /* as 0.3.0 stored it */};
    for (size_t i = 0; i < _Countof(firsts); i++) {
        struct fixture f;
        open_old(&f);
        uint64_t token = acquire_hour(&f, firsts[i], 0, MINUTE_MS)->grant.token;
        raise_rules(&f, RULES_VERSION_ISO_8601);
        expect_code(acquire_hour(&f, NEXT_HOUR, 3600, MINUTE_MS), OUTCOME_DONE);
        assert_true(f.outcome.repeated);
        assert_int_equal(f.outcome.grant.token, token);
        expect_text(f.outcome.grant.occurrence, firsts[i]);
        expect_code(acquire_hour(&f, NEXT_HOUR, 3600, HOUR_MS), OUTCOME_IDEMPOTENCY_CONFLICT);
        expect_code(acquire_hour(&f, NEXT_HOUR, 0, MINUTE_MS), OUTCOME_IDEMPOTENCY_CONFLICT);
        expect_code(acquire_hour(&f, "2025-12-25T00:00:00.000Z", 86400, MINUTE_MS), OUTCOME_IDEMPOTENCY_CONFLICT);
        expect_code(fixture_release(&f, "job", token, RUN_SUCCEEDED), OUTCOME_DONE);
        expect_code(acquire_hour(&f, NEXT_HOUR, 3600, MINUTE_MS), OUTCOME_GRANT_ENDED);
        fixture_close(&f);
    }
}

static void a_key_of_another_occurrence_is_a_conflict(void **state)
{
    (void)state;
    static const char *const others[] = {nullptr, "nightly", "2025-12-25T03:00:00.001Z"};
    for (size_t i = 0; i < _Countof(others); i++) {
        struct fixture f;
        fixture_open_newest(&f);
        expect_code(acquire_hour(&f, others[i], 0, MINUTE_MS), OUTCOME_DONE);
        expect_code(acquire_hour(&f, NEXT_HOUR, 3600, MINUTE_MS), OUTCOME_IDEMPOTENCY_CONFLICT);
        fixture_close(&f);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(one_instant_runs_once),
        cmocka_unit_test(earlier_rules_compare_the_bytes),
        cmocka_unit_test(a_success_in_any_stored_spelling_counts),
        cmocka_unit_test(attempts_of_stored_spellings_add_up),
        cmocka_unit_test(two_spellings_run_across_the_change),
        cmocka_unit_test(stored_spellings_stay_done_while_they_are_forgotten),
        cmocka_unit_test(a_stored_string_does_not_reopen_an_instant_below_the_floor),
        cmocka_unit_test(a_retry_in_the_next_period_is_a_repeat),
        cmocka_unit_test(a_key_of_another_occurrence_is_a_conflict),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
