/* When the status of a job notes a mistake of its script: a lock with release=no that covers the next firing, or
 * requests that come too early. tests/fleet/scenarios/script_mistakes.c tests what the notes say. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "core/model/instant.h"
#include "status_fixture.h"

#define HOUR_S ((int64_t)3600)
#define WEEK_S (7 * DAY_S)

/* A cron expression and its instants, since the core does not evaluate cron. T0_S is a Friday at 08:00 UTC. */
struct crontab {
    const char *cron;
    int64_t period_s;
    int64_t second_s; /* the offset of a second firing in each period; 0: there is none */
    uint64_t window_ms;
};

static const struct crontab hourly = {"0 * * * *", .period_s = HOUR_S};
static const struct crontab daily = {"0 8 * * *", .period_s = DAY_S};
static const struct crontab weekly = {"0 8 * * 5", .period_s = WEEK_S};

static struct fixture f;
static struct crontab crontab;
static struct timetable_definition definition;

/* ---- the leader's part: facts and ticks for `crontab` ---- */

static int64_t firing_until(int64_t s)
{
    int64_t begin_s = s - s % crontab.period_s;
    return s >= begin_s + crontab.second_s ? begin_s + crontab.second_s : begin_s;
}

static int64_t firing_after(int64_t s)
{
    int64_t begin_s = s - s % crontab.period_s;
    return begin_s + (s < begin_s + crontab.second_s ? crontab.second_s : crontab.period_s);
}

static void open_with_crontab(struct crontab given)
{
    crontab = given;
    definition = (struct timetable_definition){
        .cron = slice_of(given.cron), .timezone = slice_of("UTC"), .window_ms = given.window_ms, .max_attempts = 1};
    const struct put_timetable_command put = {
        .schedule_id = slice_of("job"),
        .holder = slice_of("h1"),
        .declaration.definition = definition,
        .facts = {.declared_hash = timetable_instants_hash(&definition), .declared_next_s = T0_S}};
    firings_open(&f);
    expect_code(fixture_apply(&f, &(struct command){COMMAND_PUT_TIMETABLE, .put_timetable = put}), OUTCOME_DONE);
}

/* Moves the clocks to `s`, with a tick at each firing on the way, and one at `s`. */
static void advance_to(int64_t s)
{
    for (bool has_arrived = false; !has_arrived;) {
        struct timetable_plan plan;
        assert_true(lock_table_plan(f.table, slice_of("job"), &plan));
        int64_t due_s = plan.next_s - T0_S;
        has_arrived = due_s > s;
        const struct tick_command tick = {.schedule_id = slice_of("job"),
                                          .hash = plan.hash,
                                          .expected_next_s = plan.next_s,
                                          .next_s = has_arrived ? plan.next_s : T0_S + firing_after(due_s),
                                          .instants_s = &plan.next_s,
                                          .n_instants = has_arrived ? 0 : 1};
        firings_at(&f, has_arrived ? s : due_s);
        expect_code(fixture_apply(&f, &(struct command){COMMAND_TICK, .tick = tick}), OUTCOME_DONE);
    }
}

/* ---- the script's part ---- */

struct request {
    int64_t at_s;
    int64_t ttl_s;      /* a minute when 0 */
    int64_t delay_s;    /* from when the leader computes the facts until it stamps the entry */
    const char *holder; /* "h1" when NULL */
    bool names_firing;  /* it sends the instant of the current firing instead of "@firing" */
    int64_t ahead_s;    /* how far its clock is ahead, if it names the firing */
    bool is_unplanned;  /* it sends `at_s` itself as the occurrence */
    bool may_overlap;
};

