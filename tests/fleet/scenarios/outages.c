/* Agents and `baton run` while the service is down, or its responses are lost. */
#include "scenario.h"

SCENARIO(without_a_service_nothing_runs_until_it_is_there)
{
    node_kill(0);
    struct agent *a = agent_start("a", "defaults: {shell: work 1m}\njobs:\n"
                                       "- {schedule: later, " NIGHTLY ", window: 50m}\n"
                                       "- {schedule: never, " NIGHTLY ", window: 10m}\n");
    advance_to("03:20");
    expect_contains(log_of(a), "lock service unavailable, retrying");
    expect_contains(warnings_of(a), "schedule never skipped — lock service unavailable: ");
    expect_json(health_of(a, nullptr), "{'status': 'degraded'}");
    expect_no_runs();
    node_start(0);
    advance_to("03:25");
    expect_runs("later 03:00 on a at 03:20..03:20:10");
}

SCENARIO(a_lock_whose_response_was_lost_is_found_again)
{
    struct agent *a = agent_create("a", "jobs: [{schedule: backup, " NIGHTLY ", window: 50m, shell: work 1m}]");
    a->variables = "BATON_TIMEOUT=2s";
    agent_launch(a);
    advance_to("02:59:59");
    host("a")->loss_per_mille = 1000;
    advance_to("03:00:03");
    expect_contains(log_of(a), "lock service unavailable, retrying");
    expect_json(lock_of("backup"), "{'held': true}");
    host("a")->loss_per_mille = 0;
    advance_to("03:02");
    expect_runs("backup 03:00 on a at 03:00:03..03:00:07");
    expect_contains(log_of(a), "outcome=succeeded");
    expect_text(attempts_of("backup"), "a succeeded");
    expect_firing("backup", "03:00", "{'state': 'succeeded', 'attempts': 1}");
}

/* Without the window as a limit, one request would keep retrying for its whole timeout of an hour. */
SCENARIO(nothing_is_requested_after_its_window)
{
    node_kill(0);
    struct agent *a = agent_create("a", "jobs: [{schedule: sync, every: 5m, shell: work 1m}]");
    a->variables = "BATON_TIMEOUT=1h";
    agent_launch(a);
    advance_to("03:00");
    struct process *run = baton_start("b", "run sync --every 5m --timeout 1h -- work 1m");
    advance_to("03:10:03");
    expect_int(count_of(log_of(a), "schedule sync skipped — lock service unavailable"), 2);
    expect_exit(run, 125, "03:04:57..03:05:03");
}

/* ---- `baton run` in an outage ---- */

#define AT_THREE "--cron '0 3 * * *'"

SCENARIO(an_outage_delays_a_run_and_keeps_its_order)
{
    baton_ok("schedule set dump " AT_THREE);
    node_kill(0);
    advance_to("03:00");
    struct process *runs[] = {baton_start("a", "run dump " AT_THREE " --only-if true -- work 2m"),
                              baton_start("b", "run dump " AT_THREE " -- work 2m"),
                              baton_start("c", "run upload " AT_THREE " --after dump -- work 1m")};
    advance_to("03:09");
    node_start(0);
    advance_to("03:14");
    expect_runs("dump 03:00 on any at 03:09..03:09:06", "upload 03:00 on c at 03:11..03:11:12");
    for (size_t i = 0; i < _Countof(runs); i++) {
        expect_int(runs[i]->exit_code, 0);
        expect_int(count_of(errors_of(runs[i]), "\n"), 1);
        expect_contains(errors_of(runs[i]), "lock service unavailable, still trying");
    }
    expect_text(attempts_of("upload"), "c succeeded");
}

