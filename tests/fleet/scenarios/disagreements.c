/* A job's hosts have different times, or several lines: when the job runs, and what status says. random_moves.c has
 * random histories. */
#include <sys/param.h>

#include "scenario.h"

#define AT_1            "'cron': '0 1 * * *'"
#define AT_3            "'cron': '0 3 * * *'"
#define AT_5            "'cron': '0 5 * * *'"
#define HOURLY          "'cron': '0 * * * *'"
#define AT_MINUTE(list) "'cron': '" list " * * * *'"
#define JOB(cron)       "jobs: [{job: job, cron: '" cron "', shell: work 1m}]"

#define DISAGREEMENT "{'state': 'failing', 'cause': {'code': 'timetable_outdated', 'holder': null}}"

/* Requests the current firing as a script does. Returns the request's status. */
static unsigned ask(const char *holder, const char *timetable)
{
    return http_status(
        "POST /locks/job {'holder': '%s', 'ttl_ms': 3600000, 'occurrence': '@firing', 'timetable': {%s}}", holder,
        timetable);
}

static void release(const char *outcome)
{
    const json_t *grant = json_array_get(json_object_get(lock_of("job"), "holders"), 0);
    peer_release("job", json_integer_value(json_object_get(grant, "token")), outcome);
}

/* Asks a second after `time`, and reports a success if the firing is granted. */
static unsigned run_at(const char *time, const char *holder, const char *timetable)
{
    advance_by(MAX(time_ms(time) + SECOND_MS - os_now_ms(), 0));
    unsigned status = ask(holder, timetable);
    if (status == 201) {
        release("succeeded");
    }
    return status;
}

static const struct process *baton_run_at(const char *time, const char *holder, const char *cron)
{
    advance_to(time);
    return process_wait(baton_start(holder, "run job --cron '%s' --timezone UTC -- work 1s", cron), MINUTE_MS);
}

static const char *cause(const char *key)
{
    return json_text(json_object_get(http("GET /status/job"), "cause"), key);
}

/* Host a has minute 0 and host b minute 10. Plays two hours, at the end of which that is a problem. */
static void disagree_until_0410(void)
{
    expect_int(run_at("03:00", "a", HOURLY), 201);
    expect_int(run_at("03:10", "b", AT_MINUTE("10")), 201);
    expect_int(run_at("04:00", "a", HOURLY), 201);
    expect_json(http("GET /status/job"), "{'state': 'ok'}");
    expect_int(run_at("04:10", "b", AT_MINUTE("10")), 201);
    expect_json(http("GET /status/job"), DISAGREEMENT);
}

/* ---- notes ---- */

SCENARIO(the_note_names_the_hosts_with_the_old_time_even_if_they_are_the_majority)
{
    struct agent *moved = agent_start("a", JOB("0 3 * * *"));
    agent_start("b", JOB("0 3 * * *"));
    agent_start("c", JOB("0 3 * * *"));
    advance_to("03:10");
    agent_reload(moved, JOB("0 5 * * *"));
    advance_by(MINUTE_MS);
    expect_json(http("GET /status/job"), "{'notes': [{'code': 'timetables_differ', 'hosts': ['b', 'c']}]}");
}

SCENARIO(the_note_says_so_if_a_differing_declaration_names_no_host)
{
    expect_int(run_at("03:00", "a", AT_3), 201);
    baton_ok("schedule set job --cron '0 5 * * *' --timezone UTC");
    expect_int(run_at("03:00+1d", "a", AT_3), 201);
    expect_contains(baton_ok("status job"), "constraint that was declared without a host differs");
}

/* ---- the job runs at every time that a host has ---- */

SCENARIO_WITH_NODES(both_times_run_whatever_their_hosts_are_called, 3)
{
    disagree_until_0410();
    node_kill(cluster_leader());
    expect_int(run_at("05:00", "c", HOURLY), 201);
    expect_int(run_at("05:10", "d", AT_MINUTE("10")), 201);
    expect_int(run_at("05:10", "a", AT_MINUTE("10")), 409);
    expect_json(http("GET /status/job"), DISAGREEMENT);
}

