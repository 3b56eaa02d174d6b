/* `baton trigger --seen` with real agents: the job runs once, whoever gets to it first. */
#include "scenario.h"

#define STAGED(stage)                                                                                                  \
    "jobs: [{job: roll, " NIGHTLY ", hosts: each, parallel: all, limit: heavy, stage: " stage ", shell: roll}"
#define LIMITED      "limits: {heavy: 1}\n"
#define BUSY_FOR_20M ", {job: busy, cron: '59 2 * * *', limit: heavy, shell: work 20m}"

SCENARIO(the_second_of_two_equal_triggers_follows_the_first)
{
    agent_start("a", "jobs: [{job: report, " MANUAL ", shell: work 1m}]");
    baton_ok("pause report --for 1h");
    baton_ok("trigger report --seen 0");
    expect_contains(errors_of(baton("trigger report --seen 0")),
                    "nothing was triggered, because trigger-1 is already waiting");
    baton_ok("resume report");
    advance_by(35 * SECOND_MS);
    struct process *follower = process_wait(baton_start("office", "trigger report --seen 0 --wait"), 2 * MINUTE_MS);
    expect_int(follower->exit_code, 0);
    expect_contains(errors_of(follower), "trigger-1 is already running");
    expect_contains(output_of(follower), "succeeded");
    expect_int(http_status("POST /schedules/report/trigger {'seen_token': 0}"), 200);
    expect_json(http("POST /schedules/report/trigger {'seen_token': 0}"), "{'not_needed': 'succeeded', 'token': 2}");
    advance_by(2 * HOUR_MS);
    expect_int(execution_count("work"), 1);
}

SCENARIO(a_trigger_and_a_firing_that_waits_at_its_limit_are_one_run)
{
    program_install(EVERY_HOST, "report", MINUTE_MS, 0);
    program_install(EVERY_HOST, "child", SECOND_MS, 0);
    agent_start("a", LIMITED "jobs: [{job: report, " NIGHTLY ", limit: heavy, shell: report},"
                             " {job: child, after: report, shell: child}" BUSY_FOR_20M "]");
    advance_to("03:05");
    baton_ok("trigger report --seen 0");
    advance_to("06:00");
    expect_int(execution_count("report"), 1);
    expect_int(execution_count("child"), 1);
    baton_ok("status");
    advance_to("03:30+1d");
    expect_int(execution_count("report"), 2);
    expect_int(execution_count("child"), 2);
}

SCENARIO(wait_follows_a_shared_run_that_outlasts_the_window_of_the_trigger)
{
    program_install(EVERY_HOST, "report", 2 * HOUR_MS, 0);
    agent_start("a", LIMITED "jobs: [{job: report, " NIGHTLY ", limit: heavy, shell: report}" BUSY_FOR_20M "]");
    advance_to("03:05");
    struct process *follower = baton_start("office", "trigger report --seen 0 --wait");
    advance_to("05:30");
    expect_exit(follower, 0, "05:19..05:20");
}

SCENARIO(wait_follows_a_shared_round_that_outlasts_the_window_of_the_trigger)
{
    const char *yaml = "jobs: [{job: roll, " NIGHTLY ", hosts: each, pause: 5m, shell: work 50m}]";
    agent_start("a", yaml);
    agent_start("b", yaml);
    agent_start("c", yaml);
    advance_to("03:05");
    struct process *follower = baton_start("office", "trigger roll --seen 0 --wait");
    advance_to("06:00");
    expect_exit(follower, 0, "05:40..05:41");
    expect_int(execution_count("work"), 3);
}

SCENARIO(wait_ends_with_the_window_of_the_trigger_if_the_shared_firing_never_starts)
{
    program_install("a", "is-replica", 0, 0);
    struct agent *a =
        agent_start("a", "jobs: [{job: report, " NIGHTLY ", skip_if: is-replica, shell: work 1m},"
                         "       {job: check, " NIGHTLY ", only_if: 'false', shell: work 1m},"
                         "       {job: roll, " NIGHTLY ", hosts: each, only_if: 'false', shell: work 1m}]");
    advance_to("03:02");
    agent_stop(a);
    advance_to("03:05");
    struct process *skipped = baton_start("office", "trigger report --seen 0 --wait");
    struct process *declined = baton_start("office", "trigger check --seen 0 --wait");
    struct process *round = baton_start("office", "trigger roll --seen 0 --wait");
    advance_to("04:10");
    expect_exit(skipped, 1, "04:05..04:06");
    expect_exit(declined, 1, "04:05..04:06");
    expect_exit(round, 1, "04:05..04:06");
}

/* The host that waits for the firing has no part in the run of the trigger. */
SCENARIO(a_busy_host_drops_the_firing_after_another_host_has_run_the_trigger)
{
    program_install(EVERY_HOST, "report", MINUTE_MS, 0);
    static const char job[] = "jobs: [{job: report, " NIGHTLY ", limit: heavy, overlap: allow, shell: report}";
    const struct agent *busy = agent_start("a", format(LIMITED "%s" BUSY_FOR_20M "]", job));
    advance_to("03:05");
    const char *trigger = json_text(http("POST /schedules/report/trigger {'seen_token': 0}"), "occurrence");
    peer_release("report", peer_acquire("report", format("'occurrence': '%s'", trigger)), "succeeded");
    advance_to("06:00");
    expect_int(execution_count("report"), 0);
    expect_firing("report", "03:00", "{'state': 'succeeded', 'holder': 'peer'}");
    expect_lacks(warnings_of(busy), "report");
    expect_contains(baton_ok("history report"), "same run as 2027-03-01T03:00:00Z");
    baton_ok("status");
}

static void expect_one_turn_each_with_the_canary_first(void)
{
    advance_to("06:00");
    expect_int(execution_count("roll"), 2);
    expect_text(execution("roll", 0)->host, "canary");
    expect(execution("roll", 1)->started_ms >= execution("roll", 0)->ended_ms);
    baton_ok("status");
}

SCENARIO(a_trigger_shares_the_open_turn_of_a_canary)
{
    program_install(EVERY_HOST, "roll", 5 * MINUTE_MS, 0);
    agent_start("canary", LIMITED STAGED("0") BUSY_FOR_20M "]");
    agent_start("b", LIMITED STAGED("1") "]");
    advance_to("03:05");
    struct process *follower = baton_start("office", "trigger roll --seen 0 --wait");
    expect_one_turn_each_with_the_canary_first();
    expect_exit(follower, 0, "03:29..03:31");
}

SCENARIO(a_trigger_waits_for_a_running_canary_that_it_leaves_out)
{
    program_install(EVERY_HOST, "roll", 10 * MINUTE_MS, 0);
    agent_start("canary", LIMITED STAGED("0") "]");
    agent_start("b", LIMITED STAGED("1") "]");
    advance_to("03:05");
    expect_json(http("POST /schedules/roll/trigger {'seen_token': 0}"), "{'hosts': 1, 'not_needed': null}");
    struct process *follower = baton_start("office", "trigger roll --seen 0 --wait");
    expect_one_turn_each_with_the_canary_first();
    expect_exit(follower, 0, "03:20..03:21");
}
