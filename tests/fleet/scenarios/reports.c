/* What agents report for the status: a rejected file, clones, definitions and expected_every. */
#include "scenario.h"

#define BACKUP "jobs:\n- {job: backup, " NIGHTLY ", shell: work 1m"

static json_t *entry(const char *list, const char *code)
{
    return json_find(json_object_get(http("GET /status"), list), "code", code);
}

static void expect_nothing_shown(void)
{
    expect_json(http("GET /status"), "{'problems': [], 'notes': []}");
}

/* ---- rejected files ---- */

static void fail_to_start(const struct agent *agent)
{
    expect_int(process_wait(baton_start(agent->host, "agent --config %s", agent->path), MINUTE_MS)->exit_code, 78);
}

SCENARIO(a_rejected_reload_is_a_problem_that_quotes_nothing)
{
    static const char *const cases[][2] = {
        {", hunter2: 1}", ":2: unknown key"},
        {", shel: hunter2}", ":2: unknown key: is \"shell\" meant?"},
        {", ttl: hunter2}", ":2: ttl: the value is invalid"},
        {", ttl: 9000d}", ":2: ttl: locks and durations are limited to"},
        {", ttl: 20s}", "it needs 30s, and the ttl is 20s"},
        {", limit: hunter2}", ":2: limit: there is no \"…\" in limits"},
        {", user: \"hunter2}", ": invalid YAML"},
    };
    struct agent *a = agent_start("a", BACKUP "}");
    for (size_t i = 0; i < _Countof(cases); i++) {
        agent_reload(a, format(BACKUP "%s", cases[i][0]));
        const json_t *problem = entry("problems", "file_rejected");
        expect_json(problem, "{'kind': 'host', 'name': 'a', 'next': []}");
        expect_contains(json_text(problem, "text"), "check it with `baton agent --check`, and reload the agent.");
        expect_contains(json_text(problem, "text"), a->path);
        expect_contains(json_text(problem, "text"), cases[i][1]);
        expect_lacks(json_text(problem, "text"), "hunter2");
    }
    baton_ok("drain a");
    expect(entry("problems", "file_rejected") == nullptr);
    baton_ok("undrain a");
    agent_reload(a, BACKUP "}");
    expect_nothing_shown();
}

SCENARIO(an_agent_that_cannot_start_says_why_and_keeps_its_jobs)
{
    struct agent *a = agent_start("a", "name: main\n" BACKUP "}");
    agent_stop(a);
    agent_edit(a, "name: main\n" BACKUP ", ttl: [}");
    fail_to_start(a);
    expect_contains(json_text(entry("problems", "file_rejected"), "text"),
                    "main has rejected its file, and is not running");
    expect_json(http("GET /hosts/a"), "{'state': 'stopped', 'jobs': ['backup']}");
    agent_edit(a, "name: main\n" BACKUP "}");
    agent_launch(a);
    expect_nothing_shown();
}

SCENARIO(a_failed_start_neither_stops_a_live_agent_nor_keeps_a_dead_one_up)
{
    const char *report =
        "POST /heartbeats {'host': 'a', 'agent': 'main', 'stopping': true, 'rejected': 'invalid YAML'}";
    struct agent *a = agent_start("a", "name: main\n" BACKUP "}");
    http("%s", report);
    expect_json(http("GET /hosts/a"), "{'state': 'up'}");
    advance_by(MINUTE_MS);
    expect_nothing_shown();
    agent_kill(a);
    for (int i = 0; i < 8; i++) {
        advance_by(5 * SECOND_MS);
        http("%s", report);
    }
    expect_contains(json_text(entry("problems", "file_rejected"), "text"), "is not running");
}

SCENARIO(an_agent_that_cannot_read_its_name_reports_nothing)
{
    fail_to_start(agent_create("a", BACKUP ", ttl: [}\nname: main"));
    expect(http("GET /hosts/a") == nullptr);
}

/* ---- YAML tags ---- */

