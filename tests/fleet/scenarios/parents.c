/* Which success of a parent allows its child to start. */
#include "scenario.h"

SCENARIO(a_child_waits_for_the_run_of_a_drained_host)
{
    const char *yaml = "jobs: [{job: backup, " NIGHTLY ", window: 5h, hosts: each, shell: work 20m},\n"
                       "  {job: prune, after: backup, window: 5h, shell: work 1m}]";
    agent_start("a", yaml);
    advance_to("03:00:10");
    agent_start("b", yaml);
    advance_to("03:25");
    baton_ok("drain b");
    advance_to("03:45");
    expect_runs("backup@a 03:00 on a at 03:00", "backup@b 03:00 on b next", "prune 03:00 on a at 03:40..03:40:06");
}

SCENARIO(a_triggered_child_waits_for_an_earlier_trigger_of_its_parent)
{
    program_install("a", "canary", MINUTE_MS, 0);
    agent_start("a", "jobs: [{job: canary, " NIGHTLY ", shell: canary}, {job: patch, after: canary, shell: work 1m}]");
    advance_to("03:10");
    expect_int(execution_count("work"), 1);
    trigger_job("canary");
    trigger_job("patch");
    advance_to("03:20");
    expect_time(execution("work", 1)->started_ms, "03:11..03:11:06");
    program_install("a", "canary", MINUTE_MS, 1);
    trigger_job("canary");
    const char *child = trigger_job("patch");
    advance_to("04:30");
    expect_int(execution_count("work"), 2);
    expect_firing("patch", child, "{'state': 'missed', 'reason': 'dependency'}");
}

/* The second run of `canary` starts as soon as the first has succeeded. */
SCENARIO(a_triggered_child_does_not_wait_for_a_later_trigger_of_a_manual_parent)
{
    agent_start("a", "jobs: [{job: canary, " MANUAL ", shell: work 10m}, {job: patch, " MANUAL
                     ", after: canary, shell: fail 1s}]");
    advance_to("03:00");
    trigger_job("canary");
    advance_to("03:01");
    trigger_job("patch");
    trigger_job("canary");
    advance_to("03:30");
    expect_time(execution("fail", 0)->started_ms, "03:10..03:10:10");
}

SCENARIO(the_advice_for_an_overdue_child_runs_its_parent_first)
{
    agent_start("a", "jobs: [{job: dump, " MANUAL ", shell: work 1m},\n"
                     "  {job: upload, " MANUAL ", after: dump, expected_every: 10m, shell: work 1m}]");
    advance_to("03:15");
    expect_json(http("GET /status/upload"),
                "{'cause': {'code': 'overdue'}, 'next_commands': ['baton trigger dump --seen 0']}");
}

SCENARIO(a_host_that_joined_the_parent_after_its_round_is_not_waited_for)
{
    const char *yaml = "jobs: [{job: flush, " NIGHTLY ", window: 10m, hosts: each, shell: 'true'},\n"
                       "  {job: report, cron: '30 * * * *', after: flush, shell: work 1m}]";
    agent_start("a", yaml);
    advance_to("03:20");
    agent_start("b", yaml);
    advance_to("03:32");
    expect_runs("report 03:30 on any at 03:30");
}

SCENARIO(a_later_success_counts_once_the_record_of_the_parent_is_gone)
{
    agent_start("a", "jobs: [{job: sync, every: 5s, shell: 'true'},\n"
                     "  {job: report, " NIGHTLY ", window: 2h, after: sync, shell: work 1m}]");
    pause_job("report");
    advance_to("03:25");
    expect(firing_of("sync", "03:00") == nullptr);
    resume_job("report");
    advance_to("03:27");
    expect_runs("report 03:00 on a at 03:25..03:25:20");
}

SCENARIO(a_pause_of_the_parent_excuses_only_the_firings_during_it)
{
    agent_start("a", "jobs: [{job: full, " NIGHTLY
                     ", shell: 'true'}, {job: diff, every: 10m, after: full, shell: work 1m}]");
    baton_ok("pause full --for 18m");
    advance_to("03:25");
    expect_firing("diff", "03:10", "{'state': 'missed', 'reason': 'frozen'}");
    advance_to("03:35");
    expect_firing("diff", "03:20", "{'state': 'missed', 'reason': 'dependency'}");
    expect_int(baton("status diff")->exit_code, 1);
    expect_no_runs();
}

