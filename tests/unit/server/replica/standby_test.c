/* Acquires on schedules with a timetable: the leader's facts, the limit on standbys, and the events that wake
 * waiters. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "firings.h"

#define NOON    "2027-03-01T12:00:00Z"
#define WAIT_MS 300000u
#define LATE_MS 400u /* a turn, a commit, and the simulator's late timers */

static struct acquire_command of_firing(const char *occurrence)
{
    return (struct acquire_command){.schedule_id = slice_of("job"), .occurrence = slice_of(occurrence)};
}

static struct acquire_command named(void)
{
    return (struct acquire_command){.schedule_id = slice_of("job"), .wants_firing = true};
}

static struct declaration with_attempts(uint64_t every_ms, uint64_t retry_delay_ms)
{
    struct declaration declaration = declaration_every(every_ms);
    declaration.definition.max_attempts = 3;
    declaration.definition.retry_delay_ms = retry_delay_ms;
    return declaration;
}

static uint64_t take_firing(struct node *node, struct acquire_command acquire)
{
    struct request request;
    request_acquire(node, &request, acquire, 0);
    expect_granted(node->cluster, &request.ask);
    return request.ask.token;
}

static void expect_answered_after(const struct request *request, uint64_t since_ms, uint64_t after_ms)
{
    assert_uint_in_range(request->ask.answered_ns / SIM_MS - since_ms, after_ms - LATE_MS, after_ms + LATE_MS);
}

static void facts_come_from_the_leader_alone(void **state)
{
    (void)state;
    struct cluster cluster;
    struct node *leader = firings_begin(&cluster, 3, 940);
    struct declaration hourly = declaration_cron("@hourly", "UTC");
    for (uint64_t wait_ms = 0; wait_ms <= WAIT_MS; wait_ms += WAIT_MS) {
        struct acquire_command acquire = of_firing(wait_ms == 0 ? "2027-03-01T12:00:07Z" : "2027-03-01T12:00:08Z");
        acquire.declaration = &hourly;
        acquire.facts = (struct firing_facts){
            .hash = timetable_instants_hash(&hourly.definition), .instant_s = NOON_S, .is_planned = true};
        struct request request;
        request_acquire(cluster_other(&cluster, leader), &request, acquire, wait_ms);
        expect_granted(&cluster, &request.ask);
        assert_true(request.notes.is_unplanned);
        ask_released(leader, "job", request.ask.token, RUN_SUCCEEDED);
    }
    assert_int_equal(cursor_s(leader, "job"), NOON_S + HOUR_S);
    cluster_close(&cluster);
}

static void surplus_standbys_are_tried_once(void **state)
{
    (void)state;
    struct cluster cluster;
    struct node *leader = firings_begin(&cluster, 3, 941);
    declare(leader, "job", with_attempts(3600000, 0));
    uint64_t token = take_firing(leader, of_firing(NOON));
    struct request standbys[LIMIT_STANDBYS + 3];
    /* The limit spans all nodes, and all spellings of the occurrence. */
    for (unsigned i = 0; i <= LIMIT_STANDBYS; i++) {
        struct acquire_command acquire = i % 2 == 0 ? named() : of_firing("2027-03-01T13:00:00+01:00");
        acquire.is_standby = true;
        request_acquire(&cluster.nodes[i % cluster.n], &standbys[i], acquire, WAIT_MS);
        expect_waiting(leader, "job", i < LIMIT_STANDBYS ? i + 1 : LIMIT_STANDBYS);
    }
    expect_refused(&cluster, &standbys[LIMIT_STANDBYS].ask, OUTCOME_LOCK_HELD);
    assert_true(standbys[LIMIT_STANDBYS].notes.is_surplus_standby);

    struct acquire_command next = of_firing("2027-03-01T13:00:00Z"); /* another firing has its own limit */
    next.is_standby = true;
    request_acquire(leader, &standbys[LIMIT_STANDBYS + 1], next, WAIT_MS);
    expect_waiting(leader, "job", LIMIT_STANDBYS + 1);

    ask_released(leader, "job", token, RUN_FAILED);
    expect_granted(&cluster, &standbys[0].ask);
    struct acquire_command late = of_firing(NOON); /* takes the place that has become free */
    late.is_standby = true;
    request_acquire(leader, &standbys[LIMIT_STANDBYS + 2], late, WAIT_MS);
    expect_waiting(leader, "job", LIMIT_STANDBYS + 1);
    ask_released(leader, "job", standbys[0].ask.token, RUN_SUCCEEDED);
    for (unsigned i = 1; i < LIMIT_STANDBYS; i++) {
        expect_refused(&cluster, &standbys[i].ask, OUTCOME_OCCURRENCE_DONE);
    }
    expect_granted(&cluster, &standbys[LIMIT_STANDBYS + 1].ask);
    cluster_close(&cluster);
}