SCENARIO(a_tag_on_a_command_stops_only_its_job)
{
    static const char *const keys[] = {
        "shell: ! work 1m",
        "shell: !work 1m",
        "shell: !!work 1m",
        "shell: ! \"work 1m\"",
        "shell: ! [ -e file ]",
        "shell: ! { test -e file; }",
        "command: [work, ! 1m]",
        "command: ! [work, 1m]",
        "shell: work 1m, only_if: ! true",
        "shell: work 1m, skip_if: [! false]",
        "shell: work 1m, hosts: each, verify: ! true",
        "shell: work 1m, on_failure: ! true",
    };
    enum { KEYS = _Countof(keys) };
    const char *yaml = "jobs:\n- {job: backup, " NIGHTLY ", shell: !!str work 1m}";
    for (int i = 0; i < KEYS; i++) {
        yaml = format("%s\n- {job: tagged-%d, " NIGHTLY ", %s}", yaml, i, keys[i]);
    }
    struct agent *a = agent_start("a", yaml);
    const char *status = output_of(baton("status"));
    expect_int(count_of(status, "YAML drops a leading !"), KEYS + KEYS); /* each job has a row and a note */
    for (int i = 0; i < KEYS; i++) {
        expect_contains(status, format("%s:%d: ", a->path, i + 3));
    }
    trigger_job("tagged-0");
    advance_to("03:05");
    expect_json(http("GET /status"), format("{'counts': {'ok': 1, 'failing': %d}}", KEYS));
    expect_contains(output_of(baton("status tagged-1")), "YAML drops a leading !");
    expect_runs("backup 03:00 on a at 03:00");
    expect_int(process_wait(baton_start("a", "agent --config %s --check", a->path), MINUTE_MS)->exit_code, 78);
}

SCENARIO(a_tag_in_the_defaults_stops_the_jobs_that_inherit_it_until_it_is_quoted)
{
    const char *jobs = BACKUP "}\n- {job: own, " NIGHTLY ", shell: work 1m, only_if: null}";
    struct agent *a = agent_start("a", jobs);
    agent_reload(a, format("defaults: {only_if: ! true}\n%s", jobs));
    advance_to("03:05");
    expect_runs("own 03:00 on a at 03:00");
    agent_reload(a, format("defaults: {only_if: 'true'}\n%s", jobs));
    trigger_job("backup");
    advance_to("03:10");
    expect_runs("own 03:00 on a at 03:00", "backup trigger on a at 03:05..03:06");
    expect_nothing_shown();
}

/* ---- limits ---- */

static void refuse_job_lists(unsigned status)
{
    proxy_refuse("\"jobs\":[", status, "{\"code\": \"capacity\", \"detail\": \"The quota is reached.\"}");
}

SCENARIO(an_agent_whose_list_is_refused_stays_up_and_says_so)
{
    static const unsigned statuses[] = {400, 413, 507};
    for (size_t i = 0; i < _Countof(statuses); i++) {
        const char *name = format("host-%u", statuses[i]);
        refuse_job_lists(statuses[i]);
        struct agent *agent = agent_start(name, "jobs: [{job: backup, " MANUAL ", shell: work 1m}]");
        advance_by(2 * MINUTE_MS);
        expect_json(http("GET /hosts/%s", name), "{'state': 'up', 'jobs': []}");
        expect_contains(json_text(entry("problems", "over_limit"), "text"), "The quota is reached.");
        expect_contains(output_of(baton("hosts %s", name)), "The quota is reached.");
        expect_int(count_of(warnings_of(agent), "job list refused"), 1);
        proxy_pass();
        advance_by(15 * SECOND_MS);
        expect_json(http("GET /hosts/%s", name), "{'state': 'up', 'jobs': ['backup']}");
        expect_nothing_shown();
    }
}

