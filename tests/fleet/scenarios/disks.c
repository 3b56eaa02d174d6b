/* Files whose I/O hangs or that can't be written. They must delay only the work that needs them. */
#include <stdio.h>
#include <sys/stat.h>
#include <unistd.h>

#include "scenario.h"

#define TICK     "jobs:\n- {job: tick, cron: '5 3 * * *', shell: tick}\n"
#define GIVES_UP "- {job: dump, " NIGHTLY ", window: 1h, if_blocked: skip, shell: work 1m}\n"

static struct agent *agent_with(const char *keys, const char *other_jobs)
{
    program_install(EVERY_HOST, "tick", SECOND_MS, 0);
    return agent_start("a", format("name: main\n%s" TICK "%s", keys, other_jobs));
}

/* Makes I/O on `path` hang until 03:06, and expects the job `tick` to run on time anyway. */
static void expect_that_tick_runs_without(const struct agent *agent, const char *path)
{
    host("a")->hung_path = path;
    advance_to("03:04");
    expect_json(health_of(agent, "tick"), "{'state': 'idle'}");
    advance_to("03:06");
    expect_int(execution_count("tick"), 1);
    expect_time(execution("tick", 0)->started_ms, "03:05");
    host("a")->hung_path = nullptr;
}

SCENARIO(a_watched_file_that_hangs_is_reloaded_when_it_is_back)
{
    struct agent *a = agent_with("watch: true\n", "");
    agent_edit(a, "name: main\n" TICK "- {job: added, " MANUAL ", shell: work 1m}\n");
    expect_that_tick_runs_without(a, a->path);
    expect_int(count_of(warnings_of(a), "file access hangs"), 1);
    advance_by(10 * SECOND_MS);
    expect(timetable_of("added") != nullptr);
}

SCENARIO(a_reload_that_hangs_is_followed_by_the_next)
{
    struct agent *a = agent_with("", "");
    host("a")->hung_path = "/tmp";
    agent_reload(a, "name: main\n" TICK "- {job: first, " MANUAL ", directory: /tmp, shell: work 1m}\n");
    agent_reload(a, "name: main\n" TICK "- {job: second, " MANUAL ", shell: work 1m}\n");
    expect_that_tick_runs_without(a, "/tmp");
    advance_by(5 * SECOND_MS);
    expect_json(http("GET /hosts/a"), "{'jobs': ['second', 'tick']}");
}

SCENARIO(an_agent_stops_while_a_file_hangs)
{
    struct agent *a = agent_with("watch: true\n", "");
    host("a")->hung_path = a->path;
    advance_by(5 * SECOND_MS);
    agent_stop(a);
    expect_json(http("GET /hosts/a"), "{'state': 'stopped'}");
}

SCENARIO(a_check_waits_for_a_hung_user_lookup)
{
    struct agent *a =
        agent_with("", "- {job: dump, " NIGHTLY ", window: 1h, user: root, only_if: 'true', shell: work 1m}\n");
    expect_that_tick_runs_without(a, "/etc/passwd");
    advance_to("03:10");
    expect_int(execution_count("work"), 1);
}

SCENARIO(on_failure_times_out_during_a_hung_user_lookup)
{
    struct agent *a = agent_with("", "- {job: dump, " NIGHTLY ", user: root, shell: fail 2m, on_failure: 'true'}\n");
    advance_to("03:01");
    expect_that_tick_runs_without(a, "/etc/passwd");
    expect_contains(warnings_of(a), "on_failure failed");
}

SCENARIO(a_zone_file_may_hang)
{
    struct agent *a = agent_with("", "- {job: dump, cron: '0 12 * * *', timezone: Europe/Berlin, shell: work 1m}\n");
    expect_that_tick_runs_without(a, "/usr/share/zoneinfo/Europe");
}

SCENARIO(a_state_file_may_hang)
{
    pause_job("dump");
    struct agent *a = agent_with("", GIVES_UP);
    expect_that_tick_runs_without(a, format("%s/given-up", a->directory));
}

SCENARIO(state_files_are_written_again_once_that_is_possible)
{
    pause_job("dump");
    struct agent *a = agent_with("", "");
    const char *blockers[] = {format("%s/given-up-main.json.new", a->directory),
                              format("%s/timetables-main.json.new", a->directory)};
    expect(mkdir(blockers[0], 0700) == 0 && mkdir(blockers[1], 0700) == 0);
    agent_reload(a, "name: main\n" TICK GIVES_UP "- {job: brief, " MANUAL ", shell: work 1m}\n");
    advance_to("03:02");
    expect_int(count_of(warnings_of(a), "state file not written"), 2);
    expect(rmdir(blockers[0]) == 0 && rmdir(blockers[1]) == 0);
    advance_to("03:03");
    agent_kill(a);
    resume_job("dump");
    agent_edit(a, "name: main\n" TICK GIVES_UP);
    agent_launch(a);
    advance_to("03:04");
    expect_no_runs();
    expect(timetable_of("brief") == nullptr);
    expect(access(format("%s/given-up-main.json", a->directory), F_OK) == 0);
}
