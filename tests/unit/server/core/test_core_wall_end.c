/* Pauses, drains and acknowledgements end by cluster time or by the agreed wall clock, whichever reaches their end first. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "fixture.h"

#define BASE_WALL_MS INT64_C(1800000000000)

static void open_with_version(struct fixture *f, uint32_t version)
{
    fixture_open(f);
    fixture_apply(f, &(struct command){COMMAND_RULES, .rules = {version}});
    f->now_ms = HOUR_MS;
    f->wall_ahead_ms = BASE_WALL_MS - (int64_t)HOUR_MS;
    f->wall_is_agreed = true;
}

static int set_up(void **state)
{
    static struct fixture f;
    open_with_version(&f, rules_version_newest());
    *state = &f;
    return 0;
}

static int tear_down(void **state)
{
    fixture_close(*state);
    return 0;
}

/* The wall clock moves on while cluster time stands still. */
static void pass_outage(struct fixture *f, uint64_t ms)
{
    f->wall_ahead_ms += (int64_t)ms;
    fixture_tick(f);
}

static void drain(struct fixture *f, const char *host, uint64_t ttl_ms)
{
    const struct command command = {COMMAND_PUT_DRAIN,
                                    .put_drain = {slice_of(host), slice_of("ops"), slice_of("why"), ttl_ms}};
    expect_code(fixture_apply(f, &command), OUTCOME_DONE);
}

static void restore(struct fixture *f)
{
    lock_table_revive(f->table, &(struct revival){.wall_ms = f->context.wall_ms, .reason = slice_of("restored")});
}

static void expect_refusal_until(struct fixture *f, enum outcome_code code, uint64_t end_ms)
{
    const struct outcome *outcome = fixture_try(f, nullptr);
    expect_code(outcome, code);
    assert_int_equal(outcome->freeze.expires_wall_ms, BASE_WALL_MS + (int64_t)end_ms);
    assert_int_equal(outcome->freeze.remaining_ms, outcome->freeze.expires_wall_ms - f->context.wall_ms);
}

static void an_outage_does_not_move_the_end_of_a_pause(void **state)
{
    struct fixture *f = *state;
    fixture_put_freeze(f, "job", HOUR_MS);
    pass_outage(f, HOUR_MS - 1);
    expect_refusal_until(f, OUTCOME_FROZEN, HOUR_MS);
    pass_outage(f, 1);
    expect_code(fixture_try(f, nullptr), OUTCOME_DONE);
}

static void an_outage_does_not_move_the_end_of_a_drain(void **state)
{
    struct fixture *f = *state;
    drain(f, "h1", HOUR_MS);
    drain(f, "without-end", 0);
    pass_outage(f, HOUR_MS - 1);
    expect_refusal_until(f, OUTCOME_DRAINED, HOUR_MS);
    pass_outage(f, 1);
    expect_code(fixture_try(f, nullptr), OUTCOME_DONE);
    assert_int_equal(fixture_count(f).drains, 1);
}

static void a_clock_that_steps_back_does_not_prolong_a_pause(void **state)
{
    struct fixture *f = *state;
    fixture_put_freeze(f, "job", HOUR_MS);
    f->wall_ahead_ms -= (int64_t)(10 * MINUTE_MS);
    expect_refusal_until(f, OUTCOME_FROZEN, 50 * MINUTE_MS);
    f->now_ms += HOUR_MS;
    expect_code(fixture_try(f, nullptr), OUTCOME_DONE);
}

static void a_clock_that_is_ahead_for_a_while_does_not_shorten_a_pause(void **state)
{
    struct fixture *f = *state;
    fixture_put_freeze(f, "job", HOUR_MS);
    pass_outage(f, 50 * MINUTE_MS);
    f->wall_ahead_ms -= (int64_t)(50 * MINUTE_MS);
    f->now_ms += 59 * MINUTE_MS;
    expect_refusal_until(f, OUTCOME_FROZEN, HOUR_MS);
}

