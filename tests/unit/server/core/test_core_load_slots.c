/* Loading schedules with several slots, revocations and policies: valid images load, and all others are refused. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "specimen.h"

#include <stdio.h>

/* The specimen has five holders: "a" is live (grants[0]), "b" is being revoked (grants[1]), "c" was revoked and
 * released as failed (runs[2]), "d" was revoked by force (runs[3]), and "e" expired (runs[4]). No run has succeeded. */
static void slots_open(struct specimen *specimen)
{
    *specimen = (struct specimen){0};
    struct fixture *f = &specimen->f;
    fixture_open(f);
    fixture_tick(f);
    fixture_slots(f, 5);
    static const char *const holders[] = {"a", "b", "c", "d", "e"};
    for (size_t i = 0; i < 5; i++) {
        (void)fixture_grant(
            f, (struct ask){.holder = holders[i], .occurrence = holders[i], .ttl_ms = i == 4 ? MINUTE_MS : HOUR_MS});
    }
    f->now_ms += MINUTE_MS;
    for (uint64_t token = 2; token <= 4; token++) {
        expect_code(fixture_revoke(f, (struct revoke_ask){.token = token, .force = token == 4}), OUTCOME_DONE);
    }
    expect_code(fixture_release(f, "job", 3, RUN_FAILED), OUTCOME_DONE);
    f->now_ms += 10;
    fixture_tick(f);
    specimen_take(specimen);
    assert_int_equal(specimen->image.n_grants, 2);
    assert_int_equal(specimen->image.n_runs, 5);
    assert_true(specimen->grants[1].is_revoking && specimen->runs[2].is_released);
    assert_false(specimen->image.has_success);
}

static void swap_grants(struct specimen *specimen)
{
    struct grant_image first = specimen->grants[0];
    specimen->grants[0] = specimen->grants[1];
    specimen->grants[1] = first;
}

#define HOSTILE_SLOTS(X)                                                                                               \
    X(revoked_but_not_revoking, grants[1].is_revoking = false)                                                         \
    X(revoking_but_not_revoked, grants[0].is_revoking = true)                                                          \
    X(revoking_and_failed, (runs[1].outcome = RUN_FAILED, runs[1].actor = NOTHING, runs[1].reason = NOTHING))          \
    X(revoking_and_reported,                                                                                           \
      (runs[1].late_outcome = RUN_SUCCEEDED, image->has_success = true, image->last_success_ms = runs[1].ended_ms))    \
    X(revoking_and_released, (runs[1].is_released = true, runs[1].late_outcome = RUN_FAILED))                          \
    X(revoking_before_it_began, runs[1].ended_ms = runs[1].granted_ms - 1)                                             \
    X(revoking_in_the_future, runs[1].ended_ms = specimen->numbers.now_ms + 1)                                         \
    X(released_without_report, runs[2].late_outcome = RUN_OUTCOME_NONE)                                                \
    X(released_as_running, runs[2].late_outcome = RUN_RUNNING)                                                         \
    X(released_as_expired, runs[2].late_outcome = RUN_EXPIRED)                                                         \
    X(released_and_not_revoked, (runs[2].outcome = RUN_EXPIRED, runs[2].actor = NOTHING, runs[2].reason = NOTHING))    \
    X(late_success_not_remembered, runs[3].late_outcome = RUN_SUCCEEDED)                                               \
    X(success_not_remembered, runs[4].outcome = RUN_SUCCEEDED)                                                         \
    X(success_without_itself, image->last_success_ms = 1)                                                              \
    X(success_without_itself_on_the_wall, image->last_success_wall_ms = 1)                                             \
    X(holder_twice, runs[1].holder = runs[0].holder)                                                                   \
    X(grants_out_of_order, swap_grants(specimen))                                                                      \
    X(grant_twice, grants[1] = grants[0])                                                                              \
    X(forgotten_with_a_policy, image->forget_ms = specimen->numbers.now_ms + LIMIT_FORGET_MS)
HOSTILE_SLOTS(CHANGE_DEFINE)

