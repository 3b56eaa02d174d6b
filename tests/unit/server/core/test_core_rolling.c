/* Rolling jobs at their limits, and the rules on which an operator relies most. The reference model covers the rest. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <stdio.h>

#include "firings.h"

/* Builds an acquire for the host's participant. Its strings are valid until the next call. */
static struct command member_ask(const char *host)
{
    static char id[32];
    static char key[32];
    static unsigned n_keys;
    (void)snprintf(id, sizeof id, "compact@%s", host);
    (void)snprintf(key, sizeof key, "key-%u", ++n_keys);
    return (struct command){.kind = COMMAND_ACQUIRE,
                            .acquire = {.schedule_id = slice_of(id),
                                        .holder = slice_of(host),
                                        .idempotency_key = slice_of(key),
                                        .has_ttl = true,
                                        .ttl_ms = MINUTE_MS,
                                        .has_constraints = true,
                                        .constraints = {.job = slice_of("compact"), .parallel = 1, .halts = true}}};
}

static const struct outcome *apply(struct fixture *f, struct command command)
{
    return fixture_apply(f, &command);
}

static void the_hosts_of_a_job_are_bounded(void **state)
{
    (void)state;
    struct fixture f;
    firings_open(&f);
    for (unsigned i = 0; i < LIMIT_JOB_HOSTS; i++) {
        char host[16];
        (void)snprintf(host, sizeof host, "h%u", i);
        const struct command command = member_ask(host);
        lock_table_apply(f.table, &f.context, &command, &f.outcome);
        expect_code(&f.outcome, i == 0 ? OUTCOME_DONE : OUTCOME_JOB_FULL);
    }
    expect_code(apply(&f, member_ask("more")), OUTCOME_CAPACITY);
    assert_string_equal(f.outcome.field, "hosts");
    expect_code(apply(&f, (struct command){.kind = COMMAND_FORGET_HOST, .forget_host = {slice_of("h1")}}),
                OUTCOME_DONE);
    expect_code(apply(&f, member_ask("more")), OUTCOME_JOB_FULL);
    fixture_close(&f);
}

static void the_parents_of_a_job_are_bounded(void **state)
{
    (void)state;
    struct constraints constraints = {.after = slice_of("1\n2\n3\n4\n5\n6\n7\n8\n9\n")};
    assert_int_equal(constraints.after.len, 2 * (LIMIT_PARENTS + 1));
    assert_string_equal(constraints_field_out_of_range(&constraints, slice_of("job"), slice_of("h1")), "after");
    constraints.after.len -= 2;
    assert_null(constraints_field_out_of_range(&constraints, slice_of("job"), slice_of("h1")));
}

static void a_halt_needs_no_room_and_is_never_forgotten(void **state)
{
    (void)state;
    struct fixture f;
    firings_open(&f);
    expect_code(apply(&f, member_ask("h1")), OUTCOME_DONE);
    f.no_growth = true;
    f.now_ms += MINUTE_MS;
    expect_code(apply(&f, member_ask("h2")), OUTCOME_CAPACITY);
    f.no_growth = false;
    expect_code(apply(&f, (struct command){.kind = COMMAND_FORGET_HOST, .forget_host = {slice_of("h1")}}),
                OUTCOME_DONE);
    f.now_ms += 2 * LIMIT_FORGET_MS;
    fixture_tick(&f);
    struct lock_table *loaded = table_copy(f.table);
    lock_table_close(f.table);
    f.table = loaded;
    assert_int_equal(apply(&f, member_ask("h2"))->code, OUTCOME_HALTED);
    expect_text(f.outcome.blocker.host, "h1");
    assert_int_equal(
        apply(&f, (struct command){.kind = COMMAND_RESUME, .resume.schedule_id = slice_of("compact")})->n_affected, 1);
    expect_code(apply(&f, member_ask("h2")), OUTCOME_DONE);
    fixture_close(&f);
}