static void a_lapsed_grant_goes_to_the_standby(void **state)
{
    (void)state;
    struct cluster cluster;
    struct node *leader = firings_begin(&cluster, 3, 942);
    declare(leader, "job", declaration_every(3600000));
    struct acquire_command acquire = of_firing(NOON);
    acquire.is_provisional = acquire.is_standby = true;
    (void)take_firing(leader, acquire);
    uint64_t granted_ms = cluster_now_ms(&cluster);
    struct request standby;
    request_acquire(cluster_other(&cluster, leader), &standby, acquire, WAIT_MS);
    expect_granted(&cluster, &standby.ask);
    expect_answered_after(&standby, granted_ms, LIMIT_PROVISIONAL_MS);
    cluster_close(&cluster);
}

static struct acquire_command provisional_standby(const char *schedule)
{
    struct acquire_command acquire = of_firing(NOON);
    acquire.schedule_id = slice_of(schedule);
    acquire.is_provisional = acquire.is_standby = true;
    return acquire;
}

static void expect_dismissed(struct cluster *cluster, struct request *requests, unsigned n)
{
    for (unsigned i = 0; i < n; i++) {
        expect_status(cluster, &requests[i].ask, OPERATION_NOT_READY);
    }
}

/* None of these standbys confirms a grant. */
static void unreachable_standbys_cost_one_lapsed_grant(void **state)
{
    (void)state;
    struct cluster cluster;
    struct node *leader = firings_begin(&cluster, 3, 948);
    declare(leader, "job", with_attempts(3600000, 0));
    uint64_t token = take_firing(leader, of_firing(NOON));
    struct request standbys[LIMIT_STANDBYS], back;
    for (unsigned i = 0; i < LIMIT_STANDBYS; i++) {
        request_acquire(&cluster.nodes[i % cluster.n], &standbys[i], provisional_standby("job"), WAIT_MS);
        expect_waiting(leader, "job", i + 1);
    }
    ask_released(leader, "job", token, RUN_FAILED);
    expect_granted(&cluster, &standbys[0].ask);
    expect_dismissed(&cluster, &standbys[1], LIMIT_STANDBYS - 1);
    request_acquire(leader, &back, provisional_standby("job"), WAIT_MS);
    expect_granted(&cluster, &back.ask);
    assert_int_equal(back.ask.token, standbys[0].ask.token + 1);
    cluster_close(&cluster);
}

static void a_lapse_dismisses_provisional_standbys_only(void **state)
{
    (void)state;
    struct cluster cluster;
    struct node *leader = firings_begin(&cluster, 3, 949);
    declare(leader, "job", with_attempts(3600000, 0));
    uint64_t token = take_firing(leader, of_firing(NOON));
    enum { LAPSES, NO_STANDBY, NOT_PROVISIONAL, DISMISSED, LAST, N };
    struct request requests[N];
    for (unsigned i = 0; i < N; i++) {
        struct acquire_command acquire = provisional_standby("job");
        acquire.is_standby = i != NO_STANDBY && i != LAST;
        acquire.is_provisional = i != NOT_PROVISIONAL && i != LAST;
        request_acquire(&cluster.nodes[i % cluster.n], &requests[i], acquire, WAIT_MS);
        expect_waiting(leader, "job", i + 1);
    }
    ask_released(leader, "job", token, RUN_FAILED);
    expect_granted(&cluster, &requests[LAPSES].ask);
    for (unsigned i = NO_STANDBY; i <= NOT_PROVISIONAL; i++) {
        expect_granted(&cluster, &requests[i].ask);
        assert_int_equal(requests[i].ask.token, requests[i - 1].ask.token + 1);
        ask_released(leader, "job", requests[i].ask.token, RUN_ABANDONED);
    }
    expect_dismissed(&cluster, &requests[DISMISSED], 1);
    expect_granted(&cluster, &requests[LAST].ask);
    cluster_close(&cluster);
}

/* The first standby responds, although it gives its grant back. The second does not. */
static void a_lapse_dismisses_the_standbys_of_the_whole_group(void **state)
{
    (void)state;
    static const char *const schedules[] = {"a", "b", "c", "d"};
    struct cluster cluster;
    struct node *leader = firings_begin(&cluster, 3, 950);
    struct policy policy = policy_of(1);
    struct request standbys[4];
    struct ask ask;
    policy.group = slice_of("group");
    ask_group(leader, &ask, "group", 1);
    ask_policy(leader, &ask, "job", &policy);
    uint64_t token = take(leader, "job", "holder");
    for (unsigned i = 0; i < 4; i++) {
        ask_policy(leader, &ask, schedules[i], &policy);
        request_acquire(leader, &standbys[i], provisional_standby(schedules[i]), WAIT_MS);
        expect_waiting(leader, schedules[i], 1);
    }
    ask_released(leader, "job", token, RUN_SUCCEEDED);
    expect_granted(&cluster, &standbys[0].ask);
    ask_released(leader, "a", standbys[0].ask.token, RUN_ABANDONED);
    expect_granted(&cluster, &standbys[1].ask);
    expect_dismissed(&cluster, &standbys[2], 2);
    cluster_close(&cluster);
}