SCENARIO(a_refused_list_leaves_the_last_one_in_force_across_a_restart)
{
    struct agent *a = agent_start("a", BACKUP "}");
    refuse_job_lists(507);
    agent_reload(a, BACKUP "}\n- {job: added, cron: '5 3 * * *', shell: work 1m}");
    agent_stop(a);
    expect_json(http("GET /hosts/a"), "{'state': 'stopped'}");
    expect(entry("problems", "over_limit") == nullptr);
    agent_launch(a);
    advance_to("03:10");
    expect_json(http("GET /hosts/a"), "{'state': 'up', 'jobs': ['backup'], 'last_down_at': null}");
    expect_json(entry("problems", "over_limit"), "{'kind': 'host', 'name': 'a'}");
    expect_runs("backup 03:00 on a at 03:00", "added 03:05 on a at 03:05");
}

SCENARIO(jobs_that_do_not_fit_into_a_heartbeat_are_reported)
{
    struct buffer yaml;
    buffer_init(&yaml);
    buffer_printf(&yaml, "log_level: info\njobs:\n");
    for (int i = 0; i < 1700; i++) {
        buffer_printf(&yaml, "- {job: j%0249d, " MANUAL ", shell: work 1m}\n", i);
    }
    buffer_printf(&yaml,
                  "- {job: absent, " MANUAL ", command: [absent]}\n- {job: tagged, " MANUAL ", shell: ! work}\n");
    buffer_append(&yaml, "", 1);
    proxy_refuse("/schedules/j", 400, "{}"); /* refusing the many declarations keeps the test fast */
    agent_start("a", (const char *)yaml.base);
    advance_by(MINUTE_MS);
    expect_json(http("GET /hosts/a"), "{'state': 'up', 'cannot_start': [{'id': 'tagged'}]}");
    expect_contains(json_text(entry("problems", "over_limit"), "text"), "Only 1632 of its 1702 jobs fit");
    buffer_close(&yaml);
}

/* ---- clones ---- */

SCENARIO(clones_are_a_problem_until_one_is_gone)
{
    agent_start("a", "name: twin\n" BACKUP "}");
    struct agent *clone = agent_start("a", "name: twin\n" BACKUP "}");
    advance_by(15 * SECOND_MS);
    const char *since = json_text(entry("problems", "cloned"), "since");
    for (int i = 0; i < 30; i++) {
        expect_json(entry("problems", "cloned"), format("{'name': 'a', 'since': '%s'}", since));
        advance_by(10 * SECOND_MS);
    }
    agent_kill(clone);
    advance_by(MINUTE_MS);
    expect_nothing_shown();
}

SCENARIO_WITH_NODES(a_restart_or_a_failover_is_no_clone, 3)
{
    struct agent *a = agent_start("a", BACKUP "}");
    for (int i = 0; i < 4; i++) {
        agent_kill(a);
        host("a")->skew_ms -= 10 * SECOND_MS; /* the new process seems older */
        agent_launch(a);
        node_pause(cluster_leader(), 5 * SECOND_MS);
        advance_by(20 * SECOND_MS);
        expect(entry("problems", "cloned") == nullptr);
    }
}

/* ---- definitions ---- */

SCENARIO(the_host_whose_job_differs_is_named)
{
    const char *same = BACKUP "}\n- {job: patch, " NIGHTLY ", hosts: each, shell: work 1m, stage: 2}";
    agent_start("a", same);
    agent_start("b", "name: other\n" BACKUP "}\n- {stage: 1, job: patch, " NIGHTLY ", hosts: each, shell: work 1m}");
    struct agent *c = agent_start("c", same);
    expect_nothing_shown();
    agent_reload(c,
                 BACKUP ", environment: {A: b}}\n- {job: patch, " NIGHTLY ", hosts: each, shell: work 2m, stage: 2}");
    expect_json(http("GET /status"),
                "{'problems': [], 'notes': [{'name': 'backup', 'code': 'definitions_differ', 'hosts': ['c']}, "
                "{'name': 'patch', 'code': 'definitions_differ', 'hosts': ['c']}]}");
    expect_json(entry("notes", "definitions_differ"), "{'next': []}");
    expect_contains(baton_ok("status backup"), "definition on c differs from that on a.");
    expect_contains(baton_ok("status patch"), "definition on c differs from that on a.");
    expect_lacks(json_text(entry("notes", "definitions_differ"), "text"), c->path);
    agent_reload(c, same);
    expect_nothing_shown();
}

