/* A maintenance night: the operator pauses jobs, shuts the hosts down, starts them in the morning, and resumes. */
#include "scenario.h"

#define INVOICE(keys_) "jobs: [{job: invoice, " NIGHTLY ", " keys_ "shell: work 1m}]"
#define TWICE          "cron: '0 3,4 * * *'"
#define PAUSED         "{'state': 'missed', 'reason': 'frozen'}"
#define PAUSED_SO_FAR  "{'state': 'open', 'pending_reason': 'frozen'}"
#define DRAINED        "{'state': 'missed', 'reason': 'drained'}"
#define TIMETABLE      "'timetable': {'cron': '0 * * * *', 'timezone': 'UTC'}"

static const char every_kind[] = "jobs:\n"
                                 "- {job: db.backup, " TWICE ", shell: work 1m}\n"
                                 "- {job: db.vacuum, " TWICE ", after: db.backup, shell: work 1m}\n"
                                 "- {job: db.report, " TWICE ", window: 15m, shell: work 1m}\n"
                                 "- {job: db.patch, " TWICE ", hosts: each, shell: work 1m}\n"
                                 "- {job: db.compact, " TWICE ", hosts: each, window: 15m, shell: work 1m}\n";

/* Stops both agents until `time`. The caller has paused the jobs. */
static void keep_hosts_off_until(const char *time, struct agent *first, struct agent *second)
{
    agent_stop(first);
    agent_stop(second);
    advance_to(time);
    agent_launch(first);
    agent_launch(second);
    advance_by(10 * SECOND_MS);
}

static void expect_no_alert_and_normal_runs_at_four(void)
{
    advance_by(5 * MINUTE_MS);
    baton_ok("status");
    expect_no_runs();
    advance_to("04:10");
    baton_ok("status");
    expect_int(execution_count("work"), 7);
    const char *schedules[] = {"db.backup", "db.vacuum", "db.report", "db.patch@a", "db.compact@b"};
    for (size_t i = 0; i < _Countof(schedules); i++) {
        expect_firing(schedules[i], "03:00", PAUSED);
    }
}

SCENARIO(a_night_with_all_jobs_paused_and_all_hosts_off_raises_no_alert)
{
    struct agent *a = agent_start("a", every_kind);
    struct agent *b = agent_start("b", every_kind);
    baton_ok("pause '*' --for 8h --reason maintenance");
    keep_hosts_off_until("03:30", a, b);
    baton_ok("resume '*'");
    expect_no_alert_and_normal_runs_at_four();
}

SCENARIO(a_planned_pause_of_a_prefix_may_end_before_the_hosts_are_back)
{
    struct agent *a = agent_start("a", every_kind);
    struct agent *b = agent_start("b", every_kind);
    baton_ok("pause 'db.*' --from 2027-03-01T03:00:00Z --until 2027-03-01T03:20:00Z");
    keep_hosts_off_until("03:30", a, b);
    expect_no_alert_and_normal_runs_at_four();
}

SCENARIO(the_cluster_may_be_off_too_while_the_pause_lasts)
{
    struct agent *agent = agent_start("a", "jobs:\n"
                                           "- {job: invoice, " NIGHTLY ", shell: work 1m}\n"
                                           "- {job: poll, cron: '* 3-4 * * *', shell: work 1s}\n");
    baton_ok("pause '*' --for 8h");
    agent_stop(agent);
    node_kill(0);
    advance_to("05:00");
    node_start(0);
    advance_to("05:01");
    baton_ok("resume '*'");
    agent_launch(agent);
    advance_to("05:05");
    baton_ok("status");
    expect_no_runs();
    expect_firing("invoice", "03:00", PAUSED_SO_FAR);
    expect_lacks(baton_ok("firings poll"), "service_down");
}