SCENARIO(each_line_has_its_limit_in_an_outage)
{
    static const char *const cases[][2] = {
        {AT_THREE, "03:11:58..03:12:03"}, /* counted from the start of the process */
        {AT_THREE " --timeout 2s", "03:11:58..03:12:03"},
        {AT_THREE " --timeout 15m", "03:16:55..03:17:03"},
        {AT_THREE " --wait 20m", "03:22..03:22:11"},
        {AT_THREE " --window 5m --margin 1m", "03:03:58..03:04:04"},
        {AT_THREE " --window 30m --margin 1m", "03:28:58..03:29:04"},
        {"--cron '0 3 * * *; 7 3 * * *' --window 1h", "03:06:58..03:07:02"},
        {"--every 15m --window 1h", "03:14:58..03:15:02"},
        {"--every 15m --window 30m --margin 1m --attempts 2", "03:28:58..03:29:04"},
        {"--cron @manual", "03:02:07..03:02:11"},
        {"--cron '@at 2027-03-02 03:00'", "03:02:07..03:02:11"},
        {"--occurrence @day --ttl 1m", "03:02:07..03:02:11"},
    };
    struct process *runs[_Countof(cases)];
    node_kill(0);
    advance_to("03:02");
    for (size_t i = 0; i < _Countof(cases); i++) {
        runs[i] = baton_start("a", "run backup %s -- work 1m", cases[i][0]);
    }
    advance_to("03:30");
    for (size_t i = 0; i < _Countof(cases); i++) {
        expect_exit(runs[i], 125, cases[i][1]);
    }
}

SCENARIO(a_stop_signal_or_a_refusal_ends_the_wait_in_an_outage)
{
    advance_to("03:00");
    proxy_refuse("POST /locks", 404, "no such route");
    struct process *stopped = baton_start("a", "run backup " AT_THREE " --timeout 1m -- work 1m");
    struct process *denied = baton_start("b", "run backup " AT_THREE " -- work 1m");
    advance_to("03:01:10");
    process_signal(stopped, SIGTERM);
    advance_to("03:02");
    expect_exit(stopped, 128 + SIGTERM, "03:01:10");
    proxy_refuse("POST /locks", 401, "{'code': 'unauthorized'}");
    advance_to("03:03");
    expect_exit(denied, 77, "03:02..03:02:05");
    expect_no_runs();
}

SCENARIO(a_grant_that_lapsed_in_an_outage_is_requested_again)
{
    advance_to("03:00");
    host("a")->loss_per_mille = 1000;
    struct process *run = baton_start("a", "run backup " AT_THREE " -- work 1m");
    advance_to("03:00:03");
    expect_json(lock_of("backup"), "{'held': true}");
    host("a")->is_cut_off = true;
    host("a")->loss_per_mille = 0;
    advance_to("03:03");
    host("a")->is_cut_off = false;
    advance_to("03:05");
    expect_runs("backup 03:00 on a at 03:03..03:03:12");
    expect_int(run->exit_code, 0);
}

SCENARIO(a_grant_that_an_outage_left_unconfirmed_does_not_cost_the_firing)
{
    advance_to("03:00");
    proxy_refuse("/renew", 503, "{}");
    struct process *run = baton_start("a", "run backup " AT_THREE " -- work 1m");
    advance_to("03:00:01");
    expect_json(lock_of("backup"), "{'holders': [{'provisional': true}]}");
    node_kill(0);
    proxy_pass();
    advance_to("03:03");
    node_start(0);
    advance_to("03:05");
    expect_runs("backup 03:00 on a at 03:03..03:03:15");
    expect_int(run->exit_code, 0);
}

SCENARIO(a_lock_that_an_outage_kept_alive_does_not_cost_the_next_firing)
{
    static const char *const lines[] = {"run ended --every 15m -- work 10s",
                                        "run alive --every 15m --ttl 30m -- work 25m",
                                        "run renews --every 15m --ttl 8m -- work 40m"};
    struct process *runs[_Countof(lines)];
    advance_to("03:13");
    for (size_t i = 0; i < _Countof(lines); i++) {
        baton_start("a", "%s", lines[i]);
    }
    advance_to("03:13:05");
    node_kill(0);
    advance_to("03:15");
    for (size_t i = 0; i < _Countof(lines); i++) {
        runs[i] = baton_start("b", "%s", lines[i]);
    }
    advance_to("03:16");
    node_start(0);
    advance_to("03:26");
    expect_firing("ended", "03:15", "{'state': 'succeeded'}");
    expect_exit(runs[0], 0, "03:16:50..03:17:20");
    expect_exit(runs[1], 0, "03:16..03:16:10");
    expect_exit(runs[2], 0, "03:23:40..03:24:20");
    expect_int(execution_count("work"), 4);
}

