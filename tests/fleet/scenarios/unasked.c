/* When status reports a firing that no host asks for, if the job has no agents. */
#include "scenario.h"

#define EVERY_NIGHT "'cron': '0 3 * * *'"
#define EVERY_HOUR  "'cron': '0 * * * *'"
#define EVERY_3H    "'cron': '0 */3 * * *'"
#define ACQUIRE     "POST /locks/%s {'holder': 'a', 'ttl_ms': 3600000, 'occurrence': '@firing', 'timetable': {%s}}"

static json_int_t take(const char *job, const char *timetable)
{
    return json_integer_value(json_object_get(http(ACQUIRE, job, timetable), "token"));
}

static void succeed(const char *job, json_int_t token)
{
    http("DELETE /locks/%s?token=%lld&exit_code=0", job, token);
}

static void run_at(const char *time, const char *job, const char *timetable)
{
    advance_to(time);
    succeed(job, take(job, timetable));
}

static const char *cause_of(const char *job)
{
    return json_text(json_object_get(http("GET /status/%s", job), "cause"), "text");
}

/* Returns the job's state at `time`. The list of all jobs comes from the status cache, and must agree. */
static const char *state_at(const char *time, const char *job)
{
    advance_to(time);
    const char *state = json_text(http("GET /status/%s", job), "state");
    expect_text(json_text(json_find(json_object_get(http("GET /status"), "jobs"), "id", job), "state"), state);
    return state;
}

SCENARIO(a_miss_is_reported_once_and_ends_with_the_next_success)
{
    baton_start("ops", "notify --webhook-file webhook --settle 0s");
    http("PUT /schedules/sync/timetable {" EVERY_HOUR "}");
    expect_text(state_at("03:14:55", "sync"), "new");
    expect_text(state_at("03:15:01", "sync"), "failing");
    expect_int(baton("status")->exit_code, 1);
    expect_contains(leader_metrics(), "baton_job_state{schedule=\"sync\",state=\"failing\"} 1");
    expect_json(http("GET /status/sync"), "{'cause': {'code': 'nobody_asked'}}");
    expect_firing("sync", "03:00", "{'state': 'open'}");
    const char *since = json_text(http("GET /status/sync"), "since");

    node_kill(0);
    node_start(0);
    expect_text(state_at("04:00:05", "sync"), "failing");
    expect_firing("sync", "03:00", "{'state': 'missed'}");
    expect_text(json_text(http("GET /status/sync"), "since"), since);

    run_at("05:00:00", "sync", EVERY_HOUR); /* just before the ledger closes the firing of 04:00 */
    expect_text(state_at("05:20", "sync"), "ok");
    expect_text(webhook_changes(), "sync failing, sync ok");
}

SCENARIO(a_late_run_clears_the_problem_only_when_it_succeeds)
{
    baton_start("ops", "notify --webhook-file webhook --settle 1s");
    run_at("03:00:01", "sync", EVERY_3H);
    expect_text(state_at("06:16", "sync"), "failing");
    expect_contains(cause_of("sync"), "run its script on one host");
    advance_to("06:30");
    json_int_t token = take("sync", EVERY_3H);
    expect_text(state_at("06:30:40", "sync"), "failing");
    expect_contains(cause_of("sync"), "no host asked for it. A retry is running.");
    succeed("sync", token);
    expect_text(state_at("09:14", "sync"), "ok");
    expect_text(webhook_changes(), "sync failing, sync ok");
    expect_text(state_at("09:15:05", "sync"), "failing"); /* the manual run has not postponed it */
}

SCENARIO(a_first_run_by_hand_is_neither_late_nor_the_usual_time)
{
    advance_to("05:00");
    json_int_t token = take("sync", EVERY_3H);
    expect_text(state_at("05:10", "sync"), "new");
    succeed("sync", token);
    expect_text(state_at("06:15:05", "sync"), "failing");
}

SCENARIO(a_first_run_by_hand_and_a_late_run_do_not_postpone_the_deadline)
{
    run_at("05:00", "sync", EVERY_3H);
    run_at("06:00:01", "sync", EVERY_3H);
    run_at("09:00:01", "sync", EVERY_3H);
    run_at("14:00", "sync", EVERY_3H);
    expect_text(state_at("15:15:05", "sync"), "failing");
}

SCENARIO(a_firing_that_its_hosts_were_refused_has_the_same_deadline)
{
    run_at("03:00:01", "sync", EVERY_3H);
    advance_to("05:55");
    trigger_job("sync");
    json_int_t token = take("sync", EVERY_3H);
    advance_to("06:00:01");
    expect_int(http_status(ACQUIRE, "sync", EVERY_3H), 409);
    advance_to("06:05");
    succeed("sync", token);
    expect_text(state_at("06:14", "sync"), "ok");
    expect_text(state_at("06:15:05", "sync"), "failing");
    expect_contains(cause_of("sync"), "the previous run had not ended");
    expect_contains(cause_of("sync"), "run its script on one host");
    run_at("06:30", "sync", EVERY_3H);
    expect_text(state_at("06:31", "sync"), "ok");
}

SCENARIO(a_host_that_waits_for_the_previous_run_raises_no_alarm)
{
    advance_to("03:00:01");
    json_int_t token = take("sync", EVERY_3H);
    advance_to("03:30"); /* so that the runs below are not stuck */
    succeed("sync", token);
    advance_to("05:55");
    token = peer_acquire("sync", "");
    advance_to("06:00:01");
    baton_start("b", "run sync --cron '0 */3 * * *' --timezone UTC --wait 1h -- work 5m");
    expect_text(state_at("06:30", "sync"), "ok");
    peer_release("sync", token, "abandoned");
    expect_text(state_at("06:32", "sync"), "ok");
    expect_firing("sync", "06:00", "{'state': 'running'}");
}

