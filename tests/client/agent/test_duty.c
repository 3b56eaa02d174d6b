/* When a job starts, is made up for, or is skipped: time is made here. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "agent/job_state.h"

enum { HOUR_S = 3600, DAY_S = 24 * HOUR_S, MIDNIGHT_S = 20454 * DAY_S, BOOT_MS = 5000000 };

/* A job at 03:00 UTC with a window of four hours, which takes 45 minutes; the agent was started at midnight. */
struct scene {
    struct zone zone;
    struct config_job job;
    struct job_state job_state;
    struct moment now;
};

static void scene_make(struct scene *scene)
{
    char why[256];
    char schedule[] = "compaction";
    *scene = (struct scene){.now = {.wall_ms = MIDNIGHT_S * INT64_C(1000), .boot_ms = BOOT_MS}};
    assert_true(zone_make(&scene->zone, "UTC", MIDNIGHT_S, why, sizeof why));
    assert_true(cron_parse("0 3 * * *", &scene->job.timetable.cron, why, sizeof why));
    scene->job.timetable.zone = &scene->zone;
    scene->job.schedule = "compaction";
    scene->job.window_ms = 4 * 3600000;
    scene->job.estimate_ms = 45 * 60000;
    scene->job.needs_ms = 45 * 60000 + 30000;
    scene->job_state.schedule = strdup(schedule);
    scene->job_state.holder = "node-a";
    scene->job_state.job = &scene->job;
}

static void scene_begin(struct scene *scene)
{
    job_state_begin(&scene->job_state, &scene->now);
}

static void scene_end(struct scene *scene)
{
    free(scene->job_state.schedule);
}

/* Time passes. `set_s`: somebody sets the wall clock by so much, too. */
static void pass(struct scene *scene, int64_t seconds, int64_t set_s)
{
    scene->now.wall_ms += (seconds + set_s) * 1000;
    scene->now.boot_ms += (uint64_t)seconds * 1000;
    scene->now.forward_ms = set_s > 0 && set_s * 1000 <= JOB_STATE_STEP_MS ? set_s * 1000 : 0;
}

/* What it does now: "start", "skip REASON" or "". `firing`: of which hour since midnight. */
static void expect(struct scene *scene, const char *wanted, int firing)
{
    struct job_state_skip skip = {0};
    char got[64] = "";
    enum job_state_step step = job_state_next(&scene->job_state, &scene->now, &skip);
    int64_t firing_s = step == JOB_STATE_SKIP ? skip.firing_s : scene->job_state.firing_s;
    if (step == JOB_STATE_SKIP) {
        (void)snprintf(got, sizeof got, "skip %s", outcome_skip_names[skip.reason]);
    } else if (step == JOB_STATE_START) {
        (void)snprintf(got, sizeof got, "start");
    }
    assert_string_equal(got, wanted);
    if (step != JOB_STATE_NOTHING) {
        assert_int_equal((firing_s - MIDNIGHT_S) / HOUR_S, firing);
    }
}

static void run_ends(struct scene *scene, enum outcome_run run)
{
    struct outcome outcome = {.has_run = true, .run = run};
    assert_false(job_state_ended(&scene->job_state, &outcome, &scene->now));
}

static bool finds_no_service(struct scene *scene)
{
    struct outcome outcome = {.skip = SKIP_UNAVAILABLE, .text = "no answer"};
    return job_state_ended(&scene->job_state, &outcome, &scene->now);
}

static void test_it_starts_on_time_with_the_whole_window(void **state)
{
    (void)state;
    struct scene scene;
    scene_make(&scene);
    scene_begin(&scene);
    expect(&scene, "", 0);
    assert_int_equal(job_state_wake_ms(&scene.job_state, &scene.now), 3 * 3600000);
    pass(&scene, 3 * HOUR_S - 1, 0);
    expect(&scene, "", 0);
    pass(&scene, 1, 0);
    expect(&scene, "start", 3);
    scene.now.wall_ms += 999;
    assert_int_equal(job_state_ttl_ms(&scene.job_state, &scene.now), 4 * 3600000);
    scene.job_state.phase = JOB_STATE_RUNNING;
    expect(&scene, "", 0);
    run_ends(&scene, RUN_SUCCEEDED);
    expect(&scene, "", 0);
    pass(&scene, DAY_S, 0);
    expect(&scene, "start", 27);
    scene_end(&scene);
}

