/* firing_decide: by table, and in seeded runs of several hosts against a small model of the service. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "lib/result.h"
#include "run/firing/firing.h"
#include "run/firing/times.h"

#define PLANNED_MS INT64_C(1800000000000)
#define SAME       (BATON_SAME_OCCURRENCE | BATON_ATTEMPTS_KNOWN)

enum { BOOT_MS = 5000000, WINDOW_MS = 600000 };

static struct firing firing_with(struct firing_rules rules, int64_t window_ms)
{
    return (struct firing){.rules = rules, .planned_ms = PLANNED_MS, .last_start_ms = PLANNED_MS + window_ms};
}

/* A state, with the `ms` and `is_silent` of its decision. */
struct step {
    enum firing_state state;
    uint64_t ms;
    bool is_silent;
};

/* Passes the response to firing_decide and then asks for the next step, as the production callers do. */
static struct step step_after(struct firing *firing, const struct firing_response *response,
                              const struct firing_host *host)
{
    struct firing_decision decision = firing_decide(firing, response, host);
    bool is_silent = decision.is_silent;
    if (firing->state == FIRING_WAITING && response->event != FIRING_NOTHING) {
        decision = firing_decide(firing, &(struct firing_response){.event = FIRING_NOTHING}, host);
    }
    return (struct step){firing->state, decision.ms, is_silent};
}

/* Passes `response` to the firing at `ms` after the planned instant. */
static struct step decide(struct firing *firing, uint64_t ms, struct firing_response response)
{
    return step_after(firing, &response, &(struct firing_host){.now = {PLANNED_MS + (int64_t)ms, BOOT_MS + ms}});
}

static struct step on(struct firing *firing, uint64_t ms, enum firing_event event)
{
    return decide(firing, ms, (struct firing_response){.event = event, .decline = &(struct decline){0}});
}

/* ---- table-driven tests ---- */

struct refusal {
    const char *code; /* NULL: an outage */
    int http_status;
    uint64_t facts;
    uint64_t attempts_left;
    const char *problem;
};

/* Returns for how many seconds the host keeps asking if every request is refused at the end of its wait. */
static uint64_t persistence_s(struct firing_rules rules, const struct refusal *refusal)
{
    struct firing firing = firing_with(rules, WINDOW_MS);
    struct baton_result result = {.status = refusal->code != nullptr ? BATON_REFUSED : BATON_UNAVAILABLE,
                                  .http_status = refusal->http_status,
                                  .facts = refusal->facts,
                                  .attempts_left = refusal->attempts_left};
    (void)snprintf(result.code, sizeof result.code, "%s", refusal->code != nullptr ? refusal->code : "");
    json_t *problem = json_loads(refusal->problem != nullptr ? refusal->problem : "{}", 0, nullptr);
    (void)snprintf(result.blocked_by, sizeof result.blocked_by, "%s", result_string(problem, "blocked_by"));
    uint64_t ms = 0;
    unsigned requests = 0;
    for (struct step next = on(&firing, 0, FIRING_NOTHING); next.state != FIRING_DONE;) {
        bool asks = next.state == FIRING_ASKING || next.state == FIRING_QUEUED;
        assert_true(asks || (next.state == FIRING_WAITING && next.ms > 0));
        assert_true((requests += asks) <= 10 + ms / 100);
        ms += next.ms;
        next =
            asks ? decide(&firing, ms, (struct firing_response){FIRING_REFUSED, .result = &result, .problem = problem})
                 : on(&firing, ms, FIRING_NOTHING);
    }
    json_decref(problem);
    return ms / 1000;
}

