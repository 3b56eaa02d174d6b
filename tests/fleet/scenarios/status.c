/* What status and the notifier say about a round, and whether the command after "Next:" finishes it. */
#include <string.h>

#include "scenario.h"

#define NOTIFY "notify --webhook-file webhook --settle 0"

static const char *next_command(const char *job)
{
    static const char title[] = "next command\tbaton ";
    const char *line = strstr(output_of(baton("status %s", job)), title);
    return line == nullptr ? "" : format("%.*s", (int)strcspn(line + strlen(title), "\n"), line + strlen(title));
}

static void follow_advice(const char *job, const char *wanted)
{
    expect_text(next_command(job), wanted);
    baton_ok("%s", wanted);
}

/* ---- hosts that run a node; the scenario simulates their agents with HTTP requests ---- */

enum { HOSTS = 3 };

static bool is_away[HOSTS];

static void beat(int index, bool is_stopping)
{
    int n = index + 1;
    http("POST /heartbeats {'host': 'n%d', 'agent': 'a', 'jobs': ['own-%d', 'patch@n%d', 'trim@n%d'], 'stopping': %s}",
         n, n, n, n, is_stopping ? "true" : "false");
}

static void pass_minutes(int minutes)
{
    for (int step = 0; step < 6 * minutes; step++) {
        advance_by(10 * SECOND_MS);
        for (int i = 0; i < HOSTS; i++) {
            if (!is_away[i]) {
                beat(i, false);
            }
        }
    }
}

/* Returns the occurrence of a round of `patch`. */
static const char *round_begin(void)
{
    static const char keys[] = "'cron': '@manual', 'source': 'jobs.yaml:1', 'estimated_duration_ms': 1000";
    for (int n = 1; n <= HOSTS; n++) {
        beat(n - 1, false);
        http("PUT /schedules/own-%d/timetable {%s, 'holder': 'n%d'}", n, keys, n);
        http("PUT /schedules/trim@n%d/timetable {%s, 'holder': 'n%d', 'constraints': {'job': 'trim'}}", n, keys, n);
        http("PUT /schedules/patch@n%d/timetable {%s, 'holder': 'n%d', 'constraints': {'job': 'patch', 'reboots': "
             "true}}",
             n, keys, n);
    }
    baton_start("alerts", NOTIFY);
    pass_minutes(1);
    return trigger_job("patch");
}

/* Takes the host's turn, and begins its reboot. Returns the token of the lock, whose TTL is 5 minutes. */
static long long reboot_begin(int index, const char *occurrence, bool stops_cleanly)
{
    int n = index + 1;
    json_t *grant =
        http("POST /locks/patch@n%d {'holder': 'n%d', 'occurrence': '%s', 'ttl_ms': 300000}", n, n, occurrence);
    long long token = json_integer_value(json_object_get(grant, "token"));
    http("POST /locks/patch@n%d/renew {'token': %lld, 'phase': 'rebooting'}", n, token);
    beat(index, stops_cleanly);
    is_away[index] = true;
    node_kill(index);
    return token;
}

SCENARIO_WITH_NODES(a_clean_round_of_reboots_is_no_problem_and_sends_no_message, 3)
{
    const char *occurrence = round_begin();
    for (int i = 0; i < HOSTS; i++) {
        long long token = reboot_begin(i, occurrence, i == 0);
        pass_minutes(4);
        expect_contains(baton_ok("status"), format("n%d rebooting since 0", i + 1));
        expect_contains(baton_ok("hosts"), "rebooting since 2027-03-01");
        node_start(i);
        is_away[i] = false;
        beat(i, false);
        http("DELETE /locks/patch@n%d?token=%lld&outcome=succeeded", i + 1, token);
        advance_by(10 * SECOND_MS);
    }
    pass_minutes(2);
    expect_contains(baton_ok("status"), "3 of 3");
    expect_int(webhook_attempts(), 0);
}