#define SOUND_SLOTS(X)                                                                                                 \
    X(fewer_slots, image->policy.policy.slots = 1)                                                                     \
    X(no_policy, image->has_policy = false)                                                                            \
    X(nobody_known, (runs[3].actor = NOTHING, runs[3].reason = NOTHING))                                               \
    X(somebody_else, runs[1].actor = TEXT("somebody else"))                                                            \
    X(another_reason, runs[1].reason = TEXT("another"))                                                                \
    X(another_report, runs[2].late_outcome = RUN_ABANDONED)                                                            \
    X(not_released, (runs[2].is_released = false, runs[2].late_outcome = RUN_OUTCOME_NONE))                            \
    X(late_success,                                                                                                    \
      (runs[3].late_outcome = RUN_SUCCEEDED, image->has_success = true, image->last_success_ms = runs[3].ended_ms))    \
    X(released_late, (runs[2].is_released = false, runs[2].late_outcome = RUN_SUCCEEDED, image->has_success = true,    \
                      image->last_success_ms = runs[2].ended_ms))                                                      \
    X(some_success, image->has_success = true)                                                                         \
    X(the_same_holder_before, runs[3].holder = runs[0].holder)                                                         \
    X(revoked_at_another_time, runs[1].ended_ms++)                                                                     \
    X(running_instead, (runs[1].outcome = RUN_RUNNING, runs[1].ended_ms = 0, runs[1].ended_wall_ms = 0,                \
                        runs[1].actor = NOTHING, runs[1].reason = NOTHING, grants[1].is_revoking = false))
SOUND_SLOTS(CHANGE_DEFINE)

static void hostile_slots_are_refused(void **state)
{
    (void)state;
    static const struct change changes[] = {HOSTILE_SLOTS(CHANGE_ROW)};
    expect_hostile(slots_open, changes, _Countof(changes));
}

static void every_field_of_slots_is_in_the_digest_and_survives_a_snapshot(void **state)
{
    (void)state;
    static const struct change changes[] = {SOUND_SLOTS(CHANGE_ROW)};
    expect_sound(slots_open, changes, _Countof(changes));
}

/* Opens a specimen that has a policy but no runs. */
static void untouched_open(struct specimen *specimen)
{
    *specimen = (struct specimen){0};
    fixture_open(&specimen->f);
    (void)fixture_expire(&specimen->f, "x");
    specimen->f.now_ms += LIMIT_FORGET_MS;
    fixture_tick(&specimen->f);
    specimen->f.now_ms += LIMIT_FORGET_MS;
    fixture_tick(&specimen->f); /* forgets the schedule; only the token counter remains */
    expect_code(fixture_put(&specimen->f, "job", policy_default()), OUTCOME_DONE);
    specimen_take(specimen);
    assert_int_equal(specimen->image.n_runs, 0);
}

#define HOSTILE_UNTOUCHED(X)                                                                                           \
    X(nothing_at_all, image->has_policy = false)                                                                       \
    X(nothing_but_forgetting,                                                                                          \
      (image->has_policy = false, image->forget_ms = specimen->numbers.now_ms + LIMIT_FORGET_MS))                      \
    X(untouched_and_forgotten, image->forget_ms = specimen->numbers.now_ms + LIMIT_FORGET_MS)                          \
    X(untouched_with_grant, (image->n_grants = 1, grants[0].token = 1))
HOSTILE_UNTOUCHED(CHANGE_DEFINE)

static void an_untouched_schedule_has_a_policy_and_no_grant(void **state)
{
    (void)state;
    static const struct change changes[] = {HOSTILE_UNTOUCHED(CHANGE_ROW)};
    expect_hostile(untouched_open, changes, _Countof(changes));
}

/* Opens a specimen at every limit: 63 occurrences, 15 ended runs, and all slots taken. Token 1 went to another
 * schedule, which has been forgotten. */
static void full_open(struct specimen *specimen)
{
    *specimen = (struct specimen){0};
    struct fixture *f = &specimen->f;
    fixture_open(f);
    uint64_t other = fixture_grant(f, (struct ask){.id = "other", .ttl_ms = MINUTE_MS});
    expect_code(fixture_release(f, "other", other, RUN_FAILED), OUTCOME_DONE);
    f->now_ms += LIMIT_FORGET_MS;
    fixture_slots(f, LIMIT_SLOTS);
    fixture_run_strings(f, (struct span){0, LIMIT_OCCURRENCES_PER_SCHEDULE - 2}, RUN_FAILED);
    for (unsigned i = 0; i < LIMIT_SLOTS; i++) {
        char name[16];
        (void)snprintf(name, sizeof name, "live%u", i);
        (void)fixture_grant(f, (struct ask){.holder = name, .occurrence = name, .ttl_ms = HOUR_MS});
    }
    f->now_ms += 1;
    fixture_tick(f);
    specimen_take(specimen);
    assert_int_equal(specimen->image.n_grants, LIMIT_SLOTS);
    assert_int_equal(specimen->image.n_runs, LIMIT_SLOTS + LIMIT_RUNS_PER_SCHEDULE - 1);
    assert_int_equal(specimen->image.n_occurrences, LIMIT_SLOTS + LIMIT_OCCURRENCES_PER_SCHEDULE - 1);
}

/* Inserts one more run at the front, with the unused token 1. */
static void add_run(struct specimen *specimen)
{
    for (size_t i = specimen->image.n_runs++; i > 0; i--) {
        specimen->runs[i] = specimen->runs[i - 1];
    }
    specimen->runs[0].token = 1;
    specimen->runs[0].idempotency_key = TEXT("one more");
}