/* Requests the lock with release=no. */
static const struct outcome *ask(struct request request)
{
    int64_t firing_s = firing_until(request.at_s + request.ahead_s);
    int64_t instant_s = request.is_unplanned ? request.at_s : firing_s;
    char name[INSTANT_TEXT_BYTES];
    instant_render(T0_S + instant_s, name);
    advance_to(request.at_s + request.delay_s);
    /* With `occurrence` set, the fixture leaves the facts to its caller. */
    struct command command = firings_acquire_command(
        &f, (struct firing_ask){.holder = request.holder,
                                .occurrence = name,
                                .wants_firing = !request.names_firing && !request.is_unplanned});
    command.acquire.ttl_ms = request.ttl_s != 0 ? (uint64_t)request.ttl_s * 1000 : MINUTE_MS;
    command.acquire.lets_expire = true;
    command.acquire.may_overlap = request.may_overlap;
    command.acquire.facts =
        (struct firing_facts){.hash = timetable_instants_hash(&definition),
                              .instant_s = T0_S + instant_s,
                              .is_planned = !request.is_unplanned,
                              .previous_s = T0_S + firing_until(instant_s - 1 + crontab.period_s) - crontab.period_s,
                              .next_s = T0_S + firing_after(instant_s)};
    return fixture_apply(&f, &command);
}

static uint64_t take(struct request request)
{
    expect_code(ask(request), OUTCOME_DONE);
    return f.outcome.grant.token;
}

static void expect_blocked(int64_t at_s)
{
    expect_code(ask((struct request){.at_s = at_s, .holder = "blocked"}), OUTCOME_LOCK_HELD);
}

/* Expects the note about a lock that covers this time between two firings. 0: expects no such note. */
static void expect_covered_gap(int64_t gap_s)
{
    (void)look(&f);
    assert_int_equal(job.notes.long_lock.gap_ms, gap_s * 1000);
    assert_int_equal(job.notes.long_lock.newest.length_ms != 0, gap_s != 0);
}

/* Expects the note that the script asks this long before a firing. 0: expects no such note. */
static void expect_early_by(int64_t lead_s)
{
    (void)look(&f);
    assert_int_equal(job.notes.early_lead_ms, lead_s * 1000);
}

/* ---- a lock that covers the next firing ---- */

static void a_long_lock_is_noted_although_the_script_names_the_firing(void **state)
{
    (void)state;
    open_with_crontab(hourly);
    (void)take((struct request){.ttl_s = 2 * HOUR_S, .names_firing = true});
    expect_covered_gap(HOUR_S);
    fixture_close(&f);
}

static void a_long_lock_for_a_firing_that_is_not_due_yet_is_noted_once_it_is_due(void **state)
{
    (void)state;
    open_with_crontab(hourly);
    (void)take((struct request){.at_s = HOUR_S - 1, .ttl_s = 2 * HOUR_S, .names_firing = true, .ahead_s = 1});
    expect_covered_gap(0);
    advance_to(HOUR_S);
    expect_covered_gap(HOUR_S);
    fixture_close(&f);
}

static void a_long_lock_that_may_overlap_is_noted_only_after_it_blocked_a_firing(void **state)
{
    (void)state;
    open_with_crontab(hourly);
    (void)take((struct request){.ttl_s = 2 * HOUR_S, .may_overlap = true});
    expect_covered_gap(0);
    expect_blocked(HOUR_S);
    expect_covered_gap(HOUR_S);
    fixture_close(&f);
}

static void the_shortest_covered_gap_is_noted_although_a_longer_one_is_newer(void **state)
{
    (void)state;
    open_with_crontab((struct crontab){"0 8,9 * * *", .period_s = DAY_S, .second_s = HOUR_S});
    (void)take((struct request){.ttl_s = 2 * HOUR_S});
    expect_blocked(HOUR_S);
    (void)take((struct request){.at_s = DAY_S + HOUR_S, .ttl_s = DAY_S});
    expect_covered_gap(HOUR_S);
    fixture_close(&f);
}

