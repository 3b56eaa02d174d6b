/* When the agent starts a firing, catches up on it, or skips it. The tests use a simulated clock. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "agent/job_state.h"
#include "run/firing/times.h"

enum { HOUR_S = 3600, DAY_S = 24 * HOUR_S, MIDNIGHT_S = 20454 * DAY_S, BOOT_MS = 5000000 };

/* A job at 03:00 UTC with a window of four hours, which takes 45 minutes; the agent was started at midnight. */
struct scene {
    struct zone zone;
    struct config_job job;
    struct job_state job_state;
    struct moment now;
    struct pending *firing; /* the last one that was asked for */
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
    scene->job.spec.window_ms = 4 * 3600000;
    scene->job.spec.attempts = 1;
    scene->job.spec.estimate_ms = 45 * 60000;
    scene->job.needs_ms = 45 * 60000 + 30000;
    scene->job_state.schedule = strdup(schedule);
    scene->job_state.holder = "node-a";
    scene->job_state.job = &scene->job;
}

static void declare(struct scene *scene, int64_t changed_ms)
{
    for (struct job_state_miss miss; job_state_declared(&scene->job_state, changed_ms, &miss);) {
        assert_true(miss.predates_schedule);
    }
}

static void scene_begin(struct scene *scene)
{
    job_state_begin(&scene->job_state, &scene->now);
    declare(scene, 0);
}

static void scene_end(struct scene *scene)
{
    job_state_close(&scene->job_state);
}

/* Advances both clocks by `seconds`, and also steps the wall clock by `set_s`. */
static void pass(struct scene *scene, int64_t seconds, int64_t set_s)
{
    scene->now.wall_ms += (seconds + set_s) * 1000;
    scene->now.boot_ms += (uint64_t)seconds * 1000;
    if (set_s != 0) {
        job_state_clock_set(&scene->job_state, set_s * 1000, &scene->now);
    }
}

static void pass_ms(struct scene *scene, uint64_t ms)
{
    scene->now.wall_ms += (int64_t)ms;
    scene->now.boot_ms += ms;
}

struct action {
    char what[64]; /* "start", "skip REASON" or "" */
    char occurrence[FIRING_NAME_BYTES];
};

/* Writes the agent's next action for a firing that it has not requested yet to `action`, looking ahead by
 * FIRING_SPREAD_MS. Returns false if there is none. */
static bool step(struct scene *scene, struct action *action)
{
    struct job_state_miss miss;
    *action = (struct action){0};
    if (job_state_advance(&scene->job_state, &scene->now, &miss) && !miss.predates_schedule) {
        (void)snprintf(action->what, sizeof action->what, "skip %s", outcome_skip_names[miss.reason]);
        memcpy(action->occurrence, miss.occurrence, sizeof miss.occurrence);
        return true;
    }
    const struct moment later = {scene->now.wall_ms, scene->now.boot_ms + FIRING_SPREAD_MS};
    job_state_cancel_surplus(&scene->job_state);
    for (struct pending *pending = scene->job_state.pendings; pending != nullptr; pending = pending->next) {
        if (pending->firing.state != FIRING_WAITING) {
            continue;
        }
        pending_tell(pending, FIRING_NOTHING, &later);
        enum firing_state next = pending->firing.state;
        if (next == FIRING_WAITING) {
            continue;
        }
        (void)snprintf(action->what, sizeof action->what, "%s",
                       next == FIRING_ASKING              ? "start"
                       : pending->cancelled_by != nullptr ? "skip other"
                                                          : "skip window_over");
        memcpy(action->occurrence, pending->firing.name, FIRING_NAME_BYTES);
        scene->firing = next == FIRING_ASKING ? pending : nullptr;
        if (next != FIRING_ASKING) {
            job_state_finish(pending, SKIP_OTHER);
        }
        return true;
    }
    return false;
}

/* `firing_s`: in seconds since midnight. */
static void expect_at(struct scene *scene, const char *wanted, int64_t firing_s)
{
    struct action action;
    char instant[32];
    bool is_found = step(scene, &action);
    assert_string_equal(action.what, wanted);
    clock_format_s(MIDNIGHT_S + firing_s, instant);
    assert_string_equal(action.occurrence, is_found ? instant : "");
}

