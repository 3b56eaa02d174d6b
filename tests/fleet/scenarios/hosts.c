/* Heartbeats, jobs that cannot start, and drains. */
#include <sys/stat.h>

#include "scenario.h"

#define AT_NOON "jobs: [{schedule: backup, cron: '0 12 * * *', shell: work 1m}]"

static json_t *host_record(const char *name)
{
    return http("GET /hosts/%s", name);
}

static const char *why_it_cannot_start(const char *name, const char *job)
{
    return json_text(json_find(json_object_get(host_record(name), "cannot_start"), "id", job), "message");
}

/* ---- presence ---- */

/* One of the agent's two endpoints never responds. */
SCENARIO_WITH_NODES(an_agent_without_jobs_is_up_until_it_stops, 3)
{
    int silent = (cluster_leader() + 1) % 3;
    node_pause(silent, HOUR_MS);
    struct agent *a = agent_start(
        "a", format("endpoints: ['http://n%d:7420', 'http://n%d:7420']\njobs: []", silent + 1, cluster_leader() + 1));
    advance_by(2 * SECOND_MS);
    expect_json(host_record("a"), "{'state': 'up'}");
    const char *name = json_text(json_array_get(json_object_get(host_record("a"), "agents"), 0), "name");
    advance_to("03:10");
    expect_json(host_record("a"), "{'state': 'up', 'last_down_at': null}");
    agent_stop(a);
    expect_json(host_record("a"), "{'state': 'stopped'}");
    expect_text(warnings_of(a), "");
    agent_launch(a);
    advance_by(2 * SECOND_MS);
    expect_json(host_record("a"), format("{'state': 'up', 'agents': [{'name': '%s'}]}", name));
    agent_stop(a);
    expect_text(warnings_of(a), "");
}

static void expect_problem_of_host(const char *name, bool is_expected)
{
    const json_t *problem = json_find(json_object_get(http("GET /status"), "problems"), "name", name);
    expect_int(problem != nullptr, is_expected);
    expect_int(strstr(leader_metrics(), format("host=\"%s\"", name)) != nullptr, is_expected);
}

SCENARIO(an_idle_host_is_no_problem_while_it_is_down_or_afterwards)
{
    baton_start("alerts", "notify --webhook-file webhook");
    struct agent *idle = agent_start("idle", "jobs: []");
    advance_by(MINUTE_MS);
    agent_kill(idle);
    advance_by(10 * MINUTE_MS);
    expect_contains(output_of(baton("hosts")), "down");
    expect_problem_of_host("idle", false);
    const struct process *status = baton("status");
    expect_int(status->exit_code, 0);
    expect_lacks(output_of(status), "down");
    agent_launch(idle);
    advance_by(5 * MINUTE_MS);
    agent_reload(idle, AT_NOON);
    advance_by(5 * MINUTE_MS);
    expect_text(webhook_changes(), "");
}

SCENARIO(a_down_host_without_jobs_is_a_problem_if_something_depends_on_it)
{
    const char *const names[] = {"peer", "rolling", "rejected", "over"};
    const char *const details[] = {"", "", ", 'rejected': 'line 1'",
                                   ", 'rejected': 'too many', 'rejected_kind': 'over_limit'"};
    node_place(0, host("with-node"));
    advance_by(10 * SECOND_MS);
    agent_kill(agent_start("with-node", "jobs: []"));
    peer_acquire("held", "");
    const json_t *turn =
        http("POST /locks/patch@rolling {'holder': 'rolling', 'ttl_ms': 60000, 'constraints': {'job': 'patch'}}");
    peer_release("patch@rolling", json_integer_value(json_object_get(turn, "token")), "succeeded");
    for (size_t i = 0; i < _Countof(names); i++) {
        http("POST /heartbeats {'host': '%s', 'agent': 'main', 'jobs': []%s}", names[i], details[i]);
    }
    advance_by(2 * MINUTE_MS);
    expect_problem_of_host("with-node", true);
    for (size_t i = 0; i < _Countof(names); i++) {
        expect_problem_of_host(names[i], true);
    }
}

SCENARIO(a_reported_host_recovers_although_it_has_become_idle)
{
    baton_start("alerts", "notify --webhook-file webhook");
    struct agent *agent = agent_start("peer", "jobs: []");
    json_int_t token = peer_acquire("held", "");
    agent_kill(agent);
    advance_by(10 * MINUTE_MS);
    expect_json(webhook_message("peer", "down"), "{}");
    peer_release("held", token, "succeeded");
    advance_by(10 * MINUTE_MS);
    expect_problem_of_host("peer", false);
    agent_launch(agent);
    advance_by(10 * MINUTE_MS);
    expect_json(webhook_message("peer", "up"), "{}");
}

