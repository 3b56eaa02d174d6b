/* An operator's morning with 3 nodes, 4 agents, 25 jobs and 2 notifiers. */
#include "scenario.h"

enum { HOSTS = 4, CHORES = 21 };

static const char *site_file(void)
{
    const char *yaml = "defaults: {window: 30m, ttl: 1m, report_output: true}\njobs:\n"
                       "- {schedule: backup, " NIGHTLY ", shell: backup}\n"
                       "- {schedule: reindex, " NIGHTLY ", estimate: 20s, shell: work 14m}\n"
                       "- {schedule: rotate, " NIGHTLY ", command: [" OS_PROGRAMS "rotate]}\n"
                       "- {schedule: report, " NIGHTLY ", shell: work 1m}\n";
    for (int i = 0; i < CHORES; i++) {
        yaml = format("%s- {schedule: chore-%02d, " NIGHTLY ", shell: chore}\n", yaml, i);
    }
    return yaml;
}

/* Runs `baton status`, checks its exit code and summary line, and returns the remaining lines. */
static const char *expect_status(int exit_code, const char *summary)
{
    struct process *status = baton("status");
    char *rest = format("%s", output_of(status));
    expect_int(status->exit_code, exit_code);
    expect_text(strsep(&rest, "\n"), summary);
    return rest != nullptr ? rest : "";
}

static void expect_line(char **lines, const char *name, const char *state, const char *cause)
{
    const char *line = *lines != nullptr ? strsep(lines, "\n") : "";
    expect_contains(line, format("\t%s\t%s\t", name, state));
    expect_contains(line, cause);
}

static const char *holder_of(const char *job)
{
    return json_text(json_array_get(json_object_get(lock_of(job), "holders"), 0), "holder");
}

static struct agent *agent_on(struct agent **agents, const char *name, bool is_wanted)
{
    while ((strcmp((*agents)->host, name) == 0) != is_wanted) {
        agents++;
    }
    return *agents;
}

static void trigger_chores(void)
{
    for (int i = 0; i < CHORES; i++) {
        baton_ok("trigger chore-%02d", i);
    }
}

/* Returns the agent that died. */
static struct agent *four_things_break(struct agent **agents)
{
    advance_to("03:03");
    expect_int(execution_count("chore"), CHORES);
    const char *hung_on = holder_of("reindex");
    struct agent *dead = agent_on(agents, hung_on, false);
    agent_kill(dead);
    advance_to("03:04");
    char *lines =
        format("%s", expect_status(1, "25 jobs: 2 failing, 1 stuck, 1 paused, 21 ok; 1 host down; cluster ok"));
    expect_line(&lines, "backup", "failing", "the command's last line");
    expect_line(&lines, "reindex", "stuck", hung_on);
    expect_line(&lines, "rotate", "failing", OS_PROGRAMS "rotate");
    expect_line(&lines, dead->host, "down", "heartbeat");
    expect_line(&lines, "report", "paused", "freeze of report");
    return dead;
}

static void all_is_repaired(struct agent *dead)
{
    program_install(EVERY_HOST, "backup", MINUTE_MS, 0);
    program_install(EVERY_HOST, "rotate", SECOND_MS, 0);
    agent_launch(dead);
    baton_ok("trigger backup");
    baton_ok("trigger rotate");
    advance_to("03:15");
    expect_status(0, "25 jobs: 1 paused, 24 ok; cluster ok");
    const json_t *record = http("GET /hosts/%s", dead->host);
    expect_json(record, "{'state': 'up'}");
    expect_contains(json_text(record, "last_down_at"), "2027-03-01T03:03:");
    expect_contains(json_text(record, "since"), "2027-03-01T03:10:");
}

static void a_busy_host_is_drained_and_stopped(struct agent **agents)
{
    trigger_chores();
    advance_to("03:15:30");
    struct agent *busy = agent_on(agents, holder_of("chore-00"), true);
    struct process *drain = baton_start("office", "drain %s --wait", busy->host);
    advance_to("03:17");
    expect_exit(drain, 0, "03:16..03:16:05");
    trigger_chores();
    agent_stop(busy);
    advance_to("03:19");
    expect_int(execution_count("chore"), 3 * CHORES);
    for (int i = 0; i < CHORES; i++) {
        const char *once = "{'state': 'succeeded', 'attempts': 1}";
        expect(strcmp(execution("chore", 2 * CHORES + i)->host, busy->host) != 0);
        expect_json(http("GET /schedules/chore-%02d/firings", i),
                    format("{'firings': [%s, %s, %s]}", once, once, once));
    }
    const json_t *hosts = json_object_get(json_loads(baton_ok("hosts --json"), 0, nullptr), "hosts");
    for (int i = 0; i < HOSTS; i++) {
        expect_text(json_text(json_find(hosts, "name", agents[i]->host), "state"),
                    agents[i] == busy ? "stopped" : "up");
    }
    expect_status(0, "25 jobs: 1 paused, 24 ok; 1 host drained; cluster ok");
}

SCENARIO_WITH_NODES(four_problems_are_shown_sent_and_repaired, 3)
{
    struct agent *agents[HOSTS];
    program_install(EVERY_HOST, "backup", MINUTE_MS, 1);
    program_install(EVERY_HOST, "chore", MINUTE_MS, 0);
    struct process *first = baton_start("alerts-1", "notify --webhook-file webhook");
    baton_ok("freeze report --for 1h --reason audit");
    for (int i = 0; i < HOSTS; i++) {
        agents[i] = agent_start(format("web-%d", i + 1), site_file());
    }
    baton_start("alerts-2", "notify --webhook-file webhook");
    struct agent *dead = four_things_break(agents);
    advance_to("03:05");
    expect_json(webhook_message("reindex", "stuck"), "{}");
    expect_json(webhook_message("rotate", "failing"), "{}");
    expect_json(webhook_message(dead->host, "down"), "{}");
    expect_contains(json_text(webhook_message("backup", "failing"), "text"), "> the command's last line");

    process_signal(first, SIGKILL);
    int leader = cluster_leader();
    node_kill(leader);
    advance_to("03:05:15");
    node_start(leader);
    advance_to("03:10");
    all_is_repaired(dead);
    a_busy_host_is_drained_and_stopped(agents);
    advance_to("03:21");
    expect_json(webhook_message("backup", "ok"), "{}");
    expect_json(webhook_message("reindex", "ok"), "{}");
    expect_json(webhook_message("rotate", "ok"), "{}");
    expect_json(webhook_message(dead->host, "up"), "{}");
    expect_int(count_of(webhook_changes(), ", ") + 1, 8);
}
