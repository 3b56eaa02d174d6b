/* The requests that `baton notify` makes to the service. notifier.c tests the messages that it sends. */
#include "scenario.h"

#define NOTIFY "notify --webhook-file webhook --settle 0"

static void expect_one_request_for_each_poll(void)
{
    proxy_clear_log();
    advance_by(MINUTE_MS);
    expect_between(count_of(proxy_log(), "GET /status?"), 25, 30);
    expect_int(count_of(proxy_log(), "GET "), count_of(proxy_log(), "GET /status?"));
}

static void fail_and_recover(const char *job)
{
    peer_release(job, peer_acquire(job, ""), "failed");
    peer_release(job, peer_acquire(job, ""), "succeeded");
}

SCENARIO_WITH_NODES(an_idle_notifier_reads_one_list_and_misses_no_brief_failure, 3)
{
    baton_start("alerts", NOTIFY);
    advance_by(MINUTE_MS);
    expect_one_request_for_each_poll();
    fail_and_recover("brief");
    advance_by(MINUTE_MS);
    expect_text(webhook_changes(), "brief failing, brief ok");
    expect_one_request_for_each_poll();
}

SCENARIO(a_host_that_was_down_during_a_gap_is_reported_although_all_is_well)
{
    struct agent *agent = agent_start("web-1", "jobs: [{job: backup, cron: '0 12 * * *', shell: work 1m}]");
    struct process *first = baton_start("first", NOTIFY);
    advance_by(10 * SECOND_MS);
    process_signal(first, SIGTERM);
    agent_kill(agent);
    advance_by(MINUTE_MS);
    agent_launch(agent);
    advance_by(20 * SECOND_MS);
    baton_start("second", NOTIFY);
    advance_by(MINUTE_MS);
    expect_text(webhook_changes(), "web-1 up");
    expect_one_request_for_each_poll();
}
