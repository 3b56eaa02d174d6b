/* Scenarios for the rules that an unattended round relies on. The reference model covers their combinations. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <stdio.h>

#include "firings.h"

#define HOSTS    6u
#define HOUR_S   3600
#define NO_STAGE UINT32_MAX

struct fleet {
    struct fixture f;
    struct constraints constraints[HOSTS];
    uint64_t tokens[HOSTS];
    int64_t round_s;
    const char *trigger; /* if not NULL, hosts ask for this trigger instead of the round */
    char trigger_name[FIRING_NAME_BYTES];
};

static const char *const hosts[HOSTS] = {"h0", "h1", "h2", "h3", "h4", "h5"};
static const char *const ids[HOSTS] = {"job@h0", "job@h1", "job@h2", "job@h3", "job@h4", "job@h5"};
static const struct constraints one_at_a_time = {.parallel = 1, .halts = true};

static const struct outcome *apply(struct fleet *fleet, struct command command)
{
    return fixture_apply(&fleet->f, &command);
}

static struct declaration hourly(void)
{
    return (struct declaration){.definition = every((struct timetable_definition){.every_ms = HOUR_MS})};
}

static void beat(struct fleet *fleet, unsigned i, bool is_stopping)
{
    char jobs[16];
    (void)snprintf(jobs, sizeof jobs, "%s\n", ids[i]);
    const struct agent_report report = {.version = slice_of("1"),
                                        .forget_after_ms = 24 * HOUR_MS,
                                        .jobs = slice_of(jobs),
                                        .cannot_start = slice_of("")};
    const struct heartbeat_command heartbeat = {slice_of(hosts[i]), slice_of("a"), .report = report,
                                                .is_stopping = is_stopping};
    expect_code(apply(fleet, (struct command){COMMAND_HEARTBEAT, .heartbeat = heartbeat}), OUTCOME_DONE);
}

static void join(struct fleet *fleet, unsigned i, struct constraints constraints)
{
    constraints.job = slice_of("job");
    fleet->constraints[i] = constraints;
    beat(fleet, i, false);
    struct command put = firings_put_command(&fleet->f, hosts[i], hourly());
    put.put_timetable.schedule_id = slice_of(ids[i]);
    put.put_timetable.has_constraints = true;
    put.put_timetable.constraints = constraints;
    expect_code(apply(fleet, put), OUTCOME_DONE);
}

static void tick(struct fleet *fleet, unsigned i)
{
    int64_t instants_s[LIMIT_TICK_INSTANTS];
    (void)apply(fleet, firings_tick_command_of(&fleet->f, slice_of(ids[i]), instants_s));
}

static void begin_round(struct fleet *fleet, int64_t at_s)
{
    fleet->round_s = at_s;
    firings_at(&fleet->f, at_s + 5);
    for (unsigned i = 0; i < HOSTS; i++) {
        tick(fleet, i);
    }
}

static void open_fleet(struct fleet *fleet, unsigned n, struct constraints constraints)
{
    *fleet = (struct fleet){0};
    firings_open(&fleet->f);
    for (unsigned i = 0; i < n; i++) {
        join(fleet, i, constraints);
    }
    begin_round(fleet, 0);
}

/* Host i has the fixed stage stages[i]. */
static void open_staged(struct fleet *fleet, const uint32_t stages[HOSTS], struct constraints constraints)
{
    *fleet = (struct fleet){0};
    firings_open(&fleet->f);
    for (unsigned i = 0; i < HOSTS; i++) {
        constraints.staging = stages[i] == NO_STAGE ? STAGING_NONE : STAGING_FIXED;
        constraints.stage = stages[i] == NO_STAGE ? 0 : stages[i];
        join(fleet, i, constraints);
    }
    begin_round(fleet, 0);
}

static struct command request_of(struct fleet *fleet, unsigned i)
{
    const struct declaration declaration = hourly();
    struct command command = firings_acquire_command(
        &fleet->f, (struct firing_ask){.holder = hosts[i], .at_s = fleet->round_s, .occurrence = fleet->trigger});
    command.acquire.schedule_id = slice_of(ids[i]);
    command.acquire.has_constraints = true;
    command.acquire.constraints = fleet->constraints[i];
    command.acquire.wait_age = WAIT_LONG;
    firings_resolve(&declaration.definition, T0_S + fleet->round_s, &command.acquire.facts);
    return command;
}

