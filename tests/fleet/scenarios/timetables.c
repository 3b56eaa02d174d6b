/* How agents declare and withdraw timetables, and learn of triggers. */
#include "scenario.h"

#define JOBS        "defaults: {shell: work 1m}\njobs:\n"
#define AT_NOON(id) "- {schedule: " id ", cron: '0 12 * * *'}\n"

SCENARIO(timetables_are_declared_and_withdrawn)
{
#define KEPT                                                                                                           \
    JOBS "- {schedule: kept, cron: '0 9 * * *', timezone: Asia/Tokyo, window: 1h, attempts: 2, retry_delay: 5s}\n"
    struct agent *a = agent_start("a", KEPT AT_NOON("reloaded") AT_NOON("restarted"));
    expect_json(timetable_of("kept"),
                "{'cron': '0 9 * * *', 'timezone': 'Asia/Tokyo', 'window_ms': 3600000, 'max_attempts': 2, "
                "'retry_delay_ms': 5000, 'declarers': ['a']}");
    expect_json(timetable_of("reloaded"), "{}");
    agent_reload(a, KEPT AT_NOON("restarted"));
    expect_json(timetable_of("reloaded"), "null");
    agent_stop(a);
    expect_text(warnings_of(a), "");
    expect_json(timetable_of("restarted"), "{}");
    agent_edit(a, KEPT);
    agent_launch(a);
    expect_json(timetable_of("restarted"), "null");
    agent_stop(a);
    expect_json(timetable_of("kept"), "{}");
    expect_text(warnings_of(a), "");
}

/* A new Kubernetes pod starts with an empty state directory. The host's other agent must keep its job, whether it is up
 * or not. */
SCENARIO(an_agent_with_an_empty_state_directory_withdraws_what_it_had)
{
#define IN_POD "name: pod\n" JOBS AT_NOON("kept")
    struct agent *other = agent_start("a", JOBS AT_NOON("others"));
    agent_stop(agent_start("a", IN_POD AT_NOON("removed") "- {schedule: rolling, cron: '0 12 * * *', hosts: each}\n"));
    expect_json(timetable_of("rolling@a"), "{}");
    struct agent *pod = agent_start("a", IN_POD);
    expect_json(timetable_of("removed"), "null");
    expect_json(timetable_of("rolling@a"), "null");
    expect_json(timetable_of("kept"), "{'declarers': ['a']}");
    expect_json(timetable_of("others"), "{'declarers': ['a']}");
    expect_text(warnings_of(pod), "");
    agent_stop(pod);
    agent_stop(other);
    agent_start("a", IN_POD);
    expect_json(timetable_of("others"), "{'declarers': ['a']}");
}

SCENARIO(a_reload_declares_new_and_changed_timetables_first)
{
    struct agent *a = agent_start("a", JOBS AT_NOON("kept") AT_NOON("changed"));
    proxy_clear_log();
    agent_reload(a, JOBS AT_NOON("added") AT_NOON("kept") "- {schedule: changed, cron: '0 12 * * *', attempts: 2}\n");
    const char *requests = proxy_log();
    const char *changed = strstr(requests, "PUT /schedules/changed/timetable");
    const char *added = strstr(requests, "PUT /schedules/added/timetable");
    const char *kept = strstr(requests, "PUT /schedules/kept/timetable");
    expect(changed != nullptr && added != nullptr && kept != nullptr && added < changed && changed < kept);
}

SCENARIO(a_declaration_has_details_but_no_command)
{
    struct agent *a = agent_start("a", "jobs:\n- {schedule: backup, " NIGHTLY
                                       ", description: \"Backup\\n\", estimate: 5m, shell: hunter2}");
    expect_json(timetable_of("backup"),
                format("{'description': 'Backup', 'source': '%s:2', 'estimated_duration_ms': 300000}", a->path));
    agent_reload(a, "jobs: [{schedule: backup, " NIGHTLY ", shell: hunter2}]");
    expect_json(timetable_of("backup"), "{'description': null}");
    expect_lacks(proxy_log(), "hunter2");
}

