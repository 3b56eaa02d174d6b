/* What the cluster retains of a job, and the commands that read or purge it. */
#include "scenario.h"

#define OTHER_JOB "{job: other, " MANUAL ", shell: 'true'}"

/* Hosts a and b have a round at 03:00, and then lose the job. */
static void run_and_remove_patch(int exit_code)
{
    const char *yaml = "jobs: [" OTHER_JOB ", {job: patch, " NIGHTLY ", hosts: each, shell: patch}]";
    program_install(EVERY_HOST, "patch", MINUTE_MS, exit_code);
    struct agent *a = agent_start("a", yaml);
    struct agent *b = agent_start("b", yaml);
    advance_to("03:05");
    agent_reload(a, "jobs: [" OTHER_JOB "]");
    agent_reload(b, "jobs: [" OTHER_JOB "]");
    advance_to("03:10");
}

SCENARIO(a_removed_rolling_job_keeps_its_history)
{
    run_and_remove_patch(0);
    expect_int(count_of(baton_ok("history patch"), "succeeded"), 2);
    expect_int(count_of(baton_ok("runs patch"), "succeeded"), 2);
    expect_int(count_of(baton_ok("firings patch"), "succeeded"), 1);
}

SCENARIO(history_has_all_pages_of_rounds)
{
    enum { HOSTS = 60, ROUNDS = 70 };
    for (int i = 0; i < HOSTS; i++) {
        http("PUT /schedules/patch@h%d/timetable {'cron': '@manual', 'holder': 'h%d', 'constraints': {'job': 'patch'}}",
             i, i);
    }
    for (int i = 0; i < ROUNDS; i++) {
        trigger_job("patch");
        http("POST /schedules/patch/stop");
    }
    expect_json(http("GET /schedules/patch/rounds"), "{'more': true}");
    expect_json(http("GET /schedules/patch/rounds?before=unknown"), "{'rounds': [], 'more': false}");
    expect_int(count_of(baton_ok("history patch"), "missed"), (int64_t)HOSTS * ROUNDS);
    const char *rounds = baton_ok("firings patch");
    expect_int(count_of(rounds, "\n"), ROUNDS);
    proxy_refuse("before=", 400, "{\"code\": \"unknown_field\"}"); /* like 0.6.0 */
    expect_text(baton_ok("firings patch"), rounds);
}
