/* The participants of a rolling job share one queue of waiters: its order, its cost, and what wakes or refuses them. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>

#include <cmocka.h>

#include "firings.h"
#include "replica/state/state.h"
#include "replica/wait/queue.h"

#define NOON    "2027-03-01T12:00:00Z"
#define MANY    1000u
#define LATE_MS 400u /* a turn, a commit, and the simulator's late timers */

struct round {
    struct cluster cluster;
    struct node *leader;
    struct declaration declaration;
    struct acquire_command acquire; /* the template for the next host's request */
    struct ask hosts[MANY];
};

static int setup(void **state)
{
    struct round *r = calloc(1, sizeof *r);
    assert_non_null(r);
    r->leader = firings_begin(&r->cluster, 3, 960);
    r->declaration = declaration_every(3600000);
    r->acquire = (struct acquire_command){.occurrence = slice_of(NOON),
                                          .has_ttl = true,
                                          .ttl_ms = 600000,
                                          .declaration = &r->declaration,
                                          .has_constraints = true,
                                          .constraints = {.job = slice_of("job"), .parallel = 1, .halts = true}};
    *state = r;
    return 0;
}

static int teardown(void **state)
{
    struct round *r = *state;
    cluster_close(&r->cluster);
    free(r);
    return 0;
}

static void submit(struct node *node, struct ask *ask, struct command command)
{
    ask->operation.command = command;
    node_enter(node);
    replica_submit(node->replica, &ask->operation);
}

static void apply(struct round *r, struct command command)
{
    struct ask ask = {0};
    ask_begin(r->leader, &ask);
    submit(r->leader, &ask, command);
    expect_done(&r->cluster, &ask);
}

/* Submits host i's acquire. Without constraints, the request is for the plain schedule "job". */
static void ask_host(struct round *r, struct node *node, unsigned i)
{
    struct ask *ask = &r->hosts[i];
    struct acquire_command acquire = r->acquire;
    *ask = (struct ask){.operation.wait_ms = LIMIT_WAIT_MS};
    ask_begin(node, ask);
    (void)snprintf(ask->holder, sizeof ask->holder, "h%u", i);
    if (acquire.has_constraints) {
        (void)snprintf(ask->schedule, sizeof ask->schedule, "%.*s@h%u", SLICE_PRINT(acquire.constraints.job), i);
    } else {
        (void)snprintf(ask->schedule, sizeof ask->schedule, "job");
    }
    acquire.schedule_id = slice_of(ask->schedule);
    acquire.holder = slice_of(ask->holder);
    acquire.idempotency_key = slice_of(ask->key);
    submit(node, ask, (struct command){COMMAND_ACQUIRE, .acquire = acquire});
}

static void start(struct round *r, unsigned i)
{
    ask_host(r, r->leader, i);
    expect_granted(&r->cluster, &r->hosts[i]);
}

static void enqueue(struct round *r, unsigned first, unsigned last)
{
    for (unsigned i = first; i <= last; i++) {
        ask_host(r, &r->cluster.nodes[i % r->cluster.n], i);
        expect_waiting(r->leader, r->hosts[i].schedule, 1);
    }
    cluster_run(&r->cluster, LATE_MS);
}

static void finish(struct round *r, unsigned i, enum run_outcome outcome)
{
    ask_released(r->leader, r->hosts[i].schedule, r->hosts[i].token, outcome);
}

static void expect_all(struct round *r, unsigned first, unsigned last, enum outcome_code code)
{
    for (unsigned i = first; i <= last; i++) {
        expect_refused(&r->cluster, &r->hosts[i], code);
    }
}

static void expect_waits(struct round *r, unsigned i)
{
    expect_silence(&r->cluster, (struct ask *const[]){&r->hosts[i]}, 1);
}

/* Disables the periodic probes, which would hide a missing wake-up and inflate the count of probes. */
static void without_ticks(struct round *r)
{
    const struct chain *rotating = &r->leader->replica->waiters->rotating;
    while (rotating->first != nullptr) {
        chain_remove(rotating->first);
    }
}

