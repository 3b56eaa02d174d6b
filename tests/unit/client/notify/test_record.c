/* The timing rules of `baton notify`. Times are seconds after START. */
#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "base/clock.h"
#include "base/status_entries.h"
#include "notify/outage.h"
#include "notify/receiver.h"

#define START 1800000000000

struct world {
    struct rules rules;
    struct record record;
    struct observation next;
    json_t *problems; /* for `next` */
    int64_t now_ms;
    char summary[256];
};

static int world_open(void **state)
{
    struct world *world = *state = calloc(1, sizeof *world);
    world->rules = (struct rules){.after = 1, .settle_ms = 300000, .has_receiver = {true, false}};
    world->problems = json_array();
    return 0;
}

static int world_close(void **state)
{
    struct world *world = *state;
    record_clear(&world->record);
    json_decref(world->problems);
    free(world);
    return 0;
}

static json_t *instant(int at_s)
{
    char text[CLOCK_TEXT_BYTES];
    clock_format((uint64_t)(START + at_s * 1000ll), text);
    return at_s != 0 ? json_string(text) : json_null();
}

struct job {
    const char *id;
    const char *state;
    int problem_s;
    int success_s;
    int in_a_row;
    bool is_running;
    bool is_rolling;
};

static void job(struct world *world, struct job job)
{
    int since_s = strcmp(job.state, "ok") == 0 ? job.success_s : job.problem_s;
    json_t *object = json_pack("{s:s, s:s, s:o, s:{s:o}, s:o, s:i, s:b}", "id", job.id, "state", job.state, "since",
                               instant(since_s), "last_problem", "at", instant(job.problem_s), "last_success_at",
                               instant(job.success_s), "consecutive_problems", job.in_a_row, "running", job.is_running);
    json_object_set_new(object, "constraints", job.is_rolling ? json_pack("{s:s}", "hosts", "each") : json_null());
    observation_add_job(&world->next, object);
    json_decref(object);
}
#define JOB(...) job(world, (struct job){.id = __VA_ARGS__})

static void add(struct world *world, void (*adder)(struct observation *, const json_t *), json_t *object)
{
    adder(&world->next, object);
    json_decref(object);
}

static void observe(struct world *world, int at_s)
{
    world->next.now_ms = world->now_ms = START + at_s * 1000ll;
    observation_apply_problems(&world->next, world->problems, "baton.notify");
    json_array_clear(world->problems);
    record_update(&world->record, &world->rules, &world->next);
    observation_close(&world->next);
}

/* Sends what is due, and returns it as "KIND:KEY …", or "N changes" if there are many. */
static const char *deliver(struct world *world, int receiver)
{
    static const char *const kinds[] = {"broken", "was", "passed", "recovered", "deleted", "continued", "still"};
    struct digest digest;
    char *at = world->summary;
    *at = 0;
    if (record_digest(&world->record, &world->rules, receiver, world->now_ms, &digest)) {
        for (size_t i = 0; i < digest.count && digest.count <= 5; i++) {
            at += sprintf(at, "%s%s:%s", i > 0 ? " " : "", kinds[digest.changes[i].kind], digest.changes[i].key + 1);
        }
        if (digest.count > 5 || digest.unnamed > 0) {
            (void)sprintf(at, "%zu changes, %zu unnamed", digest.count, digest.unnamed);
        }
        record_mark_delivered(&world->record, receiver, &digest);
        digest_close(&digest);
    }
    return world->summary;
}

static const char *step(struct world *world, int at_s)
{
    observe(world, at_s);
    return deliver(world, RECEIVER_WEBHOOK);
}
#define EXPECT(at_s_, wanted_) assert_string_equal(step(world, at_s_), wanted_)

static void take_over(struct world *world)
{
    char *text = record_encode(&world->record);
    assert_uint_in_range(strlen(text), 1, RECORD_BYTES_MAX);
    record_clear(&world->record);
    assert_true(record_decode(&world->record, text));
    free(text);
}

