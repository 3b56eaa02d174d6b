/* Rounds of a rolling job: one round must not block another, and status must not overlook a host. */
#include "scenario.h"

#define PATCH(keys) "jobs: [{job: patch, hosts: each, " keys "}]"
#define IDLE        "jobs: [{job: idle, " MANUAL ", shell: 'true'}]"

static const char *const hosts[] = {"a", "b", "c", "d"};

/* ---- several rounds ---- */

static void start_three_stages(void)
{
    program_install(EVERY_HOST, "is-ready", 0, 0);
    for (int i = 0; i < 3; i++) {
        agent_start(
            hosts[i],
            format(PATCH("cron: '0,30 3 * * *', window: 20m, stage: %d, only_if: is-ready, shell: work 10m"), i + 1));
    }
}

SCENARIO(a_trigger_for_the_remaining_hosts_ignores_the_stages_of_a_later_round)
{
    start_three_stages();
    program_install("b", "is-ready", 0, 1);
    advance_to("03:25");
    program_install("a", "is-ready", 0, 1);
    program_install("b", "is-ready", 0, 0);
    baton_ok("trigger patch --remaining");
    advance_to("03:40");
    expect_runs("patch@a 03:00 on a at 03:00", "patch@b trigger on b at 03:25", "patch@c trigger on c next");
}

SCENARIO(a_host_whose_estimate_no_longer_fits_is_among_the_remaining)
{
    agent_start("a", PATCH(NIGHTLY ", window: 1h, estimate: 40m, stage: 1, shell: work 30m"));
    agent_start("b", PATCH(NIGHTLY ", window: 1h, estimate: 40m, stage: 2, shell: work 30m"));
    advance_to("03:35");
    baton_ok("trigger patch --remaining");
    advance_to("04:10");
    expect_runs("patch@a 03:00 on a at 03:00", "patch@b trigger on b at 03:35");
}

/* After a pause or an outage, the requests of both rounds return to the queue in any order. */
SCENARIO(the_oldest_host_goes_first_with_two_open_rounds)
{
    struct agent *agents[3];
    for (int i = 0; i < 3; i++) {
        agents[i] = agent_start(hosts[i], PATCH("cron: '45 3 * * *', window: 3h, on_error: continue, shell: work 10m"));
        trigger_job(format("patch@%s", hosts[i]));
        advance_by(11 * MINUTE_MS);
    }
    advance_to("03:40");
    trigger_job("patch");
    advance_to("03:46");
    agent_stop(agents[1]);
    agent_launch(agents[1]);
    advance_to("03:55");
    expect_text(execution("work", 3)->host, "a");
    expect_text(execution("work", 4)->host, "b");
}

SCENARIO(a_drained_host_holds_no_stage_of_a_later_round)
{
    agent_start("a", PATCH("cron: '0,10 3 * * *', on_error: continue, stage: 1, shell: fail 1m"));
    agent_start("b", PATCH("cron: '0,10 3 * * *', on_error: continue, stage: 2, shell: work 1m"));
    advance_to("03:02");
    baton_ok("drain a");
    advance_to("03:15");
    expect_runs("patch@a 03:00 on a at 03:00", "patch@b 03:10 on b at 03:10");
}

/* ---- a group for each rack ---- */

static void start_two_racks(const char *keys)
{
    for (int i = 0; i < 4; i++) {
        agent_start(hosts[i], format(PATCH("cron: '0,30 3 * * *', group: rack-%d, %s, shell: work 5m"), i / 2, keys));
    }
}

static int rack_of_run(int index)
{
    return (execution("work", index)->host[0] - 'a') / 2;
}

SCENARIO(one_host_of_each_rack_runs_at_a_time)
{
    start_two_racks("parallel: all, on_error: stop");
    advance_to("03:45");
    const char *const starts[] = {"03:00", "03:05", "03:30", "03:35"};
    for (int i = 0; i < 8; i++) {
        expect_time(execution("work", i)->started_ms, starts[i / 2]);
        expect(rack_of_run(i) != rack_of_run(i ^ 1));
    }
    expect_int(baton("status --strict")->exit_code, 0);
}

SCENARIO(a_host_waits_only_for_its_own_group)
{
    program_install("e", "repair", 22 * MINUTE_MS, 0);
    agent_start("e", "jobs: [{job: repair, cron: '58 2 * * *', group: rack-0, shell: repair}]");
    start_two_racks("parallel: 1");
    advance_to("03:29");
    const char *const starts[] = {"03:00", "03:05", "03:20", "03:25"};
    for (int i = 0; i < 4; i++) {
        expect_time(execution("work", i)->started_ms, starts[i]);
        expect_int(rack_of_run(i), i < 2);
    }
}

/* ---- a job that is triggered while it is being deployed ---- */

#define DEPLOY(keys) PATCH(MANUAL ", " keys ", shell: work 1m")