static enum outcome_code send(struct fleet *fleet, unsigned i, struct command command)
{
    const struct outcome *outcome = apply(fleet, command);
    fleet->tokens[i] = outcome->code == OUTCOME_DONE ? outcome->grant.token : fleet->tokens[i];
    return outcome->code;
}

static enum outcome_code ask(struct fleet *fleet, unsigned i)
{
    return send(fleet, i, request_of(fleet, i));
}

static enum outcome_code report(struct fleet *fleet, unsigned i, uint32_t stage)
{
    struct command command = request_of(fleet, i);
    command.acquire.has_stage = true;
    command.acquire.stage = stage;
    return send(fleet, i, command);
}

static void end(struct fleet *fleet, unsigned i, enum run_outcome outcome)
{
    expect_code(fixture_release(&fleet->f, ids[i], fleet->tokens[i], (int)outcome), OUTCOME_DONE);
}

static void run(struct fleet *fleet, unsigned i, enum run_outcome outcome)
{
    assert_int_equal(ask(fleet, i), OUTCOME_DONE);
    end(fleet, i, outcome);
}

static void drain(struct fleet *fleet, unsigned i)
{
    const struct put_drain_command command = {slice_of(hosts[i]), slice_of("ops"), slice_of("why"), 0};
    expect_code(apply(fleet, (struct command){COMMAND_PUT_DRAIN, .put_drain = command}), OUTCOME_DONE);
}

static void resume(struct fleet *fleet, const char *host)
{
    expect_code(apply(fleet, (struct command){COMMAND_RESUME, .resume = {slice_of("job"), slice_of(host)}}),
                OUTCOME_DONE);
}

static const struct outcome *trigger(struct fleet *fleet, const char *id, const char *key, bool is_for_remaining)
{
    const struct trigger_command command = {slice_of(id), slice_of(key), .is_for_remaining = is_for_remaining};
    const struct outcome *outcome = apply(fleet, (struct command){COMMAND_TRIGGER, .trigger = command});
    if (outcome->code == OUTCOME_DONE) {
        (void)firing_name(&outcome->firing->record, fleet->trigger_name);
        fleet->trigger = fleet->trigger_name;
    }
    return outcome;
}

static const struct outcome *renew(struct fleet *fleet, const char *id, uint64_t token, enum grant_phase phase)
{
    return apply(fleet, (struct command){COMMAND_RENEW, .renew = {slice_of(id), token, .phase = phase}});
}

static void reload(struct fleet *fleet)
{
    struct lock_table *loaded = table_copy(fleet->f.table);
    expect_equal_digests(fleet->f.table, loaded);
    lock_table_close(fleet->f.table);
    fleet->f.table = loaded;
}

/* ---- absent and failed hosts ---- */

static void a_host_that_stopped_after_its_turn_halts_the_next(void **state)
{
    (void)state;
    struct fleet fleet;
    open_fleet(&fleet, 3, one_at_a_time);
    run(&fleet, 0, RUN_SUCCEEDED);
    beat(&fleet, 0, true);
    assert_int_equal(ask(&fleet, 1), OUTCOME_HOST_DOWN);
    beat(&fleet, 0, false);
    run(&fleet, 1, RUN_FAILED);
    beat(&fleet, 0, true);
    (void)trigger(&fleet, ids[1], "retry", false);
    run(&fleet, 1, RUN_SUCCEEDED);
    fixture_close(&fleet.f);
}

static void failed_and_absent_hosts_count_together_and_once(void **state)
{
    (void)state;
    struct fleet fleet;
    open_fleet(&fleet, HOSTS,
               (struct constraints){.parallel = 1, .halts = true, .max_failures = 34, .max_failures_is_percent = true});
    run(&fleet, 0, RUN_FAILED);
    beat(&fleet, 0, true);
    beat(&fleet, 1, true);
    run(&fleet, 2, RUN_FAILED);
    assert_int_equal(ask(&fleet, 3), OUTCOME_HOST_DOWN);
    beat(&fleet, 1, false);
    run(&fleet, 3, RUN_SUCCEEDED);
    drain(&fleet, 5); /* with five hosts left, 34 % tolerates only one */
    assert_int_equal(ask(&fleet, 4), OUTCOME_HALTED);
    fixture_close(&fleet.f);
}