SCENARIO(a_reload_stops_the_former_identity)
{
    struct agent *agent = agent_start("old", "name: first\n" AT_NOON);
    expect_json(timetable_of("backup"), "{'declarers': ['old']}");
    agent_reload(agent, "name: second\n" AT_NOON);
    expect_json(host_record("old"),
                "{'agents': [{'name': 'first', 'state': 'stopped'}, {'name': 'second', 'state': 'up'}]}");
    agent_reload(agent, "holder: new\nname: second\n" AT_NOON);
    expect_json(host_record("old"), "{'state': 'stopped'}");
    expect_json(host_record("new"), "{'state': 'up', 'jobs': ['backup']}");
    expect_json(timetable_of("backup"), "{'declarers': ['new']}");
}

SCENARIO(host_rm_says_that_a_host_remains_until_its_last_agent_is_down)
{
    agent_stop(agent_start("a", "name: former\n" AT_NOON));
    agent_kill(agent_start("a", "name: present\n" AT_NOON));
    const struct process *partial = baton("host rm a");
    expect_int(partial->exit_code, 0);
    expect_text(output_of(partial), "");
    expect_contains(errors_of(partial), "warning: host a remains");
    const struct process *refused = baton("host rm a");
    expect_int(refused->exit_code, 1);
    expect_contains(errors_of(refused), "counts as up for 30s");
    advance_by(MINUTE_MS);
    expect_text(errors_of(baton("host rm a")), "");
    expect(host_record("a") == nullptr);
}

SCENARIO(two_agents_with_the_same_name_and_different_jobs_log_a_warning)
{
    const char *warning = "another agent has the same holder and name";
    struct agent *first = agent_start("a", "name: twin\n" AT_NOON);
    struct agent *second =
        agent_start("a", "name: twin\njobs: [{schedule: other, cron: '0 12 * * *', shell: work 1m}]");
    advance_to("02:57:45");
    expect_between(count_of(warnings_of(first), warning) + count_of(warnings_of(second), warning), 1, 2);
}

/* ---- jobs that cannot start ---- */

SCENARIO(a_missing_program_or_directory_is_reported_until_it_is_there)
{
    agent_start("a",
                "jobs:\n"
                "- {schedule: no-program, " NIGHTLY ", command: [" OS_PROGRAMS "rotate]}\n"
                "- {schedule: no-directory, cron: '0 12 * * *', directory: /proc/self/cwd/data, shell: work 1m}\n");
    advance_by(2 * SECOND_MS);
    expect_contains(why_it_cannot_start("a", "no-program"), OS_PROGRAMS "rotate");
    expect_contains(why_it_cannot_start("a", "no-directory"), "/proc/self/cwd/data");
    advance_to("03:00:05");
    const json_t *run = json_object_get(lock_of("no-program"), "last_run");
    expect_json(run, "{'outcome': 'abandoned'}");
    expect_contains(json_text(run, "message"), OS_PROGRAMS "rotate");
    program_install("a", "rotate", MINUTE_MS, 0);
    expect(mkdir("data", 0700) == 0);
    advance_to("03:00:17");
    expect_json(host_record("a"), "{'cannot_start': []}");
}

SCENARIO(a_failed_start_is_reported_until_one_succeeds)
{
    program_break("a", "sync");
    agent_start("a", "jobs: [{schedule: sync, every: 5m, command: [sync]}]");
    advance_to("02:59:59");
    expect_json(host_record("a"), "{'cannot_start': []}");
    advance_to("03:00:03");
    expect_contains(why_it_cannot_start("a", "sync"), "can't be run");
    program_install("a", "sync", MINUTE_MS, 0);
    advance_to("03:04:59");
    expect_contains(why_it_cannot_start("a", "sync"), "can't be run");
    advance_to("03:06:03");
    expect_json(host_record("a"), "{'cannot_start': []}");
    expect_runs("sync 03:05 on a at 03:05");
}

/* ---- drains ---- */

SCENARIO(a_drained_host_skips_quietly_and_takes_an_open_firing_afterwards)
{
    baton_ok("drain a");
    struct agent *a =
        agent_start("a", "defaults: {shell: work 1m}\n"
                         "jobs: [{schedule: skipped, " NIGHTLY "}, {schedule: waiting, " NIGHTLY ", window: 4h}]");
    advance_to("03:10");
    expect_contains(log_of(a), "host drained");
    expect_json(health_of(a, "waiting"), "{'standbys': 1}");
    expect_contains(page_of(a, "/metrics"), "skips_total{schedule=\"skipped\",reason=\"frozen\"} 1");
    baton_ok("undrain a");
    advance_to("03:12");
    expect_runs("waiting 03:00 on a at 03:10..03:10:13");
    expect_firing("waiting", "03:00", "{'state': 'succeeded'}");
    expect_text(warnings_of(a), "");
}