SCENARIO(only_a_firing_that_agents_still_wait_for_starts_after_the_pause)
{
    struct agent *agent =
        agent_start("a", "jobs:\n"
                         "- {job: waits, " NIGHTLY ", window: 1h, shell: work 1m}\n"
                         "- {job: follows, " NIGHTLY ", window: 1h, after: waits, shell: work 1m}\n"
                         "- {job: waited, " NIGHTLY ", wait: 10m, shell: work 1m}\n"
                         "- {job: skips, " NIGHTLY ", window: 1h, if_blocked: skip, shell: work 1m}\n");
    baton_ok("pause '*' --for 8h");
    agent_stop(agent);
    advance_to("03:20");
    agent_launch(agent);
    advance_to("03:30");
    baton_ok("resume '*'");
    advance_to("04:05");
    expect_runs("waits 03:00 on a at 03:30..03:31", "follows 03:00 on a at 03:31..03:33");
    expect_firing("skips", "03:00", PAUSED);
    baton_ok("status");
}

SCENARIO(a_host_that_returns_after_the_pause_catches_up_only_on_what_it_would_have_waited_for)
{
    struct agent *agent =
        agent_start("a", "jobs:\n"
                         "- {job: waits, " NIGHTLY ", window: 1h, shell: work 1m}\n"
                         "- {job: skips, " NIGHTLY ", window: 1h, misfire: run, if_blocked: skip, shell: work 1m}\n");
    baton_ok("pause '*' --for 10m");
    agent_stop(agent);
    advance_to("03:20");
    agent_launch(agent);
    advance_to("04:05");
    expect_runs("waits 03:00 on a at 03:20");
    baton_ok("status");
}

SCENARIO(a_pause_covers_the_firings_of_scripts_and_of_baton_run)
{
    advance_to("03:00:01");
    peer_release("script", peer_acquire("script", "'occurrence': '@firing', " TIMETABLE), "succeeded");
    baton_ok("run wrapped --cron '0 * * * *' -- work 1s");
    baton_ok("run rolled --cron '0 * * * *' --each-host -- work 1s");
    advance_to("03:50");
    baton_ok("pause script --for 20m");
    baton_ok("pause wrapped --for 20m");
    baton_ok("pause rolled --for 20m");
    advance_to("05:00:30");
    expect_firing("script", "04:00", PAUSED);
    expect_firing("wrapped", "04:00", PAUSED);
    expect_firing("rolled@office", "04:00", PAUSED);
    baton_ok("status");
}

SCENARIO(a_pause_excuses_no_firing_that_was_due_before_it)
{
    struct agent *agent = agent_start("a", INVOICE(""));
    agent_stop(agent);
    advance_to("03:00:30");
    pause_job("invoice");
    advance_to("03:10");
    agent_launch(agent);
    resume_job("invoice");
    expect_int(baton("status")->exit_code, 1);
    expect_firing("invoice", "03:00", "{'pending_reason': 'nobody_asked'}");
}

/* Only the drained host requests the firing on time. The other host starts during a later pause, and tries to catch up
 * because the firing may have been waiting for the group. */
SCENARIO(a_request_during_a_pause_does_not_hide_a_firing_that_was_lost_before)
{
    struct agent *late = agent_start("a", INVOICE("group: db, "));
    agent_start("b", INVOICE("group: db, "));
    baton_ok("drain b");
    agent_stop(late);
    advance_to("03:10");
    pause_job("invoice");
    agent_launch(late);
    advance_to("03:15");
    resume_job("invoice");
    advance_to("03:20");
    expect_no_runs();
    expect_json(http("GET /status"), "{'problems': [{'name': 'invoice', 'code': 'drained'}]}");
}

static void pause_briefly_during_a_drain(const char *jobs)
{
    agent_start("a", jobs);
    baton_ok("drain a");
    advance_to("03:10");
    pause_job("invoice");
    advance_to("03:15");
    resume_job("invoice");
    advance_to("03:35");
}

SCENARIO(a_pause_that_has_ended_does_not_hide_a_firing_that_a_drain_costs)
{
    pause_briefly_during_a_drain(INVOICE("window: 30m, "));
    baton_ok("undrain a");
    expect_firing("invoice", "03:00", DRAINED);
    expect_json(http("GET /status"), "{'problems': [{'name': 'invoice', 'code': 'drained'}]}");
}

