/* What follows a command's success under its lock: `verify`, a reboot, and the report. */
#include "scenario.h"

#define PATCH_KEYS "hosts: each, window: 5h, shell: work 1m, reboot_if: 'true', reboot_command: reboot, verify: is-up"
#define PATCH      "jobs:\n- {job: patch, " NIGHTLY ", on_failure: alert, " PATCH_KEYS "}\n"

static void install_programs(void)
{
    program_install(EVERY_HOST, "reboot", 100, 0);
    program_install(EVERY_HOST, "is-up", 100, 0);
    program_install(EVERY_HOST, "alert", 100, 0);
}

/* Starts the agent of host a, which takes its turn at 03:00 and orders its reboot at 03:01. */
static struct agent *start_first(const char *yaml)
{
    install_programs();
    struct agent *agent = agent_start("a", yaml);
    advance_to("03:00:10");
    return agent;
}

static void shut_down(const struct agent *agent)
{
    agent_stop(agent);
    machine_power_off(host(agent->host));
}

static void boot(struct agent *agent)
{
    machine_power_on(host(agent->host));
    agent_launch(agent);
}

static void expect_unverified(const char *schedule, const char *message)
{
    expect_firing(schedule, "03:00", "{'state': 'failed', 'reason': 'unverified'}");
    expect_contains(json_text(firing_of(schedule, "03:00"), "message"), message);
}

static bool has_recorded_reboot(const char *job)
{
    return json_is_true(json_object_get(firing_of(format("%s@a", job), "03:00"), "rebooted"));
}

/* ---- verify ---- */

SCENARIO(the_next_host_waits_until_verify_succeeds)
{
    const char *yaml = "jobs: [{job: restart, " NIGHTLY ", hosts: each, shell: work 1m, verify: is-up}]";
    struct agent *a = start_first(yaml);
    program_install("a", "is-up", 100, 1);
    agent_start("b", yaml);
    advance_to("03:05:59");
    expect_json(lock_of("restart@a"), "{'holders': [{'phase': 'verifying'}]}");
    expect_int(execution_count("is-up"), 60);
    program_install("a", "is-up", 100, 0);
    advance_to("03:08");
    expect_runs("restart@a 03:00 on a at 03:00", "restart@b 03:00 on b at 03:06..03:06:03");
    expect_contains(log_of(a), "outcome=succeeded");
}

SCENARIO(verify_timeout_ends_a_hanging_check_and_halts_the_round)
{
    const char *yaml =
        "jobs: [{job: restart, " NIGHTLY ", hosts: each, shell: work 1m, verify: is-up, verify_timeout: 2m,"
        " on_failure: alert}]";
    struct agent *a = start_first(yaml);
    program_install("a", "is-up", HOUR_MS, 0);
    agent_start("b", yaml);
    advance_to("03:10");
    expect_time(execution("is-up", 0)->ended_ms, "03:03");
    expect_unverified("restart@a", "verify did not succeed within 2m: the last check timed out");
    expect_firing("restart@b", "03:00", "{'pending_reason': 'halted'}");
    expect_text(execution_variable(execution("alert", 0), "BATON_REASON"), "unverified");
    expect_contains(page_of(a, "/metrics"), "outcome=\"unverified\"} 1");
}

SCENARIO(a_stop_or_a_signal_ends_verify)
{
    advance_to("03:00");
    struct process *revoked = baton_start("a", "run revoked --ttl 1m --verify false -- work 1m");
    struct process *signalled = baton_start("a", "run signalled --ttl 1m --verify false -- work 1m");
    struct process *failed = baton_start("a", "run failed --ttl 1m --verify is-never-run -- fail 1m");
    advance_to("03:02:02");
    process_signal(signalled, SIGTERM);
    baton_ok("stop revoked");
    advance_to("03:03");
    expect_exit(failed, 3, "03:01");
    expect_exit(signalled, 128 + SIGTERM, "03:02:02");
    expect_exit(revoked, 76, "03:02:02");
    expect_text(attempts_of("signalled"), "a failed");
}

SCENARIO(a_run_whose_verify_never_succeeds_exits_with_123)
{
    advance_to("03:00");
    struct process *run = baton_start("a", "run restart --ttl 1m --verify false --verify-timeout 5m -- work 1m");
    advance_to("03:07");
    expect_exit(run, 123, "03:06");
    expect_json(http("GET /schedules/restart/runs"), "{'runs': [{'outcome': 'failed', 'message': 'verify did not "
                                                     "succeed within 5m: the last check exited with 1'}]}");
}