SCENARIO(the_estimate_of_a_policy_must_still_fit_after_an_outage)
{
    baton_ok("schedule set backup --estimate 45m");
    node_kill(0);
    advance_to("03:00");
    struct process *run = baton_start("a", "run backup " AT_THREE " --window 1h -- work 45m");
    advance_to("03:30");
    node_start(0);
    advance_to("03:31");
    expect_json(status_file_of(run), "{'code': 'outside_window'}");
    expect_no_runs();
}

SCENARIO(a_late_success_ends_the_halt_of_a_round)
{
    advance_to("03:00");
    struct process *first = baton_start("a", "run compact " AT_THREE " --each-host -- work 10s");
    struct process *closed = baton_start("a", "run dump " AT_THREE " --window 1m -- work 10s");
    advance_to("03:00:05");
    baton_start("b", "run compact " AT_THREE " --each-host -- work 10s");
    host("a")->is_cut_off = true;
    advance_to("03:50");
    expect_int(execution_count("work"), 2);
    host("a")->is_cut_off = false;
    advance_to("03:51");
    expect_exit(first, 0, "03:50..03:50:12");
    expect_exit(closed, 0, "03:50..03:50:12");
    expect_firing("compact@a", "03:00", "{'state': 'succeeded'}");
    expect_firing("compact@b", "03:00", "{'state': 'succeeded'}");
    expect_firing("dump", "03:00", "{'state': 'succeeded'}");
}

SCENARIO(each_result_has_its_limit_in_an_outage)
{
    static const struct {
        const char *options;
        int exit_code;
        const char *end;
    } cases[] = {
        {AT_THREE " -- work", 0, "04:00:10..04:00:22"},
        {"--every 15m --window 1h -- work", 0, "03:14:45..03:15"},
        {"--every 15m --ttl 30m -- work", 0, "03:29:55..03:30:12"},
        {"--every 15m --window 90m --each-host -- work", 0, "04:30..04:30:12"},
        {AT_THREE " -- fail", 3, "03:00:55..03:01:12"},
        {"--ttl 1m -- work", 0, "03:00:55..03:01:12"},
    };
    struct process *runs[_Countof(cases)];
    advance_to("03:00");
    for (size_t i = 0; i < _Countof(cases); i++) {
        runs[i] = baton_start("a", "run job-%zu %s 10s", i, cases[i].options);
    }
    advance_to("03:00:05");
    node_kill(0);
    advance_to("04:31");
    for (size_t i = 0; i < _Countof(cases); i++) {
        expect_exit(runs[i], cases[i].exit_code, cases[i].end);
    }
}

SCENARIO(a_result_outlasts_an_outage_unless_a_signal_ends_it)
{
    advance_to("03:00");
    struct process *patient = baton_start("a", "run patient --ttl 30m -- work 1m");
    struct process *stopped = baton_start("a", "run stopped --ttl 30m -- work 1m");
    advance_to("03:00:30");
    node_kill(0);
    advance_to("03:05");
    expect_exit(baton("run other --ttl 1m -- work 1m"), 125, "03:05:07..03:05:11");
    advance_to("03:10");
    process_signal(stopped, SIGTERM);
    advance_to("03:15");
    expect_exit(stopped, 0, "03:10");
    expect_contains(errors_of(stopped), "couldn't be released");
    node_start(0);
    advance_to("03:16");
    expect_exit(patient, 0, "03:15..03:15:10");
    expect_text(errors_of(patient), "");
    expect_text(attempts_of("patient"), "a succeeded");
}

SCENARIO_WITH_NODES(a_killed_leader_changes_nothing_for_a_run, 3)
{
    advance_to("03:00");
    struct process *run = baton_start("a", "run backup --ttl 40s -- work 5m");
    advance_to("03:01");
    node_kill(cluster_leader());
    advance_to("03:06");
    expect_exit(run, 0, "03:05");
    expect_json(status_file_of(run), "{'outcome': 'succeeded'}");
    expect_text(attempts_of("backup"), "a succeeded");
}

/* ---- an agent's locks and declarations ---- */

