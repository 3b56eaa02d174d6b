/* What status advises when a job in `after` has not succeeded. */
#include "scenario.h"

SCENARIO(a_job_or_parent_that_waits_for_its_group_is_not_triggered)
{
    agent_start("a", "jobs: [{job: invoice, cron: '0 3,4 * * *', group: db, shell: work 1s},"
                     "       {job: mail, after: invoice, shell: fail 1s},"
                     "       {job: export, cron: '0 3,4 * * *', group: db, shell: fail 1s}]");
    advance_to("03:50");
    peer_acquire("scrub", "'constraints': {'group': 'db'}");
    advance_to("04:02");
    expect_json(http("GET /status/mail"), "{'next_commands': ['baton history invoice']}");
    expect_json(http("GET /status/export"), "{'next_commands': ['baton history export']}");
}

/* The trigger waits for the parent's firing of 03:00, which the success of 04:00 does not replace. */
SCENARIO(a_waiting_child_gets_the_parent_that_its_own_firing_needs)
{
    program_install("a", "dump", SECOND_MS, 3);
    program_install("a", "copy", SECOND_MS, 0);
    agent_start("a", "jobs: [{job: dump, cron: '0 * * * *', shell: dump},"
                     "       {job: copy, " NIGHTLY ", hosts: each, after: dump, window: 40m, shell: copy}]");
    advance_to("03:50");
    program_install("a", "dump", SECOND_MS, 0);
    baton_ok("trigger copy --remaining");
    advance_to("04:05");
    expect_json(http("GET /status/copy"), "{'next_commands': ['baton trigger dump --seen 3']}");
    baton_ok("trigger dump --wait");
    advance_to("04:07");
    expect_int(execution_count("copy"), 1);
    baton_ok("status");
}

/* `copy` waits for the paused firing of 03:25, which the success of 04:25 does not replace. */
SCENARIO(a_missed_child_shows_its_waiting_parent)
{
    agent_start("a", "jobs: [{job: dump, cron: '25 3,4 * * *', shell: work 1s},"
                     "       {job: copy, cron: '0 4 * * *', after: dump, shell: work 1s},"
                     "       {job: mail, after: copy, window: 30m, shell: work 1s}]");
    advance_to("03:20");
    baton_ok("pause dump --for 20m");
    advance_to("04:40");
    expect_json(http("GET /status/mail"), "{'next_commands': ['baton status copy']}");
    expect_json(http("GET /status/copy"),
                "{'state': 'new', 'cause': null, 'next_commands': ['baton trigger dump --seen 1']}");
    expect_contains(output_of(baton("status copy")), "baton trigger dump");
    expect_lacks(output_of(baton("status --all")), "baton trigger dump");
    baton_ok("trigger dump --wait");
    advance_to("04:42");
    expect_firing("copy", "04:00", "{'state': 'succeeded'}");
    expect_json(http("GET /status/mail"), "{'next_commands': ['baton trigger mail --seen 0']}");
    baton_ok("trigger mail --wait");
    baton_ok("status");
}

SCENARIO(a_child_without_a_problem_gets_no_advice_for_a_running_or_skipped_parent)
{
    agent_start("a", "jobs: [{job: dump, " NIGHTLY ", shell: work 10m},"
                     "       {job: files, " NIGHTLY ", skip_if: 'true', shell: work 1s},"
                     "       {job: copy, after: dump, shell: work 1s},"
                     "       {job: mail, after: [dump, files], shell: work 1s}]");
    advance_to("03:05");
    for (const char *const *job = (const char *const[]){"copy", "mail", nullptr}; *job != nullptr; job++) {
        expect_firing(*job, "03:00", "{'pending_reason': 'dependency'}");
        expect_lacks(output_of(baton("status %s", *job)), "baton ");
    }
}

SCENARIO(a_parent_without_a_timetable_is_named_and_not_triggered)
{
    agent_start("a", "jobs: [{job: copy, " NIGHTLY ", after: dumb, window: 10m, shell: work 1s}]");
    advance_to("03:15");
    const json_t *job = http("GET /status/copy");
    expect_json(job, "{'state': 'failing', 'next_commands': ['baton schedule get copy']}");
    expect_contains(json_text(json_object_get(job, "cause"), "text"), "dumb in after has no timetable");
}

