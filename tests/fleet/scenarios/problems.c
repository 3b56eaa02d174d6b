/* The problems and notes of `baton status`, and whether the commands after "Next:" clear them. */
#include <string.h>

#include "scenario.h"

static json_t *entry_of(const char *list, const char *name)
{
    return json_find(json_object_get(http("GET /status"), list), "name", name);
}

static void follow_advice(const char *name)
{
    const json_t *commands = json_object_get(entry_of("problems", name), "next");
    expect_int(json_array_size(commands), 1);
    baton_ok("%s", json_string_value(json_array_get(commands, 0)) + strlen("baton "));
    advance_by(MINUTE_MS);
}

SCENARIO(only_a_rerun_of_the_newest_firing_clears_its_failure)
{
    program_install(EVERY_HOST, "export", SECOND_MS, 3);
    agent_start("a", "jobs: [{job: export, cron: '0 * * * *', shell: export}]");
    advance_to("04:01");
    program_install(EVERY_HOST, "export", SECOND_MS, 0);
    baton_ok("trigger export --firing %s --wait", occurrence_of("03:00"));
    expect_int(baton("status")->exit_code, 1);
    expect_json(entry_of("problems", "export"),
                "{'code': 'exit_code', 'next': ['baton trigger export --firing 2027-03-01T04:00:00Z --seen 4']}");
    follow_advice("export");
    baton_ok("status");
}

SCENARIO(a_host_that_is_down_is_listed_once_with_its_jobs)
{
    agent_kill(
        agent_start("a", "jobs: [{job: one, " MANUAL ", shell: work 1s}, {job: two, " MANUAL ", shell: work 1s}]"));
    advance_by(3 * MINUTE_MS);
    expect_json(http("GET /status"),
                "{'problems': [{'kind': 'host', 'name': 'a', 'code': 'down', 'jobs': ['one', 'two']}]}");
    expect_int(count_of(output_of(baton("status")), "\tno_host\t"), 2);
}

SCENARIO(a_failed_rerun_of_an_older_firing_does_not_hide_the_newest_failure)
{
    program_install(EVERY_HOST, "export", SECOND_MS, 3);
    agent_start("a", "jobs: [{job: export, cron: '0 * * * *', shell: export}]");
    advance_to("04:01");
    baton_ok("trigger export --firing %s", occurrence_of("03:00"));
    advance_to("04:02");
    expect_json(entry_of("problems", "export"),
                "{'next': ['baton trigger export --firing 2027-03-01T04:00:00Z --seen 0']}");
}

SCENARIO(of_two_failed_reruns_that_of_the_newer_firing_is_shown)
{
    program_install(EVERY_HOST, "export", SECOND_MS, 3);
    agent_start("a", "jobs: [{job: export, cron: '0 * * * *', shell: export}]");
    advance_to("04:01");
    program_install(EVERY_HOST, "export", SECOND_MS, 4);
    baton_ok("trigger export --firing %s", occurrence_of("04:00"));
    advance_to("04:02");
    program_install(EVERY_HOST, "export", SECOND_MS, 5);
    baton_ok("trigger export --firing %s", occurrence_of("03:00"));
    advance_to("04:03");
    expect_contains(json_text(entry_of("problems", "export"), "text"), "exit code 4");
}

SCENARIO(a_failed_parent_is_listed_with_its_children)
{
    program_install(EVERY_HOST, "dump", SECOND_MS, 3);
    agent_start("a", "jobs: [{job: dump, " NIGHTLY ", shell: dump},"
                     "       {job: copy, " NIGHTLY ", after: [dump], window: 5m, shell: work 1s}]");
    advance_to("03:06");
    expect_json(http("GET /status"), "{'problems': [{'name': 'dump', 'jobs': ['dump', 'copy'], 'next': "
                                     "['baton trigger dump --firing 2027-03-01T03:00:00Z --seen 0']}]}");
    program_install(EVERY_HOST, "dump", SECOND_MS, 0);
    follow_advice("dump");
    follow_advice("copy");
    baton_ok("status");
}

