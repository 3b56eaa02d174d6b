/* Jobs and hosts that are removed: the notes that status shows, and the messages that the notifier sends. */
#include "scenario.h"

#define NOTIFY         "notify --webhook-file webhook"
#define JOB(name_)     "{job: " name_ ", " NIGHTLY ", shell: work 1s}, "
#define ROLLING(name_) "{job: " name_ ", " NIGHTLY ", hosts: each, shell: work 1s}, "
#define FAILING(name_) "{job: " name_ ", " NIGHTLY ", shell: fail 1s}, "
#define JOBS(jobs_)    "jobs: [" jobs_ "{job: other, " MANUAL ", shell: work 1s}]"

static json_t *notes(void)
{
    return json_object_get(http("GET /status"), "notes");
}

static void reload_and_wait(const struct agent *agent, const char *yaml)
{
    agent_reload(agent, yaml);
    advance_by(MINUTE_MS);
}

static void expect_silence(void)
{
    expect_int(json_array_size(notes()), 0);
    expect_int(webhook_attempts(), 0);
}

SCENARIO(jobs_that_leave_their_last_host_are_one_message_and_notes_until_an_admin_removes_them)
{
    const char *yaml = JOBS(JOB("a") JOB("b") ROLLING("c") ROLLING("d"));
    struct agent *first = agent_start("web-1", yaml);
    struct agent *last = agent_start("web-2", yaml);
    baton_start("alerts", NOTIFY);
    advance_to("03:02");
    reload_and_wait(first, JOBS(""));
    expect_silence();
    reload_and_wait(last, JOBS(""));
    expect_contains(
        json_text(webhook_message("c", "deleted"), "text"),
        "Job c was removed, and is no longer planned: No host has this job any more. The last one was web-2.");
    expect_contains(baton_ok("status"), "note\ta\tjob_removed\t");
    expect_int(baton("status --strict")->exit_code, 1);
    expect_int(json_array_size(json_object_get(http("GET /status?prefix=c"), "notes")), 1);
    expect_contains(errors_of(baton("status a")), "there is no job a: it was removed from all hosts");
    expect_contains(errors_of(baton("report c")), "there is no job c: it was removed from all hosts");
    baton_ok("schedule rm a");
    expect_lacks(errors_of(baton("status a")), "removed");
    baton_ok("schedule rm b --purge");
    baton_ok("schedule rm c");
    baton_ok("schedule rm d --purge");
    baton_ok("status --strict");
    advance_by(10 * MINUTE_MS);
    expect_text(webhook_changes(), "a deleted, b deleted, c deleted, d deleted");
    expect_int(webhook_attempts(), 1);
}

SCENARIO(a_job_that_only_a_forgotten_host_had_offers_its_removal)
{
    struct agent *agent = agent_start("web-1", "jobs: [" JOB("plain") ROLLING("rolling") FAILING("watched") "]");
    baton_ok("schedule set watched --expected-every 1m");
    advance_to("03:02");
    agent_stop(agent);
    advance_to("03:05");
    expect_json(http("GET /status/plain"), "{'state': 'no_host', 'alternative': null}");
    baton_ok("host rm web-1");
    expect_contains(errors_of(baton("schedule rm plain")), "add --timetable");
    expect_contains(errors_of(baton("schedule rm rolling")), "add --timetable");
    const char *jobs[] = {"plain", "rolling", "watched"};
    for (size_t i = 0; i < _Countof(jobs); i++) {
        const char *status = output_of(baton("status %s", jobs[i]));
        expect_contains(status, format("next command\tbaton hosts --prefix %s\n", jobs[i]));
        expect_contains(status, format("with its history: baton schedule rm %s --purge\n", jobs[i]));
        baton_ok("schedule rm %s --purge", jobs[i]);
    }
    baton_ok("status --strict");
}

