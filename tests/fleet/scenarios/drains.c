/* What a drain does to a waiting firing of a job that has no window and is not rolling. */
#include "scenario.h"

/* Status expects hosts to keep asking for these firings until the next one is due. If the agent gave up, status would
 * show no problem although the jobs never ran. */
SCENARIO(a_drain_only_delays_a_firing_that_waits_for_a_parent_a_group_or_a_retry_in_a_group)
{
    agent_start("a", "jobs: [{job: dump, " NIGHTLY ", group: disk, shell: work 10m}]");
    const char *yaml = "jobs: [{job: upload, cron: '1 3 * * *', after: dump, shell: work 1m},\n"
                       "  {job: scrub, cron: '1 3 * * *', group: disk, shell: work 1m},\n"
                       "  {job: sync, cron: '1 3 * * *', group: net, attempts: 2, retry_delay: 10m, shell: fail 1s}]";
    struct agent *agent = agent_start("b", yaml);
    advance_to("03:05");
    baton_ok("drain b");
    advance_to("03:12");
    agent_stop(agent);
    agent_launch(agent);
    advance_to("03:15");
    expect_int(execution_count(nullptr), 2);
    baton_ok("undrain b");
    advance_to("03:17");
    expect_text(attempts_of("upload"), "b succeeded");
    expect_text(attempts_of("scrub"), "b succeeded");
    expect_text(attempts_of("sync"), "b failed, b failed");
}

SCENARIO(a_drain_only_delays_a_firing_that_waits_for_a_limit)
{
    agent_start("a",
                "limits: {heavy: 1}\ndefaults: {limit: heavy}\n"
                "jobs: [{job: dump, " NIGHTLY ", shell: work 10m}, {job: scrub, cron: '1 3 * * *', shell: work 1m}]");
    advance_to("03:05");
    baton_ok("drain a --for 10m");
    advance_to("03:17");
    expect_runs("dump 03:00 on a at 03:00", "scrub 03:01 on a at 03:15..03:16");
}

SCENARIO(a_drained_agent_that_restarts_while_the_firing_is_on_time_keeps_waiting)
{
    struct agent *agent = agent_start("a", "jobs: [{job: dump, " NIGHTLY
                                           ", shell: work 8s}, {job: upload, after: dump, shell: work 1s}]");
    advance_to("03:00:03");
    baton_ok("drain a");
    advance_to("03:00:12");
    agent_stop(agent);
    agent_launch(agent);
    advance_to("03:05");
    baton_ok("undrain a");
    advance_to("03:06");
    expect_text(attempts_of("upload"), "a succeeded");
}

SCENARIO(a_child_that_comes_due_during_a_drain_is_lost)
{
    agent_start("a", "jobs: [{job: dump, " NIGHTLY ", shell: work 10m}]");
    agent_start("b", "jobs: [{job: upload, " NIGHTLY ", after: dump, shell: work 1m}]");
    baton_ok("drain b --for 4m");
    advance_to("03:15");
    expect_runs("dump 03:00 on a at 03:00");
    expect_json(http("GET /status/upload"), "{'state': 'failing', 'cause': {'code': 'drained'}}");
}

SCENARIO(a_firing_that_is_reported_as_lost_does_not_start_after_the_drain)
{
    agent_start("a", "jobs: [{job: scrub, " NIGHTLY ", group: disk, jitter: 10m, shell: work 1m}]");
    advance_to("03:00:01");
    baton_ok("drain a --for 15m");
    advance_to("03:20");
    expect_no_runs();
    expect_json(http("GET /status/scrub"), "{'state': 'failing', 'cause': {'code': 'drained'}}");
}

SCENARIO(draining_the_last_host_does_not_bring_back_the_miss_of_a_drained_one)
{
    const char *yaml = "jobs: [{job: patch, " NIGHTLY ", window: 5m, hosts: each, on_error: continue, shell: work 1s}]";
    agent_start("a", yaml);
    struct agent *b = agent_start("b", yaml);
    agent_stop(b);
    advance_to("03:06");
    agent_launch(b);
    baton_ok("drain b");
    expect_json(http("GET /status/patch"), "{'state': 'ok'}");
    baton_ok("drain a");
    expect_json(http("GET /status/patch"), "{'state': 'ok'}");
    advance_by(3 * MINUTE_MS);
    expect_json(http("GET /status/patch"), "{'state': 'no_host'}");
}
