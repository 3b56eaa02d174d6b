/* "Next:" spreads no failure to other hosts, and does not repeat a command that had no effect. */
#include <string.h>

#include "scenario.h"

#define REBOOTS "reboot_if: 'true', reboot_command: 'true', verify: is-up, verify_timeout: 5m"
#define RETRY   "{'next_commands': ['baton trigger patch@a']}"
#define GO_ON   "To go on without that host, so that the other hosts run the job: baton resume patch --without a"

/* The canary `a` runs the command from 03:00 to 03:01. Other jobs share its hosts and its group. */
static struct agent *start_canary(const char *keys)
{
    static const char yaml[] = "defaults: {hosts: each, shell: work 1m}\njobs:\n"
                               "- {job: patch, " NIGHTLY ", window: 1h, group: db, stage: %d, " REBOOTS ", %s}\n"
                               "- {job: compact, " MANUAL ", group: db}\n"
                               "- {job: trim, " MANUAL ", on_error: continue}\n";
    program_install(EVERY_HOST, "is-up", MINUTE_MS, 0);
    agent_start("b", format(yaml, 2, keys));
    return agent_start("a", format(yaml, 1, keys));
}

static void reboot(struct agent *agent)
{
    machine_power_off(host(agent->host));
    machine_power_on(host(agent->host));
    agent_launch(agent);
}

static void expect_only_retry_advised(void)
{
    const json_t *problems = json_object_get(http("GET /status"), "problems");
    int retries = 0;
    for (size_t i = 0; i < json_array_size(problems); i++) {
        const json_t *problem = json_array_get(problems, i);
        bool is_retry = strcmp(json_text(problem, "alternative"), GO_ON) == 0;
        expect_json(problem, is_retry ? "{'next': ['baton trigger patch@a']}" : "{'next': ['baton hosts a']}");
        retries += is_retry;
    }
    expect_int(retries, 1);
    expect_json(http("GET /status/patch"), RETRY);
}

/* The operator triggers the job while the host is still down. */
static void expect_recovery(struct agent *canary)
{
    advance_to("03:10");
    expect_only_retry_advised();
    expect_contains(errors_of(baton("trigger patch@a")), "the trigger waits");
    advance_to("03:12");
    expect_json(http("GET /status/patch"), "{'next_commands': ['baton hosts a'], 'alternative': '" GO_ON "'}");
    expect_contains(output_of(baton("status patch")), "A retry waits for that host.");
    int runs = execution_count("work");
    machine_power_on(host("a"));
    agent_launch(canary);
    advance_to("03:14");
    expect_int(execution_count("work"), runs + 1);
    reboot(canary);
    advance_to("03:16");
    expect_json(lock_of("patch@b"), "{'holders': [{'holder': 'b'}]}");
    baton_ok("status");
}

static void die_in_command(const char *keys)
{
    struct agent *canary = start_canary(keys);
    advance_to("03:00:30");
    machine_power_off(host("a"));
    advance_to("03:01:10");
    expect_only_retry_advised();
    expect_json(http("GET /status/patch@a"), RETRY);
    expect_recovery(canary);
}

SCENARIO(a_host_that_dies_in_its_command_is_retried)
{
    die_in_command("on_error: stop");
}

SCENARIO(a_dead_host_is_retried_although_its_failure_is_tolerated)
{
    die_in_command("max_failures: 1");
}

SCENARIO(a_dead_host_is_retried_although_the_job_continues)
{
    die_in_command("on_error: continue");
}

SCENARIO(a_host_that_dies_while_it_waits_to_reboot_is_retried)
{
    struct agent *canary = start_canary("on_error: stop");
    http("POST /locks/backup {'holder': 'a', 'ttl_ms': 3600000}");
    advance_to("03:02");
    machine_power_off(host("a"));
    peer_release("backup", 1, "succeeded");
    expect_recovery(canary);
}

SCENARIO(a_host_that_dies_in_verify_is_retried)
{
    struct agent *canary = start_canary("on_error: stop");
    advance_to("03:02");
    reboot(canary);
    advance_to("03:02:30");
    machine_power_off(host("a"));
    expect_recovery(canary);
}

SCENARIO(a_host_that_shuts_down_for_good_is_not_among_the_remaining)
{
    struct agent *canary = start_canary("on_error: continue");
    advance_to("03:02");
    agent_stop(canary);
    advance_to("03:10");
    expect_only_retry_advised();
    baton_ok("trigger patch");
    advance_to("04:15");
    expect_only_retry_advised();
}

SCENARIO(a_stopped_host_that_has_missed_its_turn_is_not_among_the_remaining)
{
    const char *yaml = "jobs: [{job: patch, " NIGHTLY ", hosts: each, window: 5m, on_error: continue, shell: work 1s}]";
    agent_start("a", yaml);
    agent_stop(agent_start("b", yaml));
    advance_to("03:06");
    expect_json(http("GET /status/patch"), "{'next_commands': ['baton drain b']}");
    baton_ok("drain b");
    baton_ok("status");
}

SCENARIO(the_advice_is_for_the_dead_host_of_the_cause_while_another_halts_the_group)
{
    static const char yaml[] = "jobs: [{job: %s, " NIGHTLY ", hosts: each, group: db, on_error: %s, shell: work 1m}]";
    agent_start("a", format(yaml, "patch", "continue"));
    advance_to("03:00:30");
    agent_start("b", format(yaml, "patch", "continue"));
    agent_kill(agent_start("c", format(yaml, "compact", "stop")));
    machine_power_off(host("a"));
    advance_to("03:05");
    expect_json(http("GET /status/patch"), "{'halt': {'host': 'c'}, 'next_commands': ['baton trigger patch@a']}");
}

SCENARIO(a_failed_host_that_was_taken_out_for_its_repair_is_retried)
{
    const char *yaml = "jobs: [{job: patch, " NIGHTLY ", hosts: each, shell: fail 1s}]";
    agent_start("a", yaml);
    advance_to("03:00:10");
    agent_start("b", yaml);
    baton_ok("drain a");
    pause_job("patch@a");
    expect_json(http("GET /status/patch"),
                "{'next_commands': ['baton undrain a', 'baton resume patch@a', 'baton trigger patch@a']}");
}

SCENARIO(a_retry_that_was_skipped_is_not_advised_again)
{
    program_install("a", "is-holiday", 100, 1);
    program_install("a", "task", SECOND_MS, 3);
    agent_start("a", "defaults: {skip_if: is-holiday, shell: task, window: 5m}\njobs:\n"
                     "- {job: halts, " NIGHTLY ", hosts: each}\n"
                     "- {job: continues, " NIGHTLY ", hosts: each, on_error: continue}\n"
                     "- {job: plain, " NIGHTLY "}\n");
    advance_to("03:01");
    program_install("a", "task", SECOND_MS, 0);
    const char *ids[] = {"halts@a", "continues@a", "plain"};
    for (size_t i = 0; i < sizeof ids / sizeof ids[0]; i++) {
        program_install("a", "is-holiday", 100, 0);
        baton_ok("trigger %s --wait", ids[i]);
        const char *shown = output_of(baton("status"));
        expect_contains(shown, "A retry was skipped by skip_if.");
        expect_contains(shown, format("baton history %s\n", ids[i]));
        expect_contains(output_of(baton("history %s", ids[i])), "skipped");
        program_install("a", "is-holiday", 100, 1);
        baton_ok("trigger %s --wait", ids[i]);
    }
    baton_ok("status");
}