/* Returns the time until the agent requests the lock for the first pending firing. */
static uint64_t delay_left_ms(const struct scene *scene)
{
    return scene->job_state.pendings->firing.ask_ms - scene->now.boot_ms;
}

static void expect(struct scene *scene, const char *wanted, int hour)
{
    expect_at(scene, wanted, hour * (int64_t)HOUR_S);
}

static void run_ends(struct scene *scene, enum outcome_run run)
{
    job_state_started(scene->firing);
    job_state_attempt_ended(scene->firing, &(struct outcome){.has_run = true, .run = run}, &scene->now);
    job_state_finish(scene->firing, SKIP_OTHER);
}

static uint64_t ttl_ms(const struct scene *scene)
{
    return pending_ttl(scene->firing, &scene->job, scene->now.wall_ms).ms;
}

static void make_periodic(struct scene *scene, int64_t every_s, uint64_t window_ms)
{
    scene->job.timetable = (struct timetable){.every_s = every_s};
    scene->job.spec.window_ms = window_ms;
    scene->job.spec.ttl_ms = 60000;
    scene->job.spec.estimate_ms = 0;
    scene->job.needs_ms = 2000;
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
    assert_int_equal(ttl_ms(&scene), 4 * 3600000);
    expect(&scene, "", 0);
    run_ends(&scene, RUN_SUCCEEDED);
    expect(&scene, "", 0);
    pass(&scene, DAY_S, 0);
    expect(&scene, "start", 27);
    scene_end(&scene);
}

static void test_a_ttl_is_not_cut_to_the_rest_of_the_window(void **state)
{
    (void)state;
    struct scene scene;
    scene_make(&scene);
    scene.job.spec.ttl_ms = 2 * 3600000;
    scene_begin(&scene);
    pass(&scene, 3 * HOUR_S, 0);
    expect(&scene, "start", 3);
    assert_int_equal(ttl_ms(&scene), 2 * 3600000);
    pass(&scene, 3 * HOUR_S, 0);
    assert_int_equal(ttl_ms(&scene), 2 * 3600000);
    scene_end(&scene);
}

