/* Clients send the cause of a problem as a field, so status doesn't depend on the wording of their messages. */
#include "scenario.h"

#define STAGED "jobs: [{job: patch, " NIGHTLY ", hosts: each, stage: is-stage, shell: work 1m}]"

static const char *problem_text(const char *code)
{
    return json_text(json_find(json_object_get(http("GET /status"), "problems"), "code", code), "text");
}

static void reject(const char *kind, const char *more)
{
    http("POST /heartbeats {'host': 'a', 'agent': 'main', 'rejected': 'Any wording.', 'rejected_kind': '%s'%s}", kind,
         more);
}

SCENARIO(the_kind_of_a_rejection_decides_what_it_means)
{
    reject("file", ", 'jobs': ['backup']");
    expect_contains(problem_text("file_rejected"), "has rejected its file");
    reject("cron_changed", ", 'jobs': ['backup']");
    expect_lacks(problem_text("file_rejected"), "has rejected its file");
    expect_contains(problem_text("file_rejected"), "Any wording.");
    reject("over_limit", "");
    expect_json(http("GET /hosts/a"), "{'jobs': ['backup'], 'agents': [{'over_limit': 'Any wording.'}]}");
}

SCENARIO(a_failed_stage_command_is_a_decline_of_its_own)
{
    program_install("a", "is-stage", 0, 2);
    agent_start("a", STAGED);
    advance_to("03:00:10");
    expect_contains(proxy_log(), "\"decline\":\"stage_failed\"");
    expect_lacks(proxy_log(), "\"decline\":\"declined\"");
    expect_int(
        http_status(
            "POST /locks/patch@a {'holder': 'a', 'ttl_ms': 60000, 'occurrence': '@firing', 'decline': 'stage_failed', "
            "'message': 'any wording'}"),
        409);
    expect_firing("patch@a", "03:00", "{'pending_reason': 'declined', 'message': 'any wording'}");
    expect_contains(output_of(baton("status")), "because its stage command fails.");
}