SCENARIO(a_pause_that_has_ended_does_not_hide_the_drain_of_a_child)
{
    agent_start("b", "jobs: [{job: dump, " NIGHTLY ", shell: work 20m}]");
    pause_briefly_during_a_drain(INVOICE("window: 30m, after: dump, "));
    expect_firing("invoice", "03:00", DRAINED);
}

SCENARIO(a_pause_that_has_ended_does_not_hide_a_trigger_that_a_drain_costs)
{
    agent_start("a", INVOICE(""));
    advance_to("03:05");
    baton_ok("drain a");
    baton_ok("trigger invoice");
    pause_job("invoice");
    advance_to("03:15");
    resume_job("invoice");
    advance_to("04:10");
    baton_ok("undrain a");
    expect_json(http("GET /status"), "{'problems': [{'name': 'invoice', 'code': 'drained'}]}");
}

SCENARIO(a_drained_host_does_not_replace_the_pause_of_a_parent)
{
    agent_start("b", "jobs: [{job: dump, " NIGHTLY ", shell: work 1m}]");
    pause_job("dump");
    pause_briefly_during_a_drain(INVOICE("window: 30m, after: dump, "));
    expect_firing("invoice", "03:00", PAUSED);
}

SCENARIO(a_drained_host_does_not_replace_a_pause_at_which_the_hosts_gave_up)
{
    agent_start("a", INVOICE(""));
    baton_ok("drain office");
    pause_job("invoice");
    advance_to("03:10");
    resume_job("invoice");
    expect_int(http_status("POST /locks/invoice {'holder': 'office', 'ttl_ms': 60000, 'occurrence': '%s'}",
                           occurrence_of("03:00")),
               409);
    expect_firing("invoice", "03:00", PAUSED_SO_FAR);
}

/* The service ticks the jobs one by one, so the names put a child both before and after its parent. */
static void keep_hosts_of_paused_parent_off(const char *parent_keys)
{
    struct agent *agent = agent_start("a", format("jobs:\n"
                                                  "- {job: dump, " NIGHTLY ", %s shell: work 1m}\n"
                                                  "- {job: copy, after: dump, shell: work 1m}\n"
                                                  "- {job: archive, after: copy, window: 50s, shell: work 1m}\n"
                                                  "- {job: vacuum, after: dump, hosts: each, shell: work 1m}\n"
                                                  "- {job: verify, after: vacuum, shell: work 1m}\n"
                                                  "- {job: later, cron: '10 3 * * *', after: dump, shell: work 1m}\n",
                                                  parent_keys));
    baton_ok("pause dump --for 8h");
    agent_stop(agent);
    advance_to("03:20");
    const char *schedules[] = {"copy", "vacuum@a"};
    for (size_t i = 0; i < _Countof(schedules); i++) {
        expect_firing(schedules[i], "03:00", "{'pending_reason': 'frozen', 'message': 'dump was paused'}");
    }
    expect_firing("archive", "03:00", PAUSED);
    expect_firing("verify", "03:00", PAUSED_SO_FAR);
    expect_firing("later", "03:10", PAUSED_SO_FAR);
    agent_launch(agent);
    advance_to("03:21");
    baton_ok("resume dump");
    advance_to("03:30");
    baton_ok("status");
    expect_no_runs();
}

SCENARIO(the_descendants_of_a_paused_job_raise_no_alert_if_their_host_was_off)
{
    keep_hosts_of_paused_parent_off("");
}

SCENARIO(the_descendants_of_a_paused_rolling_job_raise_no_alert_if_their_host_was_off)
{
    keep_hosts_of_paused_parent_off("hosts: each,");
}

