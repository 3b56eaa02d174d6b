/* The keys `stage`, `max_failures` and `parallel` in percent, under agents and under `baton run`. */
#include "scenario.h"

#define PATCH(keys) "jobs: [{job: patch, " NIGHTLY ", window: 4h, hosts: each, " keys "}]"
#define BY_COMMAND  PATCH("stage: is-stage, shell: work 5m")
#define RUN_PATCH   "run patch --cron '0 3 * * *' --window 4h --each-host --stage is-stage -- work 5m"

static const char *const hosts[] = {"a", "b", "c", "d"};

/* Sets what each host's stage command prints. `stages` has one digit for each host, beginning with a. */
static void set_stages(const char *stages)
{
    for (int i = 0; stages[i] != 0; i++) {
        program_print(hosts[i], "is-stage", format("%c\n", stages[i]));
    }
}

static void start_agents(int count, const char *yaml)
{
    for (int i = 0; i < count; i++) {
        agent_start(hosts[i], yaml);
    }
}

SCENARIO(a_stage_that_changes_while_hosts_wait_is_obeyed)
{
    set_stages("213");
    start_agents(3, BY_COMMAND);
    advance_to("03:02");
    set_stages("312");
    advance_to("03:16");
    expect_runs("patch@b 03:00 on b at 03:00", "patch@c 03:00 on c at 03:05..03:05:05", "patch@a 03:00 on a next");
    expect_firing("patch@a", "03:00", "{'state': 'succeeded', 'attempts': 1}");
}

/* The revoked host has an attempt left, but doesn't ask again, and so never reports its stage for that round anew. It
 * also runs a trigger, so its attempt in the round is not its newest. */
SCENARIO(a_host_that_has_had_an_attempt_need_not_report_its_stage_again)
{
    set_stages("222");
    start_agents(3, PATCH("attempts: 2, on_error: continue, stage: is-stage, shell: work 5m"));
    advance_to("03:02");
    const char *first = attempts_of("patch@a")[0] != 0 ? "a" : attempts_of("patch@b")[0] != 0 ? "b" : "c";
    baton_ok("revoke patch@%s --reason test", first);
    advance_to("03:03");
    baton_ok("trigger patch@%s", first);
    set_stages("111");
    advance_to("03:30");
    expect_int(execution_count("work"), 4);
}

/* Hosts a and b wait for c to report its stage. That report arrives while another job has the group's slot. */
SCENARIO(the_host_that_reports_its_stage_last_does_not_overtake_in_a_full_group)
{
    set_stages("123");
    for (int i = 0; i < 3; i++) {
        program_install(hosts[i], "is-ready", i == 2 ? 20 * SECOND_MS : 0, 0);
    }
    start_agents(3,
                 "jobs: [{job: patch, cron: '0 3-5 * * *', window: 50m, hosts: each, group: ring, only_if: is-ready, "
                 "stage: is-stage, shell: work 5m}]");
    agent_start("d", "jobs: [{job: repair, cron: '55 4 * * *', group: ring, shell: work 10m}]");
    advance_to("03:30");
    set_stages("111");
    advance_to("05:30");
    expect_runs("patch@a 03:00 on a at 03:00..03:01", "patch@b 03:00 on b next", "patch@c 03:00 on c at 03:10..03:12",
                "patch@a 04:00 on a at 04:00..04:01", "patch@b 04:00 on b next", "patch@c 04:00 on c at 04:10..04:12",
                "repair 04:55 on d at 04:55", "patch@a 05:00 on a next", "patch@b 05:00 on b next",
                "patch@c 05:00 on c at 05:15..05:16");
}

SCENARIO(runs_obey_a_stage_that_changes_while_they_wait)
{
    set_stages("213");
    for (int i = 0; i < 3; i++) { /* a first request makes each participant known to the service */
        process_wait(baton_start(hosts[i], RUN_PATCH), SECOND_MS);
    }
    advance_to("03:00");
    struct process *runs[3];
    for (int i = 0; i < 3; i++) {
        runs[i] = baton_start(hosts[i], RUN_PATCH);
    }
    advance_to("03:02");
    set_stages("312");
    advance_to("03:16");
    expect_runs("patch@b 03:00 on b at 03:00", "patch@c 03:00 on c at 03:05..03:05:05", "patch@a 03:00 on a next");
    for (int i = 0; i < 3; i++) {
        expect_int(runs[i]->exit_code, 0);
        expect_text(errors_of(runs[i]), "");
    }
}

