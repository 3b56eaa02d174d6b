/* lock_table_revive, which prepares a state for a new cluster after a restore: its fencing tokens, the freeze, the
 * feature version, and what is kept. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>

#include <cmocka.h>

#include "base/limits.h"
#include "core/ledger/lost_periods.h"
#include "core/model/feature_version.h"
#include "fixture.h"

#define YEAR_2030_MS 1893456000000

static void revive(struct fixture *f, uint64_t next_token)
{
    const struct revival revival = {.next_token = next_token, .wall_ms = 5000, .reason = slice_of("restored")};
    lock_table_revive(f->table, &revival);
    lock_table_check(f->table);
    lock_table_close(table_copy(f->table)); /* the revived state must survive a snapshot */
}

static void tokens_only_grow(void **state)
{
    (void)state;
    struct fixture f;
    fixture_open(&f);
    uint64_t token = fixture_grant(&f, (struct ask){.ttl_ms = MINUTE_MS});
    const uint64_t since = 1ull << 40; /* skipped for tokens that were issued after the state was saved */
    revive(&f, 0);
    assert_int_equal(fixture_count(&f).next_token, token + 1 + since);
    revive(&f, 3 * since);
    assert_int_equal(fixture_count(&f).next_token, 3 * since);
    revive(&f, 3 * since);
    assert_int_equal(fixture_count(&f).next_token, 4 * since);
    fixture_close(&f);
}

static uint64_t first_token_at(const struct fixture *f, int64_t wall_ms)
{
    struct lock_table *table = table_copy(f->table);
    struct lock_table_counts counts;
    const struct revival revival = {.wall_ms = wall_ms, .reason = slice_of("restored")};
    lock_table_revive(table, &revival);
    lock_table_count(table, &counts);
    lock_table_close(table);
    return counts.next_token;
}

/* The cluster from the first restore has issued tokens in the meantime, and the second must start above them. */
static void one_state_revived_twice_gives_no_token_twice(void **state)
{
    (void)state;
    struct fixture f;
    fixture_open(&f);
    const int64_t day_ms = 24 * 60 * MINUTE_MS;
    uint64_t first = first_token_at(&f, YEAR_2030_MS);
    assert_true(first_token_at(&f, YEAR_2030_MS + day_ms) >= first + 86400ull * 1000 * 1000);
    fixture_close(&f);
}

/* A backup is restored, and that cluster is recovered twice. A later restore of the same backup must start above all
 * their tokens. */
static void an_old_backup_restarts_above_the_tokens_of_earlier_restores(void **state)
{
    (void)state;
    struct fixture f;
    fixture_open(&f);
    int64_t now_ms = YEAR_2030_MS;
    struct lock_table *other = table_copy(f.table);
    struct lock_table_counts counts;
    for (int i = 0; i < 3; i++) {
        now_ms += 500;
        lock_table_revive(other, &(struct revival){.wall_ms = now_ms, .reason = slice_of("restored")});
    }
    lock_table_count(other, &counts);
    lock_table_close(other);
    assert_true(first_token_at(&f, now_ms + 500) >= counts.next_token + 500000);
    fixture_close(&f);
}

/* When the tokens run out, the table must stop granting instead of reusing one. */
static void a_restore_issues_no_token_above_the_maximum(void **state)
{
    (void)state;
    struct fixture f;
    fixture_open(&f);
    revive(&f, LIMIT_NUMBER_MAX);
    assert_int_equal(fixture_count(&f).next_token, LIMIT_NUMBER_MAX);
    expect_code(fixture_delete_freeze(&f, "*"), OUTCOME_DONE);
    assert_int_equal(fixture_grant(&f, (struct ask){.ttl_ms = MINUTE_MS}), LIMIT_NUMBER_MAX);
    for (int i = 0; i < 2; i++) {
        revive(&f, UINT64_MAX);
        assert_int_equal(fixture_count(&f).next_token, LIMIT_NUMBER_MAX + 1);
    }
    expect_code(fixture_delete_freeze(&f, "*"), OUTCOME_DONE);
    expect_code(fixture_acquire(&f, (struct ask){.id = "other", .ttl_ms = MINUTE_MS}), OUTCOME_CAPACITY);
    fixture_close(&f);
}

static void nothing_is_granted_for_the_longest_ttl(void **state)
{
    (void)state;
    struct fixture f;
    fixture_open(&f); /* feature version 1, which has no freezes */
    uint64_t token = fixture_grant(&f, (struct ask){.ttl_ms = MINUTE_MS});
    uint64_t member = fixture_count(&f).next_member_id;
    revive(&f, 0);
    assert_int_equal(fixture_count(&f).rules_version, rules_version_newest());
    assert_int_equal(fixture_count(&f).next_member_id, member + 1);
    const struct outcome *outcome = fixture_acquire(&f, (struct ask){.id = "other", .ttl_ms = MINUTE_MS});
    expect_code(outcome, OUTCOME_FROZEN);
    expect_text(outcome->freeze.scope, "*");
    expect_text(outcome->freeze.reason, "restored");
    expect_code(fixture_renew(&f, "job", token, 0), OUTCOME_DONE); /* a current holder can still renew */
    uint64_t begun_ms = f.context.now_ms;
    f.now_ms = begun_ms + LIMIT_TTL_MS - 1;
    expect_code(fixture_acquire(&f, (struct ask){.id = "other", .ttl_ms = MINUTE_MS}), OUTCOME_FROZEN);
    f.now_ms++;
    (void)fixture_grant(&f, (struct ask){.id = "other", .ttl_ms = MINUTE_MS});
    fixture_close(&f);
}