static void test_each_refusal_has_its_wait(void **state)
{
    (void)state;
    static const char other[] = "{\"holders\": [{\"occurrence\": \"2027-01-15T07:00:00Z\"}]}";
    static const char plain[] = "{\"holders\": [{\"occurrence\": null}]}";
    static const struct firing_rules rules[] = {
        {.has_timetable = true},
        {.has_timetable = true, .wait_ms = 4000},
        {.has_timetable = true, .stands_by = true, .attempts = 1},
        {.has_timetable = true, .stands_by = true, .attempts = 3},
        {.has_timetable = true, .stands_by = true, .attempts = 3, .is_agent = true, .jitter_ms = 5000},
        {.has_timetable = true, .stands_by = true, .attempts = 1, .has_window = true},
    };
    static const struct {
        struct refusal refusal;
        uint64_t wanted_s[6];
    } rows[] = {
        {{"lock_held", 409, SAME, 2, nullptr}, {0, 4, 600, 600, 600, 600}},
        {{"lock_held", 409, SAME, 0, nullptr}, {0, 4, 10, 10, 10, 10}},
        {{"lock_held", 409, SAME | BATON_ENOUGH_STANDBYS, 2, nullptr}, {0, 0, 0, 0, 0, 0}},
        {{"cooling_down", 409, BATON_RETRY_DELAY, 0, nullptr}, {0, 4, 600, 600, 600, 600}},
        {{"lock_held", 409, 0, 0, other}, {0, 4, 0, 60, 65, 600}},
        {{"lock_held", 409, 0, 0, plain}, {0, 4, 0, 0, 0, 600}},
        {{"cooling_down", 409, 0, 0, nullptr}, {0, 4, 0, 0, 0, 600}},
        {{"group_full", 409, 0, 0, nullptr}, {0, 4, 0, 0, 0, 600}},
        {{"frozen", 409, 0, 0, nullptr}, {0, 4, 0, 0, 0, 600}},
        {{"occurrence_done", 409, 0, 0, nullptr}, {0, 0, 0, 0, 0, 0}},
        {{"attempts_exhausted", 409, 0, 0, nullptr}, {0, 0, 0, 0, 0, 0}},
        {{"forbidden", 403, 0, 0, nullptr}, {0, 0, 0, 0, 0, 0}},
        {{"state_full", 507, 0, 0, nullptr}, {0, 0, 0, 0, 600, 0}},
        {{"grant_ended", 409, 0, 0, nullptr}, {0, 0, 600, 600, 600, 600}},
        {{nullptr, 0, 0, 0, nullptr}, {0, 4, 600, 600, 600, 600}},
    };
    for (size_t i = 0; i < _Countof(rows); i++) {
        for (size_t j = 0; j < _Countof(rules); j++) {
            uint64_t got_s = persistence_s(rules[j], &rows[i].refusal);
            if (got_s != rows[i].wanted_s[j]) {
                fail_msg("row %zu, rules %zu: %d s", i, j, (int)got_s);
            }
        }
    }
}

static void test_constraints_are_awaited_without_a_window(void **state)
{
    (void)state;
    static const struct firing_rules rules[] = {
        {.has_timetable = true, .stands_by = true}, /* a host with an outdated configuration */
        {.has_constraints = true, .has_timetable = true},
        {.has_constraints = true, .has_timetable = true, .stands_by = true, .is_agent = true},
        {.has_constraints = true, .has_timetable = true, .wait_ms = 4000},
        {.has_constraints = true, .wait_ms = 4000},
        {.has_constraints = true, .is_participant = true},
        {.has_constraints = true},
    };
    static const struct {
        struct refusal refusal;
        uint64_t wanted_s[7];
    } rows[] = {
        {{"group_full", 409, 0, 0, nullptr}, {0, 600, 600, 4, 4, 600, 0}},
        {{"cooling_down", 409, 0, 0, "{\"blocked_by\": \"pause\"}"}, {0, 600, 600, 4, 4, 600, 0}},
        {{"frozen", 409, 0, 0, "{\"blocked_by\": \"halt\"}"}, {0, 600, 600, 4, 4, 0, 0}},
        {{"frozen", 409, 0, 0, "{\"blocked_by\": \"parent_skipped\"}"}, {0, 600, 600, 4, 4, 0, 0}},
        {{"frozen", 409, 0, 0, nullptr}, {0, 0, 0, 4, 4, 0, 0}},
        {{"unknown_field", 400, 0, 0, nullptr}, {0, 0, 0, 0, 4, 0, 0}},
    };
    for (size_t i = 0; i < _Countof(rows); i++) {
        for (size_t j = 0; j < _Countof(rules); j++) {
            uint64_t got_s = persistence_s(rules[j], &rows[i].refusal);
            if (got_s != rows[i].wanted_s[j]) {
                fail_msg("row %zu, rules %zu: %d s", i, j, (int)got_s);
            }
        }
    }
}