SCENARIO(a_stage_is_determined_anew_after_a_pause)
{
    set_stages("12");
    start_agents(2, BY_COMMAND);
    pause_job("patch");
    advance_to("03:10");
    expect_int(execution_count("is-stage"), 2);
    set_stages("21");
    resume_job("patch");
    advance_to("03:21");
    expect_runs("patch@b 03:00 on b at 03:10..03:10:15", "patch@a 03:00 on a next");
}

#define WITHOUT_WINDOW(keys) "jobs: [{job: patch, " NIGHTLY ", hosts: each, shell: work 5m, " keys "}]"

/* The canary has sent its stage only in the job's first round, which was paused. */
SCENARIO(an_absent_canary_whose_only_requests_were_refused_holds_back_later_stages)
{
    static const char yaml[] = PATCH("on_error: continue, stage: is-stage, shell: work 5m");
    set_stages("12");
    struct agent *canary = agent_start("a", yaml);
    agent_start("b", yaml);
    pause_job("patch");
    advance_to("03:05");
    agent_stop(canary);
    resume_job("patch");
    advance_to("03:20");
    expect_int(execution_count("work"), 0);
    agent_launch(canary);
    advance_to("03:40");
    expect_runs("patch@a 03:00 on a at 03:20..03:21", "patch@b 03:00 on b next");
}

SCENARIO(a_host_that_a_pause_has_cost_its_turn_holds_no_stage_afterwards)
{
    set_stages("0123");
    agent_start("a", WITHOUT_WINDOW("stage: 0"));
    agent_start("b", WITHOUT_WINDOW("stage: is-stage"));
    agent_start("c", WITHOUT_WINDOW("stage: 2"));
    agent_start("d", WITHOUT_WINDOW("stage: 3"));
    pause_job("patch@a");
    pause_job("patch@b");
    advance_to("03:02");
    resume_job("patch@a");
    resume_job("patch@b");
    advance_to("03:11");
    expect_runs("patch@c 03:00 on c at 03:00..03:00:06", "patch@d 03:00 on d next");
    expect_firing("patch@a", "03:00", "{'state': 'missed', 'reason': 'frozen'}");
    expect_json(http("GET /status/patch"), "{'round': {'succeeded': 2, 'skipped': 2, 'waiting': 0}}");
    baton_ok("trigger patch --remaining");
    advance_to("03:22");
    expect_text(attempts_of("patch@a"), "a succeeded");
    expect_text(attempts_of("patch@b"), "b succeeded");
}

SCENARIO(a_host_that_a_drain_has_cost_its_turn_holds_no_stage_afterwards)
{
    agent_start("a", WITHOUT_WINDOW("stage: 0"));
    agent_start("b", WITHOUT_WINDOW("stage: 1, only_if: is-healthy"));
    agent_start("c", WITHOUT_WINDOW("stage: 2"));
    program_install("b", "is-healthy", 0, 1);
    baton_ok("drain a");
    advance_to("04:01");
    baton_ok("undrain a");
    advance_to("04:02:10");
    program_install("b", "is-healthy", 0, 0);
    advance_to("04:14");
    expect_runs("patch@b 03:00 on b at 04:02:30..04:02:40", "patch@c 03:00 on c next");
    expect_firing("patch@a", "03:00", "{'state': 'missed', 'reason': 'drained'}");
}

SCENARIO(a_run_that_a_pause_has_cost_its_turn_holds_no_stage_afterwards)
{
    const char *line = "run patch --cron '0 3 * * *' --each-host --stage 0 -- work 5m";
    pause_job("patch@a");
    process_wait(baton_start("a", "%s", line), SECOND_MS); /* makes this participant known to the service */
    agent_start("b", WITHOUT_WINDOW("stage: 1"));
    agent_start("c", WITHOUT_WINDOW("stage: 2"));
    advance_to("03:00");
    struct process *run = baton_start("a", "%s", line);
    advance_to("03:02");
    expect_exit(run, 0, "03:00");
    expect_json(status_file_of(run), "{'code': 'frozen'}");
    resume_job("patch@a");
    advance_to("03:11");
    expect_runs("patch@b 03:00 on b at 03:00..03:00:06", "patch@c 03:00 on c next");
}