/* `copy` has started after the first run of `dump`, so it does not wait for the second one, which fails. */
SCENARIO(a_missed_child_of_a_running_parent_gets_no_trigger)
{
    program_install(EVERY_HOST, "dump", SECOND_MS, 0);
    agent_start("a", "jobs: [{job: dump, cron: '25 3,4 * * *', shell: dump},"
                     "       {job: copy, cron: '0 4 * * *', after: dump, shell: work 1h},"
                     "       {job: mail, after: copy, window: 30m, shell: work 1s}]");
    advance_to("04:10");
    program_install(EVERY_HOST, "dump", SECOND_MS, 1);
    advance_to("04:40");
    expect_json(http("GET /status/mail"),
                "{'cause': {'parent': {'id': 'copy'}}, 'next_commands': ['baton history copy']}");
}

/* The run of 03:00 cannot help `mail`, which needs the missed firing of 04:00. */
SCENARIO(an_older_run_of_a_parent_does_not_hide_its_problem)
{
    program_install(EVERY_HOST, "dump", SECOND_MS, 0);
    agent_start("a", "jobs: [{job: dump, cron: '0 3,4 * * *', shell: dump},"
                     "       {job: copy, cron: '0 3,4 * * *', after: dump, window: 30m, shell: work 2h},"
                     "       {job: mail, cron: '0 4 * * *', after: copy, window: 30m, shell: work 1s}]");
    advance_to("03:10");
    program_install(EVERY_HOST, "dump", SECOND_MS, 1);
    advance_to("04:40");
    expect_json(http("GET /status/mail"),
                "{'cause': {'parent': {'id': 'copy'}}, 'next_commands': ['baton status copy']}");
}

SCENARIO(a_failed_parent_comes_before_one_that_is_running)
{
    agent_start("a", "jobs: [{job: dump, cron: '0 4 * * *', shell: fail 1s},"
                     "       {job: copy, cron: '0 4 * * *', shell: work 1h},"
                     "       {job: mail, after: [copy, dump], window: 30m, shell: work 1s}]");
    advance_to("04:40");
    expect_json(http("GET /status/mail"), "{'next_commands': ['baton status dump']}");
}

/* `copy` fails at 03:00. A pause from 03:55 to 04:15 then costs `dump` its next firing, for which `copy` waits. */
static void pause_parent_of_failed_child(const char *scope, const char *keys)
{
    program_install("a", "copy", SECOND_MS, 1);
    agent_start("a", format("jobs: [{job: dump, cron: '0 3,4 * * *', shell: work 1s},"
                            "       {job: copy, after: dump, shell: copy, %s}]",
                            keys));
    advance_to("03:55");
    program_install("a", "copy", SECOND_MS, 0);
    baton_ok("pause '%s' --for 20m", scope);
}

static void expect_trigger_of_parent_to_start_child(void)
{
    advance_to("04:20");
    expect_json(http("GET /status/copy"), "{'state': 'failing', 'next_commands': ['baton trigger dump --seen 1']}");
    baton_ok("trigger dump --wait");
    advance_to("04:22");
    expect_int(execution_count("copy"), 2);
    baton_ok("status");
}

static void expect_pause_of_parent_and_then_its_trigger(const char *keys)
{
    pause_parent_of_failed_child("dump", keys);
    advance_to("04:10");
    const json_t *job = http("GET /status/copy");
    expect_json(job, "{'next_commands': ['baton freezes dump']}");
    expect_contains(json_text(job, "alternative"), "baton trigger dump --force");
    expect_trigger_of_parent_to_start_child();
}

SCENARIO(a_waiting_child_shows_the_pause_of_its_parent_and_then_gets_the_parent_triggered)
{
    expect_pause_of_parent_and_then_its_trigger("window: 50m");
}

SCENARIO(a_firing_says_whether_it_waits_for_its_own_pause_or_for_its_parent)
{
    pause_parent_of_failed_child("*", "window: 50m");
    advance_to("04:10");
    expect_contains(output_of(baton("status copy")), "waits for the end of a pause");
    advance_to("04:20");
    expect_contains(output_of(baton("status copy")), "waits for a job that it runs after");
    pause_job("copy");
    advance_to("04:25");
    expect_contains(output_of(baton("status copy")), "waits for the end of a pause");
}

SCENARIO(a_child_without_a_window_also_waits_for_a_parent_that_was_paused)
{
    expect_pause_of_parent_and_then_its_trigger("");
}

SCENARIO(a_rolling_child_also_waits_for_a_parent_that_was_paused)
{
    expect_pause_of_parent_and_then_its_trigger("hosts: each, on_error: continue");
}