SCENARIO(a_host_whose_turn_is_under_way_is_not_triggered_again)
{
    const char *yaml = "jobs: [{job: patch, " NIGHTLY ", hosts: each, shell: patch}]";
    program_install(EVERY_HOST, "patch", 5 * MINUTE_MS, 0);
    program_install("b", "patch", SECOND_MS, 3);
    agent_start("a", yaml);
    agent_start("b", yaml);
    advance_to("03:10");
    program_install("b", "patch", 5 * MINUTE_MS, 0);
    follow_advice("patch");
    follow_advice("patch");
    advance_to("03:30");
    expect_int(execution_count("patch"), 3);
    baton_ok("status");
}

SCENARIO(a_firing_that_could_not_start_runs_once_after_the_repair)
{
    agent_start("a", "jobs: [{job: waits, " NIGHTLY ", window: 2h, command: [dump]},"
                     "       {job: skips, " NIGHTLY ", window: 2h, if_blocked: skip, command: [copy]},"
                     "       {job: late, " NIGHTLY ", window: 1h, estimate: 50m, command: [scan]},"
                     "       {job: plain, " NIGHTLY ", command: [prune]}]");
    const char *const jobs[][2] = {{"waits", "dump"}, {"skips", "copy"}, {"late", "scan"}, {"plain", "prune"}};
    advance_to("03:05");
    for (size_t i = 0; i < _Countof(jobs); i++) {
        program_install("a", jobs[i][1], 2 * MINUTE_MS, 0);
        follow_advice(jobs[i][0]);
        advance_by(10 * MINUTE_MS);
        expect_int(execution_count(jobs[i][1]), 1);
    }
    baton_ok("status");
}

SCENARIO(the_missed_child_of_a_firing_that_could_not_start_does_not_trigger_it)
{
    agent_start("a", "jobs: [{job: dump, " NIGHTLY ", window: 2h, command: [dump]},"
                     "       {job: copy, " NIGHTLY ", after: [dump], window: 5m, shell: work 1s}]");
    advance_to("03:10");
    program_install("a", "dump", SECOND_MS, 0);
    follow_advice("dump");
    follow_advice("copy");
    expect_int(execution_count("dump"), 1);
    baton_ok("status");
}

SCENARIO(the_advice_for_two_failed_hosts_retries_the_one_that_the_cause_names)
{
    const char *yaml = "jobs: [{job: patch, " NIGHTLY ", hosts: each, parallel: 2, shell: patch}]";
    program_install("a", "patch", 10 * SECOND_MS, 3);
    program_install("b", "patch", 20 * SECOND_MS, 3);
    agent_start("a", yaml);
    agent_start("b", yaml);
    advance_to("03:01");
    for (const char *host = "ba"; *host != 0; host++) {
        expect_contains(json_text(entry_of("problems", "patch"), "text"), format("failed on %c ", *host));
        program_install(format("%c", *host), "patch", SECOND_MS, 0);
        follow_advice("patch");
    }
    expect_int(execution_count("patch"), 4);
    baton_ok("status");
}

SCENARIO(a_tolerated_failure_of_a_job_that_has_left_every_file_is_resumed)
{
    struct agent *agent =
        agent_start("a", "jobs: [{job: patch, " NIGHTLY ", hosts: each, max_failures: 2, shell: fail 1s}]");
    advance_to("03:01");
    agent_reload(agent, "jobs: [{job: other, " MANUAL ", shell: work 1s}]");
    advance_to("03:05");
    follow_advice("patch");
    baton_ok("status");
}

SCENARIO(the_advice_for_a_halt_succeeds_while_its_host_is_retried_beside_another)
{
    const char *yaml = "jobs: [{job: patch, " NIGHTLY ", hosts: each, parallel: 2, on_error: stop, shell: patch}]";
    program_install("a", "patch", 30 * MINUTE_MS, 0);
    program_install("b", "patch", MINUTE_MS, 3);
    agent_start("a", yaml);
    agent_start("b", yaml);
    advance_to("03:05");
    program_install("b", "patch", 5 * MINUTE_MS, 0);
    follow_advice("patch");
    expect_json(entry_of("problems", "patch"), "{'next': ['baton history patch@b']}");
    follow_advice("patch");
    advance_to("03:35");
    expect_int(execution_count("patch"), 3);
    baton_ok("status");
}