static void test_the_first_start_reports_what_is_broken_and_no_history(void **state)
{
    struct world *world = *state;
    JOB("a", .state = "failing", .problem_s = 5);
    JOB("b", .state = "ok", .problem_s = 5, .success_s = 6);
    JOB("c", .state = "paused", .problem_s = 5);
    EXPECT(10, "broken:a");
    world->record.is_changed = false;
    JOB("a", .state = "failing", .problem_s = 90);
    EXPECT(100, "");
    assert_false(world->record.is_changed);
}

static void test_later_changes_within_30_seconds_are_one_digest(void **state)
{
    struct world *world = *state;
    JOB("a", .state = "failing", .problem_s = 1);
    EXPECT(2, "broken:a");
    for (int at_s = 4; at_s <= 32; at_s += 2) {
        JOB("a", .state = "failing", .problem_s = 1);
        JOB("b", .state = "stuck");
        JOB("c", .state = at_s > 20 ? "no_host" : "new");
        EXPECT(at_s, at_s == 32 ? "broken:b broken:c" : "");
        take_over(world);
    }
}

static void test_a_flapping_job_makes_one_message_and_recovers_after_settling(void **state)
{
    struct world *world = *state;
    EXPECT(1, "");
    for (int at_s = 100; at_s <= 1000; at_s += 100) {
        JOB("a", .state = at_s % 200 != 0 ? "failing" : "ok", .problem_s = at_s - 2, .success_s = at_s - 1);
        EXPECT(at_s, at_s == 100 ? "broken:a" : "");
    }
    for (int at_s = 1298; at_s <= 1400; at_s++) {
        take_over(world);
        JOB("a", .state = "ok", .problem_s = 998, .success_s = 999);
        EXPECT(at_s, at_s == 1299 ? "recovered:a" : "");
    }
    assert_int_equal(world->record.count, 0);
}

/* Being overdue leaves no trace in `last_problem` or `since`, which still describe an old failure. */
static void test_an_old_failure_does_not_shorten_the_settling_of_an_overdue_job(void **state)
{
    struct world *world = *state;
    for (int at_s = 1000; at_s <= 1800; at_s += 100) {
        if (at_s == 1000 || at_s == 1200 || at_s == 1400) {
            add(world, observation_add_job,
                json_pack("{s:s, s:s, s:{s:s}, s:{s:o}}", "id", "a", "state", "failing", "cause", "code", "overdue",
                          "last_problem", "at", instant(5)));
        } else {
            JOB("a", .state = "ok", .problem_s = 5, .success_s = 6);
        }
        EXPECT(at_s, at_s == 1000 ? "broken:a" : at_s == 1800 ? "recovered:a" : "");
    }
}

static void test_a_rolling_job_does_not_recover_by_leaving_out_its_failing_host(void **state)
{
    struct world *world = *state;
    JOB("drained", .state = "failing", .problem_s = 5, .in_a_row = 1, .is_rolling = true);
    JOB("paused", .state = "failing", .problem_s = 5, .in_a_row = 1, .is_rolling = true);
    EXPECT(10, "broken:drained broken:paused");
    for (int at_s = 1000; at_s <= 3000; at_s += 1000) {
        JOB("drained", .state = "ok", .problem_s = 5, .success_s = 4, .is_rolling = true);
        JOB("paused", .state = "ok", .problem_s = 5, .success_s = 999, .in_a_row = 1, .is_rolling = true);
        EXPECT(at_s, at_s == 2000 ? "continued:drained continued:paused" : "");
    }
}

static void test_a_lasting_failure_after_a_brief_one_is_sent(void **state)
{
    struct world *world = *state;
    EXPECT(1, "");
    JOB("a", .state = "ok", .problem_s = 8, .success_s = 9);
    EXPECT(10, "was:a");
    for (int at_s = 40; at_s <= 200; at_s += 40) {
        take_over(world);
        JOB("a", .state = at_s == 120 ? "ok" : "failing", .problem_s = at_s - 2, .success_s = at_s == 120 ? 119 : 9);
        EXPECT(at_s, at_s == 40 ? "broken:a" : "");
    }
}