static void a_newcomer_makes_old_standbys_ask_again(void **state)
{
    (void)state;
    struct cluster cluster;
    struct node *leader = firings_begin(&cluster, 3, 951);
    declare(leader, "job", with_attempts(3600000, 0));
    uint64_t token = take_firing(leader, of_firing(NOON));
    struct request standbys[LIMIT_STANDBYS], newcomer;
    for (unsigned i = 0; i < LIMIT_STANDBYS; i++) {
        request_acquire(&cluster.nodes[i % cluster.n], &standbys[i], provisional_standby("job"), WAIT_MS);
        expect_waiting(leader, "job", i + 1);
    }
    request_acquire(leader, &newcomer, provisional_standby("job"), WAIT_MS);
    expect_refused(&cluster, &newcomer.ask, OUTCOME_LOCK_HELD);
    assert_true(newcomer.notes.is_surplus_standby);

    cluster_run(&cluster, LIMIT_PROVISIONAL_MS);
    request_acquire(leader, &newcomer, provisional_standby("job"), WAIT_MS);
    expect_dismissed(&cluster, standbys, LIMIT_STANDBYS);
    expect_waiting(leader, "job", 1);
    for (unsigned i = 0; i < LIMIT_STANDBYS; i++) { /* all ask again, and the last exceeds the limit */
        request_acquire(leader, &standbys[i], provisional_standby("job"), WAIT_MS);
    }
    expect_refused(&cluster, &standbys[LIMIT_STANDBYS - 1].ask, OUTCOME_LOCK_HELD);
    expect_waiting(leader, "job", LIMIT_STANDBYS);
    ask_released(leader, "job", token, RUN_FAILED);
    expect_granted(&cluster, &newcomer.ask);
    cluster_close(&cluster);
}

static void a_retry_delay_holds_back_its_own_firing_only(void **state)
{
    (void)state;
    struct cluster cluster;
    struct node *leader = firings_begin(&cluster, 3, 943);
    declare(leader, "job", with_attempts(3600000, 8000));
    uint64_t token = take_firing(leader, of_firing(NOON));
    struct request retry, other;
    request_acquire(leader, &retry, of_firing(NOON), WAIT_MS);
    request_acquire(leader, &other, of_firing("manual"), WAIT_MS);
    expect_waiting(leader, "job", 2);
    ask_released(leader, "job", token, RUN_FAILED);
    uint64_t failed_ms = cluster_now_ms(&cluster);
    expect_granted(&cluster, &other.ask);
    expect_answered_after(&other, failed_ms, LATE_MS);
    ask_released(leader, "job", other.ask.token, RUN_SUCCEEDED);
    expect_granted(&cluster, &retry.ask);
    expect_answered_after(&retry, failed_ms, 8000);
    cluster_close(&cluster);
}

static void a_late_success_ends_the_wait(void **state)
{
    (void)state;
    struct cluster cluster;
    struct node *leader = firings_begin(&cluster, 3, 944);
    declare(leader, "job", with_attempts(3600000, 120000));
    uint64_t token = take_firing(leader, of_firing(NOON));
    struct request standby;
    struct ask ask = {0};
    ask_revoke(leader, &ask, "job", true);
    request_acquire(leader, &standby, of_firing(NOON), WAIT_MS);
    expect_waiting(leader, "job", 1);
    ask = (struct ask){0};
    ask_begin(leader, &ask);
    ask.operation.command = (struct command){
        .kind = COMMAND_RELEASE,
        .release = {.schedule_id = slice_of("job"), .token = token, .has_outcome = true, .outcome = RUN_SUCCEEDED}};
    replica_submit(leader->replica, &ask.operation);
    uint64_t reported_ms = cluster_now_ms(&cluster);
    expect_refused(&cluster, &standby.ask, OUTCOME_OCCURRENCE_DONE);
    expect_answered_after(&standby, reported_ms, LATE_MS);
    cluster_close(&cluster);
}