static struct step block(struct firing *firing, uint64_t ms, const char *code, const char *blocked_by)
{
    struct baton_result result = {.status = BATON_REFUSED, .http_status = 409};
    (void)snprintf(result.code, sizeof result.code, "%s", code);
    (void)snprintf(result.blocked_by, sizeof result.blocked_by, "%s", blocked_by);
    return decide(firing, ms, (struct firing_response){.event = FIRING_REFUSED, .result = &result});
}

static void test_a_member_queues_at_once_and_retries_without_yielding(void **state)
{
    (void)state;
    const struct firing_rules rules = {.has_timetable = true,
                                       .stands_by = true,
                                       .is_agent = true,
                                       .is_participant = true,
                                       .has_constraints = true,
                                       .has_checks = true};
    struct firing firing = firing_with(rules, WINDOW_MS);
    assert_int_equal(on(&firing, 0, FIRING_NOTHING).state, FIRING_CHECKING);
    assert_int_equal(on(&firing, 0, FIRING_CHECK_PASSED).state, FIRING_ASKING);
    struct step next = block(&firing, 0, "group_full", "parallel");
    assert_true(next.state == FIRING_QUEUED && next.ms == WINDOW_MS);
    /* The host's own turn of the previous round still holds the lock. */
    assert_int_equal(block(&firing, 0, "lock_held", "").state, FIRING_WAITING);
    assert_int_equal(block(&firing, 0, "frozen", "").state, FIRING_WAITING); /* a pause in mid-round */
    assert_uint_in_range(block(&firing, 0, "frozen", "halt").ms, 375, 500);
    assert_uint_in_range(block(&firing, 90000, "frozen", "halt").ms, 3750, 5000);
    assert_int_equal(on(&firing, 95000, FIRING_NOTHING).state, FIRING_ASKING); /* no check while it waits */
    assert_true(on(&firing, 95000, FIRING_GRANTED).state == FIRING_STARTING &&
                firing.fresh_until_ms <= BOOT_MS + 95000);
    next = decide(&firing, 96000, (struct firing_response){.event = FIRING_FAILED, .attempts_left = 1});
    assert_int_equal(next.state, FIRING_CHECKING);
    assert_int_equal(on(&firing, 96000, FIRING_CHECK_PASSED).state, FIRING_ASKING);
    assert_true(on(&firing, 96000, FIRING_GRANTED).state == FIRING_STARTING && firing.fresh_until_ms > BOOT_MS + 96000);
}

static void test_a_decline_is_recorded_and_then_checked_again(void **state)
{
    (void)state;
    static const struct {
        struct firing_rules rules;
        const char *code;
        const char *blocked_by;
        enum decline_reason reason;
        bool checks_again;
    } rows[] = {
        {{.stands_by = true}, "frozen", "declined", DECLINE_CONDITION, false},
        {{.has_window = true}, "frozen", "declined", DECLINE_CONDITION, true},
        {{.is_participant = true}, "frozen", "declined", DECLINE_CONDITION, true},
        {{.has_window = true}, "occurrence_done", "", DECLINE_CONDITION, false},
        {{.has_constraints = true}, "frozen", "dependency", DECLINE_CONDITION, true},
        {{.has_window = true}, "frozen", "declined", DECLINE_SKIP, false},
    };
    for (size_t i = 0; i < _Countof(rows); i++) {
        struct firing firing = firing_with(rows[i].rules, WINDOW_MS);
        struct baton_request request = {0};
        const struct decline decline = {.reason = rows[i].reason};
        firing.rules.has_timetable = firing.rules.has_checks = true;
        struct step next = decide(&firing, 0, (struct firing_response){.event = FIRING_DECLINED, .decline = &decline});
        firing_amend_request(&firing, &request, nullptr);
        assert_true(next.state == FIRING_ASKING && next.ms == 0 && request.decline != nullptr);
        assert_int_equal(block(&firing, 0, rows[i].code, rows[i].blocked_by).ms, rows[i].checks_again ? 30000 : 0);
        assert_int_equal(on(&firing, 30000, FIRING_NOTHING).state,
                         rows[i].checks_again ? FIRING_CHECKING : FIRING_DONE);
    }
}