SCENARIO(runs_at_different_times_do_not_overlap)
{
    disagree_until_0410();
    advance_to("05:00:01");
    expect_int(ask("a", HOURLY), 201);
    expect_int(run_at("05:10", "b", AT_MINUTE("10")), 409);
    release("succeeded");
    expect_int(run_at("05:10", "b", AT_MINUTE("10")), 201);
}

SCENARIO(one_run_of_a_stray_is_no_problem)
{
    expect_int(run_at("03:10", "b", AT_MINUTE("10")), 201);
    expect_int(run_at("04:00", "stray", HOURLY), 201);
    expect_int(run_at("04:10", "b", AT_MINUTE("10")), 201);
    expect_int(run_at("05:10", "b", AT_MINUTE("10")), 201);
    expect_json(http("GET /status/job"), "{'state': 'ok'}");
}

SCENARIO(a_firing_that_both_timetables_have_runs_once)
{
    expect_int(run_at("03:00", "a", HOURLY), 201);
    expect_int(run_at("03:10", "b", AT_MINUTE("0,10")), 201);
    expect_int(run_at("04:00", "a", HOURLY), 201);
    expect_int(run_at("05:00", "b", AT_MINUTE("0,10")), 201);
    expect_int(run_at("05:00", "a", HOURLY), 409);
}

SCENARIO(an_acquire_brings_its_times_into_force_even_without_replace_but_a_put_does_not)
{
    expect_int(run_at("03:00", "a", HOURLY), 201);
    http("PUT /schedules/job/timetable {'holder': 'b', " AT_MINUTE("10") ", 'replace': false}");
    expect_json(timetable_of("job"), "{" HOURLY "}");
    expect_int(run_at("03:10", "b", AT_MINUTE("10") ", 'replace': false"), 201);
    expect_json(timetable_of("job"), "{" AT_MINUTE("10") "}");
}

SCENARIO(a_script_that_sleeps_first_gets_the_first_firing_of_its_new_time)
{
    expect_int(run_at("03:40", "a", AT_3), 201);
    expect_int(run_at("01:40+1d", "a", AT_1), 201);
    expect_int(run_at("01:40+1d", "b", AT_1), 409);
    expect_firing("job", "01:00+1d", "{'state': 'succeeded'}");
    expect_int(run_at("01:40+1d", "a", "'cron': '50 0 * * *'"), 409); /* the job has run since */
}

SCENARIO(the_turns_of_a_rolling_job_run_at_each_hosts_own_time)
{
    agent_start("a", "jobs: [{job: job, hosts: each, cron: '0 * * * *', shell: work 1m}]");
    agent_start("b", "jobs: [{job: job, hosts: each, cron: '10 * * * *', shell: work 1m}]");
    advance_to("05:15");
    expect_int(execution_count("work"), 6);
}

/* ---- several lines on each host ---- */

#define HALF_PAST AT_MINUTE("30")
#define BOTH      "'cron': '0 * * * *; 30 * * * *'"

/* Hosts a and b both start a line, and one of them runs the job. */
static void both_start(const char *time, const char *timetable)
{
    expect_int(run_at(time, "a", timetable), 201);
    expect_int(run_at(time, "b", timetable), 409);
}

/* Plays two hours of a job that is due on the hour and, by the timetable `second`, at half past. */
static void play_two_lines(const char *second)
{
    for (int hour = 3; hour <= 4; hour++) {
        both_start(format("0%d:00", hour), HOURLY);
        expect_json(http("GET /status/job"), "{'state': 'ok', 'notes': []}");
        both_start(format("0%d:30", hour), second);
    }
}

SCENARIO(two_lines_are_ok_and_a_note_gives_their_list)
{
    play_two_lines(HALF_PAST);
    expect_json(http("GET /status/job"), "{'state': 'ok'}");
    expect_json(http("GET /status"), "{'notes': [{'name': 'job', 'code': 'two_lines'}]}");
    expect_contains(baton_ok("status job"), "--cron '0 * * * *; 30 * * * *' --timezone UTC");

    both_start("05:00", BOTH);
    both_start("05:30", BOTH);
    expect_json(http("GET /status/job"), "{'state': 'ok', 'notes': []}");
}

