/* A restart starts nothing that the agent would not have started had it kept running. */
#include "scenario.h"

#define PATCH(keys)  "jobs: [{job: patch, " NIGHTLY ", hosts: each, " keys ", shell: work 1m}]"
#define BACKUP(keys) "jobs: [{job: backup, " keys ", shell: work 1m}]"

static void restart(struct agent *agent)
{
    agent_stop(agent);
    agent_launch(agent);
    advance_by(3 * MINUTE_MS);
}

/* ---- rounds that a pause or drain has skipped ---- */

SCENARIO(a_round_that_a_pause_has_skipped_is_closed_for_all_hosts)
{
    agent_start("canary", PATCH("stage: 1"));
    struct agent *up = agent_start("up", PATCH("stage: 2"));
    struct agent *off = agent_start("off", PATCH("stage: 3"));
    agent_stop(off);
    pause_job("patch");
    advance_to("03:00:05");
    resume_job("patch");
    agent_launch(off); /* the round is still on time for this agent */
    advance_to("03:10");
    restart(up);
    expect_no_runs();
    expect_firing("patch@off", "03:00", "{'state': 'missed', 'reason': 'frozen'}");
    expect_int(baton("status --strict")->exit_code, 0);
    advance_to("03:20");
    baton_ok("trigger patch --remaining");
    advance_to("03:25");
    expect_runs("patch@canary trigger on canary at 03:20", "patch@up trigger on up next",
                "patch@off trigger on off next");
}

SCENARIO(a_skipped_round_is_also_closed_for_hosts_that_wait_longer_or_are_new)
{
    agent_start("canary", PATCH("stage: 1"));
    agent_start("patient", PATCH("stage: 2, wait: 10m"));
    pause_job("patch");
    advance_to("03:00:05");
    resume_job("patch");
    agent_start("new", PATCH("stage: 3"));
    advance_to("03:05");
    baton_ok("trigger patch --remaining");
    advance_to("03:15");
    expect_runs("patch@canary trigger on canary at 03:05", "patch@patient trigger on patient next",
                "patch@new trigger on new next");
}

SCENARIO(a_pause_skips_a_round_once_jitter_and_wait_have_passed_although_all_hosts_are_off)
{
    struct agent *a = agent_start("a", PATCH("jitter: 2m, wait: 3m"));
    agent_stop(a);
    pause_job("patch");
    advance_to("03:04:58");
    expect_firing("patch@a", "03:00", "{'state': 'open'}");
    advance_to("03:05:02");
    resume_job("patch");
    agent_launch(a);
    advance_to("03:15");
    expect_no_runs();
}

SCENARIO(a_pause_that_ends_within_the_jitter_skips_no_host)
{
    agent_start("a", PATCH("stage: 1, jitter: 10m, on_error: continue"));
    struct agent *b = agent_start("b", PATCH("stage: 2, jitter: 10m, on_error: continue"));
    agent_stop(b);
    pause_job("patch");
    advance_to("03:09:50");
    resume_job("patch");
    advance_to("03:20");
    agent_launch(b);
    advance_to("03:25");
    expect_runs("patch@a 03:00 on a at 03:09:50..03:10:01", "patch@b 03:00 on b at 03:20");
}

SCENARIO(a_round_that_a_pause_interrupts_goes_on_after_a_restart)
{
    agent_start("a", PATCH("stage: 1"));
    struct agent *b = agent_start("b", PATCH("stage: 2"));
    advance_to("03:00:30");
    pause_job("patch");
    advance_to("03:05");
    restart(b);
    advance_to("03:10");
    resume_job("patch");
    advance_to("03:15");
    expect_runs("patch@a 03:00 on a at 03:00", "patch@b 03:00 on b at 03:10..03:10:10");
}

SCENARIO(a_host_that_was_drained_and_off_for_over_an_hour_skips_the_round)
{
    struct agent *a = agent_start("a", PATCH("parallel: 1"));
    baton_ok("drain a");
    agent_stop(a);
    advance_to("04:01");
    baton_ok("undrain a");
    agent_launch(a);
    advance_to("04:05");
    expect_no_runs();
    expect_firing("patch@a", "03:00", "{'state': 'missed', 'reason': 'drained'}");
}

