/* A job moves to another time, and some of its hosts keep the old one. */
#include "scenario.h"

#define AT_3         "'cron': '0 3 * * *'"
#define AT_5         "'cron': '0 5 * * *'"
#define JOB_AT(hour) "jobs: [{schedule: job, cron: '0 " hour " * * *', shell: work 1m}]"

/* Requests the current firing as a script does, and reports `outcome` if it is granted. Returns the request's status. */
static unsigned run_script_as(const char *holder, const char *timetable, const char *outcome)
{
    unsigned status =
        http_status("POST /locks/job {'holder': '%s', 'ttl_ms': 600000, 'occurrence': '@firing', 'timetable': {%s}}",
                    holder, timetable);
    if (status == 201) {
        const json_t *grant = json_array_get(json_object_get(lock_of("job"), "holders"), 0);
        http("DELETE /locks/job?token=%lld&outcome=%s", json_integer_value(json_object_get(grant, "token")), outcome);
    }
    return status;
}

static unsigned run_script(const char *holder, const char *timetable)
{
    return run_script_as(holder, timetable, "succeeded");
}

/* Ends at 03:00:01 on the day after the move, which host a has made. */
static void move_to_5(void)
{
    advance_to("03:00:01");
    expect_int(run_script("b", AT_3), 201);
    expect_int(run_script("a", AT_3), 409);
    advance_by(2 * HOUR_MS);
    expect_int(run_script("a", AT_5), 201);
    expect_json(http("GET /status/job"), "{'state': 'ok'}");
    advance_by(22 * HOUR_MS);
}

SCENARIO(the_note_names_the_hosts_with_the_old_time_even_if_they_are_the_majority)
{
    struct agent *moved = agent_start("a", JOB_AT("3"));
    agent_start("b", JOB_AT("3"));
    agent_start("c", JOB_AT("3"));
    advance_to("03:10");
    agent_reload(moved, JOB_AT("5"));
    advance_by(MINUTE_MS);
    expect_json(http("GET /status/job"), "{'notes': [{'code': 'timetables_differ', 'hosts': ['b', 'c']}]}");
}

SCENARIO(the_note_says_so_if_a_differing_declaration_names_no_host)
{
    advance_to("03:00:01");
    expect_int(run_script("a", AT_3), 201);
    baton_ok("schedule set job --cron '0 5 * * *' --timezone UTC");
    advance_by(24 * HOUR_MS);
    expect_int(run_script("a", AT_3), 201);
    expect_contains(baton_ok("status job"), "constraint that was declared without a host differs");
}

SCENARIO_WITH_NODES(a_script_with_the_old_time_is_refused_until_it_is_corrected, 3)
{
    move_to_5();
    expect_int(run_script("b", AT_3), 422);
    expect_int(run_script("b", AT_3), 422);
    expect_int(run_script("copy-of-b", AT_3), 422);
    http("DELETE /schedules/job/timetable?holder=copy-of-b");
    advance_by(2 * HOUR_MS);
    expect_int(run_script("a", AT_5), 201);
    expect_json(http("GET /status/job"),
                "{'state': 'failing', 'cause': {'code': 'timetable_outdated', 'holder': 'b'}}");
    expect_contains(output_of(baton("status")), "baton schedule get job");
    expect_int(run_script("b", AT_5), 409);
    expect_json(http("GET /status/job"), "{'state': 'ok'}");
}

SCENARIO(baton_run_names_both_timetables_and_a_way_out_that_works)
{
    static const char line[] = "run job --cron '0 3 * * *' --timezone UTC -- work 1m";
    move_to_5();
    const struct process *refused = process_wait(baton_start("b", "%s", line), MINUTE_MS);
    expect_int(refused->exit_code, 64);
    expect_contains(errors_of(refused), "* * *' in UTC) is outdated: the job now has '0 5 * * *' in UTC");
    const char *command = strstr(errors_of(refused), "schedule set");
    baton_ok("%.*s", (int)strcspn(command, "\n"), command);
    expect_int(process_wait(baton_start("b", "%s", line), 2 * MINUTE_MS)->exit_code, 0);
    expect_int(execution_count("work"), 1);
    advance_by(2 * HOUR_MS);
    expect_int(run_script("a", AT_5), 422);
}

SCENARIO(a_host_that_goes_back_to_the_old_time_makes_a_new_change)
{
    move_to_5();
    expect_int(run_script("b", AT_3), 422);
    expect_int(run_script("a", AT_3), 201);
    expect_int(run_script("b", AT_3), 409);
    expect_json(http("GET /status/job"), "{'state': 'ok'}");
}

SCENARIO(a_trial_holds_the_job_only_until_its_next_firing_is_15_minutes_old)
{
    move_to_5();
    advance_by(2 * HOUR_MS + 14 * MINUTE_MS);
    expect_int(run_script("b", AT_3), 422);
    advance_by(MINUTE_MS);
    expect_int(run_script("b", AT_3), 409);
    expect_json(timetable_of("job"), "{" AT_3 "}");
}

