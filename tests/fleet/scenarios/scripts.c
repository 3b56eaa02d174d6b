/* Jobs that a script guards with HTTP requests: locks that are left to expire, and advice that needs no agent. */
#include "scenario.h"

#define TIMETABLE  "'timetable': {'cron': '0 3 * * *', 'timezone': 'UTC'}"
#define FIRING     "'occurrence': '@firing', " TIMETABLE
#define RUN_LINE   "run backup --cron '0 3 * * *'"
#define NO_RELEASE "'release': false"
#define ACQUIRE    "POST /locks/%s {'holder': '%s', 'ttl_ms': 3600000, %s}"

/* Acquires the job's lock for an hour, as host a. Returns the token. */
static json_int_t acquire(const char *job, const char *fields)
{
    return json_integer_value(json_object_get(http(ACQUIRE, job, "a", fields), "token"));
}

static unsigned status_of_acquire(const char *job, const char *fields)
{
    return http_status(ACQUIRE, job, "b", fields);
}

static void release(const char *job, json_int_t token, const char *query, unsigned status)
{
    expect_int(http_status("DELETE /locks/%s?token=%lld&%s", job, token, query), status);
}

static const char *cause_of(const char *job)
{
    return json_text(json_object_get(http("GET /status/%s", job), "cause"), "text");
}

/* ---- release=no ---- */

SCENARIO(a_planned_expiry_is_a_success_without_a_duration)
{
    http("PUT /schedules/backup {'estimated_duration_ms': 60000, 'expected_every_ms': 7200000}");
    agent_start("c", "jobs: [{job: upload, " NIGHTLY ", after: backup, shell: work 1m}]");
    advance_to("03:00:01");
    acquire("backup", FIRING ", " NO_RELEASE);
    acquire("bare", NO_RELEASE);
    node_kill(0);
    node_start(0);
    advance_to("03:59:45");
    expect_json(lock_of("backup"), "{'holders': [{'release': false}]}");
    expect_contains(leader_metrics(), "baton_schedule_near_deadline{schedule=\"backup\"} 0");
    baton_ok("status --strict");
    expect_no_runs();

    advance_to("05:30");
    expect_int(execution_count("work"), 1);
    expect_firing("backup", "03:00", "{'state': 'succeeded', 'unreported': true}");
    expect_json(lock_of("bare"), "{'last_run': {'outcome': 'ended', 'unreported': true}}");
    expect_json(http("GET /status/backup"), "{'state': 'ok', 'unreported': true, 'usual_duration_ms': null}");
    expect_json(http("GET /status/bare"), "{'state': 'ok', 'usual_duration_ms': null}");
    expect_json(http("GET /schedules/backup"), "{'overdue': false, 'estimate_risky': false}");
    expect_int(status_of_acquire("backup", FIRING ", " NO_RELEASE), 409);
    expect_contains(leader_metrics(), "baton_lock_expirations_total 0");
    expect_lacks(leader_metrics(), "baton_schedule_last_expiry_timestamp_seconds{");
    expect_contains(baton_ok("history --since 1d"), "bare\t1\t0\t-\t-");
    baton_ok("status --strict");
}

SCENARIO(a_late_report_replaces_the_presumed_success)
{
    agent_start("c", "jobs: [{job: upload, cron: '0 5 * * *', after: backup, shell: work 1m}]");
    peer_ran_last_week("bare");
    const char *success_at = json_text(http("GET /status/bare"), "last_success_at");
    advance_to("03:00:01");
    json_int_t backup = acquire("backup", FIRING ", " NO_RELEASE);
    json_int_t bare = acquire("bare", NO_RELEASE);
    json_int_t fine = acquire("fine", FIRING ", " NO_RELEASE);
    advance_to("04:10");
    release("backup", backup, "outcome=failed&exit_code=3", 409);
    release("bare", bare, "outcome=failed", 409);
    release("fine", fine, "outcome=succeeded", 409);
    expect_firing("backup", "03:00", "{'state': 'failed', 'exit_code': 3, 'unreported': null}");
    expect_json(http("GET /status/backup"), "{'state': 'failing', 'last_success_at': null, 'failed_hosts': ['a']}");
    expect_json(http("GET /status/bare"), format("{'state': 'failing', 'last_success_at': '%s'}", success_at));
    expect_json(http("GET /status/fine"), "{'state': 'ok', 'unreported': null, 'usual_duration_ms': null}");
    expect_contains(leader_metrics(), "baton_schedule_consecutive_failures{schedule=\"backup\"} 1");
    expect_int(status_of_acquire("backup", FIRING), 409);
    advance_to("05:10");
    expect_no_runs();
}

SCENARIO(a_planned_expiry_is_refused_where_the_result_matters)
{
    agent_start("b", "jobs: [{job: patch, hosts: each, " MANUAL ", shell: work 1m}]");
    http("PUT /schedules/by-policy {'max_attempts': 2}");
    http("PUT /schedules/by-timetable/timetable {'cron': '0 3 * * *', 'max_attempts': 2}");
    expect_int(status_of_acquire("patch", NO_RELEASE), 400);
    expect_int(status_of_acquire("patch@b", NO_RELEASE), 400);
    expect_int(status_of_acquire("by-policy", NO_RELEASE), 400);
    expect_int(status_of_acquire("by-timetable", NO_RELEASE), 400);
    expect_int(status_of_acquire("x", NO_RELEASE ", 'provisional': true"), 400);
    expect_int(status_of_acquire("x", NO_RELEASE ", 'constraints': {'group': 'g'}"), 400);
    expect_int(status_of_acquire("x", NO_RELEASE ", 'timetable': {'cron': '0 3 * * *', 'max_attempts': 2}"), 400);
    expect(timetable_of("x") == nullptr);
    expect_int(status_of_acquire("by-policy", "'release': true"), 201);
}