static void set_group(struct round *r, uint32_t slots)
{
    r->acquire.constraints.group = slice_of("ring");
    apply(r, (struct command){COMMAND_PUT_GROUP, .put_group = {slice_of("ring"), slots}});
}

/* ---- order and cost ---- */

static void a_release_probes_few_waiters(void **state)
{
    struct round *r = *state;
    const struct waiters *waiters = r->leader->replica->waiters;
    const unsigned parallel = r->acquire.constraints.parallel;
    const uint64_t pause_ms = r->acquire.constraints.pause_ms;
    r->acquire.is_standby = true; /* the limit on standbys is per schedule */
    for (unsigned i = 0; i < MANY; i++) {
        ask_host(r, r->leader, i);
    }
    cluster_run(&r->cluster, 2000);
    assert_int_equal(waiters->n_waiting, MANY - parallel);
    assert_int_equal(ledger_record(r->leader, "job@h999", 0).reason, FIRING_REASON_GROUP_FULL);
    without_ticks(r);
    for (unsigned i = 0; i < 10; i++) {
        uint64_t looks = waiters->n_looks;
        uint64_t began_ms = cluster_now_ms(&r->cluster);
        finish(r, i, RUN_SUCCEEDED);
        expect_granted(&r->cluster, &r->hosts[i + parallel]);
        assert_uint_in_range(cluster_now_ms(&r->cluster) - began_ms, pause_ms, pause_ms + LATE_MS);
        expect_waits(r, i + parallel + 1);
        assert_uint_in_range(waiters->n_looks - looks, 1, 5);
    }
}

static void a_release_probes_few_waiters_with_a_turn_pause(void **state)
{
    struct round *r = *state;
    r->acquire.constraints.pause_ms = 2000;
    a_release_probes_few_waiters(state);
}

static void a_release_probes_few_waiters_in_a_larger_group(void **state)
{
    struct round *r = *state;
    r->acquire.constraints.parallel = 2;
    set_group(r, 50);
    a_release_probes_few_waiters(state);
}

static void plain_job_and_its_group_wait_in_order(void **state)
{
    struct round *r = *state;
    set_group(r, 1);
    start(r, 0);
    for (unsigned i = 1; i <= 4; i++) {
        r->acquire.has_constraints = i != 1;
        r->acquire.constraints.job = slice_of(i == 3 ? "other" : "job");
        enqueue(r, i, i);
    }
    assert_int_equal(replica_waiting(r->leader->replica, slice_of("job")), 1);
    without_ticks(r);
    for (unsigned i = 0; i < 4; i++) {
        finish(r, i, RUN_SUCCEEDED);
        expect_granted(&r->cluster, &r->hosts[i + 1]);
    }
}

/* The newcomer arrives together with the release, or at any moment up to the next grant. */
static void a_newcomer_is_recorded_and_does_not_overtake(void **state)
{
    struct round *r = *state;
    start(r, 0);
    enqueue(r, 1, 1);
    for (unsigned i = 0; i < 30; i++) {
        struct ask release;
        ask_release(r->leader, &release, r->hosts[i].schedule, r->hosts[i].token);
        if (i > 0) {
            cluster_run(&r->cluster, i);
        }
        ask_host(r, r->leader, i + 2);
        expect_granted(&r->cluster, &r->hosts[i + 1]);
        expect_waits(r, i + 2);
        assert_int_equal(ledger_record(r->leader, r->hosts[i + 2].schedule, 0).reason, FIRING_REASON_GROUP_FULL);
    }
}

static void a_retry_delay_holds_back_one_host(void **state)
{
    struct round *r = *state;
    r->acquire.constraints.halts = false;
    r->declaration.definition.max_attempts = 2;
    r->declaration.definition.retry_delay_ms = 5000;
    start(r, 0);
    finish(r, 0, RUN_FAILED);
    enqueue(r, 0, 0);
    without_ticks(r);
    start(r, 1);
    finish(r, 1, RUN_SUCCEEDED);
    expect_waits(r, 0);
    expect_granted(&r->cluster, &r->hosts[0]);
}

