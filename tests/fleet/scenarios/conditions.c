/* The agent's checks, parents and limits. */
#include "scenario.h"

#define GROUP_SLOT "'constraints': {'group': 'disk'}"

SCENARIO(checks_decide_which_host_runs_and_a_skip_is_no_warning)
{
#define DUMP "{schedule: dump, " MANUAL ", only_if: is-replica, shell: work 10m}"
    program_install("primary", "is-replica", SECOND_MS, 1);
    program_install("replica", "is-replica", SECOND_MS, 0);
    struct agent *primary =
        agent_start("primary", "jobs: [" DUMP ", {schedule: holiday, " MANUAL ", skip_if: ['true'], shell: work 1m}]");
    const char *dump = trigger_job("dump");
    const char *holiday = trigger_job("holiday");
    advance_to("03:00");
    expect_firing("dump", dump, "{'state': 'open', 'pending_reason': 'declined'}");
    expect_firing("holiday", holiday, "{'pending_reason': 'skipped'}");
    agent_start("replica", "jobs: [" DUMP "]");
    advance_to("03:11");
    expect_runs("dump trigger on replica at 03:00:01");
    expect_firing("dump", dump, "{'state': 'succeeded', 'attempts': 1}");
    expect_text(warnings_of(primary), "");
}

SCENARIO(with_a_window_a_host_checks_again_every_30_s)
{
    program_install(EVERY_HOST, "is-healthy", 0, 1);
    agent_start("a", "jobs: [{schedule: backup, " NIGHTLY ", window: 1h, only_if: is-healthy, shell: work 1m}]");
    advance_to("03:02:15");
    expect_int(execution_count("is-healthy"), 5);
    expect_firing("backup", "03:00", "{'pending_reason': 'declined', 'attempts': 0}");
    program_install(EVERY_HOST, "is-healthy", 0, 0);
    advance_to("03:05");
    expect_runs("backup 03:00 on a at 03:02:30");
}

SCENARIO(a_host_checks_again_after_a_wait_and_after_an_edit)
{
#define IN_GROUP(check) "jobs: [{schedule: backup, " NIGHTLY ", window: 1h, group: disk, " check "shell: work 1m}]"
    json_int_t token = peer_acquire("other", GROUP_SLOT);
    program_install(EVERY_HOST, "is-healthy", 0, 0);
    program_install(EVERY_HOST, "is-hung", HOUR_MS, 0);
    struct agent *a = agent_start("a", IN_GROUP("only_if: is-healthy, "));
    advance_to("03:10");
    expect_firing("backup", "03:00", "{'pending_reason': 'group_full'}");
    program_install(EVERY_HOST, "is-healthy", 0, 1);
    peer_release("other", token, "succeeded");
    advance_to("03:10:05");
    expect_contains(log_of(a), "reason=declined");
    expect_firing("backup", "03:00", "{'pending_reason': 'declined', 'attempts': 0}");
    agent_reload(a, IN_GROUP("only_if: is-hung, "));
    advance_to("03:10:10");
    expect_int(execution_count("is-hung"), 1);
    expect_no_runs();
    agent_reload(a, IN_GROUP(""));
    advance_to("03:12");
    expect_time(execution("is-hung", 0)->ended_ms, "03:10:10");
    expect_runs("backup 03:00 on a at 03:10:10");
    expect_firing("backup", "03:00", "{'state': 'succeeded', 'attempts': 1}");
}

SCENARIO(a_hung_check_is_declined_before_a_short_window_ends)
{
    program_install(EVERY_HOST, "is-hung", HOUR_MS, 0);
    advance_to("03:00");
    agent_start("a", "jobs: [{schedule: poll, every: 20s, only_if: is-hung, shell: work 1s}]");
    advance_to("03:00:30");
    expect_time(execution("is-hung", 0)->ended_ms, "03:00:18..03:00:20");
    expect_firing("poll", "03:00", "{'state': 'missed', 'reason': 'declined'}");
    expect_contains(json_text(firing_of("poll", "03:00"), "message"), "only_if timed out");
    expect_no_runs();
}

SCENARIO(jobs_that_wait_leave_their_limit_to_others)
{
    json_int_t token = peer_acquire("other", GROUP_SLOT);
    pause_job("backup");
    struct agent *a = agent_start("a", "limits: {heavy: 1}\n"
                                       "defaults: {limit: heavy, window: 2h, shell: work 10m}\n"
                                       "jobs:\n"
                                       "- {schedule: vacuum, after: backup}\n"
                                       "- {schedule: queued, " NIGHTLY ", group: disk}\n"
                                       "- {schedule: backup, " NIGHTLY "}\n");
    advance_to("03:05");
    expect_firing("queued", "03:00", "{'pending_reason': 'group_full'}");
    expect_json(health_of(a, "vacuum"), "{'standbys': 1}");
    resume_job("backup");
    advance_to("03:10");
    peer_release("other", token, "succeeded");
    advance_to("03:11");
    expect_contains(log_of(a), format("schedule=queued occurrence=%s reason=hosts_busy", occurrence_of("03:00")));
    expect_runs("backup 03:00 on a at 03:05..03:05:13");
    advance_to("03:40");
    if (strcmp(execution_variable(execution(nullptr, 1), "BATON_SCHEDULE"), "queued") == 0) {
        expect_runs("backup 03:00 on a at 03:05..03:05:13", "queued 03:00 on a next", "vacuum 03:00 on a next");
    } else {
        expect_runs("backup 03:00 on a at 03:05..03:05:13", "vacuum 03:00 on a next", "queued 03:00 on a next");
    }
    expect_firing("queued", "03:00", "{'state': 'succeeded', 'attempts': 1}");
    expect_firing("vacuum", "03:00", "{'state': 'succeeded', 'attempts': 1}");
}