SCENARIO(a_repeated_check_logs_its_output_once)
{
    struct agent *a =
        agent_start("a", "jobs: [{job: backup, " NIGHTLY ", window: 1h, only_if: 'false', shell: work 1m}]");
    advance_to("03:10");
    expect_between(execution_count("false"), 19, 21);
    expect_int(count_of(log_of(a), "check=only_if output=\"the command's last line\""), 1);
}

/* ---- reboots ---- */

SCENARIO(a_turn_goes_on_after_the_boot_whatever_has_changed)
{
    struct agent *a = start_first(PATCH);
    agent_start("b", PATCH);
    advance_to("03:01:10");
    expect_json(lock_of("patch@a"), "{'holders': [{'phase': 'rebooting', 'ttl_ms': 930000}]}");
    shut_down(a);
    expect_text(warnings_of(a), "");
    advance_to("03:10");
    agent_edit(a, "jobs: [{job: patch, " NIGHTLY ", description: edited, " PATCH_KEYS "}]");
    host("a")->skew_ms = 5 * HOUR_MS;
    host("a")->is_cut_off = true;
    program_install("a", "is-up", 100, 1);
    boot(a);
    advance_to("03:12");
    host("a")->is_cut_off = false;
    advance_to("03:13");
    expect_json(lock_of("patch@a"), "{'holders': [{'phase': 'verifying'}]}");
    expect_int(execution_count("work"), 1);
    program_install("a", "is-up", 100, 0);
    advance_to("03:13:30");
    expect_text(attempts_of("patch@a"), "a succeeded");
    expect_contains(log_of(a), "outcome=succeeded");
    expect_time(execution("work", 1)->started_ms, "03:13..03:13:07");
    expect(has_recorded_reboot("patch"));
}

SCENARIO(another_rolling_job_waits_for_the_reboot_and_says_so)
{
    const char *yaml = PATCH "- {job: compact, cron: '5 3 * * *', hosts: each, shell: work 1m, verify: [nosuch]}\n";
    struct agent *a = start_first(yaml);
    agent_start("b", yaml);
    expect_contains(errors_of(baton("agent --check --config %s", a->path)), "verify: ");
    advance_to("03:01:10");
    shut_down(a);
    advance_to("03:08");
    expect_contains(baton_ok("status compact"), "b waits for the reboot of a");
    expect_contains(baton_ok("status compact"), "a waits for its own reboot");
    expect_int(execution_count("work"), 1);
}

/* A job could have tampered with the turn's record on disk, so the agent never takes a command from that record. */
SCENARIO(a_turn_fails_if_its_job_is_gone_after_the_boot)
{
    struct agent *a = start_first(PATCH);
    advance_to("03:01:10");
    shut_down(a);
    agent_edit(a, "jobs: []");
    boot(a);
    advance_to("03:02");
    expect_text(attempts_of("patch@a"), "a failed");
    expect_contains(log_of(a), "the job was removed");
    expect_int(execution_count("is-up"), 0);
    expect(has_recorded_reboot("patch"));
}

SCENARIO(an_agent_that_returns_after_the_timeout_does_not_reboot)
{
    struct agent *a = start_first("jobs:\n- {job: patch, " NIGHTLY ", ttl: 2h, " PATCH_KEYS "}\n"
                                  "- {job: backup, " NIGHTLY ", shell: work 10m}\n");
    advance_to("03:02");
    process_signal(a->process, SIGUSR1);
    advance_to("03:30");
    agent_launch(a);
    advance_to("03:31");
    expect_unverified("patch@a", "the lock had ended when the agent was back");
    expect_int(execution_count("reboot"), 0);
    expect(!has_recorded_reboot("patch"));
}

SCENARIO(a_restart_of_the_agent_leaves_a_turn_its_retries)
{
    install_programs();
    program_install("a", "flaky", MINUTE_MS, 1);
    struct agent *a = start_first("jobs: [{job: patch, " NIGHTLY ", hosts: each, retry: 1, shell: flaky}]");
    process_signal(a->process, SIGUSR1);
    program_install("a", "flaky", MINUTE_MS, 0);
    advance_to("03:03");
    expect_text(attempts_of("patch@a"), "a succeeded");
}

