/* An agent starts a firing only inside its window, by the cluster's clock. */
#include "scenario.h"

#define BACKUP(keys) "jobs: [{job: backup, " NIGHTLY ", " keys ", shell: work 1m}]"

static const char *status(void)
{
    return output_of(baton("status"));
}

SCENARIO(a_host_that_boots_with_an_old_time_starts_nothing_after_the_window)
{
    struct agent *a = agent_start("a", BACKUP("hosts: each, window: 1h"));
    agent_stop(a);
    advance_to("05:59");
    host("a")->skew_ms = -3 * HOUR_MS;
    agent_launch(a);
    advance_to("06:05");
    expect_no_runs();
    expect_contains(status(), "host_clock");
    expect_contains(status(), "Its clock is wrong by 3h");
    expect_contains(warnings_of(a), "clock");
    host("a")->skew_ms = 0;
    advance_by(30 * SECOND_MS);
    expect_lacks(status(), "host_clock");
}

/* The window, less the estimate and the default margin, allows a start until 03:39:30. */
SCENARIO(estimate_and_margin_count_by_the_clock_of_the_cluster)
{
    host("a")->skew_ms = -39 * MINUTE_MS - 28 * SECOND_MS;
    host("b")->skew_ms = -39 * MINUTE_MS - 32 * SECOND_MS;
    agent_start("a", "jobs: [{job: fits, " NIGHTLY ", window: 1h, estimate: 20m, shell: work 1m}]");
    agent_start("b", BACKUP("window: 1h, estimate: 20m"));
    advance_to("04:05");
    expect_runs("fits 03:00 on a at 03:39:28");
}

SCENARIO(a_queued_host_with_a_late_clock_gets_no_turn_after_the_last_start)
{
    const char *yaml = "jobs: [{job: patch, " NIGHTLY ", hosts: each, window: 1h, estimate: 30m, shell: work 35m}]";
    host("b")->skew_ms = -20 * MINUTE_MS;
    agent_start("a", yaml);
    agent_start("b", yaml);
    advance_to("04:05");
    expect_runs("patch@a 03:00 on a at 03:00");
}

/* By host a's clock, the window has closed before it really opens. */
SCENARIO(a_host_that_is_over_a_minute_early_waits)
{
    host("a")->skew_ms = 30 * MINUTE_MS;
    host("b")->skew_ms = 50 * SECOND_MS;
    agent_start("a", "jobs: [{job: waits, cron: '0 4 * * *', window: 10m, only_if: 'true', shell: work 1m}]");
    agent_start("b", BACKUP("window: 10m"));
    advance_to("03:31");
    expect_contains(status(), "Its clock is wrong by 30m");
    expect_int(baton("status")->exit_code, 0);
    advance_to("04:15");
    expect_runs("backup 03:00 on b at 02:59:10", "waits 04:00 on a at 04:00");
}

SCENARIO(an_early_host_runs_the_firings_that_its_own_clock_has_passed)
{
    host("a")->skew_ms = 5 * HOUR_MS;
    agent_start("a", "jobs: [{job: often, cron: '0-2 3-8 * * *', window: 50s, shell: work 1s}]");
    advance_to("03:01:20");
    host("a")->skew_ms = 0;
    advance_to("03:05");
    expect_runs("often 03:00 on a at 03:00", "often 03:01 on a at 03:01", "often 03:02 on a at 03:02");
}

SCENARIO(the_correction_of_an_early_clock_needs_no_heartbeat)
{
    host("a")->skew_ms = 2 * HOUR_MS;
    agent_start("a", BACKUP("window: 10m"));
    advance_to("02:59");
    proxy_refuse("/heartbeats", 503, "{}");
    host("a")->skew_ms = 0;
    advance_to("03:05");
    expect_runs("backup 03:00 on a at 03:00");
}

SCENARIO(a_queued_host_whose_clock_jumps_past_the_window_keeps_its_turn)
{
    const char *yaml = "jobs: [{job: patch, " NIGHTLY ", hosts: each, window: 1h, shell: work 20m}]";
    agent_start("a", yaml);
    agent_start("b", yaml);
    advance_to("03:10");
    proxy_refuse("/heartbeats", 503, "{}");
    host("b")->skew_ms = 2 * HOUR_MS;
    advance_to("03:16");
    proxy_pass();
    advance_to("03:45");
    expect_runs("patch@a 03:00 on a at 03:00", "patch@b 03:00 on b at 03:20");
}

SCENARIO(a_turn_that_is_lost_in_the_queue_is_not_blamed_on_the_clock)
{
    const char *yaml = "jobs: [{job: patch, " NIGHTLY ", hosts: each, window: 630s, shell: work 20m}]";
    host("b")->skew_ms = -4 * SECOND_MS;
    agent_start("a", yaml);
    agent_start("b", yaml);
    advance_to("03:12");
    expect_firing("patch@b", "03:00", "{'state': 'missed'}");
    expect_lacks(status(), "host_clock");
}

SCENARIO(a_request_before_the_first_heartbeat_is_refused_as_too_early)
{
    proxy_refuse("/heartbeats", 503, "{}");
    host("a")->skew_ms = 2 * MINUTE_MS;
    agent_start("a", BACKUP("window: 10m"));
    advance_to("03:05");
    expect_runs("backup 03:00 on a at 03:00");
}

SCENARIO(the_window_of_a_trigger_counts_from_the_trigger)
{
    struct agent *a = agent_start("a", "jobs: [{job: backup, " MANUAL ", window: 1h, estimate: 30m, shell: work 1m}]");
    agent_stop(a);
    advance_to("03:00");
    trigger_job("backup");
    advance_to("03:31");
    agent_launch(a);
    advance_to("03:35");
    expect_no_runs();
    expect_lacks(status(), "host_clock");
}

SCENARIO(a_late_host_retries_its_command_only_inside_the_window)
{
    host("a")->skew_ms = -50 * MINUTE_MS;
    agent_start("a", "jobs: [{job: backup, " NIGHTLY ", window: 1h, retry: 5, retry_delay: 1s, shell: fail 6m}]");
    advance_to("04:30");
    expect_int(execution_count("fail"), 2);
}

SCENARIO(a_job_without_a_window_goes_by_the_clock_of_its_host)
{
    host("a")->skew_ms = 2 * MINUTE_MS;
    agent_start("a", BACKUP("attempts: 1"));
    advance_to("03:05");
    expect_runs("backup 03:00 on a at 02:58");
}