/* ---- firings that one host has given up ---- */

SCENARIO(a_trigger_that_could_not_start_does_not_run_after_a_restart)
{
    program_break("a", "bill");
    struct agent *a = agent_start("a", "jobs: [{job: invoices, " MANUAL ", command: [bill]}]");
    trigger_job("invoices");
    advance_to("03:00");
    program_install("a", "bill", SECOND_MS, 0);
    trigger_job("invoices");
    advance_to("03:05");
    restart(a);
    restart(a);
    expect_runs("invoices trigger on a at 03:00");
}

SCENARIO(a_revoked_firing_does_not_start_again_after_a_restart)
{
    struct agent *a = agent_start("a", BACKUP(NIGHTLY ", window: 1h, attempts: 2"));
    advance_to("03:00:10");
    baton_ok("revoke backup --reason test");
    advance_to("03:02");
    expect_firing("backup", "03:00", "{'state': 'open', 'attempts': 1}");
    restart(a);
    expect_runs("backup 03:00 on a at 03:00");
}

SCENARIO(a_skip_holds_after_a_restart_that_is_still_on_time)
{
    program_install("a", "is-primary", 0, 0);
    struct agent *a = agent_start("a", PATCH("window: 1h, skip_if: is-primary"));
    advance_to("03:00:10");
    program_install("a", "is-primary", 0, 1);
    restart(a);
    expect_no_runs();
}

SCENARIO(a_decline_holds_for_its_own_host_only)
{
    const char *yaml = BACKUP(NIGHTLY ", group: disks, only_if: is-ready");
    program_install(EVERY_HOST, "is-ready", 0, 1);
    struct agent *a = agent_start("a", yaml);
    advance_to("03:05");
    program_install(EVERY_HOST, "is-ready", 0, 0);
    restart(a);
    advance_to("03:10");
    agent_start("b", yaml);
    advance_to("03:15");
    expect_runs("backup 03:00 on b at 03:10");
}

SCENARIO(a_host_that_was_off_ignores_a_firing_that_a_pause_has_skipped)
{
    agent_start("a", BACKUP(NIGHTLY ", group: disks"));
    pause_job("backup");
    advance_to("03:05");
    resume_job("backup");
    agent_start("b", BACKUP(NIGHTLY ", group: disks"));
    advance_to("03:10");
    expect_no_runs();
}

SCENARIO(a_host_that_was_suspended_catches_up_as_after_a_restart)
{
    agent_start("a", "jobs: [{job: backup, " NIGHTLY ", window: 1h, shell: work 1m},"
                     "       {job: unasked, " NIGHTLY ", window: 1h, shell: work 1m}]");
    agent_start("b", BACKUP(NIGHTLY ", window: 1h"));
    baton_ok("drain b --reason test");
    advance_to("02:59");
    machine_freeze(host("a"), true);
    advance_to("03:20");
    machine_freeze(host("a"), false);
    advance_to("03:30");
    expect_runs("backup 03:00 on a at 03:20..03:20:10");
}

SCENARIO(a_host_that_was_suspended_catches_up_in_order)
{
    agent_start("a", "jobs: [{job: patch, cron: '0 * * * *', window: 3h, hosts: each, shell: work 1m}]");
    advance_to("02:59");
    machine_freeze(host("a"), true);
    advance_to("05:20");
    machine_freeze(host("a"), false);
    advance_to("05:30");
    expect_runs("patch@a 03:00 on a at 05:20..05:20:10", "patch@a 04:00 on a next", "patch@a 05:00 on a next");
}

SCENARIO(a_turn_whose_request_was_rejected_is_asked_for_again_after_the_repair)
{
    struct agent *a = agent_start("a", PATCH("window: 1h, ttl: 20s, margin: 1s"));
    advance_to("03:10");
    agent_edit(a, PATCH("window: 1h"));
    restart(a);
    expect_runs("patch@a 03:00 on a at 03:10");
}