/* Hosts 1 and 4 wait for the next round. Host 5 asks for no planned firing, and keeps its place behind them. */
static void an_earlier_firing_goes_first(void **state)
{
    static const char *const occurrences[] = {
        NOON, "2027-03-01T13:00:00Z", NOON, NOON, "2027-03-01T13:00:00Z", "by-hand", NOON};
    static const unsigned order[] = {0, 2, 3, 6, 1, 4, 5};
    struct round *r = *state;
    start(r, 0);
    for (unsigned i = 1; i < 7; i++) {
        r->acquire.occurrence = slice_of(occurrences[i]);
        enqueue(r, i, i);
    }
    without_ticks(r);
    for (unsigned i = 1; i < 7; i++) {
        finish(r, order[i - 1], RUN_SUCCEEDED);
        expect_granted(&r->cluster, &r->hosts[order[i]]);
    }
}

/* Hosts 0 to 2 run in this order. The next round begins with all of them known, and none asking. */
static void run_first_round(struct round *r)
{
    for (unsigned i = 0; i < 3; i++) {
        start(r, i);
        finish(r, i, RUN_SUCCEEDED);
    }
    firings_set_time(&r->cluster, NOON_S + HOUR_S);
    r->acquire.occurrence = slice_of("2027-03-01T13:00:00Z");
}

static void the_oldest_last_start_goes_first(void **state)
{
    struct round *r = *state;
    run_first_round(r);
    enqueue(r, 2, 2);
    enqueue(r, 1, 1);
    start(r, 0);
    for (unsigned i = 0; i < 2; i++) {
        finish(r, i, RUN_SUCCEEDED);
        expect_granted(&r->cluster, &r->hosts[i + 1]);
    }
}

/* A new leader can get a request before it has applied the trigger that the request names. */
static void a_waiter_that_is_older_than_its_round_takes_its_place_in_it(void **state)
{
    struct round *r = *state;
    char name[FIRING_NAME_BYTES];
    run_first_round(r);
    start(r, 0);
    r->acquire.occurrence = firing_name(&(struct firing_image){.trigger = r->hosts[0].token + 1}, name);
    enqueue(r, 2, 2);
    apply(r, (struct command){COMMAND_TRIGGER, .trigger = {slice_of("job"), .idempotency_key = slice_of("key")}});
    assert_int_equal(ledger_record(r->leader, "job@h2", 0).trigger, r->hosts[0].token + 1);
    enqueue(r, 1, 1);
    for (unsigned i = 0; i < 2; i++) {
        finish(r, i, RUN_SUCCEEDED);
        expect_granted(&r->cluster, &r->hosts[i + 1]);
    }
}

static void a_host_that_does_not_ask_holds_the_others_briefly(void **state)
{
    struct round *r = *state;
    run_first_round(r);
    enqueue(r, 2, 2);
    uint64_t began_ms = cluster_now_ms(&r->cluster);
    enqueue(r, 1, 1);
    without_ticks(r);
    expect_granted(&r->cluster, &r->hosts[1]);
    assert_uint_in_range(cluster_now_ms(&r->cluster) - began_ms, LIMIT_TURN_HOLD_MS, LIMIT_TURN_HOLD_MS + LATE_MS);
    expect_waits(r, 2);
}

static void a_release_probes_few_waiters_of_a_later_stage(void **state)
{
    struct round *r = *state;
    const struct waiters *waiters = r->leader->replica->waiters;
    r->acquire.constraints.parallel = PARALLEL_ALL;
    r->acquire.constraints.staging = STAGING_FIXED;
    for (unsigned i = 0; i < 10; i++) {
        start(r, i);
    }
    r->acquire.constraints.stage = 1;
    for (unsigned i = 10; i < MANY; i++) {
        ask_host(r, r->leader, i);
    }
    cluster_run(&r->cluster, 2000);
    assert_int_equal(ledger_record(r->leader, "job@h999", 0).reason, FIRING_REASON_STAGE);
    without_ticks(r);
    for (unsigned i = 0; i < 9; i++) {
        uint64_t looks = waiters->n_looks;
        finish(r, i, RUN_SUCCEEDED);
        expect_waits(r, 10);
        assert_uint_in_range(waiters->n_looks - looks, 1, 5);
    }
    finish(r, 9, RUN_SUCCEEDED);
    expect_all(r, 10, MANY - 1, OUTCOME_DONE);
}