static void add_occurrence(struct specimen *specimen)
{
    struct occurrence_image *last = &specimen->occurrences[specimen->image.n_occurrences++];
    *last = specimen->occurrences[0];
    last->name = TEXT("one more");
    last->order = specimen->image.next_order++;
    specimen->numbers.next_token++;
}

/* Turns an ended run back into a live grant. */
static void add_grant(struct specimen *specimen)
{
    struct run_image *run = &specimen->runs[0];
    run->outcome = RUN_RUNNING;
    run->ended_ms = 0;
    run->ended_wall_ms = 0;
    run->occurrence = NOTHING;
    run->attempt = 0;
    run->granted_ms = specimen->grants[0].granted_ms;
    for (size_t i = 0; i < specimen->image.n_runs; i++) {
        specimen->runs[i].granted_ms = run->granted_ms;
        specimen->runs[i].ended_ms = specimen->runs[i].outcome == RUN_RUNNING ? 0 : run->granted_ms;
    }
    for (size_t i = specimen->image.n_grants++; i > 0; i--) {
        specimen->grants[i] = specimen->grants[i - 1];
    }
    specimen->grants[0].token = run->token;
}

static void give_grant_up(struct specimen *specimen)
{
    struct run_image *run = &specimen->runs[specimen->image.n_runs - 1];
    run->outcome = RUN_FAILED;
    run->ended_ms = specimen->numbers.now_ms;
    specimen->image.n_grants--;
}

#define HOSTILE_FULL(X)                                                                                                \
    X(one_run_more, add_run(specimen))                                                                                 \
    X(one_occurrence_more, add_occurrence(specimen))                                                                   \
    X(one_grant_more, add_grant(specimen))
HOSTILE_FULL(CHANGE_DEFINE)

/* Control cases: the same additions load once an item is removed, so the cases above fail only because of the
 * limits. */
#define SOUND_FULL(X)                                                                                                  \
    X(another_run, (image->runs++, image->n_runs--, specimen->runs[1].token--))                                        \
    X(another_occurrence, (image->occurrences++, image->n_occurrences--, occurrences[1].attempts++))                   \
    X(another_grant, (give_grant_up(specimen), add_grant(specimen)))
SOUND_FULL(CHANGE_DEFINE)

static void runs_occurrences_and_grants_load_only_up_to_their_limits(void **state)
{
    (void)state;
    static const struct change hostile[] = {HOSTILE_FULL(CHANGE_ROW)};
    expect_hostile(full_open, hostile, _Countof(hostile));
    static const struct change sound[] = {SOUND_FULL(CHANGE_ROW)};
    expect_sound(full_open, sound, _Countof(sound));
}

/* After loading, commands must treat each kind of state as they would have in the original table. */
static void a_loaded_table_behaves_like_the_original(void **state)
{
    (void)state;
    static struct specimen specimen;
    slots_open(&specimen);
    lock_table_release_snapshot(specimen.f.table, specimen.snapshot);
    struct fixture f = specimen.f;
    f.table = table_copy(specimen.f.table);
    lock_table_close(specimen.f.table);
    expect_code(fixture_renew(&f, "job", 2, 0), OUTCOME_LOCK_LOST);
    expect_code(fixture_acquire(&f, (struct ask){.holder = "b", .ttl_ms = MINUTE_MS}), OUTCOME_LOCK_HELD);
    expect_code(fixture_release(&f, "job", 3, RUN_SUCCEEDED), OUTCOME_DONE);
    assert_true(f.outcome.repeated);
    expect_code(fixture_release(&f, "job", 4, RUN_SUCCEEDED), OUTCOME_LOCK_LOST);
    assert_int_equal(f.outcome.run.late_outcome, RUN_SUCCEEDED);
    expect_code(fixture_release(&f, "job", 2, RUN_SUCCEEDED), OUTCOME_DONE);
    expect_code(fixture_renew(&f, "job", 1, 0), OUTCOME_DONE);
    expect_code(fixture_try(&f, "d"), OUTCOME_OCCURRENCE_DONE);
    f.now_ms += HOUR_MS;
    fixture_tick(&f);
    assert_int_equal(fixture_count(&f).held, 0);
    assert_int_equal(fixture_count(&f).expirations, 1);
    assert_int_equal(fixture_count(&f).policies, 1);
    fixture_close(&f);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(hostile_slots_are_refused),
        cmocka_unit_test(every_field_of_slots_is_in_the_digest_and_survives_a_snapshot),
        cmocka_unit_test(an_untouched_schedule_has_a_policy_and_no_grant),
        cmocka_unit_test(runs_occurrences_and_grants_load_only_up_to_their_limits),
        cmocka_unit_test(a_loaded_table_behaves_like_the_original),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