SCENARIO(a_job_catches_up_behind_a_proxy_that_does_not_forward_declarations)
{
    struct agent *a = agent_start("a", "jobs: [{job: backup, " NIGHTLY ", window: 1h, misfire: run, shell: work 1m}]");
    agent_stop(a);
    proxy_refuse("/schedules/", 404, "");
    advance_to("03:05");
    agent_launch(a);
    advance_to("03:10");
    expect_int(count_of(log_of(a), "msg=\"timetables not declared\""), 1);
    expect_int(execution_count("work"), 1);
}

SCENARIO(a_refused_declaration_warns_once_and_the_job_runs)
{
    http("PUT /schedules/sync/timetable {'every_ms': 300000, 'max_attempts': 2, 'enforced': true}");
    struct agent *a = agent_start("a", "jobs: [{schedule: sync, every: 5m, shell: work 1m}]");
    advance_to("03:12");
    expect_runs("sync 03:00 on a at 03:00", "sync 03:05 on a at 03:05", "sync 03:10 on a at 03:10");
    expect_int(count_of(log_of(a), "timetable warning"), 1);
    expect_json(timetable_of("sync"), "{'enforced': true, 'max_attempts': 2}");
}

/* ---- several declarers ---- */

#define CANARY JOBS "- {schedule: backup, cron: '0 13 * * *'}"

SCENARIO(check_warns_of_a_ttl_that_the_service_would_refuse)
{
    const struct agent *a = agent_create("a", "defaults: {shell: work 1s}\njobs:\n"
                                              "- {job: short, " NIGHTLY ", ttl: 20s, estimate: 5s, margin: 1s}\n"
                                              "- {job: long, " NIGHTLY ", ttl: 10m}\n"
                                              "- {job: free, " NIGHTLY ", estimate: 5s, margin: 1s}\n");
    const char *check = format("agent --check --config %s", a->path);
    const struct process *checked = baton("%s", check);
    expect_int(checked->exit_code, 0);
    expect_contains(errors_of(checked), "job \"short\": the ttl is 20s, and the service demands 35s");
    expect_int(count_of(errors_of(checked), "the ttl is"), 1);
    expect_int(baton("%s --strict", check)->exit_code, 78);
    expect_lacks(errors_of(baton("%s --portable", check)), "the ttl is");
    baton_ok("schedule set short --margin 15s");
    expect_lacks(errors_of(baton("%s", check)), "the ttl is");
    baton_ok("schedule set long --estimate 10m");
    expect_lacks(errors_of(baton("%s", check)), "the ttl is"); /* the policy lengthens it */
    baton_ok("schedule set long --estimate 1m --max-ttl 5m");
    expect_contains(errors_of(baton("%s", check)), "job \"long\": the ttl is 10m, and the policy allows 5m");
    proxy_refuse("GET /schedules/", 503, "{}");
    checked = baton("%s", check);
    expect_contains(errors_of(checked), "job \"short\": the ttl is 20s, and without a policy the service demands 35s");
    expect_int(count_of(errors_of(checked), "the ttl is"), 1);
}

SCENARIO(the_timetable_of_a_withdrawn_canary_gives_way_with_the_next_heartbeat)
{
    agent_start("stable", JOBS AT_NOON("backup"));
    struct agent *canary = agent_start("canary", CANARY);
    advance_to("03:00");
    expect_json(timetable_of("backup"), "{'cron': '0 13 * * *'}");
    agent_stop(canary);
    http("DELETE /schedules/backup/timetable?holder=canary");
    advance_to("03:00:12");
    expect_json(timetable_of("backup"), "{'cron': '0 12 * * *'}");
}

SCENARIO(the_timetable_of_a_forgotten_canary_gives_way)
{
    agent_start("stable", JOBS AT_NOON("backup"));
    struct agent *canary = agent_start("canary", "forget_after: 10m\n" CANARY);
    advance_to("03:00");
    agent_stop(canary);
    advance_to("03:09:59");
    expect_json(timetable_of("backup"), "{'cron': '0 13 * * *', 'conflicts': ['stable']}");
    advance_to("03:10:15");
    expect_json(timetable_of("backup"), "{'cron': '0 12 * * *', 'declarers': ['stable'], 'conflicts': []}");
    expect_json(http("GET /hosts/canary"), "null");
}