static void test_a_check_is_repeated_within_a_short_wait_for_a_parent(void **state)
{
    (void)state;
    struct firing firing =
        firing_with((struct firing_rules){.has_timetable = true, .has_constraints = true, .has_checks = true}, 10000);
    const struct decline decline = {.reason = DECLINE_CONDITION};
    (void)decide(&firing, 0, (struct firing_response){.event = FIRING_DECLINED, .decline = &decline});
    assert_int_equal(block(&firing, 0, "frozen", "dependency").ms, 2500);
    assert_int_equal(on(&firing, 2500, FIRING_NOTHING).state, FIRING_CHECKING);
}

static struct step refuse(struct firing *firing, uint64_t ms, uint64_t facts, const char *problem_text)
{
    const struct baton_result result = {
        .status = BATON_HELD, .http_status = 409, .code = "lock_held", .facts = facts, .remaining_ms = 4000};
    json_t *problem = json_loads(problem_text, 0, nullptr);
    struct step decision =
        decide(firing, ms, (struct firing_response){FIRING_REFUSED, .result = &result, .problem = problem});
    json_decref(problem);
    return decision;
}

static void test_the_last_attempt_is_awaited_once_for_each_holder(void **state)
{
    (void)state;
    struct firing firing = firing_with((struct firing_rules){.has_timetable = true, .stands_by = true}, WINDOW_MS);
    (void)on(&firing, 0, FIRING_NOTHING);
    assert_int_equal(refuse(&firing, 0, SAME, "{\"holders\": [{\"token\": 7}]}").ms, 10000);
    assert_int_equal(refuse(&firing, 10000, SAME, "{\"holders\": [{\"token\": 8}]}").state, FIRING_WAITING);
    const struct baton_result outage = {.status = BATON_UNAVAILABLE};
    assert_true(decide(&firing, 11000, (struct firing_response){FIRING_REFUSED, .result = &outage}).is_silent);
    assert_int_equal(refuse(&firing, 20000, SAME, "{\"holders\": [{\"token\": 8}]}").state, FIRING_DONE);
}

static void test_a_standby_honours_retry_after(void **state)
{
    (void)state;
    struct firing firing = firing_with((struct firing_rules){.has_timetable = true, .stands_by = true}, WINDOW_MS);
    const struct baton_result outage = {.status = BATON_UNAVAILABLE, .remaining_ms = 30000};
    (void)on(&firing, 0, FIRING_NOTHING);
    struct step next = decide(&firing, 0, (struct firing_response){FIRING_REFUSED, .result = &outage});
    assert_true(next.state == FIRING_WAITING && next.ms == 30000);
    assert_int_equal(on(&firing, 30000, FIRING_NOTHING).state, FIRING_ASKING);
}

static void test_only_an_outage_is_awaited_without_a_standby(void **state)
{
    (void)state;
    static const struct {
        struct baton_result result;
        enum firing_state wanted;
    } rows[] = {
        {{.status = BATON_UNAVAILABLE, .http_status = 503}, FIRING_WAITING},
        {{.status = BATON_UNAVAILABLE, .endpoint_error = "unknown_host"}, FIRING_WAITING},
        {{.status = BATON_UNAVAILABLE, .http_status = 404, .endpoint_error = "not_baton"}, FIRING_WAITING},
        {{.status = BATON_UNAVAILABLE, .http_status = 501, .endpoint_error = "not_baton"}, FIRING_DONE},
        {{.status = BATON_UNAVAILABLE, .endpoint_error = "certificate"}, FIRING_DONE},
        {{.status = BATON_UNAVAILABLE, .endpoint_error = "wrong_scheme"}, FIRING_DONE},
        {{.status = BATON_UNAVAILABLE, .http_status = 503, .facts = RESULT_AWAITS_UPGRADE}, FIRING_DONE},
    };
    for (size_t i = 0; i < _Countof(rows); i++) {
        struct firing firing = firing_with((struct firing_rules){.has_timetable = true}, WINDOW_MS);
        firing.outage_end_ms = PLANNED_MS + WINDOW_MS;
        (void)on(&firing, 0, FIRING_NOTHING);
        struct step next = decide(&firing, 0, (struct firing_response){FIRING_REFUSED, .result = &rows[i].result});
        assert_int_equal(next.state, rows[i].wanted);
    }
}

