/* Triggers that a host has skipped, or that wait for a drained host. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "firings.h"

#define MEMBER "job@h1"

static void open_rolling(struct fixture *f)
{
    firings_open(f);
    struct command put = firings_put_command(f, "h1", (struct declaration){.definition = every(MINUTELY)});
    put.put_timetable.schedule_id = slice_of(MEMBER);
    put.put_timetable.has_constraints = true;
    put.put_timetable.constraints = (struct constraints){.job = slice_of("job"), .parallel = 1};
    expect_code(fixture_apply(f, &put), OUTCOME_DONE);
}

static const struct outcome *trigger_and_ask(struct fixture *f, const char *id, char key, enum firing_reason decline)
{
    char name[FIRING_NAME_BYTES];
    expect_code(firings_trigger(f, (char[]){key, 0}), OUTCOME_DONE);
    (void)firing_name(&f->outcome.firing->record, name);
    struct command ask = firings_acquire_command(f, (struct firing_ask){.occurrence = name});
    ask.acquire.schedule_id = slice_of(id);
    ask.acquire.decline = decline;
    return fixture_apply(f, &ask);
}

static void expect_newest(struct fixture *f, const char *id, enum firing_state state, enum firing_reason reason)
{
    struct firing_view view;
    assert_int_equal(lock_table_firings(f->table, slice_of(id), 1, &view), 1);
    assert_int_equal(view.record.state, state);
    assert_int_equal(view.record.reason, reason);
}

static void stop_job(struct fixture *f)
{
    const struct revoke_command revoke = {slice_of("job"), slice_of("ops"), slice_of("why"), .is_stop = true};
    expect_code(fixture_apply(f, &(struct command){COMMAND_REVOKE, .revoke = revoke}), OUTCOME_DONE);
}

static void a_members_skip_closes_its_trigger(void **state)
{
    (void)state;
    struct fixture f;
    open_rolling(&f);
    for (unsigned i = 0; i <= LIMIT_TRIGGERS; i++) {
        expect_code(trigger_and_ask(&f, MEMBER, (char)('a' + i), FIRING_REASON_SKIPPED), OUTCOME_DECLINED);
        expect_newest(&f, MEMBER, FIRING_MISSED, FIRING_REASON_SKIPPED);
    }
    expect_code(trigger_and_ask(&f, MEMBER, 'z', FIRING_REASON_DECLINED), OUTCOME_DECLINED);
    expect_newest(&f, MEMBER, FIRING_OPEN, FIRING_REASON_DECLINED);
    fixture_close(&f);
}

static void a_members_skip_under_a_grant_closes_its_trigger(void **state)
{
    (void)state;
    struct fixture f;
    open_rolling(&f);
    const struct release_command release = {.schedule_id = slice_of(MEMBER),
                                            .token = trigger_and_ask(&f, MEMBER, 'a', FIRING_REASON_NONE)->grant.token,
                                            .has_outcome = true,
                                            .outcome = RUN_ABANDONED,
                                            .report.failure = FIRING_REASON_SKIPPED};
    expect_code(fixture_apply(&f, &(struct command){COMMAND_RELEASE, .release = release}), OUTCOME_DONE);
    expect_newest(&f, MEMBER, FIRING_MISSED, FIRING_REASON_SKIPPED);
    fixture_close(&f);
}

static void a_shared_trigger_stays_open_after_a_skip_and_a_stop_keeps_the_reason(void **state)
{
    (void)state;
    struct fixture f;
    firings_open_with(&f, MINUTELY);
    expect_code(trigger_and_ask(&f, "job", 'a', FIRING_REASON_SKIPPED), OUTCOME_DECLINED);
    expect_newest(&f, "job", FIRING_OPEN, FIRING_REASON_SKIPPED);
    stop_job(&f);
    expect_newest(&f, "job", FIRING_MISSED, FIRING_REASON_SKIPPED);
    fixture_close(&f);
}

static void a_stop_closes_a_drained_members_trigger_as_drained(void **state)
{
    (void)state;
    struct fixture f;
    open_rolling(&f);
    const struct put_drain_command drain = {slice_of("h1"), slice_of("ops"), slice_of("why"), 0};
    expect_code(fixture_apply(&f, &(struct command){COMMAND_PUT_DRAIN, .put_drain = drain}), OUTCOME_DONE);
    expect_code(firings_trigger(&f, "a"), OUTCOME_DONE);
    stop_job(&f);
    expect_newest(&f, MEMBER, FIRING_MISSED, FIRING_REASON_DRAINED);
    fixture_close(&f);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_members_skip_closes_its_trigger),
        cmocka_unit_test(a_members_skip_under_a_grant_closes_its_trigger),
        cmocka_unit_test(a_shared_trigger_stays_open_after_a_skip_and_a_stop_keeps_the_reason),
        cmocka_unit_test(a_stop_closes_a_drained_members_trigger_as_drained),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