SCENARIO(two_lines_in_different_zones_are_a_problem)
{
    play_two_lines(HOURLY ", 'timezone': 'Asia/Kolkata'");
    expect_json(http("GET /status/job"), DISAGREEMENT);
    expect_int(count_of(cause("text"), "* * *; "), 0); /* a list has only one zone */
}

SCENARIO(two_lines_are_a_problem_once_one_is_enforced)
{
    play_two_lines(HALF_PAST);
    baton_ok("schedule set job --cron '30 * * * *' --timezone UTC --enforced");
    expect_json(http("GET /status/job"), DISAGREEMENT);
}

SCENARIO(two_lines_are_a_problem_once_each_host_keeps_only_one)
{
    play_two_lines(HALF_PAST);
    for (int hour = 5; hour <= 6; hour++) {
        expect_int(run_at(format("0%d:00", hour), "a", HOURLY), 201);
        expect_int(run_at(format("0%d:30", hour), "b", HALF_PAST), 201);
    }
    expect_json(http("GET /status/job"), DISAGREEMENT);
}

SCENARIO(a_list_is_not_offered_as_a_part_of_another)
{
    for (int hour = 3; hour <= 5; hour++) {
        expect_int(run_at(format("0%d:00", hour), "a", BOTH), 201);
        expect_int(run_at(format("0%d:10", hour), "b", AT_MINUTE("10")), 201);
        expect_int(run_at(format("0%d:30", hour), "a", BOTH), 201);
    }
    expect_json(http("GET /status/job"), DISAGREEMENT);
    expect_int(count_of(cause("text"), "--cron '"), 0);
}

SCENARIO(two_lines_in_pods_all_run_and_are_a_problem)
{
    for (int hour = 3; hour <= 5; hour++) {
        expect_int(run_at(format("0%d:00", hour), format("first-%d", hour), HOURLY), 201);
        expect_int(run_at(format("0%d:30", hour), format("second-%d", hour), HALF_PAST), 201);
    }
    expect_json(http("GET /status/job"), DISAGREEMENT);
}

/* Each of these requests changes the timetable, two hours after its firing. */
SCENARIO(two_lines_that_sleep_for_hours_both_run_within_their_window)
{
    static const char *const lines[] = {"'cron': '0 3,11 * * *', 'window_ms': 10800000",
                                        "'cron': '0 7,15 * * *', 'window_ms': 10800000"};
    expect_int(run_at("05:00", "a", lines[0]), 201);
    expect_int(run_at("09:00", "a", lines[1]), 201);
    expect_int(run_at("13:00", "a", lines[0]), 201);
    expect_json(http("GET /status/job"), "{'state': 'ok'}");
    expect_int(run_at("18:01", "a", lines[1]), 409);
}

SCENARIO(three_lines_all_run_and_are_a_problem)
{
    for (int hour = 3; hour <= 5; hour++) {
        both_start(format("0%d:00", hour), HOURLY);
        both_start(format("0%d:10", hour), AT_MINUTE("10"));
        both_start(format("0%d:20", hour), AT_MINUTE("20"));
    }
    expect_json(http("GET /status/job"), DISAGREEMENT);
    expect_contains(cause("text"), "--cron '0 * * * *; 10 * * * *; 20 * * * *'");
}

/* Each host declares other times before its first line is due again, but has not moved. */
SCENARIO(seven_hosts_with_two_lines_of_their_own_are_a_problem_in_the_second_period)
{
    for (int hour = 3; hour <= 4; hour++) {
        for (int line = 0; line < 14; line++) {
            const char *timetable = format(AT_MINUTE("%d"), line);
            expect_int(run_at(format("0%d:%02d", hour, line), format("host-%d", line % 7), timetable), 201);
        }
    }
    expect_json(http("GET /status/job"), DISAGREEMENT);
    expect_int(count_of(cause("text"), "* * *; "), 0); /* a list of only the stored times would stop the other lines */
}

