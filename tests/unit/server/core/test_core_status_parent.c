/* Which parent keeps a child from starting, and what status knows about that parent. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <stdio.h>

#include "core/status/derive.h"
#include "status_fixture.h"

static int64_t last_instant_s(void *arg, const struct timetable_definition *definition, int64_t at_s)
{
    (void)arg, (void)at_s;
    assert_int_equal(definition->every_ms, HOUR_MS);
    return T0_S;
}

static struct blocking_parent find(struct fixture *f, const struct permit *permit, const char *after)
{
    const struct parent_search search = {.permit = permit, .now = now_of(f), .last_instant_s = last_instant_s};
    struct job_status child = {.constraints.after = slice_of(after)};
    status_find_parent(f->table, &search, &child);
    return child.cause.parent;
}

static void only_a_direct_parent_is_named(void **state)
{
    (void)state;
    struct fixture f;
    const struct slice prefix = slice_of("c");
    firings_open(&f);
    firings_add_job(&f, "a", HOURLY, slice_of("b\n"));
    expect_text(find(&f, nullptr, "a\n").id, "a");
    assert_false(find(&f, nullptr, "a\n").is_hidden);
    assert_true(find(&f, &(struct permit){.prefixes = &prefix, .n_prefixes = 1}, "a\n").is_hidden);
    fixture_close(&f);
}

static void only_a_rolling_parent_that_has_fired_has_a_round(void **state)
{
    (void)state;
    struct fixture f;
    open_rolling(&f, false);
    assert_false(find(&f, nullptr, "job\n").has_round);
    tick_all_at(&f, 0);
    assert_true(find(&f, nullptr, "job\n").has_round);
    assert_false(find(&f, nullptr, "unknown\n").has_round);
    fixture_close(&f);
}

static void a_rerun_ends_a_round_only_if_it_is_of_an_older_firing(void **state)
{
    (void)state;
    for (int64_t rerun_of_s = -3600; rerun_of_s <= 0; rerun_of_s += 3600) {
        struct fixture f;
        open_rolling(&f, false);
        tick_all_at(&f, 0);
        member_run(&f, "h1", RUN_FAILED);
        const struct trigger_command rerun = {slice_of("job@h1"), slice_of("key"), .rerun_of_s = T0_S + rerun_of_s};
        expect_code(fixture_apply(&f, &(struct command){COMMAND_TRIGGER, .trigger = rerun}), OUTCOME_DONE);
        char name[FIRING_NAME_BYTES];
        (void)firing_name(&f.outcome.firing->record, name);
        struct command request = firings_acquire_command(&f, (struct firing_ask){.occurrence = name});
        request.acquire.schedule_id = slice_of("job@h1");
        request.acquire.knows_reruns = true;
        expect_code(fixture_apply(&f, &request), OUTCOME_DONE);
        expect_code(fixture_release(&f, "job@h1", f.outcome.grant.token, RUN_SUCCEEDED), OUTCOME_DONE);
        assert_int_equal(find(&f, nullptr, "job\n").has_round, rerun_of_s == 0);
        fixture_close(&f);
    }
}

/* ---- parents that are running or waiting ---- */

static const struct constraints all_at_once = {.parallel = PARALLEL_ALL};

static struct blocking_parent find_job(struct fixture *f)
{
    return find(f, nullptr, "job\n");
}

static void trigger(struct fixture *f, const char *id)
{
    const struct trigger_command command = {.schedule_id = slice_of(id), .idempotency_key = slice_of("key")};
    expect_code(fixture_apply(f, &(struct command){COMMAND_TRIGGER, .trigger = command}), OUTCOME_DONE);
}

static void a_parent_that_has_succeeded_is_left_out(void **state)
{
    (void)state;
    struct fixture f;
    firings_open_with(&f, HOURLY);
    firings_tick_at(&f, 0);
    firings_run(&f, 0, RUN_SUCCEEDED);
    expect_text(find(&f, nullptr, "job\na\n").id, "a");
    fixture_close(&f);
}

static void a_running_parent_is_named_only_if_no_other_blocks(void **state)
{
    (void)state;
    struct fixture f;
    firings_open_with(&f, HOURLY);
    firings_tick_at(&f, 0);
    (void)firings_grant(&f, (struct firing_ask){0});
    assert_true(find_job(&f).pending.is_running);
    expect_text(find(&f, nullptr, "job\na\n").id, "a");
    fixture_close(&f);
}

