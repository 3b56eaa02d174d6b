/* Occurrences: which are the same, how often each may be tried, and how they are forgotten. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "fixture.h"

#include "base/limits.h"

#include <stdio.h>

static void one_instant_has_many_spellings(void **state)
{
    (void)state;
    static const char *const same[] = {"2026-07-14T03:00:00Z",      "2026-07-14t03:00:00z",
                                       "2026-07-14T03:00:00.000Z",  "2026-07-14T05:00:00+02:00",
                                       "2026-07-13T22:30:00-04:30", "2026-07-14T03:00:00.000000000+00:00"};
    static const char *const others[] = {"2026-07-14T03:00:00.000000001Z", "2026-07-14T03:00:00+02:00",
                                         "2026-07-14T03:00:00.0000000000Z", "2026-07-14 03:00:00Z"};
    struct fixture f;
    fixture_open(&f);
    uint64_t token = fixture_run(&f, same[0], RUN_SUCCEEDED);
    for (size_t i = 0; i < _Countof(same); i++) {
        const struct outcome *outcome = fixture_try(&f, same[i]);
        expect_code(outcome, OUTCOME_OCCURRENCE_DONE);
        assert_true(outcome->has_run);
        assert_int_equal(outcome->run.token, token);
        expect_text(outcome->run.occurrence, same[0]);
    }
    for (size_t i = 0; i < _Countof(others); i++) {
        (void)fixture_run(&f, others[i], RUN_SUCCEEDED);
    }
    fixture_close(&f);
}

static void strings_are_compared_by_bytes(void **state)
{
    (void)state;
    struct fixture f;
    fixture_open(&f);
    (void)fixture_run(&f, "nightly", RUN_SUCCEEDED);
    expect_code(fixture_try(&f, "nightly"), OUTCOME_OCCURRENCE_DONE);
    (void)fixture_run(&f, "Nightly", RUN_SUCCEEDED);
    (void)fixture_run(&f, "nightly-2", RUN_SUCCEEDED);
    fixture_close(&f);
}

static void a_running_occurrence_is_held_in_any_spelling(void **state)
{
    (void)state;
    struct fixture f;
    fixture_open(&f);
    (void)fixture_grant(&f, (struct ask){.occurrence = "2026-07-14T03:00:00Z", .ttl_ms = MINUTE_MS});
    expect_code(fixture_try(&f, "2026-07-14T05:00:00+02:00"), OUTCOME_LOCK_HELD);
    assert_int_equal(f.outcome.n_holders, 1);
    fixture_close(&f);
}

static void a_failed_attempt_counts(void **state)
{
    (void)state;
    struct fixture f;
    fixture_open(&f);
    uint64_t token = fixture_run(&f, "x", RUN_FAILED);
    const struct outcome *outcome = fixture_try(&f, "x");
    expect_code(outcome, OUTCOME_ATTEMPTS_EXHAUSTED);
    assert_true(outcome->has_run);
    assert_int_equal(outcome->run.token, token);
    assert_int_equal(outcome->run.outcome, RUN_FAILED);
    fixture_close(&f);
}

static void an_expired_attempt_counts(void **state)
{
    (void)state;
    struct fixture f;
    fixture_open(&f);
    uint64_t token = fixture_expire(&f, "x");
    const struct outcome *outcome = fixture_try(&f, "x");
    expect_code(outcome, OUTCOME_ATTEMPTS_EXHAUSTED);
    assert_int_equal(outcome->run.token, token);
    assert_int_equal(outcome->run.outcome, RUN_EXPIRED);
    fixture_close(&f);
}

static void an_abandoned_attempt_does_not_count(void **state)
{
    (void)state;
    struct fixture f;
    fixture_open(&f);
    for (int i = 0; i < 3; i++) {
        (void)fixture_run(&f, "x", RUN_ABANDONED);
    }
    uint64_t token = fixture_grant(&f, (struct ask){.occurrence = "x", .ttl_ms = MINUTE_MS});
    assert_int_equal(f.outcome.grant.attempt, 1);
    expect_code(fixture_release(&f, "job", token, RUN_SUCCEEDED), OUTCOME_DONE);
    expect_code(fixture_try(&f, "x"), OUTCOME_OCCURRENCE_DONE);
    assert_int_equal(f.outcome.run.token, token);
    fixture_close(&f);
}

static void occurrences_outlive_their_runs(void **state)
{
    (void)state;
    struct fixture f;
    fixture_open(&f);
    (void)fixture_run(&f, "done", RUN_SUCCEEDED);
    (void)fixture_run(&f, "failed", RUN_FAILED);
    for (unsigned i = 0; i < LIMIT_RUNS_PER_SCHEDULE; i++) {
        uint64_t token = fixture_grant(&f, (struct ask){.ttl_ms = MINUTE_MS});
        expect_code(fixture_release(&f, "job", token, RUN_OUTCOME_NONE), OUTCOME_DONE);
    }
    expect_code(fixture_try(&f, "done"), OUTCOME_OCCURRENCE_DONE);
    assert_false(f.outcome.has_run);
    expect_code(fixture_try(&f, "failed"), OUTCOME_ATTEMPTS_EXHAUSTED);
    assert_false(f.outcome.has_run);
    fixture_close(&f);
}

static void occurrences_are_scoped_to_their_schedule(void **state)
{
    (void)state;
    struct fixture f;
    fixture_open(&f);
    (void)fixture_run(&f, "x", RUN_SUCCEEDED);
    (void)fixture_grant(&f, (struct ask){.id = "other", .occurrence = "x", .ttl_ms = MINUTE_MS});
    fixture_close(&f);
}

static void the_last_64_instants_are_remembered_and_the_floor_rises(void **state)
{
    (void)state;
    struct fixture f;
    fixture_open(&f);
    char name[32];
    for (int day = 0; day < 70; day++) {
        (void)fixture_run(&f, instant_name(name, day), day == 3 ? RUN_ABANDONED : RUN_SUCCEEDED);
    }
    for (int day = 0; day < 70; day++) { /* the first six are below the floor, even the abandoned one */
        expect_code(fixture_try(&f, instant_name(name, day)), OUTCOME_OCCURRENCE_DONE);
        assert_int_equal(f.outcome.has_run, day >= 70 - (int)LIMIT_RUNS_PER_SCHEDULE);
    }
    expect_code(fixture_try(&f, "2020-01-01T00:00:00Z"), OUTCOME_OCCURRENCE_DONE);
    expect_code(fixture_try(&f, "2026-01-06T00:00:00Z"), OUTCOME_OCCURRENCE_DONE); /* the floor itself */
    expect_code(fixture_try(&f, "2026-01-06T00:00:00.000000001Z"), OUTCOME_DONE);
    fixture_close(&f);
}