SCENARIO_WITH_NODES(one_message_names_a_host_that_does_not_return, 3)
{
    (void)reboot_begin(1, round_begin(), false);
    pass_minutes(8);
    expect_int(webhook_attempts(), 1);
    const char *text = json_text(webhook_message("patch", "failing"), "text");
    expect_contains(text, "n2 did not return from its reboot in time. Repair that host first.");
    expect_contains(text, "n2/member_unreachable");
    expect_contains(text, "Next: baton trigger patch@n2 --seen 0\nTo go on without that host");
    baton_ok("resume patch --without n2");
    pass_minutes(1);
    expect_json(http("GET /status/patch"), "{'halt': null, 'cause': null}");
    text = json_text(webhook_message("patch", "ok"), "text");
    expect_contains(text, "Job patch goes on without n2: That host is drained.");
    expect_lacks(text, "recovered");
}

/* ---- real agents ---- */

SCENARIO(a_job_goes_on_without_a_forgotten_host_also_for_the_next_notifier)
{
    const char *yaml = "jobs: [{job: patch, " MANUAL ", hosts: each, shell: work 1m}]";
    agent_start("a", yaml);
    struct process *first = baton_start("first", NOTIFY);
    agent_stop(agent_start("b", yaml));
    advance_to("02:59");
    expect_contains(json_text(webhook_message("patch", "failing"), "text"),
                    "Its agent on b has stopped, so the other hosts are halted.");
    expect_text(next_command("patch"), "hosts b");
    process_signal(first, SIGTERM);
    baton_ok("host rm b");
    baton_start("second", NOTIFY);
    advance_to("03:01");
    expect_contains(json_text(webhook_message("patch", "ok"), "text"),
                    "Job patch goes on without b: That host was forgotten.");
}

SCENARIO(a_job_is_not_ok_since_before_the_failure_of_a_host_that_it_leaves_out)
{
    const char *yaml = "jobs: [{job: patch, " NIGHTLY ", hosts: each, shell: upgrade}]";
    program_install(EVERY_HOST, "upgrade", SECOND_MS, 0);
    agent_start("a", yaml);
    agent_start("b", yaml);
    advance_to("03:05");
    program_install("a", "upgrade", SECOND_MS, 3);
    baton_ok("trigger patch");
    advance_to("03:10");
    baton_ok("resume patch --without a");
    advance_to("03:15");
    expect_json(http("GET /status/patch"), "{'state': 'ok', 'since': null}");
    program_install("a", "upgrade", SECOND_MS, 0);
    baton_ok("undrain a");
    baton_ok("trigger patch@a --wait");
    expect_contains(json_text(http("GET /status/patch"), "since"), "T03:15:");
}

SCENARIO(a_repaired_round_counts_the_reboot_of_the_failed_turn)
{
    program_install("a", "is-outdated", 0, 0);
    program_install("a", "is-healthy", 0, 1);
    struct agent *a = agent_start("a", "jobs: [{job: patch, " NIGHTLY ", hosts: each, shell: work 1s, "
                                       "reboot_if: is-outdated, reboot_command: 'true', verify: is-healthy}]");
    advance_to("03:00:10");
    machine_power_off(host("a"));
    advance_to("03:01");
    machine_power_on(host("a"));
    agent_launch(a);
    advance_to("03:20");
    expect_firing("patch@a", "03:00", "{'state': 'failed', 'rebooted': true}");
    program_install("a", "is-outdated", 0, 1);
    program_install("a", "is-healthy", 0, 0);
    baton_ok("trigger patch@a --wait");
    expect_contains(baton_ok("status patch"), "1 of 1; 1 rebooted");
}

SCENARIO(the_hosts_that_a_window_left_out_are_triggered)
{
    const char *yaml = "jobs: [{job: patch, " NIGHTLY ", hosts: each, window: 15m, shell: work 10m}]";
    agent_start("a", yaml);
    agent_start("b", yaml);
    agent_start("c", yaml);
    advance_to("03:21");
    follow_advice("patch", "trigger patch --remaining --seen 2");
    advance_to("03:35");
    expect_int(execution_count(nullptr), 3);
    baton_ok("status");
}