SCENARIO(a_ttl_that_is_longer_than_the_window_carries_a_run_through_an_outage)
{
    baton_ok("schedule set capped --max-ttl 10m");
    baton_ok("schedule set refused --max-ttl 10m");
    agent_start("a", "defaults: {ttl: 30m, window: 1m, shell: work 5m}\njobs:\n"
                     "- {job: dump, " NIGHTLY "}\n"
                     "- {job: capped, " NIGHTLY "}\n"
                     "- {job: refused, " NIGHTLY ", window: 5h}\n");
    advance_to("03:00:10");
    expect_json(lock_of("dump"), "{'holders': [{'ttl_ms': 1800000}]}");
    expect_json(lock_of("capped"), "{'holders': [{'ttl_ms': 600000}]}");
    node_kill(0);
    advance_to("03:04");
    node_start(0);
    advance_to("03:06");
    expect_text(attempts_of("dump"), "a succeeded");
    expect_text(attempts_of("capped"), "a succeeded");
    expect_json(http("GET /status/capped"), "{'state': 'ok'}");
    expect_int(execution_count("work"), 2);
}

SCENARIO(a_delayed_declaration_does_not_bring_back_a_job_that_was_removed_during_an_outage)
{
    struct agent *a = agent_start("a", "jobs: [{job: old, " NIGHTLY ", shell: work 1m}]");
    proxy_refuse("/timetable", 503, "{}");
    agent_reload(a, "jobs: [{job: new, " MANUAL ", shell: work 1m}]");
    advance_by(15 * SECOND_MS);
    proxy_pass();
    advance_by(10 * SECOND_MS);
    expect(timetable_of("old") == nullptr);
    http("PUT /schedules/old/timetable {'cron': '0 3 * * *', 'holder': 'a'}");
    advance_by(30 * SECOND_MS);
    expect(timetable_of("old") == nullptr);
}

/* ---- an agent that starts during an outage ---- */

/* Cuts the power from now until 03:10. The agent and two nodes are back first. Their leader responds, but opens no firing, because the
 * two clocks disagree. The third node ends that state when it starts. */
static void cut_power_until_a_leader_responds(struct agent *agent)
{
    agent_kill(agent);
    for (int i = 0; i < 3; i++) {
        node_kill(i);
    }
    advance_to("03:10");
    agent_launch(agent);
    node_start(0);
    node_start(1);
    node_step_clock(1, MINUTE_MS);
    advance_to("03:11");
}

SCENARIO_WITH_NODES(an_agent_catches_up_on_firings_that_the_leader_opens_after_its_first_response, 3)
{
    struct agent *a = agent_start("a", "defaults: {shell: work 1m}\njobs:\n"
                                       "- {job: plain, " NIGHTLY "}\n"
                                       "- {job: child, " NIGHTLY ", after: plain}\n"
                                       "- {job: windowed, " NIGHTLY ", window: 5h}\n"
                                       "- {job: made-up, " NIGHTLY ", window: 5h, misfire: run}\n"
                                       "- {job: rolling, " NIGHTLY ", hosts: each}\n"
                                       "- {job: closed, " NIGHTLY ", window: 5m}\n"
                                       "- {job: paused, " NIGHTLY "}\n");
    pause_job("paused");
    cut_power_until_a_leader_responds(a);
    expect(firing_of("plain", "03:00") == nullptr);
    node_start(2);
    advance_to("03:12");
    resume_job("paused");
    proxy_clear_log();
    advance_to("03:20");
    const char *const caught_up[] = {"plain", "child", "windowed", "made-up", "rolling@a"};
    for (int i = 0; i < 5; i++) {
        expect_firing(caught_up[i], "03:00", "{'state': 'succeeded', 'attempts': 1}");
    }
    expect_int(execution_count(nullptr), 5);
    expect_lacks(proxy_log(), "/firings");
}

SCENARIO_WITH_NODES(a_reload_does_not_end_the_wait_for_a_firing_to_be_opened, 3)
{
    struct agent *a = agent_start("a", "jobs: [{job: backup, " NIGHTLY ", shell: work 1m}]");
    cut_power_until_a_leader_responds(a);
    agent_reload(a, "jobs: [{job: backup, " NIGHTLY ", shell: work 2m}]");
    node_start(2);
    advance_to("03:15");
    expect_runs("backup 03:00 on a at 03:11..03:11:20");
}