static void a_resume_of_one_host_waives_the_halt_that_is_to_come(void **state)
{
    (void)state;
    struct fleet fleet;
    open_fleet(&fleet, 3, (struct constraints){.parallel = 2, .halts = true});
    assert_int_equal(ask(&fleet, 0), OUTCOME_DONE);
    assert_int_equal(ask(&fleet, 1), OUTCOME_DONE);
    resume(&fleet, hosts[0]);
    reload(&fleet);
    end(&fleet, 0, RUN_FAILED);
    assert_int_equal(ask(&fleet, 2), OUTCOME_DONE);
    end(&fleet, 1, RUN_FAILED);
    begin_round(&fleet, HOUR_S);
    assert_int_equal(ask(&fleet, 0), OUTCOME_HALTED);
    fixture_close(&fleet.f);
}

static void a_trigger_for_the_remaining_hosts_leaves_out_the_others(void **state)
{
    (void)state;
    struct fleet fleet;
    open_fleet(&fleet, 4, (struct constraints){.parallel = 1});
    run(&fleet, 0, RUN_SUCCEEDED);
    run(&fleet, 1, RUN_FAILED);
    run(&fleet, 2, RUN_FAILED);
    (void)trigger(&fleet, ids[1], "solo", false);
    run(&fleet, 1, RUN_SUCCEEDED);
    assert_int_equal(trigger(&fleet, "job", "first", true)->n_affected, 1); /* h3 is still going to run */
    run(&fleet, 2, RUN_SUCCEEDED);
    assert_true(trigger(&fleet, "job", "first", true)->repeated);
    expect_code(trigger(&fleet, "job", "second", true), OUTCOME_NONE_REMAINING);
    fixture_close(&fleet.f);
}

/* ---- stages ---- */

static const uint32_t canary_and_zones[HOSTS] = {0, 1, 1, LIMIT_STAGE, LIMIT_STAGE, NO_STAGE};

static void a_member_without_a_timetable_goes_last_too(void **state)
{
    (void)state;
    struct fleet fleet;
    open_fleet(&fleet, 1, (struct constraints){.parallel = PARALLEL_ALL, .staging = STAGING_FIXED, .stage = 1});
    fleet.constraints[1] = (struct constraints){slice_of("job"), .parallel = PARALLEL_ALL};
    assert_int_equal(ask(&fleet, 1), OUTCOME_EARLIER_STAGE);
    run(&fleet, 0, RUN_SUCCEEDED);
    run(&fleet, 1, RUN_SUCCEEDED);
    fixture_close(&fleet.f);
}

static void stages_run_in_order_and_are_bounded(void **state)
{
    (void)state;
    struct fleet fleet;
    open_staged(&fleet, canary_and_zones, (struct constraints){.parallel = PARALLEL_ALL, .halts = true});
    assert_int_equal(ask(&fleet, 1), OUTCOME_EARLIER_STAGE);
    run(&fleet, 0, RUN_SUCCEEDED);
    assert_int_equal(ask(&fleet, 1), OUTCOME_DONE);
    run(&fleet, 2, RUN_SUCCEEDED);
    drain(&fleet, 1);
    assert_int_equal(ask(&fleet, 3), OUTCOME_EARLIER_STAGE);
    end(&fleet, 1, RUN_SUCCEEDED);
    run(&fleet, 3, RUN_SUCCEEDED);
    assert_int_equal(ask(&fleet, 5), OUTCOME_EARLIER_STAGE);
    (void)fixture_put_freeze(&fleet.f, ids[4], MINUTE_MS);
    run(&fleet, 5, RUN_SUCCEEDED);
    fleet.constraints[4].stage++;
    expect_code(apply(&fleet, request_of(&fleet, 4)), OUTCOME_INVALID_FIELD);
    fixture_close(&fleet.f);
}

static void a_stage_waits_until_the_round_is_open_for_all(void **state)
{
    (void)state;
    struct fleet fleet;
    open_staged(&fleet, canary_and_zones, one_at_a_time);
    fleet.round_s = HOUR_S;
    firings_at(&fleet.f, HOUR_S);
    assert_int_equal(ask(&fleet, 1), OUTCOME_EARLIER_STAGE);
    fixture_close(&fleet.f);
}

