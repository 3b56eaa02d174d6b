/* Agents that stand by for another host's attempt, and take over. */
#include "scenario.h"

#define TWO_ATTEMPTS "'timetable': {'cron': '0 3 * * *', 'timezone': 'UTC', 'max_attempts': 2}"

static const char *tonight(void)
{
    return format("'occurrence': '%s'", occurrence_of("03:00"));
}

/* The lock was last renewed at most a third of its TTL before the power cut. */
SCENARIO(a_standby_takes_over_from_a_dead_host)
{
    const char *yaml = "jobs: [{schedule: backup, " NIGHTLY ", attempts: 3, shell: work 10m}]";
    agent_start("a", yaml);
    advance_to("03:00:10");
    struct agent *b = agent_start("b", yaml);
    advance_to("03:05");
    expect_json(health_of(b, "backup"), "{'standbys': 1}");
    expect_contains(log_of(b), "level=debug msg=\"schedule backup skipped — lock held by peer a\"");
    expect_contains(page_of(b, "/metrics"), "\nbaton_agent_running{schedule=\"backup\"} 0\n");
    machine_power_off(host("a"));
    advance_to("03:17");
    expect_runs("backup 03:00 on a at 03:00", "backup 03:00 on b at 03:05:35..03:06:02");
    expect_firing("backup", "03:00", "{'state': 'succeeded', 'holder': 'b', 'attempts': 2}");
}

SCENARIO(the_ttl_is_the_window_only_with_one_attempt_and_no_estimate)
{
    agent_start("a", "defaults: {shell: work 1h}\njobs:\n"
                     "- {schedule: window, " NIGHTLY ", window: 4h}\n"
                     "- {schedule: attempts, " NIGHTLY ", window: 4h, attempts: 3}\n"
                     "- {schedule: estimate, " NIGHTLY ", window: 4h, attempts: 3, estimate: 5m, margin: 40s}\n"
                     "- {schedule: plain, " NIGHTLY "}\n");
    advance_to("03:00:05");
    expect_json(lock_of("window"), format("{'holders': [{'ttl_ms': 14400000, %s}]}", tonight()));
    expect_json(lock_of("attempts"), "{'holders': [{'ttl_ms': 60000}]}");
    expect_json(lock_of("estimate"), "{'holders': [{'ttl_ms': 340000}]}");
    expect_json(lock_of("plain"), "{'holders': [{'ttl_ms': 60000}]}");
}

SCENARIO(only_one_agent_runs_a_job_and_the_other_logs_the_holder)
{
    const char *yaml = "jobs: [{schedule: sync, every: 5m, shell: work 1h}]";
    struct agent *a = agent_start("a", yaml);
    advance_to("03:02");
    struct agent *b = agent_start("b", yaml);
    advance_to("03:06");
    expect_contains(log_of(b), "msg=\"schedule sync skipped — lock held by peer a\"");
    expect_contains(log_of(a), "msg=\"schedule sync skipped — the previous firing is still running on this host\"");
    expect_json(health_of(a, "sync"), "{'state': 'running'}");
    expect_runs("sync 03:00 on a at 03:00");
}

/* There are two standbys. One waits for another host's attempt, and polls before it joins the queue. The other waits
 * for an earlier run. */
SCENARIO(a_standby_waits_in_the_queue_without_a_process)
{
    json_int_t earlier = peer_acquire("earlier", "");
    advance_to("03:00");
    json_int_t same = peer_acquire("same", format("%s, " TWO_ATTEMPTS, tonight()));
    agent_start("a",
                "defaults: {shell: work 1m}\n"
                "jobs: [{schedule: same, " NIGHTLY ", attempts: 2}, {schedule: earlier, " NIGHTLY ", window: 4h}]");
    advance_to("03:00:05");
    expect_json(lock_of("earlier"), "{'waiting': 1}");
    expect_json(lock_of("same"), "{'waiting': 0}");
    advance_to("03:00:13");
    expect_json(lock_of("same"), "{'waiting': 1}");
    advance_to("03:10");
    expect_int(host("a")->started_processes, 1);
    peer_release("same", same, "failed");
    peer_release("earlier", earlier, "failed");
    advance_to("03:12");
    expect_runs("same 03:00 on a at 03:10", "earlier 03:00 on a at 03:10");
    expect_firing("same", "03:00", "{'state': 'succeeded', 'holder': 'a'}");
    expect_firing("earlier", "03:00", "{'state': 'succeeded', 'holder': 'a'}");
}

