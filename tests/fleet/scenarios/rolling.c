/* Jobs that run on every host in turn, under agents and under `baton run`. */
#include <string.h>

#include "scenario.h"

#define RUN_EACH "run compact --cron '0 3 * * *' --each-host"

SCENARIO(agents_take_turns_and_a_restarted_one_resumes_the_round)
{
    const char *yaml = "jobs: [{schedule: compact, " NIGHTLY ", hosts: each, window: 1h, shell: work 20m}]";
    agent_start("db-1", yaml);
    advance_to("03:00:10");
    expect_json(lock_of("compact@db-1"), "{'holders': [{'ttl_ms': 60000}]}");
    struct agent *second = agent_start("db-2", yaml);
    advance_to("03:05");
    expect_firing("compact@db-2", "03:00", "{'pending_reason': 'group_full'}");
    expect_int(host("db-2")->started_processes, 1);
    agent_stop(second);
    advance_to("03:15");
    agent_launch(second);
    expect_json(health_of(second, "compact@db-2"), "{'standbys': 1}");
    advance_to("03:41");
    expect_runs("compact@db-1 03:00 on db-1 at 03:00", "compact@db-2 03:00 on db-2 next");
    expect_firing("compact@db-2", "03:00", "{'state': 'succeeded'}");
}

SCENARIO(a_host_that_runs_into_the_next_round_goes_last_in_it)
{
    const char *yaml = "jobs: [{schedule: compact, cron: '0 * * * *', hosts: each, shell: compact}]";
    program_install("db-1", "compact", 10 * MINUTE_MS, 0);
    program_install("db-2", "compact", HOUR_MS, 0);
    agent_start("db-1", yaml);
    advance_to("03:00:10");
    agent_start("db-2", yaml);
    advance_to("04:21");
    expect_runs("compact@db-1 03:00 on db-1 at 03:00", "compact@db-2 03:00 on db-2 next",
                "compact@db-1 04:00 on db-1 next", "compact@db-2 04:00 on db-2 next");
}

SCENARIO(a_host_that_runs_a_trigger_while_it_waits_goes_last)
{
    const char *yaml = "jobs: [{schedule: compact, " NIGHTLY ", hosts: each, shell: work 10m}]";
    agent_start("db-1", yaml);
    agent_start("db-2", yaml);
    advance_to("02:58");
    trigger_job("compact@db-1");
    advance_to("02:59");
    trigger_job("compact@db-2");
    advance_to("03:31");
    expect_runs("compact@db-1 trigger on db-1 at 02:58", "compact@db-2 trigger on db-2 next",
                "compact@db-1 03:00 on db-1 next", "compact@db-2 03:00 on db-2 next");
}

SCENARIO(a_failure_halts_the_other_agents_until_it_is_resumed)
{
    const char *yaml = "jobs: [{schedule: compact, " NIGHTLY ", hosts: each, success_codes: [0, 3], shell: compact}]";
    program_install("db-1", "compact", 5 * MINUTE_MS, 1);
    program_install("db-2", "compact", 5 * MINUTE_MS, 3);
    agent_start("db-1", yaml);
    advance_to("03:00:10");
    struct agent *second = agent_start("db-2", yaml);
    advance_to("03:15");
    expect_firing("compact@db-1", "03:00", "{'state': 'failed'}");
    expect_contains(log_of(second), "reason=halted");
    baton_ok("resume compact --halt");
    advance_to("03:21");
    expect_runs("compact@db-1 03:00 on db-1 at 03:00", "compact@db-2 03:00 on db-2 at 03:15..03:15:31");
    expect_firing("compact@db-2", "03:00", "{'state': 'succeeded'}");
}

SCENARIO(runs_take_turns_and_a_failure_halts_the_others)
{
    advance_to("03:00");
    struct process *first = baton_start("a", RUN_EACH " --window 4h -- fail 5m");
    advance_to("03:00:10");
    expect_json(lock_of("compact@a"), "{'holders': [{'ttl_ms': 60000}]}");
    struct process *second = baton_start("b", RUN_EACH " -- work 5m");
    advance_to("03:01");
    expect_json(lock_of("compact@b"), "{'waiting': 1}");
    advance_to("03:15");
    expect_exit(first, 3, "03:05");
    expect_firing("compact@b", "03:00", "{'pending_reason': 'halted'}");
    expect_json(http("GET /schedules/compact@b/runs"), "{'runs': []}");
    baton_ok("resume compact --halt");
    advance_to("03:21");
    expect_runs("compact@a 03:00 on a at 03:00", "compact@b 03:00 on b at 03:15..03:15:31");
    expect_exit(second, 0, "03:20..03:20:31");
    expect_text(errors_of(second), "");
}

