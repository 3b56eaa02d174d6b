/* Acknowledgements, and the history of a job. */
#include <string.h>

#include "scenario.h"

#define BACKUP  "jobs:\n- {job: backup, " NIGHTLY ", command: [dump]}\n"
#define ROLLING "jobs:\n- {job: patch, " NIGHTLY ", window: 1h, hosts: each, on_error: %s, command: [dump]}\n"

static bool is_acknowledged(const char *job)
{
    const json_t *problems = json_object_get(http("GET /status"), "problems");
    bool is_flagged = json_is_true(json_object_get(json_find(problems, "name", job), "acknowledged"));
    expect(is_flagged == (json_object_get(http("GET /status/%s", job), "acknowledgement") != nullptr));
    expect_int(baton("status %s", job)->exit_code, is_flagged ? 0 : 1);
    expect_int(baton("status")->exit_code, is_flagged ? 0 : 1);
    return is_flagged;
}

SCENARIO(an_ack_lasts_until_the_next_success)
{
    program_install(EVERY_HOST, "dump", 10 * SECOND_MS, 3);
    agent_start("a", BACKUP);
    expect_contains(errors_of(baton("ack backup --reason early")), "no problem");
    advance_to("03:01");
    baton_ok("ack backup --reason 'disk full' --actor alice");
    expect(is_acknowledged("backup"));
    expect_contains(baton_ok("status"), "Acknowledged by alice, until 2027-03-08T03:01:");
    expect_json(http("GET /status/backup"),
                "{'state': 'failing', 'acknowledgement': {'actor': 'alice', 'until_success': true}}");
    baton_ok("trigger backup");
    advance_by(MINUTE_MS);
    expect(is_acknowledged("backup"));
    program_install(EVERY_HOST, "dump", 10 * SECOND_MS, 0);
    baton_ok("trigger backup --firing 2027-03-01T03:00:00Z");
    advance_by(MINUTE_MS);
    program_install(EVERY_HOST, "dump", 10 * SECOND_MS, 3);
    baton_ok("trigger backup");
    advance_by(MINUTE_MS);
    expect_json(http("GET /status/backup"), "{'state': 'failing', 'acknowledgement': null}");
}

SCENARIO(an_ack_with_a_period_outlasts_a_success_but_covers_no_other_host)
{
    program_install(EVERY_HOST, "dump", 10 * SECOND_MS, 3);
    agent_start("a", BACKUP);
    advance_to("03:01");
    baton_ok("ack backup --reason flaky --for 20m");
    for (int exit_code = 0; exit_code <= 1; exit_code++) {
        program_install(EVERY_HOST, "dump", 10 * SECOND_MS, exit_code);
        baton_ok("trigger backup");
        advance_by(MINUTE_MS);
    }
    expect(is_acknowledged("backup"));
    advance_to("03:22");
    expect(!is_acknowledged("backup"));
    baton_ok("ack backup --reason flaky --for 20m");
    baton_ok("unack backup");
    expect(!is_acknowledged("backup"));
    baton_ok("ack backup --reason flaky --for 20m");
    agent_start("b", BACKUP);
    baton_ok("drain a");
    baton_ok("trigger backup");
    advance_by(MINUTE_MS);
    expect(!is_acknowledged("backup"));
}

/* Runs the job on the host `name`, by draining the other two of a, b and c. */
static void run_only_on(const char *name)
{
    for (const char *other = "abc"; *other != 0; other++) {
        baton("%s %c", *other == name[0] ? "undrain" : "drain", *other);
    }
    baton_ok("trigger backup");
    advance_by(MINUTE_MS);
}

SCENARIO(an_ack_covers_every_host_that_has_failed_since_the_last_success)
{
    agent_start("a", BACKUP);
    agent_start("b", BACKUP);
    agent_start("c", BACKUP);
    program_install(EVERY_HOST, "dump", 10 * SECOND_MS, 3);
    advance_to("03:01");
    run_only_on("c");
    program_install("a", "dump", 10 * SECOND_MS, 0);
    run_only_on("a");
    program_install(EVERY_HOST, "dump", 10 * SECOND_MS, 3);
    run_only_on("b");
    for (int i = 0; i < 20; i++) { /* pushes b's failure out of the retained runs, so that only the ledger has it */
        run_only_on("a");
    }
    expect_json(http("GET /status/backup"), "{'failed_hosts': ['a', 'b']}");
    expect_contains(output_of(baton("status backup")), "Failed for the same reason on a, b.");
    expect_contains(baton_ok("ack backup --reason known"), "on a with exit code 3.\nhosts\ta b\n");
    run_only_on("b");
    expect(is_acknowledged("backup"));
    run_only_on("a");
    expect(is_acknowledged("backup"));
    run_only_on("c");
    expect(!is_acknowledged("backup"));
    run_only_on("a");
    expect(!is_acknowledged("backup"));
}