/* The agent stands by for 10 s, and then asks one last time. */
SCENARIO(a_standby_takes_over_a_last_attempt_that_never_started)
{
    advance_to("03:00");
    json_int_t token = peer_acquire("backup", tonight());
    struct agent *a = agent_start("a", "jobs: [{schedule: backup, " NIGHTLY ", shell: work 1m}]");
    advance_to("03:00:05");
    expect_json(health_of(a, "backup"), "{'standbys': 1}");
    peer_release("backup", token, "abandoned");
    advance_to("03:02");
    expect_runs("backup 03:00 on a at 03:00:05..03:00:11");
}

/* Host b has declared the job, and its agent starts late. */
SCENARIO(after_a_failure_the_agent_waits_for_a_host_that_has_not_asked_also_after_a_restart_and_a_reload)
{
#define BACKUP "jobs:\n- {schedule: backup, " MANUAL ", attempts: 3, shell: backup}\n"
    program_install("a", "backup", SECOND_MS, 127);
    program_install("b", "backup", MINUTE_MS, 0);
    http("PUT /schedules/backup/timetable {'cron': '@manual', 'max_attempts': 3, 'holder': 'b'}");
    struct agent *a = agent_start("a", BACKUP);
    advance_to("03:00");
    const char *firing = trigger_job("backup");
    advance_to("03:00:06");
    expect_contains(log_of(a), "exit_code=127");
    agent_stop(a);
    agent_launch(a);
    advance_to("03:00:10");
    agent_reload(a, BACKUP "- {schedule: other, " MANUAL ", shell: work 1m}");
    advance_to("03:00:14");
    agent_start("b", BACKUP);
    advance_to("03:02");
    expect_runs("backup trigger on a at 03:00", "backup trigger on b at 03:00:14");
    expect_text(attempts_of("backup"), "a failed, b succeeded");
    expect_firing("backup", firing, "{'state': 'succeeded'}");
}

SCENARIO(a_failed_host_waits_15_s_for_an_absent_peer_and_then_2_s)
{
    http("PUT /schedules/backup/timetable {'cron': '0 3 * * *', 'max_attempts': 3, 'holder': 'b'}");
    agent_start("a", "jobs: [{schedule: backup, " NIGHTLY ", attempts: 3, shell: fail 1m}]");
    advance_to("03:05");
    expect_runs("backup 03:00 on a at 03:00", "backup 03:00 on a at 03:01:15",
                "backup 03:00 on a at 03:02:17..03:02:20");
    expect_firing("backup", "03:00", "{'state': 'failed', 'attempts': 3}");
}

SCENARIO(a_killed_agent_leaves_its_job_under_the_lock)
{
    struct agent *a = agent_start("a", "jobs: [{schedule: backup, " NIGHTLY ", window: 50m, shell: work 10m}]");
    advance_to("03:05");
    agent_kill(a);
    expect_json(lock_of("backup"), "{'held': true}");
    agent_launch(a);
    advance_to("03:15");
    expect_contains(log_of(a), "schedule backup skipped — lock held by peer a");
    expect_runs("backup 03:00 on a at 03:00");
    expect_time(execution("work", 0)->ended_ms, "03:10");
    expect_text(attempts_of("backup"), "a succeeded");
}

SCENARIO(a_revocation_stops_a_job)
{
    struct agent *a = agent_start("a", "jobs: [{schedule: backup, " NIGHTLY ", ttl: 1h, shell: work 1h}]");
    advance_to("03:05");
    http("POST /locks/backup/revoke {'reason': 'test', 'actor': 'ann'}");
    advance_to("03:05:02");
    expect_time(execution("work", 0)->ended_ms, "03:05");
    expect_contains(log_of(a), "outcome=revoked");
}