static void a_clock_without_agreement_neither_ends_a_pause_nor_dates_its_end(void **state)
{
    struct fixture *f = *state;
    fixture_put_freeze(f, "agreed", HOUR_MS);
    f->wall_is_agreed = false;
    fixture_put_freeze(f, "job", HOUR_MS);
    pass_outage(f, 2 * HOUR_MS);
    assert_int_equal(fixture_count(f).freezes, 2);
    f->wall_is_agreed = true;
    expect_refusal_until(f, OUTCOME_FROZEN, 3 * HOUR_MS);
    assert_int_equal(fixture_count(f).freezes, 1);
}

static void a_refusal_shows_the_pause_that_ends_last(void **state)
{
    struct fixture *f = *state;
    fixture_put_freeze(f, "j*", 3 * HOUR_MS);
    pass_outage(f, 2 * HOUR_MS);
    fixture_put_freeze(f, "job", 2 * HOUR_MS);
    expect_refusal_until(f, OUTCOME_FROZEN, 4 * HOUR_MS);
}

static void the_pause_of_a_restore_and_its_replacement_ignore_the_wall_clock(void **state)
{
    struct fixture *f = *state;
    fixture_put_freeze(f, "*", 2 * LIMIT_TTL_MS);
    restore(f);
    pass_outage(f, 3 * LIMIT_TTL_MS);
    expect_refusal_until(f, OUTCOME_FROZEN, 5 * LIMIT_TTL_MS);
    fixture_put_freeze(f, "*", 3 * LIMIT_TTL_MS);
    pass_outage(f, 4 * LIMIT_TTL_MS);
    expect_refusal_until(f, OUTCOME_FROZEN, 10 * LIMIT_TTL_MS);
}

static void the_upgrade_fixes_the_end_that_is_shown_at_that_time(void **state)
{
    struct fixture *f = *state;
    fixture_close(f);
    open_with_version(f, 7);
    fixture_put_freeze(f, "job", HOUR_MS);
    fixture_put_freeze(f, "other", HOUR_MS);
    drain(f, "h1", 2 * HOUR_MS);
    drain(f, "without-end", 0);
    pass_outage(f, 2 * HOUR_MS);
    expect_refusal_until(f, OUTCOME_FROZEN, 3 * HOUR_MS);
    fixture_apply(f, &(struct command){COMMAND_RULES, .rules = {rules_version_newest()}});
    pass_outage(f, HOUR_MS - 1);
    expect_refusal_until(f, OUTCOME_FROZEN, 3 * HOUR_MS);
    pass_outage(f, 1);
    assert_int_equal(fixture_count(f).freezes, 0);
    expect_refusal_until(f, OUTCOME_DRAINED, 4 * HOUR_MS);
    pass_outage(f, HOUR_MS);
    assert_int_equal(fixture_count(f).drains, 1);
}

/* Restores the table after `ms` of wall-clock time, and lifts the pause that the restore sets. */
static void restore_after(struct fixture *f, uint64_t ms)
{
    f->wall_ahead_ms += (int64_t)ms;
    f->context.wall_ms += (int64_t)ms;
    restore(f);
    f->wall_is_agreed = true;
    expect_code(fixture_delete_freeze(f, "*"), OUTCOME_DONE);
}

static void a_restore_keeps_the_ends_that_a_backup_of_any_release_shows(void **state)
{
    struct fixture *f = *state;
    for (uint32_t version = RULES_VERSION_GROUPS; version <= rules_version_newest(); version++) {
        fixture_close(f);
        open_with_version(f, version);
        fixture_put_freeze(f, "over", HOUR_MS);
        fixture_put_freeze(f, "job", 3 * HOUR_MS);
        bool has_drains = version >= RULES_VERSION_FLEET;
        if (has_drains) {
            drain(f, "over", HOUR_MS);
            drain(f, "h1", 4 * HOUR_MS);
            drain(f, "without-end", 0);
        }
        restore_after(f, 2 * HOUR_MS);
        assert_int_equal(fixture_count(f).freezes, 1);
        expect_refusal_until(f, OUTCOME_FROZEN, 3 * HOUR_MS);
        if (has_drains) {
            assert_int_equal(fixture_count(f).drains, 2);
            pass_outage(f, HOUR_MS);
            expect_refusal_until(f, OUTCOME_DRAINED, 4 * HOUR_MS);
        }
    }
}

