/* Blocked firings: which of them wait, and in which order they run. */
#include "scenario.h"

static const char every_five_minutes[] = "jobs: [{schedule: sync, every: 5m, window: 2h, ttl: 1m, shell: work 20s}]";

/* A host asks again for a paused job at least every 12 s, so the first run may start that long after the resume. */
SCENARIO(a_backlog_behind_a_freeze_runs_oldest_first)
{
    pause_job("sync");
    agent_start("a", every_five_minutes);
    agent_start("b", every_five_minutes);
    advance_to("03:26");
    expect_no_runs();
    expect_firing("sync", "03:00", "{'state': 'open', 'pending_reason': 'frozen'}");
    expect_firing("sync", "03:25", "{'state': 'open', 'pending_reason': 'frozen'}");
    resume_job("sync");
    advance_to("03:31");
    expect_runs("sync 03:00 on any at 03:26..03:26:13", "sync 03:05 on any next", "sync 03:10 on any next",
                "sync 03:15 on any next", "sync 03:20 on any next", "sync 03:25 on any next",
                "sync 03:30 on any at 03:30");
}

SCENARIO(a_backlog_runs_oldest_first_after_a_restart)
{
    pause_job("sync");
    struct agent *a = agent_start("a", every_five_minutes);
    struct agent *b = agent_start("b", every_five_minutes);
    advance_to("03:26");
    agent_stop(a);
    agent_stop(b);
    resume_job("sync");
    advance_to("03:27");
    agent_launch(a);
    advance_to("03:31");
    expect_runs("sync 03:00 on a at 03:27", "sync 03:05 on a next", "sync 03:10 on a next", "sync 03:15 on a next",
                "sync 03:20 on a next", "sync 03:25 on a next", "sync 03:30 on a at 03:30");
}

/* The proxy delays the older firings' requests, so they are not yet queued when the new firing finds the lock free. */
SCENARIO(a_new_firing_that_finds_the_lock_free_does_not_overtake_the_backlog)
{
    json_int_t token = peer_acquire("sync", "");
    proxy_hold("\"wait_ms\"");
    agent_start("a", "jobs: [{schedule: sync, every: 5m, window: 2h, attempts: 2, shell: work 1m}]");
    advance_to("03:09:59");
    peer_release("sync", token, "succeeded");
    advance_to("03:10:02");
    proxy_pass();
    advance_to("03:10:30");
    const char *reason = json_text(firing_of("sync", "03:10"), "pending_reason");
    expect(strcmp(reason, "previous_running") == 0 || strcmp(reason, "lock_held") == 0);
    advance_to("03:14");
    expect_runs("sync 03:00 on a at 03:09:59..03:10:04", "sync 03:05 on a next", "sync 03:10 on a next");
    expect_firing("sync", "03:10", "{'state': 'succeeded', 'attempts': 1}");
}

/* Each run ends about when the next firing is due. */
SCENARIO(two_hosts_keep_the_order_of_a_backlog_that_never_shrinks)
{
    const char *yaml = "jobs: [{schedule: sync, every: 1m, window: 2h, ttl: 1m, shell: work 1m}]";
    pause_job("sync");
    advance_to("03:00");
    agent_start("a", yaml);
    agent_start("b", yaml);
    advance_to("03:03");
    resume_job("sync");
    advance_to("03:33:50");
    expect_int(execution_count(nullptr), 31);
    for (int i = 0; i < execution_count(nullptr); i++) {
        expect_text(execution_variable(execution(nullptr, i), "BATON_OCCURRENCE"), occurrence_of(format("03:%02d", i)));
    }
}

SCENARIO(beyond_16_pending_firings_the_oldest_is_dropped)
{
    pause_job("sync");
    struct agent *a = agent_start("a", "jobs: [{schedule: sync, every: 5m, window: 2h, ttl: 1m, shell: work 1s}]");
    advance_to("04:26");
    expect_contains(warnings_of(a), occurrence_of("03:05"));
    resume_job("sync");
    advance_to("04:28");
    expect_int(execution_count(nullptr), 16);
    for (int i = 0; i < execution_count(nullptr); i++) {
        int minutes = 10 + 5 * i;
        expect_text(execution_variable(execution(nullptr, i), "BATON_OCCURRENCE"),
                    occurrence_of(format("%02d:%02d", 3 + minutes / 60, minutes % 60)));
    }
}