static void test_an_earlier_problem_is_sent_again_once_the_job_settles_on_it(void **state)
{
    struct world *world = *state;
    for (int at_s = 100; at_s <= 1000; at_s += 100) {
        JOB("a", .state = at_s == 200 || at_s == 400 ? "stuck" : "failing", .problem_s = 1);
        EXPECT(at_s, at_s <= 200 || at_s == 800 ? "broken:a" : "");
    }
}

static void apply_problems(struct world *world, const char *text)
{
    json_t *problems = json_loads(text, 0, nullptr);
    assert_non_null(problems);
    world->next.has_whole_list = true;
    json_array_extend(world->problems, problems);
    json_decref(problems);
}

static void test_an_acknowledged_problem_is_silent_until_the_acknowledgement_ends(void **state)
{
    struct world *world = *state;
    world->rules.remind_ms = 150000;
    for (int at_s = 100; at_s <= 600; at_s += 100) {
        JOB("a", .state = "failing", .problem_s = 1);
        apply_problems(world, at_s > 100 && at_s < 600
                                  ? "[{\"kind\": \"job\", \"name\": \"a\", \"acknowledged\": true}]"
                                  : "[{\"kind\": \"job\", \"name\": \"a\"}]");
        EXPECT(at_s, at_s == 100 || at_s == 600 ? "broken:a" : "");
        take_over(world);
    }
}

static void test_the_list_of_problems_decides_also_for_unknown_codes(void **state)
{
    struct world *world = *state;
    add(world, observation_add_host, json_pack("{s:s, s:s}", "name", "drained", "state", "down"));
    JOB("a", .state = "paused");
    apply_problems(
        world, "[{\"kind\": \"host\", \"name\": \"h\", \"code\": \"novel\"}, {\"kind\": \"job\", \"name\": \"a\"}]");
    EXPECT(10, "broken:h/novel broken:a");
    for (int at_s = 20; at_s <= 50; at_s += 30) {
        take_over(world);
        JOB("a", .state = "paused");
        apply_problems(world, "[]");
        EXPECT(at_s, at_s == 50 ? "recovered:h/novel" : "");
    }
}

static void test_the_record_of_0_5_0_is_read(void **state)
{
    struct world *world = *state;
    assert_true(record_decode(&world->record, "1 0 ja 21 0 . 0 1a3185c5000 1a3185c5000 1a3185c5000 0 0 0 0 0 0 "));
    JOB("a", .state = "failing", .problem_s = 1);
    JOB("b", .state = "failing", .problem_s = 1);
    EXPECT(10, "broken:b");
}

static void test_after_counts_failures_only(void **state)
{
    struct world *world = *state;
    world->rules.after = 3;
    EXPECT(1, "");
    JOB("a", .state = "failing", .problem_s = 9, .in_a_row = 2);
    JOB("b", .state = "ok", .problem_s = 8, .success_s = 9);
    EXPECT(10, "");
    JOB("a", .state = "failing", .problem_s = 19, .in_a_row = 3);
    JOB("b", .state = "stuck");
    add(world, observation_add_job,
        json_pack("{s:s, s:s, s:{s:o}, s:[{s:s}, {s:s, s:i}, {s:s}]}", "id", "c", "state", "ok", "last_problem", "at",
                  instant(18), "recent", "state", "succeeded", "state", "missed", "count", 2, "state", "failed"));
    EXPECT(20, "broken:a broken:b was:c");
}

static void test_a_reminder_repeats_what_is_still_broken(void **state)
{
    struct world *world = *state;
    world->rules.remind_ms = 100000;
    for (int at_s = 10; at_s <= 250; at_s += 10) {
        JOB("a", .state = "failing", .problem_s = 1);
        JOB("b", .state = at_s == 10 ? "failing" : "paused", .problem_s = 1);
        EXPECT(at_s, at_s == 10 ? "broken:a broken:b" : at_s % 100 == 10 ? "still:a" : "");
        take_over(world);
    }
}

static void test_only_a_success_is_a_recovery(void **state)
{
    struct world *world = *state;
    const char *const states[] = {"failing", "paused", "paused", "failing", "ok", "ok"};
    for (int i = 0; i < 6; i++) {
        JOB("a", .state = states[i], .problem_s = 5, .success_s = 1, .is_running = i >= 4);
        EXPECT(10 + 1000 * i, i == 0 ? "broken:a" : i == 5 ? "continued:a" : "");
    }
}