static void report_agent(struct round *r, const char *host, const char *jobs)
{
    const struct agent_report report = {
        .version = slice_of("1"), .forget_after_ms = 600000, .jobs = slice_of(jobs), .cannot_start = slice_of("")};
    apply(r, (struct command){COMMAND_HEARTBEAT,
                              .heartbeat = {.host = slice_of(host), .agent = slice_of("a"), .report = report}});
}

/* h0 waits for up to 10 s, because h9 is up and lacks the new job. That wait doesn't apply to plain "job". */
static void the_rollout_of_a_new_job_holds_back_only_its_turns(void **state)
{
    struct round *r = *state;
    uint64_t began_ms = cluster_now_ms(&r->cluster);
    report_agent(r, "h0", "job@h0\n");
    report_agent(r, "h9", "other\n");
    r->acquire.constraints.staging = STAGING_FIXED;
    r->acquire.is_provisional = true;
    enqueue(r, 0, 0);
    without_ticks(r);
    r->acquire = (struct acquire_command){.has_ttl = true, .ttl_ms = 600000};
    start(r, 1);
    enqueue(r, 2, 2);
    uint64_t freed_ms = cluster_now_ms(&r->cluster);
    finish(r, 1, RUN_SUCCEEDED);
    expect_granted(&r->cluster, &r->hosts[2]);
    assert_uint_in_range(cluster_now_ms(&r->cluster) - freed_ms, 0, LATE_MS);
    finish(r, 2, RUN_SUCCEEDED);
    expect_granted(&r->cluster, &r->hosts[0]);
    assert_uint_in_range(cluster_now_ms(&r->cluster) - began_ms, 10000 - LATE_MS, 10000 + LATE_MS);
}

static void a_release_probes_few_waiters_of_a_new_job(void **state)
{
    struct round *r = *state;
    const struct waiters *waiters = r->leader->replica->waiters;
    const unsigned last = 40;
    report_agent(r, "late", "other\n");
    r->acquire.constraints.parallel = PARALLEL_ALL;
    r->acquire.constraints.staging = STAGING_FIXED;
    r->acquire.is_provisional = true;
    for (unsigned i = 0; i <= last; i++) {
        char host[16];
        char jobs[32];
        (void)snprintf(host, sizeof host, "h%u", i);
        (void)snprintf(jobs, sizeof jobs, "job@%s\n", host);
        report_agent(r, host, jobs);
    }
    enqueue(r, 0, last);
    r->acquire = (struct acquire_command){.has_ttl = true, .ttl_ms = 600000};
    start(r, last + 1);
    without_ticks(r);
    uint64_t looks = waiters->n_looks;
    finish(r, last + 1, RUN_SUCCEEDED);
    expect_waits(r, 0);
    assert_uint_in_range(waiters->n_looks - looks, 1, 5);
    cluster_run(&r->cluster, 10000);
    expect_all(r, 0, last, OUTCOME_DONE);
}

/* ---- what makes room ---- */

static void pauses_that_end_together_free_all_their_slots(void **state)
{
    struct round *r = *state;
    struct ask releases[3];
    r->acquire.constraints.parallel = 3;
    r->acquire.constraints.pause_ms = 1000;
    for (unsigned i = 0; i < 3; i++) {
        start(r, i);
    }
    enqueue(r, 3, 6);
    without_ticks(r);
    for (unsigned i = 0; i < 3; i++) {
        ask_release(r->leader, &releases[i], r->hosts[i].schedule, r->hosts[i].token);
    }
    expect_all(r, 3, 5, OUTCOME_DONE);
    expect_waits(r, 6);
}