SCENARIO(without_a_window_a_firing_during_the_previous_run_is_missed)
{
    struct agent *a = agent_start("a", "jobs: [{schedule: sync, every: 5m, shell: work 7m}]");
    advance_to("03:11");
    expect_runs("sync 03:00 on a at 03:00", "sync 03:10 on a at 03:10");
    expect_firing("sync", "03:05", "{'state': 'missed', 'reason': 'previous_running'}");
    expect_contains(warnings_of(a),
                    "msg=\"schedule sync skipped — the previous firing is still running on this host\"");
    expect_contains(warnings_of(a), format("msg=\"firing missed\" schedule=sync occurrence=%s reason=previous_running",
                                           occurrence_of("03:05")));
}

SCENARIO(with_a_window_firings_wait_for_the_previous_run)
{
    program_install(EVERY_HOST, "sync", 12 * MINUTE_MS, 0);
    struct agent *a = agent_start("a", "jobs: [{schedule: sync, every: 5m, window: 1h, ttl: 1m, shell: sync}]");
    advance_to("03:11");
    expect_json(health_of(a, "sync"), "{'state': 'running', 'standbys': 2}");
    program_install(EVERY_HOST, "sync", MINUTE_MS, 0);
    advance_to("03:14:30");
    expect_runs("sync 03:00 on a at 03:00", "sync 03:05 on a next", "sync 03:10 on a next");
    expect_firing("sync", "03:05", "{'state': 'succeeded', 'attempts': 1}");
    expect_firing("sync", "03:10", "{'state': 'succeeded', 'attempts': 1}");
}

SCENARIO(if_blocked_skip_does_not_wait_in_the_window)
{
    json_int_t waits = peer_acquire("waits", "");
    json_int_t skips = peer_acquire("skips", "");
    struct agent *a =
        agent_start("a", "defaults: {window: 50m, shell: work 1m}\n"
                         "jobs: [{schedule: waits, " NIGHTLY "}, {schedule: skips, " NIGHTLY ", if_blocked: skip}]");
    advance_to("03:00:02");
    expect_contains(log_of(a), "schedule skips skipped — another run still holds the lock");
    expect_contains(log_of(a), "schedule waits skipped — lock held by peer");
    advance_to("03:10");
    peer_release("waits", waits, "succeeded");
    peer_release("skips", skips, "succeeded");
    advance_to("03:20");
    expect_runs("waits 03:00 on a at 03:10");
}

SCENARIO(a_trigger_waits_for_its_whole_window_despite_if_blocked_skip)
{
    agent_start("a", "defaults: {window: 5h, if_blocked: skip, shell: work 1m}\n"
                     "jobs: [{job: one, cron: '@manual'}, {job: each, cron: '@manual', hosts: each}]");
    baton_ok("drain a");
    const char *one = trigger_job("one");
    const char *each = trigger_job("each");
    advance_by(70 * MINUTE_MS);
    baton_ok("undrain a");
    advance_by(5 * MINUTE_MS);
    expect_firing("one", one, "{'state': 'succeeded'}");
    expect_firing("each@a", each, "{'state': 'succeeded'}");
}

SCENARIO(with_attempts_an_earlier_firings_lock_does_not_cost_this_one)
{
    json_int_t token = peer_acquire("backup", format("'occurrence': '%s'", occurrence_of("03:00-1d")));
    agent_start("a", "jobs: [{schedule: backup, " NIGHTLY ", attempts: 2, shell: work 1m}]");
    advance_to("03:00:45");
    expect_json(lock_of("backup"), "{'waiting': 1}");
    peer_release("backup", token, "failed");
    advance_to("03:02");
    expect_runs("backup 03:00 on a at 03:00:45");
    expect_firing("backup", "03:00", "{'state': 'succeeded'}");
}

SCENARIO(a_dropped_firing_is_a_warning)
{
    pause_job("backup");
    struct agent *a = agent_start("a", "log_level: warning\njobs: [{schedule: backup, " NIGHTLY ", shell: work 1m}]");
    advance_to("03:00:02");
    expect_contains(warnings_of(a), format("occurrence=%s reason=frozen", occurrence_of("03:00")));
    resume_job("backup");
    advance_to("03:05");
    expect_no_runs();
}

SCENARIO(with_overlap_each_firing_starts_once_while_earlier_ones_run)
{
    const char *yaml = "jobs: [{schedule: sync, every: 5m, overlap: allow, shell: work 1h}]";
    agent_start("a", yaml);
    agent_start("b", yaml);
    advance_to("03:19");
    expect_runs("sync 03:00 on any at 03:00", "sync 03:05 on any at 03:05", "sync 03:10 on any at 03:10",
                "sync 03:15 on any at 03:15");
    expect_json(lock_of("sync"), "{'holders': [{}, {}, {}, {}]}");
    expect_contains(output_of(baton("show sync")), "slots\t1, or more for runs that allow overlap\n");
}