/* Acquires as a child of "job" that depends on the parent's firing at `at_s`. */
static enum outcome_code ask_as_child(struct fixture *f, int64_t at_s)
{
    struct command command = member_ask("h1");
    struct parent_query query;
    command.acquire.constraints.after = slice_of("job\n");
    assert_true(lock_table_parents(f->table, &command.acquire, &query));
    command.acquire.parents = (struct parent_facts){query.hash, T0_S + at_s, {T0_S + at_s}};
    return apply(f, command)->code;
}

static void rerun(struct fixture *f, const char *key, int64_t at_s)
{
    char name[FIRING_NAME_BYTES];
    const struct trigger_command trigger = {slice_of("job"), slice_of(key), .rerun_of_s = T0_S + at_s};
    expect_code(apply(f, (struct command){.kind = COMMAND_TRIGGER, .trigger = trigger}), OUTCOME_DONE);
    (void)firing_name(&f->outcome.firing->record, name);
    struct command command = firings_acquire_command(f, (struct firing_ask){.occurrence = name});
    assert_int_equal(apply(f, command)->code, OUTCOME_RERUN_UNSUPPORTED);
    command.acquire.knows_reruns = true;
    assert_int_equal(apply(f, command)->notes.planned_s, T0_S + at_s);
    expect_code(fixture_release(f, "job", f->outcome.grant.token, RUN_SUCCEEDED), OUTCOME_DONE);
}

static void only_a_success_of_the_same_firing_releases_a_child(void **state)
{
    (void)state;
    struct fixture f;
    firings_open_with(&f, MINUTELY);
    firings_tick_at(&f, 0);
    firings_run(&f, 0, RUN_SUCCEEDED);
    firings_at(&f, 60);
    assert_int_equal(ask_as_child(&f, 60), OUTCOME_PARENT_PENDING);
    firings_tick_at(&f, 61);
    firings_run(&f, 60, RUN_FAILED);
    rerun(&f, "older", 0);
    assert_int_equal(ask_as_child(&f, 60), OUTCOME_PARENT_PENDING);
    rerun(&f, "same", 60);
    assert_int_equal(ask_as_child(&f, 60), OUTCOME_DONE);
    expect_code(&f.outcome, OUTCOME_DONE);
    fixture_close(&f);
}

static void a_stop_prevents_the_remaining_attempts_but_not_the_next_firing(void **state)
{
    (void)state;
    const struct command stop = {.kind = COMMAND_REVOKE,
                                 .revoke = {slice_of("job"), slice_of("ops"), slice_of("why"), .is_stop = true}};
    struct fixture f;
    firings_open_with(&f, (struct timetable_definition){.max_attempts = 3});
    firings_tick_at(&f, 30);
    uint64_t token = firings_grant(&f, (struct firing_ask){.at_s = 0});
    firings_tick_at(&f, 60);
    assert_int_equal(apply(&f, stop)->n_runs, 1);
    expect_code(fixture_release(&f, "job", token, RUN_FAILED), OUTCOME_DONE);
    expect_code(firings_acquire(&f, (struct firing_ask){.holder = "h2"}), OUTCOME_ATTEMPTS_EXHAUSTED);
    expect_ledger(&f, "60 open nobody_asked, 0 failed stopped");
    assert_int_equal(apply(&f, stop)->n_affected, 1);
    expect_ledger(&f, "60 missed cancelled, 0 failed stopped");
    fixture_close(&f);
}

static void forget_host(struct fixture *f, const char *host)
{
    expect_code(apply(f, (struct command){.kind = COMMAND_FORGET_HOST, .forget_host = {slice_of(host)}}), OUTCOME_DONE);
}

static void a_member_is_granted_only_to_its_host(void **state)
{
    (void)state;
    struct fixture f;
    firings_open(&f);
    uint64_t token = apply(&f, member_ask("h1"))->grant.token;
    expect_code(fixture_release(&f, "compact@h1", token, RUN_SUCCEEDED), OUTCOME_DONE);
    expect_code(fixture_acquire(&f, (struct ask){.id = "compact@h1", .holder = "h2", .ttl_ms = MINUTE_MS}),
                OUTCOME_INVALID_FIELD);
    assert_string_equal(f.outcome.field, "holder");
    expect_code(fixture_acquire(&f, (struct ask){.id = "compact@h1", .holder = "h1", .ttl_ms = MINUTE_MS}),
                OUTCOME_DONE);
    fixture_close(&f);
}