SCENARIO(a_job_that_never_ran_and_is_gone_after_a_restart_is_a_note_for_a_week)
{
    struct agent *agent = agent_start("web-1", JOBS(JOB("backup")));
    agent_stop(agent);
    agent_edit(agent, JOBS(""));
    agent_launch(agent);
    agent_stop(agent);
    node_step_clock(0, 7 * DAY_MS - HOUR_MS);
    advance_by(58 * MINUTE_MS);
    expect_json(json_find(notes(), "name", "backup"), "{'code': 'job_removed', 'host': 'web-1'}");
    advance_by(4 * MINUTE_MS);
    expect_silence();
}

SCENARIO_WITH_NODES(each_removal_is_sent_once_whenever_notifiers_and_nodes_restart, 3)
{
    struct agent *agent = agent_start("web-1", JOBS(JOB("a") JOB("b")));
    const char *const files[] = {JOBS(JOB("b")), JOBS(JOB("a")), JOBS(JOB("a")), JOBS("")};
    for (size_t i = 0; i < _Countof(files); i++) {
        reload_and_wait(agent, files[i]);
        int leader = cluster_leader();
        node_kill(leader);
        advance_by(10 * SECOND_MS);
        node_start(leader);
        struct process *notifier = baton_start("alerts", NOTIFY);
        advance_by(MINUTE_MS);
        process_signal(notifier, SIGKILL);
    }
    expect_text(webhook_changes(), "a deleted, b deleted, a deleted");
}

SCENARIO(a_job_that_moves_or_changes_its_kind_has_not_left)
{
    struct agent *from = agent_start("web-1", JOBS(JOB("a")));
    struct agent *to = agent_start("web-2", JOBS(""));
    baton_start("alerts", NOTIFY);
    advance_to("03:02");
    agent_reload(from, JOBS(""));
    advance_by(15 * SECOND_MS);
    reload_and_wait(to, JOBS(JOB("a")));
    reload_and_wait(to, JOBS(ROLLING("a")));
    reload_and_wait(to, JOBS(JOB("a")));
    agent_reload(to, JOBS(""));
    agent_start("web-2", "jobs: [" ROLLING("a") "]");
    advance_by(MINUTE_MS);
    expect_silence();
}

SCENARIO(a_job_that_was_failing_acknowledged_or_paused_is_reported_once)
{
    struct agent *agent = agent_start("web-1", JOBS(FAILING("a") FAILING("b") JOB("c")));
    baton_start("alerts", NOTIFY);
    advance_to("03:02");
    baton_ok("ack b --reason known");
    pause_job("c");
    const char *before = format("%s", webhook_changes());
    agent_reload(agent, JOBS(""));
    advance_by(10 * MINUTE_MS);
    expect_text(webhook_changes(), format("%s, a deleted, b deleted, c deleted", before));
    expect_int(json_array_size(notes()), 3);
}

SCENARIO(generated_names_and_removals_by_an_admin_are_exempt)
{
    struct agent *agent = agent_create("web-1", "0 4 * * * work 1s\n0 4 * * * work 1s\n");
    agent->has_crontab = true;
    agent->variables = "BATON_PREFIX=shop.";
    agent_launch(agent);
    struct agent *stopped = agent_start("web-2", JOBS(JOB("a") ROLLING("b") ROLLING("c")));
    struct agent *repaired = agent_start("web-3", JOBS(JOB("cron.error-0123abcd")));
    baton_start("alerts", NOTIFY);
    advance_by(10 * SECOND_MS);
    agent_stop(stopped);
    baton_ok("schedule rm a --timetable");
    baton_ok("schedule rm b --purge");
    baton_ok("schedule rm c --purge");
    agent_reload(repaired, JOBS(""));
    reload_and_wait(agent, "0 5 * * * work 1s\n");
    expect_silence();
}

SCENARIO(a_job_for_one_instant_may_leave_after_it)
{
    struct agent *agent = agent_start("web-1", "jobs: [{job: past, cron: '@at 2027-03-01 03:00', shell: work 1s},"
                                               "{job: coming, cron: '@at 2027-03-02 03:00', shell: work 1s}]");
    advance_to("03:01");
    reload_and_wait(agent, JOBS(""));
    expect_int(json_array_size(notes()), 1);
    expect(json_find(notes(), "name", "coming") != nullptr);
}

