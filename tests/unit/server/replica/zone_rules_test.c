/* A firing keeps its identity when an update of the time zone database moves it to another instant. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "firings.h"

/* One node, and its zone "Here". */
struct rig {
    char directory[32];
    char path[48];
    struct cluster cluster;
    struct node *node;
};

static void link_zone(struct rig *rig, const char *name)
{
    char target[64];
    (void)snprintf(target, sizeof target, "/usr/share/zoneinfo/%s", name);
    (void)unlink(rig->path);
    assert_int_equal(symlink(target, rig->path), 0);
}

static void update_zone(struct rig *rig, const char *name)
{
    link_zone(rig, name);
    cluster_run(&rig->cluster, 62000);
}

static void rig_open(struct rig *rig, const char *zone, int64_t at_s, const char *cron)
{
    (void)snprintf(rig->directory, sizeof rig->directory, "/tmp/baton-zones-XXXXXX");
    assert_non_null(mkdtemp(rig->directory));
    assert_int_equal(setenv("TZDIR", rig->directory, 1), 0);
    (void)snprintf(rig->path, sizeof rig->path, "%s/Here", rig->directory);
    link_zone(rig, zone);
    rig->node = firings_begin(&rig->cluster, 1, 940);
    firings_set_time(&rig->cluster, at_s);
    declare(rig->node, "job", declaration_cron(cron, "Here"));
}

static void rig_close(struct rig *rig)
{
    cluster_close(&rig->cluster);
    assert_int_equal(unsetenv("TZDIR"), 0);
    assert_int_equal(unlink(rig->path), 0);
    assert_int_equal(rmdir(rig->directory), 0);
}

/* Acquires `occurrence` (NULL: the service chooses the firing), and expects a grant for `granted` (NULL: a refusal,
 * because the firing is done). */
static void expect_run(struct rig *rig, const char *occurrence, const char *granted)
{
    struct request request;
    const struct acquire_command acquire = {
        .schedule_id = slice_of("job"), .occurrence = slice_of(occurrence), .wants_firing = occurrence == nullptr};
    request_acquire(rig->node, &request, acquire, 0);
    if (granted == nullptr) {
        expect_refused(&rig->cluster, &request.ask, OUTCOME_OCCURRENCE_DONE);
        return;
    }
    expect_granted(&rig->cluster, &request.ask);
    assert_string_equal(request.granted, granted);
    ask_released(rig->node, "job", request.ask.token, RUN_SUCCEEDED);
}

static void expect_successes(struct rig *rig, size_t n)
{
    assert_int_equal(ledger_size(rig->node, "job"), n);
    for (size_t i = 0; i < n; i++) {
        assert_int_equal(ledger_record(rig->node, "job", i).state, FIRING_SUCCEEDED);
    }
}

static void a_firing_that_has_run_and_moves_later_is_neither_granted_nor_missed(void **state)
{
    (void)state;
    struct rig rig;
    rig_open(&rig, "Etc/GMT-1", NOON_S, "0 13 * * *");
    expect_run(&rig, nullptr, "2027-03-01T12:00:00Z");
    update_zone(&rig, "Etc/GMT");
    expect_run(&rig, nullptr, nullptr); /* by the new rules, yesterday's firing is still the newest */
    firings_set_time(&rig.cluster, NOON_S + HOUR_S);
    expect_run(&rig, nullptr, nullptr);
    expect_run(&rig, "2027-03-01T13:00:00Z", nullptr);
    firings_set_time(&rig.cluster, NOON_S + 25 * HOUR_S + 5);
    expect_run(&rig, nullptr, "2027-03-02T13:00:00Z");
    expect_successes(&rig, 2);
    rig_close(&rig);
}

static void a_firing_that_moves_into_the_past_is_opened_and_runs_once(void **state)
{
    (void)state;
    struct rig rig;
    rig_open(&rig, "Etc/GMT", NOON_S, "30 12 * * *");
    update_zone(&rig, "Etc/GMT-1");
    assert_int_equal(ledger_record(rig.node, "job", 0).planned_s, NOON_S - HOUR_S / 2);
    expect_run(&rig, nullptr, "2027-03-01T11:30:00Z");
    update_zone(&rig, "Etc/GMT");
    firings_set_time(&rig.cluster, NOON_S + HOUR_S);
    expect_run(&rig, nullptr, nullptr);
    expect_successes(&rig, 1);
    rig_close(&rig);
}

static void a_firing_that_has_not_run_takes_its_record_along(void **state)
{
    (void)state;
    struct rig rig;
    rig_open(&rig, "Etc/GMT-1", NOON_S - 2, "0 13 * * *");
    update_zone(&rig, "Etc/GMT");
    firings_set_time(&rig.cluster, NOON_S + HOUR_S);
    assert_int_equal(ledger_record(rig.node, "job", 0).planned_s, NOON_S);
    expect_run(&rig, "2027-03-01T13:00:00Z", "2027-03-01T13:00:00Z");
    expect_successes(&rig, 1);
    rig_close(&rig);
}

static void a_skipped_local_time_is_the_same_firing_under_rules_without_the_change(void **state)
{
    (void)state;
    const int64_t forward_s = 1806195600; /* 2027-03-28T01:00:00Z, when 02:00 becomes 03:00 in Berlin */
    struct rig rig;
    rig_open(&rig, "Europe/Berlin", forward_s, "30 2 * * *");
    expect_run(&rig, nullptr, "2027-03-28T01:00:00Z");
    update_zone(&rig, "Etc/GMT-1");
    firings_set_time(&rig.cluster, forward_s + HOUR_S);
    expect_run(&rig, "2027-03-28T01:30:00Z", nullptr);
    expect_successes(&rig, 1);
    rig_close(&rig);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_firing_that_has_run_and_moves_later_is_neither_granted_nor_missed),
        cmocka_unit_test(a_firing_that_moves_into_the_past_is_opened_and_runs_once),
        cmocka_unit_test(a_firing_that_has_not_run_takes_its_record_along),
        cmocka_unit_test(a_skipped_local_time_is_the_same_firing_under_rules_without_the_change),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