SCENARIO(a_waiting_child_gets_its_parent_triggered_after_a_pause_of_both)
{
    pause_parent_of_failed_child("*", "window: 50m");
    expect_trigger_of_parent_to_start_child();
}

/* Without a window, the host gives up a firing that comes due in its own job's pause. */
SCENARIO(a_child_that_its_own_pause_has_stopped_from_waiting_is_rerun)
{
    pause_parent_of_failed_child("*", "");
    advance_to("04:20");
    expect_json(http("GET /status/copy"),
                "{'next_commands': ['baton trigger copy --firing 2027-03-01T03:00:00Z --seen 0']}");
}

SCENARIO(a_child_that_is_paused_while_it_waits_for_a_paused_parent_is_rerun)
{
    pause_parent_of_failed_child("dump", "");
    advance_to("04:05");
    baton_ok("pause copy --for 10m");
    advance_to("04:20");
    expect_json(http("GET /status/copy"),
                "{'next_commands': ['baton trigger copy --firing 2027-03-01T03:00:00Z --seen 0']}");
}

/* The retry of a failed host doesn't wait for the job's parents. */
SCENARIO(the_pause_of_a_parent_does_not_hold_back_the_retry_of_a_halted_child)
{
    static const char yaml[] = "jobs: [{job: dump, cron: '0 3,4 * * *', shell: work 1s},"
                               "       {job: roll, after: dump, hosts: each, stage: %d, shell: roll}]";
    program_install("a", "roll", SECOND_MS, 0);
    program_install("b", "roll", SECOND_MS, 1);
    agent_start("a", format(yaml, 1));
    struct agent *failed = agent_start("b", format(yaml, 2));
    advance_to("03:55");
    agent_stop(failed);
    pause_job("dump");
    advance_to("04:10");
    expect_json(http("GET /status/roll"), "{'next_commands': ['baton hosts b']}");
    agent_launch(failed);
    advance_to("04:12");
    expect_json(http("GET /status/roll"), "{'next_commands': ['baton trigger roll@b --seen 0']}");
    program_install("b", "roll", SECOND_MS, 0);
    expect_lacks(errors_of(baton("trigger roll@b")), "waits");
    advance_to("04:14");
    expect_json(http("GET /status/roll"), "{'halt': null}");
}

/* A failure within `max_failures` halts nothing, so that host's next turns wait for the parent like all others. */
SCENARIO(a_tolerated_failure_does_not_hide_the_parent_that_a_round_waits_for)
{
    static const char yaml[] =
        "jobs: [{job: dump, cron: '0 3,4 * * *', shell: dump},"
        "       {job: roll, after: dump, hosts: each, max_failures: 1, window: 10m, shell: roll}]";
    program_install("a", "roll", SECOND_MS, 1);
    program_install("b", "roll", SECOND_MS, 0);
    for (const char *const *name = (const char *const[]){"a", "b", nullptr}; *name != nullptr; name++) {
        program_install(*name, "dump", SECOND_MS, 0);
        agent_start(*name, yaml);
    }
    advance_to("03:30");
    expect_json(http("GET /status/roll"), "{'next_commands': ['baton trigger roll@a --seen 0']}");
    program_install("a", "dump", SECOND_MS, 1);
    program_install("b", "dump", SECOND_MS, 1);
    advance_to("04:05");
    expect_json(http("GET /status/roll"), "{'next_commands': ['baton status dump']}");
    advance_to("04:15");
    expect_json(http("GET /status/roll"), "{'next_commands': ['baton status dump']}");
}

/* Host `a` runs `roll` until `mail` has missed its firing. It then fails, which halts the round while `b` waits. */
static void halt_parent_of_child(const char *parent_keys, const char *child_keys)
{
    static const char yaml[] = "jobs: [{job: roll, " NIGHTLY ", hosts: each, stage: %d, shell: roll, %s},"
                               "       {job: mail, after: roll, window: 10m, shell: work 1s, %s}]";
    program_install("a", "roll", 15 * MINUTE_MS, 1);
    program_install("b", "roll", SECOND_MS, 0);
    agent_start("a", format(yaml, 1, parent_keys, child_keys));
    agent_start("b", format(yaml, 2, parent_keys, child_keys));
    advance_to("03:30");
    program_install("a", "roll", SECOND_MS, 0);
}

