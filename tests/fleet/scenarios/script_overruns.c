/* Scripts, which baton can't stop: runs that outlive their lock, and jobs that move from scripts to agents. */
#include "scenario.h"

#define FIRING      "'occurrence': '@firing', 'timetable': {'cron': '0 3 * * *', 'timezone': 'UTC'}"
#define ACQUIRE     "POST /locks/%s {'holder': '%s', 'ttl_ms': 3600000, %s}"
#define NOTIFY      "notify --webhook-file webhook"
#define JOB(name_)  "{job: " name_ ", " NIGHTLY ", shell: work 1s}, "
#define JOBS(jobs_) "jobs: [" jobs_ "{job: other, " MANUAL ", shell: work 1s}]"

/* Acquires the job's lock for an hour, as host a. Returns the token. */
static json_int_t acquire(const char *job, const char *fields)
{
    return json_integer_value(json_object_get(http(ACQUIRE, job, "a", fields), "token"));
}

static void release(const char *job, json_int_t token, const char *query, unsigned status)
{
    expect_int(http_status("DELETE /locks/%s?token=%lld&%s", job, token, query), status);
}

static const char *cause_of(const char *job)
{
    return json_text(json_object_get(http("GET /status/%s", job), "cause"), "text");
}

static json_t *notes(void)
{
    return json_object_get(http("GET /status"), "notes");
}

static json_int_t minutes_of(const json_t *object, const char *key)
{
    return (json_integer_value(json_object_get(object, key)) + MINUTE_MS / 2) / MINUTE_MS;
}

/* ---- runs that outlive their lock ---- */

SCENARIO(a_late_report_gives_the_real_duration_until_the_next_night)
{
    http("PUT /schedules/backup {'estimated_duration_ms': 3000000}");
    baton_start("alerts", NOTIFY);
    advance_to("03:00:01");
    json_int_t token = acquire("backup", FIRING);
    advance_to("03:20");
    node_kill(0);
    advance_to("03:40");
    node_start(0);
    advance_to("06:00:01");
    release("backup", token, "outcome=succeeded", 409);
    node_kill(0);
    node_start(0);
    advance_to("06:10");
    expect_firing("backup", "03:00", "{'state': 'succeeded', 'outlived_lock': true}");
    expect_contains(baton_ok("history backup"), "up to 3h");
    expect_contains(baton_ok("history backup"), "outlived lock");
    expect_contains(baton_ok("runs backup"), "up to 3h");
    expect_int(minutes_of(http("GET /schedules/backup"), "duration_p99_ms"), 180);
    expect_int(minutes_of(http("GET /status/backup"), "usual_duration_ms"), 180);
    expect_json(notes(), "[{'name': 'backup', 'code': 'outlived_lock', 'host': 'a'}]");

    advance_to("03:00:01+1d");
    release("backup", acquire("backup", FIRING), "outcome=succeeded", 200);
    advance_by(10 * MINUTE_MS);
    baton_ok("status --strict");
    expect_text(webhook_changes(), "baton unreachable, baton ok, backup failing, backup ok");
}

SCENARIO(a_late_failure_and_a_late_turn_have_outlived_their_lock_too)
{
    advance_to("03:00:01");
    json_int_t bare = acquire("bare", "'release': true");
    json_int_t turn = acquire("patch@a", "'constraints': {'job': 'patch'}, " FIRING);
    advance_by(2 * HOUR_MS);
    release("bare", bare, "outcome=failed&exit_code=3", 409);
    release("patch@a", turn, "outcome=succeeded", 409);
    expect_contains(baton_ok("history bare"), "up to 2h");
    expect_lacks(cause_of("bare"), "may still be running");
    expect_contains(baton_ok("report patch"), "outlived its lock");
    expect_int(json_array_size(notes()), 2);
}

SCENARIO(a_late_report_of_a_confirmed_grant_is_no_overrun)
{
    json_int_t token = acquire("backup", "'provisional': true");
    http("POST /locks/backup/renew {'token': %lld}", token);
    advance_by(2 * HOUR_MS);
    expect_lacks(cause_of("backup"), "may still be running");
    release("backup", token, "outcome=succeeded", 409);
    expect_lacks(baton_ok("history backup"), "up to");
    baton_ok("status --strict");
}