SCENARIO(runs_for_dates_before_the_timetable_are_neither_late_nor_the_usual_time)
{
    static const char *const dates[] = {"2027-02-20T03:00:00Z", "2027-02-21T03:00:00Z", "2027-02-28T03:00:00Z"};
    for (size_t i = 0; i < _Countof(dates); i++) {
        json_int_t token =
            peer_acquire("backup", format("'occurrence': '%s', 'timetable': {" EVERY_NIGHT "}", dates[i]));
        baton_ok("status");
        succeed("backup", token);
    }
    expect_text(state_at("03:15:05", "backup"), "failing");
}

SCENARIO(a_job_that_always_starts_late_keeps_its_delay_when_it_is_moved)
{
    run_at("03:40", "sync", EVERY_3H);
    expect_text(state_at("06:39", "sync"), "ok");
    run_at("06:40", "sync", EVERY_3H);
    http("PUT /schedules/sync/timetable {'cron': '0 1-23/3 * * *'}");
    expect_text(state_at("07:54", "sync"), "ok");
    expect_text(state_at("07:55:05", "sync"), "failing");
}

SCENARIO(a_job_that_starts_at_random_gets_its_longest_usual_delay)
{
    static const char *const starts[] = {"03:10", "06:22", "09:36", "12:03", "15:48"};
    run_at(starts[0], "sync", EVERY_3H);
    for (size_t i = 1; i < _Countof(starts); i++) {
        expect_text(state_at(starts[i], "sync"), "ok");
        succeed("sync", take("sync", EVERY_3H));
    }
    expect_text(state_at("19:02", "sync"), "ok");
    run_at("20:30", "sync", EVERY_3H); /* by hand */
    expect_text(state_at("22:02", "sync"), "ok");
    expect_text(state_at("22:03:05", "sync"), "failing");
}

SCENARIO(a_period_has_no_deadline_until_a_host_has_asked)
{
    http("PUT /schedules/sync/timetable {'cron': '@every 3h'}");
    expect_text(state_at("04:59", "sync"), "new");
    run_at("05:00", "sync", "'cron': '@every 3h'");
    expect_text(state_at("08:14", "sync"), "ok");
    expect_text(state_at("08:15:05", "sync"), "failing");
}

SCENARIO(windows_pauses_triggers_and_moved_firings_have_no_deadline)
{
    http("PUT /schedules/window/timetable {" EVERY_NIGHT ", 'window_ms': 7200000}");
    http("PUT /schedules/paused/timetable {" EVERY_NIGHT "}");
    http("PUT /schedules/moved/timetable {" EVERY_NIGHT "}");
    http("PUT /schedules/manual/timetable {'cron': '@manual'}");
    pause_job("paused");
    trigger_job("manual");
    advance_to("03:05");
    resume_job("paused");
    http("PUT /schedules/moved/timetable {'cron': '0 6 * * *'}");
    advance_to("03:50");
    baton_ok("status");
    advance_to("05:00:10");
    expect_contains(cause_of("window"), "A host may have asked outside the window of 2h");
    expect_lacks(cause_of("window"), "mail");
}

SCENARIO(a_miss_before_a_move_stays_a_problem_and_needs_a_trigger)
{
    run_at("03:00:01", "sync", EVERY_3H);
    advance_to("06:20");
    http("PUT /schedules/sync/timetable {" EVERY_NIGHT "}");
    expect_text(state_at("06:21", "sync"), "failing");
    expect_contains(cause_of("sync"), "run baton trigger, and then its script");
    trigger_job("sync");
    run_at("06:22", "sync", EVERY_NIGHT);
    expect_text(state_at("06:23", "sync"), "ok");
}

SCENARIO(hosts_get_time_to_ask_after_an_outage)
{
    http("PUT /schedules/lost/timetable {" EVERY_NIGHT "}");
    http("PUT /schedules/retried/timetable {" EVERY_NIGHT "}");
    advance_to("02:59");
    node_kill(0);
    advance_to("04:00");
    node_start(0);
    expect_text(state_at("04:00:10", "lost"), "new");
    take("retried", EVERY_NIGHT);
    expect_text(state_at("04:01", "lost"), "failing");
    expect_json(http("GET /status/lost"), "{'cause': {'code': 'service_down'}}");
    expect_text(state_at("04:02", "retried"), "new");
}

SCENARIO(a_refused_ttl_is_reported_with_its_host)
{
    run_at("03:00:01", "sync", EVERY_3H);
    http("PUT /schedules/sync {'max_ttl_ms': 600000}");
    advance_to("06:00:01");
    expect_int(http_status(ACQUIRE, "sync", EVERY_3H), 422);
    expect_text(state_at("06:15:05", "sync"), "failing");
    expect_json(http("GET /status/sync"), "{'cause': {'code': 'ttl_too_long'}}");
    expect_contains(cause_of("sync"), "a was refused with ttl_too_long");

    node_kill(0);
    node_start(0);
    expect_text(state_at("09:00:05", "sync"), "failing");
    expect_firing("sync", "06:00", "{'state': 'missed', 'reason': 'ttl_too_long'}");
    expect_contains(cause_of("sync"), "a was refused with ttl_too_long");
    expect_text(state_at("09:15:05", "sync"), "failing");
    expect_contains(cause_of("sync"), "no host asked for it");
}