static void a_member_that_leaves_keeps_its_slot_until_its_run_ends(void **state)
{
    (void)state;
    const struct ask plain = {.id = "compact", .holder = "h2", .ttl_ms = MINUTE_MS};
    struct fixture f;
    firings_open(&f);
    uint64_t token = apply(&f, member_ask("h1"))->grant.token;
    forget_host(&f, "h1");
    expect_code(fixture_acquire(&f, plain), OUTCOME_JOB_FULL);
    expect_code(fixture_release(&f, "compact@h1", token, RUN_SUCCEEDED), OUTCOME_DONE);
    expect_code(fixture_acquire(&f, plain), OUTCOME_DONE);
    fixture_close(&f);
}

static void declare_member(struct fixture *f)
{
    struct command put = firings_put_command(f, "h9", (struct declaration){.definition = every(MINUTELY)});
    put.put_timetable.schedule_id = slice_of("job@h9");
    put.put_timetable.has_constraints = true;
    put.put_timetable.constraints = (struct constraints){.job = slice_of("job"), .parallel = 1};
    expect_code(apply(f, put), OUTCOME_DONE);
}

static void a_forgotten_member_blocks_no_child_of_a_job_that_now_runs_on_one_host(void **state)
{
    (void)state;
    struct fixture f;
    firings_open_with(&f, MINUTELY);
    declare_member(&f);
    forget_host(&f, "h9");
    struct command put = firings_put_command(&f, "h1", (struct declaration){.definition = every(MINUTELY)});
    put.put_timetable.has_constraints = true;
    assert_false(lock_table_put_is_unchanged(f.table, &put.put_timetable, firings_wall_ms(&f), &f.outcome));
    expect_code(apply(&f, put), OUTCOME_DONE);
    firings_tick_at(&f, 0);
    firings_run(&f, 0, RUN_SUCCEEDED);
    assert_int_equal(ask_as_child(&f, 0), OUTCOME_DONE);

    const struct agent_report report = {
        .version = slice_of("1"), .forget_after_ms = HOUR_MS, .jobs = slice_of("job\n"), .cannot_start = slice_of("")};
    const struct heartbeat_command heartbeat = {.host = slice_of("h1"), .agent = slice_of("a"), .report = report};
    expect_code(apply(&f, (struct command){.kind = COMMAND_HEARTBEAT, .heartbeat = heartbeat}), OUTCOME_DONE);
    declare_member(&f);
    assert_int_equal(ask_as_child(&f, 0), OUTCOME_PARENT_PENDING);
    forget_host(&f, "h9");
    /* The parent check passes now, and the child's first grant still holds the lock. */
    assert_int_equal(ask_as_child(&f, 0), OUTCOME_LOCK_HELD);
    fixture_close(&f);
}

static void a_purge_removes_a_rolling_job_that_has_lost_all_hosts(void **state)
{
    (void)state;
    struct fixture f;
    firings_open(&f);
    declare_member(&f);
    forget_host(&f, "h9");
    assert_int_equal(fixture_count(&f).timetables, 1);
    expect_code(apply(&f, (struct command){.kind = COMMAND_PURGE_SCHEDULE, .purge_schedule = {slice_of("job")}}),
                OUTCOME_DONE);
    assert_int_equal(fixture_count(&f).timetables, 0);
    fixture_close(&f);
}

static const struct outcome *ask_without_halts(struct fixture *f, const char *host, const char *occurrence)
{
    struct command command = member_ask(host);
    command.acquire.constraints.halts = false;
    command.acquire.occurrence = slice_of(occurrence);
    return apply(f, command);
}

