/* Status notes for mistakes that an agent detects before they make a job fail. */
#include "scenario.h"

#define PATCH(check)                                                                                                   \
    "jobs: [{job: patch, " MANUAL ", hosts: each, shell: work 1s, reboot_command: reboot, reboot_if: " check "}]"

static void expect_notes(const char *pattern)
{
    advance_by(20 * SECOND_MS);
    expect_json(http("GET /status"), format("{'problems': [], 'notes': %s}", pattern));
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

SCENARIO(a_reboot_check_that_exits_with_neither_0_nor_1_fails_the_turn)
{
    const int codes[] = {2, 125, 126, 127, 128 + SIGKILL, 255};
    agent_start("a", PATCH("is-due"));
    for (size_t i = 0; i < _Countof(codes); i++) {
        program_install("a", "is-due", 100, codes[i]);
        const char *firing = trigger_job("patch@a");
        advance_by(MINUTE_MS);
        expect_firing("patch@a", firing, "{'state': 'failed', 'reason': 'unverified'}");
        expect_contains(output_of(baton("status patch")), format("reboot_if exited with %d", codes[i]));
    }
    expect_contains(output_of(baton("status patch")), "|| exit 1");
}

SCENARIO(an_agent_logs_each_field_that_a_node_does_not_know)
{
    static const char *const fields[] = {"boot_id", "expected_every_ms", "provisional"};
    for (size_t i = 0; i < _Countof(fields); i++) { /* of a heartbeat, a declaration and an acquire */
        const char *field = fields[i];
        proxy_refuse(format("\"%s\"", field), 400, format("{'code': 'unknown_field', 'field': '%s'}", field));
        struct agent *agent = agent_start(format("host-%zu", i), "jobs: [{job: x, every: 1m, shell: work 1s}]");
        advance_by(2 * MINUTE_MS);
        expect_contains(log_of(agent), format("\\\"%s\\\", and may need an upgrade", field));
        agent_stop(agent);
    }
}