static void a_tolerated_canary_holds_the_later_stages_until_it_is_resumed(void **state)
{
    (void)state;
    const struct constraints tolerant[] = {{.parallel = 1, .halts = true, .max_failures = 2}, {.parallel = 1}};
    for (size_t i = 0; i < 2; i++) {
        struct fleet fleet;
        open_staged(&fleet, canary_and_zones, tolerant[i]);
        run(&fleet, 0, RUN_FAILED);
        assert_int_equal(ask(&fleet, 1), OUTCOME_EARLIER_STAGE);
        resume(&fleet, nullptr);
        run(&fleet, 1, RUN_FAILED);
        run(&fleet, 2, RUN_SUCCEEDED);
        run(&fleet, 3, RUN_SUCCEEDED);
        begin_round(&fleet, HOUR_S);
        assert_int_equal(ask(&fleet, 1), OUTCOME_EARLIER_STAGE);
        fixture_close(&fleet.f);
    }
}

static void a_forced_trigger_keeps_the_stages_of_a_paused_job(void **state)
{
    (void)state;
    struct fleet fleet;
    open_staged(&fleet, canary_and_zones, one_at_a_time);
    (void)fixture_put_freeze(&fleet.f, "job", MINUTE_MS);
    const struct trigger_command forced = {slice_of("job"), slice_of("key"), .is_forced = true};
    (void)firing_name(&apply(&fleet, (struct command){COMMAND_TRIGGER, .trigger = forced})->firing->record,
                      fleet.trigger_name);
    fleet.trigger = fleet.trigger_name;
    assert_int_equal(ask(&fleet, 1), OUTCOME_EARLIER_STAGE);
    run(&fleet, 0, RUN_SUCCEEDED);
    run(&fleet, 1, RUN_SUCCEEDED);
    fixture_close(&fleet.f);
}

static void decline(struct fleet *fleet, unsigned i, enum firing_reason reason)
{
    struct command command = request_of(fleet, i);
    command.acquire.decline = reason;
    assert_int_equal(send(fleet, i, command), OUTCOME_DECLINED);
}

static void the_remaining_hosts_wait_for_a_canary_that_is_still_running(void **state)
{
    (void)state;
    struct fleet fleet;
    open_staged(&fleet, canary_and_zones, (struct constraints){.parallel = PARALLEL_ALL, .halts = true});
    assert_int_equal(ask(&fleet, 0), OUTCOME_DONE);
    decline(&fleet, 1, FIRING_REASON_SKIPPED);
    assert_int_equal(trigger(&fleet, "job", "key", true)->n_affected, 1);
    assert_int_equal(ask(&fleet, 1), OUTCOME_EARLIER_STAGE);
    end(&fleet, 0, RUN_SUCCEEDED);
    run(&fleet, 1, RUN_SUCCEEDED);
    fixture_close(&fleet.f);
}

static void a_canary_that_skips_after_a_decline_has_finished(void **state)
{
    (void)state;
    struct fleet fleet;
    open_staged(&fleet, canary_and_zones, one_at_a_time);
    decline(&fleet, 0, FIRING_REASON_DECLINED);
    assert_int_equal(ask(&fleet, 1), OUTCOME_EARLIER_STAGE);
    decline(&fleet, 0, FIRING_REASON_SKIPPED);
    run(&fleet, 1, RUN_SUCCEEDED);
    fixture_close(&fleet.f);
}

static void a_request_cannot_lower_its_stage_or_tolerate_a_halt(void **state)
{
    (void)state;
    struct fleet fleet;
    open_staged(&fleet, canary_and_zones, one_at_a_time);
    fleet.constraints[1].stage = 0;
    assert_int_equal(ask(&fleet, 1), OUTCOME_EARLIER_STAGE);
    fixture_close(&fleet.f);

    open_fleet(&fleet, 2, one_at_a_time);
    run(&fleet, 0, RUN_FAILED);
    join(&fleet, 0, (struct constraints){.parallel = 1});
    join(&fleet, 1, (struct constraints){.parallel = 1});
    fleet.constraints[1].halts = true;
    fleet.constraints[1].max_failures = 1;
    assert_int_equal(ask(&fleet, 1), OUTCOME_HALTED);
    fixture_close(&fleet.f);
}