SCENARIO(a_script_that_sleeps_first_gets_the_first_firing_of_its_new_time)
{
    advance_to("03:40");
    expect_int(run_script("a", AT_3), 201);
    advance_to("01:40+1d");
    expect_int(run_script("a", "'cron': '0 1 * * *'"), 201);
    expect_int(run_script("b", "'cron': '0 1 * * *'"), 409);
    expect_firing("job", "01:00+1d", "{'state': 'succeeded'}");
    expect_int(run_script("a", "'cron': '50 0 * * *'"), 409); /* the job has run since */
}

SCENARIO(a_pause_an_outage_or_a_drain_does_not_undo_a_move)
{
    move_to_5();
    baton_ok("pause job --for 3h");
    advance_by(DAY_MS);
    expect_int(run_script("b", AT_3), 422);
    node_kill(0);
    advance_by(3 * HOUR_MS);
    node_start(0);
    advance_by(21 * HOUR_MS);
    expect_int(run_script("b", AT_3), 422);
    baton_ok("drain a --for 3h");
    advance_by(2 * HOUR_MS);
    expect_int(run_script("a", AT_5), 409);
    advance_by(22 * HOUR_MS);
    expect_int(run_script("b", AT_3), 422);
}

SCENARIO(a_trial_without_a_grant_holds_nothing)
{
    advance_to("03:00:01");
    expect_int(run_script("b", "'cron': '* * * * *'"), 201);
    advance_to("03:00:20");
    expect_int(run_script("laptop", AT_5), 409);
    advance_to("03:01:01");
    expect_int(run_script("b", "'cron': '* * * * *'"), 201);
}

SCENARIO(a_change_holds_although_the_old_host_gets_the_firings_that_both_have)
{
    advance_to("04:00:01");
    expect_int(run_script("b", "'cron': '0 * * * *'"), 201);
    advance_to("04:00:02");
    expect_int(run_script("a", "'cron': '0 */2 * * *'"), 409);
    advance_to("05:00:01");
    expect_int(run_script("b", "'cron': '0 * * * *'"), 422);
    advance_to("06:00:01");
    expect_int(run_script("b", "'cron': '0 * * * *'"), 201);
    expect_json(timetable_of("job"), "{'cron': '0 */2 * * *'}");
}

SCENARIO(an_outdated_host_gets_further_attempts_and_triggers)
{
    advance_to("03:00:01");
    expect_int(run_script_as("b", AT_3 ", 'max_attempts': 2", "failed"), 201);
    advance_to("03:10");
    baton_ok("schedule set job --cron '0 5 * * *' --timezone UTC --attempts 2");
    expect_int(run_script("b", AT_3 ", 'max_attempts': 2"), 201);
    expect_firing("job", "03:00", "{'state': 'succeeded', 'attempts': 2}");
    advance_to("05:00:01");
    expect_int(run_script("a", AT_5), 201);
    advance_by(22 * HOUR_MS);
    const char *trigger = trigger_job("job");
    expect_int(run_script("b", AT_3 ", 'max_attempts': 2"), 201);
    expect_firing("job", trigger, "{'state': 'succeeded'}");
    expect_int(run_script("b", AT_3 ", 'max_attempts': 2"), 422);
}

SCENARIO(a_change_that_first_comes_without_replace_is_still_a_change)
{
    move_to_5();
    http("PUT /schedules/job/timetable {'holder': 'a', 'cron': '0 7 * * *', 'replace': false}");
    http("PUT /schedules/job/timetable {'holder': 'a', 'cron': '0 7 * * *'}");
    expect_json(timetable_of("job"), "{'cron': '0 7 * * *'}");
}

SCENARIO(an_agent_with_the_old_time_logs_one_error_and_a_restart_does_not_help_it)
{
    struct agent *a = agent_start("a", JOB_AT("3"));
    struct agent *b = agent_start("b", JOB_AT("3"));
    agent_reload(a, JOB_AT("5"));
    agent_stop(b);
    agent_launch(b);
    agent_reload(b, JOB_AT("3"));
    expect_json(timetable_of("job"), "{" AT_5 "}");
    advance_to("04:00");
    expect_int(count_of(log_of(b), "acquiring the lock"), 1);
    expect_int(count_of(log_of(b), "level=error"), 1);
    expect_contains(log_of(b), "is outdated");
    advance_to("05:05");
    expect_runs("job 05:00 on a at 05:00");
    expect_json(http("GET /status/job"),
                "{'state': 'failing', 'cause': {'code': 'timetable_outdated', 'holder': 'b'}}");

    agent_reload(a, "jobs: []");
    advance_to("05:06");
    expect_json(timetable_of("job"), "{" AT_3 "}");
    expect_json(http("GET /status/job"), "{'state': 'ok'}");
}
