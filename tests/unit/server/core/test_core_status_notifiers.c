/* Notifier faults, which are derived from the report at the end of a notifier's stored state. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <stdio.h>

#include "status_fixture.h"

#define OLD_REPORT "state\nreport 6 1000 0 "

static struct notifier_fault fault; /* the last one that was found */

static void keep_fault(void *arg, const struct notifier_fault *found)
{
    *(bool *)arg = true;
    fault = *found;
}

static bool has_fault(struct fixture *f)
{
    bool is_found = false;
    assert_true(status_visit_notifiers(f->table, slice_of(""), now_of(f), keep_fault, &is_found));
    return is_found;
}

static void put_state(struct fixture *f, uint64_t token, const char *text)
{
    const struct put_notifier_command command = {
        .schedule_id = slice_of("alerts"), .token = token, .state = slice_of(text)};
    expect_code(fixture_apply(f, &(struct command){COMMAND_PUT_NOTIFIER, .put_notifier = command}), OUTCOME_DONE);
}

/* Starts a notifier on h1, and returns the fencing token of its lock. */
static uint64_t start_notifier(struct fixture *f)
{
    put_state(f, 0, nullptr);
    return fixture_grant(f, (struct ask){.id = "alerts", .ttl_ms = MINUTE_MS});
}

static void a_malformed_report_does_not_count(void **state)
{
    (void)state;
    struct fixture f = {0};
    static const struct {
        const char *text;
        bool counts;
    } cases[] = {
        {OLD_REPORT, true},
        {"\nreport 6 1000 123456789012345 error", true},
        {"\nreport 6 1000 1234567890123456 error", false},
        {"\nreport 5 1000 0 ", false},
        {"\nreport 6 1000 0", false},
        {"\nreport 6 1000  ", false},
        {"\nreport 6 1000 0: ", false},
        {"\nreport 6 1000 1/ ", false},
        {"\nreport 6 x 0 ", false},
        {OLD_REPORT "\nmore", false},
        {"", false},
    };
    firings_open(&f);
    uint64_t token = start_notifier(&f);
    for (size_t i = 0; i < _Countof(cases); i++) {
        put_state(&f, token, cases[i].text);
        assert_int_equal(has_fault(&f), cases[i].counts);
    }
    fixture_close(&f);
}

static void a_report_has_at_most_512_bytes(void **state)
{
    (void)state;
    struct fixture f = {0};
    firings_open(&f);
    uint64_t token = start_notifier(&f);
    for (int len = 512; len <= 513; len++) {
        char text[600] = "";
        (void)snprintf(text, sizeof text, "state%-*s", len, "\nreport 6 1000 0 error");
        put_state(&f, token, text);
        assert_int_equal(has_fault(&f), len == 512);
    }
    fixture_close(&f);
}

static void a_report_with_an_impossible_time_is_a_fault_without_a_date(void **state)
{
    (void)state;
    struct fixture f = {0};
    const struct {
        long long wall_ms;
        long long undelivered_ms;
        int64_t since_wall_ms;
        bool is_fault;
        bool is_silent;
    } cases[] = {
        {wall_of(120), 0, 0, false, false},
        {wall_of(120) + 1, 0, 0, true, true},
        {wall_of(-120), 0, wall_of(-120), true, true},
        {wall_of(0), STATUS_UNDELIVERED_MS, wall_of(-300), true, false},
        {wall_of(0), wall_of(0) + 1, 0, true, false},
    };
    firings_open(&f);
    firings_at(&f, 0);
    uint64_t token = start_notifier(&f);
    for (size_t i = 0; i < _Countof(cases); i++) {
        char text[64] = "";
        (void)snprintf(text, sizeof text, "\nreport 6 %lld %lld ", cases[i].wall_ms, cases[i].undelivered_ms);
        put_state(&f, token, text);
        assert_int_equal(has_fault(&f), cases[i].is_fault);
        if (cases[i].is_fault) {
            assert_int_equal(fault.is_silent, cases[i].is_silent);
            assert_int_equal(fault.since_wall_ms, cases[i].since_wall_ms);
        }
    }
    fixture_close(&f);
}

static void a_notifier_may_be_silent_while_its_host_reboots(void **state)
{
    (void)state;
    struct fixture f = {0};
    open_rolling(&f, false);
    tick_all_at(&f, 0);
    put_state(&f, start_notifier(&f), OLD_REPORT);
    expect_code(member_ask(&f, "h1", FIRING_REASON_NONE), OUTCOME_DONE);
    const struct renew_command reboot = {slice_of("job@h1"), f.outcome.grant.token, .phase = PHASE_REBOOTING};
    assert_true(has_fault(&f));
    expect_text(fault.holder, "h1");
    expect_code(fixture_apply(&f, &(struct command){COMMAND_RENEW, .renew = reboot}), OUTCOME_DONE);
    assert_false(has_fault(&f));
    fixture_close(&f);
}

static void a_notifier_from_a_snapshot_without_runs_has_no_holder(void **state)
{
    (void)state;
    struct fixture f = {0};
    struct table_image numbers = {0};
    struct schedule_image image = {0};
    firings_open(&f);
    put_state(&f, 0, nullptr);
    struct lock_table_snapshot *snapshot = lock_table_take_snapshot(f.table);
    lock_table_snapshot_table(snapshot, &numbers);
    assert_true(lock_table_snapshot_next(snapshot, &image));
    image.notifier_state = slice_of(OLD_REPORT);
    struct fixture loaded = f;
    loaded.table = lock_table_open();
    assert_int_equal(lock_table_load_table(loaded.table, &numbers), ERROR_NONE);
    assert_int_equal(lock_table_load_schedule(loaded.table, &image), ERROR_NONE);
    assert_int_equal(lock_table_load_end(loaded.table), ERROR_NONE);
    lock_table_release_snapshot(f.table, snapshot);
    assert_true(has_fault(&loaded));
    expect_text(fault.holder, nullptr);
    lock_table_close(loaded.table);
    fixture_close(&f);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_malformed_report_does_not_count),
        cmocka_unit_test(a_report_has_at_most_512_bytes),
        cmocka_unit_test(a_report_with_an_impossible_time_is_a_fault_without_a_date),
        cmocka_unit_test(a_notifier_may_be_silent_while_its_host_reboots),
        cmocka_unit_test(a_notifier_from_a_snapshot_without_runs_has_no_holder),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