static void a_restore_keeps_the_later_end_of_two_freezes(void **state)
{
    (void)state;
    struct fixture f;
    struct freeze_view view;
    fixture_open_newest(&f);
    expect_code(fixture_put_freeze(&f, "*", LIMIT_TTL_MS + 5), OUTCOME_DONE);
    revive(&f, 0);
    assert_true(lock_table_freeze_of(f.table, slice_of("*"), &view));
    assert_int_equal(view.remaining_ms, LIMIT_TTL_MS + 5);
    expect_text(view.reason, "restored");
    expect_code(fixture_delete_freeze(&f, "*"), OUTCOME_DONE);
    expect_code(fixture_put_freeze(&f, "*", 5), OUTCOME_DONE);
    revive(&f, 0);
    assert_true(lock_table_freeze_of(f.table, slice_of("*"), &view));
    assert_int_equal(view.remaining_ms, LIMIT_TTL_MS);
    assert_int_equal(fixture_count(&f).freezes, 1);
    fixture_close(&f);
}

static void at_the_limit_of_freezes_a_restore_evicts_the_first_to_end(void **state)
{
    (void)state;
    struct fixture f;
    struct freeze_view view;
    char scope[32];
    fixture_open_newest(&f);
    for (unsigned i = 0; i < LIMIT_FREEZES; i++) {
        (void)snprintf(scope, sizeof scope, "s%u", i);
        expect_code(fixture_put_freeze(&f, scope, i == 7 ? MINUTE_MS : HOUR_MS), OUTCOME_DONE);
    }
    revive(&f, 0);
    assert_int_equal(fixture_count(&f).freezes, LIMIT_FREEZES);
    assert_true(lock_table_freeze_of(f.table, slice_of("*"), &view));
    assert_false(lock_table_freeze_of(f.table, slice_of("s7"), &view));
    assert_true(lock_table_freeze_of(f.table, slice_of("s8"), &view));
    fixture_close(&f);
}

/* The freeze must add no counted bytes: a state may be completely full, and a node refuses to load one above the
 * limit. */
static void a_full_state_has_room_for_the_freeze(void **state)
{
    (void)state;
    struct fixture f;
    fixture_open_newest(&f);
    uint64_t bytes = fixture_count(&f).state_bytes;
    revive(&f, 0);
    assert_int_equal(fixture_count(&f).state_bytes, bytes);
    fixture_close(&f);
}

/* A script that freezes everything for ten minutes, say for a database restart, must not end the restore's week-long
 * freeze by accident. */
static void a_shorter_freeze_does_not_end_the_freeze_of_a_restore(void **state)
{
    (void)state;
    struct fixture f;
    fixture_open_newest(&f);
    revive(&f, 0);
    const struct outcome *outcome = fixture_put_freeze(&f, "*", 10 * MINUTE_MS);
    expect_code(outcome, OUTCOME_DONE);
    expect_text(outcome->freeze.reason, "restored"); /* the outcome shows the freeze that is in force */
    assert_int_equal(outcome->freeze.remaining_ms, LIMIT_TTL_MS);
    f.now_ms += 10 * MINUTE_MS;
    expect_code(fixture_acquire(&f, (struct ask){.id = "other", .ttl_ms = MINUTE_MS}), OUTCOME_FROZEN);
    outcome = fixture_put_freeze(&f, "*", LIMIT_TTL_MS);
    assert_int_equal(outcome->freeze.remaining_ms, LIMIT_TTL_MS);
    expect_text(outcome->freeze.actor, REVIVAL_ACTOR);
    outcome = fixture_put_freeze(&f, "*", MINUTE_MS); /* a short freeze does not replace the longer one either */
    assert_int_equal(outcome->freeze.remaining_ms, LIMIT_TTL_MS);
    fixture_close(&f);
}

/* Opens a table that an older build has restored, so that it has the restore's freeze under an older feature version.
 * lock_table_revive cannot produce that, because it raises the version. */
static void open_restored_under(struct fixture *f, uint32_t rules_version)
{
    fixture_open(f);
    f->wall_is_agreed = true;
    expect_code(fixture_apply(f, &(struct command){COMMAND_RULES, .rules.version = rules_version}), OUTCOME_DONE);
    const struct command freeze = {COMMAND_PUT_FREEZE, .put_freeze = {slice_of("*"), slice_of(REVIVAL_ACTOR),
                                                                      slice_of("restored"), .ttl_ms = LIMIT_TTL_MS}};
    expect_code(fixture_apply(f, &freeze), OUTCOME_DONE);
}

