/* Tests of `baton report`. turns.c tests which turns count as reboots. */
#include "scenario.h"

#define PATCH(keys) "jobs:\n- {job: patch, " NIGHTLY ", hosts: each, window: 1h, shell: upgrade, " keys "}\n"

static const char *stale_hosts(const char *age)
{
    const struct process *report = baton("report --older-than %s", age);
    expect_int(report->exit_code, output_of(report)[0] != 0 ? 1 : 0);
    return output_of(report);
}

SCENARIO(a_host_without_a_recent_success_is_listed_whatever_the_reason)
{
    const char *yaml = PATCH("skip_if: is-primary, on_error: continue");
    program_install(EVERY_HOST, "upgrade", MINUTE_MS, 0);
    program_install("failing", "upgrade", MINUTE_MS, 3);
    program_install(EVERY_HOST, "is-primary", 100, 1);
    program_install("primary", "is-primary", 100, 0);
    agent_kill(agent_start("dead", yaml));
    agent_start("drained", yaml);
    agent_start("failing", yaml);
    agent_start("good", yaml);
    agent_start("paused", yaml);
    agent_start("primary", yaml);
    baton_ok("drain drained");
    pause_job("patch@paused");
    advance_to("04:05");
    agent_start("new", yaml);
    expect_text(stale_hosts("30d"), "patch\tdead\t-\tmissed\t-\tnobody asked, agent down\n"
                                    "patch\tdrained\t-\tskipped\t-\tdrained\n"
                                    "patch\tfailing\t-\tfailed\t-\texit code 3\n"
                                    "patch\tnew\t-\t-\t-\tno turn yet\n"
                                    "patch\tpaused\t-\tskipped\t-\tpaused\n"
                                    "patch\tprimary\t-\tskipped\t-\t-\n");
    expect_contains(stale_hosts("1h"), "patch\tgood\t2027-03-01T03:0");
    expect_int(count_of(baton_ok("report patch patch"), "\n"), 7);
}

SCENARIO(a_failed_attempt_is_the_last_result_until_the_next_one_starts)
{
    program_install(EVERY_HOST, "upgrade", SECOND_MS, 3);
    agent_start("a", PATCH("attempts: 2, retry_delay: 10m"));
    advance_to("03:00:05");
    expect_firing("patch@a", "03:00", "{'state': 'open'}");
    expect_contains(stale_hosts("1d"), "\tfailed\t");
}

SCENARIO(a_success_and_a_reboot_outlive_their_records_and_restarts)
{
    program_install(EVERY_HOST, "upgrade", MINUTE_MS, 0);
    struct agent *a = agent_start("a", PATCH("reboot_if: 'true', reboot_command: 'true'"));
    advance_to("03:01:10");
    machine_power_off(host("a"));
    advance_to("03:05");
    machine_power_on(host("a"));
    agent_launch(a);
    advance_to("03:10");
    expect_text(stale_hosts("1h"), "");
    expect_contains(baton_ok("report --rebooted-since 6m"), "\tsucceeded\t2027-03-01T03:05:0");
    expect_text(baton_ok("report --rebooted-since 4m"), "");
    expect_contains(baton_ok("history patch"), "succeeded\trebooted");
    expect_contains(baton_ok("status patch"), "1 of 1; 1 rebooted");
    expect_contains(baton_ok("status patch"), "a, succeeded, rebooted");

    agent_reload(a, "jobs: [{job: patch, every: 10s, hosts: each, shell: fail 1s}]");
    advance_to("04:10");
    expect(firing_of("patch@a", "03:00") == nullptr);
    agent_stop(a);
    node_kill(0);
    node_start(0);
    agent_launch(a);
    advance_to("04:11:05");
    expect_contains(stale_hosts("1h"), "patch\ta\t2027-03-01T03:05:0");
    expect_contains(stale_hosts("1h"), "\tfailed\t2027-03-01T03:05:0");
    expect_contains(stale_hosts("1h"), "exit code 3, halts the job");
}

SCENARIO(a_dead_host_stays_in_the_report_unless_it_was_meant_to_go)
{
    const char *yaml = "jobs: [{job: patch, " MANUAL ", hosts: each, shell: work 1s}]";
    struct agent *dead = agent_start("dead", yaml);
    struct agent *lost = agent_start("lost", yaml);
    agent_start("alive", yaml);
    agent_stop(agent_start("container", format("forget_after: 10m\n%s", yaml)));
    agent_stop(agent_start("retired", yaml));
    baton_ok("host rm retired");
    agent_kill(dead);
    agent_kill(lost);
    advance_by(MINUTE_MS);
    expect_contains(stale_hosts("30d"), "dead\t-\t-\t-\tno turn yet, halts the job, agent down");
    node_step_clock(0, 8 * DAY_MS);
    advance_by(5 * MINUTE_MS);
    expect_json(
        http("GET /report"),
        "{'rows': [{'host': 'alive'}, {'host': 'dead', 'agent': 'forgotten', 'halts': false}, {'host': 'lost'}]}");
    baton_ok("host rm lost");
    expect_int(baton("host rm lost")->exit_code, 1);
    agent_launch(dead);
    agent_reload(dead, "jobs: []");
    expect_json(http("GET /report"), "{'rows': [{'host': 'alive'}]}");
}

SCENARIO(the_report_has_hosts_without_an_agent_and_explains_other_names)
{
    expect_text(stale_hosts("1d"), "");
    baton_start("a", "run patch --each-host --cron '* * * * *' -- work 1s");
    baton_start("a", "run backup --ttl 1m -- work 1s");
    advance_by(20 * SECOND_MS);
    expect_json(json_loads(baton_ok("report --json"), 0, nullptr),
                "{'rows': [{'job': 'patch', 'host': 'a', 'agent': null, 'last_result': {'state': 'succeeded'}}]}");
    const struct process *mistyped = baton("report patch patchx");
    expect_int(mistyped->exit_code, 1);
    expect_text(output_of(mistyped), "");
    expect_contains(errors_of(mistyped), "there is no job patchx: did you mean patch?");
    expect_contains(errors_of(baton("report backup")), "backup is not a rolling job");
    expect_contains(errors_of(baton("report patch@a")), "see baton history patch@a");
    expect_int(baton("report --rebooted-since soon")->exit_code, 64);
    expect_contains(errors_of(baton("report patch*")), "is not a job's name");
}

/* The job of the recipe "Mail a report after each round". */
SCENARIO(a_report_job_waits_for_the_repair_of_a_failed_round)
{
    program_install(EVERY_HOST, "upgrade", MINUTE_MS, 3);
    program_install(EVERY_HOST, "mail", 100, 0);
    agent_start("a", PATCH("on_error: stop") "- {job: patch-report, after: [patch], window: 12h, shell: mail}\n");
    advance_to("05:00");
    expect_int(execution_count("mail"), 0);
    program_install(EVERY_HOST, "upgrade", MINUTE_MS, 0);
    trigger_job("patch@a");
    advance_to("05:05");
    expect_int(execution_count("mail"), 1);
}