/* Triggers the job while only one of two hosts has it. Returns the agent that lacks the job. */
static struct agent *trigger_on_first_host(const char *yaml)
{
    struct agent *canary = agent_start("canary", IDLE);
    advance_to("03:00");
    agent_start("other", yaml);
    trigger_job("patch");
    return canary;
}

SCENARIO(a_host_that_loads_a_new_job_within_ten_seconds_joins_its_round)
{
    struct agent *canary = trigger_on_first_host(DEPLOY("stage: 2"));
    advance_to("03:00:05");
    agent_reload(canary, DEPLOY("stage: 1"));
    advance_to("03:05");
    expect_runs("patch@canary trigger on canary at 03:00:05", "patch@other trigger on other next");
    expect_lacks(baton_ok("status patch"), "too late");
}

SCENARIO(a_round_names_a_host_that_got_the_job_too_late)
{
    struct agent *canary = trigger_on_first_host(DEPLOY("stage: 2"));
    advance_to("03:00:15");
    agent_reload(canary, DEPLOY("stage: 1"));
    advance_to("03:05");
    expect_contains(baton_ok("status patch"), "1 of 1; canary got the job too late");
    baton_ok("trigger patch --remaining");
    advance_to("03:10");
    expect_runs("patch@other trigger on other at 03:00:10", "patch@canary trigger on canary at 03:05");
    expect_lacks(baton_ok("status patch"), "too late");
}

SCENARIO(a_new_job_without_stages_is_not_delayed)
{
    trigger_on_first_host(DEPLOY("parallel: 1"));
    advance_to("03:05");
    expect_runs("patch@other trigger on other at 03:00:01");
}

/* ---- absent hosts ---- */

SCENARIO(an_agent_that_fails_to_start_leaves_its_host_down)
{
    agent_start("a", DEPLOY("parallel: 1"));
    struct agent *b = agent_start("b", DEPLOY("parallel: 1"));
    agent_kill(b);
    advance_to("03:00");
    agent_edit(b, DEPLOY("parallel: none"));
    expect_int(process_wait(baton_start("b", "agent --config %s", b->path), 5 * SECOND_MS)->exit_code, 78);
    expect_json(http("GET /hosts/b"), "{'state': 'down'}");
    expect_contains(output_of(baton("status patch")), "the other hosts are halted");
    expect_contains(output_of(baton("status")), "has rejected its file");
}

SCENARIO(the_advice_is_for_the_absent_host_that_the_cause_names)
{
    agent_start("a", DEPLOY("parallel: 1"));
    agent_stop(agent_start("b", DEPLOY("parallel: 1")));
    agent_kill(agent_start("c", DEPLOY("parallel: 1")));
    advance_to("03:00");
    const char *shown = output_of(baton("status patch"));
    expect_contains(shown, "Its agent on b has stopped");
    expect_contains(shown, "baton resume patch --without b");
}

SCENARIO(ending_the_halt_of_one_host_names_the_lock_that_will_halt_the_job_again)
{
    program_install("a", "upgrade", SECOND_MS, 1);
    agent_start("a", "jobs: [{job: patch, " NIGHTLY ", hosts: each, ttl: 1h, shell: upgrade}]");
    advance_to("03:01");
    program_install("a", "upgrade", 10 * MINUTE_MS, 0);
    baton_ok("trigger patch@a");
    advance_to("03:02");
    machine_power_off(host("a"));
    advance_to("03:04");
    const char *warning = errors_of(baton("resume patch@a --halt"));
    expect_contains(warning, "a still holds the lock of patch@a");
    expect_contains(warning, "this will halt the job, except after baton resume patch --without a");
}

/* ---- the last problem ---- */

SCENARIO(a_repaired_failure_is_not_shown_beside_a_host_that_is_down)
{
    const char *yaml = PATCH(NIGHTLY ", on_error: continue, shell: patch");
    program_install("a", "patch", SECOND_MS, 1);
    program_install("b", "patch", SECOND_MS, 0);
    struct agent *agent = agent_start("a", yaml);
    agent_start("b", yaml);
    advance_to("03:05");
    program_install("a", "patch", SECOND_MS, 0);
    baton_ok("trigger patch --remaining");
    advance_to("03:10");
    expect_contains(baton_ok("status patch"), "last problem");
    expect_lacks(baton_ok("firings patch"), "failed");
    expect_int(count_of(baton_ok("firings patch"), "\ttrigger\t"), 1);

    agent_kill(agent);
    advance_to("03:20");
    expect_json(http("GET /status/patch"), "{'cause': {'code': 'host_down'}, 'last_problem': null}");

    program_install("b", "patch", SECOND_MS, 7);
    baton_ok("trigger patch@b");
    advance_to("03:25");
    expect_json(http("GET /status/patch"), "{'cause': {'code': 'host_down'}, 'last_problem': {'holder': 'b'}}");
}