SCENARIO(a_revoked_lock_is_not_revoked_again)
{
    agent_start("a", "jobs: [{job: dump, " NIGHTLY ", estimate: 1m, ttl: 1h, shell: work 30m}]");
    advance_to("03:05");
    host("a")->is_cut_off = true;
    baton_ok("drain a");
    baton_ok("revoke dump 1 --reason stuck");
    expect_json(json_find(json_object_get(http("GET /status"), "jobs"), "id", "dump"),
                "{'next_commands': ['baton hosts a'],"
                " 'alternative': 'If the job is certainly dead, since another run can then start at once: "
                "baton revoke dump 1 --reason stuck --force'}");
    host("a")->is_cut_off = false;
    advance_to("03:40");
}

SCENARIO(the_way_out_of_a_halt_is_a_success_on_the_failed_host)
{
    const char *yaml = "jobs: [{job: patch, " NIGHTLY ", hosts: each, on_error: stop, window: 5m, shell: patch}]";
    program_install(EVERY_HOST, "patch", SECOND_MS, 3);
    agent_start("a", yaml);
    agent_start("b", yaml);
    advance_to("03:06");
    expect_json(entry_of("problems", "patch"), "{'next': ['baton trigger patch --remaining --seen 0']}");
    program_install(EVERY_HOST, "patch", SECOND_MS, 0);
    follow_advice("patch");
    baton_ok("status");
}

SCENARIO(a_drained_host_makes_no_job_stuck)
{
    const char *yaml = "jobs: [{job: long, " NIGHTLY ", ttl: 1h, shell: work 30m}]";
    agent_start("a", yaml);
    advance_to("03:01");
    agent_start("b", yaml);
    host("a")->is_cut_off = true;
    advance_to("03:02");
    expect_json(http("GET /status/long"), "{'state': 'stuck'}");
    baton_ok("drain a");
    baton_ok("status");
    host("a")->is_cut_off = false;
    advance_to("03:31");
}

SCENARIO(a_slow_run_is_a_note_until_the_next_success)
{
    program_install(EVERY_HOST, "backup", 10 * SECOND_MS, 0);
    agent_start("a", "jobs: [{job: backup, cron: '*/5 * * * *', estimate: 2m, shell: backup}]");
    advance_to("03:06");
    baton_ok("status --strict");
    program_install(EVERY_HOST, "backup", 2 * MINUTE_MS, 0);
    advance_to("03:13");
    expect_contains(baton_ok("status"), "note\tbackup\tslow_run\t");
    expect_int(baton("status --strict")->exit_code, 1);
    expect_int(baton("status backup --strict")->exit_code, 1);
    program_install(EVERY_HOST, "backup", 10 * SECOND_MS, 0);
    advance_to("03:16");
    baton_ok("status --strict");
}

SCENARIO(a_coming_firing_that_is_closed_is_a_note)
{
    json_t *grant = http("POST /locks/early {'holder': 'a', 'occurrence': '%s', 'ttl_ms': 60000, 'timetable': {'cron': "
                         "'0 3 * * *'}}",
                         occurrence_of("03:00+1d"));
    peer_release("early", json_integer_value(json_object_get(grant, "token")), "succeeded");
    expect_json(entry_of("notes", "early"), "{'code': 'firing_closed'}");
    expect_contains(json_text(entry_of("notes", "early"), "text"), occurrence_of("03:00+1d"));
}

SCENARIO(a_drain_or_pause_of_over_a_week_is_a_note)
{
    baton_ok("drain a --reason repair");
    baton_ok("freeze 'db.*' --for 10d --reason move");
    advance_by(7 * DAY_MS - MINUTE_MS);
    baton_ok("status --strict");
    advance_by(2 * MINUTE_MS);
    expect_json(http("GET /status"),
                "{'notes': [{'code': 'old_drain', 'next': ['baton undrain a']}, {'code': 'old_pause'}]}");
    expect_json(http("GET /status?prefix=web."), "{'notes': []}");
}

