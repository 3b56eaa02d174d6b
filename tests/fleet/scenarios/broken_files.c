/* Included files and crontabs with an error. The agent rejects only that file or line, and runs the other jobs. */
#include <stdio.h>
#include <sys/stat.h>

#include "scenario.h"

#define JOB(name)    "- {job: " name ", " NIGHTLY ", shell: work 1m}\n"
#define PATCH(stage) "jobs:\n- {job: patch, " NIGHTLY ", hosts: each, window: 1h, stage: " stage ", shell: work 1m}\n"
#define BROKEN       "jobs:\n- {job: x, cron: '@dayly', shell: work 1m}\n"
#define PLACEHOLDER  "cron.error-0123abcd"

static void include(const char *name, const char *yaml)
{
    (void)mkdir("jobs.d", 0700);
    write_file(format("jobs.d/%s.yaml", name), slice_of(yaml));
}

static struct agent *agent_with_includes(const char *host_name, const char *keys)
{
    return agent_start(host_name, format("name: main\ninclude: jobs.d/*.yaml\n%s", keys));
}

static void restart(struct agent *agent)
{
    agent_stop(agent);
    agent_launch(agent);
    advance_by(5 * SECOND_MS);
}

static void await_reload(void)
{
    advance_by(10 * SECOND_MS);
}

static const char *rejection_under(const char *prefix)
{
    const json_t *status = http("GET /status%s%s", prefix[0] != 0 ? "?prefix=" : "", prefix);
    return json_text(json_find(json_object_get(status, "problems"), "code", "file_rejected"), "text");
}

static const char *timetables(void)
{
    const json_t *list = json_object_get(http("GET /timetables"), "timetables");
    const char *ids = "";
    for (size_t i = 0; i < json_array_size(list); i++) {
        ids = format("%s%s%s", ids, i > 0 ? " " : "", json_text(json_array_get(list, i), "schedule_id"));
    }
    return ids;
}

static const char *state_file_of(const struct agent *agent)
{
    return format("%s/timetables-main.json", agent->directory);
}

SCENARIO(each_error_is_named_in_a_problem_of_the_host)
{
    include("a", BROKEN);
    include("b", "jobs:\n" JOB("other") JOB("backup"));
    include("c", "jobs:\n- {job: child, after: absent, shell: work 1m}\n");
    struct agent *a = agent_with_includes("a", "jobs:\n" JOB("backup"));
    expect_json(http("GET /status"),
                "{'problems': [{'kind': 'host', 'name': 'a', 'code': 'file_rejected'}], 'notes': []}");
    expect_contains(rejection_under(""), "jobs.d/a.yaml:2: the file is invalid");
    expect_contains(rejection_under(""), "jobs.d/b.yaml:3: another file has a job with its id");
    expect_contains(rejection_under(""), "jobs.d/c.yaml:2: after: ");
    expect_text(timetables(), "backup other");
    expect_json(health_of(a, nullptr),
                "{'status': 'degraded', 'jobs': [{'schedule': 'backup'}, {'schedule': 'other'}]}");
    include("a", "jobs: []");
    include("b", "jobs:\n" JOB("other"));
    include("c", "jobs: []");
    await_reload();
    expect_json(http("GET /status"), "{'problems': [], 'notes': []}");
}

SCENARIO(errors_that_do_not_fit_are_counted)
{
    for (int i = 0; i < 40; i++) {
        include(format("f%02d", i), BROKEN);
    }
    agent_with_includes("a", "");
    expect_contains(rejection_under(""), "jobs.d/f00.yaml:2: ");
    expect_contains(rejection_under(""), " more errors");
}

SCENARIO(an_agent_without_a_valid_job_is_shown_under_its_prefix)
{
    include("a", BROKEN);
    agent_with_includes("a", "prefix: shop.\n");
    expect_contains(rejection_under("shop."), "jobs.d/a.yaml:2: ");
    expect_contains(rejection_under("sh"), "jobs.d/a.yaml:2: ");
    expect_text(rejection_under("blog."), "");
    expect_json(http("GET /hosts?prefix=shop."), "{'hosts': [{'name': 'a', 'jobs': []}]}");
    include("a", "jobs: []");
    await_reload();
    expect_json(http("GET /hosts?prefix=shop."), "{'hosts': []}");
}

/* ---- the jobs of a rejected file ---- */