static void a_new_slot_of_the_group_ends_the_wait_for_a_pause(void **state)
{
    struct round *r = *state;
    r->acquire.constraints.parallel = 2;
    r->acquire.constraints.pause_ms = 600000;
    set_group(r, 1);
    start(r, 0);
    finish(r, 0, RUN_SUCCEEDED);
    enqueue(r, 1, 1);
    without_ticks(r);
    set_group(r, 2);
    expect_granted(&r->cluster, &r->hosts[1]);
}

static void the_most_careful_member_raises_parallel_and_leaves(void **state)
{
    struct round *r = *state;
    start(r, 0);
    struct put_timetable_command put = {slice_of("job@h0"), slice_of("h0"), r->declaration, .has_constraints = true,
                                        .constraints = r->acquire.constraints};
    r->acquire.constraints.parallel = 4;
    enqueue(r, 1, 5);
    without_ticks(r);
    put.constraints.parallel = 2;
    apply(r, (struct command){COMMAND_PUT_TIMETABLE, .put_timetable = put});
    expect_granted(&r->cluster, &r->hosts[1]);
    expect_waits(r, 2);
    finish(r, 0, RUN_SUCCEEDED);
    expect_granted(&r->cluster, &r->hosts[2]);
    expect_waits(r, 3);
    apply(r, (struct command){COMMAND_DELETE_TIMETABLE, .delete_timetable = {put.schedule_id, .is_admin = true}});
    expect_all(r, 3, 4, OUTCOME_DONE);
    expect_waits(r, 5);
}

static void a_tick_finds_a_change_without_an_event(void **state)
{
    struct round *r = *state;
    r->acquire.declaration = nullptr;
    r->acquire.occurrence = (struct slice){0};
    start(r, 0);
    r->acquire.constraints.parallel = 2;
    enqueue(r, 1, 1);
    ask_host(r, r->leader, 0);
    expect_granted(&r->cluster, &r->hosts[1]);
}

/* Host h0 takes part in "job", and reboots for the job "other". The end of the reboot causes no event for "job". */
static void reboot_for_other_job(struct round *r)
{
    start(r, 0);
    finish(r, 0, RUN_SUCCEEDED);
    r->acquire.constraints.job = slice_of("other");
    start(r, 0);
    apply(r, (struct command){COMMAND_RENEW,
                              .renew = {slice_of("other@h0"), r->hosts[0].token, .phase = PHASE_REBOOTING}});
    r->acquire.constraints.job = slice_of("job");
}

/* The first waiter times out during the reboot. */
static void plain_job_starts_after_the_reboot_of_a_member(void **state)
{
    struct round *r = *state;
    reboot_for_other_job(r);
    r->acquire.has_constraints = false;
    r->acquire.constraints = (struct constraints){0};
    ask_queued(r->leader, &r->hosts[1], &(struct wanted){"job", "h1", .wait_ms = 5000}, 1);
    ask_host(r, r->leader, 2);
    expect_waiting(r->leader, "job", 2);
    cluster_run(&r->cluster, 5000);
    expect_refused(&r->cluster, &r->hosts[1], OUTCOME_PARTICIPANT_REBOOTING);
    expect_waits(r, 2);
    finish(r, 0, RUN_SUCCEEDED);
    expect_granted(&r->cluster, &r->hosts[2]);
}

static void plain_job_without_an_occurrence_starts_after_a_reboot(void **state)
{
    struct round *r = *state;
    r->acquire.declaration = nullptr;
    r->acquire.occurrence = (struct slice){0};
    plain_job_starts_after_the_reboot_of_a_member(state);
}

static void a_job_that_waits_for_a_reboot_keeps_its_place_in_the_group(void **state)
{
    struct round *r = *state;
    set_group(r, 1);
    reboot_for_other_job(r);
    enqueue(r, 1, 1);
    r->acquire.constraints.job = slice_of("other");
    enqueue(r, 2, 2);
    finish(r, 0, RUN_SUCCEEDED);
    expect_granted(&r->cluster, &r->hosts[1]);
    expect_waits(r, 2);
}