SCENARIO(two_jobs_of_a_host_wait_for_a_third_and_share_one_reboot)
{
    struct agent *a = start_first(PATCH "- {job: firmware, " NIGHTLY ", drain: 1d, " PATCH_KEYS "}\n"
                                        "- {job: backup, " NIGHTLY ", shell: work 10m}\n");
    advance_to("03:10:10");
    expect_int(execution_count("reboot"), 1);
    expect_time(execution("reboot", 0)->started_ms, "03:10..03:10:03");
    shut_down(a);
    advance_to("03:24");
    boot(a);
    advance_to("03:25");
    expect_text(attempts_of("patch@a"), "a succeeded");
    expect_text(attempts_of("firmware@a"), "a succeeded");
    expect_int(execution_count("reboot"), 1);
    expect_text(warnings_of(a), "");
    expect(has_recorded_reboot("patch"));
    expect(has_recorded_reboot("firmware"));
}

SCENARIO(a_stop_before_the_reboot_ends_the_turn)
{
    struct agent *a = start_first(PATCH "- {job: firmware, " NIGHTLY ", " PATCH_KEYS "}\n");
    http("POST /locks/backup {'holder': 'a', 'ttl_ms': 3600000}");
    advance_to("03:02");
    baton_ok("stop firmware");
    advance_to("03:03");
    expect_text(attempts_of("firmware@a"), "a revoked");
    agent_stop(a);
    expect_firing("patch@a", "03:00", "{'state': 'failed', 'reason': 'interrupted'}");
    expect_int(execution_count("reboot"), 0);
    expect(!has_recorded_reboot("patch"));
    expect(!has_recorded_reboot("firmware"));
}

SCENARIO(a_restart_of_the_agent_is_no_reboot)
{
    struct agent *a = start_first(PATCH);
    advance_to("03:02");
    agent_stop(a);
    agent_launch(a);
    advance_to("03:15:50");
    expect_json(lock_of("patch@a"), "{'holders': [{'phase': 'rebooting'}]}");
    advance_to("03:16:05");
    expect_unverified("patch@a", "the host did not reboot within 15m");
    expect_int(execution_count("reboot"), 1);
    expect_int(execution_count("is-up"), 0);
    expect_int(execution_count("alert"), 1);
    expect(!has_recorded_reboot("patch"));
}

SCENARIO(a_new_agent_reboots_for_a_command_that_the_previous_agent_started)
{
    struct agent *a = start_first(PATCH);
    process_signal(a->process, SIGUSR1);
    process_wait(a->process, 5 * SECOND_MS);
    agent_launch(a);
    advance_to("03:01:10");
    expect_int(execution_count("reboot"), 1);
    machine_power_off(host("a"));
    boot(a);
    advance_to("03:02");
    expect_text(attempts_of("patch@a"), "a succeeded");
}

SCENARIO(a_late_host_fails_although_its_lock_has_not_expired)
{
    struct agent *a = start_first("jobs: [{job: patch, " NIGHTLY ", ttl: 2h, " PATCH_KEYS "}]");
    advance_to("03:01:10");
    shut_down(a);
    advance_to("03:16:10");
    boot(a);
    advance_to("03:17");
    expect_unverified("patch@a", "the host was not back within 15m");
    expect(has_recorded_reboot("patch"));
}

SCENARIO(a_reboot_is_recorded_if_its_host_never_returns_or_its_turn_was_stopped)
{
    const char *yaml = "jobs: [{job: patch, " NIGHTLY ", parallel: all, " PATCH_KEYS "}]";
    struct agent *b = agent_start("b", yaml);
    struct agent *a = start_first(yaml);
    advance_to("03:01:10");
    shut_down(a);
    shut_down(b);
    http("POST /schedules/patch@a/stop {}");
    boot(a);
    advance_to("03:02");
    expect(has_recorded_reboot("patch"));
    advance_to("03:20");
    expect_contains(baton_ok("report"), "b\t-\tfailed\t2027-03-01T03:01:0");
    expect_contains(baton_ok("report"), "did not return from its reboot");
}

/* Cluster time stands still without a leader, so the locks don't expire during the outage. */
SCENARIO(an_outage_counts_against_a_late_host_but_not_a_punctual_one)
{
    const char *yaml = "jobs: [{job: patch, " NIGHTLY ", parallel: all, " PATCH_KEYS "}]";
    struct agent *b = agent_start("b", yaml);
    struct agent *a = start_first(yaml);
    advance_to("03:01:10");
    shut_down(a);
    shut_down(b);
    node_kill(0);
    advance_to("03:10");
    boot(a);
    advance_to("03:20");
    boot(b);
    node_start(0);
    advance_to("03:21");
    expect_text(attempts_of("patch@a"), "a succeeded");
    expect_unverified("patch@b", "the host was not back within 15m");
}