static void test_a_shorter_ttl_and_what_is_left_of_the_window(void **state)
{
    (void)state;
    struct scene scene;
    scene_make(&scene);
    scene.job.ttl_ms = 2 * 3600000;
    scene_begin(&scene);
    pass(&scene, 3 * HOUR_S, 0);
    expect(&scene, "start", 3);
    assert_int_equal(job_state_ttl_ms(&scene.job_state, &scene.now), 2 * 3600000);
    pass(&scene, 3 * HOUR_S, 0);
    assert_int_equal(job_state_ttl_ms(&scene.job_state, &scene.now), 3600000);
    scene_end(&scene);
}

static void test_what_was_slept_through_is_skipped_or_made_up_for(void **state)
{
    (void)state;
    struct scene scene;
    scene_make(&scene);
    scene_begin(&scene);
    pass(&scene, 5 * HOUR_S, 0);
    expect(&scene, "skip missed", 3);
    expect(&scene, "", 0);
    scene.job.makes_up = true;
    pass(&scene, DAY_S, 0);
    expect(&scene, "start", 27);
    assert_int_equal(job_state_ttl_ms(&scene.job_state, &scene.now), 2 * 3600000);
    run_ends(&scene, RUN_SUCCEEDED);
    pass(&scene, 3 * DAY_S + 2 * HOUR_S, 0); /* 07:00, three days later: only the last, and its window is over */
    expect(&scene, "skip window_over", 99);
    expect(&scene, "", 0);
    scene_end(&scene);
}

static void test_a_start_of_the_agent_within_the_window(void **state)
{
    (void)state;
    struct scene scene;
    scene_make(&scene);
    pass(&scene, 4 * HOUR_S, 0);
    scene_begin(&scene);
    expect(&scene, "", 0);
    scene.job.makes_up = true;
    scene_begin(&scene);
    expect(&scene, "start", 3);
    scene_end(&scene);
}

static void test_a_quick_restart_loses_nothing(void **state)
{
    (void)state;
    struct scene scene;
    scene_make(&scene);
    pass(&scene, 3 * HOUR_S + 50, 0);
    scene_begin(&scene);
    expect(&scene, "start", 3);
    scene_end(&scene);
}

static void test_a_clock_that_is_set_forward_loses_nothing(void **state)
{
    (void)state;
    struct scene scene;
    scene_make(&scene);
    scene_begin(&scene);
    pass(&scene, 2 * HOUR_S, 2 * HOUR_S); /* 04:00, and nobody was asleep */
    expect(&scene, "start", 3);
    run_ends(&scene, RUN_SUCCEEDED);
    pass(&scene, 0, DAY_S); /* that was no correction */
    expect(&scene, "skip missed", 27);
    scene_end(&scene);
}

static void test_a_clock_that_is_set_back_repeats_nothing(void **state)
{
    (void)state;
    struct scene scene;
    scene_make(&scene);
    scene_begin(&scene);
    pass(&scene, 3 * HOUR_S, 0);
    expect(&scene, "start", 3);
    run_ends(&scene, RUN_SUCCEEDED);
    pass(&scene, 60, -HOUR_S);
    expect(&scene, "", 0);
    pass(&scene, HOUR_S, 0); /* 03:00 comes again */
    expect(&scene, "", 0);
    pass(&scene, DAY_S, 0);
    expect(&scene, "start", 27);
    scene_end(&scene);
}

