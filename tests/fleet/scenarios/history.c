/* What the cluster retains of a job, and the commands that read or purge it. */
#include "scenario.h"

#define OTHER_JOB "{job: other, " MANUAL ", shell: 'true'}"

/* Hosts a and b run a round at 03:00, and then the job is removed from their files. */
static void run_and_remove_patch(int exit_code)
{
    const char *yaml = "jobs: [" OTHER_JOB ", {job: patch, " NIGHTLY ", hosts: each, shell: patch}]";
    program_install(EVERY_HOST, "patch", MINUTE_MS, exit_code);
    struct agent *a = agent_start("a", yaml);
    struct agent *b = agent_start("b", yaml);
    advance_to("03:05");
    agent_reload(a, "jobs: [" OTHER_JOB "]");
    agent_reload(b, "jobs: [" OTHER_JOB "]");
    advance_to("03:10");
}

SCENARIO(a_removed_rolling_job_keeps_its_history)
{
    run_and_remove_patch(0);
    expect_int(count_of(baton_ok("history patch"), "succeeded"), 2);
    expect_int(count_of(baton_ok("runs patch"), "succeeded"), 2);
    expect_int(count_of(baton_ok("firings patch"), "succeeded"), 1);
}

SCENARIO(history_has_all_pages_of_rounds)
{
    enum { HOSTS = 60, ROUNDS = 70 };
    for (int i = 0; i < HOSTS; i++) {
        http("PUT /schedules/patch@h%d/timetable {'cron': '@manual', 'holder': 'h%d', 'constraints': {'job': 'patch'}}",
             i, i);
    }
    for (int i = 0; i < ROUNDS; i++) {
        trigger_job("patch");
        http("POST /schedules/patch/stop");
    }
    expect_json(http("GET /schedules/patch/rounds"), "{'more': true}");
    expect_json(http("GET /schedules/patch/rounds?before=unknown"), "{'rounds': [], 'more': false}");
    expect_int(count_of(baton_ok("history patch"), "missed"), (int64_t)HOSTS * ROUNDS);
    expect_int(count_of(baton_ok("firings patch"), "\n"), ROUNDS);
}

SCENARIO(a_command_names_a_field_that_the_node_does_not_know)
{
    proxy_refuse("limit=", 400, "{'code': 'unknown_field', 'field': 'limit'}");
    const struct process *refused = baton("firings patch --limit 1");
    expect_int(refused->exit_code, 64);
    expect_contains(errors_of(refused), "\"limit\", and may need an upgrade");
}

SCENARIO(a_purge_removes_a_halted_job_with_its_former_hosts)
{
    run_and_remove_patch(3);
    expect_contains(baton_ok("history patch"), "failed");
    peer_release("patch@eu", peer_acquire("patch@eu", ""), "succeeded");
    baton_ok("ack patch --reason retired");
    baton_ok("schedule rm patch --purge");
    expect(http("GET /status/patch") == nullptr);
    expect_int(http_status("DELETE /schedules/patch/ack"), 404);
    expect_int(count_of(baton_ok("history --actions"), "purged"), 1);
    expect_lacks(baton_ok("history patch"), "failed");
    expect_contains(baton_ok("runs patch@eu"), "succeeded");
}

SCENARIO(a_running_job_is_not_purged_and_a_declared_one_returns)
{
    const char *yaml = "jobs: [{job: patch, cron: '0,20 3 * * *', hosts: each, window: 10m, shell: work 1m}]";
    agent_start("a", yaml);
    agent_start("b", yaml);
    advance_to("03:01:30");
    expect_int(http_status("DELETE /schedules/patch?purge=true"), 409);
    expect_contains(baton_ok("history patch"), "succeeded");
    advance_to("03:15");
    pause_job("patch");
    expect_json(http("DELETE /schedules/patch?purge=true"), "{'hosts': 2}");
    advance_to("03:25");
    expect_json(http("GET /status/patch"), "{'state': 'paused'}");
    expect_int(execution_count("work"), 2);
}

SCENARIO(logs_names_the_host_that_has_a_start_of_the_history)
{
    run_and_remove_patch(0);
    const char *start = json_text(firing_of("patch@b", "03:00"), "started_at");
    expect_contains(errors_of(baton("logs patch --firing %s", start)), "  ssh b ");
}