SCENARIO(a_free_slot_of_a_limit_goes_to_the_oldest_firing)
{
    agent_start("a", "limits: {heavy: 1}\n"
                     "defaults: {limit: heavy, window: 2h, shell: work 10m}\n"
                     "jobs:\n"
                     "- {schedule: third, cron: '4 3 * * *'}\n"
                     "- {schedule: first, cron: '0 3 * * *'}\n"
                     "- {schedule: second, cron: '2 3 * * *'}\n");
    advance_to("03:05");
    expect_firing("second", "03:02", "{'pending_reason': 'hosts_busy'}");
    expect_firing("third", "03:04", "{'pending_reason': 'hosts_busy'}");
    advance_to("03:31");
    expect_runs("first 03:00 on a at 03:00", "second 03:02 on a next", "third 03:04 on a next");
}

/* The restarted agent has fewer endpoints, as after a node was removed. */
SCENARIO_WITH_NODES(a_limit_counts_the_commands_of_a_killed_agent_and_an_idle_host_takes_over, 3)
{
#define SHARED "{schedule: shared, " MANUAL ", shell: work 1m}"
#define LIMITED                                                                                                        \
    "limits: {heavy: 1}\ndefaults: {limit: heavy}\n"                                                                   \
    "jobs: [{schedule: long, " MANUAL ", shell: work 5m}, {schedule: local, " MANUAL ", shell: work 1m}, " SHARED "]"
    struct agent *busy = agent_start("busy", LIMITED);
    advance_to("03:00");
    trigger_job("long");
    advance_to("03:01");
    agent_kill(busy);
    agent_edit(busy, "endpoints: ['http://n2:7420', 'http://n3:7420']\n" LIMITED);
    agent_launch(busy);
    const char *shared = trigger_job("shared");
    const char *local = trigger_job("local");
    advance_to("03:02");
    expect_firing("shared", shared, "{'pending_reason': 'hosts_busy'}");
    expect_firing("local", local, "{'pending_reason': 'hosts_busy'}");
    agent_start("idle", "jobs: [" SHARED "]");
    advance_to("03:08");
    /* A follower's event stream delivers the trigger up to two Raft heartbeats late, hence the 3 s. */
    expect_runs("long trigger on busy at 03:00..03:00:03", "local trigger on busy next",
                "shared trigger on idle at 03:02");
    expect_firing("shared", shared, "{'state': 'succeeded', 'holder': 'idle'}");
}

SCENARIO(a_forced_rerun_passes_a_firing_that_waits_for_the_pause)
{
    const char *tuesday = occurrence_of("03:00-6d");
    pause_job("report");
    program_install(EVERY_HOST, "alert", SECOND_MS, 0);
    struct agent *a =
        agent_start("a", "jobs: [{schedule: report, " NIGHTLY
                         ", window: 1h, success_codes: [1], only_if: 'true', shell: work 1m, on_failure: alert}]");
    advance_to("03:05");
    expect_contains(log_of(a), "baton resume report");
    expect_text(execution_variable(execution("true", 0), "BATON_PLANNED_AT"), occurrence_of("03:00"));
    int checks = execution_count("true");
    http("POST /schedules/report/trigger {'actor': 'ann', 'force': true, 'rerun_of': '%s'}", tuesday);
    advance_to("03:10");
    expect_runs("report trigger on a at 03:05", "report trigger on a next");
    expect_text(execution_variable(execution("true", checks), "BATON_PLANNED_AT"), tuesday);
    expect_text(execution_variable(execution("work", 0), "BATON_PLANNED_AT"), tuesday);
    expect_text(execution_variable(execution("alert", 0), "BATON_PLANNED_AT"), tuesday);
}

SCENARIO(a_passing_check_that_outlasts_the_window_is_not_a_decline)
{
    json_int_t token = peer_acquire("other", GROUP_SLOT);
    program_install(EVERY_HOST, "is-healthy", 5 * SECOND_MS, 0);
    agent_start("a",
                "jobs: [{job: backup, " NIGHTLY ", window: 10m, group: disk, only_if: is-healthy, shell: work 1m}]");
    advance_to("03:09:27");
    peer_release("other", token, "succeeded");
    advance_to("03:11");
    expect_int(execution_count("is-healthy"), 2);
    expect_no_runs();
    expect_firing("backup", "03:00", "{'state': 'missed', 'reason': 'group_full'}");
}

SCENARIO(a_retry_in_a_group_waits_for_its_condition)
{
    program_install("a", "is-ready", 0, 0);
    agent_start("a", "jobs: [{job: sync, " NIGHTLY ", group: net, only_if: is-ready, attempts: 2, shell: fail 1m}]");
    advance_to("03:00:30");
    program_install("a", "is-ready", 0, 1);
    advance_to("03:10");
    expect_text(attempts_of("sync"), "a failed");
    program_install("a", "is-ready", 0, 0);
    advance_to("03:13");
    expect_text(attempts_of("sync"), "a failed, a failed");
}
