/* An advised trigger runs the job once, however often and however late it is pasted. */
#include <string.h>

#include "scenario.h"

#define LIMITED "limits: {heavy: 1}\njobs:\n- {job: reindex, " MANUAL ", limit: heavy, shell: work 20m}\n"

/* Returns the job's "Next:" without the leading "baton". It must be `trigger` with `--seen`. */
static const char *advised_trigger(const char *job, const char *trigger)
{
    const char *next =
        json_string_value(json_array_get(json_object_get(http("GET /status/%s", job), "next_commands"), 0));
    expect_contains(next != nullptr ? next : "", format("baton trigger %s --seen ", trigger));
    return next + strlen("baton ");
}

/* Pastes the command twice at once, and again after half an hour. */
static void paste(const char *command)
{
    baton_ok("%s", command);
    baton_ok("%s", command);
    advance_by(30 * MINUTE_MS);
    baton_ok("%s", command);
    advance_by(2 * MINUTE_MS);
}

SCENARIO(an_overdue_job_runs_although_its_last_run_succeeded)
{
    agent_start("a", "jobs: [{job: sync, " NIGHTLY ", expected_every: 26h, shell: work 1s}]");
    advance_to("03:01");
    baton_ok("pause sync --for 30h");
    advance_to("09:05+1d");
    paste(advised_trigger("sync", "sync"));
    expect_int(execution_count("work"), 2);
    baton_ok("status");
}

SCENARIO(only_the_overdue_hosts_of_a_rolling_job_run)
{
    for (const char *name = "abc"; *name != 0; name++) {
        agent_start(format("%c", *name),
                    "jobs: [{job: sync, " NIGHTLY ", hosts: each, expected_every: 26h, shell: work 1s}]");
    }
    advance_to("03:01");
    baton_ok("pause sync@a --for 30h");
    baton_ok("pause sync@b --for 30h");
    advance_to("04:00+1d");
    baton_ok("trigger sync@a"); /* is missed, and has a higher number than c's last success */
    advance_to("09:05+1d");
    paste(advised_trigger("sync", "sync"));
    expect_text(attempts_of("sync@a"), "a succeeded, a succeeded");
    expect_text(attempts_of("sync@b"), "b succeeded, b succeeded");
    expect_text(attempts_of("sync@c"), "c succeeded, c succeeded");
    baton_ok("status");
}

SCENARIO(a_parent_runs_for_its_child_although_its_next_firing_succeeded)
{
    program_install("a", "dump", SECOND_MS, 3);
    agent_start("a", "jobs: [{job: dump, cron: '0 3,4 * * *', shell: dump},"
                     "       {job: copy, " NIGHTLY ", after: dump, window: 5h, shell: work 1s}]");
    advance_to("03:30");
    program_install("a", "dump", SECOND_MS, 0);
    advance_to("04:05");
    paste(advised_trigger("copy", "dump"));
    expect_text(attempts_of("dump"), "a failed, a succeeded, a succeeded");
    expect_int(execution_count("work"), 1);
    baton_ok("status");
}

SCENARIO(a_rerun_of_an_older_firing_does_not_replace_the_advised_run)
{
    program_install("a", "dump", SECOND_MS, 3);
    agent_start("a", "jobs: [{job: dump, cron: '0 3,4 * * *', shell: dump}]");
    advance_to("04:05");
    const char *command = advised_trigger("dump", "dump --firing 2027-03-01T04:00:00Z");
    program_install("a", "dump", SECOND_MS, 0);
    baton_ok("trigger dump --firing 2027-03-01T03:00:00Z --wait");
    paste(command);
    expect_text(attempts_of("dump"), "a failed, a failed, a succeeded, a succeeded");
    baton_ok("status");
}

/* The advice changes to a rerun when the window ends, but the first one is still in the chat. */
SCENARIO(a_rerun_of_the_newest_firing_replaces_the_advised_run)
{
    program_install("a", "dump", SECOND_MS, 3);
    agent_start("a", LIMITED "- {job: dump, " NIGHTLY ", window: 15m, attempts: 2, retry_delay: 1m, limit: heavy,"
                             "   shell: dump}\n");
    advance_to("03:00:30");
    program_install("a", "dump", SECOND_MS, 0);
    trigger_job("reindex");
    advance_to("03:10");
    const char *command = advised_trigger("dump", "dump");
    advance_to("03:25");
    baton_ok("%s", advised_trigger("dump", "dump --firing 2027-03-01T03:00:00Z"));
    paste(command);
    expect_text(attempts_of("dump"), "a failed, a succeeded");
    baton_ok("status");
}

SCENARIO(a_rerun_leaves_a_later_firing_that_waits_at_its_limit)
{
    program_install("a", "dump", SECOND_MS, 3);
    agent_start("a", LIMITED "- {job: dump, cron: '0 3,4 * * *', window: 50m, limit: heavy, shell: dump}\n");
    advance_to("03:55");
    const char *command = advised_trigger("dump", "dump --firing 2027-03-01T03:00:00Z");
    program_install("a", "dump", SECOND_MS, 0);
    trigger_job("reindex");
    advance_to("04:05");
    paste(command);
    expect_text(attempts_of("dump"), "a failed, a succeeded, a succeeded");
    expect_json(firing_of("dump", "04:00"), "{'state': 'succeeded'}");
    baton_ok("status");
}

SCENARIO(a_stop_ends_both_firings_that_share_a_run)
{
    agent_start("a", LIMITED "- {job: dump, " NIGHTLY ", window: 2h, limit: heavy, shell: work 10m}\n");
    trigger_job("reindex");
    advance_to("03:05");
    baton_ok("trigger dump --seen 0");
    advance_to("03:20");
    baton_ok("stop dump");
    advance_to("04:00");
    expect_int(execution_count("work"), 2);
}

SCENARIO(a_canary_with_an_open_turn_runs_once_and_the_round_goes_on)
{
    static const char yaml[] =
        "%s- {job: patch, " NIGHTLY ", hosts: each, stage: %d, window: 2h, attempts: 2, retry_delay: 1m,"
        "   limit: heavy, shell: patch}\n";
    program_install(EVERY_HOST, "patch", SECOND_MS, 3);
    agent_start("a", format(yaml, LIMITED, 1));
    agent_start("b", format(yaml, "limits: {heavy: 1}\njobs:\n", 2));
    advance_to("03:00:30");
    program_install(EVERY_HOST, "patch", SECOND_MS, 0);
    trigger_job("reindex");
    advance_to("03:10");
    paste(advised_trigger("patch", "patch@a"));
    expect_text(attempts_of("patch@a"), "a failed, a succeeded");
    expect_text(attempts_of("patch@b"), "b succeeded");
    baton_ok("status");
}