static void test_a_stuck_job_that_is_revoked_recovers_only_with_a_success(void **state)
{
    struct world *world = *state;
    add(world, observation_add_job, json_pack("{s:s, s:s, s:o}", "id", "a", "state", "stuck", "since", instant(8)));
    add(world, observation_add_job, json_pack("{s:s, s:s, s:o}", "id", "b", "state", "stuck", "since", instant(8)));
    EXPECT(10, "broken:a broken:b");
    for (int at_s = 100; at_s <= 600; at_s += 100) {
        take_over(world);
        JOB("a", .state = "ok", .success_s = at_s < 300 ? 1 : 299);
        JOB("b", .state = "ok", .success_s = 1);
        EXPECT(at_s, at_s == 400 ? "recovered:a continued:b" : "");
    }
}

static void test_a_gap_is_summarized_once(void **state)
{
    struct world *world = *state;
    JOB("old", .state = "failing", .problem_s = 1);
    EXPECT(10, "broken:old");
    take_over(world);
    for (int at_s = 1000; at_s <= 1100; at_s += 100) {
        JOB("old", .state = "ok", .problem_s = 1, .success_s = 20);
        JOB("brief", .state = "ok", .problem_s = 30, .success_s = 40);
        JOB("now", .state = "failing", .problem_s = 900);
        EXPECT(at_s, at_s == 1000 ? "broken:now passed:brief recovered:old" : "");
        take_over(world);
    }
}

static void test_a_miss_that_is_recorded_late_is_not_lost(void **state)
{
    struct world *world = *state;
    EXPECT(1, "");
    JOB("a", .state = "failing", .problem_s = 100);
    observe(world, 100);
    JOB("a", .state = "failing", .problem_s = 100);
    JOB("b", .state = "ok", .problem_s = 98, .success_s = 99);
    EXPECT(102, "broken:a was:b");
}

static void test_a_receiver_that_is_gone_loses_nothing_and_affects_no_other(void **state)
{
    struct world *world = *state;
    world->rules.has_receiver[RECEIVER_COMMAND] = true;
    JOB("a", .state = "stuck");
    EXPECT(10, "broken:a");
    for (int at_s = 100; at_s <= 600; at_s += 100) {
        take_over(world);
        JOB("a", .state = "ok", .success_s = 50);
        EXPECT(at_s, at_s == 400 ? "recovered:a" : "");
    }
    assert_string_equal(deliver(world, RECEIVER_COMMAND), "passed:a");
}

static void test_a_problem_during_the_delivery_of_a_recovery_is_reported(void **state)
{
    struct world *world = *state;
    JOB("a", .state = "failing", .problem_s = 1);
    EXPECT(10, "broken:a");
    JOB("a", .state = "ok", .problem_s = 1, .success_s = 20);
    observe(world, 400);
    struct digest digest;
    assert_true(record_digest(&world->record, &world->rules, RECEIVER_WEBHOOK, world->now_ms, &digest));
    JOB("a", .state = "ok", .problem_s = 401, .success_s = 402);
    observe(world, 410);
    record_mark_delivered(&world->record, RECEIVER_WEBHOOK, &digest);
    digest_close(&digest);
    JOB("a", .state = "ok", .problem_s = 401, .success_s = 402);
    EXPECT(430, "was:a");
}

static void test_deleted_jobs_are_reported_once(void **state)
{
    struct world *world = *state;
    JOB("a", .state = "failing", .problem_s = 1);
    EXPECT(10, "broken:a");
    struct subject lapse = {.state = STATE_GONE, .problem = PROBLEM_UNUSED, .since_ms = START + 11000};
    observation_add(&world->next, SUBJECT_JOB, "b", lapse, nullptr);
    EXPECT(12, "");
    take_over(world);
    assert_int_equal(world->record.unused_ms, lapse.since_ms);
    EXPECT(40, "deleted:a deleted:b");
    EXPECT(100, "");
}