static void a_rolling_parent_has_the_problem_of_any_host(void **state)
{
    (void)state;
    struct fixture f;
    open_rolling(&f, true);
    tick_all_at(&f, 0);
    assert_false(find_job(&f).has_problem);
    member_run(&f, "h1", RUN_FAILED);
    assert_true(find_job(&f).has_problem);
    expect_code(fixture_put_freeze(&f, "job", HOUR_MS), OUTCOME_DONE);
    assert_true(find_job(&f).has_problem);
    fixture_close(&f);
}

static void an_idle_parent_is_named_only_to_a_token_that_covers_it(void **state)
{
    (void)state;
    struct fixture f;
    const struct slice prefix = slice_of("job");
    firings_open(&f);
    firings_add_job(&f, "a", HOURLY, slice_of(nullptr));
    firings_add_job(&f, "job", HOURLY, slice_of("a\n"));
    tick_all_at(&f, 0);
    struct command request = firings_acquire_command(&f, (struct firing_ask){0});
    struct parent_query query;
    assert_true(lock_table_parents(f.table, &request.acquire, &query));
    request.acquire.parents = (struct parent_facts){query.hash, T0_S, {T0_S}};
    expect_code(fixture_apply(&f, &request), OUTCOME_PARENT_PENDING);
    struct parent_search search = {.permit = &(struct permit){.prefixes = &prefix, .n_prefixes = 1},
                                   .now = now_of(&f),
                                   .last_instant_s = last_instant_s};
    struct job_status child = {.id = slice_of("job"), .constraints.after = slice_of("a\n")};
    status_find_idle_parent(f.table, &search, &child);
    expect_text(child.cause.parent.id, nullptr);
    search.permit = nullptr;
    status_find_idle_parent(f.table, &search, &child);
    expect_text(child.cause.parent.id, "a");
    fixture_close(&f);
}

/* ---- pauses and drains ---- */

static void the_pause_of_a_drained_host_does_not_hold_a_parent(void **state)
{
    (void)state;
    struct fixture f;
    open_rolling(&f, false);
    expect_code(fixture_put_freeze(&f, "job@h1", HOUR_MS), OUTCOME_DONE);
    expect_code(fixture_put_freeze(&f, "job@h2", HOUR_MS), OUTCOME_DONE);
    expect_text(find_job(&f).hold.scope, "job@h1");
    drain(&f, "h1");
    expect_text(find_job(&f).hold.scope, "job@h2");
    fixture_close(&f);
}

static void the_pause_of_one_host_does_not_hold_a_running_parent(void **state)
{
    (void)state;
    struct fixture f;
    open_rolling(&f, false);
    tick_all_at(&f, 0);
    expect_code(fixture_put_freeze(&f, "job@h2", HOUR_MS), OUTCOME_DONE);
    expect_code(member_ask(&f, "h1", FIRING_REASON_NONE), OUTCOME_DONE);
    uint64_t token = f.outcome.grant.token;
    drain(&f, "h1");
    expect_text(find_job(&f).held_host, nullptr);
    expect_code(fixture_release(&f, "job@h1", token, RUN_FAILED), OUTCOME_DONE);
    expect_text(find_job(&f).held_host, "h2");
    fixture_close(&f);
}

static void from_version_12_a_paused_host_does_not_hold_a_parent_that_has_another(void **state)
{
    (void)state;
    for (uint32_t version = 11; version <= 12; version++) {
        struct fixture f;
        firings_open_version(&f, version);
        join(&f, "h1", false);
        join(&f, "h2", false);
        expect_code(fixture_put_freeze(&f, "job@h1", HOUR_MS), OUTCOME_DONE);
        expect_text(find_job(&f).held_host, version == 12 ? nullptr : "h1");
        fixture_close(&f);
    }
}

static const struct outcome *ask_as_child(struct fixture *f)
{
    struct parent_query query;
    struct command request = firings_acquire_command(f, (struct firing_ask){0});
    request.acquire.schedule_id = slice_of("child");
    assert_true(lock_table_parents(f->table, &request.acquire, &query));
    request.acquire.parents = (struct parent_facts){query.hash, T0_S, {T0_S}};
    return fixture_apply(f, &request);
}

