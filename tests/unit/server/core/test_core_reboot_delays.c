/* Which jobs a reboot holds back. tests/fleet/scenarios/reboot_firings.c has the jobs of the rebooting host. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <stdio.h>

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
    job_summary_begin(&summary, f.table, nullptr, slice_of("job"));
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
    } cases[] = {{nullptr, nullptr, false},
                 {"rack1", nullptr, true},
                 {"rack2", nullptr, false},
                 {nullptr, "backup\nos\n", true},
                 {nullptr, "cycle\n", false}};
    for (size_t i = 0; i < _Countof(cases); i++) {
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
    open_expected(nullptr, nullptr);
    join(&f, "h2", false);
    member_run(&f, "h2", RUN_SUCCEEDED);
    time_out(&f, "h2");
    forget(&f, "h2");
    begin_reboot(&f, "h2", nullptr);
    entry_at(&f, 40);
    assert_true(is_overdue());
    fixture_close(&f);
}

static void a_reboot_explains_an_outage_of_up_to_an_hour(void **state)
{
    (void)state;
    for (int64_t outage_s = 3600; outage_s <= 3601; outage_s++) {
        open_expected(nullptr, nullptr);
        begin_reboot(&f, "h2", nullptr);
        outage(&f, outage_s);
        assert_int_equal(is_overdue(), outage_s > 3600);
        fixture_close(&f);
    }
}

static void a_reboot_does_not_explain_a_failed_start(void **state)
{
    (void)state;
    open_expected(nullptr, nullptr);
    begin_reboot(&f, "h1", nullptr);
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
    open_expected(nullptr, nullptr);
    uint64_t token = fixture_grant(&f, (struct ask){.id = "job@h1", .ttl_ms = MINUTE_MS});
    f.wall_ahead_ms = -1000000;
    const struct renew_command renewal = {slice_of("job@h1"), token, .phase = PHASE_REBOOTING};
    expect_code(fixture_apply(&f, &(struct command){COMMAND_RENEW, .renew = renewal}), OUTCOME_DONE);
    assert_int_equal(pools_find(f.table, slice_of("job@h1"))->rolling.last_reboot.from_ms, 0);
    lock_table_close(table_copy(f.table));
    fixture_close(&f);
}

static void from_version_9_a_skipped_firing_does_not_await_a_host_that_could_ask_on_time(void **state)
{
    (void)state;
    const struct declaration declaration = {
        .definition = every(HOURLY), .has_expected_every = true, .info.first_request_within_ms = 10000};
    for (uint32_t version = 8; version <= 9; version++) {
        firings_open_version(&f, version);
        beat(&f, (struct beat){.host = "h1"});
        beat(&f, (struct beat){.host = "h2"});
        expect_code(firings_put(&f, "h1", declaration), OUTCOME_DONE);
        firings_at(&f, 0);
        struct command skip = firings_acquire_command(&f, (struct firing_ask){0});
        skip.acquire.decline = FIRING_REASON_SKIPPED;
        expect_code(fixture_apply(&f, &skip), OUTCOME_DECLINED);
        firings_at(&f, 20);
        begin_reboot(&f, "h2", nullptr);
        assert_int_equal(firings_record(&f, 0).awaits_reboot, version == 8);
        fixture_close(&f);
    }
}

/* ---- excused misses ---- */

/* With this timetable, a reboot can excuse the miss of the firing at 0, whose window ends at 600 s. */
static const struct timetable_definition ten_minutely = {.every_ms = 10 * MINUTE_MS};

static struct declaration every_ten_minutes(void)
{
    return (struct declaration){.definition = every(ten_minutely)};
}

/* The host reboots from now until `s`. */
static void reboot_until(const char *host, int64_t s)
{
    char id[32];
    (void)snprintf(id, sizeof id, "os@%s", host);
    begin_reboot(&f, host, nullptr);
    uint64_t token = f.outcome.grant.token;
    firings_at(&f, s);
    expect_code(fixture_release(&f, id, token, RUN_SUCCEEDED), OUTCOME_DONE);
}

/* h1 asks for the firing at 0. */
static const struct outcome *ask_for(const char *id)
{
    struct command command = firings_acquire_command(&f, (struct firing_ask){0});
    const struct declaration declaration = every_ten_minutes();
    command.acquire.schedule_id = slice_of(id);
    firings_resolve(&declaration.definition, T0_S, &command.acquire.facts);
    return fixture_apply(&f, &command);
}

/* Closes the firing at 0, and checks why it was missed. Only the reason `rebooting` may come with an excuse. */
static void expect_miss(const char *id, enum firing_reason reason)
{
    int64_t instants_s[LIMIT_TICK_INSTANTS];
    struct firing_view views[2];
    firings_at(&f, 602);
    const struct command tick = firings_tick_command_of(&f, slice_of(id), instants_s);
    expect_code(fixture_apply(&f, &tick), OUTCOME_DONE);
    assert_int_equal(lock_table_firings(f.table, slice_of(id), 2, views), 2);
    assert_int_equal(views[1].record.state, FIRING_MISSED);
    assert_string_equal(firing_reason_name(views[1].record.reason), firing_reason_name(reason));
    assert_int_equal(views[1].record.is_excused, reason == FIRING_REASON_REBOOTING);
}

