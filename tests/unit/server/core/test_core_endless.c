/* Non-expiring grants: only their holder or an admin ends them, and the code for deadlines must cope with them. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "fixture.h"

#include <stdio.h>

#define YEAR_MS (365 * 24 * HOUR_MS)

static const struct outcome *hold(struct fixture *f, const char *holder)
{
    char key[16];
    (void)snprintf(key, sizeof key, "held-%u", f->keys++);
    const struct command command = {.kind = COMMAND_ACQUIRE,
                                    .acquire = {.schedule_id = slice_of("job"),
                                                .holder = slice_of(holder),
                                                .idempotency_key = slice_of(key),
                                                .is_endless = true}};
    return fixture_apply(f, &command);
}

static const struct outcome *let_go(struct fixture *f, const char *holder)
{
    const struct command command = {
        .kind = COMMAND_RELEASE,
        .release = {.schedule_id = slice_of("job"), .bound_holder = slice_of(holder), .is_endless = true}};
    return fixture_apply(f, &command);
}

static void an_endless_grant_outlasts_every_ttl(void **state)
{
    (void)state;
    struct fixture f;
    fixture_open_newest(&f);
    expect_code(hold(&f, "m1"), OUTCOME_DONE);
    uint64_t token = f.outcome.grant.token;
    assert_true(grant_is_endless(&f.outcome.grant));
    assert_int_equal(lock_table_next_deadline(f.table), UINT64_MAX);
    f.now_ms += 10 * YEAR_MS;
    fixture_tick(&f);
    expect_code(fixture_acquire(&f, (struct ask){.holder = "h2", .ttl_ms = MINUTE_MS}), OUTCOME_LOCK_HELD);
    assert_int_equal(f.outcome.holders[0].token, token);
    fixture_close(&f);
}

static void an_endless_grant_is_identified_by_its_holder(void **state)
{
    (void)state;
    struct fixture f;
    fixture_open_newest(&f);
    uint64_t token = hold(&f, "m1")->grant.token;
    assert_true(hold(&f, "m1")->repeated);
    assert_int_equal(f.outcome.grant.token, token);
    expect_code(hold(&f, "m2"), OUTCOME_LOCK_HELD);
    expect_code(let_go(&f, "m2"), OUTCOME_DONE); /* a release without a grant succeeds, and does nothing */
    assert_false(f.outcome.has_run);
    expect_code(let_go(&f, "m1"), OUTCOME_DONE);
    assert_int_equal(f.outcome.run.token, token);
    assert_int_equal(f.outcome.run.outcome, RUN_SUCCEEDED);
    assert_true(let_go(&f, "m1")->repeated);
    expect_code(hold(&f, "m2"), OUTCOME_DONE);
    fixture_close(&f);
}

/* A non-expiring acquire or release by the same holder must not match the holder's expiring grant. */
static void an_expiring_grant_is_not_mistaken_for_an_endless_one(void **state)
{
    (void)state;
    struct fixture f;
    fixture_open_newest(&f);
    uint64_t token = fixture_grant(&f, (struct ask){.holder = "m1", .ttl_ms = MINUTE_MS});
    expect_code(hold(&f, "m1"), OUTCOME_LOCK_HELD);
    assert_true(let_go(&f, "m1")->repeated);
    expect_code(fixture_renew(&f, "job", token, 0), OUTCOME_DONE);
    fixture_close(&f);
}

static void a_revocation_frees_an_endless_grant_at_once(void **state)
{
    (void)state;
    for (int force = 0; force < 2; force++) {
        struct fixture f;
        fixture_open_newest(&f);
        (void)hold(&f, "m1");
        expect_code(fixture_revoke(&f, (struct revoke_ask){.force = force}), OUTCOME_DONE);
        assert_true(f.outcome.runs[0].is_newly_revoked && f.outcome.runs[0].is_newly_freed);
        assert_int_equal(fixture_count(&f).held, 0);
        expect_code(hold(&f, "m2"), OUTCOME_DONE);
        fixture_close(&f);
    }
}