SCENARIO(a_host_with_a_stage_takes_its_turn_after_a_cool_down)
{
    agent_start("a", "jobs: [{job: patch, " NIGHTLY ", hosts: each, stage: 0, shell: work 1s}]");
    agent_start("b", "jobs: [{job: patch, " NIGHTLY ", hosts: each, stage: 1, shell: work 1s}]");
    baton_ok("schedule set patch --min-hold 30m");
    advance_to("02:59");
    trigger_job("patch@a");
    advance_to("03:45");
    expect_text(attempts_of("patch@a"), "a succeeded, a succeeded");
    expect_text(attempts_of("patch@b"), "b succeeded");
    expect_time(execution("work", 1)->started_ms, "03:29..03:29:10");
}

SCENARIO(a_turn_that_a_cool_down_has_cost_a_host_without_a_stage_is_lost_at_once)
{
    agent_start("a", "jobs: [{job: patch, " NIGHTLY ", hosts: each, shell: work 1s}]");
    baton_ok("schedule set patch --min-hold 30m");
    advance_to("02:59");
    trigger_job("patch@a");
    advance_to("03:02");
    expect_json(http("GET /status/patch"), "{'state': 'failing', 'cause': {'code': 'cooling_down'}}");
    advance_to("03:45");
    expect_int(execution_count("work"), 1);
}

SCENARIO(a_run_that_asks_again_after_a_pause_is_waited_for_again)
{
    const char *line = "run patch --cron '0 3 * * *' --each-host --stage 1 --only-if is-healthy -- work 5m";
    agent_start("a", WITHOUT_WINDOW("stage: 0"));
    agent_start("c", WITHOUT_WINDOW("stage: 2"));
    program_install("b", "is-healthy", 0, 0);
    pause_job("patch@b");
    advance_to("03:00");
    process_wait(baton_start("b", "%s", line), SECOND_MS);
    advance_to("03:02");
    resume_job("patch@b");
    program_install("b", "is-healthy", 0, 1);
    baton_start("b", "%s", line);
    advance_to("03:10");
    expect_runs("patch@a 03:00 on a at 03:00");
}

SCENARIO(a_skip_that_meets_a_pause_or_an_outage_holds_no_stage_afterwards)
{
    agent_start("a", PATCH("stage: 0, skip_if: 'true', shell: work 5m"));
    agent_start("b", PATCH("stage: 0, skip_if: 'true', on_error: continue, shell: work 5m"));
    agent_start("c", PATCH("stage: 1, shell: work 5m"));
    pause_job("patch@a");
    proxy_refuse("patch@b", 503, "{}");
    advance_to("03:02");
    resume_job("patch@a");
    expect_no_runs();
    proxy_pass();
    advance_to("03:08");
    expect_runs("patch@c 03:00 on c at 03:02..03:02:40");
}

SCENARIO(a_host_that_declines_still_reports_its_stage)
{
    set_stages("123");
    program_install(EVERY_HOST, "is-healthy", 0, 0);
    program_install("b", "is-healthy", 0, 1);
    start_agents(3, PATCH("stage: is-stage, only_if: is-healthy, shell: work 5m"));
    advance_to("03:10:10");
    program_install("b", "is-healthy", 0, 0);
    advance_to("03:21");
    expect_runs("patch@a 03:00 on a at 03:00", "patch@b 03:00 on b at 03:10:30", "patch@c 03:00 on c next");
}

SCENARIO(a_host_at_its_limit_still_reports_its_stage)
{
    set_stages("12");
    agent_start("a", BY_COMMAND);
    agent_start("b", "limits: {heavy: 1}\ndefaults: {limit: heavy}\n"
                     "jobs: [{job: dump, cron: '59 2 * * *', shell: work 20m},\n"
                     "  {job: patch, " NIGHTLY ", window: 4h, hosts: each, stage: is-stage, shell: work 5m}]");
    advance_to("03:25");
    expect_runs("dump 02:59 on b at 02:59", "patch@a 03:00 on a at 03:00", "patch@b 03:00 on b at 03:19");
}