static void test_a_grant_that_nobody_confirms_does_not_cost_the_next_firing(void **state)
{
    (void)state;
    struct firing firing = firing_with((struct firing_rules){.has_timetable = true, .stands_by = true}, WINDOW_MS);
    (void)on(&firing, 0, FIRING_NOTHING);
    struct step next = refuse(&firing, 0, 0, "{\"holders\": [{\"occurrence\": \"a\", \"provisional\": true}]}");
    assert_true(next.state == FIRING_QUEUED && next.ms > 4000);
}

/* ---- obstacles on the host ---- */

static struct firing standby(void)
{
    return firing_with((struct firing_rules){.has_timetable = true, .has_window = true, .stands_by = true}, WINDOW_MS);
}

static struct step on_host(struct firing *firing, enum firing_event event, struct firing_host host)
{
    const struct decline busy = {.reason = DECLINE_BUSY};
    host.now = (struct moment){PLANNED_MS + host.now.wall_ms, BOOT_MS + (uint64_t)host.now.wall_ms};
    return step_after(firing, &(struct firing_response){.event = event, .decline = &busy}, &host);
}

static void test_a_grant_runs_only_while_it_is_wanted(void **state)
{
    (void)state;
    static const struct {
        struct firing_host host;
        enum firing_state wanted;
    } rows[] = {
        {{.now.wall_ms = WINDOW_MS - 1}, FIRING_STARTING}, {{.slot = SLOT_RESERVED}, FIRING_STARTING},
        {{.now.wall_ms = WINDOW_MS}, FIRING_RETURNING},    {{.is_cancelled = true}, FIRING_RETURNING},
        {{.is_behind = true}, FIRING_RETURNING},           {{.slot = SLOT_BUSY}, FIRING_RETURNING},
    };
    for (size_t i = 0; i < _Countof(rows); i++) {
        struct firing firing = standby();
        assert_int_equal(on(&firing, 0, FIRING_NOTHING).state, FIRING_ASKING);
        assert_int_equal(on_host(&firing, FIRING_GRANTED, rows[i].host).state, rows[i].wanted);
    }
}

static void test_the_result_of_a_withdrawn_step_is_ignored(void **state)
{
    (void)state;
    static const struct {
        enum firing_event result;
        enum firing_state wanted;
    } rows[] = {{FIRING_FINISHED, FIRING_ASKING}, {FIRING_GRANTED, FIRING_RETURNING}, {FIRING_STARTED, FIRING_RUNNING}};
    for (size_t i = 0; i < _Countof(rows); i++) {
        struct firing firing = standby();
        (void)on(&firing, 0, FIRING_NOTHING);
        assert_int_equal(on(&firing, 0, FIRING_EDITED).state, FIRING_WITHDRAWING);
        assert_int_equal(on(&firing, 0, rows[i].result).state, rows[i].wanted);
    }
}

/* If the firing gave its grant back, the newer firing that prompted the new request could take the lock first. */
static void test_a_firing_that_is_told_to_ask_again_keeps_its_grant(void **state)
{
    (void)state;
    struct firing firing = standby();
    (void)on(&firing, 0, FIRING_NOTHING);
    assert_int_equal(block(&firing, 0, "lock_held", "").state, FIRING_QUEUED);
    assert_int_equal(on(&firing, 0, FIRING_ASK_AGAIN).state, FIRING_WITHDRAWING);
    struct firing aborted = firing;
    assert_int_equal(on(&aborted, 0, FIRING_ABORTED).state, FIRING_ASKING);
    assert_int_equal(on(&firing, 0, FIRING_GRANTED).state, FIRING_STARTING);
}