static void test_a_job_that_is_declared_again_is_not_reported_as_removed(void **state)
{
    struct world *world = *state;
    struct subject removal = {.state = STATE_GONE, .problem = PROBLEM_DOWN, .since_ms = START + 9000};
    observation_add(&world->next, SUBJECT_JOB, "back", removal, nullptr);
    observation_add(&world->next, SUBJECT_JOB, "locked", removal, nullptr);
    EXPECT(10, "");
    take_over(world);
    add(world, observation_add_job, json_pack("{s:s, s:s, s:s}", "id", "back", "state", "new", "cron", "@daily"));
    JOB("locked", .state = "ok");
    EXPECT(12, "deleted:locked");
    EXPECT(400, "");
}

static void test_a_truncated_list_ends_no_problem_of_a_host(void **state)
{
    struct world *world = *state;
    apply_problems(world, "[{\"kind\": \"host\", \"name\": \"h\", \"code\": \"cloned\"}]");
    EXPECT(10, "broken:h/cloned");
    for (int at_s = 100; at_s <= 400; at_s += 100) {
        world->next.has_whole_list = at_s > 200;
        EXPECT(at_s, at_s == 400 ? "recovered:h/cloned" : "");
    }
}

static void test_a_notifier_reports_its_broken_receiver_but_not_its_own_silence(void **state)
{
    struct world *world = *state;
    for (int at_s = 10; at_s <= 50; at_s += 40) {
        apply_problems(world, "[{\"kind\": \"cluster\", \"name\": \"baton.notify\", \"code\": \"undelivered\"},"
                              " {\"kind\": \"cluster\", \"name\": \"baton.notify\", \"code\": \"notifier_down\"}]");
        EXPECT(at_s, at_s == 50 ? "broken:baton.notify/undelivered" : "");
    }
}

static void host(struct world *world, const char *state, const char *first, const char *second, int down_s)
{
    add(world, observation_add_host,
        json_pack("{s:s, s:s, s:o, s:[{s:s, s:s, s:o}, {s:s, s:s, s:o}]}", "name", "h", "state", state, "last_down_at",
                  instant(down_s), "agents", "name", "a", "state", first, "last_down_at", instant(down_s), "name", "b",
                  "state", second, "last_down_at", instant(down_s >= 300 ? down_s : 0)));
}

static void test_hosts_and_agents(void **state)
{
    struct world *world = *state;
    host(world, "stopped", "stopped", "stopped", 0);
    EXPECT(1, "");
    host(world, "up", "down", "up", 99);
    EXPECT(100, "broken:h/a");
    host(world, "up", "up", "up", 99);
    EXPECT(200, "recovered:h/a");
    host(world, "down", "down", "down", 300);
    EXPECT(301, "broken:h");
    host(world, "up", "up", "up", 300);
    EXPECT(400, "recovered:h");
    host(world, "up", "up", "up", 450);
    EXPECT(600, "passed:h");
}

/* Adds a problem from a member's GET /health, which has no `alert_after_ms`. */
static void health_problem(struct world *world, const char *node, const char *code)
{
    json_t *health = json_pack("{s:s, s:[{s:s, s:s}]}", "node", node, "details", "code", code, "text", "Check it.");
    status_entries_add_health(world->problems, health, HEALTH_PROBLEMS);
    json_decref(health);
}

static void test_the_service_says_how_long_a_problem_must_last(void **state)
{
    struct world *world = *state;
    for (int at_s = 100; at_s <= 400; at_s += 100) {
        apply_problems(world,
                       "[{\"kind\": \"cluster\", \"name\": \"n1\", \"code\": \"novel\", \"alert_after_ms\": 0},"
                       " {\"kind\": \"host\", \"name\": \"h\", \"code\": \"novel\", \"alert_after_ms\": 200000}]");
        EXPECT(at_s, at_s == 100 ? "broken:n1/novel" : at_s == 300 ? "broken:h/novel" : "");
    }
}