static void a_stop_prevents_the_running_firing_on_hosts_that_have_no_record_of_it(void **state)
{
    (void)state;
    const struct command stop = {.kind = COMMAND_REVOKE,
                                 .revoke = {slice_of("compact"), slice_of("ops"), slice_of("why"), .is_stop = true}};
    struct fixture f;
    firings_open(&f);
    uint64_t token = ask_without_halts(&f, "h2", "monday")->grant.token;
    expect_code(ask_without_halts(&f, "h1", "monday"), OUTCOME_JOB_FULL);
    expect_text(apply(&f, stop)->runs[0].holder, "h2");
    expect_code(fixture_release(&f, "compact@h2", token, RUN_FAILED), OUTCOME_DONE);
    expect_code(ask_without_halts(&f, "h1", "monday"), OUTCOME_ATTEMPTS_EXHAUSTED);
    expect_code(ask_without_halts(&f, "h1", "tuesday"), OUTCOME_DONE);
    fixture_close(&f);
}

static void the_record_of_a_parent_overrides_a_range_that_ends_at_it(void **state)
{
    (void)state;
    struct fixture f;
    int64_t instants_s[LIMIT_TICK_INSTANTS];
    firings_open_with(&f, MINUTELY);
    firings_at(&f, 120);
    struct command skip = firings_acquire_command(&f, (struct firing_ask){.at_s = 120});
    skip.acquire.decline = FIRING_REASON_SKIPPED;
    expect_code(apply(&f, skip), OUTCOME_DECLINED);
    struct command gap = firings_tick_command(&f, instants_s);
    gap.tick.n_instants = 0;
    gap.tick.gap_count = 3;
    gap.tick.gap_first_s = T0_S;
    gap.tick.gap_last_s = T0_S + 120;
    expect_code(apply(&f, gap), OUTCOME_DONE);
    expect_ledger(&f, "120 open skipped, 0..120 missed nobody_asked x2");
    assert_int_equal(ask_as_child(&f, 120), OUTCOME_PARENT_SKIPPED);
    fixture_close(&f);
}

static struct command wide_ask(unsigned host_number, uint32_t parallel)
{
    static char host[16];
    (void)snprintf(host, sizeof host, "m%u", host_number);
    struct command command = member_ask(host);
    command.acquire.constraints.parallel = parallel;
    return command;
}

static void allow_plain_holders(struct fixture *f, unsigned n)
{
    fixture_join(f, "compact", nullptr, n);
    for (unsigned i = 0; i < n; i++) {
        char holder[16];
        (void)snprintf(holder, sizeof holder, "p%u", i);
        (void)fixture_grant(f, (struct ask){.id = "compact", .holder = holder, .ttl_ms = MINUTE_MS});
    }
}

static void a_refusal_and_a_stop_name_a_bounded_number_of_holders(void **state)
{
    (void)state;
    struct fixture f;
    firings_open(&f);
    allow_plain_holders(&f, LIMIT_SLOTS);
    expect_code(apply(&f, wide_ask(1, LIMIT_SLOTS + 1)), OUTCOME_DONE);
    assert_int_equal(apply(&f, wide_ask(2, LIMIT_SLOTS + 1))->n_holders, LIMIT_GROUP_HOLDERS);
    const struct revoke_command stop = {slice_of("compact"), slice_of("ops"), slice_of("why"), .is_stop = true};
    assert_int_equal(apply(&f, (struct command){COMMAND_REVOKE, .revoke = stop})->n_runs, LIMIT_SLOTS);
    fixture_close(&f);
}

static void a_halt_of_the_plain_job_keeps_its_first_holder(void **state)
{
    (void)state;
    struct fixture f;
    firings_open(&f);
    uint64_t token = apply(&f, wide_ask(1, PARALLEL_ALL))->grant.token;
    allow_plain_holders(&f, 2);
    expect_code(fixture_release(&f, "compact", token + 1, RUN_FAILED), OUTCOME_DONE);
    expect_code(fixture_release(&f, "compact", token + 2, RUN_FAILED), OUTCOME_DONE);
    expect_text(apply(&f, wide_ask(2, PARALLEL_ALL))->blocker.host, "p0");
    fixture_close(&f);
}