static void test_a_running_command_is_never_withdrawn(void **state)
{
    (void)state;
    struct firing firing = standby();
    const struct firing_host cancelled = {.is_cancelled = true};
    (void)on(&firing, 0, FIRING_STARTED);
    assert_int_equal(on(&firing, 0, FIRING_EDITED).state, FIRING_RUNNING);
    assert_int_equal(on_host(&firing, FIRING_NOTHING, cancelled).state, FIRING_RUNNING);
    assert_int_equal(on_host(&firing, FIRING_ENDED, cancelled).state, FIRING_ENDING);
    assert_int_equal(on_host(&firing, FIRING_HANDED_BACK, cancelled).state, FIRING_DONE);
}

static void test_a_full_limit_ends_the_wait_and_is_recorded_every_30_s(void **state)
{
    (void)state;
    struct firing firing = standby();
    const struct baton_result declined = {.status = BATON_REFUSED, .code = "frozen", .blocked_by = "declined"};
    const struct firing_host busy = {.now = {PLANNED_MS, BOOT_MS}, .slot = SLOT_BUSY};
    const struct firing_host full = {.slot = SLOT_BUSY};
    (void)on(&firing, 0, FIRING_NOTHING);
    assert_int_equal(block(&firing, 0, "lock_held", "").state, FIRING_QUEUED);
    assert_int_equal(on_host(&firing, FIRING_NOTHING, full).state, FIRING_WITHDRAWING);
    assert_int_equal(on_host(&firing, FIRING_ABORTED, full).state, FIRING_CHECKING);
    assert_int_equal(on_host(&firing, FIRING_DECLINED, full).state, FIRING_ASKING);
    struct step next = step_after(&firing, &(struct firing_response){FIRING_REFUSED, .result = &declined}, &busy);
    assert_true(next.state == FIRING_WAITING && next.ms == 30000);
    struct firing later = firing;
    assert_int_equal(on_host(&later, FIRING_NOTHING, (struct firing_host){{30000, 0}, .slot = SLOT_BUSY}).state,
                     FIRING_CHECKING);
    assert_int_equal(on(&firing, 1, FIRING_NOTHING).state, FIRING_ASKING);
}

/* ---- seeded runs ---- */

enum { HOSTS_MOST = 4, TICK_MS = 10 };

struct host {
    struct firing firing;
    bool is_broken;
    bool is_over;
    bool has_tried;
    int64_t ahead_ms; /* how far the host's clock is ahead */
    uint64_t due_ms;  /* time of the host's next step */
    uint64_t queued;  /* its place among the waiters; 0: none */
    struct firing_response response;
    struct baton_result result;
};

/* One lock with a FIFO queue, and the attempts of one firing. Times count from 20 s before the planned instant. */
struct world {
    uint64_t seed;
    uint64_t now_ms;
    struct host hosts[HOSTS_MOST];
    size_t count;
    struct host *holder;
    uint64_t attempts_left;
    uint64_t retry_delay_ms;
    uint64_t free_ms; /* the end of the retry delay */
    uint64_t arrivals;
    bool has_succeeded;
};

static uint64_t draw(struct world *world, uint64_t bound)
{
    return firing_times_mix(++world->seed) % bound;
}

static bool is_final(const struct world *world)
{
    return world->holder == nullptr && (world->has_succeeded || world->attempts_left == 0);
}

static void serve(struct world *world, struct host *host)
{
    bool is_free = world->holder == nullptr && world->now_ms >= world->free_ms;
    const char *code = is_final(world) ? "occurrence_done" : world->holder != nullptr ? "lock_held" : "cooling_down";
    host->queued = 0;
    host->due_ms = world->now_ms + TICK_MS;
    host->result =
        (struct baton_result){.status = BATON_REFUSED, .http_status = 409, .attempts_left = world->attempts_left};
    (void)snprintf(host->result.code, sizeof host->result.code, "%s", code);
    host->result.facts = is_final(world) ? 0 : world->holder != nullptr ? SAME : BATON_RETRY_DELAY;
    host->response = (struct firing_response){.event = FIRING_REFUSED, .result = &host->result};
    if (is_free && !is_final(world)) {
        world->holder = host;
        world->attempts_left--;
        host->response = (struct firing_response){.event = FIRING_GRANTED};
    }
}