static void expect_that_the_round_waits_for_the_canary(struct agent *canary)
{
    advance_to("03:10");
    expect_no_runs();
    expect_contains(output_of(baton("report patch")), "canary");
    include("patch", PATCH("1"));
    process_signal(canary->process, SIGHUP);
    advance_to("03:15");
    expect_int(execution_count("work"), 2);
    expect_text(execution("work", 0)->host, "canary");
    expect_json(http("GET /status"), "{'problems': [], 'notes': []}");
}

static struct agent *start_round_and_break_the_canary(void)
{
    include("patch", PATCH("1"));
    struct agent *canary = agent_with_includes("canary", "");
    agent_start("db", PATCH("2"));
    include("patch", "jobs: [{job: pa");
    return canary;
}

SCENARIO(the_canary_keeps_its_job_across_restarts)
{
    struct agent *canary = start_round_and_break_the_canary();
    restart(canary);
    restart(canary);
    expect_json(http("GET /hosts/canary"), "{'jobs': ['patch@canary'], 'cannot_start': [{'id': 'patch@canary'}]}");
    expect_that_the_round_waits_for_the_canary(canary);
}

SCENARIO(the_canary_keeps_its_job_with_the_state_file_of_an_older_release)
{
    struct agent *canary = start_round_and_break_the_canary();
    write_file(state_file_of(canary), slice_of("[[\"canary\", \"patch@canary\", 0]]"));
    restart(canary);
    expect_that_the_round_waits_for_the_canary(canary);
}

SCENARIO(the_canary_keeps_its_job_without_a_state_file)
{
    struct agent *canary = start_round_and_break_the_canary();
    expect_int(remove(state_file_of(canary)), 0);
    restart(canary);
    expect_that_the_round_waits_for_the_canary(canary);
}

SCENARIO(only_the_jobs_of_a_rejected_file_are_kept_and_only_until_it_is_repaired_or_deleted)
{
    include("a", "jobs:\n" JOB("a1") JOB("a2"));
    include("b", "jobs:\n" JOB("b"));
    include("c", "jobs:\n" JOB("c1") JOB("c2"));
    struct agent *a = agent_with_includes("a", "");
    include("a", BROKEN);
    include("b", BROKEN);
    include("c", "jobs:\n" JOB("c1"));
    restart(a);
    expect_text(timetables(), "a1 a2 b c1");
    include("a", "jobs:\n" JOB("a1"));
    await_reload();
    expect_text(timetables(), "a1 b c1");
    expect_int(remove("jobs.d/b.yaml"), 0);
    await_reload();
    expect_text(timetables(), "a1 c1");
}

SCENARIO(a_line_whose_user_is_unknown_keeps_its_job)
{
    const char *line = "# baton: job=patch hosts=each user=%s\n0 3 * * * work 1m\n# baton: job=%s\n0 4 * * * work 1m\n";
    struct agent *a = agent_create("a", format(line, "root", "old"));
    a->has_crontab = true;
    agent_launch(a);
    agent_reload(a, format(line, "no-such-user", "new"));
    restart(a);
    expect_contains(rejection_under(""), format("%s:2: its user is unknown", a->path));
    expect_json(http("GET /hosts/a"), "{'jobs': ['new', 'patch@a'], 'cannot_start': [{'id': 'patch@a'}]}");
}

/* ---- older releases ---- */

static void expect_that_a_leftover_placeholder_goes_away(bool has_state_file)
{
    include("a", BROKEN);
    struct agent *a = agent_with_includes("a", "jobs:\n" JOB("backup") JOB(PLACEHOLDER));
    agent_stop(a);
    write_file(state_file_of(a), slice_of(has_state_file ? "[[\"a\", \"" PLACEHOLDER "\", 0]]" : ""));
    agent_edit(a, "name: main\ninclude: jobs.d/*.yaml\njobs:\n" JOB("backup"));
    agent_launch(a);
    advance_by(5 * SECOND_MS);
    expect_text(timetables(), "backup");
    expect_json(http("GET /status"), "{'problems': [{'code': 'file_rejected'}], 'notes': []}");
}

SCENARIO(the_placeholder_job_of_an_older_agent_goes_away)
{
    expect_that_a_leftover_placeholder_goes_away(true);
}

SCENARIO(the_placeholder_job_of_an_older_agent_goes_away_without_a_state_file)
{
    expect_that_a_leftover_placeholder_goes_away(false);
}