#define LIMITED(more) "jobs: [{job: backup, cron: '*/10 * * * *', max_runtime: 1m, command: [dump]" more "}]"

SCENARIO(an_ack_ends_when_a_rerun_of_an_older_firing_fails_for_another_reason)
{
    program_install(EVERY_HOST, "dump", 10 * SECOND_MS, 3);
    agent_start("a", LIMITED(""));
    advance_to("03:11");
    baton_ok("ack backup --reason known");
    program_install(EVERY_HOST, "dump", HOUR_MS, 0);
    baton_ok("trigger backup --firing %s", occurrence_of("03:00"));
    advance_to("03:15");
    expect(!is_acknowledged("backup"));
    baton_ok("ack backup --reason known");
    expect(is_acknowledged("backup"));
}

static void check_that_an_ack_does_not_return(const char *yaml)
{
    program_install(EVERY_HOST, "dump", 10 * SECOND_MS, 3);
    agent_start("a", yaml);
    advance_to("03:01");
    baton_ok("ack backup --reason known");
    program_install(EVERY_HOST, "dump", HOUR_MS, 0);
    advance_to("03:15");
    expect(!is_acknowledged("backup"));
    program_install(EVERY_HOST, "dump", 10 * SECOND_MS, 3);
    advance_to("03:21");
    expect(!is_acknowledged("backup"));
}

SCENARIO(an_ack_does_not_return_with_its_cause_after_another_failure)
{
    check_that_an_ack_does_not_return(LIMITED(""));
}

SCENARIO(an_ack_of_a_rolling_job_does_not_return_after_another_failure)
{
    check_that_an_ack_does_not_return(LIMITED(", hosts: each, on_error: continue, window: 5m"));
}

SCENARIO(an_ack_does_not_cover_the_cause_of_an_earlier_failure)
{
    program_install(EVERY_HOST, "dump", HOUR_MS, 0);
    agent_start("a", LIMITED(""));
    advance_to("03:05");
    program_install(EVERY_HOST, "dump", 10 * SECOND_MS, 3);
    advance_to("03:11");
    baton_ok("ack backup --reason known");
    expect(is_acknowledged("backup"));
    program_install(EVERY_HOST, "dump", HOUR_MS, 0);
    advance_to("03:25");
    expect(!is_acknowledged("backup"));
}

SCENARIO(an_ack_outlasts_a_failed_start_that_costs_no_firing)
{
    program_install(EVERY_HOST, "dump", 10 * SECOND_MS, 3);
    agent_start("a", BACKUP);
    advance_to("03:01");
    baton_ok("ack backup --reason known");
    advance_to("03:02");
    peer_release("backup", peer_acquire("backup", ""), "abandoned&exit_code=127");
    expect(is_acknowledged("backup"));
}

SCENARIO(an_ack_covers_the_hosts_of_all_attempts)
{
    for (const char *name = "abc"; *name != 0; name++) {
        agent_start(format("%c", *name),
                    "jobs: [{job: backup, " NIGHTLY ", attempts: 3, window: 1h, shell: fail 10s}]");
    }
    advance_to("03:30");
    expect_contains(baton_ok("ack backup --reason known"), "hosts\ta b c\n");
}

SCENARIO(an_ack_of_a_rolling_job_covers_only_the_hosts_that_had_failed)
{
    program_install(EVERY_HOST, "dump", 10 * SECOND_MS, 0);
    program_install("a", "dump", 10 * SECOND_MS, 3);
    agent_start("a", format(ROLLING, "continue"));
    agent_start("b", format(ROLLING, "continue"));
    advance_to("03:02");
    expect_contains(errors_of(baton("ack patch@a --reason known")), "the job itself");
    baton_ok("ack patch --reason known");
    baton_ok("trigger patch");
    advance_by(2 * MINUTE_MS);
    expect(is_acknowledged("patch"));
    program_install("b", "dump", 10 * SECOND_MS, 3);
    baton_ok("trigger patch@b");
    advance_by(MINUTE_MS);
    baton_ok("trigger patch@a");
    advance_by(MINUTE_MS);
    expect(!is_acknowledged("patch"));
}

SCENARIO(an_ack_ends_no_halt_and_covers_the_misses_of_the_halted_hosts)
{
    program_install(EVERY_HOST, "dump", 10 * SECOND_MS, 3);
    agent_start("a", format(ROLLING, "stop"));
    agent_start("b", format(ROLLING, "stop"));
    advance_to("03:02");
    baton_ok("ack patch --reason known");
    advance_to("04:05");
    expect_int(execution_count("dump"), 1);
    expect(is_acknowledged("patch"));
}