SCENARIO(a_replaced_container_keeps_no_removed_job)
{
    struct agent *replaced = agent_start("replaced", JOBS AT_NOON("backup"));
    struct agent *present = agent_start("present", JOBS AT_NOON("backup"));
    expect_json(timetable_of("backup"), "{'declarers': ['replaced', 'present']}");
    agent_stop(replaced);
    expect_json(http("GET /hosts/replaced"), "{'state': 'stopped'}");
    agent_reload(present, "jobs: []");
    expect_json(timetable_of("backup"), "null");
}

static bool is_among(const json_t *names, const char *name)
{
    bool is_found = false;
    for (size_t i = 0; i < json_array_size(names); i++) {
        is_found = is_found || strcmp(json_string_value(json_array_get(names, i)), name) == 0;
    }
    return is_found;
}

/* A timetable lists only 16 of the 18 declarers. Those 16 withdraw first. */
SCENARIO(a_timetable_stays_for_hosts_beyond_its_list_of_declarers)
{
    enum { HOSTS = 18 };
    struct agent *agents[HOSTS];
    for (int i = 0; i < HOSTS; i++) {
        agents[i] = agent_start(format("web-%d", i), JOBS AT_NOON("backup"));
    }
    const json_t *listed = json_object_get(timetable_of("backup"), "declarers");
    expect_int(json_array_size(listed), 16);
    for (int i = 0; i < 2 * HOSTS; i++) {
        if (is_among(listed, agents[i % HOSTS]->host) == (i < HOSTS)) {
            expect_json(timetable_of("backup"), "{}");
            agent_reload(agents[i % HOSTS], "jobs: []");
        }
    }
    expect_json(timetable_of("backup"), "null");
}

SCENARIO(another_agent_of_the_host_keeps_the_timetable)
{
    struct agent *leaving = agent_start("a", JOBS AT_NOON("shared") AT_NOON("own"));
    agent_start("a", JOBS AT_NOON("shared"));
    expect_json(http("GET /hosts/a"), "{'agents': [{}, {}]}");
    expect_json(timetable_of("own"), "{}");
    agent_reload(leaving, "jobs: []");
    expect_json(timetable_of("own"), "null");
    expect_json(timetable_of("shared"), "{}");
}

/* ---- triggers ---- */

SCENARIO(a_trigger_runs_once_whether_it_came_before_the_agents_or_after)
{
    http("PUT /schedules/early/timetable {'cron': '0 12 * * *', 'holder': 'a'}");
    const char *early = trigger_job("early");
    advance_to("03:00");
    agent_start("a", JOBS AT_NOON("early") AT_NOON("late"));
    agent_start("b", JOBS AT_NOON("early") AT_NOON("late"));
    advance_to("03:05");
    const char *late = trigger_job("late");
    advance_to("03:10");
    expect_runs("early trigger on any at 03:00", "late trigger on any at 03:05");
    expect_firing("early", early, "{'state': 'succeeded'}");
    expect_firing("late", late, "{'state': 'succeeded'}");
}

SCENARIO(triggers_run_after_a_withdrawal_that_failed_at_first)
{
    struct agent *a = agent_start("a", JOBS AT_NOON("kept") AT_NOON("removed"));
    advance_to("03:00");
    proxy_refuse("DELETE /", 401, "");
    agent_reload(a, JOBS AT_NOON("kept"));
    advance_to("03:01");
    expect_contains(log_of(a), "msg=\"timetables not declared\"");
    expect_json(timetable_of("removed"), "{}");
    proxy_pass();
    advance_to("03:01:15");
    expect_json(timetable_of("removed"), "null");
    const char *firing = trigger_job("kept");
    advance_to("03:03");
    expect_runs("kept trigger on a at 03:01:15");
    expect_firing("kept", firing, "{'state': 'succeeded'}");
}