/* Waits for the ordinary schedule "single", without an occurrence. */
static void ask_single(struct round *r, unsigned i, const char *group, uint64_t wait_ms)
{
    struct ask *ask = &r->hosts[i];
    *ask = (struct ask){.operation.wait_ms = wait_ms};
    ask_begin(r->leader, ask);
    const struct acquire_command acquire = {.schedule_id = slice_of("single"),
                                            .holder = slice_of("h9"),
                                            .idempotency_key = slice_of(ask->key),
                                            .has_ttl = true,
                                            .ttl_ms = 600000,
                                            .has_constraints = true,
                                            .constraints.group = slice_of(group)};
    submit(r->leader, ask, (struct command){COMMAND_ACQUIRE, .acquire = acquire});
    expect_waits(r, i);
}

static void a_waiter_that_leaves_a_full_group_holds_nobody_back(void **state)
{
    struct round *r = *state;
    set_group(r, 1);
    start(r, 0);
    ask_single(r, 1, "ring", 10000);
    ask_single(r, 2, "free", LIMIT_WAIT_MS);
    expect_refused(&r->cluster, &r->hosts[1], OUTCOME_GROUP_FULL);
    expect_granted(&r->cluster, &r->hosts[2]);
}

static void a_waiter_that_was_passed_over_leaves_without_a_probe(void **state)
{
    struct round *r = *state;
    const struct waiters *waiters = r->leader->replica->waiters;
    start(r, 0);
    for (unsigned i = 1; i <= 20; i++) {
        ask_queued(r->leader, &r->hosts[i], &(struct wanted){"job@h0", "h0", .wait_ms = 10000 + 100 * i}, i);
    }
    cluster_run(&r->cluster, LATE_MS);
    without_ticks(r);
    uint64_t n_looks = waiters->n_looks;
    expect_all(r, 1, 20, OUTCOME_LOCK_HELD);
    assert_int_equal(waiters->n_looks, n_looks);
}

static void a_purge_ends_the_wait_for_a_pause_in_the_group(void **state)
{
    struct round *r = *state;
    set_group(r, 1);
    r->acquire.constraints.pause_ms = 600000;
    start(r, 0);
    finish(r, 0, RUN_SUCCEEDED);
    ask_single(r, 1, "ring", LIMIT_WAIT_MS);
    apply(r, (struct command){COMMAND_PURGE_SCHEDULE, .purge_schedule = {slice_of("job@h0")}});
    expect_granted(&r->cluster, &r->hosts[1]);
}

static void an_expired_slot_goes_to_the_next(void **state)
{
    struct round *r = *state;
    r->acquire.constraints.halts = false;
    r->acquire.ttl_ms = 60000;
    start(r, 0);
    enqueue(r, 1, 2);
    without_ticks(r);
    cluster_run(&r->cluster, r->acquire.ttl_ms);
    assert_true(r->hosts[1].answered);
    expect_granted(&r->cluster, &r->hosts[1]);
    expect_waits(r, 2);
}

/* ---- what ends the wait ---- */

static void unreachable_members_cost_one_lapse(void **state)
{
    struct round *r = *state;
    start(r, 0);
    r->acquire.is_provisional = true;
    enqueue(r, 1, 20);
    without_ticks(r);
    finish(r, 0, RUN_SUCCEEDED);
    cluster_run(&r->cluster, LIMIT_PROVISIONAL_MS + LATE_MS);
    for (unsigned i = 2; i <= 20; i++) {
        assert_true(r->hosts[i].answered);
        assert_int_equal(r->hosts[i].status, OPERATION_NOT_READY);
    }
    start(r, 20);
}

static void a_later_host_does_not_overtake_those_that_a_lapse_dismisses(void **state)
{
    struct round *r = *state;
    run_first_round(r);
    start(r, 3);
    r->acquire.is_provisional = true;
    enqueue(r, 0, 1);
    finish(r, 3, RUN_SUCCEEDED);
    expect_granted(&r->cluster, &r->hosts[0]);
    enqueue(r, 2, 2);
    expect_status(&r->cluster, &r->hosts[1], OPERATION_NOT_READY);
    expect_status(&r->cluster, &r->hosts[2], OPERATION_NOT_READY);
    enqueue(r, 2, 2);
    enqueue(r, 1, 1);
    expect_granted(&r->cluster, &r->hosts[1]);
    expect_waits(r, 2);
}