SCENARIO(many_jobs_share_a_note_and_a_message)
{
    const char *jobs = "";
    for (int i = 0; i < 60; i++) {
        jobs = format("%s" JOB("job-%d"), jobs, i);
    }
    struct agent *agent = agent_start("web-1", format(JOBS("%s"), jobs));
    baton_start("alerts", NOTIFY);
    advance_to("02:58:01");
    reload_and_wait(agent, JOBS(""));
    advance_by(MINUTE_MS);
    expect_int(json_array_size(notes()), 1);
    expect_contains(errors_of(baton("status job-1")), "removed");
    expect_lacks(errors_of(baton("status job")), "removed");
    expect_int(count_of(webhook_changes(), "deleted"), 60);
    expect_int(webhook_attempts(), 1);
}

SCENARIO(a_retired_host_is_one_line)
{
    const char *yaml = JOBS(ROLLING("a") ROLLING("b"));
    agent_start("stays", yaml);
    struct agent *emptied = agent_start("emptied", yaml);
    struct agent *stopped = agent_start("stopped", JOBS(ROLLING("a")));
    struct agent *dead = agent_start("dead", yaml);
    baton_start("alerts", NOTIFY);
    advance_to("03:02");
    reload_and_wait(emptied, "jobs: []");
    agent_stop(stopped);
    baton_ok("host rm stopped");
    advance_by(MINUTE_MS);
    expect_text(webhook_changes(), "emptied deleted, stopped deleted");
    agent_kill(dead);
    advance_by(2 * MINUTE_MS);
    baton_ok("host rm dead");
    advance_by(10 * MINUTE_MS);
    expect_contains(json_text(webhook_message("dead", "deleted"), "text"),
                    "Host dead was removed from its rolling jobs");
    expect_int(count_of(webhook_changes(), "deleted"), 3);
    expect_int(json_array_size(notes()), 0);
}

SCENARIO(a_host_that_skips_for_longer_than_expected_every_is_a_note)
{
    const char *yaml =
        "jobs: [{job: patch, every: 5m, hosts: each, expected_every: 12m, skip_if: is-held, shell: work 1s}]";
    program_install(EVERY_HOST, "is-held", 0, 1);
    agent_start("db-1", yaml);
    agent_start("db-2", yaml);
    advance_to("03:01");
    program_install("db-2", "is-held", 0, 0);
    advance_to("03:11");
    expect_silence();
    advance_to("03:13");
    expect_json(json_find(notes(), "name", "patch"), "{'code': 'host_skipping', 'host': 'db-2'}");
    baton_ok("status");
    program_install("db-1", "is-held", 0, 0);
    advance_to("03:23");
    expect_contains(json_text(http("GET /status/patch"), "since"), "T03:22:");
    program_install(EVERY_HOST, "is-held", 0, 1);
    advance_to("03:26");
    baton_ok("status --strict");
}

SCENARIO(a_host_that_always_skips_can_drop_the_job_without_a_note_or_a_message)
{
    const char *yaml =
        JOBS("{job: compact, every: 5m, hosts: each, expected_every: 12m, skip_if: is-held, shell: work 1s}, ");
    program_install("db-1", "is-held", 0, 1);
    program_install("db-2", "is-held", 0, 0);
    agent_start("db-1", yaml);
    struct agent *held = agent_start("db-2", yaml);
    baton_start("alerts", NOTIFY);
    advance_to("03:13");
    expect_contains(baton_ok("status"), "remove the job from");
    reload_and_wait(held, JOBS(""));
    expect_silence();
    baton_ok("report --older-than 12m");
}

SCENARIO(a_late_lock_request_does_not_bring_a_removed_job_back)
{
    struct agent *agent = agent_start("db-1", JOBS(ROLLING("patch")));
    proxy_hold("POST /acquisitions");
    advance_to("03:00:05");
    agent_reload(agent, JOBS(""));
    advance_to("03:00:25");
    expect(timetable_of("patch@db-1") == nullptr);
    proxy_pass();
    advance_to("03:00:26");
    expect(timetable_of("patch@db-1") != nullptr);
    advance_to("03:01");
    expect(timetable_of("patch@db-1") == nullptr);
}