static void instants_are_evicted_by_time_and_not_by_grant_order(void **state)
{
    (void)state;
    struct fixture f;
    fixture_open(&f);
    char name[32];
    for (int day = 69; day >= 0; day--) { /* descending, so each new instant is the earliest */
        (void)fixture_run(&f, instant_name(name, day), RUN_FAILED);
        if (day == 5) {
            /* Day 5 is the 65th instant. It is the earliest, but it was live during the eviction, so day 6 was
             * evicted. */
            expect_code(fixture_try(&f, instant_name(name, 6)), OUTCOME_OCCURRENCE_DONE);
            expect_code(fixture_try(&f, instant_name(name, 5)), OUTCOME_ATTEMPTS_EXHAUSTED);
            expect_code(fixture_try(&f, instant_name(name, 4)), OUTCOME_OCCURRENCE_DONE);
            break;
        }
    }
    for (int day = 7; day < 70; day++) {
        expect_code(fixture_try(&f, instant_name(name, day)), OUTCOME_ATTEMPTS_EXHAUSTED);
    }
    fixture_close(&f);
}

static void the_oldest_string_is_evicted_when_there_is_no_instant(void **state)
{
    (void)state;
    struct fixture f;
    fixture_open(&f);
    char name[32];
    fixture_run_strings(&f, (struct span){0, 65}, RUN_SUCCEEDED);
    for (int i = 2; i < 66; i++) {
        (void)snprintf(name, sizeof name, "string-%d", i);
        expect_code(fixture_try(&f, name), OUTCOME_OCCURRENCE_DONE);
    }
    /* Only 64 occurrences are remembered, so string-0 was evicted. */
    (void)fixture_grant(&f, (struct ask){.occurrence = "string-0", .ttl_ms = MINUTE_MS});
    fixture_close(&f);
}

static void instants_are_forgotten_before_strings(void **state)
{
    (void)state;
    struct fixture f;
    fixture_open(&f);
    char name[32];
    fixture_run_strings(&f, (struct span){0, 62}, RUN_FAILED);
    (void)fixture_run(&f, instant_name(name, 0), RUN_FAILED);
    (void)fixture_run(&f, instant_name(name, 1), RUN_FAILED); /* the 65th occurrence */
    const struct outcome *outcome = fixture_try(&f, "2026-01-01T00:00:00Z");
    expect_code(outcome, OUTCOME_OCCURRENCE_DONE); /* below the floor, but its run is kept */
    assert_true(outcome->has_run);
    assert_int_equal(outcome->run.outcome, RUN_FAILED);
    expect_code(fixture_try(&f, "string-0"), OUTCOME_ATTEMPTS_EXHAUSTED);
    expect_code(fixture_try(&f, instant_name(name, 1)), OUTCOME_ATTEMPTS_EXHAUSTED);
    fixture_close(&f);
}