/* For that option, `baton run` sends its timetable in a PUT before it asks. If the PUT changed the times, a firing of
 * over a minute ago would no longer be due. */
SCENARIO(two_lines_with_expected_every_both_run_after_a_sleep)
{
    program_install("a", "task", MINUTE_MS, 0);
    for (int line = 0; line < 6; line++) {
        const int minute = line % 2 * 30;
        advance_to(format("0%d:%02d", 3 + line / 2, minute + 10));
        process_wait(baton_start("a", "run job --cron '%d * * * *' --timezone UTC --expected-every 2h -- task", minute),
                     2 * MINUTE_MS);
    }
    expect_int(execution_count("task"), 6);
}

/* ---- an enforced timetable ---- */

SCENARIO(an_enforced_timetable_refuses_other_times_unless_its_last_firing_was_not_granted)
{
    baton_ok("schedule set job --cron '10 * * * *' --timezone UTC --enforced");
    expect_int(baton_run_at("03:00", "old", "0 * * * *")->exit_code, 64);
    expect_int(baton_run_at("03:10", "new", "10 * * * *")->exit_code, 0);
    expect_int(baton_run_at("04:00", "old", "0 * * * *")->exit_code, 64);
    expect_int(baton_run_at("05:00", "old", "0 * * * *")->exit_code, 0); /* nobody asked at 04:10 */
    expect_int(baton_run_at("05:10", "new", "10 * * * *")->exit_code, 0);
    expect_int(baton_run_at("06:00", "old", "0 * * * *")->exit_code, 64);
    expect_runs("job 03:10 on new at 03:10", "job 05:00 on old at 05:00", "job 05:10 on new at 05:10");
    expect_json(timetable_of("job"), "{" AT_MINUTE("10") ", 'enforced': true}");
}

SCENARIO(a_refused_host_is_told_both_times_and_gets_a_trigger)
{
    baton_ok("schedule set job --cron '0 * * * *' --timezone UTC --enforced");
    expect_int(run_at("03:00", "a", HOURLY), 201);
    const char *errors = errors_of(baton_run_at("03:10", "b", "10 * * * *"));
    expect_contains(errors, "The enforced timetable is '0 * * * *' in UTC, but this host has '10 * * * *' in UTC.");
    const char *trigger = trigger_job("job");
    expect_int(run_at("03:11", "b", AT_MINUTE("10")), 201);
    expect_firing("job", trigger, "{'state': 'succeeded'}");
}

SCENARIO(a_job_whose_hosts_all_ignore_the_enforced_timetable_keeps_running)
{
    baton_ok("schedule set job --cron '58 2 * * *' --timezone UTC --enforced");
    advance_to("02:59:30");
    agent_start("a", "jobs: [{job: job, cron: '* * * * *', shell: work 1s}]");
    advance_to("08:00:30"); /* more runs than the ledger keeps */
    expect_int(execution_count("work"), 302);
}

SCENARIO(enforcing_the_later_time_stops_an_agent_that_is_due_first)
{
    agent_start("old", JOB("0 * * * *"));
    agent_start("new", JOB("10 * * * *"));
    advance_to("03:20");
    baton_ok("schedule set job --cron '10 * * * *' --timezone UTC --enforced");
    advance_to("05:20");
    expect_runs("job 03:00 on old at 03:00", "job 03:10 on new at 03:10", "job 04:10 on new at 04:10",
                "job 05:10 on new at 05:10");
}

SCENARIO(an_enforced_timetable_grants_the_firings_that_other_times_share_with_it)
{
    baton_ok("schedule set job --cron '0 * * * *' --timezone UTC --enforced");
    agent_start("a", JOB("0,30 * * * *"));
    advance_to("04:40");
    expect_runs("job 03:00 on a at 03:00", "job 04:00 on a at 04:00");
}

/* ---- the problem ---- */