SCENARIO(an_ack_covers_the_host_that_causes_the_problem)
{
    const struct agent *agent = agent_start("a", BACKUP);
    program_install(EVERY_HOST, "dump", 10 * SECOND_MS, 0);
    advance_to("03:01");
    agent_kill(agent);
    advance_to("03:10");
    baton_ok("ack backup --reason 'in repair'");
    expect_json(json_find(json_object_get(http("GET /status"), "problems"), "name", "a"), "{'acknowledged': true}");
    expect(is_acknowledged("backup"));
}

SCENARIO(an_ack_of_no_host_covers_all_absent_hosts_and_no_later_one)
{
    program_install(EVERY_HOST, "dump", 10 * SECOND_MS, 0);
    agent_kill(agent_start("a", BACKUP));
    agent_kill(agent_start("b", BACKUP));
    advance_by(5 * MINUTE_MS);
    baton_ok("ack backup --reason 'in repair' --for 1d");
    expect(is_acknowledged("backup"));
    agent_kill(agent_start("c", BACKUP));
    advance_by(5 * MINUTE_MS);
    expect_json(http("GET /status/backup"), "{'state': 'no_host', 'acknowledgement': null}");
}

SCENARIO(an_ack_of_a_rolling_job_covers_all_hosts_that_are_down)
{
    program_install(EVERY_HOST, "dump", 10 * SECOND_MS, 0);
    agent_start("a", format(ROLLING, "continue"));
    agent_kill(agent_start("b", format(ROLLING, "continue")));
    agent_kill(agent_start("c", format(ROLLING, "continue")));
    advance_by(5 * MINUTE_MS);
    baton_ok("ack patch --reason 'in repair'");
    expect(is_acknowledged("patch"));
}

SCENARIO(an_ack_of_a_failure_does_not_cover_being_overdue)
{
    program_install(EVERY_HOST, "dump", 10 * SECOND_MS, 0);
    agent_start("a", "jobs: [{job: backup, cron: '*/10 * * * *', expected_every: 1h, command: [dump]}]");
    advance_to("03:01");
    program_install(EVERY_HOST, "dump", 10 * SECOND_MS, 3);
    advance_to("03:11");
    baton_ok("ack backup --reason known");
    advance_to("03:55");
    expect(is_acknowledged("backup"));
    advance_to("04:05");
    expect(!is_acknowledged("backup"));
}

SCENARIO(an_ack_of_an_overrun_does_not_cover_a_missed_firing)
{
    program_install(EVERY_HOST, "dump", 10 * SECOND_MS, 0);
    agent_start("a", "jobs: [{job: backup, cron: '0 * * * *', estimate: 1m, command: [dump]}]");
    advance_to("03:01");
    program_install(EVERY_HOST, "dump", 300 * MINUTE_MS, 0);
    advance_to("04:30");
    baton_ok("ack backup --reason slow");
    expect(is_acknowledged("backup"));
    advance_to("06:30");
    expect_json(http("GET /status/backup"), "{'state': 'stuck', 'acknowledgement': null}");
}

static void take_slot(const char *holder)
{
    http("POST /locks/backup {'holder': '%s', 'ttl_ms': 43200000, 'overlap': true}", holder);
}

SCENARIO(an_ack_of_an_overrun_covers_no_overrun_in_another_slot)
{
    http("PUT /schedules/backup {'slots': 3, 'estimated_duration_ms': 60000}");
    take_slot("a");
    const char *holders[] = {"b", "a"};
    for (int i = 0; i < 2; i++) {
        advance_by(4 * MINUTE_MS);
        baton_ok("ack backup --reason slow");
        take_slot(holders[i]);
        advance_by(2 * MINUTE_MS);
        expect(is_acknowledged("backup"));
        advance_by(2 * MINUTE_MS);
        expect(!is_acknowledged("backup"));
    }
}

SCENARIO(an_ack_of_a_rolling_job_does_not_cover_being_overdue_by_its_policy)
{
    http("PUT /schedules/patch {'expected_every_ms': 600000}");
    json_t *grant = http("POST /locks/patch@a {'holder': 'a', 'ttl_ms': 60000, 'constraints': {'job': 'patch'}}");
    peer_release("patch@a", json_integer_value(json_object_get(grant, "token")), "failed&exit_code=3");
    baton_ok("ack patch --reason known");
    advance_by(9 * MINUTE_MS);
    expect(is_acknowledged("patch"));
    advance_by(2 * MINUTE_MS);
    expect(!is_acknowledged("patch"));
    baton_ok("ack patch --reason known");
    expect(is_acknowledged("patch"));
}