static void test_a_member_must_be_unreachable_for_30_seconds_without_a_gap(void **state)
{
    struct world *world = *state;
    for (int at_s = 10; at_s <= 200; at_s += 10) {
        if (at_s != 40 && at_s < 150) {
            json_array_append_new(world->problems, json_pack("{s:s, s:s, s:s, s:i}", "kind", "cluster", "name", "n1",
                                                             "code", "member_unreachable", "alert_after_ms", 30000));
        }
        world->next.follows_gap = at_s == 80;
        EXPECT(at_s, at_s == 110   ? "broken:n1/member_unreachable"
                     : at_s == 180 ? "recovered:n1/member_unreachable"
                                   : "");
    }
}

static void test_the_grace_of_a_problem_from_health_depends_on_its_code(void **state)
{
    static const char *const wanted[] = {
        [0] = "broken:n1/certificate_expiring", [1] = "broken:n1/disk_low", [10] = "broken:n1/stalled_loop"};
    struct world *world = *state;
    for (int i = 0; i <= 10; i++) {
        health_problem(world, "n1", "certificate_expiring");
        health_problem(world, "n1", "disk_low");
        health_problem(world, "n1", "stalled_loop");
        EXPECT(100 + 30 * i, wanted[i] != nullptr ? wanted[i] : "");
    }
}

static void test_a_fault_that_has_become_a_worse_one_recovers_only_with_it(void **state)
{
    static const char *const faults[][4] = {
        {"cluster", "n1", "certificate_expiring", "certificate_expired"},
        {"cluster", "", "certificate_expiring", "certificate_expired"},
        {"cluster", "n1", "disk_low", "disk_reserve"},
        {"cluster", "n1", "member_unreachable", "member_rolled_back"},
        {"cluster", "other.notify", "undelivered", "notifier_down"},
        {"host", "h", "over_limit", "file_rejected"},
        {"host", "h", "file_rejected", "cloned"},
        {"host", "h", "over_limit", "cloned"},
    };
    struct world *world = *state;
    for (size_t i = 0; i < _Countof(faults); i++) {
        const char *const *fault = faults[i];
        record_clear(&world->record);
        for (int round = 0; round < 6; round++) {
            if (round < 4) {
                json_array_append_new(world->problems,
                                      json_pack("{s:s, s:s, s:s, s:i}", "kind", fault[0], "name", fault[1], "code",
                                                fault[round == 0 ? 2 : 3], "alert_after_ms", 0));
            }
            world->next.has_whole_list = true;
            const char *sent = step(world, 100 + 100 * round);
            if (round < 5) {
                assert_null(strstr(sent, "recovered"));
            }
            take_over(world);
        }
        assert_null(strstr(world->summary, "broken"));
        assert_non_null(strstr(world->summary, fault[2]));
        assert_non_null(strstr(world->summary, fault[3]));
    }
}

static void test_a_fault_recovers_while_another_node_has_the_worse_one(void **state)
{
    struct world *world = *state;
    health_problem(world, "n1", "certificate_expiring");
    EXPECT(100, "broken:n1/certificate_expiring");
    health_problem(world, "n2", "certificate_expired");
    EXPECT(200, "broken:n2/certificate_expired");
    health_problem(world, "n2", "certificate_expired");
    EXPECT(300, "recovered:n1/certificate_expiring");
}

static void test_more_broken_jobs_than_the_record_holds(void **state)
{
    struct world *world = *state;
    const char *const wanted[] = {"20000 changes, 0 unnamed", "", "broken:zz", "0 changes, 1000 unnamed", ""};
    for (int round = 0; round < 5; round++) {
        for (int i = 0; i < (round < 3 ? 20000 : 19000); i++) {
            char id[32];
            (void)sprintf(id, "job-%05d-nightly", i);
            struct subject subject = {.problem = PROBLEM_FAILING, .since_ms = START, .problem_ms = START};
            observation_add(&world->next, SUBJECT_JOB, id, subject, nullptr);
        }
        if (round >= 2) {
            JOB("zz", .state = "failing", .problem_s = 250);
        }
        EXPECT(100 + 100 * round, wanted[round]);
        take_over(world);
        assert_true(world->record.omitted > 0);
    }
}