#define MOVED(cron)                                                                                                    \
    "defaults: {shell: work 1m}\njobs:\n"                                                                              \
    "- {job: plain, cron: '" cron "'}\n"                                                                               \
    "- {job: child, cron: '" cron "', after: plain}\n"                                                                 \
    "- {job: overlapping, cron: '" cron "', window: 30h}\n"                                                            \
    "- {job: made-up, cron: '" cron "', window: 5h, misfire: run}\n"                                                   \
    "- {job: rolling, cron: '" cron "', hosts: each}\n"

/* The jobs move from 04:00 to 03:00, and the service is down until 03:05. */
static struct agent *start_with_moved_jobs_at(const char *time)
{
    struct agent *a = agent_start("a", MOVED("0 4 * * *"));
    agent_stop(a);
    node_kill(0);
    agent_edit(a, MOVED("0 3 * * *"));
    advance_to(time);
    agent_launch(a);
    advance_to("03:05");
    node_start(0);
    advance_to("04:05");
    return a;
}

SCENARIO(a_moved_job_that_was_on_time_runs_after_the_outage)
{
    start_with_moved_jobs_at("03:00:05");
    const char *const moved[] = {"plain", "child", "overlapping", "made-up", "rolling@a"};
    for (int i = 0; i < 5; i++) {
        expect_firing(moved[i], "03:00", "{'state': 'succeeded'}");
    }
    expect_int(execution_count(nullptr), 5);
}

SCENARIO(a_moved_job_that_was_late_is_skipped_with_a_log_line)
{
    const struct agent *a = start_with_moved_jobs_at("03:02");
    expect_no_runs();
    expect_contains(log_of(a), "schedule made-up skipped — it was due before the job had this id or timetable");
    expect_lacks(warnings_of(a), "skipped");
}

/* ---- a job that may reboot ---- */

#define UPGRADE "hosts: each, shell: work 7m, reboot_if: 'true', reboot_command: 'true', verify: is-up"

static void interrupt_service_at(const char *time)
{
    advance_to(time);
    node_pause(0, MINUTE_MS);
}

/* The five outages coincide with the command's start, a renewal, the command's end, the boot, and the end of verify. */
SCENARIO(outages_of_a_minute_cost_an_upgrade_nothing)
{
    program_install("a", "is-up", MINUTE_MS, 0);
    struct agent *a = agent_start("a", "jobs: [{job: patch, " NIGHTLY ", " UPGRADE "}]");
    interrupt_service_at("03:00:02");
    interrupt_service_at("03:05:05");
    interrupt_service_at("03:06:55");
    interrupt_service_at("03:09");
    machine_power_off(host("a"));
    machine_power_on(host("a"));
    agent_launch(a);
    interrupt_service_at("03:10:55");
    advance_to("03:13");
    expect_text(attempts_of("patch@a"), "a succeeded");
    baton_ok("status");
}

SCENARIO(the_default_ttl_of_an_upgrade_fits_its_estimate_and_policy)
{
    baton_ok("schedule set bounded --max-ttl 10m");
    baton_ok("schedule set slow --estimate 1h");
    program_install("a", "is-up", 100, 0);
    agent_start("a", "defaults: {" UPGRADE "}\njobs:\n"
                     "- {job: short, " NIGHTLY ", estimate: 1m, attempts: 2}\n"
                     "- {job: long, " NIGHTLY ", estimate: 2h}\n"
                     "- {job: explicit, " NIGHTLY ", ttl: 2m}\n"
                     "- {job: bounded, " NIGHTLY "}\n"
                     "- {job: slow, " NIGHTLY "}\n");
    advance_to("03:00:10");
    expect_json(lock_of("short@a"), "{'holders': [{'ttl_ms': 930000}]}");
    expect_json(lock_of("long@a"), "{'holders': [{'ttl_ms': 7230000}]}");
    expect_json(lock_of("explicit@a"), "{'holders': [{'ttl_ms': 120000}]}");
    expect_json(lock_of("bounded@a"), "{'holders': [{'ttl_ms': 600000}]}");
    expect_json(lock_of("slow@a"), "{'holders': [{'ttl_ms': 3630000}]}");
}