/* The proxy refuses event streams in the same way as an overloaded node. */
SCENARIO(without_a_stream_heartbeats_bring_the_triggers)
{
    proxy_refuse("GET /events?types", 503,
                 "{'type': 'urn:baton:problem:overloaded', 'status': 503, 'code': 'overloaded'}");
    agent_start("a", JOBS AT_NOON("backup"));
    advance_to("03:00");
    expect_contains(proxy_log(), "GET /events?types");
    proxy_clear_log();
    const char *firing = trigger_job("backup");
    advance_to("03:02");
    expect_runs("backup trigger on a at 03:00..03:00:12");
    expect_firing("backup", firing, "{'state': 'succeeded'}");
    expect_lacks(proxy_log(), "triggered=true");
}

/* ---- baton schedule set for a rolling job ---- */

#define EACH_HOST(cron) "jobs: [{job: job, hosts: each, cron: '" cron "', timezone: Europe/Berlin, shell: work 1m}]"

/* Declares the host's timetable, at 01:00 in Berlin unless `fields` has other times. */
static void join(const char *name, const char *fields)
{
    http("PUT /schedules/job@%s/timetable {'holder': '%s', 'constraints': {'job': 'job'}, %s}", name, name,
         fields != nullptr ? fields : "'cron': '0 1 * * *', 'timezone': 'Europe/Berlin'");
}

static void run_turns(const char *time, const char *cron)
{
    advance_to(time);
    for (const char *const *name = (const char *[]){"a", "b", nullptr}; *name != nullptr; name++) {
        struct process *run =
            baton_start(*name, "run job --each-host --cron '%s' --timezone Europe/Berlin -- work 1s", cron);
        expect_int(process_wait(run, MINUTE_MS)->exit_code, 0);
        expect_text(errors_of(run), "");
    }
}

SCENARIO(a_moved_rolling_job_is_expected_at_the_new_time_only)
{
    run_turns("03:00", "0 4 * * *");
    expect_contains(baton_ok("schedule set job --cron '0 6 * * *'"), "schedule\tjob\n");
    expect_json(timetable_of("job"), "null");
    run_turns("05:00", "0 6 * * *");
    advance_to("04:59+1d");
    expect_json(http("GET /status"), "{'problems': [], 'notes': []}");
    advance_to("06:00+1d");
    expect_json(http("GET /status/job"), "{'state': 'failing'}");
    expect_int(execution_count("work"), 4);
}

SCENARIO(each_host_of_a_rolling_job_keeps_the_settings_that_are_not_named)
{
    join("a", "'cron': '0 1 * * *', 'timezone': 'Asia/Tokyo', 'window_ms': 7200000, 'description': 'first'");
    join("b", "'cron': '10 1 * * *', 'timezone': 'Europe/Berlin', 'max_attempts': 2");
    join("former", nullptr);
    http("DELETE /schedules/job@former/timetable?holder=former");
    baton_ok("schedule set job --retry-delay 1m");
    expect_json(timetable_of("job@b"), "{'cron': '10 1 * * *', 'retry_delay_ms': 60000}");
    const char *shown = baton_ok("schedule set job --cron '0 3 * * *' --estimate 10m");
    expect_contains(shown, "estimate\t10m\n");
    expect_contains(shown, "timetable\t0 3 * * *\n");
    expect_contains(shown, "declared by\ta,(anonymous),b\n");
    expect_json(timetable_of("job@a"), "{'cron': '0 3 * * *', 'timezone': 'Asia/Tokyo', 'window_ms': 7200000, "
                                       "'max_attempts': 1, 'description': 'first', 'constraints': {'job': 'job'}}");
    expect_json(timetable_of("job@b"), "{'cron': '0 3 * * *', 'timezone': 'Europe/Berlin', 'window_ms': null, "
                                       "'max_attempts': 2, 'retry_delay_ms': 60000}");
    expect_json(timetable_of("job@former"), "null");
    expect_json(http("GET /schedules/job"), "{'estimated_duration_ms': 600000}");
    baton_ok("schedule set job@a --cron '0 4 * * *'");
    expect_json(timetable_of("job@b"), "{'cron': '0 3 * * *'}");
}