static void a_halted_member_stays_although_nobody_asks_for_its_firings(void **state)
{
    (void)state;
    struct fixture f;
    int64_t instants_s[LIMIT_TICK_INSTANTS];
    firings_open(&f);
    struct command put = firings_put_command(
        &f, "h1", (struct declaration){.definition = every((struct timetable_definition){.every_ms = 24 * HOUR_MS})});
    put.put_timetable.schedule_id = slice_of("compact@h1");
    expect_code(apply(&f, put), OUTCOME_DONE);
    expect_code(apply(&f, member_ask("h1")), OUTCOME_DONE);
    for (int64_t s = 0; s < 2 * (int64_t)LIMIT_FORGET_MS / 1000; s += DAY_S) {
        firings_at(&f, s);
        (void)apply(&f, firings_tick_command_of(&f, slice_of("compact@h1"), instants_s));
    }
    assert_int_equal(apply(&f, member_ask("h2"))->code, OUTCOME_HALTED);
    fixture_close(&f);
}

static void a_member_inherits_no_group_from_another_declarer(void **state)
{
    (void)state;
    struct fixture f;
    firings_open(&f);
    struct command put = firings_put_command(&f, "h2", (struct declaration){.definition = every(MINUTELY)});
    put.put_timetable.schedule_id = slice_of("compact@h1");
    put.put_timetable.has_constraints = true;
    put.put_timetable.constraints.group = slice_of("group");
    expect_code(apply(&f, put), OUTCOME_DONE);
    assert_int_equal(fixture_count(&f).groups, 1);
    expect_code(apply(&f, member_ask("h1")), OUTCOME_DONE);
    assert_int_equal(fixture_count(&f).groups, 0);
    fixture_close(&f);
}

static void no_parent_has_a_firing_outside_the_range_of_ledgers(void **state)
{
    (void)state;
    struct fixture f;
    static const char *const instants[] = {"1969-01-01T00:00:00Z", "9999-12-31T23:59:59-23:00"};
    firings_open_with(&f, MINUTELY);
    assert_int_equal(ask_as_child(&f, -T0_S - 1), OUTCOME_PARENT_PENDING);
    assert_int_equal(ask_as_child(&f, FIRING_NEVER_S), OUTCOME_PARENT_PENDING);
    for (size_t i = 0; i < 2; i++) {
        struct parent_query query;
        struct command command = member_ask("h1");
        command.acquire.constraints.after = slice_of("job\n");
        command.acquire.occurrence = slice_of(instants[i]);
        assert_true(lock_table_parents(f.table, &command.acquire, &query));
        assert_int_equal(query.at_s, 0);
    }
    fixture_close(&f);
}

static void decline_after_grant(struct fixture *f, uint64_t token, enum firing_reason reason)
{
    expect_code(firings_report(f, token, RUN_ABANDONED, (struct run_report){slice_of("why"), .failure = reason}),
                OUTCOME_DONE);
}

static void expect_skipped_and_paused_parent(uint32_t rules_version, enum outcome_code code)
{
    struct fixture f;
    struct parent_query query;
    firings_open_under(&f, rules_version, MINUTELY);
    firings_tick_at(&f, 0);
    decline_after_grant(&f, firings_grant(&f, (struct firing_ask){0}), FIRING_REASON_SKIPPED);
    firings_tick_at(&f, 62);
    (void)fixture_put_freeze(&f, "job", HOUR_MS);
    expect_code(firings_acquire(&f, (struct firing_ask){.at_s = 60}), OUTCOME_FROZEN);
    firings_tick_at(&f, 122);
    struct command command = member_ask("h1");
    command.acquire.constraints.after = slice_of("job\njob\n");
    assert_true(lock_table_parents(f.table, &command.acquire, &query));
    command.acquire.parents = (struct parent_facts){query.hash, T0_S + 60, {T0_S, T0_S + 60}};
    assert_int_equal(apply(&f, command)->code, code);
    fixture_close(&f);
}