SCENARIO(an_expiry_fails_if_the_job_has_become_rolling_since_the_grant)
{
    acquire("patch", NO_RELEASE);
    agent_start("b", "jobs: [{job: patch, hosts: each, " MANUAL ", shell: work 1m}]");
    advance_to("04:00");
    expect_json(lock_of("patch"), "{'last_run': {'outcome': 'expired', 'unreported': null}}");
}

/* ---- advice ---- */

SCENARIO(a_failed_script_is_retried_by_a_trigger_and_the_script)
{
    advance_to("03:00:01");
    release("backup", acquire("backup", FIRING), "outcome=failed&exit_code=3", 200);
    const char *shown = output_of(baton("status"));
    expect_contains(shown, "run baton trigger, and then its script");
    expect_lacks(shown, "baton logs");
    expect_json(http("GET /status/backup"), "{'next_commands': ['baton trigger backup --seen 0']}");

    advance_to("09:00");
    baton_ok("trigger backup");
    expect_contains(cause_of("backup"), "A firing is open");
    expect_json(http("GET /status/backup"), "{'next_commands': ['baton firings backup']}");
    release("backup", acquire("backup", FIRING), "outcome=succeeded", 200);
    baton_ok("status");
}

/* After a trigger, the script would take the open firing instead, and the trigger would be missed. */
SCENARIO(no_trigger_is_advised_while_a_firing_is_open)
{
    advance_to("03:00:01");
    release("backup", acquire("backup", FIRING), "outcome=succeeded", 200);
    advance_to("03:10+2d");
    expect_json(http("GET /status/backup"), "{'state': 'failing', 'next_commands': ['baton firings backup']}");
    expect_contains(cause_of("backup"), "run its script");
    release("backup", acquire("backup", FIRING), "outcome=succeeded", 200);
    baton_ok("status");
}

/* Runs the job's `baton run` line with the --occurrence that status advises, and expects that to clear the problem. */
static void follow_advice_for_line(void)
{
    const char *option = strstr(cause_of("backup"), "--occurrence ");
    expect(option != nullptr);
    if (option == nullptr) {
        return;
    }
    const char *name = option + strlen("--occurrence ");
    int n_before = (int)execution_count("work");
    baton_ok(RUN_LINE " --occurrence %.*s -- work 1s", (int)strcspn(name, " "), name);
    expect_int(execution_count("work"), n_before + 1);
    baton_ok("status");
}

SCENARIO(a_failed_baton_run_line_is_retried_with_the_name_of_a_trigger)
{
    advance_to("03:00:01");
    baton(RUN_LINE " -- fail 1s");
    expect_contains(cause_of("backup"),
                    "run baton trigger, and then its baton run line on one host, with --occurrence");
    expect_json(http("GET /status/backup"), "{'next_commands': ['baton firings backup']}");
    baton_ok("trigger backup");
    follow_advice_for_line();

    advance_to("03:00:01+1d");
    baton(RUN_LINE " -- fail 1s");
    baton_ok("trigger backup --firing %s", occurrence_of("03:00+1d"));
    follow_advice_for_line();
}

SCENARIO(a_baton_run_line_that_missed_a_firing_is_told_the_open_one)
{
    advance_to("03:00:01");
    baton_ok(RUN_LINE " -- work 1s");
    advance_to("03:10+2d");
    expect_lacks(cause_of("backup"), "trigger");
    expect_lacks(cause_of("backup"), "@firing");
    follow_advice_for_line();
}

SCENARIO(a_request_for_a_plain_lock_is_told_to_name_the_firing)
{
    advance_to("03:00:01");
    release("backup", acquire("backup", TIMETABLE), "outcome=succeeded", 200);
    release("backup", acquire("backup", "'occurrence': null"), "outcome=succeeded", 200);
    release("named", acquire("named", TIMETABLE), "outcome=succeeded", 200);
    advance_to("03:10+2d");
    expect_json(http("GET /status/backup"), "{'cause': {'code': 'nobody_asked'}, 'notes': []}");
    expect_contains(cause_of("backup"), "needs a timetable or the occurrence @firing");
    expect_lacks(cause_of("named"), "@firing");
    release("backup", acquire("backup", FIRING), "outcome=succeeded", 200);
    expect_json(http("GET /status/backup"), "{'state': 'ok'}");
}

SCENARIO(only_the_job_of_an_agent_points_to_baton_logs)
{
    baton_start("ops", "notify --webhook-file webhook");
    agent_start("c", "jobs: [{job: upload, " NIGHTLY ", shell: fail 1m}]");
    advance_to("03:05");
    expect_contains(output_of(baton("status")), "baton logs upload");
    expect_contains(json_text(webhook_message("upload", "failing"), "text"), "baton logs upload");
}

SCENARIO(an_unplanned_expiry_advises_a_release)
{
    acquire("bare", "'release': true");
    advance_to("04:00");
    expect_json(http("GET /status/bare"), "{'state': 'failing', 'cause': {'code': 'expired'}}");
    expect_contains(cause_of("bare"), "release its lock with DELETE /locks/bare?token=");
}

SCENARIO(a_run_without_a_result_is_not_announced_as_a_recovery)
{
    baton_start("ops", "notify --webhook-file webhook --settle 0s");
    http("DELETE /locks/sync?token=%lld&exit_code=3", peer_acquire("sync", "'occurrence': 'first'"));
    advance_by(MINUTE_MS);
    http("DELETE /locks/sync?token=%lld", peer_acquire("sync", "'occurrence': 'second'"));
    advance_by(MINUTE_MS);
    expect_contains(json_text(webhook_message("sync", "ok"), "text"),
                    "is no longer failing, but has not succeeded since");
}