static void an_expired_lock_is_not_blamed_once_its_run_is_reported_as_abandoned(void **state)
{
    (void)state;
    open_with_crontab(hourly);
    uint64_t token = take((struct request){.ttl_s = 3 * HOUR_S / 2});
    expect_blocked(HOUR_S);
    advance_to(3 * HOUR_S / 2);
    advance_to(2 * HOUR_S + 60);
    expect_covered_gap(HOUR_S);
    assert_int_equal(job.history.problem.blocking_lock.length_ms, 90 * MINUTE_MS);
    expect_code(fixture_release(&f, "job", token, RUN_ABANDONED), OUTCOME_LOCK_LOST);
    expect_covered_gap(0);
    assert_int_equal(job.history.problem.view.record.reason, FIRING_REASON_PREVIOUS_RUNNING);
    assert_int_equal(job.history.problem.blocking_lock.length_ms, 0);
    fixture_close(&f);
}

/* The first lock blocks a firing, and then the job gets a second slot. That lock stays live, so its run is kept beyond
 * the usual number of runs. */
static void only_the_recently_granted_firings_are_searched_for_a_long_lock(void **state)
{
    (void)state;
    for (int64_t n_grants = LIMIT_RUNS_PER_SCHEDULE; n_grants <= LIMIT_RUNS_PER_SCHEDULE + 1; n_grants++) {
        open_with_crontab(hourly);
        uint64_t first = take((struct request){.ttl_s = DAY_S, .holder = "first"});
        expect_blocked(HOUR_S);
        fixture_slots(&f, 2);
        for (int64_t hour = 2; hour < n_grants; hour++) {
            (void)take((struct request){.at_s = hour * HOUR_S});
        }
        (void)take((struct request){.at_s = n_grants * HOUR_S, .ttl_s = DAY_S});
        (void)fixture_kept_run(&f, first);
        expect_covered_gap(n_grants == LIMIT_RUNS_PER_SCHEDULE ? HOUR_S : 0);
        fixture_close(&f);
    }
}

/* ---- a script that asks too early ---- */

static void two_requests_are_early_if_both_are_near_the_next_firing_by_a_similar_margin(void **state)
{
    (void)state;
    const struct {
        const struct crontab *crontab;
        int64_t older_lead_s;
        int64_t newer_lead_s;
        bool is_early;
    } cases[] = {
        /* Both must lie in the last quarter of the time between two firings. */
        {&daily, 6 * HOUR_S, 6 * HOUR_S, true},
        {&daily, 6 * HOUR_S + 1, 6 * HOUR_S, false},
        {&daily, 6 * HOUR_S, 6 * HOUR_S + 1, false},
        /* No time zone is more than 14 hours away from UTC. */
        {&weekly, 14 * HOUR_S, 14 * HOUR_S, true},
        {&weekly, 14 * HOUR_S + 1, 14 * HOUR_S + 1, false},
        /* The margins may differ by a hundredth of the time between two firings, but at most by 15 minutes. */
        {&daily, HOUR_S + DAY_S / 100, HOUR_S, true},
        {&daily, HOUR_S + DAY_S / 100 + 1, HOUR_S, false},
        {&weekly, HOUR_S + 900, HOUR_S, true},
        {&weekly, HOUR_S + 901, HOUR_S, false},
    };
    for (size_t i = 0; i < _Countof(cases); i++) {
        open_with_crontab(*cases[i].crontab);
        (void)take((struct request){.at_s = crontab.period_s - cases[i].older_lead_s});
        (void)take((struct request){.at_s = 2 * crontab.period_s - cases[i].newer_lead_s});
        expect_early_by(cases[i].is_early ? cases[i].newer_lead_s : 0);
        fixture_close(&f);
    }
}

static void a_request_that_names_its_firing_is_not_early(void **state)
{
    (void)state;
    open_with_crontab(daily);
    (void)take((struct request){.at_s = DAY_S - HOUR_S, .names_firing = true});
    (void)take((struct request){.at_s = 2 * DAY_S - HOUR_S});
    expect_early_by(0);
    (void)take((struct request){.at_s = 3 * DAY_S - HOUR_S});
    expect_early_by(HOUR_S);
    fixture_close(&f);
}

