/* Notes about what an agent knows to be wrong before a job fails of it. */
#include "scenario.h"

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

SCENARIO(an_agent_leaves_its_warnings_out_until_the_service_takes_them)
{
    proxy_refuse("boot_id", 400, "{'code': 'unknown_field'}");
    agent_start("a", "jobs: [{job: x, " MANUAL ", shell: work 1s, verify: [is-up]}]");
    expect_notes("[]");
    expect_json(http("GET /hosts/a"), "{'state': 'up'}");
    proxy_pass();
    expect_notes("[{'code': 'agent_warning'}]");
}