SCENARIO(a_pause_passes_on_although_another_parent_catches_up)
{
    agent_start("a", "jobs: [{job: dump, cron: '15 3 * * *', window: 30m, shell: work 2m},"
                     "       {job: index, " NIGHTLY ", shell: 'true'},"
                     "       {job: mail, cron: '15 3 * * *', after: [dump, index], window: 30m, shell: 'true'}]");
    baton_ok("pause * --for 24m");
    advance_to("04:00");
    expect_firing("dump", "03:15", "{'state': 'succeeded'}");
    expect_firing("mail", "03:15", "{'state': 'missed', 'reason': 'frozen'}");
    expect_int(baton("status")->exit_code, 0);
}

SCENARIO(a_later_pause_of_the_child_does_not_excuse_its_wait_for_a_parent)
{
    agent_start("a", "jobs: [{job: full, " NIGHTLY ", shell: 'true'},"
                     "       {job: diff, cron: '0 4 * * *', after: full, window: 30m, shell: 'true'}]");
    baton_ok("pause full --for 18m");
    advance_to("04:05");
    baton_ok("pause diff --for 5m");
    advance_to("04:08");
    expect_firing("diff", "04:00", "{'state': 'open', 'pending_reason': 'frozen'}");
    advance_to("04:35");
    expect_firing("diff", "04:00", "{'state': 'missed', 'reason': 'dependency'}");
    expect_int(baton("status diff")->exit_code, 1);
}

/* Starts the rolling job `compact` on the hosts a and b, and `report` after it. a is the canary. */
static struct agent *start_round_and_child(const char *parent_keys, const char *child_keys)
{
    const char *yaml = "jobs: [{job: compact, " NIGHTLY ", hosts: each, stage: %d, shell: compact, %s},\n"
                       "  {job: report, after: compact, shell: work 1m, %s}]";
    program_install(EVERY_HOST, "compact", 5 * MINUTE_MS, 0);
    agent_start("a", format(yaml, 1, parent_keys, child_keys));
    return agent_start("b", format(yaml, 2, parent_keys, child_keys));
}

SCENARIO(a_child_goes_on_without_a_paused_host_every_night)
{
    start_round_and_child("window: 2h", "window: 1h");
    baton_ok("pause compact@b --for 7d");
    advance_to("03:10+1d");
    expect_runs("compact@a 03:00 on a at 03:00", "report 03:00 on any at 03:05..03:05:10",
                "compact@a 03:00+1d on a at 03:00+1d", "report 03:00+1d on any at 03:05+1d..03:05:10+1d");
    expect_int(baton("status")->exit_code, 0);
}

SCENARIO(a_child_waits_while_a_paused_host_runs_a_trigger)
{
    start_round_and_child("", "window: 1h");
    baton_ok("pause compact@b --for 7d");
    advance_to("03:02");
    baton_ok("trigger compact@b --force");
    advance_to("03:20");
    expect_runs("compact@a 03:00 on a at 03:00", "compact@b trigger on b next",
                "report 03:00 on any at 03:10..03:10:10");
}

SCENARIO(a_pause_that_has_ended_does_not_hold_a_child_back_for_a_drained_host)
{
    start_round_and_child("window: 1h", "cron: '0 5 * * *'");
    baton_ok("drain b --for 90m");
    advance_to("03:10");
    baton_ok("pause compact --for 10m");
    advance_to("05:05");
    expect_runs("compact@a 03:00 on a at 03:00", "report 05:00 on any at 05:00");
}

SCENARIO(a_child_goes_on_without_a_canary_whose_pause_has_ended_since)
{
    start_round_and_child("", "cron: '0 4 * * *'");
    baton_ok("pause compact@a --for 20m");
    advance_to("04:05");
    expect_runs("compact@b 03:00 on b at 03:00..03:00:10", "report 04:00 on any at 04:00");
}

SCENARIO(a_child_goes_on_once_the_absent_host_that_it_waits_for_is_paused)
{
    agent_stop(start_round_and_child("on_error: continue", "window: 1h"));
    advance_to("03:20");
    pause_job("compact@b");
    advance_to("03:25");
    expect_runs("compact@a 03:00 on a at 03:00", "report 03:00 on a at 03:20..03:21");
}