SCENARIO(a_child_runs_again_after_its_missing_ancestors)
{
    agent_start("a", "jobs: [{job: full, " NIGHTLY ", shell: work 10m},"
                     "       {job: index, " NIGHTLY ", after: [full], window: 5m, shell: work 10m},"
                     "       {job: diff, cron: '10 * * * *', after: [index], window: 5m, shell: work 1s}]");
    baton_ok("pause full --for 10m");
    advance_to("03:16");
    follow_advice("diff", "trigger index --seen 0"); /* this trigger waits for `full`, and is missed */
    advance_to("03:22");
    expect_text(next_command("diff"), "status index");
    follow_advice("index", "trigger full --seen 0");
    advance_to("03:33");
    follow_advice("index", "trigger index --seen 0");
    advance_to("03:44");
    follow_advice("diff", "trigger diff --seen 0");
    advance_to("03:45");
    baton_ok("status");
}

/* The child misses 04:00 while its agent is stopped. Its parent was paused at 03:00, and has no problem. */
static void miss_child_of_paused_parent(const char *keys)
{
    static const char yaml[] = "jobs: [{job: full, " NIGHTLY ", %s shell: work 2m},"
                               "       {job: diff, cron: '0 4 * * *', %s after: [full], window: 30m, shell: work 1s}]";
    struct agent *agent = agent_start("a", format(yaml, keys, keys));
    baton_ok("pause full --for 10m");
    advance_to("03:59");
    agent_stop(agent);
    advance_to("04:31");
    agent_launch(agent);
    advance_to("04:32");
}

static void expect_parent_advised_until_it_runs(const char *wanted)
{
    advance_to("04:33");
    expect_text(next_command("diff"), wanted);
    expect_json(http("GET /status/diff"), "{'cause': {'code': 'nobody_asked', 'parent': null}}");
    baton_start("office", "%s", wanted);
    advance_to("04:34");
    expect_text(next_command("diff"), "history full");
    advance_to("04:37");
    expect_int(execution_count("work"), 2);
    baton_ok("status");
}

SCENARIO(the_parent_that_a_rerun_waits_for_is_triggered)
{
    miss_child_of_paused_parent("");
    baton_ok("trigger diff --firing 2027-03-01T04:00:00Z");
    expect_parent_advised_until_it_runs("trigger full --seen 0");
}

SCENARIO(the_parent_that_the_remaining_hosts_wait_for_is_triggered)
{
    miss_child_of_paused_parent("hosts: each,");
    baton_ok("trigger diff --remaining");
    expect_parent_advised_until_it_runs("trigger full --remaining --seen 0");
}

SCENARIO(the_parent_is_triggered_before_a_turn_that_nobody_requested)
{
    miss_child_of_paused_parent("hosts: each,");
    follow_advice("diff", "trigger full --remaining --seen 0");
    advance_to("04:35");
    follow_advice("diff", "trigger diff --remaining --seen 0");
    advance_to("04:37");
    expect_int(execution_count("work"), 2);
    baton_ok("status");
}

SCENARIO(the_parent_that_an_overdue_child_waits_for_is_triggered)
{
    agent_start("a", "jobs: [{job: full, " NIGHTLY ", shell: work 1s},"
                     "       {job: diff, cron: '30 * * * *', after: [full], expected_every: 70m, shell: work 1s}]");
    baton_ok("pause full --for 10m");
    advance_to("04:20");
    follow_advice("diff", "trigger full --seen 0");
    advance_to("04:21");
    baton_ok("status");
}

SCENARIO(a_parent_whose_edit_has_left_its_last_firing_without_a_record_is_triggered)
{
    static const char yaml[] =
        "jobs: [{job: full, cron: '%s', shell: work 1s},"
        "       {job: each, cron: '%s', hosts: each, shell: work 1s},"
        "       {job: diff, cron: '30 * * * *', after: [full, each], window: 5m, shell: work 1s}]";
    struct agent *agent = agent_start("a", format(yaml, "0 3 * * *", "0 3 * * *"));
    advance_to("03:20");
    agent_reload(agent, format(yaml, "10 3 * * *", "10 3 * * *"));
    advance_to("03:36");
    follow_advice("diff", "trigger full --seen 2");
    advance_to("03:36:20");
    follow_advice("diff", "trigger each --seen 1");
    advance_to("03:37");
    follow_advice("diff", "trigger diff --seen 0");
    advance_to("03:38");
    baton_ok("status");
}