SCENARIO(parallel_hosts_need_no_timetable)
{
    static const char *const hosts[] = {"a", "b", "c"};
    struct process *runs[3];
    for (int i = 0; i < 3; i++) {
        advance_to(format("03:0%d", i));
        runs[i] =
            baton_start(hosts[i], "run compact --each-host --parallel 2 --pause 2m --on-error continue -- fail 5m");
    }
    advance_to("03:03");
    expect_json(lock_of("compact@c"), "{'waiting': 1}");
    advance_to("03:13");
    expect_runs("compact@a - on a at 03:00", "compact@b - on b at 03:01", "compact@c - on c at 03:07");
    for (int i = 0; i < 3; i++) {
        expect_int(runs[i]->exit_code, 3);
        expect_text(errors_of(runs[i]), "");
    }
}

SCENARIO(a_host_that_fails_its_second_check_halts_nobody_and_checks_again_every_30_s)
{
    program_install("b", "is-healthy", 0, 0);
    advance_to("03:00");
    baton_start("a", RUN_EACH " -- work 5m");
    advance_to("03:00:10");
    struct process *waiter = baton_start("b", RUN_EACH " --only-if is-healthy -- work 1m");
    advance_to("03:01");
    expect_json(lock_of("compact@b"), "{'waiting': 1}");
    program_install("b", "is-healthy", 0, 1);
    advance_to("03:06");
    expect_firing("compact@b", "03:00", "{'pending_reason': 'declined', 'attempts': 0}");
    struct process *third = baton_start("c", RUN_EACH " -- work 1m");
    advance_to("03:10:15");
    program_install("b", "is-healthy", 0, 0);
    advance_to("03:12");
    expect_runs("compact@a 03:00 on a at 03:00", "compact@c 03:00 on c at 03:06", "compact@b 03:00 on b at 03:10:30");
    expect_exit(third, 0, "03:07");
    expect_text(errors_of(third), "");
    expect_exit(waiter, 0, "03:11:30");
}

SCENARIO(a_halt_during_the_second_check_keeps_the_command_from_starting)
{
    program_install("c", "is-healthy", 20 * SECOND_MS, 0);
    advance_to("03:00");
    baton_start("a", RUN_EACH " --parallel 2 -- work 5m");
    advance_to("03:00:10");
    struct process *failing = baton_start("b", RUN_EACH " --parallel 2 -- fail 5m");
    advance_to("03:00:20");
    baton_start("c", RUN_EACH " --parallel 2 --only-if is-healthy -- work 5m");
    advance_to("03:04");
    expect_json(lock_of("compact@c"), "{'waiting': 1}");
    int checks = execution_count("is-healthy");
    advance_to("03:10");
    expect_time(execution("is-healthy", checks)->started_ms, "03:05");
    expect_exit(failing, 3, "03:05:10");
    expect_runs("compact@a 03:00 on a at 03:00", "compact@b 03:00 on b at 03:00:10");
    expect_firing("compact@c", "03:00", "{'pending_reason': 'halted', 'attempts': 0}");
    expect_json(lock_of("compact@c"), "{'held': false}");
}

/* ---- the order of hosts ---- */

static const char *const five[] = {"a", "b", "c", "d", "e"};

/* Each window has room for only one host. Expects that the five hosts all run, in the same order twice. */
static void expect_rotation(void)
{
    expect_int(execution_count("work"), 10);
    for (int i = 0; i < 5; i++) {
        expect_text(execution("work", i + 5)->host, execution("work", i)->host);
        for (int earlier = 0; earlier < i; earlier++) {
            expect(strcmp(execution("work", i)->host, execution("work", earlier)->host) != 0);
        }
    }
}

SCENARIO(short_windows_reach_all_agents_in_spite_of_jitter_and_checks)
{
    for (int i = 0; i < 5; i++) {
        program_install(five[i], "is-healthy", i * 800, 0);
        agent_start(five[i], "jobs: [{job: repair, every: 20m, window: 10m, jitter: 5m, hosts: each, "
                             "only_if: is-healthy, shell: work 11m}]");
    }
    advance_to("06:19");
    expect_rotation();
}

SCENARIO(short_windows_reach_all_runs_in_spite_of_checks)
{
    advance_to("03:00");
    for (int round = 0; round < 10; round++) {
        for (int i = 0; i < 5; i++) {
            program_install(five[i], "is-healthy", i * 800, 0);
            baton_start(five[i], "run repair --every 20m --window 10m --each-host --only-if is-healthy -- work 11m");
        }
        advance_by(20 * MINUTE_MS);
    }
    expect_rotation();
}

/* ---- interruptions ---- */

#define WITHOUT_WINDOW "jobs: [{job: compact, " NIGHTLY ", hosts: each, only_if: 'true', shell: work 20m}]"

SCENARIO(a_host_that_is_drained_while_it_waits_keeps_its_turn)
{
    agent_start("a", WITHOUT_WINDOW);
    advance_to("03:00:10");
    agent_start("b", WITHOUT_WINDOW);
    struct process *run = baton_start("c", RUN_EACH " -- work 20m");
    advance_to("03:05");
    baton_ok("drain b");
    baton_ok("drain c");
    advance_to("05:00");
    baton_ok("undrain b");
    advance_to("06:00");
    baton_ok("undrain c");
    advance_to("06:21");
    expect_runs("compact@a 03:00 on a at 03:00", "compact@b 03:00 on b at 05:00..05:00:06",
                "compact@c 03:00 on c at 06:00..06:00:06");
    expect_int(run->exit_code, 0);
}