static void a_paused_parent_gives_the_reason_even_behind_a_skipped_one(void **state)
{
    (void)state;
    expect_skipped_and_paused_parent(RULES_VERSION_PAUSED_PARENTS - 1, OUTCOME_PARENT_SKIPPED);
    expect_skipped_and_paused_parent(RULES_VERSION_PAUSED_PARENTS, OUTCOME_PARENT_FROZEN);
}

static void a_decline_is_recorded_after_the_timetable_is_deleted(void **state)
{
    (void)state;
    struct fixture f;
    firings_open_with(&f, MINUTELY);
    firings_tick_at(&f, 0);
    uint64_t token = firings_grant(&f, (struct firing_ask){0});
    expect_code(firings_delete(&f, nullptr, true), OUTCOME_DONE);
    decline_after_grant(&f, token, FIRING_REASON_DECLINED);
    expect_ledger(&f, "0 missed declined");
    fixture_close(&f);
}

static void a_stop_keeps_the_holder_of_an_attempt_whose_run_is_forgotten(void **state)
{
    (void)state;
    struct fixture f;
    const struct revoke_command stop = {slice_of("job"), slice_of("ops"), slice_of("why"), .is_stop = true};
    firings_open_with(&f, (struct timetable_definition){.max_attempts = 2});
    firings_tick_at(&f, 0);
    firings_run(&f, 0, RUN_FAILED);
    fixture_run_strings(&f, (struct span){1, LIMIT_RUNS_PER_SCHEDULE}, RUN_FAILED);
    (void)apply(&f, (struct command){COMMAND_REVOKE, .revoke = stop});
    expect_ledger(&f, "0 failed stopped");
    expect_text(firings_record(&f, 0).record.holder, "h1");
    fixture_close(&f);
}

static void the_late_success_of_a_forgotten_run_counts_for_its_job(void **state)
{
    (void)state;
    struct fixture f;
    struct policy_view view;
    firings_open(&f);
    expect_code(fixture_put(&f, "compact", policy_default()), OUTCOME_DONE);
    struct command command = member_ask("h1");
    command.acquire.occurrence = slice_of("first");
    expect_code(apply(&f, command), OUTCOME_DONE);
    uint64_t token = f.outcome.grant.token;
    for (unsigned i = 0; i <= LIMIT_RUNS_PER_SCHEDULE; i++) {
        f.now_ms += MINUTE_MS;
        expect_code(apply(&f, member_ask("h1")), OUTCOME_DONE);
    }
    static struct run_view runs[LIMIT_RUNS_PER_SCHEDULE + LIMIT_SLOTS];
    size_t n_runs = lock_table_runs(f.table, slice_of("compact@h1"), _Countof(runs), runs);
    assert_true(n_runs > 0 && runs[n_runs - 1].token > token);
    expect_code(fixture_release(&f, "compact@h1", token, RUN_SUCCEEDED), OUTCOME_LOCK_LOST);
    assert_true(lock_table_policy(f.table, slice_of("compact"), &view));
    assert_int_equal(view.last_success_wall_ms, f.context.wall_ms);
    fixture_close(&f);
}

static void a_refusal_after_the_window_or_far_ahead_makes_no_record(void **state)
{
    (void)state;
    struct fixture f;
    firings_open_with(&f, MINUTELY);
    (void)fixture_put_freeze(&f, "job", HOUR_MS);
    firings_at(&f, 100);
    expect_code(firings_acquire(&f, (struct firing_ask){0}), OUTCOME_FROZEN);
    expect_code(firings_acquire(&f, (struct firing_ask){.at_s = DAY_S}), OUTCOME_FROZEN);
    expect_ledger(&f, "");
    fixture_close(&f);
}