/* The windows overlap, so a firing that the leader chose can still be granted when the next one has become due. */
static void a_grant_after_the_next_firing_is_not_early(void **state)
{
    (void)state;
    open_with_crontab((struct crontab){daily.cron, .period_s = DAY_S, .window_ms = 25 * HOUR_MS});
    (void)take((struct request){.at_s = DAY_S - 120, .delay_s = 121});
    advance_to(DAY_S + HOUR_S); /* the lock expires, so the next request has not waited for it */
    (void)take((struct request){.at_s = 2 * DAY_S - 120, .delay_s = 121});
    expect_early_by(0);
    fixture_close(&f);
}

static void an_unplanned_run_between_two_early_requests_does_not_hide_them(void **state)
{
    (void)state;
    open_with_crontab(daily);
    (void)take((struct request){.at_s = DAY_S - HOUR_S});
    (void)take((struct request){.at_s = DAY_S - HOUR_S / 2, .is_unplanned = true});
    (void)take((struct request){.at_s = 2 * DAY_S - HOUR_S});
    expect_ledger(&f, "86400 running, 84600? succeeded, 0 succeeded");
    expect_early_by(HOUR_S);
    fixture_close(&f);
}

static void an_early_request_counts_only_while_its_run_is_kept(void **state)
{
    (void)state;
    for (unsigned n_runs = LIMIT_RUNS_PER_SCHEDULE; n_runs <= LIMIT_RUNS_PER_SCHEDULE + 1; n_runs++) {
        open_with_crontab(daily);
        (void)take((struct request){.at_s = DAY_S - HOUR_S});
        advance_to(DAY_S);
        for (unsigned i = 2; i < n_runs; i++) {
            (void)fixture_run(&f, nullptr, RUN_SUCCEEDED);
        }
        (void)take((struct request){.at_s = 2 * DAY_S - HOUR_S});
        advance_to(2 * DAY_S);
        expect_early_by(n_runs == LIMIT_RUNS_PER_SCHEDULE ? HOUR_S : 0);
        fixture_close(&f);
    }
}

static void early_requests_are_no_longer_noted_once_an_agent_has_the_job(void **state)
{
    (void)state;
    open_with_crontab(daily);
    (void)take((struct request){.at_s = DAY_S - HOUR_S});
    (void)take((struct request){.at_s = 2 * DAY_S - HOUR_S});
    expect_early_by(HOUR_S);
    beat(&f, (struct beat){.host = "h1"});
    expect_early_by(0);
    fixture_close(&f);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_long_lock_is_noted_although_the_script_names_the_firing),
        cmocka_unit_test(a_long_lock_for_a_firing_that_is_not_due_yet_is_noted_once_it_is_due),
        cmocka_unit_test(a_long_lock_that_may_overlap_is_noted_only_after_it_blocked_a_firing),
        cmocka_unit_test(the_shortest_covered_gap_is_noted_although_a_longer_one_is_newer),
        cmocka_unit_test(an_expired_lock_is_not_blamed_once_its_run_is_reported_as_abandoned),
        cmocka_unit_test(only_the_recently_granted_firings_are_searched_for_a_long_lock),
        cmocka_unit_test(two_requests_are_early_if_both_are_near_the_next_firing_by_a_similar_margin),
        cmocka_unit_test(a_request_that_names_its_firing_is_not_early),
        cmocka_unit_test(a_grant_after_the_next_firing_is_not_early),
        cmocka_unit_test(an_unplanned_run_between_two_early_requests_does_not_hide_them),
        cmocka_unit_test(an_early_request_counts_only_while_its_run_is_kept),
        cmocka_unit_test(early_requests_are_no_longer_noted_once_an_agent_has_the_job),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