SCENARIO(a_broken_stage_command_holds_the_round_and_its_output_stays_on_the_host)
{
    static const char *const outputs[] = {"", "secret\n", "-1\n", "1 2\n", "1\n2\n", "1.0\n", "1000001\n"};
    set_stages("1");
    agent_start("a", BY_COMMAND);
    struct agent *broken = agent_start("b", BY_COMMAND);
    advance_to("02:59:45");
    for (size_t i = 0; i < _Countof(outputs); i++) {
        program_print("b", "is-stage", outputs[i]);
        advance_by(30 * SECOND_MS);
        expect_firing("patch@b", "03:00",
                      "{'pending_reason': 'declined', 'message': 'stage must print one whole number from 0 to 1000000, "
                      "and nothing else'}");
    }
    program_install("b", "is-stage", 0, 2);
    advance_by(30 * SECOND_MS);
    expect_contains(warnings_of(broken), "stage exited with 2");
    program_install("b", "is-stage", HOUR_MS, 0);
    advance_by(MINUTE_MS);
    expect_contains(warnings_of(broken), "stage timed out after 30 s");
    expect_lacks(log_of(broken), "secret");
    expect_no_runs();
    program_print("b", "is-stage", " 0 \r\n");
    advance_to("03:17");
    expect_runs("patch@b 03:00 on b at 03:05..03:06", "patch@a 03:00 on a next");
}

SCENARIO(a_broken_stage_command_is_a_problem_until_it_is_repaired)
{
    set_stages("12");
    program_install(EVERY_HOST, "is-healthy", 0, 1);
    start_agents(2, PATCH("stage: is-stage, only_if: is-healthy, shell: work 5m"));
    advance_to("03:01:10");
    expect_int(baton("status")->exit_code, 0);
    program_install("b", "is-stage", 0, 2);
    advance_to("03:02:10");
    const struct process *status = baton("status");
    expect_int(status->exit_code, 1);
    expect_contains(output_of(status), "on b cannot start because its stage command fails.");
    expect_contains(output_of(status), "\tstage exited with 2\tbaton firings patch@b\n");
    set_stages("12");
    advance_to("03:03:10");
    expect_int(baton("status")->exit_code, 0);
    program_install(EVERY_HOST, "is-healthy", 0, 0);
    program_print("a", "is-stage", "\n");
    advance_to("03:04:10");
    status = baton("status");
    expect_contains(output_of(status), "on a cannot start because its stage command fails.");
    expect_contains(output_of(status), "stage must print one whole number");
    baton_ok("drain a");
    expect_int(baton("status")->exit_code, 0);
    baton_ok("undrain a");
    set_stages("12");
    advance_to("03:20");
    expect_int(execution_count("work"), 2);
    expect_int(baton("status")->exit_code, 0);
}

SCENARIO(a_trigger_of_one_host_needs_no_stage)
{
    program_install("a", "is-stage", 0, 2);
    agent_start("a", BY_COMMAND);
    advance_by(10 * SECOND_MS);
    baton_ok("trigger patch@a");
    advance_by(6 * MINUTE_MS);
    expect_text(attempts_of("patch@a"), "a succeeded");
}

SCENARIO(a_reload_changes_the_stage_of_a_waiting_host)
{
    agent_start("a", PATCH("stage: 0, shell: work 5m"));
    struct agent *second = agent_start("b", PATCH("stage: 1, shell: work 5m"));
    struct agent *third = agent_start("c", PATCH("stage: 2, shell: work 5m"));
    agent_start("d", PATCH("stage: 3, shell: work 5m"));
    advance_to("03:02");
    agent_reload(second, PATCH("stage: 5, shell: work 5m"));
    set_stages("004");
    agent_reload(third, BY_COMMAND);
    advance_to("03:21");
    expect_runs("patch@a 03:00 on a at 03:00", "patch@d 03:00 on d next", "patch@c 03:00 on c next",
                "patch@b 03:00 on b next");
}

SCENARIO(percentages_set_the_slots_and_the_tolerated_failures)
{
    start_agents(4, PATCH("parallel: 50%, max_failures: 25%, shell: fail 5m"));
    advance_to("03:04");
    expect_int(execution_count("fail"), 2);
    expect_json(timetable_of("patch@a"),
                "{'constraints': {'parallel': '50%', 'max_failures': '25%', 'on_error': 'stop'}}");
}

SCENARIO(the_round_goes_on_until_more_than_max_failures_hosts_have_failed)
{
    start_agents(4, PATCH("max_failures: 1, shell: fail 5m"));
    advance_to("04:00");
    expect_int(execution_count("fail"), 2);
}