static void a_live_occurrence_is_never_forgotten(void **state)
{
    (void)state;
    struct fixture f;
    fixture_open(&f);
    fixture_run_strings(&f, (struct span){0, 63}, RUN_FAILED);
    /* Instants are evicted before strings, but this instant is live, so string-0 is evicted instead. */
    uint64_t token = fixture_grant(&f, (struct ask){.occurrence = "2026-01-01T00:00:00Z", .ttl_ms = MINUTE_MS});
    expect_code(fixture_try(&f, "2026-01-01T00:00:00Z"), OUTCOME_LOCK_HELD);
    expect_code(fixture_release(&f, "job", token, RUN_FAILED), OUTCOME_DONE);
    expect_code(fixture_try(&f, "2026-01-01T00:00:00Z"), OUTCOME_ATTEMPTS_EXHAUSTED);
    expect_code(fixture_try(&f, "string-1"), OUTCOME_ATTEMPTS_EXHAUSTED);
    /* The instant is no longer live, so the next grant evicts it. */
    (void)fixture_run(&f, "string-0", RUN_FAILED);
    expect_code(fixture_try(&f, "2026-01-01T00:00:00Z"), OUTCOME_OCCURRENCE_DONE);
    expect_code(fixture_try(&f, "string-1"), OUTCOME_ATTEMPTS_EXHAUSTED);
    fixture_close(&f);
}

/* An old live occurrence is remembered in addition to the last 64. At feature version 1 it counted as one of them. */
static void an_older_live_occurrence_does_not_count_against_the_limit(void **state)
{
    (void)state;
    for (int rules = 1; rules <= 2; rules++) {
        struct fixture f;
        (rules == 1 ? fixture_open : fixture_open_newest)(&f);
        fixture_slots(&f, 2);
        (void)fixture_grant(&f, (struct ask){.holder = "other", .occurrence = "live", .ttl_ms = HOUR_MS});
        fixture_run_strings(&f, (struct span){0, 63}, RUN_SUCCEEDED);
        expect_code(fixture_try(&f, "string-1"), OUTCOME_OCCURRENCE_DONE);
        expect_code(fixture_try(&f, "live"), OUTCOME_LOCK_HELD);
        expect_code(fixture_try(&f, "string-0"), rules == 1 ? OUTCOME_DONE : OUTCOME_OCCURRENCE_DONE);
        fixture_close(&f);
    }
}

/* Occurrences that exceeded the limit of 64 because they were live stay until the next grant, which evicts them. */
static void occurrences_that_were_freed_by_force_are_forgotten_with_the_next_grant(void **state)
{
    (void)state;
    for (int rules = 1; rules <= 2; rules++) {
        struct fixture f;
        (rules == 1 ? fixture_open : fixture_open_newest)(&f);
        fixture_slots(&f, 3);
        (void)fixture_grant(&f, (struct ask){.holder = "a", .occurrence = "live-1", .ttl_ms = HOUR_MS});
        (void)fixture_grant(&f, (struct ask){.holder = "b", .occurrence = "live-2", .ttl_ms = HOUR_MS});
        fixture_run_strings(&f, (struct span){0, 63}, RUN_SUCCEEDED);
        expect_code(fixture_revoke(&f, (struct revoke_ask){.force = true}), OUTCOME_DONE);
        expect_code(fixture_try(&f, "live-1"), OUTCOME_ATTEMPTS_EXHAUSTED);
        uint64_t token = fixture_take(&f, "c"); /* a grant without an occurrence */
        expect_code(fixture_release(&f, "job", token, RUN_SUCCEEDED), OUTCOME_DONE);
        expect_code(fixture_try(&f, "string-63"), OUTCOME_OCCURRENCE_DONE);
        expect_code(fixture_try(&f, "live-1"), OUTCOME_DONE);
        fixture_close(&f);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(one_instant_has_many_spellings),
        cmocka_unit_test(strings_are_compared_by_bytes),
        cmocka_unit_test(a_running_occurrence_is_held_in_any_spelling),
        cmocka_unit_test(a_failed_attempt_counts),
        cmocka_unit_test(an_expired_attempt_counts),
        cmocka_unit_test(an_abandoned_attempt_does_not_count),
        cmocka_unit_test(occurrences_outlive_their_runs),
        cmocka_unit_test(occurrences_are_scoped_to_their_schedule),
        cmocka_unit_test(the_last_64_instants_are_remembered_and_the_floor_rises),
        cmocka_unit_test(instants_are_evicted_by_time_and_not_by_grant_order),
        cmocka_unit_test(the_oldest_string_is_evicted_when_there_is_no_instant),
        cmocka_unit_test(instants_are_forgotten_before_strings),
        cmocka_unit_test(a_live_occurrence_is_never_forgotten),
        cmocka_unit_test(an_older_live_occurrence_does_not_count_against_the_limit),
        cmocka_unit_test(occurrences_that_were_freed_by_force_are_forgotten_with_the_next_grant),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