static void a_halt_answers_job_and_group(void **state)
{
    struct round *r = *state;
    set_group(r, 2);
    start(r, 0);
    enqueue(r, 2, 3);
    r->acquire.constraints.job = slice_of("other");
    start(r, 1);
    enqueue(r, 4, 5);
    without_ticks(r);
    finish(r, 0, RUN_FAILED);
    expect_all(r, 2, 5, OUTCOME_HALTED);
}

static void a_stop_answers_one_host_or_all(void **state)
{
    struct round *r = *state;
    struct command stop = {COMMAND_REVOKE,
                           .revoke = {slice_of("job@h3"), slice_of("ops"), slice_of("why"), .is_stop = true}};
    start(r, 0);
    enqueue(r, 1, 3);
    without_ticks(r);
    apply(r, stop);
    expect_all(r, 3, 3, OUTCOME_ATTEMPTS_EXHAUSTED);
    expect_waits(r, 2);
    stop.revoke.schedule_id = slice_of("job");
    apply(r, stop);
    expect_all(r, 1, 2, OUTCOME_ATTEMPTS_EXHAUSTED);
}

static void a_freeze_answers_those_it_covers(void **state)
{
    struct round *r = *state;
    static const char *const scopes[] = {"job", "job@h2*", "job@h3"};
    struct ask freezes[3];
    start(r, 0);
    enqueue(r, 1, 3);
    without_ticks(r);
    for (unsigned i = 3; i >= 1; i--) {
        expect_waits(r, i);
        ask_freeze(r->leader, &freezes[i - 1], scopes[i - 1]);
        expect_all(r, i, i, OUTCOME_FROZEN);
    }
}

static void the_window_of_a_firing_or_trigger_ends_the_wait(void **state)
{
    struct round *r = *state;
    char name[FIRING_NAME_BYTES];
    r->declaration.definition.window_ms = 10000;
    start(r, 0);
    enqueue(r, 1, 2);
    firings_run_until(&r->cluster, NOON_S + 9, 0);
    expect_waits(r, 1);
    firings_run_until(&r->cluster, NOON_S + 10, LATE_MS);
    assert_true(r->hosts[1].answered);
    expect_all(r, 1, 2, OUTCOME_OUTSIDE_WINDOW);
    ask_host(r, r->leader, 1);
    expect_all(r, 1, 1, OUTCOME_JOB_FULL);

    apply(r, (struct command){COMMAND_TRIGGER, .trigger = {slice_of("job"), .idempotency_key = slice_of("key")}});
    const struct firing_image trigger = ledger_record(r->leader, "job@h1", 0);
    r->acquire.occurrence = firing_name(&trigger, name);
    enqueue(r, 1, 1);
    firings_run_until(&r->cluster, trigger.planned_s + 11, 0);
    expect_all(r, 1, 1, OUTCOME_OUTSIDE_WINDOW);
}

static void a_step_of_the_clocks_grants_nothing_late(void **state)
{
    struct round *r = *state;
    start(r, 0);
    enqueue(r, 1, 2);
    firings_set_time(&r->cluster, NOON_S + HOUR_S);
    finish(r, 0, RUN_SUCCEEDED);
    expect_all(r, 1, 2, OUTCOME_OUTSIDE_WINDOW);
}