SCENARIO(the_problem_names_both_times_and_outlasts_a_change_of_the_timetable)
{
    disagree_until_0410();
    expect_contains(cause("text"), "a has '0 * * * *' in UTC, and b has '10 * * * *' in UTC");
    expect_contains(cause("text"), "--cron '0 * * * *; 10 * * * *'");
    expect_contains(output_of(baton("status job")), "--enforced");
    baton_ok("schedule set job --cron '10 * * * *' --timezone UTC");
    expect_json(http("GET /status/job"), DISAGREEMENT);
    baton_ok("schedule set job --cron '40 * * * *' --timezone UTC");
    expect_json(http("GET /status/job"), DISAGREEMENT);
}

SCENARIO(the_problem_names_the_times_of_plain_hosts_beside_a_rolling_job)
{
    agent_start("c", "jobs: [{job: job, hosts: each, cron: '30 * * * *', shell: work 1m}]");
    for (int hour = 3; hour <= 4; hour++) {
        expect_int(run_at(format("0%d:00", hour), "a", HOURLY), 201);
        expect_int(run_at(format("0%d:10", hour), "b", AT_MINUTE("10")), 201);
    }
    expect_contains(cause("text"), "a has '0 * * * *' in UTC, and b has '10 * * * *' in UTC");
}

SCENARIO(the_problem_ends_when_one_side_stays_silent)
{
    disagree_until_0410();
    expect_int(run_at("05:00", "a", HOURLY), 201);
    advance_to("05:09:59");
    expect_json(http("GET /status/job"), DISAGREEMENT);
    advance_to("05:13");
    expect_json(http("GET /status/job"), "{'state': 'ok'}");
}

SCENARIO(the_problem_ends_when_all_hosts_of_one_side_have_withdrawn)
{
    disagree_until_0410();
    expect_int(run_at("04:10", "c", AT_MINUTE("10")), 409);
    http("DELETE /schedules/job/timetable?holder=b");
    expect_json(http("GET /status/job"), DISAGREEMENT);
    http("DELETE /schedules/job/timetable?holder=c");
    expect_json(http("GET /status/job"), "{'state': 'ok'}");
}

SCENARIO(the_problem_ends_when_all_hosts_of_one_side_declare_the_other_times)
{
    agent_start("a", JOB("0 * * * *"));
    struct agent *b = agent_start("b", JOB("10 * * * *"));
    struct agent *c = agent_start("c", JOB("10 * * * *"));
    advance_to("04:15");
    agent_reload(b, JOB("0 * * * *"));
    expect_json(http("GET /status/job"), DISAGREEMENT);
    agent_reload(c, JOB("0 * * * *"));
    expect_json(http("GET /status/job"), "{'state': 'ok'}");
}

SCENARIO(an_hourly_and_a_daily_line_on_different_hosts_are_a_problem)
{
    for (int hour = 3; hour <= 28; hour++) {
        const char *time = format("%02d:00%s", hour % 24, hour < 24 ? "" : "+1d");
        expect_int(run_at(time, format("hourly-%d", hour), HOURLY), 201);
        if (hour % 24 == 3) {
            expect_int(run_at(time, format("daily-%d", hour), AT_3), 409);
        }
        expect_json(http("GET /status/job"), hour < 27 ? "{'state': 'ok'}" : DISAGREEMENT);
    }
}

SCENARIO(two_spellings_of_the_same_times_are_no_problem)
{
    for (int hour = 3; hour <= 6; hour++) {
        expect_int(run_at(format("%02d:00", hour), "a", HOURLY), 201);
        expect_int(run_at(format("%02d:00", hour), "b", "'cron': '0 0-23 * * *'"), 409);
        expect_json(http("GET /status/job"), "{'state': 'ok'}");
    }
}

static void run_named_after_day(void)
{
    peer_release("job", peer_acquire("job", "'occurrence': '@day'"), "succeeded");
}

SCENARIO(a_host_that_names_its_firings_in_another_way_is_a_problem_in_the_second_period)
{
    expect_int(run_at("03:00", "a", AT_3), 201);
    run_named_after_day();
    expect_json(http("GET /status/job"), "{'state': 'ok'}");
    expect_int(run_at("03:00+1d", "a", AT_3), 201);
    run_named_after_day();
    expect_json(http("GET /status/job"), "{'state': 'failing', 'cause': {'code': 'runs_twice'}}");
    expect_int(run_at("03:00+2d", "a", AT_3), 201);
    expect_int(run_at("03:00+3d", "a", AT_3), 201);
    expect_json(http("GET /status/job"), "{'state': 'ok'}");
}