SCENARIO(an_ack_of_no_host_covers_no_member_that_stops_later)
{
    program_install(EVERY_HOST, "dump", 10 * SECOND_MS, 0);
    advance_to("03:01");
    agent_stop(agent_start("a", format(ROLLING, "continue")));
    advance_by(5 * MINUTE_MS);
    baton_ok("ack patch --reason 'in repair' --for 1d");
    expect(is_acknowledged("patch"));
    agent_stop(agent_start("b", format(ROLLING, "continue")));
    advance_by(5 * MINUTE_MS);
    expect_json(http("GET /status/patch"), "{'state': 'no_host', 'acknowledgement': null}");
    baton_ok("ack patch --reason 'in repair' --for 2d");
    advance_to("04:05+1d");
    expect(is_acknowledged("patch"));
}

SCENARIO(an_ack_of_no_host_covers_misses_but_no_failure_of_another_client)
{
    program_install(EVERY_HOST, "dump", 10 * SECOND_MS, 0);
    agent_stop(agent_start("a", "jobs: [{job: backup, cron: '*/10 * * * *', command: [dump]}]"));
    advance_by(2 * MINUTE_MS + 30 * SECOND_MS);
    baton_ok("ack backup --reason 'in repair'");
    advance_to("03:30:01");
    expect(is_acknowledged("backup"));
    peer_release("backup", peer_acquire("backup", format("'occurrence': '%s'", occurrence_of("03:30"))),
                 "failed&exit_code=3");
    advance_to("03:32");
    expect_json(http("GET /status/backup"), "{'state': 'no_host', 'acknowledgement': null}");
}

SCENARIO(an_ack_of_no_host_covers_only_the_lost_lock_of_an_absent_host)
{
    program_install(EVERY_HOST, "dump", HOUR_MS, 0);
    agent_start("a", "jobs: [{job: backup, cron: '*/10 * * * *', ttl: 7m, command: [dump]}]");
    advance_to("03:01");
    host("a")->is_cut_off = true;
    advance_to("03:05");
    baton_ok("ack backup --reason 'in repair'");
    advance_to("03:30:01");
    expect_firing("backup", "03:00", "{'reason': 'holder_lost'}");
    expect(is_acknowledged("backup"));
    http("POST /locks/backup {'holder': 'peer', 'ttl_ms': 60000, 'occurrence': '%s'}", occurrence_of("03:30"));
    advance_to("03:32");
    expect(!is_acknowledged("backup"));
    advance_to("03:55"); /* the newest problem is a miss again */
    expect(!is_acknowledged("backup"));
    host("a")->is_cut_off = false;
}

/* In the next two scenarios, the request arrives before its node has applied the entry that enabled the feature
 * version. */
SCENARIO(an_action_is_recorded_while_the_node_replays_its_log)
{
    node_kill(0);
    node_start(0);
    baton_ok("drain web-1 --actor alice --reason repair");
    expect_contains(baton_ok("history --actions"), "by alice: repair");
}

SCENARIO_WITH_NODES(an_action_is_recorded_while_all_members_replay_their_logs, 3)
{
    for (int asked = 1; asked <= 3; asked++) {
        peer_acquire("backup", "");
        for (int node = 0; node < 3; node++) {
            node_kill(node);
            node_start(node);
        }
        advance_by(2 * SECOND_MS); /* the nodes have no leader yet */
        baton_ok("BATON_ENDPOINT=http://n%d revoke backup --force --actor alice --reason hung", asked);
        advance_by(10 * SECOND_MS);
    }
    expect_int(count_of(baton_ok("history --actions"), "by alice: hung"), 3);
}

SCENARIO(the_history_has_firings_and_actions)
{
    program_install(EVERY_HOST, "dump", 90 * SECOND_MS, 0);
    program_install("b", "dump", 10 * SECOND_MS, 3);
    agent_start("a", format(ROLLING, "continue"));
    agent_start("b", format(ROLLING, "continue"));
    advance_to("03:05");
    baton_ok("pause 'pat*' --for 1h --actor alice --reason migration");
    baton_ok("BATON_ACTOR=bob resume 'pat*' --reason 'all done'");
    baton_ok("pause 'other*' --for 1h --actor carol");
    const char *history = baton_ok("history patch");
    expect_contains(history, "\tresumed\tfor pat*, by bob: all done\n");
    expect_contains(history, "\tpaused\tfor pat*, by alice, until 2027-03-01T04:05:");
    expect_contains(history, "\t90s\tsucceeded\t-\n");
    expect_contains(history, "\t10s\tfailed\texit code 3\n");
    expect_lacks(history, "carol");
    expect(strstr(history, "resumed") < strstr(history, "paused"));
    expect_contains(baton_ok("history --actions"), "by carol");
    expect_contains(baton_ok("history --since 7d"), "patch\t1\t1\t90s\t90s\tdata only since 2027-03-01T03:00:0");
    expect_text(baton_ok("history --since 1m"), "patch\t0\t0\t-\t-\t-\n");
    expect_contains(errors_of(baton("history pacth")), "did you mean patch");
}