/* One host was refused for a pause of the whole job. The other was paused alone, and is resumed. */
static void a_child_waits_for_a_resumed_host_whatever_its_name(void **state)
{
    (void)state;
    static const char *const hosts[] = {"h1", "h2"};
    for (size_t resumed = 0; resumed < 2; resumed++) {
        struct fixture f;
        open_rolling(&f, false);
        firings_add_job(&f, "child", HOURLY, slice_of("job\n"));
        expect_code(fixture_put_freeze(&f, member_id(hosts[resumed], ""), HOUR_MS), OUTCOME_DONE);
        tick_all_at(&f, 0);
        expect_code(fixture_put_freeze(&f, "job", HOUR_MS), OUTCOME_DONE);
        expect_code(member_ask(&f, hosts[1 - resumed], FIRING_REASON_NONE), OUTCOME_FROZEN);
        expect_code(fixture_delete_freeze(&f, "job"), OUTCOME_DONE);
        expect_code(ask_as_child(&f), OUTCOME_PARENT_FROZEN);
        expect_code(fixture_delete_freeze(&f, member_id(hosts[resumed], "")), OUTCOME_DONE);
        expect_code(ask_as_child(&f), OUTCOME_PARENT_PENDING);
        fixture_close(&f);
    }
}

static void a_child_waits_while_a_paused_host_holds_another_lock(void **state)
{
    (void)state;
    struct fixture f;
    open_rolling(&f, false);
    firings_add_job(&f, "child", HOURLY, slice_of("job\n"));
    firings_at(&f, -10);
    struct command bare = firings_acquire_command(&f, (struct firing_ask){.holder = "h2", .is_bare = true});
    bare.acquire.schedule_id = slice_of("job@h2");
    expect_code(fixture_apply(&f, &bare), OUTCOME_DONE);
    expect_code(fixture_put_freeze(&f, "job", HOUR_MS), OUTCOME_DONE);
    tick_all_at(&f, 0);
    expect_code(fixture_delete_freeze(&f, "job"), OUTCOME_DONE);
    expect_code(ask_as_child(&f), OUTCOME_PARENT_FROZEN);
    expect_code(fixture_put_freeze(&f, "job@h2", HOUR_MS), OUTCOME_DONE);
    expect_code(ask_as_child(&f), OUTCOME_PARENT_PENDING);
    fixture_close(&f);
}

/* ---- parents with more than STEP_SCHEDULES hosts ---- */

/* These names sort before "h1". The string is valid until the next call. */
static const char *early_host(unsigned i)
{
    static char name[16];
    (void)snprintf(name, sizeof name, "a%u", i);
    return name;
}

/* Opens a rolling job in which `n` hosts come before h1. */
static void open_with_early_hosts(struct fixture *f, unsigned n, struct constraints constraints)
{
    firings_open(f);
    for (unsigned i = 0; i <= n; i++) {
        declare_member(f, i < n ? early_host(i) : "h1", constraints, (struct declaration){.definition = every(HOURLY)});
    }
}

/* The searches read at most STEP_SCHEDULES hosts, to limit the time of one request. They miss a fact that only a later host shows. */
static void the_searches_for_a_waiting_and_a_paused_host_are_bounded(void **state)
{
    (void)state;
    for (unsigned n = STEP_SCHEDULES - 1; n <= STEP_SCHEDULES; n++) {
        struct fixture f;
        open_with_early_hosts(&f, n, all_at_once);
        trigger(&f, "job@h1");
        assert_int_equal(find_job(&f).pending.is_waiting, n < STEP_SCHEDULES);
        tick_all_at(&f, 0);
        expect_code(member_ask(&f, "h1", FIRING_REASON_NONE), OUTCOME_DONE);
        expect_code(fixture_release(&f, "job@h1", f.outcome.grant.token, RUN_FAILED), OUTCOME_DONE);
        expect_code(fixture_put_freeze(&f, "job@h1", HOUR_MS), OUTCOME_DONE);
        expect_text(find_job(&f).held_host, n < STEP_SCHEDULES ? "h1" : nullptr);
        fixture_close(&f);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(only_a_direct_parent_is_named),
        cmocka_unit_test(only_a_rolling_parent_that_has_fired_has_a_round),
        cmocka_unit_test(a_rerun_ends_a_round_only_if_it_is_of_an_older_firing),
        cmocka_unit_test(a_parent_that_has_succeeded_is_left_out),
        cmocka_unit_test(a_running_parent_is_named_only_if_no_other_blocks),
        cmocka_unit_test(a_rolling_parent_has_the_problem_of_any_host),
        cmocka_unit_test(an_idle_parent_is_named_only_to_a_token_that_covers_it),
        cmocka_unit_test(the_pause_of_a_drained_host_does_not_hold_a_parent),
        cmocka_unit_test(the_pause_of_one_host_does_not_hold_a_running_parent),
        cmocka_unit_test(from_version_12_a_paused_host_does_not_hold_a_parent_that_has_another),
        cmocka_unit_test(a_child_waits_for_a_resumed_host_whatever_its_name),
        cmocka_unit_test(a_child_waits_while_a_paused_host_holds_another_lock),
        cmocka_unit_test(the_searches_for_a_waiting_and_a_paused_host_are_bounded),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
