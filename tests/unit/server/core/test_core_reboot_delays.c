/* Which jobs a reboot holds back. tests/fleet/scenarios/reboot_firings.c has the jobs of the rebooting host. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "core/ledger/last_request.h"
#include "core/ledger/reboots.h"
#include "core/ledger/settle.h"
#include "core/model/ledger.h"
#include "core/store/draft.h"
#include "status_fixture.h"

static struct fixture f;

/* Without a reboot, "job" on h1 is overdue after 30 s. */
static void open_expected(const char *group, const char *after)
{
    const struct declaration declaration = {
        .definition = every(HOURLY), .has_expected_every = true, .info.expected_every_ms = MINUTE_MS};
    firings_open(&f);
    declare_member(&f, "h1", (struct constraints){.parallel = 1, .group = slice_of(group), .after = slice_of(after)},
                   declaration);
}

static bool is_overdue(void)
{
    job_summary_begin(&summary, f.table, NULL, slice_of("job"));
    assert_true(finish_summary(&f));
    return job.overdue.since_wall_ms != 0;
}

static void a_reboot_elsewhere_delays_only_its_group_and_its_children(void **state)
{
    (void)state;
    static const struct {
        const char *group;
        const char *after;
        bool is_delayed;
    } cases[] = {{NULL, NULL, false},
                 {"rack1", NULL, true},
                 {"rack2", NULL, false},
                 {NULL, "backup\nos\n", true},
                 {NULL, "cycle\n", false}};
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        open_expected(cases[i].group, cases[i].after);
        declare_member(&f, "h1", (struct constraints){slice_of("cycle"), .parallel = 1, .after = slice_of("job\n")},
                       (struct declaration){.definition = every(HOURLY)});
        begin_reboot(&f, "h2", "rack1");
        entry_at(&f, 40);
        assert_int_equal(is_overdue(), !cases[i].is_delayed);
        fixture_close(&f);
    }
}

static void the_reboot_of_a_former_member_delays_nothing(void **state)
{
    (void)state;
    open_expected(NULL, NULL);
    join(&f, "h2", false);
    member_run(&f, "h2", RUN_SUCCEEDED);
    time_out(&f, "h2");
    forget(&f, "h2");
    begin_reboot(&f, "h2", NULL);
    entry_at(&f, 40);
    assert_true(is_overdue());
    fixture_close(&f);
}

static void a_reboot_explains_an_outage_of_up_to_an_hour(void **state)
{
    (void)state;
    for (int64_t outage_s = 3600; outage_s <= 3601; outage_s++) {
        open_expected(NULL, NULL);
        begin_reboot(&f, "h2", NULL);
        outage(&f, outage_s);
        assert_int_equal(is_overdue(), outage_s > 3600);
        fixture_close(&f);
    }
}

static void a_reboot_does_not_explain_a_failed_start(void **state)
{
    (void)state;
    open_expected(NULL, NULL);
    begin_reboot(&f, "h1", NULL);
    (void)table_open_draft(f.table, slice_of("job@h1"));
    struct firing_image record = firing_new(T0_S, wall_of(600));
    assert_int_equal(reboots_postpone_loss(f.table, &record, wall_of(60)), REBOOT_UNENDED_MS);
    record.reason = FIRING_REASON_COULD_NOT_START;
    assert_int_equal(reboots_postpone_loss(f.table, &record, wall_of(60)), wall_of(60));
    fixture_close(&f);
}

static void an_excused_miss_does_not_merge_with_one_that_is_a_problem(void **state)
{
    (void)state;
    firings_open_with(&f, MINUTELY);
    (void)table_open_draft(f.table, slice_of("job"));
    struct schedule_draft *draft = &f.table->draft;
    for (int64_t age = LIMIT_SINGLE_MISSES + 2; age > 0; age--) {
        int64_t s = -60 * age;
        struct firing_image record = firing_new(T0_S + s, wall_of(s + 60));
        record.state = FIRING_MISSED;
        record.reason = FIRING_REASON_REBOOTING;
        record.is_excused = age <= LIMIT_SINGLE_MISSES + 1;
        ledger_collapse(draft, ledger_insert(draft, &record));
    }
    assert_int_equal(draft->image.n_firings, 2);
    assert_int_equal(draft->firings[0].count, LIMIT_SINGLE_MISSES + 1);
    assert_false(draft->firings[1].is_excused);
    fixture_close(&f);
}

static void the_decline_of_a_trigger_does_not_extend_the_firing_of_the_same_second(void **state)
{
    (void)state;
    struct schedule_image image = {
        .rolling.constraints.after = slice_of("os\n"),
        .timetable = {.info.last_request_within_ms = MINUTE_MS, .note = {.planned_s = T0_S, .wall_ms = wall_of(100)}}};
    const struct firing_image record = {.planned_s = T0_S, .reason = FIRING_REASON_DECLINED};
    assert_int_equal(firing_last_request_wall_ms(&image, &record), wall_of(160));
    image.timetable.note.trigger = 1;
    assert_int_equal(firing_last_request_wall_ms(&image, &record), wall_of(60));
}

static void a_reboot_before_1970_is_not_dated(void **state)
{
    (void)state;
    open_expected(NULL, NULL);
    uint64_t token = fixture_grant(&f, (struct ask){.id = "job@h1", .ttl_ms = MINUTE_MS});
    f.wall_ahead_ms = -1000000;
    const struct renew_command renewal = {slice_of("job@h1"), token, .phase = PHASE_REBOOTING};
    expect_code(fixture_apply(&f, &(struct command){COMMAND_RENEW, .renew = renewal}), OUTCOME_DONE);
    assert_int_equal(pools_find(f.table, slice_of("job@h1"))->rolling.last_reboot.from_ms, 0);
    lock_table_close(table_copy(f.table));
    fixture_close(&f);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_reboot_elsewhere_delays_only_its_group_and_its_children),
        cmocka_unit_test(the_reboot_of_a_former_member_delays_nothing),
        cmocka_unit_test(a_reboot_explains_an_outage_of_up_to_an_hour),
        cmocka_unit_test(a_reboot_does_not_explain_a_failed_start),
        cmocka_unit_test(an_excused_miss_does_not_merge_with_one_that_is_a_problem),
        cmocka_unit_test(the_decline_of_a_trigger_does_not_extend_the_firing_of_the_same_second),
        cmocka_unit_test(a_reboot_before_1970_is_not_dated),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