static void a_renewal_leaves_an_endless_grant_unchanged(void **state)
{
    (void)state;
    struct fixture f;
    fixture_open_newest(&f);
    uint64_t token = hold(&f, "m1")->grant.token;
    for (uint64_t ttl_ms = 0; ttl_ms <= MINUTE_MS; ttl_ms += MINUTE_MS) {
        expect_code(fixture_renew(&f, "job", token, ttl_ms), OUTCOME_DONE);
        assert_true(grant_is_endless(&f.outcome.grant));
    }
    fixture_close(&f);
}

/* LOCK_LOST names the holder whose grant expires first. It must name a holder even if no grant expires. */
static void lock_lost_names_the_holder_of_an_endless_grant(void **state)
{
    (void)state;
    struct fixture f;
    fixture_open_newest(&f);
    (void)hold(&f, "m1");
    expect_code(fixture_renew(&f, "job", 77, MINUTE_MS), OUTCOME_LOCK_LOST);
    assert_int_equal(f.outcome.n_holders, 1);
    expect_text(f.outcome.holders[0].holder, "m1");
    fixture_close(&f);
}

/* After a restore the state may be stale: the recorded holder may have released the lock, and another may hold it. */
static void a_freeze_refuses_its_holder_too(void **state)
{
    (void)state;
    struct fixture f;
    fixture_open_newest(&f);
    (void)hold(&f, "m1");
    expect_code(fixture_put_freeze(&f, "*", MINUTE_MS), OUTCOME_DONE);
    expect_code(hold(&f, "m1"), OUTCOME_FROZEN);
    expect_code(let_go(&f, "m1"), OUTCOME_DONE);
    assert_true(f.outcome.has_run);
    fixture_close(&f);
}

static void an_endless_acquire_can_require_a_policy(void **state)
{
    (void)state;
    struct fixture f;
    fixture_open_newest(&f);
    const struct command command = {.kind = COMMAND_ACQUIRE,
                                    .acquire = {.schedule_id = slice_of("job"),
                                                .holder = slice_of("m1"),
                                                .idempotency_key = slice_of("k"),
                                                .is_endless = true,
                                                .needs_policy = true}};
    expect_code(fixture_apply(&f, &command), OUTCOME_FORBIDDEN);
    assert_int_equal(fixture_count(&f).schedules, 0);
    fixture_join(&f, "job", nullptr, 1);
    expect_code(fixture_apply(&f, &command), OUTCOME_DONE);
    fixture_close(&f);
}

static void an_expiring_grant_is_listed_before_an_endless_one(void **state)
{
    (void)state;
    struct fixture f;
    fixture_open_newest(&f);
    fixture_join(&f, "job", nullptr, 2);
    (void)hold(&f, "m1");
    uint64_t token = fixture_grant(&f, (struct ask){.holder = "h2", .ttl_ms = MINUTE_MS});
    expect_code(hold(&f, "m3"), OUTCOME_LOCK_HELD);
    assert_int_equal(f.outcome.holders[0].token, token);
    f.now_ms += MINUTE_MS;
    expect_code(hold(&f, "m3"), OUTCOME_DONE);
    fixture_close(&f);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(an_endless_grant_outlasts_every_ttl),
        cmocka_unit_test(an_endless_grant_is_identified_by_its_holder),
        cmocka_unit_test(an_expiring_grant_is_not_mistaken_for_an_endless_one),
        cmocka_unit_test(a_revocation_frees_an_endless_grant_at_once),
        cmocka_unit_test(a_renewal_leaves_an_endless_grant_unchanged),
        cmocka_unit_test(lock_lost_names_the_holder_of_an_endless_grant),
        cmocka_unit_test(a_freeze_refuses_its_holder_too),
        cmocka_unit_test(an_endless_acquire_can_require_a_policy),
        cmocka_unit_test(an_expiring_grant_is_listed_before_an_endless_one),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