SCENARIO(the_descendants_of_a_failed_job_are_listed_under_its_one_step)
{
    agent_start("a", "jobs: [{job: parent, " NIGHTLY ", shell: fail 1s},"
                     "       {job: child, " NIGHTLY ", after: [parent], window: 5m, shell: work 1s},"
                     "       {job: other-child, " NIGHTLY ", after: [parent], window: 5m, shell: work 1s},"
                     "       {job: a-grandchild, " NIGHTLY ", after: [child], window: 5m, shell: work 1s}]");
    advance_to("03:07");
    expect_json(http("GET /status"), "{'problems': [{'jobs': ['parent', 'a-grandchild', 'child', 'other-child'],"
                                     " 'next': ['baton trigger parent --firing 2027-03-01T03:00:00Z --seen 0']}]}");
}

/* ---- participants without agents ---- */

static const char *members_join(const char *constraints)
{
    for (const char *name = "abc"; *name != 0; name++) {
        http("PUT /schedules/patch@%c/timetable {'cron': '@manual', 'holder': '%c', 'constraints': {'job': 'patch', "
             "%s}}",
             *name, *name, constraints);
    }
    return trigger_job("patch");
}

static void member_fails(const char *name, const char *occurrence)
{
    json_t *grant =
        http("POST /locks/patch@%s {'holder': '%s', 'occurrence': '%s', 'ttl_ms': 60000}", name, name, occurrence);
    peer_release(format("patch@%s", name), json_integer_value(json_object_get(grant, "token")), "failed");
    advance_by(SECOND_MS);
}

SCENARIO(a_tolerated_failure_is_no_halt)
{
    const char *occurrence = members_join("'max_failures': 1");
    struct process *watch = baton_start("office", "watch --only halt");
    advance_by(SECOND_MS);
    member_fails("a", occurrence);
    struct process *status = baton("status patch");
    expect_int(status->exit_code, 1);
    expect_contains(output_of(status), "max failures 1");
    expect_lacks(output_of(status), "halt");
    expect_text(output_of(watch), "");
    member_fails("b", occurrence);
    expect_contains(output_of(baton("status patch")), "The job is halted because");
    expect_contains(output_of(watch), "by b");
}

SCENARIO(status_names_the_member_that_has_yet_to_report_its_stage)
{
    const char *occurrence = members_join("'stage': 'reported'");
    for (const char *name = "ab"; *name != 0; name++) {
        expect_int(http_status("POST /locks/patch@%c {'holder': '%c', 'occurrence': '%s', 'ttl_ms': 60000, 'stage': 1, "
                               "'constraints': {'job': 'patch', 'stage': 'reported'}}",
                               *name, *name, occurrence),
                   409);
    }
    expect_contains(baton_ok("status"), "0 of 3; c has yet to report its stage; a waits for c");
    expect_contains(baton_ok("status patch"), "turn\ta, open, waits for c to report its stage, in stage 1\n");
}

SCENARIO(the_advice_for_an_unverified_host_verifies_it_and_finishes_the_round)
{
    const char *yaml =
        "jobs: [{job: patch, " NIGHTLY ", window: 5h, hosts: each, shell: work 1m, verify: is-up, verify_timeout: 2m}]";
    program_install(EVERY_HOST, "is-up", 100, 1);
    agent_start("a", yaml);
    advance_to("03:00:10");
    agent_start("b", yaml);
    advance_to("03:10");
    expect_contains(output_of(baton("status patch")), "baton resume patch --halt");
    program_install(EVERY_HOST, "is-up", 100, 0);
    follow_advice("patch", "trigger patch@a --seen 0");
    advance_to("03:20");
    expect_firing("patch@b", "03:00", "{'state': 'succeeded'}");
    baton_ok("status");
}