static void test_every_truncation_of_a_record_is_rejected(void **state)
{
    struct world *world = *state;
    JOB("a", .state = "failing", .problem_s = 1);
    JOB("ab", .state = "stuck");
    observe(world, 10);
    /* Leaves out the record's optional part, without which it is still valid. */
    world->record.removed_ms = world->record.unused_ms;
    char *text = record_encode(&world->record);
    for (size_t len = strlen(text); len-- > 0;) {
        struct record record = {0};
        text[len] = 0;
        assert_false(record_decode(&record, text));
    }
    free(text);
}

static void test_an_outage_is_reported_once_after_two_minutes(void **state)
{
    (void)state;
    struct outage outage = {0};
    outage_update(&outage, false, 1000);
    outage_update(&outage, true, 61000);
    for (uint64_t now_ms = 100000; now_ms < 600000; now_ms += 1000) {
        outage_update(&outage, now_ms >= 500000, now_ms);
        assert_int_equal(outage.owed[0], now_ms == 220000   ? OUTAGE_BEGAN
                                         : now_ms == 500000 ? OUTAGE_ENDED
                                                            : OUTAGE_NO_NEWS);
        outage_acknowledge(&outage, 0, outage.owed[0]);
    }
    assert_int_equal(outage.owed[1], OUTAGE_ENDED);
}

static void test_back_off(void **state)
{
    (void)state;
    assert_int_equal(receiver_back_off_ms(1, 0), 1000);
    assert_int_equal(receiver_back_off_ms(4, 2000), 8000);
    assert_int_equal(receiver_back_off_ms(1000, 0), 30000);
    assert_int_equal(receiver_back_off_ms(1, 90000), 90000);
    assert_int_equal(receiver_back_off_ms(1, UINT64_MAX), 3600000);
}

#define TEST(name_) cmocka_unit_test_setup_teardown(name_, world_open, world_close)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(test_the_first_start_reports_what_is_broken_and_no_history),
        TEST(test_later_changes_within_30_seconds_are_one_digest),
        TEST(test_a_flapping_job_makes_one_message_and_recovers_after_settling),
        TEST(test_an_old_failure_does_not_shorten_the_settling_of_an_overdue_job),
        TEST(test_a_rolling_job_does_not_recover_by_leaving_out_its_failing_host),
        TEST(test_a_lasting_failure_after_a_brief_one_is_sent),
        TEST(test_an_earlier_problem_is_sent_again_once_the_job_settles_on_it),
        TEST(test_an_acknowledged_problem_is_silent_until_the_acknowledgement_ends),
        TEST(test_the_list_of_problems_decides_also_for_unknown_codes),
        TEST(test_the_record_of_0_5_0_is_read),
        TEST(test_after_counts_failures_only),
        TEST(test_a_reminder_repeats_what_is_still_broken),
        TEST(test_only_a_success_is_a_recovery),
        TEST(test_a_stuck_job_that_is_revoked_recovers_only_with_a_success),
        TEST(test_a_gap_is_summarized_once),
        TEST(test_a_miss_that_is_recorded_late_is_not_lost),
        TEST(test_a_receiver_that_is_gone_loses_nothing_and_affects_no_other),
        TEST(test_a_problem_during_the_delivery_of_a_recovery_is_reported),
        TEST(test_deleted_jobs_are_reported_once),
        TEST(test_hosts_and_agents),
        TEST(test_the_service_says_how_long_a_problem_must_last),
        TEST(test_a_member_must_be_unreachable_for_30_seconds_without_a_gap),
        TEST(test_the_grace_of_a_problem_from_health_depends_on_its_code),
        TEST(test_a_fault_that_has_become_a_worse_one_recovers_only_with_it),
        TEST(test_a_fault_recovers_while_another_node_has_the_worse_one),
        TEST(test_more_broken_jobs_than_the_record_holds),
        TEST(test_every_truncation_of_a_record_is_rejected),
        TEST(test_an_outage_is_reported_once_after_two_minutes),
        TEST(test_a_job_that_is_declared_again_is_not_reported_as_removed),
        TEST(test_a_truncated_list_ends_no_problem_of_a_host),
        TEST(test_a_notifier_reports_its_broken_receiver_but_not_its_own_silence),
        TEST(test_back_off),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