/* Forward by an hour and back: what the step passed over comes at its time, what was started doesn't come again. */
static void test_a_clock_that_is_set_forward_and_back_loses_nothing(void **state)
{
    (void)state;
    struct scene scene;
    scene_make(&scene);
    scene.job.timetable = (struct timetable){.every_s = 900};
    scene.job.window_ms = 0;
    scene.job.ttl_ms = 60000;
    scene_begin(&scene);
    struct job_state_skip skip;
    int64_t started[8];
    size_t n = 0;
    for (int minute = 0; minute < 80; minute++) {
        pass(&scene, 60, minute == 5 ? 3600 : minute == 10 ? -3600 : 0);
        if (minute == 10) {
            job_state_set_back(&scene.job_state, &scene.now);
        }
        while (job_state_next(&scene.job_state, &scene.now, &skip) == JOB_STATE_START) {
            assert_true(n < 8);
            started[n++] = scene.job_state.firing_s - MIDNIGHT_S;
            struct outcome outcome = {.has_run = true, .run = RUN_SUCCEEDED};
            assert_false(job_state_ended(&scene.job_state, &outcome, &scene.now));
        }
    }
    const int64_t wanted[] = {0, 3600, 900, 1800, 2700, 3600, 4500};
    for (size_t i = 0; i < n; i++) {
        print_message("%d ", (int)started[i]);
    }
    assert_int_equal(n, sizeof wanted / sizeof wanted[0]); /* the service knows that the fourth one has run */
    assert_memory_equal(started, wanted, sizeof wanted);
    scene_end(&scene);
}

static void test_a_clock_that_is_set_back_a_little_repeats_nothing(void **state)
{
    (void)state;
    struct scene scene;
    scene_make(&scene);
    scene.job.timetable = (struct timetable){.every_s = 10};
    scene.job.window_ms = 0;
    scene.job.ttl_ms = 60000;
    scene_begin(&scene);
    struct job_state_skip skip;
    int64_t last_s = 0;
    for (int second = 0; second < 600; second++) {
        pass(&scene, 1, second % 60 == 30 ? -25 : 0);
        if (second % 60 == 30) {
            job_state_set_back(&scene.job_state, &scene.now);
        }
        while (job_state_next(&scene.job_state, &scene.now, &skip) == JOB_STATE_START) {
            assert_true(scene.job_state.firing_s > last_s);
            last_s = scene.job_state.firing_s;
            struct outcome outcome = {.has_run = true, .run = RUN_SUCCEEDED};
            assert_false(job_state_ended(&scene.job_state, &outcome, &scene.now));
        }
    }
    assert_true(last_s >= scene.now.wall_ms / 1000 - 35);
    scene_end(&scene);
}

static void test_without_a_service_it_tries_again_while_there_is_time(void **state)
{
    (void)state;
    struct scene scene;
    scene_make(&scene);
    scene_begin(&scene);
    pass(&scene, 3 * HOUR_S, 0);
    expect(&scene, "start", 3);
    int attempts = 1;
    while (finds_no_service(&scene)) {
        expect(&scene, "", 0);
        uint64_t wake_ms = job_state_wake_ms(&scene.job_state, &scene.now);
        assert_in_range(wake_ms, 1, 30000);
        scene.now.wall_ms += (int64_t)wake_ms;
        scene.now.boot_ms += wake_ms;
        expect(&scene, "start", 3);
        attempts++;
    }
    assert_in_range(attempts, 380, 400); /* about each half minute in 3 h 14 min 30 s */
    int64_t late_s = scene.now.wall_ms / 1000 - MIDNIGHT_S - 3 * HOUR_S;
    assert_int_equal(late_s, 4 * HOUR_S - 45 * 60 - 30);
    assert_int_equal(job_state_ttl_ms(&scene.job_state, &scene.now), 45 * 60000 + 30000);
    assert_int_equal(scene.job_state.skips[SKIP_UNAVAILABLE], 1);
    scene_end(&scene);
}

static void test_without_a_window_the_next_firing_takes_the_place(void **state)
{
    (void)state;
    struct scene scene;
    scene_make(&scene);
    scene.job.window_ms = 0;
    scene_begin(&scene);
    pass(&scene, 3 * HOUR_S, 0);
    expect(&scene, "start", 3);
    assert_int_equal(job_state_ttl_ms(&scene.job_state, &scene.now), 0);
    assert_true(finds_no_service(&scene));
    pass(&scene, DAY_S, 0);
    expect(&scene, "skip unavailable", 3);
    assert_string_equal(scene.job_state.why, "no answer");
    expect(&scene, "start", 27);
    scene_end(&scene);
}