static void serve_waiters(struct world *world)
{
    struct host *first = nullptr;
    for (struct host *host = world->hosts; host < world->hosts + world->count; host++) {
        first = host->queued != 0 && (first == nullptr || host->queued < first->queued) ? host : first;
    }
    if (first != nullptr && world->holder == nullptr && (is_final(world) || world->now_ms >= world->free_ms)) {
        serve(world, first);
    }
}

static bool has_untried_peer(const struct world *world)
{
    bool is_found = false;
    for (size_t i = 0; i < world->count; i++) {
        is_found = is_found || !world->hosts[i].has_tried;
    }
    return is_found && !world->has_succeeded;
}

static void step(struct world *world, struct host *host)
{
    if (host->queued != 0) {
        serve(world, host); /* its wait is over */
        return;
    }
    if (world->holder == host && host->response.event != FIRING_GRANTED) {
        world->holder = nullptr;
        world->has_succeeded = !host->is_broken;
        world->free_ms = world->now_ms + world->retry_delay_ms;
    }
    const struct moment now = {PLANNED_MS - 20000 + (int64_t)world->now_ms + host->ahead_ms, BOOT_MS + world->now_ms};
    struct step next = step_after(&host->firing, &host->response, &(struct firing_host){.now = now});
    assert_true(next.state == FIRING_DONE || now.wall_ms + (int64_t)next.ms <= host->firing.last_start_ms);
    host->response = (struct firing_response){0};
    host->due_ms = world->now_ms + next.ms;
    host->is_over = next.state == FIRING_DONE;
    if (next.state == FIRING_YIELDING) {
        host->response.event = has_untried_peer(world) ? FIRING_PEER_UNTRIED : FIRING_NO_PEER;
    } else if (next.state == FIRING_QUEUED) {
        host->queued = ++world->arrivals;
    } else if (next.state == FIRING_ASKING) {
        serve(world, host);
    } else if (next.state == FIRING_STARTING) {
        assert_false(host->has_tried && has_untried_peer(world));
        host->has_tried = true;
        host->due_ms += draw(world, 2) * draw(world, 3000);
        host->response = (struct firing_response){.event = host->is_broken ? FIRING_FAILED : FIRING_FINISHED,
                                                  .attempts_left = world->attempts_left};
    }
}

static void world_open(struct world *world, uint64_t seed)
{
    *world = (struct world){.seed = seed << 32};
    world->count = 1 + draw(world, HOSTS_MOST);
    world->attempts_left = 2 + draw(world, 4);
    world->retry_delay_ms = draw(world, 2) * draw(world, 5000);
    uint64_t jitter_ms = draw(world, 2) * 5000;
    uint64_t skew_ms = draw(world, 2) * 12000;
    for (struct host *host = world->hosts; host < world->hosts + world->count; host++) {
        const struct firing_rules rules = {.has_timetable = true,
                                           .stands_by = true,
                                           .is_agent = draw(world, 2) == 0,
                                           .attempts = world->attempts_left,
                                           .retry_delay_ms = world->retry_delay_ms,
                                           .jitter_ms = jitter_ms};
        *host = (struct host){.firing = firing_with(rules, 120000), .is_broken = draw(world, 3) != 0};
        host->firing.seed = draw(world, UINT32_MAX);
        host->ahead_ms = (int64_t)draw(world, skew_ms + 1);
        host->due_ms = 20000 - (uint64_t)host->ahead_ms + draw(world, jitter_ms + FIRING_SPREAD_MS);
    }
}

/* No host has a second attempt while another has had none, no attempt is left unused, and every host comes to an end. */
static void test_broken_hosts_let_the_others_go_first(void **state)
{
    (void)state;
    for (uint64_t seed = 1; seed <= 3000; seed++) {
        struct world world;
        world_open(&world, seed);
        for (size_t busy = 1; busy > 0; world.now_ms += TICK_MS) {
            assert_true(world.now_ms < 150000);
            busy = 0;
            for (struct host *host = world.hosts; host < world.hosts + world.count; host++) {
                serve_waiters(&world);
                if (!host->is_over && host->due_ms <= world.now_ms) {
                    step(&world, host);
                }
                busy += !host->is_over;
            }
        }
        if (!is_final(&world)) {
            fail_msg("seed %d: %d attempts are left", (int)seed, (int)world.attempts_left);
        }
    }
}

