/* Rules that a later feature version has replaced. A log of an earlier release is still replayed under them. Each test
 * applies the same commands under the last version with the old rule, and under the first version with the new one. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "core/ledger/reboots.h"
#include "core/ledger/settle.h"
#include "core/model/ledger.h"
#include "core/store/draft.h"
#include "status_fixture.h"

#define TEN_MINUTELY ((struct timetable_definition){.every_ms = 10 * MINUTE_MS})

static struct fixture f;

/* Runs `play` below `version` and at `version`, and compares the reasons that it returns. */
static void expect_change(enum firing_reason (*play)(void), uint32_t version, const char *before, const char *since)
{
    firings_open_version(&f, version - 1);
    assert_string_equal(firing_reason_name(play()), before);
    fixture_close(&f);
    firings_open_version(&f, version);
    assert_string_equal(firing_reason_name(play()), since);
    fixture_close(&f);
}

static enum firing_reason newest_reason(void)
{
    return firings_record(&f, 0).record.reason;
}

/* ---- pauses and outages ---- */

static enum firing_reason tick_during_a_pause(void)
{
    declare(&f, "h1", 0);
    expect_code(fixture_put_freeze(&f, "job", HOUR_MS), OUTCOME_DONE);
    firings_tick_at(&f, 1);
    return newest_reason();
}

static void version_8_records_a_pause_only_if_a_host_asks(void **state)
{
    (void)state;
    expect_change(tick_during_a_pause, RULES_VERSION_TICK_REASONS, "nobody_asked", "frozen");
}

static enum firing_reason tick_the_plain_schedule_of_a_rolling_job_after_an_outage(void)
{
    struct declaration enforced = {.definition = every(HOURLY), .is_admin = true};
    enforced.definition.is_enforced = true;
    expect_code(firings_put(&f, "ops", enforced), OUTCOME_DONE);
    join(&f, "h1", false);
    outage(&f, 330);
    int64_t instants_s[LIMIT_TICK_INSTANTS];
    struct command command = firings_tick_command(&f, instants_s);
    command.tick.outage_from_ms = wall_of(-30);
    command.tick.outage_to_ms = wall_of(300);
    expect_code(fixture_apply(&f, &command), OUTCOME_DONE);
    return newest_reason();
}

static void version_8_blames_an_outage_for_a_firing_that_no_host_would_run(void **state)
{
    (void)state;
    expect_change(tick_the_plain_schedule_of_a_rolling_job_after_an_outage, RULES_VERSION_TICK_REASONS, "service_down",
                  "nobody_asked");
}

static enum firing_reason request_a_lost_firing_during_a_pause(void)
{
    const struct declaration declaration = {
        .definition = every(HOURLY),
        .has_expected_every = true,
        .info = {.first_request_within_ms = MINUTE_MS, .last_request_within_ms = MINUTE_MS}};
    expect_code(firings_put(&f, "h1", declaration), OUTCOME_DONE);
    firings_tick_at(&f, 1);
    firings_at(&f, 300);
    expect_code(fixture_put_freeze(&f, "job", HOUR_MS), OUTCOME_DONE);
    expect_code(firings_acquire(&f, (struct firing_ask){0}), OUTCOME_FROZEN);
    return newest_reason();
}

static void version_9_counts_a_lost_firing_as_paused(void **state)
{
    (void)state;
    expect_change(request_a_lost_firing_during_a_pause, RULES_VERSION_LATE_PAUSES, "frozen", "nobody_asked");
}

static enum firing_reason request_a_firing_during_a_pause_after_its_start_has_failed(void)
{
    declare(&f, "h1", 0);
    firings_tick_at(&f, 1);
    uint64_t token = firings_grant(&f, (struct firing_ask){0});
    const struct run_report report = {.has_exit_code = true, .exit_code = 127};
    expect_code(firings_report(&f, token, RUN_ABANDONED, report), OUTCOME_DONE);
    expect_code(fixture_put_freeze(&f, "job", HOUR_MS), OUTCOME_DONE);
    expect_code(firings_acquire(&f, (struct firing_ask){0}), OUTCOME_FROZEN);
    return newest_reason();
}

static void version_12_counts_a_failed_start_as_paused(void **state)
{
    (void)state;
    expect_change(request_a_firing_during_a_pause_after_its_start_has_failed, RULES_VERSION_KEPT_FAILED_STARTS,
                  "frozen", "could_not_start");
}