SCENARIO(a_child_whose_host_was_off_follows_a_parent_that_starts_after_its_pause)
{
    struct agent *agent = agent_start("a", "jobs:\n"
                                           "- {job: dump, " NIGHTLY ", window: 1h, shell: work 1m}\n"
                                           "- {job: copy, after: dump, shell: work 1m}\n");
    baton_ok("pause dump --for 10m");
    agent_stop(agent);
    advance_to("03:20");
    agent_launch(agent);
    advance_to("03:30");
    expect_runs("dump 03:00 on a at 03:20", "copy 03:00 on a at 03:21..03:22");
}

SCENARIO(the_pause_of_a_parent_that_has_succeeded_does_not_excuse_an_absent_host)
{
    struct agent *agent = agent_start("a", "jobs:\n"
                                           "- {job: dump, " NIGHTLY ", shell: work 1m}\n"
                                           "- {job: copy, cron: '10 3 * * *', after: dump, shell: work 1m}\n");
    advance_to("03:05");
    pause_job("dump");
    agent_stop(agent);
    advance_to("03:20");
    expect_firing("copy", "03:10", "{'pending_reason': 'nobody_asked'}");
}

SCENARIO(the_pause_of_one_host_of_a_parent_does_not_excuse_an_absent_host)
{
    const char *parent = "jobs: [{job: dump, " NIGHTLY ", hosts: each, shell: work 1m}]";
    agent_start("a", parent);
    agent_start("b", parent);
    struct agent *agent = agent_start("c", "jobs: [{job: verify, " NIGHTLY ", after: dump, shell: work 1m}]");
    baton_ok("pause dump@a --for 8h");
    agent_stop(agent);
    advance_to("03:20");
    expect_firing("verify", "03:00", "{'pending_reason': 'nobody_asked'}");
}

SCENARIO(an_agent_that_starts_just_after_the_pause_does_not_run_what_the_pause_skipped)
{
    struct agent *agent =
        agent_start("a", "jobs:\n"
                         "- {job: dump, " NIGHTLY ", shell: work 1m}\n"
                         "- {job: copy, after: dump, shell: work 1m}\n"
                         "- {job: skips, " NIGHTLY ", window: 1h, misfire: run, if_blocked: skip, shell: work 1m}\n"
                         "- {job: jitters, " NIGHTLY ", jitter: 10s, shell: work 1m}\n"
                         "- {job: rolls, " NIGHTLY ", hosts: each, shell: work 1m}\n"
                         "- {job: waited, " NIGHTLY ", wait: 10s, shell: work 1m}\n"
                         "- {job: waits, " NIGHTLY ", wait: 10m, shell: work 1m}\n");
    baton_ok("pause '*' --for 8h");
    agent_stop(agent);
    advance_to("03:00:15");
    baton_ok("resume '*'");
    advance_to("03:00:20");
    agent_launch(agent);
    advance_to("03:15");
    expect_runs("waits 03:00 on a at 03:00:20");
    baton_ok("status");
}

/* With an enforced timetable, the plain JOB gets firings too, which no host is meant to run. */
static void keep_cluster_of_rolling_job_off(const char *cron, bool is_paused)
{
    baton_ok("schedule set patch --cron '%s' --timezone UTC --enforced", cron);
    struct agent *agent =
        agent_start("a", format("jobs: [{job: patch, cron: '%s', hosts: each, shell: work 1s}]", cron));
    if (is_paused) {
        baton_ok("pause '*' --for 8h");
    }
    agent_stop(agent);
    node_kill(0);
    advance_to("04:30");
    node_start(0);
    agent_launch(agent);
    advance_to("04:35");
}

SCENARIO(an_outage_adds_no_host_to_a_rolling_job_with_an_enforced_timetable)
{
    keep_cluster_of_rolling_job_off("0 3 * * *", false);
    expect_contains(baton_ok("firings patch"), "1 of 1");
    baton_ok("status");
}

SCENARIO(a_pause_that_spans_an_outage_explains_the_rounds_of_an_enforced_timetable)
{
    keep_cluster_of_rolling_job_off("* 3 * * *", true);
    const char *rounds = baton_ok("firings patch");
    expect_contains(rounds, "frozen");
    expect_lacks(rounds, "service");
}