static void test_a_dead_peer_leaves_time_for_all_attempts(void **state)
{
    (void)state;
    for (int64_t window_ms = 1000; window_ms <= WINDOW_MS; window_ms *= 5) {
        struct firing firing = firing_with((struct firing_rules){.has_timetable = true, .stands_by = true}, window_ms);
        uint64_t ms = 0;
        for (uint64_t left = 4; left > 0; left--) {
            struct step next = decide(&firing, ms, (struct firing_response){FIRING_FAILED, .attempts_left = left});
            while (next.state == FIRING_WAITING || next.state == FIRING_YIELDING) {
                ms += next.ms;
                next = on(&firing, ms, next.state == FIRING_WAITING ? FIRING_NOTHING : FIRING_PEER_UNTRIED);
            }
            assert_int_equal(next.state, FIRING_ASKING);
        }
        assert_true(ms <= 21000);
    }
}

/* Five hosts, of which the first has a clock that is 50 ms ahead. */
static void test_the_fastest_clock_does_not_win_every_firing(void **state)
{
    (void)state;
    enum { HOSTS = 5, FIRINGS = 2000, AHEAD_MS = 50 };
    static const char *const holders[HOSTS] = {"host-1", "host-2", "host-3", "host-4", "host-5"};
    int wins[HOSTS] = {0};
    for (int64_t firing = 0; firing < FIRINGS; firing++) {
        char name[32];
        (void)snprintf(name, sizeof name, "2027-01-01T%02d:%02d:00Z", (int)(firing / 60), (int)(firing % 60));
        size_t first = 0;
        uint64_t first_ms = UINT64_MAX;
        for (size_t host = 0; host < HOSTS; host++) {
            uint64_t delay_ms = firing_times_draw_ms(holders[host], "job", name, FIRING_SPREAD_MS);
            assert_true(delay_ms <= FIRING_SPREAD_MS);
            uint64_t asks_ms = delay_ms + (host == 0 ? 0 : AHEAD_MS);
            first = asks_ms < first_ms ? host : first;
            first_ms = asks_ms < first_ms ? asks_ms : first_ms;
        }
        wins[first]++;
    }
    for (size_t host = 0; host < HOSTS; host++) {
        assert_uint_in_range(wins[host], FIRINGS / 10, FIRINGS * 35 / 100);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_each_refusal_has_its_wait),
        cmocka_unit_test(test_constraints_are_awaited_without_a_window),
        cmocka_unit_test(test_a_member_queues_at_once_and_retries_without_yielding),
        cmocka_unit_test(test_a_decline_is_recorded_and_then_checked_again),
        cmocka_unit_test(test_a_check_is_repeated_within_a_short_wait_for_a_parent),
        cmocka_unit_test(test_the_last_attempt_is_awaited_once_for_each_holder),
        cmocka_unit_test(test_a_standby_honours_retry_after),
        cmocka_unit_test(test_only_an_outage_is_awaited_without_a_standby),
        cmocka_unit_test(test_a_grant_that_nobody_confirms_does_not_cost_the_next_firing),
        cmocka_unit_test(test_a_grant_runs_only_while_it_is_wanted),
        cmocka_unit_test(test_the_result_of_a_withdrawn_step_is_ignored),
        cmocka_unit_test(test_a_firing_that_is_told_to_ask_again_keeps_its_grant),
        cmocka_unit_test(test_a_running_command_is_never_withdrawn),
        cmocka_unit_test(test_a_full_limit_ends_the_wait_and_is_recorded_every_30_s),
        cmocka_unit_test(test_broken_hosts_let_the_others_go_first),
        cmocka_unit_test(test_a_dead_peer_leaves_time_for_all_attempts),
        cmocka_unit_test(test_the_fastest_clock_does_not_win_every_firing),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