/* The leader, which has stage 2, moves from h2 to h1 during the turn of h0. */
static void a_changed_stage_makes_the_others_report_again(void **state)
{
    (void)state;
    struct fleet fleet;
    open_fleet(&fleet, 3, (struct constraints){.parallel = 1, .halts = true, .staging = STAGING_REPORTED});
    assert_int_equal(report(&fleet, 0, 1), OUTCOME_EARLIER_STAGE);
    assert_int_equal(ask(&fleet, 1), OUTCOME_STAGE_REPORT_DUE);
    assert_int_equal(report(&fleet, 1, 1), OUTCOME_EARLIER_STAGE);
    assert_int_equal(report(&fleet, 2, 2), OUTCOME_EARLIER_STAGE);
    assert_int_equal(report(&fleet, 0, 1), OUTCOME_DONE);
    end(&fleet, 0, RUN_SUCCEEDED);
    assert_int_equal(report(&fleet, 1, 1), OUTCOME_DONE);
    const struct release_command returned = {slice_of(ids[1]), fleet.tokens[1], true, RUN_ABANDONED,
                                             .report.failure = FIRING_REASON_RETURNED};
    expect_code(apply(&fleet, (struct command){COMMAND_RELEASE, .release = returned}), OUTCOME_DONE);
    assert_int_equal(report(&fleet, 1, 2), OUTCOME_EARLIER_STAGE);
    reload(&fleet);
    assert_int_equal(report(&fleet, 2, 2), OUTCOME_STAGE_REPORT_DUE);
    assert_int_equal(report(&fleet, 1, 2), OUTCOME_EARLIER_STAGE);
    assert_int_equal(report(&fleet, 2, 1), OUTCOME_EARLIER_STAGE);
    assert_int_equal(report(&fleet, 1, 2), OUTCOME_STAGE_REPORT_DUE);
    assert_int_equal(report(&fleet, 1, 2), OUTCOME_EARLIER_STAGE);
    assert_int_equal(report(&fleet, 2, 1), OUTCOME_DONE);
    fixture_close(&fleet.f);
}

static void a_report_and_a_private_group_are_bounded(void **state)
{
    (void)state;
    struct fleet fleet;
    open_fleet(&fleet, 1, one_at_a_time);
    struct command command = request_of(&fleet, 0);
    command.acquire.has_stage = true;
    command.acquire.stage = LIMIT_STAGE + 1;
    assert_string_equal(apply(&fleet, command)->field, "stage");
    for (unsigned i = 0; i < LIMIT_GROUPS; i++) {
        char name[16];
        (void)snprintf(name, sizeof name, "g%u", i);
        const struct command put = {COMMAND_PUT_GROUP, .put_group = {slice_of(name), 1}};
        lock_table_apply(fleet.f.table, &fleet.f.context, &put, &fleet.f.outcome); /* without the fixture's checks */
    }
    fleet.constraints[0].group = slice_of("another");
    assert_string_equal(apply(&fleet, request_of(&fleet, 0))->field, "groups");
    fixture_close(&fleet.f);
}

static void a_host_is_held_neither_by_its_own_fault_nor_by_that_of_a_later_stage(void **state)
{
    (void)state;
    struct fleet fleet;
    open_fleet(&fleet, 1, (struct constraints){.parallel = 1, .staging = STAGING_REPORTED});
    join(&fleet, 1, (struct constraints){.parallel = 1, .staging = STAGING_FIXED, .stage = 3});
    beat(&fleet, 1, true);
    assert_int_equal(report(&fleet, 0, 1), OUTCOME_DONE);
    end(&fleet, 0, RUN_FAILED);
    begin_round(&fleet, HOUR_S);
    assert_int_equal(report(&fleet, 0, 2), OUTCOME_DONE);
    fixture_close(&fleet.f);
}