static enum firing_reason pause_briefly_during_a_drain(void)
{
    declare(&f, "h1", 0);
    drain(&f, "h1");
    expect_code(fixture_put_freeze(&f, "job", HOUR_MS), OUTCOME_DONE);
    firings_tick_at(&f, 1);
    expect_code(firings_acquire(&f, (struct firing_ask){0}), OUTCOME_FROZEN);
    expect_code(fixture_delete_freeze(&f, "job"), OUTCOME_DONE);
    expect_code(firings_acquire(&f, (struct firing_ask){0}), OUTCOME_DRAINED);
    return newest_reason();
}

static void version_9_blames_a_pause_that_ended_during_a_drain(void **state)
{
    (void)state;
    expect_change(pause_briefly_during_a_drain, RULES_VERSION_ENDED_PAUSES, "frozen", "drained");
}

static enum firing_reason request_a_firing_late_that_a_pause_has_skipped(void)
{
    const struct declaration declaration = {
        .definition = every(HOURLY), .has_expected_every = true, .info.last_request_within_ms = MINUTE_MS};
    expect_code(firings_put(&f, "h1", declaration), OUTCOME_DONE);
    expect_code(fixture_put_freeze(&f, "job", HOUR_MS), OUTCOME_DONE);
    firings_tick_at(&f, 1);
    firings_at(&f, 300);
    expect_code(fixture_delete_freeze(&f, "job"), OUTCOME_DONE);
    const struct occurrence_key key = {.is_instant = true, .instant.seconds = T0_S};
    (void)table_open_draft(f.table, slice_of("job"));
    (void)firing_note_refusal(f.table, &(struct firing_request){.key = &key}, FIRING_REASON_HALTED);
    return f.table->draft.firings[0].reason;
}

static void version_11_forgets_that_a_pause_has_skipped_a_firing(void **state)
{
    (void)state;
    expect_change(request_a_firing_late_that_a_pause_has_skipped, RULES_VERSION_KEPT_PAUSES, "halted", "frozen");
}

/* ---- reboots ---- */

/* h1 runs "job", and reboots from 10 s to 100 s. That is early in the window of the firing at 0. Returns the final
 * reason for the miss of that firing, whose last refusal was for `refusal`. */
static enum firing_reason miss_beside_a_reboot(enum firing_reason refusal, const char *after)
{
    beat(&f, (struct beat){.host = "h1"});
    firings_add_job(&f, "job", TEN_MINUTELY, slice_of(after));
    firings_at(&f, 10);
    begin_reboot(&f, "h1", nullptr);
    uint64_t token = f.outcome.grant.token;
    firings_at(&f, 100);
    expect_code(fixture_release(&f, "os@h1", token, RUN_SUCCEEDED), OUTCOME_DONE);
    entry_at(&f, 602);
    (void)table_open_draft(f.table, slice_of("job"));
    struct firing_image record = firing_new(T0_S, wall_of(600));
    record.reason = refusal;
    reboots_explain_miss(f.table, &record);
    assert_int_equal(record.is_excused, record.reason == FIRING_REASON_REBOOTING);
    return record.reason;
}

static enum firing_reason miss_for_a_failed_parent(void)
{
    uint64_t token = fixture_grant(&f, (struct ask){.id = "parent", .ttl_ms = MINUTE_MS});
    expect_code(fixture_release(&f, "parent", token, RUN_FAILED), OUTCOME_DONE);
    return miss_beside_a_reboot(FIRING_REASON_DEPENDENCY, "parent\n");
}

static void version_7_excuses_a_miss_that_a_fault_explains(void **state)
{
    (void)state;
    expect_change(miss_for_a_failed_parent, RULES_VERSION_FAULTS_FIRST, "rebooting", "dependency");
}

static enum firing_reason miss_for_min_hold(void)
{
    return miss_beside_a_reboot(FIRING_REASON_COOLING_DOWN, nullptr);
}

static void version_8_excuses_a_firing_that_min_hold_refuses(void **state)
{
    (void)state;
    expect_change(miss_for_min_hold, RULES_VERSION_COOL_DOWN_MISSES, "rebooting", "cooling_down");
}

static enum firing_reason miss_for_an_earlier_run(void)
{
    (void)grant_for_an_hour(&f, "h2");
    return miss_beside_a_reboot(FIRING_REASON_PREVIOUS_RUNNING, nullptr);
}

static void version_9_excuses_a_firing_that_an_earlier_run_blocks(void **state)
{
    (void)state;
    expect_change(miss_for_an_earlier_run, RULES_VERSION_BLOCKING_RUNS, "rebooting", "previous_running");
}

/* ---- triggers and purges ---- */

