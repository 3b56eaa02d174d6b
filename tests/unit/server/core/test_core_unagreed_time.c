/* Which instants count as future while no wall clock is agreed and the leader's own is far behind. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "firings.h"

#define HOUR_S ((int64_t)3600)

static void lose_agreement_a_day_behind(struct fixture *f)
{
    f->wall_ahead_ms -= DAY_S * 1000;
    f->wall_is_agreed = false;
}

/* A wrong is_ahead mark would hide the failure, and let records that really are ahead evict this one. */
static void a_due_firing_is_not_marked_ahead(void **state)
{
    (void)state;
    for (uint32_t rules = 4; rules <= 5; rules++) {
        struct fixture f;
        firings_open_under(&f, rules, MINUTELY);
        lose_agreement_a_day_behind(&f);
        firings_run(&f, 60, RUN_FAILED);
        firings_run(&f, DAY_S, RUN_SUCCEEDED);
        assert_true(firings_record(&f, 0).record.is_ahead);
        assert_int_equal(firings_record(&f, 1).record.is_ahead, rules == 4);
        fixture_close(&f);
    }
}

/* The cursor stands still without an agreed time, so it cannot serve as the reference. */
static void a_due_firing_is_not_ahead_hours_after_the_last_tick(void **state)
{
    (void)state;
    struct fixture f;
    firings_open_with(&f, MINUTELY);
    firings_at(&f, 3 * HOUR_S);
    lose_agreement_a_day_behind(&f);
    const struct outcome *outcome = firings_acquire(&f, (struct firing_ask){.at_s = 3 * HOUR_S});
    expect_code(outcome, OUTCOME_DONE);
    assert_false(outcome->notes.is_ahead);
    assert_false(firings_record(&f, 0).record.is_ahead);
    fixture_close(&f);
}

static void the_next_firing_of_a_rare_job_is_ahead(void **state)
{
    (void)state;
    struct fixture f;
    firings_open_with(&f, (struct timetable_definition){.every_ms = 2 * HOUR_S * 1000});
    firings_tick_at(&f, 1);
    lose_agreement_a_day_behind(&f);
    firings_run(&f, 2 * HOUR_S, RUN_SUCCEEDED);
    assert_true(firings_record(&f, 0).record.is_ahead);
    fixture_close(&f);
}

/* Evicting a future instant does not raise the floor, so a due firing that was taken for a future one could run
 * twice. */
static void a_forgotten_firing_does_not_run_again(void **state)
{
    (void)state;
    struct fixture f;
    const int64_t last_s = (int64_t)LIMIT_OCCURRENCES_PER_SCHEDULE * 60;
    firings_open(&f);
    expect_code(firings_acquire(&f, (struct firing_ask){.is_bare = true}), OUTCOME_DONE);
    firings_at(&f, last_s);
    lose_agreement_a_day_behind(&f);
    for (int64_t at_s = 0; at_s <= last_s; at_s += 60) {
        firings_run(&f, at_s, RUN_SUCCEEDED);
    }
    expect_code(firings_acquire(&f, (struct firing_ask){.at_s = 0}), OUTCOME_OCCURRENCE_DONE);
    fixture_close(&f);
}

/* The leader answers a refusal without an entry only if applying it would change nothing. */
static void a_preview_uses_the_agreed_time_of_the_last_entry(void **state)
{
    (void)state;
    struct fixture f;
    firings_open_with(&f, MINUTELY);
    f.wall_ahead_ms += 3 * HOUR_S * 1000;
    expect_code(firings_acquire(&f, (struct firing_ask){.is_bare = true}), OUTCOME_DONE);
    const struct command command = firings_acquire_command(&f, (struct firing_ask){.holder = "h2", .at_s = 3 * HOUR_S});
    struct apply_context context = f.context;
    context.wall_ms -= DAY_S * 1000;
    context.wall_is_agreed = false;
    struct outcome outcome;
    assert_false(lock_table_refuses(f.table, &context, &command.acquire, &outcome));
    lose_agreement_a_day_behind(&f);
    expect_code(fixture_apply(&f, &command), OUTCOME_LOCK_HELD);
    assert_int_equal(firings_count(&f), 1);
    fixture_close(&f);
}

static void the_estimate_does_not_overflow(void **state)
{
    (void)state;
    const struct table_image numbers = {
        .rules_version = 5, .now_ms = INT64_MAX, .downtime = {.has_anchor = true, .anchor_wall_ms = 1}};
    assert_int_equal(table_estimated_wall_ms(&numbers), 1 + LIMIT_NUMBER_MAX);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_due_firing_is_not_marked_ahead),
        cmocka_unit_test(a_due_firing_is_not_ahead_hours_after_the_last_tick),
        cmocka_unit_test(the_next_firing_of_a_rare_job_is_ahead),
        cmocka_unit_test(a_forgotten_firing_does_not_run_again),
        cmocka_unit_test(a_preview_uses_the_agreed_time_of_the_last_entry),
        cmocka_unit_test(the_estimate_does_not_overflow),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