static void a_repeated_decline_replaces_only_the_message_of_its_own_trigger(void **state)
{
    (void)state;
    static const struct {
        const char *key;
        const char *message;
        const char *newest;
    } declines[] = {{"a", "one", "one"}, {"b", "two", "two"}, {"a", "three", "two"}, {"b", "four", "four"}};
    struct fleet fleet;
    open_fleet(&fleet, 1, (struct constraints){.parallel = 1, .staging = STAGING_REPORTED});
    for (size_t i = 0; i < _Countof(declines); i++) {
        expect_code(trigger(&fleet, "job", declines[i].key, false), OUTCOME_DONE);
        struct command command = request_of(&fleet, 0);
        command.acquire.decline = FIRING_REASON_DECLINED;
        command.acquire.decline_message = slice_of(declines[i].message);
        assert_int_equal(send(&fleet, 0, command), OUTCOME_DECLINED);
        struct firing_view newest = {0};
        assert_int_equal(lock_table_firings(fleet.f.table, slice_of(ids[0]), 1, &newest), 1);
        expect_text(newest.message, declines[i].newest);
    }
    fixture_close(&fleet.f);
}

/* ---- reboots ---- */

static uint64_t take(struct fleet *fleet, const char *job, unsigned i)
{
    char id[16];
    (void)snprintf(id, sizeof id, "%s@%s", job, hosts[i]);
    struct command command =
        firings_acquire_command(&fleet->f, (struct firing_ask){.holder = hosts[i], .is_bare = true});
    command.acquire.schedule_id = slice_of(id);
    command.acquire.has_constraints = true;
    command.acquire.constraints = (struct constraints){.job = slice_of(job), .parallel = 1};
    return apply(fleet, command)->grant.token;
}

static void one_host_reboots_at_a_time_for_whatever_job(void **state)
{
    (void)state;
    struct fleet fleet;
    open_fleet(&fleet, 3, one_at_a_time);
    uint64_t other = take(&fleet, "other", 1);
    uint64_t backup = fixture_grant(&fleet.f, (struct ask){.id = "backup", .holder = hosts[1], .ttl_ms = MINUTE_MS});
    assert_int_equal(ask(&fleet, 0), OUTCOME_DONE);
    expect_code(renew(&fleet, "backup", backup, PHASE_REBOOTING), OUTCOME_INVALID_FIELD);
    assert_true(renew(&fleet, "other@h1", other, PHASE_REBOOTING)->grant.awaits_locks);
    expect_code(renew(&fleet, ids[0], fleet.tokens[0], PHASE_REBOOTING), OUTCOME_PARTICIPANT_REBOOTING);
    expect_code(fixture_release(&fleet.f, "backup", backup, RUN_SUCCEEDED), OUTCOME_DONE);
    assert_false(renew(&fleet, "other@h1", other, PHASE_REBOOTING)->grant.awaits_locks);
    assert_int_equal(
        fixture_acquire(&fleet.f, (struct ask){.id = "backup", .holder = hosts[1], .ttl_ms = MINUTE_MS})->code,
        OUTCOME_HOST_REBOOTING);
    end(&fleet, 0, RUN_SUCCEEDED);
    beat(&fleet, 1, true);
    reload(&fleet);
    assert_int_equal(ask(&fleet, 2), OUTCOME_PARTICIPANT_REBOOTING);
    beat(&fleet, 1, false);
    expect_code(renew(&fleet, "other@h1", other, PHASE_VERIFYING), OUTCOME_DONE);
    assert_int_equal(ask(&fleet, 2), OUTCOME_PARTICIPANT_REBOOTING);
    expect_code(fixture_release(&fleet.f, "other@h1", other, RUN_SUCCEEDED), OUTCOME_DONE);
    assert_int_equal(ask(&fleet, 2), OUTCOME_DONE);
    fixture_close(&fleet.f);
}

static void a_reboot_ignores_notifiers_and_locks_without_an_end(void **state)
{
    (void)state;
    struct fleet fleet;
    open_fleet(&fleet, 1, one_at_a_time);
    fixture_join(&fleet.f, "mutex", nullptr, 2);
    (void)fixture_grant(&fleet.f, (struct ask){.id = "mutex", .holder = "elsewhere", .ttl_ms = MINUTE_MS});
    const struct acquire_command endless = {.schedule_id = slice_of("mutex"),
                                            .holder = slice_of(hosts[0]),
                                            .idempotency_key = slice_of("k"),
                                            .is_endless = true};
    expect_code(apply(&fleet, (struct command){COMMAND_ACQUIRE, .acquire = endless}), OUTCOME_DONE);
    expect_code(apply(&fleet, (struct command){COMMAND_PUT_NOTIFIER, .put_notifier.schedule_id = slice_of("alerts")}),
                OUTCOME_DONE);
    assert_int_equal(ask(&fleet, 0), OUTCOME_DONE);
    expect_code(renew(&fleet, ids[0], fleet.tokens[0], PHASE_REBOOTING), OUTCOME_DONE);
    (void)fixture_grant(&fleet.f, (struct ask){.id = "alerts", .holder = hosts[0], .ttl_ms = MINUTE_MS});
    assert_false(renew(&fleet, ids[0], fleet.tokens[0], PHASE_REBOOTING)->grant.awaits_locks);
    fixture_close(&fleet.f);
}