SCENARIO(a_host_is_drained_and_stopped_without_losing_a_firing)
{
    const char *yaml = "jobs: [{schedule: backup, " MANUAL ", shell: work 10m}]";
    struct agent *old = agent_start("old", yaml);
    advance_to("03:00");
    const char *first = trigger_job("backup");
    advance_to("03:01");
    struct process *drain = baton_start("office", "drain old --wait");
    advance_to("03:02");
    struct process *trigger = baton("trigger backup --json");
    expect_exit(trigger, 0, "03:02");
    expect_contains(errors_of(trigger), "the trigger waits");
    advance_to("03:11");
    expect_exit(drain, 0, "03:10..03:10:03");
    agent_stop(old);
    agent_start("new", yaml);
    advance_to("03:22");
    expect_runs("backup trigger on old at 03:00", "backup trigger on new at 03:11");
    expect_firing("backup", first, "{'state': 'succeeded', 'holder': 'old'}");
    expect_firing("backup", json_text(json_loads(output_of(trigger), 0, nullptr), "occurrence"),
                  "{'state': 'succeeded', 'holder': 'new'}");
}

SCENARIO_WITH_NODES(a_drain_waits_through_a_leader_change, 3)
{
    struct agent *agent = agent_start("db-1", "jobs:\n"
                                              "- {schedule: backup, " NIGHTLY ", shell: work 10m}\n"
                                              "- {schedule: report, " MANUAL ", command: [absent]}\n");
    advance_to("03:01");
    struct process *drain = baton_start("office", "drain db-1 --wait --reason reboot");
    advance_to("03:02");
    expect_contains(output_of(drain), "db-1");
    struct process *acquire = baton("BATON_HOLDER=db-1 acquire report --ttl 1m");
    expect_exit(acquire, 1, "03:02");
    expect_contains(errors_of(acquire), "drained");
    expect_contains(errors_of(acquire), "reboot");
    expect_lacks(errors_of(acquire), "unfreeze");
    const char *hosts = baton_ok("hosts");
    expect_contains(hosts, format("db-1\tup\t%s\t%s\t2\t", "yes", json_text(health_of(agent, nullptr), "version")));
    expect_contains(hosts, "\tbackup\treport");
    expect_contains(baton_ok("hosts db-1"), "cannot start\treport, there is no such program");
    expect_contains(baton_ok("status"), "; 1 host drained; cluster ok");
    node_kill(cluster_leader());
    advance_to("03:03");
    struct process *status = baton("status");
    expect_int(status->exit_code, 1);
    expect_contains(output_of(status), "member_unreachable");
    advance_to("03:11");
    expect_exit(drain, 0, "03:10..03:10:05");
}

SCENARIO(a_host_whose_program_was_missing_tries_again_within_the_window)
{
    program_break("a", "dump");
    agent_start("a", "defaults: {on_failure: 'false'}\n"
                     "jobs: [{job: backup, " NIGHTLY ", window: 1h, command: [backup]},\n"
                     "  {job: dump, " NIGHTLY ", hosts: each, command: [dump]},\n"
                     "  {job: report, " NIGHTLY ", command: [backup]}]");
    advance_to("03:10");
    expect_int(json_array_size(json_object_get(http("GET /schedules/backup/runs"), "runs")), 1);
    expect_int(execution_count("false"), 3);
    program_install("a", "backup", MINUTE_MS, 0);
    advance_to("03:20");
    program_install("a", "dump", MINUTE_MS, 0);
    advance_to("03:30");
    expect_runs("backup 03:00 on a at 03:10..03:10:11", "dump@a 03:00 on a at 03:20..03:20:31");
}

SCENARIO(a_timetable_of_a_clone_with_other_jobs_goes_with_the_clone)
{
    agent_start("a", "name: twin\njobs: [{job: backup, cron: '0 12 * * *', shell: work 1m}]");
    struct agent *clone = agent_start("a", "name: twin\njobs: [{job: other, " MANUAL ", shell: work 1m}]");
    advance_to("03:05");
    agent_reload(clone, "name: twin\njobs: [{job: other, " MANUAL ", shell: work 1m}, "
                        "{job: backup, cron: '0 4 * * *', shell: work 1m}]");
    advance_to("03:10");
    expect_json(timetable_of("backup"), "{'cron': '0 4 * * *'}");
    agent_kill(clone);
    advance_to("03:12");
    expect_json(timetable_of("backup"), "{'cron': '0 12 * * *'}");
}

SCENARIO(what_a_clone_with_the_same_jobs_had_declared_costs_no_firing)
{
    agent_start("a", "name: twin\njobs: [{job: backup, " NIGHTLY ", shell: work 1m}]");
    /* This delay puts the first agent's next heartbeat, which repairs the timetable, after the check below. */
    advance_by(2 * SECOND_MS);
    agent_kill(agent_start("a", "name: twin\njobs: [{job: backup, cron: '0 4 * * *', after: dump, shell: work 1m}]"));
    expect_json(timetable_of("backup"), "{'constraints': {'after': ['dump']}}");
    advance_to("03:02");
    expect_runs("backup 03:00 on a at 03:00");
    expect_json(timetable_of("backup"), "{'cron': '0 3 * * *', 'constraints': null}");
}