/* ---- agents ---- */

SCENARIO(a_job_moves_from_hourly_to_daily_while_an_old_agent_asks_once_more_and_dies)
{
    struct agent *moved = agent_start("moved", JOB("0 * * * *"));
    struct agent *old = agent_start("old", JOB("0 * * * *"));
    advance_to("04:30");
    agent_reload(moved, JOB("20 7 * * *"));
    advance_to("05:10");
    agent_kill(old);
    advance_to("07:25");
    expect_json(timetable_of("job"), "{'cron': '20 7 * * *'}");
    expect_json(http("GET /status/job"), "{'state': 'ok'}");
    advance_to("07:25+1d");
    expect_runs("job 03:00 on any at 03:00", "job 04:00 on any at 04:00", "job 05:00 on old at 05:00",
                "job 07:20 on moved at 07:20", "job 07:20+1d on moved at 07:20+1d");
    expect_json(http("GET /status/job"), "{'state': 'ok'}");
}

/* The agent of the timetable in force is off at 03:00, and a forgotten agent with a weekly time is up. */
static struct agent *miss_beside_a_forgotten_agent(const char *yaml)
{
    agent_start("forgotten", JOB("0 3 * * 0"));
    struct agent *agent = agent_start("a", yaml);
    advance_to("02:59+1d");
    agent_stop(agent);
    advance_to("03:05+1d");
    return agent;
}

SCENARIO(a_forgotten_agent_does_not_hide_a_missed_firing)
{
    agent_launch(miss_beside_a_forgotten_agent(JOB("0 3 * * *")));
    advance_to("03:30+1d");
    expect_json(http("GET /status/job"), "{'state': 'failing'}");
}

SCENARIO(a_forgotten_agent_does_not_prevent_a_catch_up)
{
    const char *yaml = "jobs: [{job: job, " NIGHTLY ", window: 5h, misfire: run, shell: work 1m}]";
    agent_launch(miss_beside_a_forgotten_agent(yaml));
    advance_to("03:30+1d");
    expect_runs("job 03:00 on a at 03:00", "job 03:00+1d on a at 03:05+1d..03:05:05+1d");
}

static void retry_after_schedule_set(const char *option)
{
    const char *yaml = "jobs: [{job: job, " NIGHTLY ", attempts: 2, shell: task}]";
    program_install("a", "task", 10 * MINUTE_MS, 3);
    program_install("b", "task", MINUTE_MS, 0);
    agent_start("a", yaml);
    advance_to("03:00:10");
    agent_start("b", yaml);
    advance_to("03:09:50");
    baton_ok("schedule set job --cron '0 5 * * *' --timezone UTC --attempts 2 %s", option);
    advance_to("03:15");
    expect_firing("job", "03:00", "{'state': 'succeeded', 'attempts': 2}");
    expect_int(execution_count("task"), 2);
    expect_json(timetable_of("job"), "{" AT_5 "}");
}

SCENARIO(a_standby_retries_just_after_a_move_and_does_not_undo_it)
{
    retry_after_schedule_set("");
}

SCENARIO(a_standby_retries_just_after_an_enforced_move)
{
    retry_after_schedule_set("--enforced");
}

SCENARIO(three_agents_with_different_times_each_run_the_job)
{
    agent_start("a", JOB("0 * * * *"));
    agent_start("b", JOB("10 * * * *"));
    agent_start("c", JOB("20 * * * *"));
    advance_to("04:25");
    expect_runs("job 03:00 on a at 03:00", "job 03:10 on b at 03:10", "job 03:20 on c at 03:20",
                "job 04:00 on a at 04:00", "job 04:10 on b at 04:10", "job 04:20 on c at 04:20");
    expect_json(http("GET /status/job"), DISAGREEMENT);
}