static void a_host_that_does_not_return_fails_and_halts_the_job(void **state)
{
    (void)state;
    struct fleet fleet;
    open_fleet(&fleet, 3, (struct constraints){.parallel = 2, .halts = true});
    assert_int_equal(ask(&fleet, 0), OUTCOME_DONE);
    expect_code(renew(&fleet, ids[0], fleet.tokens[0], PHASE_REBOOTING), OUTCOME_DONE);
    beat(&fleet, 0, true);
    run(&fleet, 1, RUN_SUCCEEDED);
    fleet.f.now_ms += MINUTE_MS;
    assert_int_equal(ask(&fleet, 2), OUTCOME_HALTED);
    expect_firing_events("timetable, timetable, timetable, failed 0 unverified");
    reload(&fleet);
    fixture_close(&fleet.f);
}

static void a_request_with_a_sequence_waits_for_the_host_that_reboots(void **state)
{
    (void)state;
    struct fleet fleet;
    open_fleet(&fleet, 2, one_at_a_time);
    uint64_t other = take(&fleet, "other", 1);
    assert_int_equal(ask(&fleet, 0), OUTCOME_DONE);
    expect_code(renew(&fleet, "other@h1", other, PHASE_REBOOTING), OUTCOME_DONE);
    const struct renew_command renewal = {slice_of(ids[0]), fleet.tokens[0], .phase = PHASE_REBOOTING,
                                          .reboot.sequence = 1};
    const struct grant_view grant = apply(&fleet, (struct command){COMMAND_RENEW, .renew = renewal})->grant;
    assert_int_equal(grant.phase, PHASE_WAITING_TO_REBOOT);
    assert_int_equal(grant.reboot_obstacle.kind, REBOOT_AWAITS_REBOOTING_HOST);
    expect_text(grant.reboot_obstacle.name, hosts[1]);
    fixture_close(&fleet.f);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_host_that_stopped_after_its_turn_halts_the_next),
        cmocka_unit_test(failed_and_absent_hosts_count_together_and_once),
        cmocka_unit_test(a_resume_of_one_host_waives_the_halt_that_is_to_come),
        cmocka_unit_test(a_trigger_for_the_remaining_hosts_leaves_out_the_others),
        cmocka_unit_test(a_member_without_a_timetable_goes_last_too),
        cmocka_unit_test(stages_run_in_order_and_are_bounded),
        cmocka_unit_test(a_stage_waits_until_the_round_is_open_for_all),
        cmocka_unit_test(a_tolerated_canary_holds_the_later_stages_until_it_is_resumed),
        cmocka_unit_test(a_forced_trigger_keeps_the_stages_of_a_paused_job),
        cmocka_unit_test(the_remaining_hosts_wait_for_a_canary_that_is_still_running),
        cmocka_unit_test(a_canary_that_skips_after_a_decline_has_finished),
        cmocka_unit_test(a_request_cannot_lower_its_stage_or_tolerate_a_halt),
        cmocka_unit_test(a_changed_stage_makes_the_others_report_again),
        cmocka_unit_test(a_report_and_a_private_group_are_bounded),
        cmocka_unit_test(one_host_reboots_at_a_time_for_whatever_job),
        cmocka_unit_test(a_reboot_ignores_notifiers_and_locks_without_an_end),
        cmocka_unit_test(a_host_that_does_not_return_fails_and_halts_the_job),
        cmocka_unit_test(a_host_is_held_neither_by_its_own_fault_nor_by_that_of_a_later_stage),
        cmocka_unit_test(a_repeated_decline_replaces_only_the_message_of_its_own_trigger),
        cmocka_unit_test(a_request_with_a_sequence_waits_for_the_host_that_reboots),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