SCENARIO(a_firing_is_lost_once_no_host_will_ask_for_it)
{
    agent_start("a", "jobs: [{job: declined, " NIGHTLY ", only_if: 'false', shell: work 1s},"
                     "       {job: waiting, " NIGHTLY ", only_if: 'false', window: 1h, estimate: 40m, shell: work 1s},"
                     "       {job: spread, " NIGHTLY ", jitter: 30m, shell: work 1s}]");
    struct agent *late = agent_start("b", "jobs: [{job: unasked, " NIGHTLY ", shell: work 1s}]");
    agent_stop(late);
    advance_to("03:01:20");
    expect(entry_of("problems", "declined") == nullptr);
    agent_launch(late);
    advance_to("03:02");
    expect_json(http("GET /status"), "{'problems': [{'name': 'declined', 'code': 'declined'}, {'name': 'unasked', "
                                     "'code': 'nobody_asked'}]}");
    expect_contains(baton_ok("status waiting"), "waits for its condition to be met");
    follow_advice("unasked");
    expect(entry_of("problems", "unasked") == nullptr);
    advance_to("03:21");
    expect_json(entry_of("problems", "waiting"), "{'code': 'declined'}");
}

SCENARIO(no_pause_excuses_the_loss_of_an_only_firing)
{
    agent_start("a", "jobs: [{job: once, cron: '@at 2027-03-01 03:00', window: 5m, shell: work 1s}]");
    pause_job("once");
    advance_to("03:06");
    expect_json(entry_of("problems", "once"), "{'code': 'frozen', 'next': ['baton freezes once']}");
    resume_job("once");
    follow_advice("once");
    baton_ok("status");
}

#define ONCE "cron: '@at 2027-03-01 03:00', window: 1h, shell: work 1s"

SCENARIO(an_only_firing_is_lost_to_a_pause_once_its_hosts_stop_waiting)
{
    agent_start("a", "jobs: [{job: skips, " ONCE ", if_blocked: skip, wait: 2m}, {job: waits, " ONCE "},"
                     "       {job: follows, " ONCE ", if_blocked: skip, after: waits}]");
    struct agent *off = agent_start("b", "jobs: [{job: unasked, " ONCE ", if_blocked: skip}]");
    pause_job("skips");
    pause_job("waits");
    pause_job("unasked");
    agent_stop(off);
    advance_to("03:03");
    expect(entry_of("problems", "skips") == nullptr);
    advance_to("03:10");
    agent_launch(off);
    resume_job("skips");
    resume_job("unasked");
    advance_to("03:11");
    expect_json(entry_of("problems", "skips"), "{'code': 'frozen'}");
    expect_json(entry_of("problems", "unasked"), "{'code': 'frozen'}");
    expect(entry_of("problems", "waits") == nullptr);
    expect(entry_of("problems", "follows") == nullptr);
    expect_no_runs();
    follow_advice("skips");
    follow_advice("unasked");
    resume_job("waits");
    advance_to("04:05");
    baton_ok("status");
}

SCENARIO(a_trigger_that_has_waited_makes_up_for_a_miss_also_once_that_is_closed)
{
    struct agent *agent = agent_start("a", "jobs: [{job: export, cron: '0 * * * *', shell: work 1s}]");
    advance_to("03:50");
    agent_stop(agent);
    baton_ok("trigger export");
    advance_to("04:10");
    agent_launch(agent);
    advance_to("04:12");
    baton_ok("status");
    pause_job("export");
    advance_to("05:01");
    resume_job("export");
    expect_firing("export", "04:00", "{'state': 'missed'}");
    expect(entry_of("problems", "export") == nullptr);
}

SCENARIO(a_rerun_that_is_open_is_not_advised_again)
{
    program_install(EVERY_HOST, "export", SECOND_MS, 3);
    agent_start("a", "jobs: [{job: export, " NIGHTLY ", shell: export}]");
    advance_to("03:01");
    program_install(EVERY_HOST, "export", 30 * SECOND_MS, 0);
    baton_ok("trigger export --firing %s", occurrence_of("03:00"));
    expect_json(entry_of("problems", "export"), "{'next': ['baton history export']}");
    advance_by(MINUTE_MS);
    baton_ok("status");
}