static void test_firings_missed_in_a_suspend_are_skipped_or_caught_up(void **state)
{
    (void)state;
    struct scene scene;
    scene_make(&scene);
    scene_begin(&scene);
    pass(&scene, 5 * HOUR_S, 0);
    expect(&scene, "skip missed", 3);
    expect(&scene, "", 0);
    scene.job.spec.makes_up = true;
    pass(&scene, DAY_S, 0);
    expect(&scene, "start", 27);
    assert_int_equal(ttl_ms(&scene), 2 * 3600000);
    run_ends(&scene, RUN_SUCCEEDED);
    /* Now it is 07:00, three days later. Only the last firing is considered, and its window is over. */
    pass(&scene, 3 * DAY_S + 2 * HOUR_S, 0);
    expect(&scene, "skip missed", 51);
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
    scene.job.spec.makes_up = true;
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
    pass(&scene, 2 * HOUR_S, 2 * HOUR_S); /* 04:00, reached by a clock step, not by a suspend */
    expect(&scene, "start", 3);
    run_ends(&scene, RUN_SUCCEEDED);
    pass(&scene, 0, DAY_S); /* a step of a day is too large for a clock correction */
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

/* The clock is set an hour forward and then back. The firings that the step jumped over still start at their planned
 * times. */
static void test_a_clock_that_is_set_forward_and_back_loses_nothing(void **state)
{
    (void)state;
    struct scene scene;
    scene_make(&scene);
    make_periodic(&scene, 900, 0);
    scene_begin(&scene);
    struct action action;
    int64_t started[8];
    size_t n = 0;
    for (int minute = 0; minute < 80; minute++) {
        pass(&scene, 60, minute == 5 ? 3600 : minute == 10 ? -3600 : 0);
        while (step(&scene, &action)) {
            if (strcmp(action.what, "start") != 0) {
                continue;
            }
            assert_true(n < 8);
            started[n++] = scene.firing->firing.planned_ms / 1000 - MIDNIGHT_S;
            run_ends(&scene, RUN_SUCCEEDED);
        }
    }
    const int64_t wanted[] = {0, 3600, 900, 1800, 2700, 3600, 4500};
    for (size_t i = 0; i < n; i++) {
        print_message("%d ", (int)started[i]);
    }
    /* The firing at 3600 s is requested twice. The service would refuse the second request. */
    assert_int_equal(n, _Countof(wanted));
    assert_memory_equal(started, wanted, sizeof wanted);
    scene_end(&scene);
}

static void test_a_clock_that_is_set_back_a_little_repeats_nothing(void **state)
{
    (void)state;
    struct scene scene;
    scene_make(&scene);
    make_periodic(&scene, 10, 0);
    scene_begin(&scene);
    struct action action;
    int64_t last_s = 0;
    for (int second = 0; second < 600; second++) {
        pass(&scene, 1, second % 60 == 30 ? -25 : 0);
        while (step(&scene, &action)) {
            if (strcmp(action.what, "start") != 0) {
                continue;
            }
            assert_true(scene.firing->firing.planned_ms / 1000 > last_s);
            last_s = scene.firing->firing.planned_ms / 1000;
            run_ends(&scene, RUN_SUCCEEDED);
        }
    }
    assert_true(last_s >= scene.now.wall_ms / 1000 - 35);
    scene_end(&scene);
}

static void test_with_attempts_the_window_is_not_the_ttl(void **state)
{
    (void)state;
    struct scene scene;
    scene_make(&scene);
    scene.job.spec.attempts = 3;
    scene_begin(&scene);
    pass(&scene, 3 * HOUR_S, 0);
    expect(&scene, "start", 3);
    assert_int_equal(ttl_ms(&scene), 0);
    scene_end(&scene);
}

static void test_neither_a_run_nor_a_standby_costs_the_next_firing(void **state)
{
    (void)state;
    struct scene scene;
    scene_make(&scene);
    scene_begin(&scene);
    pass(&scene, 3 * HOUR_S, 0);
    expect(&scene, "start", 3);
    pending_tell(scene.firing, FIRING_STARTED, &scene.now);
    job_state_started(scene.firing);
    pass(&scene, DAY_S, 0);
    expect(&scene, "start", 27);
    pass(&scene, DAY_S, 0);
    expect(&scene, "start", 51);
    expect(&scene, "", 0);
    scene_end(&scene);
}

static void test_pending_firings_are_bounded_and_the_oldest_goes(void **state)
{
    (void)state;
    struct scene scene;
    scene_make(&scene);
    make_periodic(&scene, 10, 3600000);
    scene_begin(&scene);
    expect_at(&scene, "start", 0);
    const struct pending *running = scene.firing;
    pending_tell(scene.firing, FIRING_STARTED, &scene.now);
    job_state_started(scene.firing);
    for (int i = 1; i <= JOB_STATE_PENDING_MAX + 1; i++) {
        assert_false(running->next != nullptr && running->next->cancelled_by != nullptr);
        pass(&scene, 10, 0);
        expect_at(&scene, "start", 10 * i);
    }
    assert_true(running->cancelled_by == nullptr && running->next->cancelled_by != nullptr &&
                running->next->next->cancelled_by == nullptr);
    scene_end(&scene);
}

static void test_after_a_pause_each_firing_within_its_window_starts(void **state)
{
    (void)state;
    struct scene scene;
    scene_make(&scene);
    make_periodic(&scene, 10, 25000);
    scene_begin(&scene);
    expect_at(&scene, "start", 0);
    pass(&scene, 45, 0);
    expect_at(&scene, "skip missed", 10);
    expect(&scene, "", 0); /* an older firing may still be open, so the ledger is read first */
    declare(&scene, 0);
    expect_at(&scene, "start", 30);
    expect_at(&scene, "start", 40);
    expect(&scene, "", 0);
    scene_end(&scene);
}

/* ---- restarts and edits ---- */

static void test_a_restart_within_jitter_or_wait_loses_nothing(void **state)
{
    (void)state;
    struct scene scene;
    scene_make(&scene);
    scene.job.spec.jitter_ms = 3600000;
    scene_begin(&scene);
    pass(&scene, 3 * HOUR_S, 0);
    expect(&scene, "", 0);
    uint64_t delay_ms = delay_left_ms(&scene);
    assert_uint_in_range(delay_ms, 2 * FIRING_ON_TIME_MS,
                         3600000); /* this holder's jitter exceeds the on-time tolerance */
    scene_end(&scene);

    scene_make(&scene);
    scene.job.spec.jitter_ms = 3600000;
    pass_ms(&scene, 3 * 3600000 + delay_ms - 5000);
    scene_begin(&scene);
    expect(&scene, "", 0);
    assert_int_equal(delay_left_ms(&scene), 5000);
    pass(&scene, 5, 0);
    expect(&scene, "start", 3);
    scene_end(&scene);

    scene_make(&scene);
    scene.job.spec.wait_ms = 3600000;
    pass(&scene, 4 * HOUR_S, 0);
    scene_begin(&scene);
    expect(&scene, "start", 3);
    scene_end(&scene);
}

static void test_the_ledger_tells_what_to_resume(void **state)
{
    (void)state;
    static const struct {
        int hour;
        bool has_window;
        enum job_state_progress progress;
        const char *wanted;
    } cases[] = {
        {5, true, JOB_STATE_UNASKED, ""},           {5, true, JOB_STATE_REFUSED, "start"},
        {5, false, JOB_STATE_REFUSED, ""},          {5, true, JOB_STATE_ATTEMPTED, "start"},
        {9, false, JOB_STATE_ATTEMPTED, "start"},   {9, true, JOB_STATE_ATTEMPTED, ""},
        {2, true, JOB_STATE_ATTEMPTED, ""},         {5, false, JOB_STATE_SERVICE_DOWN, "start"},
        {5, true, JOB_STATE_SERVICE_DOWN, "start"}, {9, true, JOB_STATE_SERVICE_DOWN, ""},
        {5, true, JOB_STATE_REBOOTING, "start"},    {5, false, JOB_STATE_REBOOTING, ""},
    };
    for (size_t i = 0; i < _Countof(cases); i++) {
        struct scene scene;
        scene_make(&scene);
        scene.job.spec.window_ms *= cases[i].has_window;
        pass(&scene, cases[i].hour * (int64_t)HOUR_S, 0);
        scene_begin(&scene);
        for (int again = 0; again < 2; again++) {
            job_state_resume(&scene.job_state, MIDNIGHT_S + 3 * HOUR_S, cases[i].progress, &scene.now);
            expect(&scene, again == 0 ? cases[i].wanted : "", 3);
        }
        scene_end(&scene);
    }
}

static void test_a_catch_up_waits_for_the_age_of_the_expression(void **state)
{
    (void)state;
    for (int after_s = 60; after_s <= 61; after_s++) {
        struct scene scene;
        scene_make(&scene);
        scene.job.spec.makes_up = true;
        pass(&scene, 5 * HOUR_S, 0);
        job_state_begin(&scene.job_state, &scene.now);
        expect(&scene, "", 0);
        declare(&scene, (MIDNIGHT_S + 3 * HOUR_S + after_s) * INT64_C(1000));
        expect(&scene, after_s == 60 ? "start" : "", 3);
        scene_end(&scene);
    }
}

static void test_only_a_catch_up_waits_for_the_declaration(void **state)
{
    (void)state;
    struct scene scene;
    scene_make(&scene);
    scene.job.spec.makes_up = true;
    pass(&scene, 5 * HOUR_S, 0);
    job_state_begin(&scene.job_state, &scene.now);
    expect(&scene, "", 0);
    pass_ms(&scene, firing_left_ms(&scene.job_state.pendings->firing, scene.now.wall_ms));
    expect(&scene, "skip window_over", 3);
    pass_ms(&scene, job_state_wake_ms(&scene.job_state, &scene.now));
    expect(&scene, "start", 27);
    scene_end(&scene);
}

static void test_a_new_expression_keeps_what_was_due(void **state)
{
    (void)state;
    struct scene scene;
    scene_make(&scene);
    make_periodic(&scene, HOUR_S, 0);
    scene.job.spec.jitter_ms = 1800000;
    scene_begin(&scene);
    expect(&scene, "", 0);
    uint64_t delay_ms = delay_left_ms(&scene);
    scene.job.timetable.every_s = 11 * DAY_S; /* the new timetable doesn't fire at this midnight */
    job_state_plan(&scene.job_state, &scene.now);
    pass_ms(&scene, delay_ms);
    expect(&scene, "start", 0);
    pending_apply_job(scene.firing, &scene.job);
    /* The firing keeps the window of the old timetable. */
    assert_int_equal(firing_left_ms(&scene.firing->firing, scene.now.wall_ms), 3600000 - delay_ms);
    scene_end(&scene);
}

static void test_a_job_that_leaves_drops_what_has_not_started(void **state)
{
    (void)state;
    struct scene scene;
    scene_make(&scene);
    scene.job.spec.jitter_ms = 3600000;
    scene_begin(&scene);
    pass(&scene, 3 * HOUR_S, 0);
    expect(&scene, "", 0);
    scene.job_state.job = nullptr;
    expect(&scene, "skip other", 3);
    assert_null(scene.job_state.pendings);
    scene_end(&scene);
}

static void test_a_trigger_starts_once_and_waits_for_the_lock(void **state)
{
    (void)state;
    struct scene scene;
    struct action action;
    scene_make(&scene);
    scene.job.spec.jitter_ms = 3600000;
    scene_begin(&scene);
    job_state_trigger(&scene.job_state, "trigger-7", 0, false, &scene.now);
    assert_true(step(&scene, &action));
    assert_string_equal(scene.firing->firing.name, "trigger-7");
    assert_int_equal(scene.firing->firing.rules.wait_ms, scene.job.spec.window_ms);
    run_ends(&scene, RUN_FAILED);
    job_state_trigger(&scene.job_state, "trigger-7", 0, false, &scene.now);
    expect(&scene, "", 0);
    scene_end(&scene);
}

static void test_a_new_id_catches_up_on_nothing(void **state)
{
    (void)state;
    static const struct {
        int late_s;
        bool makes_up;
        bool may_be_renamed;
        int64_t known_since_s;
        const char *wanted;
    } cases[] = {
        {2 * HOUR_S, true, false, INT64_MAX, ""},
        {61, true, false, INT64_MAX, ""},
        {60, true, false, INT64_MAX, "start"}, /* on time, so it is no catch-up */
        {0, true, false, INT64_MAX, "start"},
        {10, true, true, INT64_MAX, ""},
        {2 * HOUR_S, true, false, MIDNIGHT_S + 27 * HOUR_S, ""}, /* another host has just declared the job */
        {2 * HOUR_S, true, true, 0, "start"},
        {10, false, true, INT64_MAX, ""},
        {10, false, true, 0, "start"},
        {10, false, false, INT64_MAX, "start"},
    };
    for (size_t i = 0; i < 2 * _Countof(cases); i++) {
        struct scene scene;
        struct job_state_miss miss;
        scene_make(&scene);
        scene.job.spec.makes_up = cases[i / 2].makes_up;
        pass(&scene, 3 * HOUR_S + cases[i / 2].late_s, 0);
        scene.job_state.since_s = cases[i / 2].may_be_renamed ? scene.now.wall_ms / 1000 : 0;
        job_state_begin(&scene.job_state, &scene.now);
        /* Even iterations advance before the declaration, odd ones after it. The result must be the same. */
        assert_false(i % 2 == 0 && job_state_advance(&scene.job_state, &scene.now, &miss));
        scene.job_state.known_since_s = cases[i / 2].known_since_s;
        declare(&scene, 0);
        expect(&scene, cases[i / 2].wanted, 3);
        scene_end(&scene);
    }
}

static void test_a_new_id_fires_after_the_clock_is_set_back(void **state)
{
    (void)state;
    struct scene scene;
    scene_make(&scene);
    scene.job.spec.makes_up = true;
    scene.job_state.known_since_s = INT64_MAX;
    pass(&scene, 2 * HOUR_S + 120, 0);
    make_periodic(&scene, HOUR_S, 600000);
    scene_begin(&scene);
    expect(&scene, "", 0);
    pass(&scene, 0, -HOUR_S - 180);
    pass(&scene, 60, 0);
    expect(&scene, "start", 1);
    scene_end(&scene);
}

/* The clock of the job's zone becomes `ahead_h` hours ahead of UTC, at `minute`. */
static void test_new_zone_rules_neither_repeat_nor_lose_a_local_time(void **state)
{
    (void)state;
    static const struct {
        int minute;
        int ahead_h;
        int today_h; /* UTC hour of today's firing after the update; 0: it has already run */
    } cases[] = {{150, -1, 4}, {150, 1, 2}, {210, -1, 0}, {210, 1, 0}};
    for (size_t i = 0; i < _Countof(cases); i++) {
        struct scene scene;
        scene_make(&scene);
        scene_begin(&scene);
        for (int minute = 1; minute <= 26 * 60 + 1 + (cases[i].ahead_h < 0 ? 120 : 0); minute++) {
            pass(&scene, 60, 0);
            if (minute == cases[i].minute) {
                scene.zone.spans[0].offset_s = cases[i].ahead_h * (int64_t)HOUR_S;
            }
            int today = cases[i].today_h == 0 ? 3 : cases[i].today_h;
            bool is_today = minute == (today == 2 ? cases[i].minute : today * 60);
            bool is_tomorrow = minute == (27 - cases[i].ahead_h) * 60;
            expect(&scene, is_today || is_tomorrow ? "start" : "", is_today ? today : 27 - cases[i].ahead_h);
        }
        scene_end(&scene);
    }
}

static void test_the_default_ttl_ends_at_the_next_firing(void **state)
{
    (void)state;
    static const struct {
        int64_t every_s;
        uint64_t estimate_ms;
        uint64_t wanted_ms;
    } cases[] = {{3, 0, 60000}, {300, 0, 300000}, {300, 600000, 630000}, {3, 5000, 35000}, {DAY_S, 0, 4 * 3600000}};
    for (size_t i = 0; i < _Countof(cases); i++) {
        struct scene scene;
        scene_make(&scene);
        scene.job.timetable = (struct timetable){.every_s = cases[i].every_s};
        scene.job.spec.estimate_ms = cases[i].estimate_ms;
        scene.job.needs_ms = cases[i].estimate_ms + 30000;
        scene_begin(&scene);
        expect(&scene, "start", 0);
        assert_int_equal(ttl_ms(&scene), cases[i].wanted_ms);
        scene.now.wall_ms += 200000;
        scene.firing->firing.early_ms = 200000;
        assert_int_equal(ttl_ms(&scene), cases[i].wanted_ms);
        scene_end(&scene);
    }
}

/* ---- delays ---- */

enum { HOSTS = 5, ROUNDS = 1000 };

/* Returns the percentage of firings won by host 0, whose clock is 50 ms ahead. If `remembers` is false, the hosts
 * forget their recent runs before each firing. */
static int fast_share(int64_t every_s, uint64_t jitter_ms, bool remembers)
{
    static const char *const holders[HOSTS] = {"node-0", "node-1", "node-2", "node-3", "node-4"};
    struct scene scene;
    unsigned recent_runs[HOSTS] = {0};
    int wins[HOSTS] = {0};
    scene_make(&scene);
    make_periodic(&scene, every_s, 0);
    scene.job.spec.jitter_ms = jitter_ms;
    for (int round = 0; round < ROUNDS; round++) {
        struct pending pending = {.firing.planned_ms = (MIDNIGHT_S + round * every_s) * 1000,
                                  .ends_s = MIDNIGHT_S + (round + 1) * every_s};
        pending_apply_job(&pending, &scene.job);
        int64_t least_ms = INT64_MAX;
        int first = 0;
        clock_format_s(pending.firing.planned_ms / 1000, pending.firing.name);
        for (int i = 0; i < HOSTS; i++) {
            uint64_t delay_ms = pending_delay_ms(&pending, &scene.job, holders[i], recent_runs[i]);
            assert_uint_in_range(delay_ms, 0, jitter_ms != 0 ? jitter_ms : FIRING_SPREAD_MS);
            assert_true(delay_ms <= (uint64_t)every_s * 1000 * 3 / 4 || delay_ms + 2000 < (uint64_t)every_s * 1000);
            int64_t at_ms = (int64_t)delay_ms - (i == 0 ? 50 : 0);
            first = at_ms < least_ms ? i : first;
            least_ms = at_ms < least_ms ? at_ms : least_ms;
            recent_runs[i] <<= 1;
        }
        recent_runs[first] |= remembers;
        wins[first]++;
    }
    for (int i = 0; i < HOSTS; i++) {
        assert_true(wins[i] > ROUNDS / 10);
    }
    scene_end(&scene);
    print_message("every %d s: %d %%\n", (int)every_s, wins[0] * 100 / ROUNDS);
    return wins[0] * 100 / ROUNDS;
}

static void test_a_fast_clock_does_not_win_most_runs(void **state)
{
    (void)state;
    assert_uint_in_range(fast_share(1, 0, true), 20, 32);
    assert_uint_in_range(fast_share(60, 0, true), 20, 28);
    assert_uint_in_range(fast_share(DAY_S, 0, false), 20, 34);
}

/* The handicap delays the requests of a host that ran the job recently. An agent without rivals drops it, but a host
 * may run many jobs alone and share only this one. */
static void test_a_job_that_another_host_ran_keeps_its_handicap(void **state)
{
    (void)state;
    struct scene scene;
    scene_make(&scene);
    scene_begin(&scene);
    pass(&scene, 3 * HOUR_S, 0);
    expect(&scene, "start", 3);
    job_state_lost(&scene.job_state);
    job_state_finish(scene.firing, SKIP_OCCURRENCE_DONE);
    for (int day = 1; day <= 40; day++) {
        pass(&scene, DAY_S, 0);
        expect(&scene, "start", 24 * day + 3);
        run_ends(&scene, RUN_SUCCEEDED);
        job_state_drop_handicap(&scene.job_state);
        assert_int_equal(scene.job_state.recent_runs != 0, day < 32);
    }
    scene_end(&scene);
}

static void test_a_trigger_keeps_an_edited_line_only_until_its_next_instant(void **state)
{
    (void)state;
    struct scene scene;
    scene_make(&scene);
    scene_begin(&scene);
    pass(&scene, 3 * HOUR_S - 60, 0);
    assert_int_equal(job_state_retirement_ms(&scene.job_state, &scene.now), 0);
    job_state_trigger(&scene.job_state, "trigger-1", 0, false, &scene.now);
    assert_uint_in_range(job_state_retirement_ms(&scene.job_state, &scene.now), 59000, 59999);
    scene_end(&scene);
}

static void test_jitter_leaves_time_to_start(void **state)
{
    (void)state;
    assert_uint_in_range(fast_share(DAY_S, 5000, true), 15, 25);
    assert_uint_in_range(fast_share(2, 5000, true), 15, 27);
}

/* Two firings within their windows, both blocked. scene->firing is the newer one. */
static void scene_begin_with_backlog(struct scene *scene)
{
    scene_make(scene);
    scene->job.spec.window_ms = 48 * 3600000;
    scene_begin(scene);
    for (int day = 0; day < 2; day++) {
        pass(scene, day == 0 ? 3 * HOUR_S : DAY_S, 0);
        expect(scene, "start", 24 * day + 3);
        if (scene->firing == nullptr) {
            fail();
            abort(); /* the static analyzer does not know that fail() never returns */
        }
        scene->firing->firing.is_blocked = true;
    }
}

static void test_a_firing_whose_parent_failed_holds_up_no_other(void **state)
{
    (void)state;
    struct scene scene;
    scene_begin_with_backlog(&scene);
    for (struct pending *pending = scene.job_state.pendings; pending != nullptr; pending = pending->next) {
        outcome_of_result(&(struct baton_result){.status = BATON_REFUSED, .code = "frozen", .blocked_by = "dependency"},
                          &pending->refusal);
        pending->was_refused = true;
    }
    assert_null(pending_predecessor(scene.firing, &scene.now));
    scene_end(&scene);
}

static void test_a_blocked_firing_holds_up_newer_ones_until_its_grant(void **state)
{
    (void)state;
    struct scene scene;
    scene_begin_with_backlog(&scene);
    struct pending *older = scene.job_state.pendings;
    assert_null(pending_predecessor(older, &scene.now));
    assert_ptr_equal(pending_predecessor(scene.firing, &scene.now), older);
    pending_tell(scene.firing, FIRING_ABORTED, &scene.now);
    pass(&scene, 1, 0);
    assert_false(pending_is_due(scene.firing, &scene.now));
    pending_tell(older, FIRING_GRANTED, &scene.now);
    assert_true(pending_is_due(scene.firing, &scene.now));
    scene_end(&scene);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_a_firing_whose_parent_failed_holds_up_no_other),
        cmocka_unit_test(test_a_blocked_firing_holds_up_newer_ones_until_its_grant),
        cmocka_unit_test(test_it_starts_on_time_with_the_whole_window),
        cmocka_unit_test(test_a_ttl_is_not_cut_to_the_rest_of_the_window),
        cmocka_unit_test(test_firings_missed_in_a_suspend_are_skipped_or_caught_up),
        cmocka_unit_test(test_a_start_of_the_agent_within_the_window),
        cmocka_unit_test(test_a_quick_restart_loses_nothing),
        cmocka_unit_test(test_a_clock_that_is_set_forward_loses_nothing),
        cmocka_unit_test(test_a_clock_that_is_set_back_repeats_nothing),
        cmocka_unit_test(test_a_clock_that_is_set_forward_and_back_loses_nothing),
        cmocka_unit_test(test_a_clock_that_is_set_back_a_little_repeats_nothing),
        cmocka_unit_test(test_with_attempts_the_window_is_not_the_ttl),
        cmocka_unit_test(test_neither_a_run_nor_a_standby_costs_the_next_firing),
        cmocka_unit_test(test_pending_firings_are_bounded_and_the_oldest_goes),
        cmocka_unit_test(test_after_a_pause_each_firing_within_its_window_starts),
        cmocka_unit_test(test_a_restart_within_jitter_or_wait_loses_nothing),
        cmocka_unit_test(test_the_ledger_tells_what_to_resume),
        cmocka_unit_test(test_a_catch_up_waits_for_the_age_of_the_expression),
        cmocka_unit_test(test_only_a_catch_up_waits_for_the_declaration),
        cmocka_unit_test(test_a_new_expression_keeps_what_was_due),
        cmocka_unit_test(test_a_job_that_leaves_drops_what_has_not_started),
        cmocka_unit_test(test_a_trigger_starts_once_and_waits_for_the_lock),
        cmocka_unit_test(test_a_new_id_catches_up_on_nothing),
        cmocka_unit_test(test_a_new_id_fires_after_the_clock_is_set_back),
        cmocka_unit_test(test_new_zone_rules_neither_repeat_nor_lose_a_local_time),
        cmocka_unit_test(test_the_default_ttl_ends_at_the_next_firing),
        cmocka_unit_test(test_a_fast_clock_does_not_win_most_runs),
        cmocka_unit_test(test_a_job_that_another_host_ran_keeps_its_handicap),
        cmocka_unit_test(test_a_trigger_keeps_an_edited_line_only_until_its_next_instant),
        cmocka_unit_test(test_jitter_leaves_time_to_start),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