/* ---- advice ---- */

SCENARIO(no_trigger_is_advised_until_an_expired_script_has_reported)
{
    agent_start("c", "jobs: [{job: upload, " NIGHTLY ", window: 10m, after: backup, shell: work 1m}]");
    advance_to("03:00:01");
    json_int_t token = acquire("backup", FIRING);
    advance_to("04:10");
    expect_contains(cause_of("backup"), "may still be running");
    expect_json(http("GET /status"), "{'problems': [{'next': ['baton history backup']}]}");
    expect_json(http("GET /status/upload"), "{'next_commands': ['baton status backup']}");
    baton_ok("pause backup --for 10m");
    advance_to("04:30");
    expect_json(http("GET /status/backup"), "{'next_commands': ['baton history backup']}");
    release("backup", token, "outcome=failed", 409);
    expect_json(http("GET /status/backup"), "{'next_commands': ['baton trigger backup --seen 0']}");
}

SCENARIO(a_later_miss_does_not_hide_a_script_that_may_still_run)
{
    advance_to("03:00:01");
    acquire("backup", "'timetable': {'cron': '0 */2 * * *', 'window_ms': 5400000}");
    advance_to("05:40");
    expect_json(http("GET /status/backup"),
                "{'cause': {'code': 'nobody_asked'}, 'next_commands': ['baton history backup']}");
    expect_contains(cause_of("backup"), "An earlier run has lost its lock, and may still be going");
}

SCENARIO(nothing_claims_that_a_stop_kills_a_script)
{
    http("PUT /schedules/backup {'estimated_duration_ms': 60000}");
    advance_to("03:00:01");
    acquire("backup", FIRING);
    advance_to("03:10");
    expect_contains(output_of(baton("status")), "stuck");
    expect_lacks(output_of(baton("status")), "kill");
    expect_contains(errors_of(baton("stop backup")), "a script keeps running");
    advance_to("04:10");
    expect_contains(cause_of("backup"), "may still be running");
    expect_json(http("GET /status/backup"), "{'next_commands': ['baton history backup']}");
}

/* ---- from scripts to agents ---- */

SCENARIO(a_job_that_agents_took_over_is_removed_unless_a_script_has_asked_since)
{
    baton_start("alerts", NOTIFY);
    advance_to("03:00:01");
    release("moved", acquire("moved", FIRING), "outcome=succeeded", 200);
    release("shared", acquire("shared", FIRING), "outcome=succeeded", 200);
    struct agent *agent = agent_start("c", JOBS(JOB("moved") JOB("shared")));
    advance_to("03:10");
    expect_int(http_status(ACQUIRE, "shared", "a", FIRING), 409);
    agent_stop(agent);
    node_kill(0);
    node_start(0);
    agent_launch(agent);
    advance_to("03:20");
    agent_reload(agent, JOBS(""));
    advance_to("03:30");
    expect_json(notes(), "[{'name': 'moved', 'code': 'job_removed'}]");
    expect_json(http("GET /status/shared"), "{'state': 'ok', 'source': null}");

    advance_to("03:00:01+1d");
    release("shared", acquire("shared", FIRING), "outcome=succeeded", 200);
    advance_to("04:00+1d");
    baton_ok("status");
    expect_text(webhook_changes(), "moved deleted");
}

/* A script can ask for `@firing` without sending a timetable, and then leaves no declaration. */
SCENARIO(a_timetable_that_only_an_admin_set_outlasts_the_agents)
{
    http("PUT /schedules/backup/timetable {'cron': '0 3 * * *', 'timezone': 'UTC'}");
    struct agent *agent = agent_start("c", JOBS(JOB("backup")));
    advance_by(MINUTE_MS);
    agent_reload(agent, JOBS(""));
    advance_to("03:00:01");
    expect_int(http_status(ACQUIRE, "backup", "a", "'occurrence': '@firing'"), 201);
}