static void a_restore_dates_an_old_pause_by_the_last_agreed_time_if_the_clock_was_behind(void **state)
{
    struct fixture *f = *state;
    fixture_close(f);
    open_with_version(f, 7);
    fixture_put_freeze(f, "job", 3 * HOUR_MS);
    f->wall_is_agreed = false;
    f->wall_ahead_ms -= (int64_t)(5 * HOUR_MS);
    fixture_tick(f);
    restore_after(f, 6 * HOUR_MS);
    expect_refusal_until(f, OUTCOME_FROZEN, 3 * HOUR_MS);
}

static void a_restore_revives_no_acknowledgement_of_an_old_backup(void **state)
{
    struct fixture *f = *state;
    fixture_close(f);
    open_with_version(f, 6);
    const struct command put = {COMMAND_PUT_ACK, .put_ack = {slice_of("job"), slice_of("8 bytes."), HOUR_MS},
                                .origin = {.actor = slice_of("ops"), .reason = slice_of("known")}};
    expect_code(fixture_apply(f, &put), OUTCOME_DONE);
    restore_after(f, 2 * HOUR_MS);
    const struct command delete = {COMMAND_DELETE_ACK, .delete_ack = {slice_of("job")}};
    expect_code(fixture_apply(f, &delete), OUTCOME_NOT_FOUND);
}

static void no_refusal_is_decided_without_the_entry_that_ends_a_pause(void **state)
{
    struct fixture *f = *state;
    const struct acquire_command acquire = {.schedule_id = slice_of("job"),
                                            .holder = slice_of("h1"),
                                            .idempotency_key = slice_of("k"),
                                            .has_ttl = true,
                                            .ttl_ms = MINUTE_MS};
    struct outcome outcome;
    fixture_put_freeze(f, "job", HOUR_MS);
    f->context.wall_ms += (int64_t)HOUR_MS - 1;
    assert_true(lock_table_refuses(f->table, &f->context, &acquire, &outcome));
    assert_int_equal(outcome.freeze.remaining_ms, 1);
    f->context.wall_ms++;
    assert_false(lock_table_refuses(f->table, &f->context, &acquire, &outcome));
}

static void the_end_is_saved_hashed_and_checked_on_loading(void **state)
{
    struct fixture *f = *state;
    fixture_tick(f);
    struct freeze_image image = {slice_of("job"),     slice_of("ops"), slice_of("why"), HOUR_MS,
                                 f->now_ms + HOUR_MS, BASE_WALL_MS,    BASE_WALL_MS};
    struct lock_table *other = table_copy(f->table);
    assert_int_equal(lock_table_load_freeze(other, &image), ERROR_CORRUPT); /* the freeze has already ended */
    image.end_wall_ms++;
    assert_int_equal(lock_table_load_freeze(other, &image), ERROR_NONE);
    image.end_wall_ms++;
    assert_int_equal(lock_table_load_freeze(f->table, &image), ERROR_NONE);
    const struct digest128 digests[] = {lock_table_digest(f->table), lock_table_digest(other)};
    assert_false(digest128_equal(&digests[0], &digests[1]));
    lock_table_close(other);

    drain(f, "h1", HOUR_MS);
    other = table_copy(f->table);
    expect_equal_digests(f->table, other);
    lock_table_close(other);
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)
    const struct CMUnitTest tests[] = {
        TEST(an_outage_does_not_move_the_end_of_a_pause),
        TEST(an_outage_does_not_move_the_end_of_a_drain),
        TEST(a_clock_that_steps_back_does_not_prolong_a_pause),
        TEST(a_clock_that_is_ahead_for_a_while_does_not_shorten_a_pause),
        TEST(a_clock_without_agreement_neither_ends_a_pause_nor_dates_its_end),
        TEST(a_refusal_shows_the_pause_that_ends_last),
        TEST(the_pause_of_a_restore_and_its_replacement_ignore_the_wall_clock),
        TEST(the_upgrade_fixes_the_end_that_is_shown_at_that_time),
        TEST(a_restore_keeps_the_ends_that_a_backup_of_any_release_shows),
        TEST(a_restore_dates_an_old_pause_by_the_last_agreed_time_if_the_clock_was_behind),
        TEST(a_restore_revives_no_acknowledgement_of_an_old_backup),
        TEST(no_refusal_is_decided_without_the_entry_that_ends_a_pause),
        TEST(the_end_is_saved_hashed_and_checked_on_loading),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