SCENARIO(a_reboot_that_was_not_granted_does_not_count)
{
    struct agent *a = start_first(PATCH);
    proxy_refuse("\"rebooting\"", 409, "{\"code\": \"group_full\"}");
    advance_to("03:05");
    machine_power_off(host("a"));
    boot(a);
    advance_to("03:05:10");
    expect_unverified("patch@a", "the host rebooted before the service had granted that");
    expect_int(execution_count("reboot"), 0);
    expect(!has_recorded_reboot("patch"));
}

SCENARIO(what_keeps_a_host_from_rebooting_fails_its_turn)
{
    install_programs();
    const char *yaml = "defaults: {hosts: each, shell: work 1m, on_error: continue, reboot_command: reboot}\njobs:\n"
                       "- {job: needless, " NIGHTLY ", reboot_if: 'false', verify: is-up}\n"
                       "- {job: missing, " NIGHTLY ", reboot_if: is-missing}\n"
                       "- {job: hanging, " NIGHTLY ", reboot_if: work 1h}\n"
                       "- {job: bounded, " NIGHTLY ", reboot_if: 'true'}\n"
                       "- {job: denied, " NIGHTLY ", reboot_if: 'true', reboot_command: 'false'}\n";
    baton_ok("schedule set bounded --max-ttl 10m");
    struct agent *a = agent_start("a", yaml);
    expect_contains(errors_of(baton("agent --check --config %s", a->path)), "reboot_if needs a TTL of 15m30s");
    advance_to("03:02");
    expect_text(attempts_of("needless@a"), "a succeeded");
    expect_unverified("missing@a", "reboot_if could not start");
    expect_unverified("hanging@a", "reboot_if timed out");
    expect_unverified("bounded@a", "policy allows no TTL of 15m30s");
    expect_unverified("denied@a", "reboot_command exited with 1");
    expect_int(execution_count("reboot"), 0);
    expect(!has_recorded_reboot("needless"));
    expect(!has_recorded_reboot("denied"));
}

SCENARIO(a_host_that_boots_with_an_early_clock_keeps_its_second_attempt)
{
    struct agent *a = start_first("jobs: [{job: patch, " NIGHTLY ", attempts: 2, verify_timeout: 5m, " PATCH_KEYS "}]");
    advance_to("03:01:10");
    shut_down(a);
    host("a")->skew_ms = 6 * HOUR_MS;
    program_install("a", "is-up", 100, 1);
    boot(a);
    advance_to("03:10");
    expect_int(execution_count("work"), 2);
}

SCENARIO(without_a_state_directory_a_job_that_may_reboot_does_not_start)
{
    const struct agent *file = agent_create("a", PATCH);
    struct process *agent = baton_start("a", "agent --config %s", file->path);
    advance_to("02:59");
    expect_contains(errors_of(agent), "warning: reboot_if needs STATE_DIRECTORY");
    expect_contains(output_of(baton("status patch")), "reboot_if needs STATE_DIRECTORY");
    advance_to("03:02");
    expect_no_runs();
}

/* ---- a success in an outage ---- */

static void cut_off_until_halted(const char *next_yaml)
{
    agent_start("b", next_yaml);
    host("a")->is_cut_off = true;
    advance_to("03:30");
    expect_firing("compact@b", "03:00", "{'pending_reason': 'halted'}");
}

static void expect_late_success(void)
{
    host("a")->is_cut_off = false;
    advance_by(MINUTE_MS);
    expect_firing("compact@a", "03:00", "{'state': 'succeeded'}");
    expect_int(execution_count("work"), 2);
}

#define COMPACT "jobs: [{job: compact, " NIGHTLY ", hosts: each, window: 23h, shell: work 20s}]"

SCENARIO(the_agent_reports_a_success_that_its_process_could_not)
{
    const struct agent *file = agent_create("a", COMPACT);
    struct process *agent = baton_start("a", "agent --config %s", file->path);
    advance_to("03:00:10");
    cut_off_until_halted(COMPACT);
    process_signal(agent, SIGHUP);
    advance_to("23:00");
    expect_late_success();
}

SCENARIO(the_next_agent_reports_a_success_from_its_record)
{
    struct agent *a = start_first(COMPACT);
    cut_off_until_halted(COMPACT);
    agent_stop(a);
    agent_launch(a);
    expect_late_success();
}

SCENARIO(a_member_under_cron_reports_until_its_window_ends)
{
    advance_to("03:00");
    struct process *member = baton_start("a", "run compact --cron '0 3 * * *' --each-host --window 23h -- work 20s");
    advance_to("03:00:10");
    cut_off_until_halted(COMPACT);
    advance_to("05:00");
    expect_late_success();
    expect_exit(member, 0, "05:00..05:00:15");
}