SCENARIO(a_firing_that_only_drained_hosts_asked_for_is_lost)
{
    agent_start("a", "jobs: [{job: backup, " NIGHTLY ", shell: work 1m}]");
    advance_to("02:59:50");
    baton_ok("drain a");
    advance_to("03:00:10");
    baton_ok("undrain a");
    advance_to("03:02");
    expect_json(http("GET /status/backup"), "{'state': 'failing', 'cause': {'code': 'drained'}}");
}

SCENARIO(a_drained_host_is_no_problem_although_all_others_have_skipped)
{
    agent_start("a", "jobs: [{job: patch, " NIGHTLY ", hosts: each, skip_if: 'true', shell: work 1m}]");
    agent_start("b", "jobs: [{job: patch, " NIGHTLY ", hosts: each, shell: fail 1m}]");
    advance_to("03:05");
    baton_ok("resume patch --without b");
    expect_int(baton("status patch")->exit_code, 0);
}

/* Checks each second, because a state that flaps would be notified again and again. */
static void expect_steady_state(const char *job, const char *state, int minutes)
{
    for (int i = 0; i < 60 * minutes; i++) {
        expect_text(json_text(http("GET /status/%s", job), "state"), state);
        advance_by(SECOND_MS);
    }
}

SCENARIO(the_expected_every_of_a_policy_counts_unless_the_newest_closed_firing_succeeded)
{
    program_install("a", "is-idle", SECOND_MS, 1);
    program_install("a", "bill", SECOND_MS, 0);
    agent_start("a", "jobs: [{job: invoices, every: 2m, skip_if: is-idle, shell: bill}]");
    advance_to("03:01");
    baton_ok("schedule set invoices --expected-every 2m");
    advance_to("03:03");
    program_install("a", "bill", MINUTE_MS, 0);
    expect_steady_state("invoices", "ok", 3);
    advance_to("03:07:30");
    program_install("a", "is-idle", SECOND_MS, 0);
    advance_to("03:11");
    expect_json(http("GET /status"), "{'problems': [{'name': 'invoices', 'code': 'overdue'}]}");
    expect_steady_state("invoices", "failing", 2);
    pause_job("invoices");
    expect_json(http("GET /status/invoices"), "{'state': 'paused'}");
    baton_ok("resume invoices");
    program_install("a", "is-idle", SECOND_MS, 1);
    advance_to("03:15:30");
    baton_ok("status");
}

SCENARIO(the_expected_every_of_a_rolling_jobs_policy_counts_if_a_host_skips)
{
    const char *yaml = "jobs: [{job: patch, every: 2m, hosts: each, skip_if: is-held, shell: work 1s}]";
    program_install(EVERY_HOST, "is-held", SECOND_MS, 1);
    agent_start("a", yaml);
    agent_start("b", yaml);
    advance_to("03:01");
    baton_ok("schedule set patch --expected-every 1m");
    expect_steady_state("patch", "ok", 2);
    baton_ok("schedule set patch --expected-every 5m");
    program_install("b", "is-held", SECOND_MS, 0);
    advance_to("03:06:30");
    baton_ok("status --strict");
    advance_to("03:09");
    expect_json(http("GET /status"), "{'problems': [], 'notes': [{'code': 'host_skipping', 'hosts': ['b']}]}");
    program_install("a", "is-held", SECOND_MS, 0);
    advance_to("03:13:30");
    expect_json(http("GET /status"), "{'problems': [{'name': 'patch', 'code': 'overdue'}], 'notes': []}");
    expect_steady_state("patch", "failing", 2);
    baton_ok("ack patch --reason known");
    advance_to("03:17");
    baton_ok("status");
    program_install(EVERY_HOST, "is-held", SECOND_MS, 1);
    advance_to("03:19");
    expect_json(http("GET /status/patch"), "{'state': 'ok', 'notes': []}");
}