SCENARIO(the_advice_clears_a_miss_while_all_hosts_are_drained)
{
    struct agent *b = agent_start("b", "jobs: [{job: patch, " NIGHTLY
                                       ", window: 5m, hosts: each, on_error: continue, shell: work 1s}]");
    agent_stop(b);
    advance_to("03:06");
    agent_launch(b);
    baton_ok("drain b");
    agent_stop(b);
    expect_json(entry_of("problems", "patch"),
                "{'next': ['baton hosts b'], 'alternative_action': {'verb': 'host rm', 'host': 'b'}}");
    agent_launch(b);
    advance_to("03:07");
    expect_json(entry_of("problems", "patch"),
                "{'next': ['baton hosts b'], 'alternative_action': {'verb': 'undrain'}}");
    baton_ok("undrain b");
    expect_json(entry_of("problems", "patch"), "{'next': ['baton trigger patch --remaining --seen 0']}");
    follow_advice("patch");
    expect(entry_of("problems", "patch") == nullptr);
}

SCENARIO(a_member_that_only_a_vanished_clone_had_is_not_sent_a_trigger)
{
    const char *file = "name: twin\njobs: [{job: patch, " NIGHTLY ", window: 10m, hosts: each, shell: work 1m}]";
    agent_start("a", file);
    agent_start("b", "name: twin\njobs: [{job: other, " MANUAL ", shell: work 1m}]");
    agent_kill(agent_start("b", file));
    advance_to("03:15");
    expect_json(http("GET /status/patch"),
                "{'state': 'failing', 'cause': {'code': 'nobody_asked'}, 'next_commands': ['baton firings patch@b'], "
                "'alternative': 'If that host no longer has the job, so that rounds go on without it: "
                "baton schedule rm patch@b --timetable'}");
    baton_ok("firings patch@b");
    baton_ok("schedule rm patch@b --timetable");
    expect_int(baton("status")->exit_code, 0);
}

SCENARIO(the_advice_clears_a_missed_trigger_of_a_host_that_has_succeeded_in_the_round)
{
    struct agent *a = agent_start("a", "jobs: [{job: patch, " NIGHTLY ", window: 5m, hosts: each, shell: work 1s}]");
    advance_to("03:01");
    agent_stop(a);
    trigger_job("patch@a");
    advance_to("03:10");
    agent_launch(a);
    follow_advice("patch");
    expect(entry_of("problems", "patch") == nullptr);
}

SCENARIO(the_advice_for_a_failed_host_that_cannot_retry_waives_no_other_failure)
{
    agent_start("a", "jobs: [{job: patch, " NIGHTLY ", hosts: each, parallel: 2, shell: fail 1m}]");
    struct agent *b = agent_start("b", "jobs: [{job: patch, " NIGHTLY ", hosts: each, parallel: 2, shell: fail 2m}]");
    advance_to("03:05");
    agent_reload(b, "jobs: []");
    expect_json(entry_of("problems", "patch"), "{'host': 'b', 'next': ['baton resume patch@b --halt']}");
    follow_advice("patch");
    expect_json(entry_of("problems", "patch"), "{'host': 'a', 'next': ['baton trigger patch@a --seen 0']}");
}

SCENARIO(the_advice_is_for_the_failed_host_if_an_absent_one_completes_the_halt)
{
    agent_start("a", "jobs: [{job: patch, " NIGHTLY ", hosts: each, max_failures: 1, shell: fail 1m}]");
    struct agent *b =
        agent_start("b", "jobs: [{job: patch, " NIGHTLY ", hosts: each, max_failures: 1, shell: work 1m}]");
    advance_to("03:05");
    agent_stop(b);
    advance_to("03:07");
    expect_json(entry_of("problems", "patch"), "{'host': 'a', 'next': ['baton trigger patch@a --seen 0']}");
}