static void a_longer_freeze_keeps_the_actor_of_a_restore_since_feature_version_10(void **state)
{
    (void)state;
    for (uint32_t version = 9; version <= 10; version++) {
        struct fixture f;
        open_restored_under(&f, version);
        expect_code(fixture_put_freeze(&f, "*", LIMIT_TTL_MS + 1), OUTCOME_DONE);
        assert_int_equal(f.outcome.freeze.remaining_ms, LIMIT_TTL_MS + 1);
        expect_text(f.outcome.freeze.actor, version == 10 ? REVIVAL_ACTOR : "ops");
        fixture_close(&f);
    }
}

static void an_upgrade_gives_the_freeze_of_a_restore_no_wall_clock_end(void **state)
{
    (void)state;
    struct fixture f;
    struct freeze_view view;
    open_restored_under(&f, RULES_VERSION_WALL_END - 1);
    expect_code(fixture_put_freeze(&f, "job", HOUR_MS), OUTCOME_DONE);
    expect_code(fixture_apply(&f, &(struct command){COMMAND_RULES, .rules.version = RULES_VERSION_WALL_END}),
                OUTCOME_DONE);
    f.wall_ahead_ms += 2 * (int64_t)LIMIT_TTL_MS;
    expect_code(fixture_try(&f, nullptr), OUTCOME_FROZEN);
    assert_int_equal(fixture_count(&f).freezes, 1); /* the ordinary freeze has ended */
    assert_true(lock_table_freeze_of(f.table, slice_of("*"), &view));
    assert_int_equal(view.remaining_ms, LIMIT_TTL_MS);
    fixture_close(&f);
}

static bool miss_is_unknown(const struct table_image *numbers, int64_t first_s, int64_t last_s)
{
    const struct firing_image miss = {
        .first_s = first_s, .planned_s = last_s, .state = FIRING_MISSED, .reason = FIRING_REASON_SERVICE_DOWN};
    return lost_periods_hide_result(numbers, &miss);
}

static void the_last_firing_of_a_range_decides_whether_its_result_is_unknown(void **state)
{
    (void)state;
    struct table_image numbers = {.rules_version = RULES_VERSION_LOST_PERIODS, .wall_ms = 100000};
    lost_periods_add(&numbers, 200000);
    assert_false(miss_is_unknown(&numbers, 50, 99));
    assert_true(miss_is_unknown(&numbers, 50, 100));
    assert_true(miss_is_unknown(&numbers, 150, 200));
    assert_false(miss_is_unknown(&numbers, 150, 201));
}

static void many_restores_turn_no_unknown_result_into_a_miss(void **state)
{
    (void)state;
    struct table_image numbers = {.rules_version = RULES_VERSION_LOST_PERIODS};
    const int64_t restores = LOST_PERIODS_KEPT + 2;
    for (int64_t i = 0; i < restores; i++) {
        numbers.wall_ms = i * 100000;
        lost_periods_add(&numbers, numbers.wall_ms + 10000);
    }
    assert_true(lost_periods_are_sound(&numbers));
    for (int64_t i = 0; i < restores; i++) {
        assert_true(miss_is_unknown(&numbers, i * 100 + 5, i * 100 + 5));
        assert_int_equal(miss_is_unknown(&numbers, i * 100 + 50, i * 100 + 50), i < 2);
    }
}

static void no_lost_period_is_stored_before_its_feature_version(void **state)
{
    (void)state;
    struct table_image numbers = {.rules_version = RULES_VERSION_LOST_PERIODS - 1, .wall_ms = 100000};
    lost_periods_add(&numbers, 200000);
    assert_int_equal(numbers.lost_periods.count, 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(tokens_only_grow),
        cmocka_unit_test(one_state_revived_twice_gives_no_token_twice),
        cmocka_unit_test(an_old_backup_restarts_above_the_tokens_of_earlier_restores),
        cmocka_unit_test(a_restore_issues_no_token_above_the_maximum),
        cmocka_unit_test(a_full_state_has_room_for_the_freeze),
        cmocka_unit_test(a_shorter_freeze_does_not_end_the_freeze_of_a_restore),
        cmocka_unit_test(the_last_firing_of_a_range_decides_whether_its_result_is_unknown),
        cmocka_unit_test(many_restores_turn_no_unknown_result_into_a_miss),
        cmocka_unit_test(nothing_is_granted_for_the_longest_ttl),
        cmocka_unit_test(a_restore_keeps_the_later_end_of_two_freezes),
        cmocka_unit_test(at_the_limit_of_freezes_a_restore_evicts_the_first_to_end),
        cmocka_unit_test(a_longer_freeze_keeps_the_actor_of_a_restore_since_feature_version_10),
        cmocka_unit_test(an_upgrade_gives_the_freeze_of_a_restore_no_wall_clock_end),
        cmocka_unit_test(no_lost_period_is_stored_before_its_feature_version),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
