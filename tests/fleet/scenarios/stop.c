/* What a stopping agent waits for. */
#include "scenario.h"

SCENARIO(drain_lets_a_command_finish_and_ends_standbys)
{
    const char *yaml = "jobs: [{schedule: backup, " NIGHTLY ", attempts: 2, drain: 10m, shell: work 10m}]";
    struct agent *running = agent_start("a", yaml);
    advance_to("03:00:10");
    struct agent *standby = agent_start("b", yaml);
    advance_to("03:05");
    expect_json(health_of(standby, "backup"), "{'standbys': 1}");
    process_signal(running->process, SIGTERM);
    process_signal(standby->process, SIGTERM);
    advance_to("03:09");
    expect_exit(standby->process, 0, "03:05");
    expect_text(warnings_of(standby), "");
    expect_contains(log_of(running), "msg=stopping");
    expect_json(health_of(running, "backup"), "{'state': 'running'}");
    advance_to("03:11");
    expect_exit(running->process, 0, "03:10");
    expect_firing("backup", "03:00", "{'state': 'succeeded', 'attempts': 1}");
}

SCENARIO(drain_ends_by_time_or_by_a_second_signal)
{
    struct agent *a =
        agent_start("a", "defaults: {shell: work 2h}\n"
                         "jobs: [{schedule: short, " NIGHTLY ", drain: 2m}, {schedule: long, " NIGHTLY ", drain: 1h}]");
    advance_to("03:05");
    process_signal(a->process, SIGTERM);
    advance_to("03:06:59");
    expect_firing("short", "03:00", "{'state': 'running'}");
    advance_to("03:07:01");
    expect_firing("short", "03:00", "{'state': 'failed', 'reason': 'interrupted'}");
    expect_firing("long", "03:00", "{'state': 'running'}");
    agent_stop(a);
    expect_firing("long", "03:00", "{'state': 'failed', 'reason': 'interrupted'}");
}

SCENARIO(a_stopping_agent_is_up_and_leaves_new_firings_to_others)
{
    struct agent *a = agent_start("a", "jobs:\n"
                                       "- {schedule: backup, " NIGHTLY ", drain: 1h, shell: work 10m}\n"
                                       "- {schedule: later, cron: '5 3 * * *', shell: work 1m}\n");
    advance_to("03:01");
    process_signal(a->process, SIGTERM);
    advance_to("03:09");
    expect_json(http("GET /hosts/a"), "{'state': 'up'}");
    advance_to("03:10:02");
    expect_exit(a->process, 0, "03:10");
    expect_json(http("GET /hosts/a"), "{'state': 'stopped'}");
    expect_runs("backup 03:00 on a at 03:00");
}

SCENARIO(a_stop_waits_for_the_report_of_a_success)
{
#define RETRIED(id) "jobs: [{schedule: " id ", " NIGHTLY ", attempts: 2, ttl: 5m, shell: work 1m}]"
    struct agent *patient = agent_start("a", RETRIED("patient"));
    struct agent *interrupted = agent_start("b", RETRIED("interrupted"));
    advance_to("03:00:50");
    host("a")->is_cut_off = true;
    host("b")->is_cut_off = true;
    advance_to("03:01:05");
    expect_contains(log_of(patient), "outcome=succeeded");
    process_signal(patient->process, SIGTERM);
    process_signal(interrupted->process, SIGTERM);
    advance_to("03:02");
    expect_contains(log_of(patient), "waiting until a success is reported");
    expect_contains(log_of(interrupted), "waiting until a success is reported");
    process_signal(interrupted->process, SIGTERM);
    advance_to("03:03");
    expect_exit(interrupted->process, 0, "03:02:00..03:02:07");
    host("a")->is_cut_off = false;
    advance_to("03:04");
    expect_exit(patient->process, 0, "03:03:00..03:03:05");
    expect_firing("patient", "03:00", "{'state': 'succeeded', 'attempts': 1}");
}

SCENARIO(a_stop_does_not_wait_for_a_silent_service)
{
    host("a")->is_cut_off = true;
    struct agent *a = agent_create("a", "jobs: [{schedule: backup, " NIGHTLY ", shell: work 1m}]");
    a->variables = "BATON_TIMEOUT=1h";
    agent_launch(a);
    advance_to("03:00:10");
    expect_contains(log_of(a), "acquiring the lock");
    agent_stop(a);
    expect_exit(a->process, 0, "03:00:10..03:00:13");
}

/* An agent that starts just after a firing reads the ledger before it requests the lock. */
SCENARIO(a_stop_does_not_wait_for_the_ledger_of_a_silent_service)
{
    host("a")->is_cut_off = true;
    advance_to("03:00:01");
    struct agent *a = agent_create("a", "jobs: [{job: backup, " NIGHTLY ", shell: work 1m}]");
    a->variables = "BATON_TIMEOUT=1h";
    agent_launch(a);
    advance_to("03:00:05");
    expect_lacks(log_of(a), "acquiring the lock");
    agent_stop(a);
    expect_exit(a->process, 0, "03:00:05..03:00:08");
}

SCENARIO(a_stop_returns_a_grant_that_is_on_its_way)
{
    json_int_t token = peer_acquire("backup", "");
    struct agent *a = agent_start("a", "jobs: [{job: backup, " NIGHTLY ", window: 1h, shell: work 1m}]");
    advance_to("03:01");
    host("a")->is_cut_off = true;
    peer_release("backup", token, "succeeded");
    advance_by(100);
    expect_json(lock_of("backup"), "{'holders': [{'holder': 'a', 'provisional': true}]}");
    host("a")->is_cut_off = false;
    agent_stop(a);
    expect_int(json_array_size(json_object_get(http("GET /locks"), "locks")), 0);
    advance_to("03:02");
    baton_ok("status");
    expect_no_runs();
}