static void test_a_firing_while_the_last_one_runs_is_skipped(void **state)
{
    (void)state;
    struct scene scene;
    scene_make(&scene);
    scene_begin(&scene);
    pass(&scene, 3 * HOUR_S, 0);
    expect(&scene, "start", 3);
    scene.job_state.phase = JOB_STATE_RUNNING;
    pass(&scene, DAY_S, 0);
    expect(&scene, "skip still_running", 27);
    expect(&scene, "", 0);
    scene_end(&scene);
}

static void test_jitter_is_within_its_bounds_and_no_part_of_the_firing(void **state)
{
    (void)state;
    static const char *const holders[] = {"node-a", "node-b", "node-c"};
    int firsts[3] = {0};
    for (int day = 0; day < 60; day++) {
        uint64_t least_ms = UINT64_MAX;
        int first = 0;
        for (int i = 0; i < 3; i++) {
            struct scene scene;
            scene_make(&scene);
            scene.job.jitter_ms = 5000;
            scene.job_state.holder = holders[i];
            pass(&scene, day * (int64_t)DAY_S + 2 * HOUR_S, 0);
            scene_begin(&scene);
            pass(&scene, HOUR_S, 0);
            struct job_state_skip skip;
            (void)job_state_next(&scene.job_state, &scene.now, &skip);
            uint64_t wait_ms = job_state_wake_ms(&scene.job_state, &scene.now);
            assert_in_range(wait_ms, 0, 5000);
            first = wait_ms < least_ms ? i : first;
            least_ms = wait_ms < least_ms ? wait_ms : least_ms;
            scene.now.wall_ms += 5000;
            scene.now.boot_ms += 5000;
            expect(&scene, "start", day * 24 + 3);
            scene_end(&scene);
        }
        firsts[first]++;
    }
    assert_true(firsts[0] > 5 && firsts[1] > 5 && firsts[2] > 5); /* no node is always the first */
}

static void test_waiting_for_the_lock_ends_when_a_start_would_be_too_late(void **state)
{
    (void)state;
    struct scene scene;
    scene_make(&scene);
    scene.job.wait_ms = 4 * 3600000;
    scene_begin(&scene);
    pass(&scene, 3 * HOUR_S, 0);
    expect(&scene, "start", 3);
    assert_int_equal(job_state_wait_ms(&scene.job_state, &scene.now) / 1000, 4 * HOUR_S - 45 * 60 - 30);
    scene.job.wait_ms = 60000;
    assert_int_equal(job_state_wait_ms(&scene.job_state, &scene.now), 60000);
    scene_end(&scene);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_it_starts_on_time_with_the_whole_window),
        cmocka_unit_test(test_a_shorter_ttl_and_what_is_left_of_the_window),
        cmocka_unit_test(test_what_was_slept_through_is_skipped_or_made_up_for),
        cmocka_unit_test(test_a_start_of_the_agent_within_the_window),
        cmocka_unit_test(test_a_quick_restart_loses_nothing),
        cmocka_unit_test(test_a_clock_that_is_set_forward_loses_nothing),
        cmocka_unit_test(test_a_clock_that_is_set_back_repeats_nothing),
        cmocka_unit_test(test_a_clock_that_is_set_forward_and_back_loses_nothing),
        cmocka_unit_test(test_a_clock_that_is_set_back_a_little_repeats_nothing),
        cmocka_unit_test(test_without_a_service_it_tries_again_while_there_is_time),
        cmocka_unit_test(test_without_a_window_the_next_firing_takes_the_place),
        cmocka_unit_test(test_a_firing_while_the_last_one_runs_is_skipped),
        cmocka_unit_test(test_jitter_is_within_its_bounds_and_no_part_of_the_firing),
        cmocka_unit_test(test_waiting_for_the_lock_ends_when_a_start_would_be_too_late),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