static void a_waiter_keeps_its_occurrence_until_the_window_ends(void **state)
{
    (void)state;
    struct cluster cluster;
    struct node *leader = firings_begin(&cluster, 3, 945);
    struct declaration declaration = declaration_every(10000);
    declaration.definition.window_ms = 15000;
    declare(leader, "job", declaration);
    uint64_t token = take(leader, "job", "manual");
    struct request first, second;
    request_acquire(leader, &first, named(), WAIT_MS);
    firings_run_until(&cluster, NOON_S + 11, 0);
    request_acquire(leader, &second, named(), WAIT_MS);
    expect_waiting(leader, "job", 2);
    ask_released(leader, "job", token, RUN_SUCCEEDED);
    expect_granted(&cluster, &first.ask);
    assert_string_equal(first.granted, NOON);
    expect_refused(&cluster, &second.ask, OUTCOME_OUTSIDE_WINDOW);
    assert_uint_in_range(firings_now_ms(&cluster), (NOON_S + 25) * 1000, (NOON_S + 27) * 1000 + LATE_MS);
    /* The second request waited behind another waiter, but the ledger still records why it was refused. */
    firings_run_until(&cluster, NOON_S + 28, 0);
    assert_int_equal(ledger_record(leader, "job", 1).planned_s, NOON_S + 10);
    assert_int_equal(ledger_record(leader, "job", 1).reason, FIRING_REASON_PREVIOUS_RUNNING);
    cluster_close(&cluster);
}

static void a_waiter_declares_once(void **state)
{
    (void)state;
    struct cluster cluster;
    struct node *leader = firings_begin(&cluster, 3, 946);
    uint64_t token = take(leader, "job", "manual");
    struct request first, waiter;
    request_acquire(leader, &first, of_firing("first"), WAIT_MS);
    struct declaration hourly = declaration_cron("@hourly", "UTC");
    struct acquire_command acquire = of_firing(NOON);
    acquire.declaration = &hourly;
    request_acquire(cluster_other(&cluster, leader), &waiter, acquire, WAIT_MS);
    expect_waiting(leader, "job", 2);
    assert_int_equal(cursor_s(leader, "job"), NOON_S + HOUR_S);
    struct declaration retried = hourly; /* with other times, it would lose to every acquire that is due */
    retried.definition.max_attempts = 2;
    declare(leader, "job", retried);
    ask_released(leader, "job", token, RUN_SUCCEEDED);
    expect_granted(&cluster, &first.ask);
    ask_released(leader, "job", first.ask.token, RUN_SUCCEEDED);
    expect_granted(&cluster, &waiter.ask);
    assert_int_equal(waiter.notes.declaration, DECLARATION_DIFFERS);
    struct timetable_plan plan;
    assert_true(lock_table_plan(replica_table(leader->replica), slice_of("job"), &plan));
    assert_int_equal(plan.definition.max_attempts, 2);
    cluster_close(&cluster);
}

/* The clocks agree only after the waiter has been parked. */
static void downtime_ends_a_cool_down(void **state)
{
    (void)state;
    struct cluster cluster;
    struct node *leader = firings_begin(&cluster, 3, 947);
    struct policy policy = policy_of(1);
    struct ask ask;
    policy.min_hold_ms = 200000;
    ask_policy(leader, &ask, "job", &policy);
    ask_released(leader, "job", take(leader, "job", "first"), RUN_SUCCEEDED);
    for (unsigned i = 0; i < cluster.n; i++) {
        node_kill(&cluster.nodes[i], SIM_KILLED);
        cluster.nodes[i].sim->wall_ms += (i + 1) * HOUR_S * 1000;
    }
    cluster_start_all(&cluster);
    leader = cluster_wait_leader(&cluster);
    ask_queued(leader, &ask, &(struct wanted){.schedule = "job", .holder = "second", .wait_ms = WAIT_MS}, 1);
    cluster_run(&cluster, 3000);
    assert_false(ask.answered);
    firings_set_time(&cluster, NOON_S + HOUR_S);
    assert_true(ask.answered);
    expect_granted(&cluster, &ask);
    cluster_close(&cluster);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(facts_come_from_the_leader_alone),
        cmocka_unit_test(surplus_standbys_are_tried_once),
        cmocka_unit_test(a_lapsed_grant_goes_to_the_standby),
        cmocka_unit_test(unreachable_standbys_cost_one_lapsed_grant),
        cmocka_unit_test(a_lapse_dismisses_provisional_standbys_only),
        cmocka_unit_test(a_lapse_dismisses_the_standbys_of_the_whole_group),
        cmocka_unit_test(a_newcomer_makes_old_standbys_ask_again),
        cmocka_unit_test(a_retry_delay_holds_back_its_own_firing_only),
        cmocka_unit_test(a_late_success_ends_the_wait),
        cmocka_unit_test(a_waiter_keeps_its_occurrence_until_the_window_ends),
        cmocka_unit_test(a_waiter_declares_once),
        cmocka_unit_test(downtime_ends_a_cool_down),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