static void a_waiter_whose_schedule_joins_a_job_asks_again(void **state)
{
    struct round *r = *state;
    uint64_t token = take(r->leader, "job@h0", "h0");
    ask_queued(r->leader, &r->hosts[1], &(struct wanted){"job@h0", "h0", .wait_ms = LIMIT_WAIT_MS}, 1);
    ask_host(r, r->leader, 0);
    expect_waits(r, 0);
    ask_released(r->leader, "job@h0", token, RUN_SUCCEEDED);
    expect_status(&r->cluster, &r->hosts[1], OPERATION_NOT_READY);
    expect_granted(&r->cluster, &r->hosts[0]);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(a_release_probes_few_waiters, setup, teardown),
        cmocka_unit_test_setup_teardown(a_release_probes_few_waiters_with_a_turn_pause, setup, teardown),
        cmocka_unit_test_setup_teardown(a_release_probes_few_waiters_in_a_larger_group, setup, teardown),
        cmocka_unit_test_setup_teardown(plain_job_and_its_group_wait_in_order, setup, teardown),
        cmocka_unit_test_setup_teardown(a_newcomer_is_recorded_and_does_not_overtake, setup, teardown),
        cmocka_unit_test_setup_teardown(an_earlier_firing_goes_first, setup, teardown),
        cmocka_unit_test_setup_teardown(the_oldest_last_start_goes_first, setup, teardown),
        cmocka_unit_test_setup_teardown(a_waiter_that_is_older_than_its_round_takes_its_place_in_it, setup, teardown),
        cmocka_unit_test_setup_teardown(a_host_that_does_not_ask_holds_the_others_briefly, setup, teardown),
        cmocka_unit_test_setup_teardown(a_release_probes_few_waiters_of_a_later_stage, setup, teardown),
        cmocka_unit_test_setup_teardown(a_retry_delay_holds_back_one_host, setup, teardown),
        cmocka_unit_test_setup_teardown(the_rollout_of_a_new_job_holds_back_only_its_turns, setup, teardown),
        cmocka_unit_test_setup_teardown(a_release_probes_few_waiters_of_a_new_job, setup, teardown),
        cmocka_unit_test_setup_teardown(pauses_that_end_together_free_all_their_slots, setup, teardown),
        cmocka_unit_test_setup_teardown(a_new_slot_of_the_group_ends_the_wait_for_a_pause, setup, teardown),
        cmocka_unit_test_setup_teardown(the_most_careful_member_raises_parallel_and_leaves, setup, teardown),
        cmocka_unit_test_setup_teardown(a_tick_finds_a_change_without_an_event, setup, teardown),
        cmocka_unit_test_setup_teardown(plain_job_starts_after_the_reboot_of_a_member, setup, teardown),
        cmocka_unit_test_setup_teardown(plain_job_without_an_occurrence_starts_after_a_reboot, setup, teardown),
        cmocka_unit_test_setup_teardown(a_job_that_waits_for_a_reboot_keeps_its_place_in_the_group, setup, teardown),
        cmocka_unit_test_setup_teardown(a_waiter_that_leaves_a_full_group_holds_nobody_back, setup, teardown),
        cmocka_unit_test_setup_teardown(a_waiter_that_was_passed_over_leaves_without_a_probe, setup, teardown),
        cmocka_unit_test_setup_teardown(a_purge_ends_the_wait_for_a_pause_in_the_group, setup, teardown),
        cmocka_unit_test_setup_teardown(an_expired_slot_goes_to_the_next, setup, teardown),
        cmocka_unit_test_setup_teardown(unreachable_members_cost_one_lapse, setup, teardown),
        cmocka_unit_test_setup_teardown(a_later_host_does_not_overtake_those_that_a_lapse_dismisses, setup, teardown),
        cmocka_unit_test_setup_teardown(a_halt_answers_job_and_group, setup, teardown),
        cmocka_unit_test_setup_teardown(a_stop_answers_one_host_or_all, setup, teardown),
        cmocka_unit_test_setup_teardown(a_freeze_answers_those_it_covers, setup, teardown),
        cmocka_unit_test_setup_teardown(the_window_of_a_firing_or_trigger_ends_the_wait, setup, teardown),
        cmocka_unit_test_setup_teardown(a_step_of_the_clocks_grants_nothing_late, setup, teardown),
        cmocka_unit_test_setup_teardown(a_waiter_whose_schedule_joins_a_job_asks_again, setup, teardown),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