SCENARIO(a_change_that_is_invalid_for_one_host_changes_nothing)
{
    join("a", nullptr);
    join("b", "'every_ms': 86400000");
    expect_int(baton("schedule set job --timezone Asia/Tokyo --estimate 10m")->exit_code, 64);
    expect_json(timetable_of("job@a"), "{'timezone': 'Europe/Berlin'}");
    expect_json(http("GET /schedules/job"), "null");
}

SCENARIO(a_move_that_fails_half_way_says_so_and_can_be_repeated)
{
    join("a", nullptr);
    join("b", nullptr);
    proxy_refuse("PUT /schedules/job%40b/", 507, "{\"code\": \"capacity\", \"detail\": \"No room.\"}");
    const struct process *failed = baton("schedule set job --cron '0 3 * * *' --estimate 10m");
    expect(failed->exit_code != 0);
    expect_contains(errors_of(failed), "the policy was set, and 1 of 2 hosts' timetables were changed");
    proxy_pass();
    baton_ok("schedule set job --cron '0 3 * * *' --estimate 10m");
    expect_json(timetable_of("job@b"), "{'cron': '0 3 * * *'}");
}

SCENARIO(a_rolling_jobs_own_timetable_is_removed_unless_a_host_serves_it)
{
    join("a", nullptr);
    http("PUT /schedules/job/timetable {'cron': '0 3 * * *'}");
    baton_ok("schedule set job --cron '0 3 * * *'");
    expect_json(timetable_of("job"), "null");
    expect_json(timetable_of("job@a"), "{'cron': '0 3 * * *', 'timezone': 'Europe/Berlin'}");
    http("PUT /schedules/job/timetable {'cron': '0 3 * * *', 'holder': 'unconverted'}");
    baton_ok("schedule set job --cron '0 4 * * *'");
    expect_json(timetable_of("job"), "{'cron': '0 4 * * *'}");
    expect_json(timetable_of("job@a"), "{'cron': '0 4 * * *'}");
}

SCENARIO(a_rolling_jobs_own_timetable_stays_for_a_script_that_declares_none)
{
    join("a", nullptr);
    http("PUT /schedules/job/timetable {'cron': '0 3 * * *'}");
    advance_to("03:00:01");
    peer_release("job", peer_acquire("job", "'occurrence': '@firing'"), "succeeded");
    baton_ok("schedule set job --cron '0 4 * * *'");
    expect_json(timetable_of("job"), "{'cron': '0 4 * * *'}");
}

SCENARIO(an_enforced_rolling_job_is_moved_through_its_own_timetable)
{
    join("a", nullptr);
    http("PUT /schedules/job/timetable {'cron': '0 3 * * *'}"); /* no host has it, so its zone doesn't count */
    baton_ok("schedule set job --cron '0 3 * * *' --enforced");
    baton_ok("schedule set job --cron '0 4 * * *'");
    expect_json(timetable_of("job"), "{'cron': '0 4 * * *', 'timezone': 'Europe/Berlin', 'enforced': true}");
    expect_json(timetable_of("job@a"), "{'cron': '0 4 * * *', 'timezone': 'Europe/Berlin', 'enforced': true}");
}

SCENARIO(agents_follow_the_move_of_a_rolling_job_and_can_leave_it)
{
    struct agent *early = agent_start("early", EACH_HOST("0 4 * * *"));
    struct agent *late = agent_start("late", EACH_HOST("0 4 * * *"));
    advance_to("03:10");
    agent_reload(early, EACH_HOST("0 6 * * *"));
    baton_ok("schedule set job --cron '0 6 * * *'");
    expect_contains(baton_ok("schedule get job"), "conflicts\tlate\n");
    agent_reload(late, EACH_HOST("0 6 * * *"));
    advance_to("05:10+1d");
    expect_json(http("GET /status"), "{'problems': [], 'notes': []}");
    expect_int(execution_count("work"), 6);
    agent_reload(early, "jobs: []");
    expect_json(timetable_of("job@early"), "null"); /* the command had nothing to write for this host */
}
