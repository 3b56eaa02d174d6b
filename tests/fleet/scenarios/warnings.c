/* Status notes for mistakes that an agent detects before they make a job fail. */
#include "scenario.h"

#define PATCH(check)                                                                                                   \
    "jobs: [{job: patch, " MANUAL ", hosts: each, shell: work 1s, reboot_command: reboot, reboot_if: " check "}]"

static void expect_notes(const char *pattern)
{
    advance_by(20 * SECOND_MS);
    expect_json(http("GET /status"), format("{'problems': [], 'notes': %s}", pattern));
}

static void patch_with_check_exit(int code)
{
    program_install("a", "is-due", 100, code);
    baton_ok("trigger patch");
    advance_by(20 * SECOND_MS);
}

SCENARIO(a_missing_check_is_one_note_until_it_is_installed)
{
    agent_start("a", "jobs:\n- {job: x, " MANUAL ", shell: work 1s, verify: [is-up]}\n"
                     "- {job: y, " MANUAL ", shell: work 1s, verify: [is-up], hosts: each}\n");
    expect_notes("[{'code': 'agent_warning', 'host': 'a', 'jobs': ['x', 'y']}]");
    expect_contains(baton_ok("status"), "verify: there is no such program");
    expect_json(http("GET /status?prefix=y"), "{'notes': [{'jobs': ['y']}]}");
    program_install("a", "is-up", 100, 0);
    expect_notes("[]");
}

SCENARIO(a_missing_command_is_a_note_until_it_is_a_problem)
{
    agent_start("a", "jobs: [{job: x, " NIGHTLY ", command: [backup]}]");
    expect_notes("[{'code': 'cannot_start', 'host': 'a', 'jobs': ['x']}]");
    advance_to("03:10");
    expect_json(http("GET /status"), "{'problems': [{'name': 'x'}], 'notes': []}");
}

SCENARIO(a_broken_reboot_check_is_a_note_until_it_works_or_is_edited)
{
    const char *note = "[{'code': 'agent_warning', 'host': 'a', 'jobs': ['patch']}]";
    program_install("a", "reboot", 100, 0);
    struct agent *a = agent_start("a", PATCH("is-due"));
    patch_with_check_exit(2);
    expect_notes(note);
    agent_stop(a);
    agent_launch(a);
    expect_notes(note);
    expect_contains(baton_ok("status"), "reboot_if exited with 2");
    patch_with_check_exit(1);
    expect_notes("[]");
    patch_with_check_exit(125);
    expect_notes(note);
    agent_reload(a, PATCH("'false'"));
    expect_notes("[]");
    expect_int(execution_count("reboot"), 0);
}

SCENARIO(a_reboot_check_that_its_shell_reports_as_not_run_or_killed_fails_the_turn)
{
    const int codes[] = {126, 127, 128 + SIGKILL};
    agent_start("a", PATCH("is-due"));
    for (size_t i = 0; i < sizeof codes / sizeof codes[0]; i++) {
        program_install("a", "is-due", 100, codes[i]);
        const char *firing = trigger_job("patch@a");
        advance_by(MINUTE_MS);
        expect_firing("patch@a", firing, "{'state': 'failed', 'reason': 'unverified'}");
    }
}

SCENARIO(an_agent_logs_each_field_that_a_node_does_not_know)
{
    static const char *const fields[] = {"boot_id", "expected_every_ms", "provisional"};
    for (size_t i = 0; i < sizeof fields / sizeof fields[0]; i++) { /* of a heartbeat, a declaration and an acquire */
        const char *field = fields[i];
        proxy_refuse(format("\"%s\"", field), 400, format("{'code': 'unknown_field', 'field': '%s'}", field));
        struct agent *agent = agent_start(format("host-%zu", i), "jobs: [{job: x, every: 1m, shell: work 1s}]");
        advance_by(2 * MINUTE_MS);
        expect_contains(log_of(agent), format("\\\"%s\\\", and may need an upgrade", field));
        agent_stop(agent);
    }
}