SCENARIO(a_child_waits_for_a_resumed_host_that_has_not_asked_again_yet)
{
    struct agent *resumed = start_round_and_child("window: 2h, on_error: continue", "window: 1h");
    pause_job("compact@b");
    advance_to("03:01");
    agent_stop(resumed);
    resume_job("compact@b");
    advance_to("03:06");
    agent_launch(resumed);
    advance_to("03:15");
    expect_runs("compact@a 03:00 on a at 03:00", "compact@b 03:00 on b at 03:06",
                "report 03:00 on any at 03:11..03:11:10");
}

SCENARIO(a_pause_does_not_excuse_a_host_that_has_failed)
{
    start_round_and_child("on_error: continue", "window: 1h");
    program_install("b", "compact", MINUTE_MS, 1);
    advance_to("03:10");
    pause_job("compact@b");
    advance_to("04:05");
    expect_firing("report", "03:00", "{'state': 'missed', 'reason': 'dependency'}");
    expect_contains(output_of(baton("status report")), "compact@b is paused");
}

SCENARIO(status_does_not_blame_a_paused_host_for_the_wait_of_a_child)
{
    start_round_and_child("on_error: continue", "window: 1h");
    program_install("b", "compact", MINUTE_MS, 1);
    pause_job("compact@a");
    advance_to("04:05");
    expect_firing("report", "03:00", "{'state': 'missed', 'reason': 'dependency'}");
    expect_lacks(output_of(baton("status report")), "is paused");
}

SCENARIO(a_pause_of_the_whole_job_in_mid_round_holds_the_child_back_after_it_has_ended)
{
    start_round_and_child("window: 20m", "window: 1h");
    advance_to("03:02");
    baton_ok("pause compact --for 30m");
    advance_to("04:05");
    expect_runs("compact@a 03:00 on a at 03:00");
}

SCENARIO(a_pause_of_the_whole_job_holds_the_child_back_although_the_last_host_is_paused_anyway)
{
    start_round_and_child("", "window: 1h");
    pause_job("compact@b");
    advance_to("03:02");
    baton_ok("pause compact --for 30m");
    advance_to("03:40");
    expect_runs("compact@a 03:00 on a at 03:00", "report 03:00 on any at 03:32..03:33");
}

SCENARIO(a_child_is_skipped_without_an_alert_if_every_host_is_paused)
{
    start_round_and_child("", "window: 1h");
    pause_job("compact@a");
    pause_job("compact@b");
    advance_to("04:05");
    expect_no_runs();
    expect_firing("report", "03:00", "{'state': 'missed', 'reason': 'frozen'}");
    expect_int(baton("status")->exit_code, 0);
}

SCENARIO(a_retry_does_not_wait_for_a_parent_that_its_own_halt_blocks)
{
    const char *yaml =
        "defaults: {hosts: each, group: db}\n"
        "jobs: [{job: repair, cron: '0 3,4 * * *', shell: work 1m}, {job: compact, after: repair, shell: compact}]";
    program_install(EVERY_HOST, "compact", MINUTE_MS, 1);
    agent_start("a", yaml);
    agent_start("b", yaml);
    advance_to("03:30");
    expect_int(execution_count("compact"), 1);
    program_install(EVERY_HOST, "compact", MINUTE_MS, 0);
    advance_to("04:15");
    const char *failed = execution("compact", 0)->host;
    expect_firing(format("compact@%s", failed), "04:00", "{'state': 'succeeded'}");
    expect_int(execution_count("work"), 4);
    expect_int(execution_count("compact"), 3);
}

SCENARIO(the_parent_and_group_of_another_client_bind_only_its_run)
{
    agent_start("a", "jobs: [{job: backup, " NIGHTLY ", shell: work 1m}]");
    process_wait(baton_start("b", "run backup --after typo --group disk --ttl 1m -- work 1m"), MINUTE_MS);
    expect_json(timetable_of("backup"), "{'constraints': null}");
    advance_to("03:02");
    expect_runs("backup 03:00 on a at 03:00");
}

SCENARIO(a_child_that_every_host_declines_is_lost_soon_after_its_parent_has_ended)
{
    agent_start("a", "jobs: [{job: dump, " NIGHTLY ", shell: work 10m},"
                     " {job: upload, " NIGHTLY ", after: dump, only_if: 'false', shell: work 1m}]");
    advance_to("03:11");
    expect_int(baton("status")->exit_code, 0);
    advance_to("03:12:05");
    expect_contains(output_of(baton("status upload")), "its condition was not met");
}