SCENARIO(a_parent_that_only_a_missing_host_halts_is_not_triggered)
{
    static const char yaml[] = "jobs: [{job: roll, " NIGHTLY ", hosts: each, window: 2h, shell: work 1s},"
                               "       {job: mail, after: roll, window: 10m, shell: work 1s}]";
    agent_start("a", yaml);
    agent_start("b", yaml);
    machine_power_off(host("a"));
    advance_to("03:30");
    expect_json(http("GET /status/mail"), "{'next_commands': ['baton status roll']}");
}

/* Expects that the job's advice is `command`, runs it, and lets a minute pass. */
static void take_step(const char *job, const char *command)
{
    expect_json(http("GET /status/%s", job), format("{'next_commands': ['baton %s']}", command));
    (void)baton("%s", command);
    advance_by(MINUTE_MS);
}

SCENARIO(a_missed_child_in_the_group_of_its_halted_parent_follows_that_parent)
{
    halt_parent_of_child("window: 20m, group: db", "group: db");
    take_step("mail", "status roll");
    take_step("roll", "trigger roll --remaining --seen 0");
    take_step("mail", "trigger mail --seen 0");
    baton_ok("status");
}

/* A rerun of `mail` would wait for the firing of `dump` at 03:00, which has failed, and which no later trigger replaces. */
SCENARIO(a_child_gets_no_rerun_that_would_wait_in_vain)
{
    program_install("a", "dump", SECOND_MS, 1);
    struct agent *agent =
        agent_start("a", "jobs: [{job: dump, cron: '0 3,4 * * *', shell: dump},"
                         "       {job: mail, cron: '10 3 * * *', after: dump, window: 10m, shell: work 1s}]");
    advance_to("03:05");
    agent_stop(agent);
    program_install("a", "dump", SECOND_MS, 0);
    advance_to("03:30");
    agent_launch(agent);
    advance_to("03:32");
    take_step("mail", "status dump");
    advance_to("04:02");
    take_step("mail", "trigger mail --seen 0");
    baton_ok("status");
}

SCENARIO(a_failed_job_in_a_halted_group_is_rerun_after_the_retry_that_ends_the_halt)
{
    program_install("a", "dump", SECOND_MS, 1);
    program_install("a", "roll", SECOND_MS, 1);
    agent_start("a", "jobs: [{job: dump, " NIGHTLY ", group: db, shell: dump},"
                     "       {job: roll, cron: '10 3 * * *', hosts: each, group: db, shell: roll}]");
    advance_to("03:30");
    program_install("a", "dump", SECOND_MS, 0);
    program_install("a", "roll", SECOND_MS, 0);
    take_step("dump", "status roll");
    take_step("roll", "trigger roll@a --seen 0");
    take_step("dump", "trigger dump --firing 2027-03-01T03:00:00Z --seen 0");
    baton_ok("status");
}

/* By the time that `diff` is repaired, the next firing of `index` is running. */
SCENARIO(each_parent_and_then_the_child_gets_a_step_of_its_own)
{
    agent_start("a", "jobs: [{job: full, " NIGHTLY ", shell: work 1s},"
                     "       {job: index, cron: '0 * * * *', shell: work 10m},"
                     "       {job: diff, cron: '10 3 * * *', after: [index, full], window: 15m, shell: work 1s}]");
    baton_ok("pause full --for 10m");
    advance_to("04:01");
    take_step("diff", "trigger full --seen 0");
    take_step("diff", "history index");
    advance_to("04:11");
    take_step("diff", "trigger diff --seen 0");
    baton_ok("status");
}

/* `--remaining` would start nothing, because the host has succeeded since the round of 04:00. */
SCENARIO(a_parent_whose_older_round_was_rerun_gets_a_whole_trigger)
{
    agent_start("a", "jobs: [{job: dump, cron: '0 * * * *', hosts: each, window: 10m, shell: work 1s},"
                     "       {job: copy, cron: '30 4 * * *', after: dump, window: 10m, shell: work 1s}]");
    advance_to("03:50");
    baton_ok("pause dump --for 25m");
    advance_to("04:20");
    baton_ok("trigger dump --firing 2027-03-01T03:00:00Z");
    advance_to("04:45");
    expect_json(http("GET /status/copy"), "{'next_commands': ['baton trigger dump --seen 3']}");
    baton_ok("trigger dump --wait");
    baton_ok("trigger copy --wait");
    baton_ok("status");
}