static void refusals_open_a_bounded_number_of_records(void **state)
{
    (void)state;
    struct fixture f;
    firings_open_with(&f, (struct timetable_definition){.window_ms = 24 * HOUR_MS});
    firings_at(&f, 7200);
    (void)fixture_put_freeze(&f, "job", HOUR_MS);
    for (int64_t i = 0; i <= LIMIT_OPEN_FIRINGS; i++) {
        expect_code(firings_acquire(&f, (struct firing_ask){.at_s = 60 * i}), OUTCOME_FROZEN);
    }
    assert_int_equal(firings_count(&f), LIMIT_OPEN_FIRINGS);
    fixture_close(&f);
}

static const struct outcome *ask_in_group(struct fixture *f, const char *id, const char *job, const char *group)
{
    struct command command = member_ask("");
    command.acquire.schedule_id = slice_of(id);
    command.acquire.holder = participant_host(slice_of(id), slice_of(job));
    command.acquire.constraints.job = slice_of(job);
    command.acquire.constraints.group = slice_of(group);
    return apply(f, command);
}

/* "a@b@h2" is the job "a@b" on "h2", and not the job "a" on "b@h2". */
static void an_absent_member_of_another_job_excuses_no_halt(void **state)
{
    (void)state;
    struct fixture f;
    firings_open(&f);
    expect_code(fixture_release(&f, "a@h1", ask_in_group(&f, "a@h1", "a", "g")->grant.token, RUN_FAILED), OUTCOME_DONE);
    expect_code(ask_in_group(&f, "a@b@h2", "a@b", nullptr), OUTCOME_DONE);
    const struct agent_report report = {slice_of("1"), HOUR_MS, slice_of("a@b@h2\n"), .cannot_start = slice_of("")};
    const struct heartbeat_command last = {slice_of("h2"), slice_of("agent"), .report = report, .is_stopping = true};
    expect_code(apply(&f, (struct command){COMMAND_HEARTBEAT, .heartbeat = last}), OUTCOME_DONE);
    assert_int_equal(ask_in_group(&f, "c@b@h2", "c", "g")->code, OUTCOME_HALTED);
    fixture_close(&f);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_hosts_of_a_job_are_bounded),
        cmocka_unit_test(the_parents_of_a_job_are_bounded),
        cmocka_unit_test(a_halt_needs_no_room_and_is_never_forgotten),
        cmocka_unit_test(only_a_success_of_the_same_firing_releases_a_child),
        cmocka_unit_test(a_stop_prevents_the_remaining_attempts_but_not_the_next_firing),
        cmocka_unit_test(a_member_is_granted_only_to_its_host),
        cmocka_unit_test(a_member_that_leaves_keeps_its_slot_until_its_run_ends),
        cmocka_unit_test(a_forgotten_member_blocks_no_child_of_a_job_that_now_runs_on_one_host),
        cmocka_unit_test(a_purge_removes_a_rolling_job_that_has_lost_all_hosts),
        cmocka_unit_test(a_stop_prevents_the_running_firing_on_hosts_that_have_no_record_of_it),
        cmocka_unit_test(the_record_of_a_parent_overrides_a_range_that_ends_at_it),
        cmocka_unit_test(a_refusal_and_a_stop_name_a_bounded_number_of_holders),
        cmocka_unit_test(a_halt_of_the_plain_job_keeps_its_first_holder),
        cmocka_unit_test(a_halted_member_stays_although_nobody_asks_for_its_firings),
        cmocka_unit_test(a_member_inherits_no_group_from_another_declarer),
        cmocka_unit_test(no_parent_has_a_firing_outside_the_range_of_ledgers),
        cmocka_unit_test(a_paused_parent_gives_the_reason_even_behind_a_skipped_one),
        cmocka_unit_test(a_decline_is_recorded_after_the_timetable_is_deleted),
        cmocka_unit_test(a_stop_keeps_the_holder_of_an_attempt_whose_run_is_forgotten),
        cmocka_unit_test(the_late_success_of_a_forgotten_run_counts_for_its_job),
        cmocka_unit_test(a_refusal_after_the_window_or_far_ahead_makes_no_record),
        cmocka_unit_test(refusals_open_a_bounded_number_of_records),
        cmocka_unit_test(an_absent_member_of_another_job_excuses_no_halt),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