/* Triggers the job, and returns an acquire for that trigger. The occurrence is stored in `name`. */
static struct command trigger(const char *id, const char *key, char name[FIRING_NAME_BYTES])
{
    expect_code(fixture_apply(&f, &(struct command){COMMAND_TRIGGER, .trigger = {.schedule_id = slice_of(id),
                                                                                 .idempotency_key = slice_of(key)}}),
                OUTCOME_DONE);
    (void)firing_name(&f.outcome.firing->record, name);
    struct command command = firings_acquire_command(&f, (struct firing_ask){.key = key, .occurrence = name});
    command.acquire.schedule_id = slice_of(id);
    return command;
}

/* The parent has had no planned firing. Its first trigger succeeds, and its second one is still open. */
static enum firing_reason trigger_a_parent_around_its_child(void)
{
    char name[FIRING_NAME_BYTES];
    char later_name[FIRING_NAME_BYTES];
    firings_add_job(&f, "parent", HOURLY, slice_of(nullptr));
    firings_add_job(&f, "job", HOURLY, slice_of("parent\n"));
    const struct command first = trigger("parent", "first", name);
    expect_code(fixture_apply(&f, &first), OUTCOME_DONE);
    expect_code(fixture_release(&f, "parent", f.outcome.grant.token, RUN_SUCCEEDED), OUTCOME_DONE);
    struct command child = trigger("job", "child", name);
    (void)trigger("parent", "second", later_name);
    struct parent_query query;
    assert_true(lock_table_parents(f.table, &child.acquire, &query));
    child.acquire.parents = (struct parent_facts){.hash = query.hash, .at_s = firings_wall_ms(&f) / 1000};
    return fixture_apply(&f, &child)->code == OUTCOME_DONE ? FIRING_REASON_NONE : newest_reason();
}

static void version_8_makes_a_triggered_child_wait_for_the_newest_trigger_of_its_parent(void **state)
{
    (void)state;
    expect_change(trigger_a_parent_around_its_child, RULES_VERSION_EARLIER_TRIGGERS, "dependency",
                  firing_reason_name(FIRING_REASON_NONE));
}

static void version_6_does_not_purge_the_participants_of_a_job(void **state)
{
    (void)state;
    const struct command purge = {COMMAND_PURGE_SCHEDULE, .purge_schedule = {slice_of("job")}};
    for (uint32_t version = RULES_VERSION_JOB_PURGE - 1; version <= RULES_VERSION_JOB_PURGE; version++) {
        struct timetable_view view;
        firings_open_version(&f, version);
        declare_member(&f, "h1", (struct constraints){.parallel = 1},
                       (struct declaration){.definition = every(HOURLY)});
        (void)fixture_apply(&f, &purge);
        assert_int_equal(lock_table_timetable(f.table, slice_of("job@h1"), &view), version < RULES_VERSION_JOB_PURGE);
        fixture_close(&f);
    }
}

/* ---- notifiers ---- */

static void version_5_lets_a_notifier_take_the_name_of_a_rolling_job(void **state)
{
    (void)state;
    const struct command put = {COMMAND_PUT_NOTIFIER, .put_notifier.schedule_id = slice_of("job")};
    for (uint32_t version = RULES_VERSION_NOTIFIER_WORK - 1; version <= RULES_VERSION_NOTIFIER_WORK; version++) {
        firings_open_version(&f, version);
        join(&f, "h1", false);
        expect_code(fixture_apply(&f, &put),
                    version < RULES_VERSION_NOTIFIER_WORK ? OUTCOME_DONE : OUTCOME_NAME_IN_USE);
        fixture_close(&f);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(version_8_records_a_pause_only_if_a_host_asks),
        cmocka_unit_test(version_8_blames_an_outage_for_a_firing_that_no_host_would_run),
        cmocka_unit_test(version_9_counts_a_lost_firing_as_paused),
        cmocka_unit_test(version_12_counts_a_failed_start_as_paused),
        cmocka_unit_test(version_9_blames_a_pause_that_ended_during_a_drain),
        cmocka_unit_test(version_11_forgets_that_a_pause_has_skipped_a_firing),
        cmocka_unit_test(version_7_excuses_a_miss_that_a_fault_explains),
        cmocka_unit_test(version_8_excuses_a_firing_that_min_hold_refuses),
        cmocka_unit_test(version_9_excuses_a_firing_that_an_earlier_run_blocks),
        cmocka_unit_test(version_8_makes_a_triggered_child_wait_for_the_newest_trigger_of_its_parent),
        cmocka_unit_test(version_6_does_not_purge_the_participants_of_a_job),
        cmocka_unit_test(version_5_lets_a_notifier_take_the_name_of_a_rolling_job),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