SCENARIO(a_turn_that_a_drain_has_cost_is_recorded_as_drained)
{
    const char *yaml = "jobs: [{job: compact, " NIGHTLY ", window: 1h, hosts: each, shell: work 20m}]";
    agent_start("a", yaml);
    advance_to("03:00:10");
    agent_start("b", yaml);
    advance_to("03:05");
    baton_ok("drain b");
    advance_to("04:05");
    baton_ok("undrain b");
    expect_firing("compact@b", "03:00", "{'state': 'missed', 'reason': 'drained'}");
    expect_int(baton("status")->exit_code, 0);
}

SCENARIO(without_a_window_a_firing_that_comes_due_during_a_drain_waits_for_an_hour)
{
    agent_start("a", WITHOUT_WINDOW);
    agent_start("b", WITHOUT_WINDOW);
    baton_ok("drain a");
    baton_ok("drain b");
    baton_ok("drain c");
    advance_to("03:00");
    struct process *run = baton_start("c", RUN_EACH " -- work 20m");
    advance_to("03:30");
    expect_exit(run, 0, "03:00");
    expect_firing("compact@b", "03:00", "{'pending_reason': 'drained'}");
    baton_ok("undrain a");
    advance_to("04:01");
    baton_ok("undrain b");
    advance_to("04:30");
    expect_runs("compact@a 03:00 on a at 03:30..03:30:06");
}

SCENARIO(without_a_window_a_host_waits_only_for_a_pause_that_began_after_the_firing_came_due)
{
    agent_start("a", "jobs: [{job: early, " NIGHTLY ", hosts: each, shell: work 1m},\n"
                     "  {job: late, " NIGHTLY ", hosts: each, on_error: continue, shell: work 1m}]");
    pause_job("early");
    advance_to("02:59:55");
    host("a")->is_cut_off = true;
    advance_to("03:01");
    pause_job("late");
    host("a")->is_cut_off = false;
    advance_to("03:30");
    resume_job("early");
    resume_job("late");
    advance_to("03:40");
    expect_runs("late@a 03:00 on a at 03:30..03:30:06");
}

SCENARIO(a_run_with_a_window_waits_out_an_outage_from_its_first_request)
{
    advance_to("03:00");
    host("a")->is_cut_off = host("b")->is_cut_off = true;
    struct process *patient = baton_start("a", RUN_EACH " --window 5h -- work 1m");
    struct process *other = baton_start("b", RUN_EACH " -- work 1m");
    advance_to("03:30");
    expect_exit(other, 125, "03:09:58..03:10:03");
    host("a")->is_cut_off = false;
    advance_to("03:32");
    expect_runs("compact@a 03:00 on a at 03:30..03:30:12");
    expect_int(patient->exit_code, 0);
}

SCENARIO(a_stopped_agent_halts_the_round_at_once_until_it_is_back)
{
    const char *yaml = "jobs: [{job: compact, " NIGHTLY ", hosts: each, shell: work 5m}]";
    struct agent *first = agent_start("a", yaml);
    advance_to("03:00:10");
    agent_start("b", yaml);
    agent_start("c", yaml);
    baton_ok("pause compact --for 1h");
    advance_to("03:06");
    agent_stop(first);
    resume_job("compact");
    advance_to("03:30");
    expect_firing("compact@b", "03:00", "{'pending_reason': 'halted'}");
    agent_launch(first);
    advance_to("03:41");
    expect_runs("compact@a 03:00 on a at 03:00", "compact@b 03:00 on b at 03:30..03:35:10",
                "compact@c 03:00 on c at 03:30..03:35:10");
}

SCENARIO(a_host_waits_while_it_reboots_for_another_job_and_then_joins_the_round)
{
    const char *yaml = "jobs: [{job: compact, " NIGHTLY ", hosts: each, shell: work 5m}]";
    struct agent *agent = agent_start("peer", yaml);
    json_int_t token = peer_acquire("patch@peer", "'constraints': {'job': 'patch', 'reboots': true}");
    http("POST /locks/patch@peer/renew {'token': %d, 'phase': 'rebooting'}", (int)token);
    advance_to("03:05");
    expect_firing("compact@peer", "03:00", "{'pending_reason': 'rebooting'}");
    expect_json(health_of(agent, "compact@peer"), "{'standbys': 1}");
    agent_stop(agent);
    advance_to("03:10");
    agent_launch(agent);
    advance_to("03:12");
    peer_release("patch@peer", token, "succeeded");
    advance_to("03:18");
    expect_runs("compact@peer 03:00 on peer at 03:12..03:12:06");
}