SCENARIO(hosts_without_an_agent_that_disagree_on_a_constraint_get_a_note)
{
    static const char *const keys[] = {"'parallel': 2", "'pause_ms': 1000", "'on_error': 'continue'",
                                       "'max_failures': 1"};
    for (int i = 0; i < 4; i++) {
        for (int name = 'a'; name <= 'b'; name++) {
            const char *id = format("job%d@%c", i, name);
            const json_t *lock =
                http("POST /locks/%s {'holder': '%c', 'ttl_ms': 60000, 'constraints': {'job': 'job%d'%s%s}}", id, name,
                     i, name == 'b' ? ", " : "", name == 'b' ? keys[i] : "");
            peer_release(id, json_integer_value(json_object_get(lock, "token")), "succeeded");
            advance_by(2 * SECOND_MS);
        }
        expect_contains(baton_ok("status job%d", i), "differs from the one in force");
        expect_int(json_array_size(json_object_get(http("GET /status"), "notes")), i + 1);
    }
}

/* ---- expected_every ---- */

SCENARIO(expected_every_overrides_a_pause)
{
    struct agent *a = agent_start("a", "jobs: [{job: sync, every: 1h, shell: work 1m, expected_every: 90m}]");
    advance_to("03:05");
    pause_job("sync");
    advance_to("04:30");
    expect_json(http("GET /status"), "{'problems': [], 'counts': {'paused': 1}}");
    advance_to("04:32");
    expect_json(http("GET /status"),
                "{'counts': {'failing': 1}, 'problems': [{'code': 'overdue', 'next': ['baton freezes sync']}]}");
    baton_ok("resume sync");
    baton_ok("trigger sync");
    advance_by(2 * MINUTE_MS);
    expect_nothing_shown();
    pause_job("sync");
    agent_reload(a, "jobs: [{job: sync, every: 1h, shell: work 1m}]");
    advance_to("07:00");
    expect_nothing_shown();
}

SCENARIO(expected_every_spares_a_host_that_is_drained_or_skips_while_others_succeed)
{
    const char *yaml =
        "jobs: [{job: patch, every: 1h, hosts: each, skip_if: is-idle, shell: work 1m, expected_every: 90m}]";
    program_install(EVERY_HOST, "is-idle", 0, 1);
    program_install("b", "is-idle", 0, 0);
    agent_start("a", yaml);
    agent_start("b", yaml);
    agent_start("c", yaml);
    baton_ok("drain c");
    advance_to("05:10");
    expect_json(http("GET /status"), "{'problems': [], 'notes': [{'code': 'host_skipping', 'hosts': ['b']}]}");
    program_install("a", "is-idle", 0, 0);
    advance_to("06:40");
    expect_json(http("GET /status"), "{'counts': {'failing': 1}, 'problems': [{'name': 'patch', 'code': 'overdue'}]}");
    program_install("a", "is-idle", 0, 1);
    advance_to("07:10");
    expect_json(http("GET /status"), "{'problems': [], 'notes': [{'code': 'host_skipping', 'hosts': ['b']}]}");
    pause_job("patch@a");
    program_install("b", "is-idle", 0, 1);
    advance_to("08:40");
    expect_json(entry("problems", "overdue"), "{'hosts': ['a'], 'next': ['baton freezes patch@a']}");
}

SCENARIO(baton_run_declares_expected_every)
{
    process_wait(baton_start("a", "run sync --every 1h --expected-every 2h -- true"), MINUTE_MS);
    expect_json(timetable_of("sync"), "{'expected_every_ms': 7200000}");
}