static void a_failed_ancestor_within_four_generations_prevents_the_excuse(void **state)
{
    (void)state;
    static const struct {
        const char *failed;
        enum firing_reason reason;
    } cases[] = {{"d", FIRING_REASON_DEPENDENCY}, {"e", FIRING_REASON_REBOOTING}};
    for (size_t i = 0; i < _Countof(cases); i++) {
        firings_open(&f);
        uint64_t token = fixture_grant(&f, (struct ask){.id = cases[i].failed, .ttl_ms = MINUTE_MS});
        expect_code(fixture_release(&f, cases[i].failed, token, RUN_FAILED), OUTCOME_DONE);
        firings_add_job(&f, "job", ten_minutely,
                        slice_of("a\nos\nunknown\n")); /* a parent that does not exist has no fault */
        firings_add_job(&f, "a", ten_minutely, slice_of("b\n"));
        firings_add_job(&f, "b", ten_minutely, slice_of("c\n"));
        firings_add_job(&f, "c", ten_minutely, slice_of("d\n"));
        firings_add_job(&f, "d", ten_minutely, slice_of("e\n"));
        reboot_until("h2", 10);
        (void)table_open_draft(f.table, slice_of("job"));
        struct firing_image record = firing_new(T0_S, wall_of(600));
        record.reason = FIRING_REASON_DEPENDENCY;
        reboots_explain_miss(f.table, &record);
        assert_int_equal(record.reason, cases[i].reason);
        fixture_close(&f);
    }
}

static void a_parent_whose_agent_is_down_prevents_the_excuse(void **state)
{
    (void)state;
    static const struct {
        bool is_rolling;
        bool is_down;
    } cases[] = {{false, false}, {false, true}, {true, false}, {true, true}};
    for (size_t i = 0; i < _Countof(cases); i++) {
        firings_open(&f);
        beat(&f, (struct beat){.host = "h1", .jobs = cases[i].is_rolling ? "a@h1\n" : "a\n"});
        if (cases[i].is_rolling) {
            declare_member(&f, "h1", (struct constraints){slice_of("a"), .parallel = 1}, every_ten_minutes());
        } else {
            firings_add_job(&f, "a", ten_minutely, slice_of(nullptr));
        }
        firings_add_job(&f, "job", ten_minutely, slice_of("a\nos\n"));
        if (cases[i].is_down) {
            time_out(&f, "h1");
        }
        reboot_until("h2", 10);
        (void)table_open_draft(f.table, slice_of("job"));
        struct firing_image record = firing_new(T0_S, wall_of(600));
        record.reason = FIRING_REASON_DEPENDENCY;
        reboots_explain_miss(f.table, &record);
        assert_int_equal(record.reason, cases[i].is_down ? FIRING_REASON_DEPENDENCY : FIRING_REASON_REBOOTING);
        fixture_close(&f);
    }
}

static void a_blocked_firing_is_excused_if_a_reboot_delayed_the_run_or_filled_the_window(void **state)
{
    (void)state;
    static const struct {
        const char *host_before_run;
        int64_t back_s; /* of h2, which reboots during the run */
        enum firing_reason reason;
    } cases[] = {{"h1", 100, FIRING_REASON_REBOOTING},
                 {"unrelated", 100, FIRING_REASON_PREVIOUS_RUNNING},
                 {"unrelated", 590, FIRING_REASON_REBOOTING}};
    for (size_t i = 0; i < _Countof(cases); i++) {
        firings_open(&f);
        beat(&f, (struct beat){.host = "h1"});
        beat(&f, (struct beat){.host = "h2"});
        firings_add_job(&f, "job", ten_minutely, slice_of(nullptr));
        reboot_until(cases[i].host_before_run, -20);
        (void)fixture_grant(&f, (struct ask){.occurrence = "earlier", .ttl_ms = HOUR_MS});
        firings_at(&f, 0);
        expect_code(ask_for("job"), OUTCOME_LOCK_HELD);
        reboot_until("h2", cases[i].back_s);
        expect_miss("job", cases[i].reason);
        fixture_close(&f);
    }
}

static void a_later_reboot_is_an_excuse_only_if_the_job_reboots_or_its_earlier_run_has_ended(void **state)
{
    (void)state;
    static const struct {
        bool reboots;
        bool run_has_ended; /* after it has blocked an early request, but before the firing is due */
        enum firing_reason reason;
    } cases[] = {{false, false, FIRING_REASON_PREVIOUS_RUNNING},
                 {true, false, FIRING_REASON_REBOOTING},
                 {false, true, FIRING_REASON_REBOOTING}};
    for (size_t i = 0; i < _Countof(cases); i++) {
        const struct constraints constraints = {.parallel = 1, .reboots = cases[i].reboots};
        firings_open(&f);
        declare_member(&f, "h1", constraints, every_ten_minutes());
        declare_member(&f, "h2", constraints, every_ten_minutes());
        uint64_t token = fixture_grant(&f, (struct ask){.id = "job@h1", .occurrence = "earlier", .ttl_ms = HOUR_MS});
        firings_at(&f, -1);
        expect_code(ask_for("job@h1"), OUTCOME_LOCK_HELD);
        if (cases[i].run_has_ended) {
            expect_code(fixture_release(&f, "job@h1", token, RUN_SUCCEEDED), OUTCOME_DONE);
        }
        firings_at(&f, 0);
        reboot_until("h2", 100);
        expect_miss("job@h1", cases[i].reason);
        fixture_close(&f);
    }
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
        cmocka_unit_test(from_version_9_a_skipped_firing_does_not_await_a_host_that_could_ask_on_time),
        cmocka_unit_test(a_failed_ancestor_within_four_generations_prevents_the_excuse),
        cmocka_unit_test(a_parent_whose_agent_is_down_prevents_the_excuse),
        cmocka_unit_test(a_blocked_firing_is_excused_if_a_reboot_delayed_the_run_or_filled_the_window),
        cmocka_unit_test(a_later_reboot_is_an_excuse_only_if_the_job_reboots_or_its_earlier_run_has_ended),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
